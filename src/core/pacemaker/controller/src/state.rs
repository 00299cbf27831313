//! The states of a controller.

use core_types::{Level, LogLine};

/// What a controller does at the moment. Tools show the names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// It waits for its connections and options.
    Starting,
    /// It waits for the DC's offer to join.
    Pending,
    /// It is a member of the DC's cluster.
    Member,
    /// It takes part in an election.
    Electing,
    /// As the DC, it waits for answers to its offers.
    Integrating,
    /// As the DC, it lets nodes join that have answered.
    Finalizing,
    /// As the DC, it waits for the scheduler.
    Planning,
    /// As the DC, it runs a transition.
    Running,
    /// As the DC, it has nothing to do.
    Idle,
    /// It is about to end.
    Stopping,
}

impl State {
    /// Returns the state's name in messages and in the log.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            State::Starting => "S_STARTING",
            State::Pending => "S_PENDING",
            State::Member => "S_NOT_DC",
            State::Electing => "S_ELECTION",
            State::Integrating => "S_INTEGRATION",
            State::Finalizing => "S_FINALIZE_JOIN",
            State::Planning => "S_POLICY_ENGINE",
            State::Running => "S_TRANSITION_ENGINE",
            State::Idle => "S_IDLE",
            State::Stopping => "S_STOPPING",
        }
    }

    /// Returns the log line for a change to another state. `input` is the reference's name of the reason.
    pub(crate) fn describe_change(self, next: State, input: &str) -> LogLine {
        let is_notable = |state| matches!(state, State::Idle | State::Member | State::Starting);
        let level =
            if is_notable(self) || is_notable(next) || self == State::Electing { Level::Notice } else { Level::Info };
        let text = format!(
            "State transition {} -> {} | input={input} cause=C_FSA_INTERNAL origin=do_state_transition",
            self.name(),
            next.name()
        );
        LogLine::new(level, "do_state_transition", text)
    }
}
