//! Actions and how they are found and created.

mod collective;
mod create;
mod fence;
mod migrate;
mod notify;
mod primitive;
mod probe;
mod recurring;
mod remote;

use crate::link::LinkId;
use bitflags::bitflags;
use core_status::{NodeId, RscId, StartRequirement, Task, operation_key};
use smallvec::SmallVec;
use std::borrow::Cow;

pub(crate) use notify::Notification;

/// An action. Ids count in the order of creation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ActionId(u32);

/// A list of actions. Most are short, and then need no memory of their own.
pub(crate) type ActionIds = SmallVec<[ActionId; 8]>;

impl ActionId {
    /// Returns the number by which the graph refers to the action, from 1.
    #[must_use]
    pub fn number(self) -> u32 {
        self.0 + 1
    }

    /// Returns the action's index in the plan, from 0.
    pub(crate) fn index(self) -> usize {
        self.0 as usize
    }

    /// Returns the id of the action at an index in the plan. Panics if the index does not fit into 32 bits.
    pub(crate) fn of_index(index: usize) -> ActionId {
        ActionId(u32::try_from(index).expect("fewer than 2^32 actions fit into memory"))
    }
}

bitflags! {
    /// The state of an action.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct ActionFlags: u16 {
        /// The cluster only records that the action is done.
        const PSEUDO = 1;
        /// The action can run.
        const RUNNABLE = 1 << 1;
        /// Nothing requires the action.
        const OPTIONAL = 1 << 2;
        /// The action is in the graph although it is optional.
        const PRINTED = 1 << 3;
        /// A migration can replace the action.
        const MIGRATABLE = 1 << 4;
        /// The action is in the graph.
        const IN_GRAPH = 1 << 5;
        /// The action ends an interrupted migration.
        const DANGLING = 1 << 6;
        /// One of the actions before this one is enough.
        const REQUIRES_ANY = 1 << 7;
        /// A recurring operation that must be scheduled again.
        const RESCHEDULE = 1 << 8;
        /// The designated controller can run the action for the node.
        const ON_DC = 1 << 9;
        /// The links to earlier actions are sorted and merged.
        const MERGED = 1 << 10;
    }
}

/// What identifies an action on a resource, beside its node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Key {
    /// An operation with its interval in milliseconds.
    Operation(Task, u32),
    /// A notification: when, and about which task.
    Notification(&'static str, Task),
    /// An action on a node or of the cluster, with its full key.
    Cluster(String),
}

impl Key {
    /// Returns the key of an operation that does not recur.
    #[must_use]
    pub fn once(task: Task) -> Key {
        Key::Operation(task, 0)
    }

    /// Returns the interval in milliseconds.
    #[must_use]
    pub fn interval(&self) -> u32 {
        match self {
            Key::Operation(_, interval) => *interval,
            _ => 0,
        }
    }

    /// Returns the operation key for the resource `name`, such as `web_monitor_10000`. Keys without a resource ignore
    /// `name`.
    #[must_use]
    pub fn text(&self, name: &str) -> String {
        match self {
            Key::Operation(task, interval) => operation_key(name, task.name(), *interval),
            Key::Notification(when, task) => format!("{name}_{when}_notify_{task}_0"),
            Key::Cluster(text) => text.clone(),
        }
    }

    /// Returns whether the key is that of a non-recurring `task`, or of a notification about `task`.
    pub(crate) fn is_once(&self, task: &Task) -> bool {
        matches!(self, Key::Operation(own, 0) if own == task)
            || matches!(self, Key::Notification(_, own) if own == task)
    }
}

/// Why an action is necessary or impossible.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reason {
    /// A text.
    Text(Cow<'static, str>),
    /// Another action requires this one.
    Required(ActionId),
    /// Another action that this one needs cannot run.
    Unrunnable(ActionId),
}

/// An action of a transition.
#[derive(Clone, Debug)]
// the fields that searches read come first, and share a cache line
#[repr(C)]
pub struct Action {
    /// The resource.
    pub rsc: Option<RscId>,
    /// The node.
    pub node: Option<NodeId>,
    /// See [`ActionFlags`].
    pub flags: ActionFlags,
    /// What the action needs to start.
    pub needs: StartRequirement,
    /// What the action does.
    pub task: Task,
    /// What identifies the action.
    pub key: Key,
    /// Importance among the actions that could run.
    pub priority: i32,
    /// See [`Reason`].
    pub reason: Option<Reason>,
    /// Meta-attributes beside those of the operation.
    pub meta: Vec<(Cow<'static, str>, String)>,
    /// For cancellations: the operation.
    pub cancelled: Option<Task>,
    /// Links to actions before this one, oldest first.
    pub(crate) before: SmallVec<[LinkId; 4]>,
    /// Links to actions after this one, oldest first.
    pub(crate) after: SmallVec<[LinkId; 4]>,
    /// The flags that the parts of a collective gave its action, and the plan's version at that time.
    pub(crate) combined: (u64, ActionFlags),
    /// Number of runnable actions before this one, and how many it needs.
    pub(crate) runnable_before: (u32, u32),
}

impl Action {
    /// Returns whether all of these flags are set.
    #[must_use]
    pub fn is(&self, flags: ActionFlags) -> bool {
        self.flags.contains(flags)
    }

    /// Returns a meta-attribute that the scheduler set on this action. Those of the configured operation are not
    /// included.
    #[must_use]
    pub fn meta(&self, name: &str) -> Option<&str> {
        self.meta.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Sets a meta-attribute.
    pub(crate) fn set_meta(&mut self, name: impl Into<Cow<'static, str>>, value: impl Into<String>) {
        let (name, value) = (name.into(), value.into());
        match self.meta.iter_mut().find(|(key, _)| *key == name) {
            Some(entry) => entry.1 = value,
            None => self.meta.push((name, value)),
        }
    }

    /// Sets a meta-attribute unless there is one.
    pub(crate) fn add_meta(&mut self, name: impl Into<Cow<'static, str>>, value: impl Into<String>) {
        let name = name.into();
        if self.meta(&name).is_none() {
            self.meta.push((name, value.into()));
        }
    }

    /// Sets the reason (`pe_action_set_reason()`). An existing one stays unless `overwrite` is set.
    pub(crate) fn set_reason(&mut self, reason: Option<Reason>, overwrite: bool) {
        if overwrite || self.reason.is_none() {
            self.reason = reason;
        }
    }
}
