//! Writes log lines to the targets that `logging.*` configures. In a running daemon, standard error, the files and syslog each
//! have a thread, so that a target that blocks delays neither the ring nor the other targets.

use crate::blackbox::{self, NotStored};
use core_corosync_config::log::{Logging, Record, Stamp, Target};
use core_corosync_config::map::Map;
use core_types::{CsError, Level};
use std::collections::HashMap;
use std::fmt;
use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use sys_corosync_config::error_with_errno;
use sys_os::{Spool, Syslog};

/// Maximum number of lines that wait for each thread.
const WAITING_MAX: usize = 10_000;
/// Time for which a daemon that ends waits for its last lines.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(10);

/// The number of lines that the threads have yet to write. It is global, as a crash handler can reach nothing else.
static UNWRITTEN: AtomicUsize = AtomicUsize::new(0);

/// Counts a line in [`UNWRITTEN`] until it is written or dropped.
struct Unwritten;

impl Unwritten {
    fn new() -> Unwritten {
        UNWRITTEN.fetch_add(1, Ordering::Relaxed);
        Unwritten
    }
}

impl Drop for Unwritten {
    fn drop(&mut self) {
        UNWRITTEN.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Waits until all lines are written, or for [`FLUSH_TIMEOUT`]. Neither allocates nor locks, so a signal handler may call it.
pub(crate) fn flush() {
    let deadline = Instant::now() + FLUSH_TIMEOUT;
    while UNWRITTEN.load(Ordering::Relaxed) > 0 && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(1));
    }
}

/// Where a line goes.
enum Sink {
    Stderr,
    File(Arc<File>),
    Syslog { facility: i32, level: Level },
}

impl Sink {
    /// Writes a line. Ignores errors: standard error may be closed, and the disk may be full.
    fn write(self, line: String) {
        let _ignored = match self {
            Sink::Stderr => io::stderr().write_all((line + "\n").as_bytes()),
            Sink::File(file) => (&*file).write_all((line + "\n").as_bytes()),
            Sink::Syslog { facility, level } => return Syslog::open(c"corosync", facility).write(level as u8, &line),
        };
    }
}

/// The log's configuration and its open targets.
pub(crate) struct Logger {
    logging: Logging,
    files: HashMap<String, Arc<File>>,
    host: String,
    /// One for each kind of [`Sink`], in that order. Empty until [`Logger::start_threads`].
    threads: Vec<Spool<(Sink, String, Unwritten)>>,
}

impl Logger {
    /// Returns a log that accepts only emergencies until it is configured.
    pub(crate) fn new() -> Logger {
        let host = sys_os::node_name().unwrap_or_default();
        Logger { logging: Logging::new(), files: HashMap::new(), host, threads: Vec::new() }
    }

    /// Leaves all further writes to threads. The process must not fork afterwards.
    pub(crate) fn start_threads(&mut self) -> io::Result<()> {
        let start =
            |_| Spool::start(WAITING_MAX, |(sink, line, _unwritten): (Sink, String, Unwritten)| sink.write(line));
        self.threads = (0..3).map(start).collect::<io::Result<_>>()?;
        Ok(())
    }

    /// Applies `logging.*`, opens its files and logs warnings. After an error, the old configuration stays.
    pub(crate) fn configure(&mut self, map: &Map) -> Result<(), core_corosync_config::Error> {
        let mut logging = self.logging.clone();
        let warnings = logging.configure(map).map_err(|error| {
            let reason = error.to_string();
            core_corosync_config::Error::at_key(error.key, reason)
        })?;
        let mut opened = HashMap::new();
        for name in logging.files().filter(|&name| !self.files.contains_key(name)) {
            let file = open_log_file(name).map_err(|error| {
                let cause = error_with_errno(&error);
                let reason = format!("parse error in config: Can't open logfile '{name}' for reason: {cause}.");
                let mut keys = map.iter("logging.").map(|(key, _)| key);
                let key = keys.find(|key| key.ends_with(".logfile") && map.text(key) == Some(name));
                core_corosync_config::Error::at_key(key.unwrap_or("logging.logfile"), reason)
            })?;
            opened.insert(name.to_owned(), file);
        }
        self.files.retain(|known, _| logging.files().any(|name| name == known));
        self.files.extend(opened);
        self.logging = logging;
        blackbox::set_enabled(self.logging.blackbox());
        for warning in warnings {
            self.log("MAIN", Level::Warning, format_args!("{warning}"));
        }
        Ok(())
    }

    /// Opens the log files again, after log rotation. On errors, logs them and keeps the old files. Returns the last
    /// error.
    pub(crate) fn reopen(&mut self) -> Result<(), CsError> {
        let mut result = Ok(());
        for name in self.logging.clone().files() {
            match open_log_file(name) {
                Ok(new) => {
                    self.files.insert(name.to_owned(), new);
                }
                Err(error) => {
                    let cause = error_with_errno(&error);
                    self.log("QB", Level::Warning, format_args!("Unable to reopen log file {name}: {cause}"));
                    result = Err(CsError::from_errno(error.raw_os_error().unwrap_or(0)));
                }
            }
        }
        result
    }

    /// Stores the newest lines of every level in a file that `qb-blackbox` can print.
    pub(crate) fn store_flight_data(&mut self) {
        match blackbox::store() {
            Ok(()) => {}
            Err(NotStored::File(error)) => {
                let cause = error_with_errno(&error);
                self.log("MAIN", Level::Error, format_args!("Can't store blackbox file: {cause}"));
            }
            Err(NotStored::Link { to, link }) => {
                let line = format_args!("Can't create symlink to '{to}' for corosync blackbox file '{link}'");
                self.log("MAIN", Level::Error, line);
            }
        }
    }

    /// Records a line in the flight data and writes it to the targets that are configured for its subsystem and level.
    pub(crate) fn log(&mut self, subsystem: &str, level: Level, text: fmt::Arguments<'_>) {
        blackbox::record(subsystem, level, text);
        let route = self.logging.route(subsystem, level);
        if route.is_empty() {
            return;
        }
        let now = sys_os::log_time();
        let at = Stamp {
            month: now.month,
            day: now.day,
            hour: now.hour,
            minute: now.minute,
            second: now.second,
            millis: now.millis,
        };
        let (pid, host, source) = (std::process::id(), &*self.host, ("", 0, ""));
        let record = Record { subsystem, level, text, at, pid, host, source };
        let facility = self.logging.facility().0;
        let sinks = [
            (Target::Stderr, route.stderr.then_some(Sink::Stderr)),
            (Target::File, route.file.and_then(|name| self.files.get(name)).cloned().map(Sink::File)),
            (Target::Syslog, route.syslog.map(|level| Sink::Syslog { facility, level })),
        ];
        for (index, (target, sink)) in sinks.into_iter().enumerate() {
            let Some(sink) = sink else { continue };
            let mut line = String::new();
            self.logging.line(target, &record, &mut line);
            match self.threads.get(index) {
                Some(thread) => thread.send_line(line, |line| (sink, line, Unwritten::new())),
                None => sink.write(line),
            }
        }
    }
}

/// Opens a file for appending. Creates it if it is missing, with the permissions that the umask leaves.
fn open_log_file(name: &str) -> io::Result<Arc<File>> {
    OpenOptions::new().append(true).create(true).open(name).map(Arc::new)
}
