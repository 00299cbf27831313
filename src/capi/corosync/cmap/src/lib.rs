//! `libcmap.so.4`: corosync's configuration map for C programs.
//!
//! Counterpart: `lib/cmap.c` (3.1.7), man pages `cmap_*(3)`. Each function checks and converts its arguments and calls
//! [`corosync_client::cmap`]. Returns CS_ERR_INVALID_PARAM where the reference crashes on a null pointer.

mod dispatch;
mod get;
mod handle;
mod iterate;
mod set;
mod track;
mod types;
