//! Accepts clients on the services' sockets and runs one task for each connection.

use crate::client_gate::User;
use crate::clients::{Client, describe_client};
use crate::daemon::{Daemon, Served};
use core_corosync_engine::service::Peer;
use core_types::{ConnId, Level, ServiceId};
use std::io::{self, ErrorKind};
use std::rc::Rc;
use std::time::Duration;
use sys_corosync_config::error_with_errno;
use sys_poll::{HANDSHAKE_TIMEOUT, HandshakeSlot, Readable};
use sys_qb::{Accept, Handshake, Server};
use tokio::sync::Notify;
use tokio::task::spawn_local;

/// Accepts a service's clients until its socket fails.
pub(crate) async fn listen(daemon: Rc<Daemon>, service: ServiceId, server: Server) -> io::Result<()> {
    let listener = Readable::of(server.fd())?;
    loop {
        let mut ready = listener.ready().await?;
        match server.accept() {
            Ok(Some(handshake)) => {
                if let Ok(socket) = Readable::of(handshake.fd())
                    && let Ok((uid, gid)) = handshake.peer_credentials()
                    && let user = User::of(uid, daemon.is_allowed(Peer { pid: 0, uid, gid }))
                    && let Some(slot) = daemon.client_gate.admit(user, &socket)
                {
                    spawn_local(handle_connection(daemon.clone(), service, handshake, socket, slot));
                }
            }
            Ok(None) => ready.clear_ready(),
            // No descriptor is free. Waiting clients are accepted once there is one.
            Err(_) => tokio::time::sleep(Duration::from_millis(10)).await,
        }
    }
}

/// Completes a client's handshake within [`HANDSHAKE_TIMEOUT`] and checks its access. Then serves the client until its
/// connection ends, and removes it.
async fn handle_connection(
    daemon: Rc<Daemon>,
    service: ServiceId,
    mut handshake: Handshake,
    socket: Readable,
    slot: HandshakeSlot<User>,
) {
    let hello = tokio::select! {
        hello = tokio::time::timeout(HANDSHAKE_TIMEOUT, finish_handshake(&mut handshake, socket)) => hello,
        () = slot.dropped() => return,
    };
    let Ok(Some(peer)) = hello else { return };
    slot.record_request();
    if let Err(errno) = daemon.authorise(peer, &handshake) {
        return handshake.refuse(errno as i32);
    }
    let connected = daemon.client_gate.run_in_turn(|| accept_client(&daemon, service, peer, handshake)).await;
    drop(slot);
    if let Some((conn, socket, end)) = connected {
        serve_requests(&daemon, conn, socket, &end).await;
        let client = daemon.remove_client(conn);
        daemon.client_gate.run_in_turn(|| drop_client(client)).await;
    }
}

/// Waits for the end of the client's handshake. Returns `None` if the handshake fails.
async fn finish_handshake(handshake: &mut Handshake, socket: Readable) -> Option<Peer> {
    loop {
        let mut ready = socket.ready().await.ok()?;
        match handshake.progress() {
            Ok(Some(hello)) => return Some(Peer { pid: hello.pid, uid: hello.uid, gid: hello.gid }),
            Ok(None) => ready.clear_ready(),
            Err(_) => return None,
        }
    }
}

/// Frees a client's connection and backlog. If that was ever large, also returns freed memory to the system.
fn drop_client(client: Option<Client>) {
    let has_used_memory = client.as_ref().is_some_and(Client::had_large_backlog);
    drop(client);
    if has_used_memory {
        sys_os::trim_heap();
    }
}

/// Accepts a handshake and registers the client. Returns its id, its socket to poll, and the signal that ends its task.
/// Returns `None` if the connection cannot be set up.
fn accept_client(
    daemon: &Daemon,
    service: ServiceId,
    peer: Peer,
    handshake: Handshake,
) -> Option<(ConnId, Readable, Rc<Notify>)> {
    let process = sys_os::process_name(peer.pid).unwrap_or_default();
    let log = |error: &io::Error| log_setup_error(daemon, &describe_client(service, &process, peer), error);
    let connection = handshake.accept(Accept::default()).inspect_err(log).ok()?;
    let socket = Readable::shared(connection.shared_fd()).inspect_err(log).ok()?;

    let client = Client::new(service, peer, process, connection);
    let end = client.end.clone();
    Some((daemon.add_client(client), socket, end))
}

/// Logs why a client got no connection, unless it has left by itself.
fn log_setup_error(daemon: &Daemon, client: &str, error: &io::Error) {
    let advice = match error.kind() {
        ErrorKind::NotConnected | ErrorKind::BrokenPipe => return,
        ErrorKind::StorageFull => ". Make room in /dev/shm.",
        _ => "",
    };
    let line = format!("Error in connection setup ({client}): {}{advice}", error_with_errno(error));
    daemon.with(|_, shell| shell.log("QB", Level::Error, format_args!("{line}")));
}

/// Handles a client's requests in batches, until its connection is closed or `end` is notified.
async fn serve_requests(daemon: &Daemon, conn: ConnId, socket: Readable, end: &Notify) {
    loop {
        let mut ready = tokio::select! {
            ready = socket.ready() => match ready { Ok(ready) => ready, Err(_) => return },
            () = end.notified() => return,
        };
        match daemon.handle_batch(conn) {
            Served::Drained => ready.clear_ready(),
            Served::MorePending => tokio::task::yield_now().await,
            Served::Deferred => {
                tokio::select! { () = daemon.room.notified() => {}, () = end.notified() => return }
            }
            Served::Closed => return,
        }
    }
}
