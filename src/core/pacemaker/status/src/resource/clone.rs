//! Clones and their instances.

use super::{CloneKind, Kind, RscFlags};
use crate::{RscId, Status};
use core_types::{Level, leading_integer};
use core_values::is_true;
use core_xml::NodeId as Element;

/// Maximum number of instances of a clone that the configuration can ask for.
const INSTANCES_MAX: u32 = 10_000;

/// Parses a number that is at least 0 (`pcmk__scan_min_int()`).
pub(super) fn parse_count(text: &str) -> u32 {
    let number = leading_integer(text).map_or(0, |(number, _)| number.max(0));
    u32::try_from(number).unwrap_or(u32::MAX).min(i32::MAX as u32)
}

impl Status {
    /// Reads a clone's options and creates its instances (`clone_unpack()`).
    pub(super) fn unpack_clone(&mut self, clone: RscId, element: Element) -> Option<()> {
        let input = self.input.clone();
        let cib = &input.cib;
        let is_content = |child: &Element| matches!(cib.name(*child), Some("primitive" | "group"));
        // a bundle's clone is made from the primitive alone
        let child = if is_content(&element) { element } else { cib.elements(element).find(is_content)? };
        self.create_instances(clone, child)
    }

    /// Reads a clone's limits and creates `clone-max` instances of the element `child`, at least one. Sets the default
    /// stickiness to 1.
    fn create_instances(&mut self, clone: RscId, child: Element) -> Option<()> {
        let node_count = u32::try_from(self.node_order.len()).unwrap_or(u32::MAX);
        let is_unique = self[clone].is(RscFlags::UNIQUE);
        let is_promotable = self[clone].is(RscFlags::PROMOTABLE);
        let meta = |name| self.meta(clone, name);
        let limit = |name, old| if is_promotable { meta(name).or(meta(old)).map_or(1, parse_count) } else { 0 };
        let kind = CloneKind {
            max: meta("clone-max").map_or(node_count.max(1), parse_count).min(INSTANCES_MAX),
            node_max: meta("clone-node-max").map_or(1, parse_count).min(if is_unique { u32::MAX } else { 1 }),
            promoted_max: limit("promoted-max", "master-max"),
            promoted_node_max: limit("promoted-node-max", "master-node-max"),
            is_ordered: meta("ordered").is_some_and(is_true),
            created: 0,
            child,
        };
        self[clone].kind = Kind::Clone(kind);
        let definition = self[clone].definition;
        let meta = &mut self.definitions[definition.index()].meta;
        meta.entry("resource-stickiness".to_owned()).or_insert_with(|| "1".to_owned());
        meta.entry("globally-unique".to_owned()).or_insert_with(|| is_unique.to_string());
        if is_promotable {
            meta.insert("promotable".to_owned(), "true".to_owned());
        }
        self.create_instance(clone)?;
        while self[clone].clone_kind().is_some_and(|kind| kind.created < kind.max) {
            self.create_instance(clone)?;
        }
        Some(())
    }

    /// Creates the next instance of a clone (`pe__create_clone_child()`). Instances beyond the maximum are orphans.
    pub(crate) fn create_instance(&mut self, clone: RscId) -> Option<RscId> {
        let kind = self[clone].clone_kind()?.clone();
        let instance = self.unpack_resource(kind.child, Some(clone), Some(kind.created))?;
        if let Kind::Clone(kind) = &mut self[clone].kind {
            kind.created += 1;
        }
        self[clone].children.push(instance);
        if kind.created >= kind.max {
            for rsc in self.tree(instance) {
                self[rsc].flags |= RscFlags::ORPHAN;
            }
        }
        Some(instance)
    }

    /// Makes a unique clone anonymous, because the agent class of `instance` does not support unique clones
    /// (`pe__force_anon()`). Limits it to one instance per node and reports a warning.
    pub(super) fn make_anonymous(&mut self, clone: RscId, instance: RscId) {
        let (clone_id, id) = (&self[clone].id, &self[instance].id);
        let class = self.definition(instance).class.as_deref().unwrap_or_default();
        let text = format!(
            "Ignoring globally-unique for {clone_id} because {class} resources such as {id} can be used only as anonymous clones"
        );
        self.report(Level::Warning, "pe__force_anon", text);
        let node_count = u32::try_from(self.node_order.len()).unwrap_or(u32::MAX);
        if let Kind::Clone(kind) = &mut self[clone].kind {
            (kind.node_max, kind.max) = (1, kind.max.min(node_count));
        }
        let mut rscs = self.tree(clone);
        rscs.push(instance);
        for rsc in rscs {
            self[rsc].flags.remove(RscFlags::UNIQUE);
        }
    }

    /// Returns whether `clone-max` equals the number of nodes (`pe__is_universal_clone()`).
    pub(crate) fn is_universal(&self, clone: RscId) -> bool {
        self[clone].clone_kind().is_some_and(|kind| kind.max as usize == self.node_order.len())
    }
}

impl super::Resource {
    /// Returns the clone's properties. Returns `None` for other resources.
    #[must_use]
    pub fn clone_kind(&self) -> Option<&CloneKind> {
        match &self.kind {
            Kind::Clone(kind) => Some(kind),
            _ => None,
        }
    }
}
