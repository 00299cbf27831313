//! Writes log lines to the targets that `logging.*` configures.

use crate::blackbox::{self, NotStored};
use crate::configuration::error_with_errno;
use core_icmap::Map;
use core_log::{Logging, Record, Stamp, Target};
use core_types::{CsError, Level};
use std::collections::HashMap;
use std::fmt;
use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use sys_os::Syslog;

/// The log's configuration and its open targets.
pub(crate) struct Logger {
    logging: Logging,
    files: HashMap<String, File>,
    syslog: Syslog,
    host: String,
    line: String,
}

impl Logger {
    /// Returns a log that accepts only emergencies until it is configured.
    pub(crate) fn new() -> Logger {
        let logging = Logging::new();
        let syslog = Syslog::open(c"corosync", logging.facility().0);
        let host = sys_os::node_name().unwrap_or_default();
        Logger { logging, files: HashMap::new(), syslog, host, line: String::new() }
    }

    /// Applies `logging.*`, opens its files and logs warnings. After an error, the old configuration stays.
    pub(crate) fn configure(&mut self, map: &Map) -> Result<(), core_config::Error> {
        let mut logging = self.logging.clone();
        let warnings = logging.configure(map).map_err(|error| {
            let reason = error.to_string();
            core_config::Error::at_key(error.key, reason)
        })?;
        let mut opened = HashMap::new();
        for name in logging.files().filter(|&name| !self.files.contains_key(name)) {
            let file = open_log_file(name).map_err(|error| {
                let cause = error_with_errno(&error);
                let reason = format!("parse error in config: Can't open logfile '{name}' for reason: {cause}.");
                let mut keys = map.iter("logging.").map(|(key, _)| key);
                let key = keys.find(|key| key.ends_with(".logfile") && map.text(key) == Some(name));
                core_config::Error::at_key(key.unwrap_or("logging.logfile"), reason)
            })?;
            opened.insert(name.to_owned(), file);
        }
        self.files.retain(|known, _| logging.files().any(|name| name == known));
        self.files.extend(opened);
        self.syslog = Syslog::open(c"corosync", logging.facility().0);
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
    /// Ignores write errors.
    pub(crate) fn log(&mut self, subsystem: &str, level: Level, text: fmt::Arguments<'_>) {
        blackbox::record(subsystem, level, text);
        let route = self.logging.route(subsystem, level);
        if route.is_empty() {
            return;
        }
        let now = sys_os::local_time();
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
        let line = &mut self.line;
        if route.stderr {
            self.logging.line(Target::Stderr, &record, line);
            line.push('\n');
            let _ignored = std::io::stderr().write_all(line.as_bytes()); // standard error may be closed
        }
        if let Some(file) = route.file.and_then(|name| self.files.get_mut(name)) {
            self.logging.line(Target::File, &record, line);
            line.push('\n');
            let _ignored = file.write_all(line.as_bytes()); // the disk may be full
        }
        if let Some(level) = route.syslog {
            self.logging.line(Target::Syslog, &record, line);
            self.syslog.write(level as u8, line);
        }
    }
}

/// Opens a file for appending. Creates it with mode 0600 if it is missing.
fn open_log_file(name: &str) -> io::Result<File> {
    OpenOptions::new().append(true).create(true).mode(0o600).open(name)
}
