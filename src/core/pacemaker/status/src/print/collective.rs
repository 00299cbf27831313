//! Shows groups, clones and bundles.

use super::{
    Details, Outline, View,
    resource::{failed_probe, in_brackets, lack_of_management},
};
use crate::{Bundle, CloneKind, NodeIndex, Role, RscFlags, RscId, Status, sort::compare_names};
use core_agents::ocf;
use core_cib_model::values::counted;
use core_types::Change;
use std::collections::BTreeMap;

/// How an instance of a clone is shown.
enum InstanceDisplay {
    /// With a line of its own.
    Own,
    /// In the list of nodes with a promoted instance.
    Promoted(NodeIndex),
    /// In the list of nodes with another active instance.
    Started(NodeIndex),
    /// As one that is not active.
    Stopped,
    /// Not at all.
    Hidden,
}

impl View<'_> {
    /// Shows a group, unless none of its members is shown.
    pub(super) fn print_group(self, rsc: RscId, outline: &mut Outline) {
        let (status, members) = (self.status, &self.status[rsc].children);
        let inactive = members.iter().filter(|member| !status.is_active(**member, true)).count();
        let is_partial = !self.has(Details::INACTIVE) && (1..members.len()).contains(&inactive);
        let hidden = is_partial.then(|| counted(inactive, "member") + " inactive");
        outline.begin(format_args!(
            "Resource Group: {}{}",
            status[rsc].id,
            collective_remarks(self, rsc, hidden.as_deref().as_slice())
        ));
        if self.has(Details::BRIEF) {
            self.with(Details::INACTIVE).print_counts(members, outline);
        } else {
            self.members(rsc).for_each(|member| self.print_resource(member, outline));
        }
        outline.end_or_remove();
    }

    /// Shows a clone. Instances in an unusual state have a line of their own. The others are listed by their nodes.
    pub(super) fn print_clone(self, rsc: RscId, kind: &CloneKind, outline: &mut Outline) {
        let (status, clone) = (self.status, &self.status[rsc]);
        let flags = [(RscFlags::PROMOTABLE, "promotable"), (RscFlags::UNIQUE, "unique")];
        let special: Vec<&str> = flags.into_iter().filter(|(flag, _)| clone.is(*flag)).map(|(_, word)| word).collect();
        let content = status.resources.cloned_id(rsc).unwrap_or_default();
        outline.begin(format_args!("Clone Set: {} [{content}]{}", clone.id, collective_remarks(self, rsc, &special)));
        let (mut promoted, mut started, mut stopped) = (Vec::new(), Vec::new(), Vec::new());
        for instance in self.instances(rsc) {
            match instance_display(self, rsc, instance) {
                InstanceDisplay::Own => View { resources: None, ..self }.print_resource(instance, outline),
                InstanceDisplay::Promoted(node) => promoted.push(status[node].name.as_str()),
                InstanceDisplay::Started(node) => started.push(status[node].name.as_str()),
                InstanceDisplay::Stopped => stopped.push(status[instance].id.as_str()),
                InstanceDisplay::Hidden => {}
            }
        }
        let is_complete = clone.is(RscFlags::UNIQUE) || kind.max as usize <= promoted.len() + started.len();
        let started_label = match configured_role(status, rsc) {
            _ if !clone.is(RscFlags::PROMOTABLE) => "Started",
            Some(Role::Unpromoted) => "Unpromoted (target-role)",
            _ => "Unpromoted",
        };
        print_names("Promoted", promoted, outline);
        print_names(started_label, started, outline);
        if self.has(Details::INTERNALS) || !self.has(Details::INACTIVE) {
            return outline.end_or_remove();
        }
        let mut by_state = BTreeMap::new();
        if is_complete {
            by_state.insert("Stopped".to_owned(), stopped);
        } else {
            for node in inactive_nodes(status, rsc).into_iter().filter(|node| self.has_node(*node)) {
                by_state.entry(stopped_state(status, rsc, node)).or_default().push(status[node].name.as_str());
            }
        }
        by_state.into_iter().for_each(|(state, names)| print_names(&state, names, outline));
        outline.end();
    }

    /// Shows a bundle with one line for each replica, or for each wanted part.
    pub(super) fn print_bundle(self, rsc: RscId, bundle: &Bundle, outline: &mut Outline) {
        let status = self.status;
        let set = if bundle.replicas.len() > 1 { " set" } else { "" };
        let remarks = [
            status[rsc].is(RscFlags::UNIQUE).then_some("unique"),
            self.description(rsc),
            lack_of_management(status, rsc),
        ];
        let remarks = remarks.map(|remark| in_brackets(remark.as_slice())).concat();
        outline.begin(format_args!("Container bundle{set}: {} [{}]{remarks}", status[rsc].id, bundle.image));
        for (replica, parts) in self.replicas(rsc) {
            if self.has(Details::INTERNALS) || !self.names(rsc) {
                if bundle.replicas.len() > 1 {
                    outline.item(format_args!("Replica[{}]", replica.offset));
                }
                outline.indent();
                parts.into_iter().for_each(|part| self.with(Details::INTERNALS).print_resource(part, outline));
                outline.end();
            } else {
                let id = status.resources.printable_id(replica.connection.unwrap_or(replica.container));
                let name = id.to_owned() + &in_brackets(replica.address.as_deref().as_slice());
                self.print_primitive(
                    replica.child.unwrap_or(replica.container),
                    &name,
                    status.current_node(replica.container),
                    outline,
                );
            }
        }
        outline.end_or_remove();
    }
}

/// Adds the item `label: [ a b ]`, unless there are no names.
fn print_names(label: &str, mut names: Vec<&str>, outline: &mut Outline) {
    names.sort_by(|one, other| compare_names(one, other));
    if !names.is_empty() {
        outline.item(format_args!("{label}: [ {} ]", names.join(" ")));
    }
}

/// Returns `remarks` in brackets, with `unmanaged` and `disabled` added if they apply to a group or clone. Its
/// description follows.
fn collective_remarks(view: View<'_>, rsc: RscId, remarks: &[&str]) -> String {
    let (status, mut remarks) = (view.status, remarks.to_vec());
    let mut own = [lack_of_management(status, rsc), status.resources.is_disabled(rsc).then_some("disabled")];
    if status.has(Change::MaintenanceIsShown) {
        own.reverse();
    }
    remarks.extend(own.into_iter().flatten());
    in_brackets(&remarks) + &in_brackets(view.description(rsc).as_slice())
}

/// Returns whether an instance of a clone gets a line of its own, is listed by its state, or is hidden.
fn instance_display(view: View<'_>, clone: RscId, instance: RscId) -> InstanceDisplay {
    let status = view.status;
    if view.has(Details::INTERNALS) {
        return InstanceDisplay::Own;
    }
    let is_active = status.is_active(instance, false);
    if status[clone].is(RscFlags::UNIQUE) {
        let is_shown = is_active || !status[clone].is(RscFlags::ORPHAN);
        return if is_shown { InstanceDisplay::Own } else { InstanceDisplay::Hidden };
    }
    if view.has(Details::PENDING) && status[instance].pending.is_some() {
        return InstanceDisplay::Own;
    }
    if !is_active {
        return if status[instance].is(RscFlags::ORPHAN) { InstanceDisplay::Hidden } else { InstanceDisplay::Stopped };
    }
    let is_unusual = status.resources.has_flag_inside(instance, RscFlags::ORPHAN)
        || status.resources.has_flag_inside(instance, RscFlags::FAILED)
        || status.resources.tree(instance).into_iter().any(|part| !status[part].is(RscFlags::MANAGED))
        || !status.is_active(instance, true);
    match status.resources.active_nodes(instance)[..] {
        [node] if !is_unusual && (status[node].online || !status[node].is_unclean()) => {
            let is_promoted = status.resources.role(instance, true) > Role::Unpromoted;
            if is_promoted { InstanceDisplay::Promoted(node) } else { InstanceDisplay::Started(node) }
        }
        _ => InstanceDisplay::Own,
    }
}

/// Returns the nodes on which a clone could be active but is not.
fn inactive_nodes(status: &Status, clone: RscId) -> Vec<NodeIndex> {
    let resource = &status[clone];
    let mut nodes: Vec<NodeIndex> = resource.allowed.nodes().collect();
    if nodes.is_empty() {
        // where only constraints allow nodes, those are left on which the clone was probed
        nodes.extend_from_slice(&resource.known_on);
    }
    nodes.retain(|node| !resource.running_on.contains(node));
    nodes
}

/// Returns the label for a node on which a clone is stopped. It includes the result of a failed probe, or else
/// `disabled` if that applies.
fn stopped_state(status: &Status, clone: RscId, node: NodeIndex) -> String {
    match failed_probe(status, clone, Some(node)) {
        Some(code) => format!("Stopped ({})", ocf::describe_in(status.input.release, code)),
        None if configured_role(status, clone) == Some(Role::Stopped) => "Stopped (disabled)".to_owned(),
        None => "Stopped".to_owned(),
    }
}

/// Returns the `target-role` of a clone, or else of its first instance; `None` if it is missing or invalid.
fn configured_role(status: &Status, clone: RscId) -> Option<Role> {
    configured_role_name(status, clone).and_then(Role::parse)
}

/// Returns the configured role of a clone, or else of its first instance, as it is written in the configuration.
pub(super) fn configured_role_name(status: &Status, clone: RscId) -> Option<&str> {
    let of_instance = || status.resources.meta_text(*status[clone].children.first()?, "target-role");
    status.resources.meta_text(clone, "target-role").or_else(of_instance)
}
