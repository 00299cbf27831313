//! Collects requests in a transaction, which the manager or the file then carries out completely or not at all.
//!
//! Counterpart: parts of `lib/cib/cib_client.c` and `cib_utils.c` (since 2.1.7). Nothing is sent before the commit.

use crate::codes::{EINVAL, ENOTCONN, UNSUPPORTED};
use crate::connection::{Cib, Connection};
use crate::requests::command;
use crate::types::variant;
use crate::xml::Tree;
use capi_ffi::Handle;
use capi_ffi::pacemaker::{entry, log, results};
use core_messages::cib::{Command, Operation, TRANSACTION};
use core_xml::Document;
use std::ffi::c_int;
use sys_cib::CibFile;

/// `-pcmk_err_already`.
const ALREADY: c_int = -215;
/// The result without a transaction. `pcmk_rc_no_transaction` has no legacy code of its own.
const NO_TRANSACTION: c_int = -results::ERR_GENERIC;
const NO_TRANSACTION_TEXT: &str = "No active transaction found";

/// Adds a request to the open transaction. Returns 0 or a negative code.
pub(crate) fn add(cib: &Connection, request: &Command) -> c_int {
    if !cib.is_signed_on() {
        return ENOTCONN;
    }
    if cib.kind() == variant::FILE && CibFile::operation_of(request).is_none() {
        return UNSUPPORTED;
    }

    let message = request.document(cib.next_call().0, "");
    let (code, reason) = if !Operation::named(&request.operation).is_some_and(Operation::is_transactional) {
        (-libc::EOPNOTSUPP, "Transactions do not support it")
    } else if request.host.is_some() {
        (-libc::EOPNOTSUPP, "It is for a specific node")
    } else if let Some(mut requests) = cib.replace_transaction(None) {
        let is_added = requests.append(&message);
        cib.replace_transaction(Some(requests));
        if is_added {
            return 0;
        }
        (EINVAL, "Its data nests too deep")
    } else {
        (NO_TRANSACTION, NO_TRANSACTION_TEXT)
    };

    log!(Error, c"cib__extend_transaction", "Failed to add '{}' operation to transaction: {reason}", request.operation);
    code
}

/// Opens a transaction (`init_transaction()`). Fails if one is open.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn begin(cib: Handle<Cib>) -> c_int {
    let Some(cib) = cib.state() else { return EINVAL };
    let Some(open) = cib.replace_transaction(Tree::of(&Document::new(TRANSACTION))) else { return 0 };

    cib.replace_transaction(Some(open));
    log!(Error, c"cib_client_init_transaction", "Failed to initialize CIB transaction: {}", results::describe(ALREADY));
    ALREADY
}

/// Commits or drops the transaction (`end_transaction()`). It is closed afterwards, whatever the result is.
#[entry(on_panic = EINVAL)]
pub(crate) unsafe extern "C-unwind" fn end(cib: Handle<Cib>, commit: bool, options: c_int) -> c_int {
    let Some(cib) = cib.state() else { return EINVAL };

    // Taken out first: a callback of the commit may sign off, or open the next transaction.
    let requests = cib.replace_transaction(None);
    if !commit {
        return 0;
    }
    let Some(requests) = requests else {
        log!(Error, c"cib_client_end_transaction", "Failed to commit transaction: {NO_TRANSACTION_TEXT}");
        return NO_TRANSACTION;
    };

    let commit = Command { data: requests.read(), user: cib.user(), ..command(Operation::CommitTransaction, options) };
    cib.submit(Some(commit)).store(None)
}
