//! Child processes that run agents. Each leads a process group and inherits only environment, folder and umask. A descriptor
//! reports its end, and it can be killed with its group. Its output is kept up to a limit. [`Watched`] processes are daemons.
//!
//! Counterparts (2.1.5): `lib/services/services_linux.c`, `mainloop_child_*()` of `lib/common/mainloop.c`. The callers decide
//! when to kill.

mod capture;
mod child;
mod daemon;
mod descriptors;
mod direct;
mod end;
mod executable;
mod guest;
mod orphan;
mod program;
mod stat;

pub use capture::OUTPUT_MAX;
pub use child::{Child, SpawnError, Spawner, Stream};
pub use daemon::Watched;
pub use orphan::{Orphan, ProcessIdentity};
pub use program::{Exit, Input, Program};
pub use stat::ProcessStat;
