//! The passes that plan a transition, and their result.

use crate::{
    ActionFlags, Advice, Assignments, Ban, Colocations, Draft, ExplainedResource, ExplainedScore, Happening, Obstacle,
    Remark, Story, Trace,
    action::{self, Notifications},
    assign::{self, Placing},
    audit, constraint,
    explain::{self, Explainer},
    graph, link, log, summary,
};
use core_cib_model::values::INFINITY;
use core_messages::departure::Departure;
use core_scheduler_base::placement::Locations;
use core_status::{Input, Markup, NodeIndex, Outline, RscFlags, RscId, Status, Task};
use core_types::{Change, Level, LogLine, Release};
use core_xml::Document;
use std::collections::BTreeSet;

/// How a transition is planned.
#[derive(Clone, Copy, Debug, Default)]
pub struct Settings {
    /// Whether scores are recorded for users.
    pub show_scores: bool,
    /// Whether the capacity of nodes and its use are recorded for users.
    pub show_utilization: bool,
    /// Whether changes of private parameters are ignored, because the input does not contain them.
    pub ignore_private_changes: bool,
    /// Whether all lists of nodes are sorted by name, so that users can compare results.
    pub sort_names: bool,
    /// Whether the parts of scores are recorded (see [`Plan::explain`]).
    pub explain: bool,
}

/// A planned transition.
///
/// Call [`Plan::write_graph`] first. It decides which actions are necessary, and the other methods describe those.
///
/// ```
/// use core_scheduler::{Settings, schedule};
/// use core_status::{Input, Status};
/// use core_cib_model::values::DateTime;
/// use core_xml::{Document, Limits};
///
/// let cib = "<cib have-quorum='1'><configuration><nodes><node id='1' uname='n1'/></nodes><resources>\
///     <primitive id='power' class='stonith' type='fence_ipmilan'/></resources></configuration>\
///     <status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'/></status></cib>";
/// let input = Input::new(Document::parse(cib, Limits::default()).unwrap(), DateTime::from_timestamp(0), core_types::Release::OLDEST);
/// let mut plan = schedule(Status::read(input), Settings::default());
/// let graph = plan.write_graph(0);
/// assert_eq!(graph.elements(graph.root()).count(), 2, "a probe and a start");
/// assert_eq!(plan.summary(), ["Start      power   (    n1 )"]);
/// ```
#[derive(Clone, Debug)]
pub struct Plan {
    draft: Draft,
    locations: Locations,
    colocations: Colocations,
    notifications: Notifications,
    trace: Trace,
}

/// Returns the number of a scheduler's first transition.
#[must_use]
pub fn first_transition(release: Release) -> u32 {
    release.has(Change::TransitionsCountFromOne).into()
}

/// Plans the transition from a cluster's state to the desired one.
#[must_use]
pub fn schedule(status: Status, settings: Settings) -> Plan {
    let mut plan = plan_with_usable_instances(status, settings);

    // `resource-discovery` is only known once the constraints are applied. Each round has fewer doubts.
    loop {
        let forbidden = action::forbidden_doubts(plan.status(), &plan.locations);
        if forbidden.is_empty() {
            return plan;
        }
        plan = plan_with_usable_instances(plan.status().without_doubts(&forbidden), settings);
    }
}

/// Plans a transition in which no resource starts beside an instance that it needs and that cannot start. Such a clone is banned
/// from that node, so that its dependents go to its other instances.
fn plan_with_usable_instances(status: Status, settings: Settings) -> Plan {
    let mut plan = plan_with_migrations(status, settings);
    let mut bans = BTreeSet::new();

    // Each round has more bans.
    loop {
        let found = link::misleading_instances(&plan.draft, &plan.colocations);
        if found.is_subset(&bans) {
            return plan;
        }
        bans.extend(found);

        let mut status = Status::read(Input::clone(&plan.status().input));
        for &(clone, node) in &bans {
            status.add_location(clone, Some(node), -INFINITY);
            status.note(Level::Notice, "pcmk__schedule_actions", |status| {
                format!(
                    "{} cannot start on {} yet, so its dependents avoid that node",
                    status[clone].id, status[node].name
                )
            });
        }
        plan = plan_with_migrations(status, settings);
    }
}

/// Plans a transition in which each interrupted migration either ends or is given up.
fn plan_with_migrations(mut status: Status, settings: Settings) -> Plan {
    // only a whole plan shows whether a migration that has begun can end
    let can_go_on = |status: &Status, rsc: RscId| {
        status[rsc].partial_migration.is_some() && status[rsc].is(RscFlags::ALLOW_MIGRATE)
    };
    while status.has_safeguard(Departure::InterruptedMigrationsEndCleanly)
        && status.resources.ids().any(|rsc| can_go_on(&status, rsc))
    {
        let plan = plan_once(status.clone(), settings);
        let is_abandoned =
            |rsc: &RscId| can_go_on(plan.status(), *rsc) && link::stops_without_arrival(&plan.draft, *rsc);
        let abandoned: Vec<RscId> = status.resources.ids().filter(is_abandoned).collect();
        if abandoned.is_empty() {
            return plan;
        }
        for rsc in abandoned {
            status[rsc].flags.remove(RscFlags::ALLOW_MIGRATE);
            status.depart(Departure::InterruptedMigrationsEndCleanly, rsc, None);
        }
    }
    plan_once(status, settings)
}

fn plan_once(status: Status, settings: Settings) -> Plan {
    let mut trace = Trace::new(&status, settings);
    let mut draft = Draft::new(status, settings);
    draft.add_demanded();

    let (locations, mut colocations, tickets) = constraint::read(&mut draft, &mut trace);
    action::repeat_changed_operations(&mut draft);
    trace.add_remarks(draft.take_remarks());

    let mut assignments = Assignments::new(&draft.status);
    let status = &mut draft.status;
    let placing = Placing {
        status,
        colocations: &mut colocations,
        locations: &locations,
        assignments: &mut assignments,
        trace: &mut trace,
    };
    assign::assign_all(placing, &tickets);
    action::stop_unassigned(&mut draft, &mut assignments);

    let notifications = action::create_all(&mut draft);
    link::link_all(&mut draft, &colocations, &mut assignments);
    link::recheck_after_recovery(&mut draft);
    summary::complete_nodes(&mut draft);
    trace.add_remarks(draft.take_remarks());
    draft.discard_if_too_complex();
    Plan { draft, locations, colocations, notifications, trace }
}

impl Plan {
    /// Returns the state of the cluster, with the node and the next role that the plan gives each resource.
    #[must_use]
    pub fn status(&self) -> &Status {
        &self.draft.status
    }

    /// Returns the transition graph, with `transition` as its number. The graph is empty if planning exceeded its limit of steps.
    #[must_use]
    pub fn write_graph(&mut self, transition: u32) -> Document {
        graph::write(&mut self.draft, &mut self.notifications, transition)
    }

    /// Returns the graph in the language of Graphviz. `all` includes optional and unmanaged actions, and `with_ids` adds the
    /// number of each action.
    #[must_use]
    pub fn write_dot(&self, all: bool, with_ids: bool) -> String {
        graph::write_dot(&self.draft, all, with_ids)
    }

    /// Returns the fencing and the unfencing of a node, as far as the plan has a reason for them.
    #[must_use]
    pub fn fencings(&self, node: NodeIndex) -> Vec<summary::PlannedFencing> {
        summary::fencings(&self.draft, node)
    }

    /// Returns the summary of the transition as lines of text.
    #[must_use]
    pub fn summary(&self) -> Vec<String> {
        summary::lines(&self.draft)
    }

    /// Describes the actions that nodes will carry out, without notifications. There are none in a cluster that has settled.
    /// A monitor that only waits for its first run is left out, although each plan has it again.
    #[must_use]
    pub fn pending_actions(&self) -> Vec<String> {
        let Draft { actions, status, .. } = &self.draft;
        let pending = actions.newest_first().map(|id| (id, &actions[id])).filter(|(_, action)| {
            action.is_required()
                && action.is_runnable()
                && !action.is(ActionFlags::PSEUDO)
                && action.task != Task::Notify
                && action.rsc.zip(action.node).is_none_or(|(rsc, node)| {
                    action.task != Task::Monitor || status[rsc].pending != Some((Task::Monitor, node))
                })
        });
        let lines = pending.map(|(id, action)| {
            let node = action.node.map_or_default(|node| format!("\ton {}", status[node].name));
            format!("Action {}: {}{node}", id.number(), action.key_text(status))
        });
        lines.collect()
    }

    /// Adds the summary of the transition to a document.
    pub fn write_summary(&self, markup: &mut Markup) {
        summary::write(&self.draft, markup);
    }

    /// Adds the numbers behind the choice of nodes to a text, if they were recorded. A quiet text has no remarks.
    pub fn print_placement_details(&self, is_quiet: bool, outline: &mut Outline) {
        self.trace.details().iter().for_each(|detail| detail.print(self.status(), is_quiet, outline));
    }

    /// Adds the numbers behind the choice of nodes to a document, if they were recorded.
    pub fn write_placement_details(&self, markup: &mut Markup) {
        self.trace.details().iter().for_each(|detail| detail.write(self.status(), markup));
    }

    /// Explains the scores of a resource and of everything inside it, and the actions on them.
    #[must_use]
    pub fn explain(&self, rsc: RscId) -> Vec<ExplainedResource> {
        self.status().resources.tree(rsc).into_iter().map(|rsc| self.explainer().resource(rsc)).collect()
    }

    /// Returns what happens to a primitive.
    #[must_use]
    pub fn happening(&self, rsc: RscId) -> Happening {
        self.explainer().happening(rsc)
    }

    /// Tells what happens to a resource and why. Needs [`Settings::explain`].
    #[must_use]
    pub fn story(&self, rsc: RscId) -> Story {
        self.explainer().story(rsc, &[])
    }

    /// Tells the story of a resource that an `earlier` transition has stopped. All that it stopped count as still running.
    #[must_use]
    pub fn story_after(&self, rsc: RscId, earlier: &Story) -> Story {
        self.explainer().story(rsc, earlier.chapters())
    }

    /// Returns the location constraints that ban resources from nodes.
    #[must_use]
    pub fn bans(&self) -> Vec<Ban> {
        self.explainer().bans()
    }

    /// Returns what the scores of a resource consist of, if that was recorded.
    #[must_use]
    pub fn explained_scores(&self, rsc: RscId) -> Vec<ExplainedScore> {
        self.explainer().scores(rsc)
    }

    /// Finds the change of the configuration with the fewest elements that places a resource on a node.
    ///
    /// # Errors
    /// See [`Obstacle`].
    pub fn advise(&self, rsc: RscId, node: &str) -> Result<Advice, Obstacle> {
        explain::advise(self.explainer(), rsc, node)
    }

    /// Returns remarks about deprecated and invalid options, nodes, resources and constraints, and about active orphans.
    #[must_use]
    pub fn audit(&self) -> Vec<Remark> {
        audit::remarks(self.status())
    }

    /// Returns whether planning reported a problem of exactly this level that the configuration causes. Remarks of
    /// [`Plan::audit`] do not count.
    #[must_use]
    pub fn has_config_problem(&self, level: Level) -> bool {
        audit::config_problems(self.status()).any(|line| line.level == level)
    }

    /// Returns the lines for the log: `remarks` about the configuration, what was found in the cluster's state, problems, and the
    /// planned actions.
    #[must_use]
    pub fn log(&self, remarks: &[Remark]) -> Vec<LogLine> {
        log::lines(&self.draft, remarks)
    }

    fn explainer(&self) -> Explainer<'_> {
        Explainer { draft: &self.draft, locations: &self.locations, colocations: &self.colocations, trace: &self.trace }
    }
}
