//! The TCP port for controllers, and a task for each connection (`remoted_tls.c`, 2.1.5).

use super::{schemas, strangers::Strangers};
use crate::daemon::Daemon;
use core_ipc::{ClientId, StreamDecoder};
use core_messages::executor::{REMOTE_ID, REMOTE_PORT};
use core_types::{Change, Level};
use core_xml::{Document, Limits};
use nix::sys::socket::{setsockopt, sockopt};
use pacemaker_client::find_key;
use std::{
    io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs},
    num::NonZeroU16,
    rc::Rc,
    time::Duration,
};
use sys_pacemaker_daemon::{Logger, RemoteLink, Service, warn_of_expiry};
use sys_tls::{Certificates, Server};
use tokio::{
    net::{TcpListener, TcpSocket},
    task::{spawn_local, yield_now},
};

const FUNCTION: &str = "lrmd_init_remote_tls_server";
/// Backlog of the listening socket. Connections leave it at once, so that it only has to hold a burst.
const BACKLOG: u32 = 1024;

/// The listening socket with the settings for TLS.
pub(crate) struct Port {
    listener: TcpListener,
    server: Server,
}

impl Port {
    /// Listens as the environment says, or on the port of the command line.
    pub(crate) fn open(number: Option<String>, logger: &Logger) -> Result<Port, String> {
        let server = create_server(logger)?;
        let number = number.or_else(|| sys_pacemaker_daemon::option("remote_port")).map_or(REMOTE_PORT, |text| {
            let Ok(number) = text.trim().parse::<NonZeroU16>() else {
                let text = format!(
                    "Environment variable PCMK_remote_port has invalid value '{text}', using {REMOTE_PORT} instead"
                );
                logger.log(Level::Warning, "crm_default_remote_port", &text);
                return REMOTE_PORT;
            };
            number.get()
        });
        let name = sys_pacemaker_daemon::option("remote_address").filter(|name| !name.is_empty());
        let mut addresses: Vec<SocketAddr> = match name.as_deref() {
            // This keeps the scope of a link-local address, such as `fe80::1%eth0`.
            Some(name) => (name, number).to_socket_addrs().into_iter().flatten().collect(),
            None => vec![(Ipv6Addr::UNSPECIFIED, number).into(), (Ipv4Addr::UNSPECIFIED, number).into()],
        };
        addresses.sort_by_key(SocketAddr::is_ipv4);
        let mut reason = format!("PCMK_remote_address: {} has no address", name.unwrap_or_default());
        for address in addresses {
            match bind(address) {
                Ok(listener) => return Ok(Port { listener, server }),
                Err(error) => reason = format!("Cannot bind to {address}: {error}"),
            }
        }
        Err(reason)
    }

    /// Accepts controllers until the relay forbids that. Those that are in their handshakes then are refused.
    pub(crate) async fn serve(self, daemon: Rc<Daemon>) {
        spawn_local(schemas::fetch_on_request(daemon.clone()));
        let strangers = Rc::new(Strangers::new(self.server));
        loop {
            let accepted = tokio::select! {
                biased;
                () = daemon.remote.stop_listening.notified() => return strangers.close(),
                accepted = self.listener.accept() => accepted,
            };
            match accepted {
                Ok((stream, from)) => {
                    let (daemon, strangers) = (daemon.clone(), strangers.clone());
                    spawn_local(async move {
                        if let Some(link) = strangers.authenticate(stream, from.ip(), &daemon).await {
                            serve_controller(&daemon, &link, from.ip()).await;
                        }
                    });
                    // the task takes its place among the strangers before the next connection does
                    yield_now().await;
                }
                // no descriptor is free: waiting connections stay in the backlog
                Err(_) => tokio::time::sleep(Duration::from_millis(10)).await,
            }
        }
    }
}

/// Returns the settings for TLS: certificates if they are configured, or else the cluster's key.
fn create_server(logger: &Logger) -> Result<Server, String> {
    let priorities = sys_tls::priorities();
    if let Some(files) =
        Certificates::from_environment().filter(|_| sys_pacemaker_daemon::release().has(Change::Certificates))
    {
        return Server::with_certificate(&priorities, &files).map_err(|error| error.to_string());
    }
    if let Err(reason) = find_key() {
        logger.log(Level::Warning, FUNCTION, &reason);
        logger.log(Level::Warning, FUNCTION, "A cluster connection will not be possible until the key is available");
    }
    Server::with_key_from(&priorities, sys_tls::min_prime_bits(), || find_key().ok())
        .map_err(|error| format!("Could not initialize TLS: {error}"))
}

/// Listens on an address. One for all of IPv6 includes IPv4.
fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv6() { TcpSocket::new_v6() } else { TcpSocket::new_v4() }?;
    if address.is_ipv6() {
        setsockopt(&socket, sockopt::Ipv6V6Only, &false)?;
    }
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Serves a client that has proved its identity, until its connection ends.
async fn serve_controller(daemon: &Rc<Daemon>, link: &RemoteLink, from: IpAddr) {
    warn_of_expiry(link, daemon.connections().logger());
    let (id, name) = (daemon.connections().next_id(), from.to_canonical().to_string());
    let Some((uuid, client)) =
        sys_os::uuid().ok().and_then(|uuid| Some((uuid, daemon.remote.controllers.insert(id, &name)?)))
    else {
        return daemon.log(
            Level::Warning,
            "lrmd_remote_listen",
            &format!("Refusing {name}: it has too many connections"),
        );
    };
    // A lost connection costs the node its resources, so only the size of the backlog ends it.
    client.set_queue_limit(usize::MAX);
    daemon.log(Level::Notice, "remoted__read_handshake_data", "Remote client connection accepted");
    daemon.with_executor(|executor, _| executor.connect_remote(id, uuid));
    tokio::select! {
        () = client.wait_for_disconnect() => {}
        _ = client.send(link) => {}
        () = receive_requests(daemon, id, link) => {}
    }
    daemon.log(
        Level::Notice,
        "lrmd_remote_client_destroy",
        &format!("Cleaning up after remote client {name} disconnected"),
    );
    daemon.remote.controllers.remove(id);
    daemon.with_executor(|executor, now| executor.disconnect(id, now));
}

/// Passes a client's requests to the executor until the connection ends. Reads on while replies wait: the reference's controller
/// does not read while it writes.
async fn receive_requests(daemon: &Daemon, from: ClientId, link: &RemoteLink) {
    const FUNCTION: &str = "lrmd_remote_client_msg";
    let mut incoming = StreamDecoder::default();
    loop {
        match link.receive(&mut incoming).await.map(|text| Document::parse_owned(text, Limits::any_width())) {
            Ok(Ok(request)) => {
                let id = request.integer(request.root(), REMOTE_ID).unwrap_or(0);
                daemon.with_executor(|executor, now| executor.receive(from, id, &request, now));
            }
            Ok(Err(error)) => daemon.log(Level::Error, FUNCTION, &format!("Invalid XML from remote client: {error}")),
            Err(ended) => return daemon.log(Level::Info, FUNCTION, &format!("Remote client disconnected: {ended}")),
        }
        yield_now().await;
    }
}
