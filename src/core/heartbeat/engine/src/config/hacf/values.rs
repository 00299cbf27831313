//! Parses the values of directives. An error is a description of the valid values.

use crate::config::settings::{Failback, GenerationSource, Manager, UuidSource};
use core_heartbeat_messages::Compression;
use core_log::Facility;
use std::fmt::Display;
use std::ops::RangeInclusive;
use std::str::FromStr;
use std::time::Duration;

/// A value, or what was expected instead.
pub(super) type Parsed<T> = Result<T, String>;

/// The longest time in milliseconds: 24 days, which still fit into the reference's 32 bits.
const TIME_MAX: f64 = 24.0 * 86_400_000.0;

/// Parses a value. The error is a sentence with the value.
pub(super) fn checked<T>(text: &str, parse: impl Fn(&str) -> Parsed<T>) -> Result<T, String> {
    parse(text).map_err(|expected| format!("invalid value {text:?}; use {expected}"))
}

/// Returns the items of a list, which commas or white space separate.
pub(super) fn list(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c == ',' || c.is_whitespace()).filter(|item| !item.is_empty())
}

/// Returns the value with this name, in any case.
fn one_of<T: Copy>(text: &str, choices: &[(&str, T)]) -> Parsed<T> {
    let found = choices.iter().find(|(name, _)| name.eq_ignore_ascii_case(text));
    found.map(|(_, value)| *value).ok_or_else(|| choices.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(" or "))
}

/// Returns a parser for the numbers of a range.
pub(super) fn number<T: FromStr + PartialOrd + Display>(range: RangeInclusive<T>) -> impl Fn(&str) -> Parsed<T> {
    move |text| {
        let number = text.parse().ok().filter(|number| range.contains(number));
        number.ok_or_else(|| format!("a number from {} to {}", range.start(), range.end()))
    }
}

/// Parses a UDP port.
pub(super) fn port(text: &str) -> Parsed<u16> {
    number(1..=u16::MAX)(text)
}

/// Parses the speed of a serial line.
pub(super) fn baud(text: &str) -> Parsed<u32> {
    const SPEEDS: [u32; 7] = [9600, 19_200, 38_400, 57_600, 115_200, 230_400, 460_800];
    text.parse().ok().filter(|speed| SPEEDS.contains(speed)).ok_or_else(|| format!("one of {SPEEDS:?}"))
}

/// Parses a boolean.
pub(super) fn boolean(text: &str) -> Parsed<bool> {
    match text.to_ascii_lowercase().as_str() {
        "on" | "true" | "yes" | "y" | "1" => Ok(true),
        "off" | "false" | "no" | "n" | "0" => Ok(false),
        _ => Err("on or off".into()),
    }
}

/// Parses `debug`. The reference reads words as 0, and published files rely on that for `off`.
pub(super) fn debug(text: &str) -> Parsed<u8> {
    number(0..=u8::MAX)(text).or_else(|expected| boolean(text).map(u8::from).map_err(|_| expected))
}

/// Parses a time, and rounds it to milliseconds. The default unit is the second.
pub(super) fn time(text: &str) -> Parsed<Duration> {
    let expected = || "a time from 1 ms to 24 days, such as 2, 0.5 or 500ms".to_owned();
    let (digits, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len()));
    let factor = match unit.to_ascii_lowercase().as_bytes() {
        [] => 1000.0,
        [b'm', b's', ..] => 1.0,
        [b'u', b's', ..] => 0.001,
        _ => return Err(expected()),
    };
    let millis = (digits.parse::<f64>().map_err(|_| expected())? * factor).round();
    (1.0..=TIME_MAX).contains(&millis).then(|| Duration::from_millis(millis as u64)).ok_or_else(expected)
}

/// Parses `logfacility`. Returns `None` for `none`.
pub(super) fn facility(text: &str) -> Parsed<Option<Facility>> {
    match text.to_ascii_lowercase().as_str() {
        "none" => Ok(None),
        "security" => Ok(Facility::named("auth")),
        name => Facility::named(name).map(Some).ok_or_else(|| "a facility of syslog, such as daemon or local0".into()),
    }
}

/// Parses `auto_failback`.
pub(super) fn failback(text: &str) -> Parsed<Failback> {
    match boolean(text) {
        Ok(true) => Ok(Failback::On),
        Ok(false) => Ok(Failback::Off),
        Err(_) => one_of(text, &[("legacy", Failback::Legacy)]).map_err(|_| "on, off or legacy".into()),
    }
}

/// Parses `pacemaker`. The reference's `minimal`, `manual` and `valgrind` concern the daemons of Pacemaker 1.
pub(super) fn manager(text: &str) -> Parsed<Manager> {
    match boolean(text) {
        Ok(true) => Ok(Manager::Pacemaker),
        Ok(false) => Ok(Manager::Haresources),
        Err(_) => one_of(text, &[("respawn", Manager::Pacemaker), ("ccm-only", Manager::CcmOnly)])
            .map_err(|others| format!("on, off, {others}")),
    }
}

/// Accepts only the default of `autojoin`.
pub(super) fn autojoin(text: &str) -> Parsed<()> {
    one_of(text, &[("none", ())])
        .map_err(|_| "none, and a \"node\" line for each node: autojoin is not supported".into())
}

/// Parses `compression`.
pub(super) fn compression(text: &str) -> Parsed<Compression> {
    one_of(text, &[("zlib", Compression::Zlib), ("bz2", Compression::Bz2)])
}

/// Parses `uuidfrom`.
pub(super) fn uuid_source(text: &str) -> Parsed<UuidSource> {
    one_of(text, &[("file", UuidSource::File), ("nodename", UuidSource::NodeName)])
}

/// Parses `hbgenmethod`.
pub(super) fn generation_source(text: &str) -> Parsed<GenerationSource> {
    one_of(text, &[("file", GenerationSource::File), ("time", GenerationSource::Time)])
}
