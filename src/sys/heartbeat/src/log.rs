//! Writes lines to syslog and to the files that Heartbeat's daemons and scripts share.

use core_types::Level;
use std::{ffi::CStr, fs::File, io::Write, path::PathBuf, time::UNIX_EPOCH};
use sys_os::Syslog;

/// The destinations of a daemon's log lines.
#[derive(Debug)]
pub struct Log {
    daemon: &'static CStr,
    syslog: Option<Syslog>,
    logfile: Option<PathBuf>,
    debugfile: Option<PathBuf>,
}

impl Log {
    /// Returns a log without syslog. `debugfile` gets all lines, and `logfile` all but those for debugging.
    #[must_use]
    pub fn new(daemon: &'static CStr, logfile: Option<PathBuf>, debugfile: Option<PathBuf>) -> Log {
        Log { daemon, syslog: None, logfile, debugfile }
    }

    /// Selects the facility of syslog, or turns syslog off.
    pub fn set_facility(&mut self, facility: Option<i32>) {
        // The process has only one connection, so the old one must be closed first.
        drop(self.syslog.take());
        self.syslog = facility.map(|facility| Syslog::open(self.daemon, facility));
    }

    /// Logs a text as one line, and returns that line. Files are opened each time, so that they can be rotated.
    pub fn write(&self, level: Level, text: &str) -> String {
        let label = match level {
            Level::Debug | Level::Trace => "debug",
            Level::Info => "info",
            Level::Notice => "notice",
            Level::Warning => "WARN",
            Level::Error => "ERROR",
            Level::Critical | Level::Alert | Level::Emergency => "CRIT",
        };
        let text = format!("{label}: {}", text.replace(char::is_control, " "));
        if let Some(syslog) = &self.syslog {
            syslog.write(level as u8, &text);
        }
        let time = sys_os::format_time("%b %d %T", UNIX_EPOCH.elapsed().unwrap_or_default().as_secs());
        let (node, daemon) = (sys_os::node_name().unwrap_or_default(), self.daemon.to_string_lossy());
        let line = format!("{time} {node} {daemon}: [{}]: {text}\n", std::process::id());
        for path in self.logfile.iter().filter(|_| level < Level::Debug).chain(&self.debugfile) {
            let file = File::options().append(true).create(true).open(path);
            let _ignored = file.and_then(|mut file| file.write_all(line.as_bytes())); // there is nowhere to report it
        }
        line
    }
}
