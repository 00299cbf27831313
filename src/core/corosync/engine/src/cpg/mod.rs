//! The closed process group service (CPG).
//!
//! Counterparts (3.1.7): `ipc_cpg.h` and `exec/cpg.c`. A process can join one group with each connection. Joins, leaves and
//! messages are multicasts, so that all nodes deliver them to their clients in the same order. When rings merge or split,
//! the nodes exchange their groups' members in a sync. Clients then receive one membership change for each group.
//!
//! # Sending without waiting
//! A client's `MCAST` request has no reply, as in the reference: the library returns CS_OK as soon as the
//! request is in the ring buffer. The reference's daemon drops the request with a warning if totem has no room or a sync is
//! running. Systole's daemon leaves it and the client's following requests in the ring buffer
//! ([`FlowControl::Deferrable`]), so that no message is lost after CS_OK. When the ring buffer is full, the caller gets
//! CS_ERR_TRY_AGAIN. This needs no negotiation and also works with the reference's library. As in the reference, a message
//! from a process that is not in a group is lost in spite of CS_OK.
//!
//! # Differences to the reference
//! - A client can only leave groups that its own process joined. If a leave request names another group, the process leaves
//!   its own group when the connection ends. In the reference, it never does.
//! - Fragments of large messages that do not fit together are neither sent nor delivered, and no list of members has more
//!   than 128 entries. The reference's client library would write beyond its memory.
//! - A process that joined a group with an empty name leaves it when it ends.
//! - If totem has no room for a leave message, it is sent later, not lost. If a process ends during a sync, its leave
//!   message is sent after the sync. In the reference, it overtakes the process's join and earlier messages, so that the
//!   process may stay a member for ever.
//! - If a node was lost and came back between two finished syncs, clients are notified of both, since messages from it may
//!   be missing. The reference only compares the last configurations.
//! - Groups whose names differ only after a NUL get separate notifications after a ring change.
//!
//! [`FlowControl::Deferrable`]: crate::service::FlowControl::Deferrable

mod activate;
mod buffers;
mod clients;
mod deliver;
pub mod exec;
mod fragments;
mod iteration;
mod processes;
mod requests;
mod service;
mod sync;

pub use service::Cpg;
