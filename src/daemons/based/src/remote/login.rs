//! Authenticates remote clients (`cib_remote_auth()`, `authenticate_user()`).

use core_cib_manager::login::{Login, sanitize_for_log};
use core_cib_manager::remote::{LOGIN_MAX, LOGIN_WITHIN};
use core_ipc::StreamDecoder;
use core_types::{Level, LogLine};
use std::sync::Arc;
use sys_pacemaker_daemon::{Ended, GROUP, RemoteLink};
use sys_pam::Pam;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

/// Maximum number of simultaneous password checks. Each needs a thread, and a wrong password takes seconds.
const CHECKS_MAX: usize = 4;
/// Name of the PAM service, unless `CIB_pam_service` sets another one.
const SERVICE: &str = "login";
const TIMEOUT: &str = "remote_auth_timeout_cb";
const READ: &str = "pcmk__read_remote_message";
const AUTH: &str = "cib_remote_auth";

/// Checks the logins of remote clients.
pub(super) struct Authenticator {
    pam: Option<Pam>,
    service: String,
    checks: Arc<Semaphore>,
}

impl Authenticator {
    /// Creates an authenticator for the PAM service in `CIB_pam_service`. Without PAM, it refuses all logins; the
    /// reference would accept them.
    pub(super) fn new(pam: Option<Pam>) -> Authenticator {
        let service = std::env::var("CIB_pam_service").unwrap_or_else(|_| SERVICE.to_owned());
        Authenticator { pam, service, checks: Arc::new(Semaphore::new(CHECKS_MAX)) }
    }

    /// Checks a user's password and membership in the cluster's group. Returns log lines if the login is refused.
    pub(super) async fn check(&self, login: &Login) -> Result<(), Vec<LogLine>> {
        let refused = |text: String| {
            vec![
                LogLine::new(Level::Error, "authenticate_user", text),
                LogLine::new(Level::Error, AUTH, "PAM auth failed"),
            ]
        };
        let Some(pam) = self.pam else { return Err(refused("PAM is _not_ enabled!".to_owned())) };
        let Ok(permit) = self.checks.clone().acquire_owned().await else {
            return Err(refused("password checks have ended".to_owned()));
        };
        let (login, service) = (login.clone(), self.service.clone());
        let check = move || {
            // held until the check ends, even if the client has disconnected
            let _permit = permit;
            check_group(&login.user)?;
            pam.authenticate(&service, &login.user, &login.password).map_err(|reason| refused(reason.to_string()))
        };
        spawn_blocking(check).await.unwrap_or_else(|error| Err(refused(error.to_string())))
    }
}

/// Checks a user's membership in the cluster's group (`check_group_membership()`).
fn check_group(user: &str) -> Result<(), Vec<LogLine>> {
    let no_member = LogLine::new(Level::Error, AUTH, "User is not a member of the required group");
    let Some((_, login_group)) = sys_os::user_ids(user).ok().flatten() else {
        let text = format!("No user named '{}' exists!", sanitize_for_log(user));
        return Err(vec![LogLine::new(Level::Error, "check_group_membership", text), no_member]);
    };
    let by_login = sys_os::group_id(GROUP) == Ok(Some(login_group));
    if by_login || sys_os::is_listed_in_group(user, GROUP) { Ok(()) } else { Err(vec![no_member]) }
}

/// Performs the TLS handshake, if any, and waits for the login. Each of the two has a timeout of [`LOGIN_WITHIN`].
pub(super) async fn await_login(link: &RemoteLink, incoming: &mut StreamDecoder) -> Result<Login, LogLine> {
    let timed_out = |_| LogLine::new(Level::Error, TIMEOUT, "Remote client authentication timed out");
    timeout(LOGIN_WITHIN, link.handshake()).await.map_err(timed_out)?.map_err(|error| {
        LogLine::new(
            Level::Error,
            "pcmk__read_handshake_data",
            format!("TLS handshake with remote client failed: {error}"),
        )
    })?;
    incoming.set_limit(LOGIN_MAX);
    let text = timeout(LOGIN_WITHIN, link.receive(incoming)).await.map_err(timed_out)?.map_err(|ended| {
        let level = if matches!(ended, Ended::NoMessage(_)) { Level::Error } else { Level::Debug };
        LogLine::new(level, READ, ended.to_string())
    })?;
    Login::read(&text).map_err(|reason| LogLine::new(Level::Error, AUTH, reason.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_ipc::{REMOTE_HEADER_SIZE, encode_remote};
    use std::io::{Read, Write};
    use std::net::TcpStream;
    use sys_tls::Server;
    use tokio::net::TcpListener;

    const LOGIN: &str = "<cib_command op=\"authenticate\" user=\"u\" password=\"secret\"/>";

    /// Creates a client and its link.
    async fn connected(server: Option<&Server>) -> (TcpStream, RemoteLink) {
        let listener = TcpListener::bind(("127.0.0.1", 0)).await.unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let (accepted, _) = listener.accept().await.unwrap();
        let link = match server {
            None => RemoteLink::clear(accepted),
            Some(server) => RemoteLink::encrypted(accepted, |stream| server.session(stream)),
        };
        (client, link.unwrap())
    }

    /// Returns the result of a login for a client that sends only these bytes.
    async fn login_with(bytes: &[u8]) -> Result<Login, LogLine> {
        let (mut client, link) = connected(None).await;
        client.write_all(bytes).unwrap();
        await_login(&link, &mut StreamDecoder::default()).await
    }

    #[tokio::test]
    async fn logins_are_read_and_other_messages_refused() {
        let login = login_with(&encode_remote(LOGIN, 1)).await.unwrap();
        assert_eq!(login.user, "u");
        assert_eq!(login.password, "secret");
        let LogLine { function, text, .. } = login_with(&encode_remote("<a/>", 1)).await.unwrap_err();
        assert_eq!(function, AUTH);
        assert_eq!(text, "Wrong tag: a");
        for nonsense in [&b"GET / HTTP/1.1\r\nHost: somewhere.example\r\n\r\n"[..], &[0xff; 64]] {
            let LogLine { level, function, .. } = login_with(nonsense).await.unwrap_err();
            assert_eq!(level, Level::Error);
            assert_eq!(function, READ);
        }
    }

    #[tokio::test]
    async fn long_messages_are_refused_after_their_header() {
        let long = encode_remote(" ".repeat(LOGIN_MAX * 2), 1);
        let LogLine { function, text, .. } = login_with(&long[..REMOTE_HEADER_SIZE]).await.unwrap_err();
        assert!(function == READ && text.starts_with("the header claims"), "{text}");
    }

    #[tokio::test(start_paused = true)]
    async fn incomplete_logins_time_out() {
        let part = &encode_remote(LOGIN, 1)[..60];
        for bytes in [&[][..], part] {
            let began = tokio::time::Instant::now();
            let LogLine { level, function, .. } = login_with(bytes).await.unwrap_err();
            assert_eq!(level, Level::Error);
            assert_eq!(function, TIMEOUT);
            assert_eq!(began.elapsed(), LOGIN_WITHIN);
        }
        let server = Server::new("NORMAL", 0).unwrap();
        let (_client, link) = connected(Some(&server)).await;
        let refused = await_login(&link, &mut StreamDecoder::default()).await.unwrap_err();
        assert_eq!(refused.function, TIMEOUT);
    }

    #[tokio::test]
    async fn a_closed_connection_is_logged_as_debug_message() {
        let (client, link) = connected(None).await;
        client.shutdown(std::net::Shutdown::Write).unwrap();
        assert_eq!(await_login(&link, &mut StreamDecoder::default()).await.unwrap_err().level, Level::Debug);
        drop(link);
        assert_eq!((&client).read(&mut [0]).unwrap(), 0);
    }

    #[tokio::test]
    async fn logins_are_refused_without_pam_or_the_group() {
        let login = |user: &str| Login { user: user.to_owned(), password: "p".to_owned(), name: None };
        assert_eq!(Authenticator::new(None).check(&login("root")).await.unwrap_err()[0].text, "PAM is _not_ enabled!");
        let refused = check_group("no-such\nuser").unwrap_err();
        assert_eq!(refused[0].text, "No user named 'no-such\\nuser' exists!");
    }
}
