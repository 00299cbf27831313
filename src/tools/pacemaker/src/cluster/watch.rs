//! Follows the changes of a cluster's CIB.

use super::cib::Cib;
use cluster_client::shared::cib::Mirror;
use core_xml::Document;
use pacemaker_client::RequestError;
use std::time::Duration;

/// A copy of the CIB, which may be a file. That never changes.
pub(crate) struct Watch(Mirror);

impl Watch {
    pub(crate) fn begin(cib: &mut Cib) -> Result<Watch, RequestError> {
        let Cib::Live(manager) = cib else { return Ok(Watch(Mirror::default())) };
        Ok(Watch(Mirror::subscribe(manager)?))
    }

    /// See [`Mirror::update`].
    pub(crate) fn update(
        &mut self,
        cib: &mut Cib,
        time: Duration,
        observe: impl FnMut(&Document),
    ) -> Result<bool, RequestError> {
        let Cib::Live(manager) = cib else { return Ok(false) };
        Ok(self.0.update(manager, time, observe)?)
    }

    /// Returns the CIB with the changes so far.
    pub(crate) fn current(&mut self, cib: &mut Cib) -> Result<Document, RequestError> {
        Ok(self.0.current(|| cib.query(None))?)
    }
}
