//! Counts the steps of a query. Time is not used, so that a query has the same result on each node.

use super::{STEPS_MAX, XPathError};

/// Number of bytes of text that count as one step. This also limits the length of all texts that a query creates.
const TEXT_PER_STEP: usize = 16;

/// The number of steps of a query.
#[derive(Debug, Default)]
pub(super) struct StepBudget(u64);

impl StepBudget {
    /// Counts steps.
    ///
    /// # Errors
    /// [`XPathError::TooCostly`] if the query exceeds [`STEPS_MAX`].
    pub(super) fn spend(&mut self, steps: usize) -> Result<(), XPathError> {
        self.0 = self.0.saturating_add(steps as u64);
        if self.0 > STEPS_MAX { Err(XPathError::TooCostly) } else { Ok(()) }
    }

    /// Counts the steps for a text of this length.
    ///
    /// # Errors
    /// As [`StepBudget::spend`].
    pub(super) fn spend_text(&mut self, bytes: usize) -> Result<(), XPathError> {
        self.spend(1 + bytes / TEXT_PER_STEP)
    }
}
