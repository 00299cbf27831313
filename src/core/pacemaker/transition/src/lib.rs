//! What the controller and the simulation of a transition share: the order of its actions, and the records of their results.
#![forbid(unsafe_code)]

pub mod graph;
pub mod history;
