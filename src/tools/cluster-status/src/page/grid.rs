//! The grid of resources by nodes. A cell shows the resource's role on the node, or else whether it could start there.

use super::{
    node_tone,
    parts::{Tone, render_badge, render_card, render_link, render_text},
};
use crate::{
    report::{Report, Resource, Row},
    text::{count, time},
    watcher::View,
};
use core_diagnosis::{Certainty, Readiness, Severity, Subject, word};
use core_status::{printable, without_instance};
use maud::{Html, html};
use std::collections::{BTreeSet, HashMap, HashSet};

/// Number of nodes up to which cells have room for words.
const SPACIOUS_MAX: usize = 5;
/// Number of rows that fit on a screen. A longer grid gets a filter, and lists problems first.
const SHORT_MAX: usize = 15;
/// Length of a node name that fits above a narrow column. Longer names are written vertically.
const HORIZONTAL_MAX: usize = 4;

/// What a cell shows. If several marks apply, the last one wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Mark {
    NoDefect,
    NotTested,
    FailedBefore,
    Broken,
    Started,
    Unpromoted,
    Promoted,
    Changing,
    Unclean,
    Failed,
}

/// How a mark is drawn.
struct Look {
    class: &'static str,
    symbol: char,
    label: &'static str,
}

impl Mark {
    fn of(instance: &Resource) -> Mark {
        match instance.role.as_str() {
            _ if instance.is_unclean => Mark::Unclean,
            _ if instance.has_failed() => Mark::Failed,
            "Started" => Mark::Started,
            "Promoted" | "Master" => Mark::Promoted,
            "Unpromoted" | "Slave" => Mark::Unpromoted,
            _ => Mark::Changing,
        }
    }

    fn is_running(self) -> bool {
        matches!(self, Mark::Started | Mark::Unpromoted | Mark::Promoted)
    }

    fn look(self) -> Look {
        let (class, symbol, label) = match self {
            Mark::NoDefect => ("good", '✓', "No defect found"),
            Mark::NotTested => ("neutral", '–', "Not tested"),
            Mark::Broken => ("bad", '⊘', "Not ready"),
            Mark::FailedBefore => ("warning", '!', "Failed before"),
            Mark::Started => ("active good", '●', "Started"),
            Mark::Unpromoted => ("active replica", '○', "Unpromoted"),
            Mark::Promoted => ("active promoted", '★', "Promoted"),
            Mark::Changing => ("active warning", '↻', "In progress"),
            Mark::Unclean => ("active bad", '?', "Unclean"),
            Mark::Failed => ("active bad", '✕', "Failed"),
        };
        Look { class, symbol, label }
    }

    fn render(self) -> Html {
        let Look { class, symbol, label } = self.look();
        html! { span.mark.(class) { i aria-hidden="true" { (symbol) } span { (label) } } }
    }
}

/// What is known about one resource on one node.
#[derive(Default)]
struct Cell {
    marks: BTreeSet<Mark>,
    details: Vec<String>,
}

impl Cell {
    fn add(&mut self, mark: Mark, detail: String) {
        self.marks.insert(mark);
        if !self.details.contains(&detail) {
            self.details.push(detail);
        }
    }

    /// Returns the winning mark. A running resource keeps a second one if it has failed before, or could not start again.
    fn shown(&self) -> impl Iterator<Item = Mark> {
        let main = self.marks.last().copied();
        let caveat = if main.is_some_and(Mark::is_running) { self.caveat() } else { None };
        main.into_iter().chain(caveat)
    }

    fn caveat(&self) -> Option<Mark> {
        [Mark::Broken, Mark::FailedBefore].into_iter().find(|mark| self.marks.contains(mark))
    }

    fn render(&self) -> Html {
        // The focus shows the title. The Tab key skips the cells that need no explanation.
        let is_plain = self.shown().all(Mark::is_running);
        html! { td title=(printable(&self.details.join("; "))) tabindex=(if is_plain { "-1" } else { "0" }) { @for mark in self.shown() { (mark.render()) } } }
    }
}

/// A resource with a cell for each node.
struct Line<'a> {
    row: Row<'a>,
    cells: Vec<Option<Cell>>,
    /// Whether the verdict has a critical finding about the resource.
    is_critical: bool,
}

impl Line<'_> {
    fn has(&self, mark: Mark) -> bool {
        self.cells.iter().flatten().any(|cell| cell.marks.contains(&mark))
    }

    fn active_nodes(&self) -> Vec<&str> {
        self.row.states.iter().flat_map(|(_, nodes)| nodes).copied().filter(|node| !node.is_empty()).collect()
    }

    /// Returns the state of the whole resource, unless it simply runs.
    fn state(&self) -> Option<(&'static str, Tone)> {
        let is_stopped = self.active_nodes().is_empty();
        let resource = self.row.first;
        let states = [
            (self.has(Mark::Unclean), "Unclean", Tone::Bad),
            (self.row.has_failed, "Failed", Tone::Bad),
            (is_stopped && self.is_critical, "Stopped", Tone::Bad),
            (self.is_critical, "Degraded", Tone::Bad),
            (is_stopped && resource.is_disabled, "Disabled", Tone::Neutral),
            (is_stopped, "Stopped", Tone::Warning),
            (!resource.is_managed, "Unmanaged", Tone::Warning),
        ];
        states.into_iter().find(|(applies, ..)| *applies).map(|(_, text, tone)| (text, tone))
    }

    fn urgency(&self) -> Tone {
        let has_warning = self.cells.iter().flatten().any(|cell| cell.caveat().is_some());
        let of_cells = if has_warning { Tone::Warning } else { Tone::Good };
        self.state().map_or(of_cells, |(_, tone)| tone.max(of_cells))
    }

    fn render(&self) -> Html {
        let resource = self.row.first;
        let id = without_instance(&resource.id);
        let holders = self.row.holders();
        let about = [resource.description.as_str(), &holders, &resource.agent];
        let about = about.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" · ");

        html! {
            tr.down[self.urgency() == Tone::Bad] {
                th scope="row" tabindex="-1" title=(printable(&format!("{id}: {} ({about})", self.row.describe()))) {
                    div {
                        (render_link("resource", id)) " "
                        @if let Some((text, tone)) = self.state() { (render_badge(text, tone)) }
                        small.about { (printable(&about)) }
                        // on a phone, the column of that node can be out of sight
                        @match self.active_nodes()[..] {
                            [] => {},
                            [node] => small.place { "on " (printable(node)) },
                            ref nodes => small.place { (count(nodes.len(), "instance")) },
                        }
                    }
                }
                @for cell in &self.cells { @if let Some(cell) = cell { (cell.render()) } @else { td {} } }
            }
        }
    }
}

/// Returns the cells with an instance or a failure, by resource and node.
fn collect_cells(report: &Report) -> HashMap<(&str, &str), Cell> {
    let mut cells: HashMap<(&str, &str), Cell> = HashMap::new();
    for instance in &report.resources {
        let cell = cells.entry((without_instance(&instance.id), &instance.node)).or_default();
        let mark = Mark::of(instance);
        let state = if mark == Mark::Changing { &instance.role } else { mark.look().label };
        cell.add(mark, format!("{state} on {}", instance.node));
    }

    for failure in &report.failures {
        let cell = cells.entry((without_instance(&failure.resource), &failure.node)).or_default();
        let reason = if failure.reason.is_empty() { failure.result } else { &failure.reason };
        cell.add(Mark::FailedBefore, format!("{} failed: {reason}", failure.operation));
    }

    // A device can pass its monitor and every query, and still fail to switch.
    for finding in report.verdict.findings.iter().filter(|finding| finding.kind == "fencing") {
        for node in report.nodes.iter().filter(|node| node.kind == "member" && node.flags.online) {
            for device in &finding.resources {
                let cell = cells.entry((without_instance(device), &node.name)).or_default();
                cell.add(Mark::Broken, finding.text.clone());
            }
        }
    }
    cells
}

/// Adds the results of `verify`. A cell includes the tests of a promotion, and those of a fence device for each target.
fn add_readiness<'a>(cells: &mut HashMap<(&'a str, &'a str), Cell>, report: &'a Report, readiness: &'a Readiness) {
    for node in &report.nodes {
        for (subject, evidence) in readiness.tests(&node.name) {
            let (Subject::Resource(id) | Subject::Promotion(id) | Subject::Fencing { device: id, .. }) = subject else {
                continue;
            };
            let mark = match evidence.certainty {
                Certainty::Broken => Mark::Broken,
                // nothing can move there now, whatever its last test has found
                _ if node.state != "online" => continue,
                Certainty::NotTested => Mark::NotTested,
                Certainty::NoDefect => Mark::NoDefect,
            };

            let detail = match evidence.at {
                Some(at) if mark == Mark::NoDefect => format!("tested {}", time(at)),
                _ => evidence.reason.clone(),
            };
            cells.entry((id, &node.name)).or_default().add(mark, detail);
        }
    }
}

/// All resources on all nodes.
pub(super) struct Grid<'a> {
    report: &'a Report,
    lines: Vec<Line<'a>>,
    has_readiness: bool,
}

impl<'a> Grid<'a> {
    pub(super) fn of(view: &'a View) -> Grid<'a> {
        let report = &*view.report;
        let critical = report.verdict.findings.iter().filter(|finding| finding.severity == Severity::Critical);
        let critical: HashSet<&str> =
            critical.flat_map(|finding| &finding.resources).map(|id| without_instance(id)).collect();
        let mut known = collect_cells(report);
        if let Some(checked) = &view.checked {
            add_readiness(&mut known, report, &checked.readiness);
        }

        let mut lines = Vec::new();
        for row in report.rows() {
            let Resource { id, group, clone, .. } = row.first;
            let is_critical = [id, group, clone].iter().any(|name| critical.contains(without_instance(name)));
            let id = without_instance(id);
            let cells = report.nodes.iter().map(|node| known.remove(&(id, node.name.as_str())));
            lines.push(Line { cells: cells.collect(), row, is_critical });
        }

        if lines.len() > SHORT_MAX {
            lines.sort_by_cached_key(|line| std::cmp::Reverse(line.urgency()));
        }
        Grid { report, lines, has_readiness: view.checked.is_some() }
    }

    /// Returns how many resources run, such as `3 of 4`, and the worst state of any.
    pub(super) fn summarize(&self) -> (String, Tone) {
        let is_running = |line: &&Line<'_>| line.cells.iter().flatten().flat_map(Cell::shown).any(Mark::is_running);
        let running = self.lines.iter().filter(is_running).count();
        let worst = self.lines.iter().filter_map(Line::state).map(|(_, tone)| tone).max();
        (format!("{running} of {}", self.lines.len()), worst.filter(|tone| *tone > Tone::Neutral).unwrap_or(Tone::Good))
    }

    pub(super) fn render(&self) -> Html {
        let nodes = &self.report.nodes;
        let is_dense = nodes.len() > SPACIOUS_MAX;
        let is_long = self.lines.len() > SHORT_MAX;
        let has_long_names = nodes.len() > 2 && nodes.iter().any(|node| node.name.len() > HORIZONTAL_MAX);
        let cells = self.lines.iter().flat_map(|line| line.cells.iter().flatten());
        let legend: BTreeSet<Mark> = cells.flat_map(Cell::shown).collect();

        let content = html! {
            @if is_long { input #filter type="search" placeholder="Filter by name, node or state" aria-label="Filter resources" hidden; }
            div.scroll.long[is_long] #grid tabindex="0" role="region" aria-label="Resources by nodes" {
                table.grid.dense[is_dense].long-names[has_long_names] {
                    thead {
                        tr {
                            th scope="col" { @if is_long { "Problems first" } @else { "Resource" } }
                            @for node in nodes {
                                th.(word(node_tone(node))) scope="col" title=(node.state) { span { (render_text(&node.name)) } }
                            }
                        }
                    }
                    tbody { @for line in &self.lines { (line.render()) } }
                }
            }
            ul.legend {
                @for mark in legend.iter().rev() { li { (mark.render()) } }
                @if self.has_readiness { li { a href="/check#readiness" { "Readiness details" } } }
            }
        };
        render_card("Resources", &content)
    }
}
