//! Follows the changes of a cluster's CIB.

use super::cib::Cib;
use core_cib::{Follower, Update};
use core_xml::Document;
use nix::errno::Errno;
use pacemaker_client::{RequestError, cib::Notification};
use std::time::Duration;

/// Maximum number of changes that are read at once, so that a busy cluster cannot keep a tool from its other work.
const CHANGES_MAX: usize = 10_000;

/// A copy of the CIB.
pub(crate) struct Watch(Follower);

impl Watch {
    /// Begins to follow a CIB. A file never changes.
    pub(crate) fn begin(cib: &mut Cib) -> Result<Watch, RequestError> {
        if let Cib::Live(manager) = cib {
            manager.subscribe(Notification::Diff)?;
        }
        Ok(Watch(Follower::default()))
    }

    /// Waits for a change, for at most `time`, and applies all that have arrived. `observe` gets each notification. Returns
    /// whether there was any.
    pub(crate) fn update(
        &mut self,
        cib: &mut Cib,
        mut time: Duration,
        mut observe: impl FnMut(&Document),
    ) -> Result<bool, RequestError> {
        let Cib::Live(manager) = cib else { return Ok(false) };
        for count in 0..CHANGES_MAX {
            let Some(event) = manager.next_event(Some(std::mem::take(&mut time)))? else { return Ok(count > 0) };
            let Some(notification) = event.into_notification() else { continue };
            observe(&notification);
            // access rules can hide a part from the copy, and a later query has that change
            if self.0.cib().is_some() && self.0.follow(&notification) == Update::Lost {
                self.0 = Follower::default();
            }
        }
        Ok(true)
    }

    /// Returns the CIB with the changes so far.
    pub(crate) fn current(&mut self, cib: &mut Cib) -> Result<Document, RequestError> {
        if self.0.cib().is_none() {
            self.0.replace(cib.query(None)?);
        }
        Ok(self.0.cib().cloned().ok_or(Errno::ENOMSG)?)
    }
}
