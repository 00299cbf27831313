//! `libSaClm.so.3`: membership for C programs.
//!
//! Counterpart: `lib/clm.c` (openais 1.1.4). `capi-ais` describes what all AIS libraries share.
#![allow(non_snake_case, reason = "the crate has the name of its library")]

mod membership;
pub mod types;
