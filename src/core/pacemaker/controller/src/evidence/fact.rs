//! What one operation says about its resource, and which of two such facts is the later one.

use crate::history::HistoryEntry;
use core_agents::{ExecStatus, ocf};
use core_cib_model::values::NodeName;
use core_messages::controller::TransitionKey;
use core_status::{Role, Task};
use core_xml::{Document, Element};
use std::cmp::Ordering;

/// How far the operation behind a fact has got.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// The operation was sent.
    Sent,
    /// The operation ran before Pacemaker ended on the node without a clean stop, and only the executor's record shows it.
    LeftOver,
    /// A migration to this other node was sent.
    Leaving(NodeName),
    /// A migration was sent on another node, and this node is its target.
    Arriving,
    /// The node was fenced during a migration towards it, which may have gone on after its reboot.
    Outlasted,
    /// The operation has a result with this call id.
    Ended(u32),
    /// The node was fenced after the operation, which had left this role. If it has only lost its disks, that may still be true.
    Fenced(Role),
}

/// The operations of a resource on one node, in the order in which a transition runs them.
const SEQUENCE: [Task; 7] =
    [Task::Monitor, Task::MigrateTo, Task::Demote, Task::Stop, Task::MigrateFrom, Task::Start, Task::Promote];
/// The call id of a result that the DC has recorded after a timeout.
const GIVEN_UP: u32 = u32::MAX;
/// The value of `arriving` for [`Stage::Outlasted`].
const OUTLASTED: &str = "after-fencing";
/// The attribute for [`Stage::LeftOver`]. Release 0.4.0 reads such a fact as sent.
const LEFT_OVER: &str = "left_over";

/// The highest role that a resource may have on a node, and the operation that says so.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Fact {
    pub(super) role: Role,
    pub(super) key: TransitionKey,
    pub(super) stage: Stage,
    pub(super) task: Task,
}

impl Fact {
    /// Returns what follows from sending an operation. A stop, a demotion or a probe says nothing until it has ended.
    pub(super) fn of_order(task: &Task, key: &TransitionKey, migration_target: Option<&str>) -> Option<Fact> {
        let (role, stage) = match task {
            Task::Start | Task::MigrateFrom => (Role::Started, Stage::Sent),
            Task::Promote => (Role::Promoted, Stage::Sent),
            Task::MigrateTo => (Role::Started, Stage::Leaving(migration_target?.into())),
            _ => return None,
        };
        Some(Fact { role, key: key.clone(), stage, task: task.clone() })
    }

    /// Returns what follows from a one-time operation in a history. One that has failed may or may not have had its effect.
    pub(super) fn of_entry(entry: &HistoryEntry) -> Option<Fact> {
        // A migration may go on after a controller has given it up, and arrive after the stop on its target.
        let is_given_up = entry.status == ExecStatus::NotConnected || entry.call < 0;
        if entry.is_pending() || (entry.task == Task::MigrateTo && is_given_up) {
            return Fact::of_order(&entry.task, &entry.key, entry.migration_target);
        }

        let has_succeeded = entry.status == ExecStatus::Done && entry.code == ocf::OK;
        let role = match (&entry.task, entry.code) {
            _ if entry.has_found_nothing() => Role::Stopped,
            (Task::Monitor, ocf::PROMOTED | ocf::FAILED_PROMOTED) | (Task::Promote, _) => Role::Promoted,
            (Task::Stop, _) if has_succeeded => Role::Stopped,
            (Task::Demote, _) if !has_succeeded => Role::Promoted,
            (Task::Monitor | Task::Start | Task::Stop | Task::Demote | Task::MigrateTo | Task::MigrateFrom, _) => {
                Role::Started
            }
            _ => return None,
        };
        let stage = Stage::Ended(u32::try_from(entry.call).unwrap_or(GIVEN_UP));
        Some(Fact { role, key: entry.key.clone(), stage, task: entry.task.clone() })
    }

    /// Returns what a pending stop or demotion says about the result that it has overwritten in its history.
    pub(super) fn of_overwritten(entry: &HistoryEntry) -> Option<Fact> {
        let role = match entry.task {
            Task::Stop if entry.is_pending() => Role::Started,
            Task::Demote if entry.is_pending() => Role::Promoted,
            _ => return None,
        };
        Some(Fact { role, key: entry.key.clone(), stage: Stage::Sent, task: entry.task.clone() })
    }

    /// Returns what a migration with this key says about its target.
    pub(super) fn of_arrival(key: &TransitionKey) -> Fact {
        Fact { role: Role::Started, key: key.clone(), stage: Stage::Arriving, task: Task::MigrateFrom }
    }

    /// Returns whether this only stands in for an overwritten result. Any other fact says more, whatever its age.
    pub(super) fn is_inferred(&self) -> bool {
        self.stage == Stage::Sent && matches!(self.task, Task::Stop | Task::Demote)
    }

    pub(super) fn is_active(&self) -> bool {
        self.role > Role::Stopped
    }

    pub(super) fn is_fenced(&self) -> bool {
        matches!(self.stage, Stage::Fenced(_))
    }

    /// Returns the role that the resource had when its node was fenced; `None` if it was stopped, or the node was not fenced.
    pub(super) fn fenced_role(&self) -> Option<Role> {
        match self.stage {
            Stage::Fenced(role) if role > Role::Stopped => Some(role),
            _ => None,
        }
    }

    /// Returns whether this fact is at least as recent as another one, or `None` if their keys do not tell.
    pub(super) fn follows(&self, old: &Fact) -> Option<bool> {
        let order = self.key.compare_transitions(&old.key)?;
        if order != Ordering::Equal {
            return Some(order == Ordering::Greater);
        }

        Some(self.position() >= old.position())
    }

    /// Returns the place of the fact within its transition.
    fn position(&self) -> impl Ord {
        let step = SEQUENCE.iter().position(|step| *step == self.task);

        // A late result replaces the timeout that the DC has recorded for the same action.
        let progress = match self.stage {
            Stage::Arriving | Stage::LeftOver | Stage::Fenced(_) => (0, 0),
            Stage::Outlasted => (0, 1),
            Stage::Sent | Stage::Leaving(_) => (1, 0),
            Stage::Ended(GIVEN_UP) => (2, 0),
            Stage::Ended(call) => (3, call),
        };
        (self.is_fenced(), step, progress, self.role)
    }

    /// Returns whether this is a result of the action with a key.
    pub(super) fn is_result_of(&self, key: &TransitionKey) -> bool {
        self.key == *key && matches!(self.stage, Stage::Ended(_))
    }

    /// Returns whether the facts come from the DCs of two partitions with the same term, so that neither is later.
    pub(super) fn is_rival_of(&self, other: &Fact) -> bool {
        self.key.term().is_some() && self.key.term() == other.key.term() && self.key.controller != other.key.controller
    }

    /// Returns whether this fact from a history replaces another one. Without terms the history is trusted, as upstream trusts it,
    /// except that it cannot settle an operation whose result is missing.
    pub(super) fn supersedes(&self, old: &Fact) -> bool {
        self.follows(old).unwrap_or_else(|| {
            self.key.term().is_some() || (old.key.term().is_none() && matches!(old.stage, Stage::Ended(_)))
        })
    }

    /// Adds the fact to an element of a message.
    pub(super) fn write(&self, data: &mut Document, element: Element) {
        data.set_attribute(element, "role", &format!("{:?}", self.role));
        data.set_attribute(element, "key", &self.key.to_string());
        data.set_attribute(element, "task", self.task.name());
        match &self.stage {
            Stage::Sent => {}
            Stage::LeftOver => data.set_attribute(element, LEFT_OVER, "true"),
            Stage::Fenced(role) => data.set_attribute(element, "fenced", &format!("{role:?}")),
            Stage::Leaving(target) => data.set_attribute(element, "target", target),
            Stage::Arriving => data.set_attribute(element, "arriving", "true"),
            Stage::Outlasted => data.set_attribute(element, "arriving", OUTLASTED),
            Stage::Ended(call) => data.set_attribute(element, "call", &call.to_string()),
        }
    }

    /// Reads what [`Fact::write`] has added. Returns `None` if it is incomplete.
    pub(super) fn read(message: &Document, element: Element) -> Option<Fact> {
        let text = |name| message.attribute(element, name);
        let stage = match (text("call"), text("target"), text("arriving")) {
            (Some(call), ..) => Stage::Ended(call.parse().ok()?),
            (_, Some(target), _) => Stage::Leaving(target.into()),
            (.., Some(OUTLASTED)) => Stage::Outlasted,
            (.., Some(_)) => Stage::Arriving,
            _ if text(LEFT_OVER).is_some() => Stage::LeftOver,
            _ => match text("fenced") {
                Some(role) => Stage::Fenced(Role::parse(role)?),
                None => Stage::Sent,
            },
        };

        let role = Role::parse(text("role")?)?;
        let task = Task::of(text("task")?);
        Some(Fact { role, key: TransitionKey::parse(text("key")?)?, stage, task })
    }
}
