//! Votequorum: decides by votes whether this partition has quorum. All nodes exchange their votes.
//!
//! Counterpart: `exec/votequorum.c`, `ipc_votequorum.h` (3.1.7). This is the quorum provider: the host passes its
//! decision on to the quorum service. [`votes`] contains the calculation alone.
//!
//! Invariant: messages cannot make the service store more nodes than the limit in `nodes`.

mod config;
mod deliver;
pub mod exec;
mod extra_info;
mod nodes;
mod notify;
mod qdevice;
mod recalculate;
mod requests;
mod service;
mod state;
pub mod votes;

pub use nodes::{Node, NodeState, Nodes};
pub use state::Votequorum;
