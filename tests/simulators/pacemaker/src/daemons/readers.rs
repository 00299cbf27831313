//! Clients of the CIB manager that read their events slowly, through the daemons' own queue.

use crate::{
    Cluster,
    events::{Event, Input},
    part::Part,
};
use core_ipc::{ClientId, Flushed, Sent, TEXT_MAX, decode};
use core_xml::{Document, Limits};
use std::{rc::Rc, time::Duration};

/// Returns the XML of an encoded IPC message. Panics if the message is invalid.
pub(super) fn decode_message(bytes: &[u8]) -> Rc<Document> {
    let text = decode(bytes, TEXT_MAX).expect("a message").text;
    Rc::new(Document::parse(&text, Limits::default()).expect("valid XML"))
}

impl Cluster {
    /// Returns the time that a daemon needs for each event of the CIB manager, unless that is negligible.
    pub(super) fn read_time(&self) -> Option<Duration> {
        self.configuration().read_time
    }

    /// Queues an event for a slow client.
    pub(super) fn queue_for_reader(&mut self, node: usize, client: ClientId, event: Rc<[u8]>) {
        let Some(connection) = self.nodes[node].connections.get_mut(&client) else { return };
        connection.unread.push(event);
        if !connection.is_reading {
            self.continue_reading(node, client);
        }
    }

    /// Hands a client its next event, unless it is frozen. Disconnects it if the queue demands that.
    pub(crate) fn continue_reading(&mut self, node: usize, client: ClientId) {
        let (now, read_time) = (self.queue.now, self.read_time().unwrap_or_default());
        let own = &mut self.nodes[node];
        let Some(connection) = own.connections.get_mut(&client) else { return };
        let part = connection.client;

        let mut taken = None;
        let flushed = connection.unread.flush(now, |event| {
            if taken.is_some() || own.frozen.contains_key(&part) {
                return Sent::Full;
            }
            taken = Some(decode_message(event));
            Sent::Yes
        });
        let delay = match flushed {
            Flushed::Evict(_) => {
                self.close_connection(node, client);
                self.trace(&format!("the CIB manager of {} evicts {part:?}", self.nodes[node].name));
                return self.queue_input(Some(Part::Cib), node, part, Duration::ZERO, Input::Lost(Part::Cib));
            }
            _ if taken.is_some() => Some(read_time),
            Flushed::At(next) | Flushed::Behind(_, next) => Some(next - now),
            Flushed::Done => None,
        };

        connection.is_reading = delay.is_some();
        if let Some(delay) = delay {
            self.queue.add(delay, Event::Read(node, client));
        }
        if let Some(event) = taken {
            self.queue_input(Some(Part::Cib), node, part, Duration::ZERO, Input::Message(Part::Cib, event));
        }
    }
}
