//! The latest fact about each resource on each node.

use super::fact::{Fact, Stage};

use crate::{
    cib::{append, descendants},
    history::{Histories, HistoryEntry, Origin},
    operation::Operation,
};
use core_agents::ocf;
use core_messages::controller::TransitionKey;
use core_status::{Doubt, Role, Task};
use core_values::NodeName;
use core_xml::Document;
use std::collections::BTreeMap;

/// The element of a join message with the evidence for one node. Upstream ignores it.
const LIST: &str = "evidence";
/// The number of facts about a node above which those about stopped resources are dropped. Only deleted resources add so many.
const FACTS_MAX: usize = 50_000;

/// Answers the question whether a resource may be active or promoted on a node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Evidence(BTreeMap<NodeName, BTreeMap<String, Fact>>);

/// Returns the latest of a history's entries that says something about its resource.
fn latest<'a, 'd>(entries: impl Iterator<Item = &'a HistoryEntry<'d>>) -> Option<(&'a HistoryEntry<'d>, Fact)> {
    let facts = entries.filter_map(|entry| Some((entry, Fact::of_entry(entry)?)));
    facts.max_by(|(one, _), (other, _)| one.compare(other))
}

/// Returns whether a history is at least as recent as a fact.
fn is_shown(fact: &Fact, history: &[HistoryEntry]) -> bool {
    let results = || history.iter().filter(|entry| !entry.is_pending());

    // A failure that no DC has ordered, as from `crm_resource --fail`, replaces the last result. The scheduler recovers from it.
    let last = results().max_by_key(|entry| entry.call);
    last.is_some_and(|entry| entry.code != ocf::OK && Fact::of_entry(entry).is_none())
        || latest(results()).is_some_and(|(_, result)| result.supersedes(fact))
}

impl Evidence {
    fn fact(&self, node: &NodeName, resource: &str) -> Option<&Fact> {
        self.0.get(node)?.get(resource)
    }

    fn facts(&self) -> impl Iterator<Item = (&NodeName, &String, &Fact)> {
        self.0.iter().flat_map(|(node, facts)| facts.iter().map(move |(resource, fact)| (node, resource, fact)))
    }

    /// Returns the highest role that a resource may have on a node.
    pub(crate) fn role(&self, node: &NodeName, resource: &str) -> Role {
        self.fact(node, resource).map_or(Role::Stopped, |fact| fact.role)
    }

    /// Returns the resources that may be active on a node.
    pub(crate) fn active_on(&self, node: &NodeName) -> impl Iterator<Item = &str> {
        let facts = self.0.get(node).into_iter().flatten();
        facts.filter(|(_, fact)| fact.is_active()).map(|(resource, _)| resource.as_str())
    }

    /// Returns the highest term of any other controller than the one with this id; 0 if there is none.
    pub(crate) fn highest_foreign_term(&self, controller: &str) -> u32 {
        let foreign = self.facts().map(|(.., fact)| &fact.key).filter(|key| !key.is_from(controller));
        foreign.filter_map(TransitionKey::term).max().unwrap_or(0)
    }

    /// Stores a fact unless a later one is known. `is_live` says that it has only just come about.
    fn record(&mut self, node: &NodeName, resource: &str, fact: Fact, is_live: bool) {
        let is_news = self.fact(node, resource).is_none_or(|old| {
            let is_later = if is_live { fact.follows(old) != Some(false) } else { fact.supersedes(old) };
            is_later && *old != fact
        });
        if !is_news {
            return;
        }

        let key = fact.key.clone();
        let facts = self.0.entry(node.clone()).or_default();
        if facts.len() >= FACTS_MAX {
            facts.retain(|_, fact| fact.is_active());
        }
        let old = facts.insert(resource.to_owned(), fact);

        // If this controller has missed the migration's end, it may have missed a later stop on the target as well.
        if let Some(Fact { stage: Stage::Leaving(target), key: migration, .. }) = old
            && (is_live || key == migration)
        {
            self.end_migration(&target, resource);
        }
    }

    /// Takes back a probe or a stop on the target of a migration that was still under way, because the resource may have arrived
    /// afterwards. Returns whether there was one.
    fn end_migration(&mut self, target: &NodeName, resource: &str) -> bool {
        let fact = self.0.get_mut(target).and_then(|facts| facts.get_mut(resource));
        let Some(fact) = fact.filter(|fact| !fact.is_active() && fact.stage != Stage::Fenced) else { return false };
        *fact = Fact::of_arrival(&fact.key);
        true
    }

    /// Records an operation that was sent to a node, and that the CIB may never show.
    pub(crate) fn record_order(&mut self, operation: &Operation) {
        let Some(key) = operation.key.as_deref().and_then(TransitionKey::parse) else { return };
        let Some(fact) = Fact::of_order(&operation.task, &key, operation.meta("migrate_target")) else { return };

        if let Stage::Leaving(target) = &fact.stage {
            self.record(target, &operation.resource, Fact::of_arrival(&key), true);
        }
        self.record(&operation.node.as_str().into(), &operation.resource, fact, true);
    }

    /// Records an operation that an executor has run for a crashed controller.
    pub(crate) fn record_activation(&mut self, node: &NodeName, resource: &str, task: &Task, key: &str) {
        if let Some(fact) = TransitionKey::parse(key).and_then(|key| Fact::of_order(task, &key, None)) {
            self.record(node, resource, fact, false);
        }
    }

    /// Records what the histories in a CIB say. They may have any age.
    pub(crate) fn record_histories(&mut self, histories: &Histories) {
        self.record_latest(histories, |_| false);
    }

    /// Records the entries that have just been written to the CIB.
    pub(crate) fn record_change(&mut self, histories: &Histories) {
        self.record_latest(histories, |entry| entry.origin == Origin::Executor);
    }

    fn record_latest(&mut self, histories: &Histories, is_live: fn(&HistoryEntry) -> bool) {
        for (node, entries) in histories.iter() {
            let Some((entry, fact)) = latest(entries.iter()) else { continue };
            self.record(node, entry.resource, fact, is_live(entry));
            if let Some(target) = entry.migration_target {
                self.record(&target.into(), entry.resource, Fact::of_arrival(&entry.key), is_live(entry));
            }
        }
    }

    /// Records that nothing runs on a fenced node. Returns whether that puts the target of one of its migrations in doubt.
    pub(crate) fn record_fencing(&mut self, node: &NodeName) -> bool {
        let mut migrations = Vec::new();
        for (resource, fact) in self.0.get_mut(node).into_iter().flatten() {
            fact.role = Role::Stopped;
            if let Stage::Leaving(target) = std::mem::replace(&mut fact.stage, Stage::Fenced) {
                migrations.push((target, resource.clone()));
            }
        }

        let mut has_new_doubt = false;
        for (target, resource) in migrations {
            has_new_doubt |= self.end_migration(&target, &resource);
        }
        has_new_doubt
    }

    /// Returns the evidence that is later than all results in its history.
    ///
    /// An operation that was sent to a node that `may_be_busy` is left out. Upstream's controller does not report what is under
    /// way, and a probe would time out behind it. The scheduler repeats the operation instead, as upstream's does.
    pub(crate) fn doubts(&self, histories: &Histories, may_be_busy: impl Fn(&NodeName) -> bool) -> Vec<Doubt> {
        let mut doubts = Vec::new();
        for (node, resource, fact) in self.facts().filter(|(.., fact)| fact.is_active()) {
            let is_repeated = matches!(fact.stage, Stage::Sent | Stage::Leaving(_)) && may_be_busy(node);
            if !is_shown(fact, histories.get(node, resource)) && !is_repeated {
                doubts.push(Doubt {
                    node: node.to_string(),
                    resource: resource.clone(),
                    role: fact.role,
                    awaits: None,
                });
            }
        }
        doubts
    }

    /// Returns the histories that show a resource as active although it has certainly stopped since, by node and resource.
    pub(crate) fn refuted<'a>(&self, histories: &'a Histories) -> Vec<(&'a NodeName, &'a str)> {
        let refute = |(node, entries): (&'a NodeName, &'a [HistoryEntry])| {
            let (entry, shown) = latest(entries.iter())?;
            let known = self.fact(node, entry.resource)?;
            (shown.is_active() && !known.is_active() && shown.follows(known) == Some(false))
                .then_some((node, entry.resource))
        };
        histories.iter().filter_map(refute).collect()
    }

    /// Appends the facts about active resources to the root of a message's data, and one from the latest term. A DC that missed
    /// that term would use its number again.
    pub(crate) fn append_to(&self, data: &mut Document) {
        let newest = self
            .facts()
            .max_by_key(|(.., fact)| (fact.key.term(), fact.is_active()))
            .map(|(node, resource, _)| (node, resource));

        for (node, facts) in &self.0 {
            let mut list = None;
            for (resource, fact) in
                facts.iter().filter(|(resource, fact)| fact.is_active() || newest == Some((node, resource)))
            {
                debug_assert!(
                    !fact.is_active() || fact.stage != Stage::Fenced,
                    "{resource} is active on the fenced node {node}"
                );
                let list = *list.get_or_insert_with(|| append(data, data.root(), LIST, &[("id", node)]));
                let element = append(data, list, "fact", &[("id", resource)]);
                fact.write(data, element);
            }
        }
    }

    /// Reads the evidence in a message.
    pub(crate) fn read(message: &Document) -> Evidence {
        let read_fact = |element| Some((message.id(element)?.to_owned(), Fact::read(message, element)?));
        let read_list = |list| Some((message.id(list)?.into(), message.elements(list).filter_map(read_fact).collect()));
        Evidence(descendants(message, message.root(), LIST).filter_map(read_list).collect())
    }

    /// Adds a peer's facts where they are certainly later than the known ones.
    pub(crate) fn merge(&mut self, other: Evidence) {
        for (node, facts) in other.0 {
            for (resource, fact) in facts {
                let is_later = |old: &Fact| old.key.transition < 0 || fact.follows(old) == Some(true);
                if self.fact(&node, &resource).is_none_or(is_later) {
                    self.record(&node, &resource, fact, false);
                }
            }
        }
    }
}
