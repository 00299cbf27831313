//! Connections to other daemons of the same node. They never block the event loop: calls run on separate threads.

use core_ipc::{EncodeError, Flags, Format, TEXT_MAX, decode};
use core_xml::{Document, Limits};
use nix::errno::Errno;
use pacemaker_client::{connect, encode_request, receive_reply, send_request};
use std::{
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};
use sys_poll::Readable;
use sys_qb::Client;
use tokio::task::spawn_blocking;

/// Default timeout for a reply (`PCMK__IPC_TIMEOUT`).
pub const CALL_TIMEOUT: Duration = Duration::from_secs(120);

/// A request of this length is never split into parts, so it is sent completely or not at all.
const ONE_PART_MAX: usize = core_ipc::BUFFER_DEFAULT as usize;

/// An error of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// The message exceeds the IPC buffer.
    #[error(transparent)]
    TooLong(#[from] EncodeError),
    /// The daemon has ended, does not read or reply in time, or sent an invalid reply.
    #[error("no reply")]
    Lost,
}

/// A connection to a daemon's socket. Clones share it.
#[derive(Clone)]
pub struct Connection {
    client: Arc<Client>,
    /// Locked from a call's request to its reply, so that no other call discards that reply. It has the buffer for replies.
    call_lock: Arc<Mutex<Vec<u8>>>,
    /// Locked while a request is sent, so that no other one comes between its parts.
    send_lock: Arc<Mutex<()>>,
    /// Whether a reply has shown that the daemon reads zlib's format.
    allows_zlib: Arc<AtomicBool>,
}

impl Connection {
    /// Connects to a daemon's socket; `None` if that fails. `buffer` is the minimum size of the IPC buffer in bytes.
    pub async fn connect(socket: &'static str, buffer: usize) -> Option<Connection> {
        let client = spawn_blocking(move || connect(socket, buffer)).await.ok()?.ok()?;
        Some(Connection::new(client))
    }

    fn new(client: Client) -> Connection {
        Connection {
            call_lock: Arc::new(Mutex::new(vec![0; client.max_message()])),
            client: Arc::new(client),
            send_lock: Arc::default(),
            allows_zlib: Arc::default(),
        }
    }

    /// Connects and sends `hello` as the first request. Returns the connection and the reply; `None` if a step fails.
    pub async fn open(socket: &'static str, buffer: usize, hello: &Document) -> Option<(Connection, Document)> {
        let connection = Connection::connect(socket, buffer).await?;
        let reply = connection.call(1, hello, CALL_TIMEOUT).await.ok()?;
        Some((connection, reply))
    }

    /// Returns a message in pacemaker's IPC format. Fails if it does not fit this connection's buffer.
    fn encode(&self, id: i32, message: &Document, flags: Flags) -> Result<Vec<u8>, EncodeError> {
        encode_request(&self.client, crate::message_text(message), id, flags)
    }

    /// Sends an encoded request. Blocks while the daemon has no room for it; `None` if it has none by `deadline`.
    fn send_now(&self, request: &[u8], deadline: Option<Instant>) -> Option<()> {
        let _lock = self.send_lock.lock().unwrap_or_else(PoisonError::into_inner);
        send_request(&self.client, request, deadline).ok()
    }

    /// Sends an encoded request if that needs no wait. Waking another thread costs more than sending a short one.
    fn try_send(&self, request: &[u8]) -> Option<()> {
        if request.len() > ONE_PART_MAX || self.client.may_block_on_send() {
            return None;
        }
        let _locks = (self.call_lock.try_lock().ok()?, self.send_lock.try_lock().ok()?);
        send_request(&self.client, request, Some(Instant::now())).ok()
    }

    /// Sends a request and returns its reply. `id` is the number of the message. It must differ from that of an
    /// earlier call that failed, whose reply may still arrive.
    ///
    /// # Errors
    /// [`CallError`]
    pub async fn call(&self, id: i32, message: &Document, timeout: Duration) -> Result<Document, CallError> {
        // bzip2 would delay each transition of a large cluster by seconds
        let mut flags = Flags::CLIENT_RESPONSE | Flags::OFFERS_ZLIB;
        flags.set(Flags::ALLOWS_ZLIB, self.allows_zlib.load(Ordering::Relaxed));
        let message = self.encode(id, message, flags)?;
        let connection = self.clone();
        let exchange = move || {
            let Connection { client, call_lock, allows_zlib, .. } = &connection;
            let mut buffer = call_lock.lock().unwrap_or_else(PoisonError::into_inner);
            let deadline = Some(Instant::now() + timeout);
            connection.send_now(&message, deadline)?;
            let reply = receive_reply(client, &mut buffer, id, deadline, drop).ok()?;
            allows_zlib.fetch_or(reply.flags.contains(Flags::ALLOWS_ZLIB), Ordering::Relaxed);
            Document::parse_owned(reply.text, Limits::default()).ok()
        };
        spawn_blocking(exchange).await.ok().flatten().ok_or(CallError::Lost)
    }

    /// Sends a request whose result arrives as an event.
    ///
    /// # Errors
    /// [`CallError`]
    pub async fn send(&self, id: i32, message: &Document) -> Result<(), CallError> {
        self.send_with(id, message, Flags::empty()).await
    }

    /// Sends a request with flags. Waits up to [`CALL_TIMEOUT`] for room at the daemon, but not for a reply.
    ///
    /// # Errors
    /// [`CallError`]
    pub async fn send_with(&self, id: i32, message: &Document, flags: Flags) -> Result<(), CallError> {
        let message = self.encode(id, message, flags)?;
        if self.try_send(&message).is_some() {
            return Ok(());
        }
        let connection = self.clone();
        let send = move || connection.send_now(&message, Some(Instant::now() + CALL_TIMEOUT));
        spawn_blocking(send).await.ok().flatten().ok_or(CallError::Lost)
    }

    /// Passes events to a function until the connection is lost. Skips events that can't be decoded.
    pub async fn listen(&self, mut handle: impl FnMut(Document)) {
        self.listen_with_flags(|_, message| handle(message)).await;
    }

    /// Passes events with their flags to a function until the connection is lost. Skips events that can't be decoded.
    pub async fn listen_with_flags(&self, mut handle: impl FnMut(Flags, Document)) {
        let Ok(readable) = Readable::of(&*self.client) else { return };
        let (mut bytes, mut format) = (vec![0; self.client.max_message()], Format::default());
        while let Ok(mut ready) = readable.ready().await {
            match self.client.event(&mut bytes, 0) {
                Ok(length) => {
                    let mut event = bytes[..length].to_vec();
                    if format.receive(&mut event)
                        && let Some((flags, message)) = decode_message(&event)
                    {
                        handle(flags, message);
                    }
                }
                Err(Errno::EAGAIN) if self.client.drain_notifications().is_ok() => ready.clear_ready(),
                Err(_) => return,
            }
        }
    }
}

/// Returns the flags and the XML of an IPC message; `None` if it is invalid.
fn decode_message(bytes: &[u8]) -> Option<(Flags, Document)> {
    let message = decode(bytes, TEXT_MAX).ok()?;
    // a fence action in the scheduler's graph has one attribute for each of the node's attributes
    Some((message.flags, Document::parse_owned(message.text, Limits::any_width()).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::thread::sleep;
    use sys_qb::{Accept, Received, Server};

    const PAUSE: Duration = Duration::from_millis(1);

    /// Returns both ends of a new connection.
    fn connect_pair(name: &str) -> (Connection, sys_qb::Connection) {
        let name = format!("systole-{name}-{}", std::process::id());
        let server = Server::bind(&name, sys_qb::TransportType::Shm).unwrap();
        let client = std::thread::spawn(move || Client::connect(&name, 1 << 16).unwrap());
        let mut handshake = loop {
            match server.accept().unwrap() {
                Some(handshake) => break handshake,
                None => sleep(PAUSE),
            }
        };
        while handshake.progress().unwrap().is_none() {
            sleep(PAUSE);
        }
        let daemon = handshake.accept(Accept::default()).unwrap();
        (Connection::new(client.join().unwrap()), daemon)
    }

    /// Waits for a request, and returns it.
    fn receive(daemon: &mut sys_qb::Connection) -> Vec<u8> {
        let mut request = Vec::new();
        loop {
            match daemon.receive(&mut request).unwrap() {
                Received::Message => return request,
                Received::Closed => panic!("the client has gone"),
                Received::Empty | Received::Again => sleep(PAUSE),
            }
        }
    }

    #[tokio::test]
    async fn requests_wait_for_room_at_a_slow_daemon() {
        let (connection, mut daemon) = connect_pair("slow");
        let reader = std::thread::spawn(move || {
            sleep(PAUSE * 200);
            (0..100).map(|_| decode(&receive(&mut daemon), TEXT_MAX).unwrap().id).collect::<Vec<_>>()
        });
        let mut message = Document::new("request");
        message.set_attribute(message.root(), "text", &"x".repeat(10_000));
        for id in 0..100 {
            assert_eq!(connection.send(id, &message).await, Ok(()), "request {id}");
        }
        assert_eq!(reader.join().unwrap(), (0..100).collect::<Vec<_>>());
    }

    #[tokio::test]
    async fn a_late_reply_does_not_answer_the_next_call() {
        let (connection, mut daemon) = connect_pair("late");
        assert_eq!(connection.call(1, &Document::new("first"), PAUSE).await.err(), Some(CallError::Lost));
        let echo = std::thread::spawn(move || {
            for _ in 0..2 {
                let request = receive(&mut daemon);
                daemon.respond(&[&request]).unwrap();
            }
            daemon
        });
        let reply = connection.call(2, &Document::new("second"), CALL_TIMEOUT).await.unwrap();
        assert_eq!(reply.name(reply.root()), Some("second"));
        echo.join().unwrap();
    }
}
