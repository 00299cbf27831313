//! Runs alert agents (`execd_alerts.c`). They run once and independently of all operations. Only the daemon's shutdown waits for
//! them.

use super::{
    Action, Executor, Now, OperationId,
    operation::finite,
    requests::{INVALID, NO_ROOM},
};
use core_agents::{ExecStatus, Invocation, ProcessExit};
use core_cib_model::values::{format_millis, to_millis};
use core_messages::executor::{Request, decode_timer};
use core_types::{Change, Level};
use std::time::Duration;

/// Maximum number of running alert agents. Further ones are refused with ENOBUFS.
const ALERTS_MAX: usize = 1000;
/// Environment variables with the number of the alert: the current name and the old one.
const SEQUENCE: [&str; 2] = ["CRM_alert_node_sequence", "CRM_notify_node_sequence"];
/// Extra time after an agent's timeout for which the shutdown waits.
const GRACE: Duration = Duration::from_secs(5);

/// A running alert agent.
#[derive(Clone, Debug)]
pub(super) struct Alert {
    client: String,
    timeout: Option<Duration>,
    pid: u32,
    timed_out: bool,
    timer: Option<Duration>,
}

impl Executor {
    /// Requests the start of an alert agent. Returns 0, also during shutdown, when nothing is started. Returns
    /// `-EINVAL` for a request without an alert, and `-ENOBUFS` if [`ALERTS_MAX`] agents run.
    pub(super) fn run_alert(&mut self, client: &str, request: &Request<'_>) -> i32 {
        let Some(alert) = request.alert() else { return INVALID };
        if self.draining {
            return 0;
        }
        if self.alerts.len() >= ALERTS_MAX {
            return NO_ROOM;
        }
        let text = format!("Executing alert {} for {client}", alert.id);
        self.log(Level::Info, "process_lrmd_alert_exec", text);
        self.last_alert = self.last_alert.wrapping_add(1);
        let number = self.last_alert.to_string();
        let is_variable =
            |name: &str, value: &str| !name.is_empty() && !name.contains(['=', '\0']) && !value.contains('\0');
        let parameters = alert.parameters.into_iter().filter(|(name, value)| is_variable(name, value));
        let names = if self.release.has(Change::NoOldAlertVariables) { &SEQUENCE[..1] } else { &SEQUENCE };
        let environment = parameters.chain(names.iter().map(|name| ((*name).to_owned(), number.clone()))).collect();
        let id = self.new_id();
        let (client, timeout) = (client.to_owned(), decode_timer(alert.timeout));
        self.alerts.insert(id, Alert { client, timeout, pid: 0, timed_out: false, timer: None });
        let invocation =
            Invocation { path: alert.path.to_owned(), arguments: Vec::new(), environment, privileged: false };
        self.actions.push(Action::Start(id, invocation));
        0
    }

    /// Returns how long the shutdown may have to wait for alert agents; `None` if none is running.
    #[must_use]
    pub fn alerts_to_await(&self) -> Option<Duration> {
        let longest = self.alerts.values().map(|alert| finite(alert.timeout)).max()?;
        Some(longest + GRACE)
    }

    /// Records an alert agent's process id and starts the timer for its timeout, if it has one.
    pub(super) fn alert_started(&mut self, id: OperationId, pid: u32, now: Now) {
        let Some(alert) = self.alerts.get_mut(&id) else { return };
        alert.pid = pid;
        if let Some(timeout) = alert.timeout {
            let due = now.monotonic + timeout;
            alert.timer = Some(due);
            self.timers.insert((due, id));
        }
    }

    /// Kills an alert agent with its process group after its timeout.
    pub(super) fn time_out_alert(&mut self, id: OperationId) {
        if let Some(alert) = self.alerts.get_mut(&id) {
            (alert.timer, alert.timed_out) = (None, true);
            self.actions.push(Action::Kill(id, true));
        }
    }

    /// Removes an alert whose agent could not be started, and logs the reason.
    pub(super) fn alert_not_started(&mut self, id: OperationId, reason: &str) {
        if let Some(alert) = self.remove_alert(id) {
            let text =
                format!("Could not send alert: {} ({reason}) | client={}", ExecStatus::Error.name(), alert.client);
            self.log(Level::Notice, "alert_complete", text);
        }
    }

    /// Removes an alert and its timer.
    fn remove_alert(&mut self, id: OperationId) -> Option<Alert> {
        let alert = self.alerts.remove(&id)?;
        if let Some(timer) = alert.timer {
            self.timers.remove(&(timer, id));
        }
        Some(alert)
    }

    /// Removes an alert whose agent has ended, and logs the result. No client is notified.
    pub(super) fn alert_ended(&mut self, id: OperationId, exit: &ProcessExit) {
        let Some(alert) = self.remove_alert(id) else { return };
        let Alert { client, pid, timeout, timed_out, .. } = alert;
        let (level, text) = match (exit.code, &exit.signal) {
            (Some(0), _) => (Level::Debug, format!("Alert [{pid}] completed | client={client}")),
            (Some(code), _) => {
                let text = format!("Alert [{pid}] completed but exited with status {code} | client={client}");
                (Level::Notice, text)
            }
            (None, _) if timed_out => {
                let timeout = format_millis(timeout.map_or(0, to_millis).into());
                let reason = format!("Alert agent did not complete within {timeout}");
                (
                    Level::Notice,
                    format!("Could not send alert: {} ({reason}) | client={client}", ExecStatus::Timeout.name()),
                )
            }
            (None, signal) => {
                let signal_name = signal.as_ref().map_or("unknown", |(_, signal_name)| signal_name.as_str());
                let reason = format!("Alert agent interrupted by {signal_name} signal");
                (
                    Level::Notice,
                    format!("Could not send alert: {} ({reason}) | client={client}", ExecStatus::Error.name()),
                )
            }
        };
        self.log(level, "alert_complete", text);
    }
}
