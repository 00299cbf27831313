//! The structures of `crm/lrmd.h`.

use capi_ffi::pacemaker::{Chain, KeyValue, Link, OwnedTable, OwnedText, call};
use capi_ffi::{Handle, InOut, Out, Share, Text};
use glib_sys::GList;
use std::ffi::{CStr, c_int, c_uint, c_void};
use std::mem::{ManuallyDrop, swap};
use sys_xml::node::XmlNode;

/// `enum lrmd_callback_event`.
pub(crate) mod event {
    pub(crate) const REGISTER: u32 = 0;
    pub(crate) const UNREGISTER: u32 = 1;
    pub(crate) const EXEC_COMPLETE: u32 = 2;
    pub(crate) const DISCONNECT: u32 = 3;
    pub(crate) const CONNECT: u32 = 4;
    pub(crate) const POKE: u32 = 5;
    pub(crate) const NEW_CLIENT: u32 = 6;
}

/// Seconds since 1970 in an event.
#[cfg(not(pacemaker_3))]
pub(crate) type EventTime = c_uint;
#[cfg(pacemaker_3)]
pub(crate) type EventTime = libc::time_t;

/// A callback for events. Only C callers create one.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct EventCallback(unsafe extern "C-unwind" fn(*mut Event));

impl EventCallback {
    /// Calls the callback, and then frees the event.
    pub(crate) fn report(self, mut event: Event) {
        // The callback only borrows the names, so it may point their fields elsewhere. It therefore gets a shallow copy.
        // SAFETY: the copy is never dropped, so each string and the table keep one owner
        let mut lent = ManuallyDrop::new(unsafe { std::ptr::read(&raw const event) });
        let pointer = &raw mut *lent;
        // SAFETY: a `lrmd_event_callback`, by the type's invariant; the event lives until it returns
        call(|| unsafe { (self.0)(pointer) });

        // It may have taken or replaced these, so only what it has left is ours to free.
        swap(&mut event.output, &mut lent.output);
        swap(&mut event.exit_reason, &mut lent.exit_reason);
        swap(&mut event.parameters, &mut lent.parameters);
    }
}

/// A callback for messages of a remote node's clients. The second parameter is the caller's data.
pub(crate) type ProxyCallback = unsafe extern "C-unwind" fn(*mut Lrmd, *mut c_void, *mut XmlNode);

/// `lrmd_list_t`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Name {
    pub(crate) value: OwnedText,
    next: Chain<Name>,
}

impl Name {
    /// Creates an element with a copy of a name.
    pub(crate) fn new(name: &CStr) -> Name {
        Name { value: name.into(), next: Chain::default() }
    }
}

impl Link for Name {
    fn rest(&self) -> &Chain<Name> {
        &self.next
    }

    fn rest_mut(&mut self) -> &mut Chain<Name> {
        &mut self.next
    }
}

/// `lrmd_event_data_t`.
#[repr(C)]
#[derive(Clone, Debug, Default)]
pub(crate) struct Event {
    pub(crate) kind: u32,
    pub(crate) resource: OwnedText,
    pub(crate) action: OwnedText,
    pub(crate) user_data: OwnedText,
    pub(crate) call_id: c_int,
    /// Milliseconds.
    pub(crate) timeout: c_int,
    /// Milliseconds.
    pub(crate) interval: c_uint,
    /// Milliseconds.
    pub(crate) start_delay: c_int,
    pub(crate) deleted: c_int,
    pub(crate) code: c_int,
    pub(crate) status: c_int,
    pub(crate) output: OwnedText,
    pub(crate) run: EventTime,
    pub(crate) changed: EventTime,
    /// Milliseconds.
    pub(crate) execution: c_uint,
    /// Milliseconds.
    pub(crate) queue: c_uint,
    pub(crate) connection_code: c_int,
    pub(crate) parameters: OwnedTable,
    pub(crate) remote_name: OwnedText,
    pub(crate) exit_reason: OwnedText,
}

/// `lrmd_rsc_info_t`.
#[repr(C)]
#[derive(Clone, Debug)]
pub(crate) struct ResourceInfo {
    pub(crate) id: OwnedText,
    pub(crate) kind: OwnedText,
    pub(crate) standard: OwnedText,
    pub(crate) provider: OwnedText,
}

/// `lrmd_op_info_t`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct OperationInfo {
    pub(crate) resource: OwnedText,
    pub(crate) action: OwnedText,
    pub(crate) interval: OwnedText,
    pub(crate) timeout: OwnedText,
}

type Api = Handle<Lrmd>;
type Plain = unsafe extern "C-unwind" fn(Api) -> c_int;
type Exec = unsafe extern "C-unwind" fn(Api, Text, Text, Text, c_uint, c_int, c_int, c_uint, Chain<KeyValue>) -> c_int;
type ExecAlert = unsafe extern "C-unwind" fn(Api, Text, Text, c_int, Chain<KeyValue>) -> c_int;
type Metadata = unsafe extern "C-unwind" fn(Api, Text, Text, Text, Out<OwnedText>, c_uint) -> c_int;
type MetadataWith =
    unsafe extern "C-unwind" fn(Api, Text, Text, Text, Out<OwnedText>, c_uint, Chain<KeyValue>) -> c_int;
type Recurring = unsafe extern "C-unwind" fn(Api, Text, c_int, c_uint, Out<*mut GList>) -> c_int;
type ListAgents = unsafe extern "C-unwind" fn(Api, InOut<Chain<Name>>, Text, Text) -> c_int;

/// `lrmd_api_operations_t`. Callers may replace its functions.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Operations {
    pub(crate) connect: Option<unsafe extern "C-unwind" fn(Api, Text, Out<c_int>) -> c_int>,
    pub(crate) connect_async: Option<unsafe extern "C-unwind" fn(Api, Text, c_int) -> c_int>,
    pub(crate) is_connected: Option<Plain>,
    pub(crate) poke_connection: Option<Plain>,
    pub(crate) disconnect: Option<Plain>,
    pub(crate) register_rsc: Option<unsafe extern "C-unwind" fn(Api, Text, Text, Text, Text, c_uint) -> c_int>,
    pub(crate) get_rsc_info: Option<unsafe extern "C-unwind" fn(Api, Text, c_uint) -> *mut ResourceInfo>,
    pub(crate) get_recurring_ops: Option<Recurring>,
    pub(crate) unregister_rsc: Option<unsafe extern "C-unwind" fn(Api, Text, c_uint) -> c_int>,
    pub(crate) set_callback: Option<unsafe extern "C-unwind" fn(Api, Option<EventCallback>)>,
    pub(crate) exec: Option<Exec>,
    pub(crate) cancel: Option<unsafe extern "C-unwind" fn(Api, Text, Text, c_uint) -> c_int>,
    pub(crate) get_metadata: Option<Metadata>,
    pub(crate) list_agents: Option<ListAgents>,
    pub(crate) list_ocf_providers: Option<unsafe extern "C-unwind" fn(Api, Text, InOut<Chain<Name>>) -> c_int>,
    pub(crate) list_standards: Option<unsafe extern "C-unwind" fn(Api, InOut<Chain<Name>>) -> c_int>,
    pub(crate) exec_alert: Option<ExecAlert>,
    pub(crate) get_metadata_params: Option<MetadataWith>,
}

/// `lrmd_t`. Created by `lrmd_api_new()` and similar functions, freed by `lrmd_api_delete()`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Lrmd {
    pub(crate) operations: Option<Box<Operations>>,
    pub(crate) connection: Share<Lrmd>,
}
