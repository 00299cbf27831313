//! The frames of a session.

use crate::common::{CallId, Change, Error, Handle, Name, SessionId, Time};
use crate::{amf, ckpt, clm, evt, lck, msg};
use borsh::{BorshDeserialize, BorshSerialize};

/// The path of `aisd`'s socket.
pub const SOCKET: &str = "/run/aisd.sock";
/// The version of this format.
pub const VERSION: u32 = 1;

/// The first frame of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Hello {
    pub version: u32,
    pub role: Role,
}

/// The purpose of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Role {
    /// The calls of a new session.
    Calls,
    /// The bell of a session of the same process. A session that needs no selection object can do without.
    Bell(SessionId),
}

/// The answer to a [`Hello`]. The errors are `Security`, `Version`, `NoResources` and, for a bell, `BadHandle`.
pub type Welcome = Result<SessionId, Error>;

/// A request with its number.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Call {
    pub id: CallId,
    pub mode: Mode,
    pub request: Request,
}

/// The way in which a call's outcome comes back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Mode {
    /// In the answer.
    Wait,
    /// In the answer, with a timeout. With 0, the call waits for the cluster, but not for a lock or a message.
    WaitFor(Time),
    /// In [`Event::Completed`], unless the answer, which comes at once, is an error.
    Callback,
}

/// The result of a request.
pub type Outcome = Result<Reply, Error>;

/// The answer to a call.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Answer {
    pub id: CallId,
    pub outcome: Outcome,
}

/// A request. Its reply is [`Reply::Done`] unless its description names another.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Request {
    /// Takes the next event, without waiting: [`Reply::Event`].
    NextEvent,
    /// Closes all handles of the session. Unlike the end of a connection, this tells the caller when that is done.
    Finalize,
    Clm(clm::Request),
    Ckpt(ckpt::Request),
    Evt(evt::Request),
    Lck(lck::Request),
    Msg(msg::Request),
    Amf(amf::Request),
}

impl Request {
    /// Returns whether the request may wait for another program.
    pub fn can_block(&self) -> bool {
        matches!(
            self,
            Request::Lck(lck::Request::Lock { .. })
                | Request::Msg(msg::Request::Get { .. } | msg::Request::SendReceive { .. })
                | Request::Amf(amf::Request::Component(_, amf::Operation::Command(_)))
        )
    }
}

/// The result of a request that `aisd` has carried out.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Reply {
    Done,
    /// With `clears_bell`, the caller reads one byte from the bell. That byte has been written already.
    Event {
        event: Option<Box<Event>>,
        clears_bell: bool,
    },
    Node(clm::Node),
    Nodes(clm::View),
    Checkpoint(ckpt::Status),
    SectionId(ckpt::SectionId),
    Sections(Vec<ckpt::Section>),
    /// The data of each element that was read (none for a write), and the index and error of the first bad element.
    Vector {
        data: Vec<Vec<u8>>,
        failure: Option<(u32, Error)>,
    },
    Published(evt::EventId),
    Lock(lck::Status),
    Queue(msg::Status),
    Thresholds(msg::Thresholds),
    QueueGroup(msg::Group),
    Message(msg::Received),
    /// The next message has this size, which is more than the caller's room. It stays in the queue.
    NeedsRoom(u64),
    HaState(amf::HaState),
    ProtectionGroup(Vec<(amf::Member, Change)>),
    Health(amf::Health),
}

/// The cause of a callback. The number of a group's members is that of the group, not of the list.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Event {
    /// The outcome of a call with [`Mode::Callback`].
    Completed(Answer),
    Nodes {
        view: clm::View,
        members: u32,
    },
    /// An event of a channel. `aisd` also makes the one with [`evt::LOST_ID`].
    Delivered {
        handle: Handle,
        subscription: u32,
        event: evt::Published,
    },
    LockWaiter {
        lock: lck::LockId,
        signal: u64,
        held: lck::Mode,
        requested: lck::Mode,
    },
    MessageReceived(Handle),
    /// A deleted group gives [`Error::NotExist`], which ends the tracking.
    QueueGroup {
        name: Name,
        group: Result<msg::Group, Error>,
        members: u32,
    },
    ProtectionGroup {
        csi: Name,
        list: Vec<(amf::Member, Change)>,
        members: u32,
    },
    Component {
        name: Name,
        invocation: u64,
        callback: amf::Callback,
    },
}
