//! The boundary around the body of a C function.
//!
//! Where a C function returns an error code, its body returns a `Result` to [`guard`]. Other functions have the attribute
//! `entry`, which calls [`guarded`]. Both kinds are `extern "C-unwind"`, because a thread may end in [`protect`].

use crate::protect;
use core_types::CsError;

/// Runs the body of a C function and returns its result as a `cs_error_t`. A panic becomes `CS_ERR_LIBRARY`.
/// (In C, the result is an unsigned int; no code is negative.)
pub fn guard(body: impl FnOnce() -> Result<(), CsError>) -> u32 {
    CsError::code(protect(body).unwrap_or(Err(CsError::Library))).cast_unsigned()
}

/// Runs the body of a C function; see [`protect`]. Returns `fallback` if it panics.
pub fn guarded<T: Copy>(fallback: T, body: impl FnOnce() -> T) -> T {
    protect(body).unwrap_or(fallback)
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
