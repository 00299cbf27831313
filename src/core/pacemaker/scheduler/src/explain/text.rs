//! Describes scores and actions for users.

use super::{Cause, Part, Trace};
use crate::{Action, ActionFlags, ColocationId, Colocations, Draft, Reason, summary::reason_of};
use core_cib_model::{
    options::NODE_HEALTH_STRATEGY,
    values::{INFINITY, add_scores, format_score},
};
use core_scheduler_base::placement::{Locations, constraint_id};
use core_status::{Markup, NodeIndex, Outline, Role, RscId, Task};

/// A location constraint with the score `-INFINITY`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ban {
    /// The constraint's id.
    pub constraint: String,
    /// The resource.
    pub rsc: RscId,
    /// The role that is banned. [`Role::Unknown`] for every role.
    pub role: Role,
    /// The nodes.
    pub nodes: Vec<NodeIndex>,
}

/// A part of a score and its cause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contribution {
    /// What is added to the score.
    pub score: i32,
    /// Why it is added. `None` if that was not recorded.
    pub cause: Option<String>,
}

/// The score of a resource on a node, and what it consists of.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExplainedScore {
    /// The node.
    pub node: NodeIndex,
    /// The node's name.
    pub name: String,
    /// The score, as users see it among all scores.
    pub score: i32,
    /// What adds up to the score.
    pub contributions: Vec<Contribution>,
    /// Why the node was ruled out after that.
    pub obstacle: Option<String>,
}

impl ExplainedScore {
    fn print(&self, outline: &mut Outline) {
        outline.line(format_args!("  {}: {}", self.name, format_score(self.score)));
        for Contribution { score, cause } in &self.contributions {
            let cause = cause.as_deref().unwrap_or("not recorded");
            outline.line(format_args!("    {:>9}  {cause}", format_score(*score)));
        }
        if let Some(obstacle) = &self.obstacle {
            outline.line(format_args!("    ruled out: {obstacle}"));
        }
    }

    fn write(&self, element: &'static str, markup: &mut Markup) {
        markup.begin(element).attribute("node", &self.name);
        markup.attribute("value", format_score(self.score)).optional("obstacle", self.obstacle.as_ref());
        for Contribution { score, cause } in &self.contributions {
            markup.begin("part").attribute("value", format_score(*score)).optional("cause", cause.as_ref()).end();
        }
        markup.end();
    }
}

/// A necessary action on a resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExplainedAction {
    /// Key of the action, such as `web_start_0`.
    pub key: String,
    /// The node.
    pub node: Option<String>,
    /// Why the action is necessary.
    pub reason: String,
}

/// The explanation of a resource's scores and of the actions on it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExplainedResource {
    /// The id.
    pub id: String,
    /// Its scores. Nodes on which it cannot have a score are left out.
    pub scores: Vec<ExplainedScore>,
    /// For an instance of a promotable clone: its promotion score on its node.
    pub promotion: Option<ExplainedScore>,
    /// The necessary actions.
    pub actions: Vec<ExplainedAction>,
}

impl ExplainedResource {
    /// Adds the explanation to a text.
    pub fn print(&self, outline: &mut Outline) {
        let ExplainedResource { id, scores, promotion, actions } = self;
        outline.line(format_args!("Scores of {id}:"));
        scores.iter().for_each(|score| score.print(outline));
        if let Some(score) = promotion {
            outline.line(format_args!("Promotion score of {id}:"));
            score.print(outline);
        }
        outline.line(format_args!("Actions on {id}:"));
        for ExplainedAction { key, node, reason } in actions {
            let node = node.as_ref().map_or_else(String::new, |node| format!(" on {node}"));
            outline.line(format_args!("  {key}{node}: {reason}"));
        }
    }

    /// Adds the explanation to a document.
    pub fn write(&self, markup: &mut Markup) {
        let ExplainedResource { id, scores, promotion, actions } = self;
        markup.begin("resource").attribute("id", id);
        scores.iter().for_each(|score| score.write("score", markup));
        if let Some(score) = promotion {
            score.write("promotion", markup);
        }
        for ExplainedAction { key, node, reason } in actions {
            markup.begin("action").attribute("key", key).optional("node", node.as_ref());
            markup.attribute("reason", reason).end();
        }
        markup.end();
    }
}

/// The parts of a plan that explanations read.
#[derive(Clone, Copy)]
pub(crate) struct Explainer<'a> {
    pub(crate) draft: &'a Draft,
    pub(crate) locations: &'a Locations,
    pub(crate) colocations: &'a Colocations,
    pub(crate) trace: &'a Trace,
}

impl Explainer<'_> {
    /// Explains the scores of a resource, and its actions in the graph.
    pub(crate) fn resource(&self, rsc: RscId) -> ExplainedResource {
        let explain = |action: &Action| ExplainedAction {
            key: action.key_text(&self.draft.status),
            node: action.node.map(|node| self.draft.status[node].name.clone()),
            reason: self.describe_why_required(action, rsc),
        };
        let actions = self.draft.actions.of(rsc).iter().map(|action| &self.draft[*action]);
        let actions = actions.filter(|action| action.is(ActionFlags::IN_GRAPH)).map(explain).collect();
        ExplainedResource {
            id: self.draft.status[rsc].id.clone(),
            scores: self.scores(rsc),
            promotion: self.promotion(rsc),
            actions,
        }
    }

    /// Returns what an instance's promotion score consists of, if it has one.
    fn promotion(&self, rsc: RscId) -> Option<ExplainedScore> {
        let parts = &self.trace.tables.get(rsc.index())?.promotion;
        let node = parts.first()?.node;
        let describe = |part: &Part| match part.cause {
            Cause::Promotion if part.score == -1 => Some("its agent has set no promotion score".to_owned()),
            Cause::Promotion if part.score == -INFINITY => {
                Some("its agent has set the promotion score -INFINITY".to_owned())
            }
            Cause::Promotion => Some("promotion score from its agent".to_owned()),
            Cause::Stopped => Some("target-role or a failure forbids the promotion".to_owned()),
            _ => self.describe_cause(rsc, part),
        };
        Some(ExplainedScore {
            node,
            name: self.draft.status[node].name.clone(),
            score: parts.iter().fold(0, |sum, part| add_scores(sum, part.score)),
            contributions: parts.iter().map(|part| Contribution { score: part.score, cause: describe(part) }).collect(),
            obstacle: None,
        })
    }

    /// Returns an action's recorded reason, with the id of the `rsc_order` whose rule has given it, if any.
    fn reason_with_order(&self, action: &Action) -> Option<String> {
        let reason = reason_of(self.draft, action)?;
        let constraint = match action.reason {
            Some(Reason::Required(origin) | Reason::Unrunnable(origin) | Reason::Unmigratable(origin)) => {
                origin.constraint
            }
            _ => None,
        };
        Some(match constraint.and_then(|element| self.draft.status.input.cib.id(element)) {
            Some(order) => format!("{reason} (order {order})"),
            None => reason,
        })
    }

    /// Returns what the scores of a resource consist of, if that was recorded. Nodes on which it cannot have a score are left
    /// out.
    pub(crate) fn scores(&self, rsc: RscId) -> Vec<ExplainedScore> {
        let table = self.trace.tables.get(rsc.index());
        let Some((table, (scores, parts))) = table.and_then(|table| Some((table, table.shown.as_ref()?))) else {
            return Vec::new();
        };
        let explain = |node: NodeIndex| {
            let own = parts.iter().filter(|part| part.node == node);
            let is_obstacle = |part: &&Part| part.node == node && part.cause == Cause::Capacity;
            Some(ExplainedScore {
                node,
                name: self.draft.status[node].name.clone(),
                score: scores.score(node)?,
                contributions: own
                    .map(|part| Contribution { score: part.score, cause: self.describe_cause(rsc, part) })
                    .collect(),
                obstacle: table.parts.iter().find(is_obstacle).and_then(|part| self.describe_cause(rsc, part)),
            })
        };
        self.draft.status.nodes.ids().filter_map(explain).collect()
    }

    /// Returns the cause of a contribution. Returns `None` if it was not recorded.
    fn describe_cause(&self, rsc: RscId, part: &Part) -> Option<String> {
        let text = match &part.cause {
            Cause::State => "state of the resource there",
            Cause::Location(id) => return Some(format!("location {id}")),
            Cause::Stickiness => "stickiness: active there",
            Cause::Failures => "too many failures there",
            Cause::Discovery => "resource-discovery is exclusive to other nodes",
            Cause::ShutdownLock => "locked to a node that shut down",
            Cause::Ticket => "a ticket is missing",
            Cause::Container => "place of its container",
            Cause::Colocation(id) => {
                let primary = &self.draft.status[self.colocations[*id].primary].id;
                return Some(match self.name_colocation(*id) {
                    Some(name) if self.colocations[*id].source.is_some() => format!("{name} with {primary}"),
                    Some(group) => format!("follows {primary} in {group}"),
                    None => format!("must run with {primary}"),
                });
            }
            Cause::Preferences(id) => {
                let dependent = &self.draft.status[self.colocations[*id].dependent].id;
                return Some(match self.name_colocation(*id) {
                    Some(name) if self.colocations[*id].source.is_some() => {
                        format!("preferences over {name} of {dependent}")
                    }
                    Some(group) => format!("preferences of {dependent} and the later members of {group}"),
                    None => format!("preferences of {dependent}, which must run with it"),
                });
            }
            Cause::CloneScore => "score of the clone there",
            Cause::Promotion => "choice of instances to promote",
            Cause::NoRoom if !self.draft.status[part.node].is_usable() => "the node cannot run resources",
            Cause::NoRoom if self.is_top_level_banned(rsc, part.node) => "the clone may not run there",
            Cause::NoRoom => "enough instances there",
            Cause::Surplus => "enough instances run elsewhere",
            Cause::Stopped => "should be stopped",
            Cause::Capacity => "not enough capacity",
            Cause::Restored => "earlier score",
            Cause::Unknown => return None,
        };
        Some(text.to_owned())
    }

    /// Returns whether the top-level group or clone of a resource may not run on a node. Bundles do not count as
    /// top-level.
    fn is_top_level_banned(&self, rsc: RscId, node: NodeIndex) -> bool {
        let outer = self.draft.status[self.draft.status.resources.top_level(rsc)].allowed.score(node);
        outer.is_none_or(|score| score < 0)
    }

    /// Returns `colocation ID` for a configured constraint, and `group ID` for one between members. `None` for others.
    pub(super) fn name_colocation(&self, id: ColocationId) -> Option<String> {
        let colocation = &self.colocations[id];
        let configured = colocation.source.and_then(|element| self.draft.status.input.cib.id(element));
        configured
            .map(|id| format!("colocation {id}"))
            .or_else(|| self.name_group(colocation.dependent, colocation.primary))
    }

    /// Returns `group ID` if two resources are members of the same group.
    pub(super) fn name_group(&self, one: RscId, other: RscId) -> Option<String> {
        let status = &self.draft.status;
        let group =
            status[one].parent.filter(|parent| status[*parent].is_group() && status[other].parent == Some(*parent))?;
        Some(format!("group {}", status.resources.definition(group).id))
    }

    /// Returns the id of the location constraint that has this id or a rule with it. `None` for the health of nodes.
    pub(super) fn location_id(&self, id: &str) -> Option<String> {
        let status = &self.draft.status;
        // the cluster adds constraints for the members of sets, too
        let is_of_health =
            status.input.cib.with_id(id).is_empty() && status.options.all.spelling(NODE_HEALTH_STRATEGY) == id;
        (!is_of_health).then(|| constraint_id(status, id).to_owned())
    }

    /// Returns the location constraints that ban resources from nodes.
    pub(crate) fn bans(&self) -> Vec<Ban> {
        let status = &self.draft.status;
        let locations = status.resources.ids().flat_map(|rsc| self.locations.of(rsc));
        let bans = locations.filter_map(|location| {
            let banned = location.nodes.iter().filter(|(_, score)| *score <= -INFINITY);
            let nodes: Vec<NodeIndex> = banned.map(|(node, _)| *node).collect();
            Some(Ban { constraint: self.location_id(&location.id)?, rsc: location.rsc, role: location.role, nodes })
        });
        bans.filter(|ban| !ban.nodes.is_empty()).collect()
    }

    /// Returns why an action is required: its recorded reason, or else one that is derived from its task and the
    /// resource's state.
    fn describe_why_required(&self, action: &Action, rsc: RscId) -> String {
        if let Some(reason) = self.reason_with_order(action) {
            return reason;
        }
        let resource = &self.draft.status[rsc];
        let interval = action.key.interval();
        let target = resource.assigned.map(|node| &self.draft.status[node].name);
        let is_elsewhere = resource.assigned.is_some() && resource.assigned != action.node;
        match (&action.task, target) {
            _ if !resource.is_primitive() => "marks a step of everything inside".to_owned(),
            (Task::Monitor, _) if interval > 0 => format!("configured every {interval} ms"),
            (Task::Monitor, _) => "the state there is unknown".to_owned(),
            (Task::Stop, None) => "no node may run it".to_owned(),
            (Task::Stop | Task::MigrateTo, Some(target)) if is_elsewhere => format!("moves to {target}"),
            (Task::Start, _) if resource.running_on.is_empty() => "not active yet".to_owned(),
            (Task::Start | Task::MigrateFrom, _)
                if !action.node.is_some_and(|node| resource.running_on.contains(&node)) =>
            {
                "moves there".to_owned()
            }
            (Task::Start | Task::Stop, _) => {
                let start = self.draft.actions.newest(rsc, &Task::Start, action.node);
                let reason = start.and_then(|start| self.reason_with_order(&self.draft[start]));
                reason.map_or_else(|| "restarts".to_owned(), |reason| format!("restarts: {reason}"))
            }
            (Task::Promote | Task::Demote, _) => {
                format!("the role changes from {} to {}", resource.role.name(), resource.next_role.name())
            }
            (Task::Notify, _) => "announces actions on instances".to_owned(),
            _ => "the history there is outdated".to_owned(),
        }
    }
}
