//! Macros and functions for exporting C functions.

use crate::protect;

/// Runs the body of a C function; see [`protect`]. Returns `fallback` if it panics.
pub fn guarded<T: Copy>(fallback: T, body: impl FnOnce() -> T) -> T {
    protect(body).unwrap_or(fallback)
}

/// Casts a function to the type that GLib and other libraries declare for callbacks. Exceptions may pass through it.
#[macro_export]
macro_rules! c_callback {
    ($function:ident, fn($($arg:ty),*) $(-> $ret:ty)?) => {
        // SAFETY: the types differ only in what Rust callers may assume
        unsafe {
            ::core::mem::transmute::<unsafe extern "C-unwind" fn($($arg),*) $(-> $ret)?, unsafe extern "C" fn($($arg),*) $(-> $ret)?>(
                $function,
            )
        }
    };
}

/// Defines C functions that are `unsafe extern "C-unwind"` and have a panic boundary. The expression after `or` is the result
/// after a panic. `export fn` defines a symbol of the library, `local fn` a function for a function table.
/// `export_2_1 fn` defines a symbol that only the libraries of pacemaker 2.1 export: an internal one, or one that 3.0 has removed.
///
/// ```ignore
/// capi_ffi::functions! {
///     /// `cib_new()`. # Safety: ...
///     export fn cib_new() -> *mut Cib, or null_mut() => { ... }
/// }
/// ```
#[macro_export]
macro_rules! functions {
    () => {};
    ($(#[$meta:meta])* export fn $name:ident($($arg:ident: $type:ty),* $(,)?) -> $ret:ty, or $fallback:expr => $body:block $($rest:tt)*) => {
        $(#[$meta])*
        #[unsafe(no_mangle)]
        pub unsafe extern "C-unwind" fn $name($($arg: $type),*) -> $ret {
            $crate::pacemaker::guarded($fallback, move || -> $ret { $body })
        }
        $crate::functions! { $($rest)* }
    };
    ($(#[$meta:meta])* export_2_1 fn $name:ident($($arg:ident: $type:ty),* $(,)?) -> $ret:ty, or $fallback:expr => $body:block $($rest:tt)*) => {
        $(#[$meta])*
        #[cfg_attr(not(pacemaker_3), unsafe(no_mangle))]
        #[cfg_attr(pacemaker_3, allow(dead_code, non_snake_case, reason = "unless it is called, the linker omits it"))]
        pub(crate) unsafe extern "C-unwind" fn $name($($arg: $type),*) -> $ret {
            $crate::pacemaker::guarded($fallback, move || -> $ret { $body })
        }
        $crate::functions! { $($rest)* }
    };
    ($(#[$meta:meta])* local fn $name:ident($($arg:ident: $type:ty),* $(,)?) -> $ret:ty, or $fallback:expr => $body:block $($rest:tt)*) => {
        $(#[$meta])*
        pub(crate) unsafe extern "C-unwind" fn $name($($arg: $type),*) -> $ret {
            $crate::pacemaker::guarded($fallback, move || -> $ret { $body })
        }
        $crate::functions! { $($rest)* }
    };
}

/// Exports functions with variable arguments, which Rust cannot define. Each symbol jumps to a C function with the same
/// parameters, so that the arguments stay in their registers and on the stack. (The linker exports only symbols that Rust
/// defines.)
///
/// ```ignore
/// capi_ffi::variadic! {
///     /// Returns a formatted string. # Safety: ...
///     export fn crm_strdup_printf => systole_strdup_printf;
/// }
/// ```
#[macro_export]
macro_rules! variadic {
    ($($(#[$meta:meta])* export fn $name:ident => $target:ident;)*) => {$(
        $(#[$meta])*
        #[unsafe(no_mangle)]
        #[unsafe(naked)]
        unsafe extern "C" fn $name() {
            unsafe extern "C" {
                /// Only its address is used, so its parameters do not matter here.
                fn $target();
            }
            #[cfg(target_arch = "x86_64")]
            ::core::arch::naked_asm!("jmp {}", sym $target);
            #[cfg(target_arch = "aarch64")]
            ::core::arch::naked_asm!("b {}", sym $target);
        }
    )*};
}
