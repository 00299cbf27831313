//! Actions of fence agents (`stonith_action_t`), which libcrmservice runs in the caller's process.
//!
//! Counterpart: `lib/fencing/st_actions.c` (2.1.5). A failed action is tried again after a pause if enough of its timeout is left.
//! The main loop continues during the pause of an asynchronous action.

use crate::client::EINVAL;
use crate::foreign;
use capi_ffi::Text;
use capi_ffi::pacemaker::{
    ActionCallback, ActionResult, Counted, Observer, OwnedAction, OwnedTable, ResultRecipient, Source, Table,
    TextArray, c_text, call, entry, log,
};
use core_agents::{ExecStatus, FenceCall, ocf, output_lines};
use core_types::paths::FENCE_AGENTS;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ffi::{CStr, c_int, c_uint, c_void};
use std::mem::forget;
use std::ptr::null_mut;
use std::rc::Rc;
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
pub(crate) struct Action {
    agent: String,
    action: String,
    parameters: Vec<(String, String)>,
    timeout: Duration,
    attempts_max: c_int,
    /// The timeout of the next attempt.
    remaining: Cell<Duration>,
    attempts: Cell<c_int>,
    begun: Cell<Instant>,
    /// The process of the last attempt.
    pid: Cell<c_int>,
    /// The result of the last attempt; its status is unknown before the first one.
    result: RefCell<ActionResult>,
    on_end: Cell<Option<ResultRecipient>>,
    /// A callback with the data that it accepts.
    on_fork: Cell<Option<(ForkCallback, *mut c_void)>>,
    /// The pause before the next attempt. Its timer keeps the action alive.
    pause: Cell<Option<Source>>,
}

impl Action {
    /// Creates an action that has not run yet. `timeout` is in seconds, for all attempts together.
    pub(crate) fn new(agent: &str, action: &str, parameters: Vec<(String, String)>, timeout: c_int) -> Action {
        let timeout = Duration::from_secs(u64::try_from(timeout).unwrap_or(0));
        Action {
            agent: agent.to_owned(),
            action: action.to_owned(),
            parameters,
            timeout,
            attempts_max: ATTEMPTS_MAX,
            remaining: Cell::new(timeout),
            attempts: Cell::new(0),
            begun: Cell::new(Instant::now()),
            pid: Cell::new(0),
            result: RefCell::new(ActionResult::new(ocf::UNKNOWN, ExecStatus::Unknown as c_int)),
            on_end: Cell::default(),
            on_fork: Cell::default(),
            pause: Cell::default(),
        }
    }

    /// Does the same for a device with these parameters. `ports` has the names that it uses for nodes.
    pub(crate) fn of_device(
        fence: &FenceCall<'_>,
        device: &BTreeMap<String, String>,
        ports: &BTreeMap<String, String>,
        timeout: c_int,
    ) -> Action {
        let mut new =
            Action::new(fence.agent, fence.action, fence.parameters(device, ports, &BTreeMap::new()), timeout);
        if let Some(attempts) = device.get(&format!("pcmk_{}_retries", fence.action)) {
            new.attempts_max = attempts.trim().parse().unwrap_or(0);
        }
        new
    }

    /// Creates the next attempt as an action of libcrmservice. Returns `None` if there is no memory.
    fn next_attempt(&self) -> Option<OwnedAction> {
        let Action { agent, action, attempts_max, .. } = self;
        let number = self.attempts.get() + 1;
        self.attempts.set(number);
        if number == 1 {
            self.begun.set(Instant::now());
        } else {
            let seconds = self.remaining.get().as_secs();
            log!(Info, EXECUTE, "Attempt {number} to execute {agent} ({action}). remaining timeout is {seconds}");
        }

        let name = agent.rsplit('/').next().unwrap_or(agent);
        let path = c_text(&format!("{FENCE_AGENTS}/{name}"));
        let attempt = foreign::services_action_create_generic(path.as_c_str().into(), TextArray::NULL)?;

        attempt.timeout.set(c_int::try_from(self.remaining.get().as_millis()).unwrap_or(c_int::MAX));
        attempt.standard.set(b"stonith");
        attempt.id.set(c_text(&format!("{name}_{action}_{number}of{attempts_max}")).as_bytes());
        attempt.agent.set(c_text(agent).as_bytes());
        attempt.flags.update(|flags| flags | NON_BLOCKED);
        attempt.params.set(OwnedTable::with_pairs(self.parameters.iter().map(|(name, value)| (name, value))));
        Some(attempt)
    }

    /// Moves the result of an attempt into this action. Logs standard error as warnings.
    fn read_result(&self, attempt: &OwnedAction) {
        let result = attempt.take_result();
        // In 3.0, only internal functions show the reason.
        #[cfg(not(pacemaker_3))]
        let result = ActionResult { exit_reason: attempt.exit_reason(), ..result };

        if let Some(stderr) = result.stderr.decoded() {
            let prefix = format!("{}[{}] stderr:", self.agent, self.pid.get());
            output_lines(&prefix, &stderr).for_each(|line| log!(Warning, c"log_action", "{line}"));
        }
        self.result.replace(result);
    }

    /// Returns whether to try again: the attempt failed, but not by a timeout or a missing agent, and attempts and time
    /// are left. Updates the timeout of the next attempt.
    fn can_retry(&self) -> bool {
        let Action { agent, action, attempts_max, .. } = self;
        let result = self.result.borrow();
        let status = ExecStatus::of(result.execution_status);
        if (result.exit_status, status) == (ocf::OK, ExecStatus::Done) {
            return false;
        }
        if self.attempts.get() >= *attempts_max {
            log!(
                Info,
                c"update_remaining_timeout",
                "Attempted to execute agent {agent} ({action}) the maximum number of times ({attempts_max}) allowed"
            );
            return false;
        }

        let is_hopeless = matches!(status, ExecStatus::Timeout | ExecStatus::NotInstalled);
        let passed = self.begun.get().elapsed();
        self.remaining.set(self.timeout.saturating_sub(Duration::from_secs(passed.as_secs())));
        !is_hopeless && passed < self.timeout * RETRY_UNTIL / 100
    }

    /// Runs the action, with retries, and returns the result of the last attempt.
    pub(crate) fn run(self) -> ActionResult {
        loop {
            if let Some(mut attempt) = self.next_attempt() {
                attempt.run();
                self.read_result(&attempt);
            }
            if !self.can_retry() {
                return self.result.into_inner();
            }
            std::thread::sleep(RETRY_DELAY);
        }
    }

    /// Starts the action beside the main loop. `on_end` gets the result of the last attempt, unless this returns a negative errno.
    pub(crate) fn start(self: &Rc<Self>, on_end: Option<ResultRecipient>) -> Result<(), c_int> {
        self.on_end.set(on_end);
        self.start_attempt()
    }

    fn start_attempt(self: &Rc<Self>) -> Result<(), c_int> {
        let attempt = self.next_attempt().ok_or(-libc::ENOMEM)?;
        if attempt.start(Rc::clone(self)) { Ok(()) } else { Err(-libc::ECONNABORTED) }
    }

    /// Reports the result of an asynchronous action.
    fn finish(&self) {
        if let Some(recipient) = self.on_end.get() {
            recipient.report(self.pid.get(), &self.result.borrow());
        }
    }
}

impl Observer for Action {
    /// Marks the action as pending and calls the caller's fork callback.
    fn forked(self: Rc<Self>, pid: c_int) {
        self.pid.set(pid);
        self.result.replace(ActionResult::new(ocf::UNKNOWN, ExecStatus::Pending as c_int));

        if let Some((callback, data)) = self.on_fork.get() {
            // SAFETY: the callback accepts the data that `stonith__execute_async()` has stored with it
            call(|| unsafe { callback(pid, data) });
        }
    }

    /// Schedules another attempt after [`RETRY_DELAY`], or reports the result.
    fn ended(self: Rc<Self>, attempt: &OwnedAction) {
        self.read_result(attempt);
        if !self.can_retry() {
            self.finish();
            return;
        }

        let action = Rc::clone(&self);
        let retry = move || {
            if action.start_attempt().is_err() {
                action.finish();
            }
        };
        self.pause.set(Some(Source::after(RETRY_DELAY.as_millis() as u32, retry)));
    }
}

/// Copies a table to a map. A null value becomes an empty one.
fn table_to_map(table: Table) -> BTreeMap<String, String> {
    let decode = |text: Option<&CStr>| Text::from(text).owned().unwrap_or_default();
    table.entries().iter().map(|(name, value)| (decode(Some(name)), decode(value.as_deref()))).collect()
}

/// Creates an action. `params` has the device's parameters, `port_map` the names that it uses for nodes. `host_arg` is the
/// agent's parameter for the target.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__action_create(
    agent: Text,
    action: Text,
    target: Text,
    node_id: u32,
    timeout: c_int,
    params: Table,
    port_map: Table,
    host_arg: Text,
) -> *mut Action {
    let [agent, action, target, host_argument] = [agent, action, target, host_arg].map(Text::decoded);
    let action = action.unwrap_or_default();
    let fence = FenceCall {
        agent: &agent.unwrap_or_default(),
        action: &action,
        target: target.as_deref(),
        node_id: Some(node_id).filter(|id| *id != 0),
        host_argument: host_argument.as_deref().unwrap_or("port"),
    };
    if let (Some(id), Some(target)) = (fence.node_id, &target) {
        log!(Info, c"make_args", "Passing '{id}' as nodeid with fence action '{action}' targeting {target}");
    }

    let new = Action::of_device(&fence, &table_to_map(params), &table_to_map(port_map), timeout);
    Rc::into_raw(Rc::new(new)).cast_mut()
}

/// Frees an action that is not running.
#[entry(exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__destroy_action(action: Option<Counted<Action>>) {
    // SAFETY: the caller gives up its share with this call
    drop(action.map(|action| unsafe { action.take() }));
}

/// Returns the result of an action, which lives as long as the action.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__action_result(action: Option<Counted<Action>>) -> *mut ActionResult {
    action.map_or(null_mut(), |action| action.share().result.as_ptr())
}

/// Starts an action in the main loop, which frees it after the callback `ended`. Returns a negative errno if it was not
/// started. Then the caller frees it.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn stonith__execute_async(
    action: Option<Counted<Action>>,
    data: *mut c_void,
    ended: Option<ActionCallback>,
    forked: Option<ForkCallback>,
) -> c_int {
    let Some(action) = action else { return EINVAL };
    // SAFETY: the running action has a share until its last callback returns; after an error, the caller gets its own back
    let action = unsafe { action.take() };
    // SAFETY: the caller passes `data` for the callbacks
    let on_end = ended.map(|ended| unsafe { ResultRecipient::new(ended, data) });
    action.on_fork.set(forked.map(|forked| (forked, data)));

    let Err(code) = action.start(on_end) else { return 0 };
    forget(action);
    code
}
