//! The journal of a node: what has happened in the cluster, and why.
//!
//! A [`Recorder`] follows the CIB and the fencer, and writes down [`Fact`]s. Only results say what has happened. The scheduler is
//! asked for reasons alone, and gets the CIB as it was before the change in question. All nodes see the same changes in the same
//! order, so that their journals differ only in their times, and in their gaps.
//!
//! A [`Journal`] holds the facts, and derives [`Interruption`]s and [`Incident`]s from them. It is stored as lines of JSON, of which
//! the first one has the version of the format.

mod absence;
mod account;
mod clock;
mod corosync;
mod detection;
mod events;
mod fact;
mod fencing;
mod incident;
mod instances;
mod interruption;
mod masking;
mod observation;
mod operation;
mod reading;
mod reasons;
mod recorder;

pub use absence::{Absence, Attempt, Reason};
pub use account::{Account, Present, format_duration, format_upper_bound};
pub use corosync::{CorosyncMonitor, Sample};
pub use events::{Event, Finder};
pub use fact::{Cause, Entry, Fact, Level, Link, Millis, Origin, Place, Presence, RoleLoss};
pub use fencing::{Execution, describe_fence_failure, read_agent_runs, scheduler_reason};
pub use incident::{Incident, Lane, Phase, Span};
pub use interruption::{Interruption, Return, downtime, downtime_of_kind};
pub use observation::{Observation, Sign};
pub use operation::Operation;
pub use recorder::{Moment, Recorder};

pub(crate) use fact::shorten;

use core_secrets::Quoter;
use serde::{Deserialize, Serialize};

/// The version of the stored format.
const FORMAT: u32 = 1;
/// Maximum number of entries. Beyond it, the oldest tenth is dropped.
const ENTRIES_MAX: usize = 60_000;

/// The first line of a file.
#[derive(Serialize, Deserialize)]
struct Header {
    format: u32,
}

/// Any other line of a file.
#[derive(Serialize, Deserialize)]
struct Line<F> {
    at: Millis,
    fact: F,
    /// Set for an observation. Release 0.1.0+1130 does not know that fact, but skips the line as a header and reports no damage.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    format: Option<u32>,
    /// Whether the fact has the words of an agent, and they were masked. Release 0.4.0 did not do that.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_masked: bool,
}

/// What is wrong with a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Damage {
    /// It has this later version of the format. Nothing was read.
    NewerFormat(u32),
    /// So many lines could not be read. The others were.
    Lines(usize),
}

/// The facts that a node knows, the oldest first.
#[derive(Clone, Debug, Default)]
pub struct Journal {
    entries: Vec<Entry>,
    correction: Option<clock::Correction>,
}

fn line(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap_or_default() + "\n"
}

impl Entry {
    /// Returns the entry as a line of a file.
    #[must_use]
    pub fn line(&self) -> String {
        let format = matches!(self.fact, Fact::Observation(_)).then_some(FORMAT);
        line(&Line { at: self.at, fact: &self.fact, format, is_masked: self.fact.has_quotation() })
    }
}

impl Journal {
    /// Returns the first line of a new file.
    #[must_use]
    pub fn header() -> String {
        line(&Header { format: FORMAT })
    }

    /// Adds the entries of a file. What was lost with a damaged line becomes a gap. Returns the damage, if there is any.
    pub fn read(&mut self, file: &[u8]) -> Option<Damage> {
        self.read_lines(file, None)
    }

    /// Does the same as [`Journal::read`] for a file in which an earlier release may have left secrets.
    pub fn read_masked(&mut self, file: &[u8], quoter: &Quoter<'_>) -> Option<Damage> {
        self.read_lines(file, Some(quoter))
    }

    fn read_lines(&mut self, file: &[u8], quoter: Option<&Quoter<'_>>) -> Option<Damage> {
        let (mut damaged, mut is_behind_damage) = (0, false);
        let file = file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file);
        for line in file.split(|byte| *byte == b'\n').filter(|line| !line.trim_ascii().is_empty()) {
            match serde_json::from_slice::<Line<Fact>>(line) {
                Ok(Line { at, fact, is_masked, .. }) => {
                    let mut entry = Entry { at, fact };
                    if !is_masked && let Some(quoter) = quoter {
                        entry.fact.mask(quoter);
                    }
                    if std::mem::take(&mut is_behind_damage) && !matches!(entry.fact, Fact::Gap(_)) {
                        self.add(Entry { at: entry.at, fact: Fact::Gap(self.entries.last().map(|last| last.at)) });
                    }
                    self.add(entry);
                }
                Err(_) => match serde_json::from_slice(line) {
                    Ok(Header { format }) if format > FORMAT => return Some(Damage::NewerFormat(format)),
                    Ok(_) => {}
                    Err(_) => {
                        damaged += 1;
                        is_behind_damage = true;
                    }
                },
            }
        }
        (damaged > 0).then_some(Damage::Lines(damaged))
    }

    /// Adds an entry. If its time is before that of the last one, the clock was set back.
    pub fn add(&mut self, mut entry: Entry) {
        if self.entries.len() >= ENTRIES_MAX {
            self.entries.drain(..ENTRIES_MAX / 10);
            self.correction = None;
        }
        entry.at = entry.at.clamp(0, Millis::MAX / 2);
        if matches!(&entry.fact, Fact::Fencing { execution: Some(Execution { is_late: true, .. }), .. }) {
            self.insert_fencing(entry);
            return;
        }

        clock::follow(&mut self.entries, &mut self.correction, &mut entry);
        self.entries.push(entry);
    }

    /// Returns the end of the gap in which a time lies. The time before the journal's begin is none.
    #[must_use]
    pub fn gap_around(&self, at: Millis) -> Option<Millis> {
        let later = incident::within(&self.entries, &(at..Millis::MAX), |entry| entry.at);
        let gap = later.iter().find(|entry| matches!(entry.fact, Fact::Gap(_)))?;
        matches!(gap.fact, Fact::Gap(Some(since)) if since <= at).then_some(gap.at)
    }

    /// Inserts a fencing that the node has missed. A successful one explains the instances that vanished in the same gap.
    fn insert_fencing(&mut self, entry: Entry) {
        let place = self.entries.partition_point(|own| own.at <= entry.at);
        let end = self.gap_around(entry.at);
        for own in self.entries[place..].iter_mut().filter(|own| Some(own.at) == end) {
            if let (Fact::RoleLoss(loss), Fact::Fencing { node, failure: None, .. }) = (&mut own.fact, &entry.fact)
                && loss.cause.origin == Origin::Unseen
                && loss.place.node == *node
            {
                loss.cause = Cause::direct(Origin::Loss, &loss.place, format!("{node} was lost"));
            }
        }
        self.entries.insert(place, entry);
        self.correction = None;
    }

    /// Returns the entries, the oldest first.
    #[must_use]
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }
}
