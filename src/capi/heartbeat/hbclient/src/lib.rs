//! libhbclient.so.1: the client library of Heartbeat. `include/heartbeat/hb_api.h` describes each function.
//!
//! Callers pass libplumb's messages and watch libplumb's channel, so `heartbeat-client` runs over that channel here. A handle belongs
//! to one thread at a time.

mod callbacks;
mod channel;
mod handle;
mod message;
mod operations;
mod source;
mod text;

use handle::Handle;
use std::{ffi::c_char, ptr::null};

/// Returns a new handle for the kind `heartbeat`, and null for others.
///
/// # Safety
/// `kind` is null or a C string.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn ll_cluster_new(kind: *const c_char) -> *const Handle {
    // SAFETY: the caller's promise
    if unsafe { capi_ffi::c_str(kind) } != Ok(b"heartbeat") {
        return null();
    }
    capi_ffi::protect(|| Handle::create((&raw const operations::TABLE).cast())).unwrap_or(null())
}
