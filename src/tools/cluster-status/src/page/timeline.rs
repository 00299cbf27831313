//! The pages with the list of incidents, and with the timeline of one.

use super::{
    answers::render_top,
    parts::{Tone, render_badge, render_banner, render_card, render_link, render_table, render_text},
};
use crate::{
    incidents::{Listing, Row, offset},
    text::{seconds, time},
};
use core_diagnosis::{
    journal::{Incident, Lane, Millis, Phase, Span, format_duration},
    word,
};
use maud::{Html, html};
use std::ops::Range;

/// Maximum number of marks on the axis. More would overlap on a phone.
const MARKS_MAX: Millis = 5;
/// The distances between marks that are tried. Beyond them, the last one is doubled.
const MARK_STEPS: [Millis; 14] =
    [100, 200, 500, 1000, 2000, 5000, 10_000, 20_000, 60_000, 120_000, 300_000, 600_000, 1_800_000, 3_600_000];
/// Smallest width of a span in percent, so that a moment can be seen.
const WIDTH_MIN: f64 = 0.8;

/// Returns the page with all incidents, the newest first.
pub(crate) fn list(listing: &Listing<'_>) -> Html {
    let rows = html! {
        @for (time, row) in listing.rows().iter().rev() {
            @match row {
                Row::Incident(own) => tr {
                    td.time { (time) }
                    th scope="row" { a href=(format!("/incidents/{}", own.id)) { (render_text(&own.cause)) } }
                    td data-label="Downtime:" {
                        @if own.is_open() { (render_badge("ongoing", Tone::Bad)) " " }
                        (render_text(&listing.describe_downtime(own)))
                    }
                },
                Row::Gap(text) => tr.note { td.time { (time) } td colspan="2" { (text) } },
            }
        }
    };
    html! {
        (render_top("What has happened?"))
        @for remark in &listing.remarks { (render_banner(remark, Tone::Warning)) }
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
        // an ongoing outage needs room to extend beyond the last fact
        let time = begin..begin + length + length / if incident.is_open() { 8 } else { 50 };
        Axis { marks: marks.filter(|mark| time.contains(mark)).collect(), time }
    }

    /// Returns the position of a time in percent.
    fn place(&self, at: Millis) -> f64 {
        100.0 * seconds(at - self.time.start) / seconds(self.time.end - self.time.start)
    }

    /// Renders a bar below its label. `ongoing` is the length so far of an outage that has not ended.
    fn render_span(&self, span: &Span<'_>, ongoing: Option<Millis>) -> Html {
        let left = self.place(span.time.start);
        let right = if ongoing.is_some() { 100.0 } else { self.place(span.time.end) };
        let label = match (ongoing, span.time.end - span.time.start) {
            (Some(length), _) => format!("still down ({} so far)", format_duration(length)),
            (None, 0) => span.text.clone(),
            (None, length) => format!("{} ({})", span.text, format_duration(length)),
        };

        html! {
            li.ongoing[ongoing.is_some()] {
                // The content security policy forbids inline styles, so an empty image indents the label.
                p { svg aria-hidden="true" width=(percent(left)) height="1" {} span { (render_text(&label)) } }
                svg aria-hidden="true" {
                    rect class=(word(span.phase)) x=(percent(left)) width=(percent((right - left).max(WIDTH_MIN))) height="100%" rx="3" {}
                }
            }
        }
    }

    fn render_lane(&self, lane: Lane<'_>, bars: &Html) -> Html {
        html! {
            section.lane {
                h3 {
                    @match lane {
                        Lane::Node(node) => { (render_link("why", node)) small { "node" } },
                        Lane::Resource(resource) => (render_link("why", resource)),
                    }
                }
                svg aria-hidden="true" {
                    @for x in self.marks.iter().map(|mark| percent(self.place(*mark))) { line x1=(x) x2=(x) y2="100%" {} }
                }
                ul { (bars) }
            }
        }
    }

    fn render_marks(&self, origin: Millis) -> Html {
        html! {
            svg.axis aria-hidden="true" {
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

/// Returns the length so far of the outage that a span shows. Returns `None` if it has ended, or if the span is no outage.
fn measure_ongoing(incident: &Incident<'_>, span: &Span<'_>, now: Millis) -> Option<Millis> {
    let mut open = incident.interruptions.iter().filter(|own| own.loss.is_outage() && own.end.is_none());
    let is_ongoing = span.phase == Phase::Down
        && open.any(|own| span.lane == Lane::Resource(&own.loss.place.resource) && own.at == span.time.start);
    is_ongoing.then(|| (now - span.time.start).max(0))
}

fn describe_mark(offset: Millis) -> String {
    match offset {
        _ if offset == 0 || offset % 60_000 != 0 => format!("{} s", seconds(offset)),
        _ if offset % 3_600_000 != 0 => format!("{} min", offset / 60_000),
        _ => format!("{} h", offset / 3_600_000),
    }
}

/// Returns the page with an incident's timeline and its facts.
pub(crate) fn incident(listing: &Listing<'_>, incident: &Incident<'_>) -> Html {
    let lanes = incident.timeline();
    let axis = Axis::new(incident, &lanes);
    let is_used = |phase: &Phase| lanes.iter().flat_map(|(_, spans)| spans).any(|span| span.phase == *phase);
    let facts = html! {
        @for entry in &incident.entries { tr { td.time { (offset(incident, entry.at)) } td { (render_text(&entry.fact.to_string())) } } }
    };

    let timeline = html! {
        div.timeline {
            (axis.render_marks(incident.time.start))
            @for (lane, spans) in &lanes {
                @let bars = html! { @for span in spans { (axis.render_span(span, measure_ongoing(incident, span, listing.now))) } };
                (axis.render_lane(*lane, &bars))
            }
        }
        ul.legend {
            @for phase in Phase::ALL.into_iter().filter(is_used) {
                li { svg aria-hidden="true" { rect class=(word(phase)) width="100%" height="100%" {} } (word(phase)) }
            }
        }
        @if is_used(&Phase::Detection) {
            small { "Detection is the longest time for which the fault can have gone unnoticed." }
        }
    };

    html! {
        div.cause { (render_top(&incident.cause)) }
        @if incident.is_open() { (render_banner("This outage is ongoing.", Tone::Bad)) }
        p { (time(incident.time.start / 1000)) ". Downtime: " (render_text(&listing.describe_downtime(incident))) "." }
        (render_card("Timeline", &timeline))
        (render_table("Facts", &["Time", "Fact"], &facts))
    }
}
