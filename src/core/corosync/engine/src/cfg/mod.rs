//! The configuration service (CFG): status of links and nodes, killing a node, shutdown with the clients' consent, and reload
//! of corosync.conf on all members.
//!
//! Counterpart: `exec/cfg.c`, `ipc_cfg.h` (3.1.7). The daemon reads corosync.conf and decides which keys a reload may change.
//! This service only starts the reload on all nodes and sends the result to the client.

mod crypto;
pub mod exec;
mod reload;
mod service;
mod shutdown;
mod status;

pub use service::Cfg;

use crate::service::{Guarantee, Host};
use core_types::CsError;

/// The subsystem of this service in the log.
pub(crate) const LOG: &str = "CFG";

/// Multicasts a message with the guarantee "safe". Fails if totem has no room for it.
fn multicast(host: &mut dyn Host, id: u16, body: &[u8]) -> Result<(), CsError> {
    host.multicast(id, Guarantee::Safe, &[body])
}
