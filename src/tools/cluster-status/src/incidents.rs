//! Answers `incidents`, for the terminal and for the page. Errors are texts for users.

use crate::{
    journal::{self, StoredJournal},
    text::{clock, count, seconds, time},
};
use core_diagnosis::journal::{Fact, Incident, Millis, format_duration, format_upper_bound};
use std::{cmp::Reverse, collections::BTreeMap};

/// Maximum number of resources whose downtime a line names.
const NAMED_MAX: usize = 3;

/// The incidents of a journal.
pub(crate) struct Listing<'a> {
    /// The oldest first.
    pub(crate) incidents: Vec<Incident<'a>>,
    /// The times in which the node saw nothing. The time before the journal has no begin.
    pub(crate) gaps: Vec<(Option<Millis>, Millis)>,
    /// What else limits the journal, as sentences.
    pub(crate) remarks: Vec<String>,
    /// The time up to which open outages count.
    pub(crate) now: Millis,
}

/// A line of the list.
pub(crate) enum Row<'a> {
    Incident(&'a Incident<'a>),
    /// A gap, as a sentence.
    Gap(String),
}

impl<'a> Listing<'a> {
    pub(crate) fn of(stored: &'a StoredJournal) -> Listing<'a> {
        let now = journal::now();
        let remarks = stored.remarks(now);
        let now = if stored.covers(now) { now } else { stored.last_seen.unwrap_or(now) };
        let events = stored.journal.entries().iter().filter(|entry| !matches!(entry.fact, Fact::Observation(_)));
        let gaps = events.enumerate().filter_map(|(index, entry)| match entry.fact {
            _ if index == 0 => Some((None, entry.at)),
            Fact::Gap(since) => Some((since, entry.at)),
            _ => None,
        });
        Listing { incidents: stored.journal.incidents(now), gaps: gaps.collect(), remarks, now }
    }

    /// Returns the incident with an id.
    pub(crate) fn find(&self, id: i64) -> Result<&Incident<'a>, String> {
        let found = self.incidents.iter().find(|incident| incident.id == id);
        found.ok_or_else(|| format!("The journal of this node has no incident {id}. Incident ids differ between nodes"))
    }

    /// Returns the incidents and the gaps with their times, the oldest first.
    pub(crate) fn rows(&self) -> Vec<(String, Row<'_>)> {
        let gaps = self.gaps.iter().map(|(since, end)| match since {
            Some(since) => (*since, Row::Gap(format!("this node saw nothing until {}", clock(*end)))),
            None => (*end, Row::Gap("the journal begins".to_owned())),
        });
        let mut rows: Vec<_> =
            gaps.chain(self.incidents.iter().map(|own| (own.time.start, Row::Incident(own)))).collect();
        rows.sort_by_key(|(at, _)| *at);
        rows.into_iter().map(|(at, row)| (time(at / 1000), row)).collect()
    }

    /// Returns the longest downtimes of an incident, such as `web up to 8.4 s (at least 0.7 s), db 3.1 s`.
    pub(crate) fn describe_downtime(&self, incident: &Incident<'_>) -> String {
        // The users' outage began with the fault, not when the cluster noticed it.
        let mut unnoticed = BTreeMap::new();
        for own in incident.interruptions.iter().filter(|own| own.loss.is_outage()) {
            let sum = unnoticed.entry(own.loss.place.resource.as_str()).or_insert(Some(0));
            *sum = sum.zip(own.unnoticed()).map(|(sum, more): (Millis, _)| sum.saturating_add(more));
        }
        let longest = |resource, least: Millis| Some(least.saturating_add((*unnoticed.get(resource)?)?));

        let mut all: Vec<(&str, Millis)> = incident.downtime(self.now).into_iter().collect();
        all.sort_by_key(|(resource, least)| Reverse(longest(*resource, *least).unwrap_or(Millis::MAX)));
        let named = all.iter().take(NAMED_MAX).map(|(resource, least)| {
            let certain = format_duration(*least);
            match longest(*resource, *least) {
                None => format!("{resource} unknown (at least {certain})"),
                Some(most) if most - least < 100 => format!("{resource} {certain}"),
                Some(most) => format!("{resource} up to {} (at least {certain})", format_upper_bound(most)),
            }
        });
        let others = (all.len() > NAMED_MAX).then(|| count(all.len() - NAMED_MAX, "other resource"));
        let open = incident.is_open().then(|| "not ended".to_owned());
        let parts: Vec<String> = named.chain(others).chain(open).collect();
        if parts.is_empty() { "none".to_owned() } else { parts.join(", ") }
    }

    /// Returns the list as lines.
    pub(crate) fn lines(&self) -> Vec<String> {
        let rows = self.rows().into_iter().map(|(time, row)| match row {
            Row::Incident(own) => {
                format!("{time}  {}  {}. Downtime: {}.", own.id, own.cause, self.describe_downtime(own))
            }
            Row::Gap(text) => format!("{time}  ({text})"),
        });
        let none = (self.incidents.is_empty() && !self.gaps.is_empty()).then(|| "There was no incident.".to_owned());
        rows.chain(none).chain(self.remarks.clone()).collect()
    }

    /// Returns an incident and its facts as lines.
    pub(crate) fn lines_of(&self, incident: &Incident<'_>) -> Vec<String> {
        let begin = time(incident.time.start / 1000);
        let heading = format!("{begin}  {}. Downtime: {}.", incident.cause, self.describe_downtime(incident));
        let facts = incident.entries.iter().map(|entry| format!("{:>12}  {}", offset(incident, entry.at), entry.fact));
        [heading].into_iter().chain(facts).collect()
    }
}

/// Returns the time since the begin of an incident, such as `+1.5 s`.
pub(crate) fn offset(incident: &Incident<'_>, at: Millis) -> String {
    format!("{:+.1} s", seconds(at - incident.time.start))
}
