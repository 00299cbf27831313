//! `libcpg.so.4`: closed process groups for C programs.
//!
//! Counterpart: `lib/cpg.c` (3.1.7), man pages `cpg_*(3)`. Each function checks and converts its arguments and calls
//! [`corosync_client::cpg`]. Returns CS_ERR_INVALID_PARAM where the reference crashes on a null pointer.

mod dispatch;
mod handle;
mod iterate;
mod member;
mod types;
mod zero_copy;
