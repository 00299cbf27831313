//! How nodes join the DC's cluster (`controld_join_{dc,client}.c`, 2.1.5).
//!
//! The DC offers all nodes to join. They answer with the versions of their CIBs. The newest CIB becomes that of all nodes. Then the
//! DC accepts the nodes, and each sends the history of its executor, which replaces the one in the CIB. The states of
//! its remote nodes follow its own, then the operations under way and its evidence. Upstream ignores all three.

mod common;
mod leader;
mod member;
mod messages;
mod replaced;

pub(crate) use common::hand_over_histories;
pub(crate) use leader::{DcJoin, handle_announcement, handle_replaced, handle_stored_history, time_out_offer};
pub(crate) use member::{MemberJoin, write_start_state};
pub(crate) use messages::{Answer, Confirmation, JoinRequest, Offer};
