//! Locks for code that runs in other people's programs.
//!
//! Upstream's libraries hold no lock during a call. Old programs therefore call them from a signal handler that has interrupted
//! another call, mostly through exit(3), and in a child that was forked while another thread was inside. The holder of a lock
//! cannot release it in either case, so std's `Mutex` would hang. These locks never wait for such a holder.

mod lock;
mod spare;
mod turn;

pub use lock::{Guard, Lock};
pub use spare::Spare;
pub use turn::{Turn, Turns};
