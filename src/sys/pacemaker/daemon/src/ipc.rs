//! The IPC sockets: their permissions, and one task for each connection.

use crate::{Connections, Environment, GROUP, Peer, Request, USER};
use core_ipc::{ClientId, HEADER_SIZE};
use core_types::Level;
use core_xml::Limits;
use nix::errno::Errno;
use std::rc::Rc;
use std::time::{Duration, Instant};
use sys_poll::{HANDSHAKE_TIMEOUT, HandshakeSlot, Readable};
use sys_qb::{Accept, Handshake, Hello, Received, Server, TransportType};
use tokio::sync::Notify;
use tokio::task::{spawn_local, yield_now};

/// Maximum number of connections of one user other than root and the cluster's own, which connects for all remote nodes.
/// Each has its own ring buffers.
const CONNECTIONS_MAX: usize = 256;
/// Maximum length of a message that a client can have buffers for, in bytes, unless `PCMK_ipc_buffer` is larger.
const MESSAGE_CAP: u32 = 2 << 20;
/// Maximum memory for connections with larger buffers than requested, in bytes.
const EXTRA_BUFFERS_MAX: usize = 64 << 20;
/// Number of buffers of a connection. Each is as long as its longest message.
const BUFFERS: usize = 3;
/// "Don't change" for chown(2).
const UNCHANGED: u32 = u32::MAX;

/// Number of requests of one client that are handled before other clients are served.
const REQUESTS_MAX: usize = 10;
/// Time after which a client's turn ends sooner.
const TURN: Duration = Duration::from_millis(20);
/// Time that other clients get after such a turn. A handshake needs several steps of both sides, and pacemakerd kills a daemon that
/// does not complete one.
const BREAK: Duration = Duration::from_millis(1);

/// A daemon that serves clients. [`serve`] accepts and identifies them, and reads their requests.
pub trait Service: Sized + 'static {
    /// Name of the reference's function that accepts clients, for the log.
    const ACCEPT_FUNCTION: &'static str;

    /// Returns the daemon's clients.
    fn connections(&self) -> &Connections;

    /// Handles a client's request.
    fn handle_request(self: &Rc<Self>, request: Request);

    /// Returns the error with which a new client of a socket is refused, if it is. `pid` is its process.
    fn refusal(&self, _socket: usize, _pid: u32) -> Option<Errno> {
        None
    }

    /// Handles a new client. `socket` is the index of its socket in the names for [`bind`].
    fn handle_connect(self: &Rc<Self>, _id: ClientId, _peer: &Peer, _socket: usize) {}

    /// Handles the end of a client's connection.
    fn handle_disconnect(self: &Rc<Self>, _id: ClientId, _peer: &Peer) {}

    /// Returns the limits for the XML of a request.
    #[must_use]
    fn request_limits() -> Limits {
        Limits::default()
    }

    /// Returns the length of the daemon's longest message in bytes, or 0 if it is unknown. As long as there is room, new
    /// connections get buffers that hold such a message uncompressed.
    fn longest_message(&self) -> usize {
        0
    }

    /// Returns the daemon's settings.
    fn environment(&self) -> &Environment {
        self.connections().environment()
    }

    /// Logs a line. `function` is the name of the reference's function.
    fn log(&self, level: Level, function: &str, text: &str) {
        self.connections().logger().log(level, function, text);
    }
}

/// Opens a listening IPC socket for each name, in this order. [`serve`] accepts their clients.
///
/// # Errors
/// The system's error; `AddrInUse` if another process listens.
pub fn bind(names: &[&str], environment: &Environment) -> std::io::Result<Vec<Server>> {
    names.iter().map(|name| Server::bind(name, environment.transport)).collect()
}

/// Starts accepting clients on the caller's thread, which must be in a `LocalSet`.
pub fn serve<S: Service>(service: &Rc<S>, sockets: Vec<Server>) {
    for (index, server) in sockets.into_iter().enumerate() {
        let service = service.clone();
        spawn_local(async move {
            if let Err(error) = accept_clients(&service, server, index).await {
                let text = format!("An IPC socket failed: {error}");
                service.log(Level::Error, S::ACCEPT_FUNCTION, &text);
            }
        });
    }
}

/// Accepts the clients of a socket and starts a task for each. `index` is the socket's number for
/// [`Service::handle_connect`]. Returns only if the socket can't be polled.
async fn accept_clients<S: Service>(service: &Rc<S>, server: Server, index: usize) -> std::io::Result<()> {
    let listener = Readable::of(server.fd())?;
    loop {
        let mut ready = listener.ready().await?;
        match server.accept() {
            Ok(Some(handshake)) => {
                if let Some(slot) = service.connections().gate.enter(()) {
                    spawn_local(handle_connection(service.clone(), handshake, slot, index));
                }
            }
            Ok(None) => ready.clear_ready(),
            // no descriptor is left: waiting clients are served once one is free
            Err(_) => tokio::time::sleep(Duration::from_millis(10)).await,
        }
    }
}

/// Handles one connection, from its handshake to its end.
async fn handle_connection<S: Service>(
    service: Rc<S>,
    mut handshake: Handshake,
    slot: HandshakeSlot<()>,
    index: usize,
) {
    let hello = tokio::select! {
        hello = tokio::time::timeout(HANDSHAKE_TIMEOUT, await_hello(&mut handshake)) => hello,
        () = slot.dropped() => return,
    };
    drop(slot);
    let Ok(Some(hello)) = hello else { return };
    let Some((id, socket, wake)) = admit(&service, handshake, &hello, index) else { return };
    // setting up a connection takes a while: other tasks run before the next one
    yield_now().await;
    serve_client(&service, id, &socket, &wake).await;
    if let Some(peer) = service.connections().peer(id) {
        service.handle_disconnect(id, &peer);
    }
    service.connections().remove(id);
}

/// Waits for the end of the client's handshake. Returns `None` if the handshake fails.
async fn await_hello(handshake: &mut Handshake) -> Option<Hello> {
    let socket = Readable::shared(handshake.shared_fd()).ok()?;
    loop {
        let mut ready = socket.ready().await.ok()?;
        match handshake.progress() {
            Ok(Some(hello)) => return Some(hello),
            Ok(None) => ready.clear_ready(),
            Err(_) => return None,
        }
    }
}

/// Accepts a connection and reports the client to the service. Returns its id, its socket and the signal that wakes its
/// task. `None` during shutdown, beyond [`CONNECTIONS_MAX`] or after an error. The permissions of its files admit root,
/// the cluster's user and members of its group.
fn admit<S: Service>(
    service: &Rc<S>,
    handshake: Handshake,
    hello: &Hello,
    index: usize,
) -> Option<(ClientId, Readable, Rc<Notify>)> {
    let connections = service.connections();
    if connections.is_closed() {
        let text = format!("Ignoring new IPC client [{}] during shutdown", hello.pid);
        service.log(Level::Info, S::ACCEPT_FUNCTION, &text);
        handshake.refuse(Errno::EPERM as i32);
        return None;
    }
    if let Some(errno) = service.refusal(index, hello.pid) {
        handshake.refuse(errno as i32);
        return None;
    }
    let is_privileged = || hello.uid == 0 || sys_os::user_id(USER).ok().flatten() == Some(hello.uid);
    if connections.count_of_user(hello.uid) >= CONNECTIONS_MAX && !is_privileged() {
        let text = format!("Refusing IPC client [{}]: user {} has {CONNECTIONS_MAX} connections", hello.pid, hello.uid);
        service.log(Level::Warning, S::ACCEPT_FUNCTION, &text);
        handshake.refuse(Errno::EAGAIN as i32);
        return None;
    }

    // The files of privileged clients are their own, because whole CIBs pass through them.
    let group = if is_privileged() { None } else { sys_os::group_id(GROUP).ok().flatten() };
    let buffer = service.environment().buffer;
    let accept = Accept {
        message_floor: buffer.max(preferred_buffer_size(service)),
        message_cap: MESSAGE_CAP.max(buffer),
        owner: group.map(|group| (UNCHANGED, group, 0o660)),
    };
    let connection = handshake.accept(accept).ok()?;
    let socket = Readable::shared(connection.shared_fd()).ok()?;
    let peer = Rc::new(identify(service, hello)?);
    let (id, wake) = connections.insert(peer.clone(), hello.uid, connection);
    service.handle_connect(id, &peer, index);
    Some((id, socket, wake))
}

/// Returns a client's user name and privilege with a new UUID (`pcmk__new_client()`). `None` if the kernel gives no
/// UUID.
fn identify<S: Service>(service: &Rc<S>, hello: &Hello) -> Option<Peer> {
    let Hello { pid, uid, gid, .. } = *hello;
    let uuid = sys_os::uuid().ok()?;
    let user = sys_os::user_name(uid).ok().flatten().unwrap_or_else(|| {
        let text = format!("Unable to enforce ACLs for user ID {uid}, assuming unprivileged");
        service.log(Level::Error, "client_from_connection", &text);
        "#unprivileged".to_owned()
    });
    let text = format!("New IPC client {uuid} for PID {pid} with uid {uid} and gid {gid}");
    service.log(Level::Debug, "pcmk__new_client", &text);
    Some(Peer { uuid, pid, is_privileged: uid == 0 || user == USER, user })
}

/// Returns the buffer size that avoids compression on a new connection, in bytes. 0 if there is too little memory for this.
fn preferred_buffer_size<S: Service>(service: &Rc<S>) -> u32 {
    let longest = service.longest_message();
    // messages grow over time
    let size = HEADER_SIZE + longest + longest / 4;
    let all = (service.connections().count() + 1).saturating_mul(BUFFERS * size);
    let has_room = || {
        let space = nix::sys::statvfs::statvfs("/dev/shm");
        space.is_ok_and(|space| {
            (space.blocks_available() as usize).saturating_mul(space.fragment_size() as usize) >= 2 * all
        })
    };
    let fits = service.environment().transport == TransportType::Shm
        && all <= EXTRA_BUFFERS_MAX
        && size <= MESSAGE_CAP as usize
        && has_room();
    if fits { u32::try_from(size).unwrap_or(0) } else { 0 }
}

/// The state of a client after [`handle_requests`].
enum Remaining {
    /// No requests are left.
    Nothing,
    /// There may be more requests.
    More,
    /// The same, but the client has used up its [`TURN`].
    Postponed,
    /// The client has disconnected.
    Disconnected,
}

/// Passes up to [`REQUESTS_MAX`] requests of a client to the service, without waiting.
fn handle_requests<S: Service>(service: &Rc<S>, id: ClientId) -> Remaining {
    let (mut bytes, begin) = (Vec::new(), Instant::now());
    for _ in 0..REQUESTS_MAX {
        if service.connections().is_congested(id) {
            break;
        }
        match service.connections().receive(id, &mut bytes) {
            Some(Received::Message) => service.handle_request(Request::read(id, &bytes, S::request_limits())),
            Some(Received::Empty) => return Remaining::Nothing,
            Some(Received::Again) => return Remaining::More,
            Some(Received::Closed) | None => return Remaining::Disconnected,
        }
        if begin.elapsed() >= TURN {
            return Remaining::Postponed;
        }
    }
    Remaining::More
}

/// Handles a client's requests and retries its queued events until either side ends the connection.
async fn serve_client<S: Service>(service: &Rc<S>, id: ClientId, socket: &Readable, wake: &Notify) {
    loop {
        let Some(due) = service.connections().time_until_flush(id) else { return };
        let mut ready = tokio::select! {
            ready = socket.ready(), if !service.connections().is_congested(id) => match ready { Ok(ready) => ready, Err(_) => return },
            () = wake.notified() => continue,
            () = sys_poll::sleep_for(due) => {
                service.connections().flush(id);
                continue;
            }
        };
        match handle_requests(service, id) {
            Remaining::Nothing => ready.clear_ready(),
            Remaining::More => yield_now().await,
            Remaining::Postponed => tokio::time::sleep(BREAK).await,
            Remaining::Disconnected => return,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Delivery, Logger};
    use core_ipc::{Flags, Format, TEXT_MAX, decode, encode};
    use std::collections::BTreeSet;
    use std::sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    };

    /// Length of the event with which [`Verbose`] answers each request.
    const ANSWER_LENGTH: usize = 1 << 20;

    struct Verbose {
        connections: Connections,
        /// Time that each request takes.
        work: Duration,
        handled: Arc<AtomicUsize>,
    }

    impl Verbose {
        /// Returns a service with its socket, and the socket's name.
        fn bind(test: &str, work: Duration) -> (Rc<Verbose>, Vec<Server>, String) {
            let environment = Environment { log_file: None, facility: None, ..Environment::read("test") };
            let logger = Rc::new(Logger::open(c"test", &environment, &[], 0));
            let name = format!("systole-{test}-{}", std::process::id());
            let sockets = bind(&[&name], &environment).unwrap();
            let connections = Connections::new(environment, logger);
            (Rc::new(Verbose { connections, work, handled: Arc::default() }), sockets, name)
        }
    }

    impl Service for Verbose {
        const ACCEPT_FUNCTION: &'static str = "";

        fn connections(&self) -> &Connections {
            &self.connections
        }

        fn handle_request(self: &Rc<Self>, request: Request) {
            std::thread::sleep(self.work);
            self.handled.fetch_add(1, Ordering::Relaxed);
            self.connections.event(request.client, vec![1; ANSWER_LENGTH].into());
        }
    }

    /// Returns the number of this process's descriptors for a socket that has another one.
    fn count_duplicates() -> usize {
        let targets = std::fs::read_dir("/proc/self/fd").unwrap().filter_map(|fd| fd.ok()?.path().read_link().ok());
        let sockets: Vec<_> = targets.filter(|target| target.to_string_lossy().starts_with("socket:")).collect();
        sockets.len() - sockets.iter().collect::<BTreeSet<_>>().len()
    }

    #[tokio::test]
    async fn a_client_costs_one_descriptor() {
        const CLIENTS: usize = 20;
        let (service, sockets, name) = Verbose::bind("descriptors", Duration::ZERO);
        let test = async {
            serve(&service, sockets);
            let connect = move || (0..CLIENTS).map(|_| sys_qb::Client::connect(&name, 1 << 16).unwrap()).collect();
            let _clients: Vec<_> = tokio::task::spawn_blocking(connect).await.unwrap();
            assert_eq!(service.connections.count(), CLIENTS);
            assert!(count_duplicates() < CLIENTS / 2);
        };
        tokio::task::LocalSet::new().run_until(test).await;
    }

    #[tokio::test]
    async fn a_client_that_asks_faster_than_it_reads_gets_all_answers() {
        const REQUESTS: usize = 150;
        let (service, sockets, name) = Verbose::bind("congestion", Duration::ZERO);
        let client = move || {
            let client = sys_qb::Client::connect(&name, ANSWER_LENGTH).unwrap();
            (0..REQUESTS).for_each(|_| client.send(&[&[1; HEADER_SIZE]]).unwrap());
            std::thread::sleep(Duration::from_millis(500));

            let mut event = vec![0; ANSWER_LENGTH];
            (0..REQUESTS).take_while(|_| client.event(&mut event, 60_000) == Ok(ANSWER_LENGTH)).count()
        };
        let test = async {
            serve(&service, sockets);
            assert_eq!(tokio::task::spawn_blocking(client).await.unwrap(), REQUESTS);
        };
        tokio::task::LocalSet::new().run_until(test).await;
    }

    /// Answers each request with a text that is longer than any buffer, also after compression.
    struct Large(Connections);

    impl Large {
        fn text() -> String {
            (0..100_000_u64).map(|number| number.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_string()).collect()
        }
    }

    impl Service for Large {
        const ACCEPT_FUNCTION: &'static str = "";

        fn connections(&self) -> &Connections {
            &self.0
        }

        fn handle_request(self: &Rc<Self>, request: Request) {
            for delivery in [Delivery::Reply(7), Delivery::Event] {
                self.0.try_send_text(request.client, delivery, &Large::text()).unwrap();
            }
        }
    }

    #[tokio::test]
    async fn a_client_that_takes_parts_gets_replies_and_events_beyond_its_buffer() {
        let environment = Environment { log_file: None, facility: None, ..Environment::read("test") };
        let logger = Rc::new(Logger::open(c"test", &environment, &[], 0));
        let name = format!("systole-parts-{}", std::process::id());
        let sockets = bind(&[&name], &environment).unwrap();
        let service = Rc::new(Large(Connections::new(environment, logger).with_configured_limit()));

        let client = move || {
            let mut format = Format::of("3.0.1".parse().unwrap());
            let client = sys_qb::Client::connect(&name, format.buffer_min()).unwrap();
            let request = encode("<a/>", 7, Flags::CLIENT_RESPONSE, usize::MAX).unwrap();
            client.send(&[&format.parts(&request).unwrap()[0]]).unwrap();

            let mut buffer = vec![0; client.max_message()];
            [sys_qb::Client::receive, sys_qb::Client::event].map(|next| {
                loop {
                    let length = next(&client, &mut buffer, 60_000).unwrap();
                    let mut message = buffer[..length].to_vec();
                    if format.receive(&mut message) {
                        break decode(&message, TEXT_MAX).unwrap().text == Large::text();
                    }
                }
            })
        };
        let test = async {
            serve(&service, sockets);
            assert_eq!(tokio::task::spawn_blocking(client).await.unwrap(), [true, true]);
        };
        tokio::task::LocalSet::new().run_until(test).await;
    }

    #[tokio::test]
    async fn a_client_can_connect_between_the_slow_requests_of_another() {
        const REQUESTS: usize = 2 * REQUESTS_MAX;
        let (service, sockets, name) = Verbose::bind("turns", 5 * TURN);
        let handled = service.handled.clone();
        let clients = move || {
            let busy = sys_qb::Client::connect(&name, ANSWER_LENGTH).unwrap();
            (0..REQUESTS).for_each(|_| busy.send(&[&[1; HEADER_SIZE]]).unwrap());
            sys_qb::Client::connect(&name, 1 << 16).unwrap();
            handled.load(Ordering::Relaxed)
        };
        let test = async {
            serve(&service, sockets);
            assert!(tokio::task::spawn_blocking(clients).await.unwrap() < REQUESTS_MAX);
        };
        tokio::task::LocalSet::new().run_until(test).await;
    }
}
