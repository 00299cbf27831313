//! What actions do.

use super::named::open_enum;

open_enum! {
    /// The task of an action. Its name is part of the action's key.
    pub enum Task {
        /// Starts a resource.
        Start = "start",
        /// Everything in a collective has started.
        Started = "running",
        /// Stops a resource.
        Stop = "stop",
        /// Everything in a collective has stopped.
        Stopped = "stopped",
        /// Promotes an instance.
        Promote = "promote",
        /// All chosen instances are promoted.
        Promoted = "promoted",
        /// Demotes an instance.
        Demote = "demote",
        /// All chosen instances are demoted.
        Demoted = "demoted",
        /// Checks a resource.
        Monitor = "monitor",
        /// Notifies an instance about actions on others.
        Notify = "notify",
        /// All instances are notified.
        Notified = "notified",
        /// Starts a live migration on the old node.
        MigrateTo = "migrate_to",
        /// Completes a live migration on the new node.
        MigrateFrom = "migrate_from",
        /// Makes an agent use changed parameters.
        ReloadAgent = "reload-agent",
        /// The same for agents before OCF 1.1.
        Reload = "reload",
        /// Cancels a recurring operation.
        Cancel = "cancel",
        /// Removes a resource from a node's executor.
        Delete = "delete",
        /// Reads an agent's meta-data.
        MetaData = "meta-data",
        /// Makes an agent check its parameters.
        Validate = "validate-all",
        /// Removes a resource's history from the CIB.
        DeleteHistory = "lrm_delete",
        /// Resets a fail count.
        ClearFailCount = "clear_failcount",
        /// Shuts a node down.
        Shutdown = "do_shutdown",
        /// Fences or unfences a node.
        Fence = "stonith",
        /// Makes a node probe its resources again.
        Reprobe = "probe_again",
    }
}

/// The tasks of a collective, each with the task of the pseudo-action that ends it. Opposites are neighbours.
const SPANS: [[Task; 2]; 4] = [
    [Task::Start, Task::Started],
    [Task::Stop, Task::Stopped],
    [Task::Promote, Task::Promoted],
    [Task::Demote, Task::Demoted],
];

impl Task {
    /// Returns the row and the column of the task in [`SPANS`].
    fn span(&self) -> Option<(usize, usize)> {
        SPANS.iter().enumerate().find_map(|(row, span)| Some((row, span.iter().position(|task| task == self)?)))
    }

    /// Returns the task that this one ends, such as `start` for `running`. Other tasks stay as they are.
    #[must_use]
    pub fn beginning(&self) -> Task {
        self.span().map_or_else(|| self.clone(), |(row, _)| SPANS[row][0].clone())
    }

    /// Returns the task that ends this one in a collective, such as `running` for `start` and for `running`.
    #[must_use]
    pub fn ending(&self) -> Option<Task> {
        self.span().map(|(row, _)| SPANS[row][1].clone())
    }

    /// Returns the opposite task, such as `stop` for `start`.
    #[must_use]
    pub fn opposite(&self) -> Option<Task> {
        self.span().map(|(row, column)| SPANS[row ^ 1][column].clone())
    }

    /// Returns the task that this one is if case does not matter. The executor's clients may write `STOP`.
    #[must_use]
    pub fn ignoring_case(&self) -> Task {
        match self {
            Task::Other(name) => Task::of(&name.to_ascii_lowercase()),
            known => known.clone(),
        }
    }

    /// Returns whether the task begins or ends a promotion or a demotion.
    #[must_use]
    pub fn is_role_change(&self) -> bool {
        matches!(self, Task::Promote | Task::Promoted | Task::Demote | Task::Demoted)
    }
}

/// Returns the key of an operation (`pcmk__op_key()`), as it is in the history: `web_monitor_10000`.
#[must_use]
pub fn operation_key(resource: &str, task: &str, interval: u32) -> String {
    // format!() takes several times as long
    [resource, "_", task, "_", &interval.to_string()].concat()
}
