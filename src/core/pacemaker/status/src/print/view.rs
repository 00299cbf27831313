//! Selects the nodes and resources that are shown, for all formats.

use crate::{NodeIndex, Replica, RscFlags, RscId, Status};
use bitflags::bitflags;
use core_types::Change;

bitflags! {
    /// How the state of a cluster is shown.
    #[derive(Clone, Copy, Debug, Default)]
    pub struct Details: u16 {
        /// With operations that have not ended.
        const PENDING = 1;
        /// With resources that are not active.
        const INACTIVE = 1 << 1;
        /// Active resources below their nodes.
        const BY_NODE = 1 << 2;
        /// Primitives as a number for each agent.
        const BRIEF = 1 << 3;
        /// With ids and feature sets of nodes, each instance of a clone, and all parts of a bundle.
        const INTERNALS = 1 << 4;
        /// Failures as names with values, and not as sentences.
        const TECHNICAL = 1 << 5;
        /// With the descriptions of resources.
        const DESCRIPTIONS = 1 << 6;
        /// Resources with their descriptions and without their nodes.
        const NO_NODES = 1 << 7;
        /// Histories with their operations, and not only with fail counts.
        const OPERATIONS = 1 << 8;
        /// Operations with their times.
        const TIMING = 1 << 9;
    }
}

/// A selection from the state of a cluster.
#[derive(Clone, Copy, Debug)]
pub struct View<'a> {
    /// The whole state.
    pub status: &'a Status,
    /// How it is shown.
    pub details: Details,
    /// The names of the wanted nodes; `None` for all.
    pub nodes: Option<&'a [String]>,
    /// The ids of the wanted resources; `None` for all.
    pub resources: Option<&'a [String]>,
}

impl<'a> View<'a> {
    /// Selects everything.
    #[must_use]
    pub fn new(status: &'a Status, details: Details) -> View<'a> {
        View { status, details, nodes: None, resources: None }
    }

    /// Returns whether any of these details is shown.
    #[must_use]
    pub fn has(self, details: Details) -> bool {
        self.details.intersects(details)
    }

    pub(super) fn with(self, details: Details) -> View<'a> {
        View { details: self.details | details, ..self }
    }

    /// Returns whether the node with this name is wanted.
    #[must_use]
    pub fn wants_node(self, name: &str) -> bool {
        self.nodes.is_none_or(|names| names.iter().any(|wanted| wanted.eq_ignore_ascii_case(name)))
    }

    pub(super) fn has_node(self, node: NodeIndex) -> bool {
        self.wants_node(&self.status[node].name)
    }

    pub(super) fn shown_nodes(self) -> impl Iterator<Item = NodeIndex> {
        self.status.nodes.ids().filter(move |node| self.has_node(*node))
    }

    pub(super) fn wants_id(self, id: &str) -> bool {
        self.resources.is_none_or(|ids| ids.iter().any(|wanted| wanted == id))
    }

    /// Returns whether a resource itself is wanted.
    pub(super) fn names(self, rsc: RscId) -> bool {
        self.wants_id(self.status.resources.printable_id(rsc)) || self.wants_id(&self.status[rsc].id)
    }

    /// Returns whether a resource is wanted, or the group or clone that it is in.
    #[must_use]
    pub fn includes(self, rsc: RscId) -> bool {
        self.names(rsc) || self.names(self.status.resources.top_level(rsc))
    }

    /// Returns whether a resource or a part of it is wanted.
    #[must_use]
    pub fn mentions(self, rsc: RscId) -> bool {
        let resources = &self.status.resources;
        let contents = self.status[rsc]
            .bundle()
            .into_iter()
            .flat_map(|bundle| &bundle.replicas)
            .filter_map(|replica| replica.child);
        self.names(rsc)
            || resources.cloned_id(rsc).is_some_and(|id| self.wants_id(id))
            || resources.tree(rsc).into_iter().chain(contents).any(|part| self.names(part))
    }

    /// Returns whether anything is wanted that has the same outermost resource.
    #[must_use]
    pub fn concerns(self, rsc: RscId) -> bool {
        self.mentions(std::iter::successors(Some(rsc), |rsc| self.status[*rsc].parent).last().unwrap_or(rsc))
    }

    /// Returns whether a resource is active, but on none of the wanted nodes.
    fn is_elsewhere(self, rsc: RscId) -> bool {
        !self.status[rsc].running_on.iter().any(|node| self.has_node(*node)) && self.status.is_active(rsc, false)
    }

    /// Returns the outermost resources for the list of resources, wanted or not. Returns `None` if nodes show them all.
    #[must_use]
    pub fn listed(self) -> Option<Vec<RscId>> {
        let status = self.status;
        let is_listed = |rsc: &RscId| match status.is_active(*rsc, true) {
            false if status[*rsc].is(RscFlags::ORPHAN) => false,
            is_active if self.has(Details::BY_NODE) => !is_active,
            _ => (self.has(Details::INACTIVE) || status.is_active(*rsc, false)) && !self.is_elsewhere(*rsc),
        };
        let has_list = self.has(Details::INACTIVE) || !self.has(Details::BY_NODE);
        has_list.then(|| status.resources.outermost().iter().copied().filter(is_listed).collect())
    }

    /// Returns the members that a group shows. One that the user names is shown even if it is not active.
    pub(super) fn members(self, group: RscId) -> impl Iterator<Item = RscId> {
        self.status[group].children.iter().copied().filter(move |member| {
            (self.resources.is_some() && self.names(*member))
                || (self.names(group) && (self.has(Details::INACTIVE) || self.status.is_active(*member, false)))
        })
    }

    /// Returns the instances that a clone shows. Each one is shown as a whole.
    pub(super) fn instances(self, clone: RscId) -> impl Iterator<Item = RscId> {
        let instances = self.status[clone].children.iter().copied();
        instances
            .filter(move |instance| !self.is_elsewhere(*instance) && (self.names(clone) || self.mentions(*instance)))
    }

    /// Returns the replicas that a bundle shows, each with its wanted parts.
    pub(super) fn replicas(self, rsc: RscId) -> impl Iterator<Item = (&'a Replica, Vec<RscId>)> {
        let replicas = self.status[rsc].bundle().into_iter().flat_map(|bundle| &bundle.replicas);
        replicas.filter(move |replica| !self.is_elsewhere(replica.container)).filter_map(move |replica| {
            let parts = [replica.ip, replica.child, Some(replica.container), replica.connection].into_iter().flatten();
            let parts: Vec<RscId> = parts.filter(|part| self.names(rsc) || self.names(*part)).collect();
            (!parts.is_empty()).then_some((replica, parts))
        })
    }

    /// Returns a resource's description if it is shown.
    pub(super) fn description(self, rsc: RscId) -> Option<&'a str> {
        let is_shown = self.has(Details::DESCRIPTIONS)
            || (self.has(Details::NO_NODES) && self.status.has(Change::DescriptionsAreShown));
        self.status.resources.definition(rsc).description.as_deref().filter(|_| is_shown)
    }
}
