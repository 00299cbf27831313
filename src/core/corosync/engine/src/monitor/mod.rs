//! The services without clients: mon monitors the system load, wd drives the hardware watchdog and reacts to failed
//! resources, and pload generates load on the ring.
//!
//! Counterparts: `exec/mon.c`, `exec/wd.c`, `exec/pload.c`, `exec/fsm.h` (3.1.7).

mod mon;
mod pload;
mod state;
mod wd;

pub use mon::Mon;
pub use pload::Pload;
pub use wd::Wd;
