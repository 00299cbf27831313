//! The overview and the answers as text for a terminal.

use crate::{
    preflight::{Preflight, SCOPE},
    questions::{Checked, Planned, Previewed, describe_outlook},
    report::{Report, Running},
    text::{count, time},
    verify::{
        Verified,
        output::{describe_dates, describe_nodes, describe_subject},
    },
};
use core_diagnosis::{Certainty, Disruption, Fault, Finding, Readiness, Severity, Verdict};
use core_status::printable;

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

/// A terminal with colours or without.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Terminal {
    pub(crate) has_colours: bool,
}

/// A text that is being written. Nothing in it can control the terminal, except its own colours.
struct Lines {
    terminal: Terminal,
    text: String,
    /// The heading that comes before the next line, if there is one.
    heading: Option<&'static str>,
}

impl Lines {
    /// Adds a line of pieces, each with its colour.
    fn add_pieces(&mut self, pieces: &[(&str, &str)]) {
        if let Some(heading) = self.heading.take() {
            self.text.push('\n');
            self.add_pieces(&[(BOLD, heading)]);
        }
        for (colour, piece) in pieces {
            match self.terminal.has_colours && !colour.is_empty() {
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
        if let Some(scope) = verdict.scope().filter(|_| !is_well) {
            self.add(&scope);
        }
    }

    /// Adds findings, and for each problem the id by which it can be accepted.
    fn add_findings_with_ids(&mut self, findings: &[Finding]) {
        let with_id = |finding: &Finding| match finding.severity {
            Severity::Ok => finding.clone(),
            _ => Finding { text: format!("{} [{}]", finding.text, finding.id()), ..finding.clone() },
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
            let reason = Some(&disruption.reason).filter(|reason| !reason.is_empty());
            self.add(&format!(
                "  {}{}",
                disruption.describe(),
                reason.map_or_default(|reason| format!(", because {reason}"))
            ));
            disruption.causes.iter().for_each(|edit| self.add(&format!("    cause: {edit}")));
        }
    }
}

impl Terminal {
    fn lines(self) -> Lines {
        Lines { terminal: self, text: String::new(), heading: None }
    }

    /// Returns the line that a monitoring system shows.
    pub(crate) fn plugin_line(verdict: &Verdict) -> String {
        // after a bar, Nagios expects figures
        format!("{}: {}\n", verdict.severity().name().to_uppercase(), printable(&verdict.summary()).replace('|', "/"))
    }

    /// Returns the verdict, nodes, resources, pending actions and failures.
    pub(crate) fn overview(self, report: &Report) -> String {
        let mut lines = self.lines();
        if report.problem.is_none() {
            let (online, all) = report.node_counts();
            let summary = format!(": {online} of {all} nodes online, DC {}", report.dc.as_deref().unwrap_or("none"));
            lines.add_pieces(&[(BOLD, &report.name), (PLAIN, &summary)]);
        }
        lines.add_verdict(&report.verdict);
        lines.section("Nodes");
        for node in &report.nodes {
            let state = (if node.state == "online" { GREEN } else { RED }, node.state);
            lines.add_pieces(&[
                (PLAIN, &format!("  {:<20} ", node.name)),
                state,
                (PLAIN, &format!(", {} resources", node.resource_count)),
            ]);
        }
        lines.section("Resources");
        for row in report.rows() {
            let (id, holders) = (core_status::without_instance(&row.first.id), row.holders());
            let name = if holders.is_empty() { id.to_owned() } else { format!("{id} ({holders})") };
            lines.add_pieces(&[
                (PLAIN, &format!("  {name:<32} ")),
                (if row.has_failed { RED } else { PLAIN }, &row.describe()),
            ]);
        }
        report
            .running
            .iter()
            .for_each(|Running { task, resource, node }| lines.add(&format!("  now: {task} of {resource} on {node}")));
        report.verdict.planned.iter().for_each(|change| lines.add(&format!("  next: {change}")));
        lines.section("Failures");
        for failure in &report.failures {
            let before = format!("  {} {} on {}: ", failure.at.map_or_default(time), failure.operation, failure.node);
            let reason = if failure.reason.is_empty() { String::new() } else { format!(": {}", failure.reason) };
            lines.add_pieces(&[(PLAIN, &before), (RED, failure.result), (PLAIN, &reason)]);
        }
        lines.text
    }

    /// Returns each question of a preflight with its answer.
    pub(crate) fn preflight(self, preflight: &Preflight) -> String {
        let mut lines = self.lines();
        lines.add_pieces(&[(BOLD, preflight.headline())]);
        // Nobody has to act on the safeguards, so only the JSON lists them.
        for answer in preflight.answers.iter().filter(|answer| answer.key != "safeguards") {
            lines.section(answer.question);
            lines.add(&answer.summary);
            lines.add_findings(&answer.findings);
        }
        format!("{}\n{SCOPE}\n", lines.text)
    }

    /// Returns the findings of a check, what follows the loss of each node, and what restarts after other faults.
    pub(crate) fn check(self, checked: &Checked) -> String {
        let mut lines = self.lines();
        lines.add_pieces(&[(checked.certainty.map_or(PLAIN, colour_of), &checked.headline())]);
        lines.add_findings_with_ids(&checked.findings);

        // Without any results, one remark says all that is not tested.
        let has_results = checked.readiness.nodes().any(|(_, at)| at.is_some());
        lines.section("Losses of nodes");
        for outlook in checked.losses() {
            let certainty = outlook.certainty();
            let text = format!("  {}: {} ", outlook.fault.node(), describe_outlook(outlook));
            lines.add_pieces(&[(PLAIN, &text), (colour_of(certainty), &format!("({})", certainty.name()))]);
            if has_results && certainty == Certainty::NotTested {
                lines.add_assumptions("    ", &outlook.assumptions);
            }
        }
        if has_results {
            lines.add_readiness(&checked.readiness);
        }

        lines.section("Last runs and fencings");
        for (node, _) in checked.readiness.nodes() {
            describe_dates(&checked.readiness, node).iter().for_each(|date| lines.add(&format!("  on {node}: {date}")));
        }

        lines.section("Failures that affect other resources");
        for outlook in checked.outlooks.iter().filter(|outlook| matches!(outlook.fault, Fault::Failure { .. })) {
            if outlook.changed.len() + outlook.restarted.len() > 1 || !outlook.fenced.is_empty() {
                lines.add(&format!("  {}: {}", outlook.fault, describe_outlook(outlook)));
            }
        }
        lines.text + &format!("\n{} simulated.\n", count(checked.outlooks.len(), "fault"))
    }

    /// Returns the findings about all nodes, and the tests of this one.
    pub(crate) fn verify(self, verified: &Verified) -> String {
        let mut lines = self.lines();
        lines.add_pieces(&[(colour_of(verified.certainty()), &verified.headline())]);
        lines.add_findings_with_ids(&verified.findings);

        lines.section("Tests on this node");
        for (subject, evidence) in verified.readiness.tests(&verified.node) {
            let separator = if evidence.reason.is_empty() { "" } else { ": " };
            lines.add_pieces(&[
                (colour_of(evidence.certainty), &format!("  {:<17}", evidence.certainty.name())),
                (PLAIN, &format!("{}{separator}{}", describe_subject(subject, evidence), evidence.reason)),
            ]);
        }
        lines.add_readiness(&verified.readiness);
        lines.text
    }

    /// Returns the effects of a change. `exceeded` is the limit of disruptions if there are more.
    pub(crate) fn plan(self, planned: &Planned, exceeded: Option<usize>) -> String {
        let (mut lines, preview) = (self.lines(), &planned.preview);
        lines.add_pieces(&[(BOLD, &planned.headline())]);
        if let Some(limit) = exceeded {
            lines.add_pieces(&[(RED, &format!("That is more than --max-disruptions {limit} allows."))]);
        }
        lines.add_findings(&preview.findings());
        lines.section("Not tested");
        lines.add_assumptions("  ", &preview.assumptions);
        lines.section("Changes");
        preview.edits.iter().for_each(|edit| lines.add(&format!("  {edit}")));
        lines.section("Disruptions");
        lines.add_disruptions(&preview.disruptions);
        lines.section("Disruptions that happen without the change, too");
        lines.add_disruptions(&preview.pending);
        lines.section("Operations");
        preview.calls.iter().for_each(|call| lines.add(&format!("  {call}")));
        lines.text
    }

    /// Returns what a check adds to [`Terminal::plan`].
    pub(crate) fn preview(self, planned: &Planned, previewed: &Previewed) -> String {
        let (mut lines, shown) = (self.lines(), planned.preview.findings());
        let mut verdict = previewed.verdict.clone();
        verdict.findings.retain(|finding| !shown.contains(finding));
        if verdict.severity() > Severity::Ok || shown.is_empty() {
            lines.section("After the change");
            lines.add_verdict(&verdict);
        }
        lines.section("The check no longer finds");
        previewed.better.iter().for_each(|finding| lines.add(&format!("  {}", finding.text)));
        lines.text
    }

    /// Returns a line for each paragraph.
    pub(crate) fn paragraphs(self, paragraphs: &[String]) -> String {
        let mut lines = self.lines();
        paragraphs.iter().for_each(|paragraph| lines.add(paragraph));
        lines.text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::tests::report;

    #[test]
    fn the_overview_is_plain_text_with_one_line_for_a_clone() {
        let text = Terminal { has_colours: false }.overview(&report());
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
