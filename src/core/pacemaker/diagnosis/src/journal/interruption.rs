//! Pairs each role loss of an instance with the role gain that has ended it.

use super::{Absence, Entry, Fact, Journal, Level, Millis, Place, Presence, Reason, RoleLoss, operation::PROBE};
use core_scheduler::Happening;
use core_status::Task;
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

/// The end of an interruption.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Return<'a> {
    /// The time.
    pub at: Millis,
    /// The node on which the resource works again. `None` if it was removed from the configuration.
    pub node: Option<&'a str>,
    /// Whether it may have worked earlier.
    pub is_found: bool,
    /// Why it has left its former node, if the cause of the role loss does not say that.
    pub reason: Option<&'a str>,
}

/// The time for which an instance did not serve its users as before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Interruption<'a> {
    /// When the node noticed it.
    pub at: Millis,
    /// What has happened, and why.
    pub loss: &'a RoleLoss,
    /// Its end, if it has one.
    pub end: Option<Return<'a>>,
    /// Whether it is a live migration, which has no duration.
    pub is_migration: bool,
    /// When a failure turned a planned interruption into an unplanned one.
    pub derailed_at: Option<Millis>,
    /// Since when its host has not run, if that became known later.
    silent_since: Option<Millis>,
}

impl Interruption<'_> {
    /// Returns whether an administrator has asked for it, and nothing has failed during it.
    #[must_use]
    pub fn is_planned(&self) -> bool {
        self.loss.cause.is_planned() && self.derailed_at.is_none()
    }

    /// Returns the time in which the resource was down. It is empty if another instance went on.
    #[must_use]
    pub fn downtime(&self, now: Millis) -> Range<Millis> {
        let end = if self.loss.is_outage() { self.end.map_or(now, |end| end.at) } else { self.at };
        self.at..end.max(self.at)
    }

    /// Returns the longest time for which the resource can have been down before that was noticed, if there is a limit.
    #[must_use]
    pub fn unnoticed(&self) -> Option<Millis> {
        if !self.loss.is_outage() {
            return Some(0);
        }
        let silence = self.silent_since.map(|since| self.at.saturating_sub(since));
        self.loss.unnoticed.max(silence).map(|time| time.clamp(0, self.at))
    }

    /// Returns what has become of the instance.
    #[must_use]
    pub fn happening(&self) -> Happening {
        let from = self.loss.place.node.clone();
        match (self.end.and_then(|end| end.node), self.loss.to) {
            (Some(to), Level::Down) if to == from => Happening::Restarts(from),
            (Some(to), Level::Down) => Happening::Moves(from, to.to_owned()),
            (None, Level::Down) => Happening::Stops(from),
            (Some(to), _) if to == from => Happening::Repromotes(from),
            _ => Happening::Demotes(from),
        }
    }
}

/// Returns the time within `period` for which each resource was down.
#[must_use]
pub fn downtime<'a>(
    interruptions: impl IntoIterator<Item = Interruption<'a>>,
    period: &Range<Millis>,
) -> BTreeMap<&'a str, Millis> {
    // the sum, and the time up to which it has counted. An instance that is demoted and stopped loses two roles
    let mut sums: BTreeMap<&str, (Millis, Millis)> = BTreeMap::new();
    for interruption in interruptions.into_iter().filter(|interruption| interruption.loss.is_outage()) {
        let Range { start, end } = interruption.downtime(period.end);
        let (sum, counted) = sums.entry(&interruption.loss.place.resource).or_insert((0, period.start));
        *sum += (end.min(period.end) - start.max(*counted)).max(0);
        *counted = end.max(*counted);
    }
    sums.into_iter().map(|(resource, (sum, _))| (resource, sum)).collect()
}

/// Returns the planned or the unplanned part of [`downtime`]. A planned interruption is unplanned from its first failure on.
#[must_use]
pub fn downtime_of_kind<'a>(
    interruptions: &[Interruption<'a>],
    is_planned: bool,
    period: &Range<Millis>,
) -> BTreeMap<&'a str, Millis> {
    let parts = interruptions.iter().filter_map(|own| match (own.derailed_at, is_planned) {
        (None, _) => (own.is_planned() == is_planned).then_some(*own),
        (Some(at), true) => {
            Some(Interruption { end: Some(Return { at, node: None, is_found: false, reason: None }), ..*own })
        }
        (Some(at), false) => Some(Interruption { at, ..*own }),
    });
    downtime(parts, period)
}

/// The interruptions so far.
#[derive(Default)]
struct Pairing<'a> {
    /// `None` for those that turned out not to have happened.
    all: Vec<Option<Interruption<'a>>>,
    /// The positions of those without an end, by resource.
    open: BTreeMap<&'a str, Vec<usize>>,
    /// The last presumed role loss that each instance has survived, with its position.
    survived: BTreeMap<&'a Place, (usize, Interruption<'a>)>,
}

/// Returns the absence of the node whose loss has caused a role loss.
fn absence_behind<'a, 'b>(absences: &'a [Absence<'b>], loss: &RoleLoss, at: Millis) -> Option<&'a Absence<'b>> {
    if loss.is_presumed { Absence::find(absences, &loss.place.node, at) } else { None }
}

impl<'a> Pairing<'a> {
    /// Revokes the presumed role loss of an instance that has kept running. On a frozen host it has served nobody, so the loss only ends.
    fn survive(&mut self, place: &'a Place, end: Return<'a>, absences: &[Absence<'_>]) {
        // another instance may have ended it already
        let mut known = self.all.iter().enumerate().filter_map(|(index, own)| Some((index, (*own)?)));
        let Some((index, own)) = known.rfind(|(_, own)| own.loss.is_presumed && own.loss.place == *place) else {
            return;
        };

        if absence_behind(absences, own.loss, own.at).is_none_or(|absence| absence.reason() != Reason::Paused) {
            self.all[index] = None;
        }
        self.survived.insert(place, (index, own));
        self.raise(place, own.loss.from, end);
    }

    /// Continues a survived interruption if the node has only returned to be fenced for the same loss. Returns whether it has.
    fn relapse(&mut self, loss: &'a RoleLoss, at: Millis, absences: &[Absence<'_>]) -> bool {
        let Some((index, first)) = self.survived.remove(&loss.place) else { return false };
        let is_same_loss = absence_behind(absences, loss, at).is_some_and(|absence| absence.covers(first.at));
        if !is_same_loss || first.end.is_some() || first.loss.left != loss.left {
            return false;
        }

        self.all[index] = Some(first);
        self.open.entry(&loss.place.resource).or_default().push(index);
        true
    }

    /// Passes each open interruption of a resource to `change`.
    fn update(&mut self, resource: &str, change: impl Fn(Interruption<'a>) -> Option<Interruption<'a>>) {
        let Some(open) = self.open.get_mut(resource) else { return };
        open.retain(|index| {
            self.all[*index] = self.all[*index].and_then(&change);
            self.all[*index].is_some_and(|interruption| interruption.end.is_none())
        });
    }

    /// Marks the planned outages that a resource's failed action prolongs: its own, and those with the same first cause.
    fn derail(&mut self, resource: &str, at: Millis) {
        let own = self.open.get(resource).into_iter().flatten().filter_map(|index| self.all[*index]);
        let Some(failed) = own.rev().find(|own| own.loss.is_outage() && own.loss.cause.is_planned()) else { return };

        let cause = &failed.loss.cause;
        for index in self.open.values().flatten() {
            let Some(other) = self.all[*index].as_mut().filter(|other| other.is_planned()) else { continue };
            if other.loss.cause.trigger == cause.trigger && other.loss.cause.summary() == cause.summary() {
                other.derailed_at = Some(at);
            }
        }
    }

    /// Ends the outages of a resource that a level makes up for, and the interruption of that instance.
    fn raise(&mut self, place: &Place, level: Level, end: Return<'a>) {
        self.update(&place.resource, |own| {
            let has_ended = own.loss.from <= level && (own.loss.is_outage() || own.loss.place == *place);
            Some(Interruption { end: has_ended.then_some(end), ..own })
        });
    }
}

impl Journal {
    /// Returns all interruptions, the oldest first.
    #[must_use]
    pub fn interruptions(&self) -> Vec<Interruption<'_>> {
        self.interruptions_during(&self.absences())
    }

    pub(super) fn interruptions_during(&self, absences: &[Absence<'_>]) -> Vec<Interruption<'_>> {
        let mut pairing = Pairing::default();
        let mut acting: BTreeSet<&Place> = BTreeSet::new();
        for (index, Entry { at, fact }) in self.entries.iter().enumerate() {
            let found = |node| Return { at: *at, node, is_found: true, reason: None };
            match fact {
                Fact::RoleLoss(loss) => {
                    if pairing.relapse(loss, *at, absences) {
                        continue;
                    }
                    let target = self.migration_target(index, loss);
                    let end = target.map(|node| Return { is_found: false, ..found(Some(node)) });
                    if end.is_none() {
                        pairing.open.entry(&loss.place.resource).or_default().push(pairing.all.len());
                    }
                    pairing.all.push(Some(Interruption {
                        at: *at,
                        loss,
                        end,
                        is_migration: end.is_some(),
                        derailed_at: None,
                        silent_since: absence_behind(absences, loss, *at).and_then(Absence::silent_since),
                    }));
                }
                Fact::RoleGain { place, to, is_found, reason } => {
                    let end = Return { is_found: *is_found, reason: reason.as_deref(), ..found(Some(&place.node)) };
                    pairing.raise(place, *to, end);
                }
                Fact::Survival(place) => pairing.survive(place, found(Some(&place.node)), absences),
                Fact::Begin { place, .. } => drop(acting.insert(place)),
                Fact::End { place, task, failure, .. } => {
                    acting.remove(place);
                    if failure.is_some() && task.name() != PROBE {
                        pairing.derail(&place.resource, *at);
                    }
                }
                Fact::Node { node, state: Presence::Lost, .. } => {
                    for place in acting.extract_if(.., |place| place.node == *node) {
                        pairing.derail(&place.resource, *at);
                    }
                }
                Fact::Gap(_) => acting.clear(),
                Fact::Removal(resource) => {
                    pairing.update(resource, |own| Some(Interruption { end: Some(found(None)), ..own }));
                }
                _ => {}
            }
        }
        pairing.all.into_iter().flatten().collect()
    }

    /// Returns the node to which a resource has migrated, if that is the reason for the role loss at a position.
    fn migration_target(&self, index: usize, loss: &RoleLoss) -> Option<&str> {
        match &self.entries[..index] {
            [
                ..,
                Entry { fact: Fact::End { place, task, .. }, .. },
                Entry { fact: Fact::RoleGain { place: target, .. }, .. },
            ] if *place == loss.place && *task == Task::MigrateTo => Some(&target.node),
            _ => None,
        }
    }
}
