//! The programs of a host with `pacemaker on`, and the service that pacemaker runs there. All outlive Heartbeat's daemon.

use crate::world::seconds;
use core_heartbeat_engine::config::OnExit;
use core_heartbeat_engine::{Program, Role};
use std::time::Duration;

pub(crate) const COROSYNC: usize = 0;
pub(crate) const PACEMAKERD: usize = 1;
pub(crate) const CLIENT: usize = 2;
const ROLES: [Role; 3] = [Role::Corosync, Role::Pacemaker, Role::Client];

#[derive(Clone, Copy)]
struct Process {
    id: u64,
    since: Duration,
    /// Whether the present daemon learns of its end, and can signal it.
    is_watched: bool,
}

#[derive(Default)]
pub(crate) struct Processes {
    running: [Option<Process>; 3],
    has_service: bool,
    /// Whether pacemaker has lost track of the service. It needs 20 s to find it again.
    is_lost: bool,
    /// Whether pacemakerd is stopping the service.
    is_stopping: bool,
}

impl Processes {
    /// Returns the programs for a new daemon, which watches their processes if it `finds_leftovers`.
    pub(crate) fn programs(&mut self, finds_leftovers: bool) -> Vec<Program> {
        let program = |(process, role): (&mut Option<Process>, Role)| {
            process.iter_mut().for_each(|process| process.is_watched = finds_leftovers);
            let has_leftover = finds_leftovers && process.is_some();
            Program { name: format!("{role:?}"), on_exit: OnExit::Respawn, role, has_leftover }
        };
        self.running.iter_mut().zip(ROLES).map(program).collect()
    }

    /// Starts a process. Returns false if the program has one.
    pub(crate) fn start(&mut self, index: usize, id: u64, now: Duration) -> bool {
        self.has_service |= index == PACEMAKERD;
        self.running[index].get_or_insert(Process { id, since: now, is_watched: true }).id == id
    }

    /// Returns the id of a program's process.
    pub(crate) fn id(&self, index: usize) -> Option<u64> {
        self.running[index].map(|process| process.id)
    }

    /// Handles SIGTERM.
    pub(crate) fn terminate(&mut self, index: usize, now: Duration) {
        let has_run = |index: usize| self.running[index].is_some_and(|process| process.since + seconds(20) <= now);
        if index == PACEMAKERD {
            self.is_stopping = !self.is_lost || (has_run(COROSYNC) && has_run(PACEMAKERD));
        }
    }

    /// Ends a process. Returns whether the daemon learns of that.
    pub(crate) fn end(&mut self, index: usize, id: u64, is_clean: bool) -> bool {
        let Some(process) = self.running[index].take_if(|process| process.id == id) else { return false };
        if index != CLIENT {
            self.has_service &= !(std::mem::take(&mut self.is_stopping) && index == PACEMAKERD && is_clean);
            self.is_lost = self.has_service;
        }
        process.is_watched
    }

    /// Handles the daemon's crash, which corosync does not survive.
    pub(crate) fn lose_daemon(&mut self) {
        self.running.iter_mut().flatten().for_each(|process| process.is_watched = false);
        if let Some(id) = self.id(COROSYNC) {
            self.end(COROSYNC, id, false);
        }
    }

    /// Returns what still runs.
    pub(crate) fn remains(&self) -> Option<String> {
        let program = self.running.iter().position(Option::is_some).map(|index| format!("{:?}", ROLES[index]));
        self.has_service.then(|| "the service".to_owned()).or(program)
    }
}
