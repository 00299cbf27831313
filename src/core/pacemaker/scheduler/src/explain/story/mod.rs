//! Tells what happens to a resource and why, from the first cause.
//!
//! A [`Story`] has a [`Chapter`] for the resource, and one for each resource that has passed the cause on to it. `grounds` finds
//! the reasons in the recorded scores and actions, and `words` turns them into sentences.

mod grounds;
mod words;

use super::Explainer;
use crate::summary::{Difference, changes_of};
use core_status::{NodeIndex, Role, RscId};
use grounds::MotiveFinder;

pub use words::{Tense, enumerate};

/// Maximum number of chapters. Users decide how long chains of constraints are.
const CHAPTERS_MAX: usize = 50;

/// What a transition does with a primitive. The texts are names of nodes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Happening {
    /// It should leave a node or recover there, but cannot.
    IsStuck(String),
    /// It stops.
    Stops(String),
    /// It goes from the first node to the second.
    Moves(String, String),
    /// It stops and starts.
    Restarts(String),
    /// It is demoted.
    Demotes(String),
    /// It is demoted and promoted again.
    Repromotes(String),
    /// It is promoted.
    Promotes(String),
    /// It starts.
    Starts(String),
    /// Its agent reads changed parameters.
    Reloads(String),
    /// It runs on, promoted.
    StaysPromoted(String),
    /// It runs on.
    Stays(String),
    /// It does not run, and does not start.
    StaysStopped,
}

impl Happening {
    /// Returns the node on which the resource's service is interrupted, if it is.
    #[must_use]
    pub fn interrupted_on(&self) -> Option<&str> {
        match self {
            Happening::IsStuck(node)
            | Happening::Stops(node)
            | Happening::Moves(node, _)
            | Happening::Restarts(node)
            | Happening::Demotes(node)
            | Happening::Repromotes(node) => Some(node),
            _ => None,
        }
    }

    /// Returns the node on which the resource is started, if it is.
    #[must_use]
    pub fn started_on(&self) -> Option<&str> {
        match self {
            Happening::Moves(_, node) | Happening::Restarts(node) | Happening::Starts(node) => Some(node),
            _ => None,
        }
    }

    /// Returns whether the resource runs on as before.
    #[must_use]
    pub fn is_steady(&self) -> bool {
        matches!(self, Happening::Stays(_) | Happening::StaysPromoted(_) | Happening::Reloads(_))
    }
}

/// Why a node cannot run resources.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeState {
    /// It has left the cluster without stopping its resources.
    Lost,
    /// It is online, but must be fenced for this reason.
    Fenced(String),
    /// It is offline.
    Offline,
    /// It is joining.
    Joining,
    /// It is shutting down.
    Leaving,
    /// It is in standby.
    Standby,
    /// It is in standby because of `on-fail=standby`.
    FailedStandby,
    /// It is in maintenance.
    Maintenance,
    /// Its health attributes are too bad.
    Unhealthy,
}

/// A failure of a resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Breakdown {
    /// The operation, unless the history no longer has it.
    pub task: Option<String>,
    /// The fail count.
    pub count: i32,
    /// The `migration-threshold`, if the count has reached it.
    pub threshold: Option<i32>,
    /// The agent's reason, or else the meaning of its result.
    pub reason: String,
}

/// How a resource depends on another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bond {
    /// It runs with the other one.
    With,
    /// It runs apart from the other one.
    Apart,
    /// The other one runs with it, and its preferences count.
    Drawn,
    /// It starts after the other one.
    After,
    /// It runs on the node that the other one contains or connects.
    Inside,
    /// It is promoted in place of the other one.
    Successor,
}

/// The node attributes that a constraint's rule tests, each with its value on the node if it has one.
pub type Readings = Vec<(String, Option<String>)>;

/// A reason for what happens to a resource. Texts are ids of constraints unless stated otherwise.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ground {
    /// The state of the nodes.
    Node(NodeState),
    /// It has failed on the nodes.
    Failure(Breakdown),
    /// A location constraint is against the nodes.
    Ban(String, Readings),
    /// A location constraint prefers the nodes.
    Preference(String, Readings),
    /// No constraint allows the nodes in an asymmetric cluster, or they are not among its exclusive ones.
    NotAllowed,
    /// The nodes have too little capacity.
    Capacity,
    /// It is locked to a node that has shut down.
    Locked,
    /// It runs on the node, and is sticky.
    Stickiness,
    /// No node has a higher score.
    Balance,
    /// Enough instances run on other nodes.
    Surplus,
    /// Its agent gives the node the highest promotion score.
    PromotionScore,
    /// No instance has a sufficient promotion score.
    NoPromotionScore,
    /// It depends on another resource.
    Tie {
        /// The other resource.
        other: String,
        /// See [`Bond`].
        bond: Bond,
        /// What ties them, such as `colocation web-with-db` or `group shop`.
        via: Option<String>,
    },
    /// It is no longer configured.
    Removed,
    /// Its `target-role` forbids more.
    Disabled,
    /// The cluster does not manage it.
    Unmanaged,
    /// Its definition has changed.
    Changed,
    /// It is active on several nodes.
    MultiplyActive,
    /// It counts as active on the unclean node of the previous motive, too.
    Unconfirmed,
    /// The site cannot use the ticket with this name.
    Ticket(String),
    /// The option `stop-all-resources` is set.
    StopAll,
    /// The partition has no quorum.
    NoQuorum,
    /// Fencing is enabled, but there is no device.
    NoFenceDevice,
    /// The reason of the transition's summary.
    Other(String),
}

/// A ground, and the names of the nodes for which it holds. There are none if it is not about nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Motive {
    /// See [`Ground`].
    pub ground: Ground,
    /// The nodes.
    pub nodes: Vec<String>,
}

/// What happens to one resource, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chapter {
    /// The resource's id as users know it.
    pub resource: String,
    /// See [`Happening`].
    pub happening: Happening,
    /// The reasons. They hold together.
    pub motives: Vec<Motive>,
}

impl Chapter {
    /// Returns the reason why the resource leaves its node. The other motives of a stop say why no other node takes over.
    #[must_use]
    pub fn main_motive(&self) -> Option<&Motive> {
        let node = self.happening.interrupted_on();
        let is_local =
            |motive: &&Motive| motive.nodes.is_empty() || motive.nodes.iter().any(|own| Some(own.as_str()) == node);
        self.motives
            .iter()
            .filter(|motive| motive.ground != Ground::Unconfirmed)
            .find(is_local)
            .or(self.motives.first())
    }
}

/// What happens to a resource, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Story {
    /// The first cause comes first, and the resource that was asked for last. There is at least one.
    chapters: Vec<Chapter>,
    /// The group that was asked for, if its other members do the same as the last chapter's.
    group: Option<String>,
}

impl Story {
    /// Returns the chapters, from the first cause on.
    #[must_use]
    pub fn chapters(&self) -> &[Chapter] {
        &self.chapters
    }

    /// Returns the chapter with the first cause.
    #[must_use]
    pub fn beginning(&self) -> &Chapter {
        &self.chapters[0]
    }

    /// Returns the chapter of the resource that was asked for. For a collective, that is its most affected primitive.
    #[must_use]
    pub fn end(&self) -> &Chapter {
        &self.chapters[self.chapters.len() - 1]
    }
}

/// What happens to a primitive, with the nodes on which it is active before and afterwards.
#[derive(Clone, Debug)]
struct Course {
    happening: Happening,
    from: Option<NodeIndex>,
    to: Option<NodeIndex>,
}

impl Explainer<'_> {
    /// Returns what happens to a primitive.
    pub(crate) fn happening(&self, rsc: RscId) -> Happening {
        self.course(rsc).happening
    }

    fn course(&self, rsc: RscId) -> Course {
        let status = &self.draft.status;
        let name = |node: NodeIndex| status[node].name.clone();
        let change = changes_of(self.draft, rsc).into_iter().next();
        let from = change.as_ref().and_then(|change| change.origin).or_else(|| status.current_node(rsc));
        let to = status[rsc].assigned;
        let is_blocked = change.as_ref().is_some_and(|change| change.is_blocked);
        let (happening, to) = match (change.map(|change| change.change), from, to) {
            (Some(_), None, Some(node)) if !is_blocked => (Happening::Starts(name(node)), to),
            (_, None, _) => (Happening::StaysStopped, None),
            (Some(Difference::Promote), Some(node), _) if is_blocked => (Happening::Stays(name(node)), from),
            (Some(_), Some(node), _) if is_blocked => (Happening::IsStuck(name(node)), None),
            (None, Some(node), _) if status[rsc].role == Role::Promoted => (Happening::StaysPromoted(name(node)), from),
            (None, Some(node), _) => (Happening::Stays(name(node)), from),
            (Some(Difference::Stop), Some(node), _) | (_, Some(node), None) => (Happening::Stops(name(node)), None),
            (_, Some(node), Some(next)) if node != next => (Happening::Moves(name(node), name(next)), to),
            (Some(Difference::Reload), Some(node), _) => (Happening::Reloads(name(node)), to),
            (Some(Difference::Promote), Some(node), _) => (Happening::Promotes(name(node)), to),
            (Some(Difference::Demote), Some(node), _) => (Happening::Demotes(name(node)), to),
            (Some(Difference::RePromote), Some(node), _) => (Happening::Repromotes(name(node)), to),
            (Some(_), Some(node), _) => (Happening::Restarts(name(node)), to),
        };
        Course { happening, from, to }
    }

    /// Returns the primitive in a resource to which the most happens. A group's member that does not run counts more than
    /// those that do, and a clone's instance less.
    fn most_affected(&self, rsc: RscId) -> RscId {
        let status = &self.draft.status;
        let rank = |part: &RscId| match self.happening(*part) {
            Happening::StaysStopped if status[rsc].is_group() => (0, Happening::StaysStopped),
            happening => (u8::from(happening.is_steady() || happening == Happening::StaysStopped), happening),
        };
        let mut parts = status.resources.shown_parts(rsc);
        // what runs inside a bundle matters more than its containers
        parts.sort_by_key(|part| !status.resources.is_content(*part));
        parts.into_iter().min_by_key(rank).unwrap_or(rsc)
    }

    /// Returns the course of a primitive. Its start is a move if an `earlier` transition has interrupted it on another node.
    fn course_after(&self, rsc: RscId, earlier: Option<&Chapter>) -> Course {
        let status = &self.draft.status;
        let mut course = self.course(rsc);
        let origin = earlier.and_then(|chapter| status.nodes.find(chapter.happening.interrupted_on()?));
        if let (Some(from), Happening::Starts(to)) = (origin.filter(|from| Some(*from) != course.to), &course.happening)
        {
            course.happening = Happening::Moves(status[from].name.clone(), to.clone());
            course.from = Some(from);
        }
        course
    }

    /// Tells what happens to a resource. `earlier` are the chapters of a transition that has stopped it, if there was one.
    pub(crate) fn story(&self, asked: RscId, earlier: &[Chapter]) -> Story {
        let status = &self.draft.status;
        let rsc = self.most_affected(asked);
        let mut told = self.follow_causes(rsc, earlier);
        told.reverse();
        let group_of = |index: usize| status[told[index].0].parent.filter(|parent| status[*parent].is_group());
        // members that only pass a cause on to the next member
        let is_passage = |index: usize| {
            (1..told.len() - 1).contains(&index)
                && group_of(index).is_some()
                && group_of(index) == group_of(index + 1)
                && group_of(index) == group_of(index - 1)
        };
        let chapters: Vec<Chapter> =
            (0..told.len()).filter(|index| !is_passage(*index)).map(|index| told[index].1.clone()).collect();
        let members = &status[asked].children;
        let is_alike = |member: &RscId| self.happening(*member) == self.happening(rsc);
        let is_whole = status[asked].is_group() && members.len() > 1 && members.iter().all(is_alike);
        Story { chapters, group: is_whole.then(|| status[asked].id.clone()) }
    }

    /// Returns the chapter of a primitive, then that of its cause, and so on.
    fn follow_causes(&self, rsc: RscId, earlier: &[Chapter]) -> Vec<(RscId, Chapter)> {
        let mut told: Vec<(RscId, Chapter)> = Vec::new();
        let course_of = |lead: RscId| {
            let status = &self.draft.status;
            let chapter_of =
                |rsc| earlier.iter().find(|chapter| chapter.resource == status.resources.printable_id(rsc));
            // A story leaves out the members in the middle of a group. They were where the others were.
            let group = status[lead].parent.filter(|parent| status[*parent].is_group());
            let of_group = || status[group?].children.iter().copied().find_map(chapter_of);
            self.course_after(lead, chapter_of(lead).or_else(of_group))
        };
        let mut next = Some((rsc, self.course_after(rsc, earlier.last()), None));
        while told.len() < CHAPTERS_MAX
            && let Some((rsc, course, known)) = next.take()
        {
            let mut finder = MotiveFinder::new(*self, rsc);
            let motives = known.unwrap_or_else(|| finder.motives(&course));
            let resource = self.draft.status.resources.printable_id(rsc).to_owned();
            let is_steady = course.happening.is_steady();
            told.push((rsc, Chapter { resource, happening: course.happening, motives }));
            let (Some(lead), false) = (finder.into_lead(), is_steady) else { break };
            match (told.iter().position(|(own, _)| *own == lead.rsc), lead.motive) {
                // it has drawn the others away, and they have taken it along
                (Some(index), Some(motive)) => {
                    told.truncate(index + 1);
                    told[index].1.motives = vec![motive];
                }
                (Some(_), None) => {}
                (None, motive) => next = Some((lead.rsc, course_of(lead.rsc), motive.map(|motive| vec![motive]))),
            }
        }
        told
    }
}
