//! Framed Unix streams, and a client of Heartbeat's socket. Neither needs a runtime or a thread.
//!
//! In an event loop, call `receive` until it returns `None` before each wait: requests and earlier reads leave messages in memory.
//! Then wait until the descriptor is readable, or writable while [`Transport::has_unsent`] is true. `receive` also sends those bytes.
#![forbid(unsafe_code)]

pub mod ccm;
mod client;
mod stream;
#[cfg(test)]
mod tests;
mod transport;

pub use client::Client;
pub use core_heartbeat_messages::client::{Event, Settings};
pub use stream::Stream;
pub use transport::Transport;
