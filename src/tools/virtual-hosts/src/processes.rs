//! Finds and signals the processes of a host from outside, so that the host needs no tools for it.

use nix::{
    sys::signal::{Signal, kill},
    unistd::Pid,
};
use std::{fs, io, path::PathBuf};

/// A process of a host.
#[derive(Clone, Debug)]
pub struct Process {
    /// Its id on this machine.
    pid: Pid,
    /// The kernel's name for it, which has at most 15 bytes.
    short_name: String,
    /// The file name in its first argument.
    program: String,
}

impl Process {
    /// Returns whether it runs the program with this file name.
    #[must_use]
    pub fn is_named(&self, name: &str) -> bool {
        self.short_name == name || self.program == name
    }

    /// Sends it a signal, unless it has exited.
    pub fn signal(&self, signal: Signal) {
        let _ignored = kill(self.pid, signal); // it may have exited
    }

    /// Returns whether it has not exited.
    #[must_use]
    pub fn is_alive(&self) -> bool {
        read_state(self.pid).is_some()
    }

    /// Returns whether a signal has stopped it.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        read_state(self.pid).is_some_and(|(_, state)| state == 'T')
    }
}

/// Returns the living processes in the PID namespace whose first process is `first`, without that one.
pub(crate) fn list(first: u32) -> io::Result<Vec<Process>> {
    let first = Pid::from_raw(first.cast_signed());
    let namespace = fs::read_link(locate(first, "ns/pid"))?;
    let is_inside =
        |pid: &Pid| *pid != first && fs::read_link(locate(*pid, "ns/pid")).is_ok_and(|own| own == namespace);

    let describe = |pid: Pid| {
        let (short_name, _) = read_state(pid)?;
        let arguments = read_text(pid, "cmdline")?;
        let program = arguments.split('\0').next()?.rsplit('/').next()?.to_owned();
        Some(Process { pid, short_name, program })
    };
    Ok(list_all()?.filter(is_inside).filter_map(describe).collect())
}

/// Continues each nsenter through which a program runs on a host. It stops itself when its child is stopped, and then cannot reap it.
pub(crate) fn resume_entrances(first: u32) {
    let start = format!("nsenter\0--target\0{first}\0");
    let is_entrance = |pid: &Pid| read_text(*pid, "cmdline").is_some_and(|arguments| arguments.starts_with(&start));
    for pid in list_all().into_iter().flatten().filter(is_entrance) {
        let _ignored = kill(pid, Signal::SIGCONT); // it may have exited
    }
}

fn list_all() -> io::Result<impl Iterator<Item = Pid>> {
    let entries = fs::read_dir("/proc")?.flatten();
    Ok(entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).map(Pid::from_raw))
}

/// Returns a process's short name and the letter of its state, or `None` if it has exited.
fn read_state(pid: Pid) -> Option<(String, char)> {
    let line = read_text(pid, "stat")?;
    let (name, rest) = line.split_once('(')?.1.rsplit_once(") ")?;
    let state = rest.chars().next().filter(|state| !matches!(state, 'Z' | 'X'))?;
    Some((name.to_owned(), state))
}

fn read_text(pid: Pid, file: &str) -> Option<String> {
    fs::read(locate(pid, file)).ok().map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
}

fn locate(pid: Pid, file: &str) -> PathBuf {
    format!("/proc/{pid}/{file}").into()
}
