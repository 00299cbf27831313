//! Searches for a path's MTU (`threads_pmtud.c`, `onwire.c`).
//!
//! Sends probes of different lengths to find the longest one with a reply. If a probe is too long for the local interface,
//! sending fails at once. If it is lost on the path, the search waits for a timeout.
//!
//! libknet notices a path that narrows only in its next search. Here each ping also checks the length in use. If that is lost,
//! frames use the shortest length until a search has ended, as in RFC 8899. The loss may be brief, so each ping also tries the
//! lost length, and its first reply discards what was measured meanwhile.

use crate::crypto::Overhead;
use crate::shell::SendError;
use crate::wire::{HEADER_MAX, PING_SIZE};
use core_types::Nanos;
use std::net::IpAddr;

/// Maximum length of an IP packet, in bytes.
const LONGEST: u32 = 65535;
/// Minimum MTU of all networks, in bytes.
const SHORTEST: u32 = 576;
/// Length of the longest headers, in bytes: IPv6 and SCTP.
const WIDEST: usize = 40 + 28;
/// Number of times that a probe is sent before it counts as too long for the path.
const TRIES: u32 = 4;
/// Number of checks in a row that must be lost although their pings are not. A link that loses a fifth of its packets at random
/// does that about once in 500 checks.
const CHECKS_LOST_MAX: u32 = 6;
/// Maximum number of lengths that one search tries: two for each bit of the length.
const STEPS_MAX: u32 = 34;

/// The overhead of a link's packets, and the maximum time for a reply.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SearchParams {
    /// Length of the headers of IP and UDP, in bytes.
    pub(crate) headers: usize,
    /// The overhead of the keys for sending.
    pub(crate) overhead: Overhead,
    pub(crate) reply_timeout: Nanos,
}

/// A search in progress. Lengths are those of IP packets.
#[derive(Debug)]
struct Search {
    /// The longest packet known to arrive, and the shortest known to be too long.
    good: u32,
    bad: u32,
    /// The length of the current probe, when it was last sent, and how often.
    size: u32,
    since: Nanos,
    tries: u32,
    /// Number of tried lengths.
    steps: u32,
}

/// A path's MTU and the search for it.
#[derive(Debug, Default)]
pub(crate) struct Path {
    /// The MTU in bytes of IP packets, or `None` if unknown.
    mtu: Option<u32>,
    search: Option<Search>,
    /// When the next search is due.
    next_search: Nanos,
    /// Whether the loss of packets that fit the interface was already reported.
    has_reported_loss: bool,
    /// Whether a probe that checks `mtu` has no reply yet, and how many of them were lost in a row.
    is_checking: bool,
    lost_checks: u32,
    /// A length that fits the interface but was lost on the path.
    lost: Option<u32>,
    /// Whether the last search has found less than every network must carry.
    was_too_narrow: bool,
}

/// The next step of a search.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum SearchStep {
    /// Wait for a reply or a timeout.
    Wait,
    /// Send a probe with this length of the IP packet. Call [`Path::handle_send_result`].
    Probe(u32),
    /// Log that packets of this length are lost although they fit the interface. Then continue the search.
    Lost(u32),
    /// End the search: the MTU is known.
    Found,
}

/// Returns the length of the headers of IP and UDP, in bytes.
pub(crate) fn ip_udp_header_length(address: IpAddr) -> usize {
    8 + if address.is_ipv4() { 20 } else { 40 }
}

/// Returns how many bytes of a frame fit a sealed packet of this length (`calc_max_data_outlen()`). One byte stays free, so
/// that the padding never needs another block.
pub(crate) fn payload(length: usize, overhead: Overhead) -> usize {
    let inner = length.saturating_sub(overhead.salt + overhead.hash);
    let aligned = inner.checked_rem(overhead.block).map_or(inner, |rest| inner.saturating_sub(rest + 1));
    aligned.saturating_sub(HEADER_MAX)
}

/// Returns the length that a plain packet has after sealing (`calc_data_outlen()`).
fn sealed_length(plain: usize, overhead: Overhead) -> usize {
    plain + plain.checked_rem(overhead.block).map_or(0, |rest| overhead.block - rest) + overhead.salt + overhead.hash
}

/// Returns how many bytes of a frame fit a packet on every network (`calc_min_mtu()`).
pub(crate) fn min_payload(overhead: Overhead) -> usize {
    payload(SHORTEST as usize - WIDEST, overhead)
}

impl Path {
    /// Returns how many bytes of a frame fit a packet on this path, or `None` if that is unknown or below the minimum.
    pub(crate) fn payload(&self, headers: usize, overhead: Overhead) -> Option<usize> {
        let payload = payload((self.mtu? as usize).checked_sub(headers)?, overhead);
        (payload >= min_payload(overhead)).then_some(payload)
    }

    /// Returns whether the MTU is known, from a search, a send error or the configuration.
    pub(crate) fn has_mtu(&self) -> bool {
        self.mtu.is_some()
    }

    /// Sets a fixed MTU of at least [`SHORTEST`] bytes, and disables the search.
    pub(crate) fn set_fixed_mtu(&mut self, mtu: u32) {
        *self = Path { mtu: Some(mtu.max(SHORTEST)), next_search: Nanos::MAX, ..Path::default() };
    }

    /// Resets the MTU to unknown, because the route may have changed.
    pub(crate) fn reset(&mut self) {
        *self = Path::default();
    }

    /// Drops a running search and makes a new one due at once. The known MTU stays in use.
    pub(crate) fn restart_search(&mut self) {
        *self = Path { mtu: self.mtu, has_reported_loss: self.has_reported_loss, ..Path::default() };
    }

    /// Begins a check of the MTU in use. Returns the length of its probe, or `None` if there is no shorter one to fall back to.
    pub(crate) fn begin_check(&mut self) -> Option<u32> {
        let size = self.checked_length();
        self.is_checking = size.is_some();
        size
    }

    /// Ends a check because a pong has arrived. If too many probes were lost, falls back to [`SHORTEST`], starts a search, and
    /// returns the length that is lost.
    pub(crate) fn end_check(&mut self) -> Option<u32> {
        self.lost_checks += u32::from(std::mem::take(&mut self.is_checking));
        let lost = self.checked_length().filter(|_| self.lost_checks >= CHECKS_LOST_MAX)?;
        self.handle_smaller_mtu(Some(SHORTEST));
        self.lost = Some(lost);
        Some(lost)
    }

    /// Returns the length whose arrival would show that the path has recovered.
    pub(crate) fn lost_length(&self) -> Option<u32> {
        self.lost
    }

    /// Returns whether the path loses packets that every network must carry.
    pub(crate) fn is_too_narrow(&self) -> bool {
        self.was_too_narrow || self.search.as_ref().is_some_and(|search| search.bad < SHORTEST)
    }

    /// Returns whether the last check has failed.
    pub(crate) fn is_in_doubt(&self) -> bool {
        self.lost_checks > 0 && self.checked_length().is_some()
    }

    fn checked_length(&self) -> Option<u32> {
        self.mtu.filter(|&mtu| mtu > SHORTEST).map(|mtu| mtu.min(LONGEST))
    }

    /// Stores the interface's new MTU, if known, and starts a new search.
    pub(crate) fn handle_smaller_mtu(&mut self, mtu: Option<u32>) {
        self.mtu = mtu.or(self.mtu);
        self.restart_search();
    }

    /// Sets the time at which the next search starts.
    pub(crate) fn schedule_search(&mut self, time: Nanos) {
        self.next_search = time;
    }

    /// Returns when [`Path::step`] is due.
    pub(crate) fn next_timeout(&self, reply_timeout: Nanos) -> Nanos {
        self.search.as_ref().map_or(self.next_search, |search| search.since + reply_timeout / Nanos::from(TRIES))
    }

    /// Returns the next step when a timeout is due: starts a search, repeats an unanswered probe, or tries a shorter
    /// one after [`TRIES`] attempts. Returns [`SearchStep::Wait`] before that.
    pub(crate) fn step(&mut self, now: Nanos, params: SearchParams) -> SearchStep {
        if now < self.next_timeout(params.reply_timeout) {
            return SearchStep::Wait;
        }
        let Some(search) = &mut self.search else {
            let good = (sealed_length(PING_SIZE, params.overhead) + params.headers) as u32;
            self.search = Some(Search { good, bad: LONGEST + 1, size: LONGEST, since: now, tries: 1, steps: 1 });
            return SearchStep::Probe(LONGEST);
        };
        if search.tries < TRIES {
            (search.tries, search.since) = (search.tries + 1, now);
            return SearchStep::Probe(search.size);
        }
        if !std::mem::replace(&mut self.has_reported_loss, true) {
            return SearchStep::Lost(search.size);
        }
        search.bad = search.size;
        self.lost.get_or_insert(search.size);
        // each further lost length takes a ping timeout
        self.mtu.get_or_insert(SHORTEST);
        self.try_next_length(now, None, params)
    }

    /// Handles the result of sending a probe. If it failed but was not too long, it is repeated like a lost one.
    pub(crate) fn handle_send_result(
        &mut self,
        now: Nanos,
        result: Result<(), SendError>,
        params: SearchParams,
    ) -> SearchStep {
        let (Err(SendError::TooLong(mtu)), Some(search)) = (result, &mut self.search) else { return SearchStep::Wait };
        let mtu = mtu.filter(|&mtu| mtu > search.good && mtu < search.size);
        search.bad = mtu.map_or(search.size, |mtu| mtu + 1);
        self.try_next_length(now, mtu, params)
    }

    /// Records that a probe of `size` bytes arrived, and returns the next step. Ignores replies to other probes than
    /// the current one.
    pub(crate) fn handle_reply(&mut self, now: Nanos, size: u16, params: SearchParams) -> SearchStep {
        if self.lost == Some(size.into()) {
            self.mtu = self.lost;
            self.restart_search();
        }
        if self.checked_length() == Some(size.into()) {
            self.is_checking = false;
            self.lost_checks = 0;
        }
        match &mut self.search {
            Some(search) if search.size == u32::from(size) => {
                search.good = search.size;
                self.try_next_length(now, None, params)
            }
            _ => SearchStep::Wait,
        }
    }

    /// Tries the next length: `size`, or the middle of the remaining range, rounded down to whole blocks of the cipher. Ends
    /// the search if no length remains.
    fn try_next_length(&mut self, now: Nanos, size: Option<u32>, params: SearchParams) -> SearchStep {
        let Some(search) = &mut self.search else { return SearchStep::Wait };
        let middle = search.good + (search.bad - search.good) / 2;
        let open =
            [size.unwrap_or(middle), search.bad - 1].map(|size| (probe_length(size, params) + params.headers) as u32);
        match open.into_iter().find(|&size| size > search.good).filter(|_| search.steps < STEPS_MAX) {
            Some(size) => {
                (search.size, search.since, search.tries, search.steps) = (size, now, 1, search.steps + 1);
                SearchStep::Probe(size)
            }
            None => {
                // Such a result takes the link out of use, so the next search must confirm it.
                let is_too_narrow = payload((search.good as usize).saturating_sub(params.headers), params.overhead)
                    < min_payload(params.overhead);
                self.mtu = Some(if is_too_narrow && !self.was_too_narrow { SHORTEST } else { search.good });
                self.was_too_narrow = is_too_narrow;
                self.search = None;
                SearchStep::Found
            }
        }
    }
}

/// Returns the length of the longest sealed packet that fits an IP packet of `size` bytes.
fn probe_length(size: u32, params: SearchParams) -> usize {
    sealed_length(max_plaintext_length(size, params), params.overhead)
}

/// Returns the maximum length of a packet before it is encrypted and signed, so that it then fits an IP packet of
/// `size` bytes.
pub(crate) fn max_plaintext_length(size: u32, params: SearchParams) -> usize {
    payload((size as usize).saturating_sub(params.headers), params.overhead) + HEADER_MAX
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const TIMEOUT: Nanos = 400;
    const SEALED: Overhead = Overhead { block: 16, hash: 32, salt: 16 };
    const CLEAR: Overhead = Overhead { block: 0, hash: 0, salt: 0 };

    /// Searches a path with these MTUs of its interface and its narrowest network. `reports_mtu` is whether errors contain
    /// the interface's MTU. Returns the payload and the number of probes.
    fn search(interface: u32, network: u32, reports_mtu: bool, overhead: Overhead) -> (Option<usize>, u32) {
        let params = SearchParams { headers: 28, overhead, reply_timeout: TIMEOUT };
        let (mut path, mut now, mut probes) = (Path::default(), 0, 0);
        let mut next = path.step(now, params);
        while next != SearchStep::Found {
            next = match next {
                SearchStep::Probe(size) => {
                    probes += 1;
                    let length = (probe_length(size, params) + 28) as u32;
                    if length > interface {
                        path.handle_send_result(now, Err(SendError::TooLong(reports_mtu.then_some(interface))), params)
                    } else if length > network {
                        path.handle_send_result(now, Ok(()), params)
                    } else {
                        path.handle_reply(now, size as u16, params)
                    }
                }
                SearchStep::Wait => {
                    now = path.next_timeout(TIMEOUT);
                    path.step(now, params)
                }
                SearchStep::Lost(_) => path.step(now, params),
                SearchStep::Found => break,
            };
        }
        (path.payload(28, overhead), probes)
    }

    #[test]
    fn an_ethernet_mtu_is_found_with_one_reply() {
        assert_eq!(search(1500, 1500, true, CLEAR), (Some(1446), 2));
        // the reference finds the same value
        assert_eq!(search(1500, 1500, true, SEALED), (Some(1397), 2));
    }

    proptest! {
        #[test]
        fn the_longest_packet_that_arrives_is_found(
        interface in 600u32..65535, narrower in 0u32..65535, reports_mtu: bool, seal: bool
        ) {
        let (network, overhead) = (interface.saturating_sub(narrower).max(600), if seal { SEALED } else { CLEAR });
        let (found, _) = search(interface, network, reports_mtu, overhead);
        let expected = Some(payload(network as usize - 28, overhead));
        prop_assert_eq!(found, expected.filter(|&expected| expected >= min_payload(overhead)));
        }

        #[test]
        fn a_full_packet_is_as_long_as_the_path_allows(length in 576usize..65507, seal: bool) {
            let overhead = if seal { SEALED } else { CLEAR };
            let longest = sealed_length(payload(length, overhead) + HEADER_MAX, overhead);
            prop_assert!(longest <= length && length - longest < overhead.block.max(1));
        }
    }
}
