//! Undoes changes and asks the scheduler again, to find the one that tipped a decision.

use super::{
    History, Trigger, TriggerKind,
    history::{Batch, Step, last_failure_name},
    status::{set_attribute, set_membership, set_ticket},
};
use crate::{
    journal::{Millis, Place, format_duration, shorten},
    preview::edits,
    with_configuration, word,
};
use core_cib_model::values::to_millis;
use core_messages::attributes::{FAIL_COUNT, SHUTDOWN_ATTRIBUTE};
use core_scheduler::{Ground, NodeState, Plan, Story};
use core_secrets::shown;
use core_status::{Input, Status};
use core_xml::Document;
use std::collections::BTreeMap;

/// Limit of the number of experiments for one transition times the number of resources, and the bounds of the former. The journal
/// waits for the experiments, so many large ones would distort its times.
const EFFORT_MAX: usize = 4000;
const EXPERIMENTS_MIN: usize = 2;
const EXPERIMENTS_MAX: usize = 40;

/// Returns the scheduler's input for a CIB.
type Read<'a> = &'a dyn Fn(&Document) -> Input;

/// What the scheduler decides in one state.
#[derive(Clone, Debug)]
struct Outcome {
    /// Whether each active instance is interrupted.
    interrupted: BTreeMap<Place, bool>,
    /// The failures that can expire: when, where, and after which `failure-timeout`.
    expiries: Vec<(Millis, Place, Millis)>,
}

impl Outcome {
    fn of(plan: &Plan) -> Outcome {
        let status = plan.status();
        let mut outcome = Outcome { interrupted: BTreeMap::new(), expiries: Vec::new() };
        for rsc in status.resources.ids().filter(|rsc| status[*rsc].is_primitive()) {
            let resource = status.resources.printable_id(rsc);
            let place =
                |node: core_status::NodeIndex| Place { resource: resource.to_owned(), node: status[node].name.clone() };
            let is_interrupted = plan.happening(rsc).interrupted_on().is_some();
            outcome.interrupted.extend(status[rsc].running_on.iter().map(|node| (place(*node), is_interrupted)));

            let timeout = i64::from(status[rsc].failure_timeout.map_or(0, to_millis));
            for node in status.nodes.ids().filter(|node| timeout > 0 && status[*node].has_fail_counts()) {
                let last = status.recorded_failures(node, rsc).last;
                if last > 0 {
                    outcome.expiries.push((last.saturating_mul(1000).saturating_add(timeout), place(node), timeout));
                }
            }
        }
        outcome
    }
}

/// The search for the triggers of one transition. All its resources share the experiments.
#[derive(Clone, Debug)]
pub(crate) struct Search {
    cib: Document,
    at: Millis,
    batches: Vec<Batch>,
    /// The results so far, by the number of steps that were undone.
    outcomes: BTreeMap<usize, Outcome>,
    experiments_left: usize,
}

/// Returns whether a reason is an event, and so its own trigger.
fn is_event(ground: &Ground) -> bool {
    use NodeState::{FailedStandby, Fenced, Leaving, Lost};
    matches!(
        ground,
        Ground::Failure(_)
            | Ground::MultiplyActive
            | Ground::NoQuorum
            | Ground::Node(Lost | Fenced(_) | Leaving | FailedStandby)
    )
}

/// Returns whether only an administrator can bring a reason about.
fn is_deliberate(ground: &Ground) -> bool {
    match ground {
        Ground::Ban(_, readings) => readings.is_empty(),
        Ground::Disabled | Ground::Removed | Ground::Changed | Ground::StopAll => true,
        other => *other == Ground::Node(NodeState::Standby),
    }
}

impl Search {
    /// Begins the search for a plan, which was made from `cib` at the time `now`.
    pub(crate) fn new(history: &History, cib: &Document, plan: &Plan, now: Millis) -> Search {
        let resources = plan.status().resources.ids().count().max(1);
        Search {
            cib: cib.clone(),
            at: now,
            batches: history.recent(now),
            outcomes: BTreeMap::from([(0, Outcome::of(plan))]),
            experiments_left: (EFFORT_MAX / resources).clamp(EXPERIMENTS_MIN, EXPERIMENTS_MAX),
        }
    }

    /// Returns the trigger of the interruption that a story tells. Returns `None` if the story needs none.
    pub(crate) fn trigger_of(&mut self, story: &Story, read: Read<'_>) -> Option<Trigger> {
        let node = story.end().happening.interrupted_on()?.to_owned();
        let place = Place { resource: story.end().resource.clone(), node };

        let ground = &story.beginning().main_motive()?.ground;
        if is_event(ground) {
            return None;
        }

        match self.find_step(&place, read) {
            Some(index) => self.describe(index, story),
            None if is_deliberate(ground) => None,
            None => Some(Trigger {
                kind: TriggerKind::Unknown,
                change: "none of the recent changes that were examined explains the decision".to_owned(),
                at: self.at,
                is_planned: false,
                author: None,
            }),
        }
    }

    /// Returns the steps with their batches, the newest first.
    fn steps(&self) -> impl Iterator<Item = (&Step, &Batch)> {
        self.batches.iter().flat_map(|batch| batch.steps.iter().map(move |step| (step, batch))).rev()
    }

    /// Returns the position of the newest step before which an instance stays, and after which it does not.
    fn find_step(&mut self, place: &Place, read: Read<'_>) -> Option<usize> {
        let sizes: Vec<usize> = self.batches.iter().rev().map(|batch| batch.steps.len()).collect();
        let mut after = 0;
        for size in sizes {
            let mut before = after + size;
            if !self.is_interrupted(place, after, read)? || self.is_interrupted(place, before, read)? {
                after = before;
                continue;
            }

            // One update can have hundreds of edits.
            while before - after > 1 {
                let middle = after.midpoint(before);
                if self.is_interrupted(place, middle, read)? {
                    after = middle;
                } else {
                    before = middle;
                }
            }
            return Some(after);
        }
        None
    }

    /// Returns whether an instance is interrupted without the newest steps. Returns `None` if it is not active then, or if no
    /// experiment is left.
    fn is_interrupted(&mut self, place: &Place, undone: usize, read: Read<'_>) -> Option<bool> {
        if !self.outcomes.contains_key(&undone) {
            self.experiments_left = self.experiments_left.checked_sub(1)?;
            let (plan, _) = crate::plan(Status::read(self.undo(undone, read)));
            self.outcomes.insert(undone, Outcome::of(&plan));
        }
        self.outcomes.get(&undone)?.interrupted.get(place).copied()
    }

    /// Returns the scheduler's input without the newest steps.
    fn undo(&self, count: usize, read: Read<'_>) -> Input {
        let mut cib = self.cib.clone();
        let mut time = self.at;
        let mut oldest_edit = None;
        for (step, _) in self.steps().take(count) {
            match step {
                Step::Time(earlier) => time = *earlier,
                Step::Edit(revision, index) => oldest_edit = Some((revision, *index)),
                Step::Membership { node, is_online, .. } => set_membership(&mut cib, node, !is_online),
                Step::Attribute { node, name, old, last_failure, .. } => {
                    set_attribute(&mut cib, node, name, old.as_deref());
                    if let Some(name) = last_failure_name(name) {
                        set_attribute(&mut cib, node, &name, last_failure.as_deref());
                    }
                }
                Step::Ticket { name, is_usable } => set_ticket(&mut cib, name, !is_usable),
            }
        }
        if let Some((revision, index)) = oldest_edit {
            let configuration = edits::apply(&revision.old, &revision.new, revision.edits.iter().take(index));
            cib = with_configuration(&cib, &configuration).unwrap_or(cib);
        }

        let mut input = read(&cib);
        input.now.add_seconds(time / 1000 - input.now.timestamp());
        input
    }

    /// Describes the step at a position.
    fn describe(&self, index: usize, story: &Story) -> Option<Trigger> {
        let (step, batch) = self.steps().nth(index)?;
        let trigger = |kind, change: String, is_planned| Trigger {
            kind,
            change: shorten(&change),
            at: batch.at,
            is_planned,
            author: None,
        };

        Some(match step {
            Step::Edit(revision, index) => {
                let edit = revision.edits.get(*index)?;
                let others = match revision.edits.len() {
                    1 => String::new(),
                    all => format!(" (one of {all} edits)"),
                };
                let change = format!("{}{others} was {}", edit.description, word(edit.kind));
                Trigger { author: batch.author.clone(), ..trigger(TriggerKind::Configuration, change, true) }
            }
            Step::Time(since) => {
                let expiries = self.outcomes.get(&(index + 1))?.expiries.iter();
                let due = expiries.filter(|(at, ..)| (since.saturating_sub(1000)..=batch.at).contains(at));
                match due.max_by_key(|(_, place, _)| story.chapters().iter().any(|own| own.resource == place.resource))
                {
                    Some((at, place, timeout)) => {
                        let timeout = format_duration(*timeout);
                        let change = format!("the failure of {place} expired after {timeout} (failure-timeout)");
                        Trigger { at: *at, ..trigger(TriggerKind::FailureExpired, change, false) }
                    }
                    None => trigger(TriggerKind::Time, "a time-based rule began or ceased to apply".to_owned(), true),
                }
            }
            Step::Membership { node, is_online, is_lost } => {
                let (kind, verb) = match (is_online, is_lost) {
                    (true, true) => (TriggerKind::NodeJoined, "returned to the cluster after it had been lost"),
                    (true, false) => (TriggerKind::NodeJoined, "joined the cluster"),
                    (false, true) => (TriggerKind::NodeLeft, "was lost"),
                    (false, false) => (TriggerKind::NodeLeft, "left the cluster"),
                };
                trigger(kind, format!("{node} {verb}"), !is_lost)
            }
            Step::Ticket { name, is_usable } => {
                let verb = if *is_usable { "granted or activated" } else { "revoked or put in standby" };
                trigger(TriggerKind::Ticket, format!("ticket {name} was {verb}"), false)
            }
            Step::Attribute { node, name, old, new, .. } => {
                let (kind, change, is_planned) = describe_attribute(node, name, old.as_deref(), new.as_deref());
                let is_set_by_agent = old.is_none() && kind == TriggerKind::Attribute && !is_planned;
                match self.find_join(index, node) {
                    // Agents set their attributes, such as promotion scores, as they start on a node that has returned. That can
                    // only attract resources.
                    Some(join) if is_set_by_agent && story.end().happening.interrupted_on() != Some(node) => {
                        let join = self.describe(join, story)?;
                        Trigger { change: shorten(&format!("{}, and then {change}", join.change)), ..join }
                    }
                    _ => trigger(kind, change, is_planned),
                }
            }
        })
    }

    /// Returns the position of a node's last join before the step at `index`.
    fn find_join(&self, index: usize, name: &str) -> Option<usize> {
        let is_join = |step: &Step| matches!(step, Step::Membership { node, is_online: true, .. } if node == name);
        self.steps().skip(index).position(|(step, _)| is_join(step)).map(|distance| index + distance)
    }
}

/// Returns the kind of an attribute's change, its description, and whether it is an administrator's.
fn describe_attribute(node: &str, name: &str, old: Option<&str>, new: Option<&str>) -> (TriggerKind, String, bool) {
    let failed = name.strip_prefix(FAIL_COUNT).and_then(|rest| rest.split('#').next());
    let change = match (failed, old, new) {
        (Some(resource), _, None | Some("0")) => {
            return (TriggerKind::Cleanup, format!("the failures of {resource} on {node} were cleared"), true);
        }
        (Some(resource), ..) => return (TriggerKind::Failure, format!("{resource} failed on {node}"), false),
        _ if name == SHUTDOWN_ATTRIBUTE => return (TriggerKind::NodeLeft, format!("{node} began to shut down"), true),
        (None, _, None) => "was deleted".to_owned(),
        (None, None, Some(new)) => format!("was set to {}", shown(name, new)),
        (None, Some(old), Some(new)) => format!("changed from {} to {}", shown(name, old), shown(name, new)),
    };
    (TriggerKind::Attribute, format!("attribute {name} of {node} {change}"), matches!(name, "standby" | "maintenance"))
}
