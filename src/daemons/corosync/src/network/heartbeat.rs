//! Carries totem's frames as messages of a Heartbeat client. The reference has no such transport.
//!
//! Heartbeat signs each message, and sends it to all nodes on all its networks. Messages may be lost, reordered or
//! delivered twice, which totem expects of datagrams.

use core_corosync_engine::Destination;
use core_heartbeat_engine::config::{TOTEM_CLIENT, TOTEM_FRAME};
use core_heartbeat_messages::{Message, field};
use core_types::NodeId;
use heartbeat_client::Client;
use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use sys_knet::Received;

/// The field with the frame.
const FRAME: &str = "frame";
/// The field with the id of the only node that the frame is for.
const RECEIVER: &str = "nodeid";

/// The connection to this node's Heartbeat.
pub(super) struct Heartbeat {
    client: Client,
    local: NodeId,
}

impl Heartbeat {
    /// Signs on.
    pub(super) fn open(local: NodeId) -> Result<Heartbeat, String> {
        let client = Client::sign_on(Some(TOTEM_CLIENT)).map_err(|error| {
            format!("Can't sign on to Heartbeat: {error}. It must run, with \"apiauth {TOTEM_CLIENT} uid=root\"")
        })?;
        Ok(Heartbeat { client, local })
    }

    /// Sends a frame without blocking. What does not fit into the socket is sent with the next frame in or out.
    pub(super) fn send(&mut self, destination: Destination, frame: &[u8]) -> io::Result<()> {
        let message = Message::new(TOTEM_FRAME).with_binary(FRAME, frame);
        self.client.send(&match destination {
            Destination::Node(node) => message.with(RECEIVER, node.0),
            Destination::Everyone => message,
        })
    }

    /// Reads one message, and copies its frame if it is from another node for this one.
    pub(super) fn receive(&mut self, buffer: &mut [u8]) -> io::Result<Received> {
        let Some(message) = self.client.receive()? else { return Ok(Received::Nothing) };
        let is_wanted = message.kind() == TOTEM_FRAME
            && message.node(field::SOURCE).is_some_and(|source| source != self.client.settings().node)
            && message.parse(RECEIVER).is_none_or(|id| NodeId(id) == self.local);
        match message.binary(FRAME) {
            Some(frame) if is_wanted && frame.len() <= buffer.len() => {
                buffer[..frame.len()].copy_from_slice(frame);
                Ok(Received::Frame(frame.len()))
            }
            _ => Ok(Received::Busy),
        }
    }
}

impl AsFd for Heartbeat {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.client.as_fd()
    }
}
