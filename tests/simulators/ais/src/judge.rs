//! Checks what programs were told. It knows the order of messages, but not how the daemons choose a winner.

use crate::network::{Place, View};
use core_ais_messages::lck::Mode;
use std::collections::{BTreeMap, BTreeSet};

/// A guarantee.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// Synchronized daemons have equal states after each message.
    EqualReplicas,
    /// No acknowledged write of a quorate side is lost, even if its node was cut off at that moment.
    WritesLast,
    /// The winning side receives each of its acknowledged messages exactly once.
    MessagesArriveOnce,
    /// Only a quorate partition grants locks, accepts writes, and accepts or hands out messages.
    Quorum,
    /// No program gets a lock while another one has a conflicting lock, and has not been told of its loss.
    NoConflict,
    /// Each call gets an answer that fits it, and no lock or queue stays taken by a program that has ended.
    Answers,
}

/// A broken guarantee, and the evidence.
#[derive(Debug)]
pub struct Violation(pub Rule, pub String);

/// How often each thing was checked or has happened.
pub type Counts = BTreeMap<&'static str, usize>;

/// What a program has learned. Each write, message and lock has its own number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fact {
    Written(u64),
    Sent(u64),
    Received(u64),
    Granted(u64, Mode),
    Released(u64),
}

/// The record of a run.
#[derive(Default)]
pub(crate) struct Judge {
    facts: Vec<(Fact, Place)>,
    states: BTreeMap<u64, Vec<u8>>,
    /// Programs that were killed while they took a message.
    killed_receivers: usize,
    /// The first two locks that were held together.
    conflict: Option<String>,
}

/// Returns whether a message belongs to the winning side's history: it went to a partition that must win, and each
/// later one had a daemon that knew of it. Nothing is on disk, so a majority of restarted daemons does not.
fn must_last(place: Place, views: &[View]) -> bool {
    let mut heirs = views[place.view].members.clone();
    for view in views[place.view..].iter().filter(|view| !view.synchronized.is_empty()) {
        if !view.members.is_disjoint(&heirs) {
            heirs.extend(&view.synchronized);
        } else if view.must_win {
            return false;
        }
    }
    views[place.view].must_win
}

/// Returns whether a fact must last. Only the receipt of a message is reported before the other nodes know of it.
fn is_binding(fact: Fact, place: Place, views: &[View]) -> bool {
    must_last(place, views) && (place.is_for_all || !matches!(fact, Fact::Received(_)))
}

impl Judge {
    pub(crate) fn record(&mut self, fact: Fact, place: Place) {
        self.facts.push((fact, place));
    }

    pub(crate) fn excuse_message(&mut self) {
        self.killed_receivers += 1;
    }

    /// Compares a daemon's state after a message with that of the others.
    pub(crate) fn compare(&mut self, place: Place, state: &[u8]) -> Result<(), Violation> {
        if self.states.entry(place.number).or_insert_with(|| state.to_vec()) != state {
            return Err(Violation(Rule::EqualReplicas, format!("{place:?}")));
        }
        Ok(())
    }

    /// Returns the numbers of the acknowledged writes.
    pub(crate) fn writes(&self) -> Vec<u64> {
        self.facts
            .iter()
            .filter_map(|(fact, _)| if let Fact::Written(number) = fact { Some(*number) } else { None })
            .collect()
    }

    fn places_of(&self, wanted: Fact) -> impl Iterator<Item = Place> {
        self.facts.iter().filter(move |(fact, _)| *fact == wanted).map(|(_, place)| *place)
    }

    /// Checks a grant against a lock that another program still believes it has. A side that must lose has its own locks.
    pub(crate) fn compare_locks(&mut self, granted: (Mode, Place), held: (Mode, Place), views: &[View]) {
        let is_conflict = [granted.0, held.0].contains(&Mode::Exclusive);
        if is_conflict && must_last(granted.1, views) && must_last(held.1, views) {
            self.conflict.get_or_insert_with(|| format!("{granted:?} beside {held:?}"));
        }
    }

    /// Checks all facts. `found` has the writes and messages that the healed cluster holds at the end.
    pub(crate) fn verdict(&self, views: &[View], found: &BTreeSet<u64>) -> Result<Counts, Violation> {
        let mut counts = Counts::new();
        let mut missing = 0;
        for &(fact, place) in &self.facts {
            let (kind, rule, holds) = match fact {
                // it may have waited behind another answer
                Fact::Released(_) => continue,
                _ if !is_binding(fact, place, views) => {
                    ("answers on other sides", Rule::Quorum, views[place.view].is_quorate)
                }
                Fact::Written(number) => ("writes", Rule::WritesLast, found.contains(&number)),
                Fact::Sent(number) => {
                    missing += usize::from(
                        !found.contains(&number) && self.places_of(Fact::Received(number)).next().is_none(),
                    );
                    ("sent messages", Rule::MessagesArriveOnce, missing <= self.killed_receivers)
                }
                Fact::Received(number) => {
                    let times = self.places_of(fact).filter(|place| is_binding(fact, *place, views)).count();
                    ("received messages", Rule::MessagesArriveOnce, times == 1 && !found.contains(&number))
                }
                Fact::Granted(..) => ("granted locks", Rule::NoConflict, true),
            };
            if !holds {
                return Err(Violation(rule, format!("{fact:?} at {place:?}")));
            }
            *counts.entry(kind).or_default() += 1;
        }
        self.conflict.clone().map_or(Ok(counts), |conflict| Err(Violation(Rule::NoConflict, conflict)))
    }
}
