//! Settings from `/etc/default/pacemaker`: variables named `PCMK_*`, or `HA_*` in old files (`pcmk__env_option()`).

use crate::reset::PanicAction;
use core_log::{Facility, Trace};
use core_types::{Level, paths};
use pacemaker_client::settings::{applies_to, option, parse_level};
use std::path::PathBuf;
use sys_qb::TransportType;

/// A daemon's settings.
#[derive(Clone, Debug)]
pub struct Environment {
    /// The log file, or `None` for no file.
    pub log_file: Option<PathBuf>,
    /// The file's mode.
    pub log_mode: Option<u32>,
    /// The syslog facility, or `None` for no syslog.
    pub facility: Option<Facility>,
    /// The least severe level that goes to syslog.
    pub priority: Level,
    /// Whether the log goes to standard error, too.
    pub stderr: bool,
    /// Whether lines of level debug are logged.
    pub debug: bool,
    /// Filters for lines that are logged regardless of their level.
    pub trace: Trace,
    /// Whether the blackbox is enabled at the start.
    pub blackbox: bool,
    /// The transport for clients' messages.
    pub transport: TransportType,
    /// Size of IPC buffers, in bytes.
    pub buffer: u32,
    /// Warnings about options with unsupported values.
    pub unknown: Vec<String>,
}

/// The variable that pacemakerd sets for a daemon that it starts during its shutdown.
pub const STOPPING_VARIABLE: &str = "SYSTOLE_STOPPING";

/// Returns whether pacemakerd has started this daemon after the end of another one.
#[must_use]
pub fn is_respawned() -> bool {
    std::env::var("PCMK_respawned").is_ok_and(|text| text == "true")
}

impl Environment {
    /// Reads the process's environment. Some options apply only to daemons that they name.
    #[must_use]
    pub fn read(daemon: &str) -> Environment {
        let mut environment = Environment::from_options(daemon, &option);
        let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
        environment.unknown.extend(names.filter_map(|name| misspelt_variable(&name)));
        environment
    }

    /// Builds a daemon's settings, with defaults for unset options. `variable` returns an option's value by its name
    /// without a prefix.
    #[must_use]
    pub fn from_options(daemon: &str, variable: &dyn Fn(&str) -> Option<String>) -> Environment {
        let mut unknown = ignored_settings(variable);
        let is_none = |text: &String| text.eq_ignore_ascii_case("none");
        let enabled = |name| variable(name).is_some_and(|text| applies_to(&text, daemon));
        let log_file = variable("logfile").unwrap_or_else(|| paths::LOG.to_owned());
        let facility = variable("logfacility").unwrap_or_else(|| "daemon".to_owned());
        let transport = match variable("ipc_type").as_deref() {
            Some("socket") => TransportType::Socket,
            Some(queue @ ("posix" | "sysv")) => {
                unknown.push(format!("PCMK_ipc_type={queue}: message queues are not supported, using shared memory"));
                TransportType::Shm
            }
            _ => TransportType::Shm,
        };
        Environment {
            log_file: Some(log_file).filter(|name| !is_none(name) && name != "/dev/null").map(PathBuf::from),
            log_mode: variable("logfile_mode").and_then(|text| u32::from_str_radix(&text, 8).ok()),
            facility: if is_none(&facility) { None } else { Facility::named(&facility).or(Some(Facility::DAEMON)) },
            priority: variable("logpriority").map_or(Level::Notice, |text| parse_level(&text)),
            stderr: enabled("stderr"),
            debug: enabled("debug"),
            trace: Trace::new(variable),
            blackbox: enabled("blackbox"),
            transport,
            buffer: core_ipc::buffer_size(variable("ipc_buffer").as_deref()),
            unknown,
        }
    }
}

/// Returns a warning if the name of a variable resembles the only one of Systole's own that administrators set.
fn misspelt_variable(name: &str) -> Option<String> {
    let own = core_spelling::intended(name, &[crate::RELEASE_VARIABLE])?;
    Some(format!("Ignoring the variable {name}: did you mean {own}?"))
}

/// Returns a warning for each setting that has no effect.
fn ignored_settings(variable: &dyn Fn(&str) -> Option<String>) -> Vec<String> {
    let mut warnings = Vec::new();
    // upstream only says this when the host is about to reboot
    if let Some(text) = variable("panic_action").filter(|text| PanicAction::parse(text).is_none()) {
        warnings.push(format!(
            "Ignoring PCMK_panic_action={text}: use reboot, off or crash, with or without the prefix sync-"
        ));
    }
    if let Some(bits) = variable("dh_max_bits").filter(|bits| !matches!(bits.trim(), "" | "0")) {
        warnings.push(format!(
            "Ignoring PCMK_dh_max_bits={bits}: Systole uses the primes of RFC 7919, which have at least 2048 bits"
        ));
    }
    warnings
}

/// Returns the variables that a daemon sets for its agents, so that they log where it does: its name, and the defaults of
/// log settings that are not set. `variable` returns an option's value by its name without a prefix.
#[must_use]
pub fn log_variables(daemon: &str, variable: &dyn Fn(&str) -> Option<String>) -> Vec<(String, Option<String>)> {
    let mut variables = vec![("PCMK_service".to_owned(), Some(daemon.to_owned()))];
    for (name, default) in [("logfacility", "daemon"), ("logfile", paths::LOG)] {
        let value = variable(name).unwrap_or_else(|| {
            variables.extend(["PCMK_", "HA_"].map(|prefix| (format!("{prefix}{name}"), Some(default.to_owned()))));
            default.to_owned()
        });
        // the shell functions of agents read names in upper case
        if !value.eq_ignore_ascii_case("none") && (name, value.as_str()) != ("logfacility", "/dev/null") {
            variables.push((format!("HA_{}", name.to_ascii_uppercase()), Some(value)));
        }
    }
    variables
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(settings: &[(&str, &str)]) -> Environment {
        let find = |name: &str| settings.iter().find(|row| row.0 == name).map(|row| row.1.to_owned());
        Environment::from_options("pacemaker-based", &find)
    }

    #[test]
    fn daemons_log_to_the_common_file_and_to_syslog() {
        let plain = with(&[]);
        assert_eq!(plain.log_file, Some(paths::LOG.into()));
        assert_eq!(plain.facility, Some(Facility::DAEMON));
        assert_eq!(plain.priority, Level::Notice);
        assert!(!plain.stderr);
        assert!(!plain.debug);
        let none = with(&[("logfile", "None"), ("logfacility", "none"), ("logpriority", "debug")]);
        assert_eq!(none.log_file, None);
        assert_eq!(none.facility, None);
        assert_eq!(none.priority, Level::Debug);
    }

    #[test]
    fn agents_log_where_their_daemon_does() {
        let names = |value: Option<&str>| -> Vec<String> {
            log_variables("d", &|_| value.map(str::to_owned)).into_iter().map(|(name, _)| name).collect()
        };
        let defaults = "PCMK_service PCMK_logfacility HA_logfacility HA_LOGFACILITY PCMK_logfile HA_logfile HA_LOGFILE";
        assert_eq!(names(None).join(" "), defaults);
        assert_eq!(names(Some("x")), ["PCMK_service", "HA_LOGFACILITY", "HA_LOGFILE"]);
        assert_eq!(names(Some("none")), ["PCMK_service"]);
        assert_eq!(with(&[("logfile_mode", "0640")]).log_mode, Some(0o640));
        assert!(with(&[("stderr", "yes")]).stderr);
    }

    #[test]
    fn debug_applies_to_the_named_daemons() {
        assert!(with(&[("debug", "yes")]).debug);
        assert!(with(&[("debug", "pacemaker-execd,pacemaker-based")]).debug);
        assert!(!with(&[("debug", "pacemaker-execd")]).debug);
    }

    #[test]
    fn modes_are_octal_and_buffers_are_in_bytes() {
        let set = with(&[("logfile_mode", "0640"), ("ipc_buffer", "1000000"), ("stderr", "yes"), ("blackbox", "yes")]);
        assert_eq!((set.log_mode, set.buffer), (Some(0o640), 1_000_000));
        assert!(set.stderr && set.blackbox);
    }

    #[test]
    fn the_transport_is_shared_memory_or_sockets() {
        assert_eq!(with(&[("ipc_type", "socket")]).transport, TransportType::Socket);
        let queue = with(&[("ipc_type", "sysv")]);
        assert_eq!(queue.transport, TransportType::Shm);
        assert_eq!(queue.unknown.len(), 1);
    }

    #[test]
    fn a_misspelt_name_of_the_release_s_variable_causes_a_warning() {
        let names = ["SYSTOLE_PACEMAKER_RELASE", "SYSTOLE_PACEMAKER_RELEASE", STOPPING_VARIABLE];
        assert_eq!(names.map(|name| misspelt_variable(name).is_some()), [true, false, false]);
    }

    #[test]
    fn settings_without_effect_cause_warnings() {
        assert_eq!(with(&[("panic_action", "sync-off"), ("dh_max_bits", "0")]).unknown, [""; 0]);
        for (name, value) in [("panic_action", "halt"), ("dh_max_bits", "1024")] {
            let warning = with(&[(name, value)]).unknown.concat();
            assert!(warning.starts_with(&format!("Ignoring PCMK_{name}={value}: ")), "{warning}");
        }
    }
}
