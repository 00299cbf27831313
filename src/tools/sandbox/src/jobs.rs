//! Runs the user's commands on hosts, and passes signals on to them.

use crate::{
    Result,
    nodes::{Nodes, SYSTEM_PATH},
    protocol::{self, Job, Reply},
};
use nix::{
    sys::signal::{Signal, kill, killpg},
    unistd::Pid,
};
use std::{
    fs,
    net::Shutdown,
    os::{
        fd::OwnedFd,
        unix::{net::UnixStream, process::ExitStatusExt},
    },
    process::Child,
    thread,
    time::Duration,
};
use virtual_hosts::waiting::poll;

/// Maximum time until nsenter has started its command.
const START_TIMEOUT: Duration = Duration::from_secs(10);

/// A job that has been started.
#[derive(Debug)]
pub(crate) struct Running<'a> {
    nodes: &'a Nodes,
    host: usize,
    nsenter: Child,
}

/// The way to signal a [`Running`] job from another thread.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Handle {
    nsenter: u32,
}

impl<'a> Running<'a> {
    /// Starts a job on its host, through the programs in `wrapper`.
    pub(crate) fn start(nodes: &'a Nodes, job: &Job, streams: [OwnedFd; 3], wrapper: &[&str]) -> Result<Running<'a>> {
        let host = nodes.find_host(&job.host)?;
        let mut command = nodes.command(host, "env")?;
        command.args(wrapper).args(["env", "--chdir"]).arg(&job.directory).arg("--");

        // Other users can read arguments, so only PATH is one: the job's own may lack the programs that lead to it.
        let variables = job.environment.iter().map(|(name, value)| (name, value));
        command.env_clear().envs(variables.clone()).env("PATH", SYSTEM_PATH);
        if let Some((_, path)) = variables.rev().find(|(name, _)| *name == "PATH") {
            command.arg(["PATH=".as_ref(), path.as_os_str()].join("".as_ref()));
        }
        command.args(&job.command);

        let [input, output, error] = streams;
        let nsenter = command.stdin(input).stdout(output).stderr(error).spawn();
        Ok(Running { nodes, host, nsenter: nsenter.map_err(|error| format!("nsenter: {error}"))? })
    }

    pub(crate) fn handle(&self) -> Handle {
        Handle { nsenter: self.nsenter.id() }
    }

    /// Waits for the job, and returns its exit status as a shell would.
    pub(crate) fn wait(mut self) -> Reply {
        let status = self.nsenter.wait().map_err(|error| format!("nsenter: {error}"))?;
        match (status.code(), status.signal()) {
            (Some(code), _) => Ok(code as u8),
            (None, Some(signal)) if signal != Signal::SIGKILL as i32 => Ok(128 + signal as u8),
            _ if self.nodes.has_power(self.host) => Ok(128 + Signal::SIGKILL as u8),
            _ => Err(format!("{} has lost its power while the command ran there", self.nodes.names()[self.host])),
        }
    }
}

impl Handle {
    /// Sends a signal to the job's process group, or to its first process if it has no group of its own. Never signals nsenter:
    /// nobody would reap the command, and its node could never be switched off.
    pub(crate) fn signal(self, signal: Signal) {
        let children = format!("/proc/{0}/task/{0}/children", self.nsenter);
        let find_command = || match fs::read_to_string(&children) {
            Ok(text) => text.trim().parse().ok().map(|pid| Some(Pid::from_raw(pid))),
            Err(_) => Some(None),
        };

        if let Some(command) = poll(START_TIMEOUT, find_command).flatten() {
            let _ignored = killpg(command, signal).or_else(|_| kill(command, signal)); // it may have exited
        }
    }
}

/// Runs a command until it exits. It gets its client's signals, and is killed if the client goes away first.
pub(crate) fn run_for_client(nodes: &Nodes, job: &Job, streams: [OwnedFd; 3], socket: &UnixStream) -> Reply {
    // In the user's session, reading the terminal would stop the whole sandbox while a shell in it is in the foreground.
    let running = Running::start(nodes, job, streams, &["setsid"])?;
    let handle = running.handle();

    thread::scope(|scope| {
        scope.spawn(move || {
            while let Some(signal) = protocol::await_signal(socket) {
                handle.signal(signal);
            }
            handle.signal(Signal::SIGKILL);
        });

        let reply = running.wait();
        let _ignored = socket.shutdown(Shutdown::Read); // the client may be gone
        reply
    })
}
