//! Connections to the daemons of this host. They never block the event loop: calls run on separate threads.

use crate::{
    connect,
    daemon::parse,
    error::Error,
    request::{CALL_TIMEOUT, encode_request, message_text, receive_reply, send_request},
};
use core_ipc::{Flags, Format, TEXT_MAX, decode};
use core_xml::{Document, Limits};
use nix::errno::Errno;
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

/// A request of this length is never split into parts, so it is sent completely or not at all.
const ONE_PART_MAX: usize = core_ipc::BUFFER_DEFAULT as usize;

/// A connection to a daemon's socket. Clones share it.
#[derive(Clone, Debug)]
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
    /// Connects to a daemon's socket. `buffer` is the minimum size of the IPC buffer in bytes.
    ///
    /// # Errors
    /// The daemon does not run, or refuses this user.
    pub async fn connect(socket: &'static str, buffer: usize) -> Result<Connection, Error> {
        run_blocking(move || Ok(connect(socket, buffer)?)).await.map(Connection::new)
    }

    fn new(client: Client) -> Connection {
        Connection {
            call_lock: Arc::new(Mutex::new(vec![0; client.max_message()])),
            client: Arc::new(client),
            send_lock: Arc::default(),
            allows_zlib: Arc::default(),
        }
    }

    /// Connects and sends `hello` as the first request. Returns the connection and the reply.
    ///
    /// # Errors
    /// As [`Connection::connect`] and [`Connection::call`].
    pub async fn open(socket: &'static str, buffer: usize, hello: &Document) -> Result<(Connection, Document), Error> {
        let connection = Connection::connect(socket, buffer).await?;
        let reply = connection.call(1, hello, CALL_TIMEOUT).await?;
        Ok((connection, reply))
    }

    /// Sends an encoded request. Blocks while the daemon has no room for it, at most until `deadline`.
    fn send_now(&self, request: &[u8], deadline: Option<Instant>) -> Result<(), Error> {
        let _lock = self.send_lock.lock().unwrap_or_else(PoisonError::into_inner);
        send_request(&self.client, request, deadline).map_err(Error::unsent)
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
    /// The request was not sent, or has no valid reply in time.
    pub async fn call(&self, id: i32, message: &Document, timeout: Duration) -> Result<Document, Error> {
        self.call_text(id, message_text(message).into_bytes(), timeout).await
    }

    /// Does the same as [`Connection::call`] with the text of a message.
    pub(super) async fn call_text(&self, id: i32, text: Vec<u8>, timeout: Duration) -> Result<Document, Error> {
        // bzip2 would delay each transition of a large cluster by seconds
        let mut flags = Flags::CLIENT_RESPONSE | Flags::OFFERS_ZLIB;
        flags.set(Flags::ALLOWS_ZLIB, self.allows_zlib.load(Ordering::Relaxed));
        let message = encode_request(&self.client, text, id, flags)?;

        let connection = self.clone();
        let exchange = move || {
            let Connection { client, call_lock, allows_zlib, .. } = &connection;
            let mut buffer = call_lock.lock().unwrap_or_else(PoisonError::into_inner);
            let deadline = Instant::now().checked_add(timeout);
            connection.send_now(&message, deadline)?;
            let reply = receive_reply(client, &mut buffer, id, deadline, drop)?;
            allows_zlib.fetch_or(reply.flags.contains(Flags::ALLOWS_ZLIB), Ordering::Relaxed);
            parse(reply.text)
        };
        run_blocking(exchange).await
    }

    /// Sends a request whose result arrives as an event.
    ///
    /// # Errors
    /// The request was not sent.
    pub async fn send(&self, id: i32, message: &Document) -> Result<(), Error> {
        self.send_with(id, message, Flags::empty()).await
    }

    /// Sends a request with flags. Waits up to [`CALL_TIMEOUT`] for room at the daemon, but not for a reply.
    ///
    /// # Errors
    /// The request was not sent.
    pub async fn send_with(&self, id: i32, message: &Document, flags: Flags) -> Result<(), Error> {
        let request = encode_request(&self.client, message_text(message), id, flags)?;
        self.send_encoded(request, CALL_TIMEOUT).await
    }

    /// Does the same as [`Connection::send`] with the text of a message, and waits up to `timeout` for room.
    pub(super) async fn send_text(&self, id: i32, text: Vec<u8>, timeout: Duration) -> Result<(), Error> {
        let request = encode_request(&self.client, text, id, Flags::empty())?;
        self.send_encoded(request, timeout).await
    }

    async fn send_encoded(&self, request: Vec<u8>, timeout: Duration) -> Result<(), Error> {
        if self.try_send(&request).is_some() {
            return Ok(());
        }
        let connection = self.clone();
        run_blocking(move || connection.send_now(&request, Instant::now().checked_add(timeout))).await
    }

    /// Passes events to a function until the connection is lost. Skips events that can't be decoded.
    pub async fn listen(&self, mut handle: impl FnMut(Document)) {
        self.listen_with_flags(|_, message| handle(message)).await;
    }

    /// Passes events with their flags to a function until the connection is lost. Skips events that can't be decoded.
    pub async fn listen_with_flags(&self, mut handle: impl FnMut(Flags, Document)) {
        let Some(mut events) = self.events() else { return };
        while let Some((flags, message)) = events.next().await {
            handle(flags, message);
        }
    }

    /// Returns a reader of this connection's events; `None` if the process is out of descriptors.
    pub(super) fn events(&self) -> Option<Events> {
        Some(Events {
            readable: Readable::of(&*self.client).ok()?,
            buffer: vec![0; self.client.max_message()],
            format: Format::default(),
            client: self.client.clone(),
        })
    }
}

/// The reader of a connection's events.
#[derive(Debug)]
pub(super) struct Events {
    readable: Readable,
    buffer: Vec<u8>,
    /// The parts of an event that is not complete yet.
    format: Format,
    client: Arc<Client>,
}

impl Events {
    /// Waits for the next valid event; `None` if the connection is lost. No event is lost if the future is dropped.
    pub(super) async fn next(&mut self) -> Option<(Flags, Document)> {
        loop {
            let mut ready = self.readable.ready().await.ok()?;
            match self.client.event(&mut self.buffer, 0) {
                Ok(length) => {
                    let mut event = self.buffer[..length].to_vec();
                    if self.format.receive(&mut event)
                        && let Some(decoded) = decode_message(&event)
                    {
                        return Some(decoded);
                    }
                }
                Err(Errno::EAGAIN) if self.client.drain_notifications().is_ok() => ready.clear_ready(),
                Err(_) => return None,
            }
        }
    }
}

/// Runs a step that blocks on another thread. It counts as a lost connection if the runtime shuts down meanwhile.
async fn run_blocking<T: Send + 'static>(step: impl FnOnce() -> Result<T, Error> + Send + 'static) -> Result<T, Error> {
    spawn_blocking(step).await.unwrap_or(Err(Error::Disconnected))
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
        assert_eq!(connection.call(1, &Document::new("first"), PAUSE).await.err(), Some(Error::TimedOut));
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
