//! `libSaTmr.so.3`: timers for C programs.
//!
//! Counterpart: `lib/tmr.c` (openais 1.1.4). `capi-ais` describes what all AIS libraries share.
#![allow(non_snake_case, reason = "the crate has the name of its library")]

mod session;
mod timer;
pub mod types;
