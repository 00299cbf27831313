//! Describes fencing for people, in the log and in the tools' output.

use super::{Details, HistoryEntry, State};
use core_agents::ExecStatus;
use core_cib_model::values::FenceAction;
use std::cmp::Reverse;

/// How an entry of the history is described.
#[derive(Clone, Copy, Debug)]
pub struct Wording<'a> {
    /// Whether it has names with values, and is no sentence.
    pub is_technical: bool,
    /// Whether its list has all entries, and not only the last one of each kind.
    pub is_full: bool,
    /// The time of its end.
    pub time: &'a str,
    /// The node that succeeded later.
    pub later: Option<&'a str>,
}

/// Returns a text with words around it, or nothing.
fn framed(before: &str, text: Option<&str>, after: &str) -> String {
    text.map_or_else(String::new, |text| [before, text, after].concat())
}

/// Sorts a history, the newest first. `end` returns the time of an entry that has ended; the others count as newer.
pub fn sort_history<T>(entries: &mut [T], end: impl Fn(&T) -> Option<(i64, i64)>) {
    entries.sort_by_key(|entry| end(entry).map(Reverse));
    let pending = entries.partition_point(|entry| end(entry).is_none());
    entries[..pending].reverse();
}

impl HistoryEntry {
    /// Returns the time at which the fencing has ended, if it has.
    #[must_use]
    pub fn end(&self) -> Option<(i64, i64)> {
        self.state.has_ended().then_some(self.ended)
    }

    /// Returns whether both entries have the same target and action.
    #[must_use]
    pub fn has_same_aim(&self, other: &HistoryEntry) -> bool {
        self.target == other.target && self.action == other.action
    }

    /// Returns the place of an entry that succeeded later with the same aim. Prefers one of the same delegate.
    #[must_use]
    pub fn later_success(&self, history: &[HistoryEntry]) -> Option<usize> {
        let delegate = |entry: &HistoryEntry| entry.delegate.as_deref().map(str::to_ascii_lowercase);
        let successes = history
            .iter()
            .enumerate()
            .filter(|(_, other)| other.state == State::Done && other.has_same_aim(self) && other.ended > self.ended);
        let best = successes.min_by_key(|(_, other)| self.delegate.is_some() && delegate(self) != delegate(other));
        best.map(|(place, _)| place)
    }

    /// Describes the entry in one line.
    #[must_use]
    pub fn describe(&self, wording: Wording<'_>) -> String {
        let action = match FenceAction::of(&self.action) {
            _ if self.action.is_empty() => "fencing",
            FenceAction::On => "unfencing",
            FenceAction::Off => "turning off",
            _ => &self.action,
        };
        let (state, reason, later) = match self.state {
            State::Failed => ("failed", self.result.outcome.reason.as_deref(), wording.later),
            State::Done => ("successful", None, None),
            _ => ("pending", None, None),
        };
        let [client, origin] = [self.client_name.as_deref(), self.origin.as_deref()].map(Option::unwrap_or_default);
        let (delegate, time) = (self.end().and(self.delegate.as_deref()), self.end().map(|_| wording.time));
        let reason = framed(" (", reason, ")");
        let course = if wording.is_technical {
            let label = if wording.is_full { ", completed='" } else { &format!(", last-{state}='") };
            let (delegate, time) = (framed("delegate=", delegate, ", "), framed(label, time, "'"));
            format!("{state}{reason}: {delegate}client={client}, origin={origin}{time}")
        } else {
            let (delegate, time) = (framed("by ", delegate, " "), framed(" at ", time, ""));
            let last = if wording.is_full { "" } else { " last" };
            format!("{delegate}for {client}@{origin}{last} {state}{reason}{time}")
        };
        format!("{action} of {} {course}{}", self.target, framed(" (a later attempt from ", later, " succeeded)"))
    }

    /// Returns the attributes of the element `fence_event`. `time` is that of the end.
    #[must_use]
    pub fn attributes(&self, time: &str) -> [(&'static str, Option<String>); 8] {
        let (status, detail) = match self.state {
            State::Failed => ("failed", ("exit-reason", self.result.outcome.reason.clone())),
            State::Done => ("success", ("exit-reason", None)),
            state => ("pending", ("extended-status", Some((state as i32).to_string()))),
        };
        [
            ("action", Some(self.action.clone())),
            ("target", Some(self.target.to_string())),
            ("client", self.client_name.clone()),
            ("origin", self.origin.as_deref().map(str::to_owned)),
            ("status", Some(status.to_owned())),
            detail,
            ("delegate", self.delegate.clone()),
            ("completed", self.end().map(|_| time.to_owned())),
        ]
    }
}

impl Details {
    /// Returns the word for the result of a fencing. An agent that has run and failed is an error, and not "complete".
    #[must_use]
    pub fn result_name(&self) -> &'static str {
        let outcome = &self.result.outcome;
        match (outcome.status, outcome.code) {
            (ExecStatus::Done, 0) => "OK",
            (ExecStatus::Done, _) => ExecStatus::Error.name(),
            (status, _) => status.name(),
        }
    }

    /// Describes the end of a fencing.
    #[must_use]
    pub fn describe(&self) -> String {
        let (outcome, result) = (&self.result.outcome, self.result_name());
        format!(
            "Operation {} of {} by {} for {}@{}: {result}{} (ref={})",
            self.action.as_deref().unwrap_or("(unknown)"),
            self.target.as_deref().unwrap_or("no node"),
            self.delegate.as_deref().unwrap_or("the cluster"),
            self.client_name.as_deref().unwrap_or("a client"),
            self.origin.as_deref().unwrap_or("a node"),
            framed(" (", outcome.reason.as_deref(), ")"),
            self.fencing.as_deref().unwrap_or("(none)"),
        )
    }
}
