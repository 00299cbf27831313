//! Starts pacemaker's daemons, watches them and stops them in the reverse order.
//!
//! Replaces the decisions of `daemons/pacemakerd/pcmkd_subdaemons.c` (2.1.5). A [`Launcher`] receives the ends of processes, the
//! results of checks and the time, and returns [`Action`]s.
//!
//! - A daemon that ends is started again at once, up to a limit, unless it says that a restart cannot help.
//! - A daemon that runs but does not serve its socket is killed.
//! - One daemon at a time is asked to stop. The others keep running until it has ended; for the controller, they are
//!   even started again.
//!
//! Left to others: processes, sockets, corosync and the clock.

mod daemons;
mod interface;
mod machine;
mod stop;

pub use core_types::Now;
pub use daemons::{DAEMONS, Daemon, Definition};
pub use interface::{Action, Liveness, ProcessExit, Settings, Signal, State};
pub use machine::{CHECK_TIMEOUT, Launcher};
