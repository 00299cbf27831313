//! An operation as a fencer knows it: its own, another fencer's, or a request that waits for another operation.

use super::work::ActiveOperation;
use crate::{Now, TEXT_MAX};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::NodeName;
use core_messages::fencer::{FenceResult, Fencing, HistoryEntry, Options, State, code};
use core_xml::Document;
use std::time::Duration;

/// Difference between clocks up to which dates in the history stay as they are.
const CLOCK_JITTER: Duration = Duration::from_secs(1);

/// The client of this node that gets the result.
#[derive(Clone, Debug)]
pub(super) struct Caller {
    pub(super) client: String,
    pub(super) options: Options,
    /// The reply, without the result.
    pub(super) reply: Document,
}

/// The progress of an operation, and this fencer's role in it.
#[derive(Clone, Debug)]
pub(super) enum Stage {
    /// This fencer is the owner.
    Active(Box<ActiveOperation>),
    /// This fencer is the owner, and the message with the result is on its way to all fencers.
    Ending,
    /// The request gets the result of the operation with this id. Only that one's owner knows how long its devices may take.
    Duplicate { original: String },
    /// The target is to be turned on, no device was offered, and the target's own fencer is missing. The operation starts
    /// again when that one joins, or at this time.
    AwaitingTarget { until: Duration },
    /// The target, which is this node, forwarded the request. The history does not show it.
    Forwarded {
        /// Name of the node whose fencer is to be the owner.
        peer: NodeName,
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

/// When an operation ended. Clocks are stepped and differ between nodes, so only the monotonic time proves anything.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct EndTime {
    /// Time since 1970 by the clock of some node, for the history.
    date: Duration,
    /// Monotonic time at which this fencer learned of the end.
    learned: Duration,
    /// Whether this fencer learned of the end when it happened, and not from a peer's history.
    is_witnessed: bool,
}

impl EndTime {
    /// Returns the time of an end that happens now.
    pub(super) fn witnessed(now: Now) -> EndTime {
        EndTime { date: now.time_of_day(), learned: now.monotonic, is_witnessed: true }
    }

    /// Returns the time of an end to which a peer's history gives this date.
    pub(super) fn from_history(date: Duration, now: Now) -> EndTime {
        EndTime { date, learned: now.monotonic, is_witnessed: false }
    }

    /// Returns the time since the end; `None` if only a peer's history tells it.
    pub(super) fn age(self, now: Now) -> Option<Duration> {
        self.is_witnessed.then(|| now.monotonic.saturating_sub(self.learned))
    }

    /// Returns a key that sorts older ends first.
    pub(super) fn order(self) -> (bool, Duration) {
        (self.is_witnessed, if self.is_witnessed { self.learned } else { self.date })
    }

    /// Returns the date for the history. By today's clock, it is not after the moment when this fencer learned of the end:
    /// dlm skips fencing if the date is later than the node's failure.
    fn date(self, now: Now) -> Duration {
        let latest = now.time_of_day().saturating_sub(now.monotonic.saturating_sub(self.learned));
        if self.date > latest + CLOCK_JITTER { latest } else { self.date }
    }
}

/// A request to fence a node, from its start until it leaves the history.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    /// The operation as it is announced. For all fencers, a reboot by `off` and `on` is a `reboot`.
    pub(crate) fencing: Fencing,
    /// Place in the order in which this fencer learned of its operations.
    pub(crate) number: u64,
    pub(super) stage: Stage,
    /// Name of the node that ran the device.
    pub(crate) delegate: Option<String>,
    pub(crate) result: FenceResult,
    /// Time of the end; 0 before.
    pub(crate) ended: EndTime,
    pub(super) caller: Option<Caller>,
    /// Whether this fencer missed the operation's query, and only knows it from its result or from a peer's history.
    pub(super) missed_start: bool,
    /// Whether the target's fencer has joined the group since the start.
    pub(super) has_target_returned: bool,
    /// Monotonic time of the request, if this fencer has got it.
    pub(super) began: Option<Duration>,
    /// The time from the request to the result, if the owner has reported it.
    pub(super) duration: Option<Duration>,
    /// The time until which new requests share the result of another fencer's operation, once one does. That fencer may hang.
    pub(super) shared_until: Option<Duration>,
    /// Time by which stalls of Corosync have postponed its timeouts.
    pub(super) stalled: Duration,
    /// Whether the target has returned since the start of its fencing, or left since the start of its unfencing.
    pub(super) is_outdated: bool,
    /// Whether the operation has been in the stage [`Stage::AwaitingTarget`].
    pub(super) has_awaited_target: bool,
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
            ended: EndTime::default(),
            caller: None,
            missed_start: false,
            has_target_returned: false,
            began: None,
            duration: None,
            shared_until: None,
            stalled: Duration::ZERO,
            is_outdated: false,
            has_awaited_target: false,
        }
    }

    /// Returns the state that the history shows. Another fencer's operation counts as `Query` until it ends.
    pub(crate) fn state(&self) -> State {
        match &self.stage {
            Stage::Active(work) if !work.is_running() => State::Query,
            Stage::Active(_) | Stage::Ending => State::Running,
            Stage::Duplicate { .. } => State::Duplicate,
            Stage::AwaitingTarget { .. } | Stage::Forwarded { .. } | Stage::Remote => State::Query,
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
            Stage::Duplicate { original } => Some(original),
            Stage::Forwarded { successor, .. } => successor.as_deref(),
            _ => None,
        }
    }

    /// Returns whether this is an operation on a node. Names ignore case.
    pub(super) fn has_target(&self, node: &str) -> bool {
        self.fencing.target == node
    }

    /// Returns whether the fencer of a node is the owner. Names ignore case.
    pub(super) fn has_owner(&self, node: &str) -> bool {
        self.fencing.origin.as_ref().is_some_and(|origin| origin == node)
    }

    /// Returns whether a new request for the same action can get this operation's result. That is so until the result is
    /// reported, also while a reboot turns the target back on. The target's own operations are left out, since it may die
    /// before it reports a result.
    pub(super) fn can_be_shared(&self) -> bool {
        let is_open = match self.stage {
            Stage::Active(_) | Stage::AwaitingTarget { .. } | Stage::Remote => true,
            Stage::Ending => self.result.is_success() && !self.fencing.options.contains(Options::CONFIRMED),
            Stage::Duplicate { .. } | Stage::Forwarded { .. } | Stage::Ended => false,
        };
        is_open && !self.has_owner(&self.fencing.target)
    }

    /// Returns when the operation's next timer expires.
    pub(super) fn deadline(&self) -> Option<Duration> {
        match &self.stage {
            Stage::Active(work) => Some(work.deadline()),
            Stage::Forwarded { successor: None, until, .. } | Stage::AwaitingTarget { until } => Some(*until),
            _ => None,
        }
    }

    /// Returns `client@node` for the log.
    pub(crate) fn requester(&self) -> String {
        let names = [self.fencing.client_name.as_deref(), self.fencing.origin.as_deref()];
        names.map(|name| name.unwrap_or("unknown")).join("@")
    }

    /// Returns the operation in the form for history messages.
    pub(crate) fn entry(&self, now: Now) -> HistoryEntry {
        let date = self.ended.date(now);
        let Fencing { id, target, action, origin, client_name, .. } = &self.fencing;
        HistoryEntry {
            id: Some(id.clone()),
            target: target.clone(),
            action: action.to_string(),
            origin: origin.clone(),
            delegate: self.delegate.clone(),
            client_name: client_name.clone(),
            ended: (i64::try_from(date.as_secs()).unwrap_or(i64::MAX), date.subsec_nanos().into()),
            state: self.state(),
            result: self.result.clone(),
        }
    }
}
