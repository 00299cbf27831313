//! The barrier's state machine.

use super::wire::{Message, SERVICES_MAX};
use crate::service::SyncStep;
use core_types::{Level, NodeId, RingId};
use std::collections::VecDeque;

/// A step that the engine carries out for sync, in order. If only other members have a service, the engine skips the step
/// and reports [`Step::Process`] as done at once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Multicast this message in group `sync`. If totem has no room, return it with [`Sync::refused`].
    Multicast(Vec<u8>),
    /// Start the sync of all services of this node (`Service::sync_start`).
    Start {
        /// The members that come from the same ring as this node.
        transitional: Vec<NodeId>,
        /// The new ring's members.
        members: Vec<NodeId>,
        /// The new ring.
        ring: RingId,
    },
    /// Call [`Sync::token`] when the token is passed on the next time.
    AwaitToken,
    /// Let a service send its state (`Service::sync_process`). Report the result with [`Sync::processed`].
    Process(u16),
    /// Let a service apply the new state (`Service::sync_activate`).
    Activate(u16),
    /// Let a service discard this sync (`Service::sync_abort`).
    Abort(u16),
    /// End the sync: serve clients again, and notify totem.
    Completed,
    /// Log a line under `SYNC`.
    Log(Level, String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// Not syncing.
    Idle,
    /// Members exchange lists of their services.
    Services,
    /// The current service sends its state.
    Process,
    /// The current service has finished here, but not on all members.
    Barrier,
}

/// The state of the barrier on one member.
#[derive(Debug)]
pub struct Sync {
    /// This node's services that take part, ascending, with their names for the log.
    known: Vec<(u16, &'static str)>,
    phase: Phase,
    ring: RingId,
    members: Vec<NodeId>,
    transitional: Vec<NodeId>,
    /// The members that have sent their message for this phase.
    reported: Vec<NodeId>,
    /// All members' services, ascending.
    services: Vec<u16>,
    /// The index of the current service.
    current: usize,
    /// A message for which totem had no room.
    unsent: Option<Vec<u8>>,
    steps: VecDeque<Step>,
}

impl Sync {
    /// Returns a barrier for this node's services (numbers and names).
    pub fn new(services: &[(u16, &'static str)]) -> Self {
        let mut known = services.to_vec();
        known.sort_unstable();
        Sync {
            known,
            phase: Phase::Idle,
            ring: RingId::default(),
            members: Vec::new(),
            transitional: Vec::new(),
            reported: Vec::new(),
            services: Vec::new(),
            current: 0,
            unsent: None,
            steps: VecDeque::new(),
        }
    }

    /// Returns whether a sync is running.
    pub fn is_running(&self) -> bool {
        self.phase != Phase::Idle
    }

    /// Stores the members of a transitional configuration for the next sync.
    pub fn transitional(&mut self, members: &[NodeId]) {
        self.transitional = members.to_vec();
    }

    /// Aborts a running sync, because the ring has changed.
    pub fn abort(&mut self) {
        self.steps.clear();
        self.unsent = None;
        if self.phase == Phase::Process
            && let Some(service) = self.current_service()
        {
            self.steps.push_back(Step::Abort(service));
        }
        self.phase = Phase::Idle;
        self.ring = RingId::default();
    }

    /// Starts a sync for a regular configuration.
    pub fn start(&mut self, members: &[NodeId], ring: RingId) {
        self.phase = Phase::Services;
        self.ring = ring;
        self.members = members.to_vec();
        self.reported.clear();
        self.current = 0;
        self.services = self.known.iter().map(|&(id, _)| id).collect();
        self.transitional.retain(|node| members.contains(node));
        let message = Message::Services { ring, services: self.services.clone() };
        self.steps.push_back(Step::Multicast(message.encode()));
        self.log("call init for locally known services".to_owned());
        self.steps.push_back(Step::Start {
            transitional: self.transitional.clone(),
            members: self.members.clone(),
            ring,
        });
    }

    /// Handles a member's list of services or its barrier message. Continues with the next service once all members
    /// have sent theirs. Logs and drops invalid and outdated messages.
    pub fn deliver(&mut self, from: NodeId, message: &[u8], swapped: bool) {
        match Message::decode(message, swapped) {
            Some(Message::Services { ring, services }) if ring == self.ring && self.phase == Phase::Services => {
                for service in services {
                    if !self.services.contains(&service) && self.services.len() < SERVICES_MAX {
                        self.services.push(service);
                    }
                }
                self.services.sort_unstable();
                if self.record_report(from) {
                    self.log("enter sync process".to_owned());
                    self.start_next_service();
                }
            }
            // Other members may have finished a service that this node still processes.
            Some(Message::Barrier { ring })
                if ring == self.ring && matches!(self.phase, Phase::Process | Phase::Barrier) =>
            {
                if self.record_report(from) {
                    self.commit_service();
                }
            }
            Some(Message::Services { .. }) => self.log("service build for old ring - discarding".to_owned()),
            Some(Message::Barrier { .. }) => self.log("barrier for old ring - discarding".to_owned()),
            None => self.steps.push_back(Step::Log(Level::Warning, format!("invalid message from node {from}"))),
        }
    }

    /// Continues after the token was passed on ([`Step::AwaitToken`]): repeats a refused message, or else lets the
    /// current service send its state.
    pub fn token(&mut self) {
        if let Some(message) = self.unsent.take() {
            self.steps.push_back(Step::Multicast(message));
        } else if self.phase == Phase::Process
            && let Some(service) = self.current_service()
        {
            self.steps.push_back(Step::Process(service));
        }
    }

    /// Stores a message without room in totem, to send it again at the next token.
    pub fn refused(&mut self, message: Vec<u8>) {
        self.unsent = Some(message);
        self.steps.push_back(Step::AwaitToken);
    }

    /// Handles the result of [`Step::Process`]: multicasts the barrier message if the service is done, else waits for
    /// the next token.
    pub fn processed(&mut self, step: SyncStep) {
        if self.phase != Phase::Process {
            return;
        }
        match step {
            SyncStep::Again => self.steps.push_back(Step::AwaitToken),
            SyncStep::Done => {
                self.phase = Phase::Barrier;
                self.steps.push_back(Step::Multicast(Message::Barrier { ring: self.ring }.encode()));
            }
        }
    }

    /// Returns the next step, or `None` to wait for input.
    pub fn next_step(&mut self) -> Option<Step> {
        self.steps.pop_front()
    }

    /// Returns the number of the service that is being synced, or `None` after the last one.
    fn current_service(&self) -> Option<u16> {
        self.services.get(self.current).copied()
    }

    /// Records a member's message for this phase. Returns whether all members have sent theirs.
    fn record_report(&mut self, from: NodeId) -> bool {
        if self.members.contains(&from) && !self.reported.contains(&from) {
            self.reported.push(from);
        }
        self.reported.len() == self.members.len()
    }

    /// Starts the next service, or ends the sync if none is left.
    fn start_next_service(&mut self) {
        self.reported.clear();
        if self.current_service().is_some() {
            self.phase = Phase::Process;
            self.steps.push_back(Step::AwaitToken);
        } else {
            self.phase = Phase::Idle;
            self.steps.push_back(Step::Completed);
        }
    }

    /// Activates the current service, which all members have finished, and starts the next one.
    fn commit_service(&mut self) {
        if let Some(service) = self.current_service() {
            let name = self.known.iter().find(|&&(id, _)| id == service).map(|&(_, name)| name.to_owned());
            let name = name.unwrap_or_else(|| format!("Unknown External Service (id = {service})"));
            self.log(format!("Committing synchronization for {name}"));
            self.steps.push_back(Step::Activate(service));
        }
        self.current += 1;
        self.start_next_service();
    }

    /// Queues a step that logs a line at level debug.
    fn log(&mut self, line: String) {
        self.steps.push_back(Step::Log(Level::Debug, line));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RING: RingId = RingId { representative: NodeId(1), seq: 4 };

    /// A node and the log of its steps.
    struct Node {
        sync: Sync,
        events: Vec<String>,
        token: bool,
        again: u32,
    }

    impl Node {
        fn new(services: &[(u16, &'static str)]) -> Self {
            Node { sync: Sync::new(services), events: Vec::new(), token: false, again: 0 }
        }

        /// Carries out all steps. Returns the multicasts.
        fn run(&mut self) -> Vec<Vec<u8>> {
            let mut messages = Vec::new();
            while let Some(step) = self.sync.next_step() {
                match step {
                    Step::Multicast(bytes) => messages.push(bytes),
                    Step::Process(service) if self.again > 0 => {
                        self.again -= 1;
                        self.events.push(format!("again {service}"));
                        self.sync.processed(SyncStep::Again);
                    }
                    Step::Process(service) => {
                        self.events.push(format!("process {service}"));
                        self.sync.processed(SyncStep::Done);
                    }
                    Step::AwaitToken => self.token = true,
                    Step::Start { transitional, members, .. } => {
                        self.events.push(format!("start {} of {}", transitional.len(), members.len()));
                    }
                    Step::Activate(service) => self.events.push(format!("activate {service}")),
                    Step::Abort(service) => self.events.push(format!("abort {service}")),
                    Step::Completed => self.events.push("completed".to_owned()),
                    Step::Log(..) => {}
                }
            }
            if std::mem::take(&mut self.token) {
                self.sync.token();
                messages.extend(self.run());
            }
            messages
        }
    }

    /// Delivers all messages to all nodes in the same order.
    fn deliver_all(nodes: &mut [Node]) {
        let mut order = VecDeque::new();
        loop {
            for (index, node) in nodes.iter_mut().enumerate() {
                order.extend(node.run().into_iter().map(|message| (NodeId(index as u32 + 1), message)));
            }
            let Some((from, message)) = order.pop_front() else { break };
            for node in nodes.iter_mut() {
                node.sync.deliver(from, &message, false);
            }
        }
    }

    #[test]
    fn services_are_activated_after_all_members_sent() {
        let mut nodes = [Node::new(&[(5, "votequorum"), (2, "cpg")]), Node::new(&[(2, "cpg"), (3, "quorum")])];
        nodes[1].again = 2;
        let members = [NodeId(1), NodeId(2)];
        for node in &mut nodes {
            node.sync.transitional(&[NodeId(1), NodeId(9)]);
            node.sync.start(&members, RING);
            assert!(node.sync.is_running());
        }
        deliver_all(&mut nodes);
        let all = "start 1 of 2,process 2,activate 2,process 3,activate 3,process 5,activate 5,completed";
        assert_eq!(nodes[0].events.join(","), all);
        assert_eq!(nodes[1].events.join(","), all.replacen("process 2", "again 2,again 2,process 2", 1));
        assert!(!nodes[0].sync.is_running());
    }

    #[test]
    fn a_sync_without_services_ends_after_the_first_phase() {
        let mut nodes = [Node::new(&[])];
        nodes[0].sync.start(&[NodeId(1)], RING);
        deliver_all(&mut nodes);
        assert_eq!(nodes[0].events, ["start 0 of 1", "completed"]);
    }

    #[test]
    fn late_messages_of_an_aborted_sync_are_ignored() {
        let mut node = Node::new(&[(2, "cpg")]);
        node.sync.start(&[NodeId(1)], RING);
        let services = node.run().remove(0);
        node.sync.deliver(NodeId(1), &services, false);
        assert_eq!(node.sync.next_step().map(|step| matches!(step, Step::Log(..))), Some(true));
        node.sync.abort();
        node.run();
        node.sync.deliver(NodeId(1), &Message::Barrier { ring: RING }.encode(), false);
        node.sync.deliver(NodeId(1), &services, false);
        node.sync.deliver(NodeId(1), b"nonsense", false);
        node.run();
        assert_eq!(node.events, ["start 0 of 1", "abort 2"]);
    }

    #[test]
    fn a_message_without_room_is_sent_once_later() {
        let mut sync = Sync::new(&[(2, "cpg")]);
        sync.start(&[NodeId(1)], RING);
        let Some(Step::Multicast(message)) = sync.next_step() else { panic!("no message") };
        sync.refused(message.clone());
        while let Some(step) = sync.next_step() {
            assert!(!matches!(step, Step::Multicast(_)));
        }
        sync.token();
        assert_eq!(sync.next_step(), Some(Step::Multicast(message)));
        sync.token();
        assert_eq!(sync.next_step(), None);
    }

    #[test]
    fn repeated_messages_and_those_of_non_members_do_not_count() {
        let mut node = Node::new(&[(2, "cpg")]);
        node.sync.start(&[NodeId(1), NodeId(2)], RING);
        let services = node.run().remove(0);
        for from in [1, 1, 3, 0] {
            node.sync.deliver(NodeId(from), &services, false);
        }
        node.run();
        assert_eq!(node.events, ["start 0 of 2"]);
    }
}
