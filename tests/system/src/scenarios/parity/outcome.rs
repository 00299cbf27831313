//! Reduces a timeline to what users would notice, without the interleaving of unrelated actions.

use super::constraints::{Condition, Constraints, primitive_of};
use crate::scenarios::driver::timeline::{Event, FIRST_PHASE, LAST_PHASE, events};
use std::collections::{BTreeMap, BTreeSet};

/// The beginnings of the attributes whose values are times, unless they are 0.
const TIMESTAMPS: [&str; 3] = ["last-failure-", "#node-unfenced", "shutdown"];

/// How often each thing happened.
pub(super) type Counts = BTreeMap<String, u32>;

/// A resource on a node during a phase.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Instance {
    pub(super) phase: String,
    pub(super) resource: String,
    pub(super) node: String,
}

/// The items of a notification's variables, as `NAME=ITEM*COUNT`.
pub(super) type Variables = BTreeSet<String>;

/// What happened in a run. Each text begins with its phase.
#[derive(Debug, Default)]
pub(super) struct Outcome {
    /// The actions that change something, in their order.
    pub(super) calls: BTreeMap<Instance, Vec<String>>,
    /// The post-notifications about each action, in their order.
    pub(super) notifications: BTreeMap<(Instance, String), Vec<Variables>>,
    pub(super) probes: BTreeSet<String>,
    /// Fencings, unfencings and resets.
    pub(super) fencings: Counts,
    /// Reported failures, and steps that did not work.
    pub(super) failures: Counts,
    /// Actions that came too early, and CIBs that differ.
    pub(super) violations: BTreeSet<String>,
    /// The resources that ran twice, or were promoted twice.
    pub(super) duplicates: BTreeSet<String>,
    /// Seconds for which each service was down before it came back.
    pub(super) downtimes: BTreeMap<String, f64>,
    /// The true roles and the attributes after each phase. The last phase also has the monitors, and what `crm_mon` shows.
    pub(super) states: BTreeSet<String>,
    /// The alerts with their variables.
    pub(super) alerts: Counts,
    /// The lines that tools have printed.
    pub(super) answers: BTreeSet<String>,
}

impl Instance {
    pub(super) fn describe(&self, action: &str) -> String {
        format!("{}: {action} {} on {}", self.phase, self.resource, self.node)
    }
}

impl Outcome {
    pub(super) fn of(timeline: &str, constraints: &Constraints) -> Outcome {
        let mut replay =
            Replay { constraints, outcome: Outcome::default(), phase: "", now: 0.0, seen: Seen::default() };
        events(timeline).for_each(|event| replay.apply(event));
        replay.record_roles();
        replay.outcome
    }

    /// Returns the calls, fencings and failures, of which more are worse.
    pub(super) fn harms(&self) -> Counts {
        let mut harms = self.fencings.clone();
        harms.extend(self.failures.clone());
        for (instance, actions) in &self.calls {
            for action in actions {
                *harms.entry(instance.describe(action)).or_default() += 1;
            }
        }
        harms
    }
}

/// Returns the actions that add an instance to one of a notification's lists, and those that remove it.
fn changes_of(list: &str) -> [&'static [&'static str]; 2] {
    match list {
        "active" => [&["start"], &["stop"]],
        "inactive" => [&["stop"], &["start"]],
        "promoted" | "master" => [&["promote"], &["demote"]],
        "unpromoted" | "slave" => [&["start", "demote"], &["stop", "promote"]],
        _ => [&[], &[]],
    }
}

/// Returns what the variables of a notification about `action` tell an agent.
///
/// They list the state before the transition and all of its actions, so they vary with the moment at which the last transition was
/// aborted. The subjects of `action` and the state that the actions lead to do not. The numbers of instances have no meaning.
fn normalize(action: &str, variables: &[&str]) -> Variables {
    let values: BTreeMap<&str, &str> = variables.iter().filter_map(|variable| variable.split_once('=')).collect();
    let mut normalized = Variables::new();

    for kind in ["uname", "resource"] {
        for list in [action, "active", "inactive", "promoted", "master", "unpromoted", "slave", "available", "all"] {
            // Inactive instances have no node.
            if list == "inactive" && kind == "uname" {
                continue;
            }

            let [adding, removing] = changes_of(list);
            let mut counts = BTreeMap::<&str, i32>::new();
            for (names, step) in [(&[list][..], 1), (adding, 1), (removing, -1)] {
                let texts = names.iter().filter_map(|name| values.get(&*format!("{name}_{kind}")));
                for item in texts.flat_map(|text| text.split(',')).filter(|item| !item.is_empty()) {
                    *counts.entry(primitive_of(item)).or_default() += step;
                }
            }
            counts.retain(|_, count| *count != 0);
            normalized.extend(counts.iter().map(|(item, count)| format!("{list}_{kind}={item}*{count}")));
        }
    }
    normalized
}

/// The state of a cluster while its timeline is read. Pairs are a resource and a node.
#[derive(Default)]
struct Seen<'a> {
    /// The roles of active resources.
    roles: BTreeMap<(&'a str, &'a str), &'a str>,
    down_since: BTreeMap<&'a str, f64>,
    /// The resource whose next start is a user's.
    manual: Option<&'a str>,
    /// The actions that an instance has had a pre-notification for, but no post-notification yet.
    announced: BTreeSet<((&'a str, &'a str), &'a str)>,
    /// The services that were lost with a node which has neither been fenced nor returned.
    lost: BTreeSet<(&'a str, &'a str)>,
    /// The nodes whose Pacemaker has ended, or that have booted, in this phase.
    restarted: BTreeSet<&'a str>,
    /// The checksum of the first CIB in this phase.
    checksum: Option<&'a str>,
}

struct Replay<'a> {
    constraints: &'a Constraints,
    outcome: Outcome,
    phase: &'a str,
    now: f64,
    seen: Seen<'a>,
}

impl<'a> Replay<'a> {
    fn in_phase(&self, text: &str) -> String {
        format!("{}: {text}", self.phase)
    }

    fn instance(&self, resource: &str, node: &str) -> Instance {
        Instance { phase: self.phase.to_owned(), resource: resource.to_owned(), node: node.to_owned() }
    }

    fn add_state(&mut self, text: &str, node: &str) {
        self.outcome.states.insert(self.in_phase(&format!("{text} on {node}")));
    }

    fn add_violation(&mut self, text: &str) {
        self.outcome.violations.insert(self.in_phase(text));
    }

    fn add_fencing(&mut self, node: &str, kind: &str) {
        *self.outcome.fencings.entry(self.in_phase(&format!("{node} {kind}"))).or_default() += 1;
    }

    fn record_roles(&mut self) {
        for ((resource, node), role) in self.seen.roles.clone() {
            self.add_state(&format!("{resource} {role}"), node);
        }
    }

    fn count_serving(&self, resource: &str) -> usize {
        let (serving, _) = self.constraints.serving(resource);
        self.seen.roles.iter().filter(|((id, _), role)| *id == resource && **role == serving).count()
    }

    fn set_role(&mut self, resource: &'a str, node: &'a str, role: &'a str) {
        let before = self.count_serving(resource);
        if role == "Stopped" {
            self.seen.roles.remove(&(resource, node));
        } else {
            self.seen.roles.insert((resource, node), role);
        }
        let after = self.count_serving(resource);

        let (_, limit) = self.constraints.serving(resource);
        if after > before.max(limit) && self.seen.manual.take() != Some(resource) {
            self.outcome.duplicates.insert(self.in_phase(&format!("{resource} runs twice")));
        }
        if before > 0 && after == 0 {
            self.seen.down_since.insert(resource, self.now);
        }
        if after > 0
            && let Some(since) = self.seen.down_since.remove(resource)
        {
            *self.outcome.downtimes.entry(self.in_phase(&format!("{resource} down"))).or_default() += self.now - since;
        }
    }

    /// Stops everything on a node and in its containers.
    fn turn_off(&mut self, node: &'a str) {
        for ((resource, place), role) in self.seen.roles.clone() {
            if place == node || place.split('/').next() == Some(node) {
                self.set_role(resource, place, "Stopped");
                if role == self.constraints.serving(resource).0 {
                    self.seen.lost.insert((resource, node));
                }
            }
        }
    }

    fn fence(&mut self, node: &'a str, kind: &str) {
        for (resource, place) in self.seen.lost.clone() {
            if place == node && self.count_serving(resource) >= self.constraints.serving(resource).1 {
                self.add_violation(&format!("{resource} recovered before {node} was fenced"));
            }
        }
        self.turn_off(node);
        self.seen.lost.retain(|(_, place)| *place != node);
        self.add_fencing(node, kind);
    }

    fn unfence(&mut self, node: &str) {
        for (resource, _) in self.seen.roles.clone().into_keys().filter(|(_, place)| *place == node) {
            self.add_violation(&format!("{resource} started before {node} was unfenced"));
        }
        self.add_fencing(node, "unfenced");
    }

    /// Returns the nodes on which a condition holds, or only `within`.
    fn holders(&self, condition: &Condition, within: Option<&str>) -> Vec<&'a str> {
        let holding = self.seen.roles.iter().filter(|((resource, _), role)| {
            primitive_of(resource) == condition.primitive && (!condition.is_promoted || **role == "Promoted")
        });
        holding.map(|((_, node), _)| *node).filter(|node| within.is_none_or(|only| only == *node)).collect()
    }

    /// Notes each ordering that a call breaks. One instance of a clone is enough for its dependents.
    fn check_order(&mut self, resource: &str, node: &str, action: &str) {
        let is_about = |condition: &Condition| {
            condition.primitive == primitive_of(resource)
                && condition.is_promoted == matches!(action, "promote" | "demote")
        };
        for ordering in &self.constraints.orderings {
            let holders = |condition| self.holders(condition, ordering.is_local.then_some(node));
            let (is_early, awaited) = match action {
                "start" | "promote" if is_about(&ordering.then) => {
                    (holders(&ordering.first).is_empty(), &ordering.first)
                }
                "stop" | "demote" if ordering.is_symmetrical && is_about(&ordering.first) => {
                    (holders(&ordering.first) == [node] && !holders(&ordering.then).is_empty(), &ordering.then)
                }
                _ => continue,
            };
            if is_early {
                self.add_violation(&format!("{action} {resource} on {node} does not wait for {}", awaited.primitive));
            }
        }
    }

    fn call(&mut self, resource: &'a str, node: &'a str, action: &str) {
        self.seen.lost.retain(|(_, place)| *place != node);
        self.check_order(resource, node, action);

        // Upstream's new DC repeats a start that was under way. That changes nothing, and elections decide whether it happens.
        let is_repeated = action == "start" && self.seen.roles.contains_key(&(resource, node));
        let instance = self.instance(resource, node);
        if action == "probe" {
            self.outcome.probes.insert(instance.describe(action));
        } else if self.phase != FIRST_PHASE && !is_repeated {
            self.outcome.calls.entry(instance).or_default().push(action.to_owned());
        }
    }

    /// Records a post-notification, and whether at least one pre-notification came before it.
    fn notify(&mut self, resource: &'a str, node: &'a str, action: &'a str, variables: &[&str]) {
        let mut variables = normalize(action, variables);
        if self.seen.announced.remove(&((resource, node), action)) {
            variables.insert("pre-notified".to_owned());
        }
        let key = (self.instance(resource, node), action.to_owned());
        self.outcome.notifications.entry(key).or_default().push(variables);
    }

    /// Records an alert. An election decides which node's attribute daemon sends those about attributes.
    fn alert(&mut self, kind: &str, text: &str, node: &str) {
        // A starting controller may learn of the members before it has read which alerts there are.
        if kind == "node" && self.seen.restarted.contains(node) {
            return;
        }

        let sender = if kind == "attribute" { "any node" } else { node };
        *self.outcome.alerts.entry(self.in_phase(&format!("{text} on {sender}"))).or_default() += 1;
    }

    fn begin_phase(&mut self, name: &'a str) {
        // The last phase only watches the state that the one before it has left.
        if name != LAST_PHASE {
            self.record_roles();
        }
        self.phase = name;
        self.seen.checksum = None;
        self.seen.announced.clear();
        self.seen.restarted.clear();
    }

    fn apply(&mut self, Event { seconds, node, text }: Event<'a>) {
        self.now = seconds;
        match text.split(' ').collect::<Vec<_>>()[..] {
            ["phase", name] => self.begin_phase(name),
            ["role", resource, role] => self.set_role(resource, node, role),
            ["manual", resource] => self.seen.manual = Some(resource),
            ["call", resource, action] => self.call(resource, node, action),
            ["down"] => self.turn_off(node),
            ["fenced" | "reset", ..] => self.fence(node, text),
            ["unfence", target, ..] => self.unfence(target),
            ["failure" | "trouble", ..] => *self.outcome.failures.entry(self.in_phase(text)).or_default() += 1,

            ["attribute", name, value] if value != "0" && TIMESTAMPS.iter().any(|start| name.starts_with(start)) => {
                self.add_state(&format!("attribute {name}"), node);
            }
            ["attribute", ..] => self.add_state(text, node),
            ["monitor" | "shown", ..] if self.phase == LAST_PHASE => self.add_state(text, node),
            ["cib", checksum] if self.seen.checksum.is_none() => self.seen.checksum = Some(checksum),
            ["cib", checksum] if self.seen.checksum != Some(checksum) => self.add_violation("the CIBs differ"),
            _ if self.phase == FIRST_PHASE => {}

            ["boots"] | ["ended", "pacemaker", _] => drop(self.seen.restarted.insert(node)),
            ["alert", kind, ..] => self.alert(kind, text, node),
            ["answer", ..] => drop(self.outcome.answers.insert(self.in_phase(&format!("{text} on {node}")))),
            ["notify", resource, "pre", action, ..] => {
                self.seen.announced.insert(((resource, node), action));
            }
            ["notify", resource, "post", action, ref variables @ ..] => self.notify(resource, node, action, variables),
            _ => {}
        }
    }
}
