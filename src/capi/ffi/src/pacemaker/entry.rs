//! Macros for C functions whose type Rust cannot express.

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

/// Is the body of a function with variable arguments, which Rust cannot define. It jumps to a C function with the same
/// parameters, so that the arguments stay in their registers and on the stack. (The linker exports only symbols that Rust
/// defines.)
///
/// ```ignore
/// #[unsafe(no_mangle)]
/// #[unsafe(naked)]
/// unsafe extern "C" fn crm_strdup_printf() {
///     jump_to!(systole_strdup_printf);
/// }
/// ```
#[macro_export]
macro_rules! jump_to {
    ($target:ident) => {
        unsafe extern "C" {
            /// Only its address is used, so its parameters do not matter here.
            fn $target();
        }
        #[cfg(target_arch = "x86_64")]
        ::core::arch::naked_asm!("jmp {}", sym $target);
        #[cfg(target_arch = "aarch64")]
        ::core::arch::naked_asm!("b {}", sym $target);
    };
}
