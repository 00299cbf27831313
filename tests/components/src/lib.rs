//! Test doubles that the comparisons of daemons and of libraries share.
#![forbid(unsafe_code)]

pub mod systemd;
