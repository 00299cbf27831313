//! Groups the facts into incidents, and lays each one out as a timeline.

use super::{
    Absence, Entry, Fact, Interruption, Journal, Millis, Observation, Origin, Place, Presence, Sign, downtime,
};
use std::{collections::BTreeMap, ops::Range};

/// Time in which nothing happens or is awaited, after which the next fact belongs to another incident.
pub(super) const CALM: Millis = 10_000;

/// What time was spent on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    /// The resource was down. Other phases lie on top of this one.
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

    /// Returns the phase as a word.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Phase::Down => "down",
            Phase::Detection => "detection",
            Phase::Fencing => "fencing",
            Phase::Stop => "stop",
            Phase::Start => "start",
            Phase::Failure => "failure",
        }
    }
}

/// The row of a timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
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

/// A disturbance, and all that followed from it without a pause.
#[derive(Clone, Debug)]
pub struct Incident<'a> {
    /// From its first fact to its last one.
    pub time: Range<Millis>,
    /// The first cause.
    pub cause: String,
    /// Its facts.
    pub entries: &'a [Entry],
    /// The interruptions that began in it.
    pub interruptions: Vec<Interruption<'a>>,
    /// Its timeline, without the times in which resources were down.
    spans: Vec<Span<'a>>,
}

impl<'a> Incident<'a> {
    /// Returns its number in the journal of this node: its begin in seconds since 1970.
    #[must_use]
    pub fn id(&self) -> i64 {
        self.time.start / 1000
    }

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
        self.interruptions.iter().any(|own| own.fall.is_outage() && own.end.is_none())
    }

    /// Returns its timeline, with the lanes in the order of their first spans. An outage that outlasts the incident is cut off.
    #[must_use]
    pub fn timeline(&self) -> Vec<(Lane<'a>, Vec<Span<'a>>)> {
        let mut spans = self.spans.clone();
        for own in self.interruptions.iter().filter(|own| own.fall.is_outage()) {
            let lane = Lane::Resource(&own.fall.place.resource);
            let time = own.at..own.downtime(self.time.end).end.min(self.time.end);
            spans.push(Span { lane, phase: Phase::Down, time, text: "down".to_owned() });
            let unnoticed = own.fall.unnoticed.filter(|_| own.fall.is_own_failure());
            spans.extend(detection(lane, own.at, unnoticed));
        }
        spans.sort_by_key(|span| (matches!(span.lane, Lane::Resource(_)), span.time.start));
        let mut positions = BTreeMap::new();
        let mut lanes: Vec<(Lane<'a>, Vec<Span<'a>>)> = Vec::new();
        for span in spans {
            let position = *positions.entry(span.lane).or_insert(lanes.len());
            match lanes.get_mut(position) {
                Some((_, own)) => own.push(span),
                None => lanes.push((span.lane, vec![span])),
            }
        }
        lanes.iter_mut().for_each(|(_, own)| own.sort_by_key(|span| span.phase));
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
    actions: BTreeMap<&'a Place, (Millis, &'a str)>,
}

/// Returns the span of an action.
fn action<'a>(place: &'a Place, task: &str, time: Range<Millis>, failure: Option<&str>) -> Span<'a> {
    let (phase, text) = match (failure, task) {
        (Some(reason), _) => (Phase::Failure, format!("{task} on {} fails: {reason}", place.node)),
        (None, "stop" | "demote") => (Phase::Stop, format!("{task} on {}", place.node)),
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
                    spans.push(Span {
                        lane,
                        phase: Phase::Failure,
                        time: *at..*at,
                        text: format!("fencing fails: {reason}"),
                    });
                }
            }
            Fact::Begin { place, task } => drop(self.actions.insert(place, (*at, task))),
            Fact::End { place, task, took, failure } => {
                let begin = self.actions.remove(place).filter(|(_, own)| own == task).map(|(begin, _)| begin);
                let begin = begin.unwrap_or(at.saturating_sub(*took).clamp(0, *at));
                spans.push(action(place, task, begin..*at, failure.as_deref()));
                if task == "stop" && failure.is_some() {
                    self.fencings.entry(&place.node).or_insert(*at);
                }
            }
            _ => {}
        }
    }
}

/// Returns the first cause of a period, or `None` if nothing went wrong in it and nothing was interrupted.
fn first_cause(entries: &[Entry], interruptions: &[Interruption<'_>], absences: &[Absence<'_>]) -> Option<String> {
    let describe_loss = |node: &str, at| {
        let absence = absences.iter().rfind(|own| own.node == node && own.covers(at));
        let cause = absence.and_then(Absence::describe_cause).map(|cause| format!(": {cause}"));
        format!("{node} was lost{}", cause.unwrap_or_default())
    };
    let mishap = entries.iter().find_map(|Entry { at, fact }| match fact {
        Fact::Node { node, state: Presence::Lost, .. } => Some((*at, describe_loss(node, *at))),
        Fact::End { place, task, failure: Some(reason), .. } => {
            Some((*at, format!("{}: its {task} failed on {}: '{reason}'", place.resource, place.node)))
        }
        Fact::Fencing { .. } | Fact::Observation(Observation { sign: Sign::DoubleRun { .. }, .. }) => {
            Some((*at, fact.to_string()))
        }
        _ => None,
    });

    let Some(first) = interruptions.first() else { return mishap.map(|(_, text)| text) };
    let cause = &first.fall.cause;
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

impl Journal {
    /// Returns the incidents, the oldest first. Actions that have not ended last until `now`.
    #[must_use]
    pub fn incidents(&self, now: Millis) -> Vec<Incident<'_>> {
        let (mut pending, mut spans) = (Pending::default(), Vec::new());
        self.entries.iter().for_each(|entry| pending.follow(entry, &mut spans));
        spans.extend(
            pending.actions.into_iter().map(|(place, (begin, task))| action(place, task, begin..now.max(begin), None)),
        );
        spans.sort_by_key(|span| span.time.end);
        let waits = spans.iter().filter(|span| span.phase != Phase::Detection).map(|span| span.time.clone());
        // The fencing is still awaited if a node has rejoined in the meantime.
        let absences = self.absences();
        let waits = waits.chain(absences.iter().filter_map(|own| Some(own.at..own.fencing()?.at)));
        let events = self.entries.iter().filter(|entry| !entry.fact.is_background());
        let mut times: Vec<Range<Millis>> = events.map(|entry| entry.at..entry.at).chain(waits).collect();
        times.sort_by_key(|time| time.start);
        times.dedup_by(|next, period| {
            let is_near = next.start < period.end + CALM;
            period.end = if is_near { period.end.max(next.end) } else { period.end };
            is_near
        });
        let interruptions = self.interruptions();
        let incident = |time: Range<Millis>| {
            let entries = within(&self.entries, &time, |entry| entry.at);
            let interruptions = within(&interruptions, &time, |own| own.at).to_vec();
            let cause = first_cause(entries, &interruptions, &absences)?;
            let spans = within(&spans, &time, |span| span.time.end).to_vec();
            Some(Incident { time, cause, entries, interruptions, spans })
        };
        times.into_iter().filter_map(incident).collect()
    }
}

/// Returns those of the sorted items whose times lie in a period, with both its ends.
pub(super) fn within<'a, T>(items: &'a [T], period: &Range<Millis>, time: impl Fn(&T) -> Millis) -> &'a [T] {
    let begin = items.partition_point(|item| time(item) < period.start);
    &items[begin..items.partition_point(|item| time(item) <= period.end).max(begin)]
}
