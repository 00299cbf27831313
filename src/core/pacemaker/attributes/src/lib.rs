//! Node attributes: a table with the values of all nodes, which is the same on all members of the attribute daemons' group.
//!
//! Replaces `daemons/attrd` (2.1.5). A daemon sends each change of a client to all members, which make the changes in one order.
//! One member, the writer, copies the values to the CIB. The members elect it.
//!
//! A member's values are in the CIB exactly while the node is online there. The writer compares the CIB with its table whenever
//! nodes or values have changed there, and writes the differences. A value is therefore written even if the previous writer, the
//! DC or the CIB manager lost it. A restarted daemon takes its node's values from the [`Backup`] of its predecessor, or from the
//! CIB if there is none. If other members know newer ones, they correct them. The backup also has the values of remote nodes, and
//! the requests that the group has not delivered yet.
//!
//! A remote node that is down only gets the values that clients set meanwhile, as fence agents do.
//!
//! A request of a user with access rules is tried on the CIB first, so that the table never has a value that the user may not set.
//!
//! Left to others: sockets, connections and clocks (`daemons/attrd`), access rules (the CIB manager), and the selection of alert
//! agents (`core_pacemaker_daemon::alerts`).
#![forbid(unsafe_code)]

mod alerts;
mod attributes;
mod backup;
mod cib;
mod nodes;
mod outbox;
mod peers;
mod remotes;
mod requests;
mod store;
mod strays;
mod table;
mod undelivered;
mod waits;
mod writer;

pub use attributes::{Action, Attributes, Recovered, ValueChange};
pub use backup::{Backup, Saved, values_in_backup};
pub use cib::{delete_own_values, own_values_query, status_queries, values_in};
pub use requests::Reply;
pub use waits::CallId;
