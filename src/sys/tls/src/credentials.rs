//! What one end of a session proves its identity with, and checks the other end against.

use crate::{TlsError, check, ffi, library::gnutls};
use std::ffi::{CStr, CString, c_char, c_int, c_uint, c_void};
use std::ptr::null_mut;
use zeroize::Zeroizing;

/// The variables that name the files of [`Certificates`].
const AUTHORITY: &str = "PCMK_ca_file";
const REVOKED: &str = "PCMK_crl_file";
const CERTIFICATE: &str = "PCMK_cert_file";
const KEY: &str = "PCMK_key_file";

/// A file for TLS can't be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("can't use {files} for TLS: {reason}")]
pub struct FileError {
    files: String,
    reason: TlsError,
}

/// The paths of the files for X.509, all in PEM format. Both ends need a certificate that the authority has signed and not revoked.
/// Names in certificates are not compared with those of hosts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificates {
    /// The certificates of the trusted authorities.
    pub authority: String,
    /// The list of revoked certificates.
    pub revoked: Option<String>,
    /// This end's certificate.
    pub certificate: String,
    /// This end's private key, without a password.
    pub key: String,
}

impl Certificates {
    /// Returns the files that the environment names, or `None` unless it names an authority, a certificate and a key.
    #[must_use]
    pub fn from_environment() -> Option<Certificates> {
        Certificates::named_by(path_in)
    }

    /// Does the same as [`Certificates::from_environment`], but also reads variables such as `CIB_ca_file`.
    #[must_use]
    pub fn of_cib_client() -> Option<Certificates> {
        Certificates::named_by(|name| path_in(name).or_else(|| path_in(&name.replace("PCMK_", "CIB_"))))
    }

    fn named_by(path: fn(&str) -> Option<String>) -> Option<Certificates> {
        Some(Certificates {
            authority: path(AUTHORITY)?,
            revoked: path(REVOKED),
            certificate: path(CERTIFICATE)?,
            key: path(KEY)?,
        })
    }
}

/// Returns the path in a variable of the environment, unless it is empty.
fn path_in(variable: &str) -> Option<String> {
    std::env::var(variable).ok().filter(|path| !path.is_empty())
}

/// GnuTLS's credentials of one end, freed when this is dropped.
#[derive(Debug)]
pub(crate) enum Credentials {
    AnonymousClient(ffi::gnutls_anon_client_credentials_t),
    AnonymousServer(ffi::gnutls_anon_server_credentials_t),
    KeyOfClient(ffi::gnutls_psk_client_credentials_t),
    KeysOfServer(ffi::gnutls_psk_server_credentials_t),
    Certificate(ffi::gnutls_certificate_credentials_t),
}

// SAFETY: credentials belong to no thread
unsafe impl Send for Credentials {}
// SAFETY: GnuTLS's manual, "Thread safety": sessions of several threads may share credentials, which only their constructors change
unsafe impl Sync for Credentials {}

/// Calls a function of GnuTLS that reads files, with their paths. It must return at least `least`.
fn read_files<const N: usize>(
    paths: [&str; N],
    least: c_int,
    read: impl FnOnce(&ffi::GnuTls, [CString; N]) -> c_int,
) -> Result<(), FileError> {
    let error = |reason| FileError { files: paths.join(" and "), reason };
    match read(gnutls().map_err(error)?, paths.map(|path| CString::new(path).unwrap_or_default())) {
        code if code < 0 => Err(error(TlsError(code))),
        count if count < least => Err(error(TlsError(ffi::GNUTLS_E_NO_CERTIFICATE_FOUND))),
        _ => Ok(()),
    }
}

/// A function that returns a server's current key.
pub(crate) type KeySource = fn() -> Option<Zeroizing<Vec<u8>>>;

/// Gives GnuTLS a copy of the key from the session's [`KeySource`]. Returns -1 if there is none.
unsafe extern "C" fn provide_key(
    session: ffi::gnutls_session_t,
    _user: *const c_char,
    key: *mut ffi::gnutls_datum_t,
) -> c_int {
    let Ok(tls) = gnutls() else { return -1 };
    // SAFETY: sessions with this callback have a `KeySource` as their pointer, or null, which is `None`
    let source = unsafe { std::mem::transmute::<*mut c_void, Option<KeySource>>(tls.gnutls_session_get_ptr(session)) };
    let Some(bytes) = source.and_then(|source| source()) else { return -1 };
    let Ok(size) = c_uint::try_from(bytes.len()) else { return -1 };
    // SAFETY: GnuTLS passes a writable datum, and releases its data with free(3)
    unsafe {
        let data = libc::malloc(bytes.len()).cast::<u8>();
        if data.is_null() {
            return -1;
        }
        data.copy_from_nonoverlapping(bytes.as_ptr(), bytes.len());
        key.write(ffi::gnutls_datum_t { data, size });
    }
    0
}

impl Credentials {
    /// Allocates a client's credentials for anonymous key exchange.
    pub(crate) fn anonymous_client() -> Result<Credentials, TlsError> {
        let tls = gnutls()?;
        let mut made = null_mut();
        // SAFETY: gnutls_anon_allocate_client_credentials(3): a writable pointer; freed in drop
        check(unsafe { tls.gnutls_anon_allocate_client_credentials(&mut made) })?;
        Ok(Credentials::AnonymousClient(made))
    }

    /// Allocates a server's credentials for anonymous key exchange, with the prime of one of GnuTLS's security levels.
    pub(crate) fn anonymous_server(level: ffi::gnutls_sec_param_t) -> Result<Credentials, TlsError> {
        let tls = gnutls()?;
        let mut made = null_mut();
        // SAFETY: gnutls_anon_allocate_server_credentials(3): a writable pointer; freed in drop
        check(unsafe { tls.gnutls_anon_allocate_server_credentials(&mut made) })?;
        let credentials = Credentials::AnonymousServer(made);
        // SAFETY: gnutls_anon_set_server_known_dh_params(3): credentials, and one of its levels
        check(unsafe { tls.gnutls_anon_set_server_known_dh_params(made, level) })?;
        Ok(credentials)
    }

    /// Allocates a client's credentials with a copy of a user name and a raw pre-shared key.
    pub(crate) fn key_of_client(user: &CStr, key: &[u8]) -> Result<Credentials, TlsError> {
        let tls = gnutls()?;
        let size = c_uint::try_from(key.len()).map_err(|_| TlsError(ffi::GNUTLS_E_MEMORY_ERROR))?;
        let mut made = null_mut();
        // SAFETY: gnutls_psk_allocate_client_credentials(3): a writable pointer; freed in drop
        check(unsafe { tls.gnutls_psk_allocate_client_credentials(&mut made) })?;
        let credentials = Credentials::KeyOfClient(made);
        let key = ffi::gnutls_datum_t { data: key.as_ptr().cast_mut(), size };
        let raw = ffi::gnutls_psk_key_flags_GNUTLS_PSK_KEY_RAW;
        // SAFETY: gnutls_psk_set_client_credentials(3): credentials, a string and a key, which are copied and not changed
        check(unsafe { tls.gnutls_psk_set_client_credentials(made, user.as_ptr(), &key, raw) })?;
        Ok(credentials)
    }

    /// Allocates a server's credentials with a file of users and their keys. Each handshake reads it again.
    pub(crate) fn keys_of_server(path: &str) -> Result<Credentials, FileError> {
        let mut made = null_mut();
        // SAFETY: gnutls_psk_allocate_server_credentials(3): a writable pointer; freed in drop
        read_files([path], 0, |tls, _| unsafe { tls.gnutls_psk_allocate_server_credentials(&mut made) })?;
        let credentials = Credentials::KeysOfServer(made);
        // SAFETY: gnutls_psk_set_server_credentials_file(3): credentials, and a string that is copied
        read_files([path], 0, |tls, [path]| unsafe {
            tls.gnutls_psk_set_server_credentials_file(made, path.as_ptr())
        })?;
        Ok(credentials)
    }

    /// Allocates a server's credentials with one key for all users. The pointer of each session must be a [`KeySource`].
    pub(crate) fn key_of_server(level: ffi::gnutls_sec_param_t) -> Result<Credentials, TlsError> {
        let tls = gnutls()?;
        let mut made = null_mut();
        // SAFETY: gnutls_psk_allocate_server_credentials(3): a writable pointer; freed in drop
        check(unsafe { tls.gnutls_psk_allocate_server_credentials(&mut made) })?;
        let credentials = Credentials::KeysOfServer(made);
        // SAFETY: gnutls_psk_set_server_credentials_function(3): credentials and a callback
        unsafe { tls.gnutls_psk_set_server_credentials_function(made, Some(provide_key)) };
        // SAFETY: gnutls_psk_set_server_known_dh_params(3): credentials, and one of its levels
        check(unsafe { tls.gnutls_psk_set_server_known_dh_params(made, level) })?;
        Ok(credentials)
    }

    /// Allocates the credentials of either end, and reads its certificates.
    pub(crate) fn certificate(files: &Certificates) -> Result<Credentials, FileError> {
        const PEM: ffi::gnutls_x509_crt_fmt_t = ffi::gnutls_x509_crt_fmt_t_GNUTLS_X509_FMT_PEM;
        let mut made = null_mut();
        // SAFETY: gnutls_certificate_allocate_credentials(3): a writable pointer; freed in drop
        read_files([&files.certificate], 0, |tls, _| unsafe {
            tls.gnutls_certificate_allocate_credentials(&mut made)
        })?;
        let credentials = Credentials::Certificate(made);
        // SAFETY: gnutls_certificate_set_x509_trust_file(3): credentials and a string
        read_files([&files.authority], 1, |tls, [path]| unsafe {
            tls.gnutls_certificate_set_x509_trust_file(made, path.as_ptr(), PEM)
        })?;
        if let Some(revoked) = &files.revoked {
            // SAFETY: gnutls_certificate_set_x509_crl_file(3): the same
            read_files([revoked], 0, |tls, [path]| unsafe {
                tls.gnutls_certificate_set_x509_crl_file(made, path.as_ptr(), PEM)
            })?;
        }
        // SAFETY: gnutls_certificate_set_x509_key_file(3): credentials and two strings
        read_files([&files.certificate, &files.key], 0, |tls, [certificate, key]| unsafe {
            tls.gnutls_certificate_set_x509_key_file(made, certificate.as_ptr(), key.as_ptr(), PEM)
        })?;
        Ok(credentials)
    }

    /// Returns what is appended to GnuTLS's priorities: the methods of key exchange that they lack.
    pub(crate) fn key_exchange_priorities(&self) -> &'static str {
        match self {
            // pacemaker only has the first method, which some systems forbid
            Credentials::AnonymousClient(_) | Credentials::AnonymousServer(_) => ":+ANON-DH:+ANON-ECDH",
            Credentials::KeyOfClient(_) | Credentials::KeysOfServer(_) => ":+DHE-PSK:+PSK",
            Credentials::Certificate(_) => "",
        }
    }

    /// Returns the credentials' type and address.
    pub(crate) fn as_raw(&self) -> (ffi::gnutls_credentials_type_t, *mut c_void) {
        match self {
            Credentials::AnonymousClient(made) => (ffi::gnutls_credentials_type_t_GNUTLS_CRD_ANON, made.cast()),
            Credentials::AnonymousServer(made) => (ffi::gnutls_credentials_type_t_GNUTLS_CRD_ANON, made.cast()),
            Credentials::KeyOfClient(made) => (ffi::gnutls_credentials_type_t_GNUTLS_CRD_PSK, made.cast()),
            Credentials::KeysOfServer(made) => (ffi::gnutls_credentials_type_t_GNUTLS_CRD_PSK, made.cast()),
            Credentials::Certificate(made) => (ffi::gnutls_credentials_type_t_GNUTLS_CRD_CERTIFICATE, made.cast()),
        }
    }
}

impl Drop for Credentials {
    fn drop(&mut self) {
        let Ok(tls) = gnutls() else { return };
        // SAFETY: each function frees credentials of its kind. No session uses them any more, because each holds this value
        unsafe {
            match self {
                Credentials::AnonymousClient(made) => tls.gnutls_anon_free_client_credentials(*made),
                Credentials::AnonymousServer(made) => tls.gnutls_anon_free_server_credentials(*made),
                Credentials::KeyOfClient(made) => tls.gnutls_psk_free_client_credentials(*made),
                Credentials::KeysOfServer(made) => tls.gnutls_psk_free_server_credentials(*made),
                Credentials::Certificate(made) => tls.gnutls_certificate_free_credentials(*made),
            }
        }
    }
}
