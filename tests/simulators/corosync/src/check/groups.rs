//! Passes the events of processes in groups to `ring_judge`. Reassembles large messages first, as libcpg does.

use super::view::{HostState, View};
use super::{BrokenGuarantee, Instance};
use crate::{
    event_log::{Event, Fragment, HostEvent, Process},
    message,
};
use ring_judge::{Judge, Verdict};
use std::collections::BTreeMap;

/// All groups.
#[derive(Debug, Default)]
pub(super) struct Groups {
    judge: Judge,
    /// The incomplete messages, by receiver and sender.
    incomplete: BTreeMap<(Process, Process), Vec<u8>>,
}

impl Groups {
    pub(super) fn judge(&self) -> &Judge {
        &self.judge
    }

    /// Checks an event of a process in a group, or records the end of its host. Ignores all other events.
    pub(super) fn check_event(&mut self, view: &View, (node, _): Instance, seen: &HostEvent) -> Verdict {
        let is_syncing = view.places.get(&node).is_some_and(HostState::is_syncing);
        match seen {
            HostEvent::Cpg(process, event) => {
                if let Event::Changed(change) = event {
                    for (sender, _) in &change.left {
                        self.incomplete.remove(&(*process, *sender));
                    }
                }
                self.judge.check_event(*process, event, is_syncing)
            }
            HostEvent::Fragment(process, fragment) => {
                let Some(bytes) = self.reassemble(*process, fragment) else { return Ok(()) };
                self.judge.check_event(*process, &message::delivered(fragment.from, &bytes), is_syncing)
            }
            HostEvent::Ended => {
                self.judge.end_node(node);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Adds a fragment, and returns the whole message after the last one. Drops a message whose first fragment is missing.
    fn reassemble(&mut self, receiver: Process, fragment: &Fragment) -> Option<Vec<u8>> {
        let key = (receiver, fragment.from);
        if fragment.is_first {
            self.incomplete.insert(key, Vec::new());
        }
        self.incomplete.get_mut(&key)?.extend_from_slice(&fragment.bytes);
        if fragment.is_last { self.incomplete.remove(&key) } else { None }
    }

    /// Returns the violations in the whole history.
    pub(super) fn finish(&self, view: &View) -> Vec<BrokenGuarantee> {
        let are_in_one_ring = |node, other| view.places.get(&node).is_some_and(|place| place.members.contains(&other));
        let mut all = self.judge.finish();
        all.extend(self.judge.check_views(are_in_one_ring).err());
        all
    }
}
