//! Collects requests in a transaction, which the manager or the file then carries out completely or not at all.
//!
//! Counterpart: parts of `lib/cib/cib_client.c` and `cib_utils.c` (since 2.1.7). Nothing is sent before the commit.

use crate::codes::EINVAL;
use crate::connection::{NO_TRANSACTION, NO_TRANSACTION_TEXT};
use crate::requests::command;
use crate::types::Cib;
use crate::xml::Tree;
use capi_ffi::Handle;
use capi_ffi::pacemaker::{entry, log, results};
use core_messages::cib::{Command, Operation, TRANSACTION};
use core_xml::Document;
use std::ffi::c_int;

/// `-pcmk_err_already`.
const ALREADY: c_int = -215;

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
