//! Decides through which third node frames go when the path between two nodes is broken. libknet has nothing like it.
//!
//! A node that takes part marks its pings, and reports to each other one which of them it reaches directly. While no link to a
//! node answers, its frames also go through a peer that answers and whose report lists the node. That begins when a pong is
//! overdue, long before totem loses its token. A relay forwards only over a link of its own: there is one hop, and so no loop.

use crate::node::Node;
use crate::packet_crypto::PacketCrypto;
use crate::path;
use crate::route::{Offer, Route};
use crate::wire::{REACH_SIZE, Reach, Report};
use core_types::{MILLIS, Nanos, NodeId};
use std::collections::BTreeMap;

/// Minimum interval between reports.
const REPORT_INTERVAL_MIN: Nanos = 100 * MILLIS;

/// This node's part in the relay.
#[derive(Debug)]
pub(crate) struct Relay {
    /// A random number by which other nodes notice a restart, although they receive none of this node's pings.
    pub(crate) run: u32,
    /// The nodes that this one reaches directly.
    reached: Vec<Reach>,
    last_report: Nanos,
    pub(crate) report_due: Nanos,
}

impl Relay {
    pub(crate) fn new(run: u32) -> Relay {
        Relay { run, reached: Vec::new(), last_report: 0, report_due: Nanos::MAX }
    }

    /// Gives each node without an answering link a route, if there is a relay for it. Makes a report due if this node's own
    /// reach has changed. While the relay `is_suspended`, it uses and offers no route.
    pub(crate) fn update(
        &mut self,
        local: u16,
        nodes: &mut BTreeMap<NodeId, Node>,
        crypto: &PacketCrypto,
        is_suspended: bool,
        now: Nanos,
    ) {
        let answering = nodes.iter().filter(|(_, node)| !is_suspended && node.offer.is_marked() && node.is_answering());
        let reach = |(id, node): (&NodeId, &Node)| {
            Some(Reach { node: u16::try_from(id.0).ok()?, payload: u16::try_from(node.link_payload(crypto)?).ok()? })
        };
        let reached: Vec<Reach> = answering.clone().filter_map(reach).collect();
        // with one other node there is nobody to relay to
        if reached != self.reached && nodes.len() > 1 {
            self.reached = reached;
            self.report_due = self.report_due.min(self.last_report + REPORT_INTERVAL_MIN).max(now);
        }
        let relays = answering.filter(|(_, node)| node.offer.reaches_any());
        let relays: Vec<(NodeId, &Offer)> = relays.map(|(id, node)| (*id, &node.offer)).collect();
        let payload_min = path::min_payload(crypto.overhead());
        let route_of = |(&id, node): (&NodeId, &Node)| {
            if node.is_answering() {
                return None;
            }
            let (via, payload) = choose_relay(&relays, usize::from(local) + id.0 as usize, id)?;
            Some(Route { via, payload: payload.max(payload_min), since: node.route.map_or(now, |route| route.since) })
        };
        let routes: Vec<Option<Route>> = nodes.iter().map(route_of).collect();
        nodes.values_mut().zip(routes).for_each(|(node, route)| node.route = route);
    }

    /// Returns the reports to send now, which cover all ids. Each fits a packet that has room for `payload` bytes of a frame.
    /// The next ones are due after `interval`.
    pub(crate) fn take_reports(&mut self, payload: usize, interval: Nanos, now: Nanos) -> Vec<Report> {
        self.last_report = now;
        self.report_due = now.saturating_add(interval.max(REPORT_INTERVAL_MIN));
        let (mut reports, mut first, mut rest) = (Vec::new(), 0, &self.reached[..]);
        while let Some((reached, later @ [_, ..])) = rest.split_at_checked(payload / REACH_SIZE) {
            reports.push(Report { run: self.run, ids: first..=later[0].node - 1, reached: reached.to_vec() });
            first = later[0].node;
            rest = later;
        }
        reports.push(Report { run: self.run, ids: first..=u16::MAX, reached: rest.to_vec() });
        reports
    }
}

/// Returns a relay that reaches a node, and the payload of its path. The search begins at a place that `pair` determines, so
/// that several broken paths do not all burden one relay.
fn choose_relay(relays: &[(NodeId, &Offer)], pair: usize, node: NodeId) -> Option<(NodeId, usize)> {
    let (before, after) = relays.split_at(pair.checked_rem(relays.len())?);
    after.iter().chain(before).find_map(|(id, offer)| Some((*id, offer.payload_to(node)?)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::Overhead;
    use crate::wire;

    #[test]
    fn long_reports_are_split_and_fit_the_narrowest_path() {
        let reached: Vec<Reach> = (1..=383).map(|node| Reach { node: 3 * node, payload: 1446 }).collect();
        let mut relay = Relay { reached: reached.clone(), ..Relay::new(7) };
        let mut offer = Offer::default();
        offer.record_report(Report { run: 7, ids: 0..=u16::MAX, reached: vec![Reach { node: 271, payload: 900 }] });
        let payload = path::min_payload(Overhead { block: 16, hash: 64, salt: 16 });
        for report in relay.take_reports(payload, MILLIS, 0).into_iter().rev() {
            assert!(wire::report(1, &report).len() <= payload + wire::HEADER_MAX);
            assert!(offer.record_report(report));
        }
        let known = (0..2000_u16).filter(|node| offer.payload_to(NodeId((*node).into())).is_some());
        assert!(known.eq(reached.iter().map(|reach| reach.node)));
    }
}
