//! `cib_t`, and the enumerations, callbacks and methods of `crm/cib/cib_types.h`.

use crate::xml::XmlOut;
use capi_ffi::pacemaker::call;
use capi_ffi::{Handle, In, Out, Share, Text};
use glib_sys::{GList, gboolean};
use std::ffi::{c_char, c_int, c_uint, c_void};
use sys_xml::{live::Node, node::XmlNode};

/// `enum cib_variant`.
pub(crate) mod variant {
    pub(crate) const UNDEFINED: u32 = 0;
    pub(crate) const NATIVE: u32 = 1;
    pub(crate) const FILE: u32 = 2;
    pub(crate) const REMOTE: u32 = 3;
}

/// `enum cib_state`.
pub(crate) mod state {
    pub(crate) const CONNECTED_COMMAND: u32 = 0;
    pub(crate) const CONNECTED_QUERY: u32 = 1;
    pub(crate) const DISCONNECTED: u32 = 2;
}

/// `enum cib_conn_type`.
pub(crate) mod purpose {
    pub(crate) const COMMAND: u32 = 0;
    pub(crate) const QUERY: u32 = 1;
    pub(crate) const NONE: u32 = 2;
    pub(crate) const COMMAND_NONBLOCKING: u32 = 3;
}

/// A callback for the replies to all asynchronous requests: message, call id, result, output.
pub(crate) type OpCallback = extern "C-unwind" fn(Option<Node>, c_int, c_int, Option<Node>);
/// A callback for events: name, message.
pub(crate) type NotifyCallback = extern "C-unwind" fn(Text, Option<Node>);
/// A callback for the reply to one request: message, call id, result, output, the caller's data.
pub(crate) type CallCallback = unsafe extern "C-unwind" fn(Option<Node>, c_int, c_int, Option<Node>, *mut c_void);
/// A function that frees a caller's data.
pub(crate) type FreeFunction = unsafe extern "C-unwind" fn(*mut c_void);

/// A caller's function for the end of a connection, which gets the `cib_t`. Only C callers create one.
#[repr(transparent)]
#[derive(Clone, Copy, Debug)]
pub(crate) struct Dnotify(unsafe extern "C-unwind" fn(*mut c_void));

impl Dnotify {
    /// Calls the function, unless the `cib_t` has been freed and is null.
    pub(crate) fn call(self, object: *mut Cib) {
        if !object.is_null() {
            // SAFETY: `set_connection_dnotify()` in crm/cib/cib_types.h: the argument is the `cib_t`, which still exists
            call(|| unsafe { self.0(object.cast()) });
        }
    }
}

/// `cib_t`, followed by the fields that 2.1.5 lacks. Callers may read all fields, and set `call_timeout`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Cib {
    pub(crate) state: u32,
    pub(crate) purpose: u32,
    pub(crate) variant: u32,
    pub(crate) call_id: c_int,
    /// Seconds.
    pub(crate) call_timeout: c_int,
    pub(crate) connection: Share<Cib>,
    pub(crate) delegate: Option<Delegate>,
    pub(crate) notify_list: *mut GList,
    #[cfg(not(pacemaker_3))]
    pub(crate) op_callback: Option<OpCallback>,
    pub(crate) cmds: Box<Operations>,
    pub(crate) transaction: *mut XmlNode,
    pub(crate) user: *const c_char,
}

/// The function that carries out requests: connection, operation, host, section, data, output, options, user.
pub(crate) type Delegate =
    unsafe extern "C-unwind" fn(Handle<Cib>, Text, Text, Text, Option<Node>, XmlOut, c_int, Text) -> c_int;

type Plain = Option<unsafe extern "C-unwind" fn(Handle<Cib>) -> c_int>;
type WithOptions = Option<unsafe extern "C-unwind" fn(Handle<Cib>, c_int) -> c_int>;
type WithOutput = Option<unsafe extern "C-unwind" fn(Handle<Cib>, XmlOut, c_int) -> c_int>;
type WithSection = Option<unsafe extern "C-unwind" fn(Handle<Cib>, Text, c_int) -> c_int>;
type WithData = Option<unsafe extern "C-unwind" fn(Handle<Cib>, Text, Option<Node>, c_int) -> c_int>;
type Notify = Option<unsafe extern "C-unwind" fn(Handle<Cib>, Text<'static>, Option<NotifyCallback>) -> c_int>;

type RegisterFull = Option<
    unsafe extern "C-unwind" fn(
        Handle<Cib>,
        c_int,
        c_int,
        gboolean,
        *mut c_void,
        Text<'static>,
        Option<CallCallback>,
        Option<FreeFunction>,
    ) -> gboolean,
>;

/// `cib_api_operations_t`, followed by the methods that 2.1.5 lacks.
#[repr(C)]
#[derive(Debug, Default)]
#[allow(missing_docs, reason = "crm/cib/cib_types.h says what each does")]
pub(crate) struct Operations {
    pub(crate) signon: Option<unsafe extern "C-unwind" fn(Handle<Cib>, Text, c_uint) -> c_int>,
    #[cfg(not(pacemaker_3))]
    pub(crate) signon_raw: Option<unsafe extern "C-unwind" fn(Handle<Cib>, Text, c_uint, Out<c_int>) -> c_int>,
    pub(crate) signoff: Plain,
    pub(crate) free: Plain,
    #[cfg(not(pacemaker_3))]
    pub(crate) set_op_callback: Option<unsafe extern "C-unwind" fn(Handle<Cib>, Option<OpCallback>) -> c_int>,
    pub(crate) add_notify_callback: Notify,
    pub(crate) del_notify_callback: Notify,
    pub(crate) set_connection_dnotify: Option<unsafe extern "C-unwind" fn(Handle<Cib>, Option<Dnotify>) -> c_int>,
    #[cfg(not(pacemaker_3))]
    pub(crate) inputfd: Plain,
    pub(crate) noop: WithOptions,
    pub(crate) ping: WithOutput,
    pub(crate) query: Option<unsafe extern "C-unwind" fn(Handle<Cib>, Text, XmlOut, c_int) -> c_int>,
    pub(crate) query_from: Option<unsafe extern "C-unwind" fn(Handle<Cib>, Text, Text, XmlOut, c_int) -> c_int>,
    #[cfg(not(pacemaker_3))]
    pub(crate) is_master: Plain,
    #[cfg(not(pacemaker_3))]
    pub(crate) set_master: WithOptions,
    #[cfg(not(pacemaker_3))]
    pub(crate) set_slave: WithOptions,
    #[cfg(not(pacemaker_3))]
    pub(crate) set_slave_all: WithOptions,
    pub(crate) sync: WithSection,
    pub(crate) sync_from: Option<unsafe extern "C-unwind" fn(Handle<Cib>, Text, Text, c_int) -> c_int>,
    pub(crate) upgrade: WithOptions,
    pub(crate) bump_epoch: WithOptions,
    pub(crate) create: WithData,
    pub(crate) modify: WithData,
    #[cfg(not(pacemaker_3))]
    pub(crate) update: WithData,
    pub(crate) replace: WithData,
    pub(crate) remove: WithData,
    pub(crate) erase: WithOutput,
    #[cfg(not(pacemaker_3))]
    pub(crate) delete_absolute: WithData,
    #[cfg(not(pacemaker_3))]
    pub(crate) quit: WithOptions,
    pub(crate) register_notification: Option<unsafe extern "C-unwind" fn(Handle<Cib>, Text, c_int) -> c_int>,
    pub(crate) register_callback: Option<
        unsafe extern "C-unwind" fn(
            Handle<Cib>,
            c_int,
            c_int,
            gboolean,
            *mut c_void,
            Text<'static>,
            Option<CallCallback>,
        ) -> gboolean,
    >,
    pub(crate) register_callback_full: RegisterFull,
    pub(crate) set_primary: WithOptions,
    pub(crate) set_secondary: WithOptions,
    pub(crate) client_id: Option<unsafe extern "C-unwind" fn(In<Cib>, Out<*const c_char>, Out<*const c_char>) -> c_int>,
    pub(crate) init_transaction: Plain,
    pub(crate) end_transaction: Option<unsafe extern "C-unwind" fn(Handle<Cib>, bool, c_int) -> c_int>,
    pub(crate) set_user: Option<unsafe extern "C-unwind" fn(Handle<Cib>, Text)>,
    pub(crate) fetch_schemas: Option<unsafe extern "C-unwind" fn(Handle<Cib>, XmlOut, Text, c_int) -> c_int>,
}
