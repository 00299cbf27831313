//! Formats log lines.

use core_log::{cut, level_name};
use core_types::Level;
use std::fmt::{self, Write};

/// Maximum length of a line in bytes. libqb cuts lines at the same length (`QB_LOG_MAX_LEN` without its NUL).
const LINE_MAX: usize = 511;
const NAME: &str = "corosync";

/// `logging.timestamp`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timestamp {
    Off,
    Seconds,
    Millis,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Format {
    pub(crate) timestamp: Timestamp,
    pub(crate) fileline: bool,
    pub(crate) function: bool,
}

/// The destination of a line. Each kind has its own format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// Standard error.
    Stderr,
    /// A log file.
    File,
    /// syslog, which adds the time and the level itself.
    Syslog,
}

/// A time in the local time zone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stamp {
    /// 1 to 12.
    pub month: u8,
    /// 1 to 31.
    pub day: u8,
    /// 0 to 23.
    pub hour: u8,
    /// 0 to 59.
    pub minute: u8,
    /// 0 to 60.
    pub second: u8,
    /// 0 to 999.
    pub millis: u16,
}

/// A log line with its details.
#[derive(Clone, Copy, Debug)]
pub struct Record<'a> {
    /// The subsystem: `MAIN`, `TOTEM`, ...
    pub subsystem: &'a str,
    /// The level.
    pub level: Level,
    /// The text.
    pub text: fmt::Arguments<'a>,
    /// The time.
    pub at: Stamp,
    /// The process id.
    pub pid: u32,
    /// The host's name.
    pub host: &'a str,
    /// The source file, line and function. Empty or 0 if unknown.
    pub source: (&'a str, u32, &'a str),
}

/// Replaces the contents of `out` with a line, without a newline at the end. Cuts it to [`LINE_MAX`] bytes.
pub(crate) fn write(format: Format, target: Target, record: &Record<'_>, out: &mut String) {
    out.clear();
    let done = write_parts(format, target, record, out);
    debug_assert!(done.is_ok(), "writing to a string can't fail");
    cut(out, LINE_MAX);
    if out.ends_with('\n') {
        out.pop();
    }
}

/// Appends time, process, level, subsystem, source position and text, as far as the target and the format have them.
fn write_parts(format: Format, target: Target, record: &Record<'_>, out: &mut String) -> fmt::Result {
    let stamped = format.timestamp != Timestamp::Off;
    if stamped && target != Target::Syslog {
        write_timestamp(format.timestamp, record.at, out)?;
        out.push(' ');
    }
    if target == Target::File {
        write!(out, "[{}] {} {NAME}", record.pid, record.host)?;
    }
    if stamped && target != Target::Stderr {
        out.push(' ');
    }
    match target {
        Target::Syslog => out.push(' '),
        _ => write!(out, "{:<7.7} ", level_name(record.level))?,
    }
    write!(out, "[{:<6.6}]", record.subsystem)?;
    let (file, line, function) = record.source;
    match (format.fileline, format.function) {
        (true, true) => write!(out, " {file}:{function}:{line}")?,
        (true, false) => write!(out, " {file}:{line}")?,
        (false, true) => write!(out, " {function}")?,
        (false, false) => {}
    }
    write!(out, " {}", core_types::text::escape_c1(&record.text.to_string()))
}

/// Appends a time such as `Jan 02 03:04:05`, with milliseconds for [`Timestamp::Millis`].
fn write_timestamp(kind: Timestamp, at: Stamp, out: &mut String) -> fmt::Result {
    const MONTHS: [&str; 12] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let month = MONTHS[usize::from(at.month.saturating_sub(1)) % MONTHS.len()];
    write!(out, "{month} {:02} {:02}:{:02}:{:02}", at.day, at.hour, at.minute, at.second)?;
    if kind == Timestamp::Millis {
        write!(out, ".{:03}", at.millis)?;
    }
    Ok(())
}
