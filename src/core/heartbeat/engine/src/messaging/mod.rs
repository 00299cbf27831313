//! Heartbeat's messaging. [`Cluster`] knows which nodes and links are alive and carries messages between them. [`Clients`] serves
//! the programs of this node.
//!
//! Counterparts (3.0.6): `heartbeat.c`, `hb_rexmit.c` and `hb_api.c`. Unlike them, this module delivers each node's messages in the
//! order in which it sent them. It knows nothing about resources.

mod clients;
mod cluster;
mod event;
mod hosts;
mod inbox;
mod node;

mod outbox;
mod queries;

pub use clients::{ClientAction, ClientId, Clients, Credentials, Permitted};
pub use cluster::Cluster;
pub use event::{Event, Packet, PeerChange};
pub use outbox::{Identity, is_sequenced};
