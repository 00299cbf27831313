//! `libSaCkpt.so.3`: checkpoints for C programs.
//!
//! Counterpart: `lib/ckpt.c` (openais 1.1.4). `capi-ais` describes what all AIS libraries share.
#![allow(non_snake_case, reason = "the crate has the name of its library")]

mod checkpoint;
mod cursor;
mod iteration;
mod section;
mod session;
pub mod types;
