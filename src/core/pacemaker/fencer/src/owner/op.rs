//! An operation as a fencer knows it: its own, another fencer's, or a request that waits for another operation.

use super::work::ActiveOperation;
use crate::TEXT_MAX;
use core_agents::{ExecStatus, Outcome};
use core_messages::fencer::{FenceResult, Fencing, HistoryEntry, Options, State, code};
use core_xml::Document;
use std::time::Duration;

/// The client of this node that gets the result.
#[derive(Debug)]
pub(super) struct Caller {
    pub(super) client: String,
    pub(super) options: Options,
    /// The reply, without the result.
    pub(super) reply: Document,
}

/// The progress of an operation, and this fencer's role in it.
#[derive(Debug)]
pub(super) enum Stage {
    /// This fencer is the owner.
    Active(Box<ActiveOperation>),
    /// This fencer is the owner, and the message with the result is on its way to all fencers.
    Ending,
    /// The request gets the result of the operation with this id.
    Duplicate(String),
    /// The target, which is this node, forwarded the request. The history does not show it.
    Forwarded {
        /// Name of the node whose fencer is to be the owner.
        peer: String,
        /// Id of the new owner's operation, once it is announced.
        successor: Option<String>,
        /// Time until which the operation must be announced.
        until: Duration,
    },
    /// Another fencer is the owner.
    Remote,
    /// The result is final.
    Ended,
}

/// A request to fence a node, from its start until it leaves the history.
#[derive(Debug)]
pub(crate) struct Operation {
    /// The operation as it is announced. For all fencers, a reboot by `off` and `on` is a `reboot`.
    pub(crate) fencing: Fencing,
    /// Place in the order in which this fencer learned of its operations.
    pub(crate) number: u64,
    pub(super) stage: Stage,
    /// Name of the node that ran the device.
    pub(crate) delegate: Option<String>,
    pub(crate) result: FenceResult,
    /// Time of the end since 1970; 0 before.
    pub(crate) ended: Duration,
    pub(super) caller: Option<Caller>,
    /// Whether this fencer missed the operation's query, and only knows it from its result or from a peer's history.
    pub(super) missed_start: bool,
}

/// Returns the result of an operation that its owner can no longer end. A result that a fencer reports later replaces it.
pub(crate) fn presumed_failure() -> FenceResult {
    FenceResult::refused(code::EXPIRED, "Initiated by earlier fencer process and presumed failed")
}

/// Returns whether a result was only presumed.
pub(crate) fn is_presumed(result: &FenceResult) -> bool {
    (result.outcome.code, result.outcome.status) == (code::EXPIRED, ExecStatus::Invalid)
}

/// Returns a result as the history keeps it: without output, and with a short reason.
pub(super) fn for_history(result: &FenceResult) -> FenceResult {
    let mut outcome = result.outcome.clone();
    if let Some(reason) = &mut outcome.reason {
        let end = (0..=TEXT_MAX.min(reason.len())).rev().find(|end| reason.is_char_boundary(*end));
        reason.truncate(end.unwrap_or(0));
    }
    outcome.into()
}

impl Operation {
    /// Creates an operation of another fencer.
    pub(crate) fn remote(fencing: Fencing, number: u64) -> Operation {
        let result = Outcome::new(code::NONE, ExecStatus::Unknown).into();
        Operation {
            fencing,
            number,
            stage: Stage::Remote,
            delegate: None,
            result,
            ended: Duration::ZERO,
            caller: None,
            missed_start: false,
        }
    }

    /// Returns the state that the history shows. Another fencer's operation counts as `Query` until it ends.
    pub(crate) fn state(&self) -> State {
        match &self.stage {
            Stage::Active(work) if !work.is_running() => State::Query,
            Stage::Active(_) | Stage::Ending => State::Running,
            Stage::Duplicate(_) => State::Duplicate,
            Stage::Forwarded { .. } | Stage::Remote => State::Query,
            Stage::Ended if self.result.is_success() => State::Done,
            Stage::Ended => State::Failed,
        }
    }

    pub(crate) fn has_ended(&self) -> bool {
        matches!(self.stage, Stage::Ended)
    }

    /// Returns the id of the operation whose result this request waits for; `None` if it waits for none, or that one is
    /// not announced yet.
    pub(crate) fn awaited_id(&self) -> Option<&str> {
        match &self.stage {
            Stage::Duplicate(id) => Some(id),
            Stage::Forwarded { successor, .. } => successor.as_deref(),
            _ => None,
        }
    }

    /// Returns `client@node` for the log.
    pub(crate) fn requester(&self) -> String {
        let name = |name: &Option<String>| name.clone().unwrap_or_else(|| "unknown".to_owned());
        format!("{}@{}", name(&self.fencing.client_name), name(&self.fencing.origin))
    }

    /// Returns the operation in the form for history messages.
    pub(crate) fn entry(&self) -> HistoryEntry {
        let Fencing { id, target, action, origin, client_name, .. } = &self.fencing;
        HistoryEntry {
            id: Some(id.clone()),
            target: target.clone(),
            action: action.clone(),
            origin: origin.clone(),
            delegate: self.delegate.clone(),
            client_name: client_name.clone(),
            ended: (i64::try_from(self.ended.as_secs()).unwrap_or(i64::MAX), self.ended.subsec_nanos().into()),
            state: self.state(),
            result: self.result.clone(),
        }
    }
}
