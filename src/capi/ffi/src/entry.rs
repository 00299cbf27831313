//! Macros and functions for exporting C functions.

use crate::protect;
use core_types::CsError;

/// Runs the body of a C function and returns its result as a `cs_error_t`. A panic becomes `CS_ERR_LIBRARY`.
pub fn guard(body: impl FnOnce() -> Result<(), CsError>) -> u32 {
    CsError::code(protect(body).unwrap_or(Err(CsError::Library))).cast_unsigned()
}

/// Exports C functions that return a `cs_error_t`. Their bodies return `Result<(), CsError>`. (In C, the result is an unsigned
/// int; no code is negative.)
///
/// ```ignore
/// capi_ffi::export! {
///     version "COROSYNC_CPG_1.0";
///     /// `cpg_fd_get(3)`. ... # Safety ...
///     fn cpg_fd_get(handle: u64, fd: *mut c_int) { ... }
/// }
/// ```
///
/// `version "..."` is the version node of all functions in the block. Without that line, they have none. Each function is `unsafe
/// extern "C-unwind"`, because a thread may end in [`protect`]. Its contract is in the man page or in the doc comment's `#
/// Safety` section.
///
/// `newer version "..."` is for functions that have their node only since corosync 3.1.9. They get it if the system's
/// libraries have it, which `capi_build::shared_library` finds out.
#[macro_export]
macro_rules! export {
    (newer version $node:literal; $($functions:tt)*) => {
        #[cfg(all_functions_versioned)]
        $crate::export! { version $node; $($functions)* }
        #[cfg(not(all_functions_versioned))]
        $crate::export! { $($functions)* }
    };
    (version $node:literal; $($(#[$meta:meta])* fn $name:ident($($arg:ident: $type:ty),* $(,)?) $body:block)*) => {
        $crate::export! { $($(#[$meta])* fn $name($($arg: $type),*) $body)* }
        $(::core::arch::global_asm!(
            concat!(".symver ", stringify!($name), ",", stringify!($name), "@@@", $node)
        );)*
    };
    ($($(#[$meta:meta])* fn $name:ident($($arg:ident: $type:ty),* $(,)?) $body:block)*) => {
        $(
            $(#[$meta])*
            #[unsafe(no_mangle)]
            pub unsafe extern "C-unwind" fn $name($($arg: $type),*) -> u32 {
                $crate::guard(move || -> Result<(), ::core_types::CsError> { $body })
            }
        )*
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_become_codes_and_panics_become_library_errors() {
        assert_eq!(guard(|| Ok(())), 1);
        assert_eq!(guard(|| Err(CsError::BadHandle)), 9);
        assert_eq!(guard(|| panic!("a bug")), 2);
    }
}
