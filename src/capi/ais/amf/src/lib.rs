//! `libSaAmf.so.3`: availability management for C programs.
//!
//! Counterpart: `lib/amf.c` (openais 1.1.4). `capi-ais` describes what all AIS libraries share.
#![allow(non_snake_case, reason = "the crate has the name of its library")]

mod callbacks;
mod cluster;
mod component;
mod session;
pub mod types;
