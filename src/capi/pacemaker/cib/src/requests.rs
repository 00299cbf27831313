//! The requests of `cib_api_operations_t`, which all variants share.

use crate::callbacks::{
    cib_client_add_notify_callback, cib_client_del_notify_callback, cib_client_register_callback,
    cib_client_register_callback_full,
};
use crate::convert::{EINVAL, UNSUPPORTED, c_text, text, to_c_node};
use crate::transaction;
use crate::types::{Cib, Operations};
use capi_ffi::pacemaker::{copy, entry, free};
use core_messages::cib::{CallOptions, Command, Operation};
use core_xml::Document;
use std::ffi::{CStr, c_char, c_int};
use std::ptr::{null, null_mut};
use sys_xml::node::{self, XmlNode};

/// Returns the functions that all variants share. Each variant adds its own.
pub(crate) fn operations() -> Operations {
    Operations {
        #[cfg(not(pacemaker_3))]
        set_op_callback: Some(crate::callbacks::cib_client_set_op_callback),
        add_notify_callback: Some(cib_client_add_notify_callback),
        del_notify_callback: Some(cib_client_del_notify_callback),
        register_callback: Some(cib_client_register_callback),
        register_callback_full: Some(cib_client_register_callback_full),
        noop: Some(noop),
        ping: Some(ping),
        query: Some(query),
        query_from: Some(query_from),
        sync: Some(sync),
        sync_from: Some(sync_from),
        #[cfg(not(pacemaker_3))]
        is_master: Some(is_primary),
        set_primary: Some(set_primary),
        #[cfg(not(pacemaker_3))]
        set_master: Some(set_primary),
        set_secondary: Some(set_secondary),
        #[cfg(not(pacemaker_3))]
        set_slave: Some(set_secondary),
        #[cfg(not(pacemaker_3))]
        set_slave_all: Some(set_all_secondary),
        upgrade: Some(upgrade),
        bump_epoch: Some(bump_epoch),
        create: Some(create),
        modify: Some(modify),
        #[cfg(not(pacemaker_3))]
        update: Some(modify),
        replace: Some(replace),
        remove: Some(remove),
        erase: Some(erase),
        #[cfg(not(pacemaker_3))]
        delete_absolute: Some(delete_absolute),
        init_transaction: Some(transaction::begin),
        end_transaction: Some(end_transaction),
        set_user: Some(set_user),
        fetch_schemas: Some(fetch_schemas),
        ..Operations::default()
    }
}

/// Reads a C function's arguments. Returns `None` without an operation.
///
/// # Safety
/// The texts are null or strings. `data` is null or a node.
pub(crate) unsafe fn read_command(
    operation: *const c_char,
    host: *const c_char,
    section: *const c_char,
    data: *const XmlNode,
    options: c_int,
    user: *const c_char,
) -> Option<Command> {
    // SAFETY: null or strings and a node, by the caller's contract
    unsafe {
        Some(Command {
            operation: text(operation)?,
            host: text(host),
            section: text(section),
            data: node::read(data),
            options: CallOptions::from_bits_retain(options.cast_unsigned()),
            user: text(user),
        })
    }
}

/// Returns the user in the environment variable `CIB_user`, or `None` if it is not set.
fn env_user() -> Option<std::ffi::CString> {
    std::env::var_os("CIB_user").and_then(|user| std::ffi::CString::new(user.into_encoded_bytes()).ok())
}

/// The optional arguments of a request.
#[derive(Clone, Copy)]
struct RequestTarget {
    host: *const c_char,
    section: *const c_char,
    data: *mut XmlNode,
    output: *mut *mut XmlNode,
}

const NO_TARGET: RequestTarget = RequestTarget { host: null(), section: null(), data: null_mut(), output: null_mut() };

/// Carries out an operation through the variant's function, as the connection's user. Returns its result, or the call id of
/// an asynchronous request.
///
/// # Safety
/// `cib` is null or of this library. The target is valid for the calling function.
unsafe fn request(cib: *mut Cib, operation: Operation, target: RequestTarget, options: c_int) -> c_int {
    let RequestTarget { host, section, data, output } = target;
    let operation = c_text(operation.name());
    // SAFETY: the caller's contract, passed on
    unsafe {
        let user = cib.as_ref().map_or(null(), |cib| cib.user);
        cib_internal_op(cib, operation.as_ptr(), host, section, data, output, options, user)
    }
}

/// Returns a C caller's call options with the flags in `more` set, too.
fn add_options(options: c_int, more: CallOptions) -> c_int {
    options | more.bits().cast_signed()
}

/// Commits or drops the transaction (`end_transaction()`). It is closed afterwards, whatever the result is.
///
/// # Safety
/// `cib` is null or of this library.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn end_transaction(cib: *mut Cib, commit: bool, options: c_int) -> c_int {
    // SAFETY: the caller's contract, and the transaction's node
    let send =
        |data| unsafe { request(cib, Operation::CommitTransaction, RequestTarget { data, ..NO_TARGET }, options) };
    // SAFETY: the caller's contract, passed on
    unsafe { transaction::end(cib, commit.then_some(send)) }
}

/// Has the variant carry out a request, or adds it to the transaction. The user defaults to `CIB_user` in the environment.
///
/// # Safety
/// `cib` is null or of this library. The texts are null or strings. `data` is null or a node. `output` is null or valid for a
/// write.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn cib_internal_op(
    cib: *mut Cib,
    operation: *const c_char,
    host: *const c_char,
    section: *const c_char,
    data: *mut XmlNode,
    output: *mut *mut XmlNode,
    options: c_int,
    user: *const c_char,
) -> c_int {
    // SAFETY: null or of this library, by the caller's contract
    let Some(delegate) = (unsafe { cib.as_ref() }).map(|cib| cib.delegate) else { return EINVAL };
    let Some(delegate) = delegate else { return UNSUPPORTED };
    let default_user = if user.is_null() { env_user() } else { None };
    let user = default_user.as_deref().map_or(user, CStr::as_ptr);
    if CallOptions::from_bits_retain(options.cast_unsigned()).contains(CallOptions::TRANSACTION) {
        // SAFETY: the caller's contract, passed on
        return unsafe {
            capi_ffi::set(output, null_mut());
            let request = read_command(operation, host, section, data, options, user);
            request.map_or(EINVAL, |request| transaction::add(&mut *cib, &request))
        };
    }
    // SAFETY: the variant's own function, and the caller's contract
    unsafe { delegate(cib, operation, host, section, data, output, options, user) }
}

/// Returns a request's message. Returns null without a token, or if the options contradict each other.
///
/// # Safety
/// The texts are null or strings. `data` is null or a node.
#[entry(on_panic = null_mut(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_create_op(
    call: c_int,
    token: *const c_char,
    operation: *const c_char,
    host: *const c_char,
    section: *const c_char,
    data: *mut XmlNode,
    options: c_int,
    user: *const c_char,
) -> *mut XmlNode {
    // SAFETY: the caller's contract, passed on
    let (token, request) = unsafe { (text(token), read_command(operation, host, section, data, options, user)) };
    match (token, request) {
        (Some(token), Some(request)) if is_consistent(request.options) => to_c_node(&request.document(call, &token)),
        _ => null_mut(),
    }
}

/// Sets the user whose access rules apply to later requests. Null stands for `CIB_user` in the environment.
#[entry]
pub(crate) unsafe extern "C-unwind" fn set_user(cib: *mut Cib, user: *const c_char) {
    // SAFETY: the caller's contract (crm/cib/cib_types.h); copied first, because both strings may be the same
    unsafe {
        if let Some(cib) = cib.as_mut() {
            free(std::mem::replace(&mut cib.user, copy(user)));
        }
    }
}

/// Requests the manager's schemas that are newer than `version`. The caller frees `output`.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn fetch_schemas(
    cib: *mut Cib,
    output: *mut *mut XmlNode,
    version: *const c_char,
    options: c_int,
) -> c_int {
    let (operation, mut wanted) = (c_text(Operation::Schemas.name()), Document::new("schema"));
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on; this function owns the data
    unsafe {
        if let Some(version) = text(version) {
            wanted.set_attribute(wanted.root(), "version", &version);
        }
        let data = to_c_node(&wanted);
        let result = cib_internal_op(cib, operation.as_ptr(), null(), null(), data, output, options, null());
        node::free(data);
        result
    }
}

/// Sends a request that does nothing.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn noop(cib: *mut Cib, options: c_int) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Noop, NO_TARGET, options) }
}

/// Pings the CIB manager; `output` receives its answer.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn ping(cib: *mut Cib, output: *mut *mut XmlNode, options: c_int) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Ping, RequestTarget { output, ..NO_TARGET }, options) }
}

/// Reads a section, or the whole CIB for null. The caller frees `output`.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn query(
    cib: *mut Cib,
    section: *const c_char,
    output: *mut *mut XmlNode,
    options: c_int,
) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Query, RequestTarget { section, output, ..NO_TARGET }, options) }
}

/// Reads a section, or the whole CIB for null, from the manager on `host`. The caller frees `output`.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn query_from(
    cib: *mut Cib,
    host: *const c_char,
    section: *const c_char,
    output: *mut *mut XmlNode,
    options: c_int,
) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Query, RequestTarget { host, section, output, ..NO_TARGET }, options) }
}

/// Requests that the CIB be sent to all nodes.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn sync(cib: *mut Cib, section: *const c_char, options: c_int) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::SyncToAll, RequestTarget { section, ..NO_TARGET }, options) }
}

/// Requests that the CIB be sent to all nodes, and addresses the request to `host`.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn sync_from(
    cib: *mut Cib,
    host: *const c_char,
    section: *const c_char,
    options: c_int,
) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::SyncToAll, RequestTarget { host, section, ..NO_TARGET }, options) }
}

/// Queries synchronously whether the local manager is the primary. Returns 0 if it is.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn is_primary(cib: *mut Cib) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe {
        request(cib, Operation::IsPrimary, NO_TARGET, add_options(0, CallOptions::SCOPE_LOCAL | CallOptions::SYNC_CALL))
    }
}

/// Makes the local manager the primary.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn set_primary(cib: *mut Cib, options: c_int) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Primary, NO_TARGET, add_options(options, CallOptions::SCOPE_LOCAL)) }
}

/// Makes the manager a secondary.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn set_secondary(cib: *mut Cib, options: c_int) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Secondary, NO_TARGET, options) }
}

/// Returns `-EPROTONOSUPPORT` for the deprecated `set_slave_all()`.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn set_all_secondary(_cib: *mut Cib, _options: c_int) -> c_int {
    UNSUPPORTED
}

/// Requests an upgrade of the CIB to the newest schema.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn upgrade(cib: *mut Cib, options: c_int) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Upgrade, NO_TARGET, options) }
}

/// Requests that the CIB's `epoch` be incremented.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn bump_epoch(cib: *mut Cib, options: c_int) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Bump, NO_TARGET, options) }
}

/// Requests that the elements in `data` be added to a section.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn create(
    cib: *mut Cib,
    section: *const c_char,
    data: *mut XmlNode,
    options: c_int,
) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Create, RequestTarget { section, data, ..NO_TARGET }, options) }
}

/// Requests that `data` be merged into the matching element of a section. Also serves as `update()`.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn modify(
    cib: *mut Cib,
    section: *const c_char,
    data: *mut XmlNode,
    options: c_int,
) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Modify, RequestTarget { section, data, ..NO_TARGET }, options) }
}

/// Requests that a section, or the whole CIB, be replaced with `data`.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn replace(
    cib: *mut Cib,
    section: *const c_char,
    data: *mut XmlNode,
    options: c_int,
) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Replace, RequestTarget { section, data, ..NO_TARGET }, options) }
}

/// Requests that the element that matches `data` be deleted from a section.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn remove(
    cib: *mut Cib,
    section: *const c_char,
    data: *mut XmlNode,
    options: c_int,
) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Delete, RequestTarget { section, data, ..NO_TARGET }, options) }
}

/// Requests that the CIB's content be erased.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn erase(cib: *mut Cib, output: *mut *mut XmlNode, options: c_int) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::Erase, RequestTarget { output, ..NO_TARGET }, options) }
}

/// Sends the deprecated absolute delete operation for `data`.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn delete_absolute(
    cib: *mut Cib,
    section: *const c_char,
    data: *mut XmlNode,
    options: c_int,
) -> c_int {
    // SAFETY: the caller's contract (crm/cib/cib_types.h), passed on
    unsafe { request(cib, Operation::AbsoluteDelete, RequestTarget { section, data, ..NO_TARGET }, options) }
}

/// Returns whether the options are consistent: a request that is not broadcast must be local. Pacemaker 3.0 has neither option.
pub(crate) fn is_consistent(options: CallOptions) -> bool {
    cfg!(pacemaker_3) || !options.contains(CallOptions::INHIBIT_BROADCAST) || options.contains(CallOptions::SCOPE_LOCAL)
}

/// Returns the name under which a client registers. Pacemaker 3.0 has the program's name as the default.
///
/// # Safety
/// `name` is null or a string.
pub(crate) unsafe fn client_name(name: *const c_char) -> Option<String> {
    // SAFETY: null or strings
    unsafe {
        text(name).or_else(|| cfg!(pacemaker_3).then(|| text(system_name()).unwrap_or_else(|| "client".to_owned())))
    }
}

/// Returns the program's name as libcrmcommon knows it, or null without libcrmcommon.
pub(crate) fn system_name() -> *const c_char {
    let found = capi_ffi::pacemaker::find_symbol(c"crm_system_name");
    // SAFETY: libcrmcommon's variable, a pointer to a string
    found.map_or(null(), |name| unsafe { name.cast::<*const c_char>().read() })
}
