//! Shows the fencer's history.

use super::{Monitor, Sections};
use core_cib_model::values::Notation;
use core_messages::{
    exit,
    fencer::{HistoryEntry, State, Wording, sort_history},
};
use core_status::{Details, Markup, Outline, TimeFormat};
use core_types::{Change, Release};

/// The fencer's history, the newest first.
#[derive(Clone, Debug)]
pub struct FenceHistory {
    entries: Vec<HistoryEntry>,
    format: TimeFormat,
    release: Release,
}

impl FenceHistory {
    /// Sorts the fencer's entries.
    #[must_use]
    pub fn new(mut entries: Vec<HistoryEntry>, format: TimeFormat, release: Release) -> FenceHistory {
        sort_history(&mut entries, HistoryEntry::end);
        FenceHistory { entries, format, release }
    }

    /// Returns the entries.
    #[must_use]
    pub fn entries(&self) -> &[HistoryEntry] {
        &self.entries
    }

    /// Keeps only the last success for each aim, and the last failure of each delegate.
    pub fn drop_repetitions(&mut self) {
        for entry in std::mem::take(&mut self.entries) {
            let repeats = |newer: &HistoryEntry| {
                newer.has_same_aim(&entry)
                    && newer.state == entry.state
                    && (entry.state == State::Done || newer.delegate == entry.delegate)
            };
            if !entry.state.has_ended() || !self.entries.iter().any(repeats) {
                self.entries.push(entry);
            }
        }
    }

    fn time(&self, entry: &HistoryEntry) -> String {
        let (seconds, nanoseconds) = entry.ended;
        let is_precise = self.release.has(Change::FencingHasMicroseconds);
        (self.format.local)(seconds).text(if is_precise {
            Notation::Precise(nanoseconds / 1000)
        } else {
            Notation::Calendar
        })
    }

    /// Describes an entry; see [`Wording`].
    #[must_use]
    pub fn describe(&self, entry: &HistoryEntry, is_technical: bool, is_full: bool) -> String {
        let later = entry
            .later_success(&self.entries)
            .map(|place| self.entries[place].delegate.as_deref().unwrap_or("some node"));
        entry.describe(Wording { is_technical, is_full, time: &self.time(entry), later })
    }

    /// Adds an entry to a document.
    pub fn write(&self, entry: &HistoryEntry, markup: &mut Markup) {
        let attributes = entry.attributes(&self.time(entry)).into_iter();
        attributes.fold(markup.begin("fence_event"), |markup, (name, value)| markup.optional(name, value)).end();
    }
}

impl Monitor<'_> {
    fn print_fencing(&self, title: &str, is_listed: fn(State) -> bool, outline: &mut Outline) {
        let Some(Ok(history)) = &self.surroundings.fencing else { return };
        let (view, is_full) = (self.view(), self.choice.sections.contains(Sections::FENCING));
        outline.section(title);
        for entry in history.entries.iter().filter(|entry| is_listed(entry.state) && view.wants_node(&entry.target)) {
            outline.item(history.describe(entry, view.has(Details::TECHNICAL), is_full));
        }
        outline.end_or_remove();
    }

    pub(super) fn print_failed_fencing(&self, outline: &mut Outline) {
        const TITLE: &str = "Failed Fencing Actions";
        if let Some(Err(code)) = self.surroundings.fencing {
            outline.section(TITLE);
            outline.item(format_args!("Failed to get fencing history: {}", exit::describe(code)));
            outline.end();
        } else if self.has(Sections::FENCING_FAILED) {
            self.print_fencing(TITLE, |state| state == State::Failed, outline);
        }
    }

    pub(super) fn print_other_fencing(&self, outline: &mut Outline) {
        if self.has(Sections::FENCING_SUCCEEDED) {
            self.print_fencing("Fencing History", |state| state != State::Failed, outline);
        } else if self.has(Sections::FENCING_PENDING) {
            self.print_fencing("Pending Fencing Actions", |state| !state.has_ended(), outline);
        }
    }

    pub(super) fn write_fencing(&self, markup: &mut Markup) {
        match self.surroundings.fencing.as_ref().filter(|_| self.choice.sections.contains(Sections::FENCING)) {
            Some(Ok(history)) => {
                let wanted = history.entries.iter().filter(|entry| self.view().wants_node(&entry.target));
                markup.list("fence_history", wanted, |markup, entry| history.write(entry, markup));
            }
            Some(Err(code)) => markup.begin("fence_history").attribute("status", code).end(),
            None => {}
        }
    }
}
