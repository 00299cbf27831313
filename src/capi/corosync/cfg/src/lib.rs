//! `libcfg.so.7`: corosync's configuration service for C programs.
//!
//! Counterpart: `lib/cfg.c` (3.1.7), `corosync/cfg.h`. Each function checks and converts its arguments and calls
//! [`corosync_client::cfg`]. Returns CS_ERR_INVALID_PARAM where the reference crashes on a null pointer.

mod addresses;
mod control;
mod dispatch;
mod handle;
mod status;
