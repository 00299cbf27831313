//! Which of a transition's ready actions starts next.

use crate::{cib::task_of, context::Context, graph::is_probe, in_flight::Holds, load::Jobs, peers::Progress};
use core_status::Task;
use core_transition::graph::{Action, ActionKind, Transition};
use core_types::leading_integer;
use core_xml::Document;
use std::collections::{BTreeMap, BTreeSet};

/// What an action ends. On a busy node, the actions that are ready start in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    /// A service was down before the transition, such as that of a lost node. The monitor of a connection counts, too: nothing else
    /// notices that its remote node is gone.
    Outage,
    /// The transition has stopped a service, to move or restart it.
    Interruption,
    /// No service waits for it.
    None,
}

/// What a ready action waits for, unless nothing else can run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum WaitsFor {
    Nothing,
    /// It changes an active resource. A probe may find what that depends on.
    Probes,
    /// It stops its node. One of the operations there may find a resource that must stop first.
    Operations,
}

/// All that decides when a ready action starts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Needs {
    urgency: Urgency,
    waits_for: WaitsFor,
    /// Whether it does not start in this transition, see [`Holds`].
    is_held: bool,
    /// Whether it counts for the limits of jobs.
    is_operation: bool,
    is_migration: bool,
    is_unfencing: bool,
    /// Pseudo actions may lead to probes.
    is_or_precedes_probe: bool,
    hosts: Vec<String>,
}

/// The limits of a transition, and the needs of its actions.
#[derive(Clone, Debug)]
pub(super) struct Order {
    /// Maximum number of operations at the same time; 0 for any number.
    jobs_max: usize,
    migrations_max: usize,
    /// By the numbers of the actions.
    needs: BTreeMap<i64, Needs>,
    has_probes: bool,
    /// Numbers of the operations on each node.
    operations: BTreeMap<String, Vec<i64>>,
}

impl Order {
    /// Reads a transition graph.
    pub(super) fn read(graph: &Document, holds: &Holds) -> (Order, Transition) {
        let count = |name| usize::try_from(leading_integer(graph.attribute(graph.root(), name)?)?.0).ok();
        let mut order = Order {
            jobs_max: count("batch-limit").unwrap_or(0),
            migrations_max: count("migration-limit").unwrap_or(0),
            needs: BTreeMap::new(),
            has_probes: false,
            operations: BTreeMap::new(),
        };
        let stopped = stopped_resources(graph);
        let transition = Transition::read_queued(graph, |action| {
            let needs = Needs::of(graph, action, holds, &stopped);
            order.has_probes |= is_probe(graph, action.element);
            for host in needs.hosts.iter().filter(|_| needs.is_operation) {
                order.operations.entry(host.clone()).or_default().push(action.id);
            }
            order.needs.insert(action.id, needs.clone());
            needs
        });
        (order, transition)
    }

    /// Starts the most urgent ready action that the limits for jobs and migrations allow. `active` are those of the `started`
    /// actions that have not ended.
    pub(super) fn start_next(
        &self,
        transition: &mut Transition,
        active: &BTreeMap<i64, Action>,
        started: &BTreeSet<i64>,
        jobs: &Jobs,
        context: &Context,
    ) -> Option<Action> {
        let running = || active.keys().filter_map(|id| self.needs.get(id)).filter(|needs| needs.is_operation);
        let mut busy: BTreeMap<&str, Busy> = BTreeMap::new();
        for (host, needs) in running().flat_map(|needs| needs.hosts.iter().map(move |host| (host, needs))) {
            let node = busy.entry(host).or_default();
            node.operations += 1;
            node.migrations += usize::from(needs.is_migration);
        }
        let total_max = jobs.total_jobs_max(self.jobs_max, context);
        let is_full = total_max != 0 && running().count() >= total_max;
        let may_start = |needs: &Needs| {
            let has_room = |host: &String| {
                let Busy { operations, migrations } = busy.get(host.as_str()).copied().unwrap_or_default();
                let may_migrate = !needs.is_migration || self.migrations_max == 0 || migrations < self.migrations_max;
                operations < jobs.jobs_max(host, context) && may_migrate
            };
            let is_early = needs.is_unfencing && needs.hosts.iter().any(|host| is_joining(host, context));
            !needs.is_held && !is_early && (!needs.is_operation || (!is_full && needs.hosts.iter().all(has_room)))
        };
        let has_ended = |id: &i64| started.contains(id) && !active.contains_key(id);
        let is_idle = |host: &String| self.operations.get(host).is_none_or(|all| all.iter().rev().all(has_ended));
        let is_probing = self.has_probes
            && active
                .values()
                .chain(transition.first_ready())
                .any(self.applied_to_actions(|needs| needs.is_or_precedes_probe));
        let must_wait = |needs: &Needs| match needs.waits_for {
            WaitsFor::Nothing => false,
            WaitsFor::Probes => is_probing,
            WaitsFor::Operations => !needs.hosts.iter().all(is_idle),
        };
        let next = [Urgency::Outage, Urgency::Interruption, Urgency::None].into_iter().find_map(|wanted| {
            transition.start_allowed(
                self.applied_to_actions(|needs| needs.urgency <= wanted && !must_wait(needs) && may_start(needs)),
            )
        });
        // operations that never start keep no node from stopping
        next.or_else(|| {
            if active.is_empty() { transition.start_allowed(self.applied_to_actions(may_start)) } else { None }
        })
    }

    /// Turns a test of needs into a test of actions.
    fn applied_to_actions(&self, test: impl Fn(&Needs) -> bool) -> impl Fn(&Action) -> bool {
        move |action| self.needs.get(&action.id).is_some_and(&test)
    }
}

impl Needs {
    /// Reads what an action needs. `stopped` comes from [`stopped_resources`].
    fn of(graph: &Document, action: &Action, holds: &Holds, stopped: &BTreeSet<&str>) -> Needs {
        let (task, is_probe) = (task_of(graph, action.element), is_probe(graph, action.element));
        let is_operation = action.kind == ActionKind::Resource;
        let is_migration = matches!(task, Some(Task::MigrateTo | Task::MigrateFrom));
        let is_restart = || resource_with_task(graph, action, &Task::Start).is_some_and(|name| stopped.contains(name));
        let turns_on =
            || core_values::pairs_in(graph, action.element).any(|pair| pair == ("CRM_meta_stonith_action", "on"));
        Needs {
            urgency: match task {
                _ if !is_operation => Urgency::Outage,
                Some(Task::Start) if is_restart() => Urgency::Interruption,
                Some(Task::Start | Task::Promote | Task::MigrateFrom) => Urgency::Outage,
                Some(Task::Monitor) if !is_probe && acts_on_connection(graph, action) => Urgency::Outage,
                _ => Urgency::None,
            },
            waits_for: match task {
                Some(Task::Shutdown) => WaitsFor::Operations,
                Some(Task::Stop | Task::Demote | Task::Promote | Task::MigrateTo) if is_operation => WaitsFor::Probes,
                _ => WaitsFor::Nothing,
            },
            is_held: (is_operation || action.kind == ActionKind::Cluster) && holds.holds(graph, action.element),
            is_operation,
            is_migration,
            is_unfencing: action.kind == ActionKind::Fencing && turns_on(),
            is_or_precedes_probe: is_probe || action.kind == ActionKind::Pseudo,
            hosts: hosts_of(graph, action, is_migration),
        }
    }
}

/// The numbers of actions that run on a node.
#[derive(Clone, Copy, Debug, Default)]
struct Busy {
    /// All operations, including migrations.
    operations: usize,
    migrations: usize,
}

/// Returns the part of an action's key that names its resource, if the action has this task.
fn resource_with_task<'a>(graph: &'a Document, action: &Action, task: &Task) -> Option<&'a str> {
    let key = graph.attribute(action.element, "operation_key")?;
    Some(key.rsplit_once(task.name())?.0).filter(|_| task_of(graph, action.element).as_ref() == Some(task))
}

/// Returns the resources that an agent stops in a transition, as [`resource_with_task`] names them.
fn stopped_resources(graph: &Document) -> BTreeSet<&str> {
    let transition = Transition::read(graph);
    let operations = transition.actions().filter(|action| action.kind == ActionKind::Resource);
    operations.filter_map(|action| resource_with_task(graph, action, &Task::Stop)).collect()
}

fn acts_on_connection(graph: &Document, action: &Action) -> bool {
    let value = |name| graph.attribute(graph.child(action.element, Some("primitive"))?, name);
    core_peers::is_connection(value("provider"), value("type"))
}

/// Returns whether a node is a cluster node that has not joined, and so must not be unfenced. A node that was fenced from its
/// disks is still in corosync's membership for a while, and its resources may run on.
fn is_joining(name: &str, context: &Context) -> bool {
    context.peers.find(name).is_some_and(|peer| peer.is_present() && peer.progress() != Progress::Confirmed)
}

/// Returns the nodes whose job limits apply to an action: its router node, else both nodes of a migration, else its own
/// node. That of a fencing is its target.
fn hosts_of(graph: &Document, action: &Action, is_migration: bool) -> Vec<String> {
    let attribute = |name| graph.attribute(action.element, name).map(str::to_owned);
    if let Some(router) = attribute("router_node").filter(|_| action.kind != ActionKind::Fencing) {
        return vec![router];
    }
    if is_migration {
        let pairs: BTreeMap<&str, &str> = core_values::pairs_in(graph, action.element).collect();
        let names = ["CRM_meta_migrate_source", "CRM_meta_migrate_target"];
        return names.iter().filter_map(|name| pairs.get(name).map(|host| (*host).to_owned())).collect();
    }
    attribute("on_node").into_iter().collect()
}
