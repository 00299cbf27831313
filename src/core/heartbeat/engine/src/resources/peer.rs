//! What this node knows about one run of its peer's daemon.

use crate::resources::holding::Holding;
use crate::resources::protocol::{Activity, Report};
use core_heartbeat_messages::Message;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Presence {
    /// The peer may hold groups, but does not answer: it starts, or is not yet fenced.
    Uncertain,
    Active,
    /// It holds nothing, and takes nothing without fencing this node or starting again.
    Gone,
}

#[derive(Debug)]
pub(crate) struct Peer {
    presence: Presence,
    report: Option<Report>,
    /// Whether it has asked for a report and has not yet got beyond its start.
    is_starting: bool,
}

impl Peer {
    pub(crate) fn new(presence: Presence) -> Peer {
        Peer { presence, report: None, is_starting: false }
    }

    pub(crate) fn presence(&self) -> Presence {
        self.presence
    }

    /// Returns the groups that it claims, from this node's point of view.
    pub(crate) fn claim(&self) -> Holding {
        self.report.map_or(Holding::NONE, |report| report.holding.mirrored())
    }

    pub(crate) fn is_stable(&self) -> bool {
        self.presence == Presence::Active && self.report.is_some_and(|report| report.activity == Activity::Stable)
    }

    pub(crate) fn is_shutting_down(&self) -> bool {
        self.report.is_some_and(|report| report.activity == Activity::ShuttingDown)
    }

    /// Returns whether it runs no more than it claims. A busy peer may still be stopping groups that it has disclaimed.
    pub(crate) fn is_claim_complete(&self) -> bool {
        self.is_stable() || (self.is_starting && self.report.is_some())
    }

    pub(crate) fn owes_report(&self) -> bool {
        self.presence == Presence::Active && self.report.is_none()
    }

    pub(crate) fn activate(&mut self) {
        if self.presence == Presence::Uncertain {
            self.presence = Presence::Active;
        }
    }

    pub(crate) fn handle_query(&mut self) {
        self.is_starting = true;
    }

    /// Records a report and returns its activity. `None` if it is invalid.
    pub(crate) fn handle_report(&mut self, message: &Message) -> Option<Activity> {
        let report = self.report.insert(Report::read(message, self.report)?);
        self.is_starting &= report.activity == Activity::Changing;
        Some(report.activity)
    }

    /// Forgets a report that may be out of date.
    pub(crate) fn forget_report(&mut self) {
        self.report = None;
    }
}
