//! All links of a transition.

use crate::ActionId;
use bitflags::bitflags;
use core_xml::Element;
use rustc_hash::FxHashMap;
use smallvec::SmallVec;
use std::ops::{Index, IndexMut};

bitflags! {
    /// What a link between two actions means. `first` comes before `then`. The rules for each kind are in `rule`.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
    pub(crate) struct OrderFlags: u32 {
        /// If both run, they do so in this order.
        const OPTIONAL = 1;
        /// The link does not count if `first` is part of a migration.
        const NOT_IF_MIGRATING = 1 << 1;
        /// The link is the inverse of a mandatory order, as between stops.
        const INVERSE = 1 << 2;
        /// If `first` is required, so is `then`.
        const IMPLIES_THEN = 1 << 3;
        /// If `then` is required and its resource is promoted, `first` is required.
        const IMPLIES_FIRST_IF_PROMOTED = 1 << 4;
        /// `first` is a step of a migration, which only takes place if `then` can be the next one.
        const MIGRATION_STEP = 1 << 5;
        /// `then` can only run if `first` can.
        const NEEDS_FIRST = 1 << 6;
        /// If `first` cannot run, `then` is a real action and no step of a migration.
        const REPLACES_PSEUDO = 1 << 7;
        /// If `first` is required, `then` is required on the same node.
        const IMPLIES_THEN_ON_NODE = 1 << 8;
        /// `first` is the start that a probe must wait for.
        const PROBE = 1 << 9;
        /// `first` is the stop, and `then` the start, of a restart.
        const RESTART = 1 << 10;
        /// The actions must not run at the same time.
        const SERIALIZE = 1 << 11;
        /// The link only counts if both actions run on the same node.
        const SAME_NODE = 1 << 12;
        /// If `then` is required, `first` is shown.
        const SHOWS_FIRST = 1 << 13;
        /// If `first` is required, `then` is shown.
        const SHOWS_THEN = 1 << 14;
        /// The order has no inverse.
        const ASYMMETRIC = 1 << 15;
        /// `then` needs the capacity that `first` frees.
        const LOAD = 1 << 16;
        /// `then` needs one of several actions.
        const ONE_OR_MORE = 1 << 17;
        /// The resources must not run on the same node.
        const ANTI_COLOCATION = 1 << 18;
        /// The link counts even between a container and its content.
        const PRESERVE = 1 << 19;
        /// If `then` is required, `first` is not.
        const THEN_CANCELS_FIRST = 1 << 20;
    }
}

/// The index of a [`Link`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LinkId(u32);

/// An ordering between two existing actions. Each configured or implicit order becomes links.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Link {
    pub(crate) first: ActionId,
    pub(crate) then: ActionId,
    /// What the link means now. It is empty once the link has turned out to be irrelevant.
    pub(crate) kinds: OrderFlags,
    /// What the link meant when it was made.
    pub(crate) original: OrderFlags,
    /// The constraint. `None` for links that the cluster adds.
    pub(crate) source: Option<Element>,
    pub(crate) is_in_graph: bool,
}

impl Link {
    pub(crate) fn disable(&mut self) {
        self.kinds = OrderFlags::empty();
    }
}

/// The links of one action, oldest first.
#[derive(Clone, Debug, Default)]
struct Neighbours {
    before: SmallVec<LinkId, 4>,
    after: SmallVec<LinkId, 4>,
    is_merged: bool,
}

/// The links, by id and by action.
#[derive(Clone, Debug, Default)]
pub(crate) struct Links {
    all: Vec<Link>,
    of_action: Vec<Neighbours>,
    /// Kinds of all links that were ever added between two actions.
    known: FxHashMap<(ActionId, ActionId), OrderFlags>,
}

impl Links {
    /// Adds a link. Returns false and does nothing if the actions are the same, or if an older link between them shares a kind.
    pub(crate) fn add(&mut self, first: ActionId, then: ActionId, kinds: OrderFlags, source: Option<Element>) -> bool {
        let known = self.known.entry((first, then)).or_default();
        if first == then || known.intersects(kinds) {
            return false;
        }
        *known |= kinds;
        let id = LinkId(u32::try_from(self.all.len()).expect("fewer than 2^32 links fit into memory"));
        self.all.push(Link { first, then, kinds, original: kinds, source, is_in_graph: false });
        let needed = first.max(then).index() + 1;
        if self.of_action.len() < needed {
            self.of_action.resize_with(needed, Neighbours::default);
        }
        self.of_action[first.index()].after.push(id);
        self.of_action[then.index()].before.push(id);
        true
    }

    /// Returns the links to the actions before this one, oldest first.
    pub(crate) fn before(&self, action: ActionId) -> &[LinkId] {
        self.of_action.get(action.index()).map_or(&[], |links| &links.before)
    }

    /// Returns the links to the actions after this one, oldest first.
    pub(crate) fn after(&self, action: ActionId) -> &[LinkId] {
        self.of_action.get(action.index()).map_or(&[], |links| &links.after)
    }

    /// Sorts the links to earlier actions by action, and merges those that lead to the same one. Does so once for each action.
    pub(crate) fn merge_inputs(&mut self, action: ActionId) {
        let Some(links) = self.of_action.get_mut(action.index()).filter(|links| !links.is_merged) else { return };
        links.is_merged = true;
        links.before.reverse();
        links.before.sort_by_key(|link| self.all[link.0 as usize].first);
        links.before.dedup_by(|link, kept| {
            let (link, kept) = (self.all[link.0 as usize], &mut self.all[kept.0 as usize]);
            if link.first == kept.first {
                kept.kinds |= link.kinds;
            }
            link.first == kept.first
        });
    }
}

impl Index<LinkId> for Links {
    type Output = Link;

    fn index(&self, link: LinkId) -> &Link {
        &self.all[link.0 as usize]
    }
}

impl IndexMut<LinkId> for Links {
    fn index_mut(&mut self, link: LinkId) -> &mut Link {
        &mut self.all[link.0 as usize]
    }
}
