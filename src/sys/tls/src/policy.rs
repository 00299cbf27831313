//! What this system's settings for GnuTLS (`/etc/gnutls/config`) leave of a list of priorities.

use crate::{ffi, library::gnutls};
use std::ffi::{CString, c_uint};
use std::ptr::{null, null_mut};
use std::sync::LazyLock;

/// Returns GnuTLS's priorities for ciphers: those of the environment, else the system's policy if it has one, as Red Hat's systems do.
#[must_use]
pub fn priorities() -> String {
    static DEFAULT: LazyLock<&str> = LazyLock::new(|| key_exchanges("@SYSTEM").map_or("NORMAL", |_| "@SYSTEM"));
    std::env::var("PCMK_tls_priorities").unwrap_or_else(|_| (*DEFAULT).to_owned())
}

/// Returns whether anonymous Diffie-Hellman over finite fields is allowed. Pacemaker's clients and CIB managers have no other key
/// exchange for anonymous sessions; Systole's also have elliptic curves.
#[must_use]
pub fn has_anonymous_dh(priorities: &str) -> bool {
    let allowed = key_exchanges(&format!("{priorities}:+ANON-DH"));
    allowed.is_some_and(|allowed| allowed.contains(&ffi::gnutls_kx_algorithm_t_GNUTLS_KX_ANON_DH))
}

/// Returns the key exchanges that priorities allow, or `None` if they are not valid on this system.
fn key_exchanges(priorities: &str) -> Option<Vec<c_uint>> {
    let (tls, priorities) = (gnutls().ok()?, CString::new(priorities).ok()?);
    let mut cache = null_mut();
    // SAFETY: gnutls_priority_init(3): a place, a string, and no place for where an error is
    if unsafe { tls.gnutls_priority_init(&mut cache, priorities.as_ptr(), null_mut()) } < 0 {
        return None;
    }
    let mut list = null();
    // SAFETY: gnutls_priority_kx_list(3): priorities that were just made, and a place
    let length = unsafe { tls.gnutls_priority_kx_list(cache, &mut list) };
    let length = if list.is_null() { 0 } else { usize::try_from(length).unwrap_or(0) };
    // SAFETY: the list has so many entries and lives as long as the priorities
    let allowed = (0..length).map(|index| unsafe { *list.add(index) }).collect();
    // SAFETY: gnutls_priority_deinit(3): for the last time
    unsafe { tls.gnutls_priority_deinit(cache) };
    Some(allowed)
}
