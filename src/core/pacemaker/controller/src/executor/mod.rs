//! The operations that executors run for this controller, and their history (`controld_execd.c`, 2.1.5): the executor of its own
//! node, and those of the remote nodes that it has connections to.

mod adoption;
mod cancel;
mod deletion;
mod history;
mod intents;
mod invoke;
mod metadata;
mod requests;
mod results;
mod running;
mod starts;
mod state;

pub(crate) use adoption::Known;
pub(crate) use deletion::{handle_deletion_notice, update_last_refresh};
pub(crate) use history::status_for;
pub(crate) use state::{Call, Executor};
