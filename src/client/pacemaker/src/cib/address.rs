//! The CIB manager of another host, as the environment names it.

use crate::{
    release::nearest_release,
    remote::{Log, Remote, RemoteError},
    settings::is_set,
    stream::Security,
};
use core_messages::DAEMON_USER;
use core_types::{Change, text::to_path};
use std::{ffi::CString, fmt, fs};
use sys_os::variable;

/// The reason why another host's manager cannot be reached.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    /// The address lacks the server or the user.
    #[error("the address needs a server and a user")]
    Incomplete,
    /// The server does not accept a connection.
    #[error(
        "the server cannot be reached: check its name, and the port in its CIB's remote-tls-port or remote-clear-port"
    )]
    Unreachable,
    /// There is no TLS session, or the crate was built without the feature `tls`.
    #[error("the TLS handshake has failed")]
    Handshake,
    /// A key or certificate cannot be read. The text names the file.
    #[error("{0}")]
    Credentials(String),
}

/// The address of a manager, and the login.
#[derive(Clone)]
pub struct Address {
    /// The host's name or address.
    pub server: Option<String>,
    /// A user of that host.
    pub user: Option<String>,
    /// The user's password; tools ask for a missing one.
    pub password: Option<String>,
    /// The TCP port. A connection to an invalid one fails.
    pub port: i32,
    /// Whether that port has TLS.
    pub encrypted: bool,
}

impl fmt::Debug for Address {
    /// Leaves out the password.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Address { server, user, port, .. } = self;
        formatter
            .debug_struct("Address")
            .field("server", server)
            .field("port", port)
            .field("user", user)
            .finish_non_exhaustive()
    }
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
    /// See [`AddressError`]; the log has the details.
    pub fn connect(&self, log: Log) -> Result<Remote, AddressError> {
        let server = self.server.as_deref().ok_or(AddressError::Incomplete)?;
        let connect = |security: Security<'_>| {
            Remote::connect(server, self.port, security, log).map_err(|error| match error {
                RemoteError::Unreachable => AddressError::Unreachable,
                RemoteError::TlsFailed => AddressError::Handshake,
            })
        };
        if !self.encrypted {
            return connect(Security::None);
        }
        let release = nearest_release();
        #[cfg(feature = "tls")]
        if let Some(files) = sys_tls::Certificates::of_cib_client().filter(|_| release.has(Change::Certificates)) {
            let identity =
                sys_tls::Identity::read(&files).map_err(|error| AddressError::Credentials(error.to_string()))?;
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
fn read_key(path: &str) -> Result<Vec<u8>, AddressError> {
    let refuse = |cause: String| AddressError::Credentials(format!("{path}: {cause}"));
    let text = fs::read_to_string(to_path(path)).map_err(|error| refuse(error.to_string()))?;
    let digits = text.trim_start_matches('\u{feff}').trim();
    let bytes = (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok());
    bytes.collect::<Option<_>>().ok_or_else(|| refuse("the key must consist of pairs of hexadecimal digits".to_owned()))
}
