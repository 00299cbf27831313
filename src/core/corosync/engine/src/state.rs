//! The state that a node's services share, and the [`Host`] through which they use it.

use crate::members::set_key;
use crate::service::{Guarantee, Host, Link, NodeStatus, Request, Transport};
use crate::shell::Shell;
use crate::statistics;
use crate::sync::Sync;
use crate::timers::Timers;
use core_corosync_config::map::{Map, Value};
use core_totem::{Group, Totem};
use core_types::mar::RequestHeader;
use core_types::{ConnId, CsError, Level, Nanos, NodeId, RingId, ServiceId};
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use zerocopy::IntoBytes;

/// The owner of a timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Timer {
    /// A service, with its own key for the timer.
    Service(ServiceId, u32),
    /// The engine, for updates of totem's statistics.
    Statistics,
    /// The engine, to call a service again that waits for its client to end the sync.
    SyncAgain,
}

/// A quorum update from the provider that the services have not received yet.
pub(crate) struct QuorumUpdate {
    pub(crate) quorate: bool,
    pub(crate) members: Vec<NodeId>,
    pub(crate) ring: RingId,
}

/// A counter for messages of one type in one direction.
struct Counter {
    key: String,
    count: u32,
    published: u32,
}

impl Counter {
    /// Returns a counter with the key `runtime.services.SERVICE.KIND.DIRECTION`, where the direction is "tx" or "rx".
    fn new(service: ServiceId, kind: usize, direction: &str) -> Counter {
        Counter { key: format!("runtime.services.{}.{kind}.{direction}", service.name()), count: 0, published: 0 }
    }

    /// Adds the messages since the last call to the counter's key. That is reported as a change only if the key is
    /// watched.
    fn publish(&mut self, map: &mut Map) {
        let step = self.count.wrapping_sub(self.published);
        if step != 0 && map.fast_adjust(&self.key, step as i32).is_ok() {
            self.published = self.count;
        }
    }
}

/// The counters for sent and received messages, by service and type.
#[derive(Default)]
pub(crate) struct Counters([Vec<(Counter, Counter)>; ServiceId::ALL.len()]);

impl Counters {
    /// Adds counters for a service's messages, and publishes them in the map.
    pub(crate) fn start(&mut self, service: ServiceId, kinds: u16, map: &mut Map) {
        let counters = |kind| (Counter::new(service, kind, "tx"), Counter::new(service, kind, "rx"));
        let counters: Vec<_> = (0..usize::from(kinds)).map(counters).collect();
        for (sent, received) in &counters {
            set_key(map, &sent.key, 0u64);
            set_key(map, &received.key, 0u64);
        }
        self.0[service as usize] = counters;
    }

    /// Counts a sent message. Ignores unknown types.
    pub(crate) fn count_sent(&mut self, service: ServiceId, kind: u16) {
        if let Some((sent, _)) = self.0[service as usize].get_mut(usize::from(kind)) {
            sent.count = sent.count.wrapping_add(1);
        }
    }

    /// Counts a received message. Returns false if the service does not know its type.
    pub(crate) fn count_received(&mut self, service: ServiceId, kind: u16) -> bool {
        let Some((_, received)) = self.0[service as usize].get_mut(usize::from(kind)) else { return false };
        received.count = received.count.wrapping_add(1);
        true
    }

    /// Updates the counters in the map. This is done before a client can read them, not for each message.
    pub(crate) fn publish(&mut self, map: &mut Map) {
        for (sent, received) in self.0.iter_mut().flatten() {
            sent.publish(map);
            received.publish(map);
        }
    }
}

/// The state of a node without its services.
pub(crate) struct State {
    pub(crate) now: Nanos,
    pub(crate) nodeid: NodeId,
    pub(crate) ring: RingId,
    pub(crate) members: Vec<NodeId>,
    pub(crate) quorate: bool,
    pub(crate) quorum_updates: VecDeque<QuorumUpdate>,
    pub(crate) map: Map,
    pub(crate) totem: Totem,
    pub(crate) sync: Sync,
    /// Whether the engine has stopped, after leaving the ring or because the ring id could not be stored.
    pub(crate) halted: bool,
    /// Whether the services are being stopped, or have been.
    pub(crate) is_stopping: bool,
    /// The multicasts of stopped services that wait for room in totem's queue. Each connection causes at most one.
    pub(crate) last_messages: VecDeque<(Guarantee, Vec<u8>)>,
    /// Whether clients' multicasts wait until the services agree on the ring.
    pub(crate) syncing: bool,
    /// Whether the last called service has not finished its sync yet.
    pub(crate) sync_again: bool,
    pub(crate) timers: Timers<Timer>,
    pub(crate) counters: Counters,
    pub(crate) connections: BTreeMap<ConnId, ServiceId>,
}

impl State {
    /// Passes the multicasts of stopped services to totem, as far as it has room.
    pub(crate) fn send_last_messages(&mut self) {
        while let Some((guarantee, message)) = self.last_messages.front()
            && self.totem.multicast(self.now, Group::Services, *guarantee, &[message]).is_ok()
        {
            self.last_messages.pop_front();
        }
    }
}

/// The [`Host`] of a service that is being called.
pub(crate) struct ServiceHost<'a> {
    pub(crate) service: ServiceId,
    pub(crate) state: &'a mut State,
    pub(crate) shell: &'a mut dyn Shell,
}

impl Host for ServiceHost<'_> {
    fn now(&self) -> Nanos {
        self.state.now
    }

    fn wall_clock(&self) -> u64 {
        self.shell.wall_clock()
    }

    fn nodeid(&self) -> NodeId {
        self.state.nodeid
    }

    fn members(&self) -> &[NodeId] {
        &self.state.members
    }

    fn is_syncing(&self) -> bool {
        self.state.syncing
    }

    fn set_quorum(&mut self, quorate: bool, members: &[NodeId], ring: RingId) {
        self.state.quorate = quorate;
        self.state.totem.set_quorate(quorate);
        self.state.quorum_updates.push_back(QuorumUpdate { quorate, members: members.to_vec(), ring });
    }

    fn map(&mut self) -> &mut Map {
        &mut self.state.map
    }

    fn transport(&self) -> &dyn Transport {
        self
    }

    fn reopen_logs(&mut self) -> Result<(), CsError> {
        self.shell.reopen_logs()
    }

    fn respond(&mut self, conn: ConnId, parts: &[&[u8]]) {
        self.shell.respond(conn, parts);
    }

    fn event(&mut self, conn: ConnId, parts: &[&[u8]]) {
        self.shell.event(conn, parts);
    }

    fn disconnect(&mut self, conn: ConnId) {
        self.shell.disconnect(conn);
    }

    fn multicast(&mut self, id: u16, guarantee: Guarantee, parts: &[&[u8]]) -> Result<(), CsError> {
        const PARTS_MAX: usize = 8;
        assert!(parts.len() < PARTS_MAX, "too many parts in a message: {}", parts.len());
        let size = size_of::<RequestHeader>() + parts.iter().map(|part| part.len()).sum::<usize>();
        let header = RequestHeader::new(i32::from(self.service as u16) << 16 | i32::from(id), size);
        let mut message: [&[u8]; PARTS_MAX] = [&[]; PARTS_MAX];
        message[0] = header.as_bytes();
        message[1..=parts.len()].copy_from_slice(parts);
        self.state.counters.count_sent(self.service, id);
        let message = &message[..=parts.len()];

        // A service that stops cannot try again.
        if self.state.is_stopping {
            self.state.last_messages.push_back((guarantee, message.concat()));
            self.state.send_last_messages();
            return Ok(());
        }
        self.state.totem.multicast(self.state.now, Group::Services, guarantee, message).map_err(|_| CsError::TryAgain)
    }

    fn arm(&mut self, key: u32, after: Nanos) {
        self.state.timers.arm(Timer::Service(self.service, key), self.state.now.saturating_add(after));
    }

    fn disarm(&mut self, key: u32) {
        self.state.timers.disarm(Timer::Service(self.service, key));
    }

    fn request(&mut self, request: Request) {
        self.shell.request(request);
    }

    fn log(&mut self, subsystem: &'static str, level: Level, line: fmt::Arguments<'_>) {
        self.shell.log(subsystem, level, line);
    }
}

impl Transport for ServiceHost<'_> {
    fn links(&self, node: NodeId) -> Option<Vec<Link>> {
        self.shell.links(node)
    }

    fn node_status(&self, node: NodeId) -> Result<NodeStatus, CsError> {
        self.shell.node_status(node, self.state.totem.knows_node(node))
    }

    fn stats_keys(&self) -> Vec<String> {
        statistics::keys(self.shell.statistics())
    }

    fn stats(&self, key: &str) -> Option<Value> {
        statistics::value(&self.state.totem, self.shell.statistics(), key)
    }
}
