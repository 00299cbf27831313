//! Says what to repair. No advice weakens what can protect data: a colocation, an order, a group, the constraint of a fence
//! handler, fencing or quorum.

use core_scheduler::{Bond, Chapter, Ground, Motive, NodeState, enumerate};
use std::borrow::Cow;

/// The beginning of the ids of the constraints with which DRBD keeps outdated copies from being promoted.
const FENCE_HANDLER: &str = "drbd-fence-by-handler";

/// What restores the quorum.
pub(crate) const QUORUM: &str = "Start the missing nodes, or add a node or a quorum device";
/// What to do about a quorum device that does not vote.
pub(crate) const QUORUM_DEVICE: &str = "Repair the quorum device. For its state, run: corosync-qdevice-tool -s";

/// Quotes a name or a path for a command that a user may paste into a shell.
#[must_use]
pub fn shell_word(text: &str) -> Cow<'_, str> {
    // Only NUL cannot be quoted, and no name or path has one.
    shlex::try_quote(text).unwrap_or(Cow::Borrowed("''"))
}

/// Returns what to do about the location constraint `id`, which keeps a resource from some nodes.
pub(crate) fn for_ban(id: &str, resource: &str, nodes: &str) -> String {
    if id.starts_with(FENCE_HANDLER) {
        format!("Repair the replication to {nodes}. {id} protects the data until then: do not remove it")
    } else if id.starts_with("cli-") {
        format!("If {id} is no longer needed, run: crm_resource --clear --resource {}", shell_word(resource))
    } else {
        format!("Constraint {id} bans {resource} from {nodes}. Remove it only once {nodes} can run {resource}")
    }
}

/// Returns what to do about a resource that has failed on some nodes.
pub(crate) fn for_failure(resource: &str, nodes: &str) -> String {
    format!("Repair {resource} on {nodes}, then run: crm_resource --cleanup --resource {}", shell_word(resource))
}

/// Returns what lets a resource run that stays stopped. `is_given` selects the motives that cannot be helped.
pub(crate) fn for_stopped(chapter: &Chapter, is_given: impl Fn(&Motive) -> bool) -> String {
    let resource = &chapter.resource;
    let remedy_for = |motive: &Motive| {
        let nodes = enumerate(&motive.nodes);
        Some(match &motive.ground {
            Ground::Ban(id, _) => for_ban(id, resource, &nodes),
            Ground::Tie { other, bond: Bond::Apart, .. } => {
                format!("Add a node on which {resource} can run apart from {other}")
            }
            Ground::Tie { other, .. } => format!("Provide a node on which both {resource} and {other} can run"),
            Ground::NotAllowed => format!("Add a location constraint that allows {resource} on another node"),
            Ground::Capacity => format!("Give {nodes} more capacity, or lower the utilization of resources"),
            Ground::Failure(_) => for_failure(resource, &nodes),
            Ground::Node(NodeState::Standby | NodeState::Maintenance) => format!("Put {nodes} back into service"),
            Ground::Node(_) => format!("Bring {nodes} back"),
            Ground::NoQuorum => QUORUM.to_owned(),
            Ground::NoFenceDevice => "Configure a fence device".to_owned(),
            Ground::Unmanaged => format!("Let the cluster manage {resource} again"),
            Ground::Disabled => format!("Set the target-role of {resource} to Started"),
            Ground::Locked => {
                format!(
                    "Start the node, or run: crm_resource --refresh --resource {} --node NODE",
                    shell_word(resource)
                )
            }
            _ => return None,
        })
    };
    let mut remedies: Vec<String> =
        chapter.motives.iter().filter(|motive| !is_given(motive)).filter_map(remedy_for).collect();
    remedies.dedup();
    if remedies.is_empty() {
        return format!(
            "Give {resource} another node to run on. For its scores, run: crm_simulate -LQ --explain {}",
            shell_word(resource)
        );
    }
    remedies.join(". Or: ")
}
