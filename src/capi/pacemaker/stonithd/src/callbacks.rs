//! Callbacks for the results of calls, and the timers that belong to them. The session decides how long those run.
//!
//! Counterpart: `invoke_registered_callbacks()` and what belongs to it in `lib/fencing/st_client.c` (2.1.5).

use crate::results::{legacy_code, to_c_result};
use crate::types::{CallbackData, ResultCallback, Stonith};
use capi_ffi::Backlink;
use capi_ffi::pacemaker::{Source, call, log};
use core_agents::Outcome;
use core_messages::fencer::{FenceResult, Options};
use pacemaker_client::CallId;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ffi::{c_int, c_void};

/// The callbacks of a client.
#[derive(Default)]
pub(crate) struct Callbacks {
    calls: RefCell<BTreeMap<CallId, Pending>>,
    /// The callback for the results of all calls.
    global: Cell<Option<Recipient>>,
}

/// The callback for the result of one call.
pub(crate) struct Registration {
    pub(crate) recipient: Option<Recipient>,
    pub(crate) options: Options,
    /// Name of the callback in the log.
    pub(crate) name: Option<String>,
}

/// A callback that waits for its result.
struct Pending {
    registration: Registration,
    timer: Option<Source>,
}

/// A caller's callback for results, with its data.
#[derive(Clone, Copy)]
pub(crate) struct Recipient {
    callback: ResultCallback,
    user_data: *mut c_void,
}

impl Recipient {
    /// Pairs a callback with its data.
    ///
    /// # Safety
    /// The callback accepts `user_data` with any result, as long as the recipient is used.
    pub(crate) unsafe fn new(callback: ResultCallback, user_data: *mut c_void) -> Recipient {
        Recipient { callback, user_data }
    }

    /// Calls the callback. `number` is that of the call, or the negative errno of a call that was not sent.
    pub(crate) fn report(self, st: &Backlink<Stonith>, number: c_int, result: &FenceResult) {
        let Recipient { callback, user_data } = self;
        let full = to_c_result(result);
        let mut data = CallbackData { rc: legacy_code(result), call_id: number, user_data, result: Some(&full) };

        let data = &raw mut data;
        // SAFETY: the callback accepts its data, as `new` requires; the structure lives until it returns
        call(|| unsafe { callback(st.as_ptr(), data) });
    }
}

impl Callbacks {
    /// Sets or removes the callback for all calls.
    pub(crate) fn set_global(&self, recipient: Option<Recipient>) {
        self.global.set(recipient);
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
    pub(crate) fn report(&self, st: &Backlink<Stonith>, call: CallId, result: &FenceResult) {
        let number = call.0;
        let pending = self.calls.borrow_mut().remove(&call);
        let recipient = pending.as_ref().and_then(|Pending { registration, .. }| {
            let is_wanted = result.is_success() || !registration.options.contains(Options::REPORT_ONLY_SUCCESS);
            if is_wanted { registration.recipient } else { None }
        });
        match recipient {
            Some(recipient) => recipient.report(st, number, result),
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
        if let Some(recipient) = self.global.get() {
            recipient.report(st, number, result);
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
