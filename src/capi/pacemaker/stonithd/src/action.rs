//! Actions of fence agents (`stonith_action_t`), which libcrmservice runs in the caller's process.
//!
//! Counterpart: `lib/fencing/st_actions.c` (2.1.5). A failed action is tried again after a pause if enough of its timeout is left.
//! The main loop continues during the pause of an asynchronous action.

use crate::client::EINVAL;
use crate::foreign;
use capi_ffi::pacemaker::{
    ActionCallback, ActionResult, ServiceAction, Source, c_text, call, entries, entry, free, guarded, insert, log,
    table, text,
};
use core_agents::{ExecStatus, FenceAction, ocf, output_lines};
use core_types::{paths::FENCE_AGENTS, text::from_bytes};
use glib_sys::GHashTable;
use std::collections::BTreeMap;
use std::ffi::{CStr, c_char, c_int, c_uint, c_void};
use std::ptr::null_mut;
use std::time::{Duration, Instant};

/// Maximum number of attempts, unless the device has `pcmk_ACTION_retries`.
const ATTEMPTS_MAX: c_int = 2;
/// Pause before another attempt.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Part of the timeout, in percent, after which no attempt begins.
const RETRY_UNTIL: u32 = 70;
/// `SVC_ACTION_NON_BLOCKED`: the action does not wait for others.
const NON_BLOCKED: c_uint = 2;
const EXECUTE: &CStr = c"internal_stonith_action_execute";

/// A callback for a new process: its id and the caller's data.
type ForkCallback = unsafe extern "C-unwind" fn(c_int, *mut c_void);

/// `stonith_action_t`, which only this library accesses.
#[derive(Debug)]
pub(crate) struct Action {
    agent: String,
    action: String,
    parameters: Vec<(String, String)>,
    timeout: Duration,
    /// The timeout of the next attempt.
    remaining: Duration,
    attempts_max: c_int,
    attempts: c_int,
    begun: Instant,
    /// The process of the last attempt.
    pid: c_int,
    result: ActionResult,
    caller: Option<Caller>,
    /// The pause before the next attempt.
    pause: Option<Source>,
}

/// The callbacks of an asynchronous action.
#[derive(Clone, Copy, Debug)]
struct Caller {
    ended: Option<ActionCallback>,
    forked: Option<ForkCallback>,
    data: *mut c_void,
}

impl Drop for Action {
    fn drop(&mut self) {
        self.clear_result(ocf::UNKNOWN, ExecStatus::Unknown);
    }
}

impl Action {
    /// Creates an action that has not run yet. `timeout` is in seconds, for all attempts together.
    pub(crate) fn new(agent: &str, action: &str, parameters: Vec<(String, String)>, timeout: c_int) -> Action {
        let none = null_mut();
        let timeout = Duration::from_secs(u64::try_from(timeout).unwrap_or(0));
        let (exit_status, execution_status) = (ocf::UNKNOWN, ExecStatus::Unknown as c_int);
        Action {
            agent: agent.to_owned(),
            action: action.to_owned(),
            parameters,
            timeout,
            remaining: timeout,
            attempts_max: ATTEMPTS_MAX,
            attempts: 0,
            begun: Instant::now(),
            pid: 0,
            result: ActionResult { exit_status, execution_status, exit_reason: none, stdout: none, stderr: none },
            caller: None,
            pause: None,
        }
    }

    /// Returns the result of the last attempt; its status is unknown before the first one.
    pub(crate) fn result(&self) -> &ActionResult {
        &self.result
    }

    /// Removes and returns standard output and standard error. The caller frees them with free(3).
    pub(crate) fn take_output(&mut self) -> [*mut c_char; 2] {
        [&mut self.result.stdout, &mut self.result.stderr].map(|text| std::mem::replace(text, null_mut()))
    }

    /// Frees the exit reason and the output, and sets the exit status and the execution status.
    fn clear_result(&mut self, exit_status: c_int, status: ExecStatus) {
        let ActionResult { exit_reason, stdout, stderr, .. } = &mut self.result;
        for text in [exit_reason, stdout, stderr] {
            // SAFETY: null or allocated with malloc(3), and the action's own
            unsafe { free(std::mem::replace(text, null_mut())) };
        }
        (self.result.exit_status, self.result.execution_status) = (exit_status, status as c_int);
    }

    /// Creates the next attempt as an action of libcrmservice.
    fn next_attempt(&mut self) -> *mut ServiceAction {
        if self.attempts == 0 {
            self.begun = Instant::now();
        }
        self.attempts += 1;
        let (agent, action, number, all) = (&self.agent, &self.action, self.attempts, self.attempts_max);
        if number > 1 {
            let seconds = self.remaining.as_secs();
            log!(Info, EXECUTE, "Attempt {number} to execute {agent} ({action}). remaining timeout is {seconds}");
        }
        let name = agent.rsplit('/').next().unwrap_or(agent);
        let path = c_text(&format!("{FENCE_AGENTS}/{name}"));
        // SAFETY: services_action_create_generic(): a string, and no arguments
        let created = unsafe { foreign::services_action_create_generic(path.as_ptr(), std::ptr::null()) };
        // SAFETY: null or a new action; its fields are cells
        if let Some(fields) = unsafe { created.as_ref() } {
            fields.timeout.set(c_int::try_from(self.remaining.as_millis()).unwrap_or(c_int::MAX));
            fields.standard.set(b"stonith");
            fields.id.set(c_text(&format!("{name}_{action}_{number}of{all}")).as_bytes());
            fields.agent.set(c_text(agent).as_bytes());
            fields.flags.set(fields.flags.get() | NON_BLOCKED);
            let parameters = table();
            for (name, value) in &self.parameters {
                // SAFETY: a new table, and strings
                unsafe { insert(parameters, c_text(name).as_ptr(), c_text(value).as_ptr()) };
            }
            fields.params.set(parameters);
        }
        created
    }

    /// Copies the result of an attempt and moves its output into this action. Logs standard error as warnings.
    ///
    /// # Safety
    /// `attempt` is a live action of libcrmservice.
    unsafe fn read_result(&mut self, attempt: *mut ServiceAction) {
        self.clear_result(ocf::UNKNOWN, ExecStatus::Unknown);
        // SAFETY: live, by the caller's contract
        let fields = unsafe { &*attempt };
        #[cfg(not(pacemaker_3))]
        // SAFETY: services__exit_reason(): a live action; null or a string, which is copied
        let exit_reason = unsafe { capi_ffi::pacemaker::copy(foreign::services__exit_reason(attempt)) };
        // only internal functions show it
        #[cfg(pacemaker_3)]
        let exit_reason = null_mut();
        self.result = ActionResult {
            exit_status: fields.rc.get(),
            execution_status: fields.status.get(),
            exit_reason,
            stdout: fields.stdout_data.take(),
            stderr: fields.stderr_data.take(),
        };
        // SAFETY: null or the string above
        if let Some(stderr) = unsafe { text(self.result.stderr) } {
            let prefix = format!("{}[{}] stderr:", self.agent, self.pid);
            output_lines(&prefix, &stderr).for_each(|line| log!(Warning, c"log_action", "{line}"));
        }
    }

    /// Returns whether to try again: the attempt failed, but not by a timeout or a missing agent, and attempts and time
    /// are left. Updates the timeout of the next attempt.
    fn can_retry(&mut self) -> bool {
        let status = ExecStatus::of(self.result.execution_status);
        if (self.result.exit_status, status) == (ocf::OK, ExecStatus::Done) {
            return false;
        }
        if self.attempts >= self.attempts_max {
            let (agent, action, all) = (&self.agent, &self.action, self.attempts_max);
            log!(
                Info,
                c"update_remaining_timeout",
                "Attempted to execute agent {agent} ({action}) the maximum number of times ({all}) allowed"
            );
            return false;
        }
        let is_hopeless = matches!(status, ExecStatus::Timeout | ExecStatus::NotInstalled);
        let passed = self.begun.elapsed();
        self.remaining = self.timeout.saturating_sub(Duration::from_secs(passed.as_secs()));
        !is_hopeless && passed < self.timeout * RETRY_UNTIL / 100
    }

    /// Runs the action, with retries, and blocks until the last attempt has ended.
    pub(crate) fn run(&mut self) {
        loop {
            let attempt = self.next_attempt();
            // SAFETY: services_action_sync(), services_action_free(): null or a new action, which is not used any more
            unsafe {
                foreign::services_action_sync(attempt);
                if !attempt.is_null() {
                    self.read_result(attempt);
                    foreign::services_action_free(attempt);
                }
            }
            if !self.can_retry() {
                return;
            }
            std::thread::sleep(RETRY_DELAY);
        }
    }
}

/// Starts the next attempt of an asynchronous action.
///
/// # Safety
/// `action` is live. It may be freed when this returns.
unsafe fn start_attempt(action: *mut Action) -> Result<(), c_int> {
    // SAFETY: live, by the caller's contract; nothing else uses it now
    let attempt = unsafe { (*action).next_attempt() };
    // SAFETY: null or a new action; its fields are cells
    let fields = unsafe { attempt.as_ref() }.ok_or(-libc::ENOMEM)?;
    fields.cb_data.set(action.cast());
    // SAFETY: services_action_async_fork_notify(): a new action, which libcrmservice owns from now on, and its callbacks. They also
    // report an action that can't be started: the function only fails for recurring ones.
    unsafe { foreign::services_action_async_fork_notify(attempt, Some(on_end), Some(on_fork)) };
    Ok(())
}

/// Reports the result of an asynchronous action and frees it.
///
/// # Safety
/// `action` was created by [`stonith__action_create`] and given to [`stonith__execute_async`].
unsafe fn finish(action: *mut Action) {
    // SAFETY: live, by the caller's contract
    let (caller, pid, result) = unsafe { ((*action).caller, (*action).pid, &raw const (*action).result) };
    if let Some(Caller { ended: Some(ended), data, .. }) = caller {
        // SAFETY: the caller's function; the result lives until it returns
        call(|| unsafe { ended(pid, result, data) });
    }
    // SAFETY: created by Box::into_raw(), and not used any more
    drop(unsafe { Box::from_raw(action) });
}

/// Records the process id of an attempt, marks the action as pending and calls the caller's fork callback.
unsafe extern "C-unwind" fn on_fork(attempt: *mut ServiceAction) {
    guarded((), || {
        // SAFETY: an action that `start_attempt` has created; its data is live until `finish`
        let (action, pid) = unsafe { ((*attempt).cb_data.get().cast::<Action>(), (*attempt).pid.get()) };
        // SAFETY: the same; nothing else uses it now
        let caller = unsafe {
            (*action).pid = pid;
            (*action).clear_result(ocf::UNKNOWN, ExecStatus::Pending);
            (*action).caller
        };
        if let Some(Caller { forked: Some(forked), data, .. }) = caller {
            // SAFETY: the caller's function
            call(|| unsafe { forked(pid, data) });
        }
    });
}

/// Records the result of an attempt. Schedules another one after [`RETRY_DELAY`], or reports the result and frees the
/// action.
unsafe extern "C-unwind" fn on_end(attempt: *mut ServiceAction) {
    guarded((), || {
        // SAFETY: an action that `start_attempt` has created; its data is live until `finish`
        let action = unsafe { (*attempt).cb_data.get().cast::<Action>() };
        // SAFETY: the same; nothing else uses it now
        let can_retry = unsafe {
            (*action).read_result(attempt);
            (*action).can_retry()
        };
        if !can_retry {
            // SAFETY: the same
            return unsafe { finish(action) };
        }
        let retry = move || {
            // SAFETY: live, because only `finish` frees it, which is not called during a pause
            unsafe {
                if start_attempt(action).is_err() {
                    finish(action);
                }
            }
        };
        // SAFETY: the same
        unsafe { (*action).pause = Some(Source::after(RETRY_DELAY.as_millis() as u32, retry)) };
    });
}

/// Copies a GLib table of strings to a map. A null value becomes an empty one.
///
/// # Safety
/// `table` is null or a table of strings.
unsafe fn table_to_map(table: *mut GHashTable) -> BTreeMap<String, String> {
    // SAFETY: the caller's contract, passed on
    let entries = unsafe { entries(table) }.into_iter();
    let text = |text: &CStr| from_bytes(text.to_bytes()).into_owned();
    entries.map(|(name, value)| (text(&name), value.map_or_else(String::new, |value| text(&value)))).collect()
}

/// Creates an action. `params` has the device's parameters, `port_map` the names that it uses for nodes. `host_arg` is the
/// agent's parameter for the target.
///
/// # Safety
/// The texts are null or strings. The tables are null or tables of strings.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn stonith__action_create(
    agent: *const c_char,
    action: *const c_char,
    target: *const c_char,
    node_id: u32,
    timeout: c_int,
    params: *mut GHashTable,
    port_map: *mut GHashTable,
    host_arg: *const c_char,
) -> *mut Action {
    // SAFETY: the caller's contract, passed on
    let [agent, action, target, host_argument] = [agent, action, target, host_arg].map(|each| unsafe { text(each) });
    let (agent, action) = (agent.unwrap_or_default(), action.unwrap_or_default());
    // SAFETY: the same
    let (device, ports) = unsafe { (table_to_map(params), table_to_map(port_map)) };
    let fence = FenceAction {
        agent: &agent,
        action: &action,
        target: target.as_deref(),
        node_id: Some(node_id).filter(|id| *id != 0),
        host_argument: host_argument.as_deref().unwrap_or("port"),
    };
    if let (Some(id), Some(target)) = (fence.node_id, &target) {
        log!(Info, c"make_args", "Passing '{id}' as nodeid with fence action '{action}' targeting {target}");
    }
    let mut new = Action::new(&agent, &action, fence.parameters(&device, &ports, &BTreeMap::new()), timeout);
    if let Some(attempts) = device.get(&format!("pcmk_{action}_retries")) {
        new.attempts_max = attempts.trim().parse().unwrap_or(0);
    }
    Box::into_raw(Box::new(new))
}

/// Frees an action that is not running.
///
/// # Safety
/// `action` is null or was created by `stonith__action_create()`. It is not used any more.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn stonith__destroy_action(action: *mut Action) {
    if !action.is_null() {
        // SAFETY: created by Box::into_raw(), and not used any more, by the caller's contract
        drop(unsafe { Box::from_raw(action) });
    }
}

/// Returns the result of an action, which lives as long as the action.
///
/// # Safety
/// `action` is null or was created by `stonith__action_create()`.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__action_result(action: *mut Action) -> *mut ActionResult {
    if action.is_null() {
        return null_mut();
    }
    // SAFETY: live, by the caller's contract
    unsafe { &raw mut (*action).result }
}

/// Starts an action in the main loop, which frees it after the callback `ended`. Returns a negative errno if it was not
/// started. Then the caller frees it.
///
/// # Safety
/// `action` is null or was created by `stonith__action_create()`. The callbacks accept the data.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn stonith__execute_async(
    action: *mut Action,
    data: *mut c_void,
    ended: Option<ActionCallback>,
    forked: Option<ForkCallback>,
) -> c_int {
    if action.is_null() {
        return EINVAL;
    }
    // SAFETY: live, by the caller's contract
    unsafe {
        (*action).caller = Some(Caller { ended, forked, data });
        start_attempt(action).err().unwrap_or(0)
    }
}
