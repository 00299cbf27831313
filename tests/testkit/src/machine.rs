//! A complete system with systemd on a virtual host. It has the files of the host's system or of another one; its changes are kept in the host's memory.
//!
//! It has its own processes, mounts and services, and the host's name and network. Only units that a test starts run there.

use crate::{
    host::Host,
    waiting::{TIMEOUT, poll},
};
use std::{
    ffi::OsStr,
    io,
    path::Path,
    process::{Child, Command, Stdio},
};

/// Runs on the host: gives the system a control group, which systemd needs, and stores the id of its first process.
const START: &str = include_str!("scripts/machine-start.sh");

/// Runs on the host: forgets the changes of an earlier system.
const PREPARE: &str = include_str!("scripts/machine-prepare.sh");

/// Builds the system's root folder over `$0` and starts systemd. The kernel's settings stay read-only, because they are this machine's.
const BOOT: &str = include_str!("scripts/machine-boot.sh");

/// A running system. Dropping it ends all of its processes.
#[derive(Debug)]
pub struct Machine {
    host: Host,
    process: Child,
}

impl Machine {
    /// Starts a system with the host's `/etc/corosync`, and waits until systemd is ready.
    pub fn boot(host: &Host) -> io::Result<Machine> {
        Machine::boot_from(host, Path::new("/"))
    }

    /// Does the same as [`Machine::boot`], with the files in the host's folder `root`.
    pub fn boot_from(host: &Host, root: &Path) -> io::Result<Machine> {
        let prepared = host.command("sh").args(["-ec", PREPARE]).output()?;
        if !prepared.status.success() {
            return Err(io::Error::other(String::from_utf8_lossy(&prepared.stderr).into_owned()));
        }
        Machine::start(host, root)
    }

    /// Starts a system of [`Machine::boot`] that has ended. It has its changed files, and starts its enabled units.
    pub fn boot_again(host: &Host) -> io::Result<Machine> {
        Machine::start(host, Path::new("/"))
    }

    fn start(host: &Host, root: &Path) -> io::Result<Machine> {
        let mut command = host.command("sh");
        command.args(["-c", START, BOOT]).arg(root).stdout(Stdio::null()).stderr(Stdio::null());
        let machine = Machine { host: host.view(), process: command.spawn()? };
        let is_ready = poll(TIMEOUT, || machine.is_ready().ok().filter(|is_ready| *is_ready));
        is_ready.ok_or_else(|| io::Error::other("systemd does not start on a virtual host"))?;
        Ok(machine)
    }

    /// Ends this system, and starts another one on its host; see [`Machine::boot_from`].
    pub fn replace_system(self, root: &Path) -> io::Result<Machine> {
        let host = self.host.view();
        drop(self);
        Machine::boot_from(&host, root)
    }

    /// Returns whether systemd has finished its start, even with failed units.
    fn is_ready(&self) -> io::Result<bool> {
        let output = self.command("systemctl").arg("is-system-running").output()?;
        Ok(["running", "degraded"].contains(&String::from_utf8_lossy(&output.stdout).trim()))
    }

    /// Returns a command that runs `program` on the system, with empty standard input.
    #[must_use]
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = self.host.command("sh");
        command.args(["-c", "exec nsenter --all --target \"$(cat /run/machine)\" -- \"$0\" \"$@\""]).arg(program);
        command.env("LC_ALL", "C");
        command
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        let _ignored = self.host.command("sh").args(["-c", "kill -9 $(cat /run/machine)"]).output(); // it may have ended
        let _ignored = self.process.wait();
    }
}
