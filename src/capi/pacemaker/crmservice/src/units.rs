//! Runs actions on systemd units over the system bus.
//!
//! Counterpart: `lib/services/systemd.c` (2.1.5). `core_agents` defines the calls and the meaning of the replies. The process has
//! one connection. If the first attempt finds no bus, no further attempts are made. A start or stop ends together with systemd's
//! job, and fails with it. In the reference it succeeds when that job begins, so that the unit may never reach its new state.

use crate::results;
use crate::types::{Job, Op, Progress, UnitJob};
use capi_ffi::pacemaker::{Priority, Source, log};
use core_agents::log::{BUS_CLOSED, CALL_NOT_SENT, NO_BUS, bus_error_text, reload_error_text};
use core_agents::{
    ExecStatus, Outcome, Override, UnitAction, UnitAnswer, UnitCall, UnitStep, ocf, unit_agents, unit_exists,
    unit_file, unit_job_outcome, unit_metadata, unit_state_outcome,
};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::CStr;
use std::mem::ManuallyDrop;
use std::os::fd::AsFd;
use std::rc::Rc;
use std::time::{Duration, Instant};
use sys_systemd::{Bus, Received, TIMEOUT, no_reply};

/// Milliseconds that an action may take beyond its timeout.
const GRACE: u32 = 5000;
/// Milliseconds until a call is repeated while systemd is away from the bus or a job is running.
const RETRY_DELAY: u32 = 1000;
/// Time between a synchronous action's queries for its job.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const EXECUTE: &CStr = c"services__execute_systemd";

/// The recipient of a reply.
enum ReplyTarget {
    Action(Op),
    /// A reload of systemd. Its reply is only logged.
    Reload,
}

/// The connection to the system bus, and the calls and jobs that actions wait for.
#[derive(Default)]
struct Systemd {
    /// Whether the first attempt found no bus. A connection that is lost later is opened again.
    is_absent: bool,
    had_bus: bool,
    bus: Option<Rc<Bus>>,
    source: Option<Source>,
    /// Handles replies that arrived during a synchronous call.
    deferred_read: Option<Source>,
    pending: BTreeMap<u32, (ReplyTarget, UnitCall)>,
    /// Actions that wait for the end of a job, by the job's path.
    jobs: BTreeMap<String, Op>,
    /// Whether this connection receives systemd's signals. Only asynchronous actions need them.
    watches_jobs: bool,
}

thread_local! {
    static SYSTEMD: RefCell<Systemd> = RefCell::default();
    /// The state for destructors and exit handlers, which may run when `SYSTEMD` has been dropped.
    static AT_EXIT: ManuallyDrop<RefCell<Systemd>> = ManuallyDrop::default();
}

/// Calls `body` with this thread's state of the bus. `body` must not call this function again.
fn with_systemd<T>(body: impl FnOnce(&mut Systemd) -> T) -> T {
    if SYSTEMD.try_with(|_| ()).is_err() {
        return AT_EXIT.with(|systemd| body(&mut systemd.borrow_mut()));
    }
    SYSTEMD.with_borrow_mut(body)
}

/// Returns the connection to the system bus, and connects if there is none or it was lost. Returns `None` if that
/// fails; if the very first attempt failed, no other is made.
fn bus() -> Option<Rc<Bus>> {
    if let Some(bus) = with_systemd(|systemd| systemd.bus.clone()) {
        if bus.is_connected() {
            return Some(bus);
        }
        log!(Warning, c"systemd_init", "{BUS_CLOSED}");
        disconnect();
    } else if with_systemd(|systemd| systemd.is_absent) {
        return None;
    }
    let connected = Bus::connect().map(Rc::new);
    if let Err(reason) = &connected {
        log!(Error, c"pcmk_dbus_connect", "{}", bus_error_text(reason));
    }
    let bus = connected.ok();
    let source = bus.as_ref().map(|bus| Source::readable(bus.as_fd(), Priority::Normal, read_replies));
    with_systemd(|systemd| {
        (systemd.bus, systemd.source, systemd.watches_jobs) = (bus.clone(), source, false);
        systemd.had_bus |= systemd.bus.is_some();
        systemd.is_absent = !systemd.had_bus;
    });
    bus
}

/// Drops a lost connection. Reports to all waiting callers that there is no reply.
fn disconnect() {
    let (source, bus, pending) =
        with_systemd(|systemd| (systemd.source.take(), systemd.bus.take(), std::mem::take(&mut systemd.pending)));
    // the source is dropped before the descriptor that it watches
    drop(source);
    drop(bus);
    for (target, _) in pending.into_values() {
        handle_reply(target, no_reply());
    }
}

/// Handles the received messages. Returns whether the connection is still open.
fn read_replies() -> bool {
    let Some(bus) = with_systemd(|systemd| systemd.bus.clone()) else { return false };
    for received in bus.receive_pending() {
        match received {
            Received::Reply(number, reply) => {
                if let Some((target, call)) = with_systemd(|systemd| systemd.pending.remove(&number)) {
                    handle_reply(target, reply.to(&call));
                }
            }
            Received::JobRemoved(job) => {
                if let Some(op) = with_systemd(|systemd| systemd.jobs.remove(&job)) {
                    on_job_removed(&op);
                }
            }
            Received::UnitChanged(_) => {}
        }
    }
    if bus.is_connected() {
        return true;
    }
    // the next call connects again
    if with_systemd(|systemd| systemd.bus.as_ref().is_some_and(|current| Rc::ptr_eq(current, &bus))) {
        let pending = with_systemd(|systemd| std::mem::take(&mut systemd.pending));
        for (target, _) in pending.into_values() {
            handle_reply(target, no_reply());
        }
    }
    false
}

/// Passes systemd's reply to the action that waits for it. For a reload, only logs a refusal.
fn handle_reply(target: ReplyTarget, reply: UnitAnswer) {
    match (target, reply) {
        (ReplyTarget::Action(op), reply) => handle_action_reply(&op, reply),
        (ReplyTarget::Reload, UnitAnswer::Refused(_, reason)) => {
            log!(Warning, c"systemd_daemon_reload_complete", "{}", reload_error_text(&reason));
        }
        (ReplyTarget::Reload, _) => {}
    }
}

/// Sends a call and blocks until its reply or `limit`. Messages for asynchronous actions that arrive meanwhile are
/// handled in the main loop's next iteration.
fn call_and_wait(bus: &Bus, call: &UnitCall, limit: Duration) -> UnitAnswer {
    let reply = bus.call(call, limit);
    if with_systemd(|systemd| !systemd.pending.is_empty() || !systemd.jobs.is_empty()) {
        let deferred_read = Source::after(0, || {
            read_replies();
        });
        // dropping an earlier timer cancels it; one read is enough
        let _ignored = with_systemd(|systemd| systemd.deferred_read.replace(deferred_read));
    }
    reply
}

/// Returns the time limit for a reply: the action's timeout, or the bus's default if that is not positive.
fn reply_timeout(op: &Op) -> Duration {
    u64::try_from(op.timeout.get()).ok().filter(|time| *time > 0).map_or(TIMEOUT, Duration::from_millis)
}

/// Makes systemd load a unit and returns its D-Bus object path, or `None` if that fails. Blocks.
fn load_unit(bus: &Bus, name: &str) -> Option<String> {
    match call_and_wait(bus, &UnitCall::Load(unit_file(name, true)), TIMEOUT) {
        UnitAnswer::Path(object) => Some(object),
        _ => None,
    }
}

/// Returns a text property of the unit at the D-Bus path `object`, or `None` if the query fails. Blocks.
fn get_property(bus: &Bus, object: &str, name: &'static str, limit: Duration) -> Option<String> {
    match call_and_wait(bus, &UnitCall::Property(object.to_owned(), name), limit) {
        UnitAnswer::Text(value) => Some(value),
        answer => {
            if let UnitAnswer::Refused(_, reason) = answer {
                log!(Error, c"handle_query_result", "DBus query for {object} property '{name}' failed: {reason}");
            }
            None
        }
    }
}

/// Returns the names of the units that can be resources. The list is empty without a bus or after an error.
pub(crate) fn list() -> Vec<String> {
    let Some(bus) = bus() else { return Vec::new() };
    match call_and_wait(&bus, &UnitCall::List, TIMEOUT) {
        UnitAnswer::Names(files) => unit_agents(&files),
        UnitAnswer::Refused(name, reason) => {
            const METHOD: &str = "ListUnitFiles";
            log!(Error, c"systemd_call_simple_method", "Could not send {METHOD} to systemd: {reason} ({name})");
            Vec::new()
        }
        _ => {
            let reason = "systemd reply has invalid arguments";
            log!(Error, c"systemd_unit_listall", "Could not list systemd unit files: {reason}");
            Vec::new()
        }
    }
}

/// Returns whether systemd knows the unit, according to its `LoadState`. Returns false without a bus.
pub(crate) fn exists(name: &str) -> bool {
    let Some(bus) = bus().filter(|_| !name.is_empty()) else { return false };
    let state = load_unit(&bus, name).and_then(|object| get_property(&bus, &object, "LoadState", TIMEOUT));
    state.is_some_and(|state| unit_exists(&state))
}

/// Returns agent meta-data XML for a unit, with systemd's description or a generic one.
fn generate_metadata(bus: &Bus, name: &str, limit: Duration) -> String {
    let description = load_unit(bus, name).and_then(|object| get_property(bus, &object, "Description", limit));
    let description = description.unwrap_or_else(|| format!("Systemd unit file for {name}"));
    unit_metadata(name, &description, pacemaker_client::nearest_release())
}

/// Starts an action on a unit. Waits for its end if it is synchronous.
pub(crate) fn start(op: &Op) -> Progress {
    let Some(outcome) = start_action(op) else { return Progress::Running };
    results::set(op, &outcome);
    Progress::Ended
}

/// Starts an action. Returns its result, or `None` if it is still running.
fn start_action(op: &Op) -> Option<Outcome> {
    let (Some(action), Some(agent)) = (op.action.text(), op.agent.text()) else {
        return Some(Outcome::with_reason(ocf::NOT_CONFIGURED, ExecStatus::ErrorFatal, "Bug in action caller"));
    };
    let Some(bus) = bus() else {
        return Some(Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Error, NO_BUS));
    };
    let is_synchronous = op.synchronous.get() != 0;
    let (kind, resource) = (if is_synchronous { "" } else { "a" }, resource_log_suffix(op));
    log!(Debug, EXECUTE, "Performing {kind}synchronous {action} op on systemd unit {agent}{resource}");
    if action.eq_ignore_ascii_case("meta-data") {
        op.stdout_data.set(generate_metadata(&bus, &agent, reply_timeout(op)).as_bytes());
        return Some(Outcome::new(ocf::OK, ExecStatus::Done));
    }
    let (mut unit, mut call) = UnitAction::begin(&agent, &action, is_synchronous);
    if !is_synchronous {
        if !with_systemd(|systemd| std::mem::replace(&mut systemd.watches_jobs, true)) {
            bus.watch_jobs();
        }
        let timeout = op.after(op.timeout.get().cast_unsigned().saturating_add(GRACE), on_timeout);
        let job = UnitJob { unit, number: 0, result: None, is_checking: false, retry: None, _timeout: timeout };
        return send_call(op, &bus, job, call);
    }
    loop {
        let reply = call_and_wait(&bus, &call, reply_timeout(op));
        log_refusal(op, &reply);
        match unit.next(reply) {
            UnitStep::Done(outcome) => return Some(await_job(op, &bus, &unit, outcome)),
            UnitStep::Call(change, next) => {
                apply_override(op, &bus, change);
                call = next;
            }
            UnitStep::Repeat => {}
        }
    }
}

/// Blocks until the job of a synchronous action has ended, if it has one, and returns the action's result.
fn await_job(op: &Op, bus: &Bus, unit: &UnitAction, accepted: Outcome) -> Outcome {
    let Some((job_query, state_query)) = unit.job_query().zip(state_query(unit)) else { return accepted };
    let limit = reply_timeout(op);
    let start = Instant::now();

    while is_job_open(unit, &call_and_wait(bus, &job_query, limit)) {
        if start.elapsed() >= limit {
            return timeout_outcome(op);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    judge_job(op, accepted, &call_and_wait(bus, &state_query, limit))
}

/// Returns whether an action's job may still be open, by the reply to its query.
fn is_job_open(unit: &UnitAction, reply: &UnitAnswer) -> bool {
    reply.is_off_bus() || matches!(reply, UnitAnswer::Path(open) if Some(open.as_str()) == unit.job())
}

/// Returns the call for the state of a unit whose action has a job.
fn state_query(unit: &UnitAction) -> Option<UnitCall> {
    let UnitCall::Job(object) = unit.job_query()? else { return None };
    Some(UnitCall::Property(object, "ActiveState"))
}

/// Returns the result of an action whose job has left the unit in a state.
fn judge_job(op: &Op, accepted: Outcome, state: &UnitAnswer) -> Outcome {
    let UnitAnswer::Text(state) = state else {
        return Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Error, "Could not get the unit's state from DBus");
    };

    let is_stop = op.action.text().is_some_and(|action| action == "stop");
    let monitor = unit_state_outcome(state);
    if is_stop && monitor.is_success() {
        // The executor would check again until its timeout, but this job has ended.
        return Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Done, state.as_str());
    }

    let outcome = unit_job_outcome(monitor, is_stop);
    if outcome.code == ocf::UNKNOWN_ERROR { outcome } else { accepted }
}

/// Returns " for resource ID" for log lines, or an empty text if the action has no resource.
fn resource_log_suffix(op: &Op) -> String {
    op.rsc.text().map_or_else(String::new, |resource| format!(" for resource {resource}"))
}

/// Logs why systemd refused a call.
fn log_refusal(op: &Op, reply: &UnitAnswer) {
    if let UnitAnswer::Refused(_, reason) = reply {
        let (action, agent) = (op.action.text().unwrap_or_default(), op.agent.text().unwrap_or_default());
        let resource = resource_log_suffix(op);
        log!(
            Info,
            c"set_result_from_method_error",
            "DBus request for {action} of systemd unit {agent}{resource} failed: {reason}"
        );
    }
}

/// Writes or removes the unit's override file. If that succeeds, requests a reload of systemd without waiting. Does
/// nothing for `None`.
fn apply_override(op: &Op, bus: &Bus, change: Option<Override>) {
    let (Some(change), Some(agent)) = (change, op.agent.text()) else { return };
    let changed = match change {
        Override::Write => sys_agents::write_override(&agent).map_err(|(file, error)| {
            let file = file.display();
            log!(Error, c"systemd_create_override", "Cannot open systemd override file {file} for writing: {error}");
        }),
        // a stopped unit has no override file
        Override::Remove => sys_agents::remove_override(&agent).map_err(|(file, error)| {
            let file = file.display();
            log!(Debug, c"systemd_remove_override", "Cannot remove systemd override file {file}: {error}");
        }),
    };
    if changed.is_ok()
        && let Some(number) = bus.send(&UnitCall::Reload)
    {
        with_systemd(|systemd| systemd.pending.insert(number, (ReplyTarget::Reload, UnitCall::Reload)));
    }
}

/// Sends an action's call without waiting, and marks the action as pending. Returns `None`, or the action's result if
/// the call can't be sent.
fn send_call(op: &Op, bus: &Bus, mut job: UnitJob, call: UnitCall) -> Option<Outcome> {
    let Some(number) = bus.send(&call) else {
        return Some(Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Error, CALL_NOT_SENT));
    };
    results::set(op, &Outcome::new(ocf::UNKNOWN, ExecStatus::Pending));
    with_systemd(|systemd| systemd.pending.insert(number, (ReplyTarget::Action(op.clone()), call)));
    job.number = number;
    op.private().job.replace(Some(Job::Unit(Box::new(job))));
    None
}

/// Advances an asynchronous action by systemd's reply: sends the next call, retries later, waits for the job or ends
/// the action.
fn handle_action_reply(op: &Op, reply: UnitAnswer) {
    let Some(Job::Unit(mut job)) = op.private().job.take() else { return };
    if let Some(result) = job.result.take() {
        let was_checking = std::mem::take(&mut job.is_checking);
        if is_job_open(&job.unit, &reply) {
            wait_for_job(op, *job, result);
        } else if was_checking {
            finish_action(op, &judge_job(op, result, &reply));
        } else {
            job.result = Some(result);
            check_unit(op, *job);
        }
        return;
    }
    log_refusal(op, &reply);
    match job.unit.next(reply) {
        UnitStep::Done(outcome) if job.unit.job().is_some() => wait_for_job(op, *job, outcome),
        UnitStep::Done(outcome) => finish_action(op, &outcome),
        UnitStep::Call(change, call) => send_next_call(op, *job, change, Some(call)),
        UnitStep::Repeat => schedule_retry(op, *job),
    }
}

/// Sends an action's next call, or ends the action if that fails.
fn send_next_call(op: &Op, job: UnitJob, change: Option<Override>, call: Option<UnitCall>) {
    let outcome = match (bus(), call) {
        (Some(bus), Some(call)) => {
            apply_override(op, &bus, change);
            send_call(op, &bus, job, call)
        }
        _ => Some(Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Error, NO_BUS)),
    };
    if let Some(outcome) = outcome {
        finish_action(op, &outcome);
    }
}

/// Sets the result of an action whose [`UnitJob`] has been removed, and notifies the caller. The action may be freed
/// then.
fn finish_action(op: &Op, outcome: &Outcome) {
    with_systemd(|systemd| systemd.jobs.retain(|_, other| other != op));
    results::set(op, outcome);
    op.end();
}

/// Keeps a result until systemd signals the end of its job. The signal may get lost, so the job is also polled.
fn wait_for_job(op: &Op, mut job: UnitJob, result: Outcome) {
    if let Some(path) = job.unit.job().map(str::to_owned) {
        with_systemd(|systemd| systemd.jobs.insert(path, op.clone()));
    }
    job.result = Some(result);
    schedule_retry(op, job);
}

/// Repeats an action's call after [`RETRY_DELAY`].
fn schedule_retry(op: &Op, mut job: UnitJob) {
    job.retry = Some(op.after(RETRY_DELAY, |op| {
        let Some(Job::Unit(mut job)) = op.private().job.take() else { return };
        job.retry = None;
        let call = if job.result.is_some() { job.unit.job_query() } else { job.unit.repeated() };
        send_next_call(op, *job, None, call);
    }));
    op.private().job.replace(Some(Job::Unit(Box::new(job))));
}

/// Asks for the state in which an action's job has left its unit.
fn check_unit(op: &Op, mut job: UnitJob) {
    with_systemd(|systemd| systemd.jobs.retain(|_, other| other != op));
    job.retry = None;
    job.is_checking = true;

    let call = state_query(&job.unit);
    send_next_call(op, job, None, call);
}

/// Continues the action that waited for a systemd job.
fn on_job_removed(op: &Op) {
    let Some(Job::Unit(job)) = op.private().job.take() else { return };
    with_systemd(|systemd| systemd.pending.remove(&job.number));
    check_unit(op, *job);
}

/// Ends an action that exceeded its timeout and [`GRACE`].
fn on_timeout(op: &Op) {
    abandon_request(op);
    results::set(op, &timeout_outcome(op));
    op.end();
}

/// Logs an action's timeout, and returns its result.
fn timeout_outcome(op: &Op) -> Outcome {
    let (action, agent) = (op.action.text().unwrap_or_default(), op.agent.text().unwrap_or_default());
    let resource = op.rsc.text().unwrap_or_else(|| "(null)".to_owned());
    log!(Info, c"systemd_timeout_callback", "{action} action for systemd unit {agent} named '{resource}' timed out");
    let reason = format!("{action} action for systemd unit {agent} did not complete in time");
    Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Timeout, reason)
}

/// Drops an action's job and timers, so that later replies and signals of systemd for it are ignored. Does not notify
/// the caller.
pub(crate) fn abandon_request(op: &Op) {
    let job = op.private().job.take();
    if let Some(Job::Unit(job)) = &job {
        log!(Debug, c"services_action_cleanup", "Will ignore any result of canceled systemd op {}", op.name());
        with_systemd(|systemd| {
            systemd.pending.remove(&job.number);
            systemd.jobs.retain(|_, other| other != op);
        });
    }
}
