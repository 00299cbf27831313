//! What a controller does at a later time.

use crate::{Controller, Now};
use core_types::Level;
use std::time::Duration;

/// What happens at a later time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// No DC has offered to join, or it has not let this node join.
    Leader,
    /// All nodes are there, and none of them leads.
    NoLeader,
    /// Nodes have not answered the DC's offers.
    Integration,
    /// Nodes have not sent their histories.
    Finalization,
    /// The controller on this node has not returned.
    Return(u32),
    /// The controller on this node has returned, but has not answered the offer to join.
    Ready(u32),
    /// The CIB manager has not answered the oldest open request.
    Cib,
    /// Attributes that the scheduler needs have not arrived in the CIB.
    Attributes,
    /// A new transition may start (`transition-delay`).
    Delay,
    /// Quorum was regained, and further nodes had the time to follow.
    Quorum,
    /// The scheduler has not answered.
    Scheduler,
    /// Rules that depend on the time must be evaluated again.
    Recheck,
    /// The time of day may have been stepped past the time at which a rule changes.
    Clock,
    /// The result of this action of the transition has not arrived.
    Action(i64),
    /// The operation with this number on a connection to a remote node can go on.
    Connection(u32, ConnectionTimer),
    /// A timer of the fencing has expired.
    Fencing(FencingTimer),
    /// The node has not been stopped.
    Escalation,
}

/// What the controller waits for in its work with the fencer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum FencingTimer {
    /// The result of the request with this number.
    Result(u32),
    /// The end of another client's fencing, before the request with this number is sent.
    Other(u32),
    /// A device that the fencers did not know yet.
    Device,
    /// The exchange of the fencers' histories.
    History,
    /// The next query for the nodes that fence themselves.
    Watchdog,
}

/// What an operation on the connection to a remote node waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ConnectionTimer {
    /// Its start delay.
    Begin,
    /// The next attempt to connect.
    Retry,
    /// The answer to a monitor.
    Timeout,
    /// The next run of a recurring monitor.
    Repeat,
    /// Another controller, which takes the connection over.
    Takeover,
}

impl Controller {
    /// Makes a timer expire after `delay`. Restarts it if it is running.
    pub(crate) fn start_timer(&mut self, timer: Timer, delay: Duration) {
        self.timers.insert(timer, self.now.monotonic + delay);
    }

    pub(crate) fn stop_timer(&mut self, timer: Timer) {
        self.timers.remove(&timer);
    }

    pub(crate) fn is_timer_running(&self, timer: Timer) -> bool {
        self.timers.contains_key(&timer)
    }

    /// Returns when to call [`Controller::tick`].
    #[must_use]
    pub fn deadline(&self) -> Option<Duration> {
        self.timers.values().copied().chain(self.election.deadline()).min()
    }

    /// Handles the expired timers, including those of the election.
    pub fn tick(&mut self, now: Now) {
        self.handle_event(now, |controller| {
            let step = controller.election.tick(now);
            controller.apply_election_step(step);
            let due = controller.timers.iter().filter(|(_, at)| **at <= now.monotonic);
            let due: Vec<Timer> = due.map(|(timer, _)| *timer).collect();
            for timer in due {
                // an earlier timer may have stopped or restarted this one
                if controller.timers.get(&timer).is_some_and(|at| *at <= now.monotonic) {
                    controller.stop_timer(timer);
                    controller.handle_timer(timer);
                }
            }
        });
    }

    /// Carries out what an expired timer stands for; see [`Timer`].
    fn handle_timer(&mut self, timer: Timer) {
        match timer {
            // the DC that has offered to join may no longer lead
            Timer::Leader if self.leader.is_some() => self.look_for_leader("I_PENDING"),
            Timer::Leader | Timer::NoLeader => self.call_election("I_DC_TIMEOUT"),
            Timer::Integration => self.end_integration(),
            Timer::Finalization => {
                self.log(Level::Error, "crm_timer_popped", "Nodes did not complete their join in time");
                self.call_election("I_ELECTION");
            }
            Timer::Return(node) => self.declare_lost(node),
            Timer::Ready(node) => self.time_out_controller(node),
            Timer::Cib => self.handle_cib_timeout(),
            Timer::Attributes => self.stop_awaiting_attributes(),
            Timer::Delay => self.request_plan("I_PE_CALC"),
            Timer::Quorum => self.abort_transition("Quorum gained"),
            Timer::Scheduler => self.handle_scheduler_timeout(),
            Timer::Recheck => {
                self.log(Level::Info, "crm_timer_popped", "Cluster Recheck Timer just popped | input=I_PE_CALC");
                self.request_plan("I_PE_CALC");
            }
            Timer::Clock => self.check_clock(),
            Timer::Action(action) => self.handle_action_timeout(action),
            Timer::Connection(operation, timer) => self.handle_connection_timer(operation, timer),
            Timer::Fencing(timer) => self.handle_fencing_timer(timer),
            Timer::Escalation => self.force_stop(),
        }
    }
}
