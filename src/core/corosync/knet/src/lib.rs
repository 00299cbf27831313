//! kronosnet's protocol: several monitored links to each node, with encryption, compression and fragmentation.
//!
//! Counterpart: the part of libknet 1.25 that corosync uses (`totemknet.c`). The packets are compatible. Nothing here has
//! a socket, a clock or random numbers: the caller passes packets, the time and a [`Shell`] to [`Knet`], and calls
//! [`Knet::handle_timeout`] at [`Knet::next_timeout`].
//!
//! The packets of a frame have the same length, except for the last one. They are stored in one buffer, so that a shell can
//! send them with one system call. A node is reachable when a link to it answers and its MTU is known, or through a
//! relay. Frames from an unreachable node are dropped, so that a path that is cut in one direction counts as cut in both.
#![forbid(unsafe_code)]

pub mod compression;
pub mod crypto;
mod knet;
mod link;
mod mismatch;
mod node;
mod outbox;
mod packet_crypto;
mod path;
mod pinger;
mod reassembly;
mod relay;
mod route;
mod shell;
mod statistics;
mod traffic;
mod window;
pub mod wire;

pub use knet::{HiddenFault, Knet, LinkStatus, Refused};
pub use node::Policy;
pub use outbox::{Outbox, Sockets, Traffic};
pub use pinger::Pings;
pub use shell::{Endpoints, SendError, Shell};
pub use statistics::{HandleStatistics, LinkStatistics};

/// Maximum length of a frame, in bytes (`KNET_MAX_PACKET_SIZE`).
pub const FRAME_MAX: usize = 65536;
