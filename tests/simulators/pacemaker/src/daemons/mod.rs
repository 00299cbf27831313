//! The daemons of a node: their state machines, connected as the programs in `src/daemons` connect them.

mod attributes;
mod cib;
mod connections;
mod controller;
mod executor;
mod fencer;
mod launcher;
mod readers;
mod remote;
mod scheduler;

pub(crate) use attributes::Attributes;
pub(crate) use connections::Connection;
pub(crate) use controller::Controller;
pub(crate) use executor::Executor;
pub(crate) use fencer::Fencer;

use crate::{
    Cluster,
    corosync::Delivery,
    events::{Event, Input, Segment},
    part::Part,
};
use core_messages::exit;
use core_pacemaker_daemon::launcher::ProcessExit;
use core_peers::Host;
use std::time::Duration;

/// Delay after which a daemon that needs others tries again to start.
const RETRY: (u64, u64) = (50, 100);

impl Cluster {
    /// Returns the node ids and names of the nodes with these indexes.
    pub(crate) fn hosts(&self, nodes: &[usize]) -> Vec<Host> {
        nodes.iter().map(|node| self.host(*node)).collect()
    }

    /// Starts a daemon and joins it to its CPG group, if it has one. Schedules another attempt instead if corosync or a
    /// daemon that it needs is not ready. A restarted controller joins its group before it waits for other daemons.
    pub(crate) fn start_daemon(&mut self, node: usize, part: Part, is_respawned: bool) {
        let needed: &[Part] = match part {
            Part::Fencer | Part::Attributes => &[Part::Cib],
            Part::Controller => &[Part::Cib, Part::Executor],
            _ => &[],
        };
        let needs_corosync = part.has_group() || part == Part::Launcher;
        if needs_corosync && !self.network.accepts_members(node) {
            return self.spawn(node, part, RETRY, is_respawned);
        }
        if needed.iter().any(|other| !self.nodes[node].is_serving(*other)) {
            if part == Part::Controller && is_respawned && self.nodes[node].early_inputs.is_none() {
                self.nodes[node].early_inputs = Some(Vec::new());
                self.join_group(node, part);
            }
            return self.spawn(node, part, RETRY, is_respawned);
        }
        self.trace(&format!("{part:?} starts on {}", self.nodes[node].name));
        match part {
            Part::Cib => self.start_cib(node),
            Part::Fencer => self.start_fencer(node),
            Part::Executor => self.start_executor(node),
            Part::Attributes => self.start_attributes(node, is_respawned),
            Part::Scheduler => self.nodes[node].scheduler = Some(0),
            Part::Controller => self.start_controller(node, is_respawned),
            Part::Launcher => self.start_launcher(node),
            Part::Tools => {}
        }
        if let Some(inputs) = self.nodes[node].early_inputs.take_if(|_| part == Part::Controller) {
            inputs.into_iter().for_each(|input| self.dispatch_input(node, part, input));
        } else if part.has_group() {
            self.join_group(node, part);
        }
        if part == Part::Attributes && is_respawned {
            self.restore_attributes(node);
        }
    }

    fn join_group(&mut self, node: usize, part: Part) {
        let deliveries = self.network.join(node, part);
        self.queue_deliveries(deliveries);
    }

    /// Ends the process of a daemon with SIGKILL, if it has one.
    pub(crate) fn kill_daemon(&mut self, node: usize, part: Part) {
        self.end_daemon(node, part, ProcessExit::Signal(9, "Killed".to_owned()));
    }

    /// Ends the process of a daemon with an exit code.
    fn exit_daemon(&mut self, node: usize, part: Part, code: u8) {
        self.end_daemon(node, part, ProcessExit::Code(code.into()));
    }

    /// Ends the process of a daemon, if it has one. Its CPG group, its clients and the launcher notice that.
    fn end_daemon(&mut self, node: usize, part: Part, exit: ProcessExit) {
        if !self.nodes[node].spawned.contains(&part) {
            return;
        }
        self.trace(&format!("{part:?} ends on {}: {exit:?}", self.nodes[node].name));
        self.observer.record_disturbance(self.queue.now);
        let own = &mut self.nodes[node];
        let (was_running, mut links) = (own.is_running(part), Vec::new());
        let was_early = part == Part::Controller && own.early_inputs.is_some();
        let served = own.connections.values().filter(|connection| connection.daemon == part);
        let mut clients: Vec<Part> = served.map(|connection| connection.client).collect();
        let used = own.connections.iter().filter(|(_, connection)| connection.client == part);
        let used: Vec<_> = used.map(|(id, _)| *id).collect();
        match part {
            Part::Executor => {
                links.extend(own.executor.iter().flat_map(|executor| &executor.links).copied());
                let agents = self.processes.iter().filter(|((owner, _), _)| *owner == node);
                let changing = agents.filter_map(|(_, process)| process.work.resource());
                self.observer.record_executor_loss(node, own.resources.keys().copied().chain(changing));
            }
            Part::Controller => self.close_links(node),
            Part::Scheduler if was_running => clients.push(Part::Controller),
            _ => {}
        }
        self.nodes[node].end(part);
        if (was_running || was_early) && part.has_group() && self.network.is_up(node) {
            let deliveries = self.network.leave(node, part);
            self.queue_deliveries(deliveries);
        }
        used.into_iter().for_each(|id| self.close_connection(node, id));
        for client in clients {
            self.queue_input(Some(part), node, client, Duration::ZERO, Input::Lost(part));
        }
        links.into_iter().for_each(|link| self.send_to_link(node, link, Segment::Closed));
        self.report_exit(node, part, exit);
    }

    /// Stops a daemon from handling its inputs, if it runs.
    pub(crate) fn freeze_daemon(&mut self, node: usize, part: Part) {
        if self.nodes[node].is_running(part) {
            self.nodes[node].frozen.entry(part).or_default();
        }
    }

    /// Lets the frozen daemons of a node handle the inputs that have waited.
    pub(crate) fn thaw_daemons(&mut self, node: usize) {
        while let Some((part, inputs)) = self.nodes[node].frozen.pop_first() {
            inputs.into_iter().for_each(|input| self.dispatch_input(node, part, input));
        }
    }

    /// Passes an input to the daemon `part`. A frozen daemon gets it later. Drops replaced timers and messages for other nodes.
    pub(crate) fn dispatch_input(&mut self, node: usize, part: Part, input: Input) {
        match (&mut self.nodes[node].early_inputs, part, &input) {
            (Some(_), Part::Controller, Input::CorosyncLost) => return self.exit_daemon(node, part, exit::DISCONNECT),
            (Some(waiting), Part::Controller, Input::Corosync(_) | Input::Stop) => return waiting.push(input),
            _ => {}
        }
        if !self.nodes[node].is_running(part) {
            return;
        }
        if let Some(waiting) = self.nodes[node].frozen.get_mut(&part) {
            return waiting.push(input);
        }
        if let Input::Tick(at) = input {
            let timer = &mut self.nodes[node].timers[part as usize];
            if *timer != Some(at) {
                return;
            }
            *timer = None;
        }
        if let Input::Reply(_, id, _) = input {
            self.resume_requests(node, id);
        }
        match (part, &input) {
            (_, Input::CorosyncLost) => self.exit_daemon(node, part, exit::DISCONNECT),
            (Part::Fencer | Part::Controller, Input::Lost(Part::Cib)) => self.exit_daemon(node, part, exit::ERROR),
            (_, Input::Corosync(Delivery::Message(_, message))) if !message.is_for(&self.nodes[node].name) => {}
            (Part::Launcher, _) => self.handle_launcher_input(node, input),
            (Part::Controller, _) => self.handle_controller_input(node, input),
            (Part::Executor, Input::Stop) if self.nodes[node].is_remote() => self.handle_executor_input(node, input),
            (_, Input::Stop) => self.exit_daemon(node, part, exit::OK),
            (Part::Cib, _) => self.handle_cib_input(node, input),
            (Part::Fencer, _) => self.handle_fencer_input(node, input),
            (Part::Executor, _) => self.handle_executor_input(node, input),
            (Part::Attributes, _) => self.handle_attributes_input(node, input),
            (Part::Scheduler, _) => self.handle_scheduler_input(node, input),
            (Part::Tools, Input::Reply(daemon, id, reply)) => {
                if *daemon == Part::Fencer {
                    self.nodes[node].fence_results.insert(*id, reply.clone());
                }
                self.close_connection(node, *id);
            }
            (Part::Tools, _) => {}
        }
    }

    /// Schedules a tick of a daemon at `deadline`, unless an earlier one is pending. `None` does not cancel the timer.
    fn set_timer(&mut self, node: usize, part: Part, deadline: Option<Duration>) {
        // A daemon may have reset its node. Its timer would then block those of the next boot.
        if !self.nodes[node].has_power {
            return;
        }

        let Some(at) = deadline.map(|at| at.max(self.queue.now)) else { return };
        if self.nodes[node].timers[part as usize].is_none_or(|known| known > at) {
            self.nodes[node].timers[part as usize] = Some(at);
            let life = self.nodes[node].life(part);
            self.queue.add(at - self.queue.now, Event::Input(node, part, life, Input::Tick(at)));
        }
    }
}
