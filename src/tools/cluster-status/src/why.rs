//! Collects the evidence for `why`. core/pacemaker/diagnosis answers. Errors are texts for users.

use crate::{
    cibs::{self, Upgrader, recorded_input},
    corosync, daemons,
    fence_log::logged_runs,
    journal::{self, StoredJournal},
    text::clock,
};
use core_diagnosis::{
    journal::{Entry, Fact, Journal, Millis},
    why::{Explanation, Inquiry, Live, Question, SavedInputs},
};
use core_types::paths;
use std::{
    cmp::Reverse,
    fs,
    path::{Path, PathBuf},
};

/// Returns the scheduler's inputs in a directory, the newest first.
pub(crate) fn saved_inputs(directory: &Path) -> Result<Vec<PathBuf>, String> {
    let entries = fs::read_dir(directory).map_err(|error| format!("{}: {error}", directory.display()))?;
    let inputs = entries.flatten().filter_map(|entry| {
        let name = entry.file_name().into_string().ok()?;
        let number: u64 = name.strip_prefix("pe-")?.strip_suffix(".bz2")?.rsplit_once('-')?.1.parse().ok()?;
        Some((entry.metadata().ok()?.modified().ok()?, number, entry.path()))
    });
    let mut inputs: Vec<_> = inputs.collect();
    inputs.sort_by_key(|(time, number, _)| Reverse((*time, *number)));
    Ok(inputs.into_iter().map(|(.., path)| path).collect())
}

/// The question why a resource has stopped or moved, or why a node was lost or fenced.
#[derive(Default)]
pub(crate) struct Why {
    /// The id of the resource, or the name of the node.
    name: String,
    /// The latest time of interest.
    until: Option<Millis>,
    /// The directory with the scheduler's inputs, unless it is this node's.
    inputs: Option<PathBuf>,
    journal: Journal,
    is_journal_current: bool,
    live: Option<Live>,
    /// The evidence that is missing, as sentences.
    remarks: Vec<String>,
}

impl Why {
    /// Creates a question. `until` is in seconds since 1970.
    pub(crate) fn new(name: &str, until: Option<i64>, inputs: Option<PathBuf>) -> Why {
        let until = until.map(|until| until.saturating_mul(1000).saturating_add(999));
        Why { name: name.to_owned(), until: until.filter(|until| *until < journal::now()), inputs, ..Why::default() }
    }

    /// Adds a copy of this node's journal.
    pub(crate) fn add_journal(&mut self, stored: &StoredJournal) {
        let until = self.until.unwrap_or_else(journal::now);
        self.journal = stored.journal.clone();
        self.is_journal_current = stored.covers(until);
        self.remarks = stored.remarks(until);
    }

    /// Adds what the daemons know, unless the journal is enough.
    pub(crate) async fn add_cluster(&mut self) -> Result<(), String> {
        if self.is_journal_current && Inquiry::is_settled(&self.journal, &self.name, self.until.unwrap_or(Millis::MAX))
        {
            return Ok(());
        }
        let (cib, corosync, fencing) = tokio::join!(cibs::query(), corosync::read(), daemons::read_fencings());
        self.remarks.extend(cib.as_ref().and(fencing.as_ref()).err().map(|missing| format!("{missing}.")));
        let Ok(cib) = cib else { return Ok(()) };

        let node = corosync::local_name(corosync.as_ref().ok());
        let fencing = fencing.unwrap_or_default();
        if !self.is_journal_current {
            for run in logged_runs(&fencing, &cib, &node) {
                self.journal.add(Entry { at: journal::now(), fact: Fact::Observation(run) });
            }
        }
        let faults = corosync.map_or_default(|state| state.facts.faults);
        self.live = Some(Live { input: Upgrader::open()?.live_input(cib), node, fencing, faults });
        Ok(())
    }

    /// Passes the answer to `show`.
    pub(crate) fn answer<T>(self, show: impl FnOnce(&Explanation<'_>) -> T) -> Result<T, String> {
        let Why { name, until, inputs, journal, is_journal_current, live, mut remarks } = self;
        let upgrader = Upgrader::open()?;
        let paths = saved_inputs(inputs.as_deref().unwrap_or(Path::new(paths::SCHEDULER_INPUTS)));
        let paths = match paths {
            Err(error) if inputs.is_some() => return Err(error),
            paths => paths.inspect_err(|error| remarks.push(format!("{error}."))).unwrap_or_default(),
        };

        let inputs = SavedInputs {
            count: paths.len(),
            read: &|index| Ok(recorded_input(upgrader.upgrade(cibs::read(&paths[index])?))),
            path: &|index| paths[index].to_string_lossy().into_owned(),
        };
        let inquiry =
            Inquiry::new(Question { name: &name, until, journal, is_journal_current, live, inputs, clock: &clock });
        let mut explanation = inquiry.explain().map_err(|error| format!("{error}. {}", remarks.join(" ")))?;
        explanation.remarks.extend(remarks);
        Ok(show(&explanation))
    }
}
