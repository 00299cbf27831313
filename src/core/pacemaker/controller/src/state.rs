//! The states of a controller.

use crate::{Controller, timers::Timer};
use core_types::Level;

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
}

impl Controller {
    /// Changes the state and logs the change. Stops the timers of other states, and drops a request for a transition
    /// unless the state is `Planning`. An election aborts the running transition. `input` is the reference's name of the reason.
    pub(crate) fn enter_state(&mut self, state: State, input: &str) {
        let before = std::mem::replace(&mut self.state, state);
        if state != State::Planning {
            self.plan.cancel();
            self.stop_timer(Timer::Scheduler);
        }
        for (timer, its_state) in [
            (Timer::Leader, State::Pending),
            (Timer::Integration, State::Integrating),
            (Timer::Finalization, State::Finalizing),
            (Timer::Recheck, State::Idle),
            (Timer::Clock, State::Idle),
            (Timer::Delay, State::Idle),
        ] {
            if state != its_state {
                self.stop_timer(timer);
            }
        }
        if before == state {
            return;
        }
        let is_notable = |state| matches!(state, State::Idle | State::Member | State::Starting);
        let level = if is_notable(before) || is_notable(state) || before == State::Electing {
            Level::Notice
        } else {
            Level::Info
        };
        let text = format!(
            "State transition {} -> {} | input={input} cause=C_FSA_INTERNAL origin=do_state_transition",
            before.name(),
            state.name()
        );
        self.log(level, "do_state_transition", text);
        // the transition was planned for other members
        if state == State::Electing && !self.run.is_over() {
            self.abort_transition("Peer Cancelled");
        }
    }
}
