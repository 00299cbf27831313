//! The client for tokio.

use super::{
    commands::{self, Section},
    error::Error,
    event::{Change, Event, Reply},
    session::{Channel, Session},
};
use crate::{
    request::CIB_BUFFER_MIN,
    tokio::{Connection, Driver},
};
use core_messages::cib::{Command, Notification, Operation, socket};
use core_xml::Document;
use futures_util::{Stream, StreamExt, stream::unfold};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

/// A connection to this host's CIB manager, for tokio. Clones share it, and each event goes to only one of them.
///
/// Each method fails with [`Error::Connection`] if there is no reply, and with [`Error::Refused`] if the manager refuses.
/// Requests keep their order, and each one can be [cancelled](crate::tokio#cancellation).
///
/// ```no_run
/// use pacemaker_client::cib::{AsyncClient, Error, Section};
/// use pacemaker_client::tokio::StreamExt;
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Error> {
/// let cib = AsyncClient::connect("my-program").await?;
/// let mut changes = cib.watch().await?;
/// while let Some(change) = changes.next().await {
///     let nodes = cib.query(Section::Nodes).await?;
///     println!("version {} has {} nodes", change?.version(), nodes.elements(nodes.root()).count());
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct AsyncClient {
    driver: Arc<Driver<Session>>,
}

impl AsyncClient {
    /// Connects. `name` is the program's, which the CIB records with each change. Dropping the future ends the attempt.
    pub async fn connect(name: &str) -> Result<AsyncClient, Error> {
        AsyncClient::connect_with(socket::COMMANDS, 0, name).await
    }

    /// Does the same with one of the manager's [`socket`]s. The IPC buffer has at least `buffer` and [`CIB_BUFFER_MIN`] bytes.
    pub async fn connect_with(socket: &'static str, buffer: usize, name: &str) -> Result<AsyncClient, Error> {
        let connection = Connection::connect(socket, buffer.max(CIB_BUFFER_MIN)).await?;
        let driver = Driver::local(connection, Session::new(Channel::Local));

        let hello = driver.with_session(|session| session.register(Some(name)));
        let welcome = driver.call(hello).await?;
        driver.with_session(|session| session.handle_welcome(&welcome))?;
        Ok(AsyncClient { driver: Arc::new(driver) })
    }

    /// Sets how long each later request may take, with its wait for earlier ones. The default is two minutes.
    pub fn set_timeout(&self, timeout: Duration) {
        self.driver.with_session(|session| session.set_timeout(timeout));
    }

    /// Returns a section. Dropping the future has no effect on the client.
    pub async fn query(&self, section: Section) -> Result<Document, Error> {
        commands::read_query(&self.call(commands::query(section)).await?)
    }

    /// Returns what an XPath finds, if anything. Several elements come as children of an `<xpath-query>`.
    /// Dropping the future has no effect on the client.
    pub async fn search(&self, xpath: &str) -> Result<Option<Document>, Error> {
        commands::read_search(&self.call(commands::search(xpath)).await?)
    }

    /// Adds an element that does not exist yet to a section.
    /// If the future is dropped, the change may still be made, but never after a later one.
    pub async fn create(&self, section: Section, element: Document) -> Result<(), Error> {
        self.call(commands::change(Operation::Create, section, element)).await?.check()
    }

    /// Merges an element's attributes and children into the one with the same name and id.
    /// If the future is dropped, the change may still be made, but never after a later one.
    pub async fn modify(&self, section: Section, element: Document) -> Result<(), Error> {
        self.call(commands::change(Operation::Modify, section, element)).await?.check()
    }

    /// Replaces the element with the same name and id.
    /// If the future is dropped, the change may still be made, but never after a later one.
    pub async fn replace(&self, section: Section, element: Document) -> Result<(), Error> {
        self.call(commands::change(Operation::Replace, section, element)).await?.check()
    }

    /// Deletes the first element with the same name and attributes. Succeeds if there is none.
    /// If the future is dropped, the change may still be made, but never after a later one.
    pub async fn delete(&self, section: Section, element: Document) -> Result<(), Error> {
        self.call(commands::change(Operation::Delete, section, element)).await?.check()
    }

    /// Sends any request. A refusal is no error here, because it may have an output: see [`Reply::check`].
    /// If the future is dropped, the request may still be carried out, but never after a later one.
    pub async fn call(&self, command: Command) -> Result<Reply, Error> {
        let request = self.driver.with_session(|session| session.call(command));
        let call = request.call;
        let message = self.driver.call(request).await?;
        Ok(self.driver.with_session(|session| session.read_reply(call, message))?)
    }

    /// Sends a request without waiting for its reply, so that many can be under way. Unless this fails, exactly one
    /// [`Event::Answer`] with this tag follows, at the latest after `timeout` if there is one.
    ///
    /// If the future is dropped, no such event follows. If the request had been sent by then, its reply is an [`Event::Unclaimed`].
    pub async fn post(&self, tag: u32, command: Command, timeout: Option<Duration>) -> Result<(), Error> {
        let deadline = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        let request = self.driver.with_session(|session| session.post(tag, command, deadline))?;
        Ok(self.driver.send(request).await?)
    }

    /// Returns whether all posted requests have been answered.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.driver.with_session(|session| session.is_idle())
    }

    /// Returns a stream of all later changes. Its last item is the error that has ended it. It discards this connection's
    /// other events. If the future is dropped, the client may have subscribed. Dropping a wait for the stream loses no change.
    pub async fn watch(&self) -> Result<impl Stream<Item = Result<Change, Error>> + Send + Unpin + use<>, Error> {
        self.subscribe(Notification::Diff).await?;

        let changes = unfold(Some(self.clone()), |client| async move {
            let client = client?;
            let change = client.next_change().await;
            let rest = change.is_ok().then_some(client);
            Some((change, rest))
        });
        Ok(Box::pin(changes.fuse()))
    }

    /// Asks for a kind of notification. The connection ends if too many of them are not fetched.
    /// If the future is dropped, the notifications may still come.
    pub async fn subscribe(&self, kind: Notification) -> Result<(), Error> {
        let request = self.driver.with_session(|session| session.subscribe(Some(kind.name()), true));
        self.driver.call(request).await?;
        Ok(())
    }

    /// Waits for the next event. No event is lost if the future is dropped.
    pub async fn next_event(&self) -> Result<Event, Error> {
        Ok(self.driver.next_event().await?)
    }

    async fn next_change(&self) -> Result<Change, Error> {
        loop {
            if let Event::Changed(change) = self.next_event().await? {
                return Ok(change);
            }
        }
    }
}
