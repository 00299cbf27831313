//! Connections to other daemons of the same node. They never block the event loop: calls run on separate threads.

use core_pcmk_ipc::{EncodeError, Flags, TEXT_MAX, decode, encode};
use core_xml::{Document, Form, Limits};
use nix::errno::Errno;
use std::{sync::Arc, time::Duration};
use sys_pcmk_client::connect;
use sys_poll::Readable;
use sys_qb::Client;
use tokio::task::spawn_blocking;

/// Default timeout for a reply.
pub const CALL_TIMEOUT: Duration = Duration::from_secs(60);

/// An error of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// The message exceeds the IPC buffer.
    #[error(transparent)]
    TooLong(#[from] EncodeError),
    /// The daemon has ended, does not reply, or replied with something that is no message.
    #[error("no reply")]
    Lost,
}

/// A connection to a daemon's socket. Clones share it.
#[derive(Clone)]
pub struct Connection(Arc<Client>);

impl Connection {
    /// Connects to a daemon's socket; `None` if that fails. `buffer` is the minimum size of the IPC buffer in bytes.
    pub async fn connect(socket: &'static str, buffer: usize) -> Option<Connection> {
        let client = spawn_blocking(move || connect(socket, buffer)).await.ok()?.ok()?;
        Some(Connection(Arc::new(client)))
    }

    /// Connects and sends `hello` as the first request. Returns the connection and the reply; `None` if a step fails.
    pub async fn open(socket: &'static str, buffer: usize, hello: &Document) -> Option<(Connection, Document)> {
        let connection = Connection::connect(socket, buffer).await?;
        let reply = connection.call(1, hello, CALL_TIMEOUT).await.ok()?;
        Some((connection, reply))
    }

    /// Returns a message in pacemaker's IPC format. Fails if it does not fit this connection's buffer.
    fn encode(&self, id: i32, message: &Document, flags: Flags) -> Result<Vec<u8>, EncodeError> {
        encode(message.text(message.root(), Form::Compact), id, flags, self.0.max_message())
    }

    /// Sends a request and returns its reply. `id` is the number of the message.
    ///
    /// # Errors
    /// [`CallError`]
    pub async fn call(&self, id: i32, message: &Document, timeout: Duration) -> Result<Document, CallError> {
        let message = self.encode(id, message, Flags::CLIENT_RESPONSE)?;
        let client = self.0.clone();
        let timeout = i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX);
        let exchange = move || {
            let mut reply = vec![0; client.max_message()];
            let length = client.call(&[&message], &mut reply, timeout).ok()?;
            decode_message(&reply[..length]).map(|(_, reply)| reply)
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

    /// Sends a request with flags. Does not wait for a reply.
    ///
    /// # Errors
    /// [`CallError`]
    pub async fn send_with(&self, id: i32, message: &Document, flags: Flags) -> Result<(), CallError> {
        let message = self.encode(id, message, flags)?;
        let client = self.0.clone();
        match spawn_blocking(move || client.send(&[&message])).await {
            Ok(Ok(())) => Ok(()),
            _ => Err(CallError::Lost),
        }
    }

    /// Passes events to a function until the connection is lost. Skips events that can't be decoded.
    pub async fn listen(&self, mut handle: impl FnMut(Document)) {
        self.listen_with_flags(|_, message| handle(message)).await;
    }

    /// Passes events with their flags to a function until the connection is lost. Skips events that can't be decoded.
    pub async fn listen_with_flags(&self, mut handle: impl FnMut(Flags, Document)) {
        let Ok(readable) = Readable::of(&*self.0) else { return };
        let mut bytes = vec![0; self.0.max_message()];
        while let Ok(mut ready) = readable.ready().await {
            match self.0.event(&mut bytes, 0) {
                Ok(length) => {
                    if let Some((flags, message)) = decode_message(&bytes[..length]) {
                        handle(flags, message);
                    }
                }
                Err(Errno::EAGAIN) if self.0.drain_notifications().is_ok() => ready.clear_ready(),
                Err(_) => return,
            }
        }
    }
}

/// Returns the flags and the XML of an IPC message; `None` if it is invalid.
fn decode_message(bytes: &[u8]) -> Option<(Flags, Document)> {
    let message = decode(bytes, TEXT_MAX).ok()?;
    Some((message.flags, Document::parse(&message.text, Limits::default()).ok()?))
}
