//! The modes of the C libraries' dispatch functions.

use core_types::CsError;

/// The end of a dispatch (`cs_dispatch_flags_t`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dispatch {
    /// Wait for one event.
    One,
    /// Handle all pending events.
    All,
    /// Handle events until the connection ends.
    Blocking,
    /// Handle one event if there is one, else return CS_ERR_TRY_AGAIN.
    OneNonblocking,
}

impl Dispatch {
    /// Converts a number of the C enumeration. CS_ERR_INVALID_PARAM for other numbers.
    pub fn from_number(number: u32) -> Result<Dispatch, CsError> {
        Ok(match number {
            1 => Dispatch::One,
            2 => Dispatch::All,
            3 => Dispatch::Blocking,
            4 => Dispatch::OneNonblocking,
            _ => return Err(CsError::InvalidParam),
        })
    }

    /// Returns whether the dispatch waits for events.
    #[must_use]
    pub fn waits(self) -> bool {
        matches!(self, Dispatch::One | Dispatch::Blocking)
    }

    /// Returns whether the dispatch ends after one event.
    #[must_use]
    pub fn is_one(self) -> bool {
        matches!(self, Dispatch::One | Dispatch::OneNonblocking)
    }

    /// Returns the result of a dispatch that does not wait, when no event is left.
    ///
    /// # Errors
    /// `CS_ERR_TRY_AGAIN` if a single event was requested.
    pub fn result_without_event(self) -> Result<(), CsError> {
        if self.is_one() { Err(CsError::TryAgain) } else { Ok(()) }
    }
}
