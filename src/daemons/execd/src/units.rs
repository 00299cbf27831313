//! Calls systemd over the system bus, with one call at a time for each operation.

use crate::events::{Event, Events};
use core_agents::log::{BUS_CLOSED, CALL_NOT_SENT, NO_BUS, bus_error_text, reload_error_text};
use core_agents::{Class, Override, UnitAnswer, UnitCall, unit_exists, unit_file};
use core_executor::{OperationId, UnitRequest};
use core_types::Level;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::cell::RefCell;
use std::collections::HashMap;
use std::os::fd::AsFd;
use std::rc::{Rc, Weak};
use std::time::Duration;
use sys_pacemaker_daemon::Logger;
use sys_poll::Readable;
use sys_systemd::{Bus, Received, Reply, TIMEOUT, no_reply};
use tokio::sync::{Notify, oneshot};
use tokio::task::spawn_local;

/// Number of attempts and their interval for a search while systemd is off the bus.
const SEARCHES: (u32, Duration) = (30, Duration::from_secs(1));
/// Time that a search waits for a reply. It outlasts usual operations, because a unit that is not found counts as stopped.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(780);

/// The connection to systemd, opened by the first call.
pub(crate) struct Systemd {
    bus: RefCell<Option<Rc<Bus>>>,
    /// Recipients of the replies, by the id of their call.
    waiting: RefCell<HashMap<u32, ReplyRecipient>>,
    /// Wakes the watch of each unit, by the unit's path.
    watched: RefCell<HashMap<String, Weak<Notify>>>,
    events: Rc<Events>,
    logger: Rc<Logger>,
}

impl Systemd {
    pub(crate) fn new(events: Rc<Events>, logger: Rc<Logger>) -> Systemd {
        Systemd { bus: RefCell::default(), waiting: RefCell::default(), watched: RefCell::default(), events, logger }
    }
}

/// The recipient of a reply. Operations receive theirs immediately, before any later signal.
enum ReplyRecipient {
    Operation(OperationId, UnitCall),
    Task(oneshot::Sender<Reply>),
}

/// Changes the unit's override file if requested, and sends an operation's call to systemd. The reply or the failure to
/// send arrives as [`Event::Answered`].
pub(crate) fn call_systemd(systemd: &Rc<Systemd>, id: OperationId, question: UnitRequest) {
    if let Some(change) = question.change {
        apply_override(systemd, change, &question.unit);
    }
    let sent = get_or_connect(systemd).ok_or(NO_BUS).and_then(|bus| {
        let number = bus.send(&question.call).ok_or(CALL_NOT_SENT)?;
        systemd.waiting.borrow_mut().insert(number, ReplyRecipient::Operation(id, question.call));
        Ok(())
    });
    if let Err(reason) = sent {
        systemd.events.add(Event::Answered(id, Err(reason)));
    }
}

/// Ignores the reply to an operation's call.
pub(crate) fn ignore_reply(systemd: &Systemd, id: OperationId) {
    let is_other = |waiting: &ReplyRecipient| !matches!(waiting, ReplyRecipient::Operation(other, _) if *other == id);
    systemd.waiting.borrow_mut().retain(|_, waiting| is_other(waiting));
}

/// Determines in a new task whether an agent of class "service" is an init script or else a unit. The result arrives as
/// [`Event::Found`].
pub(crate) fn find_service_class(systemd: &Rc<Systemd>, id: OperationId, kind: String) {
    let systemd = systemd.clone();
    spawn_local(async move {
        let found = match sys_agents::exists(Class::Lsb, "", &kind) {
            true => Some(Class::Lsb),
            false if is_unit(&systemd, &kind).await => Some(Class::Systemd),
            false => None,
        };
        systemd.events.add(Event::Found(id, found));
    });
}

/// Returns whether systemd has a unit for this agent, loaded or masked. Returns false if systemd cannot be reached.
async fn is_unit(systemd: &Rc<Systemd>, name: &str) -> bool {
    let UnitAnswer::Path(object) = call_with_retries(systemd, &UnitCall::Load(unit_file(name, true))).await else {
        return false;
    };
    let state = call_with_retries(systemd, &UnitCall::Property(object, "LoadState")).await;
    matches!(state, UnitAnswer::Text(state) if unit_exists(&state))
}

/// Waits until the unit of an agent has stopped or failed. A signal only makes it ask, because every user of the bus can send one.
pub(crate) async fn await_unit_exit(systemd: &Rc<Systemd>, name: &str) -> Result<(), String> {
    get_or_connect(systemd).ok_or(NO_BUS)?.watch_units();
    let UnitAnswer::Path(object) = send(systemd, UnitCall::Load(unit_file(name, false)))?.answer().await else {
        return Err("systemd has not loaded its unit".to_owned());
    };

    let changed = {
        let mut watched = systemd.watched.borrow_mut();
        let changed = watched.get(&object).and_then(Weak::upgrade).unwrap_or_default();
        watched.retain(|_, other| other.strong_count() > 0);
        watched.insert(object.clone(), Rc::downgrade(&changed));
        changed
    };
    loop {
        let next_change = changed.notified();
        match send(systemd, UnitCall::Property(object.clone(), "ActiveState"))?.answer().await {
            // A monitor of a unit that is still deactivating would only wait.
            UnitAnswer::Text(state) if ["inactive", "failed", "activating"].contains(&state.as_str()) => return Ok(()),
            _ => next_change.await,
        }
    }
}

/// Makes a call, and repeats it while systemd is off the bus, as limited by [`SEARCHES`]. Returns
/// [`UnitAnswer::Unexpected`] if the call cannot be sent.
async fn call_with_retries(systemd: &Rc<Systemd>, call: &UnitCall) -> UnitAnswer {
    let (attempts, pause) = SEARCHES;
    for _ in 0..attempts {
        let Ok(sent) = send(systemd, call.clone()) else { return UnitAnswer::Unexpected };
        let Ok(answer) = tokio::time::timeout(SEARCH_TIMEOUT, sent.answer()).await else { break };
        if !answer.is_off_bus() {
            return answer;
        }
        tokio::time::sleep(pause).await;
    }
    no_reply()
}

/// A call that was sent. Dropping it, as when its task is aborted, ignores the reply.
struct PendingCall {
    systemd: Rc<Systemd>,
    call: UnitCall,
    number: u32,
    reply: oneshot::Receiver<Reply>,
}

impl PendingCall {
    /// Waits for the reply without a timeout. A lost connection gives [`no_reply`].
    async fn answer(mut self) -> UnitAnswer {
        let reply = (&mut self.reply).await;
        reply.map_or_else(|_ignored| no_reply(), |reply| reply.to(&self.call))
    }

    /// Waits for the reply, but at most [`TIMEOUT`].
    async fn answer_or_timeout(self) -> UnitAnswer {
        tokio::time::timeout(TIMEOUT, self.answer()).await.unwrap_or_else(|_ignored| no_reply())
    }
}

impl Drop for PendingCall {
    fn drop(&mut self) {
        self.systemd.waiting.borrow_mut().remove(&self.number);
    }
}

/// Sends a call to systemd, or returns an error text.
fn send(systemd: &Rc<Systemd>, call: UnitCall) -> Result<PendingCall, &'static str> {
    let bus = get_or_connect(systemd).ok_or(NO_BUS)?;
    let number = bus.send(&call).ok_or(CALL_NOT_SENT)?;
    let (sender, reply) = oneshot::channel();
    systemd.waiting.borrow_mut().insert(number, ReplyRecipient::Task(sender));
    Ok(PendingCall { systemd: systemd.clone(), call, number, reply })
}

/// Returns the connection and opens it if necessary. Returns `None` if there is no bus. A later call tries again, unlike in the
/// reference.
fn get_or_connect(systemd: &Rc<Systemd>) -> Option<Rc<Bus>> {
    let known = systemd.bus.borrow().clone();
    if let Some(bus) = known {
        if bus.is_connected() {
            return Some(bus);
        }
        systemd.logger.log(Level::Warning, "systemd_init", BUS_CLOSED);
        fail_waiting_calls(systemd);
    }
    let connected = Bus::connect().and_then(|bus| {
        let readable = Readable::of(bus.as_fd()).map_err(|error| error.to_string())?;
        Ok((Rc::new(bus), readable))
    });
    let bus = match connected {
        Ok((bus, readable)) => {
            bus.watch_jobs();
            spawn_local(receive_replies(systemd.clone(), bus.clone(), readable));
            Some(bus)
        }
        Err(reason) => {
            systemd.logger.log(Level::Error, "pcmk_dbus_connect", &bus_error_text(&reason));
            None
        }
    };
    systemd.bus.replace(bus.clone());
    bus
}

/// Receives replies until the connection is lost. Then reports this to all that wait for one.
async fn receive_replies(systemd: Rc<Systemd>, bus: Rc<Bus>, readable: Readable) {
    while let Ok(mut ready) = readable.ready().await {
        for received in bus.receive_pending() {
            let (number, reply) = match received {
                Received::Reply(number, reply) => (number, reply),
                Received::JobRemoved(job) => {
                    systemd.events.add(Event::JobRemoved(job));
                    continue;
                }
                Received::UnitChanged(object) => {
                    let watch = systemd.watched.borrow().get(&object).and_then(Weak::upgrade);
                    watch.inspect(|changed| changed.notify_waiters());
                    continue;
                }
            };
            let waiting = systemd.waiting.borrow_mut().remove(&number);
            match waiting {
                Some(ReplyRecipient::Operation(id, call)) => {
                    systemd.events.add(Event::Answered(id, Ok(reply.to(&call))));
                }
                Some(ReplyRecipient::Task(sender)) => {
                    let _ignored = sender.send(reply); // the task may have timed out
                }
                None => {}
            }
        }
        if !bus.is_connected() {
            break;
        }
        // libdbus does not report whether it has read everything
        let mut more = [PollFd::new(bus.as_fd(), PollFlags::POLLIN)];
        if poll(&mut more, PollTimeout::ZERO) == Ok(0) {
            ready.clear_ready();
        }
    }
    // the calls of a newer connection are in the same table
    let is_current = systemd.bus.borrow().as_ref().is_some_and(|current| Rc::ptr_eq(current, &bus));
    if is_current {
        fail_waiting_calls(&systemd);
    }
}

/// Ends all waits for replies with an error.
fn fail_waiting_calls(systemd: &Rc<Systemd>) {
    let waiting = std::mem::take(&mut *systemd.waiting.borrow_mut());
    for waiting in waiting.into_values() {
        if let ReplyRecipient::Operation(id, _) = waiting {
            systemd.events.add(Event::Answered(id, Ok(no_reply())));
        }
    }
}

/// Changes a unit's override file and reloads systemd's configuration.
fn apply_override(systemd: &Rc<Systemd>, change: Override, unit: &str) {
    let changed = match change {
        Override::Write => sys_agents::write_override(unit).map_err(|(file, error)| {
            let text = format!("Cannot open systemd override file {} for writing: {error}", file.display());
            systemd.logger.log(Level::Error, "systemd_create_override", &text);
        }),
        // before a stop, there may be no file
        Override::Remove => sys_agents::remove_override(unit).map_err(|(file, error)| {
            let text = format!("Cannot remove systemd override file {}: {error}", file.display());
            systemd.logger.log(Level::Debug, "systemd_remove_override", &text);
        }),
    };
    // the reload is sent before the following call, so nothing has to wait for it
    if changed.is_ok()
        && let Ok(reload) = send(systemd, UnitCall::Reload)
    {
        let systemd = systemd.clone();
        spawn_local(async move {
            if let UnitAnswer::Refused(_, reason) = reload.answer_or_timeout().await {
                systemd.logger.log(Level::Warning, "systemd_daemon_reload_complete", &reload_error_text(&reason));
            }
        });
    }
}
