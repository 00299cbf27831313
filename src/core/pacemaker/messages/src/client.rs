//! A C program's requests to the controller, the scheduler and pacemakerd, and what it learns from their answers. Tools share the
//! data of requests about resources.
//!
//! Counterparts: `lib/common/ipc_{controld,pacemakerd,schedulerd,attrd}.c` (2.1.5 and 3.0.0). Any field of an answer may be missing.

use crate::{
    attributes,
    controller::{TransitionKey, data_in, task},
    envelope::{Draft, TASK},
    exit, launcher,
    nodes::{self, KnownNode},
    scheduler, set_root_attributes,
};
use core_types::{Release, leading_integer};
use core_xml::{Document, Element};

/// Time in milliseconds that a controller has for a [`HistoryChange`].
pub const TIMEOUT: u32 = 60_000;
/// Stands for the controller in the transition key of a client's request.
const CLIENT: &str = "xxxxxxxx-xrsc-opxx-xcrm-resourcexxxx";

/// A request's task and addresses.
#[derive(Clone, Copy, Debug, Default)]
pub struct Call<'a> {
    /// Name of the task.
    pub task: Option<&'a str>,
    /// Daemon, or part of one, that receives the request.
    pub to: Option<&'a str>,
    /// Node that receives it.
    pub host: Option<&'a str>,
    /// The client's name.
    pub client: Option<&'a str>,
    /// What tells the client from others with its name, usually its process id.
    pub client_id: Option<&'a str>,
    /// The function that makes the request.
    pub origin: Option<&'a str>,
}

impl Call<'_> {
    /// Creates the message. `time`, in seconds since 1970, and the client's `count` of requests make its reference unique.
    #[must_use]
    pub fn document(&self, time: u64, count: u32, release: Release) -> Document {
        let [task, client] = [self.task, self.client].map(|part| part.unwrap_or("_empty_"));
        let reference = &format!("{task}-{client}-{time}-{count}");
        let with_id = self.client_id.map(|id| format!("{id}_{}", self.client.unwrap_or("none")));
        let from = with_id.as_deref().or(self.client);
        let host = self.host.filter(|host| !host.is_empty());
        Draft { task: self.task, to: self.to, from, host, reference }.document(self.origin, release)
    }
}

/// Makes a daemon's name the type of a request, as clients do since 3.0.
pub fn set_type(request: &mut Document, daemon: &str) {
    set_root_attributes(request, &[("t", Some(daemon))]);
}

/// Returns the name that a request and its answer have in common.
#[must_use]
pub fn reference_of(message: &Document) -> Option<&str> {
    message.attribute(message.root(), "reference")
}

/// Returns the name of a message's kind: `request` or `response`, or the task of the attribute daemon's reply.
#[must_use]
pub fn subtype_of(message: &Document) -> Option<&str> {
    message.attribute(message.root(), "subt")
}

/// Creates the data of a [`task::HELLO`]. `version` is that of the client's protocol.
#[must_use]
pub fn hello_data(client: &str, client_id: &str, [major, minor]: [&str; 2]) -> Document {
    let mut data = Document::new("options");
    let fields =
        [("major_version", major), ("minor_version", minor), ("client_name", client), ("client_uuid", client_id)];
    set_root_attributes(&mut data, &fields.map(|(name, value)| (name, Some(value))));
    data
}

/// Creates the data of a [`task::REPROBE`].
#[must_use]
pub fn reprobe_data() -> Document {
    Document::new(&format!("data_for_{}", task::REPROBE))
}

/// Adds to a request's data the node that it is about, and the one that holds the connection to it, if that is another one.
pub fn set_target(data: &mut Document, target: Option<&str>, router: Option<&str>) {
    let router = router.filter(|router| target.is_none_or(|target| !target.eq_ignore_ascii_case(router)));
    set_root_attributes(data, &[("on_node", target), ("router_node", router)]);
}

/// The resource of a [`task::DELETE`] or [`task::FAIL`].
#[derive(Clone, Copy, Debug)]
pub struct HistoryChange<'a> {
    /// Its name in the history.
    pub id: Option<&'a str>,
    /// Its other name, with the number of a clone's instance.
    pub long_id: Option<&'a str>,
    /// Its agent's standard.
    pub class: Option<&'a str>,
    /// Its agent's provider.
    pub provider: Option<&'a str>,
    /// Its agent's name.
    pub agent: Option<&'a str>,
    /// Whether the node's executor is left alone.
    pub is_only_in_cib: bool,
}

impl HistoryChange<'_> {
    /// Creates the request's data. `process` identifies the sender.
    #[must_use]
    pub fn data(&self, process: u32, release: Release) -> Document {
        let key = TransitionKey { action: process.into(), transition: 0, expected_code: 0, controller: CLIENT.into() };
        let mut data = Document::new("rsc_op");
        let mode = self.is_only_in_cib.then_some("cib");
        set_root_attributes(&mut data, &[("transition-key", Some(&key.to_string())), ("mode", mode)]);
        let fields = [
            ("id", self.id),
            ("long-id", self.long_id),
            ("class", self.class),
            ("provider", self.provider),
            ("type", self.agent),
        ];
        let fields = fields.into_iter().filter_map(|(name, value)| Some((name, value?)));
        data.append_element_with(data.root(), "primitive", fields);
        let (version, timeout) = (release.feature_set().to_string(), TIMEOUT.to_string());
        let settings = [("crm_feature_set", &*version), ("CRM_meta_timeout", &timeout)];
        data.append_element_with(data.root(), "attributes", settings);
        data
    }
}

/// Returns whether a message only acknowledges a request.
#[must_use]
pub fn is_acknowledgement(message: &Document) -> bool {
    message.is_named(message.root(), "ack")
}

/// Returns whether an acknowledgement says that an answer follows.
#[must_use]
pub fn announces_answer(acknowledgement: &Document) -> bool {
    acknowledgement.integer(acknowledgement.root(), "status") == Some(exit::INDETERMINATE.into())
}

/// The reason why a message is no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault<'a> {
    /// It has this other type.
    Type(&'a str),
    /// It belongs to no request.
    NoReference,
    /// It has this unknown task.
    Task(&'a str),
}

impl std::fmt::Display for Fault<'_> {
    fn fmt(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Fault::Type(kind) => write!(to, "invalid message type '{kind}'"),
            Fault::NoReference => write!(to, "no reference"),
            Fault::Task(task) => write!(to, "unknown command '{task}'"),
        }
    }
}

/// A message whose envelope is that of an answer.
#[derive(Clone, Copy, Debug)]
pub struct Answer<'a> {
    message: &'a Document,
    task: &'a str,
}

/// What a controller answers.
#[derive(Clone, Debug)]
pub enum ControllerAnswer<'a> {
    /// It probes all resources again.
    Reprobed,
    /// What it knows about a node.
    Node(NodeFacts<'a>),
    /// The element with the result of an operation.
    Operation(Option<Element>),
    /// Its state.
    State(Status<'a>),
    /// The nodes that it knows from corosync.
    Nodes(Vec<KnownNode>),
}

/// What a controller knows about a node.
#[derive(Clone, Copy, Debug)]
pub struct NodeFacts<'a> {
    /// The node's id in the CIB, which for a cluster node is corosync's.
    pub id: Option<&'a str>,
    /// Its name.
    pub name: Option<&'a str>,
    /// `member` or `lost`.
    pub state: Option<&'a str>,
    /// Whether it runs pacemaker_remote.
    pub is_remote: bool,
    /// Whether the controller's partition has quorum.
    pub has_quorum: bool,
}

/// A daemon's answer to a ping.
#[derive(Clone, Copy, Debug)]
pub struct Status<'a> {
    /// The recipient that the ping named.
    pub part: Option<&'a str>,
    /// The name of the daemon's state.
    pub state: Option<&'a str>,
    /// `ok`.
    pub result: Option<&'a str>,
}

/// What pacemakerd answers.
#[derive(Clone, Copy, Debug)]
pub enum LauncherAnswer<'a> {
    /// Its state, and the time of the last check that a daemon passed, in seconds since 1970; 0 for none.
    State(Status<'a>, i64),
    /// The exit code of a request to stop.
    Stop(i32),
}

/// What the scheduler answers.
#[derive(Clone, Copy, Debug)]
pub struct Plan<'a> {
    /// The element with the transition graph.
    pub graph: Option<Element>,
    /// The name of the file with its input.
    pub input: Option<&'a str>,
}

impl<'a> Answer<'a> {
    /// Checks the envelope of a message from the daemon with this name. A controller sends results of operations as requests.
    ///
    /// # Errors
    /// What is wrong with the envelope.
    pub fn of(message: &'a Document, daemon: &str) -> Result<Answer<'a>, Fault<'a>> {
        match subtype_of(message).unwrap_or_default() {
            "response" => {}
            "request" if daemon == crate::controller::NAME => {}
            other => return Err(Fault::Type(other)),
        }
        reference_of(message).filter(|reference| !reference.is_empty()).ok_or(Fault::NoReference)?;
        let task = message.attribute(message.root(), TASK).filter(|task| !task.is_empty());
        Ok(Answer { message, task: task.ok_or(Fault::Task(""))? })
    }

    /// Returns the sender's feature set.
    #[must_use]
    pub fn version(self) -> Option<&'a str> {
        self.message.attribute(self.message.root(), "version")
    }

    /// Returns the name of the sender's node.
    #[must_use]
    pub fn host(self) -> Option<&'a str> {
        self.message.attribute(self.message.root(), "src")
    }

    fn field(self, name: &str) -> Option<&'a str> {
        self.message.attribute(data_in(self.message)?, name)
    }

    fn number(self, name: &str) -> Option<i64> {
        self.field(name).and_then(leading_integer).map(|(number, _)| number)
    }

    fn status(self, state: &str) -> Status<'a> {
        Status { part: self.field("crm_subsystem"), state: self.field(state), result: self.field("result") }
    }

    /// Reads a controller's answer.
    ///
    /// # Errors
    /// The task is unknown.
    pub fn of_controller(self) -> Result<ControllerAnswer<'a>, Fault<'a>> {
        Ok(match self.task {
            task::REPROBE => ControllerAnswer::Reprobed,
            task::INVOKE => ControllerAnswer::Operation(data_in(self.message)),
            task::PING => ControllerAnswer::State(self.status("crmd_state")),
            task::LIST_NODES => ControllerAnswer::Nodes(KnownNode::listed_in(self.message)),
            task::NODE_INFO => ControllerAnswer::Node(NodeFacts {
                id: self.field("id"),
                name: self.field("uname"),
                state: self.field("crmd"),
                is_remote: self.field("remote_node").is_some_and(core_cib_model::values::is_true),
                has_quorum: nodes::has_quorum(self.message),
            }),
            other => return Err(Fault::Task(other)),
        })
    }

    /// Reads pacemakerd's answer.
    ///
    /// # Errors
    /// The task is unknown.
    pub fn of_launcher(self) -> Result<LauncherAnswer<'a>, Fault<'a>> {
        match self.task {
            task::PING => {
                let last_success = self.number("crm-timestamp").unwrap_or(0).max(0);
                Ok(LauncherAnswer::State(self.status("pacemakerd_state"), last_success))
            }
            launcher::STOP => {
                let code = self.number("op-status").and_then(|code| code.try_into().ok());
                Ok(LauncherAnswer::Stop(code.unwrap_or(exit::PROTOCOL.into())))
            }
            other => Err(Fault::Task(other)),
        }
    }

    /// Reads the scheduler's answer.
    ///
    /// # Errors
    /// The task is unknown.
    pub fn of_scheduler(self) -> Result<Plan<'a>, Fault<'a>> {
        let input = self.message.attribute(self.message.root(), "crm-tgraph-in");
        if self.task == scheduler::PLAN {
            Ok(Plan { graph: data_in(self.message), input })
        } else {
            Err(Fault::Task(self.task))
        }
    }
}

/// Checks that a message is the attribute daemon's reply to a query.
///
/// # Errors
/// What else it is.
pub fn check_query_reply(message: &Document) -> Result<(), Fault<'_>> {
    match (message.attribute(message.root(), "t").unwrap_or_default(), subtype_of(message)) {
        (attributes::NAME, Some(task)) if task != attributes::Task::Query.name() => Err(Fault::Task(task)),
        (attributes::NAME, _) => Ok(()),
        (other, _) => Err(Fault::Type(other)),
    }
}
