//! Finds the processes that a crashed daemon has left.

use crate::disk::{self, Disk, PRIVATE};
use core_types::Level;
use nix::poll::{PollFd, PollFlags, poll};
use std::collections::BTreeMap;
use std::fs;
use sys_process::{ProcessIdentity, Watched};

/// A private file with a line for each of some processes: its id, its start time and its command.
pub(crate) struct Records {
    file: &'static str,
    lines: BTreeMap<usize, String>,
    disk: Disk,
}

impl Records {
    /// Returns empty records, and the processes in the file that still run.
    pub(crate) fn open(file: &'static str, disk: Disk) -> (Records, Leftovers) {
        (Records { file, lines: BTreeMap::new(), disk }, Leftovers::find(file))
    }

    /// Replaces the line with this index.
    pub(crate) fn set(&mut self, index: usize, command: &str, pid: u32) {
        let Some(ProcessIdentity { pid, start }) = ProcessIdentity::of(pid) else { return };
        self.lines.insert(index, format!("{pid} {start} {command}\n"));
        let text: String = self.lines.values().map(String::as_str).collect();
        if let Err(failure) = disk::write_private(self.file, text.as_bytes()) {
            self.disk.log(Level::Error, format!("{failure}; after a crash, {command} would not be found"));
        }
    }
}

/// The recorded processes that still run, with their commands.
pub(crate) struct Leftovers(Vec<(String, Watched)>);

impl Leftovers {
    fn find(file: &str) -> Leftovers {
        let read = |line: &str| {
            let mut words = line.splitn(3, ' ');
            let identity = ProcessIdentity { pid: words.next()?.parse().ok()?, start: words.next()?.parse().ok()? };
            let process = Watched::attach(identity.pid).ok()?;
            (ProcessIdentity::of(identity.pid) == Some(identity)).then_some((words.next()?.to_owned(), process))
        };
        let text = fs::read_to_string(format!("{PRIVATE}/{file}")).unwrap_or_default();
        Leftovers(text.lines().filter_map(read).filter(|(_, process)| is_alive(process)).collect())
    }

    /// Removes and returns a process with this command.
    pub(crate) fn take(&mut self, wanted: &str) -> Option<Watched> {
        let index = self.0.iter().position(|(command, _)| command == wanted)?;
        Some(self.0.remove(index).1)
    }
}

/// Returns whether a process has not ended. One that has keeps its name until it is reaped.
pub(crate) fn is_alive(process: &Watched) -> bool {
    ends_within(process, 0) == Ok(false)
}

pub(crate) fn ends_within(process: &Watched, milliseconds: u16) -> nix::Result<bool> {
    Ok(poll(&mut [PollFd::new(process.end_fd(), PollFlags::POLLIN)], milliseconds)? > 0)
}

/// Returns a process of root with this name, unless it is in a container.
pub(crate) fn find_by_name(name: &str) -> Option<Watched> {
    let namespace = |pid: u32| fs::read_link(format!("/proc/{pid}/ns/pid")).ok();
    let is_wanted = |pid: &u32| {
        sys_os::process_name(*pid).as_deref() == Some(name)
            && sys_os::process_users(*pid).contains(&0)
            && namespace(*pid) == namespace(std::process::id())
    };
    let pids = fs::read_dir("/proc").ok()?.flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    pids.filter(is_wanted).filter_map(|pid| Watched::attach(pid).ok()).find(is_alive)
}
