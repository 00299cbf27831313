//! Decides which node of a pair runs the groups of haresources. Counterpart: `hb_resource.c` (3.0.6). Debian's scripts start and
//! stop the groups.
//!
//! Two rules keep a group from running twice:
//! - A node claims a group before it starts it, and until it has stopped it.
//! - A node starts a group only if its peer has disclaimed it, has shut down, or is fenced. Without a fence device, the peer's
//!   silence must do.

mod fencing;
mod handover;
mod holding;
mod pair;
mod peer;
mod protocol;
mod restart;
mod scripts;

pub use fencing::DeviceCommand;
pub use holding::Holding;
pub use pair::{Pair, PairAction};
pub use scripts::Script;
