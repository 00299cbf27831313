//! Turns a story into sentences.

use super::{Bond, Breakdown, Chapter, Ground, Happening, Motive, NodeState, Readings, Story};
use core_cib_model::values::INFINITY;

/// Whether a story is about a planned transition or a past one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tense {
    /// "web moves".
    Present,
    /// "web moved".
    Past,
}

impl Tense {
    fn pick(self, present: &'static str, past: &'static str) -> &'static str {
        if self == Tense::Present { present } else { past }
    }
}

/// Joins words as in `a, b and c`.
#[must_use]
pub fn enumerate<T: AsRef<str>>(words: &[T]) -> String {
    let words: Vec<&str> = words.iter().map(AsRef::as_ref).collect();
    match words.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => words.concat(),
    }
}

impl Story {
    /// Returns a sentence for each chapter. `time` follows the first verb, as in `at 03:12:07`.
    #[must_use]
    pub fn tell(&self, tense: Tense, time: Option<&str>) -> String {
        let time = time.map_or_default(|time| format!(" {time}"));
        let first = self.beginning();
        let mut text = format!("{}{time}, because {}.", first.event(tense), first.reasons(tense));
        let follows = tense.pick("follows", "followed");
        for (before, chapter) in self.chapters.iter().zip(&self.chapters[1..]) {
            let is_alike = before.happening == chapter.happening;
            text += &match &chapter.motives[..] {
                [Motive { ground: Ground::Tie { via: Some(via), .. }, .. }] if is_alike && chapter.is_going() => {
                    format!(" {} {follows} it ({via}).", chapter.resource)
                }
                _ => format!(" {}, because {}.", chapter.event(tense), chapter.reasons(tense)),
            };
        }
        if let Some(group) = &self.group {
            text += &format!(" The same {} for the whole group {group}.", tense.pick("holds", "held"));
        }
        text
    }
}

impl Chapter {
    fn is_going(&self) -> bool {
        matches!(self.happening, Happening::Moves(..) | Happening::Stops(_))
    }

    /// Returns what happens, such as `web moves from n1 to n2`.
    #[must_use]
    pub fn event(&self, tense: Tense) -> String {
        format!("{} {}", self.resource, self.happening.describe(tense))
    }

    /// Returns why it happens, as a clause that can follow "because".
    #[must_use]
    pub fn reasons(&self, tense: Tense) -> String {
        let clauses: Vec<String> = self.motives.iter().map(|motive| motive.describe(tense)).collect();
        clauses.join(", and ")
    }
}

impl Happening {
    /// Returns the words after the resource's name, such as `moves from n1 to n2`.
    #[must_use]
    pub fn describe(&self, tense: Tense) -> String {
        let (is, stays) = (tense.pick("is", "was"), tense.pick("stays", "stayed"));
        match self {
            Happening::IsStuck(node) => format!("{} be recovered from {node}", tense.pick("cannot", "could not")),
            Happening::Stops(node) => format!("{} on {node}", tense.pick("stops", "stopped")),
            Happening::Moves(from, to) => format!("{} from {from} to {to}", tense.pick("moves", "moved")),
            Happening::Restarts(node) => format!("{} on {node}", tense.pick("restarts", "restarted")),
            Happening::Demotes(node) => format!("{is} demoted on {node}"),
            Happening::Repromotes(node) => format!("{is} demoted and promoted again on {node}"),
            Happening::Promotes(node) => format!("{is} promoted on {node}"),
            Happening::Starts(node) => format!("{} on {node}", tense.pick("starts", "started")),
            Happening::Reloads(node) => format!("{} its parameters on {node}", tense.pick("reloads", "reloaded")),
            Happening::StaysPromoted(node) => format!("{stays} promoted on {node}"),
            Happening::Stays(node) => format!("{stays} on {node}"),
            Happening::StaysStopped => format!("{stays} stopped"),
        }
    }
}

impl Motive {
    fn describe(&self, tense: Tense) -> String {
        let nodes = enumerate(&self.nodes);
        let (is, has) = (tense.pick("is", "was"), tense.pick("has", "had"));
        let is_one = self.nodes.len() == 1;
        let nodes_are = format!("{nodes} {}", if is_one { is } else { tense.pick("are", "were") });
        let location = |id, verb, readings| format!("location {id} {verb} {nodes}{}", describe_readings(readings, is));
        match &self.ground {
            Ground::Node(state) => format!("{nodes_are} {}", state.describe()),
            Ground::Failure(breakdown) => breakdown.describe(&nodes),
            Ground::Ban(id, readings) => location(id, tense.pick("keeps it away from", "kept it away from"), readings),
            Ground::Preference(id, readings) => location(id, tense.pick("prefers", "preferred"), readings),
            Ground::NotAllowed if self.nodes.is_empty() => format!("no node {} run it", tense.pick("may", "could")),
            Ground::NotAllowed => format!("no location constraint {} it on {nodes}", tense.pick("allows", "allowed")),
            Ground::Capacity => format!("{nodes_are} short of capacity"),
            Ground::Locked => format!("it {is} locked to a node that shut down (shutdown-lock)"),
            Ground::Stickiness => format!("it {is} already active on {nodes} (resource-stickiness)"),
            Ground::Balance => format!("no other node {has} a higher score, and the cluster spreads resources evenly"),
            Ground::Surplus => format!("the clone {has} enough instances"),
            Ground::PromotionScore => format!("{nodes} {has} the highest promotion score"),
            Ground::NoPromotionScore => format!("no instance {has} a sufficient promotion score"),
            Ground::Tie { other, bond, via } => {
                let via = via.as_ref().map_or_default(|via| format!(" ({via})"));
                format!("{}{via}", bond.describe(other, tense))
            }
            Ground::Removed => format!("it {is} no longer configured"),
            Ground::Disabled => format!("it {is} disabled (target-role)"),
            Ground::Unmanaged => format!("it {is} not managed"),
            Ground::Changed => format!("its definition {has} changed"),
            Ground::MultiplyActive => format!("it {is} active on several nodes"),
            Ground::Unconfirmed => format!("its stop there {is} not confirmed"),
            Ground::Ticket(name) => format!("the ticket {name} {is} not granted, or in standby"),
            Ground::StopAll => format!("stop-all-resources {is} set"),
            Ground::NoQuorum => format!("the cluster {has} no quorum"),
            Ground::NoFenceDevice => format!("fencing {is} enabled without a fence device"),
            Ground::Other(reason) => format!("the scheduler {} \"{reason}\"", tense.pick("reports", "reported")),
        }
    }
}

/// Returns a clause such as `, where pingd is 0`. `is` is that verb in the story's tense.
fn describe_readings(readings: &Readings, is: &str) -> String {
    let describe =
        |(name, value): &(String, Option<String>)| format!("{name} {is} {}", value.as_deref().unwrap_or("not set"));
    let clauses: Vec<String> = readings.iter().map(describe).collect();
    if clauses.is_empty() { String::new() } else { format!(", where {}", enumerate(&clauses)) }
}

impl NodeState {
    fn describe(&self) -> String {
        match self {
            NodeState::Fenced(reason) => return format!("to be fenced ({reason})"),
            NodeState::Lost => "lost",
            NodeState::Offline => "offline",
            NodeState::Joining => "still joining",
            NodeState::Leaving => "shutting down",
            NodeState::Standby => "in standby",
            NodeState::FailedStandby => "in standby after a failure (on-fail=standby)",
            NodeState::Maintenance => "in maintenance",
            NodeState::Unhealthy => "unhealthy (node-health-strategy)",
        }
        .to_owned()
    }
}

impl Bond {
    fn describe(self, other: &str, tense: Tense) -> String {
        let runs = tense.pick("runs", "ran");
        match self {
            Bond::With => format!("it {} colocated with {other}", tense.pick("is", "was")),
            Bond::Apart => format!("it {} to run apart from {other}", tense.pick("has", "had")),
            Bond::Drawn => format!("the preferences of {other} {} to it", tense.pick("also apply", "also applied")),
            Bond::After => format!("it {} on {other}", tense.pick("depends", "depended")),
            Bond::Inside => format!("it {runs} on the node that {other} {}", tense.pick("provides", "provided")),
            Bond::Successor => format!("it {} the place of the promoted instance", tense.pick("takes", "took")),
        }
    }
}

impl Breakdown {
    fn describe(&self, nodes: &str) -> String {
        const ORDINALS: [&str; 4] = ["second", "third", "fourth", "fifth"];
        let subject = self.task.as_ref().map_or_else(|| "it".to_owned(), |task| format!("its {task}"));
        let ordinal = usize::try_from(self.count - 2).ok().and_then(|index| ORDINALS.get(index));
        let count = match ordinal {
            Some(ordinal) => format!(" for the {ordinal} time"),
            None if (2..INFINITY).contains(&self.count) => format!(" {} times", self.count),
            None => String::new(),
        };
        let threshold = self.threshold.map_or_default(|limit| format!(" (migration-threshold={limit})"));
        let reason = if self.reason.is_empty() { String::new() } else { format!(": '{}'", self.reason) };
        format!("{subject} failed on {nodes}{count}{threshold}{reason}")
    }
}
