//! What happens in a cluster.

use crate::{corosync::Delivery, part::Part, queue::Queue};
use core_controller::Agent;
use core_executor::{OperationId, Work};
use core_fencer::RunId;
use core_messages::fencer::Call;
use core_pcmk_ipc::{ClientId, Flags};
use core_xml::Document;
use std::{rc::Rc, time::Duration};

/// The events to come. A channel leads from a daemon or corosync (`None`) to a daemon on the same node.
pub(crate) type Events = Queue<Event, (usize, Option<Part>, Part)>;

/// Something that happens.
#[derive(Clone, Debug)]
pub(crate) enum Event {
    /// A daemon receives something. It counts only in this life of the daemon.
    Input(usize, Part, u64, Input),
    /// `pacemakerd` starts a daemon, in this life of the node.
    Start(usize, Part, u64),
    /// A process of an agent ends, in this life of the node.
    End(usize, u64, Process),
    /// A node gets power, if it has none.
    Boot(usize),
    /// Pacemaker is started again on a node where it was stopped.
    Resume(usize, u64),
    /// Corosync forms new rings.
    Rings,
    /// The network between the partitions works again.
    Heal,
    /// The next fault happens.
    Fault,
    /// A fault happens during a protocol step that has just begun.
    TargetedFault,
    /// A user changes an attribute.
    Change,
}

/// Something that a daemon receives.
#[derive(Clone, Debug)]
pub(crate) enum Input {
    /// Its timer has expired.
    Tick(Duration),
    /// Something from corosync.
    Corosync(Delivery),
    /// A client's request, with the id and flags of its message.
    Request(ClientId, i32, Flags, Rc<Document>),
    /// A message of a daemon whose client this one is. The flag says that it answers a request that waits.
    Message(Part, bool, Rc<Document>),
    /// Messages for the attribute daemon are waiting.
    Outbox,
    /// An attempt to reach another daemon is due.
    Retry,
    /// The executor's request to the fencer, and the number of attempts to connect.
    AskFencer(OperationId, Rc<Call>, u32),
    /// An agent's metadata.
    Metadata(Agent),
    /// A transition graph.
    Planned(String, Rc<Document>),
    /// The daemon is to end.
    Stop,
}

/// What a process does.
#[derive(Clone, Debug)]
pub(crate) enum AgentAction {
    /// An action on a resource, for an operation. The flag says whether it repeats.
    Resource(OperationId, String, String, bool),
    /// An action of a fence agent, with its target.
    Fence(RunId, String, Option<String>),
}

/// A process of an agent. It runs on if its daemon dies.
#[derive(Clone, Debug)]
pub(crate) struct Process {
    pub(crate) number: u64,
    /// Life of the daemon that has started it.
    pub(crate) life: u64,
    /// When it was started.
    pub(crate) since: Duration,
    pub(crate) work: AgentAction,
    /// What the executor has recorded about it for its successor.
    pub(crate) record: Option<Work>,
}

impl Events {
    /// Schedules an event. Inputs keep their order for each node, sender and receiver; `from` is `None` for corosync.
    pub(crate) fn send(&mut self, from: Option<Part>, delay: Duration, event: Event) {
        let Event::Input(node, to, ..) = &event else { return self.add(delay, event) };
        self.add_in_order((*node, from, *to), delay, event);
    }
}
