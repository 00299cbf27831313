//! Tests of votequorum on fake hosts.

mod extra_info;
#[allow(dead_code, reason = "shared with the system tests")]
mod fake;
mod partitions;
mod service;
