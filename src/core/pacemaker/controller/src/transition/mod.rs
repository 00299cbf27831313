//! The transition that the DC runs: a graph of actions on all nodes (`controld_te_*.c`, 2.1.5).

mod actions;
mod events;
mod order;
mod run;
mod watches;

pub(crate) use run::{Loss, Run};
