//! Administrators' commands, which Pacemaker's tools and libpacemaker share (upstream's `lib/pacemaker`, without the scheduler).
//!
//! A command asks daemons, files or agents, and returns a value that can write itself as XML. Commands without I/O are in
//! `core-admin`. Command lines and most texts are left to the tools, and C's types to the library.
#![forbid(unsafe_code)]

pub mod agent_list;
pub mod agents;
pub mod cib;
pub mod fencing;
pub mod input;
pub mod nodes;
pub mod options;
pub mod simulation;
pub mod status;
pub mod tickets;
pub mod verify;

use core_status::TimeFormat;

/// Shows times in the local zone.
pub const TIMES: TimeFormat = TimeFormat { readable: sys_os::text_of_time, local: sys_cib::local };
