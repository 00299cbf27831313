//! Lines for the log that tell administrators why the cluster acts as it does.
//!
//! Tools search the log for these lines, so they have the reference's texts and the names of its functions.

use crate::{NodeIndex, RscId, Runnability, Status, Task, doubt::can_hold, operation_key};
use core_messages::departure::Departure;
use core_types::{Change, Level, LogLine};

/// The lines for the log, oldest first.
#[derive(Clone, Debug, Default)]
pub struct Log {
    problems: Vec<LogLine>,
    notes: Vec<LogLine>,
}

impl Log {
    /// Adds a warning or an error.
    pub fn report(&mut self, level: Level, function: &'static str, text: impl Into<String>) {
        self.problems.push(LogLine::new(level, function, text));
    }

    /// Returns the warnings and errors. The worst one decides in which series of files the input is saved.
    #[must_use]
    pub fn problems(&self) -> &[LogLine] {
        &self.problems
    }

    /// Returns the lines that do not count as problems.
    #[must_use]
    pub fn notes(&self) -> &[LogLine] {
        &self.notes
    }
}

impl Status {
    /// Adds a line to [`Log::notes`]. Does nothing without [`crate::Input::time_text`].
    pub fn note(&mut self, level: Level, function: &'static str, text: impl FnOnce(&Status) -> String) {
        if self.input.time_text.is_some() {
            let text = text(self);
            self.log.notes.push(LogLine::new(level, function, text));
        }
    }

    /// Notes that an action cannot run if the verdict names an offline or pending node. `action` returns the action's
    /// key.
    pub fn note_obstacle(&mut self, node: NodeIndex, verdict: Runnability, action: impl FnOnce(&Status) -> String) {
        let Some(obstacle) = verdict.obstacle else { return };
        self.note(Level::Warning, "update_resource_action_runnable", |status| {
            let label = if obstacle == "pending" { "Action " } else { "" };
            format!("{label}{} on {} is unrunnable (node is {obstacle})", action(status), status[node].name)
        });
    }

    /// Returns whether a safeguard is on, for code that only prepares its decision.
    #[must_use]
    pub fn has_safeguard(&self, departure: Departure) -> bool {
        let is_available = match departure {
            Departure::EvidenceOutlivesHistory | Departure::OperationsAreAwaited | Departure::ReconnectComesFirst => {
                can_hold(&self.input)
            }
            _ => self.has(Change::SchedulerHasSafeguards),
        };
        is_available && self.options.safeguards.is_on(departure)
    }

    /// Returns whether a safeguard decides about a resource, and notes that.
    pub fn depart(&mut self, departure: Departure, rsc: RscId, node: Option<NodeIndex>) -> bool {
        if !self.has_safeguard(departure) {
            return false;
        }

        let place = node.map_or_default(|node| format!(" on {}", self[node].name));
        let subject = format!("{}{place}", self[rsc].id);
        self.options.safeguards.apply(departure, subject, |line| {
            if self.input.time_text.is_some() {
                self.log.notes.push(line);
            }
        })
    }

    /// Notes that a fail count will be reset.
    pub fn note_reset(&mut self, rsc: RscId, node: NodeIndex, reason: &str) {
        self.note(Level::Notice, "pe__clear_failcount", |status| {
            let (id, node) = (&status[rsc].id, &status[node].name);
            let action = operation_key(id, Task::ClearFailCount.name(), 0);
            format!("Clearing failure of {id} on {node} because {reason} | {action}")
        });
    }
}
