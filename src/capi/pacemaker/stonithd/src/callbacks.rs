//! Callbacks for the results of calls, and the timers that belong to them. The session decides how long those run.
//!
//! Counterpart: `invoke_registered_callbacks()` and what belongs to it in `lib/fencing/st_client.c` (2.1.5).

use crate::results::{CResult, legacy_code};
use crate::types::{CallbackData, ResultCallback, Stonith};
use capi_ffi::pacemaker::{Source, call, log};
use core_agents::Outcome;
use core_messages::fencer::{FenceResult, Options};
use pacemaker_client::CallId;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ffi::{c_int, c_void};
use std::ptr::null_mut;

/// The callbacks of a client.
#[derive(Default)]
pub(crate) struct Callbacks {
    calls: RefCell<BTreeMap<CallId, Pending>>,
    /// The callback for the results of all calls.
    global: Cell<Option<ResultCallback>>,
}

/// The callback for the result of one call.
pub(crate) struct Registration {
    pub(crate) callback: Option<ResultCallback>,
    pub(crate) user_data: *mut c_void,
    pub(crate) options: Options,
    /// Name of the callback in the log.
    pub(crate) name: Option<String>,
}

/// A callback that waits for its result.
struct Pending {
    registration: Registration,
    timer: Option<Source>,
}

/// Passes a result to a callback. `number` is that of the call, or the negative errno of a call that was not sent.
pub(crate) fn invoke_callback(
    st: *mut Stonith,
    number: c_int,
    result: &FenceResult,
    callback: ResultCallback,
    user_data: *mut c_void,
) {
    let c = CResult::new(result);
    let mut data = CallbackData { rc: legacy_code(result), call_id: number, user_data, result: c.as_ptr().cast() };
    let data = &raw mut data;
    // SAFETY: the caller's function; the data lives until it returns
    call(|| unsafe { callback(st, data) });
}

impl Callbacks {
    /// Sets or removes the callback for all calls.
    pub(crate) fn set_global(&self, callback: Option<ResultCallback>) {
        self.global.set(callback);
    }

    /// Adds or replaces the callback for a call.
    pub(crate) fn add(&self, call: CallId, registration: Registration, timer: Option<Source>) {
        let replaced = self.calls.borrow_mut().insert(call, Pending { registration, timer });
        drop(replaced);
    }

    /// Removes the callback for a call.
    pub(crate) fn remove(&self, call: CallId) {
        let removed = self.calls.borrow_mut().remove(&call);
        drop(removed);
    }

    /// Removes all callbacks with their timers, and returns their calls.
    pub(crate) fn clear(&self) -> Vec<CallId> {
        self.global.set(None);
        self.calls.take().into_keys().collect()
    }

    /// Passes the result of a call to its callback, which is then removed, and to the one for all calls.
    pub(crate) fn report(&self, st: *mut Stonith, call: CallId, result: &FenceResult) {
        let number = call.0;
        let pending = self.calls.borrow_mut().remove(&call);
        let callback = pending.as_ref().and_then(|Pending { registration, .. }| {
            let is_wanted = result.is_success() || !registration.options.contains(Options::REPORT_ONLY_SUCCESS);
            registration.callback.filter(|_| is_wanted).map(|callback| (callback, registration.user_data))
        });
        match callback {
            Some((callback, user_data)) => invoke_callback(st, number, result, callback, user_data),
            None if self.global.get().is_none() && !result.is_success() => {
                let Outcome { code, status, reason } = &result.outcome;
                let reason = reason.as_deref().map_or_else(String::new, |reason| format!(": {reason}"));
                log!(
                    Warning,
                    c"invoke_registered_callbacks",
                    "Fencing action without registered callback failed: {code} ({}{reason})",
                    status.name()
                );
            }
            None => {}
        }
        // the first callback may have deleted the connection, and with it this one
        if let Some(callback) = self.global.get() {
            invoke_callback(st, number, result, callback, null_mut());
        }
    }

    /// Replaces the timer of a call that has a callback.
    pub(crate) fn replace_timer(&self, call: CallId, timer: Source) {
        if let Some(pending) = self.calls.borrow_mut().get_mut(&call) {
            pending.timer = Some(timer);
        }
    }

    /// Logs the calls whose callbacks are waiting for a result.
    pub(crate) fn log_pending(&self) {
        for (number, Pending { registration, .. }) in self.calls.borrow().iter() {
            let name = registration.name.as_deref().unwrap_or("no ID");
            log!(Debug, c"stonith_dump_pending_op", "Call {number} ({name}): pending");
        }
    }
}
