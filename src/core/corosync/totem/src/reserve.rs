//! Decides which ring sequence numbers are stored, so that no ring waits for a disk.
//!
//! A node should not use a number twice, even after a power loss. Upstream writes each number without syncing it. Here numbers are
//! synced ahead of their use, and a daemon that has crashed continues above them. The next ring then jumps, perhaps beyond another
//! node's reserve. That node goes on at once, as upstream would, while its disk catches up.

/// How far ahead numbers are stored. The next ones are stored when half of that is used.
const AHEAD: u64 = 1024;

/// The ring sequence numbers that a node has used and stored.
#[derive(Clone, Copy, Debug)]
pub struct RingReserve {
    used: u64,
    stored: u64,
    /// The number that is being written.
    writing: Option<u64>,
}

impl RingReserve {
    /// Returns the reserve of a daemon that has found this number on disk. It is empty until the first write has ended.
    pub fn new(stored: u64) -> RingReserve {
        RingReserve { used: stored, stored, writing: None }
    }

    /// Returns the highest number that a ring has used. An orderly stop stores it.
    pub fn used(&self) -> u64 {
        self.used
    }

    /// Records that a new ring uses a number.
    pub fn record_use(&mut self, seq: u64) {
        self.used = self.used.max(seq);
    }

    /// Returns the number to write now, if any. [`RingReserve::end_write`] must follow.
    pub fn begin_write(&mut self) -> Option<u64> {
        let wanted = self.used.saturating_add(AHEAD);
        let is_due = self.writing.is_none() && wanted.saturating_sub(self.stored) > AHEAD / 2;
        is_due.then(|| *self.writing.insert(wanted))
    }

    /// Records the result of a write.
    pub fn end_write(&mut self, is_stored: bool) {
        self.stored = self.writing.take().filter(|_| is_stored).unwrap_or(self.stored);
    }

    /// Returns whether a crash would lose a used number.
    pub fn is_overdrawn(&self) -> bool {
        self.used > self.stored
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_stored_before_their_use_and_a_failed_disk_matters_only_after_them() {
        let mut reserve = RingReserve::new(0);
        for seq in (4..=4 * AHEAD).step_by(4) {
            if reserve.begin_write().is_some() {
                reserve.end_write(seq < 2 * AHEAD);
            }
            reserve.record_use(seq);
            assert!(seq > 2 * AHEAD + AHEAD / 2 || !reserve.is_overdrawn(), "{seq}");
        }
        assert!(reserve.is_overdrawn());
    }

    #[test]
    fn a_jump_during_a_write_is_stored_by_the_next_one() {
        let mut reserve = RingReserve::new(0);
        assert_eq!(reserve.begin_write(), Some(AHEAD));
        reserve.record_use(5 * AHEAD);
        assert_eq!(reserve.begin_write(), None);

        reserve.end_write(true);
        assert_eq!(reserve.begin_write(), Some(6 * AHEAD));
    }
}
