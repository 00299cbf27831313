//! The overview and the answers as text for a terminal.

use crate::{
    preflight::Preflight,
    questions::{Checked, Planned, Previewed, describe_outlook},
    report::Report,
    text::{count, time},
    verify::{
        Verified,
        output::{describe_dates, describe_nodes, describe_subject},
    },
};
use core_diagnosis::{Certainty, Disruption, Fault, Finding, Readiness, Severity, Verdict, word};
use core_status::printable;
use std::{
    env,
    io::{self, IsTerminal},
};

/// ANSI codes.
const BOLD: &str = "1";
const GREEN: &str = "32";
const YELLOW: &str = "1;33";
const RED: &str = "1;31";
const PLAIN: &str = "";

/// Number of assumptions that are shown for the loss of a node, or for a change. The JSON has all.
const ASSUMPTIONS_SHOWN: usize = 5;

fn colour_of(certainty: Certainty) -> &'static str {
    match certainty {
        Certainty::NoDefect => GREEN,
        Certainty::NotTested => YELLOW,
        Certainty::Broken => RED,
    }
}

/// A text that is being written for a terminal. Nothing in it can control the terminal, except its own colours.
#[derive(Default)]
pub(crate) struct Terminal {
    has_colours: bool,
    text: String,
    /// The heading that comes before the next line, if there is one.
    heading: Option<&'static str>,
}

impl Terminal {
    /// Begins a text for standard output.
    pub(crate) fn new() -> Terminal {
        let has_colours = io::stdout().is_terminal() && env::var_os("NO_COLOR").is_none();
        Terminal { has_colours, ..Terminal::default() }
    }

    /// Adds a line of pieces, each with its colour.
    fn add_pieces(&mut self, pieces: &[(&str, &str)]) {
        if let Some(heading) = self.heading.take() {
            self.text.push('\n');
            self.add_pieces(&[(BOLD, heading)]);
        }
        for (colour, piece) in pieces {
            match self.has_colours && !colour.is_empty() {
                true => self.text += &format!("\u{1b}[{colour}m{}\u{1b}[0m", printable(piece)),
                false => self.text += &printable(piece),
            }
        }
        self.text.push('\n');
    }

    fn add(&mut self, line: &str) {
        self.add_pieces(&[(PLAIN, line)]);
    }

    /// Begins a section. It is left out if it gets no line.
    fn section(&mut self, heading: &'static str) {
        self.heading = Some(heading);
    }

    /// Adds findings: `!` marks a problem, and `-` a special state.
    fn add_findings(&mut self, findings: &[Finding]) {
        for (index, finding) in findings.iter().enumerate() {
            let mark = match finding.severity {
                Severity::Ok => (PLAIN, "- "),
                Severity::Warning => (YELLOW, "! "),
                Severity::Critical | Severity::Unknown => (RED, "! "),
            };
            self.add_pieces(&[mark, (PLAIN, &finding.text)]);
            // neighbours share their advice
            if !finding.advice.is_empty() && findings.get(index + 1).is_none_or(|next| next.advice != finding.advice) {
                self.add(&format!("  {}", finding.advice));
            }
        }
    }

    fn add_verdict(&mut self, verdict: &Verdict) {
        let is_well = verdict.severity() == Severity::Ok;
        if is_well {
            self.add_pieces(&[(GREEN, &verdict.summary())]);
        }
        self.add_findings(&verdict.findings);
        if !is_well && let Some(scope) = verdict.scope() {
            self.add(&scope);
        }
    }

    /// Adds findings, and for each problem the id by which it can be accepted.
    fn add_findings_with_ids(&mut self, findings: &[Finding]) {
        let with_id = |finding: &Finding| match finding.severity {
            Severity::Ok => finding.clone(),
            _ => Finding { text: format!("{} [{}]", finding.text, finding.id), ..finding.clone() },
        };
        self.add_findings(&findings.iter().map(with_id).collect::<Vec<_>>());
    }

    fn add_assumptions(&mut self, indent: &str, all: &[String]) {
        all.iter().take(ASSUMPTIONS_SHOWN).for_each(|doubt| self.add(&format!("{indent}{doubt}")));
        if all.len() > ASSUMPTIONS_SHOWN {
            self.add(&format!("{indent}and {} more", all.len() - ASSUMPTIONS_SHOWN));
        }
    }

    fn add_readiness(&mut self, readiness: &Readiness) {
        self.section("Readiness of nodes");
        describe_nodes(readiness).for_each(|line| self.add(&format!("  {line}")));
    }

    fn add_disruptions(&mut self, disruptions: &[Disruption]) {
        for disruption in disruptions {
            let because = if disruption.reason.is_empty() { "" } else { ", because " };
            self.add(&format!("  {}{because}{}", disruption.describe(), disruption.reason));
            disruption.causes.iter().for_each(|edit| self.add(&format!("    cause: {edit}")));
        }
    }

    /// Returns the line that a monitoring system shows.
    pub(crate) fn plugin_line(verdict: &Verdict) -> String {
        // after a bar, Nagios expects figures
        format!("{}: {}\n", word(verdict.severity()).to_uppercase(), printable(&verdict.summary()).replace('|', "/"))
    }

    /// Returns the verdict, nodes, resources, pending actions and failures.
    pub(crate) fn overview(mut self, report: &Report) -> String {
        if report.problem.is_none() {
            let (online, all) = report.node_counts();
            let summary = format!(": {online} of {all} nodes online, DC {}", report.dc.as_deref().unwrap_or("none"));
            self.add_pieces(&[(BOLD, &report.name), (PLAIN, &summary)]);
        }
        self.add_verdict(&report.verdict);
        self.section("Nodes");
        for node in &report.nodes {
            let state = (if node.state == "online" { GREEN } else { RED }, node.state);
            let resources = format!(", {}", count(node.resource_count, "resource"));
            self.add_pieces(&[(PLAIN, &format!("  {:<20} ", node.name)), state, (PLAIN, &resources)]);
        }
        self.section("Resources");
        for row in report.rows() {
            let (id, holders) = (core_status::without_instance(&row.first.id), row.holders());
            let name = if holders.is_empty() { id.to_owned() } else { format!("{id} ({holders})") };
            let colour = if row.has_failed { RED } else { PLAIN };
            self.add_pieces(&[(PLAIN, &format!("  {name:<32} ")), (colour, &row.describe())]);
        }
        report.running.iter().for_each(|operation| self.add(&format!("  now: {operation}")));
        report.verdict.planned.iter().for_each(|change| self.add(&format!("  next: {change}")));
        self.section("Failures");
        for failure in &report.failures {
            let before = format!("  {} {} on {}: ", failure.at.map_or_default(time), failure.operation, failure.node);
            let reason = if failure.reason.is_empty() { String::new() } else { format!(": {}", failure.reason) };
            self.add_pieces(&[(PLAIN, &before), (RED, failure.result), (PLAIN, &reason)]);
        }
        self.text
    }

    /// Returns each question of a preflight with its answer.
    pub(crate) fn preflight(mut self, preflight: &Preflight) -> String {
        self.add_pieces(&[(BOLD, preflight.summary)]);
        for (question, answer) in preflight.questions() {
            self.section(question);
            self.add(&answer.summary);
            self.add_findings(&answer.findings);
        }
        format!("{}\n{}\n", self.text, preflight.scope)
    }

    /// Returns the findings of a check, what follows the loss of each node, and what restarts after other faults.
    pub(crate) fn check(mut self, checked: &Checked) -> String {
        self.add_pieces(&[(checked.certainty.map_or(PLAIN, colour_of), &checked.headline())]);
        self.add_findings_with_ids(&checked.findings);

        // Without any results, one remark says all that is not tested.
        let has_results = checked.readiness.nodes().any(|(_, at)| at.is_some());
        self.section("Losses of nodes");
        for outlook in checked.losses() {
            let certainty = outlook.certainty();
            let text = format!("  {}: {} ", outlook.fault.node(), describe_outlook(outlook));
            self.add_pieces(&[(PLAIN, &text), (colour_of(certainty), &format!("({})", certainty.name()))]);
            if has_results && certainty == Certainty::NotTested {
                self.add_assumptions("    ", &outlook.assumptions);
            }
        }
        if has_results {
            self.add_readiness(&checked.readiness);
        }

        self.section("Last runs and fencings");
        for (node, _) in checked.readiness.nodes() {
            describe_dates(&checked.readiness, node).iter().for_each(|date| self.add(&format!("  on {node}: {date}")));
        }

        self.section("Failures that affect other resources");
        for outlook in checked.outlooks.iter().filter(|outlook| matches!(outlook.fault, Fault::Failure { .. })) {
            if outlook.changed.len() + outlook.restarted.len() > 1 || !outlook.fenced.is_empty() {
                self.add(&format!("  {}: {}", outlook.fault, describe_outlook(outlook)));
            }
        }
        self.text + &format!("\n{} simulated.\n", count(checked.outlooks.len(), "fault"))
    }

    /// Returns the findings about all nodes, and the tests of this one.
    pub(crate) fn verify(mut self, verified: &Verified) -> String {
        self.add_pieces(&[(colour_of(verified.certainty()), &verified.headline())]);
        self.add_findings_with_ids(&verified.findings);

        self.section("Tests on this node");
        for (subject, evidence) in verified.readiness.tests(&verified.node) {
            let separator = if evidence.reason.is_empty() { "" } else { ": " };
            self.add_pieces(&[
                (colour_of(evidence.certainty), &format!("  {:<17}", evidence.certainty.name())),
                (PLAIN, &format!("{}{separator}{}", describe_subject(subject, evidence), evidence.reason)),
            ]);
        }
        self.add_readiness(&verified.readiness);
        self.text
    }

    /// Returns the effects of a change. `exceeded` is the limit of disruptions if there are more.
    pub(crate) fn plan(mut self, planned: &Planned, exceeded: Option<usize>) -> String {
        let preview = &planned.preview;
        self.add_pieces(&[(BOLD, &planned.headline())]);
        if let Some(limit) = exceeded {
            self.add_pieces(&[(RED, &format!("That is more than --max-disruptions {limit} allows."))]);
        }
        self.add_findings(&preview.findings());
        self.section("Not tested");
        self.add_assumptions("  ", &preview.assumptions);
        self.section("Changes");
        preview.edits.iter().for_each(|edit| self.add(&format!("  {edit}")));
        self.section("Disruptions");
        self.add_disruptions(&preview.disruptions);
        self.section("Disruptions that happen without the change, too");
        self.add_disruptions(&preview.pending);
        self.section("Operations");
        preview.calls.iter().for_each(|call| self.add(&format!("  {call}")));
        self.text
    }

    /// Returns what a check adds to [`Terminal::plan`].
    pub(crate) fn preview(mut self, planned: &Planned, previewed: &Previewed) -> String {
        let shown = planned.preview.findings();
        let mut verdict = previewed.verdict.clone();
        verdict.findings.retain(|finding| !shown.contains(finding));
        if verdict.severity() > Severity::Ok || shown.is_empty() {
            self.section("After the change");
            self.add_verdict(&verdict);
        }
        self.section("The check no longer finds");
        previewed.better.iter().for_each(|finding| self.add(&format!("  {}", finding.text)));
        self.text
    }

    /// Returns a line for each paragraph.
    pub(crate) fn paragraphs(mut self, paragraphs: &[String]) -> String {
        paragraphs.iter().for_each(|paragraph| self.add(paragraph));
        self.text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::tests::report;

    #[test]
    fn the_overview_is_plain_text_with_one_line_for_a_clone() {
        let text = Terminal::default().overview(&report());
        assert!(text.starts_with("demo: 1 of 2 nodes online, DC n1\n! "), "{text}");
        assert!(text.contains("\n! n2 is UNCLEAN (offline)\n") && text.contains("no \u{fffd}[31mdisk"), "{text}");
        assert!(text.contains("  dlm (dlms)                       Started n1; Stopped\n"), "{text}");
        assert!(!text.contains('\u{1b}') && !text.contains("secret"), "{text}");
    }

    #[test]
    fn the_line_of_the_plugin_has_the_verdict_and_its_cause() {
        let (report, line) = (report(), Terminal::plugin_line(&report().verdict));
        assert!(line.starts_with(&format!("CRITICAL: {} (and ", report.verdict.findings[0].text)), "{line}");
    }
}
