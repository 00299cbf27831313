//! What a controller does at a later time.

use crate::state::State;
use core_types::Now;
use std::{collections::BTreeMap, time::Duration};

/// What happens at a later time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// No DC has offered to join, or it has not let this node join.
    Leader,
    /// This node has not answered the DC's offer.
    Offer(u32),
    /// Nodes have not sent their histories.
    Finalization,
    /// The controller on this node has not returned.
    Return(u32),
    /// The controller on this node has had the time that upstream's DC gives it to return.
    Pause(u32),
    /// The other side of a split has had the time to fence first.
    HeadStart,
    /// The controller on this node has returned, but has not answered the offer to join.
    Ready(u32),
    /// This node has joined corosync, but its controller has not followed (`node-pending-timeout`).
    Pending(u32),
    /// The CIB manager has not answered the oldest open request.
    Cib,
    /// Attributes that the scheduler needs have not arrived in the CIB.
    Attributes,
    /// A new transition may start (`transition-delay`).
    Delay,
    /// A history has had time to follow a changed attribute, such as a promotion score or a cleared fail count.
    History,
    /// Quorum was regained, and nothing else has caused a transition since.
    Quorum,
    /// Nodes that start together have had the time to follow the one that brought the quorum.
    Startup,
    /// The scheduler has not answered.
    Scheduler,
    /// Rules that depend on the time must be evaluated again.
    Recheck,
    /// The result of this action of the transition has not arrived.
    Action(i64),
    /// A fenced remote node has had the time to answer this action, which starts its connection.
    Silence(i64),
    /// The result of an operation that a member has reported as under way has not arrived.
    InFlight,
    /// An executor has not ended the pending operation with this number.
    Operation(u32),
    /// A remote executor must have cancelled the recurring operation with this number.
    Cancellation(u32),
    /// The operation with this number on a connection to a remote node can go on.
    Connection(u32, ConnectionTimer),
    /// Remote nodes that have shut down may be back.
    Absences,
    /// The requests of remote nodes that wait for their shutdown are repeated.
    RemoteStopRequests,
    /// A timer of the fencing has expired.
    Fencing(FencingTimer),
    /// The node has not been stopped.
    Escalation,
}

/// What the controller waits for in its work with the fencer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum FencingTimer {
    /// A connection for the request with this number.
    Connection(u32),
    /// The exchange of the fencers' histories.
    History,
    /// The next query for the nodes that fence themselves.
    Watchdog,
    /// The other members' checks of their watchdogs, after this node has failed its own.
    Unguarded,
    /// The exit of a node that was fenced while it joined.
    Exit,
    /// The loss of the node with this id, which seems to have outlived its fencing.
    Loss(u32),
}

/// What an operation on the connection to a remote node waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ConnectionTimer {
    /// Its start delay.
    Begin,
    /// The next attempt to connect.
    Retry,
    /// The answer to a monitor, or to the first request on a new connection.
    Timeout,
    /// The next run of a recurring monitor.
    Repeat,
    /// Another controller, which takes the connection over.
    Takeover,
}

/// The running timers, with the monotonic times at which they expire.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timers(BTreeMap<Timer, Duration>);

impl Timers {
    /// Makes a timer expire after `delay`. Restarts it if it is running.
    pub(crate) fn start(&mut self, timer: Timer, delay: Duration, now: Now) {
        self.0.insert(timer, now.monotonic + delay);
    }

    /// Stops a timer, if it is running.
    pub(crate) fn stop(&mut self, timer: Timer) {
        self.0.remove(&timer);
    }

    /// Stops the timers that belong to another state than this one.
    pub(crate) fn stop_those_of_other_states(&mut self, state: State) {
        self.0.retain(|timer, _| match timer {
            Timer::Leader => state == State::Pending,
            Timer::Offer(_) => state == State::Integrating,
            Timer::Finalization => state == State::Finalizing,
            Timer::Scheduler => state == State::Planning,
            Timer::Recheck | Timer::Delay | Timer::History => state == State::Idle,
            _ => true,
        });
    }

    /// Stops the timers for answers that only a DC waits for.
    pub(crate) fn stop_those_of_dc(&mut self) {
        self.0.retain(|timer, _| {
            !matches!(
                timer,
                Timer::Action(_)
                    | Timer::Silence(_)
                    | Timer::Ready(_)
                    | Timer::Scheduler
                    | Timer::InFlight
                    | Timer::Fencing(FencingTimer::Exit | FencingTimer::Loss(_))
            )
        });
    }

    /// Stops all timers of the pending operation with this number on a connection.
    pub(crate) fn stop_those_of_connection(&mut self, number: u32) {
        self.0.retain(|timer, _| !matches!(timer, Timer::Connection(of, _) if *of == number));
    }

    /// Returns whether a timer was started, and was neither stopped nor handled since.
    pub(crate) fn is_running(&self, timer: Timer) -> bool {
        self.0.contains_key(&timer)
    }

    /// Returns the time until a timer expires, if it is running.
    pub(crate) fn time_left(&self, timer: Timer, now: Now) -> Option<Duration> {
        Some(self.0.get(&timer)?.saturating_sub(now.monotonic))
    }

    /// Returns all running timers.
    pub(crate) fn running(&self) -> impl Iterator<Item = Timer> {
        self.0.keys().copied()
    }

    /// Returns when the next timer expires.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.0.values().copied().min()
    }

    /// Returns the timers that have expired.
    pub(crate) fn expired(&self, now: Now) -> Vec<Timer> {
        self.0.iter().filter(|(_, at)| **at <= now.monotonic).map(|(timer, _)| *timer).collect()
    }

    /// Stops a timer if it has expired. Returns whether it has.
    pub(crate) fn take_if_expired(&mut self, timer: Timer, now: Now) -> bool {
        let has_expired = self.0.get(&timer).is_some_and(|at| *at <= now.monotonic);
        if has_expired {
            self.stop(timer);
        }
        has_expired
    }
}
