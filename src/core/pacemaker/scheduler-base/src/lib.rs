//! What the scheduler shares with the controller and the fencer, which do not depend on the scheduler itself.
//!
//! - [`placement`] says where resources may run. The fencer needs that for its devices.
//! - [`graph`] orders the actions of a transition, and [`history`] records their results. The controller and the simulation of a
//!   transition use both.
//!
//! These replace parts of libpacemaker, which is GPL. That keeps them out of `core_status`.
#![forbid(unsafe_code)]

pub mod graph;
pub mod history;
pub mod placement;
