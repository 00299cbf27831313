//! Fencing: requests of the transition, and what all controllers learn about the fencing of nodes (`controld_fencing.c`, 2.1.5).

mod requests;
mod results;
mod state;
mod survivors;
mod watchdog;

pub(crate) use results::{join_after_fencing, record_overtaken_fencing};
pub(crate) use state::Fencing;
