//! Which of a transition's ready actions starts next: the next one in the pass over the graph that has a job slot, as with upstream.

use crate::{
    context::Context,
    graph::{Graph, Step},
    load::Jobs,
    peers::Progress,
    timers::Timer,
};
use core_messages::departure::Departure;
use core_scheduler_base::graph::{Action, ActionKind, Transition};
use core_status::Task;
use std::collections::{BTreeMap, BTreeSet};

/// All that decides when a ready action starts. Actions with equal needs wait in one queue.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Needs {
    Nothing,
    /// The node must have joined. If it was fenced from its disks, it stays in the membership for a while, and its resources may
    /// run on.
    Unfencing(String),
    /// The start of a remote node's connection, which has this number, must still be waiting after its time to answer. A node that
    /// does answer aborts the transition, and is probed before its unfencing.
    Silence(Option<i64>),
    /// The node's probes must have ended. One may find a resource that must stop first.
    Shutdown(String),
    /// A free job slot on each of the hosts.
    Operation {
        is_migration: bool,
        hosts: Vec<String>,
    },
}

impl Needs {
    fn of(step: &Step, graph: &Graph) -> Needs {
        match (step.action.kind, &step.task) {
            (ActionKind::Fencing, _) if step.is_for_unreachable => {
                let start = graph.operations().find(|other| other.task == Task::Start && other.instance() == step.node);
                Needs::Silence(start.map(|start| start.action.id))
            }
            (ActionKind::Fencing, _) if step.is_unfencing => Needs::Unfencing(step.node.clone()),
            (ActionKind::Cluster, Task::Shutdown) => Needs::Shutdown(step.node.clone()),
            (ActionKind::Resource, task) => Needs::Operation {
                is_migration: matches!(task, Task::MigrateTo | Task::MigrateFrom),
                hosts: step.hosts.clone(),
            },
            _ => Needs::Nothing,
        }
    }
}

/// The job slots that the running operations take.
#[derive(Debug, Default)]
struct Usage<'a> {
    total: usize,
    /// All operations by host, including migrations.
    operations: BTreeMap<&'a str, usize>,
    migrations: BTreeMap<&'a str, usize>,
}

impl<'a> Usage<'a> {
    fn of(running: impl Iterator<Item = &'a Needs>) -> Usage<'a> {
        let mut usage = Usage::default();
        for needs in running {
            let Needs::Operation { is_migration, hosts } = needs else { continue };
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
}

/// The needs of a transition's actions.
#[derive(Clone, Debug)]
pub(super) struct Order {
    /// By the numbers of the actions.
    needs: BTreeMap<i64, Needs>,
    /// Numbers of the probes that each member runs or routes.
    probes: BTreeMap<String, Vec<i64>>,
    /// Whether a safeguard holds an action back. It is asked once, so that it logs one line.
    held: BTreeMap<i64, bool>,
    /// Numbers of the starts whose [`Needs::Silence`] an unfencing waits for.
    connections: BTreeSet<i64>,
}

impl Order {
    /// Returns the order of a graph, and its transition with a queue for each kind of needs.
    pub(super) fn new(graph: &Graph) -> (Order, Transition) {
        let needs: BTreeMap<i64, Needs> = graph.steps().map(|step| (step.action.id, Needs::of(step, graph))).collect();

        let mut probes: BTreeMap<String, Vec<i64>> = BTreeMap::new();
        for step in graph.operations().filter(|step| step.is_probe()) {
            for host in &step.hosts {
                probes.entry(host.clone()).or_default().push(step.action.id);
            }
        }

        let start_of = |needs: &Needs| if let Needs::Silence(start) = needs { *start } else { None };
        let connections = needs.values().filter_map(start_of).collect();

        let transition = graph.transition(|action| needs.get(&action.id));
        (Order { needs, probes, held: BTreeMap::new(), connections }, transition)
    }

    /// Starts the next ready action whose needs are met. `active` are those of the `started` actions that have not ended.
    pub(super) fn start_next(
        &mut self,
        graph: &Graph,
        transition: &mut Transition,
        active: &BTreeSet<i64>,
        started: &BTreeSet<i64>,
        jobs: &Jobs,
        context: &mut Context,
    ) -> Option<Action> {
        let usage = Usage::of(active.iter().filter_map(|id| self.needs.get(id)));
        let is_below =
            |count: Option<&usize>, max: Option<usize>| count.zip(max).is_none_or(|(count, max)| *count < max);
        let has_free_slot = is_below(Some(&usage.total), jobs.total_jobs_max(graph.jobs_max, context));
        let has_room = |host: &str, is_migration: bool, context: &Context| {
            let may_migrate = !is_migration || is_below(usage.migrations.get(host), graph.migrations_max);
            has_free_slot && may_migrate && is_below(usage.operations.get(host), Some(jobs.jobs_max(host, context)))
        };

        let has_ended = |id: &i64| started.contains(id) && !active.contains(id);
        let next = transition.start_allowed(|action| match self.needs.get(&action.id) {
            None | Some(Needs::Nothing) => true,
            Some(Needs::Unfencing(node)) => {
                let peer = context.peers.find(node);
                peer.is_none_or(|peer| !peer.is_present() || peer.progress() == Progress::Confirmed)
            }
            Some(Needs::Silence(start)) => {
                start.is_some_and(|start| active.contains(&start) && !context.timers.is_running(Timer::Silence(start)))
            }
            Some(Needs::Shutdown(node)) => {
                let is_ready = self.probes.get(node).is_none_or(|all| all.iter().rev().all(has_ended));
                let is_held = || context.depart(Departure::ShutdownAwaitsProbes, node);
                is_ready || !*self.held.entry(action.id).or_insert_with(is_held)
            }
            Some(Needs::Operation { is_migration, hosts }) => {
                hosts.iter().all(|host| has_room(host, *is_migration, context))
            }
        });
        if let Some(action) = next.filter(|action| self.connections.contains(&action.id)) {
            let time = graph.step(action.id).map_or_default(Step::time_to_answer);
            context.start_timer(Timer::Silence(action.id), time);
        }
        if next.is_some() || !active.is_empty() {
            return next;
        }

        // Probes that never start keep no node from stopping.
        transition.start_allowed(|action| matches!(self.needs.get(&action.id), Some(Needs::Shutdown(_))))
    }
}
