//! The client for tokio.

use super::{
    Command, Error, Event, Greeting, Incoming, Operation, Report, Session, Settings,
    kept::Kept,
    operation::{read_call, read_cancellation, read_removal, read_result, registration},
};
use crate::{
    CallId,
    tokio::{Connection, Driver, RemoteLink},
};
use core_messages::executor::NAME;
use core_xml::Document;
use futures_util::{Stream, stream};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// A connection to an executor, as [`Client`](super::Client), which explains the methods. Several tasks may share it, for example
/// one for requests and one for events. Requests keep their order, and each one can be [cancelled](crate::tokio#cancellation).
///
/// ```no_run
/// use pacemaker_client::executor::{AsyncClient, Error, Operation};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Error> {
/// let mut executor = AsyncClient::connect("my-program").await?;
/// executor.register("demo", "ocf:pacemaker:Dummy").await?;
/// for action in ["start", "monitor", "stop"] {
///     println!("{}", executor.run(&Operation::new("demo", action)).await?);
/// }
/// executor.unregister("demo").await?;
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct AsyncClient {
    driver: Driver<Session>,
    greeting: Greeting,
    kept: Mutex<Kept>,
}

impl AsyncClient {
    /// Connects to this host's executor, whose log calls the client `name`. Dropping the future ends the attempt.
    ///
    /// # Errors
    /// The executor does not run, or refuses this user.
    pub async fn connect(name: &str) -> Result<AsyncClient, Error> {
        AsyncClient::connect_with(Settings::new(name), 0).await
    }

    /// Does the same with other settings. `buffer` is the minimum size of the IPC buffer in bytes.
    ///
    /// # Errors
    /// As [`AsyncClient::connect`].
    pub async fn connect_with(settings: Settings, buffer: usize) -> Result<AsyncClient, Error> {
        AsyncClient::open(Driver::local(Connection::connect(NAME, buffer).await?, Session::local(settings))).await
    }

    /// Registers with the executor of a remote node; see [`Client::over`](super::Client::over). Dropping the future closes
    /// the link.
    ///
    /// # Errors
    /// The connection is lost, or the executor refuses the client.
    pub async fn over(link: RemoteLink, name: &str) -> Result<AsyncClient, Error> {
        AsyncClient::open(Driver::remote(link, Session::remote(Settings::new(name)))).await
    }

    async fn open(driver: Driver<Session>) -> Result<AsyncClient, Error> {
        let greeting = driver.register().await?;
        Ok(AsyncClient { driver, greeting, kept: Mutex::default() })
    }

    /// Returns what the executor has said about itself.
    #[must_use]
    pub fn greeting(&self) -> &Greeting {
        &self.greeting
    }

    /// Tells the executor the agent of a resource, such as `ocf:heartbeat:IPaddr2` or `systemd:nginx`. If the future is dropped, the
    /// resource may still be registered.
    ///
    /// # Errors
    /// The agent's name is invalid, or the request has failed.
    pub async fn register(&self, resource: &str, agent: &str) -> Result<(), Error> {
        read_result(&self.call(&registration(resource, agent)?).await?).map(drop)
    }

    /// Makes the executor forget a resource. It does not stop the resource. If the future is dropped, it may still be forgotten.
    ///
    /// # Errors
    /// The request has failed.
    pub async fn unregister(&self, resource: &str) -> Result<(), Error> {
        read_removal(&self.call(&Command::unregister(Some(resource))).await?)
    }

    /// Runs an operation and returns its first result. It needs the client for itself, because another task could take that
    /// event. If the future is dropped, the operation may still run, and its result is then an event.
    ///
    /// # Errors
    /// As [`Client::run`](super::Client::run).
    pub async fn run(&mut self, operation: &Operation) -> Result<Report, Error> {
        self.kept().check_room()?;
        let call = self.submit(operation).await?;
        loop {
            self.kept().check_room()?;
            let event = self.receive().await?;
            if let Some(report) = self.kept().sift(event, call) {
                return Ok(report);
            }
        }
    }

    /// Queues an operation. Each result arrives as an [`Event::Finished`] with the returned number. If the future is dropped, the
    /// operation may still run, and its results are still events.
    ///
    /// # Errors
    /// The resource is not registered, or the request has failed.
    pub async fn submit(&self, operation: &Operation) -> Result<CallId, Error> {
        read_call(&self.call(&operation.request()).await?)
    }

    /// Cancels a queued or recurring operation. Returns false if there is none. If the future is dropped, it may still be cancelled.
    ///
    /// # Errors
    /// As [`AsyncClient::submit`].
    pub async fn cancel(&self, operation: &Operation) -> Result<bool, Error> {
        read_cancellation(&self.call(&operation.cancellation()).await?)
    }

    /// Sends any request of the protocol, and returns its reply, which may be a refusal. If the future is dropped, the request may
    /// still be carried out.
    ///
    /// # Errors
    /// There is no reply.
    pub async fn call(&self, command: &Command) -> Result<Document, Error> {
        let request = self.driver.with_session(|session| session.request(command))?;
        Ok(self.driver.call(request).await?)
    }

    /// Waits for the next event. No event is lost if the future is dropped.
    ///
    /// # Errors
    /// The connection has ended, and all its events were returned.
    pub async fn next_event(&self) -> Result<Event, Error> {
        let kept = self.kept().pop();
        match kept {
            Some(event) => Ok(event),
            None => self.receive().await,
        }
    }

    /// Returns a stream of the events, which ends after the first error. [`crate::tokio::StreamExt`] has its methods.
    /// No event is lost if the stream or a wait for it is dropped.
    pub fn events(&self) -> impl Stream<Item = Result<Event, Error>> + Send + Unpin {
        Box::pin(stream::unfold(Some(self), async |client| {
            let next = client?.next_event().await;
            let remaining = if next.is_ok() { client } else { None };
            Some((next, remaining))
        }))
    }

    /// Reads the next event from the connection. Skips the replies to calls that have timed out.
    async fn receive(&self) -> Result<Event, Error> {
        loop {
            if let Incoming::Event(event) = self.driver.next_event().await? {
                return Ok(event);
            }
        }
    }

    fn kept(&self) -> MutexGuard<'_, Kept> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Driver<Session> {
    /// Registers with the executor. A proxy uses the driver itself, because it needs replies in order with events. If the future is
    /// dropped, drop the driver, too.
    ///
    /// # Errors
    /// There is no reply, or the executor refuses the client.
    pub async fn register(&self) -> Result<Greeting, Error> {
        let reply = self.call(self.with_session(Session::register)).await?;
        Ok(self.with_session(|session| session.read_welcome(&reply))?)
    }
}
