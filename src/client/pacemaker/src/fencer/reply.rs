//! The fencer's reply to a synchronous call.

use super::error::Error;
use crate::session::CallId;
use core_messages::fencer::{FenceResult, HistoryEntry, Notification, Offer, Offers, history_in, sort_history};
use core_xml::Document;

/// The result of a synchronous call, and the data that came with it.
#[derive(Debug)]
pub struct Reply {
    /// The result, with the agent's output if one has run.
    pub result: FenceResult,
    message: Box<Document>,
}

impl Reply {
    /// Reads the reply to `call`, whether that has succeeded or not.
    ///
    /// # Errors
    /// [`Error::WrongReply`] if the message is no result, or that of another call.
    pub fn read(call: CallId, message: Document) -> Result<Reply, Error> {
        match Notification::of(&message) {
            Some(Notification::Result(found, result)) if found == call.0 => {
                Ok(Reply { result, message: Box::new(message) })
            }
            Some(Notification::Result(found, _)) => Err(Error::WrongReply { wanted: call, found: Some(CallId(found)) }),
            _ => Err(Error::WrongReply { wanted: call, found: None }),
        }
    }

    /// Turns the reply to a failed call into [`Error::Failed`].
    pub(super) fn successful(self) -> Result<Reply, Error> {
        if self.result.is_success() { Ok(self) } else { Err(Error::Failed(self.result.outcome)) }
    }

    /// Returns the devices in the reply to a query.
    #[must_use]
    pub fn devices(&self) -> Vec<Offer> {
        Offers::of(&self.message).map_or_else(Vec::new, |offers| offers.devices)
    }

    /// Returns the operations in the reply to a request for the history, in the fencer's order.
    #[must_use]
    pub fn history(&self) -> Vec<HistoryEntry> {
        history_in(&self.message)
    }

    /// Returns the same operations, the newest first. Fencing that has not ended counts as the newest.
    pub(super) fn sorted_history(&self) -> Vec<HistoryEntry> {
        let mut history = self.history();
        sort_history(&mut history, HistoryEntry::end);
        history
    }
}
