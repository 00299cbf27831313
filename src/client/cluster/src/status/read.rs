//! Copies the state that `crm_mon` prints, and the scheduler starts from, into the plain types.

use super::types::{
    Activity, Failure, Instance, Node, NodeKind, Pending, Resource, ResourceKind, Role, Status, Ticket,
};
use crate::{error::Error, shared::cib::status_of};
use core_agents::{ExecStatus, ocf};
use core_cib_model::values::is_true;
use core_messages::attributes::{FAIL_COUNT, LAST_FAILURE};
use core_scheduler::Constraints;
use core_status::{Details, Kind, NodeIndex, RscFlags, RscId, Status as State, Task, View, without_instance};
use core_xml::{Document, Limits};
use pacemaker_client::nearest_release;
use std::{
    collections::BTreeMap,
    path::Path,
    time::{Duration, SystemTime},
};

impl Status {
    /// Reads the output of `cibadmin --query`.
    pub fn from_xml(cib: &str) -> Result<Status, Error> {
        let cib = Document::parse(cib, Limits::default()).map_err(|error| Error::Unreadable(error.to_string()))?;
        Status::of_cib(cib)
    }

    /// Reads a saved CIB, or one of the scheduler's inputs. The file may be compressed.
    pub fn from_file(path: impl AsRef<Path>) -> Result<Status, Error> {
        let path = path.as_ref();
        let (cib, _) =
            sys_cib::CibFile::read(path).map_err(|error| Error::Unreadable(format!("{}: {error}", path.display())))?;
        Status::of_cib(cib)
    }

    pub(crate) fn of_cib(cib: Document) -> Result<Status, Error> {
        Ok(Status::of_state(state_of(cib)?))
    }

    pub(crate) fn of_state(state: State) -> Status {
        // Constraints cost time to read, and only those on tickets change what is shown.
        let cib = &state.input.cib;
        let has_tickets =
            state.input.section("constraints").is_some_and(|section| cib.child(section, Some("rsc_ticket")).is_some());
        let state = if has_tickets { Constraints::read(state).status } else { state };

        let view = View::new(&state, Details::INACTIVE | Details::PENDING);
        let cib = &state.input.cib;
        let ticket = |(id, ticket): (&String, &core_status::Ticket)| Ticket {
            id: id.clone(),
            is_granted: ticket.is_granted,
            is_standby: ticket.is_standby,
        };

        Status {
            dc: state.dc.map(|dc| state[dc].name.clone()),
            has_quorum: cib.attribute(cib.root(), "have-quorum").is_some_and(is_true),
            is_in_maintenance: state.options.maintenance_mode,
            nodes: state.nodes.ids().map(|node| read_node(&state, node)).collect(),
            resources: view.listed().into_iter().flatten().map(|rsc| read_resource(&state, &[rsc])).collect(),
            failures: view.failures().map(|failure| read_failure(&state, failure)).collect(),
            tickets: state.tickets.iter().map(ticket).collect(),
        }
    }
}

/// Reads a CIB with the rules of this host's release.
pub(crate) fn state_of(cib: Document) -> Result<State, Error> {
    // Any other document would pass for a cluster without nodes, and so without problems.
    if !cib.is_named(cib.root(), "cib") || cib.child(cib.root(), Some("configuration")).is_none() {
        return Err(Error::Unreadable("it needs the element cib, with the element configuration inside".to_owned()));
    }
    status_of(cib, nearest_release()).map_err(|refusal| Error::Unreadable(refusal.to_string()))
}

fn read_node(state: &State, index: NodeIndex) -> Node {
    let node = &state[index];
    let kind = if state.is_guest(index) {
        NodeKind::Guest
    } else if state.is_guest_or_remote(index) {
        NodeKind::Remote
    } else {
        NodeKind::Member
    };

    let is_internal = |name: &str| {
        name.starts_with(FAIL_COUNT)
            || name.starts_with(LAST_FAILURE)
            || (name.starts_with('#') && !name.starts_with("#health"))
    };
    let attributes = node.attributes.iter().filter(|(name, _)| !is_internal(name));

    Node {
        name: node.name.clone(),
        id: node.id.clone(),
        kind,
        is_online: node.online,
        is_pending: node.pending,
        is_unclean: node.is_unclean(),
        is_standby: node.is_standby(),
        is_in_maintenance: node.maintenance,
        is_shutting_down: node.is_leaving(),
        attributes: attributes.map(|(name, value)| (name.clone(), value.clone())).collect(),
        fail_counts: read_fail_counts(state, index),
    }
}

/// Adds up a node's attributes such as `fail-count-db#monitor_10000` for each resource.
fn read_fail_counts(state: &State, node: NodeIndex) -> BTreeMap<String, u32> {
    let count_of = |attribute: &str| {
        let name = attribute.strip_prefix(FAIL_COUNT)?.split('#').next()?;
        let rsc = state.resources.find(name).or_else(|| state.resources.find_or_instance(without_instance(name)))?;

        let count = u32::try_from(state.recorded_failures(node, rsc).count).ok()?;
        (count > 0).then(|| (state.resources.fail_name(rsc).to_owned(), count))
    };
    state[node].attributes.keys().filter_map(|name| count_of(name)).collect()
}

/// Returns one resource for all its `copies`, of which there is at least one. Clones and bundles copy their content.
fn read_resource(state: &State, copies: &[RscId]) -> Resource {
    let first = copies[0];
    let children: Vec<Resource> =
        copies_of_children(state, copies).iter().map(|copies| read_resource(state, copies)).collect();
    let primitives = copies.iter().filter(|copy| state[**copy].is_primitive());
    let instances: Vec<Instance> = primitives.map(|copy| read_instance(state, *copy)).collect();

    // An orphan's id may end with a number, too, and belongs to nothing that is configured.
    let id = if state[first].parent.is_some() { without_instance(&state[first].id) } else { &state[first].id };
    let (running_on, promoted_on) = places(state, copies);

    Resource {
        id: id.to_owned(),
        kind: read_kind(state, first),
        running_on,
        promoted_on,
        is_failed: instances.iter().any(|instance| instance.is_failed) || children.iter().any(|child| child.is_failed),
        is_disabled: state.resources.is_disabled(first),
        is_managed: copies.iter().all(|copy| state[*copy].is(RscFlags::MANAGED)),
        children,
        instances,
    }
}

/// Returns what is directly inside some copies of a resource, as one list of copies for each configured resource.
fn copies_of_children(state: &State, parents: &[RscId]) -> Vec<Vec<RscId>> {
    let mut children: Vec<Vec<RscId>> = Vec::new();
    let mut positions = BTreeMap::new();

    for parent in parents {
        let parts = match state[*parent].bundle() {
            Some(_) => &state.resources.shown_parts(*parent),
            None => &state[*parent].children,
        };
        for part in parts {
            let position = *positions.entry(without_instance(&state[*part].id)).or_insert(children.len());
            match children.get_mut(position) {
                Some(copies) => copies.push(*part),
                None => children.push(vec![*part]),
            }
        }
    }
    children
}

fn read_kind(state: &State, rsc: RscId) -> ResourceKind {
    match &state[rsc].kind {
        Kind::Primitive => {
            let definition = state.resources.definition(rsc);
            let parts = [&definition.class, &definition.provider, &definition.agent].map(Option::as_deref);
            ResourceKind::Primitive { agent: parts.into_iter().flatten().collect::<Vec<_>>().join(":") }
        }
        Kind::Group(_) => ResourceKind::Group,
        Kind::Clone(_) => ResourceKind::Clone { is_promotable: state[rsc].is(RscFlags::PROMOTABLE) },
        Kind::Bundle(bundle) => ResourceKind::Bundle { image: bundle.image.clone() },
    }
}

/// Returns the names of the nodes on which some resources run, and of those on which they are promoted.
fn places(state: &State, copies: &[RscId]) -> (Vec<String>, Vec<String>) {
    let is_pending = |rsc: RscId, task: Task| state[rsc].pending.as_ref().is_some_and(|(own, _)| *own == task);
    let is_promoted = |rsc: RscId| state[rsc].role == core_status::Role::Promoted && !is_pending(rsc, Task::Promote);
    let mut running = Vec::new();
    let mut promoted = Vec::new();

    // `host` is the primitive whose nodes count, and `content` the one whose role does.
    let mut add = |host: RscId, content: RscId| {
        let starting = state[host].pending.as_ref().filter(|(task, _)| *task == Task::Start).map(|(_, node)| node);
        let nodes = state[host].running_on.iter().filter(|node| Some(*node) != starting);
        running.extend(nodes.clone());
        if is_promoted(content) {
            promoted.extend(nodes);
        }
    };
    for copy in copies {
        match state[*copy].bundle() {
            Some(bundle) => {
                for replica in &bundle.replicas {
                    add(replica.container, replica.child.unwrap_or(replica.container));
                }
            }
            None => state.resources.primitives(*copy).into_iter().for_each(|primitive| add(primitive, primitive)),
        }
    }

    let names = |mut nodes: Vec<NodeIndex>| {
        state.nodes.sort_by_name(&mut nodes);
        nodes.dedup();
        nodes.into_iter().map(|node| state[node].name.clone()).collect()
    };
    (names(running), names(promoted))
}

fn read_instance(state: &State, rsc: RscId) -> Instance {
    let resource = &state[rsc];
    let role = match state.shown_role(rsc) {
        core_status::Role::Unknown => Role::Unknown,
        core_status::Role::Stopped => Role::Stopped,
        core_status::Role::Started => Role::Started,
        core_status::Role::Unpromoted => Role::Unpromoted,
        core_status::Role::Promoted => Role::Promoted,
    };
    let pending = resource
        .pending
        .as_ref()
        .and_then(|(task, node)| Some(Pending { activity: activity_of(task)?, node: state[*node].name.clone() }));

    Instance {
        id: state.resources.printable_id(rsc).to_owned(),
        role,
        nodes: resource.running_on.iter().map(|node| state[*node].name.clone()).collect(),
        pending,
        is_failed: resource.is(RscFlags::FAILED),
        is_blocked: resource.is(RscFlags::BLOCKED),
        is_managed: resource.is(RscFlags::MANAGED),
        is_orphaned: resource.is(RscFlags::ORPHAN),
    }
}

/// Returns `None` for the tasks that `crm_mon` does not show either, such as notifications.
fn activity_of(task: &Task) -> Option<Activity> {
    Some(match task {
        Task::Start => Activity::Starting,
        Task::Stop => Activity::Stopping,
        Task::Promote => Activity::Promoting,
        Task::Demote => Activity::Demoting,
        Task::MigrateTo | Task::MigrateFrom => Activity::Migrating,
        Task::Monitor => Activity::Monitoring,
        _ => return None,
    })
}

fn read_failure(state: &State, core_status::Failure { entry, node, rsc }: &core_status::Failure) -> Failure {
    let release = state.input.release;
    let result = match ExecStatus::of(entry.status) {
        ExecStatus::Done => ocf::describe_in(release, entry.code),
        other => other.name_in(release),
    };
    let seconds = entry.changed.and_then(|time| u64::try_from(time).ok()).filter(|seconds| *seconds > 0);

    Failure {
        resource: without_instance(&state[*rsc].id).to_owned(),
        node: state[*node].name.clone(),
        operation: entry.task.name().to_owned(),
        interval: Duration::from_millis(entry.interval.into()),
        exit_code: entry.code,
        result: result.to_owned(),
        reason: Some(entry.exit_reason.clone()).filter(|reason| !reason.is_empty()),
        time: seconds.and_then(|seconds| SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(seconds))),
    }
}
