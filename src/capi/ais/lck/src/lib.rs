//! `libSaLck.so.3`: locks for C programs.
//!
//! Counterpart: `lib/lck.c` (openais 1.1.4). `capi-ais` describes what all AIS libraries share.
#![allow(non_snake_case, reason = "the crate has the name of its library")]

mod lock;
mod resource;
mod session;
pub mod types;
