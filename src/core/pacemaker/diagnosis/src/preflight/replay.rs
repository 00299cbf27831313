//! Compares the transition that upstream's scheduler plans for a saved input with Systole's.
//!
//! The cause of a difference is found by experiment: the scheduler plans again without a safeguard, or without its bug fixes.

use super::{
    abridge,
    graphs::{Graph, never_ends},
    safeguards::describe,
};
use crate::{Finding, Severity, forecast::input_like, group_by};
use core_cib_model::options::SAFEGUARDS;
use core_messages::departure::{Departure, Safeguards};
use core_scheduler::{Settings, schedule};
use core_status::{Input, Status, set_cluster_option};
use core_xml::Document;

/// Plans as `crm_simulate` does for a file.
fn plan(input: Input) -> Graph {
    let settings = Settings { ignore_private_changes: true, sort_names: true, ..Settings::default() };
    Graph::read(&schedule(Status::read(input), settings).write_graph(0))
}

/// Returns an input in which these safeguards are off.
fn without(input: &Input, safeguards: &str) -> Input {
    let mut cib = input.cib.clone();
    set_cluster_option(&mut cib, Safeguards::PROPERTY, safeguards);
    input_like(input, cib)
}

/// Returns the safeguards without which the plan would not be `ours`.
fn find_safeguards(input: &Input, ours: &Graph) -> Vec<Departure> {
    let configured = Status::read(input.clone()).options.all.configured(SAFEGUARDS).unwrap_or_default().to_owned();
    let matters = |safeguard: &Departure| plan(without(input, &format!("{configured},{}", safeguard.name()))) != *ours;
    Departure::ALL.iter().copied().filter(matters).collect()
}

/// Says why Systole's plan differs from the graph `upstream`. Returns `None` if no experiment removes the difference.
fn find_cause(input: &Input, ours: &Graph, upstream: &Document) -> Option<String> {
    let theirs = Graph::read(upstream);
    let mut bare = without(input, "all");
    let unguarded = plan(bare.clone());
    let mut sentences = Vec::new();

    if unguarded != theirs {
        bare.release = bare.release.exact();
        let bug = if never_ends(upstream) {
            "upstream's transition would never end"
        } else if plan(bare) == theirs {
            "upstream misreads an outdated or incomplete entry of the status"
        } else {
            return None;
        };
        sentences.push(format!("This is a bug fix: {bug}"));
    }

    if unguarded != *ours {
        let tell =
            |safeguard: Departure| format!("This is the safeguard {}: {}", safeguard.name(), describe(safeguard));
        sentences.extend(find_safeguards(input, ours).into_iter().map(tell));
    }
    Some(sentences.join(". ")).filter(|text| !text.is_empty())
}

/// The results of the inputs so far.
#[derive(Debug, Default)]
pub struct Replay {
    /// The number of inputs that both schedulers have planned.
    pub compared: usize,
    /// A finding for each input with a difference.
    differences: Vec<Finding>,
}

impl Replay {
    /// Compares Systole's plan for the input with this name with the graph that upstream has written for it.
    pub fn compare(&mut self, name: &str, input: &Input, upstream: &Document) {
        self.compared += 1;
        let ours = plan(input.clone());
        let theirs = Graph::read(upstream);
        let text = ours.contrast(&theirs);
        if text.is_empty() {
            return;
        }

        let advice =
            "No safeguard causes this. Unless the manual lists it among the scheduler's differences, please report it";
        let (severity, kind, advice) = match find_cause(input, &ours, upstream) {
            Some(cause) => (Severity::Warning, "intended-decision", cause),
            None if ours.has_actions_of(&theirs) => (Severity::Warning, "different-decision", advice.to_owned()),
            None => (Severity::Critical, "different-decision", advice.to_owned()),
        };
        let resources = ours.affected(&theirs).into_iter().map(str::to_owned).collect();
        self.differences.push(Finding { resources, ..Finding::new(severity, kind, name, text).advise(advice) });
    }

    /// Returns the names of the inputs with different plans.
    pub fn differing(&self) -> impl Iterator<Item = &String> {
        self.differences.iter().map(|finding| &finding.subject)
    }

    /// Returns a finding for each difference. Its subject is the first input that has it.
    pub fn findings(&self) -> impl Iterator<Item = Finding> {
        // A lasting state shows the same difference in many inputs.
        group_by(&self.differences, |own| (&own.text, &own.advice, &own.resources)).into_iter().map(|same| {
            let names = abridge(same.iter().map(|own| &own.subject));
            Finding { text: format!("In {names}, {}", same[0].text), ..same[0].clone() }
        })
    }
}
