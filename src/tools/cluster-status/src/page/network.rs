//! Draws Corosync's links from this node to each other node. A node does not know the state of the links between two others.

use super::parts::{Tone, render_badge, render_card, render_text};
use crate::corosync::{Corosync, Peer, local_name};
use core_diagnosis::{NetworkFault, word};
use core_status::printable;
use maud::{Html, html};

/// Height of a peer's row in the drawing, which is 100 units wide. The browser stretches it to the list beside it.
const ROW: usize = 48;
/// Half the distance between the lines of parallel links.
const HALF_GAP: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "lowercase")]
enum LinkState {
    Connected,
    Lossy,
    Down,
}

/// The links to one peer.
struct Route<'a> {
    corosync: &'a Corosync,
    peer: &'a Peer,
    row: usize,
}

impl Route<'_> {
    fn faults(&self, kind: &str) -> impl Iterator<Item = &NetworkFault> {
        let all = self.corosync.facts.faults.iter();
        all.filter(move |fault| fault.kind == kind && fault.node.parse() == Ok(self.peer.id))
    }

    /// Returns the number and the state of each link.
    fn links(&self) -> impl Iterator<Item = (usize, LinkState)> {
        self.peer.links.iter().map(|&(number, is_connected)| {
            let is_lossy = self.faults("lossy").any(|fault| fault.link.parse() == Ok(number));
            let state = match (is_connected, is_lossy) {
                (false, _) => LinkState::Down,
                (true, true) => LinkState::Lossy,
                (true, false) => LinkState::Connected,
            };
            (number, state)
        })
    }

    /// Returns the row of the peer that relays the frames. It is only the last word of the fault.
    fn relay(&self) -> Option<usize> {
        let name = self.faults("relayed").next()?.text.rsplit(' ').next()?;
        self.corosync.peers.iter().position(|peer| peer.name == name)
    }

    /// Returns what is wrong, in a few words each.
    fn problems(&self) -> Vec<(String, Tone)> {
        if self.faults("backoff").next().is_some() {
            return vec![("ignored by the ring".to_owned(), Tone::Bad)];
        }
        if self.corosync.members.iter().all(|member| member.id != self.peer.id) {
            return vec![("not a member".to_owned(), Tone::Bad)];
        }
        if let Some(relay) = self.relay() {
            return vec![(format!("relayed by {}", self.corosync.peers[relay].name), Tone::Warning)];
        }

        let faulty = self.links().filter(|(_, state)| *state != LinkState::Connected);
        faulty.map(|(number, state)| (format!("link {number} {}", word(state)), Tone::Warning)).collect()
    }

    fn render_lines(&self) -> Html {
        let origin = self.corosync.peers.len() * ROW / 2;
        let middle = |row: usize| row * ROW + ROW / 2;
        let spread = self.peer.links.len().saturating_sub(1) * HALF_GAP;

        html! {
            @for (index, (number, state)) in self.links().enumerate() {
                @let [from, to] = [origin, middle(self.row)].map(|y| (y + 2 * HALF_GAP * index).saturating_sub(spread));
                path class=(word(state)) d=(format!("M0 {from} C50 {from} 40 {to} 100 {to}")) {
                    title { "Link " (number) " to " (printable(&self.peer.name)) ": " (word(state)) }
                }
            }
            @if let Some(relay) = self.relay() {
                @let [from, to] = [relay, self.row].map(|row| middle(row) + ROW / 4);
                path.relayed d=(format!("M100 {from} C75 {from} 75 {to} 100 {to}")) {}
            }
        }
    }

    fn render_peer(&self) -> Html {
        let problems = self.problems();
        let tone = problems.iter().map(|(_, tone)| *tone).max().unwrap_or(Tone::Good);
        let latencies = self.corosync.latencies.iter().filter(|(node, ..)| *node == self.peer.id);
        let latencies: Vec<String> = latencies.map(|(.., latency)| format!("{latency} µs")).collect();

        html! {
            li.(word(tone)) {
                b { (render_text(&self.peer.name)) }
                @for (text, tone) in &problems { (render_badge(text, *tone)) }
                @if problems.is_empty() { small { (latencies.join(", ")) } }
            }
        }
    }
}

/// Renders the drawing, its legend, and the local addresses.
pub(super) fn render(corosync: &Corosync) -> Html {
    let routes: Vec<Route<'_>> =
        corosync.peers.iter().enumerate().map(|(row, peer)| Route { corosync, peer, row }).collect();

    let content = html! {
        @if !routes.is_empty() {
            div.network {
                div { b { (render_text(&local_name(Some(corosync)))) } small { "this node" } }
                svg aria-hidden="true" viewBox={ "0 0 100 " (routes.len() * ROW) } preserveAspectRatio="none" {
                    @for route in &routes { (route.render_lines()) }
                }
                ul { @for route in &routes { (route.render_peer()) } }
            }
            ul.legend {
                @for state in ["connected", "lossy", "relayed", "down"] {
                    li { svg aria-hidden="true" { path class=(state) d="M0 6 H28" {} } (state) }
                }
            }
        }
        small {
            @for link in &corosync.links { "Link " (link.number) ": " (printable(&link.address)) " · " }
            "Ring " (corosync.ring)
        }
    };
    render_card("Network", &content)
}
