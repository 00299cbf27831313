//! Connections to the daemons of this host. They never block the event loop: the blocking steps are jobs of a [`Worker`].

use crate::{
    daemon::{connect_patiently, parse},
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
use sys_qb::{Client, Worker};
use tokio::{task::spawn_blocking, time};

/// A request of this length is never split into parts, so it is sent completely or not at all.
const ONE_PART_MAX: usize = core_ipc::BUFFER_DEFAULT as usize;

/// A connection to a daemon's socket. Clones share it. The [module](super) explains order and cancellation.
#[derive(Clone, Debug)]
pub struct Connection {
    link: Arc<Link>,
    /// Kept apart from the link, which jobs hold: the last clone must drop the worker, so that a job stops waiting.
    worker: Arc<Worker>,
}

#[derive(Debug)]
struct Link {
    client: Client,
    /// Room for a reply. Only jobs use it.
    buffer: Mutex<Vec<u8>>,
    /// Whether a reply has shown that the daemon reads zlib's format.
    allows_zlib: AtomicBool,
}

impl Link {
    /// Sends an encoded request by `deadline`, and blocks until its reply has come.
    fn exchange(&self, id: i32, request: &[u8], deadline: Option<Instant>) -> Result<Document, Error> {
        send_request(&self.client, request, deadline).map_err(Error::unsent)?;

        // Upstream's daemons remember only one open call of a client, and would give this call's reply the id of the next. So
        // the wait outlasts a short timeout, as in upstream's clients.
        let reply_deadline = deadline.map(|deadline| deadline.max(Instant::now() + CALL_TIMEOUT));
        let mut buffer = self.buffer.lock().unwrap_or_else(PoisonError::into_inner);
        let reply = receive_reply(&self.client, &mut buffer, id, reply_deadline, drop)?;

        self.allows_zlib.fetch_or(reply.flags.contains(Flags::ALLOWS_ZLIB), Ordering::Relaxed);
        parse(reply.text)
    }

    /// Sends an encoded request if that needs no wait. Returns whether it was sent.
    fn try_send(&self, request: &[u8]) -> bool {
        if request.len() > ONE_PART_MAX || self.client.may_block_on_send() {
            return false;
        }
        send_request(&self.client, request, Some(Instant::now())).is_ok()
    }
}

impl Connection {
    /// Connects to a daemon's socket. `buffer` is the minimum size of the IPC buffer in bytes. Dropping the future ends the attempt.
    ///
    /// # Errors
    /// The daemon does not run, refuses this user, or does not answer within [`CALL_TIMEOUT`].
    pub async fn connect(socket: &'static str, buffer: usize) -> Result<Connection, Error> {
        let worker = new_worker();
        let client = worker.run(move || connect_patiently(socket, buffer, CALL_TIMEOUT)).await?;
        Ok(Connection::new(client, worker))
    }

    fn new(client: Client, worker: Worker) -> Connection {
        let buffer = Mutex::new(vec![0; client.max_message()]);
        let link = Link { client, buffer, allows_zlib: AtomicBool::new(false) };
        Connection { link: Arc::new(link), worker: Arc::new(worker) }
    }

    /// Connects and sends `hello` as the first request. Returns the connection and the reply. Dropping the future closes the
    /// connection.
    ///
    /// # Errors
    /// As [`Connection::connect`] and [`Connection::call`].
    pub async fn open(socket: &'static str, buffer: usize, hello: &Document) -> Result<(Connection, Document), Error> {
        let connection = Connection::connect(socket, buffer).await?;
        let reply = connection.call(1, hello, CALL_TIMEOUT).await?;
        Ok((connection, reply))
    }

    /// Sends a request and returns its reply. `id` is the number of the message. It must differ from that of an
    /// earlier call that failed, whose reply may still arrive. `timeout` includes the wait for earlier requests.
    ///
    /// If the future is dropped, the request is not sent any more, or else its reply is discarded.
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
        flags.set(Flags::ALLOWS_ZLIB, self.link.allows_zlib.load(Ordering::Relaxed));
        let request = encode_request(&self.link.client, text, id, flags)?;

        let link = Arc::clone(&self.link);
        let deadline = Instant::now().checked_add(timeout);
        let exchange = self.worker.run(move || link.exchange(id, &request, deadline));
        time::timeout(timeout, exchange).await.unwrap_or(Err(Error::TimedOut))
    }

    /// Sends a request whose result arrives as an event. If the future is dropped, the request is not sent any more.
    ///
    /// # Errors
    /// The request was not sent.
    pub async fn send(&self, id: i32, message: &Document) -> Result<(), Error> {
        self.send_with(id, message, Flags::empty()).await
    }

    /// Does the same with flags. Waits up to [`CALL_TIMEOUT`] for earlier requests and for room at the daemon, but not for a reply.
    ///
    /// # Errors
    /// The request was not sent.
    pub async fn send_with(&self, id: i32, message: &Document, flags: Flags) -> Result<(), Error> {
        let request = encode_request(&self.link.client, message_text(message), id, flags)?;
        self.send_encoded(request, CALL_TIMEOUT).await
    }

    /// Does the same as [`Connection::send`] with the text of a message, and waits up to `timeout`.
    pub(super) async fn send_text(&self, id: i32, text: Vec<u8>, timeout: Duration) -> Result<(), Error> {
        let request = encode_request(&self.link.client, text, id, Flags::empty())?;
        self.send_encoded(request, timeout).await
    }

    async fn send_encoded(&self, request: Vec<u8>, timeout: Duration) -> Result<(), Error> {
        // Waking another thread costs more than sending a short request.
        if self.worker.run_if_idle(|| self.link.try_send(&request)) == Some(true) {
            return Ok(());
        }

        let link = Arc::clone(&self.link);
        let deadline = Instant::now().checked_add(timeout);
        let mut job = self.worker.run(move || send_request(&link.client, &request, deadline));

        let sent = match time::timeout(timeout, &mut job).await {
            Ok(sent) => sent,
            Err(_) => match job.withdraw() {
                Ok(()) => Err(Errno::EAGAIN),
                // It has the same deadline, and only it knows whether the request has gone out.
                Err(begun) => begun.await,
            },
        };
        sent.map_err(Error::unsent)
    }

    /// Passes events to a function until the connection is lost. Skips events that can't be decoded. If the future is dropped,
    /// an event of which only some parts have come is lost.
    pub async fn listen(&self, mut handle: impl FnMut(Document)) {
        self.listen_with_flags(|_, message| handle(message)).await;
    }

    /// Does the same as [`Connection::listen`], and passes the flags of each event, too.
    pub async fn listen_with_flags(&self, mut handle: impl FnMut(Flags, Document)) {
        let Some(mut events) = self.events() else { return };
        while let Some((flags, message)) = events.next().await {
            handle(flags, message);
        }
    }

    /// Returns a reader of this connection's events; `None` if the process is out of descriptors.
    pub(super) fn events(&self) -> Option<Events> {
        Some(Events {
            readable: Readable::of(&self.link.client).ok()?,
            buffer: vec![0; self.link.client.max_message()],
            format: Format::default(),
            link: Arc::clone(&self.link),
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
    link: Arc<Link>,
}

impl Events {
    /// Waits for the next valid event; `None` if the connection is lost. No event is lost if the future is dropped.
    pub(super) async fn next(&mut self) -> Option<(Flags, Document)> {
        loop {
            let mut ready = self.readable.ready().await.ok()?;
            match self.link.client.try_event(&mut self.buffer) {
                Ok(length) => {
                    let mut event = self.buffer[..length].to_vec();
                    if self.format.receive(&mut event)
                        && let Some(decoded) = decode_message(&event)
                    {
                        return Some(decoded);
                    }
                }
                Err(Errno::EAGAIN) => ready.clear_ready(),
                Err(_) => return None,
            }
        }
    }
}

fn new_worker() -> Worker {
    Worker::new(|work| drop(spawn_blocking(work)))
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
    use futures_util::FutureExt;
    use std::{pin::pin, thread::sleep};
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
        (Connection::new(client.join().unwrap(), new_worker()), daemon)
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

    /// Waits for a request, and sends it back as its reply. Returns its id.
    fn echo(daemon: &mut sys_qb::Connection) -> i32 {
        let request = receive(daemon);
        daemon.respond(&[&request]).unwrap();
        decode(&request, TEXT_MAX).unwrap().id
    }

    /// Makes a call that the daemon receives and does not answer in time. Returns its request.
    async fn leave_unanswered(connection: &Connection, daemon: &mut sys_qb::Connection) -> Vec<u8> {
        let message = Document::new("first");
        let mut call = pin!(connection.call(1, &message, PAUSE));
        assert!(call.as_mut().now_or_never().is_none());

        let request = receive(daemon);
        assert_eq!(call.await.err(), Some(Error::TimedOut));
        request
    }

    #[tokio::test]
    async fn a_late_reply_does_not_answer_the_next_call() {
        let (connection, mut daemon) = connect_pair("late");
        let first = leave_unanswered(&connection, &mut daemon).await;
        let server = std::thread::spawn(move || {
            daemon.respond(&[&first]).unwrap();
            echo(&mut daemon);
            daemon
        });

        let reply = connection.call(2, &Document::new("second"), CALL_TIMEOUT).await.unwrap();
        assert_eq!(reply.name(reply.root()), Some("second"));
        server.join().unwrap();
    }

    #[tokio::test]
    async fn requests_that_time_out_behind_another_are_never_sent() {
        let (connection, mut daemon) = connect_pair("behind");
        let first = leave_unanswered(&connection, &mut daemon).await;

        let message = Document::new("request");
        assert_eq!(connection.call(2, &message, PAUSE).await.err(), Some(Error::TimedOut));
        assert_eq!(connection.send_text(3, b"<a/>".to_vec(), PAUSE).await, Err(Error::Unsent(Errno::EAGAIN)));

        daemon.respond(&[&first]).unwrap();
        let server = std::thread::spawn(move || (echo(&mut daemon), daemon));
        connection.call(4, &message, CALL_TIMEOUT).await.unwrap();
        assert_eq!(server.join().unwrap().0, 4);
    }

    #[tokio::test]
    async fn a_dropped_connection_ends_although_a_reply_is_due() {
        let (connection, mut daemon) = connect_pair("dropped");
        leave_unanswered(&connection, &mut daemon).await;

        drop(connection);
        let has_ended = (0..30_000).any(|_| {
            sleep(PAUSE);
            daemon.is_hung_up()
        });
        assert!(has_ended);
    }

    #[tokio::test]
    async fn a_daemon_that_freezes_before_a_notification_does_not_block_the_event_loop() {
        let (connection, mut daemon) = connect_pair("frozen");
        let event = encode_request(&connection.link.client, "<event/>", 0, Flags::empty()).unwrap();
        daemon.event(&[&event]).unwrap();
        daemon.flush().unwrap();
        daemon.event(&[&event]).unwrap();

        let mut events = connection.events().unwrap();
        assert!(events.next().await.is_some());
        assert!(events.next().await.is_some());
        assert!(time::timeout(PAUSE, events.next()).await.is_err());

        daemon.event(&[&event]).unwrap();
        daemon.flush().unwrap();
        assert!(events.next().await.is_some());
    }
}
