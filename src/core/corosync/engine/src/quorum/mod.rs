//! The quorum service: reports to clients whether this partition has quorum and which nodes are members.
//!
//! Counterpart: `exec/vsf_quorum.c`, `ipc_quorum.h` (3.1.7). The provider (`crate::votequorum`) decides about quorum and
//! calls `Host::set_quorum`. Without a provider, every partition has quorum. The provider `corosync_ykd` is not
//! supported.

mod service;
mod view;

pub use service::Quorum;
