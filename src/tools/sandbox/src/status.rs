//! The cluster's typed status: as JSON, for waiting until a resource has a role, and for what has failed.

use crate::{
    Result,
    nodes::{Nodes, TOOL_TIMEOUT},
};
use cluster_client::status::{Failure, Resource, ResourceKind, Status};
use core_types::paths::OCF_AGENTS;
use std::{path::Path, str::FromStr, time::Duration};

/// A role that `wait` can wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Goal {
    /// It runs, in any role.
    Started,
    Promoted,
    Unpromoted,
    Stopped,
}

impl FromStr for Goal {
    type Err = String;

    fn from_str(word: &str) -> Result<Goal> {
        match &*word.to_lowercase() {
            "started" => Ok(Goal::Started),
            "promoted" => Ok(Goal::Promoted),
            "unpromoted" => Ok(Goal::Unpromoted),
            "stopped" => Ok(Goal::Stopped),
            _ => Err(format!("there is no role `{word}`; choose one of: started promoted unpromoted stopped")),
        }
    }
}

/// Returns the status as the first member with quorum sees it, or else as another one does.
pub(crate) fn read(nodes: &Nodes) -> Result<Status> {
    if !nodes.has_pacemaker() {
        return Err("this needs Pacemaker; start the sandbox without --corosync-only".to_owned());
    }

    let mut best = Err("all nodes are off or paused".to_owned());
    for node in (0..nodes.size()).filter(|node| nodes.is_awake(*node)) {
        let cib = nodes.run(node, TOOL_TIMEOUT, "cibadmin --query --local");
        match cib.and_then(|cib| Status::from_xml(&cib).map_err(|error| error.to_string())) {
            Ok(status) if status.has_quorum => return Ok(status),
            other => best = best.or(other),
        }
    }
    best
}

pub(crate) fn read_as_json(nodes: &Nodes) -> Result<String> {
    serde_json::to_string_pretty(&read(nodes)?).map_err(|error| error.to_string())
}

/// Returns a line for each failure, and for each resource that should run but does not. This process must be in its view.
pub(crate) fn describe_problems(status: &Status) -> String {
    let describe = |resource: &Resource| {
        let ResourceKind::Primitive { agent } = &resource.kind else { return None };
        let file = agent.strip_prefix("ocf:").map(|name| Path::new(OCF_AGENTS).join(name.replace(':', "/")));
        let cause =
            file.filter(|file| !file.exists()).map_or_default(|_| format!(", and its agent {agent} is not installed"));
        Some(format!("\n    {} does not run{cause}", resource.id))
    };

    let is_missed =
        |resource: &&Resource| resource.running_on.is_empty() && resource.is_managed && !resource.is_disabled;
    status.all_resources().filter(is_missed).filter_map(describe).chain([describe_failures(status)]).collect()
}

/// Returns a line for each operation that has failed.
fn describe_failures(status: &Status) -> String {
    let describe = |Failure { operation, resource, node, result, reason, .. }: &Failure| {
        let reason = reason.as_ref().map_or_default(|reason| format!(" ({reason})"));
        format!("\n    {operation} of {resource} on {node}: {result}{reason}")
    };
    status.failures.iter().map(describe).collect()
}

/// Waits until a resource has a role on a node. Without a node, any will do, but a stopped resource must run on none.
pub(crate) fn await_role(
    nodes: &Nodes,
    id: &str,
    goal: Goal,
    node: Option<usize>,
    timeout: Duration,
) -> Result<String> {
    // A misspelt id must not take the whole timeout. A cluster that is still booting may.
    match read(nodes) {
        Ok(status) => drop(status.resource(id).map_err(|error| error.to_string())?),
        Err(reason) if !nodes.has_pacemaker() => return Err(reason),
        Err(_) => {}
    }

    let check = || {
        // Directly after a power loss or a cut, the status still shows the resource where it was.
        nodes.check_joins()?;
        let status = read(nodes)?;
        let resource = status.resource(id).map_err(|error| error.to_string())?;

        let has_role = |node: usize| has_role(&status, resource, goal, &nodes.names()[node]);
        let holds = match node {
            Some(node) => has_role(node),
            None if goal == Goal::Stopped => resource.running_on.is_empty(),
            None => nodes.all().any(has_role),
        };
        if holds {
            return Ok(());
        }
        let (running, promoted) = (resource.running_on.join(" "), resource.promoted_on.join(" "));
        Err(format!("{id} runs on [{running}] and is promoted on [{promoted}]{}", describe_failures(&status)))
    };

    let place = node.map_or_default(|node| format!(" on {}", nodes.names()[node]));
    let state = format!("{goal:?}").to_lowercase() + &place;
    nodes.retry(timeout, check).map_err(|reason| format!("{id} is not {state}: {reason}"))?;
    Ok(format!("{id} is {state}"))
}

fn has_role(status: &Status, resource: &Resource, goal: Goal, node: &str) -> bool {
    let is_among = |names: &[String]| names.iter().any(|name| name == node);
    if goal == Goal::Stopped {
        return !is_among(&resource.running_on);
    }

    // A group has started when all its members have.
    if !resource.children.is_empty() {
        return resource.children.iter().all(|child| has_role(status, child, goal, node));
    }

    let is_reliable = status.node(node).is_ok_and(|node| node.is_online && !node.is_unclean);
    let has_failed = resource.instances.iter().any(|instance| instance.is_failed && is_among(&instance.nodes));
    let has_promotion = goal == Goal::Started || is_among(&resource.promoted_on) == (goal == Goal::Promoted);
    is_reliable && !has_failed && has_promotion && is_among(&resource.running_on)
}
