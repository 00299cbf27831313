//! The table of a `cib_t`'s methods, and the methods that a [`Variant`] implements.

use crate::codes::{EINVAL, ENOTCONN};
use crate::connection::{Connection, Variant};
use crate::types::{Cib, Dnotify, Operations, variant};
use crate::xml::XmlOut;
use crate::{notifications, replies, requests, transaction};
use capi_ffi::pacemaker::entry;
use capi_ffi::{Handle, In, Out, Text, write_optional};
use std::ffi::{c_char, c_int, c_uint};
use std::rc::Rc;
use sys_xml::live::Node;

/// Returns the methods for a value of `enum cib_variant`. Those that upstream's variant lacks are null.
pub(crate) fn table(kind: u32) -> Operations {
    let mut table = Operations {
        add_notify_callback: Some(notifications::cib_client_add_notify_callback),
        del_notify_callback: Some(notifications::cib_client_del_notify_callback),
        register_callback: Some(replies::cib_client_register_callback),
        register_callback_full: Some(replies::cib_client_register_callback_full),
        init_transaction: Some(transaction::begin),
        end_transaction: Some(transaction::end),
        set_user: Some(set_user),
        #[cfg(not(pacemaker_3))]
        set_op_callback: Some(replies::cib_client_set_op_callback),
        ..requests::table()
    };

    if kind != variant::UNDEFINED {
        table.signon = Some(sign_on);
        table.signoff = Some(sign_off);
        table.free = Some(free);
        table.client_id = Some(client_id);
        table.register_notification = Some(cib_native_register_notification);
        table.set_connection_dnotify = Some(set_dnotify);
    }

    #[cfg(not(pacemaker_3))]
    match kind {
        variant::NATIVE => table.signon_raw = Some(crate::native::cib_native_signon_raw),
        variant::FILE | variant::REMOTE => table.inputfd = Some(input_descriptor),
        _ => {}
    }
    table
}

/// Calls a method of a connection's variant. Returns `None` for null, and without a variant.
fn with_variant(cib: Handle<Cib>, method: impl FnOnce(&dyn Variant, &Rc<Connection>) -> c_int) -> Option<c_int> {
    let cib = cib.state()?;
    Some(method(cib.variant()?, &cib))
}

/// Connects.
#[entry(on_panic = ENOTCONN)]
pub(crate) unsafe extern "C-unwind" fn sign_on(cib: Handle<Cib>, name: Text, purpose: c_uint) -> c_int {
    with_variant(cib, |variant, cib| variant.sign_on(cib, name, purpose)).unwrap_or(EINVAL)
}

/// Disconnects.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn sign_off(cib: Handle<Cib>) -> c_int {
    with_variant(cib, |variant, cib| variant.sign_off(cib)).unwrap_or(EINVAL)
}

/// Signs off and frees the `cib_t`.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn free(cib: Handle<Cib>) -> c_int {
    cib.state().map_or(EINVAL, Connection::free)
}

/// Carries out a request (`delegate_fn`). Returns its result, or the call id of an asynchronous request.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn perform(
    cib: Handle<Cib>,
    operation: Text,
    host: Text,
    section: Text,
    data: Option<Node>,
    output: XmlOut,
    options: c_int,
    user: Text,
) -> c_int {
    let command = requests::read_command(operation, host, section, data, options, user);
    cib.state().map_or(EINVAL, |cib| cib.perform(command).store(output))
}

/// Gets the client's ids for asynchronous and for synchronous requests.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn client_id(
    cib: In<Cib>,
    for_async: Out<*const c_char>,
    for_sync: Out<*const c_char>,
) -> c_int {
    let Some(ids) = cib.and_then(Cib::client_ids) else { return EINVAL };
    write_optional(for_async, ids.for_async);
    write_optional(for_sync, ids.for_sync);
    0
}

/// Subscribes to an event, or unsubscribes. Upstream's header declares this method under the name of the local variant.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_native_register_notification(cib: Handle<Cib>, event: Text, enabled: c_int) -> c_int {
    with_variant(cib, |variant, cib| variant.subscribe(cib, event.decoded().as_deref(), enabled != 0)).unwrap_or(EINVAL)
}

/// Sets the callback for the end of the connection. As upstream's local variant does, returns 0 for null.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn set_dnotify(cib: Handle<Cib>, notify: Option<Dnotify>) -> c_int {
    with_variant(cib, |variant, _| variant.set_dnotify(notify)).unwrap_or(0)
}

/// Returns the descriptor on which events arrive.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn input_descriptor(cib: Handle<Cib>) -> c_int {
    with_variant(cib, |variant, _| variant.descriptor()).unwrap_or(EINVAL)
}

/// Sets the user whose access rules apply to later requests. Null stands for `CIB_user` in the environment.
#[entry]
unsafe extern "C-unwind" fn set_user(cib: Handle<Cib>, user: Text) {
    if let Some(cib) = cib.state() {
        cib.set_user(user.to_c_string());
    }
}
