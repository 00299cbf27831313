//! Encrypts and signs packets, and opens received ones (`crypto.c`).
//!
//! Two sets of keys can be loaded at a time, so that a running ring can change its keys.

use crate::crypto::{Keys, Overhead, SALT};
use crate::shell::Shell;
use crate::statistics::HandleStatistics;
use core_types::Nanos;

/// Maximum number of sets of keys, which are numbered from 1 (`KNET_MAX_CRYPTO_INSTANCES`).
const SETS: usize = 2;

/// The loaded keys and their statistics.
#[derive(Debug)]
pub(crate) struct PacketCrypto {
    keys: [Option<Keys>; SETS],
    /// The number of the set for sending, or 0 to send clear packets.
    active: u8,
    /// Whether clear packets are accepted.
    pub(crate) accepts_clear: bool,
    pub(crate) stats: HandleStatistics,
}

impl PacketCrypto {
    /// Returns a state without keys, in which clear packets are sent and accepted.
    pub(crate) fn new() -> PacketCrypto {
        let stats = HandleStatistics {
            tx_compress_time_min: Nanos::MAX,
            rx_compress_time_min: Nanos::MAX,
            tx_crypt_time_min: Nanos::MAX,
            rx_crypt_time_min: Nanos::MAX,
            ..Default::default()
        };
        PacketCrypto { keys: [None, None], active: 0, accepts_clear: true, stats }
    }

    /// Stores or removes a set of keys. Returns false if its number is invalid or the set is in use for sending.
    pub(crate) fn set_keys(&mut self, number: u8, keys: Option<Keys>) -> bool {
        if number == self.active {
            return false;
        }
        let Some(slot) = usize::from(number).checked_sub(1).and_then(|index| self.keys.get_mut(index)) else {
            return false;
        };
        *slot = keys;
        true
    }

    /// Selects the set for sending, or clear packets with 0. Returns false if the set is not loaded.
    pub(crate) fn select_keys(&mut self, number: u8) -> bool {
        let known = number == 0 || self.keys(number).is_some();
        if known {
            self.active = number;
        }
        known
    }

    /// Returns the set with this number, or `None` for 0 and for sets that are not loaded.
    fn keys(&self, number: u8) -> Option<&Keys> {
        self.keys.get(usize::from(number).checked_sub(1)?)?.as_ref()
    }

    /// Returns whether any set of keys is loaded.
    pub(crate) fn has_keys(&self) -> bool {
        self.keys.iter().any(Option::is_some)
    }

    /// Returns what the keys for sending add to a packet.
    pub(crate) fn overhead(&self) -> Overhead {
        self.keys(self.active).map_or(Overhead::default(), Keys::overhead)
    }

    /// Seals a packet and appends it to `out`. Appends it unchanged if no keys are selected.
    pub(crate) fn seal(&mut self, head: &[u8], body: &[u8], shell: &mut dyn Shell, out: &mut Vec<u8>) {
        let Some(keys) = self.keys(self.active) else {
            out.extend_from_slice(head);
            return out.extend_from_slice(body);
        };
        let mut salt = [0; SALT];
        if keys.overhead().salt != 0 {
            shell.randomise(&mut salt);
        }
        keys.seal(&salt, head, body, out);
    }

    /// Verifies and decrypts a packet into `plain` with any loaded keys, and returns its contents. If no keys match,
    /// returns the packet unchanged, or `None` if clear packets are not accepted.
    pub(crate) fn open<'a>(
        &mut self,
        packet: &'a [u8],
        plain: &'a mut Vec<u8>,
        shell: &mut dyn Shell,
    ) -> Option<&'a [u8]> {
        if !self.has_keys() {
            return self.accepts_clear.then_some(packet);
        }
        let start = shell.clock();
        let active = self.keys(self.active);
        let others = (1..=SETS as u8).filter(|&number| number != self.active).filter_map(|number| self.keys(number));
        if !active.into_iter().chain(others).any(|keys| keys.open(packet, plain)) {
            return self.accepts_clear.then_some(packet);
        }
        let (took, stats) = (shell.clock().saturating_sub(start), &mut self.stats);
        let times = [&mut stats.rx_crypt_time_min, &mut stats.rx_crypt_time_ave, &mut stats.rx_crypt_time_max];
        record_duration(times, stats.rx_crypt_packets, took);
        stats.rx_crypt_packets += 1;
        Some(plain)
    }

    /// Updates the statistics for a frame's sealed packets: their number, total time, and total overhead in bytes.
    pub(crate) fn count_sealed(&mut self, packets: u64, took: Nanos, overhead: usize) {
        if self.active == 0 {
            return;
        }
        let (each, stats) = (took / packets.max(1), &mut self.stats);
        let times = [&mut stats.tx_crypt_time_min, &mut stats.tx_crypt_time_ave, &mut stats.tx_crypt_time_max];
        record_duration(times, stats.tx_crypt_packets, each);
        stats.tx_crypt_packets += packets;
        stats.tx_crypt_byte_overhead += overhead as u64;
    }
}

/// Adds a duration to the minimum, the average and the maximum of `count` earlier ones.
pub(crate) fn record_duration([lowest, average, highest]: [&mut Nanos; 3], count: u64, new: Nanos) {
    *lowest = new.min(*lowest);
    *highest = new.max(*highest);
    let sum = u128::from(*average) * u128::from(count) + u128::from(new);
    *average = (sum / (u128::from(count) + 1)) as Nanos;
}
