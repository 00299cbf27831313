//! Heartbeat's consensus cluster membership (CCM): nodes agree on a numbered list of members that all reach each other.
//!
//! Counterpart: `membership/ccm` of Heartbeat 3.0.6, whose daemons can be in the same cluster. A node is in one of four phases:
//!
//! | phase | the node | until |
//! |---|---|---|
//! | `seeking` | asks for a membership | a leader offers one, or the node founds one |
//! | `entering` | has accepted an offer | the leader lists it as a member |
//! | `settled` | is the leader of a view, or follows it | a member is lost, or a larger membership appears |
//! | `election` | finds out with the others who is left | the senior node announces the next view |
//!
//! Only a view's leader draws its cookie, and announces it with the members in one message. Nodes with the same cookie therefore
//! have the same members. Heartbeat authenticates and retransmits messages, but does not order them.

mod clique;
mod context;
mod election;
mod entering;
mod machine;
mod message;
mod nodes;
mod seeking;
mod settled;
mod view;
mod wire;

pub use context::{Action, Timing};
pub use machine::Ccm;
pub use nodes::{Roster, RosterError};
pub use wire::CLIENT_NAME;
