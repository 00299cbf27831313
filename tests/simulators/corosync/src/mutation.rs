//! Protocol bugs that a run can inject. Each sits at the border of a core, between it and its service, host, network or disk,
//! so that the cores need no switch for it.

use super::message::{Id, PROBE};
use super::voting::Voting;
use core_corosync_config::map::{Change, Map};
use core_corosync_engine::cpg::exec::message as cpg;
use core_corosync_engine::service::{
    Configuration, FlowControl, Guarantee, Host, Peer, Request, Service, SyncStep, Transport,
};
use core_corosync_messages::votequorum::ipc::{PollRequest, request::QDEVICE_POLL};
use core_totem::wire::Packet;
use core_types::mar::RequestHeader;
use core_types::{ConnId, CsError, Level, Nanos, NodeId, RingId, ServiceId};
use std::collections::VecDeque;
use std::fmt;
use std::rc::Rc;
use zerocopy::FromBytes;

/// The only host whose services have the bug.
const BUGGY: NodeId = NodeId(1);
/// The bug shows each time that so many chances have passed.
const BUG_INTERVAL: u64 = 40;

/// An injected bug, with the guarantees that it violates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutation {
    /// Changes a byte of a message on its way to the services (T1).
    Corrupts,
    /// Delivers a message twice (T2).
    Doubles,
    /// Does not deliver a host's own message to the host itself (T3).
    Forgets,
    /// Swaps two messages of one sender (T4).
    Overtakes,
    /// Delivers a message before another sender's message that caused it (T5).
    Foresees,
    /// Swaps two messages of different senders (T6).
    Reorders,
    /// Leaves out a message of a regular configuration (T6).
    Skips,
    /// Does not keep the ring's sequence number on disk (T7).
    DiskForgets,
    /// Leaves out the last messages of the old ring (T8).
    Truncates,
    /// Reports nodes that left as members of the transitional configuration (T9).
    Imagines,
    /// Delivers messages of the old ring in the new one (T9, T11).
    Holds,
    /// Reports a change of a group one message late (T11).
    Lags,
    /// Ignores processes that join a group on other hosts (T11).
    Ignores,
    /// Passes the sync barrier without one of its messages (T11).
    Rushes,
    /// Loses all tokens that other hosts send to the lowest one (T12).
    Deafens,
    /// Returns `CS_ERR_TRY_AGAIN` for a message that was accepted (T13).
    Lies,
    /// Accepts a message but does not send it (T3).
    Swallows,
    /// Keeps memory for each delivered message forever (T13).
    Hoards,
    /// Reports every partition as quorate (Q1).
    Claims,
    /// Does not wait for all nodes after a restart (Q2).
    Hurries,
    /// Breaks a tie in favour of the wrong node (Q3).
    Cheats,
    /// Counts the quorum device's vote even if the device does not cast it or is silent (Q4).
    Believes,
}

impl Mutation {
    /// All bugs.
    pub const ALL: [Mutation; 22] = {
        use Mutation::*;
        [
            Corrupts,
            Doubles,
            Forgets,
            Overtakes,
            Foresees,
            Reorders,
            Skips,
            DiskForgets,
            Truncates,
            Imagines,
            Holds,
            Lags,
            Ignores,
            Rushes,
            Deafens,
            Lies,
            Swallows,
            Hoards,
            Claims,
            Hurries,
            Cheats,
            Believes,
        ]
    };

    /// Returns the guarantees that it violates. The checkers must report at least one of them.
    pub fn violated_rules(self) -> &'static [&'static str] {
        use Mutation::*;
        match self {
            Corrupts => &["T1"],
            Doubles => &["T2"],
            Forgets => &["T3"],
            Overtakes => &["T4"],
            Foresees => &["T5"],
            Reorders | Skips => &["T6"],
            DiskForgets => &["T7"],
            Truncates => &["T8"],
            Imagines => &["T9"],
            Holds => &["T9", "T11"],
            Lags | Ignores | Rushes => &["T11"],
            Deafens => &["T12"],
            Lies | Hoards => &["T13"],
            Swallows => &["T3"],
            Claims => &["Q1"],
            Hurries => &["Q2"],
            Cheats => &["Q3"],
            Believes => &["Q4"],
        }
    }

    /// Returns the configuration of votequorum in which it shows. `None`: it shows in all.
    pub fn voting(self) -> Option<Voting> {
        match self {
            Mutation::Claims => Some(Voting::Plain),
            Mutation::Hurries => Some(Voting::WaitForAll),
            Mutation::Cheats => Some(Voting::Highest),
            Mutation::Believes => Some(Voting::Device),
            _ => None,
        }
    }

    /// Returns the frame unchanged, or `None` if the bug loses it. Only [`Mutation::Deafens`] does: tokens to the host
    /// with index 0.
    pub(super) fn filter_frame(self, from: usize, to: usize, frame: &Rc<[u8]>) -> Option<Rc<[u8]>> {
        let is_token =
            matches!(core_totem::wire::parse(frame), Ok(parsed) if matches!(parsed.packet, Packet::Token(_)));
        (self != Mutation::Deafens || to != 0 || from == 0 || !is_token).then(|| frame.clone())
    }
}

/// A service with a bug.
pub(super) struct FaultyService {
    service: Box<dyn Service>,
    mutation: Mutation,
    count: u64,
    /// Messages that are delivered late.
    late: VecDeque<Message>,
    hoard: Vec<Vec<u8>>,
    in_transition: bool,
}

/// A message for a service.
struct Message {
    id: u16,
    bytes: Vec<u8>,
    from: NodeId,
}

impl FaultyService {
    /// Adds the bug to a service. Returns the service unchanged if the bug concerns another service or host.
    pub(super) fn wrap(service: Box<dyn Service>, mutation: Mutation, node: NodeId) -> Box<dyn Service> {
        let affected = match mutation {
            Mutation::Lags | Mutation::Ignores => ServiceId::Cpg,
            Mutation::Claims | Mutation::Hurries | Mutation::Cheats | Mutation::Believes => ServiceId::Votequorum,
            Mutation::DiskForgets | Mutation::Deafens => return service,
            _ => PROBE,
        };
        if service.id() != affected || node != BUGGY {
            return service;
        }
        let (late, hoard) = (VecDeque::new(), Vec::new());
        Box::new(FaultyService { service, mutation, count: 0, late, hoard, in_transition: false })
    }

    /// Counts one chance for the bug to show. Returns true for every [`BUG_INTERVAL`]th chance.
    fn count_chance(&mut self) -> bool {
        self.count += 1;
        self.count.is_multiple_of(BUG_INTERVAL)
    }

    /// Passes a message to the wrapped service, without any bug.
    fn deliver_to_service(&mut self, host: &mut dyn Host, message: &Message) {
        self.service.deliver(host, message.id, &message.bytes, message.from, false);
    }

    /// Passes all messages that were held back to the wrapped service, oldest first.
    fn deliver_held_messages(&mut self, host: &mut dyn Host) {
        while let Some(message) = self.late.pop_front() {
            self.deliver_to_service(host, &message);
        }
    }

    /// Delivers a message, or now and then holds it back so that other senders' messages overtake it. A held message is
    /// delivered before its sender's next one.
    fn deliver_out_of_causal_order(&mut self, host: &mut dyn Host, message: Message) {
        let same = self.late.front().is_some_and(|late| late.from == message.from);
        if same || self.count.is_multiple_of(LATE_INTERVAL) {
            self.deliver_held_messages(host);
        }
        if self.count_chance() && self.late.is_empty() {
            self.late.push_back(message);
        } else {
            self.deliver_to_service(host, &message);
        }
    }

    /// Delivers a message, or now and then holds it back until the next one. Swaps the two if they have the same sender
    /// ([`Mutation::Overtakes`]) or different senders ([`Mutation::Reorders`]).
    fn deliver_swapped(&mut self, host: &mut dyn Host, message: Message) {
        let (first, second) = (self.late.front().and_then(probe_message_id), probe_message_id(&message));
        let wanted = match (first.zip(second), self.mutation) {
            (Some((first, second)), Mutation::Overtakes) => first.from == second.from,
            (Some((first, second)), _) => first.from != second.from,
            (None, _) => true,
        };
        match (self.late.is_empty(), wanted) {
            (true, _) if self.count_chance() => self.late.push_back(message),
            (true, _) => self.deliver_to_service(host, &message),
            (false, true) => {
                self.deliver_to_service(host, &message);
                self.deliver_held_messages(host);
            }
            (false, false) => {
                self.deliver_held_messages(host);
                self.deliver_to_service(host, &message);
            }
        }
    }
}

/// Reads the identity from a message of the probe. Returns `None` if the message is too short for one.
fn probe_message_id(message: &Message) -> Option<Id> {
    Id::of(message.bytes.get(size_of::<RequestHeader>()..)?)
}

/// Id of the probe's regular messages. Those of a sync have other ids.
const PROBE_MESSAGE: u16 = 0;
/// Key of the quorum device's timer.
const TIMER_DEVICE: u32 = 0;
/// A late message is delivered when the number of chances is a multiple of this, or earlier.
const LATE_INTERVAL: u64 = 20;
/// Bytes that [`Mutation::Hoards`] keeps for each message.
const HOARDED_BYTES: usize = 64 << 10;

impl Service for FaultyService {
    fn id(&self) -> ServiceId {
        self.service.id()
    }
    fn description(&self) -> &'static str {
        self.service.description()
    }
    fn requests(&self) -> &'static [FlowControl] {
        self.service.requests()
    }
    fn messages(&self) -> u16 {
        self.service.messages()
    }
    fn serves_inquorate(&self) -> bool {
        self.service.serves_inquorate()
    }

    fn start(&mut self, host: &mut dyn Host) -> Result<(), String> {
        match self.mutation {
            Mutation::Hurries => drop(host.map().delete("quorum.wait_for_all")),
            Mutation::Cheats => drop(host.map().set("quorum.auto_tie_breaker_node", "lowest")),
            _ => {}
        }
        self.service.start(&mut FaultyHost::new(host, self.mutation, false))
    }
    fn stop(&mut self, host: &mut dyn Host) {
        self.service.stop(host);
    }
    fn connected(&mut self, host: &mut dyn Host, conn: ConnId, peer: Peer) {
        self.service.connected(host, conn, peer);
    }
    fn request(&mut self, host: &mut dyn Host, conn: ConnId, id: u32, message: &[u8]) {
        let shows_bug = self.count_chance();
        let mut message = message.to_vec();
        if self.mutation == Mutation::Believes
            && id == QDEVICE_POLL
            && let Ok((poll, _)) = PollRequest::mut_from_prefix(&mut message)
        {
            poll.cast_vote = 1;
        }
        self.service.request(&mut FaultyHost::new(host, self.mutation, shows_bug), conn, id, &message);
    }
    fn disconnected(&mut self, host: &mut dyn Host, conn: ConnId) {
        self.service.disconnected(host, conn);
    }

    fn deliver(&mut self, host: &mut dyn Host, id: u16, message: &[u8], from: NodeId, _swapped: bool) {
        let mut message = Message { id, bytes: message.to_vec(), from };
        let (own, mutation) = (from == BUGGY, self.mutation);
        match mutation {
            Mutation::Rushes if id != PROBE_MESSAGE && !own && self.count_chance() => return,
            Mutation::Lags if id == cpg::PROCJOIN && !own => return self.late.push_back(message),
            Mutation::Lags if id == cpg::MCAST => {
                self.deliver_to_service(host, &message);
                return self.deliver_held_messages(host);
            }
            Mutation::Ignores if id == cpg::PROCJOIN && !own => return,
            _ if self.id() != PROBE || id != PROBE_MESSAGE => {}
            Mutation::Corrupts if self.count_chance() => {
                if let Some(byte) = message.bytes.last_mut() {
                    *byte ^= 1;
                }
            }
            Mutation::Doubles if self.count_chance() => self.deliver_to_service(host, &message),
            Mutation::Forgets if own && self.count_chance() => return,
            Mutation::Skips if !own && !self.in_transition && self.count_chance() => return,
            Mutation::Truncates if self.in_transition => return,
            Mutation::Holds if self.in_transition => return self.late.push_back(message),
            Mutation::Overtakes | Mutation::Reorders => return self.deliver_swapped(host, message),
            Mutation::Foresees => return self.deliver_out_of_causal_order(host, message),
            Mutation::Hoards => self.hoard.push(vec![0; HOARDED_BYTES]),
            _ => {}
        }
        self.service.deliver(&mut FaultyHost::new(host, self.mutation, false), id, &message.bytes, from, false);
    }

    fn handle_configuration(&mut self, host: &mut dyn Host, configuration: &Configuration<'_>) {
        let mut members = configuration.members.to_vec();
        if configuration.transitional && self.mutation == Mutation::Imagines {
            members.extend(configuration.left);
            members.sort_unstable();
        }
        if self.mutation != Mutation::Holds {
            self.deliver_held_messages(host);
        }
        self.in_transition = configuration.transitional;
        self.service.handle_configuration(host, &Configuration { members: &members, ..*configuration });
        if !configuration.transitional {
            self.deliver_held_messages(host);
        }
    }
    fn takes_part_in_sync(&self) -> bool {
        self.service.takes_part_in_sync()
    }
    fn sync_start(&mut self, host: &mut dyn Host, transitional: &[NodeId], members: &[NodeId], ring: RingId) {
        self.service.sync_start(host, transitional, members, ring);
    }
    fn sync_process(&mut self, host: &mut dyn Host) -> SyncStep {
        self.service.sync_process(host)
    }
    fn sync_activate(&mut self, host: &mut dyn Host) {
        self.service.sync_activate(&mut FaultyHost::new(host, self.mutation, false));
    }
    fn sync_abort(&mut self, host: &mut dyn Host) {
        self.service.sync_abort(host);
    }
    fn timer(&mut self, host: &mut dyn Host, key: u32) {
        if self.mutation != Mutation::Believes || key != TIMER_DEVICE {
            self.service.timer(&mut FaultyHost::new(host, self.mutation, false), key);
        }
    }
    fn map_changed(&mut self, host: &mut dyn Host, change: &Change) {
        self.service.map_changed(host, change);
    }
    fn quorum_changed(&mut self, host: &mut dyn Host, quorate: bool, members: &[NodeId], ring: RingId) {
        self.service.quorum_changed(host, quorate, members, ring);
    }
}

/// The host as a service with a bug sees it.
struct FaultyHost<'a> {
    host: &'a mut dyn Host,
    mutation: Mutation,
    /// Whether the bug shows in this call.
    shows_bug: bool,
}

impl<'a> FaultyHost<'a> {
    fn new(host: &'a mut dyn Host, mutation: Mutation, shows_bug: bool) -> FaultyHost<'a> {
        FaultyHost { host, mutation, shows_bug }
    }
}

impl Host for FaultyHost<'_> {
    fn now(&self) -> Nanos {
        self.host.now()
    }
    fn wall_clock(&self) -> u64 {
        self.host.wall_clock()
    }
    fn nodeid(&self) -> NodeId {
        self.host.nodeid()
    }
    fn members(&self) -> &[NodeId] {
        self.host.members()
    }
    fn is_syncing(&self) -> bool {
        self.host.is_syncing()
    }
    fn set_quorum(&mut self, quorate: bool, members: &[NodeId], ring: RingId) {
        self.host.set_quorum(quorate || self.mutation == Mutation::Claims, members, ring);
    }
    fn map(&mut self) -> &mut Map {
        self.host.map()
    }
    fn transport(&self) -> &dyn Transport {
        self.host.transport()
    }
    fn respond(&mut self, conn: ConnId, parts: &[&[u8]]) {
        self.host.respond(conn, parts);
    }
    fn event(&mut self, conn: ConnId, parts: &[&[u8]]) {
        self.host.event(conn, parts);
    }
    fn disconnect(&mut self, conn: ConnId) {
        self.host.disconnect(conn);
    }
    fn multicast(&mut self, id: u16, guarantee: Guarantee, parts: &[&[u8]]) -> Result<(), CsError> {
        match self.mutation {
            Mutation::Swallows if self.shows_bug => Ok(()),
            Mutation::Lies if self.shows_bug => {
                self.host.multicast(id, guarantee, parts)?;
                Err(CsError::TryAgain)
            }
            _ => self.host.multicast(id, guarantee, parts),
        }
    }
    fn reopen_logs(&mut self) -> Result<(), CsError> {
        self.host.reopen_logs()
    }
    fn arm(&mut self, key: u32, after: Nanos) {
        self.host.arm(key, after);
    }
    fn disarm(&mut self, key: u32) {
        self.host.disarm(key);
    }
    fn request(&mut self, request: Request) {
        self.host.request(request);
    }
    fn log(&mut self, subsystem: &'static str, level: Level, line: fmt::Arguments<'_>) {
        self.host.log(subsystem, level, line);
    }
}
