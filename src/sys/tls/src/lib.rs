//! A safe wrapper of GnuTLS for pacemaker's connections between hosts: sessions that are anonymous, have a pre-shared key, or
//! have certificates.
//!
//! Counterpart: the TLS part of `lib/common/remote.c` (2.1.5). Anonymous sessions authenticate neither end and only protect
//! against listeners. Sockets don't block: calls return [`io::ErrorKind::WouldBlock`] instead.

mod credentials;
mod ffi;
mod library;
mod policy;
mod server;
mod stream;

pub use credentials::{Certificates, FileError};
pub use policy::{has_anonymous_dh, priorities};
pub use server::{Server, default_prime_bits};
pub use stream::{Stream, min_prime_bits};

use credentials::Credentials;
use library::gnutls;
use std::ffi::{CStr, CString, c_int, c_uint};
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::os::fd::{AsRawFd, RawFd};
use std::ptr::{null, null_mut};
use std::sync::Arc;

/// Number of calls without a result after which the caller gets [`io::ErrorKind::Interrupted`], and can do other work.
const REPEATS_MAX: usize = 64;

/// An error of GnuTLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", describe(*.0))]
pub struct TlsError(
    /// GnuTLS's number.
    pub c_int,
);

/// Returns GnuTLS's text for an error code, or a note that the library can't be loaded.
fn describe(code: c_int) -> String {
    let Ok(tls) = gnutls() else { return "libgnutls.so.30 can't be loaded".to_owned() };
    // SAFETY: gnutls_strerror(3): a static string for any number
    unsafe { CStr::from_ptr(tls.gnutls_strerror(code)) }.to_string_lossy().into_owned()
}

/// Converts the result of a GnuTLS function: anything but `GNUTLS_E_SUCCESS` is an error.
fn check(code: c_int) -> Result<(), TlsError> {
    if code == ffi::GNUTLS_E_SUCCESS as c_int { Ok(()) } else { Err(TlsError(code)) }
}

impl From<TlsError> for io::Error {
    fn from(error: TlsError) -> io::Error {
        match error.0 {
            ffi::GNUTLS_E_AGAIN => io::ErrorKind::WouldBlock.into(),
            ffi::GNUTLS_E_INTERRUPTED => io::ErrorKind::Interrupted.into(),
            _ => io::Error::other(error),
        }
    }
}

/// Returns whether a handshake failed because the other end refused it, for example because the keys differ.
#[must_use]
pub fn is_refusal(error: &io::Error) -> bool {
    let inner = error.get_ref().and_then(|inner| inner.downcast_ref::<TlsError>());
    inner.is_some_and(|error| error.0 == ffi::GNUTLS_E_FATAL_ALERT_RECEIVED)
}

/// A client's certificates, read from their files.
#[derive(Debug)]
pub struct Identity(Credentials);

impl Identity {
    /// Reads the files.
    ///
    /// # Errors
    /// A file is missing or invalid, or the key is not that of the certificate.
    pub fn read(files: &Certificates) -> Result<Identity, FileError> {
        Credentials::certificate(files).map(Identity)
    }
}

/// One end of a session.
#[derive(Debug)]
pub struct Session {
    session: ffi::gnutls_session_t,
    /// Dropped after the session's end.
    _credentials: Arc<Credentials>,
    stream: TcpStream,
    /// Whether the handshake is complete, so that the end must be announced.
    is_established: bool,
}

// SAFETY: GnuTLS's manual, "Thread safety": any thread may use a session, one at a time. This type is not `Sync`.
unsafe impl Send for Session {}

impl Session {
    /// Creates a client's session over a connected stream, without a handshake. `priorities` are GnuTLS's priorities for
    /// ciphers, to which anonymous key exchange is added. The server's prime must have `least_prime` bits, unless that is 0.
    ///
    /// # Errors
    /// The priorities are invalid, or there is no memory.
    pub fn anonymous(stream: TcpStream, priorities: &str, least_prime: u32) -> Result<Session, TlsError> {
        Session::of_client(stream, Credentials::anonymous_client()?, priorities, least_prime)
    }

    /// Creates a session like [`Session::anonymous`], but with a key that the server knows for `user`.
    ///
    /// # Errors
    /// The priorities or the key are invalid, or there is no memory.
    pub fn with_key(
        stream: TcpStream,
        user: &CStr,
        key: &[u8],
        priorities: &str,
        least_prime: u32,
    ) -> Result<Session, TlsError> {
        Session::of_client(stream, Credentials::key_of_client(user, key)?, priorities, least_prime)
    }

    /// Creates a session like [`Session::anonymous`], but both ends must show a valid certificate.
    ///
    /// # Errors
    /// The priorities are invalid, or there is no memory.
    pub fn with_certificate(stream: TcpStream, identity: Identity, priorities: &str) -> Result<Session, TlsError> {
        Session::of_client(stream, identity.0, priorities, 0)
    }

    /// Returns when this end's certificate expires, in seconds since 1970. Returns `None` if the handshake has used none.
    #[must_use]
    pub fn certificate_expiry(&self) -> Option<u64> {
        let tls = gnutls().ok()?;
        // SAFETY: gnutls_certificate_get_ours(3): null, or data that lives as long as the session's credentials
        let encoded = unsafe { tls.gnutls_certificate_get_ours(self.session).as_ref() }?;

        let mut certificate = null_mut();
        // SAFETY: gnutls_x509_crt_init(3) fills the pointer. The certificate is read only after its import, and freed last.
        unsafe {
            check(tls.gnutls_x509_crt_init(&mut certificate)).ok()?;
            let format = ffi::gnutls_x509_crt_fmt_t_GNUTLS_X509_FMT_DER;
            let imported = check(tls.gnutls_x509_crt_import(certificate, encoded, format));
            let expiry = imported.map(|()| tls.gnutls_x509_crt_get_expiration_time(certificate));
            tls.gnutls_x509_crt_deinit(certificate);
            expiry.ok()?.try_into().ok()
        }
    }

    /// Creates a client's session without a handshake. The server's prime must have `least_prime` bits, unless that is
    /// 0.
    fn of_client(
        stream: TcpStream,
        credentials: Credentials,
        priorities: &str,
        least_prime: u32,
    ) -> Result<Session, TlsError> {
        let tls = gnutls()?;
        let session = Session::new(stream, ffi::GNUTLS_CLIENT, Arc::new(credentials), priorities)?;
        if least_prime > 0 {
            // SAFETY: gnutls_dh_set_prime_bits(3): a client's session
            unsafe { tls.gnutls_dh_set_prime_bits(session.session, least_prime) };
        }
        Ok(session)
    }

    /// Creates a non-blocking session without a handshake. `role` is `GNUTLS_CLIENT` or `GNUTLS_SERVER`. The key
    /// exchange methods of the credentials are added to `priorities`.
    fn new(
        stream: TcpStream,
        role: c_uint,
        credentials: Arc<Credentials>,
        priorities: &str,
    ) -> Result<Session, TlsError> {
        let tls = gnutls()?;
        let (kind, shown) = credentials.as_raw();
        let priorities = format!("{priorities}{}", credentials.key_exchange_priorities()).replace('\0', "");
        let priorities = CString::new(priorities).unwrap_or_default();
        let mut made = Session { session: null_mut(), _credentials: credentials, stream, is_established: false };
        let flags = role | ffi::GNUTLS_NONBLOCK | ffi::GNUTLS_NO_SIGNAL;
        // SAFETY: gnutls_init(3): a writable pointer; ended in drop
        check(unsafe { tls.gnutls_init(&mut made.session, flags) })?;
        // SAFETY: gnutls_priority_set_direct(3): a session, a string, and null for the position of an error
        check(unsafe { tls.gnutls_priority_set_direct(made.session, priorities.as_ptr(), null_mut()) })?;
        let fd = made.stream.as_raw_fd();
        // SAFETY: gnutls_transport_set_int2(3): a session, and a descriptor that lives as long
        unsafe { tls.gnutls_transport_set_int2(made.session, fd, fd) };
        // SAFETY: gnutls_credentials_set(3): credentials of that kind, which live as long as the session
        check(unsafe { tls.gnutls_credentials_set(made.session, kind, shown) })?;
        if kind == ffi::gnutls_credentials_type_t_GNUTLS_CRD_CERTIFICATE {
            // SAFETY: gnutls_session_set_verify_cert(3): a session, null for any host name, and no flags
            unsafe { tls.gnutls_session_set_verify_cert(made.session, null(), 0) };
            let required = ffi::gnutls_certificate_request_t_GNUTLS_CERT_REQUIRE;
            if role == ffi::GNUTLS_SERVER {
                // SAFETY: gnutls_certificate_server_set_request(3): a server's session
                unsafe { tls.gnutls_certificate_server_set_request(made.session, required) };
            }
        }
        Ok(made)
    }

    /// Continues the handshake as far as possible without waiting for the other end.
    ///
    /// # Errors
    /// After [`io::ErrorKind::WouldBlock`] or [`io::ErrorKind::Interrupted`], call this again. Other errors are final.
    pub fn handshake(&mut self) -> io::Result<()> {
        let tls = gnutls()?;
        // SAFETY: gnutls_handshake(3): a session
        self.repeat_while_readable(|| Ok(check(unsafe { tls.gnutls_handshake(self.session) })?))?;
        self.is_established = true;
        Ok(())
    }

    /// Calls GnuTLS so that `WouldBlock` means that the socket is not ready. GnuTLS also returns `GNUTLS_E_AGAIN` after a record
    /// without data, such as a key update, and an edge-triggered event loop would never report what has arrived behind that.
    fn repeat_while_readable<T>(&self, mut call: impl FnMut() -> io::Result<T>) -> io::Result<T> {
        for _ in 0..REPEATS_MAX {
            match call() {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock && self.can_read_on()? => {}
                outcome => return outcome,
            }
        }
        Err(io::ErrorKind::Interrupted.into())
    }

    /// Returns whether GnuTLS has stopped while reading, and the socket has more data, its end or an error.
    fn can_read_on(&self) -> Result<bool, TlsError> {
        let tls = gnutls()?;
        // SAFETY: gnutls_record_get_direction(3): a session
        let was_reading = unsafe { tls.gnutls_record_get_direction(self.session) } == 0;

        let mut socket = libc::pollfd { fd: self.as_raw_fd(), events: libc::POLLIN, revents: 0 };
        // SAFETY: poll(2): one structure, which outlives the call
        Ok(was_reading && unsafe { libc::poll(&mut socket, 1, 0) } != 0)
    }
}

/// Converts a result to a number of bytes, or to an error if it is negative.
fn to_byte_count(result: isize) -> io::Result<usize> {
    usize::try_from(result).map_err(|_| TlsError(c_int::try_from(result).unwrap_or(c_int::MIN)).into())
}

impl Read for Session {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let tls = gnutls()?;
        self.repeat_while_readable(|| {
            // SAFETY: gnutls_record_recv(3): a session, and room for so many bytes
            to_byte_count(unsafe { tls.gnutls_record_recv(self.session, buffer.as_mut_ptr().cast(), buffer.len()) })
        })
    }
}

impl Write for Session {
    /// After [`io::ErrorKind::WouldBlock`], the next write must have the same bytes.
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if bytes.is_empty() {
            return Ok(0);
        }
        let tls = gnutls()?;
        // SAFETY: gnutls_record_send(3): a session and so many bytes
        to_byte_count(unsafe { tls.gnutls_record_send(self.session, bytes.as_ptr().cast(), bytes.len()) })
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl AsRawFd for Session {
    fn as_raw_fd(&self) -> RawFd {
        self.stream.as_raw_fd()
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        let Ok(tls) = gnutls() else { return };
        if self.is_established {
            // SAFETY: gnutls_bye(3), which announces the end and does not wait for the other one: a session whose handshake is
            // complete
            unsafe { tls.gnutls_bye(self.session, ffi::gnutls_close_request_t_GNUTLS_SHUT_WR) };
        }
        if !self.session.is_null() {
            // SAFETY: gnutls_deinit(3): a session, for the last time
            unsafe { tls.gnutls_deinit(self.session) };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{fs, net::TcpListener, process::Command};

    fn connected() -> (TcpListener, TcpStream) {
        let listener = TcpListener::bind(("127.0.0.1", 0)).expect("a free port");
        let stream = TcpStream::connect(listener.local_addr().expect("it is bound")).expect("it listens");
        stream.set_nonblocking(true).expect("a socket");
        (listener, stream)
    }

    fn accepted(listener: &TcpListener) -> TcpStream {
        let (stream, _) = listener.accept().expect("a client");
        stream.set_nonblocking(true).expect("a socket");
        stream
    }

    /// Repeats a call until it no longer returns `WouldBlock`.
    fn wait<T>(mut work: impl FnMut() -> io::Result<T>) -> io::Result<T> {
        loop {
            match work() {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => std::thread::yield_now(),
                outcome => return outcome,
            }
        }
    }

    /// Runs the handshake of two sessions until both are done or one has failed. Returns the result of each.
    fn shake_hands(client: &mut Session, server: &mut Session) -> (io::Result<()>, io::Result<()>) {
        let (mut first, mut second) = (client.handshake(), server.handshake());
        let waits =
            |outcome: &io::Result<()>| outcome.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock);
        let failed = |outcome: &io::Result<()>| outcome.is_err() && !waits(outcome);
        while (waits(&first) || waits(&second)) && !failed(&first) && !failed(&second) {
            if waits(&first) {
                first = client.handshake();
            }
            if waits(&second) {
                second = server.handshake();
            }
        }
        (first, second)
    }

    #[test]
    fn sessions_exchange_data_and_announce_their_end() {
        let (listener, stream) = connected();
        let mut client = Session::anonymous(stream, "NORMAL", 2048).expect("valid priorities");
        let serving = Server::new("NORMAL", default_prime_bits()).expect("a usual prime");
        let mut server = serving.session(accepted(&listener)).expect("valid priorities");
        drop(serving);
        let (first, second) = shake_hands(&mut client, &mut server);
        assert!(first.is_ok() && second.is_ok(), "{first:?} {second:?}");
        assert_eq!(client.write(b"ask").expect("a record"), 3);
        let mut buffer = [0; 16 << 10];
        assert_eq!(wait(|| server.read(&mut buffer)).expect("a record"), 3);
        assert_eq!(server.write(b"answer").expect("a record"), 6);
        drop(server);
        assert_eq!(wait(|| client.read(&mut buffer)).expect("a record"), 6);
        assert_eq!(&buffer[..6], b"answer");
        assert_eq!(wait(|| client.read(&mut buffer)).expect("the end"), 0);
    }

    #[test]
    #[ignore = "needs a GnuTLS that allows ANON-DH"]
    fn handshakes_fail_if_the_prime_is_too_short() {
        if !has_anonymous_dh("NORMAL") {
            return eprintln!("skipped: this system's settings for GnuTLS forbid ANON-DH");
        }
        // otherwise the client proposes groups itself
        const NO_GROUPS: &str = "NORMAL:-GROUP-ALL:-VERS-TLS1.3:+GROUP-SECP256R1";
        let longer = default_prime_bits() + 1;
        for (least, is_established) in [(default_prime_bits(), false), (longer, true)] {
            let (listener, stream) = connected();
            let mut client = Session::anonymous(stream, NO_GROUPS, longer).expect("valid priorities");
            let serving = Server::new("NORMAL", least).expect("a prime");
            let mut server = serving.session(accepted(&listener)).expect("valid priorities");
            assert_eq!(shake_hands(&mut client, &mut server).0.is_ok(), is_established, "{least}");
        }
        assert!(Server::new("NORMAL", u32::MAX).is_err());
    }

    #[test]
    fn handshakes_wait_for_data_and_fail_if_it_is_not_tls() {
        const NONE: &[u8] = b"no TLS at all, and long enough to be read as the beginning of a record";
        let (listener, stream) = connected();
        let mut client = Session::anonymous(stream, "NORMAL", 1024).expect("valid priorities");
        assert_eq!(client.handshake().unwrap_err().kind(), io::ErrorKind::WouldBlock);
        accepted(&listener).write_all(NONE).expect("it is there");
        let error = wait(|| client.handshake()).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::Other, "{error}");

        let (listener, mut stream) = connected();
        let serving = Server::new("NORMAL", 0).expect("a usual prime");
        let mut server = serving.session(accepted(&listener)).expect("valid priorities");
        assert_eq!(server.handshake().unwrap_err().kind(), io::ErrorKind::WouldBlock);
        stream.write_all(NONE).expect("it is there");
        let error = wait(|| server.handshake()).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::Other, "{error}");
    }

    /// Makes an authority, certificates of it for `server`, `client` and `revoked`, one that has signed itself, and a list.
    const MAKE_CERTIFICATES: &str = include_str!("scripts/make-certificates.sh");

    #[test]
    fn both_ends_need_a_valid_certificate() {
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let folder = temporary.path().join("certificates");
        let made = Command::new("sh").args(["-ec", MAKE_CERTIFICATES]).arg(&folder).output().expect("a shell");
        assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
        let path = |name: &str| folder.join(name).display().to_string();
        let files = |name: &str| Certificates {
            authority: path("authority"),
            revoked: Some(path("list")),
            certificate: path(name),
            key: path(&format!("{name}.key")),
        };
        let agree = |server: &str, client: Option<&str>| {
            let (listener, stream) = connected();
            let client = match client.map(|name| Identity::read(&files(name)).expect("valid files")) {
                Some(identity) => Session::with_certificate(stream, identity, "NORMAL"),
                None => Session::anonymous(stream, "NORMAL", 0),
            };
            let serving = Server::with_certificate("NORMAL", &files(server)).expect("valid files");
            let mut server = serving.session(accepted(&listener)).expect("valid priorities");
            let mut client = client.expect("valid priorities");
            let has_agreed = matches!(shake_hands(&mut client, &mut server), (Ok(()), Ok(())));
            if has_agreed {
                // openssl's certificates last for 30 days
                let now = std::time::UNIX_EPOCH.elapsed().expect("a clock").as_secs();
                let days_left = |end: &Session| end.certificate_expiry().map(|time| (time - now).div_ceil(86_400));
                assert_eq!([&client, &server].map(days_left), [Some(30); 2]);
            }
            has_agreed
        };
        assert!(agree("server", Some("client")));
        for bad in ["stranger", "revoked"] {
            assert!(!agree("server", Some(bad)) && !agree(bad, Some("client")), "{bad}");
        }
        assert!(!agree("server", None));
        let error = Identity::read(&Certificates { key: path("server.key"), ..files("client") }).unwrap_err();
        assert!(error.to_string().contains("server.key"), "{error}");
        assert!(Identity::read(&Certificates { authority: path("index"), ..files("client") }).is_err());
    }

    #[test]
    fn a_server_with_keys_admits_only_who_has_one() {
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let file = temporary.path().join("keys");
        fs::write(&file, format!("alice:{}\n", "61".repeat(16))).expect("a file");
        let serving = Server::with_keys("NORMAL", &file.display().to_string()).expect("a valid file");
        for (user, key, is_admitted) in [(c"alice", b'a', true), (c"alice", b'b', false), (c"bob", b'a', false)] {
            let (listener, stream) = connected();
            let mut client = Session::with_key(stream, user, &[key; 16], "NORMAL", 0).expect("a key");
            let mut server = serving.session(accepted(&listener)).expect("valid priorities");
            assert_eq!(shake_hands(&mut client, &mut server).1.is_ok(), is_admitted, "{user:?}");
        }
    }

    #[test]
    fn data_behind_a_key_update_is_read_without_another_wait() {
        let file = tempfile::NamedTempFile::new().expect("a temporary file");
        fs::write(&file, format!("alice:{}\n", "61".repeat(16))).expect("a file");
        let serving = Server::with_keys("NORMAL", &file.path().display().to_string()).expect("a valid file");
        let (listener, stream) = connected();
        let mut sender = Session::with_key(stream, c"alice", &[b'a'; 16], "NORMAL", 0).expect("a key");
        let mut receiver = serving.session(accepted(&listener)).expect("valid priorities");
        assert!(matches!(shake_hands(&mut sender, &mut receiver), (Ok(()), Ok(()))));

        let mut buffer = [0; 2000];
        for _direction in 0..2 {
            // SAFETY: gnutls_session_key_update(3): a session whose handshake is complete
            check(unsafe { gnutls().unwrap().gnutls_session_key_update(sender.session, 0) }).expect("TLS 1.3");
            sender.write_all(&[7; 1000]).expect("a record");
            while wait(|| receiver.stream.peek(&mut buffer)).expect("a connection") < 1000 {}

            assert_eq!(receiver.read(&mut buffer).expect("the record"), 1000);
            assert_eq!(receiver.read(&mut buffer).unwrap_err().kind(), io::ErrorKind::WouldBlock);
            std::mem::swap(&mut sender, &mut receiver);
        }
    }

    #[test]
    fn unknown_priorities_are_refused() {
        let (_listener, stream) = connected();
        let error = Session::anonymous(stream, "NO-SUCH", 0).unwrap_err();
        assert!(!error.to_string().is_empty());
    }
}
