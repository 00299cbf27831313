//! What the logs of all daemons share: the names of levels and facilities, the blackbox, and the selection of trace lines.
//!
//! This crate does no I/O. [`Blackbox`] keeps the newest lines of all levels in libqb's format. [`Trace`] selects lines of
//! Pacemaker's daemons. Corosync's `logging` section belongs to `core-corosync-config`.
#![forbid(unsafe_code)]

mod blackbox;
mod names;
mod trace;

pub use blackbox::{Blackbox, HEADER_SIZE, cut};
pub use names::{Facility, level, level_name};
pub use trace::Trace;
