//! The pages with the answers to `check`, `preview` and `why`.

use super::{
    parts::{
        Tone, percent_encode, render_badge, render_banner, render_card, render_findings, render_link, render_list,
        render_table, render_text,
    },
    rate_failover,
};
use crate::{
    questions::{Checked, Planned, Previewed, describe_outlook},
    report::{Report, Scores},
    text::time,
    verify::output::{describe_dates, tally_node},
};
use core_diagnosis::{Certainty, Disruption, Readiness};
use core_status::printable;
use maud::{Html, html};

/// Renders the beginning of a page.
pub(super) fn render_top(title: &str) -> Html {
    html! { div.title { h1 { (render_text(title)) } } }
}

/// Returns the page that says why there is no answer.
pub(crate) fn refusal(reason: &str) -> Html {
    html! { (render_top("No answer")) (render_banner(reason, Tone::Neutral)) }
}

/// Renders why something is not tested. All but the first reasons are folded.
fn render_reasons(reasons: &[String]) -> Html {
    let (shown, folded) = reasons.split_at(reasons.len().min(2));
    html! {
        @for reason in shown { small { (render_text(reason)) } }
        @if !folded.is_empty() {
            details { summary { (folded.len()) " more" } @for reason in folded { small { (render_text(reason)) } } }
        }
    }
}

/// Renders the results of `verify` on each node, the worst first, and their times.
fn render_readiness(readiness: &Readiness) -> Html {
    let render_results = |node: &str| {
        let mut open: Vec<_> =
            readiness.tests(node).filter(|(_, test)| test.certainty != Certainty::NoDefect).collect();
        open.sort_by_key(|(_, test)| std::cmp::Reverse(test.certainty));
        let reasons: Vec<String> = open.iter().map(|(subject, test)| format!("{subject}: {}", test.reason)).collect();

        html! {
            @for (certainty, number) in tally_node(readiness, node) {
                @if number > 0 { (render_badge(&format!("{number} {}", certainty.name()), Tone::of_certainty(certainty))) " " }
            }
            (render_reasons(&reasons))
            (render_reasons(&describe_dates(readiness, node)))
        }
    };

    let rows = html! {
        @for (node, at) in readiness.nodes() {
            tr {
                th scope="row" { (render_text(node)) }
                td.time data-label="tested" { (at.map_or("never".to_owned(), time)) }
                td { @if at.is_some() { (render_results(node)) } @else { "Run " code { "cluster-status verify" } " there." } }
            }
        }
    };
    render_table("Readiness", &["Node", "Tested", "Results"], &rows)
}

/// Returns the page with the findings of a check, and what follows each fault.
pub(crate) fn check(checked: &Checked) -> Html {
    let rows = html! {
        @for outlook in &checked.outlooks {
            tr {
                th scope="row" { (render_text(&outlook.fault.to_string())) }
                td { (render_badge(outlook.certainty().name(), Tone::of_certainty(outlook.certainty()))) }
                td {
                    (render_text(&describe_outlook(outlook)))
                    @if outlook.certainty() == Certainty::NotTested { (render_reasons(&outlook.assumptions)) }
                }
            }
        }
    };
    html! {
        (render_top("Will it survive?"))
        div.headline { (render_banner(&checked.headline(), rate_failover(checked).1)) }
        @if checked.left > 0 { p.note { (checked.left) " more faults are still being simulated." } }
        (render_findings(&checked.findings))
        (render_readiness(&checked.readiness))
        (render_table("Simulated faults", &["If", "Recovery", "Then"], &rows))
    }
}

/// Renders a link to the preview of a node's standby.
pub(super) fn render_standby_link(node: &str, text: &str) -> Html {
    html! { a href={ "/standby/" (percent_encode(node)) } { (render_text(text)) } }
}

/// Returns the page that offers previews of each node's standby, and of the shadow CIBs with these names.
pub(crate) fn shadows(report: &Report, names: &[String]) -> Html {
    html! {
        (render_top("What will this change do?"))
        ul.plain {
            @for node in report.nodes.iter().filter(|node| node.state == "online") {
                li { (render_standby_link(&node.name, &format!("What if I put {} in standby?", node.name))) }
            }
        }
        p {
            "For other changes, copy the CIB on this node with " code { (render_text("crm_shadow --batch --create NAME")) } ". Put "
            code { "CIB_shadow=NAME" } " before each " code { "crm_resource" } " or " code { "cibadmin" }
            " command: without it, the command changes the live cluster."
        }
        @if names.is_empty() { p.note { "There is no shadow CIB." } }
        ul.plain { @for name in names { li { (render_link("preview", name)) } } }
    }
}

fn render_disruptions(title: &str, disruptions: &[Disruption]) -> Html {
    let rows = html! {
        @for disruption in disruptions {
            tr {
                th scope="row" { (render_text(&disruption.describe())) }
                td { (render_text(&disruption.reason)) }
                td { @for edit in &disruption.causes { (render_text(&edit.to_string())) br; } }
            }
        }
    };
    html! { @if !disruptions.is_empty() { (render_table(title, &["What", "Because", "Caused by"], &rows)) } }
}

/// Returns the page with the effects of a change.
pub(crate) fn preview(name: &str, planned: &Planned, previewed: &Previewed) -> Html {
    let preview = &planned.preview;
    html! {
        (render_top(&format!("Preview of {name}")))
        div.headline { (render_banner(&planned.headline(), Tone::of(previewed.verdict.severity()))) }
        (render_findings(&previewed.verdict.findings))
        (render_list("Not tested", "assumption", &preview.assumptions))
        (render_disruptions("Disruptions", &preview.disruptions))
        (render_disruptions("Disruptions that happen without the change, too", &preview.pending))
        (render_list("The check no longer finds", "finding", &Vec::from_iter(previewed.better.iter().map(|finding| &finding.text))))
        (render_list("Changes", "change", &preview.edits))
        (render_list("Operations", "operation", &preview.calls))
    }
}

/// Returns the page about a resource: what happens to it now in a sentence, and the explanation of its scores.
pub(crate) fn resource(Scores { resource: id, summary, text: scores }: &Scores) -> Html {
    let scores = html! {
        p.note { "What the score on each node consists of, and what requires each action. Resources go to the node with the highest score." }
        pre.scroll tabindex="0" { (scores.lines().map(printable).collect::<Vec<_>>().join("\n")) }
    };
    html! {
        (render_top(id))
        p { (render_text(summary)) }
        p { a href=(format!("/why/{}", percent_encode(id))) { "Why did it last stop or move?" } }
        (render_card("Scores", &scores))
    }
}

/// Returns the page that explains a resource's last stop or move, or a node's last fencing.
pub(crate) fn why(id: &str, paragraphs: &[String]) -> Html {
    html! {
        (render_top(&format!("What happened to {id}?")))
        section.card.prose { @for paragraph in paragraphs { p { (render_text(paragraph)) } } }
        p { a href="/incidents" { "See the incidents" } }
    }
}
