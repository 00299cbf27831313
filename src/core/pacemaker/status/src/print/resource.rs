//! Shows resources: where they are active, in which role, and what keeps the cluster from changing that.

use super::{Details, Outline, View};
use crate::{Kind, NodeIndex, Resource, Role, RscFlags, RscId, Status, Task};
use core_agents::{Class, ocf};
use core_cib_model::meta;
use core_types::Change;
use std::collections::BTreeMap;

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
pub(super) fn in_brackets(remarks: &[&str]) -> String {
    if remarks.is_empty() { String::new() } else { format!(" ({})", remarks.join(", ")) }
}

/// Returns the word for why the cluster does not manage a resource. Returns `None` if it does.
pub(super) fn lack_of_management(status: &Status, rsc: RscId) -> Option<&'static str> {
    if status[rsc].is(RscFlags::MAINTENANCE) && status.has(Change::MaintenanceIsShown) {
        return Some("maintenance");
    }
    (!status[rsc].is(RscFlags::MANAGED)).then_some("unmanaged")
}

/// Returns the class that a primitive has on a web page.
fn class_of(resource: &Resource) -> &'static str {
    match resource.running_on.len() {
        _ if !resource.is(RscFlags::MANAGED) => "rsc-managed",
        _ if resource.is(RscFlags::FAILED) => "rsc-failed",
        0 => "rsc-failed",
        1 if resource.is(RscFlags::FAILURE_IGNORED) => "rsc-failure-ignored",
        1 => "rsc-ok",
        _ => "rsc-multiple",
    }
}

/// Returns the name of a primitive's agent, such as `ocf:heartbeat:IPaddr2`.
fn agent_name(status: &Status, rsc: RscId) -> String {
    let definition = status.resources.definition(rsc);
    let class = definition.class.as_deref().unwrap_or("unknown");
    let provider = definition.provider.as_ref().filter(|_| Class::of(class).has_providers());
    let provider = provider.map_or_else(String::new, |provider| format!(":{provider}"));
    format!("{class}{provider}:{}", definition.agent.as_deref().unwrap_or("unknown"))
}

impl View<'_> {
    /// Shows the list of resources. Returns whether it has any.
    pub fn print_resources(self, outline: &mut Outline) -> bool {
        let Some(mut listed) = self.listed() else { return false };
        let (title, nothing) = match (self.has(Details::BY_NODE), self.has(Details::INACTIVE)) {
            (true, _) => ("Inactive Resources", "No inactive resources"),
            (false, true) => ("Full List of Resources", "No resources"),
            (false, false) => ("Active Resources", "No active resources"),
        };
        outline.section(title);
        if self.has(Details::BRIEF) && !self.has(Details::BY_NODE) {
            self.print_counts(self.status.resources.outermost(), outline);
            listed.retain(|rsc| !self.status[*rsc].is_primitive());
        }
        listed.into_iter().for_each(|rsc| self.print_resource(rsc, outline));
        let is_empty = outline.is_list_empty();
        if is_empty {
            outline.item(nothing);
        }
        outline.end();
        !is_empty
    }

    /// Shows a resource, as far as it is wanted.
    pub fn print_resource(self, rsc: RscId, outline: &mut Outline) {
        let status = self.status;
        match &status[rsc].kind {
            _ if !self.concerns(rsc) => {}
            Kind::Primitive => {
                let node = status.current_node(rsc).or(status[rsc].pending.as_ref().map(|(_, node)| *node));
                self.print_primitive(rsc, status.resources.printable_id(rsc), node, outline);
            }
            Kind::Group(_) => self.print_group(rsc, outline),
            Kind::Clone(clone) => self.print_clone(rsc, clone, outline),
            Kind::Bundle(bundle) => self.print_bundle(rsc, bundle, outline),
        }
    }

    /// Shows a primitive under a name, unless the cluster has added it for itself.
    pub(super) fn print_primitive(self, rsc: RscId, name: &str, node: Option<NodeIndex>, outline: &mut Outline) {
        if self.has(Details::INTERNALS) || !self.status.resources.meta(rsc, meta::IS_INTERNAL) {
            outline.styled_item(class_of(&self.status[rsc]), self.describe_primitive(rsc, name, node));
        }
    }

    /// Returns the primitives that count for a brief list.
    pub(super) fn counted(self, rscs: &[RscId]) -> impl Iterator<Item = RscId> {
        rscs.iter().copied().filter(move |rsc| {
            let resource = &self.status[*rsc];
            resource.is_primitive() && (self.names(*rsc) || resource.parent.is_some_and(|parent| self.names(parent)))
        })
    }

    /// Shows how many primitives are active for each agent and node.
    pub(super) fn print_counts(self, rscs: &[RscId], outline: &mut Outline) {
        let status = self.status;
        let mut agents: BTreeMap<String, (usize, Vec<NodeIndex>)> = BTreeMap::new();
        for rsc in self.counted(rscs) {
            let (all, nodes) = agents.entry(agent_name(status, rsc)).or_default();
            let counts = |node: &&NodeIndex| {
                status[**node].online || status[**node].is_unclean() || !status[rsc].is(RscFlags::MANAGED)
            };
            *all += 1;
            nodes.extend(status[rsc].running_on.iter().filter(counts));
        }
        for (agent, (all, mut nodes)) in agents {
            let of_all = if self.has(Details::INACTIVE) { format!("/{all}") } else { String::new() };
            status.nodes.sort_by_name(&mut nodes);
            for same in nodes.chunk_by(PartialEq::eq) {
                let node = if self.has(Details::NO_NODES) { "" } else { &status[same[0]].name };
                outline.item(format_args!("{}{of_all}\t({agent}):\tActive {node}", same.len()));
            }
            if nodes.is_empty() && self.has(Details::INACTIVE) {
                outline.item(format_args!("0{of_all}\t({agent}):\tActive"));
            }
        }
    }

    /// Describes a primitive in one line.
    #[must_use]
    pub fn describe_primitive(self, rsc: RscId, name: &str, node: Option<NodeIndex>) -> String {
        let (status, resource) = (self.status, &self.status[rsc]);
        let lock = resource.lock.map(|(node, _)| node);
        let has_several_nodes = resource.running_on.len() > 1;
        let node = node.or(lock).filter(|_| !has_several_nodes && !self.has(Details::NO_NODES));
        let mut text = format!("{name}\t({}):\t", agent_name(status, rsc));
        let role = status.shown_role(rsc);
        if resource.is(RscFlags::ORPHAN) {
            text += " ORPHANED";
        }
        if resource.is(RscFlags::FAILED) {
            text += " FAILED";
            if role > Role::Unpromoted {
                text += &format!(" {}", role.name());
            }
        } else {
            let pending = resource
                .pending
                .as_ref()
                .filter(|_| self.has(Details::PENDING))
                .and_then(|(task, _)| pending_state(task));
            text += &format!(" {}", pending.unwrap_or(role.name()));
        }
        if let Some(node) = node {
            text += &format!(" {}", status[node].name);
        }
        if role == Role::Stopped
            && let Some(code) = failed_probe(status, rsc, node)
        {
            text += &format!(" ({}) ", ocf::describe_in(status.input.release, code));
        }
        text += &primitive_remarks(self, rsc, node);
        let is_described = has_several_nodes || self.has(Details::NO_NODES | Details::DESCRIPTIONS);
        match status.resources.definition(rsc).description.as_deref().filter(|_| is_described) {
            Some(description) if !status.has(Change::DescriptionsAreShown) => text.extend([" ", description]),
            description => text += &in_brackets(description.as_slice()),
        }
        if has_several_nodes && !self.has(Details::NO_NODES) {
            let names: Vec<&str> = resource.running_on.iter().map(|node| status[*node].name.as_str()).collect();
            text += &format!(" [ {} ]", names.join(" "));
        }
        text
    }
}

/// Returns the remarks after a primitive's state in brackets, such as `UNCLEAN`, `disabled` or `unmanaged`. Returns
/// an empty text if there are none.
fn primitive_remarks(view: View<'_>, rsc: RscId, node: Option<NodeIndex>) -> String {
    let (status, resource) = (view.status, &view.status[rsc]);
    let is_promotable = status[status.resources.top_level(rsc)].is(RscFlags::PROMOTABLE);
    let target = status.resources.meta_text(rsc, "target-role").unwrap_or_default();
    let target_role = match status.resources.meta(rsc, meta::TARGET_ROLE) {
        Some(Role::Stopped) => Some("disabled".to_owned()),
        Some(Role::Unpromoted) if is_promotable => Some(format!("target-role:{target}")),
        _ => None,
    };
    let is_monitored = matches!(resource.pending, Some((Task::Monitor, _))) && view.has(Details::PENDING);
    let mut remarks = Vec::new();
    remarks.extend(node.filter(|node| !status[*node].online && status[*node].is_unclean()).map(|_| "UNCLEAN"));
    remarks.extend(node.filter(|node| resource.lock.is_some_and(|(lock, _)| lock == *node)).map(|_| "LOCKED"));
    remarks.extend(is_monitored.then_some("Monitoring"));
    remarks.extend(target_role.as_deref());
    remarks.extend(if resource.is(RscFlags::BLOCKED) { Some("blocked") } else { lack_of_management(status, rsc) });
    remarks.extend(resource.is(RscFlags::FAILURE_IGNORED).then_some("failure ignored"));
    in_brackets(&remarks)
}

impl Status {
    /// Returns the current role for display: a started instance of a promotable clone is shown as unpromoted.
    #[must_use]
    pub fn shown_role(&self, rsc: RscId) -> Role {
        match self[rsc].role {
            Role::Started if self[self.resources.top_level(rsc)].is(RscFlags::PROMOTABLE) => Role::Unpromoted,
            role => role,
        }
    }
}

/// Returns the exit code of a probe which showed that a resource cannot run on a node, or on any.
pub(super) fn failed_probe(status: &Status, rsc: RscId, node: Option<NodeIndex>) -> Option<i32> {
    let content = |rsc: RscId| status.resources.cloned_id(rsc);
    let name = content(rsc).or_else(|| content(status.resources.top_level(rsc))).unwrap_or(&status[rsc].id);
    let failure = status.failures.iter().find(|failure| {
        let entry = &failure.entry;
        let recorded_node = entry.view(&status.input.cib).node();
        entry.is_impossible_probe()
            && recorded_node.is_some_and(|own| node.is_none_or(|node| own.eq_ignore_ascii_case(&status[node].name)))
            && entry.key.strip_suffix("_monitor_0") == Some(name)
    });
    Some(failure?.entry.code)
}
