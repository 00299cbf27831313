//! A program that runs in the background on a host.

use crate::waiting::{TIMEOUT, poll};
use nix::{sys::signal::Signal, unistd::Pid};
use std::{
    fs::{self, File},
    io,
    process::{Child, ChildStdin, Command},
    thread,
    time::Duration,
};

/// A program on a host, started by nsenter. Dropping it kills the program.
#[derive(Debug)]
pub struct Program {
    nsenter: Child,
    pid: Pid,
}

impl Program {
    /// Starts a host's command. Its output goes to `log`.
    pub fn spawn(mut command: Command, log: File) -> io::Result<Program> {
        let mut nsenter = command.stdout(log.try_clone()?).stderr(log).spawn()?;
        let children = format!("/proc/{0}/task/{0}/children", nsenter.id());
        let pid = poll(TIMEOUT, || {
            let child = fs::read_to_string(&children).unwrap_or_default().trim().parse().ok();
            (child.is_some() || !matches!(nsenter.try_wait(), Ok(None))).then_some(child)
        });
        let pid = pid.flatten().ok_or_else(|| io::Error::other("nsenter ended before its program began"))?;
        Ok(Program { nsenter, pid: Pid::from_raw(pid) })
    }

    /// Returns its standard input, if that is a pipe.
    pub fn input(&mut self) -> Option<&mut ChildStdin> {
        self.nsenter.stdin.as_mut()
    }

    /// Sends a signal to the program.
    pub fn signal(&self, signal: Signal) -> io::Result<()> {
        nix::sys::signal::kill(self.pid, signal)?;
        if signal == Signal::SIGCONT {
            // nsenter stops itself when its child is stopped.
            nix::sys::signal::kill(Pid::from_raw(self.nsenter.id().cast_signed()), signal)?;
        }
        Ok(())
    }

    /// Returns whether the program runs.
    pub fn is_alive(&mut self) -> bool {
        matches!(self.nsenter.try_wait(), Ok(None))
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        // If nsenter has ended, so has its child, and another process may have its id.
        while self.is_alive() {
            let _ignored = nix::sys::signal::kill(self.pid, Signal::SIGKILL); // it may have ended already
            // nsenter stops itself some time after its child was stopped, and does not wait for the child then.
            let _ignored = nix::sys::signal::kill(Pid::from_raw(self.nsenter.id().cast_signed()), Signal::SIGCONT);
            thread::sleep(Duration::from_millis(1));
        }
    }
}
