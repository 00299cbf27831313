//! The executor: runs operations on resources, once or at an interval, and reports their results to clients.
//!
//! Replaces `daemons/execd/execd_commands.c` and the scheduling of operations in `lib/services/services.c` (2.1.5). An
//! [`Executor`] receives requests, ends of processes and the time. It returns [`Action`]s: replies, notifications, agents to
//! start or kill, and log lines. `core_agents` determines the command of an operation and interprets its result.
//!
//! - A resource runs one operation at a time, in the order of the requests. Repeats of a recurring operation are not part of this
//!   order.
//! - The result of every accepted operation is reported when it ends. A recurring operation reports each result until it is
//!   cancelled.
//! - An agent that exceeds its timeout is killed with its process group.
//! - What an earlier executor left running on a resource ends before the next operation on it.
//!
//! - Fence devices have no processes here. The fencer registers, removes and monitors them.
//! - Units have no processes here either. systemd starts and stops them, and is queried until it has finished.
//!
//! On a remote node, a [`Relay`] connects local clients with the cluster.
//!
//! Left to others: connections, processes and files.
#![forbid(unsafe_code)]

mod fencer;
mod machine;
mod relay;
mod sbd;
mod variables;
mod watchdog;

pub use core_types::Now;
pub use fencer::reduce_to_errno;
pub use machine::{
    Action, ClientIdentity, Executor, OperationId, Service, UnitRequest, Work, Worker, lost_reply, no_connection,
};
pub use relay::{RELAYED_SOCKETS, Relay, RelayAction, RelayedClient};
pub use variables::read_variables;
pub use watchdog::check_watchdog_timeout;
