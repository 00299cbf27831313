//! Whether this node's partition has quorum, and what follows when that changes.

use crate::{
    cib::{AS_DC, modify},
    context::Context,
    decision::FencingDecision,
    interface::Action,
    timers::Timer,
};
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Time for further nodes to follow the one that has restored the quorum, before they are fenced.
const QUORUM_DELAY: Duration = Duration::from_secs(5);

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
        if has_changed {
            let (level, change) = if is_quorate { (Level::Notice, "acquired") } else { (Level::Warning, "lost") };
            let members = context.peers.iter().filter(|peer| peer.is_member()).count();
            context.log(level, "quorum_notification_cb", format!("Quorum {change} | members={members}"));
        }
        if has_changed && context.leads {
            self.write_quorum(context);
        }
        if has_changed && !is_quorate {
            context.stop_timer(Timer::Quorum);
            context.stop_timer(Timer::Startup);
            context.abort_transition("Quorum lost");
            context.decide(FencingDecision::WithdrawRequests);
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
