//! Creates resources from their definitions.

use super::{Group, Kind, NodeIds, Recovery, Resource, RscFlags};
use crate::{DefinitionId, Discovery, Entry, NoQuorumPolicy, NodeId, Role, RscId, Scores, Status};
use core_values::{INFINITY, is_true, parse_boolean, parse_interval, parse_score};
use core_xml::NodeId as Element;

impl Status {
    /// Creates the configured resources (`unpack_resources()`). Sorts them by priority, but keeps the order of equal ones.
    pub(crate) fn unpack_resources(&mut self) {
        let input = self.input.clone();
        let Some(section) = input.section("resources") else { return };
        for element in input.cib.elements(section) {
            match (input.cib.name(element), input.cib.id(element)) {
                (_, None | Some("")) => {}
                (Some("template"), Some(id)) => {
                    self.templates.entry(id.to_owned()).or_default();
                }
                _ => {
                    let created = self.unpack_resource(element, None, None);
                    self.resource_order.extend(created);
                }
            }
        }
        self.unpack_guest_connections();
        for rsc in self.resource_order.clone() {
            self.link_container(rsc);
            self.link_remote_node(rsc);
        }
        let mut order = std::mem::take(&mut self.resource_order);
        order.sort_by_key(|rsc| std::cmp::Reverse(self[*rsc].priority));
        self.resource_order = order;
    }

    /// Creates a resource from its element (`pe__unpack_resource()`). Returns `None` if the configuration is invalid.
    pub(crate) fn unpack_resource(
        &mut self,
        element: Element,
        parent: Option<RscId>,
        instance: Option<u32>,
    ) -> Option<RscId> {
        if self.is_too_complex() {
            return None;
        }
        let definition = self.define(element, parent)?;
        let rsc = self.create_resource(definition, parent, instance, Some(element))?;
        let input = self.input.clone();
        if let Some(template) = input.cib.attribute(element, "template") {
            let id = self.definition(rsc).id.clone();
            let derived = self.templates.entry(template.to_owned()).or_default();
            if !derived.contains(&id) {
                derived.push(id);
            }
        }
        Some(rsc)
    }

    /// Creates a resource with everything inside it. Resources that the cluster adds itself have no element. Returns
    /// `None` and discards them all if the resource is invalid or the CIB is too complex.
    pub(crate) fn create_resource(
        &mut self,
        definition: DefinitionId,
        parent: Option<RscId>,
        instance: Option<u32>,
        element: Option<Element>,
    ) -> Option<RscId> {
        let id = RscId::new(self.resources.len())?;
        let resource = self.read_resource(definition, parent, instance);
        self.options.has_fence_device |= resource.is(RscFlags::FENCE_DEVICE);
        self.resources.push(resource);
        let is_promotable_parent = self[self.top_level(id)].is(RscFlags::PROMOTABLE);
        if let Some(role) = self.target_role(id) {
            (self[id].target_role, self[id].next_role) = (Some(role), role);
        }
        // each resource has a table with all nodes
        let is_affordable = self.count_steps(id, 2000 + 20 * self.node_order.len());
        let created = match self.definition(id).element.as_str() {
            _ if !is_affordable => None,
            "primitive" => self.check_primitive(id, is_promotable_parent),
            "group" => self.unpack_group(id, element?),
            "clone" | "master" => self.unpack_clone(id, element?),
            "bundle" => self.unpack_bundle(id, element?),
            _ => None,
        };
        if created.is_none() {
            self.discard_resources(id);
            return None;
        }
        let is_guest = self[id].is_connection && self.meta(id, "container").is_some();
        if self.options.is_symmetric {
            self.add_default_scores(id);
        } else if is_guest {
            self.add_location(id, None, 0);
        }
        self.register_name(id);
        Some(id)
    }

    /// Removes a resource that could not be created, and everything that was created for it.
    fn discard_resources(&mut self, first: RscId) {
        for index in first.index()..self.resources.len() {
            if let Some(rsc) = RscId::new(index) {
                self.unregister_names(rsc);
            }
        }
        self.resources.truncate(first.index());
    }

    /// Returns a stopped resource with the flags and settings from its definition's meta-attributes. It is a primitive
    /// without children until the caller unpacks its kind.
    fn read_resource(&self, definition: DefinitionId, parent: Option<RscId>, instance: Option<u32>) -> Resource {
        let options = &self.options;
        let from = &self.definitions[definition.index()];
        let meta = |name: &str| from.meta.get(name).map(String::as_str);
        let is_set = |name| meta(name).is_some_and(is_true);
        let number = |name| meta(name).filter(|value| !value.eq_ignore_ascii_case("default")).map(parse_score);
        let is_connection = from.is_connection();
        let is_remote = is_connection && meta("container").is_none();
        let mut flags = RscFlags::PROVISIONAL;
        flags.set(RscFlags::CRITICAL, meta("critical").is_none_or(is_true));
        flags.set(RscFlags::NOTIFY, is_set("notify"));
        flags.set(RscFlags::ALLOW_MIGRATE, meta("allow-migrate").map_or(is_remote, is_true));
        let managed = meta("is-managed").filter(|value| !value.eq_ignore_ascii_case("default"));
        let in_maintenance = is_set("maintenance") || options.maintenance_mode;
        flags.set(RscFlags::MAINTENANCE, in_maintenance);
        flags.set(RscFlags::MANAGED, !in_maintenance && managed.is_none_or(is_true));
        let is_clone = matches!(from.element.as_str(), "clone" | "master");
        if is_clone || parent.is_some_and(|parent| self[self.top_level(parent)].is_clone()) {
            flags.set(RscFlags::UNIQUE, is_set("globally-unique"));
            flags.set(RscFlags::PROMOTABLE, is_set("promotable") || from.element == "master");
        } else {
            flags |= RscFlags::UNIQUE;
        }
        flags.set(RscFlags::FENCE_DEVICE, from.is_of_class("stonith"));
        flags |= self.requirements(meta("requires"), flags, is_connection && from.element == "primitive");
        let mut failure_timeout = meta("failure-timeout").and_then(parse_interval).unwrap_or(0) / 1000;
        let mut reconnect_interval = 0;
        let id = match instance {
            Some(number) => format!("{}:{number}", from.id),
            None => from.id.clone(),
        };
        if is_remote && let Some(interval) = self.parameters_of(from, None).get("reconnect_interval") {
            reconnect_interval = parse_interval(interval).unwrap_or(0);
            failure_timeout = reconnect_interval / 1000;
        }
        Resource {
            id,
            history_name: None,
            definition,
            kind: Kind::Primitive,
            parent,
            children: Vec::new(),
            instance,
            flags,
            role: Role::Stopped,
            target_role: None,
            next_role: Role::Unknown,
            recovery: match meta("multiple-active").map(str::to_ascii_lowercase).as_deref() {
                Some("stop_only") => Recovery::StopOnly,
                Some("block") => Recovery::Block,
                Some("stop_unexpected") => Recovery::StopUnexpected,
                _ => Recovery::StopStart,
            },
            priority: meta("priority").map_or(0, parse_score),
            stickiness: number("resource-stickiness").unwrap_or(0),
            migration_threshold: match number("migration-threshold") {
                Some(..0) => 1,
                Some(threshold) => threshold,
                None => INFINITY,
            },
            failure_timeout: i64::from(failure_timeout),
            reconnect_interval,
            is_connection,
            exclusive_discovery: false,
            restarts_with_optional: meta("restart-type").is_some_and(|kind| kind.eq_ignore_ascii_case("restart")),
            running_on: NodeIds::new(),
            known_on: NodeIds::new(),
            allowed: Scores::default(),
            pending: None,
            partial_migration: None,
            dangling_migrations: Vec::new(),
            container: None,
            fillers: Vec::new(),
            assigned: None,
            lock: None,
        }
    }

    /// Returns the `NEEDS_*` flags for the meta-attribute `requires`, or the default for a missing or invalid one
    /// (`unpack_requires()`).
    fn requirements(&self, requires: Option<&str>, flags: RscFlags, is_connection: bool) -> RscFlags {
        let options = &self.options;
        let is_device = flags.contains(RscFlags::FENCE_DEVICE);
        let unfencing = RscFlags::NEEDS_FENCING | RscFlags::NEEDS_UNFENCING;
        match requires.map(str::to_ascii_lowercase).as_deref() {
            Some("nothing") => RscFlags::empty(),
            Some("quorum") => RscFlags::NEEDS_QUORUM,
            Some("fencing") => RscFlags::NEEDS_FENCING,
            Some("unfencing") if is_device || !options.fencing_enabled => RscFlags::NEEDS_QUORUM,
            Some("unfencing") => unfencing,
            _ if is_device || is_connection => RscFlags::NEEDS_QUORUM,
            _ if options.unfencing && options.fencing_enabled => unfencing,
            _ if options.unfencing => RscFlags::NEEDS_QUORUM,
            _ if options.fencing_enabled => RscFlags::NEEDS_FENCING,
            _ if options.no_quorum_policy == NoQuorumPolicy::Ignore => RscFlags::empty(),
            _ => RscFlags::NEEDS_QUORUM,
        }
    }

    /// Returns the role that `target-role` limits a resource to: stopped, or unpromoted in a promotable clone
    /// (`get_target_role()`). Returns `None` for other values.
    fn target_role(&self, rsc: RscId) -> Option<Role> {
        let text = self.meta(rsc, "target-role")?;
        match Role::parse(text)? {
            Role::Stopped => Some(Role::Stopped),
            Role::Unpromoted if self[self.top_level(rsc)].is(RscFlags::PROMOTABLE) => Some(Role::Unpromoted),
            _ => None,
        }
    }

    /// Checks whether a primitive's agent supports promotion if its clone needs that (`native_unpack()`). Returns `None` if it does
    /// not. Makes instances interchangeable if the agent's class knows no instances.
    fn check_primitive(&mut self, rsc: RscId, is_promotable: bool) -> Option<()> {
        let definition = self.definition(rsc);
        let is_ocf = definition.is_of_class("ocf");
        let can_be_unique = is_ocf || definition.is_of_class("stonith");
        let top = self.top_level(rsc);
        if !can_be_unique && self[rsc].is(RscFlags::UNIQUE) && self[top].is_clone() {
            self.make_anonymous(top, rsc);
        }
        (is_ocf || !is_promotable).then_some(())
    }

    /// Reads a group's options and creates its members. Skips invalid members, and never returns `None`.
    fn unpack_group(&mut self, group: RscId, element: Element) -> Option<()> {
        let is_unset_or_true = |value: Option<&str>| value.and_then(parse_boolean) != Some(false);
        self[group].kind = Kind::Group(Group {
            is_ordered: is_unset_or_true(self.meta(group, "ordered")),
            is_colocated: is_unset_or_true(self.meta(group, "collocated")),
        });
        let input = self.input.clone();
        let instance = self[group].instance;
        for member in input.cib.elements(element).filter(|member| input.cib.is_named(*member, "primitive")) {
            if let Some(member) = self.unpack_resource(member, Some(group), instance) {
                self[group].children.push(member);
            }
        }
        Some(())
    }

    /// Allows a resource and everything inside it on every node, except where probes are restricted.
    fn add_default_scores(&mut self, rsc: RscId) {
        let nodes = self.nodes().filter(|node| self[*node].discovery != Discovery::Never);
        let defaults: Vec<(NodeId, Entry)> = nodes.map(|node| (node, self.default_entry(node))).collect();
        let mut pending = vec![rsc];
        while let Some(rsc) = pending.pop() {
            let resource = &mut self[rsc];
            if resource.exclusive_discovery {
                continue;
            }
            pending.extend(&resource.children);
            if resource.allowed == Scores::default() {
                resource.allowed = defaults.iter().copied().collect();
                continue;
            }
            for (node, default) in &defaults {
                if resource.allowed.get(*node).is_none() {
                    resource.allowed.insert(*node, *default);
                }
            }
        }
    }

    /// Adds to the score of a resource and everything inside it, on one node or all (`resource_location()`).
    pub fn add_location(&mut self, rsc: RscId, node: Option<NodeId>, score: i32) {
        let nodes = node.map_or_else(|| self.node_order.clone(), |node| vec![node]);
        for rsc in self.tree(rsc) {
            for node in &nodes {
                self.add_score(rsc, *node, score);
            }
        }
    }

    /// Adds to one resource's score on a node. A missing entry starts from [`Status::default_entry`].
    fn add_score(&mut self, rsc: RscId, node: NodeId, score: i32) {
        let default = self.default_entry(node);
        self[rsc].allowed.add(node, score, default);
    }

    /// Returns the entry with which a node is added to a resource's scores.
    #[must_use]
    pub fn default_entry(&self, node: NodeId) -> Entry {
        Entry { score: self[node].score, discovery: self[node].discovery, count: 0 }
    }

    /// Returns a resource and everything inside it, parents first.
    #[must_use]
    pub fn tree(&self, rsc: RscId) -> Vec<RscId> {
        let mut found = Vec::new();
        self.visit_tree(rsc, &mut |rsc| found.push(rsc));
        found
    }
}
