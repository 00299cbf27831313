//! The latest fact about each resource on each node.

use super::fact::{Fact, Stage};
use crate::{
    cib::{append, descendants},
    history::{Histories, HistoryEntry, Origin},
    operation::Operation,
};
use core_agents::ocf;
use core_cib_model::{status::names, values::NodeName};
use core_messages::{controller::TransitionKey, executor::Activation};
use core_status::{Doubt, Role, Task, without_instance};
use core_xml::Document;
use std::collections::BTreeMap;

/// The element of a join message with the evidence for one node. Upstream ignores it.
const LIST: &str = "evidence";
/// The number of facts about a node above which those about stopped resources are dropped. Only deleted resources add so many.
const FACTS_MAX: usize = 50_000;

/// Answers the question whether a resource may be active or promoted on a node.
///
/// Each has one latest fact, or one for each of several DCs with the same term. The one with the highest role is last, and counts.
#[derive(Clone, Debug, Default)]
pub(crate) struct Evidence(BTreeMap<NodeName, BTreeMap<String, Vec<Fact>>>);

/// How a fact has become known. That decides if the keys do not tell whether it is the latest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Source {
    /// It has only just come about.
    Live,
    /// The CIB or the executor has it now.
    History,
    /// Another controller remembers it.
    Peer,
}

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
        || latest(results()).is_some_and(|(_, result)| result.supersedes(fact) || fact.is_result_of(&result.key))
}

/// Returns the fact that counts for each resource of a node.
fn latest_of(facts: &BTreeMap<String, Vec<Fact>>) -> impl Iterator<Item = (&String, &Fact)> {
    facts.iter().filter_map(|(resource, rivals)| Some((resource, rivals.last()?)))
}

impl Evidence {
    fn fact(&self, node: &NodeName, resource: &str) -> Option<&Fact> {
        self.0.get(node)?.get(resource)?.last()
    }

    fn facts(&self) -> impl Iterator<Item = (&NodeName, &String, &Fact)> {
        self.0.iter().flat_map(|(node, facts)| latest_of(facts).map(move |(resource, fact)| (node, resource, fact)))
    }

    /// Returns whether a fact says that a resource may be active. That about an instance of a unique clone ends with a later
    /// one without the instance's number: the clone has become anonymous, and no operation will have the old name again.
    fn is_open(&self, node: &NodeName, resource: &str, fact: &Fact) -> bool {
        let name = without_instance(resource);
        let is_renamed = name != resource && self.fact(node, name).is_some_and(|new| new.supersedes(fact));
        fact.is_active() && !is_renamed
    }

    /// Returns the highest role that a resource may have on a node.
    pub(crate) fn role(&self, node: &NodeName, resource: &str) -> Role {
        self.fact(node, resource).map_or(Role::Stopped, |fact| fact.role)
    }

    /// Returns the resources that may be active on a node.
    pub(crate) fn active_on(&self, node: &NodeName) -> impl Iterator<Item = &str> {
        let facts = self.0.get(node).into_iter().flat_map(latest_of);
        facts.filter(|(resource, fact)| self.is_open(node, resource, fact)).map(|(resource, _)| resource.as_str())
    }

    /// Returns whether a later result on another node has shown a resource in the role that it may have on this one.
    pub(crate) fn has_successor(&self, node: &NodeName, resource: &str) -> bool {
        let is_result = |fact: &&Fact| fact.is_active() && matches!(fact.stage, Stage::Ended(_));
        let Some(own) = self.fact(node, resource).filter(is_result) else { return false };

        let others = self.0.keys().filter(|other| *other != node).filter_map(|other| self.fact(other, resource));
        others.filter(is_result).any(|fact| fact.role >= own.role && fact.follows(own) == Some(true))
    }

    /// Returns the highest term of any other controller than the one with this id; 0 if there is none.
    pub(crate) fn highest_foreign_term(&self, controller: &str) -> u32 {
        let foreign = self.facts().map(|(.., fact)| &fact.key).filter(|key| !key.is_from(controller));
        foreign.filter_map(TransitionKey::term).max().unwrap_or(0)
    }

    /// Stores a fact unless a later one is known.
    fn record(&mut self, node: &NodeName, resource: &str, fact: Fact, source: Source) {
        let is_alike = |old: &Fact| fact.is_inferred() == old.is_inferred();
        let stays = |old: &Fact| source != Source::Live && is_alike(old) && fact.is_rival_of(old);
        let is_later = |old: &Fact| match source {
            _ if !is_alike(old) => old.is_inferred(),
            Source::Live => fact.follows(old) != Some(false),
            Source::History => fact.supersedes(old),
            Source::Peer if old.key.transition < 0 => fact.supersedes(old),
            Source::Peer => fact.follows(old) == Some(true),
        };
        let mut known = self.0.get(node).and_then(|facts| facts.get(resource)).into_iter().flatten();
        if !known.all(|old| *old != fact && (stays(old) || is_later(old))) {
            return;
        }

        let facts = self.0.entry(node.clone()).or_default();
        if facts.len() >= FACTS_MAX {
            facts.retain(|_, rivals| rivals.iter().any(Fact::is_active));
        }
        let rivals = facts.entry(resource.to_owned()).or_insert_with(|| Vec::with_capacity(1));
        let replaced: Vec<Fact> = rivals.extract_if(.., |old| !stays(old)).collect();
        let key = fact.key.clone();
        rivals.push(fact);
        rivals.sort_by(|one, other| (one.role, &one.key.controller).cmp(&(other.role, &other.key.controller)));

        // If this controller has missed the migration's end, it may have missed a later stop on the target as well.
        for old in replaced {
            if let Stage::Leaving(target) = old.stage
                && (source == Source::Live || key == old.key)
            {
                self.end_migration(&target, resource);
            }
        }
    }

    /// Takes back a probe, a stop or a fencing on the target of a migration that was still under way, because the resource may have
    /// arrived afterwards. Returns whether there was one.
    fn end_migration(&mut self, target: &NodeName, resource: &str) -> bool {
        let fact = self.0.get_mut(target).and_then(|facts| facts.get_mut(resource)?.last_mut());
        let Some(fact) = fact.filter(|fact| !fact.is_active()) else { return false };
        let stage = if fact.is_fenced() { Stage::Outlasted } else { Stage::Arriving };
        *fact = Fact { stage, ..Fact::of_arrival(&fact.key) };
        true
    }

    /// Records an operation that was sent to a node, and that the CIB may never show.
    pub(crate) fn record_order(&mut self, operation: &Operation) {
        let Some(key) = operation.key.as_deref().and_then(TransitionKey::parse) else { return };
        let Some(fact) = Fact::of_order(&operation.task, &key, operation.meta(names::MIGRATE_TARGET)) else { return };

        if let Stage::Leaving(target) = &fact.stage {
            self.record(target, &operation.resource, Fact::of_arrival(&key), Source::Live);
        }
        self.record(&operation.node.as_str().into(), &operation.resource, fact, Source::Live);
    }

    /// Records an operation that an executor has run for an earlier controller. `is_left_over` says that Pacemaker has ended on
    /// the node since, without a clean stop.
    pub(crate) fn record_activation(&mut self, node: &NodeName, activation: &Activation, is_left_over: bool) {
        let Some(key) = TransitionKey::parse(&activation.user_data) else { return };
        let Some(mut fact) = Fact::of_order(&Task::of(&activation.action), &key, None) else { return };

        if is_left_over {
            fact.stage = Stage::LeftOver;
        }
        self.record(node, &activation.resource, fact, Source::History);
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
            // A controller that has started since has never seen the result that a pending entry overwrote.
            for entry in entries {
                if let Some(fact) = Fact::of_overwritten(entry) {
                    self.record(node, entry.resource, fact, Source::History);
                }
            }

            // A failed probe is missing information. While it is in the history, the scheduler recovers from it.
            let Some((entry, fact)) = latest(entries.iter().filter(|entry| !entry.is_inconclusive())) else { continue };
            let source = if is_live(entry) { Source::Live } else { Source::History };
            self.record(node, entry.resource, fact, source);
            if let Some(target) = entry.migration_target {
                self.record(&target.into(), entry.resource, Fact::of_arrival(&entry.key), source);
            }
        }
    }

    /// Records that nothing runs on a fenced node. Returns whether that puts the target of one of its migrations in doubt.
    pub(crate) fn record_fencing(&mut self, node: &NodeName) -> bool {
        let mut migrations = Vec::new();
        for (resource, rivals) in self.0.get_mut(node).into_iter().flatten() {
            for fact in rivals {
                let role = fact.fenced_role().unwrap_or(fact.role);
                fact.role = Role::Stopped;
                if let Stage::Leaving(target) = std::mem::replace(&mut fact.stage, Stage::Fenced(role)) {
                    migrations.push((target, resource.clone()));
                }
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
        for (node, resource, fact) in self.facts().filter(|(node, resource, fact)| self.is_open(node, resource, fact)) {
            let is_repeated = matches!(fact.stage, Stage::Sent | Stage::Leaving(_)) && may_be_busy(node);
            let names = [resource, without_instance(resource)];
            if !names.iter().any(|name| is_shown(fact, histories.get(node, name))) && !is_repeated {
                // Nearly all migrations fail with their target, so the plan must not count on this one.
                let role = if fact.stage == Stage::Outlasted { Role::Stopped } else { fact.role };
                doubts.push(Doubt {
                    node: node.to_string(),
                    resource: resource.clone(),
                    role,
                    awaits: None,
                    was_fenced: false,
                    is_cleaned_up: false,
                });
            }
        }
        doubts
    }

    /// Returns a doubt for each resource that was active when a node that `is_meant` was fenced, and has had no result there since.
    /// A leftover counts, too: the cluster may have forgotten its node's fencing in a restart.
    pub(crate) fn fenced(&self, is_meant: impl Fn(&NodeName) -> bool) -> Vec<Doubt> {
        let doubts = self.facts().filter_map(|(node, resource, fact)| {
            let role = if fact.stage == Stage::LeftOver {
                fact.role
            } else {
                fact.fenced_role().filter(|_| is_meant(node))?
            };
            Some(Doubt {
                node: node.to_string(),
                resource: resource.clone(),
                role,
                awaits: None,
                was_fenced: true,
                is_cleaned_up: false,
            })
        });
        doubts.collect()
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

    /// Appends the facts about active and fenced resources to the root of a message's data, and one from the latest term. A DC that
    /// missed that term would use its number again.
    pub(crate) fn append_to(&self, data: &mut Document) {
        let newest = self
            .facts()
            .max_by_key(|(.., fact)| (fact.key.term(), fact.is_active()))
            .map(|(node, resource, _)| (node, resource));

        for (node, facts) in &self.0 {
            let mut list = None;
            for (resource, fact) in latest_of(facts).filter(|(resource, fact)| {
                self.is_open(node, resource, fact) || fact.fenced_role().is_some() || newest == Some((node, resource))
            }) {
                debug_assert!(!fact.is_active() || !fact.is_fenced(), "{resource} is active on the fenced node {node}");
                let list = *list.get_or_insert_with(|| append(data, data.root(), LIST, &[("id", node)]));
                let element = append(data, list, "fact", &[("id", resource)]);
                fact.write(data, element);
            }
        }
    }

    /// Reads the evidence in a message.
    pub(crate) fn read(message: &Document) -> Evidence {
        let read_fact = |element| Some((message.id(element)?.to_owned(), vec![Fact::read(message, element)?]));
        let read_list = |list| Some((message.id(list)?.into(), message.elements(list).filter_map(read_fact).collect()));
        Evidence(descendants(message, message.root(), LIST).filter_map(read_list).collect())
    }

    /// Adds a peer's facts where they are certainly later than the known ones.
    pub(crate) fn merge(&mut self, other: Evidence) {
        for (node, facts) in other.0 {
            for (resource, rivals) in facts {
                rivals.into_iter().for_each(|fact| self.record(&node, &resource, fact, Source::Peer));
            }
        }
    }

    /// Drops what is known about a resource on a node.
    pub(crate) fn forget(&mut self, node: &NodeName, resource: &str) {
        if let Some(facts) = self.0.get_mut(node) {
            facts.remove(resource);
        }
    }
}
