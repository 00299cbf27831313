//! The structures of `crm/cib/cib_types.h` and `crm/cib/internal.h`.

use glib_sys::{GList, gboolean, gpointer};
use std::ffi::{c_char, c_int, c_uint, c_void};
use sys_xml::node::XmlNode;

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
pub(crate) mod connection {
    pub(crate) const COMMAND: u32 = 0;
    pub(crate) const QUERY: u32 = 1;
    pub(crate) const NONE: u32 = 2;
    pub(crate) const COMMAND_NONBLOCKING: u32 = 3;
}

/// A callback for the replies to all asynchronous requests: message, call id, result, output.
pub(crate) type OpCallback = unsafe extern "C-unwind" fn(*const XmlNode, c_int, c_int, *mut XmlNode);
/// A callback for events: name, message.
pub(crate) type NotifyCallback = unsafe extern "C-unwind" fn(*const c_char, *mut XmlNode);
/// A callback for the reply to one request: message, call id, result, output, the caller's data.
pub(crate) type CallCallback = unsafe extern "C-unwind" fn(*mut XmlNode, c_int, c_int, *mut XmlNode, *mut c_void);
/// A function that frees a caller's data.
pub(crate) type FreeFunction = unsafe extern "C-unwind" fn(*mut c_void);
/// A callback for a lost connection.
pub(crate) type Dnotify = unsafe extern "C-unwind" fn(gpointer);

/// The function of a variant that carries out requests.
pub(crate) type Delegate = unsafe extern "C-unwind" fn(
    *mut Cib,
    *const c_char,
    *const c_char,
    *const c_char,
    *mut XmlNode,
    *mut *mut XmlNode,
    c_int,
    *const c_char,
) -> c_int;

/// `cib_op_t`: operation, options, section, request, input, CIB, result, answer.
pub(crate) type Process = unsafe extern "C-unwind" fn(
    *const c_char,
    c_int,
    *const c_char,
    *mut XmlNode,
    *mut XmlNode,
    *mut XmlNode,
    *mut *mut XmlNode,
    *mut *mut XmlNode,
) -> c_int;

type Plain = Option<unsafe extern "C-unwind" fn(*mut Cib) -> c_int>;
type WithOptions = Option<unsafe extern "C-unwind" fn(*mut Cib, c_int) -> c_int>;
type WithOutput = Option<unsafe extern "C-unwind" fn(*mut Cib, *mut *mut XmlNode, c_int) -> c_int>;
type WithSection = Option<unsafe extern "C-unwind" fn(*mut Cib, *const c_char, c_int) -> c_int>;
type WithData = Option<unsafe extern "C-unwind" fn(*mut Cib, *const c_char, *mut XmlNode, c_int) -> c_int>;
type Notify = Option<unsafe extern "C-unwind" fn(*mut Cib, *const c_char, Option<NotifyCallback>) -> c_int>;

type RegisterFull = Option<
    unsafe extern "C-unwind" fn(
        *mut Cib,
        c_int,
        c_int,
        gboolean,
        *mut c_void,
        *const c_char,
        Option<CallCallback>,
        Option<FreeFunction>,
    ) -> gboolean,
>;

/// `cib_api_operations_t`, followed by the methods that 2.1.5 lacks.
#[repr(C)]
#[derive(Debug, Default)]
#[allow(missing_docs, reason = "crm/cib/cib_types.h says what each does")]
pub(crate) struct Operations {
    pub(crate) signon: Option<unsafe extern "C-unwind" fn(*mut Cib, *const c_char, c_uint) -> c_int>,
    #[cfg(not(pacemaker_3))]
    pub(crate) signon_raw: Option<unsafe extern "C-unwind" fn(*mut Cib, *const c_char, c_uint, *mut c_int) -> c_int>,
    pub(crate) signoff: Plain,
    pub(crate) free: Plain,
    #[cfg(not(pacemaker_3))]
    pub(crate) set_op_callback: Option<unsafe extern "C-unwind" fn(*mut Cib, Option<OpCallback>) -> c_int>,
    pub(crate) add_notify_callback: Notify,
    pub(crate) del_notify_callback: Notify,
    pub(crate) set_connection_dnotify: Option<unsafe extern "C-unwind" fn(*mut Cib, Option<Dnotify>) -> c_int>,
    #[cfg(not(pacemaker_3))]
    pub(crate) inputfd: Plain,
    pub(crate) noop: WithOptions,
    pub(crate) ping: WithOutput,
    pub(crate) query: Option<unsafe extern "C-unwind" fn(*mut Cib, *const c_char, *mut *mut XmlNode, c_int) -> c_int>,
    pub(crate) query_from:
        Option<unsafe extern "C-unwind" fn(*mut Cib, *const c_char, *const c_char, *mut *mut XmlNode, c_int) -> c_int>,
    #[cfg(not(pacemaker_3))]
    pub(crate) is_master: Plain,
    #[cfg(not(pacemaker_3))]
    pub(crate) set_master: WithOptions,
    #[cfg(not(pacemaker_3))]
    pub(crate) set_slave: WithOptions,
    #[cfg(not(pacemaker_3))]
    pub(crate) set_slave_all: WithOptions,
    pub(crate) sync: WithSection,
    pub(crate) sync_from: Option<unsafe extern "C-unwind" fn(*mut Cib, *const c_char, *const c_char, c_int) -> c_int>,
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
    pub(crate) register_notification: Option<unsafe extern "C-unwind" fn(*mut Cib, *const c_char, c_int) -> c_int>,
    pub(crate) register_callback: Option<
        unsafe extern "C-unwind" fn(
            *mut Cib,
            c_int,
            c_int,
            gboolean,
            *mut c_void,
            *const c_char,
            Option<CallCallback>,
        ) -> gboolean,
    >,
    pub(crate) register_callback_full: RegisterFull,
    pub(crate) set_primary: WithOptions,
    pub(crate) set_secondary: WithOptions,
    pub(crate) client_id:
        Option<unsafe extern "C-unwind" fn(*const Cib, *mut *const c_char, *mut *const c_char) -> c_int>,
    pub(crate) init_transaction: Plain,
    pub(crate) end_transaction: Option<unsafe extern "C-unwind" fn(*mut Cib, bool, c_int) -> c_int>,
    pub(crate) set_user: Option<unsafe extern "C-unwind" fn(*mut Cib, *const c_char)>,
    pub(crate) fetch_schemas:
        Option<unsafe extern "C-unwind" fn(*mut Cib, *mut *mut XmlNode, *const c_char, c_int) -> c_int>,
}

/// `cib_t`, followed by the fields that 2.1.5 lacks. Created by `cib_new()` and similar functions, freed by
/// `cib_delete()`. Callers read its fields.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Cib {
    pub(crate) state: u32,
    pub(crate) kind: u32,
    pub(crate) variant: u32,
    pub(crate) call_id: c_int,
    /// Seconds.
    pub(crate) call_timeout: c_int,
    /// The variant's private data.
    pub(crate) own: *mut c_void,
    pub(crate) delegate: Option<Delegate>,
    /// A list of [`NotifyClient`]s.
    pub(crate) notify_list: *mut GList,
    #[cfg(not(pacemaker_3))]
    pub(crate) op_callback: Option<OpCallback>,
    pub(crate) cmds: *mut Operations,
    /// The requests of the open transaction, or null.
    pub(crate) transaction: *mut XmlNode,
    /// The user of all requests: null or allocated with malloc(3).
    pub(crate) user: *mut c_char,
}

impl Cib {
    /// Returns the callback for all replies, which only 2.1 has.
    pub(crate) fn op_callback(&self) -> Option<OpCallback> {
        #[cfg(pacemaker_3)]
        return None;
        #[cfg(not(pacemaker_3))]
        self.op_callback
    }

    /// Returns the id for a new request. Ids restart at 1 after an overflow.
    pub(crate) fn next_call(&mut self) -> c_int {
        self.call_id = pacemaker_client::CallId(self.call_id).next().0;
        self.call_id
    }
}

/// `cib_notify_client_t`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct NotifyClient {
    pub(crate) event: *const c_char,
    pub(crate) object_id: *const c_char,
    pub(crate) object_type: *const c_char,
    pub(crate) callback: Option<NotifyCallback>,
}

/// `cib_callback_client_t`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct CallbackClient {
    pub(crate) callback: Option<CallCallback>,
    pub(crate) id: *const c_char,
    pub(crate) user_data: *mut c_void,
    pub(crate) only_success: gboolean,
    pub(crate) timer: *mut Timer,
    pub(crate) free_function: Option<FreeFunction>,
}

/// `struct timer_rec_s`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Timer {
    pub(crate) call_id: c_int,
    /// Milliseconds.
    pub(crate) timeout: c_int,
    pub(crate) source: c_uint,
    pub(crate) cib: *mut Cib,
}
