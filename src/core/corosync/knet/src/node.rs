//! The state of another node: its links, the choice of links for frames, and its received frames (`host.c`).

use crate::link::Link;
use crate::packet_crypto::PacketCrypto;
use crate::reassembly::Reassembler;
use crate::route::{Offer, Route};
use crate::shell::{SendError, Shell};
use crate::window::{WIDTH, Window};
use crate::wire::Data;
use core_types::{Level, Nanos, NodeId};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The policy that selects a node's links for frames (`link_mode`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Policy {
    /// The usable link with the highest priority.
    Passive,
    /// All of them at once.
    Active,
    /// All of them in turn.
    RoundRobin,
}

/// Another node: its links, and the state for receiving its frames.
#[derive(Debug)]
pub(crate) struct Node {
    policy: Policy,
    pub(crate) links: BTreeMap<u8, Link>,
    /// The usable links, by descending priority.
    usable: Vec<u8>,
    /// The links that the policy selected.
    active: Vec<u8>,
    /// The last used position in `active`, for [`Policy::RoundRobin`].
    turn: usize,
    window: Window,
    reassembler: Reassembler,
    /// The last sequence number in a regular ping, and in one that only announces a number.
    announced: [Option<u16>; 2],
    /// The number in the last ping over each link.
    pinged: BTreeMap<u8, u16>,
    /// Whether frames have arrived since the last ping that only announces a number.
    has_received: bool,
    /// What the node offers as a relay.
    pub(crate) offer: Offer,
    /// The way through a relay, while no link answers.
    pub(crate) route: Option<Route>,
    /// The random number of its daemon's run, if it takes part in the relay.
    run: Option<u32>,
    /// Whether the node was reachable at the last change.
    was_reachable: bool,
}

impl Node {
    pub(crate) fn new(policy: Policy) -> Node {
        Node {
            policy,
            links: BTreeMap::new(),
            usable: Vec::new(),
            active: Vec::new(),
            turn: 0,
            window: Window::new(),
            reassembler: Reassembler::default(),
            announced: [None; 2],
            pinged: BTreeMap::new(),
            has_received: false,
            offer: Offer::default(),
            route: None,
            run: None,
            was_reachable: false,
        }
    }

    /// Returns whether a link to the node is up and its MTU is known.
    pub(crate) fn has_usable_link(&self) -> bool {
        !self.active.is_empty()
    }

    /// Returns whether frames can be sent to the node, over a link or through a relay.
    pub(crate) fn is_reachable(&self) -> bool {
        self.has_usable_link() || self.route.is_some()
    }

    /// Returns whether a usable link is not failing.
    pub(crate) fn is_answering(&self) -> bool {
        self.usable.iter().any(|number| !self.links[number].is_failing())
    }

    /// Returns the maximum frame data in a packet that fits all usable links, or `None` if there are none.
    pub(crate) fn link_payload(&self, crypto: &PacketCrypto) -> Option<usize> {
        self.links.values().filter_map(|link| link.payload(crypto)).min()
    }

    /// Forgets the node's fragments and sequence numbers if it has become unreachable: its daemon may restart meanwhile. Logs
    /// that a relay alone has made it reachable.
    pub(crate) fn update_reachability(&mut self, node: NodeId, shell: &mut dyn Shell) {
        let is_reachable = self.is_reachable();
        match (std::mem::replace(&mut self.was_reachable, is_reachable), is_reachable, self.route) {
            (true, false, _) => self.reset(None),
            (false, true, Some(Route { via, .. })) => {
                shell.log(Level::Debug, "host", format_args!("host: {node} is reachable through host: {via}"));
            }
            _ => {}
        }
    }

    /// Records the random number of the node's daemon. Forgets its fragments and sequence numbers if it has restarted.
    pub(crate) fn record_run(&mut self, run: u32) {
        if self.run.replace(run).is_some_and(|before| before != run) {
            self.reset(None);
        }
    }

    /// Selects the links for frames by the policy, and logs changes.
    pub(crate) fn choose_links(&mut self, node: NodeId, crypto: &PacketCrypto, shell: &mut dyn Shell) {
        let usable = self.links.iter().filter(|(_, link)| link.payload(crypto).is_some());
        let usable: Vec<u8> = usable.map(|(&number, _)| number).collect();
        self.usable.clone_from(&usable);
        // the sort is stable: among links with the same priority, the first one is preferred
        self.usable.sort_by_key(|number| Reverse(self.links[number].priority));
        let active = match self.policy {
            Policy::Passive => self.usable.iter().take(1).copied().collect(),
            Policy::Active | Policy::RoundRobin => usable,
        };
        if active == self.active {
            return;
        }
        self.active = active;
        match (self.policy, self.active.first()) {
            (_, None) => {
                shell.log(Level::Warning, "host", format_args!("host: {node} has no active links"));
                self.offer.withdraw();
            }
            (Policy::Passive, Some(link)) => {
                let priority = self.links[link].priority;
                let line = format_args!("host: {node} (passive) best link: {link} (pri: {priority})");
                shell.log(Level::Info, "host", line);
            }
            _ => {
                let line = format_args!("host: {node} has {} active links", self.active.len());
                shell.log(Level::Info, "host", line);
            }
        }
    }

    /// Drops all fragments and sequence numbers, so that frames after `seq` (or any, if unknown) count as new.
    fn reset(&mut self, seq: Option<u16>) {
        self.window.reset(seq);
        self.reassembler.clear();
    }

    /// Accepts a frame or a fragment. Returns true if a frame is complete, which is then in `frame`. Drops duplicates.
    pub(crate) fn receive(&mut self, data: Data, body: &[u8], frame: &mut Vec<u8>) -> bool {
        self.has_received = true;
        let is_new = self.window.is_new(data.seq);
        self.reassembler.set_newest(self.window.newest());
        if !is_new {
            return false;
        }
        if data.count > 1 {
            if !self.reassembler.add(data, body, frame) {
                return false;
            }
        } else {
            frame.clear();
            frame.extend_from_slice(body);
        }
        self.window.record(data.seq);
        true
    }

    /// Handles a ping over a link. If its number is below that of the last one, the node has restarted, and its first ping was lost.
    /// A ping that was overtaken looks the same. That can let a duplicate frame through, which totem drops.
    pub(crate) fn handle_ping(&mut self, link: u8, seq: u16, timed: bool) {
        if self.pinged.insert(link, seq).is_some_and(|last| (1..WIDTH).contains(&last.wrapping_sub(seq))) {
            self.reset(None);
        }
        self.handle_announced_seq(seq, timed);
    }

    /// Handles the sequence number in a ping. Frames to other nodes count, too, so that numbers may wrap around unnoticed. A
    /// node that has restarted begins at 0. Each ping arrives over all links, and only the first copy counts.
    pub(crate) fn handle_announced_seq(&mut self, seq: u16, timed: bool) {
        if self.announced[usize::from(!timed)].replace(seq) == Some(seq) {
            return;
        }
        if timed {
            if seq == 0 {
                self.reset(None);
            }
        } else if std::mem::take(&mut self.has_received) {
            self.window.advance(seq);
            self.reassembler.set_newest(self.window.newest());
        } else {
            self.reset(Some(seq));
        }
    }

    /// Sends a frame's packets over the selected links. If each of them is overdue or has lost a ping, sends them over
    /// another link, too: a failed link counts as down only after a while, and a lossy one never does. Returns true if the
    /// packets were too long for a link.
    pub(crate) fn send(&mut self, packets: &[u8], size: usize, now: Nanos, shell: &mut dyn Shell) -> bool {
        let all = 0..self.active.len();
        let turn = match self.policy {
            Policy::RoundRobin if !all.is_empty() => {
                self.turn = (self.turn + 1) % all.len();
                self.turn..self.turn + 1
            }
            _ => all,
        };
        let chosen = &self.active[turn];
        let (mut too_long, mut answers) = (false, false);
        for number in chosen {
            let Some(link) = self.links.get_mut(number) else { continue };
            let result = link.send(packets, size, shell);
            too_long |= matches!(result, Err(SendError::TooLong(_)));
            answers |= result.is_ok() && !link.is_failing() && !link.pinger.is_distrusted(now);
        }
        if !answers {
            let others = self.usable.iter().filter(|number| !chosen.contains(number));
            let spare = others.copied().find(|number| !self.links[number].is_failing());
            if let Some(link) = spare.and_then(|number| self.links.get_mut(&number)) {
                too_long |= matches!(link.send(packets, size, shell), Err(SendError::TooLong(_)));
            }
        }
        too_long
    }
}
