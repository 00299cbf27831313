//! How the test's resource agent behaves.
//!
//! An action has its effect when it ends, also if it fails: a failed start leaves the resource running. Only a failed stop or
//! demotion and a failed migration have none. Then the agent of [`crate::Resource::Store`] sets its promotion score. The parameter `generation` needs a
//! restart; `note` is reloadable.

use crate::syntax::{self, Syntax, Words, fields, keywords};
use std::time::Duration;

/// How long actions may take, and how long slow ones do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pace {
    /// The timeout.
    pub timeout: Duration,
    /// The duration of a slow action.
    pub slow: Duration,
}

fields!(Pace { timeout, slow });

impl Pace {
    /// The pace of all monitors, and of the other actions in most clusters.
    pub const QUICK: Pace = Pace::in_seconds(15, 5);

    pub(crate) const fn in_seconds(timeout: u64, slow: u64) -> Pace {
        Pace { timeout: Duration::from_secs(timeout), slow: Duration::from_secs(slow) }
    }
}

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

keywords!(Role { "stopped" => Stopped, "started" => Started, "promoted" => Promoted });

impl Role {
    /// Returns the exit code of a monitor.
    #[must_use]
    pub fn monitor_code(self) -> i32 {
        [7, 0, 8][self as usize]
    }

    /// Returns the exit code of a monitor that is [`Misbehaviour::IsDegraded`].
    #[must_use]
    pub fn degraded_code(self) -> i32 {
        [7, 190, 191][self as usize]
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

/// An action that can misbehave. Others, such as `notify`, succeed at once.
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
    /// `migrate_to`. At its end, the resource leaves this host and runs on the target.
    MigrateTo,
    /// `migrate_from`, which checks that the resource has arrived.
    MigrateFrom,
    /// `reload-agent`
    Reload,
}

impl Action {
    /// All actions.
    pub const ALL: [Action; 8] = [
        Action::Start,
        Action::Stop,
        Action::Monitor,
        Action::Promote,
        Action::Demote,
        Action::MigrateTo,
        Action::MigrateFrom,
        Action::Reload,
    ];

    /// Returns the agent's argument.
    #[must_use]
    pub fn name(self) -> &'static str {
        ["start", "stop", "monitor", "promote", "demote", "migrate_to", "migrate_from", "reload-agent"][self as usize]
    }

    /// Returns the action with a name.
    #[must_use]
    pub fn named(name: &str) -> Option<Action> {
        Action::ALL.into_iter().find(|action| action.name() == name)
    }

    /// Returns whether it has no effect when it fails.
    #[must_use]
    pub fn is_void_on_failure(self) -> bool {
        matches!(self, Action::Stop | Action::Demote | Action::MigrateTo)
    }

    /// Returns the role after this action, and the exit code. `fails` makes it fail.
    #[must_use]
    pub fn apply(self, role: Role, fails: bool) -> (Role, i32) {
        let (role, code) = match (self, role) {
            _ if fails && self.is_void_on_failure() => (role, 0),
            (Action::MigrateTo | Action::MigrateFrom, Role::Stopped) => (role, 1),
            (Action::MigrateFrom | Action::Reload, _) => (role, 0),
            (Action::Monitor, _) | (Action::Promote | Action::Demote, Role::Stopped) => (role, role.monitor_code()),
            (Action::Start, _) => (role.max(Role::Started), 0),
            (Action::Stop | Action::MigrateTo, _) => (Role::Stopped, 0),
            (Action::Promote, _) => (Role::Promoted, 0),
            (Action::Demote, _) => (Role::Started, 0),
        };
        (role, if fails { 1 } else { code })
    }
}

impl Syntax for Action {
    fn read(words: &mut Words) -> syntax::Result<Self> {
        Ok(Action::ALL[words.choose(&Action::ALL.map(Action::name))?])
    }

    fn write(&self) -> String {
        self.name().to_owned()
    }
}

/// What an agent does wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misbehaviour {
    /// It exits with 1.
    Fails,
    /// It never ends, and has no effect.
    Hangs,
    /// It takes as long as its [`Pace`] says.
    IsSlow,
    /// A monitor reports that its resource runs, but not well.
    IsDegraded,
}

keywords!(Misbehaviour { "fails" => Fails, "hangs" => Hangs, "slow" => IsSlow, "degraded" => IsDegraded });
