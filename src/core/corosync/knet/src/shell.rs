//! The interface to the operating system.

use core_types::{Level, Nanos};
use std::fmt;
use std::net::SocketAddr;

/// The addresses of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Endpoints {
    /// This node's address.
    pub local: SocketAddr,
    /// The other node's address.
    pub remote: SocketAddr,
}

/// An error for a packet that was not sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SendError {
    /// The packet exceeds the network's MTU, which is in bytes of IP packets, or `None` if it is unknown.
    TooLong(Option<u32>),
    /// Any other error. The packet counts as lost.
    Failed,
}

/// The operating system, as [`Knet`](crate::Knet) uses it.
pub trait Shell {
    /// Sends packets of `size` bytes each. The last one may be shorter.
    fn send(&mut self, endpoints: &Endpoints, packets: &[u8], size: usize) -> Result<(), SendError>;

    /// Sends a ping, an MTU probe or a reply. A shell that queues frames must let it overtake them.
    fn send_control(&mut self, endpoints: &Endpoints, packet: &[u8]) -> Result<(), SendError> {
        self.send(endpoints, packet, packet.len())
    }

    /// Fills a salt with unpredictable bytes.
    fn randomise(&mut self, salt: &mut [u8]);

    /// Returns the current time, for measuring durations.
    fn clock(&mut self) -> Nanos;

    /// Logs a line. `subsystem` is kronosnet's name for its source.
    fn log(&mut self, level: Level, subsystem: &'static str, line: fmt::Arguments<'_>);
}
