//! A macro for C functions whose type Rust cannot express.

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
