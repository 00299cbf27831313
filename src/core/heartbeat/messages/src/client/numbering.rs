//! The numbers that a client gives to its ordered messages.

use crate::NodeName;
use std::collections::BTreeMap;

/// The counts of sent messages: one for each node, and one for messages to all nodes (`None`).
#[derive(Debug, Default)]
pub struct Numbering(BTreeMap<Option<NodeName>, u64>);

impl Numbering {
    /// Calls `send` with the text of the next number.
    ///
    /// # Errors
    /// Those of `send`. The number is then used again, so that receivers do not wait for it.
    pub fn send<E>(&mut self, to: Option<NodeName>, send: impl FnOnce(&str) -> Result<(), E>) -> Result<(), E> {
        let sent = self.0.entry(to).or_default();
        send(&format!("{:x}", *sent + 1))?;
        *sent += 1;
        Ok(())
    }
}
