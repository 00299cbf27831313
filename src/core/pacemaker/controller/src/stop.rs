//! The end of a controller. The DC stops the node's resources first.

use crate::{
    cib::Fields,
    context::Context,
    decision::Decision,
    evidence::Evidence,
    executor::Executor,
    interface::Action,
    leadership::Leadership,
    message::Message,
    node_entries::write_states,
    peers::{Expected, Leaving},
    state::State,
    timers::Timer,
};
use core_cib_model::status::names::STATUS;
use core_messages::{
    controller::task,
    departure::Departure,
    exit::{ERROR, FATAL},
};
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

pub(crate) use core_messages::attributes::SHUTDOWN_ATTRIBUTE as ATTRIBUTE;

/// Minimum time between requests to stop, if the DC has nothing to do and this node still runs.
pub(crate) const REPEAT_INTERVAL: Duration = Duration::from_secs(10);
/// Time within which the daemons of a starting node have connected to each other.
const STARTUP_TIME: Duration = Duration::from_secs(2);
/// Attribute of a controller's last message before an orderly exit. The reference ignores it.
const HAS_STOPPED: &str = "has_stopped";
/// Attribute of a shutdown request whose sender will send that last message.
pub(crate) const ANNOUNCES_STOP: &str = "announces_stop";

/// The progress of this controller's shutdown.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stop {
    is_requested: bool,
    /// Whether the stop has begun before pacemakerd's signal, which is then no second request.
    is_signal_due: bool,
    /// When the DC was asked last.
    asked: Option<Duration>,
    /// When this controller started.
    started: Duration,
    /// The exit code after the stop.
    code: u8,
}

impl Stop {
    /// Records the start. After a crash, continues the node's shutdown, or else removes the `shutdown` attribute, which the
    /// attribute daemon may have kept.
    pub(crate) fn handle_start(&mut self, context: &mut Context) {
        self.started = context.now.monotonic;
        self.is_signal_due = context.settings.is_stopping && !self.is_requested;
        if self.is_signal_due {
            self.begin_stop(context);
        } else if context.settings.is_restarted && !self.is_requested {
            withdraw_stop_request(&context.own.name, context);
        }
    }

    /// Handles a signal to stop.
    pub(crate) fn handle_signal(&mut self, context: &mut Context) {
        if !std::mem::take(&mut self.is_signal_due) {
            self.begin_stop(context);
        }
    }

    /// Forgets when the last shutdown request was sent, so that the next one is due at once.
    pub(crate) fn forget_request(&mut self) {
        self.asked = None;
    }

    /// Returns whether the controller is to end.
    pub(crate) fn is_requested(&self) -> bool {
        self.is_requested
    }

    /// Sends a shutdown request and starts the timer for `shutdown-escalation`. Exits with an error on a second call, and
    /// at once during the first startup. After a crash, the request follows the join.
    pub(crate) fn begin_stop(&mut self, context: &mut Context) {
        const FUNCTION: &str = "crm_shutdown";
        if std::mem::replace(&mut self.is_requested, true) {
            context.log(Level::Error, FUNCTION, "Escalating shutdown");
            context.decide(Decision::Exit(ERROR));
            return;
        }
        let limit = context.options.escalation;
        let text = format!("Initiating controller shutdown sequence | limit={}ms", limit.as_millis());
        context.log(Level::Notice, FUNCTION, text);
        context.start_timer(Timer::Escalation, limit);
        context.decide(Decision::TellExecutorOfStop);
        match context.state {
            State::Starting if context.settings.is_restarted => {}
            State::Starting => self.leave(context),
            _ => self.request_stop(context),
        }
    }

    /// Stops this node's resources and then pacemaker, which is not started again.
    pub(crate) fn stop_permanently(&mut self, context: &mut Context) {
        self.code = FATAL;
        if !self.is_requested {
            self.begin_stop(context);
        }
    }

    /// Sends this node's shutdown request to all controllers, and records the time.
    fn request_stop(&mut self, context: &mut Context) {
        self.asked = Some(context.now.monotonic);
        context.log(Level::Info, "do_shutdown_req", "Sending shutdown request to all peers");

        // Before a join, the others do not know what runs here. They would take this node's loss for the end of its shutdown.
        let mut evidence = Document::new(STATUS);
        context.evidence.append_to(&mut evidence);
        context.send(Message::to_all(task::SHUTDOWN_REQUEST).with(ANNOUNCES_STOP, true).with_elements(evidence));

        // Two things can undo what the DC sets: the removal from this controller's start, if it still waits for a hung attribute
        // daemon, and an attribute daemon that starts later, because its own node's values win.
        if context.settings.is_restarted || context.now.monotonic < self.started + STARTUP_TIME {
            record_stop_request(&context.own.name, context.now.epoch, context);
        }
    }

    /// Sends the shutdown request again if this controller is to stop. Outside of `S_NOT_DC`, does so at most every
    /// [`REPEAT_INTERVAL`].
    pub(crate) fn repeat_stop_request(&mut self, context: &mut Context) {
        let is_new = context.state == State::Member;
        let is_due = self.asked.is_none_or(|asked| asked + REPEAT_INTERVAL <= context.now.monotonic);
        if self.is_requested && (is_new || is_due) {
            self.request_stop(context);
        }
    }

    /// Exits on the DC's order: cleanly if this controller wanted to stop, else with a fatal error. Ignores the order
    /// if another node is known as the DC, or if it must be for an earlier controller.
    pub(crate) fn handle_stop_order(&self, from: &str, leadership: &Leadership, context: &mut Context) {
        const FUNCTION: &str = "handle_shutdown_ack";
        let is_of_leader = leadership.dc().is_none_or(|dc| dc.is_named(from));
        if !is_of_leader {
            let text = format!("Ignoring shutdown request from {from}, which is not the DC");
            context.log(Level::Warning, FUNCTION, text);
            return;
        }
        if self.is_requested {
            context.log(Level::Info, FUNCTION, format!("Shutting down controller after confirmation from {from}"));
            context.decide(Decision::FinishStop);
        } else if !context.has_joined {
            context.log(
                Level::Info,
                FUNCTION,
                format!("Ignoring shutdown request from {from} for an earlier controller"),
            );
        } else {
            let text = format!("Shutting down controller after unexpected shutdown request from {from}");
            context.log(Level::Error, FUNCTION, text);
            context.decide(Decision::Exit(FATAL));
        }
    }

    /// Ends this controller without the DC's order. That is no clean shutdown while an agent changes a resource, or if one
    /// may be active without a history that says so. The next plan could start it elsewhere.
    pub(crate) fn escalate(&self, executor: &mut Executor, context: &mut Context) {
        let shown = executor.active_resources(context);
        let is_hidden =
            |resource: &str| !shown.contains(&resource) && !executor.ends_with_failure(&context.own.name, resource);
        let is_unaccounted =
            executor.changes_resources() || context.evidence.active_on(&context.own.name).any(is_hidden);

        if is_unaccounted && context.depart(Departure::UnaccountedNodesAreLost, &context.own.name) {
            executor.abandon_changes(context);
            context.decide(Decision::ReleaseLeadership);
            self.leave(context);
        } else {
            context.decide(Decision::FinishStop);
        }
    }

    /// Records in the CIB that this node is expected to be down, gives up the DC role and exits. Resources that
    /// are still active are only logged.
    pub(crate) fn announce_stop(&self, executor: &Executor, context: &mut Context) {
        let active = executor.active_resources(context);
        if !active.is_empty() {
            let subject = if active.len() == 1 { "resource was" } else { "resources were" };
            let text = format!("{} {subject} active at shutdown: {}", active.len(), active.join(", "));
            context.log(Level::Error, "lrm_state_verify_stopped", text);
        }
        if let Some(peer) = context.peers.get_mut(context.own.node) {
            peer.mark_down();
        }
        // the DC records this as well, but may be lost before it does. The next one would then fence this node
        write_states(&[context.own.node], Fields::EXPECTED, "do_dc_release", context);
        context.decide(Decision::ReleaseLeadership);
        context.send(Message::to_all(task::NOOP).with(HAS_STOPPED, true));
        self.leave(context);
    }

    /// Enters `S_STOPPING` and makes the daemon exit after its last changes.
    fn leave(&self, context: &mut Context) {
        context.decide(Decision::EnterState { state: State::Stopping, input: "I_TERMINATE" });
        context.add_action(Action::Leave(self.code));
    }
}

/// Returns how the sender of a message will leave, given that it wants to stop.
pub(crate) fn way_of_leaving(message: &Document) -> Leaving {
    let announces_stop = message.attribute(message.root(), ANNOUNCES_STOP).is_some();
    if announces_stop { Leaving::WithNotice } else { Leaving::Silently }
}

/// Marks a node as leaving. The DC also sets the node's `shutdown` attribute, which makes the scheduler stop its
/// resources.
pub(crate) fn handle_stop_request(from: &str, message: &Document, context: &mut Context) {
    context.evidence.merge(Evidence::read(message));
    if let Some(peer) = context.peers.find_mut(from) {
        peer.mark_leaving(way_of_leaving(message));
    }
    if context.leads {
        let text = format!("Creating shutdown request for {from} (state={})", context.state.name());
        context.log(Level::Info, "handle_shutdown_request", text);
        record_stop_request(from, context.now.epoch, context);
    }
}

/// Sets a node's `shutdown` attribute to the time of its request, from which `shutdown-lock-limit` counts.
pub(crate) fn record_stop_request(host: &str, since: i64, context: &mut Context) {
    context.set_node_attribute(host, ATTRIBUTE, Some(&since.to_string()));
}

/// Removes a node's `shutdown` attribute, so that its next controller is not stopped.
pub(crate) fn withdraw_stop_request(host: &str, context: &mut Context) {
    context.set_node_attribute(host, ATTRIBUTE, None);
}

/// Records that a node has stopped, if its message says so. The loss of its controller is no crash then.
pub(crate) fn handle_noop(from: &str, message: &Document, context: &mut Context) {
    let has_stopped = message.attribute(message.root(), HAS_STOPPED).is_some();
    if let Some(peer) = context.peers.find_mut(from).filter(|_| has_stopped) {
        peer.set_expected(Expected::Down);
    }
}
