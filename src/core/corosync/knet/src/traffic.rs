//! Sends and receives frames, and handles timeouts (`threads_tx.c`, `threads_rx.c`).

use crate::FRAME_MAX;
use crate::compression::{self, Model};
use crate::knet::Knet;
use crate::link::{Link, SECOND, SendContext};
use crate::mismatch::Mismatch;
use crate::node::Node;
use crate::packet_crypto::record_duration;
use crate::shell::Shell;
use crate::wire::{self, Data, Ends, Packet, Report};
use core_types::{Level, MILLIS, Nanos, NodeId};
use std::net::SocketAddr;

/// Interval in frames at which the last frame's number is announced to all nodes, also to those that received none.
const ANNOUNCE_INTERVAL: u16 = u16::MAX / 8;
/// A timer that fires this late shows that the process was not running in between.
const PAUSE_THRESHOLD: Nanos = 100 * MILLIS;

impl Knet {
    /// Sends a frame to one node, or to all nodes if `to` is `None`. Drops it if no receiver is reachable. Also drops
    /// empty frames and those above [`FRAME_MAX`].
    pub fn send(&mut self, to: Option<NodeId>, frame: &[u8], now: Nanos, shell: &mut dyn Shell) {
        let reachable = match to {
            Some(node) => self.nodes.get(&node).is_some_and(Node::is_reachable),
            None => self.nodes.values().any(Node::is_reachable),
        };
        if !reachable || frame.is_empty() || frame.len() > FRAME_MAX {
            return;
        }
        let mut compressed = std::mem::take(&mut self.buffers.compressed);
        let model = self.compress(frame, &mut compressed, shell);
        let body = if model == 0 { frame } else { &compressed };
        // on the narrowest path, the longest frame has fewer than 256 fragments
        let count = body.len().div_ceil(self.payload) as u8;
        let data = Data { seq: self.next_seq(now, shell), compression: model, everyone: to.is_none(), count, index: 0 };
        let size = self.pack(body, data, None, shell);
        let mut too_long = false;
        for (_, node) in self.nodes.range_mut(receivers(to)) {
            too_long |= node.send(&self.buffers.out, size, now, shell);
        }
        too_long |= self.send_through_relays(to, body, data, now, shell);
        self.buffers.compressed = compressed;
        self.adapt_if_too_long(too_long, shell);
    }

    /// Adapts the length of packets at once if the last ones were too long for a link.
    fn adapt_if_too_long(&mut self, too_long: bool, shell: &mut dyn Shell) {
        if too_long {
            self.apply_link_changes(shell);
            self.due = 0;
        }
    }

    /// Sends a frame through the relay of each receiver that has one. Returns true if the packets were too long for a link.
    fn send_through_relays(
        &mut self,
        to: Option<NodeId>,
        frame: &[u8],
        data: Data,
        now: Nanos,
        shell: &mut dyn Shell,
    ) -> bool {
        let Some(run) = self.relay.as_ref().map(|relay| relay.run) else { return false };
        let routes = self.nodes.range(receivers(to)).filter_map(|(id, node)| Some((id.0 as u16, node.route?.via)));
        let mut too_long = false;
        for (destination, via) in routes.collect::<Vec<_>>() {
            let size = self.pack(frame, data, Some(Ends { origin: self.local, destination, run }), shell);
            too_long |= self.nodes.get_mut(&via).is_some_and(|relay| relay.send(&self.buffers.out, size, now, shell));
        }
        too_long
    }

    /// Compresses a frame if that is enabled and makes it shorter. Returns the model's number, or 0 if it did not.
    fn compress(&mut self, frame: &[u8], compressed: &mut Vec<u8>, shell: &mut dyn Shell) -> u8 {
        let Some(compression) = &mut self.compression else { return 0 };
        let stats = &mut self.crypto.stats;
        let start = shell.clock();
        if frame.len() <= compression.threshold || !compression.compressor.compress(frame, compressed) {
            stats.tx_uncompressed_packets += 1;
            return 0;
        }
        let took = shell.clock().saturating_sub(start);
        let times = [&mut stats.tx_compress_time_min, &mut stats.tx_compress_time_ave, &mut stats.tx_compress_time_max];
        record_duration(times, stats.tx_compressed_packets, took);
        stats.tx_compressed_packets += 1;
        stats.tx_compressed_original_bytes += frame.len() as u64;
        stats.tx_compressed_size_bytes += compressed.len() as u64;
        if compressed.len() < frame.len() {
            return compression.compressor.model() as u8;
        }
        stats.tx_uncompressed_packets += 1;
        0
    }

    /// Returns the sequence number for the next frame. Announces it now and then.
    fn next_seq(&mut self, now: Nanos, shell: &mut dyn Shell) -> u16 {
        // 0 is reserved: a node that has not sent any frames announces it
        self.seq = self.seq.checked_add(1).unwrap_or(1);
        if self.seq.is_multiple_of(ANNOUNCE_INTERVAL) {
            self.announce_seq(now, shell);
        }
        self.seq
    }

    /// Splits a frame into sealed packets in `buffers.out`, which are for a relay if they have `ends`. Returns the length of
    /// each packet but the last.
    fn pack(&mut self, frame: &[u8], data: Data, ends: Option<Ends>, shell: &mut dyn Shell) -> usize {
        let out = &mut self.buffers.out;
        out.clear();
        let (start, mut size) = (shell.clock(), 0);
        let mut bodies = frame.chunks(self.payload);
        for index in 1..=data.count {
            let data = Data { index: if data.count == 1 { 0 } else { index }, ..data };
            let body = bodies.next().unwrap_or_default();
            match ends {
                None => self.crypto.seal(&wire::data_header(self.local, data), body, shell, out),
                Some(ends) => self.crypto.seal(&wire::relayed_header(self.local, ends, data), body, shell, out),
            }
            size = if size == 0 { out.len() } else { size };
        }
        let overhead = out.len().saturating_sub(frame.len() + usize::from(data.count) * wire::DATA_HEADER);
        let took = shell.clock().saturating_sub(start);
        self.crypto.count_sealed(data.count.into(), took, overhead);
        size
    }

    /// Announces the last frame's number to all nodes.
    fn announce_seq(&mut self, now: Nanos, shell: &mut dyn Shell) {
        let (nodes, mut context) = self.split_send_context(shell);
        for node in nodes.values_mut() {
            for (&number, link) in node.links.iter_mut().filter(|(_, link)| link.enabled) {
                link.send_ping(number, now, false, &mut context);
            }
        }
        let data = Data { seq: self.seq, compression: 0, everyone: true, count: 1, index: 0 };
        self.send_through_relays(None, b"", data, now, shell);
    }

    /// Handles a packet from this address. Returns true if it completed a frame, which is then in `frame`.
    pub fn receive(
        &mut self,
        from: SocketAddr,
        packet: &[u8],
        now: Nanos,
        frame: &mut Vec<u8>,
        shell: &mut dyn Shell,
    ) -> bool {
        if !self.crypto.has_keys()
            && let Some(mismatch) = Mismatch::of_clear(packet)
        {
            self.record_mismatch(from, mismatch, now);
        }

        let mut plain = std::mem::take(&mut self.buffers.plain);
        let is_complete = match self.crypto.open(packet, &mut plain, shell) {
            Some(packet) => match wire::read(packet) {
                Some((sender, Packet::Data(data, body))) => {
                    self.handle_data(from, (sender, data, body), now, frame, shell)
                        && self.decompress(data.compression, frame, now, shell)
                }
                Some((sender, Packet::Relayed(ends, data, body))) => {
                    self.is_relay_peer(sender, from)
                        && self.handle_relayed(sender, (ends, data, body), now, frame, shell)
                        && self.decompress(data.compression, frame, now, shell)
                }
                Some((sender, Packet::Report(report))) => {
                    if self.is_relay_peer(sender, from) {
                        self.handle_report(sender, report, shell);
                    }
                    false
                }
                Some((sender, control)) => {
                    self.handle_control(from, sender, &control, packet.len(), now, shell);
                    false
                }
                None => false,
            },
            None => {
                self.record_mismatch(from, Mismatch::of_unopened(packet), now);

                let line = format_args!("Unable to decrypt packet from {from} (size {})!", packet.len());
                self.log_packet_error(now, "rx", line, shell);
                false
            }
        };
        self.buffers.plain = plain;
        is_complete
    }

    /// Notes for the links to an address that are down how the encryption there differs.
    fn record_mismatch(&mut self, from: SocketAddr, mismatch: Mismatch, now: Nanos) {
        for link in self.links_mut().filter(|link| !link.connected && link.endpoints.remote == from) {
            link.mismatch = Some((now, mismatch));
        }
    }

    /// Accepts a frame or a fragment from a link's address. Drops it if the node is unreachable, since a path that is
    /// cut in one direction counts as cut in both. Newer versions of libknet send frames as soon as they see the link
    /// as up, which may be before this node does. Such frames bring the link up here, too. Returns true if `frame` now
    /// contains a complete frame.
    fn handle_data(
        &mut self,
        from: SocketAddr,
        (sender, data, body): (u16, Data, &[u8]),
        now: Nanos,
        frame: &mut Vec<u8>,
        shell: &mut dyn Shell,
    ) -> bool {
        let id = NodeId(sender.into());
        let (nodes, mut context) = self.split_send_context(shell);
        let Some(node) = nodes.get_mut(&id) else { return false };
        let has_usable_link = node.has_usable_link();

        // NAT can change the source port, so the port only chooses between links with the same address.
        let links = node.links.iter_mut().filter(|(_, link)| link.endpoints.remote.ip() == from.ip());
        let Some((&number, link)) = links.min_by_key(|(_, link)| link.endpoints.remote.port() != from.port()) else {
            return false;
        };
        link.stats.rx_data_packets += 1;
        link.stats.rx_data_bytes += (wire::DATA_HEADER + body.len()) as u64;
        if has_usable_link {
            return node.receive(data, body, frame);
        }
        if !link.accept_early_data((id, number), now, &mut context) {
            return node.is_reachable() && node.receive(data, body, frame);
        }
        let is_complete = node.receive(data, body, frame);
        self.due = 0;
        self.apply_link_changes(shell);
        is_complete
    }

    /// Returns whether both this node and `sender` take part in the relay, and `from` is the address of an enabled link to it.
    fn is_relay_peer(&self, sender: u16, from: SocketAddr) -> bool {
        let is_its_address = |link: &Link| link.enabled && link.endpoints.remote.ip() == from.ip();
        let node = self.nodes.get(&NodeId(sender.into())).filter(|_| self.relay.is_some());
        node.is_some_and(|node| node.offer.is_marked() && node.links.values().any(is_its_address))
    }

    /// Accepts relayed data that is for this node. Forwards it if it comes from its origin and is for a node that takes part
    /// in the relay. Returns true if `frame` now contains a complete frame.
    fn handle_relayed(
        &mut self,
        sender: u16,
        (ends, data, body): (Ends, Data, &[u8]),
        now: Nanos,
        frame: &mut Vec<u8>,
        shell: &mut dyn Shell,
    ) -> bool {
        if ends.destination == self.local {
            let Some(origin) = self.nodes.get_mut(&NodeId(ends.origin.into())) else { return false };
            origin.record_run(ends.run);
            if body.is_empty() {
                origin.handle_announced_seq(data.seq, false);
            }
            return !body.is_empty() && origin.receive(data, body, frame);
        }
        let destination = self.nodes.get_mut(&NodeId(ends.destination.into()));
        if let Some(destination) = destination.filter(|node| sender == ends.origin && node.offer.is_marked()) {
            let out = &mut self.buffers.out;
            out.clear();
            self.crypto.seal(&wire::relayed_header(self.local, ends, data), body, shell, out);
            let too_long = destination.send(out, out.len(), now, shell);
            self.adapt_if_too_long(too_long, shell);
        }
        false
    }

    /// Stores the nodes to which `sender` can relay.
    fn handle_report(&mut self, sender: u16, report: Report, shell: &mut dyn Shell) {
        let Some(node) = self.nodes.get_mut(&NodeId(sender.into())) else { return };
        node.record_run(report.run);
        // only a node without an answering link has a use for it
        if node.offer.record_report(report) && !self.nodes.values().all(Node::is_answering) {
            self.apply_link_changes(shell);
        }
    }

    /// Reports to each node that takes part in the relay which ones this node reaches, if that is due.
    fn send_reports(&mut self, now: Nanos, shell: &mut dyn Shell) {
        let Some(relay) = self.relay.as_mut().filter(|relay| now >= relay.report_due) else { return };
        let intervals = self.nodes.values().flat_map(|node| node.links.values()).map(|link| link.pinger.interval());
        for report in relay.take_reports(self.payload, intervals.min().unwrap_or(Nanos::MAX), now) {
            let out = &mut self.buffers.out;
            out.clear();
            self.crypto.seal(&wire::report(self.local, &report), b"", shell, out);
            for node in self.nodes.values_mut().filter(|node| node.offer.is_marked()) {
                node.send(out, out.len(), now, shell);
            }
        }
    }

    /// Decompresses a frame in place, unless the model's number is 0. Logs an error and returns false if that fails.
    fn decompress(&mut self, model: u8, frame: &mut Vec<u8>, now: Nanos, shell: &mut dyn Shell) -> bool {
        if model == 0 {
            return true;
        }
        let (start, size, out) = (shell.clock(), frame.len(), &mut self.buffers.compressed);
        let done = Model::numbered(model).is_some_and(|model| compression::decompress(model, frame, out, FRAME_MAX));
        if !done {
            self.log_packet_error(now, "compress", format_args!("Unable to decompress packet"), shell);
            return false;
        }
        std::mem::swap(frame, out);
        let (took, stats) = (shell.clock().saturating_sub(start), &mut self.crypto.stats);
        let times = [&mut stats.rx_compress_time_min, &mut stats.rx_compress_time_ave, &mut stats.rx_compress_time_max];
        record_duration(times, stats.rx_compressed_packets, took);
        stats.rx_compressed_packets += 1;
        stats.rx_compressed_original_bytes += frame.len() as u64;
        stats.rx_compressed_size_bytes += size as u64;
        true
    }

    /// Passes a ping, a probe or a reply to its link. Drops it if the link is unknown or disabled, or if it is not
    /// from the link's IP address.
    fn handle_control(
        &mut self,
        from: SocketAddr,
        sender: u16,
        control: &Packet<'_>,
        length: usize,
        now: Nanos,
        shell: &mut dyn Shell,
    ) {
        let number = link_number(control);
        let id = (NodeId(sender.into()), number);
        let (nodes, mut context) = self.split_send_context(shell);
        let Some(node) = nodes.get_mut(&id.0) else { return };
        let has_usable_link = node.has_usable_link();
        let Some(link) = node.links.get_mut(&number).filter(|link| link.enabled) else { return };
        if link.endpoints.remote.ip() != from.ip() {
            return self.log_packet_error(now, "rx", format_args!("Packet rejected from {from}"), shell);
        }
        let mut has_changed = changes_health(link, &mut context, |link, context| match *control {
            Packet::Ping(ping) => {
                link.handle_ping(ping, length, context);
                // a node that has sent no frames has restarted, and is in no ring that could be saved
                if !has_usable_link && ping.seq != 0 {
                    link.rescue(now);
                }
            }
            Packet::Probe(probe) => link.handle_probe(probe, length, context),
            Packet::Pong(ping) => link.handle_pong(id, ping, length, now, context),
            Packet::ProbeReply(probe) => link.handle_probe_reply(id, probe, length, now, context),
            Packet::Data(..) | Packet::Report(_) | Packet::Relayed(..) => {}
        });
        let next = link.next_timeout(now);
        if let Packet::Ping(ping) = control {
            node.handle_ping(number, ping.seq, ping.timed);
            has_changed |= node.offer.record_marker(ping.has_relay_marker());
        }
        self.due = self.due.min(next.max(now));
        if has_changed {
            self.apply_link_changes(shell);
        }
    }

    /// Marks the links to an address as down that the network reported as unreachable.
    pub fn handle_unreachable(&mut self, to: SocketAddr, now: Nanos, shell: &mut dyn Shell) {
        for (&id, node) in &mut self.nodes {
            for (&number, link) in node.links.iter_mut().filter(|(_, link)| is_same_address(link.endpoints.remote, to))
            {
                link.mark_down((id, number), now, shell);
            }
        }
        self.apply_link_changes(shell);
    }

    /// Returns when [`Knet::handle_timeout`] is due.
    pub fn next_timeout(&self) -> Nanos {
        self.due
    }

    /// Handles all due timeouts. Received packets must be passed to [`Knet::receive`] first, since they may be awaited replies.
    pub fn handle_timeout(&mut self, now: Nanos, shell: &mut dyn Shell) {
        if now < self.due {
            return;
        }
        let late = now - self.due;
        if self.due != 0 && late > PAUSE_THRESHOLD {
            self.links_mut().for_each(|link| link.extend_pong_deadline(late));
        }
        let (nodes, mut context) = self.split_send_context(shell);
        let mut has_changed = false;
        for (&id, node) in nodes {
            for (&number, link) in &mut node.links {
                has_changed |=
                    changes_health(link, &mut context, |link, context| link.tick((id, number), now, context));
            }
        }
        if has_changed {
            self.apply_link_changes(shell);
        }
        self.send_reports(now, shell);
        let report_due = self.relay.as_ref().map_or(Nanos::MAX, |relay| relay.report_due);
        self.due = self.links_mut().map(|link| link.next_timeout(now)).fold(report_due, Nanos::min);
    }

    /// Logs an error about a received packet, at most once a second.
    fn log_packet_error(
        &mut self,
        now: Nanos,
        subsystem: &'static str,
        line: std::fmt::Arguments<'_>,
        shell: &mut dyn Shell,
    ) {
        if now >= self.next_error_log {
            self.next_error_log = now + SECOND;
            shell.log(Level::Error, subsystem, line);
        }
    }
}

/// Returns the range of ids that contains one node, or all nodes for `None`.
fn receivers(to: Option<NodeId>) -> std::ops::RangeInclusive<NodeId> {
    to.map_or(NodeId(0)..=NodeId(u32::MAX), |node| node..=node)
}

/// Calls `act` with a link. Returns whether that has changed the link's health.
fn changes_health(
    link: &mut Link,
    context: &mut SendContext<'_>,
    act: impl FnOnce(&mut Link, &mut SendContext<'_>),
) -> bool {
    let before = link.health(context.crypto);
    act(link, context);
    link.health(context.crypto) != before
}

/// Returns the link that a control packet names, or 0 for other packets.
fn link_number(control: &Packet<'_>) -> u8 {
    match control {
        Packet::Ping(ping) | Packet::Pong(ping) => ping.link,
        Packet::Probe(probe) | Packet::ProbeReply(probe) => probe.link,
        Packet::Data(..) | Packet::Report(_) | Packet::Relayed(..) => 0,
    }
}

/// Returns whether two addresses are equal. Ignores the scope of link-local ones, which differs between nodes.
fn is_same_address(one: SocketAddr, other: SocketAddr) -> bool {
    one.port() == other.port() && one.ip() == other.ip()
}
