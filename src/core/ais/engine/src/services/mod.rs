//! The AIS services: checkpoints, events, locks, queues, membership and components.
//!
//! Counterpart: `services/*.c` (openais 1.1.4). [`State`] is equal on all nodes, because it depends only on the ordered
//! [`Operation`]s and their [`Stamp`]s. What concerns one node is in [`Local`], [`Membership`] and [`Supervisor`].
//! [`Server`](crate::Server) provides the order and the sessions.

mod amf;
mod ckpt;
mod clm;
mod directory;
mod evt;
mod ids;
mod lck;
mod local;
mod msg;
mod queue;
mod removals;
mod state;
mod subscribers;
mod supervisor;
mod tracking;

pub use amf::Presence;
pub use clm::{Host, Membership};
pub use ids::{Caller, Stamp};
pub use local::{Local, Output, Source};
pub(crate) use removals::Removal;
pub(crate) use state::Terms;
pub use state::{Operation, Side, State, Wait};
pub use subscribers::Delivery;
pub use supervisor::{Process, Processes, Supervisor};
