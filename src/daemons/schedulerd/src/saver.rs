//! Compresses and writes inputs on a thread of its own, so that the next plan does not wait for that.
//!
//! Inputs are written in the order of their plans, and none is dropped. `inputs` chooses their files.

use core_types::{Level, LogLine};
use core_xml::Document;
use std::{collections::VecDeque, fs, io, path::PathBuf, sync::mpsc, thread};

/// The reference's function that plans transitions and saves their inputs.
pub(crate) const PLAN: &str = "handle_pecalc_request";

/// Maximum length of the inputs that are not written yet, in bytes of XML. Beyond it, the daemon waits for the disk.
pub(crate) const BACKLOG_MAX: usize = 32 << 20;

/// Length that a shorter input counts as. It limits the number of files that delay the daemon's exit.
const LENGTH_MIN: usize = 64 << 10;

/// The file that an input is to be written to, and the number of the one after it.
#[derive(Clone, Debug)]
pub(crate) struct Slot {
    pub(crate) file: PathBuf,
    /// The file of the series that gets the number `next`.
    pub(crate) counter: PathBuf,
    pub(crate) next: u32,
    /// Whether the input is the same as last time. It is then written only if that has failed.
    pub(crate) is_repeat: bool,
}

/// An input that is to be saved.
pub(crate) struct Job {
    pub(crate) slot: Slot,
    pub(crate) cib: Document,
    /// The length of its text, in bytes.
    pub(crate) length: usize,
    /// Its `execution-date`, in seconds since 1970.
    pub(crate) time: u64,
}

impl Job {
    /// Writes the input, and then the number of the next one.
    fn write(mut self) -> io::Result<()> {
        self.cib.set_attribute(self.cib.root(), "execution-date", &self.time.to_string());
        sys_cib::write_quickly(&self.slot.file, &self.cib)?;
        fs::write(self.slot.counter, self.slot.next.to_string())
    }
}

/// The queue of the thread that writes.
pub(crate) struct Saver {
    jobs: mpsc::Sender<Job>,
    /// Has a message for each finished job.
    finished: mpsc::Receiver<()>,
    /// The lengths of the jobs that are not known to be finished, oldest first.
    backlog: VecDeque<usize>,
}

impl Saver {
    /// Starts the thread. It passes its log lines to `report`.
    pub(crate) fn start(report: impl Fn(LogLine) + Send + 'static) -> io::Result<Saver> {
        let (jobs, waiting) = mpsc::channel::<Job>();
        let (finish, finished) = mpsc::channel();
        thread::Builder::new().name("saver".to_owned()).spawn(move || {
            let mut is_last_saved = false;
            for job in waiting {
                if job.slot.is_repeat && is_last_saved {
                    drop(job);
                    report(LogLine::new(
                        Level::Info,
                        PLAN,
                        "Input has not changed since last time, not saving to disk",
                    ));
                } else {
                    let written = job.write();
                    is_last_saved = written.is_ok();
                    if let Err(error) = written {
                        report(LogLine::new(Level::Error, PLAN, format!("Could not save the input: {error}")));
                    }
                }
                let _ignored = finish.send(()); // the daemon is exiting
            }
        })?;
        Ok(Saver { jobs, finished, backlog: VecDeque::new() })
    }

    /// Queues an input. Blocks while more than [`BACKLOG_MAX`] bytes are not written.
    pub(crate) fn save(&mut self, job: Job) {
        self.backlog.push_back(job.length.max(LENGTH_MIN));
        let _ignored = self.jobs.send(job); // only a panic ends the thread, and that aborts the daemon
        self.wait_for_backlog(BACKLOG_MAX);
    }

    /// Returns whether all inputs are written, or have failed.
    pub(crate) fn is_idle(&mut self) -> bool {
        while self.finished.try_recv().is_ok() {
            self.backlog.pop_front();
        }
        self.backlog.is_empty()
    }

    /// Blocks until all inputs are written, or have failed.
    pub(crate) fn flush(&mut self) {
        self.wait_for_backlog(0);
    }

    fn wait_for_backlog(&mut self, limit: usize) {
        while self.backlog.iter().sum::<usize>() > limit && self.finished.recv().is_ok() {
            self.backlog.pop_front();
        }
    }
}
