//! Collects requests in a transaction, which the manager or the file then carries out completely or not at all.
//!
//! Counterpart: parts of `lib/cib/cib_client.c` and `cib_utils.c` (since 2.1.7). Nothing is sent before the commit.

use crate::convert::{EINVAL, ENOTCONN, UNSUPPORTED, to_c_node};
use crate::types::{Cib, state, variant};
use capi_ffi::pacemaker::{entry, log, results};
use core_messages::cib::{Command, Operation, TRANSACTION};
use core_xml::Document;
use std::ffi::c_int;
use std::ptr::null_mut;
use sys_cib::CibFile;
use sys_xml::node::{self, XmlNode};

/// `-pcmk_err_already`.
const ALREADY: c_int = -215;
/// The result without a transaction. `pcmk_rc_no_transaction` has no legacy code of its own.
const NO_TRANSACTION: c_int = -results::ERR_GENERIC;
const NO_TRANSACTION_TEXT: &str = "No active transaction found";

/// Adds a request to the open transaction. Returns 0 or a negative code.
pub(crate) fn add(cib: &mut Cib, request: &Command) -> c_int {
    if cib.state == state::DISCONNECTED {
        return ENOTCONN;
    }
    if cib.variant == variant::FILE && CibFile::operation_of(request).is_none() {
        return UNSUPPORTED;
    }
    let message = request.document(cib.next_call(), "");
    let is_supported = Operation::named(&request.operation).is_some_and(Operation::is_transactional);
    let (code, reason) = if !is_supported {
        (-libc::EOPNOTSUPP, "Transactions do not support it")
    } else if request.host.is_some() {
        (-libc::EOPNOTSUPP, "It is for a specific node")
    } else if cib.transaction.is_null() {
        (NO_TRANSACTION, NO_TRANSACTION_TEXT)
    // SAFETY: an element that `begin` has created
    } else if unsafe { node::append(cib.transaction, &message) } {
        return 0;
    } else {
        (EINVAL, "Its data nests too deep")
    };
    log!(Error, c"cib__extend_transaction", "Failed to add '{}' operation to transaction: {reason}", request.operation);
    code
}

/// Drops the open transaction, if there is one.
pub(crate) fn discard(cib: &mut Cib) {
    // SAFETY: null or the `cib_t`'s own node
    unsafe { node::free(std::mem::replace(&mut cib.transaction, null_mut())) };
}

/// Closes the transaction, and passes its requests to `commit` if there is that. Returns its result.
///
/// # Safety
/// `cib` is null or of this library.
pub(crate) unsafe fn end(cib: *mut Cib, commit: Option<impl FnOnce(*mut XmlNode) -> c_int>) -> c_int {
    // SAFETY: the caller's contract
    let Some(open) = (unsafe { cib.as_mut() }) else { return EINVAL };
    // taken out first: a callback of the commit may sign off, or open the next transaction
    let requests = std::mem::replace(&mut open.transaction, null_mut());
    if commit.is_some() && requests.is_null() {
        log!(Error, c"cib_client_end_transaction", "Failed to commit transaction: {NO_TRANSACTION_TEXT}");
        return NO_TRANSACTION;
    }
    let result = commit.map_or(0, |commit| commit(requests));
    // SAFETY: null, or a node that this function owns
    unsafe { node::free(requests) };
    result
}

/// Opens a transaction (`init_transaction()`). Fails if one is open.
///
/// # Safety
/// `cib` is null or of this library.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn begin(cib: *mut Cib) -> c_int {
    // SAFETY: the caller's contract
    let Some(cib) = (unsafe { cib.as_mut() }) else { return EINVAL };
    if !cib.transaction.is_null() {
        log!(
            Error,
            c"cib_client_init_transaction",
            "Failed to initialize CIB transaction: {}",
            results::describe(ALREADY)
        );
        return ALREADY;
    }
    cib.transaction = to_c_node(&Document::new(TRANSACTION));
    0
}
