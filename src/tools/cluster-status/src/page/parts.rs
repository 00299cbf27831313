//! The parts of which all pages are made. Each state has a symbol as well as a colour, so that nobody depends on colour alone.

use crate::text::count;
use core_diagnosis::{Certainty, Finding, Severity, word};
use core_status::printable;
use maud::{Html, html};

/// Number of items that a list shows until the reader unfolds it.
const UNFOLDED_MAX: usize = 5;

/// How good a state is. Its name is the CSS class that sets the colour and the symbol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Tone {
    Good,
    Neutral,
    Warning,
    Bad,
}

impl Tone {
    pub(super) fn of(severity: Severity) -> Tone {
        match severity {
            Severity::Ok => Tone::Good,
            Severity::Warning => Tone::Warning,
            Severity::Critical | Severity::Unknown => Tone::Bad,
        }
    }

    pub(super) fn of_certainty(certainty: Certainty) -> Tone {
        match certainty {
            Certainty::NoDefect => Tone::Good,
            Certainty::NotTested => Tone::Neutral,
            Certainty::Broken => Tone::Bad,
        }
    }

    pub(super) fn good_if(is_good: bool) -> Tone {
        if is_good { Tone::Good } else { Tone::Bad }
    }
}

/// Renders a text that can contain names and options. Each of them stays on one line. Only one that is longer than a line wraps,
/// and then after a hyphen, an underscore or a dot.
pub(super) fn render_text(text: &str) -> Html {
    /// Length of a word that fits into the narrowest column.
    const SHORT_MAX: usize = 14;
    html! {
        @for (index, word) in printable(text).split(' ').enumerate() {
            @if index > 0 { " " }
            @if word.len() > SHORT_MAX || word.contains('-') {
                span.word { @for piece in word.split_inclusive(['_', '.']) { (piece) wbr; } }
            } @else { (word) }
        }
    }
}

/// Renders a name as a link to `/ROUTE/NAME`.
pub(super) fn render_link(route: &str, name: &str) -> Html {
    html! { a href={ "/" (route) "/" (percent_encode(name)) } { (render_text(name)) } }
}

/// Renders a state of a few words.
pub(super) fn render_badge(text: &str, tone: Tone) -> Html {
    html! { span.badge.(word(tone)) { (printable(text)) } }
}

/// Renders a sentence that stands out.
pub(super) fn render_banner(text: &str, tone: Tone) -> Html {
    html! { p.banner.(word(tone)) { (render_text(text)) } }
}

pub(super) fn render_card(title: &str, content: &Html) -> Html {
    html! { section.card id=(anchor(title)) { h2 { (title) } (content) } }
}

/// Returns the id of the card with a title.
fn anchor(title: &str) -> String {
    title.to_lowercase().replace(' ', "-")
}

/// Renders a card with a table that has these column titles. On a phone, each row becomes a paragraph.
pub(super) fn render_table(title: &str, columns: &[&str], rows: &Html) -> Html {
    let table = html! {
        table.rows {
            thead { tr { @for column in columns { th scope="col" { (column) } } } }
            tbody { (rows) }
        }
    };
    render_card(title, &table)
}

/// Renders `li` elements as a list with a CSS class, and folds all but the first ones. `noun` names an item.
pub(super) fn render_folded(class: &str, noun: &str, items: &[Html]) -> Html {
    let (shown, folded) = items.split_at(items.len().min(UNFOLDED_MAX));
    html! {
        @if !shown.is_empty() { ul class=(class) { @for item in shown { (item) } } }
        @if !folded.is_empty() {
            details id={ "more-" (anchor(noun)) } {
                summary { (count(folded.len(), &format!("more {noun}"))) }
                ul class=(class) { @for item in folded { (item) } }
            }
        }
    }
}

/// Renders a card with a list, unless that is empty. `noun` names an item.
pub(super) fn render_list(title: &str, noun: &str, items: &[impl ToString]) -> Html {
    let items: Vec<Html> = items.iter().map(|item| html! { li { (render_text(&item.to_string())) } }).collect();
    html! { @if !items.is_empty() { (render_card(title, &render_folded("plain", noun, &items))) } }
}

/// Renders the problems among findings, and then the special states.
pub(super) fn render_findings(findings: &[Finding]) -> Html {
    let mut problems = Vec::new();
    let mut states = Vec::new();
    for finding in findings {
        let (list, tone) = match finding.severity {
            Severity::Ok => (&mut states, Tone::Neutral),
            severity => (&mut problems, Tone::of(severity)),
        };
        list.push(html! {
            li.banner.(word(tone)) {
                span { (render_text(&finding.text)) }
                @if !finding.advice.is_empty() { small { (render_text(&finding.advice)) } }
            }
        });
    }

    html! { (render_folded("warnings", "problem", &problems)) (render_folded("states", "note", &states)) }
}

/// Encodes a name as a part of a URL.
pub(super) fn percent_encode(name: &str) -> String {
    let encode = |byte: u8| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_' | b'.' => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    name.bytes().map(encode).collect()
}
