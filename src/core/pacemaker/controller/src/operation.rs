//! Operations as the DC orders them.

use core_agents::{Class, ExecStatus, ocf};
use core_cib_model::values::{pairs_in, parse_timeout};
use core_messages::controller::{TRANSITION_KEY, TransitionKey};
use core_status::{Task, operation_key};
use core_xml::{Document, Element};
use std::{collections::BTreeMap, rc::Rc, time::Duration};

/// Timeout of an operation on a remote connection that has none.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(20);

/// An agent of resources.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Agent {
    /// Its class.
    pub class: String,
    /// Its provider, if its class has providers.
    pub provider: Option<String>,
    /// Its name.
    pub kind: String,
}

impl Agent {
    /// Reads the agent in the definition of a resource. Returns `None` if it is incomplete.
    pub(crate) fn of(document: &Document, resource: Element) -> Option<Agent> {
        let text = |name| document.attribute(resource, name).map(str::to_owned);
        Some(Agent { class: text("class")?, provider: text("provider"), kind: text("type")? })
    }
}

/// An operation on a resource.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    /// Name of the node whose executor runs it.
    pub(crate) node: String,
    pub(crate) resource: String,
    pub(crate) agent: Agent,
    pub(crate) task: Task,
    /// Interval in milliseconds; 0 runs once.
    pub(crate) interval: u32,
    /// Its timeout; `None` if the executor sets no limit.
    pub(crate) timeout: Option<Duration>,
    pub(crate) start_delay: Duration,
    /// The [`TransitionKey`] of the action.
    pub(crate) key: Option<String>,
    /// Parameters of the agent, and meta-attributes.
    pub(crate) parameters: BTreeMap<String, String>,
}

impl Operation {
    /// Creates an operation that runs once, without agent and parameters.
    pub(crate) fn new(node: &str, resource: &str, task: Task) -> Operation {
        Operation {
            node: node.to_owned(),
            resource: resource.to_owned(),
            agent: Agent::default(),
            task,
            interval: 0,
            timeout: None,
            start_delay: Duration::ZERO,
            key: None,
            parameters: BTreeMap::new(),
        }
    }

    /// Reads the operation in a request's action `element`, to be run on `node`. Returns `None` if it names no
    /// resource.
    pub(crate) fn read(document: &Document, element: Element, task: Task, node: &str) -> Option<Operation> {
        let resource = document.child(element, Some("primitive"))?;
        let mut parameters: BTreeMap<String, String> =
            pairs_in(document, element).map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        parameters.remove("CRM_meta_op_target_rc");
        let mut operation = Operation {
            agent: Agent::of(document, resource).unwrap_or_default(),
            key: document.attribute(element, TRANSITION_KEY).map(str::to_owned),
            parameters,
            ..Operation::new(node, document.id(resource)?, task)
        };

        let number = |name: &str| operation.meta(name).and_then(|text| text.parse::<u32>().ok()).unwrap_or(0);
        let time = |name: &str| Duration::from_millis(number(name).into());
        let interval = number("interval");
        let is_recurring = interval > 0 && !matches!(operation.task, Task::Start | Task::Stop);
        let start_delay = time("start_delay");

        // The scheduler has applied a device's own timeout only to its start and its probe.
        let is_device_monitor = is_recurring && operation.agent.class == "stonith" && operation.task == Task::Monitor;
        let of_device = if is_device_monitor { operation.parameters.get("pcmk_monitor_timeout") } else { None };
        let configured = of_device.and_then(|text| parse_timeout(text)).unwrap_or(time("timeout"));
        let timeout = [configured, time("interval")].into_iter().find(|time| !time.is_zero());

        operation.interval = if is_recurring { interval } else { 0 };
        operation.timeout = timeout.or(operation.is_on_connection().then_some(CONNECTION_TIMEOUT));
        operation.start_delay = start_delay;
        Some(operation)
    }

    /// Returns the timeout of an operation on a connection, which always has one.
    pub(crate) fn connection_timeout(&self) -> Duration {
        self.timeout.unwrap_or(CONNECTION_TIMEOUT)
    }

    /// Returns whether this operation is one on the connection to a remote node. The controller carries it out itself.
    pub(crate) fn is_on_connection(&self) -> bool {
        core_peers::is_connection(self.agent.provider.as_deref(), Some(&self.agent.kind))
    }

    /// Returns whether this operation is one on the connection to this remote node.
    pub(crate) fn is_on_connection_to(&self, node: &str) -> bool {
        self.is_on_connection() && self.resource == node
    }

    /// Returns the value of the parameter `CRM_meta_<name>`.
    pub(crate) fn meta(&self, name: &str) -> Option<&str> {
        self.parameters.get(&format!("CRM_meta_{name}")).map(String::as_str)
    }

    /// Returns whether it is an operation on this resource of this node.
    pub(crate) fn is_for(&self, node: &str, resource: &str) -> bool {
        self.node == node && self.resource == resource
    }

    /// Returns the operation key, `<resource>_<task>_<interval>`. The field `key` is the transition key instead.
    pub(crate) fn key(&self) -> String {
        operation_key(&self.resource, self.task.name(), self.interval)
    }

    /// Returns the exit code that the transition key expects; 0 without a valid key.
    pub(crate) fn expected_code(&self) -> i32 {
        self.key.as_deref().and_then(TransitionKey::parse).map_or(ocf::OK, |key| key.expected_code)
    }

    /// Returns whether the operation is a probe.
    pub(crate) fn is_probe(&self) -> bool {
        self.task == Task::Monitor && self.interval == 0
    }

    /// Returns whether the operation reloads the parameters of a running resource.
    pub(crate) fn is_reload(&self) -> bool {
        matches!(self.task, Task::Reload | Task::ReloadAgent)
    }

    /// Returns whether the result is stored in the CIB. Other results are only sent as messages.
    pub(crate) fn is_recorded(&self) -> bool {
        !matches!(self.task, Task::Cancel | Task::Delete | Task::Notify | Task::MetaData)
    }

    /// Returns whether the history needs the agent's meta-data.
    pub(crate) fn needs_metadata(&self) -> bool {
        core_agents::records_parameters(self.task.name()) && Class::of(&self.agent.class).has_parameters()
    }
}

/// An operation with its result.
#[derive(Clone, Debug)]
pub(crate) struct Finished {
    pub(crate) operation: Operation,
    /// The executor's call id; -1 while the operation runs.
    pub(crate) call: i32,
    pub(crate) status: ExecStatus,
    pub(crate) code: i32,
    pub(crate) reason: String,
    /// Start of the last run, in seconds since 1970.
    pub(crate) run: i64,
    /// Last change of the result, in seconds since 1970.
    pub(crate) changed: i64,
    /// Duration in milliseconds.
    pub(crate) execution: i32,
    /// Time in the executor's queue in milliseconds.
    pub(crate) queue: i32,
    /// The entry in the CIB, if another controller has got the result or a client has patched its digests.
    pub(crate) adopted: Option<Rc<Document>>,
    /// Whether it has reloaded a promoted resource. The history then shows a promotion. After the usual start, the scheduler
    /// could promote a second instance.
    pub(crate) keeps_promotion: bool,
}

impl Finished {
    /// Creates a result that the controller makes up itself. `now` is in seconds since 1970.
    pub(crate) fn without_agent(
        operation: Operation,
        call: i32,
        (code, status): (i32, ExecStatus),
        reason: &str,
        now: i64,
    ) -> Finished {
        let reason = reason.to_owned();
        Finished {
            operation,
            call,
            status,
            code,
            reason,
            run: now,
            changed: now,
            execution: 0,
            queue: 0,
            adopted: None,
            keeps_promotion: false,
        }
    }

    /// Creates the entry for an operation that has no result yet: status "pending" and call id -1.
    pub(crate) fn pending(operation: Operation, now: i64) -> Finished {
        Finished::without_agent(operation, -1, (ocf::UNKNOWN, ExecStatus::Pending), "", now)
    }

    /// Returns the time in the history: that of the last change for a recurring operation, else that of the run.
    pub(crate) fn time(&self) -> i64 {
        if self.operation.interval != 0 && self.changed != 0 { self.changed } else { self.run }
    }

    /// Returns the exit code that counts as success. A probe that finds its resource active has not failed: its entry as the last
    /// failure would make the scheduler restart the resource for any changed parameter, even a reloadable one.
    pub(crate) fn expected_code(&self) -> i32 {
        let is_found = self.operation.is_probe() && matches!(self.code, ocf::OK | ocf::PROMOTED);
        if is_found { self.code } else { self.operation.expected_code() }
    }

    /// Returns whether the operation failed (`did_rsc_op_fail()`).
    pub(crate) fn has_failed(&self) -> bool {
        core_agents::has_failed(self.status, self.code, self.expected_code())
    }
}
