//! The client whose calls block.

use super::{
    Command, Error, Event, Greeting, Incoming, Operation, Report, Session, Settings,
    kept::Kept,
    operation::{read_call, read_cancellation, read_removal, read_result, registration},
};
use crate::{CallId, Daemon, Remote, blocking::Driver};
use core_messages::executor::NAME;
use core_xml::Document;
use std::{
    iter,
    time::{Duration, Instant},
};

/// A connection to an executor. It starts no thread, and disconnects when it is dropped.
///
/// Fetch its events from time to time, even if you need none: an executor drops a client that has too many waiting.
#[derive(Debug)]
pub struct Client {
    driver: Driver<Session>,
    greeting: Greeting,
    kept: Kept,
}

impl Client {
    /// Connects to this host's executor, whose log calls the client `name`.
    ///
    /// # Errors
    /// The executor does not run, or refuses this user.
    pub fn connect(name: &str) -> Result<Client, Error> {
        Client::open(Driver::local(Daemon::connect(NAME, 0)?, Session::local(Settings::new(name))))
    }

    /// Registers with the executor of a remote node, over a connection that is encrypted for [`super::REMOTE_USER`]. If the node
    /// is in a cluster, its controller takes the new client for a successor, and gives up its own connection.
    ///
    /// # Errors
    /// The connection is lost, or the executor refuses the client.
    pub fn over(remote: Remote, name: &str) -> Result<Client, Error> {
        Client::open(Driver::remote(remote, Session::remote(Settings::new(name))))
    }

    fn open(mut driver: Driver<Session>) -> Result<Client, Error> {
        let hello = driver.session().register();
        let reply = driver.call(hello)?;
        let greeting = driver.session().read_welcome(&reply)?;
        Ok(Client { driver, greeting, kept: Kept::default() })
    }

    /// Returns what the executor has said about itself.
    #[must_use]
    pub fn greeting(&self) -> &Greeting {
        &self.greeting
    }

    /// Tells the executor the agent of a resource, such as `ocf:heartbeat:IPaddr2` or `systemd:nginx`. It replaces another agent
    /// of that resource. A missing agent only shows in the result of an operation.
    ///
    /// # Errors
    /// The agent's name is invalid, or the request has failed.
    pub fn register(&mut self, resource: &str, agent: &str) -> Result<(), Error> {
        read_result(&self.call(&registration(resource, agent)?)?).map(drop)
    }

    /// Makes the executor forget a resource, and cancels its queued and recurring operations. It does not stop the resource.
    ///
    /// # Errors
    /// The request has failed.
    pub fn unregister(&mut self, resource: &str) -> Result<(), Error> {
        read_removal(&self.call(&Command::unregister(Some(resource)))?)
    }

    /// Runs an operation and returns its first result. It first waits for the resource's earlier operations. Other events are kept.
    ///
    /// # Errors
    /// As [`Client::submit`], and [`crate::Error::Busy`] if 10,000 events are kept. The operation may then still run.
    pub fn run(&mut self, operation: &Operation) -> Result<Report, Error> {
        self.kept.check_room()?;
        let call = self.submit(operation)?;
        loop {
            self.kept.check_room()?;
            if let Some(report) = self.receive(None)?.and_then(|event| self.kept.sift(event, call)) {
                return Ok(report);
            }
        }
    }

    /// Queues an operation. Each result arrives as an [`Event::Finished`] with the returned number.
    ///
    /// # Errors
    /// The resource is not registered, or the request has failed.
    pub fn submit(&mut self, operation: &Operation) -> Result<CallId, Error> {
        read_call(&self.call(&operation.request())?)
    }

    /// Cancels the queued or recurring operation that has this one's resource, action and interval. Its last result has the
    /// status [`Cancelled`](super::ExecStatus::Cancelled). Returns false if there is none.
    ///
    /// # Errors
    /// As [`Client::submit`].
    pub fn cancel(&mut self, operation: &Operation) -> Result<bool, Error> {
        read_cancellation(&self.call(&operation.cancellation())?)
    }

    /// Sends any request of the protocol, and returns its reply, which may be a refusal.
    ///
    /// # Errors
    /// There is no reply.
    pub fn call(&mut self, command: &Command) -> Result<Document, Error> {
        let request = self.driver.session().request(command)?;
        Ok(self.driver.call(request)?)
    }

    /// Returns the next event; `None` if there is none within `timeout`. Without a timeout, waits until there is one.
    ///
    /// # Errors
    /// The executor has sent an invalid message, or the connection has ended and all its events were returned.
    pub fn next_event(&mut self, timeout: Option<Duration>) -> Result<Option<Event>, Error> {
        match self.kept.pop() {
            Some(event) => Ok(Some(event)),
            None => self.receive(timeout),
        }
    }

    /// Returns an iterator that waits for each event. It ends after the first error.
    pub fn events(&mut self) -> impl Iterator<Item = Result<Event, Error>> {
        let mut has_failed = false;
        iter::from_fn(move || {
            if has_failed {
                return None;
            }
            self.next_event(None).inspect_err(|_| has_failed = true).transpose()
        })
    }

    /// Reads the next event from the connection. Skips the replies to calls that have timed out.
    fn receive(&mut self, timeout: Option<Duration>) -> Result<Option<Event>, Error> {
        let start = Instant::now();
        loop {
            match self.driver.next_event(timeout.map(|timeout| timeout.saturating_sub(start.elapsed())))? {
                Some(Incoming::Event(event)) => return Ok(Some(event)),
                Some(_) => {}
                None => return Ok(None),
            }
        }
    }
}
