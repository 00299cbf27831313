//! Virtual hosts on this machine: namespaces with a disk that survives a power loss, networks that can be cut or degraded, and
//! clusters of them with a fence device. The playground and the demo run on them, and so do the system tests.
#![forbid(unsafe_code)]

pub mod claims;
pub mod cluster;
pub mod host;
pub mod lan;
pub mod network_conditions;
pub mod parallel;
pub mod processes;
pub mod random;
pub mod rights;
pub mod switch;
pub mod waiting;
