//! One action of a transition.

use crate::ActionId;
use bitflags::bitflags;
use core_cib_model::values::FenceAction;
use core_status::{NodeIndex, RscId, Runnability, StartRequirement, Status, Task, operation_key};
use core_xml::Element;
use std::borrow::Cow;

/// The meta-attribute with the action of a fence device.
pub(super) const FENCE_ACTION: &str = "stonith_action";

bitflags! {
    /// The state of an action.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub(crate) struct ActionFlags: u16 {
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
        /// A recurring operation that must be scheduled again.
        const RESCHEDULE = 1 << 7;
        /// A probe on a remote node that runs before the node's connection moves.
        const ON_OLD_CONNECTION = 1 << 8;
    }
}

/// What identifies an action on a resource, beside its node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Key {
    /// An operation with its interval in milliseconds.
    Operation(Task, u32),
    /// A notification: when, and about which task.
    Notification(&'static str, Task),
    /// An action on a node or of the cluster, with its full key.
    Cluster(String),
}

impl Key {
    /// Returns the key of an operation that does not recur.
    pub(crate) fn once(task: Task) -> Key {
        Key::Operation(task, 0)
    }

    /// Returns the interval in milliseconds.
    pub(crate) fn interval(&self) -> u32 {
        match self {
            Key::Operation(_, interval) => *interval,
            _ => 0,
        }
    }

    /// Returns the operation key for the resource `name`, such as `web_monitor_10000`. Keys without a resource ignore
    /// `name`.
    pub(crate) fn text(&self, name: &str) -> String {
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
pub(crate) enum Reason {
    Text(Cow<'static, str>),
    /// A link with another action has made this one required.
    Required(Origin),
    /// A link with another action has made this one unrunnable.
    Unrunnable(Origin),
    /// A link with another action keeps this one from being part of a migration.
    Unmigratable(Origin),
}

/// The other end of the link that has changed an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Origin {
    pub(crate) action: ActionId,
    /// The constraint behind the link. `None` for links that the cluster adds.
    pub(crate) constraint: Option<Element>,
}

/// An action of a transition.
#[derive(Clone, Debug)]
// the fields that searches read come first, and share a cache line
#[repr(C)]
pub(crate) struct Action {
    pub(crate) rsc: Option<RscId>,
    pub(crate) node: Option<NodeIndex>,
    pub(crate) flags: ActionFlags,
    pub(crate) needs: StartRequirement,
    pub(crate) task: Task,
    pub(crate) key: Key,
    /// Importance among the actions that could run.
    pub(crate) priority: i32,
    /// Number of runnable actions before this one that are enough for it. `None` if it is no such pseudo-action.
    pub(crate) enough_inputs: Option<u32>,
    pub(crate) reason: Option<Reason>,
    /// Meta-attributes beside those of the operation.
    pub(crate) meta: Vec<(Cow<'static, str>, String)>,
    /// For cancellations: the operation.
    pub(crate) cancelled: Option<Task>,
}

impl Action {
    /// Creates an optional, runnable action.
    pub(super) fn new(rsc: Option<RscId>, key: Key, task: Task, node: Option<NodeIndex>) -> Action {
        // the DC does not wait for these to end
        let is_detached = matches!(task, Task::ClearFailCount | Task::Reprobe | Task::Shutdown);
        Action {
            rsc,
            node,
            flags: ActionFlags::RUNNABLE | ActionFlags::OPTIONAL,
            needs: StartRequirement::Nothing,
            task,
            key,
            priority: 0,
            enough_inputs: None,
            reason: None,
            meta: if is_detached { vec![("op_no_wait".into(), "true".to_owned())] } else { Vec::new() },
            cancelled: None,
        }
    }

    pub(crate) fn is_required(&self) -> bool {
        !self.is(ActionFlags::OPTIONAL)
    }

    pub(crate) fn is_runnable(&self) -> bool {
        self.is(ActionFlags::RUNNABLE)
    }

    pub(crate) fn require(&mut self) {
        self.flags.remove(ActionFlags::OPTIONAL);
    }

    /// Makes the action unrunnable.
    pub(crate) fn block(&mut self) {
        self.flags.remove(ActionFlags::RUNNABLE);
    }

    /// Makes the action one that the cluster only records as done, which is always possible.
    pub(crate) fn make_pseudo(&mut self) {
        self.flags |= ActionFlags::PSEUDO | ActionFlags::RUNNABLE;
    }

    /// Makes the action required unless `is_optional`. A real, non-recurring action for an unmanaged resource never is.
    pub(crate) fn request(&mut self, is_optional: bool, is_managed: bool) {
        let is_once_on_node = self.node.is_some() && !self.is(ActionFlags::PSEUDO) && self.key.interval() == 0;
        if is_once_on_node && !is_managed {
            self.flags |= ActionFlags::OPTIONAL;
        } else if !is_optional {
            self.require();
        }
    }

    /// Sets whether the action can run, and why not.
    pub(crate) fn apply_verdict(&mut self, verdict: Runnability) {
        if let Some(is_runnable) = verdict.is_runnable {
            self.flags.set(ActionFlags::RUNNABLE, is_runnable);
        }
        if let Some(reason) = verdict.reason {
            self.reason = reason.map(|reason| Reason::Text(reason.into()));
        }
    }

    /// Sets the exit code that means success.
    pub(crate) fn expect_code(&mut self, code: i32) {
        self.set_meta("op_target_rc", code.to_string());
    }

    /// Returns whether all of these flags are set.
    pub(crate) fn is(&self, flags: ActionFlags) -> bool {
        self.flags.contains(flags)
    }

    /// Returns a meta-attribute that the scheduler set on this action. Those of the configured operation are not
    /// included.
    pub(crate) fn meta(&self, name: &str) -> Option<&str> {
        self.meta.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Sets the reason unless there is one.
    pub(crate) fn add_reason(&mut self, text: impl Into<Cow<'static, str>>) {
        self.reason.get_or_insert_with(|| Reason::Text(text.into()));
    }

    /// Returns the operation key, such as `web_start_0`.
    pub(crate) fn key_text(&self, status: &Status) -> String {
        self.key.text(self.rsc.map_or("", |rsc| &status[rsc].id))
    }

    /// Returns what a fence device is to do; `None` if this is no fencing or unfencing.
    pub(crate) fn fence_action(&self) -> Option<FenceAction> {
        self.meta(FENCE_ACTION).map(FenceAction::of)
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
}
