//! Linux namespaces: a sandbox for programs that must not change the host, and network devices for virtual hosts.

pub mod sandbox;
pub mod tap;
