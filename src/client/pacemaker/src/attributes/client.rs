//! The client whose requests block.

use super::session::{Command, Error, Session};
use crate::{blocking::Driver, daemon::Daemon, request::CALL_TIMEOUT};
use core_messages::attributes::{Change, NAME, SyncPoint, Values};
use std::time::Duration;

/// A connection to this host's attribute daemon. Its requests block. The [module](super) has an example.
#[derive(Debug)]
pub struct Client {
    driver: Driver<Session>,
}

impl Client {
    /// Connects. That and each request may take two minutes.
    pub fn connect() -> Result<Client, Error> {
        Client::connect_within(CALL_TIMEOUT)
    }

    /// Does the same with another timeout.
    pub fn connect_within(timeout: Duration) -> Result<Client, Error> {
        Ok(Client { driver: Driver::local(Daemon::connect_within(NAME, 0, timeout)?, Session::new(timeout)) })
    }

    /// Makes changes of one kind. Without a `point`, returns as soon as the daemon has received them.
    pub fn update(&mut self, changes: &[Change], point: Option<SyncPoint>) -> Result<(), Error> {
        self.command(Command::Update(changes, point))
    }

    /// Sends any command, and waits for its acknowledgement.
    pub fn command(&mut self, command: Command<'_>) -> Result<(), Error> {
        let request = self.driver.session().command(command);
        Session::read_acknowledgement(&self.driver.call(request)?)
    }

    /// Returns an attribute's value on one node, or on all. An unknown attribute has none.
    pub fn query(&mut self, name: &str, node: Option<&str>) -> Result<Values, Error> {
        let request = self.driver.session().query(name, node);
        Session::read_values(&self.driver.call(request)?)
    }
}
