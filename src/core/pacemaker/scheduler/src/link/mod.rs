//! Links, which are orderings between existing actions, and how they make actions required or unrunnable.

mod apply;
mod call;
mod effect;
mod flags;
mod probes;
mod propagate;

use crate::{ActionId, Plan};
use bitflags::bitflags;

bitflags! {
    /// What a link between two actions means (`enum pe_ordering`). `first` comes before `then`.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
    pub struct OrderFlags: u32 {
        /// If both run, they do so in this order.
        const OPTIONAL = 1;
        /// The link does not count if `first` is part of a migration.
        const NOT_IF_MIGRATING = 1 << 1;
        /// If `then` is required, so is `first`.
        const IMPLIES_FIRST = 1 << 4;
        /// If `first` is required, so is `then`.
        const IMPLIES_THEN = 1 << 5;
        /// If `then` is required and its resource is promoted, `first` is required.
        const IMPLIES_FIRST_IF_PROMOTED = 1 << 6;
        /// The same as `IMPLIES_FIRST` within a migration, which also depends on whether `then` can run.
        const IMPLIES_FIRST_MIGRATION = 1 << 7;
        /// `then` can only run if `first` can.
        const NEEDS_FIRST = 1 << 8;
        /// If `first` cannot run, `then` is a real action and no step of a migration.
        const REPLACES_PSEUDO = 1 << 9;
        /// If `first` is required, `then` is required on the same node.
        const IMPLIES_THEN_ON_NODE = 1 << 10;
        /// `first` is the start that a probe must wait for.
        const PROBE = 1 << 11;
        /// `first` is the stop, and `then` the start, of a restart.
        const RESTART = 1 << 12;
        /// The actions must not run at the same time.
        const SERIALIZE = 1 << 14;
        /// The link only counts if both actions run on the same node.
        const SAME_NODE = 1 << 15;
        /// If `then` is required, `first` is shown.
        const SHOWS_FIRST = 1 << 16;
        /// If `first` is required, `then` is shown.
        const SHOWS_THEN = 1 << 17;
        /// The order has no inverse.
        const ASYMMETRIC = 1 << 20;
        /// `then` needs the capacity that `first` frees.
        const LOAD = 1 << 21;
        /// `then` needs one of several actions.
        const ONE_OR_MORE = 1 << 22;
        /// The resources must not run on the same node.
        const ANTI_COLOCATION = 1 << 23;
        /// The link counts even between a container and its content.
        const PRESERVE = 1 << 24;
        /// If `then` is required, `first` is not.
        const THEN_CANCELS_FIRST = 1 << 25;
    }
}

/// The index of a [`Link`] in the plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LinkId(u32);

/// An ordering between two existing actions (`pe_action_wrapper_t`). Each configured or implicit ordering becomes
/// links.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Link {
    pub(crate) first: ActionId,
    pub(crate) then: ActionId,
    /// What the link means now. It can lose meanings when they turn out to be irrelevant.
    pub(crate) kinds: OrderFlags,
    /// What the link meant when it was made.
    pub(crate) original: OrderFlags,
    /// Whether the link is in the graph.
    pub(crate) is_in_graph: bool,
}

impl Plan {
    /// Orders two actions at once (`order_actions()`). Returns false and does nothing if `kinds` is empty, the actions
    /// are the same, or an older link between them shares a flag. The same holds once planning exceeded its limit of
    /// steps.
    pub(crate) fn link(&mut self, first: ActionId, then: ActionId, kinds: OrderFlags) -> bool {
        if kinds.is_empty() || first == then || !self.status.count_steps(self[then].rsc, 200) {
            return false;
        }
        let known = self.linked.entry((first, then)).or_default();
        if known.intersects(kinds) {
            return false;
        }
        *known |= kinds;
        let id = LinkId(u32::try_from(self.links.len()).expect("fewer than 2^32 links fit into memory"));
        self.links.push(Link { first, then, kinds, original: kinds, is_in_graph: false });
        self[first].after.push(id);
        self[then].before.push(id);
        true
    }

    /// Returns a copy of a link. Use [`Plan::link_mut`] to change it.
    pub(crate) fn get_link(&self, link: LinkId) -> Link {
        self.links[link.0 as usize]
    }

    pub(crate) fn link_mut(&mut self, link: LinkId) -> &mut Link {
        &mut self.links[link.0 as usize]
    }
}
