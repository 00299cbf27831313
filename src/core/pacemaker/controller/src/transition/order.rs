//! Which of a transition's ready actions starts next. Only the graph's edges say what depends on what.

use crate::{
    context::Context,
    graph::{Graph, Step},
    load::Jobs,
    peers::Progress,
};
use core_messages::departure::Departure;
use core_status::Task;
use core_transition::graph::{Action, ActionKind, Transition};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

/// What waits for an action. On a busy node, the ready actions of equal priority start in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    /// A service that is down, or the monitor of a connection: nothing else notices that its remote node is gone.
    Outage,
    /// A service that the transition has stopped to move it.
    Move,
    None,
}

/// All that decides when a ready action starts. Actions with equal needs wait in one queue.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Needs {
    Nothing,
    /// The node must have joined. If it was fenced from its disks, it stays in the membership for a while, and its resources may
    /// run on.
    Unfencing(String),
    /// The node's operations must have ended. A probe may find a resource that must stop first.
    Shutdown(String),
    /// A free job slot on each of the hosts.
    Operation {
        rank: (Reverse<i32>, Urgency),
        is_migration: bool,
        hosts: Vec<String>,
    },
}

impl Needs {
    fn of(step: &Step, urgency: Urgency) -> Needs {
        match (step.action.kind, &step.task) {
            (ActionKind::Fencing, _) if step.is_unfencing => Needs::Unfencing(step.node.clone()),
            (ActionKind::Cluster, Task::Shutdown) => Needs::Shutdown(step.node.clone()),
            (ActionKind::Resource, task) => Needs::Operation {
                rank: (Reverse(step.action.priority), urgency),
                is_migration: matches!(task, Task::MigrateTo | Task::MigrateFrom),
                hosts: step.hosts.clone(),
            },
            _ => Needs::Nothing,
        }
    }

    /// Returns the place among the ready actions. Those that need no job slot come first.
    fn rank(&self) -> Option<(Reverse<i32>, Urgency)> {
        match self {
            Needs::Operation { rank, .. } => Some(*rank),
            _ => None,
        }
    }
}

/// Returns the urgency of each action that a service waits for.
fn find_urgencies(graph: &Graph) -> BTreeMap<i64, Urgency> {
    let stops = graph.operations().filter(|step| step.task == Task::Stop);
    let stopped_on: BTreeMap<&str, &str> = stops.map(|step| (step.instance(), step.node.as_str())).collect();

    let mut urgencies = BTreeMap::new();
    let mut outages = Vec::new();
    for step in graph.operations() {
        let is_moving = stopped_on.get(step.instance()).is_some_and(|node| *node != step.node);
        match step.task {
            Task::Start | Task::MigrateFrom if is_moving => {
                urgencies.insert(step.action.id, Urgency::Move);
            }
            Task::Start | Task::MigrateFrom | Task::Promote => outages.push(step),
            Task::Monitor if step.is_on_connection => outages.push(step),
            _ => {}
        }
    }

    // Whatever comes before the end of an outage is just as urgent, such as the notifications before a promotion.
    while let Some(step) = outages.pop() {
        if urgencies.insert(step.action.id, Urgency::Outage) != Some(Urgency::Outage) {
            outages.extend(step.inputs.iter().filter_map(|input| graph.step(*input)));
        }
    }
    urgencies
}

/// The job slots that the running operations take.
#[derive(Debug, Default)]
struct Usage<'a> {
    total: usize,
    /// All operations by host, including migrations.
    operations: BTreeMap<&'a str, usize>,
    migrations: BTreeMap<&'a str, usize>,
}

/// The needs of a transition's actions.
#[derive(Clone, Debug)]
pub(super) struct Order {
    /// By the numbers of the actions.
    needs: BTreeMap<i64, Needs>,
    /// Numbers of the operations on each node.
    operations: BTreeMap<String, Vec<i64>>,
    /// The departures that have delayed an action. Each is logged once.
    departures: Vec<Departure>,
}

impl Order {
    /// Returns the order of a graph, and its transition with a queue for each kind of needs.
    pub(super) fn new(graph: &Graph) -> (Order, Transition) {
        let urgencies = find_urgencies(graph);
        let needs_of = |step: &Step| Needs::of(step, urgencies.get(&step.action.id).copied().unwrap_or(Urgency::None));
        let needs: BTreeMap<i64, Needs> = graph.steps().map(|step| (step.action.id, needs_of(step))).collect();

        let mut operations: BTreeMap<String, Vec<i64>> = BTreeMap::new();
        for step in graph.operations() {
            for host in &step.hosts {
                operations.entry(host.clone()).or_default().push(step.action.id);
            }
        }

        let transition = graph.transition(|action| needs.get(&action.id));
        (Order { needs, operations, departures: Vec::new() }, transition)
    }

    fn usage(&self, active: &BTreeSet<i64>) -> Usage<'_> {
        let mut usage = Usage::default();
        for needs in active.iter().filter_map(|id| self.needs.get(id)) {
            let Needs::Operation { is_migration, hosts, .. } = needs else { continue };
            usage.total += 1;
            for host in hosts {
                *usage.operations.entry(host).or_default() += 1;
                if *is_migration {
                    *usage.migrations.entry(host).or_default() += 1;
                }
            }
        }
        usage
    }

    /// Starts the most urgent ready action whose needs are met. `active` are those of the `started` actions that have not ended.
    pub(super) fn start_next(
        &mut self,
        graph: &Graph,
        transition: &mut Transition,
        active: &BTreeSet<i64>,
        started: &BTreeSet<i64>,
        jobs: &Jobs,
        context: &mut Context,
    ) -> Option<Action> {
        let usage = self.usage(active);
        let is_below = |count: Option<&usize>, max: usize| max == 0 || count.is_none_or(|count| *count < max);
        let has_free_slot = is_below(Some(&usage.total), jobs.total_jobs_max(graph.jobs_max, context));
        let has_room = |host: &str, is_migration: bool| {
            let may_migrate = !is_migration || is_below(usage.migrations.get(host), graph.migrations_max);
            has_free_slot && may_migrate && is_below(usage.operations.get(host), jobs.jobs_max(host, context))
        };
        let has_ended = |id: &i64| started.contains(id) && !active.contains(id);
        let are_met = |needs: &Needs| match needs {
            Needs::Nothing => true,
            Needs::Unfencing(node) => {
                context.peers.find(node).is_none_or(|peer| !peer.is_present() || peer.progress() == Progress::Confirmed)
            }
            Needs::Shutdown(node) => self.operations.get(node).is_none_or(|all| all.iter().rev().all(has_ended)),
            Needs::Operation { is_migration, hosts, .. } => hosts.iter().all(|host| has_room(host, *is_migration)),
        };

        let needs_of = |action: &Action| self.needs.get(&action.id).unwrap_or(&Needs::Nothing);
        let best = transition.first_ready().map(needs_of).filter(|needs| are_met(needs)).map(Needs::rank).min();
        let mut next =
            transition.start_allowed(|action| Some(needs_of(action).rank()) == best && are_met(needs_of(action)));
        if next.is_none() && active.is_empty() {
            // Operations that never start keep no node from stopping.
            next = transition.start_allowed(|action| matches!(needs_of(action), Needs::Shutdown(_)));
        }

        if next.is_none() {
            self.log_delays(graph, transition, active, context);
        }
        next
    }

    /// Logs why ready actions wait, where upstream would have started them.
    fn log_delays(&mut self, graph: &Graph, transition: &Transition, active: &BTreeSet<i64>, context: &mut Context) {
        let mut ranks = active.iter().filter_map(|id| self.needs.get(id)?.rank());
        let has_outage = ranks.any(|(_, urgency)| urgency == Urgency::Outage);

        for action in transition.first_ready() {
            let departure = match self.needs.get(&action.id) {
                Some(Needs::Unfencing(_)) => Departure::UnfencingAwaitsJoin,
                Some(Needs::Shutdown(_)) => Departure::ShutdownAwaitsProbes,
                Some(Needs::Operation { rank: (_, Urgency::Move), .. }) if has_outage => Departure::OutagesComeFirst,
                _ => continue,
            };
            if let Some(step) = graph.step(action.id).filter(|_| !self.departures.contains(&departure)) {
                self.departures.push(departure);
                context.depart(departure, format!("{} on {}", step.key, step.node));
            }
        }
    }
}
