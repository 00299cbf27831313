//! Linux namespaces: a sandbox for programs that must not change the host, and the mounts and network devices of virtual hosts.

pub mod mount;
pub mod network;
pub mod sandbox;
pub mod streams;
