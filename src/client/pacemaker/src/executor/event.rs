//! What an executor reports to its clients. Events own the received message, and copy nothing from it.

use crate::CallId;
use core_agents::{ExecStatus, ocf};
use core_messages::executor::{self as messages, Operation, ResultNotice, is_relayed};
use core_xml::Document;
use std::{fmt, time::Duration};

/// A notification of the executor. A client also gets those for the requests of other clients, such as the controller.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Event {
    /// An operation has ended, or one run of a recurring operation.
    Finished(Report),
    /// A client has registered a resource.
    Registered(Notice),
    /// A client has removed a resource.
    Unregistered(Notice),
    /// A client has checked its connection.
    Poked(Notice),
    /// Another client has connected to a remote node's executor.
    NewClient(Notice),
    /// A program on a remote node has a message for the cluster. Only a [proxy](super::Settings::is_proxy) gets these.
    Relayed(Notice),
}

impl Event {
    /// Reads a notification. Returns `None` for an unknown one.
    pub(super) fn read(message: Document) -> Option<Event> {
        if is_relayed(&message) {
            return Some(Event::Relayed(Notice(message)));
        }

        let operation = messages::Event::of(&message)?.operation;
        let notice = Notice(message);
        match operation {
            Operation::Execute => Some(Event::Finished(Report(notice))),
            Operation::Register => Some(Event::Registered(notice)),
            Operation::Unregister => Some(Event::Unregistered(notice)),
            Operation::Poke => Some(Event::Poked(notice)),
            Operation::NewClient => Some(Event::NewClient(notice)),
            _ => None,
        }
    }

    /// Returns the part that all events have.
    #[must_use]
    pub fn notice(&self) -> &Notice {
        match self {
            Event::Finished(Report(notice))
            | Event::Registered(notice)
            | Event::Unregistered(notice)
            | Event::Poked(notice)
            | Event::NewClient(notice)
            | Event::Relayed(notice) => notice,
        }
    }
}

/// The part that all events have.
#[derive(Clone)]
pub struct Notice(Document);

impl Notice {
    /// Returns the executor's number for the request that has caused the event, or [`CallId::NONE`].
    #[must_use]
    pub fn call(&self) -> CallId {
        messages::Event::of(&self.0).map_or(CallId::NONE, |event| CallId(event.call))
    }

    /// Returns the id of the resource, if the event is about one.
    #[must_use]
    pub fn resource(&self) -> Option<&str> {
        messages::Event::of(&self.0)?.resource
    }

    /// Returns the message as it was received.
    #[must_use]
    pub fn message(&self) -> &Document {
        &self.0
    }
}

impl fmt::Debug for Notice {
    /// Leaves out the message, whose parameters may contain a password.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Notice").field("call", &self.call()).field("resource", &self.resource()).finish()
    }
}

/// The result of an operation. It is displayed as `web start: ok`.
#[derive(Clone)]
pub struct Report(Notice);

impl Report {
    fn fields(&self) -> ResultNotice<'_> {
        ResultNotice::of(self.0.message())
    }

    /// Returns the number that [`Client::submit`](super::Client::submit) has returned for the operation.
    #[must_use]
    pub fn call(&self) -> CallId {
        self.0.call()
    }

    /// Returns the id of the resource.
    #[must_use]
    pub fn resource(&self) -> &str {
        self.0.resource().unwrap_or_default()
    }

    /// Returns the agent's action, such as `start`.
    #[must_use]
    pub fn action(&self) -> &str {
        self.fields().action.unwrap_or_default()
    }

    /// Returns the interval of a recurring operation; `None` if the operation runs once.
    #[must_use]
    pub fn interval(&self) -> Option<Duration> {
        let milliseconds = self.fields().interval;
        (milliseconds > 0).then(|| Duration::from_millis(milliseconds.into()))
    }

    /// Returns whether the agent has run and exited with [`ocf::OK`].
    #[must_use]
    pub fn is_success(&self) -> bool {
        self.status() == ExecStatus::Done && self.code() == ocf::OK
    }

    /// Returns whether the agent has run to its end, or else why not.
    #[must_use]
    pub fn status(&self) -> ExecStatus {
        ExecStatus::of(self.fields().status)
    }

    /// Returns the agent's exit code as one of [`ocf`], whatever its class. It only counts with [`ExecStatus::Done`].
    #[must_use]
    pub fn code(&self) -> i32 {
        self.fields().code
    }

    /// Returns the reason that the agent or the executor has given for a failure.
    #[must_use]
    pub fn reason(&self) -> Option<&str> {
        self.fields().reason
    }

    /// Returns the agent's standard error or, if that is empty, its standard output.
    #[must_use]
    pub fn output(&self) -> Option<&str> {
        self.fields().output
    }

    /// Returns the parameters that the agent got.
    pub fn parameters(&self) -> impl Iterator<Item = (&str, &str)> {
        ResultNotice::parameters_in(self.0.message())
    }
}

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let result = match self.status() {
            ExecStatus::Done => ocf::describe(self.code()),
            status => status.name(),
        };
        write!(formatter, "{} {}: {result}", self.resource(), self.action())?;
        self.reason().map_or(Ok(()), |reason| write!(formatter, " ({reason})"))
    }
}

impl fmt::Debug for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.fields().fmt(formatter)
    }
}
