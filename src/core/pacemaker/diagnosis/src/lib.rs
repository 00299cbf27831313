//! Judges a cluster for its administrator. Upstream has no counterpart.
//!
//! - [`Verdict`]: what is wrong now, or would keep a failover from working.
//! - [`Check`]: what would go wrong after a failure, and mistakes in the configuration.
//! - [`verify`] and [`Readiness`]: whether each node could take over.
//! - [`Preview`]: what a new configuration would do.
//! - [`preflight`]: what a migration to Systole would change.
//! - [`journal`]: what has happened, and why.
//! - [`why`]: why a resource has moved, or a node was fenced.
//!
//! The forecasts run the scheduler on copies of the CIB. They assume that untested agents succeed, and cannot know which attributes
//! agents will set, such as promotion scores. No result contains the value of a resource's parameter.
#![forbid(unsafe_code)]

mod advice;
mod check;
mod fields;
mod finding;
mod forecast;
pub mod journal;
pub mod preflight;
mod preview;
mod readiness;
mod sources;
mod ties;
mod trigger;
mod variables;
mod verdict;
pub mod verify;
pub mod why;

pub use advice::shell_word;
pub use check::{
    Accepted, Check, Corosync, DlmProtocol, Down, Fault, Outlook, Risks, Sbd, Surroundings, Trial, Votes,
    find_known_defects,
};
pub use fields::{null_if_empty, word};
pub use finding::{Finding, Severity};
pub use forecast::{Call, Instance, Services};
pub use preview::{
    Disruption, Edit, EditKind, Preview, admission_refusal, version_refusal, with_configuration, with_standby,
};
pub use readiness::{Certainty, Evidence, Readiness, Subject, report::NodeReport};
pub use sources::{Answer, Answers, Silence, Source, Survey, Unanswered, merge_reports};
pub use trigger::{Author, Trigger, TriggerKind};
pub use variables::Variables;
pub use verdict::{NetworkFault, Verdict};

use core_scheduler::{Plan, Settings, schedule};
use core_status::Status;
use core_xml::Document;
use std::{
    collections::{HashMap, HashSet},
    hash::Hash,
};

/// Number of names that a sentence lists.
const NAMES_MAX: usize = 5;

/// Plans a transition as the scheduler daemon does, and records the reasons. Returns its graph, too.
fn plan(status: Status) -> (Plan, Document) {
    let mut plan = schedule(status, Settings { explain: true, ..Settings::default() });
    let graph = plan.write_graph(0);
    (plan, graph)
}

/// Lists the first names, and counts the others.
fn abridge(names: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let mut names = names.into_iter().map(|name| name.as_ref().to_owned());
    let mut shown: Vec<String> = names.by_ref().take(NAMES_MAX).collect();
    let others = names.count();
    if others > 0 {
        shown.push(format!("{others} more"));
    }
    core_scheduler::enumerate(&shown)
}

/// Groups items by a key, in the order in which the keys first appear.
pub fn group_by<T, K: Hash + Eq>(items: impl IntoIterator<Item = T>, key: impl Fn(&T) -> K) -> Vec<Vec<T>> {
    let mut groups: Vec<Vec<T>> = Vec::new();
    let mut positions = HashMap::new();
    for item in items {
        let position = *positions.entry(key(&item)).or_insert(groups.len());
        match groups.get_mut(position) {
            Some(group) => group.push(item),
            None => groups.push(vec![item]),
        }
    }
    groups
}

/// Returns items in their order, without repetitions.
pub fn unique<T: Hash + Eq + Clone>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut seen = HashSet::new();
    items.into_iter().filter(|item| seen.insert(item.clone())).collect()
}
