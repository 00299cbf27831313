//! The overview in a terminal.

use crate::{
    report::Report,
    text::{printable, time},
};
use std::fmt::Write as _;

/// Colours of a terminal, or none.
#[derive(Clone, Copy, Debug)]
struct Colours(bool);

impl Colours {
    /// Wraps a text in the ANSI escape sequence with this code. Returns it unchanged if colours are off.
    fn paint(self, code: &str, text: &str) -> String {
        if self.0 { format!("\u{1b}[{code}m{text}\u{1b}[0m") } else { text.to_owned() }
    }

    /// Returns the text in bold, if colours are on.
    fn title(self, text: &str) -> String {
        self.paint("1", text)
    }

    /// Returns the text in green, if colours are on.
    fn good(self, text: &str) -> String {
        self.paint("32", text)
    }

    /// Returns the text in bold red, if colours are on.
    fn bad(self, text: &str) -> String {
        self.paint("1;31", text)
    }
}

/// Returns the warnings, nodes, resources, pending actions and failures as text for a terminal.
pub(crate) fn overview(report: &Report, has_colours: bool) -> String {
    let colours = Colours(has_colours);
    // results of `writeln!` are ignored, because writing to a string cannot fail
    let mut text = String::new();
    let warnings = report.warnings();
    if report.problem.is_none() {
        let (online, all) = report.node_counts("online");
        let dc = report.dc.as_deref().unwrap_or("none");
        let _ignored = writeln!(
            text,
            "{}: {online} of {all} nodes online, DC {}",
            colours.title(&printable(&report.name)),
            printable(dc)
        );
    }
    for warning in &warnings {
        let _ignored = writeln!(text, "{} {}", colours.bad("!"), printable(warning));
    }
    if warnings.is_empty() {
        let _ignored = writeln!(text, "{}", colours.good("Everything is well"));
    }
    if !report.nodes.is_empty() {
        let _ignored = writeln!(text, "\n{}", colours.title("Nodes"));
    }
    for node in &report.nodes {
        let state = if node.state == "online" { colours.good(node.state) } else { colours.bad(node.state) };
        let _ignored = writeln!(text, "  {:<20} {state}, {} resources", printable(&node.name), node.resource_count);
    }
    if !report.resources.is_empty() {
        let _ignored = writeln!(text, "\n{}", colours.title("Resources"));
    }
    for resource in &report.resources {
        let role = if resource.has_failed() {
            colours.bad(&format!("{} FAILED", resource.role))
        } else {
            resource.role.clone()
        };
        let holder = [&resource.group, &resource.clone].map(|name| printable(name)).join(" ");
        let holder = if holder.trim().is_empty() { String::new() } else { format!(" ({})", holder.trim()) };
        let name = printable(&resource.id) + &holder;
        let _ignored = writeln!(text, "  {name:<32} {role} {}", printable(&resource.node));
    }
    for (task, resource, node) in &report.running {
        let _ignored = writeln!(text, "  now: {task} of {} on {}", printable(resource), printable(node));
    }
    for change in &report.planned {
        let _ignored = writeln!(text, "  next: {}", printable(change));
    }
    if !report.failures.is_empty() {
        let _ignored = writeln!(text, "\n{}", colours.title("Failures"));
    }
    for failure in &report.failures {
        let at = failure.at.map(time).unwrap_or_default();
        let reason =
            if failure.reason.is_empty() { String::new() } else { format!(": {}", printable(&failure.reason)) };
        let (operation, node) = (printable(&failure.operation), printable(&failure.node));
        let _ignored = writeln!(text, "  {at} {operation} on {node}: {}{reason}", colours.bad(failure.result));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::tests::report;

    #[test]
    fn the_overview_is_plain_text() {
        let text = overview(&report(), false);
        assert!(text.starts_with("demo: 1 of 2 nodes online, DC n1\n! n2 is UNCLEAN (offline)\n"), "{text}");
        assert!(text.contains("no \u{fffd}[31mdisk"), "{text}");
        assert!(!text.contains('\u{1b}') && !text.contains("secret"), "{text}");
    }
}
