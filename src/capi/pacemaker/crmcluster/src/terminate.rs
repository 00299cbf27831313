//! Deprecated functions that have a node fenced (`cluster/compat.h`). They load libstonithd on first use, so that sbd, which locks
//! all its memory, does not get it with this library.

use capi_ffi::{Text, entry, log};
use std::ffi::{c_int, c_void};

/// Seconds that the fencing may take.
const TIMEOUT: c_int = 120;

/// `stonith_api_kick()`.
type Kick = extern "C-unwind" fn(u32, Text, c_int, bool) -> c_int;

/// Has a node turned off, and returns a legacy code.
fn turn_off(node: c_int, name: Text) -> c_int {
    // SAFETY: dlopen(3) and dlsym(3) get strings; the symbol is null or has this type (crm/stonith-ng.h)
    let kick = unsafe {
        let library = libc::dlopen(c"libstonithd.so.26".as_ptr(), libc::RTLD_NOW);
        let symbol = if library.is_null() { library } else { libc::dlsym(library, c"stonith_api_kick".as_ptr()) };
        std::mem::transmute::<*mut c_void, Option<Kick>>(symbol)
    };
    let Some(kick) = kick else {
        log!(Error, c"crm_terminate_member", "Could not load libstonithd.so.26");
        return -libc::ELIBACC;
    };
    kick(node.cast_unsigned(), name, TIMEOUT, true)
}

/// Has a node turned off.
#[entry(on_panic = -libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_terminate_member(node: c_int, name: Text, _unused: *mut c_void) -> c_int {
    turn_off(node, name)
}

/// Does the same.
#[entry(on_panic = -libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_terminate_member_no_mainloop(node: c_int, name: Text, _unused: *mut c_int) -> c_int {
    turn_off(node, name)
}
