//! Asks the scheduler why the DC has ordered an action.
//!
//! The DC's input is not known, but the CIB before the first action of a transition is nearly always the same. If a loss, a fencing or
//! a user has changed it since the DC planned, an earlier one has the reason.

use super::{Cause, Link, Millis, Moment, Origin, Place, RoleLoss, fact::shorten, fencing::reason_in};
use crate::{
    Trigger,
    trigger::{History, Search},
};
use core_messages::controller::TransitionKey;
use core_scheduler::{Chapter, Ground, Motive, NodeState, Plan, Story, Tense};
use core_status::{RscId, Status};
use core_xml::Document;
use std::{cell::OnceCell, collections::BTreeMap, rc::Rc};

/// Number of earlier CIBs that are kept to explain a plan: those before the first changes of a series, and the one before the last
/// change of the membership.
const EARLIER_MAX: usize = 3;
/// Time after which another series of changes begins.
const SERIES_MAX: Millis = 3000;

/// A CIB that the DC may have planned on.
#[derive(Debug)]
struct Earlier {
    cib: Document,
    at: Millis,
    /// It is made when it is needed.
    plan: OnceCell<Plan>,
}

impl Earlier {
    fn plan(&self, moment: Moment<'_>) -> &Plan {
        self.plan.get_or_init(|| plan_for(&self.cib, moment))
    }
}

/// What the scheduler says about the latest actions.
#[derive(Clone, Debug, Default)]
pub(super) struct Reasons {
    /// The last plan, with the key of an action of its transition.
    plan: Option<(Option<TransitionKey>, Rc<Plan>)>,
    /// The CIBs that were kept since that plan, and those that were kept before it.
    earlier: [Vec<Rc<Earlier>>; 2],
    /// What the plans have said about the instances that were last stopped, demoted or migrated, each with its trigger.
    stories: BTreeMap<Place, (Story, Option<Trigger>)>,
    /// The recent changes, and the search among them for the last plan.
    history: History,
    search: Option<Search>,
    /// The last failure of each resource that has not been started since.
    failures: BTreeMap<String, Cause>,
}

fn plan_for(cib: &Document, moment: Moment<'_>) -> Plan {
    crate::plan(Status::read((moment.read)(cib))).0
}

/// Returns the primitives that have a name in the history. The instances of an anonymous clone share theirs.
pub(super) fn primitives_named<'a>(status: &'a Status, name: &'a str) -> impl Iterator<Item = RscId> + 'a {
    status.resources.ids().filter(move |rsc| status[*rsc].is_primitive() && status.resources.printable_id(*rsc) == name)
}

/// Returns the story of the instance that is active in a place, if a plan interrupts it.
fn story_at(plan: &Plan, place: &Place) -> Option<Story> {
    let status = plan.status();
    let node = status.nodes.find(&place.node)?;
    let rsc = primitives_named(status, &place.resource).find(|rsc| status[*rsc].running_on.contains(&node))?;
    Some(plan.story(rsc)).filter(|story| story.end().happening.interrupted_on().is_some())
}

/// Returns whether an operation of the instance in a place runs on another, healthy node. The DC would await it instead of planning.
fn is_busy_elsewhere(status: &Status, place: &Place) -> bool {
    let node = status.nodes.find(&place.node);
    let mut own = primitives_named(status, &place.resource)
        .filter(|rsc| node.is_some_and(|node| status[*rsc].running_on.contains(&node)));
    own.any(|rsc| status[rsc].pending.as_ref().is_some_and(|(_, on)| Some(*on) != node && !status[*on].is_unclean()))
}

fn origin_of(motive: &Motive) -> Origin {
    match &motive.ground {
        Ground::Node(NodeState::Lost) => Origin::Loss,
        Ground::Node(NodeState::Fenced(_)) => Origin::Fencing,
        Ground::Failure(_) | Ground::MultiplyActive | Ground::Node(NodeState::FailedStandby | NodeState::Unhealthy) => {
            Origin::Failure
        }
        Ground::Node(_) => Origin::Shutdown,
        Ground::NoQuorum => Origin::Quorum,
        _ => Origin::Configuration,
    }
}

fn link_of(chapter: &Chapter) -> Link {
    Link { resource: chapter.resource.clone(), reason: shorten(&chapter.reasons(Tense::Past)) }
}

impl Cause {
    /// Returns the cause that a plan gives.
    pub(crate) fn of_story(story: &Story, trigger: Option<Trigger>) -> Cause {
        let first = story.beginning();
        let motive = first.motives.iter().find(|motive| motive.ground == Ground::NoQuorum).or(first.main_motive());
        Cause {
            origin: motive.map_or(Origin::Configuration, origin_of),
            node: motive.and_then(|motive| motive.nodes.first().cloned()),
            chain: story.chapters().iter().map(link_of).collect(),
            trigger: trigger.map(Box::new),
        }
    }
}

impl Reasons {
    /// Returns whether the last plan is that of an action's transition.
    pub(super) fn has_plan_for(&self, key: Option<&TransitionKey>) -> bool {
        let own = self.plan.as_ref().and_then(|(own, _)| own.as_ref());
        own.zip(key).is_some_and(|(own, key)| own.transition == key.transition && own.controller == key.controller)
    }

    /// Returns the record of changes in which triggers are looked for.
    pub(super) fn history(&mut self) -> &mut History {
        &mut self.history
    }

    /// Plans the transition of an action.
    pub(super) fn plan(&mut self, key: Option<TransitionKey>, cib: &Document, moment: Moment<'_>) {
        let cib = self.history.with_failure_times(cib);
        let plan = plan_for(&cib, moment);
        self.search = Some(Search::new(&self.history, &cib, &plan, moment.now));
        self.plan = Some((key, Rc::new(plan)));
        self.earlier = [Vec::new(), std::mem::take(&mut self.earlier[0])];
    }

    /// Keeps a CIB on which the DC may have planned the next transition.
    pub(super) fn keep(&mut self, cib: &Document, changes_membership: bool, now: Millis) {
        let kept = &mut self.earlier[0];
        if kept.first().is_some_and(|first| first.at.abs_diff(now) > SERIES_MAX.unsigned_abs()) {
            kept.clear();
        }
        if kept.len() < EARLIER_MAX || changes_membership {
            kept.truncate(EARLIER_MAX);
            kept.push(Rc::new(Earlier { cib: cib.clone(), at: now, plan: OnceCell::new() }));
        }
    }

    /// Finds out why the last plan's transition interrupts an instance. `is_known` says that the instance has worked until now.
    pub(super) fn explain(&mut self, place: &Place, is_known: bool, moment: Moment<'_>) {
        let mut story = self.plan.as_ref().and_then(|(_, plan)| story_at(plan, place));
        let mut trigger = None;
        if is_known {
            let plans = self.earlier[1].iter().map(|own| own.plan(moment));
            let mut idle = plans.filter(|plan| !is_busy_elsewhere(plan.status(), place));
            story = story.or_else(|| idle.find_map(|plan| story_at(plan, place)));
            trigger = story.as_ref().and_then(|story| self.search.as_mut()?.trigger_of(story, moment.read));
        }
        self.stories.remove(place);
        self.stories.extend(story.map(|story| (place.clone(), (story, trigger))));
    }

    /// Returns the scheduler's reason to fence a node in the CIBs of the last seconds.
    pub(super) fn recent_reason_to_fence(&self, node: &str, moment: Moment<'_>) -> Option<String> {
        let mut recent = self.earlier.iter().flatten().filter(|own| moment.now - own.at <= SERIES_MAX);
        recent.find_map(|own| reason_in(own.plan(moment), node))
    }

    /// Records the last failure of a resource, or that it has been started since.
    pub(super) fn set_failure(&mut self, resource: &str, failure: Option<Cause>) {
        match failure {
            Some(failure) => self.failures.insert(resource.to_owned(), failure),
            None => self.failures.remove(resource),
        };
    }

    /// Forgets a resource.
    pub(super) fn remove(&mut self, resource: &str) {
        self.stories.retain(|place, _| place.resource != resource);
        self.failures.remove(resource);
    }

    /// Returns the cause of what [`Reasons::explain`] has found.
    ///
    /// A plan only knows the present. If a resource in its story is down already, the cause of that is the first one. `outage_of`
    /// returns its role loss.
    pub(super) fn cause<'a>(&'a self, place: &Place, outage_of: impl Fn(&str) -> Option<&'a RoleLoss>) -> Cause {
        let Some((story, trigger)) = self.stories.get(place) else {
            let reason = "the DC had planned on a state that this node did not see";
            return Cause::direct(Origin::Unseen, place, reason.to_owned());
        };
        let chapters = story.chapters();
        let earlier_cause = |(index, chapter): (usize, &Chapter)| {
            let outage = if index + 1 < chapters.len() { outage_of(&chapter.resource) } else { None };
            // after a failed probe or migration, the scheduler presumes that
            let is_about_copies = chapter.motives.iter().all(|motive| motive.ground == Ground::MultiplyActive);
            let failure = if is_about_copies { self.failures.get(&chapter.resource) } else { None };
            Some((index + 1, outage.map(|loss| &loss.cause).or(failure)?.clone()))
        };
        match chapters.iter().enumerate().rev().find_map(earlier_cause) {
            Some((told, mut cause)) => {
                cause.chain.extend(chapters[told..].iter().map(link_of));
                cause
            }
            None => Cause::of_story(story, trigger.clone()),
        }
    }

    /// Returns why the last plan starts a resource in a place, and not where it has failed.
    pub(super) fn reason_for_start(&self, place: &Place, failure: &RoleLoss) -> Option<String> {
        let (plan, earlier) = (&self.plan.as_ref()?.1, &self.stories.get(&failure.place)?.0);
        let mut stories = primitives_named(plan.status(), &place.resource).map(|rsc| plan.story_after(rsc, earlier));
        let story = stories.find(|story| story.end().happening.started_on() == Some(&place.node))?;
        (failure.place.node != place.node).then(|| shorten(&story.end().reasons(Tense::Past)))
    }
}
