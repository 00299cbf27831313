//! A cluster of one node that runs a resource, with one of pacemaker's daemons replaced.

use crate::{
    host::Host,
    pacemaker::{self, Running, prepare, replace, shell},
};
use std::{fs, path::Path, process::Stdio};

const COROSYNC: &str = "/usr/sbin/corosync";
/// Creates a CIB with a resource. The node becomes the DC after a second.
const CIB: &str = include_str!("scripts/node-cib.sh");
const AWAIT_RESOURCE: &str =
    "for try in $(seq 300); do crm_mon -1 2>/dev/null | grep -q 'Started n1' && exit 0; sleep 0.2; done; exit 1";

/// A host with a running cluster. Everything ends with the host.
pub struct Node {
    /// The host.
    pub host: Host,
    /// Name of the replaced daemon's file.
    daemon: &'static str,
    _corosync: Running,
    _pacemakerd: Running,
}

impl Node {
    /// Starts a node with Debian's daemons, of which `reference` is replaced by `program`. Prints the reason and returns `None` if
    /// this is not possible.
    ///
    /// # Panics
    /// If the resource does not start.
    #[must_use]
    pub fn start(test: &str, reference: &'static str, program: &str) -> Option<Node> {
        let host = pacemaker::host(test, &["/usr/sbin/crm_mon", reference, COROSYNC], &[])?;
        if program != reference {
            replace(&host, reference, Path::new(program)).expect("a bind mount");
        }
        Some(Node::start_on(host, reference.rsplit('/').next().unwrap_or_default()))
    }

    /// Starts the daemons that a host has. [`Node::log`] is about `daemon`.
    ///
    /// # Panics
    /// If the resource does not start.
    #[must_use]
    pub fn start_on(host: Host, daemon: &'static str) -> Node {
        let corosync = pacemaker::corosync(&host, COROSYNC).expect("corosync");
        prepare(&host, CIB).expect("a CIB");
        let settings = ["PCMK_logfile=/run/log", "PCMK_stderr=no", "pacemakerd"];
        let pacemakerd = Running::spawn(&host, "env", &settings, Stdio::null()).expect("nsenter runs");
        let node = Node { host, daemon, _corosync: corosync, _pacemakerd: pacemakerd };
        assert!(shell(&node.host, AWAIT_RESOURCE).success(), "the resource does not start: {}", node.log());
        node
    }

    /// Returns the log lines about the replaced daemon.
    #[must_use]
    pub fn log(&self) -> String {
        let log = fs::read_to_string(self.host.path("/run/log")).unwrap_or_default();
        log.lines().filter(|line| line.contains(self.daemon)).collect::<Vec<_>>().join("\n")
    }
}
