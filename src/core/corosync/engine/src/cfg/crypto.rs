//! Replaces crypto keys on a running ring: the members use the new keys once all have them, and then drop the old ones.
//!
//! Counterpart: `message_handler_req_exec_cfg_reconfig_crypto`. Every node multicasts that it has loaded the new keys, and
//! later that it uses them for sending. The reference only handles its own two messages, so that members that load the keys
//! later miss frames. Systole waits for the messages of all members, but not after a member has started to use the new keys.

use core_types::{MILLIS, Nanos, NodeId};
use std::collections::BTreeSet;

/// A node's first message: it has loaded the new keys (`CRYPTO_RECONFIG_PHASE_ACTIVATE`).
pub(crate) const PHASE_ACTIVATE: u32 = 1;
/// A node's second message: it uses the new keys and will drop the old ones (`CRYPTO_RECONFIG_PHASE_CLEANUP`).
pub(crate) const PHASE_CLEANUP: u32 = 2;

/// Maximum time to wait for other members, whose configuration may be unchanged.
pub(crate) const TIMEOUT: Nanos = 2000 * MILLIS;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Use the new keys for sending.
    Use,
    /// Drop the old keys.
    Drop,
}

#[derive(Debug, Default, PartialEq, Eq)]
enum Stage {
    #[default]
    Idle,
    /// The new keys are loaded.
    Loaded,
    /// The new keys are used for sending.
    Used,
}

/// The progress of a change from old keys to new ones.
#[derive(Debug, Default)]
pub(crate) struct KeyRotation {
    stage: Stage,
    awaited: BTreeSet<NodeId>,
    /// Members that have loaded the new keys, and those that use them for sending.
    loaded: BTreeSet<NodeId>,
    using: BTreeSet<NodeId>,
}

impl KeyRotation {
    /// Forgets the members' earlier messages before a reload, unless a key rotation is in progress.
    pub(crate) fn start_reload(&mut self) {
        if self.stage == Stage::Idle {
            *self = KeyRotation::default();
        }
    }

    /// Records that this node has loaded new keys, and starts to wait for the messages of `members`.
    pub(crate) fn record_loaded(&mut self, members: &[NodeId]) {
        self.stage = Stage::Loaded;
        self.awaited = members.iter().copied().collect();
    }

    /// Records that a node has loaded the new keys or uses them for sending. Ignores unknown phases.
    pub(crate) fn record_phase(&mut self, from: NodeId, phase: u32) {
        match phase {
            PHASE_ACTIVATE => self.loaded.insert(from),
            PHASE_CLEANUP => self.using.insert(from),
            _ => false,
        };
    }

    /// Stops waiting for nodes that are no longer members.
    pub(crate) fn retain_members(&mut self, members: &[NodeId]) {
        for nodes in [&mut self.awaited, &mut self.loaded, &mut self.using] {
            nodes.retain(|node| members.contains(node));
        }
    }

    /// Advances to the next step and returns it, or `None` if none is due. `has_timed_out` is true after [`TIMEOUT`].
    /// Once one member uses the new keys, all must use them, since it may drop the old ones at once.
    pub(crate) fn advance(&mut self, has_timed_out: bool) -> Option<Step> {
        match self.stage {
            Stage::Loaded if has_timed_out || !self.using.is_empty() || self.awaited.is_subset(&self.loaded) => {
                self.stage = Stage::Used;
                Some(Step::Use)
            }
            Stage::Used if has_timed_out || self.awaited.is_subset(&self.using) => {
                self.stage = Stage::Idle;
                Some(Step::Drop)
            }
            _ => None,
        }
    }
}
