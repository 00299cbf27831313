//! The web page. It works without scripts, as tables.

pub(crate) mod answers;
pub(crate) mod timeline;

use crate::{
    json::fencing_result,
    report::Report,
    text::{count, time},
    watcher::View,
};
use core_diagnosis::{Finding, Severity};
use core_messages::fencer::{HistoryEntry, State};
use core_status::{printable, without_instance};
use maud::{DOCTYPE, Markup, html};

/// Fencing operations that are shown.
const FENCING_MAX: usize = 20;

/// Returns a whole HTML page around `content`. With `is_live`, it loads the script that updates it.
pub(crate) fn page(title: &str, content: &Markup, is_live: bool) -> String {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (printable(title)) }
                link rel="stylesheet" href="/style.css";
            }
            body {
                a.skip href="#content" { "Skip to the state of the cluster" }
                @if is_live { p.note #connection role="status" { "Reload this page to see changes." } }
                main #content { (content) }
                @if is_live { script src="/script.js" defer {} }
            }
        }
    }
    .into_string()
}

/// Returns the overview as HTML. It is rendered once per view and shared by all viewers.
pub(crate) fn content(view: &View) -> &str {
    view.html.get_or_init(|| render_overview(view).into_string())
}

/// Renders the problems among findings, and then the special states.
fn render_findings(findings: &[Finding]) -> Markup {
    let (states, problems): (Vec<&Finding>, Vec<&Finding>) =
        findings.iter().partition(|finding| finding.severity == Severity::Ok);
    let render = |finding: &Finding| {
        html! {
            li class=(finding.severity.name()) {
                span { (printable(&finding.text)) }
                @if !finding.advice.is_empty() { br; span.note { (printable(&finding.advice)) } }
            }
        }
    };
    html! {
        @if !problems.is_empty() { ul.warnings { @for finding in problems { (render(finding)) } } }
        @if !states.is_empty() { ul.states { @for finding in states { (render(finding)) } } }
    }
}

/// Renders the verdict and the state of the cluster. Empty sections are left out.
fn render_overview(view: &View) -> Markup {
    let report = &*view.report;
    let (online, all) = report.node_counts("online");
    html! {
        h1 { (if report.name.is_empty() { "Cluster".to_owned() } else { printable(&report.name) }) }
        @if report.problem.is_none() {
            p { (online) " of " (all) " nodes online. DC: " (printable(report.dc.as_deref().unwrap_or("none"))) ". CIB " (report.version) "." }
        }
        @if report.verdict.severity() == Severity::Ok { p.well { "Everything is well." } }
        (render_findings(&report.verdict.findings))
        @if let Some(checked) = &view.checked {
            @let problems = checked.findings.iter().filter(|finding| finding.severity > Severity::Ok).count();
            p {
                (render_state(checked.headline(), checked.survives_any_loss == Some(true))) " "
                a href="/check" { "See the check (" (count(problems, "finding")) ")" } ", or " a href="/preview" { "preview a change" } "."
            }
        }
        p { a href="/incidents" { "See the incidents" } "." }
        @for problem in &view.journal_problems { p.bad { (printable(problem)) } }
        @if !report.running.is_empty() {
            h2 { "In progress" }
            ul { @for (task, resource, node) in &report.running { li { (task) " of " (printable(resource)) " on " (printable(node)) } } }
        }
        @if !report.verdict.planned.is_empty() {
            h2 { "Planned" }
            ul { @for change in &report.verdict.planned { li { (printable(change)) } } }
        }
        @if !report.failures.is_empty() { (render_failures(report)) }
        @if !report.resources.is_empty() { (render_resources(report)) }
        @if !report.nodes.is_empty() { (render_nodes(report)) }
        (render_corosync(report))
        @if !report.fencing.is_empty() { (render_fencing(&report.fencing)) }
        @if !view.recent.is_empty() {
            (render_table("Recent events", &["Time", "Event"], &html! {
                @for (at, text) in &view.recent { tr { td { (time(*at)) } td { (printable(text)) } } }
            }))
        }
    }
}

/// Renders a heading and a table with these column titles around `rows`.
fn render_table(title: &str, columns: &[&str], rows: &Markup) -> Markup {
    html! {
        h2 { (title) }
        div.scroll {
            table {
                thead { tr { @for column in columns { th scope="col" { (column) } } } }
                tbody { (rows) }
            }
        }
    }
}

/// Renders a text with the CSS class `good` or `bad`.
fn render_state(text: &str, is_good: bool) -> Markup {
    html! { span.good[is_good].bad[!is_good] { (printable(text)) } }
}

/// Renders the table of failed operations, with their nodes, exit reasons and times.
fn render_failures(report: &Report) -> Markup {
    let rows = html! {
        @for failure in &report.failures {
            tr {
                th scope="row" { (printable(&failure.operation)) }
                td { (printable(&failure.node)) }
                td {
                    (render_state(failure.result, false))
                    @if !failure.reason.is_empty() { ": " (printable(&failure.reason)) }
                }
                td { (failure.at.map(time).unwrap_or_default()) }
            }
        }
    };
    render_table("Failures", &["Operation", "Node", "Result", "Time"], &rows)
}

/// Renders the table of resources. Each id links to the page that explains its scores.
fn render_resources(report: &Report) -> Markup {
    let rows = html! {
        @for row in report.rows() {
            @let id = without_instance(&row.first.id);
            tr {
                th scope="row" {
                    a href=(format!("/resource/{}", percent_encode(id))) { (printable(id)) }
                    @if !row.first.description.is_empty() { br; span.note { (printable(&row.first.description)) } }
                }
                td { span.bad[row.has_failed] { (printable(&row.describe())) } }
                td { (printable(&row.holders())) }
                td.note { (printable(&row.first.agent)) }
            }
        }
    };
    render_table("Resources", &["Resource", "State", "Part of", "Agent"], &rows)
}

/// Renders the table of nodes, with their states and numbers of resources.
fn render_nodes(report: &Report) -> Markup {
    let rows = html! {
        @for node in &report.nodes {
            tr {
                th scope="row" { (printable(&node.name)) @if node.flags["dc"] { " (DC)" } }
                td { (render_state(node.state, node.state == "online")) }
                td { (node.resource_count) }
            }
        }
    };
    render_table("Nodes", &["Node", "State", "Resources"], &rows)
}

/// Renders corosync's links and votes. Renders nothing if corosync could not be read.
fn render_corosync(report: &Report) -> Markup {
    let Some(corosync) = &report.corosync else { return html! {} };
    let [expected, _, total, quorum] = corosync.votes.map(|(_, votes)| votes);
    let rows = html! {
        @for link in &corosync.links {
            tr {
                th scope="row" { "Link " (link.number) }
                td { (printable(&link.address)) }
                td { (render_state(if link.is_faulty { "down" } else { "connected" }, !link.is_faulty)) }
                td {
                    @for (node, _, latency) in corosync.latencies.iter().filter(|(_, number, _)| *number == link.number) {
                        @let name = corosync.members.iter().find(|member| member.id == *node).map(|member| printable(&member.name));
                        (name.unwrap_or_default()) ": " (latency) " µs "
                    }
                }
            }
        }
    };
    html! {
        (render_table("Network", &["Link", "Address", "State", "Latency"], &rows))
        p {
            (render_state(if corosync.is_quorate { "Quorum" } else { "No quorum" }, corosync.is_quorate))
            ": " (total) " of " (expected) " votes, " (quorum) " needed. Ring " (corosync.ring) "."
        }
    }
}

/// Renders the first [`FENCING_MAX`] entries of the fencing history as a table.
fn render_fencing(history: &[HistoryEntry]) -> Markup {
    let rows = html! {
        @for entry in history.iter().take(FENCING_MAX) {
            tr {
                th scope="row" { (printable(&entry.target)) }
                td { (printable(&entry.action)) }
                td { (render_state(fencing_result(entry), entry.state != State::Failed)) }
                td { (printable(entry.delegate.as_deref().unwrap_or_default())) }
                td { @if entry.ended.0 > 0 { (time(entry.ended.0)) } }
            }
        }
    };
    render_table("Fencing", &["Node", "Action", "Result", "By", "Time"], &rows)
}

/// Encodes a name as a part of a URL.
fn percent_encode(name: &str) -> String {
    let encode = |byte: u8| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_' | b'.' => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    name.bytes().map(encode).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::tests::report;

    #[test]
    fn texts_of_users_are_no_markup() {
        let text = render_overview(&View {
            report: report().into(),
            recent: [(0, "<b>web".to_owned())].into(),
            ..View::default()
        })
        .into_string();
        assert!(text.contains("&lt;b&gt;web&lt;/b&gt;") && !text.contains("<b>web"), "{text}");
        assert!(text.contains("no \u{fffd}[31mdisk"), "{text}");
        assert!(!text.contains("secret"), "{text}");
    }
}
