//! `libquorum.so.5`: corosync's quorum service for C programs.
//!
//! Counterpart: `lib/quorum.c` (3.1.7), `corosync/quorum.h`. Each function checks and converts its arguments and calls
//! [`corosync_client::quorum`]. Returns CS_ERR_INVALID_PARAM where the reference crashes on a null pointer.

mod dispatch;
mod handle;
mod track;
mod types;
