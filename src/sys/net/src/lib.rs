//! Sockets for totem's transports.
#![forbid(unsafe_code)]

mod dscp;
mod segmented;
mod udp;
mod udpu;

pub use segmented::{BATCH_MAX, Batch, NetworkError, SegmentedSocket, SendError};
pub use udp::{Group, Udp};
pub use udpu::{DATAGRAM_MAX, Udpu};
