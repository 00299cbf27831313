//! Writes the CIB to disk, independently of the requests from clients. The manager decides when.

use crate::files;
use core_cib::{Cib, stored};
use core_types::{Level, LogLine};
use core_xml::Escapes;
use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use sys_cib::{Failed, FileStamps};
use sys_pacemaker_daemon::Logger;
use tokio::sync::Notify;
use tokio::task::{spawn_blocking, spawn_local};

/// State of the writes to disk.
pub(crate) struct Disk {
    root: PathBuf,
    escapes: Escapes,
    logger: Rc<Logger>,
    enabled: Cell<bool>,
    /// Whether there is a CIB that was not written yet.
    is_write_requested: Cell<bool>,
    is_writing: Cell<bool>,
    wake: Notify,
    has_written: Notify,
}

impl Disk {
    pub(crate) fn new(root: PathBuf, escapes: Escapes, enabled: bool, logger: Rc<Logger>) -> Disk {
        Disk {
            root,
            escapes,
            logger,
            enabled: Cell::new(enabled),
            is_write_requested: Cell::new(false),
            is_writing: Cell::new(false),
            wake: Notify::new(),
            has_written: Notify::new(),
        }
    }

    /// Accepts requests to write from now on. Does not start a write.
    pub(crate) fn enable_writes(&self) {
        self.enabled.set(true);
    }

    /// Requests that the newest CIB is written, unless writes are disabled.
    pub(crate) fn request_write(&self, operation: &str) {
        if self.enabled.get() {
            self.logger.log(Level::Debug, "activateCibXml", &format!("Triggering CIB write for {operation} op"));
            self.is_write_requested.set(true);
            self.wake.notify_one();
        }
    }

    /// Starts the writer. `newest` returns the CIB to write. `report` learns whether it was written, and gets the lines for
    /// the log.
    pub(crate) fn start(
        self: &Rc<Disk>,
        newest: impl Fn() -> Cib + 'static,
        report: impl Fn(bool, Vec<LogLine>) + 'static,
    ) {
        spawn_local(self.clone().run(newest, report));
    }

    /// Waits until all requested writes have their results.
    pub(crate) async fn flush(&self) {
        while self.is_write_requested.get() || self.is_writing.get() {
            self.has_written.notified().await;
        }
    }

    /// Writes the newest CIB whenever a write was requested. Changes during a write are written together, right
    /// after it: their clients have had their replies.
    async fn run(self: Rc<Disk>, newest: impl Fn() -> Cib, report: impl Fn(bool, Vec<LogLine>)) {
        let mut stamps = None;
        loop {
            if !self.is_write_requested.take() {
                self.wake.notified().await;
                continue;
            }

            let (cib, root, escapes) = (newest(), self.root.clone(), self.escapes);
            let now = sys_os::local_time().text();
            let work = move || {
                let mut lines = Vec::new();
                let is_written = write(&root, &stored::store(&cib, &now, escapes), &mut stamps, &mut lines);
                (is_written, stamps, lines)
            };
            self.is_writing.set(true);
            let (is_written, new_stamps, lines) = spawn_blocking(work).await.unwrap_or_default();
            stamps = new_stamps;
            self.is_writing.set(false);

            report(is_written, lines);
            self.has_written.notify_one();
        }
    }
}

/// Writes a CIB, and returns whether that has succeeded. Moves a damaged or edited `cib.xml` aside, as the next start would.
fn write(root: &Path, cib: &stored::Stored, stamps: &mut Option<FileStamps>, lines: &mut Vec<LogLine>) -> bool {
    let mut written = sys_cib::write((root, stored::LIVE), cib, None, stamps, lines);
    if written == Err(Failed::Modified) && files::is_damaged(root) && files::archive(root, lines) {
        written = sys_cib::write((root, stored::LIVE), cib, None, stamps, lines);
    }
    written.is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Document;
    use sys_pacemaker_daemon::Environment;
    use tokio::time::Instant;

    #[tokio::test(start_paused = true)]
    async fn a_change_during_a_write_is_written_without_a_pause() {
        let directory = tempfile::tempdir().unwrap();
        let no_log = |name: &str| matches!(name, "logfile" | "logfacility").then(|| "none".to_owned());
        let logger = Logger::open(c"test", &Environment::from_options("test", &no_log), &[], 0);
        let escapes = Escapes::of_release(core_types::Release::OLDEST);
        let disk = Rc::new(Disk::new(directory.path().to_owned(), escapes, true, Rc::new(logger)));

        // The paused clock stands still during a write, and only advances for a timer.
        let begun = Rc::new(Notify::new());
        let signal = begun.clone();
        let test = async {
            let newest = move || {
                signal.notify_one();
                Cib::new(Document::new("cib")).unwrap()
            };
            disk.start(newest, |is_written, _| assert!(is_written));
            let start = Instant::now();
            for _ in 0..3 {
                disk.request_write("test");
                begun.notified().await;
            }
            assert_eq!(Instant::now(), start);
            disk.flush().await;
        };
        tokio::task::LocalSet::new().run_until(test).await;
        assert!(directory.path().join(stored::LIVE).exists());
    }
}
