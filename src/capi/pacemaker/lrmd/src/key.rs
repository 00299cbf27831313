//! Finds the key that remote executors and their clients share.

use capi_ffi::pacemaker::{entry, log, results};
use capi_ffi::{Lock, Out};
use pacemaker_client::{KeyLocation, key_locations, read_key};
use std::ffi::{CStr, c_int, c_uint};
use std::ptr::NonNull;
use std::sync::OnceLock;
use std::time::{Duration, Instant};
use zeroize::Zeroizing;

/// How long a key is used before its file is read again.
const CACHE_LIFETIME: Duration = Duration::from_secs(60);
const INIT: &CStr = c"lrmd__init_remote_key";

/// The cached key and the time when it was read.
static CACHE: Lock<Option<(Instant, Zeroizing<Vec<u8>>)>> = Lock::new(None);

/// Returns the key in a file. While the cached key is fresh, returns that one, wherever it came from.
fn read_cached(location: &str) -> Result<Zeroizing<Vec<u8>>, c_int> {
    let mut cache = CACHE.lock();
    if let Some((_, key)) = cache.as_ref().filter(|(read, _)| read.elapsed() < CACHE_LIFETIME) {
        return Ok(key.clone());
    }
    *cache = None;
    let key = read_key(location).map_err(|error| error.raw_os_error().unwrap_or(libc::EIO))?;
    log!(Debug, c"cache_key", "Using (and cacheing) Pacemaker Remote key from {location}");
    *cache = Some((Instant::now(), key.clone()));
    Ok(key)
}

/// Returns the key's location in the environment, as it was at the first call.
fn configured_location() -> Option<&'static str> {
    static NAMED: OnceLock<Option<String>> = OnceLock::new();
    NAMED.get_or_init(|| std::env::var("PCMK_authkey_location").ok()).as_deref()
}

/// Returns the key from the first location that has one. Pacemaker 3.0 tries only one.
///
/// # Errors
/// `ENOKEY` if no location has one.
pub(crate) fn load_key() -> Result<Zeroizing<Vec<u8>>, c_int> {
    let configured = configured_location();
    let mut locations = key_locations(configured);
    if cfg!(pacemaker_3) {
        locations.truncate(1);
    }
    let mut first = None;
    for KeyLocation { path: location, kind } in &locations {
        match read_cached(location) {
            Ok(key) => {
                if let (Some(errno), Some(configured)) = (first, configured) {
                    let which = kind.unwrap_or_default();
                    let reason = results::describe(errno);
                    log!(
                        Warning,
                        INIT,
                        "Could not read Pacemaker Remote key from {configured} (using {which} location {location} instead): {reason}"
                    );
                }
                return Ok(key);
            }
            Err(errno) => first = first.or(Some(errno)),
        }
    }
    let reason = results::describe(first.unwrap_or(libc::ENOKEY));
    let place = |location: &KeyLocation| match location.kind {
        None => location.path.clone(),
        Some(kind) => format!("{kind} location {}", location.path),
    };
    let (place, others) = match &locations[..] {
        [] => return Err(libc::ENOKEY),
        [only] => (place(only), String::new()),
        [first, others @ ..] => {
            let others: Vec<_> = others.iter().map(|other| format!("or {}", place(other))).collect();
            (place(first), format!(" ({})", others.join(" ")))
        }
    };
    log!(Warning, INIT, "Could not read Pacemaker Remote key from {place}{others}: {reason}");
    Err(libc::ENOKEY)
}

/// `gnutls_datum_t`.
#[repr(C)]
#[derive(Debug)]
pub(crate) struct Datum {
    data: *mut u8,
    size: c_uint,
}

/// Returns a copy of a key for GnuTLS. The caller frees it with `gnutls_free()`, which is always free(3) since GnuTLS 3.3.
///
/// # Errors
/// `ENOMEM` if there is no memory.
fn to_gnutls_datum(key: &[u8]) -> Result<Datum, c_int> {
    let size = c_uint::try_from(key.len()).map_err(|_| libc::ENOMEM)?;
    // SAFETY: malloc(3): always safe
    let data = NonNull::new(unsafe { libc::malloc(key.len()) }).ok_or(libc::ENOMEM)?.cast::<u8>().as_ptr();
    // SAFETY: allocated above with that size
    unsafe { data.copy_from_nonoverlapping(key.as_ptr(), key.len()) };
    Ok(Datum { data, size })
}

/// Returns a copy of the key, for `gnutls_free()`.
#[entry(on_panic = libc::ENOKEY, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__init_remote_key(key: Out<Datum>) -> c_int {
    let Some(key) = key else { return libc::ENOKEY };
    let found = load_key().and_then(|found| to_gnutls_datum(&found));
    found.map(|found| key.write(found)).err().unwrap_or(0)
}
