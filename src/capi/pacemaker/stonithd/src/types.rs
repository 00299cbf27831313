//! The structures of `crm/stonith-ng.h`.

use capi_ffi::pacemaker::{ActionResult, Chain, KeyValue, Link, OwnedText, call};
use capi_ffi::{Backlink, Handle, In, InOut, Out, Share, Text};
use std::ffi::{c_int, c_long, c_uint, c_void};

/// `enum stonith_state`.
pub(crate) mod state {
    pub(crate) const CONNECTED: u32 = 0;
    pub(crate) const DISCONNECTED: u32 = 2;
}

/// A callback for the result of a call.
pub(crate) type ResultCallback = unsafe extern "C-unwind" fn(*mut Stonith, *mut CallbackData);

/// A callback for events. Only C callers create one.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct EventCallback(unsafe extern "C-unwind" fn(*mut Stonith, *mut Event));

impl EventCallback {
    /// Returns the function's address, by which callbacks are compared.
    pub(crate) fn address(self) -> usize {
        self.0 as usize
    }

    /// Calls the callback.
    pub(crate) fn report(self, st: &Backlink<Stonith>, event: &mut Event) {
        let event = &raw mut *event;
        // SAFETY: a callback for events, by the type's invariant; the event lives until it returns
        call(|| unsafe { (self.0)(st.as_ptr(), event) });
    }
}

/// `stonith_t`. Created by `stonith_api_new()`, freed by `stonith_api_delete()`. Callers may change its fields.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Stonith {
    pub(crate) state: c_uint,
    /// The number of the last call.
    pub(crate) call_id: c_int,
    /// Not used.
    #[cfg(not(pacemaker_3))]
    pub(crate) call_timeout: c_int,
    pub(crate) client: Share<Stonith>,
    pub(crate) functions: Option<Box<Functions>>,
}

/// `stonith_callback_data_t`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct CallbackData<'a> {
    /// 0 or a negative errno.
    pub(crate) rc: c_int,
    pub(crate) call_id: c_int,
    pub(crate) user_data: *mut c_void,
    pub(crate) result: In<'a, ActionResult>,
}

/// `stonith_event_t`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Event<'a> {
    pub(crate) id: Text<'a>,
    /// Not used.
    #[cfg(not(pacemaker_3))]
    pub(crate) kind: Text<'a>,
    /// Not used.
    #[cfg(not(pacemaker_3))]
    pub(crate) message: Text<'a>,
    pub(crate) operation: Text<'a>,
    /// 0 or a negative errno.
    pub(crate) rc: c_int,
    pub(crate) origin: Text<'a>,
    pub(crate) target: Text<'a>,
    pub(crate) action: Text<'a>,
    pub(crate) executioner: Text<'a>,
    pub(crate) device: Text<'a>,
    pub(crate) client: Text<'a>,
    pub(crate) result: In<'a, ActionResult>,
}

/// `stonith_history_t`, a linked list.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct History {
    pub(crate) target: OwnedText,
    pub(crate) action: OwnedText,
    pub(crate) origin: OwnedText,
    pub(crate) delegate: OwnedText,
    pub(crate) client: OwnedText,
    /// `enum op_state`.
    pub(crate) state: c_int,
    /// Seconds since 1970.
    pub(crate) completed: libc::time_t,
    pub(crate) next: Chain<History>,
    pub(crate) nanoseconds: c_long,
    pub(crate) exit_reason: OwnedText,
}

impl Link for History {
    fn rest(&self) -> &Chain<History> {
        &self.next
    }

    fn rest_mut(&mut self) -> &mut Chain<History> {
        &mut self.next
    }
}

type Api = Handle<Stonith>;
type Plain = unsafe extern "C-unwind" fn(Api) -> c_int;

/// `stonith_api_operations_t`. The second parameter of most functions has options of `enum stonith_call_options`. Timeouts and
/// delays are in seconds.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Functions {
    pub(crate) free: Plain,
    pub(crate) connect: unsafe extern "C-unwind" fn(Api, Text, Out<c_int>) -> c_int,
    pub(crate) disconnect: Plain,
    pub(crate) remove_device: unsafe extern "C-unwind" fn(Api, c_int, Text) -> c_int,
    pub(crate) register_device: unsafe extern "C-unwind" fn(Api, c_int, Text, Text, Text, In<KeyValue>) -> c_int,
    pub(crate) remove_level: unsafe extern "C-unwind" fn(Api, c_int, Text, c_int) -> c_int,
    pub(crate) register_level: unsafe extern "C-unwind" fn(Api, c_int, Text, c_int, In<KeyValue>) -> c_int,
    pub(crate) metadata: unsafe extern "C-unwind" fn(Api, c_int, Text, Text, Out<OwnedText>, c_int) -> c_int,
    pub(crate) list_agents: unsafe extern "C-unwind" fn(Api, c_int, Text, InOut<Chain<KeyValue>>, c_int) -> c_int,
    pub(crate) list: unsafe extern "C-unwind" fn(Api, c_int, Text, Out<OwnedText>, c_int) -> c_int,
    pub(crate) monitor: unsafe extern "C-unwind" fn(Api, c_int, Text, c_int) -> c_int,
    pub(crate) status: unsafe extern "C-unwind" fn(Api, c_int, Text, Text, c_int) -> c_int,
    pub(crate) query: unsafe extern "C-unwind" fn(Api, c_int, Text, InOut<Chain<KeyValue>>, c_int) -> c_int,
    pub(crate) fence: unsafe extern "C-unwind" fn(Api, c_int, Text, Text, c_int, c_int) -> c_int,
    pub(crate) confirm: unsafe extern "C-unwind" fn(Api, c_int, Text) -> c_int,
    pub(crate) history: unsafe extern "C-unwind" fn(Api, c_int, Text, Out<Chain<History>>, c_int) -> c_int,
    pub(crate) register_notification: unsafe extern "C-unwind" fn(Api, Text, Option<EventCallback>) -> c_int,
    pub(crate) remove_notification: unsafe extern "C-unwind" fn(Api, Text) -> c_int,
    pub(crate) register_callback:
        unsafe extern "C-unwind" fn(Api, c_int, c_int, c_int, *mut c_void, Text, Option<ResultCallback>) -> c_int,
    pub(crate) remove_callback: unsafe extern "C-unwind" fn(Api, c_int, bool) -> c_int,
    pub(crate) remove_level_full: unsafe extern "C-unwind" fn(Api, c_int, Text, Text, Text, Text, c_int) -> c_int,
    pub(crate) register_level_full:
        unsafe extern "C-unwind" fn(Api, c_int, Text, Text, Text, Text, c_int, In<KeyValue>) -> c_int,
    pub(crate) validate: unsafe extern "C-unwind" fn(
        Api,
        c_int,
        Text,
        Text,
        Text,
        In<KeyValue>,
        c_int,
        Out<OwnedText>,
        Out<OwnedText>,
    ) -> c_int,
    pub(crate) fence_with_delay: unsafe extern "C-unwind" fn(Api, c_int, Text, Text, c_int, c_int, c_int) -> c_int,
}
