//! Defines the states of resources in mon and wd, and logs state changes like the reference.

use crate::service::{Host, log};
use std::fmt;

/// The state of a monitored resource.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum State {
    #[default]
    Stopped,
    /// The resource is monitored and healthy.
    Running,
    /// The resource is monitored and has failed.
    Failed,
}

/// The cause of a state change, for the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Event {
    ConfigChanged,
    Failure,
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            State::Stopped => "stopped",
            State::Running => "running",
            State::Failed => "failed",
        })
    }
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Event::ConfigChanged => "config_changed",
            Event::Failure => "failure",
        })
    }
}

impl State {
    /// Changes and logs the state. Returns false if it is the current state.
    pub(crate) fn set(
        &mut self,
        host: &mut dyn Host,
        subsystem: &'static str,
        name: &str,
        event: Event,
        next: State,
    ) -> bool {
        if *self == next {
            return false;
        }
        log!(host, subsystem, Info, "Fsm:{name} event \"{event}\", state \"{self}\" --> \"{next}\"");
        *self = next;
        true
    }
}
