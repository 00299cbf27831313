//! Finds symbols that the process may lack: those of libcrmcommon in code that all libraries share, and the internal
//! functions that only the reference's libcrmcommon has. Only the reference's own programs reach the latter.

use std::ffi::{CStr, c_void};
use std::ptr::NonNull;

/// Returns the address of a function or a variable, or `None` if no loaded library defines it.
#[must_use]
pub fn find_symbol(name: &CStr) -> Option<NonNull<c_void>> {
    // SAFETY: dlsym(3): a string that ends with NUL
    NonNull::new(unsafe { libc::dlsym(libc::RTLD_DEFAULT, name.as_ptr()) })
}

/// Returns a C function as an `Option` of a pointer, without importing it: `optional_function!(c"puts", fn(*const c_char) ->
/// c_int)`. Needs an `unsafe` block, because the type must be the function's.
#[macro_export]
macro_rules! optional_function {
    ($name:expr, fn $($signature:tt)*) => {
        $crate::pacemaker::find_symbol($name).map(|address| {
            ::core::mem::transmute::<*mut ::core::ffi::c_void, unsafe extern "C-unwind" fn $($signature)*>(address.as_ptr())
        })
    };
}
