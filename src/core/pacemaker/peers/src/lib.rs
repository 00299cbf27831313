//! Messages between pacemaker's daemons on different nodes, the identity of nodes, the membership of groups, and elections.
//!
//! Replaces `lib/cluster/cpg.c` and `membership.c` (2.1.5). All daemons of a kind are members of one CPG group, which delivers
//! every message to all members in the same order. A message for one node contains its name. The others ignore it.
//!
//! Left to others: the connection to corosync (sys/pacemaker/daemon), and the content of messages (core/pacemaker/cib).
#![forbid(unsafe_code)]

pub mod election;
mod members;
mod message;
mod nodes;
mod outbox;
mod remote;

pub use members::{Change, Members};
pub use message::{
    Compression, DecodeError, Envelope, HEADER_SIZE, Host, Kind, PeerMessage, SENDER_NAME_AT, claimed_size, decode,
    decode_any, encode, offers_zlib,
};
pub use nodes::{Learned, Node, Nodes};
pub use outbox::{Outbox, OutboxFull};
pub use remote::{RemoteNode, is_connection, remote_nodes};
