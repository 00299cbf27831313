//! What Heartbeat's daemons need of the system. Counterparts: the `HBcomm` plugins (3.0.6), and cluster-glue's `cl_log.c`.
//! No descriptor of a medium blocks.

mod log;
mod ping;
mod process;
mod serial;
mod stonith;
mod udp;

pub use log::Log;
pub use ping::Pinger;
pub use process::{run_in_real_time, uuid_from_name};
pub use serial::SerialLine;
pub use stonith::{STONITH, plugin_parameters};
pub use udp::{Port, broadcast_address};
