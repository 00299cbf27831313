//! What happened in a run, read from the file that agents and the harness append to.
//!
//! A line is `SECONDS NODE KIND ...`. A container on a node is `NODE/NAME`.
//!
//! | kind | meaning |
//! |---|---|
//! | `call RESOURCE ACTION`, `done RESOURCE ACTION CODE` | an action other than a recurring monitor or a notification |
//! | `monitor RESOURCE INTERVAL`, `found RESOURCE CODE` | a recurring monitor, and its failure |
//! | `notify RESOURCE pre\|post ACTION SUBJECT` | a notification about the instance on the node `SUBJECT` |
//! | `role RESOURCE ROLE`, `manual RESOURCE` | the true role has changed; a user starts the resource |
//! | `attempt TARGET`, `unfence TARGET` | a fence agent runs |
//! | `fenced`, `reset`, `down` | the node was fenced, has reset itself, or was turned off |
//! | `phase NAME`, `step TEXT`, `trouble TEXT` | the harness begins a phase or a step; a step has failed |
//! | `failure TEXT`, `shown TEXT` | `crm_mon` reports a new failure, or a part of the final state |

use std::collections::{BTreeMap, BTreeSet};

/// The phase in which the configuration is loaded. Resources race for their first places, so stops are not counted.
pub(super) const FIRST_PHASE: &str = "setup";
/// The phase in which the settled cluster is watched.
pub(super) const LAST_PHASE: &str = "end";

/// A line of a timeline.
pub(super) struct Event<'a> {
    pub(super) seconds: f64,
    pub(super) node: &'a str,
    pub(super) text: &'a str,
}

/// Returns the events of a timeline.
pub(super) fn events(timeline: &str) -> impl Iterator<Item = Event<'_>> {
    timeline.lines().filter_map(|line| {
        let (seconds, rest) = line.split_once(' ')?;
        let (node, text) = rest.split_once(' ')?;
        Some(Event { seconds: seconds.parse().ok()?, node, text })
    })
}

/// What users would notice of a run. Each text but those of the final state begins with its phase.
#[derive(Debug, Default)]
pub(super) struct Outcome {
    /// How often each thing happened that is better avoided.
    pub(super) harms: BTreeMap<String, u32>,
    /// The resources that ran twice, or were promoted twice.
    pub(super) duplicates: BTreeSet<String>,
    /// The notifications, each with the role change that it is about.
    pub(super) notifications: BTreeMap<String, String>,
    pub(super) role_changes: BTreeSet<String>,
    /// Seconds for which each service was down before it came back.
    pub(super) downtimes: BTreeMap<String, f64>,
    /// The true roles, the running monitors, and what `crm_mon` shows.
    pub(super) final_state: BTreeSet<String>,
}

/// Returns whether an instance in this role provides its service, which only one instance may.
fn is_serving(resource: &str, role: &str) -> bool {
    match resource {
        "db" => role == "Promoted",
        "link" => false,
        _ => role == "Started",
    }
}

/// The state of a cluster while its timeline is read.
#[derive(Default)]
struct Replay<'a> {
    outcome: Outcome,
    phase: &'a str,
    now: f64,
    /// The roles of active resources, by resource and node.
    roles: BTreeMap<(&'a str, &'a str), &'a str>,
    down_since: BTreeMap<&'a str, f64>,
    /// The resource whose next start is a user's.
    manual: Option<&'a str>,
}

impl<'a> Replay<'a> {
    fn in_phase(&self, text: &str) -> String {
        format!("{}: {text}", self.phase)
    }

    fn add_harm(&mut self, text: &str) {
        *self.outcome.harms.entry(self.in_phase(text)).or_default() += 1;
    }

    fn count_serving(&self, resource: &str) -> usize {
        self.roles.iter().filter(|((id, _), role)| *id == resource && is_serving(id, role)).count()
    }

    fn set_role(&mut self, resource: &'a str, node: &'a str, role: &'a str) {
        let before = self.count_serving(resource);
        if role == "Stopped" {
            self.roles.remove(&(resource, node));
        } else {
            self.roles.insert((resource, node), role);
        }
        let after = self.count_serving(resource);

        if after > before.max(1) && self.manual.take() != Some(resource) {
            self.outcome.duplicates.insert(self.in_phase(&format!("{resource} runs twice")));
        }
        if before > 0 && after == 0 {
            self.down_since.insert(resource, self.now);
        }
        if after > 0
            && let Some(since) = self.down_since.remove(resource)
        {
            *self.outcome.downtimes.entry(self.in_phase(&format!("{resource} down"))).or_default() += self.now - since;
        }
    }

    fn role_change(&self, resource: &str, action: &str, node: &str) -> String {
        self.in_phase(&format!("{action} {resource} on {node}"))
    }

    /// Stops everything on a node and in its containers.
    fn turn_off(&mut self, node: &str) {
        for ((resource, place), role) in self.roles.clone() {
            if place == node || place.split('/').next() == Some(node) {
                self.set_role(resource, place, "Stopped");
                self.outcome.role_changes.insert(self.role_change(resource, "stop", place));
                if role == "Promoted" {
                    self.outcome.role_changes.insert(self.role_change(resource, "demote", place));
                }
            }
        }
    }

    fn apply(&mut self, Event { seconds, node, text }: Event<'a>) {
        self.now = seconds;
        match text.split(' ').collect::<Vec<_>>()[..] {
            ["phase", name] => self.phase = name,
            ["role", resource, role] => self.set_role(resource, node, role),
            ["manual", resource] => self.manual = Some(resource),
            ["down"] => self.turn_off(node),
            ["fenced" | "reset"] => {
                self.turn_off(node);
                self.add_harm(&format!("{node} {text}"));
            }
            ["failure" | "trouble", ..] => self.add_harm(text),
            _ if self.phase == FIRST_PHASE => {}

            ["call", resource, action] => {
                self.outcome.role_changes.insert(self.role_change(resource, action, node));

                // Upstream's new DC repeats a start that was under way. That changes nothing, and elections decide whether it happens.
                let is_repeated = action == "start" && self.roles.contains_key(&(resource, node));
                if matches!(action, "stop" | "demote" | "start" | "migrate_to") && !is_repeated {
                    self.add_harm(&format!("{action} {resource} on {node}"));
                }
            }
            ["notify", resource, time, action, subject] => {
                let notification = self.in_phase(&format!("{time}-{action} of {subject} for {resource} on {node}"));
                self.outcome.notifications.insert(notification, self.role_change(resource, action, subject));
            }
            ["monitor" | "shown", ..] if self.phase == LAST_PHASE => {
                self.outcome.final_state.insert(format!("{text} on {node}"));
            }
            _ => {}
        }
    }
}

impl Outcome {
    pub(super) fn of(timeline: &str) -> Outcome {
        let mut replay = Replay::default();
        events(timeline).for_each(|event| replay.apply(event));

        let roles = replay.roles.iter().map(|((resource, node), role)| format!("{resource} {role} on {node}"));
        replay.outcome.final_state.extend(roles);
        replay.outcome
    }
}

/// Returns two timelines in columns, with their steps side by side and times since each step.
pub(super) fn side_by_side(left: &str, right: &str) -> String {
    const WIDTH: usize = 66;
    let sections = |timeline| {
        let mut sections: Vec<Vec<String>> = vec![Vec::new()];
        let mut begin = None;
        for Event { seconds, node, text } in events(timeline) {
            let kind = text.split(' ').next().unwrap_or_default();
            if matches!(kind, "step" | "phase") && text != "step Settle" {
                sections.push(vec![format!("--- {text}")]);
                begin = Some(seconds);
            } else if let Some(section) = sections.last_mut()
                && !matches!(kind, "monitor" | "step" | "role")
            {
                section.push(format!("{:5.1} {node} {text}", seconds - begin.unwrap_or(seconds)));
            }
        }
        sections
    };

    let mut lines = Vec::new();
    for (left, right) in sections(left).into_iter().zip(sections(right)) {
        for row in 0..left.len().max(right.len()) {
            let [left, right] = [&left, &right].map(|column| column.get(row).map_or("", String::as_str));
            lines.push(format!("{left:WIDTH$.WIDTH$} | {right:.WIDTH$}"));
        }
    }
    lines.join("\n")
}
