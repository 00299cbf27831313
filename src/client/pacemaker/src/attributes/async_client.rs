//! The client for tokio.

use super::session::{Command, Error, Session};
use crate::{
    request::CALL_TIMEOUT,
    tokio::{Connection, Driver},
};
use core_messages::attributes::{Change, NAME, SyncPoint, Values};
use std::{sync::Arc, time::Duration};

/// A connection to this host's attribute daemon, for tokio. Clones share it.
///
/// Requests keep their order, and each one can be [cancelled](crate::tokio#cancellation).
#[derive(Clone, Debug)]
pub struct AsyncClient {
    driver: Arc<Driver<Session>>,
}

impl AsyncClient {
    /// Connects. That and each request may take two minutes. Dropping the future ends the attempt.
    pub async fn connect() -> Result<AsyncClient, Error> {
        AsyncClient::connect_with(0, CALL_TIMEOUT).await
    }

    /// Does the same with an IPC buffer of at least `buffer` bytes, and another timeout for the requests.
    pub async fn connect_with(buffer: usize, timeout: Duration) -> Result<AsyncClient, Error> {
        let driver = Driver::local(Connection::connect(NAME, buffer).await?, Session::new(timeout));
        Ok(AsyncClient { driver: Arc::new(driver) })
    }

    /// Makes changes of one kind. Without a `point`, returns as soon as the daemon has received them.
    /// If the future is dropped, they may still be made, but never after later ones.
    pub async fn update(&self, changes: &[Change], point: Option<SyncPoint>) -> Result<(), Error> {
        self.command(Command::Update(changes, point)).await
    }

    /// Sends any command, and waits for its acknowledgement.
    /// If the future is dropped, it may still be carried out, but never after a later one.
    pub async fn command(&self, command: Command<'_>) -> Result<(), Error> {
        let request = self.driver.with_session(|session| session.command(command));
        Session::read_acknowledgement(&self.driver.call(request).await?)
    }

    /// Returns an attribute's value on one node, or on all. An unknown attribute has none.
    /// Dropping the future has no effect on the client.
    pub async fn query(&self, name: &str, node: Option<&str>) -> Result<Values, Error> {
        let request = self.driver.with_session(|session| session.query(name, node));
        Session::read_values(&self.driver.call(request).await?)
    }
}
