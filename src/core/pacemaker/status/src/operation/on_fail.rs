//! Decides how the cluster reacts if an operation fails.

use crate::{Operation, Role, RscFlags, RscId, Status, Task, is_probe};
use core_types::Change;
use std::collections::BTreeMap;

/// The reaction to a failed operation, from the least to the most severe.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum OnFail {
    /// The result is treated as if it were the expected one.
    #[default]
    Ignore,
    /// The instance is demoted.
    Demote,
    /// The resource restarts.
    Recover,
    /// The connection to a remote node is established again, after fencing the node if possible.
    ResetRemote,
    /// The container of the resource restarts.
    RestartContainer,
    /// The resource moves to another node.
    Migrate,
    /// The resource is left to an administrator.
    Block,
    /// The resource stops.
    Stop,
    /// All resources leave the node.
    Standby,
    /// The node is fenced.
    Fence,
}

/// The values of `on-fail`.
const WORDS: [(&str, OnFail); 10] = [
    ("ignore", OnFail::Ignore),
    ("nothing", OnFail::Ignore),
    ("demote", OnFail::Demote),
    ("restart", OnFail::Recover),
    ("restart-container", OnFail::RestartContainer),
    ("migrate", OnFail::Migrate),
    ("block", OnFail::Block),
    ("stop", OnFail::Stop),
    ("standby", OnFail::Standby),
    ("fence", OnFail::Fence),
];

fn parse(text: &str) -> Option<OnFail> {
    WORDS.into_iter().find(|(word, _)| word.eq_ignore_ascii_case(text)).map(|(_, reaction)| reaction)
}

fn monitors_promoted_role(operation: &Operation) -> bool {
    operation.name.eq_ignore_ascii_case("monitor")
        && operation.interval > 0
        && operation.attribute("role").and_then(Role::parse) == Some(Role::Promoted)
}

/// An operation that may fail.
pub(super) struct Failing<'a> {
    pub(super) status: &'a Status,
    pub(super) rsc: RscId,
    pub(super) task: &'a Task,
    pub(super) interval: u32,
    pub(super) configured: Option<&'a Operation>,
}

impl Failing<'_> {
    /// Returns the `on-fail` that applies. Returns `None` if there is none, or if it makes no sense for this operation.
    pub(super) fn effective_text<'b>(&'b self, meta: &'b BTreeMap<String, String>) -> Option<&'b str> {
        let text = match (self.task, meta.get("on-fail")) {
            (Task::DeleteHistory, _) => "ignore",
            (_, Some(text)) => text,
            (Task::Demote, None) => self.text_of_promoted_monitor()?,
            (_, None) => return None,
        };
        let is_about_promotion =
            |own: &Operation| own.name.eq_ignore_ascii_case("promote") || monitors_promoted_role(own);
        match parse(text) {
            Some(OnFail::Standby | OnFail::Demote | OnFail::Stop) if *self.task == Task::Stop => None,
            Some(OnFail::Demote) if !self.configured.is_some_and(is_about_promotion) => None,
            _ => Some(text),
        }
    }

    /// Returns the reaction that the configuration asks for, if any.
    pub(super) fn configured_reaction(&self, meta: &BTreeMap<String, String>) -> Option<OnFail> {
        match parse(self.effective_text(meta)?)? {
            OnFail::RestartContainer if self.status[self.rsc].container.is_none() => None,
            OnFail::Fence if !self.status.options.fencing_enabled => Some(OnFail::Stop),
            wish => Some(wish),
        }
    }

    /// Returns the `on-fail` of the promoted role's monitor, which is the default for a demotion.
    fn text_of_promoted_monitor(&self) -> Option<&str> {
        let operations = self.status.resources.definition(self.rsc).operations.iter();
        let monitors = operations.filter(|operation| operation.is_enabled && monitors_promoted_role(operation));
        let mut texts = monitors
            .filter_map(|monitor| monitor.attribute("on-fail"))
            .filter(|text| parse(text) != Some(OnFail::Demote));
        if self.status.has(Change::EffectiveOnFailIsPassed) { texts.next_back() } else { texts.next() }
    }

    /// Returns the reaction: the configured `wish`, or the default for the resource and the task.
    pub(super) fn reaction(&self, wish: Option<OnFail>) -> OnFail {
        let resource = &self.status[self.rsc];
        let is_first_contact = *self.task == Task::Start || is_probe(self.task.name(), self.interval);
        let loses_remote_node = !is_first_contact && self.status.is_remote_connection(self.rsc);
        match wish {
            None if resource.container.is_some() => OnFail::RestartContainer,
            _ if loses_remote_node && !resource.is(RscFlags::MANAGED) => OnFail::Stop,
            Some(wish) => wish,
            None if loses_remote_node => OnFail::ResetRemote,
            None if *self.task != Task::Stop => OnFail::Recover,
            None if self.status.options.fencing_enabled => OnFail::Fence,
            None => OnFail::Block,
        }
    }

    /// Returns the role that the resource gets after the failure and its `reaction`.
    pub(super) fn role_afterwards(&self, reaction: OnFail, meta: &BTreeMap<String, String>) -> Role {
        let configured = self.configured.and(meta.get("role_after_failure")).and_then(|role| Role::parse(role));
        match (reaction, configured.filter(|role| *role != Role::Unknown)) {
            (OnFail::Stop, _) => Role::Stopped,
            (OnFail::ResetRemote, _) if self.status[self.rsc].reconnect_interval.is_some() => Role::Stopped,
            (_, Some(role)) => role,
            _ if *self.task == Task::Promote => Role::Unpromoted,
            _ => Role::Started,
        }
    }
}
