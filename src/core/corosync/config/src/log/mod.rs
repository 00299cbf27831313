//! Reads `logging.*`, decides where log lines go and formats them.
//!
//! Counterparts (3.1.7): `logsys.c`, `logconfig.c` and libqb's `log_format.c`. The caller writes each [`Logging::line`] to the
//! destinations of [`Logging::route`].

mod format;

pub use format::{Record, Stamp, Target};

use crate::map::Map;
use core_log::{Facility, level};
use core_types::Level;
use format::{Format, Timestamp};
use std::fmt;

/// Maximum number of subsystems with their own settings (`LOGSYS_MAX_SUBSYS_COUNT`).
const SUBSYSTEMS_MAX: usize = 32;
/// Maximum size of a subsystem's name in bytes, with its NUL (`LOGSYS_MAX_SUBSYS_NAMELEN`).
const NAME_SIZE: usize = 64;

/// The prefixes of keys that affect logging. After a change, the caller must call [`Logging::configure`], unless
/// `config.reload_in_progress` is 1.
pub const CHANGED_BY: [&str; 2] = ["logging.", "config.reload_in_progress"];

/// An error in `logging.*`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The reference's message.
    pub reason: String,
    /// The key with the invalid value.
    pub key: String,
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "parse error in config: {}.", self.reason)
    }
}

impl std::error::Error for Error {}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Debugging {
    Off,
    On,
    Trace,
}

/// A subsystem's settings, or the defaults.
#[derive(Clone, Debug)]
struct Settings {
    to_file: bool,
    file: Option<String>,
    syslog: Level,
    logfile: Level,
    debug: Debugging,
}

impl Settings {
    /// Returns the effective level. `debug` overrides the configured one.
    fn level(&self, configured: Level) -> Level {
        match self.debug {
            Debugging::Off => configured,
            Debugging::On => Level::Debug,
            Debugging::Trace => Level::Trace,
        }
    }
}

/// The destinations of a line.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Route<'a> {
    /// Whether the line goes to standard error.
    pub stderr: bool,
    /// The level for syslog, at most debug. `None` if the line does not go to syslog.
    pub syslog: Option<Level>,
    /// The log file. `None` if the line does not go to a file.
    pub file: Option<&'a str>,
}

impl Route<'_> {
    /// Returns whether there are no destinations.
    pub fn is_empty(&self) -> bool {
        *self == Route::default()
    }
}

/// The configuration of logging.
#[derive(Clone, Debug)]
pub struct Logging {
    format: Format,
    blackbox: bool,
    to_stderr: bool,
    to_syslog: bool,
    facility: Facility,
    main: Settings,
    subsystems: Vec<(String, Settings)>,
}

impl Default for Logging {
    fn default() -> Self {
        Self::new()
    }
}

impl Logging {
    /// Returns the settings until the configuration is read: only emergencies are logged, to standard error and syslog.
    pub fn new() -> Logging {
        let level = Level::Emergency;
        Logging {
            format: Format { timestamp: Timestamp::Off, fileline: false, function: false },
            blackbox: false,
            to_stderr: true,
            to_syslog: true,
            facility: Facility::DAEMON,
            main: Settings { to_file: false, file: None, syslog: level, logfile: level, debug: Debugging::Off },
            subsystems: Vec::new(),
        }
    }

    /// Reads `logging.*`. Returns warnings about obsolete keys, which subsystem MAIN must log. After an error, the old
    /// settings stay.
    pub fn configure(&mut self, map: &Map) -> Result<Vec<String>, Error> {
        let mut new = self.clone();
        let mut warnings = Vec::new();
        new.format = read_format(map)?;
        new.blackbox = read_on_off(map, "blackbox")?.unwrap_or(true);
        new.read_main(map, &mut warnings)?;
        new.subsystems.clear();
        for name in subsystem_names(map) {
            let settings = new.read_subsystem(map, &name, &mut warnings)?;
            if new.subsystems.len() >= SUBSYSTEMS_MAX {
                let reason = "unable to create new logging subsystem".into();
                return Err(Error { reason, key: format!("logging.logger_subsys.{name}.subsys") });
            }
            new.subsystems.push((name, settings));
        }
        *self = new;
        Ok(warnings)
    }

    /// Returns the facility for `openlog(3)`. The ident is `corosync`, with the process id.
    pub fn facility(&self) -> Facility {
        self.facility
    }

    /// Returns whether lines are recorded in a blackbox.
    pub fn blackbox(&self) -> bool {
        self.blackbox
    }

    /// Returns all files that may receive lines. The caller must open them first.
    pub fn files(&self) -> impl Iterator<Item = &str> {
        let all = std::iter::once(&self.main).chain(self.subsystems.iter().map(|(_, settings)| settings));
        let mut files: Vec<&str> =
            all.filter(|settings| self.writes_file(settings)).filter_map(|s| s.file.as_deref()).collect();
        files.sort_unstable();
        files.dedup();
        files.into_iter()
    }

    /// Returns the destinations of a subsystem's line with this level.
    pub fn route(&self, subsystem: &str, level: Level) -> Route<'_> {
        let found = self.subsystems.iter().find(|(name, _)| name == subsystem);
        let settings = found.map_or(&self.main, |(_, settings)| settings);
        let logged = level <= settings.level(settings.logfile);
        let syslogged = self.to_syslog && level <= settings.level(settings.syslog);
        Route {
            stderr: self.to_stderr && logged,
            syslog: Some(syslog_level(level)).filter(|&at| syslogged && at <= Level::Debug),
            file: settings.file.as_deref().filter(|_| logged && self.writes_file(settings)),
        }
    }

    /// Formats a line for a destination, without a newline at the end. Replaces the contents of `out`.
    pub fn line(&self, target: Target, record: &Record<'_>, out: &mut String) {
        format::write(self.format, target, record, out);
    }

    /// Returns whether a subsystem writes to its file. If this is the main file, only the main setting counts.
    fn writes_file(&self, settings: &Settings) -> bool {
        let shared = settings.file == self.main.file;
        if shared { self.main.to_file } else { settings.to_file }
    }

    /// Reads the keys directly below `logging`. If `logfile` is missing, the earlier file name stays.
    fn read_main(&mut self, map: &Map, warnings: &mut Vec<String>) -> Result<(), Error> {
        const PATH: &str = "logging";
        self.to_stderr = read_switch(map, PATH, "to_stderr")?.unwrap_or(true);
        self.to_syslog = read_switch(map, PATH, "to_syslog")?.unwrap_or(true);
        self.facility = read_facility(map, PATH)?;
        self.main.syslog = read_syslog_priority(map, PATH, warnings)?.unwrap_or(Level::Info);
        let file = map.text("logging.logfile").map(str::to_owned);
        self.main.file = file.or_else(|| self.main.file.take());
        self.main.to_file = read_to_logfile(map, PATH, warnings)?.unwrap_or(false);
        self.main.logfile = read_level(map, PATH, "logfile_priority", "logfile priority")?.unwrap_or(Level::Info);
        self.main.debug = read_debug(map, PATH)?;
        Ok(())
    }

    /// Returns a subsystem's settings. Missing ones are the main settings, except that `debug` is off. Also replaces
    /// the syslog facility of all subsystems, with `daemon` if this one sets none.
    fn read_subsystem(&mut self, map: &Map, name: &str, warnings: &mut Vec<String>) -> Result<Settings, Error> {
        let path = format!("logging.logger_subsys.{name}");
        if name.len() >= NAME_SIZE {
            let reason = "unable to create new logging subsystem".into();
            return Err(Error { reason, key: format!("{path}.subsys") });
        }
        let mut settings = self.main.clone();
        // Subsystems cannot switch standard error and syslog separately.
        read_switch(map, &path, "to_stderr")?;
        read_switch(map, &path, "to_syslog")?;
        self.facility = read_facility(map, &path)?;
        settings.syslog = read_syslog_priority(map, &path, warnings)?.unwrap_or(settings.syslog);
        if let Some(file) = map.text(&format!("{path}.logfile")) {
            settings.file = Some(file.to_owned());
        }
        settings.to_file = read_to_logfile(map, &path, warnings)?.unwrap_or(settings.to_file);
        settings.logfile = read_level(map, &path, "logfile_priority", "logfile priority")?.unwrap_or(settings.logfile);
        settings.debug = read_debug(map, &path)?;
        Ok(settings)
    }
}

/// Returns the level for syslog. By default, syslog drops debug messages, so libqb raises the levels below info by one.
fn syslog_level(level: Level) -> Level {
    match level {
        Level::Debug => Level::Info,
        Level::Trace => Level::Debug,
        level => level,
    }
}

/// Returns the names of the subsystems that have a key `logging.logger_subsys.NAME.subsys`.
fn subsystem_names(map: &Map) -> Vec<String> {
    const PREFIX: &str = "logging.logger_subsys.";
    let keys = map.iter(PREFIX).filter_map(|(key, _)| key[PREFIX.len()..].split_once('.'));
    keys.filter(|(_, item)| *item == "subsys").map(|(name, _)| name.to_owned()).collect()
}

/// Returns an error with `key` and `reason` unless the value is one of `allowed`.
fn check_value(value: &str, allowed: &[&str], key: &str, reason: &str) -> Result<(), Error> {
    if allowed.contains(&value) { Ok(()) } else { Err(Error { reason: reason.into(), key: key.into() }) }
}

/// Reads `fileline`, `function_name` and `timestamp`. By default, lines only have a time with milliseconds.
fn read_format(map: &Map) -> Result<Format, Error> {
    let on = |name: &str| read_on_off(map, name).map(|on| on.unwrap_or(false));
    let (fileline, function) = (on("fileline")?, on("function_name")?);
    let timestamp = match map.text("logging.timestamp") {
        None | Some("hires") => Timestamp::Millis,
        Some("on") => Timestamp::Seconds,
        Some("off") => Timestamp::Off,
        Some(_) => {
            return Err(Error { reason: "unknown value for timestamp".into(), key: "logging.timestamp".into() });
        }
    };
    Ok(Format { timestamp, fileline, function })
}

/// Reads `logging.NAME`, which must be `on` or `off`. Returns `None` if it is not set.
fn read_on_off(map: &Map, name: &str) -> Result<Option<bool>, Error> {
    let key = format!("logging.{name}");
    let Some(value) = map.text(&key) else { return Ok(None) };
    check_value(value, &["on", "off"], &key, &format!("unknown value for {name}"))?;
    Ok(Some(value == "on"))
}

/// Reads `PATH.NAME`, which must be `yes`, `on`, `no` or `off`. Returns `None` if it is not set.
fn read_switch(map: &Map, path: &str, name: &str) -> Result<Option<bool>, Error> {
    let key = format!("{path}.{name}");
    let Some(value) = map.text(&key) else { return Ok(None) };
    check_value(value, &["yes", "on", "no", "off"], &key, &format!("unknown value for {name}"))?;
    Ok(Some(matches!(value, "yes" | "on")))
}

/// Reads a section's `to_logfile`, or else a subsystem's obsolete `to_file`. Adds a warning if `to_file` is set.
fn read_to_logfile(map: &Map, path: &str, warnings: &mut Vec<String>) -> Result<Option<bool>, Error> {
    if map.text(&format!("{path}.to_file")).is_some() {
        warnings.push(obsolete_warning("to_file", "to_logfile"));
    }
    // The old key is used if the new one is absent. In the top section it has no effect, because the new key's default
    // overrides it.
    let old = read_switch(map, path, "to_file")?.filter(|_| path != "logging");
    Ok(read_switch(map, path, "to_logfile")?.or(old))
}

fn obsolete_warning(name: &str, replacement: &str) -> String {
    format!(
        "Warning: the {name} config parameter has been obsoleted. See corosync.conf man page {replacement} directive."
    )
}

/// Reads a section's `syslog_facility`; the default is `daemon`. Fails for an unknown name.
fn read_facility(map: &Map, path: &str) -> Result<Facility, Error> {
    let key = format!("{path}.syslog_facility");
    let Some(name) = map.text(&key) else { return Ok(Facility::DAEMON) };
    Facility::named(name).ok_or_else(|| Error { reason: "unknown syslog facility specified".into(), key })
}

/// Reads the level in `PATH.NAME`, or `None` if it is not set. `what` names the setting in the error message.
fn read_level(map: &Map, path: &str, name: &str, what: &str) -> Result<Option<Level>, Error> {
    let key = format!("{path}.{name}");
    let Some(value) = map.text(&key) else { return Ok(None) };
    level(value).map(Some).ok_or_else(|| Error { reason: format!("unknown {what} specified"), key })
}

/// Reads a section's `syslog_priority`, or else a subsystem's obsolete `syslog_level`. Adds a warning if `syslog_level`
/// is set.
fn read_syslog_priority(map: &Map, path: &str, warnings: &mut Vec<String>) -> Result<Option<Level>, Error> {
    if map.text(&format!("{path}.syslog_level")).is_some() {
        warnings.push(obsolete_warning("syslog_level", "syslog_priority"));
    }
    let old = read_level(map, path, "syslog_level", "syslog level")?.filter(|_| path != "logging");
    Ok(read_level(map, path, "syslog_priority", "syslog priority")?.or(old))
}

/// Reads a section's `debug`: `off` (the default), `on` or `trace`.
fn read_debug(map: &Map, path: &str) -> Result<Debugging, Error> {
    let key = format!("{path}.debug");
    match map.text(&key) {
        None | Some("off") => Ok(Debugging::Off),
        Some("on") => Ok(Debugging::On),
        Some("trace") => Ok(Debugging::Trace),
        Some(_) => Err(Error { reason: "unknown value for debug".into(), key }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn configured(keys: &[(&str, &str)]) -> Result<(Logging, Vec<String>), Error> {
        let mut map = Map::new();
        for (key, text) in keys {
            map.set(&format!("logging.{key}"), *text).unwrap();
        }
        let mut logging = Logging::new();
        let warnings = logging.configure(&map)?;
        Ok((logging, warnings))
    }

    fn line(logging: &Logging, target: Target) -> String {
        let at = Stamp { month: 11, day: 2, hour: 23, minute: 36, second: 15, millis: 85 };
        let source = ("votequorum.c", 7, "recalculate");
        let text = format_args!("hello\n");
        let record = Record { subsystem: "VOTEQ", level: Level::Notice, text, at, pid: 9, host: "n1", source };
        let mut out = String::from("old");
        logging.line(target, &record, &mut out);
        out
    }

    #[test]
    fn lines_have_the_reference_s_format() {
        let (logging, _) = configured(&[]).unwrap();
        assert_eq!(line(&logging, Target::Stderr), "Nov 02 23:36:15.085 notice  [VOTEQ ] hello");
        assert_eq!(line(&logging, Target::File), "Nov 02 23:36:15.085 [9] n1 corosync notice  [VOTEQ ] hello");
        assert_eq!(line(&logging, Target::Syslog), "  [VOTEQ ] hello");
        let (logging, _) = configured(&[("timestamp", "on"), ("fileline", "on"), ("function_name", "on")]).unwrap();
        assert_eq!(line(&logging, Target::Stderr), "Nov 02 23:36:15 notice  [VOTEQ ] votequorum.c:recalculate:7 hello");
        let (logging, _) = configured(&[("timestamp", "off"), ("function_name", "on")]).unwrap();
        assert_eq!(line(&logging, Target::Stderr), "notice  [VOTEQ ] recalculate hello");
        assert_eq!(line(&logging, Target::File), "[9] n1 corosyncnotice  [VOTEQ ] recalculate hello");
    }

    #[test]
    fn subsystems_can_have_their_own_levels_and_files() {
        let keys = [
            ("logfile", "/l/main"),
            ("to_logfile", "yes"),
            ("to_syslog", "off"),
            ("logger_subsys.CPG.subsys", "CPG"),
            ("logger_subsys.CPG.debug", "on"),
            ("logger_subsys.TOTEM.subsys", "TOTEM"),
            ("logger_subsys.TOTEM.logfile", "/l/totem"),
            ("logger_subsys.TOTEM.logfile_priority", "Warning"),
        ];
        let (logging, _) = configured(&keys).unwrap();
        let to = |stderr, file| Route { stderr, syslog: None, file };
        assert_eq!(logging.route("MAIN", Level::Info), to(true, Some("/l/main")));
        assert!(logging.route("MAIN", Level::Debug).is_empty());
        assert_eq!(logging.route("CPG", Level::Debug), to(true, Some("/l/main")));
        assert!(logging.route("CPG", Level::Trace).is_empty());
        assert_eq!(logging.route("TOTEM", Level::Warning), to(true, Some("/l/totem")));
        assert!(logging.route("TOTEM", Level::Notice).is_empty());
        assert_eq!(logging.files().collect::<Vec<_>>(), ["/l/main", "/l/totem"]);
    }

    #[test]
    fn levels_below_info_are_raised_for_syslog() {
        let (logging, _) = configured(&[("debug", "trace"), ("to_stderr", "no")]).unwrap();
        assert_eq!(logging.route("MAIN", Level::Debug).syslog, Some(Level::Info));
        assert_eq!(logging.route("MAIN", Level::Trace).syslog, Some(Level::Debug));
        assert_eq!(logging.route("MAIN", Level::Error).syslog, Some(Level::Error));
    }

    #[test]
    fn unknown_values_are_refused_and_obsolete_keys_cause_warnings() {
        for (key, reason) in [
            ("fileline", "unknown value for fileline"),
            ("timestamp", "unknown value for timestamp"),
            ("blackbox", "unknown value for blackbox"),
            ("to_stderr", "unknown value for to_stderr"),
            ("syslog_facility", "unknown syslog facility specified"),
            ("syslog_priority", "unknown syslog priority specified"),
            ("syslog_level", "unknown syslog level specified"),
            ("logfile_priority", "unknown logfile priority specified"),
            ("debug", "unknown value for debug"),
        ] {
            let error = configured(&[(key, "bogus")]).unwrap_err();
            assert_eq!(error.to_string(), format!("parse error in config: {reason}."));
        }
        let (_, warnings) = configured(&[("to_file", "yes"), ("syslog_level", "debug")]).unwrap();
        assert_eq!(warnings.len(), 2);
    }
}
