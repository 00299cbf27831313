//! Whether this node's partition has quorum, and what follows when that changes.

use crate::{
    cib::{AS_DC, modify},
    context::Context,
    decision::FencingDecision,
    interface::Action,
    leadership::Dc,
    peers::{Expected, Peer},
    timers::Timer,
};
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Time for further nodes to follow the one that has restored the quorum, before they are fenced.
const QUORUM_DELAY: Duration = Duration::from_secs(5);
/// Time by which one side of a split fences before the other. Upstream's DC usually sleeps as long after it has recorded a loss.
const HEAD_START: Duration = Duration::from_secs(1);

/// What corosync says about the quorum.
#[derive(Clone, Copy, Debug)]
pub(crate) struct QuorumReport {
    pub(crate) is_quorate: bool,
    /// Whether no member was known before.
    pub(crate) is_first: bool,
}

/// The quorum of this node's partition.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Quorum {
    has_quorum: bool,
    had_quorum: bool,
}

impl Quorum {
    /// Returns whether there is quorum now.
    pub(crate) fn has_quorum(&self) -> bool {
        self.has_quorum
    }

    /// Returns whether there was quorum at any time.
    pub(crate) fn had_quorum(&self) -> bool {
        self.had_quorum
    }

    /// Stores whether there is quorum. Resets the node after a loss with `no-quorum-policy=suicide` and a watchdog. The
    /// DC writes a change to the CIB, and aborts the transition after a loss.
    pub(crate) fn set_quorum(&mut self, report: QuorumReport, context: &mut Context) {
        let QuorumReport { is_quorate, is_first } = report;
        if is_quorate && !self.has_quorum && !is_first {
            context.start_timer(Timer::Quorum, QUORUM_DELAY);
            context.start_timer(Timer::Startup, QUORUM_DELAY);
        }
        let has_changed = std::mem::replace(&mut self.has_quorum, is_quorate) != is_quorate;
        if !is_quorate && self.had_quorum && context.options.resets_without_quorum && context.settings.has_watchdog {
            context.add_action(Action::Reset("crm_update_quorum"));
        }
        self.had_quorum |= is_quorate;
        let (level, change) = match (has_changed, is_quorate) {
            (true, true) => (Level::Notice, "acquired"),
            (true, false) => (Level::Warning, "lost"),
            (false, true) => (Level::Info, "retained"),
            (false, false) => (Level::Info, "still lost"),
        };
        let members = context.peers.iter().filter(|peer| peer.is_member()).count();
        context.log(level, "quorum_notification_cb", format!("Quorum {change} | members={members}"));

        if has_changed && context.leads {
            self.write_quorum(context);
        }
        if has_changed && !is_quorate {
            context.stop_timer(Timer::Quorum);
            context.stop_timer(Timer::Startup);
            if !context.options.ignores_quorum {
                context.stop_timer(Timer::HeadStart);
            }
            context.abort_transition("Quorum lost");
            context.decide(FencingDecision::WithdrawRequests);
        }
    }

    /// Lets the nodes with these ids fence first, if they may be the other side of a split that leaves both sides able to fence.
    /// Otherwise both sides of a pair would lose their power together. Call this before their loss is recorded.
    ///
    /// As with upstream, the side with the DC waits. During an election, the side without the lowest id does.
    pub(crate) fn give_head_start(&self, left: &[u32], dc: Option<&Dc>, context: &mut Context) {
        let may_fence = |peer: &Peer| !peer.is_leaving() && peer.expected() != Expected::Down;
        let lost: Vec<_> = left.iter().filter_map(|id| context.peers.get(*id)).filter(|peer| may_fence(peer)).collect();
        let staying = context.peers.ids(|peer| peer.is_online() && !left.contains(&peer.id()));
        let Some(lowest) = lost.iter().map(|peer| peer.id()).min() else { return };

        let may_both_fence = context.options.ignores_quorum || (self.has_quorum && lost.len() >= staying.len());
        let is_second = match dc {
            Some(dc) => lost.iter().all(|peer| !dc.is_named(peer.name())),
            None => staying.iter().all(|id| *id > lowest),
        };
        if may_both_fence && is_second {
            context.start_timer(Timer::HeadStart, HEAD_START);
        }
    }

    /// Writes `have-quorum`, and this node's id as `dc-uuid`, to the CIB.
    pub(crate) fn write_quorum(&self, context: &mut Context) {
        context.log(Level::Debug, "crm_update_quorum", format!("Updating quorum status to {}", self.has_quorum));
        let mut root = Document::new("cib");
        let node = root.root();
        root.set_attribute(node, "have-quorum", if self.has_quorum { "1" } else { "0" });
        root.set_attribute(node, "dc-uuid", &context.own.node.to_string());
        context.write_cib("quorum", modify("cib", root, AS_DC));
    }
}
