//! Shows resources: where they are active, in which role, and what keeps the cluster from changing that.

use super::{Outline, Show};
use crate::{Kind, NodeId, Role, RscFlags, RscId, Status, Task, sort::compare_names};
use core_agents::{Class, ocf};
use core_types::Change;
use std::collections::BTreeMap;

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

/// Shows all resources, except orphans that are not active.
pub(super) fn print_resources(status: &Status, show: Show, outline: &mut Outline) {
    outline.begin("Full List of Resources");
    let mut is_empty = true;
    for rsc in shown_resources(status) {
        is_empty &= !print_resource(status, rsc, show, outline);
    }
    if is_empty {
        outline.item("No resources");
    }
    outline.end();
}

/// Returns the outermost resources, except orphans that are not active.
pub(super) fn shown_resources(status: &Status) -> impl Iterator<Item = RscId> + '_ {
    let is_inactive_orphan = |rsc: RscId| status[rsc].is(RscFlags::ORPHAN) && !status.is_active(rsc, true);
    status
        .resources
        .outermost()
        .iter()
        .copied()
        .filter(move |rsc| !is_inactive_orphan(*rsc) && !is_active_without_node(status, *rsc))
}

/// Returns whether a resource has an active part but no node of its own. Such a resource is not shown.
pub(super) fn is_active_without_node(status: &Status, rsc: RscId) -> bool {
    status[rsc].running_on.is_empty() && status.is_active(rsc, false)
}

/// Shows a resource. Returns false if there is nothing to show.
fn print_resource(status: &Status, rsc: RscId, show: Show, outline: &mut Outline) -> bool {
    match &status[rsc].kind {
        Kind::Primitive => {
            let pending = status[rsc].pending.as_ref().map(|(_, node)| *node);
            let node = status.current_node(rsc).or(pending);
            print_primitive(status, rsc, status.resources.printable_id(rsc), node, show, outline)
        }
        Kind::Group(_) => print_group(status, rsc, show, outline),
        Kind::Clone(_) => print_clone(status, rsc, show, outline),
        Kind::Bundle(_) => print_bundle(status, rsc, show, outline),
    }
}

/// Shows a group with its members. Returns false for an empty group, which is not shown.
fn print_group(status: &Status, rsc: RscId, show: Show, outline: &mut Outline) -> bool {
    let members = &status[rsc].children;
    if members.is_empty() {
        return false;
    }
    let remarks = collective_remarks(status, rsc, &[]);
    outline.begin(format_args!("Resource Group: {}{remarks}", status[rsc].id));
    for member in members {
        print_resource(status, *member, show, outline);
    }
    outline.end();
    true
}

/// Returns `remarks` in brackets, with `unmanaged` and `disabled` added if they apply to a group or clone. Returns
/// an empty text if there are none.
fn collective_remarks(status: &Status, rsc: RscId, remarks: &[&'static str]) -> String {
    let mut remarks = remarks.to_vec();
    let mut own = [lack_of_management(status, rsc), status.resources.is_disabled(rsc).then_some("disabled")];
    if status.has(Change::MaintenanceIsShown) {
        own.reverse();
    }
    remarks.extend(own.into_iter().flatten());
    in_brackets(&remarks)
}

/// Returns the word for why the cluster does not manage a resource. Returns `None` if it does.
fn lack_of_management(status: &Status, rsc: RscId) -> Option<&'static str> {
    if status[rsc].is(RscFlags::MAINTENANCE) && status.has(Change::MaintenanceIsShown) {
        return Some("maintenance");
    }
    (!status[rsc].is(RscFlags::MANAGED)).then_some("unmanaged")
}

/// Shows a clone. Instances in an unusual state have a line of their own. The others are listed by their nodes.
fn print_clone(status: &Status, rsc: RscId, show: Show, outline: &mut Outline) -> bool {
    let Kind::Clone(kind) = &status[rsc].kind else { return false };
    let clone = &status[rsc];
    let flags = [(RscFlags::PROMOTABLE, "promotable"), (RscFlags::UNIQUE, "unique")];
    let special: Vec<&str> = flags.into_iter().filter(|(flag, _)| clone.is(*flag)).map(|(_, word)| word).collect();
    let content = status.resources.cloned_id(rsc).unwrap_or_default();
    outline.begin(format_args!("Clone Set: {} [{content}]{}", clone.id, collective_remarks(status, rsc, &special)));
    let (mut promoted, mut started, mut stopped) = (Vec::new(), Vec::new(), Vec::new());
    for instance in clone.children.iter().copied().filter(|instance| !is_active_without_node(status, *instance)) {
        match instance_display(status, rsc, instance, show) {
            InstanceDisplay::Own => {
                print_resource(status, instance, show, outline);
            }
            InstanceDisplay::Promoted(node) => promoted.push(node),
            InstanceDisplay::Started(node) => started.push(node),
            InstanceDisplay::Stopped => stopped.push(status[instance].id.as_str()),
            InstanceDisplay::Hidden => {}
        }
    }
    let count = promoted.len() + started.len();
    let started_label = match configured_role(status, rsc) {
        _ if !clone.is(RscFlags::PROMOTABLE) => "Started",
        Some(Role::Unpromoted) => "Unpromoted (target-role)",
        _ => "Unpromoted",
    };
    for (label, mut nodes) in [("Promoted", promoted), (started_label, started)] {
        status.nodes.sort_by_name(&mut nodes);
        let names: Vec<&str> = nodes.iter().map(|node| status[*node].name.as_str()).collect();
        print_names(label, &names, outline);
    }
    let mut by_state = BTreeMap::new();
    if clone.is(RscFlags::UNIQUE) || kind.max as usize <= count {
        by_state.insert("Stopped".to_owned(), stopped);
    } else {
        for node in inactive_nodes(status, rsc) {
            by_state.entry(stopped_state(status, rsc, node)).or_default().push(status[node].name.as_str());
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
fn instance_display(status: &Status, clone: RscId, instance: RscId, show: Show) -> InstanceDisplay {
    let is_active = status.is_active(instance, false);
    if status[clone].is(RscFlags::UNIQUE) {
        let is_shown = is_active || !status[clone].is(RscFlags::ORPHAN);
        return if is_shown { InstanceDisplay::Own } else { InstanceDisplay::Hidden };
    }
    if show.pending && status[instance].pending.is_some() {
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
        [node] if !is_unusual && (status[node].online || !status[node].unclean) => {
            let is_promoted = status.resources.role(instance, true) > Role::Unpromoted;
            if is_promoted { InstanceDisplay::Promoted(node) } else { InstanceDisplay::Started(node) }
        }
        _ => InstanceDisplay::Own,
    }
}

/// Returns the nodes on which a clone could be active but is not.
fn inactive_nodes(status: &Status, clone: RscId) -> Vec<NodeId> {
    let resource = &status[clone];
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
fn stopped_state(status: &Status, clone: RscId, node: NodeId) -> String {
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
    let of_instance = || status.resources.meta(*status[clone].children.first()?, "target-role");
    status.resources.meta(clone, "target-role").or_else(of_instance)
}

/// Shows a bundle with one line for each replica. Returns false if there is no replica to show.
fn print_bundle(status: &Status, rsc: RscId, show: Show, outline: &mut Outline) -> bool {
    let Some(bundle) = status[rsc].bundle() else { return false };
    let mut replicas =
        bundle.replicas.iter().filter(|replica| !is_active_without_node(status, replica.container)).peekable();
    if replicas.peek().is_none() {
        return false;
    }
    let set = if bundle.replicas.len() > 1 { " set" } else { "" };
    let unique = if status[rsc].is(RscFlags::UNIQUE) { " (unique)" } else { "" };
    let unmanaged = in_brackets(lack_of_management(status, rsc).as_slice());
    let (id, image) = (&status[rsc].id, &bundle.image);
    outline.begin(format_args!("Container bundle{set}: {id} [{image}]{unique}{unmanaged}"));
    for replica in replicas {
        let mut name = status.resources.printable_id(replica.connection.unwrap_or(replica.container)).to_owned();
        if let Some(address) = &replica.address {
            name += &format!(" ({address})");
        }
        let node = status.current_node(replica.container);
        print_primitive(status, replica.child.unwrap_or(replica.container), &name, node, show, outline);
    }
    outline.end();
    true
}

/// Shows a primitive under a name. Returns false for those that the cluster adds for itself.
fn print_primitive(
    status: &Status,
    rsc: RscId,
    name: &str,
    node: Option<NodeId>,
    show: Show,
    outline: &mut Outline,
) -> bool {
    let is_internal = status.resources.meta(rsc, "internal_rsc").is_some_and(core_values::is_true);
    if !is_internal {
        outline.item(describe_primitive(status, rsc, name, node, show));
    }
    !is_internal
}

/// Describes a primitive in one line.
fn describe_primitive(status: &Status, rsc: RscId, name: &str, node: Option<NodeId>, show: Show) -> String {
    let resource = &status[rsc];
    let definition = status.resources.definition(rsc);
    let class = definition.class.as_deref().unwrap_or("unknown");
    let provider = definition.provider.as_ref().filter(|_| Class::of(class).has_providers());
    let provider = provider.map_or_else(String::new, |provider| format!(":{provider}"));
    let agent = definition.agent.as_deref().unwrap_or("unknown");
    let lock = resource.lock.map(|(node, _)| node);
    let has_several_nodes = resource.running_on.len() > 1;
    let node = node.or(lock).filter(|_| !has_several_nodes);
    let mut text = format!("{name}\t({class}{provider}:{agent}):\t");
    let role = shown_role(status, rsc);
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
        text += &format!(" {}", status[node].name);
    }
    if role == Role::Stopped
        && let Some(code) = failed_probe(status, rsc, node)
    {
        text += &format!(" ({}) ", ocf::describe_in(status.input.release, code));
    }
    text += &primitive_remarks(status, rsc, node, show);
    if has_several_nodes {
        if let Some(description) = &definition.description {
            text += &format!(" {description}");
        }
        let names: Vec<&str> = resource.running_on.iter().map(|node| status[*node].name.as_str()).collect();
        text += &format!(" [ {} ]", names.join(" "));
    }
    text
}

/// Returns the remarks after a primitive's state in brackets, such as `UNCLEAN`, `disabled` or `unmanaged`. Returns
/// an empty text if there are none.
fn primitive_remarks(status: &Status, rsc: RscId, node: Option<NodeId>, show: Show) -> String {
    let resource = &status[rsc];
    let is_promotable = status[status.resources.top_level(rsc)].is(RscFlags::PROMOTABLE);
    let target = status.resources.meta(rsc, "target-role").unwrap_or_default();
    let target_role = match Role::parse(target) {
        Some(Role::Stopped) => Some("disabled".to_owned()),
        Some(Role::Unpromoted) if is_promotable => Some(format!("target-role:{target}")),
        _ => None,
    };
    let is_monitored = matches!(resource.pending, Some((Task::Monitor, _))) && show.pending;
    let mut remarks = Vec::new();
    remarks.extend(node.filter(|node| !status[*node].online && status[*node].unclean).map(|_| "UNCLEAN"));
    remarks.extend(node.filter(|node| resource.lock.is_some_and(|(lock, _)| lock == *node)).map(|_| "LOCKED"));
    remarks.extend(is_monitored.then_some("Monitoring"));
    remarks.extend(target_role.as_deref());
    remarks.extend(if resource.is(RscFlags::BLOCKED) { Some("blocked") } else { lack_of_management(status, rsc) });
    remarks.extend(resource.is(RscFlags::FAILURE_IGNORED).then_some("failure ignored"));
    in_brackets(&remarks)
}

/// Returns the current role for display: a started instance of a promotable clone is shown as unpromoted.
pub(super) fn shown_role(status: &Status, rsc: RscId) -> Role {
    match status[rsc].role {
        Role::Started if status[status.resources.top_level(rsc)].is(RscFlags::PROMOTABLE) => Role::Unpromoted,
        role => role,
    }
}

/// Returns the exit code of a probe which showed that a resource cannot run on a node, or on any.
fn failed_probe(status: &Status, rsc: RscId, node: Option<NodeId>) -> Option<i32> {
    let content = |rsc: RscId| status.resources.cloned_id(rsc);
    let name = content(rsc).or_else(|| content(status.resources.top_level(rsc))).unwrap_or(&status[rsc].id);
    let failure = status.failures.iter().find(|failure| {
        let entry = &failure.entry;
        let recorded_node = status.input.cib.attribute(entry.element, "on_node");
        entry.is_impossible_probe()
            && recorded_node.is_some_and(|own| node.is_none_or(|node| own.eq_ignore_ascii_case(&status[node].name)))
            && entry.key.strip_suffix("_monitor_0") == Some(name)
    });
    Some(failure?.entry.code)
}
