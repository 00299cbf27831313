//! Runs a recurring monitor at once when its service exits (`monitor-on-exit`). Upstream has no counterpart.
//!
//! Only the monitor's timer changes: the agent still judges. A watch begins when an operation has shown that the service runs, and
//! ends with its one event, with an operation that may end the service on purpose, or with the monitor.
//!
//! An exit during the node's shutdown is ignored. The operating system then ends services that the cluster has yet to stop, and a
//! failed monitor could get the node fenced.

use super::operation::{ExtraRun, Operation, State};
use super::{Action, Executor, Now, OperationId};
use crate::Relay;
use core_agents::{ExecStatus, MonitorOnExit, Outcome, ocf};
use core_cib_model::values::Task;
use core_types::Level;
use std::time::Duration;

/// The meta-attribute as a parameter of an operation.
const SETTING: &str = "CRM_meta_monitor_on_exit";

/// Minimum time between two extra monitors of a resource.
const PAUSE: Duration = Duration::from_secs(1);

/// Minimum queue time of a monitor that follows an exit. The history shows 0 for all other repetitions.
const QUEUE_TIME_MIN: Duration = Duration::from_millis(1);

/// The actions that leave a service's processes alone.
const HARMLESS: [Task; 3] = [Task::Monitor, Task::Notify, Task::MetaData];

/// What to watch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Service {
    /// The process whose id is in the first line of the file with this path.
    PidFile(String),
    /// The systemd unit of this agent.
    Unit(String),
}

/// What the executor remembers about a resource with a watch.
#[derive(Clone, Debug, Default)]
pub(super) struct ExitWatch {
    /// Whether the daemon watches.
    is_armed: bool,
    /// When an exit was noticed that no run of the monitor has begun after.
    exit: Option<Duration>,
    /// The earliest time for the next extra monitor.
    next_extra: Duration,
    has_complained: bool,
}

impl Operation {
    /// Returns what this operation's setting asks for. A boolean only means something to a unit, so that it can be a default.
    fn watched_service(&self) -> Option<Service> {
        match MonitorOnExit::parse(self.parameters.get(SETTING)?)? {
            MonitorOnExit::Off => None,
            MonitorOnExit::Unit => self.unit.clone().map(Service::Unit),
            MonitorOnExit::PidFile(path) => Some(Service::PidFile(path.to_owned())),
        }
    }

    fn is_harmless(&self) -> bool {
        self.is_recurring() || HARMLESS.contains(&self.requested_action().ignoring_case())
    }
}

fn shows_service(code: i32) -> bool {
    [ocf::OK, ocf::PROMOTED, ocf::DEGRADED, ocf::DEGRADED_PROMOTED].contains(&code)
}

fn no_effect_text(resource: &str, reason: &str) -> String {
    format!("monitor-on-exit has no effect on {resource}, which keeps its regular monitors: {reason}")
}

impl Executor {
    /// Returns the most frequent of a resource's monitors that ask for a watch, and have last found the service running.
    fn watching_monitor(&self, resource: &str) -> Option<(OperationId, Service)> {
        let recurring = self.resources.get(resource)?.recurring.iter();
        let monitors = recurring.filter_map(|id| Some((*id, self.operations.get(id)?))).filter(|(_, monitor)| {
            let has_seen_service = monitor.last_notified.is_some_and(|last| last.status == ExecStatus::Done);
            monitor.is_monitor() && !monitor.cancelled && has_seen_service && shows_service(monitor.code)
        });
        let watching = monitors.filter_map(|(id, monitor)| Some((monitor.interval, id, monitor.watched_service()?)));
        watching.min_by_key(|(interval, ..)| *interval).map(|(_, id, service)| (id, service))
    }

    /// Returns whether an operation is requested that may end the service on purpose.
    fn is_changing(&self, resource: &str) -> bool {
        let Some(resource) = self.resources.get(resource) else { return false };
        let mut requested = resource.active.iter().chain(&resource.pending).filter_map(|id| self.operations.get(id));
        requested.any(|operation| !operation.is_harmless())
    }

    /// Returns whether this node's shutdown has begun.
    fn is_node_stopping(&self) -> bool {
        self.clients.values().any(|client| client.is_stopping) || self.relay.as_ref().is_some_and(Relay::is_stopping)
    }

    /// Logs why the setting of a monitor that begins has no effect. Only a unit's class makes `true` apply, and it is known now.
    pub(super) fn check_exit_setting(&mut self, id: OperationId) {
        let Some(monitor) = self.operations.get(&id).filter(|own| own.is_monitor() && own.is_recurring()) else {
            return;
        };
        let Some(value) = monitor.parameters.get(SETTING) else { return };

        let (level, reason) = match MonitorOnExit::parse(value) {
            None => (Level::Warning, format!("'{value}' {}", MonitorOnExit::INVALID)),
            // This is no mistake if it is the default for all resources.
            Some(MonitorOnExit::Unit) if monitor.unit.is_none() => (Level::Info, MonitorOnExit::NO_UNIT.to_owned()),
            Some(_) => return,
        };
        let text = no_effect_text(&monitor.resource, &reason);
        self.log(level, "monitor_on_exit", text);
    }

    /// Returns whether the service may be watched after this result. It is gone after a migration, although its monitor may stay.
    pub(super) fn leaves_service_running(operation: &Operation, outcome: &Outcome) -> bool {
        let is_migration = operation.requested_action().ignoring_case() == Task::MigrateTo;
        outcome.status == ExecStatus::Cancelled || (shows_service(operation.code) && !is_migration)
    }

    /// Begins, renews or ends the watch of a resource after one of its results. Renewing it follows a new process id.
    pub(super) fn update_exit_watch(&mut self, resource: &str, is_running: bool, now: Now) {
        let Some((monitor, service)) = self.watching_monitor(resource) else {
            // A monitor that alternates between results must not renew its allowance.
            let has_monitors = self.resources.get(resource).is_some_and(|own| !own.recurring.is_empty());
            self.disarm_exit_watch(resource);
            if !has_monitors {
                self.exit_watches.remove(resource);
            }
            return;
        };
        if !is_running || self.is_changing(resource) || self.is_node_stopping() {
            return self.disarm_exit_watch(resource);
        }

        let watch = self.exit_watches.entry(resource.to_owned()).or_default();
        if watch.exit.is_some() {
            // The run that has just ended may have looked before the exit.
            return self.hasten(resource, monitor, now);
        }
        watch.is_armed = true;
        self.actions.push(Action::Watch(resource.to_owned(), Some(service)));
    }

    fn disarm_exit_watch(&mut self, resource: &str) {
        let Some(watch) = self.exit_watches.get_mut(resource) else { return };
        watch.exit = None;
        if std::mem::take(&mut watch.is_armed) {
            self.actions.push(Action::Watch(resource.to_owned(), None));
        }
    }

    /// Handles the exit of a resource's service, which has ended its watch. `is_host_stopping` says whether the operating system
    /// is shutting down, which it may begin before it stops Pacemaker.
    pub fn handle_service_exit(&mut self, resource: &str, is_host_stopping: bool, now: Now) {
        let is_changing = self.is_changing(resource);
        let is_stopping = is_host_stopping || self.is_node_stopping();
        let monitor = self.watching_monitor(resource);
        let Some(watch) = self.exit_watches.get_mut(resource).filter(|watch| watch.is_armed) else { return };
        watch.is_armed = false;
        let Some((monitor, _)) = monitor.filter(|_| !is_changing) else { return };

        if is_stopping {
            let text = format!("The service of {resource} has exited during the shutdown; not monitoring it now");
            self.log(Level::Info, "monitor_on_exit", text);
            return;
        }

        watch.exit = Some(now.monotonic);
        self.log(Level::Info, "monitor_on_exit", format!("The service of {resource} has exited; monitoring it now"));
        self.hasten(resource, monitor, now);
    }

    /// Handles a watch that could not begin. The next monitor tries again.
    pub fn handle_watch_failure(&mut self, resource: &str, reason: &str) {
        let Some(watch) = self.exit_watches.get_mut(resource).filter(|watch| watch.is_armed) else { return };
        watch.is_armed = false;
        if !std::mem::replace(&mut watch.has_complained, true) {
            self.log(Level::Warning, "monitor_on_exit", no_effect_text(resource, reason));
        }
    }

    /// Moves the timer of a monitor that waits for its next run.
    fn hasten(&mut self, resource: &str, id: OperationId, now: Now) {
        let Some(watch) = self.exit_watches.get(resource) else { return };
        let Some(monitor) = self.operations.get(&id).filter(|monitor| monitor.state == State::Waiting) else { return };

        let early = watch.next_extra.max(now.monotonic);
        self.set_timer(id, Some(monitor.timer.map_or(early, |regular| regular.min(early))));
    }

    /// Notes that a recurring operation runs again. If it follows an exit, the time since then becomes its queue time, so that
    /// the history tells how long the service was gone.
    pub(super) fn note_repetition(&mut self, id: OperationId, now: Now) {
        let Some(resource) = self.operations.get(&id).map(|operation| operation.resource.clone()) else { return };
        let is_awaited = self.watching_monitor(&resource).is_some_and(|(monitor, _)| monitor == id);
        let Some(watch) = self.exit_watches.get_mut(&resource).filter(|_| is_awaited) else { return };
        let Some(exit) = watch.exit.take() else { return };

        watch.next_extra = now.monotonic + PAUSE;
        if let Some(monitor) = self.operations.get_mut(&id) {
            let exit = exit.min(now.monotonic.saturating_sub(QUEUE_TIME_MIN));
            monitor.after_exit = Some(ExtraRun { exit, begin: now.monotonic });
        }
    }
}
