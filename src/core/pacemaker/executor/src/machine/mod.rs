//! The state machine: clients, resources and operations, with the functions that change them.

mod activations;
mod alert;
mod exits;
pub(crate) mod fence;
mod inherited;
mod jobs;
mod notify;
mod operation;
mod requests;
mod retry;
mod run;
#[cfg(test)]
mod tests;
mod unit;
mod unsettled;

use crate::Relay;
use crate::sbd::Workload;
use activations::Activations;
use alert::Alert;
use core_agents::{ActionQueues, Invocation};
use core_ipc::ClientId;
use core_messages::executor::{new_client, options::DROP_RECURRING_BIT};
use core_messages::fencer::Call;
use core_types::{Level, LogLine, Now, Release};
use core_xml::Document;
pub use exits::Service;
use fence::Device;
pub use fence::{lost_reply, no_connection};
pub use inherited::{Work, Worker};
use operation::Operation;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use std::time::Duration;
pub use unit::UnitRequest;

/// The id of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OperationId(u64);

/// The identity of a client.
#[derive(Clone, Debug)]
pub struct ClientIdentity {
    /// Globally unique id.
    pub uuid: String,
    /// Process id. Used as the client's name until it sends one.
    pub pid: u32,
    /// Whether the client's user is root or the cluster's user. Others may only sign on and poke.
    pub privileged: bool,
}

/// An action for the daemon. The order matters.
#[derive(Clone, Debug)]
pub enum Action {
    /// Send a reply to the message with this id.
    Reply(ClientId, i32, Document),
    /// Send an event to these clients.
    Notify(Vec<ClientId>, Rc<Document>),
    /// Start an agent. Report the result to [`Executor::started`] or [`Executor::not_started`], then to [`Executor::ended`].
    Start(OperationId, Invocation),
    /// Kill an operation's process with SIGKILL; with true, its whole process group.
    Kill(OperationId, bool),
    /// Send a request to the fencer. Report its reply to [`Executor::handle_fencer_result`].
    Fence(OperationId, Call),
    /// Send a call to systemd. Report its reply to [`Executor::handle_systemd_reply`].
    CallSystemd(OperationId, UnitRequest),
    /// Ignore later replies of systemd for an operation.
    Forget(OperationId),
    /// Check whether there is an init script or a unit with this name. Report the result to [`Executor::handle_service_class`].
    Find(OperationId, String),
    /// Watch the service of the resource with this name, in place of what was watched; with `None`, stop. Report its exit to
    /// [`Executor::handle_service_exit`], or else the reason to [`Executor::handle_watch_failure`].
    Watch(String, Option<Service>),
    /// Check whether self-fencing works with this `stonith-watchdog-timeout` ([`crate::check_watchdog_timeout`]). If
    /// not, end the daemon.
    CheckWatchdog(Option<String>),
    /// Log a line.
    Log(LogLine),
}

/// A connected client.
#[derive(Clone, Debug, Default)]
struct Client {
    uuid: String,
    pid: u32,
    privileged: bool,
    /// Whether it is on another host.
    is_remote: bool,
    /// Name from its first request. Before it, the client receives no notifications.
    name: Option<String>,
    /// Whether it has asked for the operations under way. It then learns of the end of inherited agents, too.
    follows_running: bool,
    /// Whether it has announced the node's shutdown.
    is_stopping: bool,
}

/// A registered resource.
#[derive(Clone, Debug)]
struct Resource {
    class: Option<String>,
    provider: Option<String>,
    kind: Option<String>,
    options: i32,
    device: Device,
    /// The operation that is currently performed.
    active: Option<OperationId>,
    /// Operations that wait for the active one, in order.
    pending: VecDeque<OperationId>,
    /// Recurring operations that have started at least once.
    recurring: Vec<OperationId>,
}

impl Resource {
    fn is_fence_device(&self) -> bool {
        self.has_class("stonith")
    }

    /// Returns whether the resource's agent is a Nagios plugin.
    fn is_plugin(&self) -> bool {
        self.has_class("nagios")
    }

    /// Returns whether the resource was registered with this agent class, ignoring case.
    fn has_class(&self, class: &str) -> bool {
        self.class.as_deref().is_some_and(|own| own.eq_ignore_ascii_case(class))
    }
}

/// The executor's state machine.
///
/// The calls, in order:
/// 1. [`Executor::new`], and [`Executor::inherit`] for the work that an earlier executor left running.
/// 2. One event: [`Executor::connect`], [`Executor::receive`], [`Executor::disconnect`], [`Executor::ended`], an answer
///    of systemd or the fencer, or [`Executor::tick`] at [`Executor::next_timer`].
/// 3. [`Executor::take_actions`] until there are none. Answer each [`Action::Start`] with [`Executor::started`] or
///    [`Executor::not_started`]. Continue with 2.
/// 4. At the end [`Executor::shut_down`], and further events while there are [`Executor::alerts_to_await`].
///
/// # Example
/// A client signs on, registers a resource and starts it.
/// ```
/// use core_executor::{Action, ClientIdentity, Executor, Now};
/// use core_ipc::ClientId;
/// use core_xml::{Document, Limits};
///
/// let (client, now) = (ClientId(1), Now::default());
/// let mut executor = Executor::new(core_types::Release::OLDEST);
/// executor.connect(client, ClientIdentity { uuid: "a".into(), pid: 7, privileged: true });
/// let requests = [
///     r#"<lrmd_command lrmd_op="register" lrmd_clientname="example" lrmd_protocol_version="1.1"/>"#,
///     r#"<lrmd_command lrmd_op="lrmd_rsc_register"><lrmd_calldata>
///          <lrmd_rsc lrmd_rsc_id="ip" lrmd_class="ocf" lrmd_provider="heartbeat" lrmd_type="IPaddr2"/>
///        </lrmd_calldata></lrmd_command>"#,
///     r#"<lrmd_command lrmd_op="lrmd_rsc_exec"><lrmd_calldata>
///          <lrmd_rsc lrmd_rsc_id="ip" lrmd_rsc_action="start" lrmd_timeout="20000"><attributes/></lrmd_rsc>
///        </lrmd_calldata></lrmd_command>"#,
/// ];
/// for (id, request) in (1..).zip(requests) {
///     executor.receive(client, id, &Document::parse(request, Limits::default()).unwrap(), now);
/// }
/// let mut agents = Vec::new();
/// for action in executor.take_actions() {
///     if let Action::Start(operation, invocation) = action {
///         agents.push(invocation.path);
///         executor.started(operation, 4711, now);
///     }
/// }
/// assert_eq!(agents, ["/usr/lib/ocf/resource.d/heartbeat/IPaddr2"]);
/// ```
#[derive(Clone, Debug, Default)]
pub struct Executor {
    release: Release,
    /// Only a remote node has a relay.
    relay: Option<Relay>,
    /// A remote node's `PCMK_node_start_state`.
    start_state: Option<String>,
    clients: BTreeMap<ClientId, Client>,
    resources: BTreeMap<String, Resource>,
    activations: Activations,
    operations: BTreeMap<OperationId, Operation>,
    /// Operations with a process or a call to systemd. Their resources may have been removed.
    run_queues: ActionQueues<OperationId>,
    alerts: BTreeMap<OperationId, Alert>,
    /// Work of earlier executors.
    inherited: BTreeMap<OperationId, Work>,
    /// The inherited jobs that operations wait for.
    jobs: BTreeMap<OperationId, jobs::JobWatch>,
    /// Paths of the inherited jobs that have outlasted their timeout.
    overdue_jobs: BTreeSet<String>,
    /// The watches of services, by resource.
    exit_watches: BTreeMap<String, exits::ExitWatch>,
    /// Timers, at most one per operation: for a start delay, a timeout, or the interval until the next run.
    timers: BTreeSet<(Duration, OperationId)>,
    /// Resources whose next operation may be ready to start.
    ready: VecDeque<String>,
    last_call: i32,
    last_operation: u64,
    last_alert: u32,
    /// Whether the daemon is shutting down: no more alerts.
    draining: bool,
    actions: Vec<Action>,
}

impl Executor {
    /// Creates an empty executor that behaves as that of `release`.
    #[must_use]
    pub fn new(release: Release) -> Executor {
        Executor { release, ..Executor::default() }
    }

    /// Creates the executor of a remote node, with its `PCMK_node_start_state`. Its monotonic clock must start with the daemon.
    #[must_use]
    pub fn for_remote_node(release: Release, start_state: Option<String>) -> Executor {
        Executor { relay: Some(Relay::default()), start_state, ..Executor::new(release) }
    }

    /// Returns a remote node's relay. It may have actions after each event of the executor, too.
    pub fn relay(&mut self) -> Option<&mut Relay> {
        self.relay.as_mut()
    }

    /// Removes and returns the pending actions.
    pub fn take_actions(&mut self) -> Vec<Action> {
        std::mem::take(&mut self.actions)
    }

    /// Returns when [`Executor::tick`] is due.
    #[must_use]
    pub fn next_timer(&self) -> Option<Duration> {
        self.timers
            .first()
            .map(|(time, _)| *time)
            .into_iter()
            .chain(self.relay.as_ref().and_then(Relay::deadline))
            .min()
    }

    /// Returns the number of connected clients.
    #[must_use]
    pub fn clients(&self) -> usize {
        self.clients.len()
    }

    /// Adds a client, and announces it to the clients that have sent a request.
    pub fn connect(&mut self, id: ClientId, identity: ClientIdentity) {
        let ClientIdentity { uuid, pid, privileged } = identity;
        self.clients.insert(id, Client { uuid, pid, privileged, ..Client::default() });
        self.notify_all(new_client());
    }

    /// Does the same for a client on another host, which has proved that it belongs to the cluster.
    pub fn connect_remote(&mut self, id: ClientId, uuid: String) {
        self.clients.insert(id, Client { uuid, privileged: true, is_remote: true, ..Client::default() });
        self.notify_all(new_client());
    }

    /// Removes a client. Cancels its recurring operations on resources that were registered with [`DROP_RECURRING_BIT`]. Those of
    /// remote clients all end with the last client: a controller that takes a node over relies on its predecessor's monitors.
    pub fn disconnect(&mut self, id: ClientId, now: Now) {
        let Some(client) = self.clients.remove(&id) else { return };
        if let Some(relay) = &mut self.relay {
            let workloads = self
                .operations
                .values()
                .map(|operation| if operation.is_recurring() { Workload::Monitoring } else { Workload::Busy });
            relay.remove_controller(id, workloads.max().unwrap_or(Workload::Idle));
        }
        if client.is_remote && !self.clients.is_empty() {
            return;
        }
        let is_dropping = |resource: &Resource| resource.options & DROP_RECURRING_BIT != 0;
        let names: Vec<String> =
            self.resources.iter().filter(|(_, resource)| is_dropping(resource)).map(|(name, _)| name.clone()).collect();
        for name in names {
            self.cancel_all_recurring(&name, (!client.is_remote).then_some(id), now);
        }
        self.start_ready_operations(now);
    }

    /// Queues a log line for the daemon. `function` is the name of the reference's function.
    fn log(&mut self, level: Level, function: &'static str, text: String) {
        self.actions.push(Action::Log(LogLine { level, function, text }));
    }

    /// Replaces an operation's only timer with one that expires at the monotonic `time`. `None` cancels it.
    fn set_timer(&mut self, id: OperationId, time: Option<Duration>) {
        let Some(operation) = self.operations.get_mut(&id) else { return };
        if let Some(old) = std::mem::replace(&mut operation.timer, time) {
            self.timers.remove(&(old, id));
        }
        if let Some(time) = time {
            self.timers.insert((time, id));
        }
    }

    /// Queues a resource, at most once, so that [`Executor::start_ready_operations`] tries its next operation.
    fn mark_ready(&mut self, resource: &str) {
        if !self.ready.iter().any(|name| name == resource) {
            self.ready.push_back(resource.to_owned());
        }
    }
}
