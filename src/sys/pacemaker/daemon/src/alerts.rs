//! Sends alerts about events to the executor, which runs the agents.

use crate::{Cib, Logger};
use core_messages::{
    cib::{CallOptions, CibError, Command as CibCommand, Operation},
    executor::{self, Command},
};
use core_pacemaker_daemon::alerts::{Alert, Event, Moment, alerts_in};
use core_types::Level;
use pacemaker_client::executor::{AsyncClient, Settings};
use std::{
    cell::{Cell, RefCell},
    rc::Rc,
};
use tokio::{
    sync::Mutex,
    task::{JoinHandle, spawn_local},
};

/// Maximum number of alerts that wait for the executor.
const WAITING_MAX: usize = 10_000;

/// A connection to the executor, with the task that discards its events. The executor sends the results of all operations to each
/// client, and evicts one that does not read them.
struct Link {
    client: Rc<AsyncClient>,
    reader: JoinHandle<()>,
}

impl Link {
    fn new(client: AsyncClient) -> Link {
        let client = Rc::new(client);
        let events = client.clone();
        let reader = spawn_local(async move { while events.next_event().await.is_ok() {} });
        Link { client, reader }
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.reader.abort();
    }
}

/// The alerts in the CIB, and the connection to the executor. It is opened for the first alert.
pub struct Alerts {
    alerts: RefCell<Vec<Alert>>,
    executor: Mutex<Option<Link>>,
    /// Number of alerts that wait for the executor.
    waiting: Cell<usize>,
    /// Name of the daemon as a client of the executor.
    name: &'static str,
    /// Size of the IPC buffer, in bytes.
    buffer: usize,
    logger: Rc<Logger>,
}

impl Alerts {
    /// Returns an empty list of alerts. `name` is the daemon's, and `buffer` the size of the IPC buffer in bytes.
    #[must_use]
    pub fn new(name: &'static str, buffer: usize, logger: Rc<Logger>) -> Alerts {
        Alerts { alerts: RefCell::default(), executor: Mutex::default(), waiting: Cell::new(0), name, buffer, logger }
    }

    /// Replaces the alerts by those in the local CIB. Returns false and keeps them if the query fails.
    pub async fn read(&self, cib: &Cib) -> bool {
        let query = CibCommand {
            operation: Operation::Query.name().to_owned(),
            section: Some(core_pacemaker_daemon::alerts::PATH.to_owned()),
            options: CallOptions::XPATH | CallOptions::SCOPE_LOCAL,
            ..CibCommand::default()
        };
        let found = match cib.call(query).await {
            Err(rc) if rc != CibError::NotFound.rc() => return false,
            result => result.ok().flatten(),
        };
        let alerts = found.map(|found| {
            alerts_in(&found, found.root(), &sys_cib::now().for_release(crate::release()), crate::release())
        });
        self.alerts.replace(alerts.unwrap_or_default());
        true
    }

    /// Makes the executor run each alert agent that is configured for an event. Logs failures.
    pub async fn send(&self, event: Event<'_>) {
        let alerts: Vec<Alert> = self.alerts.borrow().iter().filter(|alert| alert.is_for(event)).cloned().collect();
        let now = crate::time_of_day();
        let at = Moment { seconds: now.as_secs(), micros: now.subsec_micros() };
        for alert in alerts {
            self.logger.log(
                Level::Info,
                "exec_alert_list",
                &format!("Sending {} alert via {}", event.kind(), alert.id),
            );
            let variables = alert.variables(event, at, |format| sys_os::format_time(format, at.seconds));
            let command = Command::alert(Some(&alert.id), Some(&alert.path), alert.timeout, variables);
            let waiting = self.waiting.replace(self.waiting.get() + 1);
            let is_accepted = waiting < WAITING_MAX && self.call(&command).await;
            self.waiting.set(self.waiting.get() - 1);
            if !is_accepted {
                self.logger.log(Level::Error, "exec_alert_list", &format!("Could not execute alert {}", alert.id));
            }
        }
    }

    /// Sends a request to the executor. After a lost connection, tries again with a new one. Returns whether it was accepted.
    async fn call(&self, command: &Command) -> bool {
        let mut executor = self.executor.lock().await;
        for _ in 0..2 {
            if executor.is_none() {
                *executor = self.connect().await;
            }
            let Some(link) = &*executor else { return false };
            match link.client.call(command).await {
                Ok(reply) => return executor::rc_of(&reply) == Some(0),
                Err(_) => *executor = None,
            }
        }
        false
    }

    /// Connects to the executor and registers; `None` if that fails.
    async fn connect(&self) -> Option<Link> {
        let settings = Settings { is_verbatim: false, ..Settings::new(self.name) };
        AsyncClient::connect_with(settings, self.buffer).await.ok().map(Link::new)
    }
}
