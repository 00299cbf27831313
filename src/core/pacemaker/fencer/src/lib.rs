//! The fencer: runs fence devices, and fences nodes together with the fencers of other nodes.
//!
//! Replaces `daemons/fenced/fenced_{commands,remote,history}.c` (2.1.5). There are two halves that talk to each other only by the
//! messages between fencers, also on the same node:
//!
//! - the *owner* of an operation asks all fencers which devices can fence the target, chooses a delegate and reports the end;
//! - the *delegate* has devices, answers such queries and runs agents.
#![forbid(unsafe_code)]

mod action;
mod agent;
mod clients;
mod configuration;
mod coverage;
mod delegate;
mod device;
mod held;
mod levels;
mod machine;
mod metadata;
mod migration;
mod nodes;
mod output;
mod owner;
mod query;
#[cfg(test)]
mod tests;
mod usable;

pub use action::{Action, AgentExit, RunId};
pub use agent::Agent;
pub use clients::{Address, ClientIdentity};
pub use core_types::Now;
pub use coverage::{Coverage, Means};
pub use device::is_readable;
pub use machine::{Fencer, Settings};
pub use metadata::{ADVANCED, PARAMETERS_PURPOSE, PARAMETERS_TITLE, metadata, with_parameters};
pub use migration::changed_parameters;
use output::Output;
pub use query::{DeviceQuery, READ_ONLY_ACTIONS};

/// Maximum length of a stored text in bytes. Requests and messages with longer names are refused; reasons are cut.
const TEXT_MAX: usize = 1_024;
/// Id of the device with which nodes fence themselves by their watchdog.
pub const WATCHDOG_DEVICE: &str = "watchdog";
