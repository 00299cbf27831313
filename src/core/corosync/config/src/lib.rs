//! Reads corosync.conf: parses it, checks it, and sets its keys in the map.
//!
//! Counterparts (3.1.7): `coroparse.c`, `totemconfig.c`, the reload in `cfg.c` and the options read in `main.c`. The
//! checks, their order and their messages are the reference's. This crate does no I/O: the caller passes the [`Files`]
//! and a [`SystemInfo`] for queries.
//!
//! At start, call [`set_read_only_keys`], [`parse`], logging's configuration, [`TotemConfig::read`],
//! [`TotemConfig::validate`], [`TotemConfig::advice`] and [`ProcessOptions::read`]. Later, call
//! [`TotemConfig::map_changed`] and [`reload`], and apply the [`transport_changes`] to the transport.
#![forbid(unsafe_code)]

mod dscp;
mod error;
mod interface;
mod items;
mod language;
pub mod log;
mod logging;
pub mod map;
mod number;
mod parse;
mod process;
mod reload;
mod sections;
mod slips;
mod sources;
mod store;
mod system_info;
mod totem;
mod uidgid;

pub use error::{Error, Place};
pub use parse::{Files, parse};
pub use process::{CgroupMove, Priority, ProcessOptions, set_read_only_keys};
pub use reload::{RELOAD_ERROR, Reload, reload, set_reload_error, without_reloads};
pub use sections::Section;
pub use sources::Sources;
pub use system_info::{IpVersion, KeyError, SystemInfo};
pub use totem::{CIPHERS, HASHES, KEY_LENGTHS, is_encrypted_by_default, setting_changes, transport_changes};
pub use totem::{
    Crypto, KnetProtocol, Link, Member, RelayMode, Timers, TotemConfig, TransportChange, TransportKind, Warning,
};
