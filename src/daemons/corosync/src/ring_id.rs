//! Stores the ring's sequence number on disk (`ringid_N` in the state directory), in the reference's format of eight
//! bytes in native byte order. A crash cannot truncate it. [`RingReserve`] decides which number is stored.

use crate::state_file::StateFiles;
use core_corosync_engine::service::StateDirectory;
use core_totem::RingReserve;
use core_types::NodeId;
use std::io;

const MODE: u32 = 0o600;

/// The file with the ring's sequence number.
pub(crate) struct RingIds {
    files: StateFiles,
    name: String,
    reserve: RingReserve,
}

impl RingIds {
    /// Reads the last number (0 if there is none) and stores the first numbers ahead, so that an unwritable directory
    /// is an error at start.
    pub(crate) fn open(files: StateFiles, node: NodeId) -> io::Result<RingIds> {
        let name = format!("ringid_{node}");
        let read = files.load(&name).and_then(|bytes| bytes.try_into().ok());
        let mut reserve = RingReserve::new(read.map_or(0, u64::from_ne_bytes));

        if let Some(seq) = reserve.begin_write() {
            files.write_now(&name, MODE, &seq.to_ne_bytes())?;
            reserve.end_write(true);
        }
        Ok(RingIds { files, name, reserve })
    }

    /// Returns the last number that a ring used, as far as known.
    pub(crate) fn last(&self) -> u64 {
        self.reserve.used()
    }

    /// Records that a new ring uses a number, and has more numbers stored if few are left.
    pub(crate) fn record_use(&mut self, seq: u64) {
        self.reserve.record_use(seq);
        if self.reserve.begin_write().is_some_and(|seq| !self.files.write(&self.name, MODE, &seq.to_ne_bytes())) {
            self.reserve.end_write(false);
        }
    }

    /// Handles the end of any file's write. Returns false if a used number could not be stored. After another failure, the next
    /// ring starts a new attempt.
    pub(crate) fn handle_result(&mut self, name: &str, is_stored: bool) -> bool {
        if name != self.name {
            return true;
        }

        self.reserve.end_write(is_stored);
        if is_stored {
            self.record_use(self.last());
        }
        is_stored || !self.reserve.is_overdrawn()
    }

    /// Has the last used number stored. No ring may use a number after this.
    pub(crate) fn close(&self) {
        self.files.write(&self.name, MODE, &self.last().to_ne_bytes());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn numbers_are_not_reused_after_a_crash_or_an_orderly_end() {
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let directory = temporary.path().join("ringid");
        fs::create_dir_all(&directory).unwrap();
        let (files, mut results) = StateFiles::start(directory.clone()).unwrap();
        let open = || {
            files.flush();
            RingIds::open(files.clone(), NodeId(7)).unwrap()
        };

        open().record_use(1 << 32);
        let mut ids = open();
        assert!(ids.last() >= 1 << 32, "after a crash: {}", ids.last());

        let seq = ids.last() + 4;
        ids.record_use(seq);
        ids.close();
        assert_eq!(open().last(), seq, "after an orderly end");

        fs::write(directory.join("ringid_7"), [1, 2, 3]).unwrap();
        let mut ids = open();
        assert_eq!(ids.last(), 0, "a torn file counts as none");

        fs::remove_dir_all(&directory).unwrap();
        ids.record_use(1 << 32);
        files.flush();
        let (name, result) = std::iter::from_fn(|| results.try_recv().ok()).last().unwrap();
        assert!(!ids.handle_result(&name, result.is_ok()), "a used number is lost");
    }
}
