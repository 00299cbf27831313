//! A simulated host's knet, with one link to each other host.

use crate::plan::Plan;
use core_corosync_engine::Destination;
use core_knet::{Endpoints, Knet, Pings, Policy, SendError, Shell};
use core_types::{Level, Nanos, NodeId};
use std::fmt;
use std::net::IpAddr;
use std::rc::Rc;
use test_doubles::links::{ETHERNET, HEADERS, address};

/// knet's access to the simulated network.
struct Interface {
    now: Nanos,
    /// Packets to be sent, each with the index of its receiver.
    sent: Vec<(usize, Rc<[u8]>)>,
    /// Log lines, or `None` if they are not recorded.
    lines: Option<Vec<String>>,
}

impl Shell for Interface {
    fn send(&mut self, endpoints: &Endpoints, packets: &[u8], size: usize) -> Result<(), SendError> {
        if size + HEADERS > ETHERNET as usize {
            return Err(SendError::TooLong(Some(ETHERNET)));
        }
        let IpAddr::V4(to) = endpoints.remote.ip() else { return Err(SendError::Failed) };
        self.sent.extend(packets.chunks(size).map(|packet| (usize::from(to.octets()[3]) - 1, packet.into())));
        Ok(())
    }

    fn randomise(&mut self, salt: &mut [u8]) {
        let noise = virtual_hosts::random::Random::new(self.now).draw().to_ne_bytes();
        salt.iter_mut().zip(noise.into_iter().cycle()).for_each(|(byte, noise)| *byte = noise);
    }

    fn clock(&mut self) -> Nanos {
        self.now
    }

    fn log(&mut self, _level: Level, subsystem: &'static str, line: fmt::Arguments<'_>) {
        if let Some(lines) = &mut self.lines {
            lines.push(format!("[KNET] {subsystem}: {line}"));
        }
    }
}

/// Returns the ping timers that corosync derives from `token`.
fn pings_for(token: u32) -> Pings {
    Pings { interval: token / 4, timeout: token / 2, precision: 2048 }
}

/// The links of one host.
pub struct Transport {
    knet: Knet,
    interface: Interface,
}

impl Transport {
    /// Returns the links of the host with index `own`, with the ping timers that corosync derives from `token`. Returns `None`
    /// if the plan has no knet. With `watched`, records log lines.
    pub fn new(plan: &Plan, own: usize, token: u32, now: Nanos, watched: bool) -> Option<Transport> {
        let is_relaying = *plan.relays.get(own)?;
        let mut interface = Interface { now, sent: Vec::new(), lines: watched.then(Vec::new) };
        let mut knet = Knet::new(own as u16 + 1);
        knet.set_mtu_interval(30);
        for other in (0..plan.hosts).filter(|&other| other != own) {
            let node = NodeId(other as u32 + 1);
            let endpoints = Endpoints { local: address(own, 0), remote: address(other, 0) };
            let added = knet
                .add_node(node, Policy::Passive)
                .and_then(|()| knet.add_link(node, 0, endpoints, now))
                .and_then(|()| knet.set_pings(node, 0, pings_for(token), now))
                .and_then(|()| knet.set_pong_count(node, 0, 2))
                .and_then(|()| knet.enable_link(node, 0, true, &mut interface));
            added.expect("a new link");
        }
        knet.set_relay(is_relaying, &mut interface);
        Some(Transport { knet, interface })
    }

    /// Applies another token timeout.
    pub fn reconfigure(&mut self, token: u32, now: Nanos) {
        for (node, link) in self.knet.links().collect::<Vec<_>>() {
            self.knet.set_pings(node, link, pings_for(token), now).expect("a known link");
        }
    }

    /// Returns how often its links have gone down.
    pub fn count_link_failures(&self) -> u32 {
        self.knet
            .links()
            .filter_map(|(node, link)| self.knet.link_statistics(node, link))
            .map(|stats| stats.down_count)
            .sum()
    }

    /// Returns when [`Transport::send`] must be called even without frames.
    pub fn deadline(&self) -> Nanos {
        self.knet.next_timeout()
    }

    /// Handles a packet from the host with index `from`. Returns the frame that it completes.
    pub fn receive(&mut self, from: usize, packet: &[u8], now: Nanos) -> Option<Vec<u8>> {
        let mut frame = Vec::new();
        self.interface.now = now;
        self.knet.receive(address(from, 0), packet, now, &mut frame, &mut self.interface).then_some(frame)
    }

    /// Sends frames and runs the timers. Returns all packets since the last call, each with the index of its receiver.
    pub fn send(&mut self, frames: &[(Destination, Rc<[u8]>)], now: Nanos) -> Vec<(usize, Rc<[u8]>)> {
        self.interface.now = now;
        for (destination, frame) in frames {
            let to = if let Destination::Node(node) = destination { Some(*node) } else { None };
            self.knet.send(to, frame, now, &mut self.interface);
        }
        self.knet.handle_timeout(now, &mut self.interface);
        std::mem::take(&mut self.interface.sent)
    }

    /// Removes and returns the recorded log lines.
    pub fn take_lines(&mut self) -> Vec<String> {
        self.interface.lines.as_mut().map_or_default(std::mem::take)
    }
}
