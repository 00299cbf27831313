//! Clocks, processes and the log.

use core_ais_engine::{Process, Stamp};
use core_ais_messages::Time;
use core_ais_messages::limits::AMF_ITEMS_MAX;
use core_types::Level;
use nix::sys::time::TimeValLike;
use nix::time::ClockId;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs;
use sys_process::ProcessIdentity;

fn read_clock(clock: ClockId) -> Time {
    clock.now().map_or(0, |time| time.num_nanoseconds())
}

pub(crate) fn now() -> Stamp {
    Stamp { steady: read_clock(ClockId::CLOCK_MONOTONIC), wall: read_clock(ClockId::CLOCK_REALTIME) }
}

/// Returns the time of day at which the host has booted.
pub(crate) fn boot_time() -> Time {
    now().wall - read_clock(ClockId::CLOCK_BOOTTIME)
}

/// Writes a line to standard error. For systemd's journal, it starts with its level.
pub(crate) fn log(level: Level, line: &dyn Display) {
    let prefix =
        if std::env::var_os("JOURNAL_STREAM").is_some() { format!("<{}>", level as u8) } else { "aisd: ".to_owned() };
    sys_os::print_error(format!("{prefix}{line}\n"));
}

/// Returns the id of a process's parent; `None` if the process has ended, even if nobody has reaped it.
fn parent_of(pid: u64) -> Option<u64> {
    let bytes = fs::read(format!("/proc/{pid}/status")).ok()?;
    let status = String::from_utf8_lossy(&bytes);
    let field = |name| status.lines().find_map(|line| line.strip_prefix(name)).map(str::trim);
    let has_ended = field("State:")?.starts_with('Z') && field("Threads:")? == "1";
    field("PPid:")?.parse().ok().filter(|_| !has_ended)
}

/// Implements [`core_ais_engine::Processes`].
pub(crate) fn processes(root: u64, depth: i32) -> Vec<Process> {
    let mut children = BTreeMap::<Option<u64>, Vec<u64>>::new();
    if depth != 0 {
        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        for pid in entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()) {
            children.entry(parent_of(pid)).or_default().push(pid);
        }
    }
    let mut generation: Vec<u64> = parent_of(root).map(|_| root).into_iter().collect();
    let mut all = generation.clone();
    for _ in 0..usize::try_from(depth).unwrap_or(usize::MAX).min(AMF_ITEMS_MAX) {
        generation = generation.iter().filter_map(|pid| children.remove(&Some(*pid))).flatten().collect();
        all.extend(&generation);
    }
    all.into_iter()
        .filter_map(|pid| Some(Process { pid, start: ProcessIdentity::of(pid.try_into().ok()?)?.start }))
        .collect()
}
