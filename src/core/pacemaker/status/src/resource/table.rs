//! The resources of a cluster: their definitions, their nesting and their names.

use super::{Definition, Kind, Replica, Resource, RscFlags};
use crate::{DefinitionId, NodeIndex, Role, RscId};
use core_cib_model::{meta, values::Key};
use core_types::Release;
use core_xml::Element;
use rustc_hash::FxHashMap;
use std::ops::{Index, IndexMut};

/// All resources. They nest at most four levels deep: a bundle's clone of a group's primitives.
#[derive(Clone, Debug, Default)]
pub struct Resources {
    release: Release,
    all: Vec<Resource>,
    outermost: Vec<RscId>,
    definitions: Vec<Definition>,
    /// Definitions by their elements. All instances of a clone share one.
    defined: FxHashMap<Element, DefinitionId>,
    /// Resources by id, and by their name in the history.
    names: FxHashMap<String, Vec<RscId>>,
}

impl Resources {
    /// Creates an empty table, whose meta-attributes mean what they do in a release.
    pub(crate) fn new(release: Release) -> Resources {
        Resources { release, ..Resources::default() }
    }

    /// Stores a definition that was read from `element`, if any. Returns `None` if there are too many.
    pub(crate) fn define(&mut self, definition: Definition, element: Option<Element>) -> Option<DefinitionId> {
        let id = DefinitionId::new(self.definitions.len())?;
        self.definitions.push(definition);
        self.defined.extend(element.map(|element| (element, id)));
        Some(id)
    }

    /// Returns the definition that was read from an element.
    pub(crate) fn defined_by(&self, element: Element) -> Option<DefinitionId> {
        self.defined.get(&element).copied()
    }

    /// Adds a resource that cannot be found by name until [`Resources::publish`]. Returns `None` if there are too many.
    pub(crate) fn add(&mut self, resource: Resource) -> Option<RscId> {
        let id = RscId::new(self.all.len())?;
        self.all.push(resource);
        Some(id)
    }

    /// Makes a resource's id known.
    pub(crate) fn publish(&mut self, rsc: RscId) {
        self.names.entry(self[rsc].id.clone()).or_default().push(rsc);
    }

    /// Removes a resource and all that were added after it.
    pub(crate) fn discard_from(&mut self, first: RscId) {
        self.ids().skip(first.index()).for_each(|rsc| self.withdraw_names(rsc));
        self.all.truncate(first.index());
    }

    fn withdraw_names(&mut self, rsc: RscId) {
        let resource = &self.all[rsc.index()];
        for name in std::iter::once(&resource.id).chain(&resource.history_name) {
            if let Some(named) = self.names.get_mut(name) {
                named.retain(|other| *other != rsc);
            }
        }
    }

    /// Sets or removes the name under which the history knows a resource.
    pub(crate) fn set_history_name(&mut self, rsc: RscId, name: Option<&str>) {
        self.withdraw_names(rsc);
        self[rsc].history_name = name.map(str::to_owned);
        self.publish(rsc);
        if let Some(name) = name.filter(|name| *name != self[rsc].id) {
            self.names.entry(name.to_owned()).or_default().push(rsc);
        }
    }

    /// Returns the resources with this id or this name in the history, in no particular order.
    pub(super) fn named(&self, name: &str) -> &[RscId] {
        self.names.get(name).map_or(&[], Vec::as_slice)
    }

    /// Returns all resources, also those inside others.
    pub fn ids(&self) -> impl ExactSizeIterator<Item = RscId> + use<> {
        (0..self.all.len()).map(|index| RscId::new(index).expect("`add` has checked it"))
    }

    /// Returns the resources outside of others, in the order in which they are placed.
    #[must_use]
    pub fn outermost(&self) -> &[RscId] {
        &self.outermost
    }

    pub(crate) fn add_outermost(&mut self, rsc: RscId) {
        self.outermost.push(rsc);
    }

    /// Changes the order of the outermost resources. `order` must have the same ones.
    pub fn reorder(&mut self, order: Vec<RscId>) {
        assert_eq!(order.len(), self.outermost.len(), "no resource is added or lost");
        self.outermost = order;
    }

    /// Returns the primitives in all outermost resources, in their order.
    #[must_use]
    pub fn all_primitives(&self) -> Vec<RscId> {
        self.outermost.iter().flat_map(|rsc| self.primitives(*rsc)).collect()
    }

    pub(crate) fn definition_mut(&mut self, rsc: RscId) -> &mut Definition {
        &mut self.definitions[self.all[rsc.index()].definition.index()]
    }

    /// Returns a resource's definition.
    #[must_use]
    pub fn definition(&self, rsc: RscId) -> &Definition {
        &self.definitions[self[rsc].definition.index()]
    }

    /// Returns a meta-attribute of a resource, also one that comes from its parents, its template or the defaults.
    #[must_use]
    pub fn meta<T>(&self, rsc: RscId, key: Key<T>) -> T {
        key.get(&self.definition(rsc).meta, self.release)
    }

    /// Returns the text of a meta-attribute, to show it or to pass it on.
    #[must_use]
    pub fn meta_text(&self, rsc: RscId, name: &str) -> Option<&str> {
        self.definition(rsc).meta.get(name).map(String::as_str)
    }

    /// Returns the outermost resource that contains this one, but no bundle (`uber_parent()`).
    #[must_use]
    pub fn top_level(&self, rsc: RscId) -> RscId {
        let mut top = rsc;
        while let Some(parent) = self[top].parent.filter(|parent| self[*parent].bundle().is_none()) {
            top = parent;
        }
        top
    }

    /// Returns whether a resource runs inside a bundle's container, or is the clone of those that do.
    #[must_use]
    pub fn is_content(&self, rsc: RscId) -> bool {
        self.is_bundled(rsc) && self[self.top_level(rsc)].is_clone()
    }

    /// Returns whether a resource on a guest uses the node attributes of the guest's host.
    #[must_use]
    pub fn refers_to_host(&self, rsc: RscId) -> bool {
        self.meta(rsc, meta::USES_HOST_ATTRIBUTES)
    }

    /// Returns whether a resource belongs to a bundle (`pe_rsc_is_bundled()`).
    #[must_use]
    pub fn is_bundled(&self, rsc: RscId) -> bool {
        self[self.top_level(rsc)].parent.is_some()
    }

    /// Returns whether a resource is inside another one (`is_parent()`).
    #[must_use]
    pub fn is_inside(&self, rsc: RscId, outer: RscId) -> bool {
        std::iter::successors(self[rsc].parent, |parent| self[*parent].parent).any(|parent| parent == outer)
    }

    /// Returns the id as users know it (`rsc_printable_id()`): without a number for anonymous instances.
    #[must_use]
    pub fn printable_id(&self, rsc: RscId) -> &str {
        if self[rsc].is(RscFlags::UNIQUE) { &self[rsc].id } else { &self.definition(rsc).id }
    }

    /// Calls a function for a resource and everything inside it, parents first.
    pub fn visit_tree(&self, rsc: RscId, visit: &mut impl FnMut(RscId)) {
        visit(rsc);
        for child in &self[rsc].children {
            self.visit_tree(*child, visit);
        }
    }

    /// Returns whether a resource or anything inside it has a flag.
    #[must_use]
    pub fn has_flag_inside(&self, rsc: RscId, flag: RscFlags) -> bool {
        self.any_inside(rsc, &|resource| resource.is(flag))
    }

    /// Returns whether a condition holds for a resource or anything inside it.
    pub fn any_inside(&self, rsc: RscId, condition: &impl Fn(&Resource) -> bool) -> bool {
        condition(&self[rsc]) || self[rsc].children.iter().any(|child| self.any_inside(*child, condition))
    }

    /// Returns the primitives in a resource, or the resource itself.
    #[must_use]
    pub fn primitives(&self, rsc: RscId) -> Vec<RscId> {
        let mut found = Vec::new();
        self.visit_primitives(rsc, &mut |primitive| found.push(primitive));
        found
    }

    /// Returns a resource and everything inside it, parents first.
    #[must_use]
    pub fn tree(&self, rsc: RscId) -> Vec<RscId> {
        let mut found = Vec::new();
        self.visit_tree(rsc, &mut |rsc| found.push(rsc));
        found
    }

    /// Returns the current role, or the next one if `is_current` is false (`state()`). A group or clone has the highest
    /// role of its parts. A bundle's role is unknown.
    #[must_use]
    pub fn role(&self, rsc: RscId, is_current: bool) -> Role {
        let resource = &self[rsc];
        match resource.kind {
            Kind::Primitive if is_current => resource.role,
            Kind::Primitive => resource.next_role,
            Kind::Bundle(_) => Role::Unknown,
            _ => resource.children.iter().map(|child| self.role(*child, is_current)).max().unwrap_or_default(),
        }
    }

    /// Returns the first node on which a resource or anything inside it is active, or where an operation has not ended.
    pub(crate) fn first_location(&self, rsc: RscId) -> Option<NodeIndex> {
        let resource = &self[rsc];
        if resource.children.is_empty() {
            let pending = resource.pending.as_ref().map(|(_, node)| *node);
            return resource.running_on.first().copied().or(pending);
        }
        resource.children.iter().find_map(|child| self.first_location(*child))
    }

    /// Returns the replica to which a connection belongs (`replica_for_remote()`).
    #[must_use]
    pub fn replica_of(&self, connection: RscId) -> Option<&Replica> {
        let bundle = self[self[connection].parent?].bundle()?;
        bundle.replicas.iter().find(|replica| replica.connection == Some(connection))
    }

    /// Returns the address of the replica that contains a resource.
    #[must_use]
    pub fn external_address(&self, rsc: RscId) -> Option<&str> {
        let bundle = self[self[self[rsc].parent?].parent?].bundle()?;
        bundle.replicas.iter().find(|replica| replica.child == Some(rsc))?.address.as_deref()
    }

    /// Returns whether the configuration keeps a resource from running or from being promoted (`pe__resource_is_disabled()`).
    #[must_use]
    pub fn is_disabled(&self, rsc: RscId) -> bool {
        match self.meta(rsc, meta::TARGET_ROLE) {
            Some(Role::Stopped) => true,
            Some(Role::Unpromoted) => self[self.top_level(rsc)].is(RscFlags::PROMOTABLE),
            _ => false,
        }
    }

    /// Returns the primitives in a resource in the order in which users see them.
    #[must_use]
    pub fn shown_parts(&self, top: RscId) -> Vec<RscId> {
        let Some(bundle) = self[top].bundle() else { return self.primitives(top) };
        bundle.replicas.iter().flat_map(|replica| replica.outer_parts().chain(replica.child)).collect()
    }

    /// Returns the nodes on which a resource or anything inside it is active.
    #[must_use]
    pub fn active_nodes(&self, rsc: RscId) -> Vec<NodeIndex> {
        self.collect_nodes(rsc, |primitive| &primitive.running_on)
    }

    /// Returns the nodes to which a resource or anything inside it is assigned.
    #[must_use]
    pub fn assigned_nodes(&self, rsc: RscId) -> Vec<NodeIndex> {
        self.collect_nodes(rsc, |primitive| primitive.assigned.as_slice())
    }

    /// Returns the node to which a resource is assigned. Returns `None` if it has none, or if its parts have different ones.
    #[must_use]
    pub fn assigned_node(&self, rsc: RscId) -> Option<NodeIndex> {
        self.only_node(rsc, |primitive| primitive.assigned.as_slice())
    }

    /// Returns the node on which a resource is active. Returns `None` if it or its parts are active on none, or on several.
    #[must_use]
    pub fn only_active_node(&self, rsc: RscId) -> Option<NodeIndex> {
        self.only_node(rsc, |primitive| &primitive.running_on)
    }

    /// Returns the nodes on which a resource or anything inside it is active, or where an operation has not ended.
    #[must_use]
    pub fn active_or_pending_nodes(&self, rsc: RscId) -> Vec<NodeIndex> {
        self.collect_nodes(rsc, |primitive| {
            primitive.running_on.iter().chain(primitive.pending.as_ref().map(|(_, node)| node))
        })
    }

    /// Returns the nodes of all primitives in a resource, each once.
    fn collect_nodes<'a, Nodes>(&'a self, rsc: RscId, nodes_of: impl Fn(&'a Resource) -> Nodes) -> Vec<NodeIndex>
    where
        Nodes: IntoIterator<Item = &'a NodeIndex>,
    {
        let mut found = Vec::new();
        self.visit_primitives(rsc, &mut |primitive| {
            for node in nodes_of(&self[primitive]) {
                if !found.contains(node) {
                    found.push(*node);
                }
            }
        });
        found
    }

    /// Returns the node of the primitives in a resource if they have exactly one. Interleaved clones ask this for each pair of
    /// instances, so it allocates nothing.
    fn only_node(&self, rsc: RscId, nodes_of: impl Fn(&Resource) -> &[NodeIndex]) -> Option<NodeIndex> {
        let (mut first, mut has_several) = (None, false);
        self.visit_primitives(rsc, &mut |primitive| {
            for node in nodes_of(&self[primitive]) {
                has_several |= *first.get_or_insert(*node) != *node;
            }
        });
        first.filter(|_| !has_several)
    }

    fn visit_primitives(&self, rsc: RscId, visit: &mut impl FnMut(RscId)) {
        self.visit_tree(rsc, &mut |inner| {
            if self[inner].children.is_empty() {
                visit(inner);
            }
        });
    }
}

impl Index<DefinitionId> for Resources {
    type Output = Definition;

    fn index(&self, definition: DefinitionId) -> &Definition {
        &self.definitions[definition.index()]
    }
}

impl Index<RscId> for Resources {
    type Output = Resource;

    fn index(&self, rsc: RscId) -> &Resource {
        &self.all[rsc.index()]
    }
}

impl IndexMut<RscId> for Resources {
    fn index_mut(&mut self, rsc: RscId) -> &mut Resource {
        &mut self.all[rsc.index()]
    }
}
