//! Tells the last interruption of a resource: what has happened from the first cause on, and what is still awaited.

use super::{
    Absence, Entry, Fact, Interruption, Journal, Level, Link, Millis, Observation, Origin, Presence, Sign,
    incident::{CALM, Incident, within},
};
use crate::word;
use core_scheduler::{Happening, Story, Tense, enumerate};
use core_status::{Input, RscId, Status};
use std::{collections::BTreeMap, ops::Range};

/// Maximum number of failed actions that an account lists.
const FAILURES_MAX: usize = 5;
/// Time from which it is told that a fault can have gone unnoticed.
const NOTICEABLE: Millis = 500;

/// What the running cluster says about a resource.
#[derive(Clone, Debug)]
pub struct Present {
    /// The names of its primitives in the history.
    pub(crate) names: Vec<String>,
    pub(crate) status: Status,
    pub(crate) rsc: RscId,
}

impl Present {
    /// Returns `None` if the cluster has no resource with this id.
    #[must_use]
    pub fn of(input: Input, id: &str) -> Option<Present> {
        let status = Status::read(input);
        let rsc = status.resources.find_for_user(id)?;
        let names =
            status.resources.primitives(rsc).into_iter().map(|part| status.resources.printable_id(part).to_owned());
        let mut names: Vec<String> = names.collect();
        // the id of a primitive in a cloned group stands for that primitive
        if names.iter().any(|name| name == id) {
            names = vec![id.to_owned()];
        }
        Some(Present { names, status, rsc })
    }

    /// Returns whether a node waits for its fencing.
    fn is_unclean(&self, node: &str) -> bool {
        self.status.nodes.find(node).is_some_and(|node| self.status[node].is_unclean())
    }

    /// Returns what the cluster intends to do with the resource.
    pub(crate) fn plan(&self) -> Story {
        crate::plan(self.status.clone()).0.story(self.rsc)
    }
}

/// The last interruption of a resource.
#[derive(Clone, Debug)]
pub struct Account<'a> {
    /// The interruption.
    pub interruption: Interruption<'a>,
    /// The loss or fencing of a node that has caused it.
    pub absence: Option<Absence<'a>>,
    /// When its incident began.
    pub incident_start: Millis,
    /// The plan that its facts come from, if the node has not seen them happen.
    pub planned: Option<&'a Story>,
    journal: &'a Journal,
    /// All interruptions of its incident.
    others: Vec<Interruption<'a>>,
    present: Option<&'a Present>,
}

impl Journal {
    /// Returns the last double run of a resource within a period.
    #[must_use]
    pub fn last_double_run(&self, id: &str, period: &Range<Millis>, present: Option<&Present>) -> Option<&Observation> {
        let is_own = |name: &String| present.map_or(name == id, |present| present.names.contains(name));
        let mut recent = self.observations().filter(|own| period.contains(&own.at));
        recent.rfind(|own| matches!(&own.sign, Sign::DoubleRun { resource, .. } if is_own(resource)))
    }

    /// Returns the account of a resource's last interruption up to a time. Of those in one incident, that is the last outage, from
    /// its first role loss on.
    #[must_use]
    pub fn account<'a>(&'a self, id: &str, until: Millis, present: Option<&'a Present>) -> Option<Account<'a>> {
        let is_own = |own: &&Interruption<'_>| {
            let name = &own.loss.place.resource;
            own.at <= until && present.map_or(name == id, |present| present.names.contains(name))
        };
        let last_in = |incident: &Incident<'_>| incident.interruptions.iter().rfind(is_own).map(|own| own.at);
        let incident = self.incidents(0).into_iter().max_by_key(last_in)?;
        let others = incident.interruptions;
        let own: Vec<&Interruption<'_>> = others.iter().filter(is_own).collect();
        let last = **own.iter().rfind(|own| own.loss.is_outage()).or(own.last())?;
        // the outages that overlap the last one are parts of it
        let is_part = |own: &&&Interruption<'_>| own.loss.is_outage() && own.downtime(Millis::MAX).end >= last.at;
        let interruption = own.iter().filter(is_part).min_by_key(|own| own.end.is_some()).map_or(last, |own| **own);

        let cause = &interruption.loss.cause;
        let is_behind = |own: &Absence<'_>| Some(&own.node) == cause.node.as_ref() && own.covers(interruption.at);
        let has_lost_node = matches!(cause.origin, Origin::Loss | Origin::Fencing);
        let absence = if has_lost_node { self.absences().into_iter().rfind(is_behind) } else { None };
        Some(Account {
            interruption,
            absence,
            incident_start: incident.time.start,
            planned: None,
            journal: self,
            others,
            present,
        })
    }
}

/// Formats a duration, such as `0.4 s`, `12 s` or `3 h 5 min`.
#[must_use]
pub fn format_duration(duration: Millis) -> String {
    match duration.max(0) / 1000 {
        0..10 => format!("{}.{} s", duration.max(0) / 1000, duration.max(0) % 1000 / 100),
        seconds @ 10..120 => format!("{seconds} s"),
        seconds @ 120..3600 => format!("{} min {} s", seconds / 60, seconds % 60),
        seconds => format!("{} h {} min", seconds / 3600, seconds % 3600 / 60),
    }
}

/// Does the same as [`format_duration`], but rounds up.
#[must_use]
pub fn format_upper_bound(duration: Millis) -> String {
    let unit = match duration {
        ..10_000 => 100,
        10_000..3_600_000 => 1000,
        _ => 60_000,
    };
    format_duration(duration.saturating_add(unit - 1))
}

pub(super) fn times(count: usize) -> String {
    if count == 1 { "once".to_owned() } else { format!("{count} times") }
}

impl<'a> Account<'a> {
    /// Returns each link of the cause, with what has become of its resource if that was interrupted.
    pub fn links(&self) -> impl Iterator<Item = (&'a Link, Option<Happening>)> {
        self.interruption.loss.cause.chain.iter().enumerate().map(|(index, link)| {
            if let Some(chapter) = self.planned.and_then(|story| story.chapters().get(index)) {
                return (link, Some(chapter.happening.clone()));
            }
            let all = [&self.interruption].into_iter().chain(&self.others);
            (link, all.into_iter().find(|own| own.loss.place.resource == link.resource).map(Interruption::happening))
        })
    }

    /// Returns the node whose fencing the resource waits for.
    #[must_use]
    pub fn awaited_fencing(&self) -> Option<&'a str> {
        let loss = self.interruption.loss;
        let (Some(present), None) = (self.present, self.interruption.end) else { return None };
        let mut nodes = [&loss.place.node].into_iter().chain(&loss.cause.node);
        nodes.find(|node| present.is_unclean(node)).map(String::as_str)
    }

    /// Returns the entries from `before` the interruption's begin to its end.
    fn entries(&self, before: Millis) -> &'a [Entry] {
        let end = self.interruption.end.map_or(Millis::MAX, |end| end.at);
        within(self.journal.entries(), &(self.interruption.at.saturating_sub(before)..end), |entry| entry.at)
    }

    /// Returns the results of the fencing of the instance's node and of the cause's, until these were back.
    fn fencings(&self) -> impl Iterator<Item = &'a Entry> {
        let loss = self.interruption.loss;
        let is_meant = move |node: &String| *node == loss.place.node || Some(node) == loss.cause.node.as_ref();
        let at = self.interruption.at;
        let is_back = move |entry: &&Entry| {
            entry.at > at && matches!(&entry.fact, Fact::Node { node, state: Presence::Online, .. } if is_meant(node))
        };
        let entries = self.entries(if loss.is_presumed { loss.unnoticed.unwrap_or(CALM) } else { 0 }).iter();
        entries
            .take_while(move |entry| !is_back(entry))
            .filter(move |entry| matches!(&entry.fact, Fact::Fencing { node, .. } if is_meant(node)))
    }

    /// Returns the account as paragraphs. `clock` formats a time.
    #[must_use]
    pub fn tell(&self, clock: &dyn Fn(Millis) -> String) -> Vec<String> {
        let mut course = Vec::new();
        course.extend(self.tell_uncertainty());
        course.extend(self.tell_missing_votes());
        course.extend(self.tell_change(clock));
        course.extend(self.tell_course(clock));
        course.extend(self.absence.as_ref().and_then(Absence::tell_agent_errors));
        course.extend(self.tell_end(clock));
        course.extend(self.tell_earlier(clock));
        let paragraphs =
            [self.tell_cause(clock), course.join(" "), self.tell_awaited(clock), self.tell_blind_spots(clock)];
        paragraphs.into_iter().filter(|paragraph| !paragraph.is_empty()).collect()
    }

    /// Tells what has happened, from the first cause to the resource.
    fn tell_cause(&self, clock: &dyn Fn(Millis) -> String) -> String {
        let Interruption { at, loss, end, is_migration, .. } = self.interruption;
        let (name, node, begin) = (&loss.place.resource, &loss.place.node, clock(at));
        let is_demotion = loss.from == Level::Promoted;
        let event = match end {
            _ if self.planned.is_some() && self.awaited_fencing().is_some() => {
                format!("{name} is not recovered from {node} yet")
            }
            _ if let Some(story) = self.planned => format!("{} at {begin}", story.end().event(Tense::Past)),
            Some(end) if is_migration => {
                format!("{name} migrated from {node} to {} at {begin}", end.node.unwrap_or_default())
            }
            _ if loss.cause.origin == Origin::Unseen && loss.is_presumed => {
                format!("{name} had left {node} by {begin}")
            }
            _ if !loss.is_outage() => {
                format!("{name} lost its instance on {node} at {begin}, while the others kept running")
            }
            None if is_demotion => format!("{name} has had no promoted instance since {begin}"),
            None => format!("{name} has been down since {begin}"),
            Some(end) => {
                let state = if is_demotion { "had no promoted instance" } else { "was down" };
                let unnoticed = self.interruption.unnoticed();
                let least = format_duration(end.at - at);
                let most = format_upper_bound(end.at - at + unnoticed.unwrap_or(0));
                match (end.is_found, unnoticed) {
                    (true, None) => format!("{name} {state} for an unknown time, as noticed at {begin}"),
                    (true, _) => format!("{name} {state} for at most {most}, as noticed at {begin}"),
                    (false, None) => format!("{name} {state} for at least {least}, as noticed at {begin}"),
                    (false, Some(..NOTICEABLE)) => format!("{name} {state} for {least} from {begin}"),
                    (false, _) => format!("{name} {state} for {least} to {most}, as noticed at {begin}"),
                }
            }
        };
        let Some((first, followers)) = loss.cause.chain.split_first() else { return event };
        let failures =
            self.fencings().filter(|entry| matches!(entry.fact, Fact::Fencing { failure: Some(_), .. })).count();
        let fencing = match self.awaited_fencing() {
            Some(node)
                if failures > 0 && loss.cause.origin == Origin::Loss && loss.cause.node.as_deref() == Some(node) =>
            {
                format!(", and its fencing has failed {}", times(failures))
            }
            _ => String::new(),
        };
        let subject = if followers.is_empty() { String::new() } else { format!(". It began with {}", first.resource) };
        let mut text = format!("{event}{subject}: {}{fencing}.", first.reason);
        for Link { resource, reason } in followers {
            text += &format!(" This affected {resource}, because {reason}.");
        }
        if let Some(trigger) = &loss.cause.trigger {
            text += &format!(" {}", trigger.tell(clock));
        }
        if let Some(absence) =
            self.absence.as_ref().filter(|own| loss.cause.origin == Origin::Loss && !own.evidence.is_empty())
        {
            text += &format!(" {}", absence.tell_cause());
        }
        text
    }

    fn tell_uncertainty(&self) -> Option<String> {
        let loss = self.interruption.loss;
        match loss.unnoticed {
            _ if loss.cause.origin == Origin::Unseen || self.planned.is_some() => None,
            Some(..NOTICEABLE) => None,
            Some(_) if self.interruption.end.is_some() => None,
            Some(limit) => Some(format!("The fault may have gone unnoticed for up to {}.", format_upper_bound(limit))),
            None => Some("The fault may have gone unnoticed for some time.".to_owned()),
        }
    }

    /// Tells which nodes had left when the resource was stopped for lack of quorum.
    fn tell_missing_votes(&self) -> Option<String> {
        if self.interruption.loss.cause.origin != Origin::Quorum {
            return None;
        }
        let before = within(self.journal.entries(), &(0..self.interruption.at), |entry| entry.at);
        let mut states = BTreeMap::new();
        for entry in before.iter().rev().take_while(|entry| !matches!(entry.fact, Fact::Gap(_))) {
            if let Fact::Node { node, state, .. } = &entry.fact {
                states.entry(node).or_insert(*state);
            }
        }

        states.retain(|_, state| matches!(state, Presence::Lost | Presence::Stopped));
        let gone: Vec<String> = states.iter().map(|(node, state)| format!("{node} ({})", word(state))).collect();
        (!gone.is_empty()).then(|| format!("This partition was missing {}.", enumerate(&gone)))
    }

    /// Tells the last change of the configuration before a planned interruption, if it is recent and no trigger is known.
    fn tell_change(&self, clock: &dyn Fn(Millis) -> String) -> Option<String> {
        let cause = &self.interruption.loss.cause;
        if !cause.is_planned() || cause.trigger.is_some() {
            return None;
        }
        let begin = self.others.first()?.at;
        let before = within(self.journal.entries(), &(begin - CALM..self.interruption.at), |entry| entry.at);
        before.iter().rev().find_map(|entry| match &entry.fact {
            Fact::Configuration(ids) if !ids.is_empty() => {
                Some(format!("The configuration was last changed at {}: {}.", clock(entry.at), enumerate(ids)))
            }
            _ => None,
        })
    }

    /// Tells the failed actions of the resources in the chain, and the fencing.
    fn tell_course(&self, clock: &dyn Fn(Millis) -> String) -> Vec<String> {
        let chain = &self.interruption.loss.cause.chain;
        let is_outage = self.interruption.loss.is_outage();
        let later = self.entries(0).iter().filter(|entry| entry.at > self.interruption.at && is_outage);
        let failures = later.filter_map(|entry| match &entry.fact {
            Fact::End { place, task, failure: Some(reason), .. }
                if chain.iter().any(|link| link.resource == place.resource) =>
            {
                Some((entry.at, format!("The {task} of {place} failed at {}: '{reason}'.", clock(entry.at))))
            }
            _ => None,
        });
        let mut told: Vec<(Millis, String)> = failures.take(FAILURES_MAX).collect();
        let fenced = self.fencings().enumerate().find_map(|(failures, entry)| match &entry.fact {
            Fact::Fencing { node, failure: None, client, .. } => {
                let client = client.as_ref().map_or_default(|client| format!(" at the request of {client}"));
                let after = if failures > 0 {
                    format!(", after fencing had failed {}", times(failures))
                } else {
                    String::new()
                };
                Some((entry.at, format!("{node} was fenced at {}{client}{after}.", clock(entry.at))))
            }
            _ => None,
        });
        told.extend(fenced);
        told.sort();
        told.into_iter().map(|(_, text)| text).collect()
    }

    fn tell_end(&self, clock: &dyn Fn(Millis) -> String) -> Option<String> {
        let Interruption { loss, end, is_migration, .. } = self.interruption;
        let end = end.filter(|end| !is_migration && (self.planned.is_none() || end.at > self.interruption.at))?;
        let (name, time) = (&loss.place.resource, clock(end.at));
        let Some(node) = end.node else { return Some(format!("{name} was removed from the configuration by {time}.")) };
        let verb = match (loss.from, end.is_found) {
            (Level::Promoted, false) => "was promoted",
            (Level::Promoted, true) => "was found promoted",
            (_, false) => "started",
            (_, true) => "was found running",
        };
        let reason = end.reason.filter(|reason| loss.cause.chain.iter().all(|link| link.reason != *reason));
        let reason = reason.map_or_default(|reason| format!(", because {reason}"));
        Some(format!("{name} {verb} on {node} at {time}{reason}."))
    }

    /// Tells the resource's first outage in the same incident or just before, if that had ended before this one began.
    fn tell_earlier(&self, clock: &dyn Fn(Millis) -> String) -> Option<String> {
        let Interruption { at, loss, .. } = self.interruption;
        let is_earlier = |own: &&Interruption<'_>| {
            own.loss.place.resource == loss.place.resource
                && own.loss.is_outage()
                && own.end.is_some_and(|end| end.at < at)
        };
        let mut recent = self.journal.interruptions();
        recent.retain(|own| own.end.is_some_and(|end| at - end.at < CALM));
        let first = self.others.iter().chain(&recent).find(is_earlier)?;
        let (since, cause) = (clock(first.at), first.loss.cause.summary());
        Some(format!("It had already been down shortly before, from {since} ({cause})."))
    }

    /// Tells what a resource that is still down waits for, and what the cluster intends.
    fn tell_awaited(&self, clock: &dyn Fn(Millis) -> String) -> String {
        let Interruption { loss, end, .. } = self.interruption;
        let mut told = Vec::new();
        if let Some(node) = self.awaited_fencing() {
            let last = self.fencings().last().and_then(|entry| match &entry.fact {
                Fact::Fencing { failure, .. } => failure.as_ref(),
                _ => None,
            });
            let reason = last.map_or_default(|reason| format!(" The last attempt failed with '{reason}'."));
            told.push(format!("It waits for the fencing of {node}.{reason}"));
        }
        if end.is_none() && loss.is_outage() {
            let is_own = |resource: &String| loss.cause.chain.iter().any(|link| link.resource == *resource);
            let mut entries = self.entries(0).iter().rev();
            let last = entries.find(|entry| match &entry.fact {
                Fact::Begin { place, .. } | Fact::End { place, .. } => is_own(&place.resource),
                other => matches!(other, Fact::Gap(_) | Fact::Node { state: Presence::Lost, .. }),
            });
            if let Some(Entry { at, fact: Fact::Begin { place, task } }) = last {
                told.push(format!("It waits for the {task} of {place}, which began at {}.", clock(*at)));
            }
            let plan = self.present.map(|present| present.plan().tell(Tense::Present, None));
            told.extend(plan.map(|plan| format!("The cluster's plan: {plan}")));
        }
        told.join(" ")
    }

    /// Tells the last gap since the interruption began, and whether the node's partition has lacked quorum during it.
    fn tell_blind_spots(&self, clock: &dyn Fn(Millis) -> String) -> String {
        let Interruption { at, end, .. } = self.interruption;
        let (entries, mut told) = (self.journal.entries(), Vec::new());
        let since = within(entries, &(at..Millis::MAX), |entry| entry.at);
        told.extend(since.iter().rev().find_map(|entry| match entry.fact {
            Fact::Gap(Some(begin)) => {
                Some(format!("This node saw nothing from {} to {}.", clock(begin), clock(entry.at)))
            }
            _ => None,
        }));
        let until = within(entries, &(0..end.map_or(Millis::MAX, |end| end.at)), |entry| entry.at);
        let mut changes = until.iter().rev().filter_map(|entry| match entry.fact {
            Fact::Quorum(has_quorum) => Some((entry.at, has_quorum)),
            _ => None,
        });
        let lost = changes.find(|(time, has_quorum)| !has_quorum || *time <= at).filter(|(_, has_quorum)| !has_quorum);
        if let Some(since) = lost.map(|(time, _)| clock(time)) {
            told.push(format!(
                "This node's partition had no quorum from {since}: the resource may have run in another one."
            ));
        }
        told.join(" ")
    }
}
