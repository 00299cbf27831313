//! Writes to Heartbeat's log: its facility of syslog, and the files that it names in the environment.

use core_types::Level;
use std::{fs::File, io::Write, time::UNIX_EPOCH};
use sys_os::{Syslog, variable};

/// The destinations of log lines.
pub(crate) struct Log {
    verbosity: u8,
    syslog: Option<Syslog>,
}

impl Log {
    pub(crate) fn new(verbosity: u8) -> Log {
        let inherited = variable("HA_debug").and_then(|level| level.parse().ok()).unwrap_or(0);
        Log { verbosity: verbosity.max(inherited), syslog: Some(Syslog::open(c"ccm", nix::libc::LOG_DAEMON)) }
    }

    /// Selects the facility of syslog. One that is not positive stands for `logfacility none`.
    pub(crate) fn set_facility(&mut self, facility: i32) {
        // The process has only one connection, so the old one must be closed first.
        drop(self.syslog.take());
        self.syslog = (facility > 0).then(|| Syslog::open(c"ccm", facility));
    }

    pub(crate) fn change_verbosity(&mut self, step: i8) {
        self.verbosity = self.verbosity.saturating_add_signed(step);
    }

    /// Logs a line. Files are opened each time, so that they can be rotated.
    pub(crate) fn write(&self, level: Level, text: &str) {
        let label = match level {
            Level::Debug if self.verbosity == 0 => return,
            Level::Debug => "debug",
            Level::Info => "info",
            Level::Warning => "WARN",
            _ => "ERROR",
        };
        let text = format!("{label}: {}", text.replace(char::is_control, " "));
        if let Some(syslog) = &self.syslog {
            syslog.write(level as u8, &text);
        }
        let time = sys_os::format_time("%b %d %T", UNIX_EPOCH.elapsed().unwrap_or_default().as_secs());
        let line =
            format!("{time} {} ccm: [{}]: {text}\n", sys_os::node_name().unwrap_or_default(), std::process::id());
        for path in variable("HA_logfile").filter(|_| level != Level::Debug).into_iter().chain(variable("HA_debugfile"))
        {
            // Heartbeat's files often allow only root to write.
            let _ignored = File::options().append(true).open(path).and_then(|mut file| file.write_all(line.as_bytes()));
        }
        if self.verbosity > 0 || level == Level::Error {
            sys_os::print_error(line);
        }
    }
}
