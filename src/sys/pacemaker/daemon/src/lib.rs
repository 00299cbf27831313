//! The common parts of pacemaker's daemons: command line, environment, log, sockets and clients, processes, and the
//! connection to the same daemon on other nodes.
//!
//! Counterparts (2.1.5): `lib/common/{cmdline,options,logging,ipc_client,ipc_server,watchdog}.c`,
//! `lib/cluster/{corosync,cpg}.c`. Each daemon is a [`Service`]: it gets each [`Request`] as XML, and answers
//! through its [`Connections`].
#![forbid(unsafe_code)]

mod alerts;
pub mod arguments;
mod blackbox;
mod certificate;
mod cib;
mod clients;
mod clock;
mod cluster;
mod environment;
mod ipc;
mod logger;
mod permissions;
mod processes;
mod remote_clients;
mod request;
mod reset;
mod run;

pub use alerts::Alerts;
pub use certificate::warn_of_expiry;
pub use cib::{Cib, CibEvent, CibQueue, cib_result};
pub use clients::{Connections, Delivery, Peer};
pub use clock::{Clock, time_of_day};
pub use cluster::{Cluster, ClusterEvent, cluster_name, configured_nodes, node_name};
pub use core_messages::{DAEMON_GROUP as GROUP, DAEMON_USER as USER, exit};
pub use environment::{Environment, STOPPING_VARIABLE, is_respawned, log_variables};
pub use ipc::{Service, bind, serve};
pub use logger::Logger;
pub use pacemaker_client::settings::option;
pub use pacemaker_client::tokio::{Connection, Ended, RemoteLink};
pub use pacemaker_client::{CALL_TIMEOUT, Error as CallError, RELEASE_VARIABLE, message_text, nearest_release};
pub use permissions::can_write;
pub use processes::Processes;
pub use remote_clients::{REMOTE_CONNECTIONS_MAX, RemoteClient, Remotes};
pub use request::{Request, Unreadable};
pub use reset::{find_process, is_sbd, reset_host, sbd_pid};
pub use run::{SignalListener, block_on, run};

use core_types::Release;

/// Returns the release of pacemaker that this daemon behaves as. If it is unknown, prints the reason and ends the process.
/// [`arguments::Command::execute`] checks this before a daemon runs.
#[must_use]
pub fn release() -> Release {
    pacemaker_client::find_release().unwrap_or_else(|error| {
        sys_os::print_error(format_args!("Cannot start: {error}\n"));
        std::process::exit(exit::FATAL.into())
    })
}
