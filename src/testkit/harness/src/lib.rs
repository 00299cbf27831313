//! What the generated system tests share: their `main`, and clusters that run the staged files.
#![forbid(unsafe_code)]

pub mod abi;
pub mod hosts;
mod program;
pub mod trials;

pub use libtest_mimic::Completion;
pub use program::{Program, Test, select, stage};
