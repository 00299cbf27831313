//! Asks corosync whether it runs, and which nodes it has. Pacemaker's daemons and libcrmcluster share this.
//!
//! Counterpart: `lib/cluster/corosync.c` (2.1.5). Each question uses a connection of its own, and blocks.

use core_peers::Host;
use core_types::{CsError, Level, LogLine};
use corosync_client::EventSource;
use corosync_client::cmap::{Cmap, GET_MAX};
use std::{thread::sleep, time::Duration};

/// Maximum number of attempts to join a group while corosync is busy.
pub const ATTEMPTS: u32 = 30;
/// The same for a node's name or id.
pub const NAME_ATTEMPTS: u32 = 5;
/// Maximum number of nodes in corosync's node list.
const NODES_MAX: u32 = 1024;

/// A function that logs a line.
pub type Log<'a> = &'a dyn Fn(LogLine);

/// Returns whether corosync answers, even if it refuses this user.
#[must_use]
pub fn is_corosync_running() -> bool {
    matches!(Cmap::<()>::connect(), Ok(_) | Err(CsError::Security))
}

/// Makes a call up to `attempts` times while corosync is busy, and returns the last result. Blocks the thread for n
/// seconds after the nth attempt.
///
/// # Errors
/// Those of the call.
pub fn retry_while_busy<T>(attempts: u32, mut call: impl FnMut() -> Result<T, CsError>) -> Result<T, CsError> {
    let mut attempt = 1;
    loop {
        match call() {
            Err(CsError::TryAgain | CsError::QueueFull) if attempt < attempts => {
                sleep(Duration::from_secs(attempt.into()));
                attempt += 1;
            }
            result => return result,
        }
    }
}

/// Connects to corosync's map. Logs the reason and returns `None` if this fails.
fn connect_to_map(log: Log<'_>) -> Option<Cmap<()>> {
    const FUNCTION: &str = "pcmk__corosync_name";
    let map = retry_while_busy(NAME_ATTEMPTS, Cmap::<()>::connect).map_err(|error| {
        let text = format!("Could not connect to Cluster Configuration Database API, error {}", error.name());
        log(LogLine::new(Level::Warning, FUNCTION, text));
    });
    let is_authentic = |map: &Cmap<()>| map.connection().is_served_by_root();
    if map.as_ref().is_ok_and(|map| !is_authentic(map)) {
        log(LogLine::new(Level::Error, FUNCTION, "CMAP provider is not authentic"));
    }
    map.ok().filter(is_authentic)
}

/// Returns the string value of a key in corosync's map; `None` if it can't be read or is not UTF-8.
fn read_string(map: &Cmap<()>, key: &str) -> Option<String> {
    let bytes = map.get(key.as_bytes(), GET_MAX).ok()?.value;
    Some(std::ffi::CStr::from_bytes_until_nul(&bytes).ok()?.to_str().ok()?.to_owned())
}

/// Returns the nodes in corosync's node list. A node without a name there has its first address, if that is a name.
fn read_node_list(map: &Cmap<()>) -> Vec<Host> {
    let number = |index: u32| {
        let value = map.get(format!("nodelist.node.{index}.nodeid").as_bytes(), GET_MAX).ok()?.value;
        Some(u32::from_ne_bytes(value.try_into().ok()?))
    };
    let node = |index| {
        let text = |what: &str| read_string(map, &format!("nodelist.node.{index}.{what}"));
        let name = text("name").or_else(|| text("ring0_addr").filter(|name| !is_address(name)));
        Some(Host { node: number(index)?, name: name.unwrap_or_default().into() })
    };
    (0..NODES_MAX).map_while(node).collect()
}

/// Returns the nodes in corosync's node list. Names may be empty. The list is empty if corosync's map can't be read.
#[must_use]
pub fn configured_nodes(log: Log<'_>) -> Vec<Host> {
    connect_to_map(log).map_or_default(|map| read_node_list(&map))
}

/// Returns the cluster's name in corosync's configuration.
#[must_use]
pub fn cluster_name(log: Log<'_>) -> Option<String> {
    read_string(&connect_to_map(log)?, "totem.cluster_name").filter(|name| !name.is_empty())
}

/// Returns a node's name from corosync's node list (`pcmk__corosync_name()`). Logs and returns `None` if the node has
/// none there or corosync's map can't be read.
#[must_use]
pub fn node_name(node: u32, log: Log<'_>) -> Option<String> {
    let nodes = read_node_list(&connect_to_map(log)?);
    let name = nodes.into_iter().find(|host| host.node == node).map(|host| host.name);
    let name = name.filter(|name| !name.is_empty());
    if name.is_none() {
        log(LogLine::new(Level::Info, "pcmk__corosync_name", format!("Unable to get node name for nodeid {node}")));
    }
    name.map(String::from)
}

/// Returns whether a host is given by its address: four parts that start with a digit, or a colon.
fn is_address(name: &str) -> bool {
    let starts_with_number = |part: &str| part.starts_with(|first: char| first.is_ascii_digit());
    name.contains(':') || name.split('.').take(4).filter(|part| starts_with_number(part)).count() == 4
}
