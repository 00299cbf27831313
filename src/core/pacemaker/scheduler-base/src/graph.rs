//! Runs a transition graph: decides which action can start next, and when the transition ends.
//!
//! Replaces `lib/pacemaker/pcmk_graph_consumer.c` (2.1.5). The reference searches all synapses after each action. Here each
//! action knows the synapses that wait for it, so a transition costs as much as its graph is long.
//!
//! Left to others: carrying out actions, timeouts, and the decision which actions may run at the same time.

use core_cib_model::values::INFINITY;
use core_types::leading_integer;
use core_xml::{Document, Element};
use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};

/// What carries out an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ActionKind {
    /// Nothing. The action is only a point in the order of others.
    Pseudo,
    /// The executor of a node.
    Resource,
    /// The fencer.
    Fencing,
    /// The controller.
    Cluster,
}

/// An action of a transition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Action {
    /// The number by which the graph refers to the action.
    pub id: i64,
    /// See [`ActionKind`].
    pub kind: ActionKind,
    /// Priority of the actions that start together with it.
    pub priority: i32,
    /// The element in the graph.
    pub element: Element,
}

impl Action {
    /// Reads an action's element. Returns `None` for an unknown kind of element, or without a numeric id.
    fn read(graph: &Document, element: Element, priority: i32) -> Option<Action> {
        let kind = match graph.name(element)? {
            "pseudo_event" => ActionKind::Pseudo,
            "rsc_op" => ActionKind::Resource,
            "crm_event" if graph.attribute(element, "operation") == Some("stonith") => ActionKind::Fencing,
            "crm_event" => ActionKind::Cluster,
            _ => return None,
        };
        Some(Action { id: leading_integer(graph.id(element)?)?.0, kind, priority, element })
    }
}

/// How an action ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It succeeded.
    Done,
    /// It failed. Of the actions that wait for it, only urgent ones can still start.
    Failed,
    /// It could not be started.
    Refused,
}

/// How a transition ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// All actions ran, or the transition was aborted.
    Complete,
    /// Actions are left that wait for each other.
    Terminated,
}

/// Numbers of a transition's synapses, for the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Counts {
    /// Synapses that have started.
    pub started: usize,
    /// Synapses that were ready, but did not start because of an abort.
    pub skipped: usize,
    /// Synapses that have not started, including the skipped ones.
    pub left: usize,
}

/// Actions that start together.
#[derive(Clone, Debug)]
struct Synapse {
    priority: i32,
    actions: Vec<Action>,
    /// Number of inputs that are not complete.
    missing: usize,
    /// The queue in which it waits when it is ready.
    queue: usize,
}

impl Synapse {
    fn is_pseudo(&self) -> bool {
        self.actions.iter().all(|action| action.kind == ActionKind::Pseudo)
    }
}

/// A running transition.
///
/// Actions start in upstream's order: a pass goes through the graph from top to bottom, and passes repeat until nothing can start.
/// So a synapse that becomes ready above the current one leaves the free job slots to those below it.
///
/// The calls, in order:
/// 1. [`Transition::read`] or [`Transition::read_queued`].
/// 2. [`Transition::start_next`] or [`Transition::start_allowed`] until it returns `None`. Run these actions.
/// 3. [`Transition::finish`] when an action has ended, and [`Transition::abort`] if the plan is obsolete. Continue with 2.
/// 4. [`Transition::end`] once no action runs and none can start.
///
/// # Example
/// A start waits for a stop.
/// ```
/// use core_scheduler_base::graph::{End, Outcome, Transition};
/// use core_xml::{Document, Limits};
///
/// let graph = r#"<transition_graph>
///     <synapse><action_set><rsc_op id="2" operation="start"/></action_set>
///         <inputs><trigger><rsc_op id="1"/></trigger></inputs></synapse>
///     <synapse><action_set><rsc_op id="1" operation="stop"/></action_set></synapse>
/// </transition_graph>"#;
/// let mut transition = Transition::read(&Document::parse(graph, Limits::default()).unwrap());
/// for id in [1, 2] {
///     let action = transition.start_next().unwrap();
///     assert_eq!((action.id, transition.start_next()), (id, None));
///     transition.finish(&action, Outcome::Done);
/// }
/// assert_eq!(transition.end(), End::Complete);
/// ```
#[derive(Clone, Debug)]
pub struct Transition {
    synapses: Vec<Synapse>,
    /// Synapses that wait for each action.
    waiting: HashMap<i64, Vec<usize>>,
    /// Synapses that can start, by their queues. No queue is empty.
    ready: BTreeMap<usize, BTreeSet<usize>>,
    /// The synapse at which the current pass continues.
    position: usize,
    /// The remaining actions of the synapse that started last.
    starting: VecDeque<Action>,
    started: usize,
    skipped: usize,
    /// Only synapses with at least this priority still start.
    abort_priority: i32,
}

impl Transition {
    /// Reads a transition graph for [`Transition::start_next`], and ignores elements that it does not know.
    #[must_use]
    pub fn read(graph: &Document) -> Transition {
        Transition::read_queued(graph, |_| ())
    }

    /// Reads a transition graph for [`Transition::start_allowed`]. Ready actions with equal `needs` wait in one queue, and only the
    /// next of each is considered. So the cost of a start does not depend on the number of ready actions.
    pub fn read_queued<N: Ord>(graph: &Document, mut needs: impl FnMut(&Action) -> N) -> Transition {
        let mut queues = BTreeMap::new();
        let mut transition = Transition {
            synapses: Vec::new(),
            waiting: HashMap::new(),
            ready: BTreeMap::new(),
            position: 0,
            starting: VecDeque::new(),
            started: 0,
            skipped: 0,
            abort_priority: 0,
        };
        let named = |parent: Element, name: &'static str| {
            graph.elements(parent).filter(move |child| graph.name(*child) == Some(name))
        };
        for (index, synapse) in named(graph.root(), "synapse").enumerate() {
            let actions = named(synapse, "action_set").flat_map(|set| graph.elements(set));
            let triggers = named(synapse, "inputs").flat_map(|inputs| named(inputs, "trigger"));
            let inputs = triggers.flat_map(|trigger| graph.elements(trigger));
            let mut missing = 0;
            for input in inputs.filter_map(|input| Action::read(graph, input, 0)) {
                transition.waiting.entry(input.id).or_default().push(index);
                missing += 1;
            }
            let priority = graph.integer(synapse, "priority").unwrap_or(0).max(0);
            let actions: Vec<Action> = actions.filter_map(|action| Action::read(graph, action, priority)).collect();
            // an abort also treats all synapses of a queue alike
            let key: Vec<_> = actions.iter().map(|action| (action.kind, needs(action))).collect();
            let unused = queues.len();
            let queue = *queues.entry((priority, key)).or_insert(unused);
            if missing == 0 {
                transition.ready.entry(queue).or_default().insert(index);
            }
            transition.synapses.push(Synapse { priority, actions, missing, queue });
        }
        transition
    }

    /// Returns the next action whose inputs are complete, for the caller to run. Returns `None` if none can start
    /// before another one ends.
    pub fn start_next(&mut self) -> Option<Action> {
        self.start_allowed(|_| true)
    }

    /// Starts an action like [`Transition::start_next`]. Those for which `is_allowed` returns false have to wait, and so do the
    /// actions that start together with them. It must return the same for all actions with equal needs.
    pub fn start_allowed(&mut self, mut is_allowed: impl FnMut(&Action) -> bool) -> Option<Action> {
        while self.starting.is_empty() {
            let is_aborted = |synapse: &Synapse| !synapse.is_pseudo() && synapse.priority < self.abort_priority;
            let can_leave = |index: &usize| {
                let synapse = &self.synapses[*index];
                is_aborted(synapse) || synapse.actions.iter().all(&mut is_allowed)
            };
            let next = self.next_synapses().filter(can_leave).min_by_key(|index| (*index < self.position, *index));
            let Some(index) = next else {
                // The next event begins a new pass, so the most important resources get the slots that it frees.
                self.position = 0;
                return None;
            };

            let synapse = &self.synapses[index];
            self.ready.entry(synapse.queue).or_default().remove(&index);
            self.ready.retain(|_, queue| !queue.is_empty());
            if is_aborted(synapse) {
                self.skipped += 1;
            } else {
                self.position = index + 1;
                self.started += 1;
                self.starting.extend(&synapse.actions);
            }
        }
        self.starting.pop_front()
    }

    /// Prevents synapses with a lower priority from starting, except those with only pseudo-actions. A later call
    /// cannot lower the priority.
    pub fn abort(&mut self, priority: i32) {
        self.abort_priority = self.abort_priority.max(priority);
    }

    /// Returns the synapse of each queue that this pass, or else the next one, reaches first.
    fn next_synapses(&self) -> impl Iterator<Item = usize> {
        self.ready.values().filter_map(|queue| queue.range(self.position..).next().or(queue.first()).copied())
    }

    /// Returns the first actions in each queue. They wait for no other action, and have not started yet.
    pub fn first_ready(&self) -> impl Iterator<Item = &Action> {
        self.next_synapses().flat_map(|index| &self.synapses[index].actions)
    }

    /// Returns all actions.
    pub fn actions(&self) -> impl Iterator<Item = &Action> {
        self.synapses.iter().flat_map(|synapse| &synapse.actions)
    }

    /// Records the end of an action, so that synapses that wait for it can start. After a failure, only those with
    /// priority `INFINITY` can; after a refusal, none. The caller decides whether to abort the transition.
    pub fn finish(&mut self, action: &Action, outcome: Outcome) {
        if outcome == Outcome::Refused {
            return;
        }
        for index in self.waiting.remove(&action.id).unwrap_or_default() {
            let synapse = &mut self.synapses[index];
            if outcome == Outcome::Failed && synapse.priority < INFINITY {
                continue;
            }
            synapse.missing -= 1;
            if synapse.missing == 0 {
                self.ready.entry(synapse.queue).or_default().insert(index);
            }
        }
    }

    /// Returns how many synapses have started so far, and how many have not.
    #[must_use]
    pub fn counts(&self) -> Counts {
        Counts { started: self.started, skipped: self.skipped, left: self.synapses.len() - self.started }
    }

    /// Returns how the transition ended, once no action runs and none can start.
    #[must_use]
    pub fn end(&self) -> End {
        let is_complete = self.started == self.synapses.len() || self.abort_priority > 0;
        if is_complete { End::Complete } else { End::Terminated }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    /// Creates a graph from the priority of each synapse and the actions that it waits for. Actions count from 0.
    fn graph(synapses: &[(i32, &[usize])]) -> Document {
        let mut text = String::from("<transition_graph>");
        for (id, (priority, inputs)) in synapses.iter().enumerate() {
            let inputs: String =
                inputs.iter().map(|input| format!("<trigger><rsc_op id=\"{input}\"/></trigger>")).collect();
            text += &format!(
                "<synapse priority=\"{priority}\"><action_set><rsc_op id=\"{id}\"/></action_set><inputs>{inputs}</inputs></synapse>"
            );
        }
        Document::parse(&(text + "</transition_graph>"), Limits::default()).expect("valid XML")
    }

    fn run(graph: &Document, failing: Option<i64>) -> (Vec<i64>, End) {
        let mut transition = Transition::read(graph);
        let mut order = Vec::new();
        while let Some(action) = transition.start_next() {
            order.push(action.id);
            let has_failed = failing == Some(action.id);
            transition.finish(&action, if has_failed { Outcome::Failed } else { Outcome::Done });
            if has_failed {
                transition.abort(INFINITY);
            }
        }
        (order, transition.end())
    }

    #[test]
    fn synapses_before_the_current_one_wait_for_the_next_pass() {
        let graph = graph(&[(0, &[3]), (0, &[]), (0, &[1]), (0, &[1]), (0, &[0]), (0, &[])]);
        assert_eq!(run(&graph, None), (vec![1, 2, 3, 5, 0, 4], End::Complete));
    }

    #[test]
    fn a_failure_stops_all_but_urgent_actions() {
        let graph = graph(&[(0, &[]), (0, &[0]), (INFINITY, &[0]), (0, &[])]);
        assert_eq!(run(&graph, Some(0)), (vec![0, 2], End::Complete));
    }

    #[test]
    fn actions_that_are_not_allowed_let_others_pass() {
        let graph = graph(&[(0, &[]), (0, &[]), (0, &[1])]);
        let mut transition = Transition::read_queued(&graph, |action| action.id == 0);
        let first = transition.start_allowed(|action| action.id != 0).expect("an action");
        assert_eq!(first.id, 1);
        assert_eq!(transition.start_allowed(|action| action.id != 0), None);
        transition.finish(&first, Outcome::Done);
        transition.abort(1);
        assert_eq!(transition.start_next(), None);
        assert_eq!(transition.end(), End::Complete);
    }

    #[test]
    fn an_earlier_synapse_does_not_wait_behind_later_ones_that_became_ready_with_it() {
        let graph = graph(&[(0, &[1]), (0, &[]), (0, &[1])]);
        let mut transition = Transition::read_queued(&graph, |_| ());
        let first = transition.start_next().expect("an action");
        assert_eq!(transition.start_next(), None);
        transition.finish(&first, Outcome::Done);
        assert!(std::iter::from_fn(|| transition.start_next()).map(|action| action.id).eq([0, 2]));
    }

    #[test]
    fn an_action_that_ends_at_once_does_not_begin_a_new_pass() {
        let graph = graph(&[(0, &[1]), (0, &[]), (0, &[]), (0, &[])]);
        let mut transition = Transition::read_queued(&graph, |action| action.id % 2);
        let first = transition.start_next().expect("an action");
        transition.finish(&first, Outcome::Done);
        assert!(std::iter::from_fn(|| transition.start_next()).map(|action| action.id).eq([2, 3, 0]));
    }

    #[test]
    fn queues_keep_the_order_and_only_their_first_actions_are_considered() {
        let graph = graph(&[(0, &[][..]); 1000]);
        let (mut transition, mut questions) = (Transition::read_queued(&graph, |action| action.id % 3), 0);
        let start = || {
            transition.start_allowed(|action| {
                questions += 1;
                action.id % 3 != 0
            })
        };
        assert!(std::iter::from_fn(start).map(|action| action.id).eq((0..1000).filter(|id| id % 3 != 0)));
        assert!(questions <= 3 * 1000, "{questions}");
    }

    #[test]
    fn actions_that_wait_for_each_other_end_the_transition() {
        assert_eq!(run(&graph(&[(0, &[]), (0, &[2]), (0, &[1])]), None), (vec![0], End::Terminated));
    }
}
