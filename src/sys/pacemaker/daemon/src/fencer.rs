//! The connection to the fencer.

use crate::{CALL_TIMEOUT, CallError, Connection};
use core_messages::fencer::{self, Call, Event};
use core_xml::Document;

/// A connection to this node's fencer. The caller numbers its requests, because their results arrive as events with these numbers.
pub struct FencerClient {
    connection: Connection,
    /// The id that the fencer has given this client.
    token: String,
}

impl FencerClient {
    /// Registers with a name, and subscribes to events. `buffer` is the size of the IPC buffer in bytes. Returns `None` if a step fails.
    pub async fn connect(name: &str, buffer: usize, events: &[Event]) -> Option<FencerClient> {
        let (connection, reply) =
            Connection::open(fencer::NAME, buffer, &fencer::registration(Some(name))).await.ok()?;
        let token = fencer::client_id(&reply)?.to_owned();
        for (id, event) in (2..).zip(events) {
            connection.call(id, &fencer::subscription(event.name(), true), CALL_TIMEOUT).await.ok()?;
        }
        Some(FencerClient { connection, token })
    }

    /// Sends a synchronous request, and waits up to [`CALL_TIMEOUT`] for its reply.
    ///
    /// # Errors
    /// [`CallError`]
    pub async fn call(&self, id: i32, call: &Call) -> Result<Document, CallError> {
        self.connection.call(id, &call.document(&self.token, id), CALL_TIMEOUT).await
    }

    /// Sends a request whose result arrives as an event.
    ///
    /// # Errors
    /// [`CallError`]
    pub async fn send(&self, id: i32, call: &Call) -> Result<(), CallError> {
        self.connection.send(id, &call.document(&self.token, id)).await
    }

    /// Passes events to a function until the connection is lost.
    pub async fn listen(&self, handle: impl FnMut(Document)) {
        self.connection.listen(handle).await;
    }
}
