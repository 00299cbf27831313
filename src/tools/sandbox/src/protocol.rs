//! What a client and the server say to each other: the client's standard streams, one request and one reply. Meanwhile, the client
//! sends one byte for each signal that it gets.
//!
//! Both are the same program, and each makes sure that the other belongs to the same user.

use crate::Result;
use nix::{
    errno::Errno,
    poll::{PollFd, PollFlags, PollTimeout, poll},
    sys::{
        signal::{SigSet, Signal},
        signalfd::SignalFd,
        socket::{getsockopt, sockopt::PeerCredentials},
    },
    unistd::{Uid, geteuid},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::{
    env,
    ffi::OsString,
    fs,
    io::{self, Read, Write},
    os::{
        fd::{AsFd, OwnedFd},
        linux::net::SocketAddrExt,
        unix::net::{SocketAddr, UnixStream},
    },
};
use sys_namespaces::streams;

/// The server's socket inside the sandbox.
pub(crate) const SOCKET: &str = "/var/lib/systole/sandbox/socket";

/// The variable that names the sandbox for orders from outside.
pub(crate) const NAME_VARIABLE: &str = "SYSTOLE_SANDBOX";

/// Maximum length of a message in bytes. The kernel allows fewer for arguments and environment.
const MESSAGE_MAX: u32 = 64 << 20;

/// A command, and what it inherits from its caller.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Job {
    pub(crate) host: String,
    pub(crate) command: Vec<OsString>,
    pub(crate) environment: Vec<(OsString, OsString)>,
    pub(crate) directory: OsString,
}

impl Job {
    /// Describes a command of this process.
    pub(crate) fn describe(host: &str, command: &[OsString]) -> Result<Job> {
        let directory = env::current_dir().map_err(|error| format!("the current directory: {error}"))?;

        // Debian's users lack the directory of the cluster's tools.
        let mut path = env::var_os("PATH").unwrap_or_else(|| "/usr/bin:/bin".into());
        if !path.as_encoded_bytes().ends_with(b":/usr/sbin") {
            path.push(":/usr/sbin");
        }

        // The command's own orders must go to the sandbox around it.
        let inherited = env::vars_os().filter(|(name, _)| name != NAME_VARIABLE && name != "PATH");
        Ok(Job {
            host: host.to_owned(),
            command: command.to_vec(),
            environment: inherited.chain([("PATH".into(), path)]).collect(),
            directory: directory.into(),
        })
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    /// The launcher's request, with the user's id on the machine.
    Start(Job, u32),
    Run(Job),
    Order(Vec<String>),
}

/// The exit status for the client, or why the request has failed.
pub(crate) type Reply = Result<u8>;

/// Returns the address of a user's named sandbox. It is abstract, so no file can be left behind.
pub(crate) fn address(user: Uid, name: &str) -> io::Result<SocketAddr> {
    SocketAddr::from_abstract_name(format!("systole-sandbox-{user}-{name}"))
}

/// Fails unless the peer is this process's user. Anybody can bind or reach an abstract socket.
pub(crate) fn require_same_user(socket: &UnixStream) -> io::Result<()> {
    if getsockopt(socket, PeerCredentials)?.uid() == geteuid().as_raw() {
        return Ok(());
    }
    Err(io::Error::other("its socket belongs to another user"))
}

/// Sends a request, and waits for its reply. Passes these signals on, unless this process ignores them.
pub(crate) fn ask(mut socket: &UnixStream, request: &Request, passed: &[Signal]) -> io::Result<Reply> {
    send(socket, request)?;

    let ignored = read_ignored_signals();
    let caught: SigSet = passed.iter().copied().filter(|signal| ignored & (1 << (*signal as u32 - 1)) == 0).collect();
    caught.thread_block()?;
    let signals = SignalFd::new(&caught)?;

    loop {
        let mut sources = [socket.as_fd(), signals.as_fd()].map(|source| PollFd::new(source, PollFlags::POLLIN));
        match poll(&mut sources, PollTimeout::NONE) {
            Err(Errno::EINTR) => {}
            Err(error) => return Err(error.into()),
            Ok(_) if sources[0].any() == Some(true) => return read(socket),
            Ok(_) => {
                let number = signals.read_signal()?.map_or(0, |signal| signal.ssi_signo as u8);
                let _ignored = socket.write_all(&[number]); // the reply may be under way
            }
        }
    }
}

/// Returns a bit for each signal that this process ignores, as under nohup(1).
fn read_ignored_signals() -> u64 {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).unwrap_or_default()
}

/// Waits for the client's next signal. Returns `None` when it is gone.
pub(crate) fn await_signal(mut socket: &UnixStream) -> Option<Signal> {
    let mut number = [0];
    socket.read_exact(&mut number).ok()?;
    Signal::try_from(i32::from(number[0])).ok()
}

pub(crate) fn send(socket: &UnixStream, request: &Request) -> io::Result<()> {
    streams::send(socket)?;
    write(socket, request)
}

/// Returns a request, with the client's standard input, output and error.
pub(crate) fn receive(socket: &UnixStream) -> io::Result<(Request, [OwnedFd; 3])> {
    let streams = streams::receive(socket)?;
    Ok((read(socket)?, streams))
}

/// Writes a message after its length.
pub(crate) fn write(mut socket: &UnixStream, message: &impl Serialize) -> io::Result<()> {
    let text = serde_json::to_vec(message)?;
    let length = u32::try_from(text.len()).map_err(io::Error::other)?;
    socket.write_all(&[&length.to_ne_bytes()[..], &text].concat())
}

pub(crate) fn read<T: DeserializeOwned>(mut socket: &UnixStream) -> io::Result<T> {
    let mut length = [0; 4];
    socket.read_exact(&mut length).map_err(|_| io::Error::other("it has ended"))?;

    let mut text = Vec::new();
    socket.take(u32::from_ne_bytes(length).min(MESSAGE_MAX).into()).read_to_end(&mut text)?;
    Ok(serde_json::from_slice(&text)?)
}
