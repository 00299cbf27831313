//! Totem: the membership of the ring, and one order of messages for all members.
//!
//! Counterparts: `exec/totemsrp.c` (single ring protocol: membership, ordering, recovery, flow control) and
//! `exec/totempg.c` (packing), 3.1.7. Nodes of both implementations can form one ring. Nothing here sends, sleeps or
//! reads a clock: [`Totem`] receives each input with its time and returns [`Action`]s.
//!
//! To use it, pass in any number of frames, messages and timeouts. Then call [`Totem::next_action`] until it returns
//! `None`. Complete each action and its consequences before the next call: if it ends a sync, call [`Totem::finish_sync`].
//! Messages that are queued between two such rounds share frames. Then sleep until [`Totem::next_timeout`].
//!
//! Frames from a node to itself stay inside [`Totem`]. In a ring of one, that is all of them, the token included.
#![forbid(unsafe_code)]

mod action;
mod beacon;
mod buffer;
mod config;
mod interface;
mod nodes;
mod pg;
mod reserve;
mod sort_queue;
mod srp;
mod stats;
mod timers;
mod totem;
pub mod wire;

pub use action::{Action, Configuration, Delivery};
pub use buffer::Bytes;
pub use config::Config;
pub use interface::{Interface, InterfaceMonitor, Rebind, find_device};
pub use pg::Group;
pub use reserve::RingReserve;
pub use srp::{Backoff, State};
pub use stats::{PgStats, SrpStats};
pub use timers::Timer;
pub use totem::{Refused, Totem};
