//! Reads a CIB with this host's schemas, and keeps a copy of a cluster's.

use core_cib::{
    Follower, Update,
    schema::{Acceptance, Refusal, Schemas},
};
use core_status::{Input, Status};
use core_types::Release;
use core_xml::Document;
use pacemaker_client::cib::{Client, Error, Notification};
use std::time::Duration;
use sys_xml::Folder;

/// Maximum number of changes that are read at once, so that a busy cluster cannot keep a program from its other work.
const CHANGES_MAX: usize = 10_000;

/// Returns the host's schemas. Each one is read when it is needed.
pub fn schemas(release: Release) -> Schemas<Folder> {
    Folder::of_host(drop).for_release(release)
}

/// Upgrades a CIB if its schema is too old for the scheduler.
pub fn upgrade(cib: Document, release: Release) -> Result<Document, Refusal> {
    Ok(match schemas(release).accept(&cib)? {
        Acceptance::Upgraded(upgraded) => upgraded,
        Acceptance::AsItIs | Acceptance::Unchecked => cib,
    })
}

/// Reads the cluster's current state from a CIB, which is upgraded if its schema is old.
pub fn status_of(cib: Document, release: Release) -> Result<Status, Refusal> {
    Ok(Status::read(Input::new(upgrade(cib, release)?, sys_cib::now(), release)))
}

/// A copy of the CIB that follows the manager's patches. After a gap, it is missing until [`Mirror::current`] fetches a new one.
#[derive(Debug, Default)]
pub struct Mirror(Follower);

impl Mirror {
    /// Begins to follow a manager.
    pub fn subscribe(manager: &mut Client) -> Result<Mirror, Error> {
        manager.subscribe(Notification::Diff)?;
        Ok(Mirror::default())
    }

    /// Waits for a change, for at most `time`, and applies all that have arrived. `observe` gets each notification. Returns
    /// whether there was any.
    pub fn update(
        &mut self,
        manager: &mut Client,
        mut time: Duration,
        mut observe: impl FnMut(&Document),
    ) -> Result<bool, Error> {
        for count in 0..CHANGES_MAX {
            let Some(event) = manager.next_event(Some(std::mem::take(&mut time)))? else { return Ok(count > 0) };
            let Some(notification) = event.into_notification() else { continue };
            observe(&notification);

            // Access rules can hide a part from the copy, and a later query has that change.
            if self.0.cib().is_some() && self.0.follow(&notification) == Update::Lost {
                self.discard();
            }
        }
        Ok(true)
    }

    /// Returns the copy, if there is one.
    pub(crate) fn copy(&self) -> Option<&Document> {
        self.0.cib()
    }

    pub(crate) fn discard(&mut self) {
        self.0 = Follower::default();
    }

    /// Returns the CIB with the changes so far. `query` fetches the whole CIB if there is no copy.
    pub fn current<E>(&mut self, query: impl FnOnce() -> Result<Document, E>) -> Result<Document, E> {
        if let Some(copy) = self.0.cib() {
            return Ok(copy.clone());
        }

        let whole = query()?;
        self.0.replace(whole.clone());
        Ok(whole)
    }
}
