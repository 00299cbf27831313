//! The structures of `crm/stonith-ng.h`.

use capi_ffi::pacemaker::KeyValue;
use std::cell::Cell;
use std::ffi::{c_char, c_int, c_long, c_uint, c_void};

/// `enum stonith_state`.
pub(crate) mod state {
    pub(crate) const CONNECTED: u32 = 0;
    pub(crate) const DISCONNECTED: u32 = 2;
}

/// A callback for the result of a call.
pub(crate) type ResultCallback = unsafe extern "C-unwind" fn(*mut Stonith, *mut CallbackData);
/// A callback for events.
pub(crate) type EventCallback = unsafe extern "C-unwind" fn(*mut Stonith, *mut Event);

/// `stonith_t`. Created by `stonith_api_new()`, freed by `stonith_api_delete()`. Callers may change its fields.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Stonith {
    pub(crate) state: Cell<c_uint>,
    /// The number of the last call.
    pub(crate) call_id: Cell<c_int>,
    /// Not used.
    #[cfg(not(pacemaker_3))]
    pub(crate) call_timeout: Cell<c_int>,
    /// A counted reference to a `Client`.
    pub(crate) client: *const c_void,
    pub(crate) functions: *mut Functions,
}

/// `stonith_callback_data_t`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct CallbackData {
    /// 0 or a negative errno.
    pub(crate) rc: c_int,
    pub(crate) call_id: c_int,
    pub(crate) user_data: *mut c_void,
    /// An `ActionResult`.
    pub(crate) result: *const c_void,
}

/// `stonith_event_t`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Event {
    pub(crate) id: *const c_char,
    /// Not used.
    #[cfg(not(pacemaker_3))]
    pub(crate) kind: *const c_char,
    /// Not used.
    #[cfg(not(pacemaker_3))]
    pub(crate) message: *const c_char,
    pub(crate) operation: *const c_char,
    /// 0 or a negative errno.
    pub(crate) rc: c_int,
    pub(crate) origin: *const c_char,
    pub(crate) target: *const c_char,
    pub(crate) action: *const c_char,
    pub(crate) executioner: *const c_char,
    pub(crate) device: *const c_char,
    pub(crate) client: *const c_char,
    /// An `ActionResult`.
    pub(crate) result: *const c_void,
}

/// `stonith_history_t`, a linked list. Its strings are null or allocated with malloc(3).
#[repr(C)]
#[derive(Debug)]
pub(crate) struct History {
    pub(crate) target: *mut c_char,
    pub(crate) action: *mut c_char,
    pub(crate) origin: *mut c_char,
    pub(crate) delegate: *mut c_char,
    pub(crate) client: *mut c_char,
    /// `enum op_state`.
    pub(crate) state: c_int,
    /// Seconds since 1970.
    pub(crate) completed: libc::time_t,
    pub(crate) next: *mut History,
    pub(crate) nanoseconds: c_long,
    pub(crate) exit_reason: *mut c_char,
}

type Text = *const c_char;
type Plain = unsafe extern "C-unwind" fn(*mut Stonith) -> c_int;

/// `stonith_api_operations_t`. The second parameter of most functions has options of `enum stonith_call_options`. Timeouts and
/// delays are in seconds.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Functions {
    pub(crate) free: Plain,
    pub(crate) connect: unsafe extern "C-unwind" fn(*mut Stonith, Text, *mut c_int) -> c_int,
    pub(crate) disconnect: Plain,
    pub(crate) remove_device: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text) -> c_int,
    pub(crate) register_device:
        unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, Text, Text, *const KeyValue) -> c_int,
    pub(crate) remove_level: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, c_int) -> c_int,
    pub(crate) register_level: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, c_int, *const KeyValue) -> c_int,
    pub(crate) metadata: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, Text, *mut *mut c_char, c_int) -> c_int,
    pub(crate) list_agents: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, *mut *mut KeyValue, c_int) -> c_int,
    pub(crate) list: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, *mut *mut c_char, c_int) -> c_int,
    pub(crate) monitor: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, c_int) -> c_int,
    pub(crate) status: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, Text, c_int) -> c_int,
    pub(crate) query: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, *mut *mut KeyValue, c_int) -> c_int,
    pub(crate) fence: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, Text, c_int, c_int) -> c_int,
    pub(crate) confirm: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text) -> c_int,
    pub(crate) history: unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, *mut *mut History, c_int) -> c_int,
    pub(crate) register_notification: unsafe extern "C-unwind" fn(*mut Stonith, Text, Option<EventCallback>) -> c_int,
    pub(crate) remove_notification: unsafe extern "C-unwind" fn(*mut Stonith, Text) -> c_int,
    pub(crate) register_callback: unsafe extern "C-unwind" fn(
        *mut Stonith,
        c_int,
        c_int,
        c_int,
        *mut c_void,
        Text,
        Option<ResultCallback>,
    ) -> c_int,
    pub(crate) remove_callback: unsafe extern "C-unwind" fn(*mut Stonith, c_int, bool) -> c_int,
    pub(crate) remove_level_full:
        unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, Text, Text, Text, c_int) -> c_int,
    pub(crate) register_level_full:
        unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, Text, Text, Text, c_int, *const KeyValue) -> c_int,
    pub(crate) validate: unsafe extern "C-unwind" fn(
        *mut Stonith,
        c_int,
        Text,
        Text,
        Text,
        *const KeyValue,
        c_int,
        *mut *mut c_char,
        *mut *mut c_char,
    ) -> c_int,
    pub(crate) fence_with_delay:
        unsafe extern "C-unwind" fn(*mut Stonith, c_int, Text, Text, c_int, c_int, c_int) -> c_int,
}
