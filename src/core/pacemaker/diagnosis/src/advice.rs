//! Says what to repair. No advice weakens what can protect data: a colocation, an order, a group, the constraint of a fence
//! handler, fencing or quorum.
//!
//! A command must work as printed, also with upstream's tools. `make status ONLY=advice` runs each one.

use crate::forecast::members;
use core_cib_model::{options::FENCING_TIMEOUT, values::FenceAction};
use core_scheduler::{Bond, Chapter, Ground, Motive, NodeState, enumerate};
use core_status::Status;
use std::borrow::Cow;

/// The beginning of the ids of the constraints with which DRBD keeps outdated copies from being promoted.
const FENCE_HANDLER: &str = "drbd-fence-by-handler";

/// The seconds that `stonith_admin` allows for a fencing by default.
const ADMIN_TIMEOUT: u64 = 120;

/// What to do about a quorum device that does not vote.
pub(crate) const QUORUM_DEVICE: &str = "Repair the quorum device. For its state, run: corosync-qdevice-tool -s";

/// What to do about maintenance mode.
pub(crate) const MAINTENANCE: &str = "End maintenance when your work is done";

/// Returns the advice to start the members that are down, if there are any.
pub(crate) fn for_missing_nodes(status: &Status) -> Option<String> {
    let missing: Vec<&String> = members(status).filter(|node| !node.online).map(|node| &node.name).collect();
    (!missing.is_empty()).then(|| format!("Start {}", enumerate(&missing)))
}

/// Returns what restores the quorum.
pub(crate) fn for_quorum(status: &Status) -> String {
    for_missing_nodes(status).unwrap_or_else(|| "Add a node or a quorum device".to_owned())
}

/// Returns whether the constraint with an id comes from a move, a ban or a fence handler.
pub(crate) fn is_temporary(id: &str) -> bool {
    id.starts_with("cli-") || id.starts_with(FENCE_HANDLER)
}

/// Quotes a name or a path for a command that a user may paste into a shell.
#[must_use]
pub fn shell_word(text: &str) -> Cow<'_, str> {
    // Only NUL cannot be quoted, and no name or path has one.
    shlex::try_quote(text).unwrap_or(Cow::Borrowed("''"))
}

/// Returns the command that fences a node as the cluster would.
pub(crate) fn fence_command(status: &Status, node: &str) -> String {
    let mut arguments = shell_word(node).into_owned();
    let timeout = status.options.all.get(FENCING_TIMEOUT).as_secs();
    if timeout > ADMIN_TIMEOUT {
        arguments += &format!(" --timeout {timeout}");
    }

    match status.options.fence_action {
        FenceAction::Off => format!("stonith_admin --fence {arguments}"),
        _ => format!("stonith_admin --reboot {arguments}"),
    }
}

/// Returns what [`fence_command`] does to a node, as a verb with its object.
pub(crate) fn fence_effect(status: &Status, node: &str) -> String {
    if status.options.fence_action == FenceAction::Reboot {
        format!("power-cycle {node}")
    } else {
        format!("power {node} off")
    }
}

/// Returns what to do about a node whose last fencing has failed.
pub(crate) fn for_failed_fencing(status: &Status, node: &str) -> String {
    let command = fence_command(status, node);
    let effect = fence_effect(status, node);
    match status.nodes.find(node) {
        None => for_past_fencing(node),
        Some(id) if !status[id].is_unclean() => {
            format!("Repair the fence device. A test will {effect}. When that is acceptable, run: {command}")
        }
        // After `stonith-max-attempts`, the cluster only tries again when something else makes it plan.
        Some(id) if status.can_fence(id) && !status.options.maintenance_mode => {
            format!("Repair the fence device. Then, to {effect}, run: {command}")
        }
        // Without quorum, the command would hit the partition that runs the services.
        Some(_) => "Repair the fence device".to_owned(),
    }
}

/// Returns what to do about a failed fencing or unfencing that nothing waits for.
pub(crate) fn for_past_fencing(node: &str) -> String {
    format!("To dismiss this warning, run: stonith_admin --cleanup --history {}", shell_word(node))
}

/// Returns the command that deletes one element of the configuration.
fn delete_command(name: &str, id: &str) -> String {
    format!("cibadmin --delete --xml-text {}", shell_word(&format!("<{name} id=\"{id}\"/>")))
}

/// Returns the command that removes a constraint that a move or a ban has left, and no other.
fn clear_command(status: &Status, id: &str) -> String {
    let cib = &status.input.cib;
    // The id can be that of its rule.
    let mut owners = std::iter::successors(cib.with_id(id).first().copied(), |own| cib.parent(*own));
    let constraint = owners.find(|own| !cib.is_named(*own, "rule"));
    let id = constraint.and_then(|own| cib.id(own)).unwrap_or(id);
    let resource = constraint.and_then(|own| cib.attribute(own, "rsc")).unwrap_or_default();

    // The shorter command removes exactly the constraints with these ids.
    let bans = status.nodes.ids().map(|node| format!("cli-ban-{resource}-on-{}", status[node].name));
    let cleared = bans.chain([format!("cli-prefer-{resource}")]).filter(|own| !cib.with_id(own).is_empty());
    if cleared.eq([id]) {
        format!("crm_resource --clear --resource {}", shell_word(resource))
    } else {
        delete_command(constraint.and_then(|own| cib.name(own)).unwrap_or("rsc_location"), id)
    }
}

/// Returns what to do about a constraint that a move or a ban has left.
pub(crate) fn for_leftover(status: &Status, id: &str) -> String {
    format!("If {id} is no longer needed, run: {}", clear_command(status, id))
}

/// Returns what to do about a cluster option with an invalid value.
pub(crate) fn for_invalid_option(status: &Status, name: &str, value: &str) -> String {
    let cib = &status.input.cib;
    let mut pairs = status.input.section("crm_config").into_iter().flat_map(|section| cib.walk(section).nodes());
    let pair =
        pairs.find(|pair| cib.attribute(*pair, "name") == Some(name) && cib.attribute(*pair, "value") == Some(value));

    // crm_attribute refuses a name that several sets have.
    match pair.and_then(|pair| cib.id(pair)) {
        Some(id) => format!("Correct the value. To remove it instead, run: {}", delete_command("nvpair", id)),
        None => "Correct the value".to_owned(),
    }
}

/// Returns what to do about the location constraint `id`, which keeps a resource from some nodes.
pub(crate) fn for_ban(status: &Status, id: &str, resource: &str, nodes: &str) -> String {
    if id.starts_with(FENCE_HANDLER) {
        format!("Repair the replication to {nodes}. {id} protects the data until then: do not remove it")
    } else if id.starts_with("cli-") {
        for_leftover(status, id)
    } else {
        format!("Constraint {id} bans {resource} from {nodes}. Remove it only once {nodes} can run {resource}")
    }
}

/// Returns what to do about a resource that has failed on some nodes.
pub(crate) fn for_failure(resource: &str, nodes: &str) -> String {
    format!("Repair {resource} on {nodes}, then run: crm_resource --cleanup --resource {}", shell_word(resource))
}

/// Returns what lets a resource run that stays stopped. `is_given` selects the motives that cannot be helped.
pub(crate) fn for_stopped(status: &Status, chapter: &Chapter, is_given: impl Fn(&Motive) -> bool) -> String {
    let resource = &chapter.resource;
    let remedy_for = |motive: &Motive| {
        let nodes = enumerate(&motive.nodes);
        Some(match &motive.ground {
            Ground::Ban(id, _) => for_ban(status, id, resource, &nodes),
            Ground::Tie { other, bond: Bond::Apart, .. } => {
                format!("Add a node on which {resource} can run apart from {other}")
            }
            Ground::Tie { other, .. } => format!("Provide a node on which both {resource} and {other} can run"),
            Ground::NotAllowed => format!("Add a location constraint that allows {resource} on another node"),
            Ground::Capacity => format!("Give {nodes} more capacity, or lower the utilization of resources"),
            Ground::Failure(_) => for_failure(resource, &nodes),
            Ground::Node(NodeState::Standby | NodeState::Maintenance) => format!("Put {nodes} back into service"),
            Ground::Node(_) => format!("Bring {nodes} back"),
            Ground::NoQuorum => for_quorum(status),
            Ground::NoFenceDevice => "Configure a fence device".to_owned(),
            Ground::Unmanaged => format!("Let the cluster manage {resource} again"),
            Ground::Disabled => format!("Set the target-role of {resource} to Started"),
            Ground::Locked => {
                let (node, _) = status[status.resources.find_for_user(resource)?].lock?;
                let [id, node] = [resource, &status[node].name].map(|name| shell_word(name));
                format!("Start the node, or run: crm_resource --refresh --resource {id} --node {node}")
            }
            _ => return None,
        })
    };
    let mut remedies: Vec<String> =
        chapter.motives.iter().filter(|motive| !is_given(motive)).filter_map(remedy_for).collect();
    remedies.dedup();
    if remedies.is_empty() {
        let word = shell_word(resource);
        return format!("Give {resource} another node to run on. For its scores, run: cluster-status explain {word}");
    }
    remedies.join(". Or: ")
}
