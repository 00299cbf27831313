//! A process that uses groups, and the events that the daemon sends it.

use crate::{
    event_log::{Event, Fragment, HostEvent, Process, Reason},
    message::{self, Id},
};
use core_corosync_messages::cpg::ipc::{
    ConfchgEvent, DeliverEvent, JoinRequest, LeaveRequest, McastRequest, PartialDeliverEvent, PartialMcastRequest,
    response,
};
use core_corosync_messages::cpg::{Address, GroupName, partial};
use core_types::mar::ResponseHeader;
use core_types::{CsError, NodeId};
use ring_judge::Change;
use std::collections::VecDeque;
use zerocopy::{FromBytes, IntoBytes};

/// Number of fragments of a large message.
const PARTS: usize = 3;

/// An action that a process is about to take.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClientAction {
    /// Join its group.
    Join,
    /// Leave it.
    Leave,
    /// Send a message of this length.
    Send(usize),
    /// Send a message of this length in fragments. The second value is the next fragment.
    Part(usize, usize),
    /// Close its connection.
    End,
}

/// A process and its requests, which it sends one after another.
#[derive(Debug)]
pub struct Client {
    /// The process.
    pub process: Process,
    /// Its group's number.
    pub group: u8,
    /// Its next actions, in order.
    pub actions: VecDeque<ClientAction>,
    /// Number of its messages that were accepted.
    pub sent: u64,
    /// Whether its request to leave was accepted.
    pub left: bool,
}

impl Client {
    /// Creates a process that will join a group.
    pub fn new(process: Process, group: u8) -> Client {
        Client { process, group, actions: VecDeque::from([ClientAction::Join]), sent: 0, left: false }
    }

    /// Returns the identity of its next message.
    pub fn next_id(&self) -> Id {
        Id { from: self.process.node, life: self.process.pid, count: self.sent }
    }

    /// Returns the request for an action, or `None` for the end of the connection.
    pub fn request(&self, action: ClientAction) -> Option<Vec<u8>> {
        let (pid, group) = (self.process.pid, group_name(self.group));
        Some(match action {
            ClientAction::Join => JoinRequest::new(group, pid, 0).as_bytes().to_vec(),
            ClientAction::Leave => LeaveRequest::new(group, pid).as_bytes().to_vec(),
            ClientAction::Send(length) => {
                let body = self.next_id().message(length);
                [McastRequest::new(2, body.len()).as_bytes(), &body].concat()
            }
            ClientAction::Part(length, part) => self.fragment_request(length, part),
            ClientAction::End => return None,
        })
    }

    /// Returns the request for fragment number `part` (from 0) of the process's next message, which is split into
    /// [`PARTS`].
    fn fragment_request(&self, length: usize, part: usize) -> Vec<u8> {
        let body = self.next_id().message(length);
        let size = body.len().div_ceil(PARTS);
        let fragment = &body[(part * size).min(body.len())..((part + 1) * size).min(body.len())];
        let kind = match part {
            0 => partial::FIRST,
            _ if part + 1 == PARTS => partial::LAST,
            _ => partial::CONTINUED,
        };
        let head = PartialMcastRequest::new(2, body.len() as u32, fragment.len(), kind);
        [head.as_bytes(), fragment].concat()
    }

    /// Handles the `cs_error_t` for the first queued action, which stays queued if it must be repeated. Returns the
    /// event to record, and whether the process must wait before it tries again. An unfragmented message gets no reply;
    /// the caller passes `CS_OK` for it.
    pub fn handle_reply(&mut self, error: i32) -> (Option<Event>, bool) {
        let Some(action) = self.actions.pop_front() else { return (None, false) };
        if error == CsError::TryAgain as i32 {
            self.actions.push_front(action);
            return (None, true);
        }
        let accepted = error == CsError::code(Ok(()));
        match action {
            ClientAction::Join if accepted => {
                (Some(Event::Joining { group: Some(self.group), is_upstream: false }), false)
            }
            ClientAction::Leave if accepted => {
                self.left = true;
                self.actions.clear();
                (Some(Event::Leaving), false)
            }
            ClientAction::Leave if error == CsError::Busy as i32 => {
                // its join was not delivered yet
                self.actions.push_front(action);
                (None, true)
            }
            ClientAction::Send(length) => (Some(self.count_sent_message(length)), false),
            ClientAction::Part(length, part) if accepted && part + 1 == PARTS => {
                (Some(self.count_sent_message(length)), false)
            }
            ClientAction::Part(length, part) if accepted => {
                self.actions.push_front(ClientAction::Part(length, part + 1));
                (None, false)
            }
            ClientAction::Part(length, _) if error == CsError::Interrupt as i32 => {
                // the group changed in the meantime: start again
                self.actions.push_front(ClientAction::Part(length, 0));
                (None, true)
            }
            ClientAction::Join | ClientAction::Leave | ClientAction::Part(..) | ClientAction::End => (None, false),
        }
    }

    /// Advances the process's message number after a message was accepted. Returns the event to record for that
    /// message.
    fn count_sent_message(&mut self, length: usize) -> Event {
        let id = self.next_id();
        self.sent += 1;
        id.accepted(length)
    }
}

/// Returns the CPG name of a group: `g0` for number 0.
fn group_name(group: u8) -> GroupName {
    GroupName::new(&[b'g', b'0' + group]).expect("a short name")
}

fn process(address: &Address) -> Process {
    Process { node: NodeId(address.nodeid), pid: address.pid }
}

/// Decodes an event for the process `to`. Returns `None` for events that are not checked.
pub(super) fn decode_event(to: Process, event: &[u8]) -> Option<HostEvent> {
    let (header, _) = ResponseHeader::read_from_prefix(event).ok()?;
    match header.id {
        response::CONFCHG => {
            let (head, rest) = ConfchgEvent::read_from_prefix(event).ok()?;
            let (chunks, _) = rest.as_chunks::<{ size_of::<Address>() }>();
            let addresses: Vec<Address> =
                chunks.iter().filter_map(|chunk| Address::read_from_bytes(chunk).ok()).collect();
            let (members, changes) = addresses.split_at_checked(head.members as usize)?;
            let (left, joined) = changes.split_at_checked(head.left as usize)?;
            let reasons = |list: &[Address]| list.iter().map(|a| (process(a), a.reason)).collect::<Vec<Reason>>();
            let change =
                Change { members: members.iter().map(process).collect(), joined: reasons(joined), left: reasons(left) };
            Some(HostEvent::Cpg(to, Event::Changed(change)))
        }
        response::DELIVER => {
            let (head, body) = DeliverEvent::read_from_prefix(event).ok()?;
            let from = Process { node: NodeId(head.nodeid), pid: head.pid };
            Some(HostEvent::Cpg(to, message::delivered(from, body.get(..head.msglen as usize)?)))
        }
        response::PARTIAL_DELIVER => {
            let (head, body) = PartialDeliverEvent::read_from_prefix(event).ok()?;
            let from = Process { node: NodeId(head.nodeid), pid: head.pid };
            let bytes = body.get(..head.fraglen as usize)?.to_vec();
            let fragment =
                Fragment { from, is_first: head.part == partial::FIRST, is_last: head.part == partial::LAST, bytes };
            Some(HostEvent::Fragment(to, fragment))
        }
        _ => None,
    }
}
