//! Runs a transition without a cluster. All actions succeed, except those that the user wants to fail.

use super::{
    ORIGIN, Step,
    specification::Specification,
    status_section::{Agent, StatusSection},
};
use crate::Plan;
use core_agents::ExecStatus;
use core_cib_model::{
    status::names,
    values::{FenceAction, INFINITY},
};
use core_messages::attributes::{FAIL_COUNT, LAST_FAILURE};
use core_scheduler_base::graph::{Action, ActionKind, End, Outcome, Transition};
use core_scheduler_base::history::Record;
use core_status::{Status, Task, operation_key};
use core_types::leading_integer;
use core_xml::{Document, Element};
use std::collections::BTreeMap;

/// The parameter that says what a fence device does, such as `reboot`.
const FENCE_ACTION: &str = "CRM_meta_stonith_action";

/// The result of a simulated transition.
#[derive(Clone, Debug)]
pub struct Simulation {
    /// What happened.
    pub steps: Vec<Step>,
    /// The CIB afterwards.
    pub cib: Document,
    /// Whether the transition came to its end.
    pub is_complete: bool,
}

/// A simulation that runs.
struct Simulator<'a> {
    status: &'a Status,
    graph: &'a Document,
    section: StatusSection,
    steps: Vec<Step>,
    /// Operations that fail.
    failing: &'a [String],
    now: i64,
    /// Whether a guest loses its history when it is fenced, as in a real cluster. Upstream's simulation keeps it.
    erases_guests: bool,
}

impl Plan {
    /// Simulates the transition in a graph of this plan, starting from `cib`. `failing` has operations that fail, such as
    /// `web_start_0@node1=1`. `now` is the time that the history will show, in seconds since 1970.
    #[must_use]
    pub fn simulate(&self, graph: &Document, cib: Document, failing: &[String], now: i64) -> Simulation {
        let (status, section) = (self.status(), StatusSection::new(cib, self.status().input.release));
        Simulator { status, graph, section, steps: Vec::new(), failing, now, erases_guests: false }.run(&|_| true)
    }

    /// Simulates a transition in which all operations succeed, but the fencing of a node only if `can_fence` says so. What
    /// waits for other fencing does not happen. The next transition can be planned from the result.
    #[must_use]
    pub fn simulate_fencing(&self, graph: &Document, can_fence: &dyn Fn(&str) -> bool) -> Simulation {
        let (status, input) = (self.status(), &self.status().input);
        let section = StatusSection::new(input.cib.clone(), input.release).without_stale_digests();
        let now = input.now.timestamp();
        Simulator { status, graph, section, steps: Vec::new(), failing: &[], now, erases_guests: true }.run(can_fence)
    }
}

impl Simulator<'_> {
    fn run(mut self, can_fence: &dyn Fn(&str) -> bool) -> Simulation {
        let graph = self.graph;
        let mut transition = Transition::read(graph);
        while let Some(action) = transition.start_next() {
            let target = graph.attribute(action.element, names::ON_NODE).filter(|_| action.kind == ActionKind::Fencing);
            let is_unfencing = || fence_action_of(graph, action.element).is_unfencing();
            if target.is_some_and(|target| !is_unfencing() && !can_fence(target)) {
                continue;
            }
            let outcome = self.simulate_action(&action);
            transition.finish(&action, outcome);
            if outcome != Outcome::Done {
                transition.abort(INFINITY);
            }
        }
        let is_complete = transition.end() == End::Complete;
        let mut cib = self.section.finish();
        core_status::Doubt::remove_all(&mut cib);
        Simulation { steps: self.steps, cib, is_complete }
    }

    /// Simulates an action and records it as a step. Only actions on resources can fail or be refused.
    fn simulate_action(&mut self, action: &Action) -> Outcome {
        let (graph, element) = (self.graph, action.element);
        let text = |name| graph.attribute(element, name).unwrap_or_default().to_owned();
        match action.kind {
            ActionKind::Pseudo => {
                let node = graph.attribute(element, names::ON_NODE).map(str::to_owned);
                if self.erases_guests
                    && Task::of(&text("operation")) == Task::Fence
                    && let Some(guest) = &node
                {
                    self.section.erase_node_status(guest);
                }
                self.steps.push(Step::Pseudo { key: text(names::OPERATION_KEY), node });
            }
            ActionKind::Cluster => {
                let rsc = graph.child(element, Some("primitive")).and_then(|rsc| graph.id(rsc)).map(str::to_owned);
                self.steps.push(Step::Cluster { task: text("operation"), node: text(names::ON_NODE), rsc });
            }
            ActionKind::Fencing => self.simulate_fencing(element, text(names::ON_NODE)),
            ActionKind::Resource => return self.simulate_resource_action(action),
        }
        Outcome::Done
    }

    /// Marks a node as down, and removes its history and transient attributes. Unfencing is only recorded as a step.
    fn simulate_fencing(&mut self, element: Element, node: String) {
        let action = fence_action_of(self.graph, element);
        if !action.is_unfencing() {
            let id = self.status.nodes.find(&node).map_or(node.as_str(), |node| &self.status[node].id);
            let state = self.section.set_membership(&node, id, false);
            self.section.cib.set_attribute(state, names::DEBUG_ORIGIN, "simulate_fencing_action");
            self.section.erase_node_status(&node);
        }
        self.steps.push(Step::Fencing { node, action });
    }

    /// Records an operation in the history with its expected result, or with the failure that the user injected
    /// (`simulate_resource_action()`). Refuses an action whose resource or agent is incomplete or invalid.
    fn simulate_resource_action(&mut self, action: &Action) -> Outcome {
        let (graph, element) = (self.graph, action.element);
        let text = |element: Element, name: &str| graph.attribute(element, name);
        let task = &Task::of(text(element, "operation").unwrap_or_default());
        if *task == Task::Reprobe {
            return Outcome::Done;
        }
        let node = text(element, names::ON_NODE).unwrap_or_default();
        let Some((primitive, id)) =
            graph.child(element, Some("primitive")).and_then(|primitive| Some((primitive, graph.id(primitive)?)))
        else {
            return Outcome::Refused;
        };
        // users know an instance of a clone by its longer name
        let is_known = |name: &&str| self.status.resources.find(name).is_some();
        let long_id = || text(primitive, "long-id").filter(is_known);
        let rsc = Some(id).filter(is_known).or_else(long_id).unwrap_or(id);
        let parameters = parameters_of(graph, element);
        let number =
            |name: &str| parameters.get(name).and_then(|number| leading_integer(number)).map(|(number, _)| number);
        let leaves_history = !matches!(task.ignoring_case(), Task::Delete | Task::MetaData);
        let interval = number("CRM_meta_interval").filter(|_| leaves_history);
        let interval = interval.and_then(|interval| u32::try_from(interval).ok()).unwrap_or(0);
        let step = Step::Resource { rsc: rsc.to_owned(), task: task.clone(), interval, node: node.to_owned() };
        if !leaves_history {
            self.steps.push(step);
            return Outcome::Done;
        }
        let node_id = text(element, "on_node_uuid").filter(|_| text(element, "router_node").is_none());
        let state = self.section.ensure_node_state(node, node_id.unwrap_or(node));
        let agent = Agent {
            class: text(primitive, "class"),
            provider: text(primitive, "provider"),
            name: text(primitive, "type"),
        };
        let history = match self.section.ensure_history(node, [rsc, id], agent) {
            Ok(history) => history,
            Err(reason) => {
                self.steps.push(Step::Error(reason));
                return Outcome::Refused;
            }
        };
        self.steps.push(step);
        let expected_code =
            number("CRM_meta_op_target_rc").and_then(|code| i32::try_from(code).ok()).unwrap_or(0).max(0);
        let failure = self.find_failure([rsc, id], task, interval, node);
        if let Some((name, code)) = failure {
            self.steps.push(Step::Failure { action: action.id, code });
            let operation = (name, task, interval);
            record_failure(self.status, &mut self.section, &mut self.steps, state, operation, code, self.now);
        }
        let record = Record {
            rsc: id,
            task,
            interval,
            status: ExecStatus::Done,
            code: failure.map_or(expected_code, |(_, code)| code),
            expected_code,
            exit_reason: "User-injected result",
            call: 0,
            time: self.now,
            parameters: Some(&parameters),
            origin: ORIGIN,
            node: None,
            run: None,
        };
        self.section.record(node, history, &record);
        if failure.is_some() { Outcome::Failed } else { Outcome::Done }
    }

    /// Returns the exit code if the user wants an operation to fail, with the name that was used for the resource.
    fn find_failure<'b>(
        &mut self,
        names: [&'b str; 2],
        task: &Task,
        interval: u32,
        node: &str,
    ) -> Option<(&'b str, i32)> {
        for text in self.failing {
            let Some((operation, _)) = text.split_once('=') else { continue };
            let is_meant = |name: &&&str| {
                operation.eq_ignore_ascii_case(&format!("{}@{node}", operation_key(name, task.name(), interval)))
            };
            let Some(name) = names.iter().find(is_meant) else { continue };
            match Specification::parse(text) {
                Ok(specification) => return Some((name, specification.code)),
                Err(_) => self
                    .steps
                    .push(Step::Error(format!("Invalid failed operation '{text}' (result code must be integer)"))),
            }
        }
        None
    }
}

/// Returns what a fence device does for an action of a graph.
fn fence_action_of(graph: &Document, action: Element) -> FenceAction {
    parameters_of(graph, action).get(FENCE_ACTION).map_or_default(|name| FenceAction::of(name))
}

/// Increments the fail count and sets the time of the last failure (`pcmk__inject_failcount()`). Does nothing for exit
/// code 0, or for 7 (not running) from a non-recurring operation.
pub(super) fn record_failure(
    status: &Status,
    section: &mut StatusSection,
    steps: &mut Vec<Step>,
    state: Element,
    (rsc, task, interval): (&str, &Task, u32),
    code: i32,
    now: i64,
) {
    if code == 0 || (code == 7 && interval == 0) {
        return;
    }
    let node = section.cib.id(state).unwrap_or_default().to_owned();
    let [count, last] = [FAIL_COUNT, LAST_FAILURE].map(|start| format!("{start}{rsc}#{task}_{interval}"));
    let is_fatal = match task {
        Task::Stop => true,
        Task::Start => status.options.start_failure_is_fatal,
        _ => false,
    };
    for (value, name) in [(section.next_fail_count(state, &count, is_fatal), count), (now.to_string(), last)] {
        section.set_attribute(state, &name, &value);
        steps.push(Step::Attribute { name, value, node: node.clone() });
    }
}

/// Returns the parameters of an action in the graph.
fn parameters_of(graph: &Document, action: Element) -> BTreeMap<String, String> {
    let Some(element) = graph.child(action, Some("attributes")) else { return BTreeMap::new() };
    let named = graph.attributes(element).map(|pair| (pair.name().to_owned(), pair.value().to_owned()));
    let numbered = graph.elements(element).filter_map(|parameter| {
        Some((graph.attribute(parameter, "name")?.to_owned(), graph.attribute(parameter, "value")?.to_owned()))
    });
    named.chain(numbered).collect()
}
