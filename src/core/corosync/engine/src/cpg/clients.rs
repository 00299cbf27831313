//! The local clients and their notifications.

use crate::cpg::fragments::FragmentCheck;
use crate::cpg::processes::Processes;
use crate::service::{Host, Peer};
use core_corosync_messages::cpg::ipc::{ConfchgEvent, MEMBERS_MAX, TOTEM_CONFCHG_TAIL, TotemConfchgEvent};
use core_corosync_messages::cpg::{Address, GroupName, reason};
use core_types::{ConnId, NodeId, RingId};
use std::collections::BTreeMap;
use zerocopy::IntoBytes;

/// The state of a connection in its group (`cpd_state`). A connection is `Leaving` until its leave is delivered, and may then
/// join again. Upstream's stays in that state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Unjoined = 0,
    Leaving = 1,
    Joining = 2,
    Joined = 3,
}

/// A connection (`cpg_pd`).
pub(crate) struct Client {
    pub(crate) state: State,
    /// The process that connected.
    pub(crate) process: Peer,
    /// The process id in its join request.
    pub(crate) pid: u32,
    pub(crate) group: GroupName,
    /// Whether it requested the ring's configuration after the first change of any group.
    pub(crate) wants_totem_conf: bool,
    /// Whether it announced the end of its connection. It then receives no more events.
    pub(crate) finalized: bool,
    /// The number of its group's membership changes. `fragments_since` is that number at the first fragment of its large
    /// message.
    pub(crate) changes: u64,
    pub(crate) fragments_since: u64,
    /// The check of the large message that it is sending.
    pub(crate) fragments: FragmentCheck,
    /// Whether its leave request named another group, so that other nodes still list its process in its own group.
    pub(crate) is_still_listed: bool,
    /// The value of [`Clients::joins`] after its last join.
    pub(crate) join_number: u64,
}

impl Client {
    /// Returns a connection that has not joined a group yet.
    pub(crate) fn new(process: Peer) -> Self {
        Client {
            state: State::Unjoined,
            process,
            pid: 0,
            group: GroupName::default(),
            wants_totem_conf: false,
            finalized: false,
            changes: 0,
            fragments_since: 0,
            fragments: FragmentCheck::default(),
            is_still_listed: false,
            join_number: 0,
        }
    }

    /// Returns whether the client receives a group's events: it has joined the group or is leaving it, and is not
    /// finalized.
    pub(crate) fn receives_events_of(&self, group: &GroupName) -> bool {
        matches!(self.state, State::Joined | State::Leaving) && !self.finalized && self.group.is(group)
    }

    /// Returns whether other nodes list the client's process as a member of its group, or will do so.
    pub(crate) fn is_listed(&self) -> bool {
        self.is_member() || self.is_still_listed
    }

    /// Returns whether the client waits for the delivery of its leave.
    pub(crate) fn awaits_leave(&self) -> bool {
        self.state == State::Leaving && !self.is_still_listed
    }

    /// Returns whether the client's process is in its group or is joining it.
    pub(crate) fn is_member(&self) -> bool {
        matches!(self.state, State::Joining | State::Joined)
    }
}

/// The connections of all local clients.
#[derive(Default)]
pub(crate) struct Clients {
    pub(crate) by_conn: BTreeMap<ConnId, Client>,
    /// The number of joins that local clients have completed.
    pub(crate) joins: u64,
    /// A buffer for an event's lists.
    lists: Vec<Address>,
}

/// The ring's configuration for clients, which is that of the last finished sync.
#[derive(Clone, Copy)]
pub(crate) struct Ring<'a> {
    pub(crate) id: RingId,
    pub(crate) members: &'a [NodeId],
}

impl Clients {
    /// Notifies a group's local members of its current members and of those that joined or left (`notify_lib_joinlist`).
    /// Completes the join of local clients in `joined`, and the leave of those in `left`.
    pub(crate) fn notify_membership_change(
        &mut self,
        host: &mut dyn Host,
        processes: &Processes,
        ring: Ring<'_>,
        group: &GroupName,
        joined: &[Address],
        left: &[Address],
    ) {
        self.complete_joins(host.nodeid(), group, joined);
        // longer lists are split into several events
        let events = left.len().max(joined.len()).div_ceil(MEMBERS_MAX).max(1);
        for index in 0..events {
            let [left, joined] = [left, joined].map(|list| list.chunks(MEMBERS_MAX).nth(index).unwrap_or_default());
            self.send_confchg_event(host, processes, group, joined, left);
        }
        self.complete_leaves(host.nodeid(), group, left);
        self.notify_initial_ring(host, ring);
    }

    /// Sends one event with a group's first [`MEMBERS_MAX`] members, `left` and `joined` to the group's local clients.
    /// Counts the change for each, which interrupts a large message that the client is sending.
    fn send_confchg_event(
        &mut self,
        host: &mut dyn Host,
        processes: &Processes,
        group: &GroupName,
        joined: &[Address],
        left: &[Address],
    ) {
        self.lists.clear();
        self.lists.extend(processes.members(group).map(|process| process.address(0)).take(MEMBERS_MAX));
        let members = self.lists.len();
        self.lists.extend_from_slice(left);
        self.lists.extend_from_slice(joined);
        let event = ConfchgEvent::new(*group, members, joined.len(), left.len());
        for (&conn, client) in self.by_conn.iter_mut().filter(|(_, client)| client.receives_events_of(group)) {
            host.event(conn, &[event.as_bytes(), self.lists.as_bytes()]);
            client.changes += 1;
        }
    }

    /// Marks the clients of the local processes in `joined` as joined, so that they receive the group's events.
    fn complete_joins(&mut self, local: NodeId, group: &GroupName, joined: &[Address]) {
        for address in joined.iter().filter(|address| address.nodeid == local.0) {
            for client in self.by_conn.values_mut() {
                if client.state == State::Joining && client.pid == address.pid && client.group.is(group) {
                    self.joins += 1;
                    client.state = State::Joined;
                    client.join_number = self.joins;
                }
            }
        }
    }

    /// Takes the clients of the local processes that have asked to leave out of the group. Their own leave was its last
    /// event for them.
    fn complete_leaves(&mut self, local: NodeId, group: &GroupName, left: &[Address]) {
        for address in left.iter().filter(|address| address.nodeid == local.0 && address.reason == reason::LEAVE) {
            for client in self.by_conn.values_mut() {
                if client.pid == address.pid && client.receives_events_of(group) {
                    *client = Client::new(client.process);
                }
            }
        }
    }

    /// Sends the ring's configuration once to each client that requested it with its join, whatever its group is.
    fn notify_initial_ring(&mut self, host: &mut dyn Host, ring: Ring<'_>) {
        for (&conn, client) in &mut self.by_conn {
            if client.wants_totem_conf && !client.finalized {
                client.wants_totem_conf = false;
                send_ring_event(host, conn, ring);
            }
        }
    }

    /// Notifies all clients of a new configuration of the ring.
    pub(crate) fn notify_ring_change(&self, host: &mut dyn Host, ring: Ring<'_>) {
        for (&conn, _) in self.by_conn.iter().filter(|(_, client)| !client.finalized) {
            send_ring_event(host, conn, ring);
        }
    }
}

/// Sends a client a totem configuration event with the ring's id and its first [`MEMBERS_MAX`] members.
fn send_ring_event(host: &mut dyn Host, conn: ConnId, ring: Ring<'_>) {
    let members: Vec<u32> = ring.members.iter().map(|node| node.0).take(MEMBERS_MAX).collect();
    let event = TotemConfchgEvent::new(ring.id, members.len());
    host.event(conn, &[event.as_bytes(), members.as_bytes(), &[0; TOTEM_CONFCHG_TAIL]]);
}
