//! Remembers what programs have removed while a node was lost, so that its return does not bring it back.

use borsh::{BorshDeserialize, BorshSerialize};
use core_ais_messages::Name;
use core_ais_messages::evt::EventId;
use core_ais_messages::limits::REMOVALS_MAX;
use std::collections::VecDeque;

/// Something that a program has removed. Queues need none, because a merge keeps only the winner's.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub(crate) enum Removal {
    Checkpoint(Name),
    Channel(Name),
    Event(EventId),
}

/// The latest removals. `None` while no node is lost.
#[derive(Default)]
pub(crate) struct Removals(Option<VecDeque<Removal>>);

impl Removals {
    /// Starts or continues to remember removals, or forgets them.
    pub(crate) fn set_needed(&mut self, is_needed: bool) {
        self.0 = is_needed.then(|| self.0.take().unwrap_or_default());
    }

    pub(crate) fn record(&mut self, removal: Removal) {
        let Some(removals) = &mut self.0 else { return };
        if removals.len() == REMOVALS_MAX {
            removals.pop_front();
        }
        removals.push_back(removal);
    }

    pub(crate) fn to_vec(&self) -> Vec<Removal> {
        self.0.iter().flatten().cloned().collect()
    }
}
