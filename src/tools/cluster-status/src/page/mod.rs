//! The web page: its frame with the navigation, and the overview. It works without scripts.

pub(crate) mod answers;
mod grid;
mod network;
mod parts;
#[cfg(test)]
mod scenes;
pub(crate) mod timeline;

use crate::{
    json::fencing_result,
    questions::Checked,
    report::{Node, Report},
    text::{count, time},
    watcher::View,
};
use core_diagnosis::{Severity, word};
use core_messages::fencer::{HistoryEntry, State};
use core_status::printable;
use grid::Grid;
use maud::{DOCTYPE, Html, html};
use parts::{
    Tone, percent_encode, render_badge, render_banner, render_card, render_findings, render_folded, render_link,
    render_list, render_table, render_text,
};

/// Fencing operations that are shown.
const FENCING_MAX: usize = 20;

/// The routes and the labels of the navigation.
const NAVIGATION: [(&str, &str); 4] =
    [("/", "Overview"), ("/check", "Check"), ("/incidents", "Incidents"), ("/preview", "Preview")];

/// Returns a whole HTML page around `content`. `section` is the route that the navigation highlights, if any. The script keeps the
/// overview and the check current; other pages show their time.
pub(crate) fn page(section: Option<&str>, title: &str, content: &Html) -> String {
    let is_live = matches!(section, Some("/" | "/check"));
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
                a.skip href="#content" { "Skip to the content" }
                header {
                    b { "cluster-status" }
                    nav {
                        @for (route, label) in NAVIGATION {
                            a href=(route) aria-current=[(section == Some(route)).then_some("page")] { (label) }
                        }
                    }
                    span #connection role="status" { "As of " (time(sys_cib::now().timestamp())) }
                }
                main #content data-live[is_live] { (content) }
                script src="/script.js" defer {}
            }
        }
    }
    .into_string()
}

/// Returns the overview as HTML. It is rendered once per view, and shared by all viewers.
pub(crate) fn content(view: &View) -> &str {
    view.html.get_or_init(|| render_overview(view).into_string())
}

/// Renders the verdict and the state of the cluster. Empty sections are left out.
fn render_overview(view: &View) -> Html {
    let report = &*view.report;
    let grid = Grid::of(view);
    let severity = report.verdict.severity();
    let state = if severity == Severity::Ok { "healthy" } else { &word(severity) };

    html! {
        div.title {
            h1 { (render_text(if report.name.is_empty() { "Cluster" } else { &report.name })) }
            (render_badge(state, Tone::of(severity)))
            @if report.problem.is_none() {
                small { "DC " (render_text(report.dc.as_deref().unwrap_or("none"))) " · CIB " (report.version) }
            }
        }
        @if report.problem.is_none() { (render_tiles(view, &grid)) }
        (render_findings(&report.verdict.findings))
        @if let Some(scope) = report.verdict.scope() { p.note { (render_text(&scope)) } }
        @for problem in &view.journal_problems { (render_banner(problem, Tone::Bad)) }
        @if !report.resources.is_empty() { (grid.render()) }
        div.columns {
            (render_list("In progress", "operation", &report.running))
            (render_list("Planned", "action", &report.verdict.planned))
        }
        @if !report.failures.is_empty() { (render_failures(report)) }
        div.columns {
            @if !report.nodes.is_empty() { (render_nodes(report)) }
            @if let Some(corosync) = &report.corosync { (network::render(corosync)) }
        }
        @if !report.fencing.is_empty() { (render_fencing(&report.fencing)) }
        @if !view.recent.is_empty() { (render_events(view)) }
    }
}

/// Renders the four results that sum up the cluster. Each one links to its details.
fn render_tiles(view: &View, grid: &Grid<'_>) -> Html {
    let report = &*view.report;
    let (online, all) = report.node_counts();
    let worst_node = report.nodes.iter().map(node_tone).max().unwrap_or(Tone::Neutral);
    let (running, worst_resource) = grid.summarize();

    // the CIB learns of a change of quorum only through a DC
    let is_quorate = report.corosync.as_ref().map_or(report.has_quorum, |corosync| corosync.is_quorate);
    let votes = report.corosync.as_ref().map_or("Corosync does not answer".to_owned(), |corosync| {
        let [expected, _, total, quorum] = corosync.votes.map(|(_, votes)| votes);
        format!("{total} of {expected} votes, {quorum} needed")
    });

    let (failover, failover_tone) = view.checked.as_deref().map_or(("checking", Tone::Neutral), rate_failover);
    let findings = view.checked.as_ref().map_or("no result yet".to_owned(), |checked| {
        count(checked.findings.iter().filter(|finding| finding.severity > Severity::Ok).count(), "finding")
    });

    let tiles = [
        ("#nodes", "Nodes", &*format!("{online} of {all}"), "online", worst_node),
        ("#resources", "Resources", &running, "running", worst_resource),
        ("#network", "Quorum", if is_quorate { "quorate" } else { "lost" }, &votes, Tone::good_if(is_quorate)),
        ("/check", "Failover", failover, &findings, failover_tone),
    ];
    html! {
        div.tiles {
            @for (link, title, value, detail, tone) in tiles {
                a.card.(word(tone)) href=(link) { span { (title) } b { (value) } small { (detail) } }
            }
        }
    }
}

/// Returns the result of a check in one word.
fn rate_failover(checked: &Checked) -> (&'static str, Tone) {
    checked.certainty.map_or(("checking", Tone::Neutral), |certainty| (certainty.name(), Tone::of_certainty(certainty)))
}

fn node_tone(node: &Node) -> Tone {
    match node.state {
        "online" => Tone::Good,
        _ if node.flags.unclean => Tone::Bad,
        _ => Tone::Warning,
    }
}

/// Renders the table of failed operations, with their nodes, exit reasons and times.
fn render_failures(report: &Report) -> Html {
    let rows = html! {
        @for failure in &report.failures {
            tr {
                th scope="row" { (render_text(&failure.operation)) }
                td { (render_text(&failure.node)) }
                td { (render_badge(failure.result, Tone::Bad)) " " (render_text(&failure.reason)) }
                td.time { (failure.at.map_or_default(time)) }
            }
        }
    };
    render_table("Failures", &["Operation", "Node", "Result", "Time"], &rows)
}

/// Renders the table of nodes, with their states and numbers of resources.
fn render_nodes(report: &Report) -> Html {
    let rows = html! {
        @for node in &report.nodes {
            tr {
                th scope="row" { (render_link("why", &node.name)) @if node.flags.dc { " (DC)" } }
                td {
                    (render_badge(node.state, node_tone(node)))
                    @if node.flags.unclean || !node.flags.online { " " a href={ "/why/" (percent_encode(&node.name)) } { "Why?" } }
                    @if node.state == "online" { " " (answers::render_standby_link(&node.name, "What if in standby?")) }
                }
                td data-label="resources:" { (node.resource_count) }
            }
        }
    };
    render_table("Nodes", &["Node", "State", "Resources"], &rows)
}

/// Renders the first [`FENCING_MAX`] entries of the fencing history as a table.
fn render_fencing(history: &[HistoryEntry]) -> Html {
    let rows = html! {
        @for entry in history.iter().take(FENCING_MAX) {
            @let tone = match entry.state { State::Done => Tone::Good, State::Failed => Tone::Bad, _ => Tone::Warning };
            tr {
                th scope="row" { (render_link("why", &entry.target)) }
                td { (printable(&entry.action)) }
                td { (render_badge(fencing_result(entry), tone)) }
                td data-label="by" { (render_text(entry.delegate.as_deref().unwrap_or_default())) }
                td.time { @if entry.ended.0 > 0 { (time(entry.ended.0)) } }
            }
        }
    };
    render_table("Fencing", &["Node", "Action", "Result", "Delegate", "Time"], &rows)
}

fn render_events(view: &View) -> Html {
    let render = |(at, text): &(i64, String)| html! { li { span.time { (time(*at)) } " " (render_text(text)) } };
    let events: Vec<Html> = view.recent.iter().map(render).collect();
    render_card("Recent events", &render_folded("plain", "event", &events))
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
