//! `libSaEvt.so.3`: events for C programs.
//!
//! Counterpart: `lib/evt.c` (openais 1.1.4). `capi-ais` describes what all AIS libraries share.
#![allow(non_snake_case, reason = "the crate has the name of its library")]

mod channel;
mod event;
mod patterns;
mod session;
pub mod types;
