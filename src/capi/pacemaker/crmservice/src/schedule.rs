//! Runs, queues and repeats actions. `core_agents::ActionQueues` decides which of them have to wait.
//!
//! Counterpart: `lib/services/services.c` (2.1.5). No lock is held during a caller's callback, because it may call this library.

use crate::types::{Action, Callback, NON_BLOCKED, Op, Progress};
use crate::{metadata, results, run, units};
use capi_ffi::pacemaker::{entry, log};
use capi_ffi::{Guard, Handle, Lock, Text};
use core_agents::{ActionQueues, Class, ocf};
use glib_sys::{GFALSE, GTRUE, gboolean};
use std::collections::BTreeMap;
use std::ffi::{CString, c_uint};

/// The reason why an action neither succeeded nor is running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NotDone {
    /// The synchronous action failed.
    Failed,
    /// The action could not start. It will be retried after its interval.
    Busy,
}

/// The address of an action, which stands for it in the queues.
type Key = usize;

fn key(op: &Op) -> Key {
    op.as_ptr().addr()
}

struct Queues {
    /// Running and blocked actions that belong to a resource.
    actions: ActionQueues<Key>,
    /// The blocked actions in `actions`. A running one is kept by its job.
    blocked: BTreeMap<Key, Op>,
    /// Recurring actions by name.
    recurring: BTreeMap<CString, Op>,
    /// Whether [`start_blocked`] is running.
    is_starting_blocked: bool,
}

impl Queues {
    /// Queues an action if another one is running on its resource. Returns whether it did.
    fn block(&mut self, resource: &str, op: &Op) -> bool {
        let is_blocked = self.actions.block(resource, key(op));
        if is_blocked {
            self.blocked.insert(key(op), op.clone());
        }
        is_blocked
    }

    /// Removes and returns a blocked action whose resource has become free.
    fn take_unblocked(&mut self) -> Option<Op> {
        let (_, key) = self.actions.take_unblocked()?;
        self.blocked.remove(&key)
    }

    /// Removes a running or blocked action.
    fn remove(&mut self, op: &Op) {
        self.actions.remove(key(op));
        self.blocked.remove(&key(op));
    }
}

static QUEUES: Lock<Queues> = Lock::new(Queues {
    actions: ActionQueues::new(),
    blocked: BTreeMap::new(),
    recurring: BTreeMap::new(),
    is_starting_blocked: false,
});

/// Locks the process's tables of actions. The lock must not be held during a caller's callback.
fn lock_queues() -> Guard<'static, Queues> {
    QUEUES.lock()
}

/// Returns whether an action is running on a resource, blocked or recurring.
fn is_known(op: &Op) -> bool {
    let queues = lock_queues();
    queues.actions.contains(key(op)) || queues.recurring.values().any(|other| other == op)
}

/// Starts an action. Waits for its end if it is synchronous. `Err` means that it failed, or that it could not start and will be
/// retried after its interval.
fn execute(op: &Op) -> Result<(), NotDone> {
    match op.class() {
        Class::Systemd => execute_with(units::start, op),
        _ => execute_with(run::start, op),
    }
}

/// Starts an action with `start`, and records it as running on its resource if it has not ended yet. An asynchronous
/// action that ends at once is finalized. Returns the same as [`execute`].
fn execute_with(start: fn(&Op) -> Progress, op: &Op) -> Result<(), NotDone> {
    op.private().on_end.set(Some(|op| {
        let _ignored = finalize(op); // an error only means that the action recurs
    }));
    match start(op) {
        Progress::Running => {
            if let Some(resource) = op.rsc.text() {
                lock_queues().actions.add_running(&resource, key(op));
            }
            Ok(())
        }
        Progress::Ended if op.synchronous.get() == 0 => finalize(op),
        Progress::Ended if op.rc.get() == ocf::OK => Ok(()),
        Progress::Ended => Err(NotDone::Failed),
    }
}

/// Returns whether an action has a process or systemd request, or its callback is running.
fn is_in_flight(op: &Op) -> bool {
    op.private().job.borrow().is_some() || op.private().is_finishing.get()
}

/// Notifies the caller that an action has ended or could not start, and starts blocked actions. Schedules the next run
/// of a recurring action that is not cancelled, and returns [`NotDone::Busy`]. Frees any other action.
fn finalize(op: &Op) -> Result<(), NotDone> {
    if op.is_recurring() {
        if op.cancel.get() != 0 {
            results::set_cancelled(op);
            stop_recurring(op);
        } else {
            let next = op.after(op.interval_ms.get(), run_again);
            op.private().repeat.replace(Some(next));
        }
    }
    op.private().is_finishing.set(true);
    op.call(op.private().callback.get());
    op.private().is_finishing.set(false);
    op.pid.set(0);
    lock_queues().remove(op);
    start_blocked();
    if op.is_recurring() && op.cancel.get() == 0 {
        return Err(NotDone::Busy);
    }
    free(op);
    Ok(())
}

/// Starts actions that were blocked by one that has ended.
fn start_blocked() {
    if std::mem::replace(&mut lock_queues().is_starting_blocked, true) {
        return;
    }
    loop {
        let next = lock_queues().take_unblocked();
        match next {
            // an action that can't start notifies its caller itself
            Some(op) => drop(execute(&op)),
            None => break,
        }
    }
    lock_queues().is_starting_blocked = false;
}

/// Removes an action from the table of recurring ones and stops its timer. Does not free it.
fn stop_recurring(op: &Op) {
    let (standard, name) = (op.standard.text().unwrap_or_default(), op.name());
    log!(Info, c"cancel_recurring_action", "Cancelling {standard} operation {name}");
    lock_queues().recurring.retain(|_, other| other != op);
    op.private().repeat.take();
}

/// Clears a recurring action's output and timer, then starts or queues it.
fn run_again(op: &Op) {
    log!(Debug, c"recurring_action_timer", "{}", core_agents::log::repetition_text(&op.name()));
    op.stdout_data.clear();
    op.stderr_data.clear();
    op.private().repeat.take();
    let _ignored = start_or_queue(op); // an action that can't start notifies its caller itself
}

/// Starts an action, or queues it if another one is running on its resource. A duplicate of a recurring action is
/// merged into the existing one and freed.
fn start_or_queue(op: &Op) -> Result<(), NotDone> {
    if op.is_recurring()
        && let Some(name) = op.id.get()
    {
        let existing = lock_queues().recurring.get(&name).filter(|existing| *existing != op).cloned();
        if let Some(existing) = existing {
            merge_duplicate(&existing, op);
            return Ok(());
        }
        lock_queues().recurring.insert(name, op.clone());
    }
    if op.flags.get() & NON_BLOCKED == 0
        && let Some(resource) = op.rsc.text()
        && lock_queues().block(&resource, op)
    {
        return Ok(());
    }
    execute(op)
}

/// Moves the callback and its data from `other`, if it has one, to the recurring action of the same name. Frees
/// `other`.
fn merge_duplicate(existing: &Op, other: &Op) {
    if let Some(callback) = other.private().callback.get() {
        existing.private().callback.set(Some(callback));
        existing.cb_data.set(other.cb_data.take());
    }
    free(other);
}

/// Returns the recurring action with the key `NAME_ACTION_INTERVAL`, or `None`. `interval` is in milliseconds.
fn find_recurring(name: Text, action: Text, interval: c_uint) -> Option<Op> {
    let key = format!("{}_{}_{interval}", name.decoded()?, action.decoded()?);
    lock_queues().recurring.get(&CString::new(key).ok()?).cloned()
}

/// Starts or queues an asynchronous action. A callback that is `None` leaves an earlier one in place.
fn start_async(op: &Op, ended: Option<Callback>, forked: Option<Callback>) -> gboolean {
    let private = op.private();
    op.synchronous.set(0);
    private.callback.set(ended.or(private.callback.get()));
    private.fork_callback.set(forked.or(private.fork_callback.get()));
    start_or_queue(op).is_ok().into()
}

/// Frees an action. Refuses if it is running, blocked or recurring: such an action must be cancelled.
pub(crate) fn free(op: &Op) {
    if is_known(op) {
        log!(Error, c"services_action_free", "Not freeing action {}: it is running, blocked or recurring", op.name());
        return;
    }
    run::detach(op);
    op.release();
}

/// Runs an action beside the main loop. Returns false if a recurring action could not start; it will be retried.
#[entry(on_panic = GTRUE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_async(action: Handle<Action>, ended: Option<Callback>) -> gboolean {
    Op::of(action).map_or(GTRUE, |op| start_async(&op, ended, None))
}

/// Like `services_action_async()`. Also calls the second callback when the process has started.
#[entry(on_panic = GTRUE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_async_fork_notify(
    action: Handle<Action>,
    ended: Option<Callback>,
    forked: Option<Callback>,
) -> gboolean {
    Op::of(action).map_or(GTRUE, |op| start_async(&op, ended, forked))
}

/// Runs an alert agent beside the main loop.
#[entry(on_panic = GTRUE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_alert_async(action: Handle<Action>, cb: Option<Callback>) -> gboolean {
    let Some(op) = &Op::of(action) else { return GTRUE };
    op.synchronous.set(0);
    op.private().callback.set(cb);
    if execute_with(run::start, op).is_ok() { GTRUE } else { GFALSE }
}

/// Runs an action and waits for its end. Returns whether it succeeded.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_sync(op: Handle<Action>) -> gboolean {
    let Some(op) = &Op::of(op) else { return GFALSE };
    op.synchronous.set(1);
    let is_metadata = op.action.text().is_some_and(|action| action.eq_ignore_ascii_case("meta-data"));
    let generated = if is_metadata { metadata::generate(op) } else { None };
    let succeeded = generated.unwrap_or_else(|| execute(op).is_ok());
    if succeeded { GTRUE } else { GFALSE }
}

/// Cancels a recurring action. Notifies its caller and frees it. Returns false if there is no such action.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_cancel(name: Text, action: Text, interval_ms: c_uint) -> gboolean {
    let Some(op) = &find_recurring(name, action, interval_ms) else { return GFALSE };
    op.cancel.set(1);
    stop_recurring(op);
    if op.private().is_finishing.get() {
        return GTRUE;
    }
    if is_in_flight(op) {
        let (name, pid) = (op.name(), op.pid.get());
        log!(Info, c"services_action_cancel", "Terminating in-flight op {name}[{pid}] early because it was cancelled");
        if run::cancel(op) {
            return GTRUE;
        }
    }
    results::set_cancelled(op);
    op.call(op.private().callback.get());
    lock_queues().remove(op);
    free(op);
    start_blocked();
    GTRUE
}

/// Runs a recurring action at once, unless it is already running or blocked.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_kick(name: Text, action: Text, interval_ms: c_uint) -> gboolean {
    let Some(op) = &find_recurring(name, action, interval_ms) else { return GFALSE };
    let is_blocked = lock_queues().actions.is_blocked(key(op));
    if !is_blocked && !is_in_flight(op) {
        run_again(op);
    }
    GTRUE
}

/// Does [`free`].
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_free(action: Handle<Action>) {
    if let Some(op) = &Op::of(action) {
        free(op);
    }
}
