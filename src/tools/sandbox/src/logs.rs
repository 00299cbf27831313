//! The hosts' syslog, the journal of faults, and all logs in one list.
//!
//! Each line of these files begins with the local time, as the daemons write it: `Jan 09 23:48:26.395`.

use core_types::paths::LOG;
use std::{
    fs::{self, File, Permissions},
    io::{self, Read, Seek, SeekFrom, Write},
    os::unix::{fs::PermissionsExt, net::UnixDatagram},
    path::{Path, PathBuf},
    thread,
    time::{SystemTime, UNIX_EPOCH},
};
use sys_os::LocalTime;

/// A host's syslog, on its disk.
pub(crate) const SYSLOG: &str = "/var/log/cluster/syslog";
const COROSYNC_LOG: &str = "/var/log/corosync/corosync.log";

/// Maximum size in bytes of a host's syslog, and of one message. The rest is dropped.
const SYSLOG_MAX: u64 = 64 << 20;
const MESSAGE_MAX: usize = 8192;

/// Maximum number of bytes at the end of each file that [`merge`] reads.
const READ_MAX: u64 = 16 << 20;

/// What stands in place of a host's name before a fault.
const FAULT_MARK: &str = "***";

const MONTHS: [&str; 12] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// The file with the faults that were applied.
#[derive(Debug)]
pub(crate) struct Journal {
    path: PathBuf,
    file: File,
}

impl Journal {
    pub(crate) fn create(path: &Path) -> io::Result<Journal> {
        Ok(Journal { path: path.to_owned(), file: open_for_appending(path)? })
    }

    /// Records what has begun at a time.
    pub(crate) fn note(&self, time: SystemTime, text: &str) {
        let _ignored = (&self.file).write_all(format!("{} {text}\n", stamp(time)).as_bytes()); // a fault must work on a full disk
    }
}

pub(crate) fn open_for_appending(path: &Path) -> io::Result<File> {
    File::options().create(true).append(true).open(path)
}

/// Listens on a socket, and appends each message to a file, for as long as this process runs.
pub(crate) fn serve_syslog(path: &Path, log: &Path) -> io::Result<()> {
    let socket = UnixDatagram::bind(path)?;
    fs::set_permissions(path, Permissions::from_mode(0o666))?;
    let mut file = open_for_appending(log)?;

    thread::spawn(move || {
        let mut message = vec![0; MESSAGE_MAX];
        while let Ok(length) = socket.recv(&mut message) {
            let text = String::from_utf8_lossy(&message[..length]);
            let line = format!("{} {}\n", stamp(SystemTime::now()), strip_header(&text).replace('\n', " "));

            // Senders would block if this thread gave up.
            if file.metadata().is_ok_and(|file| file.len() < SYSLOG_MAX) {
                let _ignored = file.write_all(line.as_bytes());
            }
        }
    });
    Ok(())
}

/// Returns a message of syslog(3) without its priority and its time, which lacks milliseconds.
fn strip_header(message: &str) -> &str {
    let text = message.strip_prefix('<').and_then(|rest| rest.split_once('>')).map_or(message, |(_, rest)| rest);
    split_stamp(text).map_or(text, |(_, rest)| rest).trim_end_matches(['\0', '\n'])
}

fn stamp(time: SystemTime) -> String {
    let since = time.duration_since(UNIX_EPOCH).unwrap_or_default();
    let local = sys_os::local_time_at(since.as_secs());
    let LocalTime { day, hour, minute, second, .. } = local;
    format!("{} {day:02} {hour:02}:{minute:02}:{second:02}.{:03}", local.month_name(), since.subsec_millis())
}

/// The time of a line. Its order is that of time within a year.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Stamp {
    month: usize,
    day: u8,
    clock: String,
}

/// Returns the time at the beginning of a line, and the rest.
fn split_stamp(line: &str) -> Option<(Stamp, &str)> {
    let (month, rest) = line.split_once(' ')?;
    let month = MONTHS.iter().position(|name| *name == month)?;
    let (day, rest) = rest.trim_start().split_once(' ')?;
    let (clock, rest) = rest.split_once(' ')?;

    let clock = match clock.len() {
        8 => format!("{clock}.000"),
        12 => clock.to_owned(),
        _ => return None,
    };
    Some((Stamp { month, day: day.parse().ok()?, clock }, rest.trim_start()))
}

/// Returns the lines of the logs on the hosts' disks, the faults and further `events`, in the order of time.
pub(crate) fn merge<'a>(
    disks: impl Iterator<Item = (&'a str, PathBuf)>,
    journal: &Journal,
    events: impl Iterator<Item = (SystemTime, String)>,
) -> String {
    let mut logs = vec![(FAULT_MARK, read_end(&journal.path))];
    logs.extend(events.map(|(time, text)| (FAULT_MARK, format!("{} {text}", stamp(time)))));

    for (host, disk) in disks {
        let read = |log: &str| read_end(&disk.join(log.trim_start_matches('/')));
        let syslog = read(SYSLOG);
        let others: Vec<&str> = syslog.lines().filter(|line| !is_in_other_log(line)).collect();
        logs.extend([(host, read(COROSYNC_LOG)), (host, read(LOG)), (host, others.join("\n"))]);
    }
    interleave(&logs, usize::from(sys_os::local_time().month))
}

/// Returns whether a line of syslog is from a daemon of the cluster, or from an agent, whose tag is `TYPE(RESOURCE)[PID]`.
fn is_in_other_log(line: &str) -> bool {
    let tag = split_stamp(line).and_then(|(_, text)| text.split_once(": ")).map_or("", |(tag, _)| tag);
    tag.starts_with("pacemaker") || tag.starts_with("corosync[") || tag.contains(")[")
}

/// Sorts the lines of logs by time, and adds each log's name. `month` is the present one, from 1.
fn interleave(logs: &[(&str, String)], month: usize) -> String {
    let key = |stamp: &Stamp| (stamp.month < month, stamp.clone());
    let mut lines = Vec::new();

    for (name, log) in logs {
        // A line without a time, or without milliseconds, stays behind the one before it. Faults are noted when they have ended.
        let mut last = Stamp::default();
        for line in log.lines() {
            let (stamp, text) = split_stamp(line).unwrap_or_else(|| (last.clone(), line));
            let is_rounded = stamp.clock.ends_with(".000") && stamp.clock.get(..8) == last.clock.get(..8);
            if !is_rounded {
                last = stamp;
            }

            // Pacemaker names the node itself.
            let text = text.strip_prefix(name).and_then(|rest| rest.strip_prefix(' ')).unwrap_or(text);
            lines.push((key(&last), format!("{} {:02} {} {name} {text}\n", MONTHS[last.month], last.day, last.clock)));
        }
    }

    lines.sort_by(|one, other| one.0.cmp(&other.0));
    lines.into_iter().map(|(_, line)| line).collect()
}

/// Returns the end of a file, or nothing if there is none.
fn read_end(path: &Path) -> String {
    let read = || -> io::Result<Vec<u8>> {
        let mut file = File::open(path)?;
        file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(READ_MAX)))?;
        let mut bytes = Vec::new();
        file.take(READ_MAX).read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    String::from_utf8_lossy(&read().unwrap_or_default()).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_in_the_order_of_time_across_the_turn_of_the_year() {
        let first = "Dec 31 23:59:59.500 n1 one\ncontinued\nDec 31 23:59:59  agent\nJan 01 00:00:01.000 n1 four";
        let second = "Dec 31 23:59:59.700 two\nJan  1 00:00:00.100 three";

        let merged = interleave(&[("n1", first.to_owned()), ("n2", second.to_owned())], 1);
        let texts: Vec<&str> = merged.lines().map(|line| &line[20..]).collect();
        assert_eq!(texts, ["n1 one", "n1 continued", "n1 agent", "n2 two", "n2 three", "n1 four"]);
    }
}
