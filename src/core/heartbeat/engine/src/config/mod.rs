//! Reads Heartbeat's three files: ha.cf ([`Config`]), authkeys ([`parse_authkeys`]) and haresources ([`Resources`]).
//! The reference does this in `heartbeat/config.c`, `heartbeat/auth.c` and the script `ResourceManager`.
//!
//! The caller reads the files, checks their permissions, and resolves the names of hosts, interfaces, users and groups.
//! Bytes that are not UTF-8 become stand-ins, which [`core_types::text::to_bytes`] restores.

mod authkeys;
mod corosync;
mod device;
mod hacf;
mod haresources;
mod lines;
mod medium;
mod node_ids;
mod problem;
mod settings;

pub use authkeys::parse_authkeys;
pub use corosync::{CorosyncLinks, TOTEM_CLIENT, TOTEM_FRAME};
pub use haresources::{Group, Resource, Resources};
pub use medium::{Medium, Multicast, Unicast};
pub use node_ids::NodeIds;
pub use problem::Problem;
pub use settings::{
    Access, Child, Config, Failback, GenerationSource, Logging, Manager, OnExit, Stonith, StonithParameters, Timers,
    UuidSource,
};
