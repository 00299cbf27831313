//! The pages with the list of incidents, and with the timeline of one.

use super::{answers::render_top, percent_encode, render_state, render_table};
use crate::{
    incidents::{Listing, Row, offset},
    text::{seconds, time},
};
use core_diagnosis::journal::{Incident, Lane, Millis, Phase, Span, format_duration};
use core_status::printable;
use maud::{Markup, html};
use std::ops::Range;

/// Maximum number of marks on the axis. More would overlap on a phone.
const MARKS_MAX: Millis = 5;
/// The distances between marks that are tried. Beyond them, the last one is doubled.
const MARK_STEPS: [Millis; 14] =
    [100, 200, 500, 1000, 2000, 5000, 10_000, 20_000, 60_000, 120_000, 300_000, 600_000, 1_800_000, 3_600_000];
/// Smallest width of a span in percent, so that a moment can be seen.
const WIDTH_MIN: f64 = 0.8;

/// Returns the page with all incidents, the newest first.
pub(crate) fn list(listing: &Listing<'_>) -> Markup {
    let rows = html! {
        @for (time, row) in listing.rows().iter().rev() {
            @match row {
                Row::Incident(own) => tr {
                    td { (time) }
                    th scope="row" { a href=(format!("/incidents/{}", own.id())) { (printable(&own.cause)) } }
                    td { span.bad[own.is_open()] { (printable(&listing.describe_downtime(own))) } }
                },
                Row::Gap(text) => tr.note { td { (time) } td colspan="2" { (text) } },
            }
        }
    };
    html! {
        (render_top("What has happened?"))
        @for remark in &listing.remarks { p { (render_state(remark, false)) } }
        (render_table("Incidents", &["Time", "First cause", "Downtime"], &rows))
    }
}

/// The time that a timeline shows.
struct Axis {
    time: Range<Millis>,
    /// The times of the marks. One is the incident's begin.
    marks: Vec<Millis>,
}

impl Axis {
    fn new(incident: &Incident<'_>, lanes: &[(Lane<'_>, Vec<Span<'_>>)]) -> Axis {
        let origin = incident.time.start;
        let begin = lanes.iter().flat_map(|(_, spans)| spans).map(|span| span.time.start).fold(origin, Millis::min);
        let length = (incident.time.end - begin).max(MARK_STEPS[0]);
        let longer = std::iter::successors(MARK_STEPS.last().copied(), |step| step.checked_mul(2));
        let step = MARK_STEPS.into_iter().chain(longer).find(|step| length / step < MARKS_MAX).unwrap_or(length);
        let marks = (-MARKS_MAX..=MARKS_MAX).map(|number| origin.saturating_add(step.saturating_mul(number)));
        let time = begin..begin + length + length / 50;
        Axis { marks: marks.filter(|mark| time.contains(mark)).collect(), time }
    }

    /// Returns the position of a time in percent.
    fn place(&self, at: Millis) -> f64 {
        100.0 * seconds(at - self.time.start) / seconds(self.time.end - self.time.start)
    }

    fn render_span(&self, span: &Span<'_>) -> Markup {
        let (left, right) = (self.place(span.time.start), self.place(span.time.end));
        // the downtime is a line below the actions
        let (top, height) = if span.phase == Phase::Down { ("76%", "16%") } else { ("12%", "56%") };
        html! {
            rect class=(span.phase.name()) x=(percent(left)) width=(percent((right - left).max(WIDTH_MIN))) y=(top) height=(height) {
                title { (describe(span)) }
            }
        }
    }

    fn render_lane(&self, lane: Lane<'_>, spans: &[Span<'_>]) -> Markup {
        html! {
            @match lane {
                Lane::Node(node) => strong { (printable(node)) },
                Lane::Resource(resource) => a href=(format!("/why/{}", percent_encode(resource))) { (printable(resource)) },
            }
            svg role="img" aria-label=(spans.iter().map(describe).collect::<Vec<_>>().join("; ")) {
                @for x in self.marks.iter().map(|mark| percent(self.place(*mark))) { line x1=(x) x2=(x) y2="100%" {} }
                @for span in spans { (self.render_span(span)) }
            }
        }
    }

    fn render_marks(&self, origin: Millis) -> Markup {
        html! {
            span {}
            svg aria-hidden="true" {
                @for mark in &self.marks {
                    @let x = self.place(*mark);
                    @let anchor = if x < 6.0 { "start" } else if x > 94.0 { "end" } else { "middle" };
                    text x=(percent(x)) y="70%" text-anchor=(anchor) { (describe_mark(mark - origin)) }
                }
            }
        }
    }
}

fn percent(value: f64) -> String {
    format!("{value:.2}%")
}

fn describe(span: &Span<'_>) -> String {
    printable(&format!("{} ({})", span.text, format_duration(span.time.end - span.time.start)))
}

fn describe_mark(offset: Millis) -> String {
    match offset {
        _ if offset == 0 || offset % 60_000 != 0 => format!("{} s", seconds(offset)),
        _ if offset % 3_600_000 != 0 => format!("{} min", offset / 60_000),
        _ => format!("{} h", offset / 3_600_000),
    }
}

/// Returns the page with an incident's timeline and its facts.
pub(crate) fn incident(listing: &Listing<'_>, incident: &Incident<'_>) -> Markup {
    let lanes = incident.timeline();
    let axis = Axis::new(incident, &lanes);
    let is_used = |phase: &Phase| lanes.iter().flat_map(|(_, spans)| spans).any(|span| span.phase == *phase);
    let facts = html! {
        @for entry in incident.entries { tr { td.offset { (offset(incident, entry.at)) } td { (printable(&entry.fact.to_string())) } } }
    };
    html! {
        (render_top(&incident.cause))
        p {
            (time(incident.time.start / 1000)) ". Downtime: " (printable(&listing.describe_downtime(incident))) ". "
            a href="/incidents" { "See all incidents" } "."
        }
        h2 { "Timeline" }
        div.timeline {
            (axis.render_marks(incident.time.start))
            @for (lane, spans) in &lanes { (axis.render_lane(*lane, spans)) }
        }
        ul.legend {
            @for phase in Phase::ALL.into_iter().filter(is_used) {
                li { svg aria-hidden="true" { rect class=(phase.name()) width="100%" height="100%" {} } (phase.name()) }
            }
        }
        @if is_used(&Phase::Detection) {
            p.note { "Detection is the longest time for which the fault can have gone unnoticed." }
        }
        (render_table("Facts", &["Time", "Fact"], &facts))
    }
}
