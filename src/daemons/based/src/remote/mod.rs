//! Remote clients: ports and one task for each connection.
//!
//! Replaces `based_remote.c` (2.1.5), which serves no other client while it waits for a client's data or for PAM.
//! `core_cib_manager::remote` interprets logins and messages.

mod login;
mod security;

use crate::daemon::Daemon;
use core_cib_manager::remote::{PORTS, port};
use core_ipc::{ClientId, StreamDecoder, TEXT_MAX};
use core_types::{Level, LogLine};
use login::{Authenticator, await_login};
use nix::errno::Errno;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use sys_pacemaker_daemon::{REMOTE_CONNECTIONS_MAX, RemoteClient, RemoteLink, Service, warn_of_expiry};
use sys_pam::Pam;
use sys_tls::Server;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::{spawn_local, yield_now};

/// Maximum number of connections without a login. Further connections wait until one of them ends or logs in.
const UNAUTHENTICATED_MAX: usize = 64;
/// Backlog of the listening sockets, as in the reference.
const BACKLOG: u32 = 10;
/// Number of requests from one client that are served before other clients get their turn.
const REQUESTS_MAX: usize = 10;

/// A port that accepts remote clients.
struct Port {
    listener: TcpListener,
    /// TLS settings; `None` for a clear-text port.
    server: Option<Server>,
    authenticator: Rc<Authenticator>,
    unauthenticated: Arc<Semaphore>,
}

impl Port {
    /// Creates the link for an accepted stream.
    fn link(&self, accepted: TcpStream) -> io::Result<RemoteLink> {
        match &self.server {
            None => RemoteLink::clear(accepted),
            Some(server) => RemoteLink::encrypted(accepted, |stream| server.session(stream)),
        }
    }
}

/// Accepts clients on the ports that the CIB sets at the start. Logs errors and skips such ports.
pub(crate) fn serve(daemon: &Rc<Daemon>) {
    let unauthenticated = Arc::new(Semaphore::new(UNAUTHENTICATED_MAX));
    let mut authenticator = None;
    for (encrypted, name) in PORTS {
        let Some(text) = daemon.cib_attribute(name) else { continue };
        let number = match port(&text) {
            Ok(Some(number)) => number,
            Ok(None) => continue,
            Err(reason) => {
                daemon.log(Level::Warning, "pcmk__scan_port", &reason);
                continue;
            }
        };
        let Some((listener, server)) = open_port(daemon, number, encrypted) else { continue };
        let authenticator = authenticator.get_or_insert_with(|| create_authenticator(daemon)).clone();
        spawn_local(accept_clients(
            daemon.clone(),
            Rc::new(Port { listener, server, authenticator, unauthenticated: unauthenticated.clone() }),
        ));
    }
}

/// Loads PAM. If it is missing, logs a warning and returns an authenticator that refuses all logins.
fn create_authenticator(daemon: &Daemon) -> Rc<Authenticator> {
    let pam = Pam::load().inspect_err(|missing| {
        let text = format!("PAM is _not_ enabled! Remote clients are refused: {missing}");
        daemon.log(Level::Warning, "init_remote_listener", &text);
    });
    Rc::new(Authenticator::new(pam.ok()))
}

/// Opens a TCP port, with TLS settings if `encrypted` is set. Logs the error and returns `None` if either fails.
fn open_port(daemon: &Daemon, number: u16, encrypted: bool) -> Option<(TcpListener, Option<Server>)> {
    const FUNCTION: &str = "init_remote_listener";
    let server = if encrypted {
        daemon.log(Level::Notice, FUNCTION, &format!("Starting TLS listener on port {number}"));
        let made = security::create_server(daemon).inspect_err(|reason| daemon.log(Level::Error, FUNCTION, reason));
        Some(made.ok()?)
    } else {
        daemon.log(Level::Warning, FUNCTION, &format!("Starting plain-text listener on port {number}"));
        None
    };
    let listener = bind(number).inspect_err(|error| {
        let errno = Errno::from_raw(error.raw_os_error().unwrap_or_default());
        let text = format!("Cannot bind to listener socket: {} ({})", errno.desc(), errno as i32);
        daemon.log(Level::Error, FUNCTION, &text);
    });
    let listener = listener.ok()?;
    daemon.log(Level::Debug, FUNCTION, &format!("Started listener on port {number}"));
    Some((listener, server))
}

/// Listens on a TCP port of all IPv4 addresses, with `SO_REUSEADDR`.
fn bind(number: u16) -> io::Result<TcpListener> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    socket.bind(SocketAddr::from((Ipv4Addr::UNSPECIFIED, number)))?;
    socket.listen(BACKLOG)
}

/// Accepts connections forever and starts a task for each. Pauses while [`UNAUTHENTICATED_MAX`] have not logged in.
async fn accept_clients(daemon: Rc<Daemon>, port: Rc<Port>) {
    // the semaphore is never closed
    while let Ok(permit) = port.unauthenticated.clone().acquire_owned().await {
        match port.listener.accept().await {
            Ok((stream, from)) => {
                let kind = if port.server.is_some() { "secure" } else { "clear-text" };
                daemon.log(Level::Debug, "cib_remote_listen", &format!("New {kind} connection from {}", from.ip()));
                spawn_local(serve_client(daemon.clone(), port.clone(), stream, permit));
            }
            // no descriptor is free: retry, because waiting clients stay in the backlog
            Err(_) => tokio::time::sleep(Duration::from_millis(10)).await,
        }
    }
}

/// Authenticates a client and serves it until its connection ends. Holds `permit` until the login is checked.
async fn serve_client(daemon: Rc<Daemon>, port: Rc<Port>, stream: TcpStream, permit: OwnedSemaphorePermit) {
    // the uuid comes from the kernel
    let (Ok(link), Ok(uuid)) = (port.link(stream), sys_os::uuid()) else { return };
    daemon.log(Level::Info, "cib_remote_listen", &format!("Remote CIB client pending authentication | id: {uuid}"));
    let mut incoming = StreamDecoder::default();
    let admitted = async {
        let login = await_login(&link, &mut incoming).await.map_err(|line| vec![line])?;
        port.authenticator.check(&login).await?;
        Ok::<_, Vec<LogLine>>(login)
    };
    let login = match admitted.await {
        Ok(login) => login,
        Err(lines) => return lines.iter().for_each(|line| daemon.log(line.level, line.function, &line.text)),
    };
    drop(permit);
    warn_of_expiry(&link, daemon.connections().logger());
    if daemon.connections().is_closed() {
        return;
    }
    let id = daemon.connections().next_id();
    let Some(client) = daemon.remotes.insert(id, &login.user) else {
        let text = format!("Refusing remote client: user {} has {REMOTE_CONNECTIONS_MAX} connections", login.user);
        return daemon.log(Level::Warning, "cib_remote_msg", &text);
    };
    daemon.log(Level::Notice, "cib_remote_msg", "Remote CIB client connection accepted");
    daemon.remote_connected(id, uuid, login);
    incoming.set_limit(TEXT_MAX);
    tokio::select! {
        () = client.wait_for_disconnect() => {}
        _ = client.send(&link) => {}
        () = receive_requests(&daemon, id, &client, &link, &mut incoming) => {}
    }
    daemon.remotes.remove(id);
    daemon.remote_disconnected(id);
}

/// Handles a client's messages until its connection ends.
async fn receive_requests(
    daemon: &Rc<Daemon>,
    id: ClientId,
    client: &RemoteClient,
    link: &RemoteLink,
    incoming: &mut StreamDecoder,
) {
    loop {
        for _ in 0..REQUESTS_MAX {
            client.wait_until_read().await;
            match link.receive(incoming).await {
                Ok(text) => daemon.handle_remote_request(id, &text),
                Err(ended) => {
                    return daemon.log(Level::Debug, "pcmk__read_remote_message", &ended.to_string());
                }
            }
        }
        yield_now().await;
    }
}
