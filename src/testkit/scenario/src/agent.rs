//! How the test's resource agent behaves.
//!
//! An action has its effect when it ends, also if it fails: a failed start leaves the resource running. Only a failed stop or
//! demotion has none. Then the agent of [`crate::Resource::Store`] sets its promotion score. The parameter `generation` needs a
//! restart; `note` is reloadable.

use std::time::Duration;

/// The timeout of each action.
pub const ACTION_TIMEOUT: Duration = Duration::from_secs(15);
/// The duration of a slow action.
pub const SLOW_ACTION: Duration = Duration::from_secs(5);

/// The state of a resource on a host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// It does not run.
    #[default]
    Stopped,
    /// It runs, and is not promoted.
    Started,
    /// It is promoted.
    Promoted,
}

impl Role {
    /// Returns the exit code of a monitor.
    #[must_use]
    pub fn monitor_code(self) -> i32 {
        [7, 0, 8][self as usize]
    }

    /// Returns the promotion score that the agent sets. `None` deletes it.
    #[must_use]
    pub fn promotion_score(self) -> Option<u32> {
        [None, Some(5), Some(10)][self as usize]
    }

    /// Returns the interval of the monitor for this role.
    #[must_use]
    pub fn monitor_interval(self) -> Duration {
        Duration::from_secs(if self == Role::Promoted { 4 } else { 5 })
    }
}

/// An action that can misbehave. Others, such as `notify` and `reload-agent`, succeed at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    /// `start`
    Start,
    /// `stop`
    Stop,
    /// `monitor`, also as a probe.
    Monitor,
    /// `promote`
    Promote,
    /// `demote`
    Demote,
}

impl Action {
    /// All actions. The last two are for promotable clones.
    pub const ALL: [Action; 5] = [Action::Start, Action::Stop, Action::Monitor, Action::Promote, Action::Demote];

    /// Returns the agent's argument.
    #[must_use]
    pub fn name(self) -> &'static str {
        ["start", "stop", "monitor", "promote", "demote"][self as usize]
    }

    /// Returns the action with a name.
    #[must_use]
    pub fn named(name: &str) -> Option<Action> {
        Action::ALL.into_iter().find(|action| action.name() == name)
    }

    /// Returns the role after this action, and the exit code. `fails` makes it fail.
    #[must_use]
    pub fn apply(self, role: Role, fails: bool) -> (Role, i32) {
        let (role, code) = match (self, role) {
            (Action::Stop | Action::Demote, _) if fails => (role, 0),
            (Action::Monitor, _) | (Action::Promote | Action::Demote, Role::Stopped) => (role, role.monitor_code()),
            (Action::Start, _) => (role.max(Role::Started), 0),
            (Action::Stop, _) => (Role::Stopped, 0),
            (Action::Promote, _) => (Role::Promoted, 0),
            (Action::Demote, _) => (Role::Started, 0),
        };
        (role, if fails { 1 } else { code })
    }
}

/// What an agent does wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misbehaviour {
    /// It exits with 1.
    Fails,
    /// It never ends, and has no effect.
    Hangs,
    /// It takes [`SLOW_ACTION`].
    IsSlow,
}
