//! libcrmcluster: a program's connection to its CPG group. It has the public functions of `lib/cluster` (2.1.5 and 3.0.0). Those for
//! messages and nodes are only public in 2.1.
//!
//! The connection is libcpg's, because callers use its handle, and it runs in libcrmcommon's main loop. sbd resets its node if the
//! library blocks or spins, so it starts no thread and only waits while corosync is busy.
//!
//! # Safety
//! All exported functions have one contract: each argument is what its type says, and only one thread at a time uses the
//! library.

mod cluster;
mod connection;
mod cpg;
mod foreign;
#[cfg(not(pacemaker_3))]
mod identity;
mod layer;
#[cfg(not(pacemaker_3))]
mod membership;
#[cfg(not(pacemaker_3))]
mod messages;
#[cfg(not(pacemaker_3))]
mod nodes;
#[cfg(not(pacemaker_3))]
mod peer;
mod process_wide;
#[cfg(not(pacemaker_3))]
mod remote;
#[cfg(not(pacemaker_3))]
mod terminate;
