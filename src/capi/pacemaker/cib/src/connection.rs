//! The state behind a `cib_t`, and the trait for what differs between a local manager, a remote one and a file.
//!
//! Callers read the fields of `cib_t`, and a callback may free it at any time. So the library works on a shared [`Connection`],
//! which outlives the structure and then counts as disconnected. The connection owns whatever the public fields point to.

use crate::codes::{EINVAL, ENOTCONN, UNSUPPORTED};
use crate::subscribers::Subscribers;
use crate::types::{Cib, Delegate, Dnotify, OpCallback, Operations, purpose, state, variant};
use crate::xml::{Tree, XmlOut, to_node};
use capi_ffi::pacemaker::{log, results};
use capi_ffi::{Backlink, Object, Share, Text};
use core_messages::cib::{CallOptions, Command, Operation};
use core_xml::Document;
use glib_sys::GList;
use pacemaker_client::CallId;
use std::any::Any;
use std::cell::{Cell, RefCell};
use std::ffi::{CString, c_char, c_int, c_uint};
use std::ptr::{null, null_mut};
use std::rc::Rc;
use sys_cib::CibFile;

/// The result without a transaction. `pcmk_rc_no_transaction` has no legacy code of its own.
pub(crate) const NO_TRANSACTION: c_int = -results::ERR_GENERIC;
pub(crate) const NO_TRANSACTION_TEXT: &str = "No active transaction found";

/// One way to reach a CIB. Results are 0 or a negative code.
pub(crate) trait Variant: Any {
    /// Returns its value of `enum cib_variant`.
    fn kind(&self) -> u32;

    /// Connects as `name`, for a purpose of `enum cib_conn_type`.
    fn sign_on(&self, cib: &Rc<Connection>, name: Text, purpose: c_uint) -> c_int;

    /// Disconnects. The caller may sign on again.
    fn sign_off(&self, cib: &Connection) -> c_int;

    /// Disconnects for good, because the `cib_t` is about to be freed.
    fn shut_down(&self, cib: &Connection) -> c_int;

    /// Carries out a request, or sends it. Only called while signed on.
    fn perform(&self, cib: &Connection, command: Command) -> Outcome;

    /// Returns the client's ids.
    fn client_ids(&self) -> ClientIds;

    /// Logs that a request names no operation.
    fn log_missing_operation(&self) {}

    /// Subscribes to an event, or unsubscribes.
    fn subscribe(&self, _cib: &Connection, _event: Option<&str>, _is_wanted: bool) -> c_int {
        UNSUPPORTED
    }

    /// Sets the callback for the end of the connection.
    fn set_dnotify(&self, _notify: Option<Dnotify>) -> c_int {
        UNSUPPORTED
    }

    /// Handles a connection that the main loop has found closed.
    fn handle_loss(&self, _cib: &Connection) {}

    /// Returns the descriptor on which events arrive.
    #[cfg(not(pacemaker_3))]
    fn descriptor(&self) -> c_int {
        UNSUPPORTED
    }
}

/// The ids under which a manager knows a client. Each is null, or a string that is valid until the client signs off.
pub(crate) struct ClientIds {
    pub(crate) for_async: *const c_char,
    pub(crate) for_sync: *const c_char,
}

/// How a request has ended for its caller.
pub(crate) enum Outcome {
    /// It has not begun. The caller's output stays as it is.
    Refused(c_int),
    /// It has no output. The code is its result, or the call id of an asynchronous request.
    Code(c_int),
    /// It has a result and an output, which may also describe a failure.
    Output(c_int, Document),
}

impl Outcome {
    /// Creates the outcome of a request that was carried out.
    pub(crate) fn new(code: c_int, output: Option<Document>) -> Outcome {
        output.map_or(Outcome::Code(code), |output| Outcome::Output(code, output))
    }

    /// Returns the code and the output.
    pub(crate) fn into_parts(self) -> (c_int, Option<Document>) {
        match self {
            Outcome::Refused(code) | Outcome::Code(code) => (code, None),
            Outcome::Output(code, output) => (code, Some(output)),
        }
    }

    /// Hands the output to a caller who wants it, and returns the code.
    pub(crate) fn store(self, place: XmlOut) -> c_int {
        if let Outcome::Refused(code) = self {
            return code;
        }

        let (code, output) = self.into_parts();
        if let Some(place) = place {
            place.write(output.as_ref().and_then(to_node));
        }
        code
    }
}

// SAFETY: the structure owns this share
unsafe impl Object for Cib {
    type State = Connection;

    fn state(&self) -> *const Connection {
        self.connection.as_ptr()
    }
}

impl Cib {
    /// Returns the client's ids, or `None` without a variant.
    pub(crate) fn client_ids(&self) -> Option<ClientIds> {
        Some(self.connection.get()?.variant()?.client_ids())
    }
}

/// The state behind a `cib_t`.
pub(crate) struct Connection {
    object: Backlink<Cib>,
    /// `None` for `cib_new_variant()`.
    variant: Option<Box<dyn Variant>>,
    subscribers: Subscribers,
    /// The requests of the open transaction.
    transaction: Cell<Option<Tree>>,
    /// The user of `set_user()`.
    user: RefCell<Option<CString>>,
}

impl Connection {
    /// Creates a disconnected `cib_t` with these methods. It gets the `delegate` only if it has a variant.
    pub(crate) fn create(variant: Option<Box<dyn Variant>>, methods: Operations, delegate: Delegate) -> Rc<Connection> {
        let kind = variant.as_ref().map_or(variant::UNDEFINED, |variant| variant.kind());
        let object = Box::into_raw(Box::new(Cib {
            state: state::DISCONNECTED,
            purpose: purpose::NONE,
            variant: kind,
            call_id: 1,
            call_timeout: 0,
            connection: Share::NONE,
            delegate: variant.is_some().then_some(delegate),
            notify_list: null_mut(),
            #[cfg(not(pacemaker_3))]
            op_callback: None,
            cmds: Box::new(methods),
            transaction: null_mut(),
            user: null(),
        }));

        let connection = Rc::new(Connection {
            // SAFETY: initialised above, and only `free` frees it, after `take`; `Cib::client_ids` does not use the link
            object: unsafe { Backlink::new(object) },
            variant,
            subscribers: Subscribers::default(),
            transaction: Cell::default(),
            user: RefCell::default(),
        });

        // SAFETY: the box from above, which nobody else knows yet
        unsafe { (*object).connection = Share::new(Rc::clone(&connection)) };
        connection
    }

    /// Signs off and frees the `cib_t`.
    pub(crate) fn free(self: Rc<Self>) -> c_int {
        let result = self.variant().map_or(0, |variant| variant.shut_down(&self));

        // A callback of the sign-off may have freed it already.
        let object = self.object.take();
        if !object.is_null() {
            // SAFETY: the box of `create`, which `take` returns only once
            drop(unsafe { Box::from_raw(object) });
        }
        result
    }

    /// Returns the `cib_t`, or null once it is freed.
    pub(crate) fn as_ptr(&self) -> *mut Cib {
        self.object.as_ptr()
    }

    pub(crate) fn variant(&self) -> Option<&dyn Variant> {
        self.variant.as_deref()
    }

    /// Returns the variant if it is a `V`, for the functions that only one variant has.
    pub(crate) fn variant_as<V: Variant>(&self) -> Option<&V> {
        (self.variant()? as &dyn Any).downcast_ref()
    }

    /// Returns the value of `enum cib_variant`.
    pub(crate) fn kind(&self) -> u32 {
        self.variant().map_or(variant::UNDEFINED, Variant::kind)
    }

    /// Has the variant carry out a request, or adds it to the transaction. The user defaults to `CIB_user` in the environment.
    /// `command` is `None` if the caller has named no operation.
    pub(crate) fn submit(&self, mut command: Option<Command>) -> Outcome {
        if self.variant.is_none() {
            return Outcome::Refused(UNSUPPORTED);
        }

        if let Some(command) = &mut command {
            command.user = command.user.take().or_else(|| sys_os::variable("CIB_user"));
            if command.options.contains(CallOptions::TRANSACTION) {
                return Outcome::Code(self.add_to_transaction(command));
            }
        }
        self.perform(command)
    }

    /// Adds a request to the open transaction. Returns 0 or a negative code.
    fn add_to_transaction(&self, request: &Command) -> c_int {
        if !self.is_signed_on() {
            return ENOTCONN;
        }
        if self.kind() == variant::FILE && CibFile::operation_of(request).is_none() {
            return UNSUPPORTED;
        }

        let message = request.document(self.next_call().0, "");
        let (code, reason) = if !Operation::named(&request.operation).is_some_and(Operation::is_transactional) {
            (-libc::EOPNOTSUPP, "Transactions do not support it")
        } else if request.host.is_some() {
            (-libc::EOPNOTSUPP, "It is for a specific node")
        } else if let Some(mut requests) = self.replace_transaction(None) {
            let is_added = requests.append(&message);
            self.replace_transaction(Some(requests));
            if is_added {
                return 0;
            }
            (EINVAL, "Its data nests too deep")
        } else {
            (NO_TRANSACTION, NO_TRANSACTION_TEXT)
        };

        log!(
            Error,
            c"cib__extend_transaction",
            "Failed to add '{}' operation to transaction: {reason}",
            request.operation
        );
        code
    }

    /// Has the variant carry out a request as it is.
    pub(crate) fn perform(&self, command: Option<Command>) -> Outcome {
        let Some(variant) = self.variant() else { return Outcome::Refused(EINVAL) };
        if !self.is_signed_on() {
            let clears_output = cfg!(pacemaker_3) && variant.kind() == variant::FILE;
            return if clears_output { Outcome::Code(ENOTCONN) } else { Outcome::Refused(ENOTCONN) };
        }

        let Some(command) = command else {
            variant.log_missing_operation();
            return Outcome::Code(EINVAL);
        };
        variant.perform(self, command)
    }

    pub(crate) fn is_signed_on(&self) -> bool {
        self.object.get(|cib| cib.state != state::DISCONNECTED).unwrap_or(false)
    }

    /// Sets the value of `enum cib_state`.
    pub(crate) fn set_state(&self, state: u32) {
        self.object.set(|cib| &mut cib.state, state);
    }

    /// Marks the `cib_t` as signed on for commands.
    pub(crate) fn set_signed_on(&self) {
        self.set_state(state::CONNECTED_COMMAND);
        self.object.set(|cib| &mut cib.purpose, purpose::COMMAND);
    }

    /// Marks the `cib_t` as signed off, and drops its open transaction.
    pub(crate) fn set_signed_off(&self) {
        self.replace_transaction(None);
        self.set_state(state::DISCONNECTED);
        self.object.set(|cib| &mut cib.purpose, purpose::NONE);
    }

    /// Returns the id for a new request. Ids restart at 1 after an overflow.
    pub(crate) fn next_call(&self) -> CallId {
        let call = CallId(self.object.get(|cib| cib.call_id).unwrap_or(0)).next();
        self.object.set(|cib| &mut cib.call_id, call.0);
        call
    }

    /// Returns the timeout of requests in seconds. Each variant has its own meaning for 0 and less.
    pub(crate) fn call_timeout(&self) -> c_int {
        self.object.get(|cib| cib.call_timeout).unwrap_or(0)
    }

    pub(crate) fn set_call_timeout(&self, seconds: c_int) {
        self.object.set(|cib| &mut cib.call_timeout, seconds);
    }

    /// Returns the callback for all replies, which only 2.1 has.
    pub(crate) fn op_callback(&self) -> Option<OpCallback> {
        #[cfg(pacemaker_3)]
        return None;
        #[cfg(not(pacemaker_3))]
        self.object.get(|cib| cib.op_callback).flatten()
    }

    #[cfg(not(pacemaker_3))]
    pub(crate) fn set_op_callback(&self, callback: Option<OpCallback>) {
        self.object.set(|cib| &mut cib.op_callback, callback);
    }

    /// Returns the user of `set_user()`.
    pub(crate) fn user(&self) -> Option<String> {
        Text::from(self.user.borrow().as_deref()).owned()
    }

    pub(crate) fn set_user(&self, user: Option<CString>) {
        self.user.replace(user);
        self.object.set(|cib| &mut cib.user, Text::from(self.user.borrow().as_deref()).as_ptr());
    }

    /// Sets the open transaction, and returns the former one.
    pub(crate) fn replace_transaction(&self, requests: Option<Tree>) -> Option<Tree> {
        self.object.set(|cib| &mut cib.transaction, requests.as_ref().map_or(null_mut(), Tree::as_ptr));
        self.transaction.replace(requests)
    }

    /// Returns the callbacks for events.
    pub(crate) fn subscribers(&self) -> &Subscribers {
        &self.subscribers
    }

    /// Shows callers the list of those callbacks.
    pub(crate) fn set_notify_list(&self, list: *mut GList) {
        self.object.set(|cib| &mut cib.notify_list, list);
    }
}
