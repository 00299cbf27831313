//! Decisions that concern several of Pacemaker's daemons: when `pacemakerd` starts and stops them, and which alerts they send.
#![forbid(unsafe_code)]

pub mod alerts;
pub mod launcher;
