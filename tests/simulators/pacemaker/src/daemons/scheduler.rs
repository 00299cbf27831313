//! The scheduler.

use crate::{Cluster, applied, events::Input, part::Part};
use core_status::{Doubt, Input as State, Status};
use core_xml::Document;
use scenario::Host;
use std::{rc::Rc, time::Duration};

/// Time after which the controller gives up connecting to the scheduler.
const CONNECT_DELAY: Duration = Duration::from_millis(100);

impl Cluster {
    /// Sends the controller's request for a transition to the scheduler, or reports that it does not run.
    pub(super) fn call_scheduler(&mut self, node: usize, reference: String, cib: Document) {
        if self.nodes[node].scheduler.is_some() {
            let request = Input::Plan(reference, Rc::new(cib));
            self.queue_input(Some(Part::Controller), node, Part::Scheduler, Duration::ZERO, request);
        } else {
            self.queue_input(
                Some(Part::Scheduler),
                node,
                Part::Controller,
                CONNECT_DELAY,
                Input::Lost(Part::Scheduler),
            );
        }
    }

    /// Computes a transition, and queues its graph for the controller with a delay of 2 to 40 ms.
    pub(super) fn handle_scheduler_input(&mut self, node: usize, input: Input) {
        let Input::Plan(reference, cib) = input else { return };
        let Some(number) = self.nodes[node].scheduler else { return };
        self.nodes[node].scheduler = Some(number + 1);

        for doubt in Doubt::read_all(&cib).into_iter().flatten() {
            self.trace(&format!("{}: {doubt:?}", self.nodes[node].name));
        }
        let mut input = State::new(Rc::unwrap_or_clone(cib), self.local_time(node), self.nodes[node].release);
        input.time_text = applied::is_wanted().then_some(|time| time.to_string());
        let mut plan = core_scheduler::schedule(Status::read(input), core_scheduler::Settings::default());
        plan.status().log.notes().iter().for_each(applied::record);

        let graph = plan.write_graph(number);
        self.record_connection_moves(&graph);
        self.last_plan = self.queue.now;
        let delay = self.random_delay((2, 40));
        self.queue_input(
            Some(Part::Scheduler),
            node,
            Part::Controller,
            delay,
            Input::Planned(reference, Rc::new(graph)),
        );
    }

    /// Tells the judge to which members a graph moves the connections of remote nodes. If one is lost, its connection fails.
    fn record_connection_moves(&mut self, graph: &Document) {
        let read_move = |action| {
            let remote = graph.attribute(action, "operation_key")?.strip_suffix("_migrate_from_0")?;
            Some((Host::named(remote)?, Host::named(graph.attribute(action, "on_node")?)?))
        };
        for (remote, target) in graph.walk(graph.root()).nodes().filter_map(read_move) {
            self.judge.record_connection(remote, target);
        }
    }

    /// Returns the cluster's state in a CIB, at a node's time of day.
    pub(crate) fn read_status(&self, node: usize, cib: Document) -> Status {
        Status::read(State::new(cib, self.local_time(node), self.nodes[node].release))
    }
}
