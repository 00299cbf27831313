//! Writes the log and the state files in a thread, so that a slow disk or syslog delays no heartbeat. Also has the private files.

use crate::failure::Failure;
use core_heartbeat_engine::config::Logging;
use core_heartbeat_messages::paths;
use core_types::Level;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{cell::Cell, fs, rc::Rc};
use sys_heartbeat::Log;
use sys_os::Spool;

/// Root's own folder. `/run/heartbeat` belongs to `hacluster`.
pub(crate) const PRIVATE: &str = "/run/systole-heartbeat";
pub(crate) const HOSTS: &str = "hostcache";
pub(crate) const NODE_IDS: &str = "nodeids";
/// Maximum number of jobs that wait.
const BACKLOG_MAX: usize = 1000;
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

/// Writes a file that only root can read, and returns its path.
pub(crate) fn write_private(name: &str, content: &[u8]) -> Result<PathBuf, Failure> {
    let folder = Path::new(PRIVATE);
    let made = fs::DirBuilder::new().recursive(true).mode(0o700).create(folder);
    let path = folder.join(name);
    made.and_then(|()| sys_os::store_file(folder, name, 0o600, content)).map_err(Failure::of(path.display()))?;
    Ok(path)
}

/// Returns the text of `hostcache`, which is empty if the file is unusable.
pub(crate) fn load_hosts() -> String {
    fs::read_to_string(Path::new(paths::STATE).join(HOSTS)).unwrap_or_default()
}

/// Creates a log file to which ccm and ipfail can write, too.
fn create_shared(path: &Path) -> std::io::Result<()> {
    std::os::unix::fs::fchown(fs::File::create_new(path)?, sys_os::user_id("hacluster")?, None)
}

enum Job {
    Log(Level, String),
    Store(&'static str, String),
}

/// The way to that thread.
#[derive(Clone)]
pub(crate) struct Disk(Rc<Spool<Job>>);

impl Disk {
    pub(crate) fn start(logging: &Logging) -> Result<Disk, Failure> {
        for path in logging.logfile.iter().chain(&logging.debugfile) {
            let _ignored = create_shared(path); // it usually exists
        }
        let mut log = Log::new(c"heartbeat", logging.logfile.clone(), logging.debugfile.clone());
        log.set_facility(logging.facility.map(|facility| facility.0));
        let spool = Spool::start(BACKLOG_MAX, move |job| match job {
            Job::Log(level, text) => drop(log.write(level, &text)),
            Job::Store(name, text) => {
                if let Err(error) = sys_os::store_file(Path::new(paths::STATE), name, 0o644, text.as_bytes()) {
                    log.write(Level::Error, &format!("Cannot write {}/{name}: {error}", paths::STATE));
                }
            }
        });
        spool.map(|spool| Disk(Rc::new(spool))).map_err(Failure::of("the thread for the log"))
    }

    pub(crate) fn log(&self, level: Level, text: impl Into<String>) {
        self.0.send_line(text.into(), |text| Job::Log(level, text));
    }

    /// Replaces a file in Heartbeat's state folder.
    pub(crate) fn store(&self, name: &'static str, text: String) {
        if !self.0.send(Job::Store(name, text)) {
            self.log(Level::Error, format!("{name} is not updated: the disk is too slow"));
        }
    }

    /// Waits briefly until all is written.
    pub(crate) fn flush(&self) {
        self.0.flush(Instant::now() + FLUSH_TIMEOUT);
    }
}

/// Logs when a medium begins to fail, and when it works again.
pub(crate) struct Health {
    name: Rc<str>,
    disk: Disk,
    is_failing: Cell<bool>,
}

impl Health {
    pub(crate) fn new(name: &Rc<str>, disk: &Disk) -> Health {
        Health { name: name.clone(), disk: disk.clone(), is_failing: Cell::new(false) }
    }

    pub(crate) fn record(&self, result: std::io::Result<()>) {
        match (self.is_failing.replace(result.is_err()), result) {
            (false, Err(error)) => self.disk.log(Level::Error, format!("Cannot send on {}: {error}", self.name)),
            (true, Ok(())) => self.disk.log(Level::Info, format!("Sending on {} works again", self.name)),
            _ => {}
        }
    }
}
