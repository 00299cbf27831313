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
mod events;
mod fact;
mod fencing;
mod incident;
mod instances;
mod interruption;
mod observation;
mod operation;
mod reading;
mod reasons;
mod recorder;
mod requests;
mod sentry;
mod vigil;

pub use absence::{Absence, Attempt, Reason};
pub use account::{Account, Present, format_duration, format_upper_bound};
pub use events::{Event, Finder};
pub use fact::{Cause, Entry, Fact, Fall, Level, Link, Millis, Origin, Place, Presence};
pub use fencing::{Execution, describe_fence_failure, read_agent_runs, scheduler_reason};
pub use incident::{Incident, Lane, Phase, Span};
pub use interruption::{Interruption, Return, downtime, downtime_of_kind};
pub use observation::{Observation, Sign};
pub use operation::Operation;
pub use recorder::{Moment, Recorder};
pub use sentry::{Sample, Sentry};

pub(crate) use fact::shorten;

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
}

fn line(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap_or_default() + "\n"
}

impl Entry {
    /// Returns the entry as a line of a file.
    #[must_use]
    pub fn line(&self) -> String {
        match self.fact {
            // Release 0.1.0+1130 does not know this fact. With a format, it skips the line as a header and reports no damage.
            Fact::Observation(_) => line(&serde_json::json!({ "at": self.at, "fact": self.fact, "format": FORMAT })),
            _ => line(self),
        }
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
        let (mut damaged, mut is_behind_damage) = (0, false);
        let file = file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file);
        for line in file.split(|byte| *byte == b'\n').filter(|line| !line.trim_ascii().is_empty()) {
            match serde_json::from_slice::<Entry>(line) {
                Ok(entry) => {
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

    /// Adds an entry. Its time is not before that of the last one, even if the clock was set back.
    pub fn add(&mut self, entry: Entry) {
        if self.entries.len() >= ENTRIES_MAX {
            self.entries.drain(..ENTRIES_MAX / 10);
        }
        let at = entry.at.clamp(self.entries.last().map_or(0, |last| last.at), Millis::MAX / 2);
        self.entries.push(Entry { at, ..entry });
    }

    /// Returns the entries, the oldest first.
    #[must_use]
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }
}
