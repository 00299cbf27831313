//! Shows resources: where they are active, in which role, and what keeps the cluster from changing that.

use super::{Outline, Show};
use crate::{Kind, NodeId, Role, RscFlags, RscId, Status, Task, When, sort::compare_names};
use core_agents::{Class, ocf};
use std::collections::BTreeMap;

impl Status {
    /// Shows all resources, except orphans that are not active.
    pub(super) fn print_resources(&self, show: Show, outline: &mut Outline) {
        outline.begin("Full List of Resources");
        let mut is_empty = true;
        for rsc in self.shown_resources() {
            is_empty &= !self.print_resource(rsc, show, outline);
        }
        if is_empty {
            outline.item("No resources");
        }
        outline.end();
    }

    /// Returns the outermost resources, except orphans that are not active.
    pub(super) fn shown_resources(&self) -> impl Iterator<Item = RscId> + '_ {
        let is_inactive_orphan = |rsc: RscId| self[rsc].is(RscFlags::ORPHAN) && !self.is_active(rsc, true);
        self.resource_order
            .iter()
            .copied()
            .filter(move |rsc| !is_inactive_orphan(*rsc) && !self.is_active_without_node(*rsc))
    }

    /// Returns whether a resource has an active part but no node of its own. Such a resource is not shown.
    pub(super) fn is_active_without_node(&self, rsc: RscId) -> bool {
        self[rsc].running_on.is_empty() && self.is_active(rsc, false)
    }

    /// Shows a resource. Returns false if there is nothing to show.
    fn print_resource(&self, rsc: RscId, show: Show, outline: &mut Outline) -> bool {
        match &self[rsc].kind {
            Kind::Primitive => {
                let pending = self[rsc].pending.as_ref().map(|(_, node)| *node);
                let node = self.current_node(rsc).or(pending);
                self.print_primitive(rsc, self.printable_id(rsc), node, show, outline)
            }
            Kind::Group(_) => self.print_group(rsc, show, outline),
            Kind::Clone(_) => self.print_clone(rsc, show, outline),
            Kind::Bundle(_) => self.print_bundle(rsc, show, outline),
        }
    }

    /// Shows a group with its members. Returns false for an empty group, which is not shown.
    fn print_group(&self, rsc: RscId, show: Show, outline: &mut Outline) -> bool {
        let members = &self[rsc].children;
        if members.is_empty() {
            return false;
        }
        let remarks = self.collective_remarks(rsc, &[]);
        outline.begin(format_args!("Resource Group: {}{remarks}", self[rsc].id));
        for member in members {
            self.print_resource(*member, show, outline);
        }
        outline.end();
        true
    }

    /// Returns `remarks` in brackets, with `unmanaged` and `disabled` added if they apply to a group or clone. Returns
    /// an empty text if there are none.
    fn collective_remarks(&self, rsc: RscId, remarks: &[&'static str]) -> String {
        let mut remarks = remarks.to_vec();
        remarks.extend((!self[rsc].is(RscFlags::MANAGED)).then_some("unmanaged"));
        remarks.extend(self.is_disabled(rsc).then_some("disabled"));
        in_brackets(&remarks)
    }

    /// Shows a clone. Instances in an unusual state have a line of their own. The others are listed by their nodes.
    fn print_clone(&self, rsc: RscId, show: Show, outline: &mut Outline) -> bool {
        let Kind::Clone(kind) = &self[rsc].kind else { return false };
        let clone = &self[rsc];
        let flags = [(RscFlags::PROMOTABLE, "promotable"), (RscFlags::UNIQUE, "unique")];
        let special: Vec<&str> = flags.into_iter().filter(|(flag, _)| clone.is(*flag)).map(|(_, word)| word).collect();
        let content = self.input.cib.id(kind.child).unwrap_or_default();
        outline.begin(format_args!("Clone Set: {} [{content}]{}", clone.id, self.collective_remarks(rsc, &special)));
        let (mut promoted, mut started, mut stopped) = (Vec::new(), Vec::new(), Vec::new());
        for instance in clone.children.iter().copied().filter(|instance| !self.is_active_without_node(*instance)) {
            match self.instance_display(rsc, instance, show) {
                InstanceDisplay::Own => {
                    self.print_resource(instance, show, outline);
                }
                InstanceDisplay::Promoted(node) => promoted.push(node),
                InstanceDisplay::Started(node) => started.push(node),
                InstanceDisplay::Stopped => stopped.push(self[instance].id.as_str()),
                InstanceDisplay::Hidden => {}
            }
        }
        let count = promoted.len() + started.len();
        let started_label = match self.configured_role(rsc) {
            _ if !clone.is(RscFlags::PROMOTABLE) => "Started",
            Some(Role::Unpromoted) => "Unpromoted (target-role)",
            _ => "Unpromoted",
        };
        for (label, mut nodes) in [("Promoted", promoted), (started_label, started)] {
            self.sort_nodes_by_name(&mut nodes);
            let names: Vec<&str> = nodes.iter().map(|node| self[*node].name.as_str()).collect();
            print_names(label, &names, outline);
        }
        let mut by_state = BTreeMap::new();
        if clone.is(RscFlags::UNIQUE) || kind.max as usize <= count {
            by_state.insert("Stopped".to_owned(), stopped);
        } else {
            for node in self.inactive_nodes(rsc) {
                by_state.entry(self.stopped_state(rsc, node)).or_default().push(self[node].name.as_str());
            }
        }
        for (state, mut names) in by_state {
            names.sort_by(|one, other| compare_names(one, other));
            print_names(&state, &names, outline);
        }
        outline.end();
        true
    }

    /// Returns whether an instance of a clone gets a line of its own, is listed by its state, or is hidden.
    fn instance_display(&self, clone: RscId, instance: RscId, show: Show) -> InstanceDisplay {
        let is_active = self.is_active(instance, false);
        if self[clone].is(RscFlags::UNIQUE) {
            let is_shown = is_active || !self[clone].is(RscFlags::ORPHAN);
            return if is_shown { InstanceDisplay::Own } else { InstanceDisplay::Hidden };
        }
        if show.pending && self[instance].pending.is_some() {
            return InstanceDisplay::Own;
        }
        if !is_active {
            return if self[instance].is(RscFlags::ORPHAN) {
                InstanceDisplay::Hidden
            } else {
                InstanceDisplay::Stopped
            };
        }
        let is_unusual = self.has_flag_inside(instance, RscFlags::ORPHAN)
            || self.has_flag_inside(instance, RscFlags::FAILED)
            || self.tree(instance).into_iter().any(|part| !self[part].is(RscFlags::MANAGED))
            || !self.is_active(instance, true);
        match self.locations(instance, When::Now)[..] {
            [node] if !is_unusual && (self[node].online || !self[node].unclean) => {
                let is_promoted = self.role(instance, true) > Role::Unpromoted;
                if is_promoted { InstanceDisplay::Promoted(node) } else { InstanceDisplay::Started(node) }
            }
            _ => InstanceDisplay::Own,
        }
    }

    /// Returns the nodes on which a clone could be active but is not.
    fn inactive_nodes(&self, clone: RscId) -> Vec<NodeId> {
        let resource = &self[clone];
        let mut nodes: Vec<NodeId> = resource.allowed.nodes().collect();
        if nodes.is_empty() {
            // where only constraints allow nodes, those are left on which the clone was probed
            nodes.extend_from_slice(&resource.known_on);
        }
        nodes.retain(|node| !resource.running_on.contains(node));
        nodes
    }

    /// Returns the label for a node on which a clone is stopped. It includes the result of a failed probe, or else
    /// `disabled` if that applies.
    fn stopped_state(&self, clone: RscId, node: NodeId) -> String {
        match self.failed_probe(clone, Some(node)) {
            Some(code) => format!("Stopped ({})", ocf::describe(code)),
            None if self.configured_role(clone) == Some(Role::Stopped) => "Stopped (disabled)".to_owned(),
            None => "Stopped".to_owned(),
        }
    }

    /// Returns the `target-role` of a clone, or else of its first instance; `None` if it is missing or invalid.
    fn configured_role(&self, clone: RscId) -> Option<Role> {
        self.configured_role_name(clone).and_then(Role::parse)
    }

    /// Returns the configured role of a clone, or else of its first instance, as it is written in the configuration.
    pub(super) fn configured_role_name(&self, clone: RscId) -> Option<&str> {
        let of_instance = || self.meta(*self[clone].children.first()?, "target-role");
        self.meta(clone, "target-role").or_else(of_instance)
    }

    /// Shows a bundle with one line for each replica. Returns false if there is no replica to show.
    fn print_bundle(&self, rsc: RscId, show: Show, outline: &mut Outline) -> bool {
        let Some(bundle) = self[rsc].bundle() else { return false };
        let mut replicas =
            bundle.replicas.iter().filter(|replica| !self.is_active_without_node(replica.container)).peekable();
        if replicas.peek().is_none() {
            return false;
        }
        let set = if bundle.replicas.len() > 1 { " set" } else { "" };
        let unique = if self[rsc].is(RscFlags::UNIQUE) { " (unique)" } else { "" };
        let unmanaged = if self[rsc].is(RscFlags::MANAGED) { "" } else { " (unmanaged)" };
        let (id, image) = (&self[rsc].id, &bundle.image);
        outline.begin(format_args!("Container bundle{set}: {id} [{image}]{unique}{unmanaged}"));
        for replica in replicas {
            let mut name = self.printable_id(replica.connection.unwrap_or(replica.container)).to_owned();
            if let Some(address) = &replica.address {
                name += &format!(" ({address})");
            }
            let node = self.current_node(replica.container);
            self.print_primitive(replica.child.unwrap_or(replica.container), &name, node, show, outline);
        }
        outline.end();
        true
    }

    /// Shows a primitive under a name. Returns false for those that the cluster adds for itself.
    fn print_primitive(&self, rsc: RscId, name: &str, node: Option<NodeId>, show: Show, outline: &mut Outline) -> bool {
        let is_internal = self.meta(rsc, "internal_rsc").is_some_and(core_values::is_true);
        if !is_internal {
            outline.item(self.describe_primitive(rsc, name, node, show));
        }
        !is_internal
    }

    /// Describes a primitive in one line (`pcmk__native_output_string()`).
    fn describe_primitive(&self, rsc: RscId, name: &str, node: Option<NodeId>, show: Show) -> String {
        let resource = &self[rsc];
        let definition = self.definition(rsc);
        let class = definition.class.as_deref().unwrap_or("unknown");
        let provider = definition.provider.as_ref().filter(|_| Class::of(class).has_providers());
        let provider = provider.map_or_else(String::new, |provider| format!(":{provider}"));
        let agent = definition.agent.as_deref().unwrap_or("unknown");
        let lock = resource.lock.map(|(node, _)| node);
        let has_several_nodes = resource.running_on.len() > 1;
        let node = node.or(lock).filter(|_| !has_several_nodes);
        let mut text = format!("{name}\t({class}{provider}:{agent}):\t");
        let role = self.shown_role(rsc);
        if resource.is(RscFlags::ORPHAN) {
            text += " ORPHANED";
        }
        if resource.is(RscFlags::FAILED) {
            text += " FAILED";
            if role > Role::Unpromoted {
                text += &format!(" {}", role.name());
            }
        } else {
            let pending = resource.pending.as_ref().filter(|_| show.pending).and_then(|(task, _)| pending_state(task));
            text += &format!(" {}", pending.unwrap_or(role.name()));
        }
        if let Some(node) = node {
            text += &format!(" {}", self[node].name);
        }
        if role == Role::Stopped
            && let Some(code) = self.failed_probe(rsc, node)
        {
            text += &format!(" ({}) ", ocf::describe(code));
        }
        text += &self.primitive_remarks(rsc, node, show);
        if has_several_nodes {
            if let Some(description) = &definition.description {
                text += &format!(" {description}");
            }
            let names: Vec<&str> = resource.running_on.iter().map(|node| self[*node].name.as_str()).collect();
            text += &format!(" [ {} ]", names.join(" "));
        }
        text
    }

    /// Returns the remarks after a primitive's state in brackets, such as `UNCLEAN`, `disabled` or `unmanaged`. Returns
    /// an empty text if there are none.
    fn primitive_remarks(&self, rsc: RscId, node: Option<NodeId>, show: Show) -> String {
        let resource = &self[rsc];
        let is_promotable = self[self.top_level(rsc)].is(RscFlags::PROMOTABLE);
        let target = self.meta(rsc, "target-role").unwrap_or_default();
        let target_role = match Role::parse(target) {
            Some(Role::Stopped) => Some("disabled".to_owned()),
            Some(Role::Unpromoted) if is_promotable => Some(format!("target-role:{target}")),
            _ => None,
        };
        let is_monitored = matches!(resource.pending, Some((Task::Monitor, _))) && show.pending;
        let mut remarks = Vec::new();
        remarks.extend(node.filter(|node| !self[*node].online && self[*node].unclean).map(|_| "UNCLEAN"));
        remarks.extend(node.filter(|node| resource.lock.is_some_and(|(lock, _)| lock == *node)).map(|_| "LOCKED"));
        remarks.extend(is_monitored.then_some("Monitoring"));
        remarks.extend(target_role.as_deref());
        if resource.is(RscFlags::BLOCKED) {
            remarks.push("blocked");
        } else if !resource.is(RscFlags::MANAGED) {
            remarks.push("unmanaged");
        }
        remarks.extend(resource.is(RscFlags::FAILURE_IGNORED).then_some("failure ignored"));
        in_brackets(&remarks)
    }

    /// Returns the current role for display: a started instance of a promotable clone is shown as unpromoted.
    pub(super) fn shown_role(&self, rsc: RscId) -> Role {
        match self[rsc].role {
            Role::Started if self[self.top_level(rsc)].is(RscFlags::PROMOTABLE) => Role::Unpromoted,
            role => role,
        }
    }

    /// Returns whether the configuration keeps a resource from running or from being promoted (`pe__resource_is_disabled()`).
    #[must_use]
    pub fn is_disabled(&self, rsc: RscId) -> bool {
        match self.meta(rsc, "target-role").and_then(Role::parse) {
            Some(Role::Stopped) => true,
            Some(Role::Unpromoted) => self[self.top_level(rsc)].is(RscFlags::PROMOTABLE),
            _ => false,
        }
    }

    /// Returns the exit code of a probe which showed that a resource cannot run on a node, or on any
    /// (`pe__failed_probe_for_rsc()`).
    fn failed_probe(&self, rsc: RscId, node: Option<NodeId>) -> Option<i32> {
        let content = |rsc: RscId| self.input.cib.id(self[rsc].clone_kind()?.child);
        let name = content(rsc).or_else(|| content(self.top_level(rsc))).unwrap_or(&self[rsc].id);
        let failure = self.failures.iter().find(|failure| {
            let entry = &failure.entry;
            let recorded_node = self.input.cib.attribute(entry.element, "on_node");
            entry.is_impossible_probe()
                && recorded_node.is_some_and(|own| node.is_none_or(|node| own.eq_ignore_ascii_case(&self[node].name)))
                && entry.key.strip_suffix("_monitor_0") == Some(name)
        });
        Some(failure?.entry.code)
    }
}

/// How an instance of a clone is shown.
enum InstanceDisplay {
    /// With a line of its own.
    Own,
    /// In the list of nodes with a promoted instance.
    Promoted(NodeId),
    /// In the list of nodes with another active instance.
    Started(NodeId),
    /// As one that is not active.
    Stopped,
    /// Not at all.
    Hidden,
}

/// Returns the state that is shown while an operation runs, such as `Starting`; `None` for monitors and other tasks.
pub(super) fn pending_state(task: &Task) -> Option<&'static str> {
    Some(match task {
        Task::Start => "Starting",
        Task::Stop => "Stopping",
        Task::MigrateTo | Task::MigrateFrom => "Migrating",
        Task::Promote => "Promoting",
        Task::Demote => "Demoting",
        _ => return None,
    })
}

/// Returns remarks as ` (a, b)`, or an empty text if there are none.
fn in_brackets(remarks: &[&str]) -> String {
    if remarks.is_empty() { String::new() } else { format!(" ({})", remarks.join(", ")) }
}

/// Adds the item `label: [ a b ]`, unless there are no names.
fn print_names(label: &str, names: &[&str], outline: &mut Outline) {
    if !names.is_empty() {
        outline.item(format_args!("{label}: [ {} ]", names.join(" ")));
    }
}
