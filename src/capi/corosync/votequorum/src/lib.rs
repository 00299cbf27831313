//! `libvotequorum.so.8`: corosync's vote counting service for C programs.
//!
//! Counterpart: `lib/votequorum.c` (3.2.0), `corosync/votequorum.h`. Each function checks and converts its arguments and calls
//! [`corosync_client::votequorum`]. Returns CS_ERR_INVALID_PARAM where the reference crashes on a null pointer.

mod dispatch;
mod handle;
mod qdevice;
mod types;
mod votes;
