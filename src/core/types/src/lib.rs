//! Types that all layers share: corosync's error codes, identifiers, log levels, message headers, command lines, times and paths.
//!
//! Counterparts in the reference (3.1.7): `corotypes.h`, `mar_gen.h`, the common part of `ipc_*.h`, and libqb's
//! `qbipc_common.h`. This crate does not depend on any service.
#![forbid(unsafe_code)]

mod error;
mod guarantee;
mod ids;
mod level;
pub mod mar;
mod now;
mod number;
pub mod paths;
mod release;
pub mod text;

pub use error::CsError;
pub use guarantee::Guarantee;
pub use ids::{ConnId, NodeId, RingId, ServiceId};
pub use level::{Level, LogLine};
pub use now::Now;
pub use number::{leading_digits, leading_integer};
pub use release::corosync::{CorosyncChange, CorosyncRelease, DefaultEncryption, UnknownCorosync};
pub use release::{Change, Release, UnknownRelease, Version};

/// The oldest version of corosync that Systole replaces.
pub const COROSYNC_VERSION: &str = "3.1.7";

/// The environment variable with which a shell asks a program to complete a command line. Its value is the shell's name.
pub const COMPLETION_VARIABLE: &str = "SYSTOLE_COMPLETE";

/// A time in nanoseconds on a monotonic clock. Corosync's state machines get the current time as `now`.
pub type Nanos = u64;

/// One millisecond, in [`Nanos`].
pub const MILLIS: Nanos = 1_000_000;

/// Maximum size of a message in totem, in bytes (`MESSAGE_SIZE_MAX`).
pub const MESSAGE_SIZE_MAX: usize = 1024 * 1024;

/// Maximum number of nodes in a ring (`PROCESSOR_COUNT_MAX`).
pub const PROCESSOR_COUNT_MAX: usize = 384;

/// Maximum number of links of a node (`INTERFACE_MAX`).
pub const INTERFACE_MAX: usize = 8;
