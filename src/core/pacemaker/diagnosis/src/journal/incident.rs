//! Groups the facts into incidents, and lays each one out as a timeline.

use super::{
    Absence, Cause, Entry, Fact, Interruption, Journal, Millis, Observation, Origin, Place, Presence, Sign, downtime,
};
use crate::TriggerKind;
use core_status::Task;
use std::{collections::BTreeMap, ops::Range, ptr};

/// Time for which an incident can still have consequences once its resources are back, or down as planned.
pub(super) const CALM: Millis = 10_000;
/// Time within which nodes count as lost in the same change of the membership.
const TOGETHER: Millis = 500;

/// What time was spent on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// The resource was down.
    Down,
    /// The fault may have gone unnoticed.
    Detection,
    /// The node waited for its fencing.
    Fencing,
    /// A stop or a demotion ran.
    Stop,
    /// A start, a promotion or another action ran.
    Start,
    /// An operation or a fencing failed.
    Failure,
}

impl Phase {
    /// All phases.
    pub const ALL: [Phase; 6] =
        [Phase::Detection, Phase::Fencing, Phase::Stop, Phase::Start, Phase::Failure, Phase::Down];
}

/// The row of a timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Lane<'a> {
    /// That of a node.
    Node(&'a str),
    /// That of a resource.
    Resource(&'a str),
}

/// A part of a timeline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span<'a> {
    /// Its row.
    pub lane: Lane<'a>,
    /// Its kind.
    pub phase: Phase,
    /// Its time.
    pub time: Range<Millis>,
    /// What it stands for, such as `start on n2`.
    pub text: String,
}

/// A cause and its consequences. Incidents can overlap.
#[derive(Clone, Debug, Default)]
pub struct Incident<'a> {
    /// Its number in the journal of this node: its begin in seconds since 1970, or the next free number.
    pub id: i64,
    /// From its first fact to its last one.
    pub time: Range<Millis>,
    /// The first cause.
    pub cause: String,
    /// Its facts, and those about the whole cluster during it.
    pub entries: Vec<&'a Entry>,
    /// The interruptions that it has caused.
    pub interruptions: Vec<Interruption<'a>>,
    /// Its timeline, without the times in which resources were down.
    spans: Vec<Span<'a>>,
}

impl<'a> Incident<'a> {
    /// Returns the time for which each resource was down because of it.
    #[must_use]
    pub fn downtime(&self, now: Millis) -> BTreeMap<&'a str, Millis> {
        downtime(self.interruptions.iter().copied(), &(0..now))
    }

    /// Returns the longest known time by which one of these downtimes can have begun before it was noticed.
    #[must_use]
    pub fn unnoticed(&self) -> Millis {
        self.interruptions.iter().filter_map(Interruption::unnoticed).max().unwrap_or(0)
    }

    /// Returns whether one of these downtimes can have begun at any time before it was noticed.
    #[must_use]
    pub fn is_unbounded(&self) -> bool {
        self.interruptions.iter().any(|own| own.unnoticed().is_none())
    }

    /// Returns whether a resource is still down because of it.
    #[must_use]
    pub fn is_open(&self) -> bool {
        self.interruptions.iter().any(|own| own.loss.is_outage() && own.end.is_none())
    }

    /// Returns its timeline: the lanes, and the spans in each, in the order of events. An outage that outlasts the incident is cut off.
    #[must_use]
    pub fn timeline(&self) -> Vec<(Lane<'a>, Vec<Span<'a>>)> {
        let mut spans = self.spans.clone();
        for own in self.interruptions.iter().filter(|own| own.loss.is_outage()) {
            let lane = Lane::Resource(&own.loss.place.resource);
            let time = own.at..own.downtime(self.time.end).end.min(self.time.end);
            spans.push(Span { lane, phase: Phase::Down, time, text: "down".to_owned() });
            if own.loss.is_own_failure() {
                spans.extend(detection(lane, own.at, own.loss.unnoticed));
            }
        }
        spans.sort_by_key(|span| (span.time.start, span.time.end, span.phase));

        let mut lanes: BTreeMap<Lane<'a>, Vec<Span<'a>>> = BTreeMap::new();
        for span in spans {
            lanes.entry(span.lane).or_default().push(span);
        }
        // The resources of a lost node all go down at once, so their first actions decide among them.
        let mut lanes = Vec::from_iter(lanes);
        lanes.sort_by_key(|(_, spans)| {
            let first_action = spans.iter().find(|span| span.phase != Phase::Down);
            (spans.first().map(|span| span.time.start), first_action.map_or(Millis::MAX, |span| span.time.start))
        });
        lanes
    }
}

/// Returns the span in which a fault may have gone unnoticed.
fn detection(lane: Lane<'_>, at: Millis, unnoticed: Option<Millis>) -> Option<Span<'_>> {
    let time = at.saturating_sub(unnoticed.filter(|time| *time > 0)?).max(0)..at;
    Some(Span { lane, phase: Phase::Detection, time, text: "detection, at most".to_owned() })
}

/// What has begun and not ended.
#[derive(Default)]
struct Pending<'a> {
    /// Since when each lost node has waited for the next result of its fencing.
    fencings: BTreeMap<&'a str, Millis>,
    actions: BTreeMap<&'a Place, (Millis, &'a Task)>,
}

/// Returns the span of an action.
fn action<'a>(place: &'a Place, task: &Task, time: Range<Millis>, failure: Option<&str>) -> Span<'a> {
    let (phase, text) = match (failure, task) {
        (Some(reason), _) => (Phase::Failure, format!("{task} on {} fails: {reason}", place.node)),
        (None, Task::Stop | Task::Demote) => (Phase::Stop, format!("{task} on {}", place.node)),
        (None, _) => (Phase::Start, format!("{task} on {}", place.node)),
    };
    Span { lane: Lane::Resource(&place.resource), phase, time, text }
}

impl<'a> Pending<'a> {
    /// Adds the spans that end with an entry.
    fn follow(&mut self, Entry { at, fact }: &'a Entry, spans: &mut Vec<Span<'a>>) {
        match fact {
            Fact::Gap(_) => *self = Pending::default(),
            Fact::Node { node, state, unnoticed } => {
                self.actions.retain(|place, _| place.node != *node || *state == Presence::Online);
                self.fencings.remove(node.as_str());
                if *state == Presence::Lost {
                    self.fencings.insert(node, *at);
                    spans.extend(detection(Lane::Node(node), *at, *unnoticed));
                }
            }
            Fact::Fencing { node, failure, .. } => {
                let (lane, since) = (Lane::Node(node), self.fencings.remove(node.as_str()).unwrap_or(*at));
                spans.push(Span { lane, phase: Phase::Fencing, time: since..*at, text: "fencing".to_owned() });
                if let Some(reason) = failure {
                    self.fencings.insert(node, *at);
                    let text = format!("fencing fails: {reason}");
                    spans.push(Span { lane, phase: Phase::Failure, time: *at..*at, text });
                }
            }
            Fact::Begin { place, task } => drop(self.actions.insert(place, (*at, task))),
            Fact::End { place, task, took, failure } => {
                let begin = self.actions.remove(place).filter(|(_, own)| *own == task).map(|(begin, _)| begin);
                let begin = begin.unwrap_or(at.saturating_sub(*took).clamp(0, *at));
                spans.push(action(place, task, begin..*at, failure.as_deref()));
                if *task == Task::Stop && failure.is_some() {
                    self.fencings.entry(&place.node).or_insert(*at);
                }
            }
            _ => {}
        }
    }
}

/// Returns the first cause of an incident, or `None` if nothing went wrong in it and nothing was interrupted.
fn first_cause(entries: &[&Entry], interruptions: &[Interruption<'_>], absences: &[Absence<'_>]) -> Option<String> {
    let describe_loss = |node: &str, at| {
        let cause =
            Absence::find(absences, node, at).and_then(Absence::describe_cause).map(|cause| format!(": {cause}"));
        format!("{node} was lost{}", cause.unwrap_or_default())
    };
    let mishap = entries.iter().find_map(|Entry { at, fact }| match fact {
        Fact::Node { node, state: Presence::Lost, .. } => Some((*at, describe_loss(node, *at))),
        Fact::End { place, task, failure: Some(reason), .. } => {
            Some((*at, format!("{}: its {task} failed on {}: '{reason}'", place.resource, place.node)))
        }
        Fact::Fencing { .. }
        | Fact::Observation(Observation { sign: Sign::DoubleRun { .. } | Sign::DaemonReplaced(_), .. }) => {
            Some((*at, fact.to_string()))
        }
        _ => None,
    });

    let Some(first) = interruptions.first() else { return mishap.map(|(_, text)| text) };
    let cause = &first.loss.cause;
    Some(match (mishap, &cause.node) {
        (Some((at, text)), _) if at < first.at => text,
        // A harmless beginning must not hide what went wrong afterwards.
        (Some((_, text)), _) if cause.is_planned() || cause.trigger.is_some() => {
            format!("{}; then {text}", cause.summary())
        }
        (_, Some(node)) if cause.origin == Origin::Loss => describe_loss(node, first.at),
        _ => cause.summary(),
    })
}

/// What a fact can be traced back to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Root<'a> {
    /// The absence of a node that began at a time.
    Absence(&'a str, Millis),
    /// The latest loss of any node.
    Loss,
    /// The latest failure of a resource.
    Failure(&'a str),
    /// The latest failure on a node.
    FailureOn(&'a str),
    /// A change at a time.
    Trigger(Millis, &'a str),
    /// A cause without a known trigger, with its node if that has shut down or lost a daemon.
    Other(Origin, Option<&'a str>),
}

/// The incidents so far, while a journal is read from its beginning. Numbers are positions in `all`.
#[derive(Default)]
struct Tracer<'a> {
    all: Vec<Incident<'a>>,
    absences: Vec<Absence<'a>>,
    roots: BTreeMap<Root<'a>, usize>,
    /// The last incident of each resource, and until when that keeps it down against the administrator's will.
    resources: BTreeMap<&'a str, (usize, Millis)>,
    quorum_lost_at: Millis,
}

impl<'a> Tracer<'a> {
    fn is_active(&self, index: usize, at: Millis) -> bool {
        at < self.all[index].time.end + CALM
    }

    fn find_active(&self, root: Root<'a>, at: Millis) -> Option<usize> {
        self.roots.get(&root).copied().filter(|index| self.is_active(*index, at))
    }

    /// Returns the incident from which a resource is still recovering.
    fn find_recovery(&self, resource: &str, at: Millis) -> Option<usize> {
        let (index, down_until) = *self.resources.get(resource)?;
        (at <= down_until || self.is_active(index, at)).then_some(index)
    }

    /// Returns the incident that keeps a resource down.
    fn find_outage(&self, resource: &str, at: Millis) -> Option<usize> {
        self.resources.get(resource).filter(|(_, down_until)| at < *down_until).map(|(index, _)| *index)
    }

    /// Ties a root to the incident that was found, or else to a new one.
    fn tie(&mut self, root: Root<'a>, found: Option<usize>, at: Millis) -> usize {
        let index = found.unwrap_or_else(|| {
            let id = self.all.last().map_or(0, |last| last.id + 1).max(at / 1000);
            self.all.push(Incident { id, time: at..at, ..Incident::default() });
            self.all.len() - 1
        });
        self.roots.insert(root, index);
        index
    }

    /// Returns the incident of a node's loss or fencing.
    fn trace_absence(&mut self, node: &'a str, at: Millis) -> usize {
        let absence = Absence::find(&self.absences, node, at);
        let root = Root::Absence(node, absence.map_or(at, |own| own.at));
        let condemned_at = absence.and_then(Absence::condemned_at);

        let is_simultaneous = |index: &usize| at - self.all[*index].time.start <= TOGETHER;
        let found = (self.roots.get(&root).copied())
            .or_else(|| self.find_active(Root::FailureOn(node), condemned_at?))
            // A remote node has the name of its connection.
            .or_else(|| self.find_outage(node, at))
            .or_else(|| self.roots.get(&Root::Loss).copied().filter(is_simultaneous));
        let index = self.tie(root, found, at);
        self.tie(Root::Loss, Some(index), at)
    }

    /// Returns the incident of a resource's failure. One that fails again right after its recovery stays in the same incident.
    fn trace_failure(&mut self, resource: &'a str, found: Option<usize>, at: Millis) -> usize {
        let root = Root::Failure(resource);
        let found = found.or_else(|| self.find_outage(resource, at)).or_else(|| self.find_active(root, at));
        self.tie(root, found, at)
    }

    fn trace_cause(&mut self, cause: &'a Cause, at: Millis) -> usize {
        let node = cause.node.as_deref();
        let first = cause.chain.first().map_or("", |link| link.resource.as_str());
        if let Some(trigger) = cause.trigger.as_deref().filter(|trigger| trigger.kind != TriggerKind::Unknown) {
            let root = Root::Trigger(trigger.at, &trigger.change);
            let earlier = match trigger.kind {
                TriggerKind::NodeLeft => self.find_active(Root::Loss, trigger.at),
                TriggerKind::Failure => self.find_active(Root::Failure(first), trigger.at),
                _ => None,
            };
            return self.tie(root, self.roots.get(&root).copied().or(earlier), at);
        }

        match (cause.origin, node) {
            (Origin::Loss | Origin::Fencing, Some(node)) => self.trace_absence(node, at),
            // With `on-fail=standby`, a failure drives other resources off its node.
            (Origin::Failure, _) => {
                let own = self.find_active(Root::Failure(first), at).or_else(|| self.find_outage(first, at));
                self.trace_failure(first, own.or_else(|| self.find_active(Root::FailureOn(node?), at)), at)
            }
            (origin, _) => {
                let root = Root::Other(origin, if origin == Origin::Shutdown { node } else { None });
                let loss =
                    if origin == Origin::Quorum { self.find_active(Root::Loss, self.quorum_lost_at) } else { None };
                self.tie(root, loss.or_else(|| self.find_active(root, at)), at)
            }
        }
    }

    /// Returns the incident to which an entry belongs, if there is one. `since` is the begin of the action that it ends.
    fn trace(&mut self, Entry { at, fact }: &'a Entry, since: Millis) -> Option<usize> {
        let at = *at;
        let (resource, index) = match fact {
            Fact::Node { node, state: Presence::Lost, .. } | Fact::Fencing { node, .. } => {
                return Some(self.trace_absence(node, at));
            }
            Fact::RoleLoss(loss) => {
                let resource = &loss.place.resource;
                let outage = if loss.is_outage() { self.find_outage(resource, at) } else { None };
                (resource, outage.unwrap_or_else(|| self.trace_cause(&loss.cause, at)))
            }
            Fact::End { place, task, failure: Some(_), .. } => {
                let recovery = if *task == Task::Monitor { None } else { self.find_recovery(&place.resource, since) };
                let index = self.trace_failure(&place.resource, recovery, at);
                (&place.resource, self.tie(Root::FailureOn(&place.node), Some(index), at))
            }
            Fact::Observation(Observation { sign: Sign::DoubleRun { resource, .. }, .. }) => {
                (resource, self.trace_failure(resource, None, at))
            }
            // A node that returns also learns of old ones.
            Fact::Observation(Observation { sign: Sign::DaemonReplaced(_), node, at: seen })
                if at.abs_diff(*seen) < 2 * CALM.unsigned_abs() =>
            {
                let root = Root::Other(Origin::Failure, node.as_deref());
                return Some(self.tie(root, self.find_active(root, at), at));
            }
            Fact::Quorum(false) => {
                self.quorum_lost_at = at;
                return None;
            }
            _ => return self.find_recovery(resource_of(fact)?, since),
        };

        // The failure of another instance does not take over an outage.
        if self.find_outage(resource, at).is_none() {
            self.resources.insert(resource, (index, at));
        }
        Some(index)
    }

    fn add_interruption(&mut self, index: usize, own: Interruption<'a>) {
        self.all[index].interruptions.push(own);
        if own.loss.is_outage() && !own.is_planned() && own.loss.cause.origin != Origin::Unseen {
            self.resources.insert(&own.loss.place.resource, (index, own.downtime(Millis::MAX).end));
        }
    }
}

/// Returns the resource whose action or return a fact is.
fn resource_of(fact: &Fact) -> Option<&str> {
    match fact {
        Fact::Begin { place, .. } | Fact::End { place, .. } | Fact::RoleGain { place, .. } | Fact::Survival(place) => {
            Some(&place.resource)
        }
        Fact::Removal(resource) => Some(resource),
        _ => None,
    }
}

impl Journal {
    /// Returns the incidents, the oldest first. Actions that have not ended last until `now`.
    #[must_use]
    pub fn incidents(&self, now: Millis) -> Vec<Incident<'_>> {
        let mut tracer = Tracer { absences: self.absences(), ..Tracer::default() };
        let mut interruptions = self.interruptions_during(&tracer.absences).into_iter().peekable();
        let mut pending = Pending::default();
        let mut general: Vec<&Entry> = Vec::new();

        for entry in &self.entries {
            let mut spans = Vec::new();
            pending.follow(entry, &mut spans);
            let Some(index) = tracer.trace(entry, spans.first().map_or(entry.at, |span| span.time.start)) else {
                general.extend(resource_of(&entry.fact).is_none().then_some(entry));
                continue;
            };

            let incident = &mut tracer.all[index];
            incident.time.end = entry.at;
            incident.entries.push(entry);
            incident.spans.extend(spans);
            let is_own =
                |own: &Interruption<'_>| matches!(&entry.fact, Fact::RoleLoss(loss) if ptr::eq(loss, own.loss));
            if let Some(own) = interruptions.next_if(is_own) {
                tracer.add_interruption(index, own);
            }
        }

        for (place, (begin, task)) in pending.actions {
            if let Some(index) = tracer.find_recovery(&place.resource, begin) {
                let incident = &mut tracer.all[index];
                incident.time.end = incident.time.end.max(now);
                incident.spans.push(action(place, task, begin..now.max(begin), None));
            }
        }

        tracer.all.retain_mut(|incident| {
            let cause = first_cause(&incident.entries, &incident.interruptions, &tracer.absences);
            incident.entries.extend(within(&general, &incident.time, |entry| entry.at));
            // The addresses of the entries have the journal's order.
            incident.entries.sort_by_key(|entry| ptr::from_ref(*entry));
            cause.map(|cause| incident.cause = cause).is_some()
        });
        tracer.all
    }
}

/// Returns those of the sorted items whose times lie in a period, with both its ends.
pub(super) fn within<'a, T>(items: &'a [T], period: &Range<Millis>, time: impl Fn(&T) -> Millis) -> &'a [T] {
    let begin = items.partition_point(|item| time(item) < period.start);
    &items[begin..items.partition_point(|item| time(item) <= period.end).max(begin)]
}
