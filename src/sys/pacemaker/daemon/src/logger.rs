//! Log lines as pacemaker's daemons write them: the function's name in the reference, level and text.

use crate::{Environment, blackbox};
use core_log::{Trace, level_name};
use core_types::{Level, LogLine, text::escape_c1};
use pacemaker_client::settings::{LOG_MODE, share_log_file};
use std::cell::{Cell, LazyCell};
use std::ffi::CStr;
use std::fs::{File, OpenOptions};
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use sys_os::Syslog;

/// The daemon's log.
pub struct Logger {
    daemon: &'static str,
    files: Vec<File>,
    syslog: Option<(Syslog, Level)>,
    stderr: bool,
    level: Level,
    trace: Trace,
    /// The last time that an error stored the blackbox.
    stored: Cell<Option<Instant>>,
    host: String,
    process: u32,
}

/// Minimum time between errors that store the blackbox.
const STORE_INTERVAL: Duration = Duration::from_secs(1);

/// The functions whose lines quote the output of agents.
const AGENT_OUTPUT: [&str; 2] = ["log_op_output", "log_action"];

impl Logger {
    /// Opens the log, with additional files from the command line. Errors are logged to the other targets.
    pub fn open(daemon: &'static CStr, environment: &Environment, more: &[PathBuf], verbose: u8) -> Logger {
        let (mut files, mut failures) = (Vec::new(), Vec::new());
        for path in environment.log_file.iter().chain(more) {
            match open_log_file(path, environment.log_mode) {
                Ok(file) => files.push(file),
                Err(error) => failures.push(format!("Logging to '{}' is disabled: {error}", path.display())),
            }
        }
        // the first `-V` requests standard error, but the environment has the last word on that
        let level = match (environment.debug, verbose) {
            (false, 0 | 1) => Level::Info,
            (false, 2) | (true, 0 | 1) => Level::Debug,
            _ => Level::Trace,
        };
        let syslog = environment.facility.map(|facility| (Syslog::open(daemon, facility.0), environment.priority));
        let host = sys_os::node_name().unwrap_or_default();
        let daemon = daemon.to_str().unwrap_or_default();
        let process = std::process::id();
        let (stderr, trace, stored) = (environment.stderr, environment.trace.clone(), Cell::default());
        let logger = Logger { daemon, files, syslog, stderr, level, trace, stored, host, process };
        if environment.blackbox {
            logger.enable_blackbox();
        }
        for line in failures.iter().chain(&environment.unknown) {
            logger.log(Level::Warning, "crm_log_init", line);
        }
        logger
    }

    /// Logs a line to the targets whose level allows it. `function` is the name of the reference's function.
    pub fn log(&self, level: Level, function: &str, text: &str) {
        self.write(std::iter::once((level, function, text)));
    }

    /// Logs that another daemon has closed the connection to its socket.
    pub fn log_closed(&self, socket: &str) {
        self.log(Level::Error, "mainloop_gio_callback", &format!("Connection to {socket} closed"));
    }

    /// Logs several lines at once.
    pub fn log_all(&self, lines: &[LogLine]) {
        self.write(lines.iter().map(|line| (line.level, line.function, line.text.as_str())));
    }

    /// Returns whether a line may be logged anywhere. For callers whose lines take long to build.
    #[must_use]
    pub fn is_logged(&self, level: Level, function: &str) -> bool {
        level <= self.level || blackbox::is_enabled() || self.trace.may_be_traced(self.daemon, function)
    }

    /// Starts recording the newest lines of every level.
    pub(crate) fn enable_blackbox(&self) {
        if !blackbox::is_enabled() {
            let path = blackbox::enable(self.daemon).display();
            self.log(Level::Notice, "crm_control_blackbox", &format!("Initiated blackbox recorder: {path}"));
        }
    }

    /// Stores the blackbox, and logs the reason and the file's path.
    pub(crate) fn store_blackbox(&self, reason: &str) {
        const FUNCTION: &str = "crm_write_blackbox";
        match blackbox::store() {
            Ok(path) => {
                let text = format!("{reason}, please see {} for contents", path.display());
                self.log(Level::Notice, FUNCTION, &text);
            }
            Err(error) => self.log(Level::Warning, FUNCTION, &format!("Can't store the blackbox: {error}")),
        }
    }

    /// Writes lines (level, function, text) to syslog, the blackbox, standard error and the files, as their levels
    /// allow. An error or a traced function stores an enabled blackbox, at most once per [`STORE_INTERVAL`].
    fn write<'a>(&self, lines: impl Iterator<Item = (Level, &'a str, &'a str)>) {
        let (mut output, mut stamped) = (String::new(), String::new());
        let stamp = LazyCell::new(|| self.line_prefix());
        let mut problem = None;
        for (level, function, text) in lines {
            let text = &*escape_c1(text);
            if let Some((syslog, priority)) = &self.syslog
                && level <= *priority
            {
                let line = format!(" {}: {}", level_name(level), remove_details(function, text));
                // syslog has no level below debug
                syslog.write((level as u8).min(Level::Debug as u8), &line);
            }
            if blackbox::is_enabled() {
                blackbox::record(function, level, text);
                if level <= Level::Error || self.trace.stores_blackbox(function) {
                    problem = Some(function);
                }
            }
            if level > self.level && !self.trace.is_traced(self.daemon, function, text) {
                continue;
            }
            let line = ["(", function, ") \t", level_name(level), ": ", text, "\n"];
            if self.stderr {
                output.extend(line);
            }
            if !self.files.is_empty() {
                stamped += &stamp;
                stamped.extend(line);
            }
        }
        if !output.is_empty() {
            let _ignored = std::io::stderr().write_all(output.as_bytes()); // closed pipe
        }
        for mut file in self.files.iter().filter(|_| !stamped.is_empty()) {
            let _ignored = file.write_all(stamped.as_bytes()); // full disk
        }
        if let Some(function) = problem
            && self.stored.get().is_none_or(|last| last.elapsed() >= STORE_INTERVAL)
        {
            self.stored.set(Some(Instant::now()));
            self.store_blackbox(&format!("Problem detected at {function}"));
        }
    }

    /// Returns the beginning of a line in a file: time, host, daemon and process id.
    fn line_prefix(&self) -> String {
        let now = sys_os::log_time();
        format!(
            "{} {:02} {:02}:{:02}:{:02}.{:03} {} {:<20}[{}] ",
            now.month_name(),
            now.day,
            now.hour,
            now.minute,
            now.second,
            now.millis,
            self.host,
            self.daemon,
            self.process
        )
    }
}

/// Returns a line's text for syslog, without the details after its last vertical bar. An agent's output stays whole.
fn remove_details<'a>(function: &str, text: &'a str) -> &'a str {
    if AGENT_OUTPUT.contains(&function) { text } else { text.rsplit_once(" | ").map_or(text, |(summary, _)| summary) }
}

/// Opens or creates a log file for appending. Tries to set its `mode`, and to share it with the cluster's group.
fn open_log_file(path: &Path, mode: Option<u32>) -> std::io::Result<File> {
    let file = OpenOptions::new().append(true).create(true).mode(LOG_MODE).open(path)?;
    share_log_file(&file, mode.unwrap_or(LOG_MODE));
    Ok(file)
}

#[cfg(test)]
mod tests {
    use super::remove_details;

    #[test]
    fn syslog_gets_no_details_but_all_output_of_agents() {
        assert_eq!(remove_details("log_executor_event", "error (a | b) | rc=1"), "error (a | b)");
        assert_eq!(remove_details("log_op_output", "error output [ a | b ]"), "error output [ a | b ]");
    }
}
