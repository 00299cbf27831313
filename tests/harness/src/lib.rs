//! The cluster harness: the `main` of generated system tests, clusters that run the staged files, and the trials on them.
#![forbid(unsafe_code)]

pub mod abi;
pub mod hosts;
mod program;
pub mod rings;
pub mod soak;
pub mod trials;
pub mod virtual_ip;

pub use libtest_mimic::Completion;
pub use program::{Program, Test, select, stage};
