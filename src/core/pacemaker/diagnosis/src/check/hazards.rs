//! Finds valid configurations that endanger data or fencing.

use super::Bench;
use crate::{
    Finding,
    Severity::{self, Critical, Warning},
    readiness::subjects::{agent_name, configured, devices},
    ties::{Graph, outermost, read_ties},
};
use core_cib_model::{
    meta::{REQUIRES, Requirement},
    options::{FENCING_TIMEOUT, HAVE_WATCHDOG},
    values::{FenceAction, parse_timeout},
};
use core_fencer::READ_ONLY_ACTIONS;
use core_status::{NoQuorumPolicy, RscFlags, RscId, Status, Task};
use std::{collections::BTreeMap, path::Path};

/// File systems that only one node may mount.
const LOCAL_TYPES: [&str; 10] = ["ext2", "ext3", "ext4", "xfs", "btrfs", "jfs", "reiserfs", "f2fs", "vfat", "ntfs"];
/// Agents that write to storage which other nodes can reach.
const STORAGE_AGENTS: [&str; 7] = ["Filesystem", "LVM", "LVM-activate", "Raid1", "mdraid", "ZFS", "VirtualDomain"];
/// Fence agents that only pretend, or that need the target to work.
const TEST_AGENTS: [&str; 5] = ["fence_dummy", "null", "ssh", "external/ssh", "fence_ssh"];

/// Returns the findings for the cluster and all its resources. `members` are the names of the cluster nodes.
pub(super) fn find(bench: &Bench, members: &[&str]) -> Vec<Finding> {
    let status = &bench.status;
    let primitives = configured(status);
    let mut findings = if members.len() > 1 { of_cluster(bench) } else { Vec::new() };
    for rsc in &primitives {
        findings.extend(of_clone(status, *rsc));
        findings.extend(of_recovery(status, *rsc));
        findings.extend(of_locking(status, *rsc, &primitives));
    }
    if status.options.fencing_enabled {
        findings.extend(devices(status).into_values().filter_map(|rsc| of_device(bench, rsc)));
    }
    findings.extend(of_duplicates(status, &primitives));
    findings.extend(of_storage_users(status, &primitives));
    findings
}

fn parameter(status: &Status, rsc: RscId, name: &str) -> String {
    status.parameters(rsc, None).get(name).cloned().unwrap_or_default()
}

/// Returns a finding whose text begins with a resource's id.
fn about(status: &Status, rsc: RscId, kind: &'static str, (severity, text, advice): (Severity, &str, &str)) -> Finding {
    let id = &status.resources.definition(rsc).id;
    Finding::new(severity, kind, id, format!("{id} {text}")).advise(advice)
}

fn of_cluster(bench: &Bench) -> Vec<Finding> {
    let (options, votes) = (&bench.status.options, &bench.votes);
    let mut findings = Vec::new();
    let mut add = |severity, name, text: &str, advice: &str| {
        findings.push(Finding::new(severity, "unsafe-option", name, text).advise(advice));
    };

    if options.fencing_enabled && !options.startup_fencing {
        let text = "With startup-fencing=false, resources start although an unseen node may still run them";
        add(Critical, "startup-fencing", text, "Remove the option");
    }
    if !options.startup_probes {
        let text = "With enable-startup-probes=false, the cluster starts resources that already run on another node";
        add(Warning, "enable-startup-probes", text, "Remove the option");
    }
    let has_watchdog = bench.status.nodes.ids().any(|node| bench.coverage.has_watchdog(&bench.status[node].name));
    if options.fencing_enabled && has_watchdog {
        if !options.all.get(HAVE_WATCHDOG) {
            let text = "stonith-watchdog-timeout is set, but the cluster has not found sbd: no lost node resets itself";
            add(Warning, "have-watchdog", text, "Enable sbd on all nodes, or remove the option");
        }
        if options.no_quorum_policy == NoQuorumPolicy::Ignore {
            let text = "With no-quorum-policy=ignore, a node that is cut off counts as fenced by its watchdog, but keeps running";
            add(Critical, "stonith-watchdog-timeout", text, "Remove no-quorum-policy");
        }
    }
    if votes.members.len() > 2 && votes.needed <= votes.total / 2 {
        let text =
            format!("{} of {} votes make a quorum, so two partitions can both have it", votes.needed, votes.total);
        add(Critical, "quorum", &text, "Remove two_node and expected_votes from corosync.conf");
    }
    findings
}

/// Returns whether a primitive mounts a file system for writing that only one node may mount.
fn is_exclusive_mount(status: &Status, rsc: RscId) -> bool {
    agent_name(status, rsc) == "Filesystem"
        && LOCAL_TYPES.contains(&parameter(status, rsc, "fstype").as_str())
        && !parameter(status, rsc, "options").split(',').any(|option| option == "ro" || option == "bind")
}

/// Finds a clone of something that only one node may have.
fn of_clone(status: &Status, rsc: RscId) -> Option<Finding> {
    let top = &status[status.resources.top_level(rsc)];
    let clone = top.clone_kind().filter(|clone| clone.max > 1)?;
    let get = |name| parameter(status, rsc, name);

    let problem = match agent_name(status, rsc) {
        "Filesystem" if is_exclusive_mount(status, rsc) => (
            Critical,
            "is cloned, but is not a cluster file system: mounting it on two nodes destroys it",
            "Take it out of the clone, or use GFS2 or OCFS2",
        ),
        "LVM-activate" if get("activation_mode") != "shared" => (
            Critical,
            "is cloned, but activates its volumes exclusively",
            "Take it out of the clone, or use lvmlockd with activation_mode=shared",
        ),
        "ZFS" | "VirtualDomain" => {
            (Critical, "is cloned, so several nodes would write to its disks", "Take it out of the clone")
        }
        "IPaddr" | "IPaddr2" if !top.is(RscFlags::UNIQUE) && !get("ip").is_empty() && get("nic") != "lo" => {
            (Warning, "is cloned, so several nodes would have the same IP address", "Take it out of the clone")
        }
        "pgsql" | "pgsqlms" | "redis" | "SAPHana" if clone.promoted_max > 1 => {
            (Critical, "can be promoted on several nodes, whose data would diverge", "Set promoted-max=1")
        }
        "drbd" | "pgsqlms" if top.is(RscFlags::PROMOTABLE) && !top.is(RscFlags::NOTIFY) => (
            Warning,
            "needs notifications to follow its peers, but its clone sends none",
            "Set notify=true on the clone",
        ),
        _ => return None,
    };
    Some(about(status, rsc, "unsafe-clone", problem))
}

/// Finds settings that start a resource while it may still run elsewhere.
fn of_recovery(status: &Status, rsc: RscId) -> Option<Finding> {
    if status[rsc].is(RscFlags::FENCE_DEVICE) || status[status.resources.top_level(rsc)].is_clone() {
        return None;
    }
    let severity = if STORAGE_AGENTS.contains(&agent_name(status, rsc)) { Critical } else { Warning };
    let stop = status.operations(rsc).settings("stop", 0, &Task::Stop);
    let skips_fencing =
        matches!(status.resources.meta(rsc, REQUIRES), Some(Requirement::Nothing | Requirement::Quorum));

    let problem = if stop.meta.get("on-fail").is_some_and(|policy| policy == "ignore") {
        (severity, "ignores a failed stop, and can then run twice", "Remove on-fail=ignore from its stop")
    } else if skips_fencing && status.options.fencing_enabled && !status[rsc].is_connection {
        (
            severity,
            "starts elsewhere before a lost node is fenced, and can then run twice",
            "Remove its meta-attribute requires",
        )
    } else {
        return None;
    };
    Some(about(status, rsc, "unsafe-recovery", problem))
}

/// Finds that GFS2 lacks what its locking needs.
fn of_locking(status: &Status, rsc: RscId, primitives: &[RscId]) -> Option<Finding> {
    if agent_name(status, rsc) != "Filesystem" || parameter(status, rsc, "fstype") != "gfs2" {
        return None;
    }
    let problem = if !primitives.iter().any(|other| ["controld", "dlm"].contains(&agent_name(status, *other))) {
        (
            Warning,
            "needs the lock manager, which the cluster does not run",
            "Start it after a clone of ocf:pacemaker:controld",
        )
    } else if status.options.no_quorum_policy == NoQuorumPolicy::Stop {
        (Warning, "cannot be unmounted without quorum, so its stop would fail", "Set no-quorum-policy=freeze")
    } else {
        return None;
    };
    Some(about(status, rsc, "cluster-file-system", problem))
}

/// Finds a fence device that cannot finish, or that can report success while its target runs on.
fn of_device(bench: &Bench, rsc: RscId) -> Option<Finding> {
    let status = &bench.status;
    let agent = agent_name(status, rsc);
    let get = |name: &str| parameter(status, rsc, name);

    // In a level, a device that only collects a dump can precede the one that fences.
    let has_levels =
        status.input.section("fencing-topology").is_some_and(|levels| status.input.cib.child(levels, None).is_some());
    let actions = [get(&format!("pcmk_{}_action", status.options.fence_action)), get("action")];
    let is_idle = actions
        .iter()
        .any(|action| FenceAction::of(action).is_unfencing() || READ_ONLY_ACTIONS.contains(&action.as_str()));

    let device = bench.coverage.definition(&status.resources.definition(rsc).id);
    let own_timeout = device.and_then(|device| device.timeout(&status.options.fence_action));
    let timeout = own_timeout.unwrap_or(status.options.all.get(FENCING_TIMEOUT));
    let is_too_late = parse_timeout(&get("delay")).is_some_and(|delay| delay >= timeout);

    let problem = if is_too_late {
        (Critical, "has a delay that uses up the fencing timeout", "Use pcmk_delay_base instead, or raise the timeout")
    } else if is_idle && !has_levels {
        (
            Critical,
            "replaces fencing with an action that powers nothing off",
            "Remove its action, pcmk_reboot_action or pcmk_off_action",
        )
    } else if agent == "fence_kdump" && devices(status).values().all(|other| agent_name(status, *other) == agent) {
        (
            Warning,
            "only recognizes a kernel crash, and no other device is configured",
            "Add a power fence device or sbd as a second fencing level",
        )
    } else if TEST_AGENTS.contains(&agent) {
        (
            Warning,
            "uses a test agent, which cannot turn off a node that hangs",
            "Use a power switch, a management board or sbd",
        )
    } else if get("method") == "cycle" && agent != "fence_sbd" {
        (Warning, "cycles the power, and can report success before the node is off", "Set its method to onoff")
    } else {
        return None;
    };
    Some(about(status, rsc, "unsafe-device", problem))
}

/// Finds two resources for the same disk or the same address.
fn of_duplicates(status: &Status, primitives: &[RscId]) -> Vec<Finding> {
    let colocations = Graph::of_needs(read_ties(status, false));
    let mut first_users = BTreeMap::new();
    let mut findings = Vec::new();
    for &rsc in primitives.iter().filter(|rsc| !status.resources.is_disabled(**rsc)) {
        let (name, severity) = match agent_name(status, rsc) {
            "IPaddr" | "IPaddr2" => ("ip", Warning),
            _ if is_exclusive_mount(status, rsc) => ("device", Critical),
            _ => continue,
        };
        let value = parameter(status, rsc, name);
        let first = *first_users.entry((name, value.clone())).or_insert(rsc);
        if first == rsc || value.is_empty() {
            continue;
        }

        // One node may mount a device twice, for example for two subvolumes.
        let [one, other] = [first, rsc].map(|rsc| colocations.reach(outermost(status, rsc)));
        if name == "ip" || one.is_disjoint(&other) {
            let text = format!("has the same {name} as {}", status.resources.definition(first).id);
            let advice = "Correct the parameter, or remove one of them";
            findings.push(about(status, rsc, "duplicate", (severity, &text, advice)));
        }
    }
    findings
}

/// Finds resources with a path on a file system or volume group that can be absent when they start.
fn of_storage_users(status: &Status, primitives: &[RscId]) -> Vec<Finding> {
    let mut providers: BTreeMap<String, Vec<RscId>> = BTreeMap::new();
    for &rsc in primitives.iter().filter(|rsc| !status.resources.is_disabled(**rsc)) {
        let place = match agent_name(status, rsc) {
            "Filesystem" => parameter(status, rsc, "directory").trim_end_matches('/').to_owned(),
            "LVM-activate" => format!("/dev/{}", parameter(status, rsc, "vgname")),
            _ => continue,
        };
        providers.entry(place).or_default().push(rsc);
    }

    let [colocations, orders] = [false, true].map(|is_order| Graph::of_needs(read_ties(status, is_order)));
    let missing_tie = |user: RscId, provider: RscId| {
        let [own, other] = [user, provider].map(|rsc| outermost(status, rsc));
        if own == other {
            let first = status.resources.primitives(own).into_iter().find(|rsc| [user, provider].contains(rsc));
            return (first != Some(provider)).then_some("comes before it in their group");
        }
        if !status[other].is_clone() && colocations.reach(own).is_disjoint(&colocations.reach(other)) {
            return Some("has no mandatory colocation with it");
        }
        (!orders.reach(own).contains(&other)).then_some("has no mandatory order after it")
    };

    let judge = |user: RscId| {
        let parameters = status.parameters(user, None);
        let paths =
            parameters.values().filter(|value| value.starts_with('/')).flat_map(|value| Path::new(value).ancestors());
        // Each site can have its own resource for the same directory, so one tied provider is enough.
        let (provider, problem) = paths.filter_map(|path| providers.get(path.to_str()?)).find_map(|candidates| {
            let problems: Option<Vec<_>> =
                candidates.iter().map(|own| Some((*own, missing_tie(user, *own)?))).collect();
            problems?.pop()
        })?;
        let provider = &status.resources.definition(provider).id;
        let text = format!("uses a path on {provider}, but {problem}");
        let advice = format!("Put it after {provider} in one group, or add a colocation and an order");
        Some(about(status, user, "untied-storage", (Warning, &text, &advice)))
    };
    // A link needs no target.
    let users =
        primitives.iter().filter(|rsc| agent_name(status, **rsc) != "symlink" && !status.resources.is_content(**rsc));
    users.filter_map(|rsc| judge(*rsc)).collect()
}
