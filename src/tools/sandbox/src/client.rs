//! Gives an order to a sandbox: the one around this process, or a named one.

use crate::{
    Result,
    options::check_name,
    protocol::{self, Job, NAME_VARIABLE, Request, SOCKET},
};
use nix::{sys::signal::Signal, unistd::geteuid};
use std::{
    env,
    ffi::{OsStr, OsString},
    io,
    os::unix::net::UnixStream,
    time::Duration,
};
use virtual_hosts::waiting::poll;

/// The signals that `run` passes on to its command.
const PASSED: [Signal; 6] =
    [Signal::SIGHUP, Signal::SIGINT, Signal::SIGQUIT, Signal::SIGTERM, Signal::SIGUSR1, Signal::SIGUSR2];

/// Maximum time until the name of a sandbox is free after `down`.
const END_TIMEOUT: Duration = Duration::from_secs(10);

/// Has a sandbox carry out an order. Returns the exit status.
pub fn order(name: Option<&OsStr>, words: &[OsString]) -> Result<u8> {
    let name = name.map(OsStr::to_owned).or_else(|| env::var_os(NAME_VARIABLE).filter(|name| !name.is_empty()));
    let name = name.map(|name| check_name(&name.to_string_lossy())).transpose()?;
    let socket = connect(name.as_deref())?;

    let reply = match words {
        [verb, host, command @ ..] if verb == "run" && !command.is_empty() => {
            protocol::ask(&socket, &Request::Run(Job::describe(&host.to_string_lossy(), command)?), &PASSED)
        }
        _ => {
            let words = words.iter().map(|word| word.to_string_lossy().into_owned()).collect();
            protocol::ask(&socket, &Request::Order(words), &[])
        }
    };
    let status = reply.map_err(|error| format!("the sandbox does not answer: {error}"))??;

    // The caller may use the name again at once.
    if words == ["down"] {
        poll(END_TIMEOUT, || connect(name.as_deref()).err()).ok_or("the sandbox has not ended")?;
    }
    Ok(status)
}

fn connect(name: Option<&str>) -> Result<UnixStream> {
    let Some(name) = name else {
        let advice = "orders only work inside a sandbox, or with --name. \
                      To start one, put two dashes before a command: systole-sandbox -- bash";
        return UnixStream::connect(SOCKET).map_err(|error| match error.kind() {
            io::ErrorKind::PermissionDenied => "only root can give orders inside a sandbox".to_owned(),
            _ => advice.to_owned(),
        });
    };

    let socket = protocol::address(geteuid(), name).and_then(|address| UnixStream::connect_addr(&address));
    let socket = socket.map_err(|_| {
        format!("you have no sandbox `{name}`, or it has ended; start it with: systole-sandbox up {name}")
    })?;
    protocol::require_same_user(&socket).map_err(|error| format!("can't use the sandbox `{name}`: {error}"))?;
    Ok(socket)
}
