//! The CIB manager of another host, as the environment names it.

use crate::{
    error::RequestError,
    release::nearest_release,
    remote::{Log, Remote, RemoteError},
    settings::is_set,
    stream::Security,
};
use core_messages::DAEMON_USER;
use core_types::{Change, text::to_path};
use nix::errno::Errno;
use std::{ffi::CString, fs};
use sys_os::variable;

/// The address of a manager, and the login.
#[derive(Debug)]
pub struct Address {
    /// The host's name or address.
    pub server: Option<String>,
    /// A user of that host.
    pub user: Option<String>,
    /// The user's password; `None` if the user is to be asked.
    pub password: Option<String>,
    /// The TCP port. A connection to an invalid one fails.
    pub port: i32,
    /// Whether that port has TLS.
    pub encrypted: bool,
}

impl Address {
    /// Reads `CIB_port` and the variables that go with it. Returns `None` without a port.
    #[must_use]
    pub fn from_environment() -> Option<Address> {
        Some(Address {
            port: variable("CIB_port").filter(is_set)?.trim().parse().unwrap_or(-1),
            server: Some(variable("CIB_server").filter(is_set).unwrap_or_else(|| "localhost".to_owned())),
            user: Some(variable("CIB_user").filter(is_set).unwrap_or_else(|| DAEMON_USER.to_owned())),
            password: variable("CIB_passwd"),
            encrypted: variable("CIB_encrypted").is_none_or(|text| core_cib_model::values::is_true(&text)),
        })
    }

    /// Connects with the strongest protection that the environment and the host's release allow.
    ///
    /// # Errors
    /// `ENOTCONN` if the server cannot be reached, and other codes if TLS fails.
    pub fn connect(&self, log: Log) -> Result<Remote, RequestError> {
        let server = self.server.as_deref().ok_or(Errno::EINVAL)?;
        let connect = |security: Security<'_>| {
            Remote::connect(server, self.port, security, log).map_err(|error| match error {
                RemoteError::Unreachable => Errno::ENOTCONN.into(),
                RemoteError::TlsFailed => RequestError::because(Errno::EPERM, "the TLS handshake has failed"),
            })
        };
        if !self.encrypted {
            return connect(Security::None);
        }
        let release = nearest_release();
        #[cfg(feature = "tls")]
        if let Some(files) = sys_tls::Certificates::of_cib_client().filter(|_| release.has(Change::Certificates)) {
            let identity =
                sys_tls::Identity::read(&files).map_err(|error| RequestError::because(Errno::ENOKEY, error))?;
            return connect(Security::Certificate(identity));
        }
        match variable("CIB_key_file").filter(|path| !path.is_empty() && release.has(Change::KeysForCibClients)) {
            Some(path) => {
                let user = CString::new(self.user.clone().unwrap_or_default()).unwrap_or_default();
                connect(Security::Key(&user, &read_key(&path)?))
            }
            None => connect(Security::Anonymous),
        }
    }
}

/// Reads a file with a key in hexadecimal digits.
fn read_key(path: &str) -> Result<Vec<u8>, RequestError> {
    let refuse = |cause: String| RequestError::because(Errno::ENOKEY, format!("{path}: {cause}"));
    let text = fs::read_to_string(to_path(path)).map_err(|error| refuse(error.to_string()))?;
    let digits = text.trim_start_matches('\u{feff}').trim();
    let bytes = (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok());
    bytes.collect::<Option<_>>().ok_or_else(|| refuse("the key must consist of pairs of hexadecimal digits".to_owned()))
}
