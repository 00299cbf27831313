//! What `pacemaker-remoted` has beyond the executor: a port for controllers, sockets for the relay, and a container's first process.

pub(crate) mod container;
mod port;
mod schemas;
mod strangers;

pub(crate) use port::Port;

use core_ipc::{ClientId, encode_remote};
use core_messages::executor::mark_remote;
use core_xml::Document;
use std::{cell::Cell, rc::Rc};
use sys_pacemaker_daemon::{Delivery, Logger, Remotes, message_text};
use tokio::sync::Notify;

/// The connections from other hosts, and the work that the relay starts.
pub(crate) struct Remote {
    controllers: Remotes,
    /// The number of messages that were sent to controllers.
    sent: Cell<u64>,
    pub(crate) stop_listening: Notify,
    pub(crate) fetch_schemas: Notify,
}

impl Remote {
    pub(crate) fn new(logger: Rc<Logger>) -> Remote {
        Remote {
            controllers: Remotes::new(logger),
            sent: Cell::new(0),
            stop_listening: Notify::new(),
            fetch_schemas: Notify::new(),
        }
    }

    /// Sends a message if the client is on another host. Returns whether it is.
    pub(crate) fn send(&self, to: ClientId, delivery: Delivery, message: &Document) -> bool {
        if !self.controllers.contains(to) {
            return false;
        }
        let mut message = message.clone();
        mark_remote(&mut message, if let Delivery::Reply(id) = delivery { Some(id) } else { None });
        self.sent.set(self.sent.get() + 1);
        self.controllers.send(to, encode_remote(message_text(&message), self.sent.get()).into());
        true
    }

    /// Ends all connections, and accepts no others.
    pub(crate) fn close(&self) {
        self.stop_listening.notify_one();
        self.controllers.close();
    }
}
