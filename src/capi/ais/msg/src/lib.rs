//! `libSaMsg.so.4`: message queues for C programs.
//!
//! Counterpart: `lib/msg.c` (openais 1.1.4). `capi-ais` describes what all AIS libraries share.
#![allow(non_snake_case, reason = "the crate has the name of its library")]

mod group;
mod members;
mod message;
mod queue;
mod session;
pub mod types;
