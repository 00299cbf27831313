//! The end of a controller. The DC stops the node's resources first.

use crate::{Action, Controller, State, peers::Progress, timers::Timer};
use core_messages::{
    controller::{part, task},
    exit::{ERROR, FATAL},
};
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Minimum time between requests to stop, if the DC has nothing to do and this node still runs.
pub(crate) const REPEAT_INTERVAL: Duration = Duration::from_secs(10);
/// Name of the node attribute that makes the scheduler stop a node. Its value is the time of the request.
pub(crate) const ATTRIBUTE: &str = "shutdown";
/// Attribute of a controller's last message before an orderly exit. The reference ignores it.
const HAS_STOPPED: &str = "has_stopped";

/// The progress of this controller's shutdown.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stop {
    is_requested: bool,
    /// When the DC was asked last.
    asked: Option<Duration>,
    /// The exit code after the stop.
    code: u8,
}

impl Stop {
    /// Forgets when the last shutdown request was sent, so that the next one is due at once.
    pub(crate) fn forget_request(&mut self) {
        self.asked = None;
    }

    /// Returns whether the controller is to end.
    pub(crate) fn is_requested(&self) -> bool {
        self.is_requested
    }
}

impl Controller {
    /// Stops the controller as soon as the DC allows it. A second request does not wait for that.
    pub fn stop(&mut self, now: crate::Now) {
        self.handle_event(now, Controller::begin_stop);
    }

    /// Sends a shutdown request and starts the timer for `shutdown-escalation`. Exits with an error on a second call, and
    /// at once during the first startup. After a crash, the request follows the join.
    pub(crate) fn begin_stop(&mut self) {
        const FUNCTION: &str = "crm_shutdown";
        if std::mem::replace(&mut self.stop.is_requested, true) {
            self.log(Level::Error, FUNCTION, "Escalating shutdown");
            return self.exit(ERROR);
        }
        let limit = self.options.escalation;
        let text = format!("Initiating controller shutdown sequence | limit={}ms", limit.as_millis());
        self.log(Level::Notice, FUNCTION, text);
        self.start_timer(Timer::Escalation, limit);
        match self.state {
            State::Starting if self.settings.is_restarted => {}
            State::Starting => self.leave(),
            _ => self.request_stop(),
        }
    }

    /// Stops this node's resources and then pacemaker, which is not started again.
    pub(crate) fn stop_permanently(&mut self) {
        self.stop.code = FATAL;
        if !self.stop.is_requested {
            self.begin_stop();
        }
    }

    /// Sends this node's shutdown request to all controllers, and records the time.
    fn request_stop(&mut self) {
        self.stop.asked = Some(self.now.monotonic);
        self.log(Level::Info, "do_shutdown_req", "Sending shutdown request to all peers");
        let message = self.new_message(task::SHUTDOWN_REQUEST, part::CONTROLLER, part::CONTROLLER, None);
        self.send(message);
    }

    /// Sends the shutdown request again if this controller is to stop. Outside of `S_NOT_DC`, does so at most every
    /// [`REPEAT_INTERVAL`].
    pub(crate) fn repeat_stop_request(&mut self) {
        let is_new = self.state == State::Member;
        let is_due = self.stop.asked.is_none_or(|asked| asked + REPEAT_INTERVAL <= self.now.monotonic);
        if self.stop.is_requested && (is_new || is_due) {
            self.request_stop();
        }
    }

    /// Marks a node as leaving. The DC also sets the node's `shutdown` attribute, which makes the scheduler stop its
    /// resources.
    pub(crate) fn handle_stop_request(&mut self, from: &str) {
        if let Some(peer) = self.peers.find_mut(from) {
            peer.is_leaving = true;
        }
        if self.leads {
            let text = format!("Creating shutdown request for {from} (state={})", self.state.name());
            self.log(Level::Info, "handle_shutdown_request", text);
            self.set_node_attribute(from, ATTRIBUTE, Some(&self.now.epoch.to_string()));
        }
    }

    /// Removes a node's `shutdown` attribute, so that its next controller is not stopped.
    pub(crate) fn withdraw_stop_request(&mut self, host: &str) {
        self.set_node_attribute(host, ATTRIBUTE, None);
    }

    /// Exits on the DC's order: cleanly if this controller wanted to stop, else with a fatal error. Ignores the order
    /// if another node is known as the DC, or if it must be for an earlier controller.
    pub(crate) fn handle_stop_order(&mut self, from: &str) {
        const FUNCTION: &str = "handle_shutdown_ack";
        let is_of_leader = self.leader.as_ref().is_none_or(|(leader, _)| leader.eq_ignore_ascii_case(from));
        if !is_of_leader {
            let text = format!("Ignoring shutdown request from {from}, which is not the DC");
            return self.log(Level::Warning, FUNCTION, text);
        }
        if self.stop.is_requested {
            self.log(Level::Info, FUNCTION, format!("Shutting down controller after confirmation from {from}"));
            self.finish_stop();
        } else if !self.join.has_joined() {
            self.log(Level::Info, FUNCTION, format!("Ignoring shutdown request from {from} for an earlier controller"));
        } else {
            let text = format!("Shutting down controller after unexpected shutdown request from {from}");
            self.log(Level::Error, FUNCTION, text);
            self.exit(FATAL);
        }
    }

    /// Records in the CIB that this node is expected to be down, gives up the DC role and exits. Resources that
    /// are still active are only logged.
    pub(crate) fn finish_stop(&mut self) {
        self.enter_state(State::Stopping, "I_STOP");
        let active: Vec<String> = self.active_resources().into_iter().map(str::to_owned).collect();
        if !active.is_empty() {
            let subject = if active.len() == 1 { "resource was" } else { "resources were" };
            let text = format!("{} {subject} active at shutdown: {}", active.len(), active.join(", "));
            self.log(Level::Error, "lrm_state_verify_stopped", text);
        }
        if let Some(peer) = self.peers.get_mut(self.own.node) {
            (peer.expected, peer.progress) = (Some("down"), Progress::None);
        }
        // the DC records this as well, but may be lost before it does. The next one would then fence this node
        self.write_states(&[self.own.node], crate::cib::Fields::EXPECTED, "do_dc_release");
        self.release_leadership();
        let mut last = self.new_message(task::NOOP, part::CONTROLLER, part::CONTROLLER, None);
        last.set_attribute(last.root(), HAS_STOPPED, "true");
        self.send(last);
        self.leave();
    }

    /// Records that a node has stopped, if its message says so. The loss of its controller is no crash then.
    pub(crate) fn handle_noop(&mut self, from: &str, message: &Document) {
        let has_stopped = message.attribute(message.root(), HAS_STOPPED).is_some();
        if let Some(peer) = self.peers.find_mut(from).filter(|_| has_stopped) {
            peer.expected = Some("down");
        }
    }

    /// Enters `S_STOPPING` and makes the daemon exit after its last changes.
    fn leave(&mut self) {
        self.enter_state(State::Stopping, "I_TERMINATE");
        self.add_action(Action::Leave(self.stop.code));
    }

    /// Ends the controller because the DC has not answered for too long.
    pub(crate) fn force_stop(&mut self) {
        self.log(Level::Error, "crm_timer_popped", "Shutdown Escalation just popped: stopping without the DC");
        self.finish_stop();
    }

    /// Enters `S_STOPPING` and makes the daemon exit with this code.
    pub(crate) fn exit(&mut self, code: u8) {
        self.enter_state(State::Stopping, "I_TERMINATE");
        self.add_action(Action::Exit(code));
    }
}
