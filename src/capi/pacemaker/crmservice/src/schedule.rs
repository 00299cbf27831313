//! Runs, queues and repeats actions. `core_agents::ActionQueues` decides which of them have to wait.
//!
//! Counterpart: `lib/services/services.c` (2.1.5). No lock is held during a caller's callback, because it may call this library.

use crate::types::{Callback, NON_BLOCKED, Op, Progress};
use crate::{metadata, results, run, units};
use capi_ffi::pacemaker::{ServiceAction, Source, entry, log, text};
use capi_ffi::{Guard, Lock};
use core_agents::{ActionQueues, Class, ocf};
use glib_sys::{GFALSE, GTRUE, gboolean};
use std::collections::BTreeMap;
use std::ffi::{CString, c_char, c_uint};

/// The reason why an action neither succeeded nor is running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NotDone {
    /// The synchronous action failed.
    Failed,
    /// The action could not start. It will be retried after its interval.
    Busy,
}

struct Queues {
    /// Running and blocked actions that belong to a resource.
    actions: ActionQueues<Op>,
    /// Recurring actions by name.
    recurring: BTreeMap<CString, Op>,
    /// Whether [`start_blocked`] is running.
    is_starting_blocked: bool,
}

static QUEUES: Lock<Queues> =
    Lock::new(Queues { actions: ActionQueues::new(), recurring: BTreeMap::new(), is_starting_blocked: false });

/// Locks the process's tables of actions. The lock must not be held during a caller's callback.
fn lock_queues() -> Guard<'static, Queues> {
    QUEUES.lock()
}

/// Returns whether an action is running on a resource, blocked or recurring.
fn is_known(op: Op) -> bool {
    let queues = lock_queues();
    queues.actions.contains(op) || queues.recurring.values().any(|other| *other == op)
}

/// Starts an action. Waits for its end if it is synchronous. `Err` means that it failed, or that it could not start and will be
/// retried after its interval.
fn execute(op: Op) -> Result<(), NotDone> {
    match op.class() {
        Class::Systemd => execute_with(units::start, op),
        _ => execute_with(run::start, op),
    }
}

/// Starts an action with `start`, and records it as running on its resource if it has not ended yet. An asynchronous
/// action that ends at once is finalized. Returns the same as [`execute`].
fn execute_with(start: fn(Op) -> Progress, op: Op) -> Result<(), NotDone> {
    op.private().on_end.set(Some(|op| {
        let _ignored = finalize(op); // an error only means that the action recurs
    }));
    match start(op) {
        Progress::Running => {
            if let Some(resource) = op.rsc.text() {
                lock_queues().actions.add_running(&resource, op);
            }
            Ok(())
        }
        Progress::Ended if op.synchronous.get() == 0 => finalize(op),
        Progress::Ended if op.rc.get() == ocf::OK => Ok(()),
        Progress::Ended => Err(NotDone::Failed),
    }
}

/// Returns whether an action has a process or systemd request, or its callback is running.
fn is_in_flight(op: Op) -> bool {
    op.private().job.borrow().is_some() || op.private().is_finishing.get()
}

/// Notifies the caller that an action has ended or could not start, and starts blocked actions. Schedules the next run
/// of a recurring action that is not cancelled, and returns [`NotDone::Busy`]. Frees any other action.
fn finalize(op: Op) -> Result<(), NotDone> {
    if op.is_recurring() {
        if op.cancel.get() != 0 {
            results::set_cancelled(op);
            stop_recurring(op);
        } else {
            let next = Source::after(op.interval_ms.get(), move || run_again(op));
            op.private().repeat.replace(Some(next));
        }
    }
    op.private().is_finishing.set(true);
    op.call(op.private().callback.get());
    op.private().is_finishing.set(false);
    op.pid.set(0);
    lock_queues().actions.remove(op);
    start_blocked();
    if op.is_recurring() && op.cancel.get() == 0 {
        return Err(NotDone::Busy);
    }
    // SAFETY: of this library, and no table contains it any more
    unsafe { services_action_free(op.as_ptr()) };
    Ok(())
}

/// Starts actions that were blocked by one that has ended.
fn start_blocked() {
    if std::mem::replace(&mut lock_queues().is_starting_blocked, true) {
        return;
    }
    loop {
        let next = lock_queues().actions.take_unblocked();
        match next {
            // an action that can't start notifies its caller itself
            Some((_, op)) => drop(execute(op)),
            None => break,
        }
    }
    lock_queues().is_starting_blocked = false;
}

/// Removes an action from the table of recurring ones and stops its timer. Does not free it.
fn stop_recurring(op: Op) {
    let (standard, name) = (op.standard.text().unwrap_or_default(), op.name());
    log!(Info, c"cancel_recurring_action", "Cancelling {standard} operation {name}");
    lock_queues().recurring.retain(|_, other| *other != op);
    op.private().repeat.take();
}

/// Clears a recurring action's output and timer, then starts or queues it.
fn run_again(op: Op) {
    log!(Debug, c"recurring_action_timer", "{}", core_agents::log::repetition_text(&op.name()));
    op.stdout_data.clear();
    op.stderr_data.clear();
    op.private().repeat.take();
    let _ignored = start_or_queue(op); // an action that can't start notifies its caller itself
}

/// Starts an action, or queues it if another one is running on its resource. A duplicate of a recurring action is
/// merged into the existing one and freed.
fn start_or_queue(op: Op) -> Result<(), NotDone> {
    if op.is_recurring()
        && let Some(name) = op.id.get()
    {
        let existing = lock_queues().recurring.get(&name).copied().filter(|existing| *existing != op);
        if let Some(existing) = existing {
            merge_duplicate(existing, op);
            return Ok(());
        }
        lock_queues().recurring.insert(name, op);
    }
    if op.flags.get() & NON_BLOCKED == 0
        && let Some(resource) = op.rsc.text()
        && lock_queues().actions.block(&resource, op)
    {
        return Ok(());
    }
    execute(op)
}

/// Moves the callback and its data from `other`, if it has one, to the recurring action of the same name. Frees
/// `other`.
fn merge_duplicate(existing: Op, other: Op) {
    if let Some(callback) = other.private().callback.get() {
        existing.private().callback.set(Some(callback));
        existing.cb_data.set(other.cb_data.replace(std::ptr::null_mut()));
    }
    // SAFETY: of this library, and in no table
    unsafe { services_action_free(other.as_ptr()) };
}

/// Returns the recurring action with the key `NAME_ACTION_INTERVAL`, or `None`. `interval` is in milliseconds.
///
/// # Safety
/// The texts are null or strings.
unsafe fn find_recurring(name: *const c_char, action: *const c_char, interval: c_uint) -> Option<Op> {
    // SAFETY: the caller's contract, passed on
    let (name, action) = unsafe { (text(name)?, text(action)?) };
    lock_queues().recurring.get(&CString::new(format!("{name}_{action}_{interval}")).ok()?).copied()
}

/// Runs an action beside the main loop. Returns false if a recurring action could not start; it will be retried.
///
/// # Safety
/// `op` is null or of this library. The callback accepts it.
#[entry(on_panic = GTRUE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_async(
    op: *mut ServiceAction,
    action_callback: Option<Callback>,
) -> gboolean {
    // SAFETY: the caller's contract, passed on
    unsafe { services_action_async_fork_notify(op, action_callback, None) }
}

/// Like `services_action_async()`. Also calls the second callback when the process has started.
///
/// # Safety
/// `op` is null or of this library. The callbacks accept it.
#[entry(on_panic = GTRUE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_async_fork_notify(
    op: *mut ServiceAction,
    action_callback: Option<Callback>,
    action_fork_callback: Option<Callback>,
) -> gboolean {
    // SAFETY: the caller's contract, passed on
    let Some(op) = (unsafe { Op::of(op) }) else { return GTRUE };
    op.synchronous.set(0);
    let private = op.private();
    private.callback.set(action_callback.or(private.callback.get()));
    private.fork_callback.set(action_fork_callback.or(private.fork_callback.get()));
    if start_or_queue(op).is_ok() { GTRUE } else { GFALSE }
}

/// Runs an alert agent beside the main loop.
///
/// # Safety
/// `action` is null or of this library. The callback accepts it.
#[entry(on_panic = GTRUE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_alert_async(action: *mut ServiceAction, cb: Option<Callback>) -> gboolean {
    // SAFETY: the caller's contract, passed on
    let Some(op) = (unsafe { Op::of(action) }) else { return GTRUE };
    op.synchronous.set(0);
    op.private().callback.set(cb);
    if execute_with(run::start, op).is_ok() { GTRUE } else { GFALSE }
}

/// Runs an action and waits for its end. Returns whether it succeeded.
///
/// # Safety
/// `op` is null or of this library.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_sync(op: *mut ServiceAction) -> gboolean {
    // SAFETY: the caller's contract, passed on
    let Some(op) = (unsafe { Op::of(op) }) else { return GFALSE };
    op.synchronous.set(1);
    let is_metadata = op.action.text().is_some_and(|action| action.eq_ignore_ascii_case("meta-data"));
    let generated = if is_metadata { metadata::generate(op) } else { None };
    let succeeded = generated.unwrap_or_else(|| execute(op).is_ok());
    if succeeded { GTRUE } else { GFALSE }
}

/// Cancels a recurring action. Notifies its caller and frees it. Returns false if there is no such action.
///
/// # Safety
/// The texts are null or strings.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_cancel(
    name: *const c_char,
    action: *const c_char,
    interval_ms: c_uint,
) -> gboolean {
    // SAFETY: the caller's contract, passed on
    let Some(op) = (unsafe { find_recurring(name, action, interval_ms) }) else { return GFALSE };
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
    lock_queues().actions.remove(op);
    // SAFETY: of this library, and no table contains it any more
    unsafe { services_action_free(op.as_ptr()) };
    start_blocked();
    GTRUE
}

/// Runs a recurring action at once, unless it is already running or blocked.
///
/// # Safety
/// The texts are null or strings.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn services_action_kick(
    name: *const c_char,
    action: *const c_char,
    interval_ms: c_uint,
) -> gboolean {
    // SAFETY: the caller's contract, passed on
    let Some(op) = (unsafe { find_recurring(name, action, interval_ms) }) else { return GFALSE };
    let is_blocked = lock_queues().actions.is_blocked(op);
    if !is_blocked && !is_in_flight(op) {
        run_again(op);
    }
    GTRUE
}

/// Frees an action. Refuses if it is running, blocked or recurring: such an action must be cancelled.
///
/// # Safety
/// `action` is null or of this library. It is not used any more.
#[entry]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn services_action_free(action: *mut ServiceAction) {
    // SAFETY: the caller's contract, passed on
    let Some(op) = (unsafe { Op::of(action) }) else { return };
    if is_known(op) {
        log!(Error, c"services_action_free", "Not freeing action {}: it is running, blocked or recurring", op.name());
        return;
    }
    run::detach(op);
    // SAFETY: the caller does not use it any more, and no table contains it
    unsafe { op.free() };
}
