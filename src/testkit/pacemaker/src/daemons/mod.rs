//! The daemons of a node: their state machines, connected as the programs in `src/daemons` connect them.

mod attributes;
mod cib;
mod controller;
mod executor;
mod fencer;

pub(crate) use attributes::Attributes;
pub(crate) use cib::Cib;
pub(crate) use controller::Controller;
pub(crate) use executor::Executor;
pub(crate) use fencer::Fencer;

use crate::{
    Cluster,
    events::{Event, Input},
    part::Part,
};
use core_messages::cib::{CibError, call_of, output_of, rc_of};
use core_peers::Host;
use core_xml::Document;
use std::time::Duration;

/// Delay after which a daemon that needs others tries again to start.
const RETRY: (u64, u64) = (50, 100);

/// Returns the call id of a CIB manager's reply, with the output or the error code. `None` if there is no call id.
fn parse_cib_reply(message: &Document) -> Option<(i32, Result<Option<Document>, i32>)> {
    let result = match rc_of(message) {
        Some(0) => Ok(output_of(message)),
        rc => Err(rc.unwrap_or(CibError::NoMessage.rc())),
    };
    Some((call_of(message)?, result))
}

impl Cluster {
    /// Returns the node ids and names of the nodes with these indexes.
    pub(crate) fn hosts(&self, nodes: &[usize]) -> Vec<Host> {
        nodes.iter().map(|node| self.host(*node)).collect()
    }

    /// Starts a daemon and joins it to its CPG group, if it has one. Schedules another attempt instead if corosync or a
    /// daemon that it needs is not ready.
    pub(crate) fn start_daemon(&mut self, node: usize, part: Part) {
        let own = &self.nodes[node];
        let is_ready = match part {
            Part::Cib | Part::Executor => true,
            Part::Fencer | Part::Attributes => own.cib.is_some(),
            Part::Controller => own.cib.is_some() && own.executor.is_some(),
        };
        if !is_ready || !self.network.accepts_members(node) {
            let delay = self.random_delay(RETRY);
            return self.queue.add(delay, Event::Start(node, part, self.nodes[node].boots));
        }
        let is_respawned = !self.nodes[node].started.insert(part);
        self.trace(&format!("{part:?} starts on {}", self.nodes[node].name));
        match part {
            Part::Cib => self.start_cib(node),
            Part::Fencer => self.start_fencer(node),
            Part::Executor => self.start_executor(node),
            Part::Attributes => self.start_attributes(node, is_respawned),
            Part::Controller => self.start_controller(node, is_respawned),
        }
        if part != Part::Executor {
            let deliveries = self.network.join(node, part);
            self.queue_deliveries(deliveries);
        }
        if part == Part::Attributes && is_respawned {
            self.restore_attributes(node);
        }
    }

    /// Ends a daemon, if it runs, and notifies its CPG group and the node's other daemons. The fencer and the
    /// controller die with the CIB manager; the controller also dies with the executor.
    pub(crate) fn end_daemon(&mut self, node: usize, part: Part) {
        if !self.nodes[node].is_running(part) {
            return;
        }
        if part == Part::Attributes {
            let now = self.queue.now;
            self.nodes[node].expected.record_daemon_death(now);
        }
        self.nodes[node].end(part);
        let deliveries = self.network.leave(node, part);
        self.queue_deliveries(deliveries);
        self.disconnect(node, part);
        match part {
            Part::Cib => {
                self.handle_cib_manager_loss(node);
                for lost in [Part::Fencer, Part::Controller] {
                    self.kill_daemon(node, lost);
                }
            }
            Part::Fencer => {
                self.drive_executor(node, |executor, now| executor.fencer_lost(now));
                self.handle_fencer_loss(node);
            }
            Part::Executor => self.kill_daemon(node, Part::Controller),
            Part::Attributes | Part::Controller => {}
        }
    }

    /// Removes a daemon from the clients of the others.
    fn disconnect(&mut self, node: usize, part: Part) {
        let own = &mut self.nodes[node];
        if let Some(cib) = &mut own.cib {
            let gone: Vec<_> = cib.clients.iter().filter(|(_, client)| **client == part).map(|(id, _)| *id).collect();
            for id in gone {
                cib.clients.remove(&id);
                cib.manager.disconnect(id);
            }
        }
        if let Some(fencer) = &mut own.fencer {
            let gone: Vec<_> =
                fencer.clients.iter().filter(|(_, client)| **client == part).map(|(id, _)| *id).collect();
            for id in gone {
                fencer.clients.remove(&id);
                fencer.machine.disconnect(id);
            }
        }
        if part == Part::Controller {
            let client = own.executor.as_mut().and_then(|executor| executor.controller.take());
            if let Some(client) = client {
                self.drive_executor(node, |executor, now| executor.disconnect(client, now));
            }
        }
    }

    /// Passes an input to the daemon `part`. Drops the tick of a timer that has been replaced.
    pub(crate) fn dispatch_input(&mut self, node: usize, part: Part, input: Input) {
        if let Input::Tick(at) = input {
            let timer = &mut self.nodes[node].timers[part as usize];
            if *timer != Some(at) {
                return;
            }
            *timer = None;
        }
        match part {
            Part::Cib => self.handle_cib_input(node, input),
            Part::Fencer => self.handle_fencer_input(node, input),
            Part::Executor => self.handle_executor_input(node, input),
            Part::Attributes => self.handle_attributes_input(node, input),
            Part::Controller => self.handle_controller_input(node, input),
        }
    }

    /// Schedules a tick of a daemon at `deadline`, unless an earlier one is pending. `None` does not cancel the timer.
    fn set_timer(&mut self, node: usize, part: Part, deadline: Option<Duration>) {
        let Some(at) = deadline.map(|at| at.max(self.queue.now)) else { return };
        if self.nodes[node].timers[part as usize].is_none_or(|known| known > at) {
            self.nodes[node].timers[part as usize] = Some(at);
            let life = self.nodes[node].life(part);
            self.queue.add(at - self.queue.now, Event::Input(node, part, life, Input::Tick(at)));
        }
    }
}
