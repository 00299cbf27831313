//! The pages with the answers to `check`, `preview` and `why`.

use super::{percent_encode, render_findings, render_state, render_table};
use crate::questions::{Checked, Previewed, describe_outlook};
use core_diagnosis::Disruption;
use core_status::printable;
use maud::{Markup, html};

/// Renders the beginning of a page.
pub(super) fn render_top(title: &str) -> Markup {
    html! {
        p { a href="/" { "Back to the cluster" } }
        h1 { (printable(title)) }
    }
}

/// Renders a heading and a list, unless that is empty.
fn render_list(title: &str, items: impl Iterator<Item = String>) -> Markup {
    let items: Vec<String> = items.collect();
    html! { @if !items.is_empty() { h2 { (title) } ul { @for item in &items { li { (printable(item)) } } } } }
}

/// Returns the page with the findings of a check, and what follows each fault.
pub(crate) fn check(checked: &Checked) -> Markup {
    let rows = html! {
        @for outlook in &checked.outlooks {
            tr {
                th scope="row" { (printable(&outlook.fault.to_string())) }
                td { (render_state(if outlook.is_survived() { "yes" } else { "no" }, outlook.is_survived())) }
                td { (printable(&describe_outlook(outlook))) }
            }
        }
    };
    html! {
        (render_top("Will it survive?"))
        p { (render_state(checked.headline(), checked.survives_any_loss == Some(true))) }
        @if checked.left > 0 { p.note { (checked.left) " more faults are still being simulated." } }
        (render_findings(&checked.findings))
        (render_table("Simulated faults", &["If", "Survived", "Then"], &rows))
    }
}

/// Returns the page that lists the shadow CIBs with these names.
pub(crate) fn shadows(names: &[String]) -> Markup {
    html! {
        (render_top("What will this change do?"))
        p { "Prepare a change in a shadow CIB on this node, with " code { "crm_shadow --create NAME" } " or " code { "crm cib new NAME" } "." }
        @if names.is_empty() { p.note { "There is no shadow CIB." } }
        ul { @for name in names { li { a href=(format!("/preview/{}", percent_encode(name))) { (printable(name)) } } } }
    }
}

fn render_disruptions(title: &str, disruptions: &[Disruption]) -> Markup {
    let rows = html! {
        @for disruption in disruptions {
            tr {
                th scope="row" { (printable(&disruption.describe())) }
                td { (printable(&disruption.reason)) }
                td { @for edit in &disruption.causes { (printable(&edit.to_string())) br; } }
            }
        }
    };
    html! { @if !disruptions.is_empty() { (render_table(title, &["What", "Because", "Caused by"], &rows)) } }
}

/// Returns the page with the effects of the shadow CIB `name`.
pub(crate) fn preview(name: &str, previewed: &Previewed) -> Markup {
    let preview = &previewed.preview;
    html! {
        (render_top(&format!("Preview of {name}")))
        p { (render_state(&previewed.headline(), preview.disruptions.is_empty())) }
        (render_disruptions("Disruptions", &preview.disruptions))
        (render_disruptions("Disruptions that happen without the change, too", &preview.pending))
        @if !previewed.worse.is_empty() { h2 { "The check gets worse" } (render_findings(&previewed.worse)) }
        (render_list("The check no longer finds", previewed.better.iter().map(|finding| finding.text.clone())))
        (render_list("Changes", preview.edits.iter().map(ToString::to_string)))
        (render_list("Calls of agents", preview.calls.iter().map(ToString::to_string)))
    }
}

/// Returns the page about a resource: what happens to it now in a sentence, and the explanation of its scores.
pub(crate) fn resource(id: &str, (summary, scores): &(String, String)) -> Markup {
    html! {
        (render_top(id))
        p { (printable(summary)) }
        p { a href=(format!("/why/{}", percent_encode(id))) { "Why did it last stop or move?" } }
        h2 { "Scores" }
        p { "What the score on each node consists of, and what requires each action. Resources go to the node with the highest score." }
        pre { (scores.lines().map(printable).collect::<Vec<_>>().join("\n")) }
    }
}

/// Returns the page with the story of a resource's last stop or move.
pub(crate) fn why(id: &str, paragraphs: &[String]) -> Markup {
    html! {
        (render_top(&format!("The last stop or move of {id}")))
        @for paragraph in paragraphs { p { (printable(paragraph)) } }
        p { a href="/incidents" { "See the incidents" } }
    }
}
