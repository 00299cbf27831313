//! Writes the CIB to disk, independently of the requests from clients.

use core_cib::{Cib, stored};
use core_types::Level;
use core_xml::Escapes;
use std::cell::{Cell, RefCell};
use std::path::PathBuf;
use std::rc::Rc;
use sys_cib::Failed;
use sys_pacemaker_daemon::Logger;
use tokio::sync::Notify;
use tokio::task::{JoinHandle, spawn_blocking, spawn_local};

/// State of the writes to disk.
pub(crate) struct Disk {
    root: PathBuf,
    escapes: Escapes,
    logger: Rc<Logger>,
    enabled: Cell<bool>,
    /// Whether there is a CIB that was not written yet.
    is_write_requested: Cell<bool>,
    wake: Notify,
    is_ending: Cell<bool>,
    writer: RefCell<Option<JoinHandle<()>>>,
}

impl Disk {
    pub(crate) fn new(root: PathBuf, escapes: Escapes, enabled: bool, logger: Rc<Logger>) -> Disk {
        Disk {
            root,
            escapes,
            logger,
            enabled: Cell::new(enabled),
            is_write_requested: Cell::new(false),
            wake: Notify::new(),
            is_ending: Cell::new(false),
            writer: RefCell::new(None),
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

    /// Starts the writer. `newest` returns the CIB to write.
    pub(crate) fn start(self: &Rc<Disk>, newest: impl Fn() -> Cib + 'static) {
        *self.writer.borrow_mut() = Some(spawn_local(self.clone().run(newest)));
    }

    /// Waits until the newest CIB is on the disk.
    pub(crate) async fn finish(&self) {
        self.is_ending.set(true);
        self.wake.notify_one();
        let writer = self.writer.borrow_mut().take();
        if let Some(writer) = writer {
            let _ignored = writer.await; // the daemon ends anyway
        }
    }

    /// Writes the newest CIB whenever a write was requested. Changes during a write are written together, right
    /// after it: their clients have had their replies. A failed write disables further requests.
    async fn run(self: Rc<Disk>, newest: impl Fn() -> Cib) {
        let mut file_stamps = None;
        loop {
            if !self.is_write_requested.take() {
                if self.is_ending.get() {
                    return;
                }
                self.wake.notified().await;
                continue;
            }
            let (cib, root, escapes) = (newest(), self.root.clone(), self.escapes);
            let now = sys_os::local_time().text();
            let mut stamps = file_stamps.take();
            let write = move || {
                let mut lines = Vec::new();
                let stored = stored::store(&cib, &now, escapes);
                let written = sys_cib::write((root.as_path(), stored::LIVE), &stored, None, &mut stamps, &mut lines);
                (written, stamps, lines)
            };
            let Ok((written, stamps, lines)) = spawn_blocking(write).await else { continue };
            file_stamps = stamps;
            self.logger.log_all(&lines);
            if let Err(failed) = written
                && self.enabled.replace(false)
            {
                let text = format!("Disabling CIB disk writes after failure: exited {}", exit_code(failed));
                self.logger.log(Level::Error, "cib_diskwrite_complete", &text);
            }
        }
    }
}

/// Returns the exit code of the reference's writer.
fn exit_code(failed: Failed) -> u8 {
    match failed {
        Failed::Modified => 104,
        Failed::Backup | Failed::Save => 73,
    }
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
            disk.start(move || {
                signal.notify_one();
                Cib::new(Document::new("cib")).unwrap()
            });
            let start = Instant::now();
            for _ in 0..3 {
                disk.request_write("test");
                begun.notified().await;
            }
            assert_eq!(Instant::now(), start);
            disk.finish().await;
        };
        tokio::task::LocalSet::new().run_until(test).await;
        assert!(directory.path().join(stored::LIVE).exists());
    }
}
