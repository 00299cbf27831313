//! What a client of Heartbeat decides: which message answers a request, which one is an event, and when an ordered message is due.
//!
//! Counterpart: `client_lib.c` of Heartbeat 3.0.6. `heartbeat-client` does the I/O.

pub mod ccm;
mod event;
mod inbox;
mod numbering;
mod reply;

pub use event::Event;
pub use inbox::Inbox;
pub use numbering::Numbering;
pub use reply::{Reply, Settings, filter_of_mode, walk_order};
