//! Follows the status by the CIB's patches, across gaps and restarts of the daemons.

use super::manager;
use crate::{error::Error, shared::cib::Mirror, status::Status};
use core_messages::cib::{CallOptions, Command, Operation};
use core_xml::{Document, Version};
use pacemaker_client::{
    CALL_TIMEOUT,
    cib::{Client, Section},
};
use std::{thread, time::Duration};

/// Time without a change after which the manager must prove that it lives. Also the delay before another connection.
const INTERVAL: Duration = Duration::from_secs(1);
/// Time that the manager has for that proof.
const PROOF_TIMEOUT: Duration = Duration::from_secs(5);

/// An endless iterator over the cluster's status: first the current one, and then each one that differs.
///
/// An error means that the status is unknown from now on, because the CIB manager has exited or has not answered for five
/// seconds. The watch then connects again by itself, and its next item is the current status.
///
/// A reader that is slower than the cluster skips to the newest status. If it falls behind by thousands of changes, the
/// manager ends its connection, so an error comes first.
#[derive(Debug)]
pub struct Watch {
    connection: Option<Connection>,
    /// The newest item; `None` before the first.
    reported: Option<Result<Status, Error>>,
}

#[derive(Debug)]
struct Connection {
    manager: Client,
    mirror: Mirror,
}

impl Watch {
    pub(super) fn new() -> Watch {
        Watch { connection: None, reported: None }
    }

    /// Waits about a second for the next item.
    pub(crate) fn step(&mut self) -> Option<Result<Status, Error>> {
        let item = self.read().transpose()?;
        if item.is_err() {
            self.connection = None;
        }

        // One error stands for a whole outage.
        let is_known = match (&self.reported, &item) {
            (Some(Ok(old)), Ok(new)) => old == new,
            (Some(Err(_)), Err(_)) => true,
            _ => false,
        };
        if is_known {
            return None;
        }

        self.reported = Some(item.clone());
        Some(item)
    }

    /// Returns the status if the CIB may have changed.
    fn read(&mut self) -> Result<Option<Status>, Error> {
        let connection = match &mut self.connection {
            Some(connection) => {
                if !connection.await_change()? {
                    return Ok(None);
                }
                connection
            }
            None => {
                if self.reported.is_some() {
                    thread::sleep(INTERVAL);
                }
                let mut manager = manager::connect()?;
                self.connection.insert(Connection { mirror: Mirror::subscribe(&mut manager)?, manager })
            }
        };

        let cib = connection.mirror.current(|| connection.manager.query(Section::All))?;
        Status::of_cib(cib).map(Some)
    }
}

impl Connection {
    /// Returns whether the CIB has changed, or does so within [`INTERVAL`].
    fn await_change(&mut self) -> Result<bool, Error> {
        if self.mirror.update(&mut self.manager, INTERVAL, |_| ())? {
            return Ok(true);
        }

        // Silence could also be a hung manager, or a change that its client has hidden from subscribers.
        let version = self.query_version()?;
        if self.mirror.update(&mut self.manager, Duration::ZERO, |_| ())? {
            return Ok(true);
        }

        let has_gap = self.mirror.copy().map(version_of) != version;
        if has_gap {
            self.mirror.discard();
        }
        Ok(has_gap)
    }

    fn query_version(&mut self) -> Result<Option<Version>, Error> {
        self.manager.set_timeout(PROOF_TIMEOUT);
        let reply =
            self.manager.call(Command::new(Operation::Query, CallOptions::SCOPE_LOCAL | CallOptions::NO_CHILDREN))?;
        self.manager.set_timeout(CALL_TIMEOUT);

        reply.check()?;
        Ok(reply.output().as_ref().map(version_of))
    }
}

fn version_of(cib: &Document) -> Version {
    Version::of(cib, cib.root(), Version::default())
}

impl Iterator for Watch {
    type Item = Result<Status, Error>;

    fn next(&mut self) -> Option<Result<Status, Error>> {
        std::iter::repeat_with(|| self.step()).flatten().next()
    }
}
