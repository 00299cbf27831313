//! libxml2's and libxslt's declarations, as bindgen reads them from their headers.
//!
//! The libraries are loaded by the first call. Loading them takes as long as all else that a tool does for an agent.
#![allow(non_camel_case_types, non_upper_case_globals, non_snake_case, missing_docs, dead_code, unreachable_pub)]
#![allow(clippy::all, clippy::undocumented_unsafe_blocks)]

use libloading::Library;
use std::sync::LazyLock;

/// libxslt, whose symbols include those of the libxml2 that it is built for.
const LIBRARY: &str = "libxslt.so.1";

/// Returns a symbol. Ends the program without it, as the dynamic linker would. That cannot happen in the C libraries, for which
/// the dynamic linker has loaded libxslt.
///
/// # Safety
/// `T` is the type of the symbol's address.
unsafe fn symbol<T: Copy>(name: &str) -> T {
    fn fail<T>(error: libloading::Error) -> T {
        eprintln!("Could not load {LIBRARY}: {error}. Install libxslt.");
        std::process::exit(127)
    }
    // SAFETY: the initialisation of both libraries has no preconditions
    static LOADED: LazyLock<Library> = LazyLock::new(|| unsafe { Library::new(LIBRARY) }.unwrap_or_else(fail));
    // SAFETY: the caller's contract; the library is never closed
    *unsafe { LOADED.get(name.as_bytes()) }.unwrap_or_else(fail)
}

/// Defines a function that calls the libraries' function with the same declaration.
macro_rules! on_demand {
    ($(#[$doc:meta])* pub fn $name:ident($($parameter:ident: $kind:ty),* $(,)?) $(-> $result:ty)?;) => {
        pub unsafe extern "C" fn $name($($parameter: $kind),*) $(-> $result)? {
            // SAFETY: the type is from the header
            static FUNCTION: LazyLock<unsafe extern "C" fn($($kind),*) $(-> $result)?> =
                LazyLock::new(|| unsafe { symbol(stringify!($name)) });
            // SAFETY: the caller's contract, passed on
            unsafe { FUNCTION($($parameter),*) }
        }
    };
}

/// Returns the function that frees what libxml2 has allocated.
pub fn xmlFree() -> xmlFreeFunc {
    // SAFETY: a variable of this type in libxml/globals.h, which is set when the library is loaded
    unsafe { *symbol::<*const xmlFreeFunc>("xmlFree") }
}

include!(concat!(env!("OUT_DIR"), "/libxml.rs"));
