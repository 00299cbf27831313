//! A tool's connection to the CIB manager of this host or of another one. Requests block.

use crate::{
    address::Address,
    daemon::{Daemon, parse},
    error::RequestError,
    remote::{Log, Remote},
    request::message_text,
    request::{CALL_TIMEOUT, CIB_BUFFER_MIN},
};
use core_messages::{
    cib::{
        CALLBACK, COMMAND, CibError, Command, Notification, Subscription, call_of, client_id, login, output_of, rc_of,
        registration, remote_registration, socket,
    },
    results::Code,
};
use core_xml::Document;
use nix::errno::Errno;
use std::time::{Duration, Instant};

/// A connection to a CIB manager.
#[derive(Debug)]
pub struct CibManager {
    link: Link,
    /// The id that the manager has given this client.
    token: String,
    last_call: i32,
    /// Time limit for each request.
    pub timeout: Duration,
}

#[derive(Debug)]
enum Link {
    Local(Box<Daemon>),
    Remote(Remote),
}

impl CibManager {
    /// Connects to the manager that the environment names, by default to this host's. `name` is the program's, which the CIB
    /// records with each change. May ask the user for a password.
    ///
    /// # Errors
    /// The manager cannot be reached, or refuses the user.
    pub fn connect(name: &str, log: Log) -> Result<CibManager, RequestError> {
        Address::from_environment()
            .map_or_else(|| register(name), |address| log_in(&address, name, log))
            .map(CibManager::over)
    }

    /// Connects to this host's manager, whatever the environment says.
    ///
    /// # Errors
    /// As [`CibManager::connect`].
    pub fn connect_local(name: &str) -> Result<CibManager, RequestError> {
        register(name).map(CibManager::over)
    }

    fn over((link, token): (Link, String)) -> CibManager {
        CibManager { link, token, last_call: 1, timeout: CALL_TIMEOUT }
    }

    /// Returns whether the manager is this host's.
    #[must_use]
    pub fn is_local(&self) -> bool {
        matches!(self.link, Link::Local(_))
    }

    /// Sends a synchronous request, and returns its output if it has one.
    ///
    /// # Errors
    /// There is no reply, or the manager has refused the request.
    pub fn perform(&mut self, command: &Command) -> Result<Option<Document>, RequestError> {
        let (refusal, output) = self.call(command)?;
        // the managers repair that among themselves
        refusal.filter(|code| *code != CibError::DiffResync).map_or(Ok(output), |code| Err(code.into()))
    }

    /// Does the same, but returns a refusal together with its output.
    ///
    /// # Errors
    /// There is no reply.
    pub fn call(&mut self, command: &Command) -> Result<(Option<Code>, Option<Document>), RequestError> {
        self.last_call += 1;
        let request = command.document(self.last_call, &self.token);
        let reply = match &mut self.link {
            Link::Local(daemon) => {
                daemon.timeout = self.timeout;
                daemon.call(&request)?
            }
            Link::Remote(remote) => call_remote(remote, &request, self.last_call, self.timeout)?,
        };
        let code = rc_of(&reply).ok_or(Errno::EPROTO)?;
        Ok(((code != 0).then(|| Code::new(code)), output_of(&reply)))
    }

    /// Requests a notification for each change. Those from another host are lost if they arrive during a request.
    ///
    /// # Errors
    /// The connection is lost.
    pub fn subscribe(&mut self) -> Result<(), RequestError> {
        let subscription = Subscription { event: Some(Notification::Diff.name()), enabled: 1 };
        match &mut self.link {
            Link::Local(daemon) => Ok(daemon.call(&subscription.document(CALLBACK)).map(drop)?),
            Link::Remote(remote) => Ok(remote.send(message_text(&subscription.document(COMMAND)))?),
        }
    }

    /// Returns the next notification; `None` if none arrives in time.
    ///
    /// # Errors
    /// The connection is lost.
    pub fn notification(&mut self, time: Duration) -> Result<Option<Document>, RequestError> {
        match &mut self.link {
            Link::Local(daemon) => Ok(daemon.event_within(time)?),
            Link::Remote(remote) => match remote.receive(time) {
                Err(Errno::ETIME) => Ok(None),
                received => Ok(Some(parse(received?)?)),
            },
        }
    }
}

/// Returns the client's id in a manager's first message.
fn token_in(welcome: &Document) -> Result<String, Errno> {
    client_id(welcome).ok().flatten().map(str::to_owned).ok_or(Errno::EPROTO)
}

fn register(name: &str) -> Result<(Link, String), RequestError> {
    let mut daemon = Daemon::connect(socket::COMMANDS, CIB_BUFFER_MIN).map_err(|error| {
        let error = RequestError::from(error);
        // agents search for the words "not connected"
        let not_connected = Code::from(CibError::NotConnected);
        if error == Errno::ECONNREFUSED.into() {
            not_connected.into()
        } else {
            RequestError::because(not_connected, error)
        }
    })?;
    let token = token_in(&daemon.call(&registration(Some(name)))?)?;
    Ok((Link::Local(Box::new(daemon)), token))
}

fn log_in(address: &Address, name: &str, log: Log) -> Result<(Link, String), RequestError> {
    let user = address.user.as_deref().ok_or(Errno::EINVAL)?;
    let password = address.password.clone().or_else(|| sys_os::prompt_secret("Password"));
    let mut remote = address.connect(log)?;
    remote.send(login(user, password.as_deref()).direct_text())?;
    let refused = |_| RequestError::because(Errno::EPROTO, format!("the login of {user} was not accepted"));
    let token = token_in(&parse(remote.receive(CALL_TIMEOUT).map_err(refused)?)?)?;
    remote.send(message_text(&remote_registration(Some(name), &token)))?;
    Ok((Link::Remote(remote), token))
}

/// Sends a request and returns its reply. Discards other messages.
fn call_remote(
    remote: &mut Remote,
    request: &Document,
    call: i32,
    timeout: Duration,
) -> Result<Document, RequestError> {
    remote.send(message_text(request))?;
    let deadline = Instant::now() + timeout;
    while let Some(left) = deadline.checked_duration_since(Instant::now()) {
        let message = parse(remote.receive(left)?)?;
        if call_of(&message) == Some(call) {
            return Ok(message);
        }
    }
    Err(Errno::ETIME.into())
}
