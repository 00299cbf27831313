//! The working copy of a transaction. All nodes must count its versions alike, or their digests differ and the DC sends its CIB.

use crate::{Cib, Failure, Request, Schemas, Versioning};
use core_types::Change;

/// What the requests so far have changed. A later variant includes the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Extent {
    Nothing,
    Status,
    Configuration,
}

/// A copy of a CIB on which the requests of a transaction are performed.
#[derive(Debug)]
pub struct Transaction {
    cib: Cib,
    changed: Extent,
}

impl Transaction {
    /// Begins a transaction on a copy of a CIB.
    #[must_use]
    pub fn begin(cib: &Cib) -> Transaction {
        Transaction { cib: cib.clone(), changed: Extent::Nothing }
    }

    /// Performs the next request. Since 3.0.4, the version rises by what the whole transaction has changed so far.
    ///
    /// # Errors
    /// [`Failure`] with the reason.
    pub fn perform(&mut self, request: &Request<'_>, schemas: &dyn Schemas) -> Result<(), Failure> {
        if !schemas.release().has(Change::TransactionsCountAllRequests) {
            return self.cib.change(request, Versioning::Managed, schemas).map(drop);
        }

        let change = self.cib.change(request, Versioning::Given, schemas)?;
        if change.patch.is_some() {
            self.changed = self.changed.max(if change.configuration { Extent::Configuration } else { Extent::Status });
        }
        match self.changed {
            Extent::Nothing => {}
            Extent::Status => self.cib.increment("num_updates"),
            Extent::Configuration => {
                self.cib.set_num_updates("0");
                self.cib.increment("epoch");
            }
        }
        Ok(())
    }

    /// Returns the CIB after all requests, for [`Cib::apply_result`].
    #[must_use]
    pub fn into_result(self) -> Cib {
        self.cib
    }
}
