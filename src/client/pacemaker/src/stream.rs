//! The stream to another host. Without the feature `tls`, it is always plain TCP.

use std::{ffi::CStr, io, net::TcpStream};

/// How a connection is protected. All but [`Security::None`] fail without the feature `tls`.
#[derive(Debug)]
pub enum Security<'a> {
    /// Not at all.
    None,
    /// By TLS in which neither side is authenticated.
    Anonymous,
    /// By TLS with a key that the server knows for a user.
    Key(&'a CStr, &'a [u8]),
    /// By TLS with certificates on both sides.
    #[cfg(feature = "tls")]
    Certificate(sys_tls::Identity),
}

#[cfg(not(feature = "tls"))]
pub(crate) use plain::{Stream, clear, handshake, protect};
#[cfg(feature = "tls")]
pub(crate) use tls::{Stream, clear, handshake, protect};

#[cfg(feature = "tls")]
mod tls {
    use super::{Security, TcpStream, io};
    use sys_tls::Session;
    pub(crate) use sys_tls::Stream;

    /// Returns a stream without TLS.
    pub(crate) fn clear(stream: TcpStream) -> Stream {
        Stream::Clear(stream)
    }

    /// Creates the stream's TLS session, if it needs one, with the settings in the environment. An error is a line for the log.
    pub(crate) fn protect(stream: TcpStream, security: Security<'_>) -> Result<Stream, String> {
        let (priorities, least) = (sys_tls::priorities(), sys_tls::min_prime_bits());
        let (kind, session) = match security {
            Security::None => return Ok(clear(stream)),
            Security::Anonymous => ("anonymous", Session::anonymous(stream, &priorities, least)),
            Security::Key(user, key) => ("PSK", Session::with_key(stream, user, key, &priorities, least)),
            Security::Certificate(identity) => ("X509", Session::with_certificate(stream, identity, &priorities)),
        };
        session.map(Stream::Tls).map_err(|error| {
            let rc = error.0;
            format!("Could not initialize {kind} TLS client session: {error} | rc={rc} priority='{priorities}'")
        })
    }

    /// Continues the handshake, if the stream has one.
    pub(crate) fn handshake(stream: &mut Stream) -> io::Result<()> {
        stream.handshake()
    }
}

#[cfg(not(feature = "tls"))]
mod plain {
    use super::{Security, TcpStream, io};

    pub(crate) type Stream = TcpStream;

    pub(crate) fn clear(stream: TcpStream) -> Stream {
        stream
    }

    pub(crate) fn protect(stream: TcpStream, security: Security<'_>) -> Result<Stream, String> {
        match security {
            Security::None => Ok(clear(stream)),
            Security::Anonymous | Security::Key(..) => {
                Err("TLS needs the feature `tls` of pacemaker-client".to_owned())
            }
        }
    }

    pub(crate) fn handshake(_stream: &mut Stream) -> io::Result<()> {
        Ok(())
    }
}
