//! Heartbeat's messages, as its daemons, scripts and clients exchange them.
//!
//! | way | form | module |
//! |---|---|---|
//! | UDP and ICMP | netstrings with a digest | [`Keys`] |
//! | serial lines | classic text with a digest | [`Keys`], [`TextStream`] |
//! | the FIFO | classic text | [`TextStream`] |
//! | client sockets | either format in a frame | [`frame`], [`api`] |
//!
//! Counterparts: `cl_msg.c` and `cl_netstring.c` of cluster-glue 1.0.12, and the `HBauth` plugins of Heartbeat 3.0.6.
#![forbid(unsafe_code)]

pub mod api;
mod classic;
pub mod client;
mod format;
pub mod frame;
mod keys;
mod message;
mod names;
mod netstring;
mod node;
mod stream;
#[cfg(test)]
mod tests;

pub use format::{Compression, UNPACKED_MAX, decode, encode};
pub use keys::{Key, Keys, Method};
pub use message::{Error, MESSAGE_MAX, Message, Value};
pub use names::{field, kind, paths};
pub use node::{NodeName, NodeStatus, Uuid};
pub use stream::TextStream;
