//! What happens in a cluster.

use crate::{corosync::Delivery, part::Part, queue::Queue};
use core_agents::{ProcessExit, UnitAnswer};
use core_controller::Agent;
use core_executor::{OperationId, Work};
use core_fencer::RunId;
use core_ipc::{ClientId, Flags};
use core_messages::fencer::Call;
use core_xml::Document;
use pacemaker_client::session::Request;
use scenario::{Action, Misbehaviour, Resource, Step};
use std::{rc::Rc, time::Duration};

/// The events to come. A channel leads from a daemon or corosync (`None`) to a daemon on the same node.
pub(crate) type Events = Queue<Event, (usize, Option<Part>, Part)>;

/// Something that happens.
#[derive(Clone, Debug)]
pub(crate) enum Event {
    /// A daemon receives something. It counts only in this life of the daemon.
    Input(usize, Part, u64, Input),
    /// The process of a daemon begins to work.
    Start { node: usize, part: Part, life: u64, is_respawned: bool },
    /// The process of an agent with this number ends.
    End(usize, u64),
    /// A node gets power, if it has none.
    Boot(usize),
    /// Pacemaker is started again on a node where it was stopped.
    Resume(usize, u64),
    /// `shutdown-escalation` has passed since a member was asked to stop, in this boot.
    Escalation(usize, u64),
    /// Corosync forms new rings.
    Rings,
    /// A fault of a storm begins or ends.
    Step(Step),
    /// The next fault happens.
    Fault,
    /// A fault happens during a protocol step that has just begun.
    TargetedFault,
    /// A user changes an attribute.
    Change,
    /// A script on a node changes an attribute, and then this many more times.
    Burst(usize, u32),
    /// A slow client of a node's CIB manager is ready for its next event.
    Read(usize, ClientId),
}

/// Something that a daemon receives.
#[derive(Clone, Debug)]
pub(crate) enum Input {
    /// Its timer has expired.
    Tick(Duration),
    /// Something from corosync.
    Corosync(Delivery),
    /// A client's request.
    Request(ClientRequest),
    /// A daemon's reply to the call on this connection.
    Reply(Part, ClientId, Rc<Document>),
    /// An event of a daemon whose client this one is, or a request of a tool that has no session.
    Message(Part, Rc<Document>),
    /// Messages for the attribute daemon are waiting.
    Outbox,
    /// An attempt to reach another daemon is due.
    Retry,
    /// The executor's request to the fencer, and the number of attempts to connect.
    AskFencer(OperationId, Rc<Call>, u32),
    /// An agent's metadata.
    Metadata(Agent),
    /// A request for a transition: its reference and the CIB.
    Plan(String, Rc<Document>),
    /// A transition graph.
    Planned(String, Rc<Document>),
    /// The daemon is to end.
    Stop,
    /// Its connection to this daemon is lost.
    Lost(Part),
    /// Corosync has ended.
    CorosyncLost,
    /// A resource agent has ended.
    AgentExit(OperationId, ProcessExit),
    /// Systemd answers a call for an operation.
    Systemd(OperationId, UnitAnswer),
    /// A job of systemd has ended.
    JobRemoved(String),
    /// The service of this resource has exited. The executor ignores that unless it watches it.
    ServiceExit(&'static str),
    /// A fence agent has ended.
    FenceAgentExit(RunId, ProcessExit),
    /// One of the launcher's daemons has ended.
    Exited(Part, core_pacemaker_daemon::launcher::ProcessExit),
    /// The launcher's check of this life of a daemon has had its time.
    Unanswered(Part, u64),
    /// A controller connects to a remote node's executor, and registers.
    Connect(ClientRequest),
    /// A controller closes its connection to an executor.
    Disconnect(ClientId),
    /// Something on a controller's connection to the remote node with this index.
    Remote(usize, ClientId, Segment),
    /// Whether the port of that remote node was open when the controller tried it.
    Port(usize, bool),
}

/// A session's request on its way.
#[derive(Clone, Debug)]
pub(crate) struct ClientRequest {
    pub(crate) client: ClientId,
    /// The id and the flags of its message.
    pub(crate) id: i32,
    pub(crate) flags: Flags,
    pub(crate) message: Rc<Document>,
}

impl ClientRequest {
    /// Wraps a request whose result, if it has one, is an event.
    pub(crate) fn post(client: ClientId, request: Request) -> ClientRequest {
        ClientRequest { client, id: request.call.0, flags: Flags::empty(), message: Rc::new(request.message) }
    }

    /// Wraps a request whose client waits for the reply.
    pub(crate) fn call(client: ClientId, request: Request) -> ClientRequest {
        ClientRequest { flags: Flags::CLIENT_RESPONSE, ..ClientRequest::post(client, request) }
    }
}

/// What a controller receives on its connection to the remote node.
#[derive(Clone, Debug)]
pub(crate) enum Segment {
    /// A reply or a notification.
    Message(Rc<Document>),
    /// The connection is closed or refused.
    Closed,
    /// The time to connect is up.
    Timeout,
}

/// A call of a resource agent.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ResourceAction {
    pub(crate) resource: Resource,
    /// `None` for an action without an effect.
    pub(crate) action: Option<Action>,
    pub(crate) interval: Duration,
    pub(crate) misbehaviour: Option<Misbehaviour>,
    /// The target of a migration, and the number of its power losses when that began.
    pub(crate) target: Option<(usize, u64)>,
}

/// What a process does.
#[derive(Clone, Debug)]
pub(crate) enum AgentAction {
    /// An action on a resource, for an operation.
    Resource(OperationId, ResourceAction),
    /// A job of systemd.
    Job(ResourceAction),
    /// An action of a fence agent, with its parameters.
    Fence(RunId, Vec<(String, String)>),
}

impl AgentAction {
    /// Returns the resource that it acts on.
    pub(crate) fn resource(&self) -> Option<Resource> {
        match self {
            AgentAction::Resource(_, work) | AgentAction::Job(work) => Some(work.resource),
            AgentAction::Fence(..) => None,
        }
    }
}

/// A process of an agent. It runs on if its daemon dies.
#[derive(Clone, Debug)]
pub(crate) struct Process {
    /// Life of the daemon that has started it.
    pub(crate) life: u64,
    /// When it was started.
    pub(crate) since: Duration,
    pub(crate) work: AgentAction,
    /// What the executor has recorded about it for its successor.
    pub(crate) record: Option<Work>,
    /// Whether it survives SIGKILL, as on dead storage.
    pub(crate) is_unkillable: bool,
}

impl Events {
    /// Schedules an event. Inputs keep their order for each node, sender and receiver; `from` is `None` for corosync.
    pub(crate) fn send(&mut self, from: Option<Part>, delay: Duration, event: Event) {
        let Event::Input(node, to, ..) = &event else { return self.add(delay, event) };
        self.add_in_order((*node, from, *to), delay, event);
    }
}
