//! What CCM tells its clients, and the events that libccmclient and libclm make of it.
//!
//! Counterparts in Heartbeat 3.0.6: `ccmlib.h` and `ccmlib_memapi.c`. Clients only listen. For each membership they get
//! [`Notice::Nodes`] and [`Notice::Membership`], each in one of Heartbeat's frames.

mod notice;
mod tracker;

pub use notice::{InvalidNotice, Member, Membership, NAME_MAX, NODES_MAX, NodeList, Notice};
pub use tracker::{Event, EventKind, NamedMember, Snapshot, Tracker};

/// The Unix stream socket on which the daemon listens.
pub const SOCKET: &str = "/run/heartbeat/ccm/ccm";
