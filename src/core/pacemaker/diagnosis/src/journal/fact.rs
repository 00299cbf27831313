//! What a journal holds. The names of these types' fields and variants are its stored format.

use super::{Execution, Observation, format_duration};
use crate::{Trigger, TriggerKind, fields::task_name, word};
use core_scheduler::enumerate;
use core_status::Task;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A time in milliseconds since 1970 by the clock of the journal's node, or a duration in milliseconds.
pub type Millis = i64;

/// Maximum number of characters that are kept of a text. Agents decide how long their reasons are.
const TEXT_MAX: usize = 400;

/// Returns a text, cut to [`TEXT_MAX`] characters.
pub(crate) fn shorten(text: &str) -> String {
    text.chars().take(TEXT_MAX).collect()
}

/// A fact, and when the node learned of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The time.
    pub at: Millis,
    /// The fact.
    pub fact: Fact,
}

/// The state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Presence {
    /// It is in the cluster, but runs no resources yet.
    Joining,
    /// It can run resources.
    Online,
    /// It has shut down.
    Stopped,
    /// It has left without a shutdown.
    Lost,
}

/// How far an instance of a resource serves its users. It serves them neither during its stop nor after a failure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Level {
    /// Not at all.
    #[default]
    Down,
    /// It runs, but is not promoted.
    Started,
    /// It is promoted.
    Promoted,
}

/// The kind of a first cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Origin {
    /// A node was lost.
    Loss,
    /// An operation failed, and the cluster fenced its node for that.
    Fencing,
    /// An operation failed, or a resource was found in a wrong state.
    Failure,
    /// The partition had no quorum.
    Quorum,
    /// A node shut down, or was put in standby.
    Shutdown,
    /// The configuration asked for it.
    Configuration,
    /// The node did not see the cause.
    Unseen,
}

/// A link in a chain of causes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    /// The resource.
    pub resource: String,
    /// Why it was affected, such as `n1 was lost`.
    pub reason: String,
}

/// Why a resource was interrupted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    /// The kind of the first cause.
    pub origin: Origin,
    /// The node on which it lay, if there is one.
    pub node: Option<String>,
    /// The resources that passed it on. The interrupted one comes last.
    pub chain: Vec<Link>,
    /// The change that made the first link's reason apply, unless that reason is an event itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trigger: Option<Box<Trigger>>,
}

/// A resource's instance on a node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Place {
    /// The resource's name in the history.
    pub resource: String,
    /// The node.
    pub node: String,
}

/// The loss of an instance's role: the end of its service, or of its promotion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleLoss {
    /// The instance.
    pub place: Place,
    /// Its level before.
    pub from: Level,
    /// Its level afterwards.
    pub to: Level,
    /// The highest level among all instances of the resource afterwards.
    pub left: Level,
    /// The longest time for which this can have gone unnoticed, if there is a limit.
    pub unnoticed: Option<Millis>,
    /// Whether the instance was only out of sight. It may have run on until its node was fenced.
    pub is_presumed: bool,
    /// See [`Cause`].
    pub cause: Cause,
}

/// Something that has happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fact {
    /// The node has seen nothing of the cluster since this time, or before the journal's begin.
    Gap(Option<Millis>),
    /// A node has entered a state.
    Node {
        /// Its name.
        node: String,
        /// The state.
        state: Presence,
        /// For a loss: the longest time that corosync needs to notice it, if that is known.
        unnoticed: Option<Millis>,
    },
    /// The cluster has another DC, or none.
    Dc(Option<String>),
    /// The node's partition has quorum, or has lost it.
    Quorum(bool),
    /// The configuration was changed. These are the ids of some changed elements.
    Configuration(Vec<String>),
    /// The fencing of a node has ended.
    Fencing {
        /// The node.
        node: String,
        /// The reason if it has failed.
        failure: Option<String>,
        /// The program that asked for it, unless that is the controller.
        client: Option<String>,
        /// See [`Execution`].
        #[serde(default, skip_serializing_if = "Option::is_none")]
        execution: Option<Execution>,
    },
    /// An action has begun.
    Begin {
        /// Where.
        place: Place,
        /// The action, such as `start`.
        #[serde(with = "task_name")]
        task: Task,
    },
    /// An action has ended, or a monitor has failed.
    End {
        /// Where.
        place: Place,
        /// The action.
        #[serde(with = "task_name")]
        task: Task,
        /// Its duration.
        took: Millis,
        /// The reason if it has failed.
        failure: Option<String>,
    },
    /// See [`RoleLoss`].
    #[serde(rename = "fall")]
    RoleLoss(RoleLoss),
    /// An instance has reached a level.
    #[serde(rename = "rise")]
    RoleGain {
        /// The instance.
        place: Place,
        /// The level.
        to: Level,
        /// Whether it was only found there. It may have reached the level earlier.
        is_found: bool,
        /// Why a failed resource has left its former node.
        reason: Option<String>,
    },
    /// A presumed role loss has not happened: the instance was only out of sight.
    Survival(Place),
    /// A resource is no longer configured.
    Removal(String),
    /// See [`Observation`].
    Observation(Observation),
}

impl Cause {
    /// Returns whether an administrator has asked for the interruption.
    #[must_use]
    pub fn is_planned(&self) -> bool {
        matches!(self.origin, Origin::Shutdown | Origin::Configuration)
            && self.trigger.as_ref().is_none_or(|trigger| trigger.is_planned)
    }

    /// Returns a cause that lies with the instance itself or with its node.
    pub(crate) fn direct(origin: Origin, place: &Place, reason: String) -> Cause {
        Cause {
            origin,
            node: Some(place.node.clone()),
            chain: vec![Link { resource: place.resource.clone(), reason }],
            trigger: None,
        }
    }

    /// Returns the same first cause for another resource that it has reached.
    pub(super) fn passed_to(&self, resource: &str, reason: String) -> Cause {
        let mut cause = self.clone();
        cause.chain.push(Link { resource: resource.to_owned(), reason });
        cause
    }

    /// Returns the first cause as a clause that needs no context, such as `n1 was lost` or `db: its monitor failed on n1`.
    #[must_use]
    pub fn summary(&self) -> String {
        // One trigger can move many resources, and the first one to move is no more to blame than the others.
        if let Some(trigger) = self.trigger.as_ref().filter(|trigger| trigger.kind != TriggerKind::Unknown) {
            return trigger.to_string();
        }
        match (self.chain.first(), self.origin) {
            (None, _) => String::new(),
            (Some(first), Origin::Loss | Origin::Quorum | Origin::Shutdown) => first.reason.clone(),
            (Some(first), _) => format!("{}: {}", first.resource, first.reason),
        }
    }
}

impl RoleLoss {
    /// Returns whether the instance's own failure is the cause.
    pub(super) fn is_own_failure(&self) -> bool {
        self.cause.origin == Origin::Failure && self.cause.chain.len() == 1
    }

    /// Returns whether no other instance has taken over.
    #[must_use]
    pub fn is_outage(&self) -> bool {
        self.left < self.from
    }
}

impl fmt::Display for Fact {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let clause =
            |before: &str, text: &Option<String>| text.as_ref().map_or_default(|text| format!("{before}{text}"));
        match self {
            Fact::Gap(_) => write!(to, "this node began to follow the cluster"),
            Fact::Node { node, state, .. } => write!(to, "{node} is {}", word(state)),
            Fact::Dc(Some(node)) => write!(to, "{node} became the DC"),
            Fact::Dc(None) => write!(to, "the cluster has no DC"),
            Fact::Quorum(true) => write!(to, "the cluster has quorum"),
            Fact::Quorum(false) => write!(to, "the cluster lost quorum"),
            Fact::Configuration(ids) if ids.is_empty() => write!(to, "the configuration was changed"),
            Fact::Configuration(ids) => write!(to, "the configuration was changed: {}", enumerate(ids)),
            Fact::Fencing { node, failure: None, client, .. } => {
                write!(to, "{node} was fenced{}", clause(" at the request of ", client))
            }
            Fact::Fencing { node, failure, .. } => write!(to, "fencing of {node} failed{}", clause(": ", failure)),
            Fact::Begin { place, task } => write!(to, "{task} of {place} initiated"),
            Fact::End { place: Place { resource, node }, task, took, failure: None } => {
                let verb = match task {
                    Task::Start => "started",
                    Task::Stop => "stopped",
                    Task::Promote => "was promoted",
                    Task::Demote => "was demoted",
                    other => &format!("completed {other}"),
                };
                write!(to, "{resource} {verb} on {node} ({})", format_duration(*took))
            }
            Fact::End { place, task, failure, .. } => write!(to, "{task} of {place} failed{}", clause(": ", failure)),
            Fact::RoleLoss(RoleLoss { place, to: Level::Down, .. }) => write!(to, "{place} is down"),
            Fact::RoleLoss(RoleLoss { place, .. }) => write!(to, "{place} is no longer promoted"),
            Fact::RoleGain { place, to: Level::Promoted, .. } => write!(to, "{place} is promoted"),
            Fact::RoleGain { place, .. } => write!(to, "{place} is up"),
            Fact::Survival(place) => write!(to, "{place} had kept running"),
            Fact::Observation(observation) => write!(to, "{observation}"),
            Fact::Removal(resource) => write!(to, "{resource} is no longer configured"),
        }
    }
}

impl fmt::Display for Place {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{} on {}", self.resource, self.node)
    }
}
