//! Finds the smallest change of the configuration that places a resource on a node.
//!
//! Each candidate is one element that can be changed: a constraint, a score, a capacity. The scheduler runs with changed copies
//! of the CIB: first with single changes, then with pairs, then with all of them, of which the unnecessary ones are dropped. A
//! change of a score is made as small as possible. Of changes with equally many elements, the one with the smallest change of
//! scores wins, but a group is moved by a location constraint of its own if one suffices. Every result was therefore seen to work.

mod candidate;

use crate::{Settings, explain::Explainer, schedule};
use candidate::{Candidate, Survey};
use core_cib_model::values::{INFINITY, format_score};
use core_status::{Input, Markup, NoQuorumPolicy, NodeIndex, Outline, RscFlags, RscId, Status};
use core_xml::Document;

/// Maximum number of times that the scheduler runs before the search ends with the best result so far.
const RUNS_MAX: usize = 2000;

/// What is done to an element of the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeKind {
    /// A location constraint for this resource on the node is added.
    AddLocation,
    /// This constraint or rule gets another score.
    SetScore,
    /// This constraint is removed.
    RemoveConstraint,
    /// This resource gets another `resource-stickiness`.
    SetStickiness,
    /// The node gets another capacity of this kind.
    SetCapacity,
    /// The failures of this resource on the node are cleaned up.
    CleanUp,
    /// The `target-role` of this resource is `Started`.
    Enable,
}

impl ChangeKind {
    /// Returns the name for programs.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            ChangeKind::AddLocation => "add-location",
            ChangeKind::SetScore => "set-score",
            ChangeKind::RemoveConstraint => "remove-constraint",
            ChangeKind::SetStickiness => "set-stickiness",
            ChangeKind::SetCapacity => "set-capacity",
            ChangeKind::CleanUp => "clean-up",
            ChangeKind::Enable => "enable",
        }
    }
}

/// A change of one element of the configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProposedChange {
    /// See [`ChangeKind`].
    pub kind: ChangeKind,
    /// The id of the resource or constraint, or the name of the capacity.
    pub id: String,
    /// The value now, if it is a number.
    pub old: Option<i32>,
    /// The value afterwards, if it is a number.
    pub new: Option<i32>,
}

/// How a resource gets to a node.
#[derive(Clone, Debug)]
pub struct Advice {
    /// The node.
    pub node: String,
    /// The necessary changes. There are none if the resource is already placed there.
    pub changes: Vec<ProposedChange>,
    /// The CIB with these changes.
    pub cib: Document,
}

/// Why no change places a resource on a node.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Obstacle {
    /// There is no such node.
    #[error("there is no node {0}")]
    UnknownNode(String),
    /// The node cannot run any resource.
    #[error("node {0} is {1}")]
    Node(String, &'static str),
    /// The cluster leaves the resource where it is.
    #[error("{0} is not managed by the cluster")]
    Unmanaged(String),
    /// The resource is only left in the history.
    #[error("{0} is not configured any more")]
    Orphan(String),
    /// The cluster runs no resources at all.
    #[error("{0}")]
    Cluster(&'static str),
    /// Nothing that was tried helps.
    #[error("no change of its constraints, scores, capacity and failures places {rsc} on {node}{cause}")]
    Nothing {
        /// The resource.
        rsc: String,
        /// The node.
        node: String,
        /// What rules the node out, in brackets, if that is known.
        cause: String,
    },
}

/// Returns the state that keeps a node from running any resource, or `None` if it has no such state.
fn unusable_state(status: &Status, node: NodeIndex) -> Option<&'static str> {
    let node = &status[node];
    let states = [
        (node.is_unclean(), "unclean and will be fenced"),
        (!node.online, "offline"),
        (node.pending, "still joining"),
        (node.is_leaving(), "shutting down"),
        (node.is_standby(), "in standby"),
        (node.maintenance, "in maintenance"),
    ];
    states.into_iter().find(|(is_true, _)| *is_true).map(|(_, state)| state)
}

/// Returns whether a resource is placed on a node. All members of a group must be there, but only one instance of a clone.
fn is_placed(status: &Status, id: &str, node: &str) -> bool {
    let (Some(rsc), Some(node)) = (status.resources.find_whole(id), status.nodes.find(node)) else { return false };
    let parts = status.resources.primitives(rsc);
    let is_there = |part: &RscId| status[*part].assigned == Some(node);
    let is_copied = status[rsc].has_instances();
    if is_copied { parts.iter().any(is_there) } else { !parts.is_empty() && parts.iter().all(is_there) }
}

/// Values of candidates, which are named by their places in the list.
type Values = Vec<(usize, i32)>;

/// The search for the smallest change that places a resource on a node.
struct Search<'a> {
    input: &'a Input,
    settings: Settings,
    id: String,
    node: String,
    candidates: Vec<Candidate>,
    /// How often the scheduler ran.
    runs: usize,
}

impl Search<'_> {
    /// Returns the best values found, or `None` if no combination is sufficient.
    fn run(&mut self) -> Option<Values> {
        let count = self.candidates.len();
        let (on_group, single): (Vec<_>, Vec<_>) =
            (0..count).map(|one| vec![one]).partition(|one| self.candidates[one[0]].is_on_group);
        let pairs = (0..count).flat_map(|one| (one + 1..count).map(move |other| vec![one, other]));
        self.find_best(on_group.into_iter())
            .or_else(|| self.find_best(single.into_iter()))
            .or_else(|| self.find_best(pairs))
            .or_else(|| self.reduce_all())
    }

    /// Returns the sufficient combination with the smallest change of scores.
    fn find_best(&mut self, combinations: impl Iterator<Item = Vec<usize>>) -> Option<Values> {
        let mut best: Option<(u32, Values)> = None;
        for combination in combinations {
            if self.runs > RUNS_MAX {
                break;
            }
            let values = self.limits_of(&combination);
            let Some(limit) = best.as_ref().map_or(Some(u32::MAX), |(cost, _)| cost.checked_sub(1)) else { break };
            if self.is_sufficient(&values)
                && let Some(values) = self.minimize_changes(values, limit)
            {
                best = Some((self.cost(&values), values));
            }
        }
        best.map(|(_, values)| values)
    }

    /// Applies all candidates, drops each one that is not necessary, and minimizes the rest. Returns `None` if all
    /// together do not suffice.
    fn reduce_all(&mut self) -> Option<Values> {
        let all: Vec<usize> = (0..self.candidates.len()).collect();
        let mut values = self.limits_of(&all);
        if !self.is_sufficient(&values) {
            return None;
        }
        for index in all.into_iter().rev() {
            let fewer: Values = values.iter().copied().filter(|(own, _)| *own != index).collect();
            if self.is_sufficient(&fewer) {
                values = fewer;
            }
        }
        self.minimize_changes(values, u32::MAX)
    }

    /// Returns the values with which these candidates help most.
    fn limits_of(&self, combination: &[usize]) -> Values {
        combination.iter().map(|index| (*index, self.candidates[*index].limit)).collect()
    }

    /// Returns by how much the values change scores.
    fn cost(&self, values: &Values) -> u32 {
        values.iter().fold(0, |sum, (index, value)| sum.saturating_add(self.candidates[*index].cost(*value)))
    }

    /// Brings each value as near to the old one as possible. Returns `None` if the scores still change by more than `limit`.
    fn minimize_changes(&mut self, mut values: Values, limit: u32) -> Option<Values> {
        for place in 0..values.len() {
            let (index, strongest) = values[place];
            let (old, is_score) = (self.candidates[index].old, self.candidates[index].has_number());
            let at = |distance: u32| {
                if strongest < old { old - distance.cast_signed() } else { old + distance.cast_signed() }
            };
            let (mut failing, mut working) = (0, old.abs_diff(strongest));
            if is_score && values.len() == 1 && limit < working {
                // worse than what is known unless this works
                values[place].1 = at(limit);
                if !self.is_sufficient(&values) {
                    return None;
                }
                working = limit;
            }
            while working - failing > 1 {
                let middle = failing + (working - failing) / 2;
                values[place].1 = at(middle);
                if self.is_sufficient(&values) { working = middle } else { failing = middle }
            }
            values[place].1 = at(working);
        }
        (self.cost(&values) <= limit).then_some(values)
    }

    /// Returns a copy of the CIB with changed values.
    fn changed_cib(&self, values: &Values) -> Document {
        let mut cib = self.input.cib.clone();
        values.iter().for_each(|(index, value)| self.candidates[*index].apply(*value, &self.node, &mut cib));
        cib
    }

    /// Plans the transition with changed values. Returns whether the resource is placed on the node.
    fn is_sufficient(&mut self, values: &Values) -> bool {
        self.runs += 1;
        let status = Status::read(Input::new(self.changed_cib(values), self.input.now, self.input.release));
        let settings = Settings { explain: false, show_scores: false, show_utilization: false, ..self.settings };
        is_placed(schedule(status, settings).status(), &self.id, &self.node)
    }
}

impl ProposedChange {
    /// Describes the change in a sentence. `node` is the node that the resource should get to.
    #[must_use]
    pub fn describe(&self, node: &str) -> String {
        let ProposedChange { kind, id, .. } = self;
        let number = |value: Option<i32>| value.map_or_else(String::new, |value| format_score(value).into_owned());
        let (old, new) = (number(self.old), number(self.new));
        match kind {
            ChangeKind::AddLocation => format!("add a location constraint for {id} on {node} with score {new}"),
            ChangeKind::SetScore => format!("change the score of {id} from {old} to {new}"),
            ChangeKind::RemoveConstraint => format!("remove the constraint {id} (score {old})"),
            ChangeKind::SetStickiness => format!("change resource-stickiness of {id} from {old} to {new}"),
            ChangeKind::SetCapacity => format!("change the capacity {id} of {node} from {old} to {new}"),
            ChangeKind::CleanUp => format!("clean up the failures of {id} on {node}"),
            ChangeKind::Enable => format!("set target-role of {id} to Started"),
        }
    }
}

impl Advice {
    /// Adds the advice to a text.
    pub fn print(&self, id: &str, outline: &mut Outline) {
        if self.changes.is_empty() {
            outline.line(format_args!("{id} is placed on {} without a change", self.node));
            return;
        }
        outline.line(format_args!("To place {id} on {}:", self.node));
        for change in &self.changes {
            outline.line(format_args!("  {}", change.describe(&self.node)));
        }
    }

    /// Adds the advice to a document.
    pub fn write(&self, markup: &mut Markup) {
        markup.begin("placement").attribute("node", &self.node).attribute("possible", true);
        for ProposedChange { kind, id, old, new } in &self.changes {
            markup.begin("change").attribute("kind", kind.name()).attribute("id", id);
            markup.optional("old", old.map(format_score)).optional("new", new.map(format_score)).end();
        }
        markup.end();
    }
}

/// Finds the change of the configuration with the fewest elements that places a resource on a node.
pub(crate) fn advise(explainer: Explainer<'_>, rsc: RscId, node: &str) -> Result<Advice, Obstacle> {
    let status = &explainer.draft.status;
    let (id, input) = (status[rsc].id.clone(), status.input.clone());
    let target = status.nodes.find(node).ok_or_else(|| Obstacle::UnknownNode(node.to_owned()))?;
    let node = status[target].name.clone();
    if let Some(state) = unusable_state(status, target) {
        return Err(Obstacle::Node(node, state));
    }
    if status[rsc].is(RscFlags::ORPHAN) {
        return Err(Obstacle::Orphan(id));
    }
    if !status[rsc].is(RscFlags::MANAGED) {
        return Err(Obstacle::Unmanaged(id));
    }
    let options = &status.options;
    if options.stop_all {
        return Err(Obstacle::Cluster("the option stop-all-resources stops all resources"));
    }
    if !options.has_quorum && options.no_quorum_policy == NoQuorumPolicy::Stop {
        return Err(Obstacle::Cluster("without quorum, the cluster stops all resources"));
    }
    if is_placed(status, &id, &node) {
        return Ok(Advice { node, changes: Vec::new(), cib: input.cib.clone() });
    }
    let candidates = Survey::new(explainer).candidates(rsc, target);
    let mut search = Search { input: &input, settings: explainer.draft.settings(), id, node, candidates, runs: 0 };
    let Some(values) = search.run() else {
        return Err(Obstacle::Nothing {
            rsc: search.id,
            node: search.node,
            cause: describe_ban(explainer, rsc, target),
        });
    };
    let changes = values.iter().map(|(index, value)| search.candidates[*index].proposal(*value)).collect();
    Ok(Advice { changes, cib: search.changed_cib(&values), node: search.node })
}

/// Returns what rules a node out for a resource, in brackets. Returns an empty text if that is not known.
fn describe_ban(explainer: Explainer<'_>, rsc: RscId, node: NodeIndex) -> String {
    let parts = explainer.scores(rsc).into_iter().filter(|explained| explained.node == node);
    let mut bans = parts.flat_map(|explained| explained.contributions).filter(|part| part.score <= -INFINITY);
    bans.find_map(|ban| ban.cause).map_or_else(String::new, |cause| format!(" ({cause})"))
}
