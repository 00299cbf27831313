//! Remote clients that have logged in, with their output queues.

use crate::{Logger, RemoteLink};
use core_ipc::{ClientId, EventQueue, Flushed};
use core_types::Level;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::time::Instant;
use tokio::sync::Notify;

/// Maximum number of connections of one user.
pub const REMOTE_CONNECTIONS_MAX: usize = 256;
/// Maximum number of unsent messages for a client before its next request is read.
const UNSENT_MAX: usize = 64;
/// Maximum size of these messages in bytes: far below the limit for a disconnection, so that slow readers are only delayed.
const UNSENT_BYTES_MAX: usize = 8 << 20;

/// A client that has logged in.
pub struct RemoteClient {
    user: String,
    queue: RefCell<EventQueue>,
    /// Notified when there is a message to send.
    wake: Notify,
    /// Notified when a message was sent.
    sent: Notify,
    is_ended: Cell<bool>,
    end_signal: Notify,
}

impl RemoteClient {
    /// Marks the client as disconnected and wakes its task, which closes the connection.
    fn disconnect(&self) {
        self.is_ended.set(true);
        self.end_signal.notify_one();
    }

    /// Sets how many messages may be queued.
    pub fn set_queue_limit(&self, limit: usize) {
        self.queue.borrow_mut().set_limit(limit);
    }

    /// Waits until the daemon disconnects the client. Does not notice a connection that the client closes.
    pub async fn wait_for_disconnect(&self) {
        while !self.is_ended.get() {
            self.end_signal.notified().await;
        }
    }

    /// Sends the queued messages until the connection is lost.
    pub async fn send(&self, link: &RemoteLink) -> io::Result<()> {
        loop {
            let next = self.queue.borrow_mut().pop();
            match next {
                Some(message) => link.send(&message).await?,
                None => self.wake.notified().await,
            }
            self.sent.notify_one();
        }
    }

    /// Returns whether the unsent messages exceed [`UNSENT_MAX`] or [`UNSENT_BYTES_MAX`].
    fn is_behind(&self) -> bool {
        let queue = self.queue.borrow();
        queue.len() > UNSENT_MAX || queue.bytes() > UNSENT_BYTES_MAX
    }

    /// Waits until the client has read enough of its messages.
    pub async fn wait_until_read(&self) {
        while self.is_behind() {
            self.sent.notified().await;
        }
    }
}

/// All remote clients.
pub struct Remotes {
    clients: RefCell<BTreeMap<ClientId, Rc<RemoteClient>>>,
    started: Instant,
    logger: Rc<Logger>,
}

impl Remotes {
    /// Returns an empty set. Slow clients are reported to `logger`.
    #[must_use]
    pub fn new(logger: Rc<Logger>) -> Remotes {
        Remotes { clients: RefCell::default(), started: Instant::now(), logger }
    }

    /// Returns whether a client is one of these.
    pub fn contains(&self, id: ClientId) -> bool {
        self.clients.borrow().contains_key(&id)
    }

    /// Disconnects all clients. Returns their number.
    pub fn close(&self) -> usize {
        let clients = self.clients.borrow();
        clients.values().for_each(|client| client.disconnect());
        clients.len()
    }

    /// Queues a message for a client. A client that does not read is disconnected.
    pub fn send(&self, to: ClientId, message: Rc<[u8]>) {
        const FUNCTION: &str = "pcmk__remote_send_xml";
        let Some(client) = self.clients.borrow().get(&to).filter(|client| !client.is_ended.get()).cloned() else {
            return;
        };
        let mut queue = client.queue.borrow_mut();
        queue.push(message);
        client.wake.notify_one();
        match queue.check(self.started.elapsed()) {
            Flushed::Done | Flushed::At(_) => {}
            Flushed::Behind(waiting, _) => {
                let text = format!("Remote client of {} has a backlog of {waiting} messages", client.user);
                self.logger.log(Level::Warning, FUNCTION, &text);
            }
            Flushed::Evict(waiting) => {
                let text = format!("Evicting remote client of {} due to backlog of {waiting} messages", client.user);
                self.logger.log(Level::Error, FUNCTION, &text);
                client.disconnect();
            }
        }
    }

    /// Adds a client. Returns `None` if its user has [`REMOTE_CONNECTIONS_MAX`] connections.
    pub fn insert(&self, id: ClientId, user: &str) -> Option<Rc<RemoteClient>> {
        let mut clients = self.clients.borrow_mut();
        if clients.values().filter(|client| client.user == user).count() >= REMOTE_CONNECTIONS_MAX {
            return None;
        }
        let client = Rc::new(RemoteClient {
            user: user.to_owned(),
            queue: RefCell::default(),
            wake: Notify::new(),
            sent: Notify::new(),
            is_ended: Cell::new(false),
            end_signal: Notify::new(),
        });
        clients.insert(id, client.clone());
        Some(client)
    }

    /// Forgets a client whose connection has ended. Later messages to it are dropped.
    pub fn remove(&self, id: ClientId) {
        self.clients.borrow_mut().remove(&id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Environment;
    use core_ipc::{StreamDecoder, encode_remote};
    use std::io::Read;
    use tokio::net::TcpListener;

    fn remotes() -> Remotes {
        let quiet = Environment { log_file: None, facility: None, stderr: false, ..Environment::read("test") };
        Remotes::new(Rc::new(Logger::open(c"test", &quiet, &[], 0)))
    }

    #[test]
    fn only_clients_that_do_not_read_are_disconnected() {
        let remotes = remotes();
        let [slow, other] = [ClientId(1), ClientId(2)].map(|id| remotes.insert(id, "u").unwrap());
        let mebibyte: Rc<[u8]> = vec![0; 1 << 20].into();
        (0..97).for_each(|_| remotes.send(ClientId(1), mebibyte.clone()));
        remotes.send(ClientId(2), mebibyte);
        assert!(slow.is_ended.get());
        assert!(!other.is_ended.get());
        let waiting = slow.queue.borrow().len();
        remotes.send(ClientId(1), vec![0; 1].into());
        assert_eq!(slow.queue.borrow().len(), waiting);
        assert_eq!(remotes.close(), 2);
        assert!(other.is_ended.get());
    }

    #[tokio::test]
    async fn requests_of_slow_readers_are_delayed() {
        let remotes = remotes();
        for (count, size) in [(UNSENT_MAX, 1), (2, UNSENT_BYTES_MAX / 2)] {
            let id = ClientId(count as u64);
            let client = remotes.insert(id, "u").unwrap();
            let message: Rc<[u8]> = vec![0; size].into();
            (0..count).for_each(|_| remotes.send(id, message.clone()));
            client.wait_until_read().await;
            remotes.send(id, message);
            assert!(client.is_behind() && !client.is_ended.get());
            tokio::join!(client.wait_until_read(), async {
                client.queue.borrow_mut().pop();
                client.sent.notify_one();
            });
        }
    }

    #[test]
    fn connections_of_one_user_are_limited() {
        let remotes = remotes();
        for id in 0..REMOTE_CONNECTIONS_MAX as u64 {
            assert!(remotes.insert(ClientId(id), "u").is_some());
        }
        assert!(remotes.insert(ClientId(1000), "u").is_none());
        assert!(remotes.insert(ClientId(1000), "v").is_some());
    }

    #[tokio::test]
    async fn slow_readers_receive_complete_messages_in_order() {
        let remotes = remotes();
        let client = remotes.insert(ClientId(1), "u").unwrap();
        let listener = TcpListener::bind(("127.0.0.1", 0)).await.unwrap();
        let mut peer = std::net::TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let link = RemoteLink::clear(listener.accept().await.unwrap().0).unwrap();
        // more than a socket can buffer
        let texts: Vec<String> = ["a", "b", "c"].iter().map(|letter| letter.repeat(6 << 20)).collect();
        for (text, id) in texts.iter().zip(1..) {
            remotes.send(ClientId(1), encode_remote(text, id).into());
        }
        let read = tokio::task::spawn_blocking(move || {
            let (mut incoming, mut found, mut buffer) = (StreamDecoder::default(), Vec::new(), [0; 1 << 16]);
            while found.len() < 3 {
                let count = peer.read(&mut buffer).unwrap();
                assert_ne!(count, 0, "the end");
                incoming.push(&buffer[..count]);
                while let Some(text) = incoming.next_text().unwrap() {
                    found.push(text);
                }
            }
            found
        });
        tokio::select! {
            sent = client.send(&link) => panic!("{sent:?}"),
            found = read => assert!(found.unwrap() == texts),
        }
    }
}
