//! Stores the ring's sequence number on disk (`ringid_N` in the state directory), in the reference's format of eight
//! bytes in native byte order. A crash can neither truncate nor lose it.
//!
//! A busy disk may take longer to sync than the token timeout. So a thread stores numbers ahead. After a crash, the
//! next start continues above all stored numbers. An orderly end stores the last used number.

use core_types::NodeId;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::thread::JoinHandle;

/// How far ahead numbers are stored. The next ones are stored when half of that is used.
const AHEAD: u64 = 2 * core_totem::RESTART_SEQ_GAP;

/// The numbers that rings used and that are stored.
#[derive(Debug)]
pub(crate) struct RingIds {
    directory: PathBuf,
    node: NodeId,
    used: u64,
    /// The number on disk. No number above it may be used.
    safe: u64,
    /// The next number and the thread that stores it.
    storing: Option<(u64, JoinHandle<io::Result<()>>)>,
}

impl RingIds {
    /// Reads the last number (0 if there is none) and stores the first numbers ahead, so that an unwritable directory
    /// is an error at start.
    pub(crate) fn open(directory: &Path, node: NodeId) -> io::Result<RingIds> {
        let read = fs::read(directory.join(file_name(node))).ok().and_then(|bytes| bytes.try_into().ok());
        let used = read.map_or(0, u64::from_ne_bytes);
        let mut ids = RingIds { directory: directory.to_owned(), node, used, safe: used, storing: None };
        ids.store_ahead(used)?;
        Ok(ids)
    }

    /// Returns the last number that a ring used, as far as known.
    pub(crate) fn last(&self) -> u64 {
        self.used
    }

    /// Records that a new ring uses a number. Once this returns, the number is not used again, even after a crash.
    pub(crate) fn record_use(&mut self, seq: u64) -> io::Result<()> {
        self.used = self.used.max(seq);
        self.collect_stored(false);
        if seq > self.safe {
            self.collect_stored(true);
        }
        if seq > self.safe {
            self.store_ahead(seq)?;
        }
        if self.safe - seq < AHEAD / 2 && self.storing.is_none() {
            let (directory, node, safe) = (self.directory.clone(), self.node, seq.saturating_add(AHEAD));
            self.storing = Some((safe, std::thread::spawn(move || store(&directory, node, safe))));
        }
        Ok(())
    }

    /// Stores the last used number. No ring may use a number after this.
    pub(crate) fn close(&mut self) -> io::Result<()> {
        self.collect_stored(true);
        store(&self.directory, self.node, self.used)
    }

    /// Stores the number [`AHEAD`] above `seq`, and blocks until it is on disk.
    fn store_ahead(&mut self, seq: u64) -> io::Result<()> {
        let safe = seq.saturating_add(AHEAD);
        store(&self.directory, self.node, safe)?;
        self.safe = safe;
        Ok(())
    }

    /// Records the thread's result if it ended or `wait` is set. After an error, the next used number starts another
    /// attempt.
    fn collect_stored(&mut self, wait: bool) {
        if let Some((safe, thread)) = self.storing.take_if(|(_, thread)| wait || thread.is_finished())
            && matches!(thread.join(), Ok(Ok(())))
        {
            self.safe = safe;
        }
    }
}

fn file_name(node: NodeId) -> String {
    format!("ringid_{node}")
}

/// Stores a number. Once this returns, the number survives a crash.
fn store(directory: &Path, node: NodeId, seq: u64) -> io::Result<()> {
    sys_os::store_file(directory, &file_name(node), 0o600, &seq.to_ne_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn directory(name: &str) -> PathBuf {
        let directory = std::env::temp_dir().join(format!("systole-ringid-{name}-{}", std::process::id()));
        fs::create_dir_all(&directory).unwrap();
        directory
    }

    #[test]
    fn numbers_are_not_reused_after_a_crash_or_an_orderly_end() {
        let directory = directory("lives");
        let open = || RingIds::open(&directory, NodeId(7)).unwrap();
        let mut ids = open();
        assert_eq!(ids.last(), 0);
        for seq in (4..=4 * AHEAD).step_by(4) {
            ids.record_use(seq).unwrap();
            let stored = fs::read(directory.join("ringid_7")).unwrap();
            assert!(u64::from_ne_bytes(stored.try_into().unwrap()) >= seq, "{seq} could be used again");
        }
        ids.record_use(1 << 32).unwrap();
        drop(ids);
        let mut ids = open();
        assert!(ids.last() >= 1 << 32, "after a crash: {}", ids.last());
        let seq = ids.last() + 4;
        ids.record_use(seq).unwrap();
        ids.close().unwrap();
        assert_eq!(open().last(), seq, "after an orderly end");
        fs::write(directory.join("ringid_7"), [1, 2, 3]).unwrap();
        assert_eq!(open().last(), 0, "a torn file counts as none");
        fs::remove_dir_all(&directory).unwrap();
    }

    #[test]
    fn a_failed_disk_causes_an_error_only_after_the_numbers_stored_ahead() {
        let directory = directory("fails");
        let mut ids = RingIds::open(&directory, NodeId(7)).unwrap();
        fs::remove_dir_all(&directory).unwrap();
        for seq in (4..=AHEAD).step_by(4) {
            ids.record_use(seq).unwrap();
        }
        assert!(ids.record_use(AHEAD + 4).is_err());
        fs::create_dir_all(&directory).unwrap();
        ids.record_use(AHEAD + 8).unwrap();
        fs::remove_dir_all(&directory).unwrap();
    }
}
