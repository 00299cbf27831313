//! Requests to this node's fencer.

use crate::TIMES;
use core_admin::monitor::FenceHistory;
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::NodeName;
use core_messages::{
    fencer::{self, Call, Event, FenceResult, Notification, Options, Request, code, errno},
    results::Code,
};
use core_types::Release;
use core_xml::Document;
use nix::errno::Errno;
use pacemaker_client::{Daemon, RequestError};
use std::time::{Duration, Instant};

/// Time that the fencer gets beyond a request's timeout, so that it can report that itself.
const MARGIN: Duration = Duration::from_secs(60);

fn with_margin(seconds: i32) -> Duration {
    Duration::from_secs(seconds.try_into().unwrap_or(0)) + MARGIN
}

/// A connection to the fencer.
pub struct Fencer {
    daemon: Daemon,
    /// The id that the fencer has given this client.
    token: String,
    last_call: i32,
}

impl Fencer {
    /// Connects within a time. The history shows `name` as the client.
    pub fn connect(name: &str, timeout: Duration) -> Result<Fencer, RequestError> {
        let mut daemon = Daemon::connect_within(fencer::NAME, 0, timeout).map_err(|_| Errno::ENOTCONN)?;
        let token =
            fencer::client_id(&daemon.call(&fencer::registration(Some(name)))?).ok_or(Errno::EPROTO)?.to_owned();
        Ok(Fencer { daemon, token, last_call: 1 })
    }

    fn message(&mut self, request: Request, options: Options, timeout: i32) -> Document {
        self.last_call += 1;
        Call { request, options: options | Options::ALLOW_SELF, timeout }.document(&self.token, self.last_call)
    }

    /// Returns the reply to a request that has succeeded. `timeout` is in seconds.
    pub fn call(&mut self, request: Request, options: Options, timeout: i32) -> Result<Document, RequestError> {
        let message = self.message(request, options | Options::SYNCHRONOUS, timeout);
        self.daemon.timeout = with_margin(timeout);
        let reply = self.daemon.call(&message)?;
        match errno::of(&FenceResult::of(&reply, reply.root()).outcome) {
            0 => Ok(reply),
            errno => Err(Code::new(errno).into()),
        }
    }

    /// Runs an action of a device, and returns the agent's output. `timeout` is in seconds.
    pub fn execute(&mut self, device: &str, action: &str, timeout: i32) -> Result<String, RequestError> {
        let request = Request::Execute { device: device.to_owned(), action: action.to_owned(), target: None };
        let reply = self.call(request, Options::empty(), timeout)?;
        Ok(FenceResult::of(&reply, reply.root()).output.unwrap_or_default())
    }

    /// Returns the history of a node, by default of all.
    pub fn history(
        &mut self,
        target: Option<&str>,
        options: Options,
        release: Release,
    ) -> Result<FenceHistory, RequestError> {
        let reply = self.call(Request::History { target: target.map(NodeName::from) }, options, 0)?;
        Ok(FenceHistory::new(fencer::history_in(&reply), TIMES, release))
    }

    /// Asks for notifications of an event.
    pub fn subscribe(&mut self, event: Event) -> Result<(), RequestError> {
        Ok(self.daemon.call(&fencer::subscription(event.name(), true)).map(drop)?)
    }

    /// Returns the next notification; `None` if none arrives in time.
    pub fn notification(&mut self, time: Duration) -> Result<Option<Notification>, RequestError> {
        Ok(self.daemon.event_within(time)?.as_ref().and_then(Notification::of))
    }

    /// Requests fencing, and waits for its end. Times are in seconds.
    pub fn fence(
        &mut self,
        target: &str,
        action: &str,
        [timeout, tolerance, delay]: [i32; 3],
    ) -> Result<Outcome, RequestError> {
        self.subscribe(Event::Fence)?;
        let request = Request::Fence { target: target.into(), action: action.to_owned(), tolerance, delay };
        let message = self.message(request, Options::empty(), timeout);
        self.daemon.send(&message)?;
        let mut deadline = Instant::now() + with_margin(timeout.saturating_add(delay.max(0)));
        while let Some(left) = deadline.checked_duration_since(Instant::now()) {
            match self.notification(left)? {
                Some(Notification::Result(call, result)) if call == self.last_call => return Ok(result.outcome),
                // several devices need longer than one
                Some(Notification::Timeout(_, seconds)) => {
                    deadline = deadline.max(Instant::now() + with_margin(seconds));
                }
                // a request that another node takes over has no reply
                Some(Notification::Event(_, end))
                    if end.target.as_ref().is_some_and(|name| name.eq_ignore_ascii_case(target))
                        && end.action.as_deref() == Some(action) =>
                {
                    return Ok(end.result.outcome);
                }
                _ => {}
            }
        }
        Ok(Outcome::new(code::ERROR, ExecStatus::Timeout))
    }
}
