//! Finds the last stop or move of a resource in the scheduler's saved inputs.
//!
//! One move can take several transitions, because the DC plans again after each surprise. An *episode* therefore begins with the
//! first transition that interrupts the resource for a reason, and ends with the last one that starts it.

use crate::{
    Trigger,
    forecast::input_like,
    plan,
    trigger::{History, Search},
};
use core_cib_model::status::{ResourceHistory, names};
use core_scheduler::{Happening, Plan, Story};
use core_status::{HistoryEntry, Input, RscId, Status, Task};
use std::{collections::BTreeSet, ops::ControlFlow};

/// The attributes by which an operation is recognised in the history.
const IDENTITY: [&str; 3] = [names::TRANSITION_KEY, names::OPERATION_KEY, names::LAST_RC_CHANGE];

/// The story of an episode.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tale {
    /// What happened, and why.
    pub story: Story,
    /// When the cluster decided it, in seconds since 1970.
    pub at: i64,
    /// The name of the input in which it did.
    pub source: String,
    /// If the resource stopped and has started again since: when, and on which node.
    pub return_to: Option<(i64, String)>,
    /// What had changed since the previous input. Its time is that of the decision.
    pub trigger: Option<Trigger>,
}

/// The sign that another node was the DC when the resource last started or stopped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Elsewhere {
    /// When the resource started or stopped, in seconds since 1970.
    pub at: i64,
    /// The nodes that may have the inputs: the DC, or the other cluster nodes if this one is the DC.
    pub nodes: Vec<String>,
}

/// A recovery that has not ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Awaited {
    /// The lost node that had the resource. Nothing happens before it is fenced.
    pub node: String,
    /// Whether other nodes have instances of it.
    pub is_partial: bool,
    /// What the cluster then intends to do.
    pub plan: Story,
}

/// The result of an inquiry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    /// The last episode in this node's inputs.
    pub tale: Option<Tale>,
    /// See [`Elsewhere`].
    pub elsewhere: Option<Elsewhere>,
    /// See [`Awaited`]. There is no tale then, because the saved plans have not been carried out.
    pub awaited: Option<Awaited>,
    /// The resource's failed actions in the cluster's history, each with its time in seconds since 1970.
    pub failures: Vec<(i64, String)>,
    /// Whether the cluster or any input has the resource.
    pub is_known: bool,
    /// The number of inputs that were read.
    pub inputs: usize,
}

/// The resource's last start or stop in the cluster's history, while no input is known to have planned it.
#[derive(Debug)]
struct Trail {
    /// Its [`IDENTITY`].
    identity: [Option<String>; 3],
    elsewhere: Elsewhere,
    /// Whether an input from before it was read.
    is_passed: bool,
}

/// A search through inputs, from the newest to the oldest.
#[derive(Debug)]
pub struct Inquiry {
    name: String,
    /// The time after which episodes do not count, in seconds since 1970.
    until: i64,
    trail: Option<Trail>,
    /// What happens to the resource in the next newer state.
    next: Option<Happening>,
    /// The oldest of the newer plans that start the resource where it has ended up.
    start: Option<(Plan, RscId)>,
    /// The oldest known plan of the episode, with its story.
    beginning: Option<(Plan, Story)>,
    answer: Answer,
}

/// Returns the last start or stop of a resource in a cluster's history. `local_node` is the name of this node.
fn find_trail(status: &Status, rsc: RscId, local_node: &str) -> Option<Trail> {
    let (input, cib) = (&status.input, &status.input.cib);
    let names: Vec<&str> =
        status.resources.primitives(rsc).into_iter().map(|part| status.resources.printable_id(part)).collect();
    let histories =
        names.iter().flat_map(|name| cib.with_id(name)).filter_map(|element| ResourceHistory::of(cib, *element));
    let entries =
        histories.flat_map(ResourceHistory::entries).filter_map(|entry| HistoryEntry::read(input, entry.element()));
    let last = entries
        .filter(|entry| {
            matches!(entry.task, Task::Start | Task::Stop | Task::MigrateFrom | Task::Promote | Task::Demote)
        })
        .max_by_key(|entry| entry.changed)?;
    let is_other = |node: &core_status::NodeIndex| {
        !status[*node].name.eq_ignore_ascii_case(local_node) && !status.is_guest_or_remote(*node)
    };
    let nodes = status.dc.filter(is_other).map_or_else(|| status.nodes.ids().filter(is_other).collect(), |dc| vec![dc]);
    let elsewhere =
        Elsewhere { at: last.changed?, nodes: nodes.into_iter().map(|node| status[node].name.clone()).collect() };
    let identity = IDENTITY.map(|name| last.view(cib).text(name).map(str::to_owned));
    (!elsewhere.nodes.is_empty()).then_some(Trail { identity, elsewhere, is_passed: false })
}

/// Returns the actions of a resource that have failed up to a time, the oldest first.
fn failed_actions(status: &Status, rsc: RscId, until: i64) -> Vec<(i64, String)> {
    let parts = status.resources.primitives(rsc);
    let own = status.failures.iter().filter(|failure| parts.contains(&failure.rsc) && failure.entry.interval == 0);
    let described = own.filter_map(|failure| {
        let (name, node) = (status.resources.printable_id(failure.rsc), &status[failure.node].name);
        let at = failure.entry.changed.filter(|at| *at <= until)?;
        Some((at, format!("the {} of {name} has failed on {node}", failure.entry.task)))
    });
    described.collect::<BTreeSet<_>>().into_iter().collect()
}

impl Inquiry {
    /// Begins an inquiry. `until` is the latest time of interest in seconds since 1970. `live` is the cluster as it is now, with
    /// the name of this node.
    #[must_use]
    pub fn new(name: &str, until: Option<i64>, live: Option<(Input, &str)>) -> Inquiry {
        let until = until.unwrap_or(i64::MAX);
        let mut inquiry = Inquiry {
            name: name.to_owned(),
            until,
            trail: None,
            next: None,
            start: None,
            beginning: None,
            answer: Answer::default(),
        };
        let Some((input, local_node)) = live else { return inquiry };
        let status = Status::read(input);
        if let Some(rsc) = status.resources.find_for_user(name) {
            inquiry.answer.is_known = true;
            inquiry.trail = find_trail(&status, rsc, local_node).filter(|trail| trail.elsewhere.at <= until);
            let lost =
                status.resources.active_nodes(rsc).into_iter().map(|node| &status[node]).find(|node| node.is_unclean());
            let lost = lost.filter(|_| until >= status.input.now.timestamp()).map(|node| node.name.clone());
            let is_partial = status.resources.active_nodes(rsc).into_iter().any(|node| !status[node].is_unclean());
            inquiry.answer.failures = failed_actions(&status, rsc, until);
            let story = plan(status).0.story(rsc);
            inquiry.next = Some(story.end().happening.clone());
            inquiry.answer.awaited = lost.map(|node| Awaited { node, is_partial, plan: story });
        }
        inquiry
    }

    /// Reads the next older input, whose time is that of its transition. Breaks when older inputs can add nothing.
    pub fn read(&mut self, input: Input, source: &str) -> ControlFlow<()> {
        if self.answer.awaited.is_some() {
            return ControlFlow::Break(());
        }
        self.answer.inputs += 1;
        let at = input.now.timestamp();
        let (plan, _) = plan(Status::read(input));
        let Some(rsc) = plan.status().resources.find_for_user(&self.name) else {
            return if self.answer.tale.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
        };
        self.answer.is_known = true;
        let story = plan.story(rsc);
        let happening = story.end().happening.clone();
        self.follow_trail(plan.status(), &happening);
        let next = self.next.replace(happening.clone());
        if let Some(tale) = &mut self.answer.tale {
            // an earlier attempt at the same
            let Some((first, told)) = self.beginning.take() else { return ControlFlow::Break(()) };
            if told != story && tale.story != story {
                let input = &first.status().input;
                let history = History::between(&plan.status().input, input);
                let mut search = Search::new(&history, &input.cib, &first, tale.at.saturating_mul(1000));
                tale.trigger = search.trigger_of(&told, &|cib| input_like(input, cib.clone()));
                return ControlFlow::Break(());
            }
            self.beginning = Some((plan, story));
            tale.at = at;
            source.clone_into(&mut tale.source);
            return ControlFlow::Continue(());
        }
        let is_revoked = matches!(happening, Happening::Stops(_) | Happening::Moves(..) | Happening::IsStuck(_))
            && !plan.status()[rsc].has_instances()
            && matches!(&next, Some(Happening::Stays(node)) if Some(node.as_str()) == happening.interrupted_on());
        if happening.interrupted_on().is_some() && !is_revoked && at <= self.until {
            self.beginning = Some((plan, story.clone()));
            self.answer.tale =
                Some(self.complete(Tale { story, at, source: source.to_owned(), return_to: None, trigger: None }));
        } else if let Happening::Starts(_) = happening {
            let is_final =
                self.start.as_ref().is_none_or(|(later, own)| later.story(*own).end().happening == happening);
            if is_final {
                self.start = Some((plan, rsc));
            }
        } else if happening != Happening::StaysStopped {
            self.start = None;
        }
        ControlFlow::Continue(())
    }

    /// Drops the trail if this is the newest input from before it, and plans a change of the resource.
    fn follow_trail(&mut self, status: &Status, happening: &Happening) {
        let Some(trail) = self.trail.as_mut().filter(|trail| !trail.is_passed) else { return };
        let cib = &status.input.cib;
        let is_it = |node| {
            IDENTITY.iter().zip(&trail.identity).all(|(name, value)| cib.attribute(node, name) == value.as_deref())
        };
        trail.is_passed = !cib.walk(cib.root()).nodes().any(is_it);
        if trail.is_passed && !happening.is_steady() && *happening != Happening::StaysStopped {
            self.trail = None;
        }
    }

    /// Adds the end of an episode to its beginning. If the resource has started elsewhere than planned, the later plan has
    /// the reason.
    fn complete(&mut self, mut tale: Tale) -> Tale {
        let Some((later, rsc)) = self.start.take() else { return tale };
        let planned = tale.story.end().happening.clone();
        let Happening::Starts(node) = later.story(rsc).end().happening.clone() else { return tale };
        match planned.started_on() {
            None => tale.return_to = Some((later.status().input.now.timestamp(), node)),
            Some(target) if target != node => tale.story = later.story_after(rsc, &tale.story),
            Some(_) => {}
        }
        tale
    }

    /// Returns the result.
    #[must_use]
    pub fn finish(self) -> Answer {
        let elsewhere = self.trail.filter(|_| self.answer.awaited.is_none()).map(|trail| trail.elsewhere);
        Answer { elsewhere, ..self.answer }
    }
}
