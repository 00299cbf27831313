//! Finds the resource of a history entry, or creates one for what is not configured any more.

use crate::{Definition, NodeKind, RscFlags, RscId, Status, without_instance};
use core_values::INFINITY;
use core_xml::NodeId as Element;
use std::collections::BTreeMap;

impl Status {
    /// Returns the primitive that a name in a node's history refers to (`unpack_find_resource()`). For an anonymous
    /// clone, selects or creates an instance regardless of the name's number. Records the name if it differs from the
    /// id.
    pub(super) fn find_recorded_resource(&mut self, node: crate::NodeId, name: &str) -> Option<RscId> {
        let base = without_instance(name);
        let mut found = match self.find_resource(name) {
            Some(found) if !self[found].is_primitive() => return None,
            Some(found) => found,
            None => self.find_resource(&format!("{base}:0")).filter(|found| !self[*found].is(RscFlags::UNIQUE))?,
        };
        let clone = self.top_level(found);
        if self[clone].is_anonymous_clone() {
            found = match self[clone].parent {
                Some(bundle) => {
                    let replicas = &self[bundle].bundle()?.replicas;
                    replicas.iter().find(|replica| replica.node == Some(node))?.child?
                }
                None => self.find_anonymous_instance(node, clone, base)?,
            };
        }
        let resource = &self[found];
        let is_name = |known: &str| known.eq_ignore_ascii_case(name);
        if !is_name(&resource.id) && !resource.history_name.as_deref().is_some_and(is_name) {
            self.set_history_name(found, Some(name));
        }
        Some(found)
    }

    /// Returns the primitive `id` in the clone instance to which a node's history is assigned
    /// (`find_anonymous_clone()`). Prefers an instance that is active on the node, then the first inactive one.
    /// Otherwise creates an orphaned instance.
    fn find_anonymous_instance(&mut self, node: crate::NodeId, clone: RscId, id: &str) -> Option<RscId> {
        if !self.count_steps(clone, 5 * self[clone].children.len()) {
            return None;
        }
        let (mut active, mut inactive, mut skips_inactive) = (None, None, false);
        for instance in self[clone].children.iter().copied() {
            match self.first_location(instance) {
                Some(first) if first == node => {
                    if let Some(part) = self.find_in_instance(instance, id) {
                        // the same part of another instance is active here, too
                        skips_inactive |= !self[part].running_on.is_empty();
                        active = Some(part).filter(|part| self[*part].running_on.is_empty());
                    }
                }
                Some(_) => {}
                None if skips_inactive || inactive.is_some() || self[instance].is(RscFlags::BLOCKED) => {}
                None => {
                    let is_elsewhere =
                        |part: &RscId| self[*part].pending.as_ref().is_some_and(|(_, pending)| *pending != node);
                    inactive = self.find_in_instance(instance, id).filter(|part| !is_elsewhere(part));
                }
            }
            if active.is_some() {
                break;
            }
        }
        let found = active.or(inactive.filter(|_| !skips_inactive));
        let is_lost = !self[node].online || self[node].unclean;
        let is_usable = |part: &RscId| {
            self[*part].is(RscFlags::NEEDS_FENCING) || !is_lost || self.is_guest(node) || self.is_universal(clone)
        };
        if let Some(found) = found.filter(is_usable) {
            return Some(found);
        }
        let orphan = self.create_instance(clone)?;
        self.find_in_instance(orphan, id)
    }

    /// Creates a resource that is only known from the history (`process_orphan_resource()`). It is banned from all
    /// nodes with `stop-orphan-resources`, and otherwise unmanaged. An orphaned connection gets a node that is shutting
    /// down.
    pub(super) fn create_orphan(&mut self, id: &str, element: Element) -> Option<RscId> {
        let input = self.input.clone();
        let field = |name| input.cib.attribute(element, name).map(str::to_owned);
        let attributes = input.cib.attributes(element);
        let definition = Definition {
            class: field("class"),
            provider: field("provider"),
            agent: field("type"),
            meta: attributes.map(|pair| (pair.name().to_owned(), pair.value().to_owned())).collect::<BTreeMap<_, _>>(),
            ..Definition::default()
        };
        let rsc = self.create_generated(None, id.to_owned(), "primitive", definition, None)?;
        if self[rsc].is_connection {
            let node = match self.find_node(id) {
                Some(node) => Some(node),
                None => self.create_node(id, id, NodeKind::Remote, 0),
            };
            self.link_remote_node(rsc);
            if let Some(node) = node {
                self[node].shutdown = true;
            }
        }
        let is_filler = field("container").is_some();
        self[rsc].flags |= RscFlags::ORPHAN;
        self[rsc].flags.set(RscFlags::ORPHAN_IN_CONTAINER, is_filler);
        self.resource_order.push(rsc);
        if self.options.stop_orphans {
            self.add_location(rsc, None, -INFINITY);
        } else {
            self[rsc].flags.remove(RscFlags::MANAGED);
        }
        Some(rsc)
    }

    /// Links orphaned connections with the containers of their guests (`handle_orphaned_container_fillers()`).
    pub(super) fn link_orphan_fillers(&mut self, histories: &[Element]) {
        let input = self.input.clone();
        for element in histories {
            let field = |name| input.cib.attribute(*element, name);
            let (Some(container), Some(id)) = (field("container"), field("id")) else { continue };
            let (Some(container), Some(rsc)) = (self.find_resource(container), self.find_resource(id)) else {
                continue;
            };
            if self[rsc].is(RscFlags::ORPHAN_IN_CONTAINER) && self[rsc].container.is_none() {
                self[rsc].container = Some(container);
                self[container].fillers.push(rsc);
            }
        }
    }
}
