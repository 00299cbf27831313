//! Describes scores and actions for users.

use super::{Cause, Part};
use crate::{ActionFlags, ActionId, Plan, Reason, constraint::ColocationId};
use core_status::{Markup, NodeId, Outline, RscId, Task};
use core_values::format_score;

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
    pub node: NodeId,
    /// The score, as users see it among all scores.
    pub score: i32,
    /// What adds up to the score.
    pub contributions: Vec<Contribution>,
    /// Why the node was ruled out after that.
    pub obstacle: Option<String>,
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
    /// The necessary actions.
    pub actions: Vec<ExplainedAction>,
}

impl Plan {
    /// Returns what the scores of a resource consist of, if that was recorded. Nodes on which it cannot have a score are left
    /// out.
    #[must_use]
    pub fn explained_scores(&self, rsc: RscId) -> Vec<ExplainedScore> {
        let table = self.explanations.as_ref().map(|explanations| &explanations.0[rsc.index()]);
        let Some((table, (scores, parts))) = table.and_then(|table| Some((table, table.shown.as_ref()?))) else {
            return Vec::new();
        };
        let explain = |node: NodeId| {
            let own = parts.iter().filter(|part| part.node == node);
            let is_obstacle = |part: &&Part| part.node == node && part.cause == Cause::Capacity;
            Some(ExplainedScore {
                node,
                score: scores.score(node)?,
                contributions: own
                    .map(|part| Contribution { score: part.score, cause: self.describe_cause(rsc, part) })
                    .collect(),
                obstacle: table.parts.iter().find(is_obstacle).and_then(|part| self.describe_cause(rsc, part)),
            })
        };
        self.status.nodes().filter_map(explain).collect()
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
                let primary = self.colocation(*id).primary;
                return Some(format!("{} with {}", self.describe_colocation(*id), self.status[primary].id));
            }
            Cause::Preferences(id) => {
                let dependent = self.colocation(*id).dependent;
                return Some(format!(
                    "preferences over {} of {}",
                    self.describe_colocation(*id),
                    self.status[dependent].id
                ));
            }
            Cause::Promotion => "choice of instances to promote",
            Cause::NoRoom if !core_placement::is_available(&self.status, part.node) => "the node cannot run resources",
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
    fn is_top_level_banned(&self, rsc: RscId, node: NodeId) -> bool {
        let outer = self.status[self.status.top_level(rsc)].allowed.score(node);
        outer.is_none_or(|score| score < 0)
    }

    /// Returns `colocation ID` for a configured constraint, or else `internal colocation`.
    fn describe_colocation(&self, colocation: ColocationId) -> String {
        let id = self.colocation(colocation).source.and_then(|element| self.status.input.cib.id(element));
        id.map_or_else(|| "internal colocation".to_owned(), |id| format!("colocation {id}"))
    }

    /// Explains the scores of a resource and of everything inside it, and the actions on them. The graph must have been written,
    /// because it decides which actions are necessary.
    #[must_use]
    pub fn explain(&self, rsc: RscId) -> Vec<ExplainedResource> {
        let explain_action = |rsc: RscId, action: ActionId| ExplainedAction {
            key: self.key_text(action),
            node: self[action].node.map(|node| self.status[node].name.clone()),
            reason: self.describe_why_required(action, rsc),
        };
        let explain = |rsc: RscId| {
            let necessary = self.rsc(rsc).actions.iter().filter(|action| self[**action].is(ActionFlags::IN_GRAPH));
            ExplainedResource {
                id: self.status[rsc].id.clone(),
                scores: self.explained_scores(rsc),
                actions: necessary.map(|action| explain_action(rsc, *action)).collect(),
            }
        };
        self.status.tree(rsc).into_iter().map(explain).collect()
    }

    /// Adds explanations to a text.
    pub fn print_explanation(&self, resources: &[ExplainedResource], outline: &mut Outline) {
        for ExplainedResource { id, scores, actions } in resources {
            outline.line(format_args!("Scores of {id}:"));
            for explained in scores {
                let name = &self.status[explained.node].name;
                outline.line(format_args!("  {name}: {}", format_score(explained.score)));
                for Contribution { score, cause } in &explained.contributions {
                    let cause = cause.as_deref().unwrap_or("not recorded");
                    outline.line(format_args!("    {:>9}  {cause}", format_score(*score)));
                }
                if let Some(obstacle) = &explained.obstacle {
                    outline.line(format_args!("    ruled out: {obstacle}"));
                }
            }
            outline.line(format_args!("Actions on {id}:"));
            for ExplainedAction { key, node, reason } in actions {
                let node = node.as_ref().map_or_else(String::new, |node| format!(" on {node}"));
                outline.line(format_args!("  {key}{node}: {reason}"));
            }
        }
    }

    /// Adds explanations to a document.
    pub fn write_explanation(&self, resources: &[ExplainedResource], markup: &mut Markup) {
        for ExplainedResource { id, scores, actions } in resources {
            markup.begin("resource").attribute("id", id);
            for explained in scores {
                markup.begin("score").attribute("node", &self.status[explained.node].name);
                markup
                    .attribute("value", format_score(explained.score))
                    .optional("obstacle", explained.obstacle.as_ref());
                for Contribution { score, cause } in &explained.contributions {
                    markup
                        .begin("part")
                        .attribute("value", format_score(*score))
                        .optional("cause", cause.as_ref())
                        .end();
                }
                markup.end();
            }
            for ExplainedAction { key, node, reason } in actions {
                markup.begin("action").attribute("key", key).optional("node", node.as_ref());
                markup.attribute("reason", reason).end();
            }
            markup.end();
        }
    }

    /// Returns why an action is required: its recorded reason, or else one that is derived from its task and the
    /// resource's state.
    fn describe_why_required(&self, id: ActionId, rsc: RscId) -> String {
        let action = &self[id];
        if let Some(reason) = self.reason_with_order(id) {
            return reason;
        }
        let resource = &self.status[rsc];
        let interval = action.key.interval();
        let target = resource.assigned.map(|node| &self.status[node].name);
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
                let start = self.find_newest_action(rsc, &Task::Start, action.node);
                let reason = start.and_then(|start| self.reason_with_order(start));
                reason.map_or_else(|| "restarts".to_owned(), |reason| format!("restarts: {reason}"))
            }
            (Task::Promote | Task::Demote, _) => {
                format!("the role changes from {} to {}", resource.role.name(), resource.next_role.name())
            }
            (Task::Notify, _) => "announces actions on instances".to_owned(),
            _ => "the history there is outdated".to_owned(),
        }
    }

    /// Returns an action's recorded reason. If that is another action, appends the id of an `rsc_order` between their
    /// resources, if there is one. Returns `None` without a reason.
    fn reason_with_order(&self, id: ActionId) -> Option<String> {
        let reason = self.reason(id)?;
        let order = match self[id].reason {
            Some(Reason::Required(other) | Reason::Unrunnable(other)) => self.find_order_constraint(id, other),
            _ => None,
        };
        Some(match order {
            Some(order) => format!("{reason} (order {order})"),
            None => reason,
        })
    }

    /// Returns the id of the first constraint that orders the top-level resources of two actions, in either direction.
    /// The constraint need not name these actions. Returns `None` if there is none, or if an action has no resource.
    fn find_order_constraint(&self, one: ActionId, other: ActionId) -> Option<&str> {
        let top = |rsc: Option<RscId>| rsc.map(|rsc| self.status.top_level(rsc));
        let (one, other) = (top(self[one].rsc)?, top(self[other].rsc)?);
        let source = self.orders.iter().filter(|order| order.source.is_some()).find(|order| {
            let ends = [&order.first, &order.then].map(|end| top(end.rsc(self)));
            ends == [Some(one), Some(other)] || ends == [Some(other), Some(one)]
        })?;
        self.status.input.cib.id(source.source?)
    }
}
