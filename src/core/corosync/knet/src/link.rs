//! A link to a node: monitors it with pings, measures its latency and searches for its MTU (`threads_heartbeat.c`).

use crate::mismatch::Mismatch;
use crate::packet_crypto::PacketCrypto;
use crate::path::{self, Path, SearchParams, SearchStep};
use crate::pinger::{Pinger, Pings};
use crate::shell::{Endpoints, SendError, Shell};
use crate::statistics::LinkStatistics;
use crate::wire::{self, Ping, Probe};
use core_types::{Level, MILLIS, Nanos, NodeId};

pub(crate) const SECOND: Nanos = 1000 * MILLIS;
/// Factor for the pong timeout of a link that is new or was down. It falls by 1 each second
/// (`KNET_LINK_PONG_TIMEOUT_BACKOFF`).
const BACKOFF: Nanos = 10;
/// Time after a link's failure within which its return may still keep its node in the ring, in percent of the ping timeout. With
/// default timers, the link fails one timeout after its last pong, and `token` and `consensus` together last 4.4 timeouts.
const RESCUE_PERCENT: Nanos = 325;
/// Padding for the longest probe.
static PADDING: [u8; 65536] = [0; 65536];

/// The context that a link needs for sending.
pub(crate) struct SendContext<'a> {
    pub(crate) shell: &'a mut dyn Shell,
    pub(crate) crypto: &'a mut PacketCrypto,
    /// This node's id.
    pub(crate) local: u16,
    /// The last frame's sequence number.
    pub(crate) seq: u16,
    /// The configured MTU, or `None` to search for it.
    pub(crate) fixed_mtu: Option<u32>,
    /// Interval between searches for the MTU, in seconds.
    pub(crate) mtu_interval: u32,
    /// Whether this node takes part in the relay.
    pub(crate) is_relaying: bool,
    /// A buffer for the packet.
    pub(crate) packet: &'a mut Vec<u8>,
}

impl SendContext<'_> {
    /// Seals and sends a control packet: `head`, followed by `padding` zero bytes. Returns its sealed length and the
    /// result.
    fn send_packet(&mut self, endpoints: &Endpoints, head: &[u8], padding: usize) -> (usize, Result<(), SendError>) {
        self.packet.clear();
        self.crypto.seal(head, &PADDING[..padding.min(PADDING.len())], self.shell, self.packet);
        let length = self.packet.len();
        (length, self.shell.send_control(endpoints, self.packet))
    }
}

/// What the choice of links and relays depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Health {
    payload: Option<usize>,
    is_failing: bool,
    is_peer_upstream: bool,
}

/// A link's settings and state.
#[derive(Debug)]
pub(crate) struct Link {
    pub(crate) endpoints: Endpoints,
    pub(crate) enabled: bool,
    pub(crate) connected: bool,
    pub(crate) priority: u8,
    pub(crate) pinger: Pinger,
    /// Number of pongs that a link needs to count as up.
    pub(crate) pong_count: u8,
    /// Number of pongs since the link was down.
    pongs: u8,
    /// Number of further quick pings for a link that is down.
    rescue_pings: u8,
    last_pong: Nanos,
    /// Whether a pause has extended the deadline since the last pong.
    is_deadline_extended: bool,
    /// When the link was created or went down.
    since: Nanos,
    path: Path,
    /// Whether the last ping has come from libknet.
    pub(crate) is_peer_upstream: bool,
    /// Whether that holds for any link to any node; see [`crate::Knet::apply_link_changes`].
    pub(crate) is_mixed: bool,
    /// When a packet from its address last showed that the peer's encryption differs, and how.
    pub(crate) mismatch: Option<(Nanos, Mismatch)>,
    pub(crate) stats: LinkStatistics,
}

impl Link {
    /// Returns a disabled link with the reference's defaults.
    pub(crate) fn new(endpoints: Endpoints, now: Nanos) -> Link {
        Link {
            endpoints,
            enabled: false,
            connected: false,
            priority: 0,
            pinger: Pinger::new(now),
            pong_count: 5,
            pongs: 0,
            rescue_pings: 0,
            last_pong: now,
            is_deadline_extended: false,
            since: now,
            path: Path::default(),
            is_peer_upstream: false,
            is_mixed: false,
            mismatch: None,
            stats: LinkStatistics { latency_min: u32::MAX, ..Default::default() },
        }
    }

    /// Returns the maximum length of a frame's data in a packet, or `None` if the link is not usable.
    pub(crate) fn payload(&self, crypto: &PacketCrypto) -> Option<usize> {
        let up = self.enabled && self.connected;
        up.then(|| self.path.payload(path::ip_udp_header_length(self.endpoints.remote.ip()), crypto.overhead()))
            .flatten()
    }

    /// Returns the time without a pong after which the link counts as down. It is longer in the first seconds after the
    /// link was created or went down (see [`BACKOFF`]).
    fn pong_timeout(&self, now: Nanos) -> Nanos {
        let backoff = BACKOFF.saturating_sub(now.saturating_sub(self.since) / SECOND).max(1);
        self.pinger.timeout() * (backoff - 1) + self.reply_timeout()
    }

    /// Returns the maximum time for a reply: the ping timeout plus twice the average latency.
    fn reply_timeout(&self) -> Nanos {
        self.pinger.with_latency(self.pinger.timeout())
    }

    /// Returns what the choice of links and relays depends on.
    pub(crate) fn health(&self, crypto: &PacketCrypto) -> Health {
        Health {
            payload: self.payload(crypto),
            is_failing: self.connected && self.is_failing(),
            is_peer_upstream: self.is_peer_upstream,
        }
    }

    /// Returns when the next ping is due. A link that is up is pinged quickly while a pong or a probe's reply is missing.
    fn ping_due(&self) -> Nanos {
        if self.is_mixed && self.connected {
            return self.pinger.coarse_ping_due();
        }
        let is_in_doubt = self.pinger.is_waiting() || self.path.is_in_doubt();
        let is_hurried = if self.connected { is_in_doubt } else { self.rescue_pings > 0 };
        self.pinger.ping_due(is_hurried && !self.is_mixed)
    }

    /// Returns the packet overhead and the reply timeout that the MTU search uses on this link.
    fn search_params(&self, context: &SendContext<'_>) -> SearchParams {
        let headers = path::ip_udp_header_length(self.endpoints.remote.ip());
        SearchParams { headers, overhead: context.crypto.overhead(), reply_timeout: self.reply_timeout() }
    }

    /// Returns when [`Link::tick`] is due, or [`Nanos::MAX`] for a disabled link.
    pub(crate) fn next_timeout(&self, now: Nanos) -> Nanos {
        if !self.enabled {
            return Nanos::MAX;
        }
        if !self.connected {
            return self.ping_due();
        }
        let pong_limit = self.pinger.overdue_at().min(self.last_pong + self.pong_timeout(now));
        self.ping_due().min(self.path.next_timeout(self.reply_timeout())).min(pong_limit)
    }

    /// Applies ping settings. A new timeout counts from now, because the last pong can be a whole old interval ago.
    pub(crate) fn set_pings(&mut self, pings: Pings, now: Nanos) {
        if self.pinger.settings != pings {
            self.pinger.restart(pings, now);
            self.last_pong = now;
        }
    }

    /// Returns whether frames should take another way as well: a pong is overdue, or even short frames may not fit the path.
    pub(crate) fn is_failing(&self) -> bool {
        self.pinger.is_overdue() || self.path.is_too_narrow()
    }

    /// Extends the pong deadline by a pause in which this process did not read packets. Only one pause counts for each pong, or a
    /// starved node would keep using a dead link.
    pub(crate) fn extend_pong_deadline(&mut self, pause: Nanos) {
        if self.is_deadline_extended {
            return;
        }

        self.is_deadline_extended = true;
        self.last_pong += pause;
        self.pinger.skip_pause(pause);
    }

    /// Sends a ping, checks the pong deadline and continues the MTU search, as far as they are due.
    pub(crate) fn tick(&mut self, (node, number): (NodeId, u8), now: Nanos, context: &mut SendContext<'_>) {
        if !self.enabled {
            return;
        }
        self.pinger.check_pong(now);
        if now >= self.ping_due() {
            self.rescue_pings = self.rescue_pings.saturating_sub(1);
            self.check_mtu(number, context);
            self.send_ping(number, now, true, context);
        }
        if self.connected && self.has_pong_timed_out(now) {
            self.mark_down((node, number), now, context.shell);
        }
        if self.connected {
            let next = self.path.step(now, self.search_params(context));
            self.continue_mtu_search((node, number), now, next, context);
        }
    }

    /// Sends a probe of a length that the path has lost, and one of the length in use. The reply to the latter must arrive before
    /// the pong for the next ping.
    fn check_mtu(&mut self, link: u8, context: &mut SendContext<'_>) {
        if !self.connected || context.fixed_mtu.is_some() {
            return;
        }
        if let Some(size) = self.path.lost_length() {
            let _ignored = self.send_probe(link, size, self.search_params(context), context); // only a reply matters
        }

        if self.is_mixed {
            return;
        }
        let Some(size) = self.path.begin_check() else { return };
        if let Err(SendError::TooLong(mtu)) = self.send_probe(link, size, self.search_params(context), context) {
            self.path.handle_smaller_mtu(mtu);
        }
    }

    /// Sends a regular ping, or one that only announces the last frame's number if `timed` is false.
    pub(crate) fn send_ping(&mut self, link: u8, now: Nanos, timed: bool, context: &mut SendContext<'_>) {
        if timed {
            self.pinger.record_ping(now);
        }
        let time = wire::ping_time(now, context.is_relaying);
        let ping = wire::ping(context.local, Ping { link, time, seq: context.seq, timed }, false);
        let (length, result) = context.send_packet(&self.endpoints, &ping, 0);
        self.stats.tx_ping_packets += 1;
        self.stats.tx_ping_bytes += length as u64;
        self.stats.tx_ping_errors += u32::from(result.is_err());
    }

    /// Replies to a ping with a pong, and counts both. `length` is the ping's length in bytes.
    pub(crate) fn handle_ping(&mut self, ping: Ping, length: usize, context: &mut SendContext<'_>) {
        self.is_peer_upstream = !ping.is_from_systole();
        self.stats.rx_ping_packets += 1;
        self.stats.rx_ping_bytes += length as u64;
        let (length, result) = context.send_packet(&self.endpoints, &wire::ping(context.local, ping, true), 0);
        self.stats.tx_pong_packets += 1;
        self.stats.tx_pong_bytes += length as u64;
        self.stats.tx_pong_errors += u32::from(result.is_err());
    }

    /// Sends enough quick pings to bring the link up, if it has failed a short time ago. Otherwise there is no hurry: its node
    /// has left the ring, and a gather must wait until libknet has brought its links up, too.
    pub(crate) fn rescue(&mut self, now: Nanos) {
        if self.has_just_failed(now) {
            self.rescue_pings = self.pong_count.saturating_add(1);
        }
    }

    /// Returns whether the link went down so recently that its node may still be in the ring.
    fn has_just_failed(&self, now: Nanos) -> bool {
        let is_recent = now.saturating_sub(self.since) < self.pinger.timeout() * RESCUE_PERCENT / 100;
        !self.connected && self.stats.down_count > 0 && is_recent
    }

    /// Extends the pong deadline, and updates the latency unless the pong took longer than the ping timeout. Marks a
    /// link that is down as up at the first such pong after `pong_count` of them.
    pub(crate) fn handle_pong(
        &mut self,
        id: (NodeId, u8),
        ping: Ping,
        length: usize,
        now: Nanos,
        context: &mut SendContext<'_>,
    ) {
        self.stats.rx_pong_packets += 1;
        self.stats.rx_pong_bytes += length as u64;
        let sent = ping.sent();
        let Some(took) = now.checked_sub(sent).filter(|_| self.enabled) else { return };
        if !self.connected && self.has_pong_timed_out(now) {
            self.pongs = 0;
        }
        self.last_pong = now;
        self.is_deadline_extended = false;
        self.pinger.record_pong(sent, self.connected, now);
        if let Some(size) = self.path.end_check() {
            let (node, link) = id;
            let line =
                format_args!("host: {node} link: {link} loses packets of {size} bytes. Searching for its MTU again");
            context.shell.log(Level::Warning, "pmtud", line);
        }
        if took > self.pinger.timeout() {
            return;
        }
        self.record_latency(took / 1000);
        if !self.connected && self.pinger.latency * 1000 < self.pong_timeout(now) {
            if self.pongs < self.pong_count {
                self.pongs += 1;
                return;
            }
            self.mark_up(id, now, context);
        }
    }

    /// Marks the link as up and starts the search for its MTU.
    fn mark_up(&mut self, id: (NodeId, u8), now: Nanos, context: &mut SendContext<'_>) {
        context.shell.log(Level::Info, "rx", format_args!("host: {} link: {} is up", id.0, id.1));
        self.connected = true;
        self.stats.up_count += 1;
        self.set_mtu(context.fixed_mtu);
        let next = self.path.step(now, self.search_params(context));
        self.continue_mtu_search(id, now, next, context);
    }

    /// Returns whether to accept a frame although the node counts as unreachable. This is the case if the link has answered
    /// pings recently but its MTU is not known yet. Marks a link that is coming up as up.
    pub(crate) fn accept_early_data(&mut self, id: (NodeId, u8), now: Nanos, context: &mut SendContext<'_>) -> bool {
        if self.connected || !self.enabled {
            return self.enabled && !self.path.has_mtu();
        }
        // In a mixed cluster, only newer versions of libknet need this, when a node arrives. A link that recovered sooner than
        // an older version's would keep a lossy node in the ring, which stalls meanwhile.
        let may_hurry = !self.is_mixed || (self.is_peer_upstream && !self.has_just_failed(now));
        let answers = may_hurry && self.pongs > 0 && !self.has_pong_timed_out(now);
        if answers {
            self.mark_up(id, now, context);
        }
        answers
    }

    /// Returns whether the last pong is too old for a link that is up.
    fn has_pong_timed_out(&self, now: Nanos) -> bool {
        now >= self.last_pong + self.pong_timeout(now)
    }

    /// Adds a round-trip time in microseconds to the average latency.
    fn record_latency(&mut self, new: u64) {
        let stats = &mut self.stats;
        stats.latency_samples = (stats.latency_samples + 1).min(self.pinger.settings.precision.max(1));
        let samples = u64::from(stats.latency_samples);
        self.pinger.latency = (self.pinger.latency * (samples - 1) + new) / samples;
        stats.latency_ave = u32::try_from(self.pinger.latency).unwrap_or(u32::MAX);
        stats.latency_min = stats.latency_min.min(stats.latency_ave);
        stats.latency_max = stats.latency_max.max(stats.latency_ave);
    }

    /// Marks the link as down, if it was up. Logs that and forgets the path's MTU.
    pub(crate) fn mark_down(&mut self, (node, link): (NodeId, u8), now: Nanos, shell: &mut dyn Shell) {
        if !std::mem::take(&mut self.connected) {
            return;
        }
        shell.log(Level::Info, "link", format_args!("host: {node} link: {link} is down"));
        self.pongs = 0;
        self.rescue_pings = 0;
        self.since = now;
        self.stats.down_count += 1;
        self.path.reset();
    }

    /// Continues the search for the MTU until it has to wait for a reply or ends.
    fn continue_mtu_search(
        &mut self,
        (node, link): (NodeId, u8),
        now: Nanos,
        mut next: SearchStep,
        context: &mut SendContext<'_>,
    ) {
        let params = self.search_params(context);
        loop {
            next = match next {
                SearchStep::Wait => return,
                SearchStep::Found => {
                    if self.path.is_too_narrow() {
                        let line = format_args!("Invalid MTU detected for host: {node} link: {link}");
                        context.shell.log(Level::Warning, "pmtud", line);
                    }
                    return self.path.schedule_search(now + Nanos::from(context.mtu_interval) * SECOND);
                }
                SearchStep::Probe(size) => {
                    let result = self.send_probe(link, size, params, context);
                    self.path.handle_send_result(now, result, params)
                }
                SearchStep::Lost(size) => {
                    let line = format_args!(
                        "possible MTU misconfiguration detected. kernel is reporting MTU: {size} bytes for host {node} \
                         link {link} but the other node is not acknowledging packets of this size."
                    );
                    context.shell.log(Level::Warning, "pmtud", line);
                    self.path.step(now, params)
                }
            };
        }
    }

    /// Sends an MTU probe that is padded to an IP packet of at most `size` bytes. A probe that is too long for the
    /// interface returns an error, but does not count as one in the statistics.
    fn send_probe(
        &mut self,
        link: u8,
        size: u32,
        params: SearchParams,
        context: &mut SendContext<'_>,
    ) -> Result<(), SendError> {
        let head = wire::probe(context.local, Probe { link, size: size as u16 }, false);
        let (length, result) =
            context.send_packet(&self.endpoints, &head, path::max_plaintext_length(size, params) - head.len());
        match result {
            Ok(()) => {
                self.stats.tx_pmtu_packets += 1;
                self.stats.tx_pmtu_bytes += length as u64;
            }
            // expected: the error shows the interface's MTU
            Err(SendError::TooLong(_)) => {}
            Err(SendError::Failed) => self.stats.tx_pmtu_errors += 1,
        }
        result
    }

    /// Replies to an MTU probe of `length` bytes with a short packet without padding.
    pub(crate) fn handle_probe(&mut self, probe: Probe, length: usize, context: &mut SendContext<'_>) {
        self.count_probe(length);
        let (_, result) = context.send_packet(&self.endpoints, &wire::probe(context.local, probe, true), 0);
        self.stats.tx_pmtu_errors += u32::from(result.is_err());
    }

    /// Continues the MTU search after the reply to its current probe. Only counts other replies.
    pub(crate) fn handle_probe_reply(
        &mut self,
        id: (NodeId, u8),
        probe: Probe,
        length: usize,
        now: Nanos,
        context: &mut SendContext<'_>,
    ) {
        self.count_probe(length);
        let next = self.path.handle_reply(now, probe.size, self.search_params(context));
        self.continue_mtu_search(id, now, next, context);
    }

    /// Counts a received MTU probe or reply of `length` bytes.
    fn count_probe(&mut self, length: usize) {
        self.stats.rx_pmtu_packets += 1;
        self.stats.rx_pmtu_bytes += length as u64;
    }

    /// Sends a frame's packets, which have `size` bytes each except for the last. If they are too long for the network,
    /// restarts the search for its MTU.
    pub(crate) fn send(&mut self, packets: &[u8], size: usize, shell: &mut dyn Shell) -> Result<(), SendError> {
        self.stats.tx_data_packets += packets.len().div_ceil(size.max(1)) as u64;
        self.stats.tx_data_bytes += packets.len() as u64;
        let result = shell.send(&self.endpoints, packets, size);
        self.stats.tx_data_errors += u32::from(result.is_err());
        if let Err(SendError::TooLong(mtu)) = result {
            self.path.handle_smaller_mtu(mtu);
        }
        result
    }

    /// Sets a fixed MTU for the path, or restarts the search if `mtu` is `None`.
    pub(crate) fn set_mtu(&mut self, mtu: Option<u32>) {
        match mtu {
            Some(mtu) => self.path.set_fixed_mtu(mtu),
            None => self.path.restart_search(),
        }
    }

    /// Returns the counters, their sums and the state.
    pub(crate) fn statistics(&self, mtu: u32) -> LinkStatistics {
        let stats = &self.stats;
        let errors = [stats.tx_data_errors, stats.tx_ping_errors, stats.tx_pong_errors, stats.tx_pmtu_errors];
        LinkStatistics {
            enabled: self.enabled.into(),
            connected: self.connected.into(),
            mtu,
            tx_total_packets: stats.tx_data_packets
                + stats.tx_ping_packets
                + stats.tx_pong_packets
                + stats.tx_pmtu_packets,
            rx_total_packets: stats.rx_data_packets
                + stats.rx_ping_packets
                + stats.rx_pong_packets
                + stats.rx_pmtu_packets,
            tx_total_bytes: stats.tx_data_bytes + stats.tx_ping_bytes + stats.tx_pong_bytes + stats.tx_pmtu_bytes,
            rx_total_bytes: stats.rx_data_bytes + stats.rx_ping_bytes + stats.rx_pong_bytes + stats.rx_pmtu_bytes,
            tx_total_errors: errors.into_iter().map(u64::from).sum(),
            ..stats.clone()
        }
    }
}
