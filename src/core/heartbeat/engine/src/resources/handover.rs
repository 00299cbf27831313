//! The steps in which groups move between two running nodes.
//!
//! ```text
//! giver:  Offered --------------> Giving ------------> Given ---------------> Idle
//!            | offer      accept ^   | report     done |                done ^
//! taker:     +---> Accepted -----+   +---> Awaiting    +---> Taking ---------+
//! ```

use crate::resources::holding::Holding;
use crate::resources::protocol::{Activity, Signal};
use std::time::Duration;

/// Time for the peer's daemon to reply.
const REPLY_TIMEOUT: Duration = Duration::from_secs(10);
/// Time for the peer's scripts to stop or start the groups.
const SCRIPTS_TIMEOUT: Duration = Duration::from_secs(3600);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum State {
    #[default]
    Idle,
    Offered {
        until: Duration,
    },
    Giving {
        has_taker: bool,
    },
    Given {
        until: Duration,
    },
    Accepted {
        until: Duration,
    },
    Awaiting {
        until: Duration,
    },
    Taking,
}

/// This node's next step. The groups are named from the giver's point of view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Move {
    Accept(Holding),
    Give(Holding),
    Take(Holding),
}

/// This node's part in a handover.
#[derive(Debug)]
pub(crate) struct Handover {
    state: State,
    /// Whether this node withdraws its offer if both nodes make one.
    yields: bool,
}

impl Handover {
    pub(crate) fn new(yields: bool) -> Handover {
        Handover { state: State::Idle, yields }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.state == State::Idle
    }

    /// Returns what this node reports. The reference only accepts the offer of a stable node.
    pub(crate) fn activity(&self) -> Activity {
        match self.state {
            State::Idle | State::Offered { .. } | State::Accepted { .. } | State::Awaiting { .. } => Activity::Stable,
            State::Giving { has_taker: true } => Activity::Giving,
            State::Giving { has_taker: false } | State::Given { .. } | State::Taking => Activity::Changing,
        }
    }

    /// Returns whether neither node has begun to stop anything.
    fn is_open(&self) -> bool {
        matches!(self.state, State::Idle | State::Offered { .. } | State::Accepted { .. })
    }

    pub(crate) fn offer(&mut self, now: Duration) {
        self.state = State::Offered { until: now + REPLY_TIMEOUT };
    }

    /// Handles a signal of the peer.
    pub(crate) fn handle_signal(&mut self, signal: Signal, groups: Holding, now: Duration) -> Option<Move> {
        let (state, step) = match (signal, self.state) {
            (Signal::Offer, State::Offered { .. }) if !self.yields => return None,
            (Signal::Offer, _) if self.is_open() => {
                (State::Accepted { until: now + REPLY_TIMEOUT }, Some(Move::Accept(groups)))
            }
            // This also holds after the offer has expired: the reference would wait for an hour.
            (Signal::Accept, _) if self.is_open() => (State::Giving { has_taker: true }, Some(Move::Give(groups))),
            (Signal::Done, State::Awaiting { .. }) => (State::Taking, Some(Move::Take(groups))),
            (Signal::Done, State::Given { .. }) => (State::Idle, None),
            _ => return None,
        };
        self.state = state;
        step
    }

    /// Handles a report of the peer. An offer alone proves nothing: the reference also sends those that it then refuses itself.
    pub(crate) fn handle_report(&mut self, activity: Activity, now: Duration) {
        match (activity, self.state) {
            (Activity::Giving, _) if self.is_open() => self.state = State::Awaiting { until: now + SCRIPTS_TIMEOUT },
            (Activity::Stable, State::Given { .. }) => self.state = State::Idle,
            _ => {}
        }
    }

    /// Handles the end of this node's scripts.
    pub(crate) fn finish_scripts(&mut self, now: Duration) {
        let has_taker = self.state == State::Giving { has_taker: true };
        self.state = if has_taker { State::Given { until: now + SCRIPTS_TIMEOUT } } else { State::Idle };
    }

    /// Stops waiting for the peer. This node's scripts go on.
    pub(crate) fn abandon(&mut self) {
        self.state = match self.state {
            State::Giving { .. } => State::Giving { has_taker: false },
            State::Taking => State::Taking,
            _ => State::Idle,
        };
    }

    /// Ends the handover, whatever its scripts do.
    pub(crate) fn cancel(&mut self) {
        self.state = State::Idle;
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        match self.state {
            State::Offered { until }
            | State::Given { until }
            | State::Accepted { until }
            | State::Awaiting { until } => Some(until),
            State::Idle | State::Giving { .. } | State::Taking => None,
        }
    }
}
