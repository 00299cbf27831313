//! A server's end of sessions.

use crate::credentials::KeySource;
use crate::library::gnutls;
use crate::{Certificates, Credentials, FileError, Session, TlsError, ffi};
use std::net::TcpStream;
use std::sync::Arc;

/// What all sessions of a server share.
#[derive(Debug)]
pub struct Server {
    credentials: Arc<Credentials>,
    priorities: String,
    key: Option<KeySource>,
}

/// Returns how many bits GnuTLS currently recommends for the prime of a Diffie-Hellman key exchange. 0 without GnuTLS.
#[must_use]
pub fn default_prime_bits() -> u32 {
    prime_bits(ffi::gnutls_sec_param_t_GNUTLS_SEC_PARAM_MEDIUM).unwrap_or(0)
}

/// Returns the length in bits of a Diffie-Hellman prime at one of GnuTLS's security levels. Fails without GnuTLS.
fn prime_bits(level: ffi::gnutls_sec_param_t) -> Result<u32, TlsError> {
    let tls = gnutls()?;
    // SAFETY: gnutls_sec_param_to_pk_bits(3): any numbers
    Ok(unsafe { tls.gnutls_sec_param_to_pk_bits(ffi::gnutls_pk_algorithm_t_GNUTLS_PK_DH, level) })
}

/// Returns the lowest security level, from medium on, whose prime has at least so many bits.
fn level_for(least_prime: u32) -> Result<ffi::gnutls_sec_param_t, TlsError> {
    gnutls()?;
    let levels = [
        ffi::gnutls_sec_param_t_GNUTLS_SEC_PARAM_MEDIUM,
        ffi::gnutls_sec_param_t_GNUTLS_SEC_PARAM_HIGH,
        ffi::gnutls_sec_param_t_GNUTLS_SEC_PARAM_ULTRA,
    ];
    let level = levels.into_iter().find(|level| prime_bits(*level).is_ok_and(|bits| bits >= least_prime));
    level.ok_or(TlsError(ffi::GNUTLS_E_DH_PRIME_UNACCEPTABLE))
}

impl Server {
    /// Creates a server of anonymous sessions whose prime, one of RFC 7919's, has at least `least_prime` bits. `priorities` are GnuTLS's priorities
    /// for ciphers, to which anonymous key exchange is added.
    ///
    /// # Errors
    /// There is no prime of that length, no memory, or no GnuTLS.
    pub fn new(priorities: &str, least_prime: u32) -> Result<Server, TlsError> {
        Ok(Server::with(priorities, Credentials::anonymous_server(level_for(least_prime)?)?))
    }

    /// Creates a server whose clients must show a valid certificate.
    ///
    /// # Errors
    /// A file is missing or invalid, or the key is not that of the certificate.
    pub fn with_certificate(priorities: &str, files: &Certificates) -> Result<Server, FileError> {
        Ok(Server::with(priorities, Credentials::certificate(files)?))
    }

    /// Creates a server whose clients need one of the keys in a file of psktool(1).
    ///
    /// # Errors
    /// The file can't be read.
    pub fn with_keys(priorities: &str, path: &str) -> Result<Server, FileError> {
        Ok(Server::with(priorities, Credentials::keys_of_server(path)?))
    }

    /// Creates a server whose clients need the key that `key` returns during their handshakes. The prime is as for [`Server::new`].
    ///
    /// # Errors
    /// As [`Server::new`].
    pub fn with_key_from(priorities: &str, least_prime: u32, key: KeySource) -> Result<Server, TlsError> {
        Ok(Server { key: Some(key), ..Server::with(priorities, Credentials::key_of_server(level_for(least_prime)?)?) })
    }

    fn with(priorities: &str, credentials: Credentials) -> Server {
        Server { credentials: Arc::new(credentials), priorities: priorities.to_owned(), key: None }
    }

    /// Creates a session over an accepted stream, without a handshake.
    ///
    /// # Errors
    /// The priorities are invalid, or there is no memory.
    pub fn session(&self, stream: TcpStream) -> Result<Session, TlsError> {
        let (tls, session) =
            (gnutls()?, Session::new(stream, ffi::GNUTLS_SERVER, self.credentials.clone(), &self.priorities)?);
        if let Some(key) = self.key {
            // SAFETY: gnutls_session_set_ptr(3): a session, and any pointer
            unsafe { tls.gnutls_session_set_ptr(session.session, key as *mut std::ffi::c_void) };
        }
        Ok(session)
    }
}
