//! The remote nodes that this controller knows, including those that other controllers are connected to.

use crate::cib::append;
use core_cib_model::{status::names, values::NodeName};
use core_types::{Change, Release};
use core_xml::Document;
use std::{collections::BTreeMap, time::Duration};

/// Attribute of a report that names the cluster node with the connection.
pub(crate) const CONNECTION_HOST: &str = "connection_host";

/// Maximum time between the failure of a host and the report of its loss.
const DETECTION_MAX: Duration = Duration::from_secs(120);
/// Time by which a remote node's uptime, which is in whole seconds, may be too short.
const UPTIME_TOLERANCE: Duration = Duration::from_secs(2);

/// The cluster node that has announced a remote node as up.
#[derive(Clone, Debug)]
struct ConnectionHost {
    name: NodeName,
    /// The monotonic time at which this controller has heard of that.
    since: Duration,
    /// The monotonic time at which its controller was first lost after that.
    lost_at: Option<Duration>,
}

/// A controller's wait for a remote node that has shut down in order.
#[derive(Clone, Debug)]
struct Wait {
    watcher: NodeName,
    /// The monotonic time at which it ends without a notice.
    until: Duration,
}

/// Known remote nodes, with whether they are up.
#[derive(Clone, Debug, Default)]
pub(crate) struct RemoteNodes {
    nodes: BTreeMap<NodeName, bool>,
    /// By the name of the remote node.
    hosts: BTreeMap<String, ConnectionHost>,
    /// By the name of the remote node.
    waits: BTreeMap<String, Wait>,
}

impl RemoteNodes {
    /// Returns a node's name and whether the node is up.
    pub(crate) fn find(&self, name: &str) -> Option<(&str, bool)> {
        self.nodes.get_key_value(&name.into()).map(|(known, is_up)| (known.as_str(), *is_up))
    }

    /// Returns the number of known nodes.
    pub(crate) fn count(&self) -> usize {
        self.nodes.len()
    }

    /// Adds a node as down, unless it is known.
    pub(crate) fn add(&mut self, name: &str) {
        self.nodes.entry(name.into()).or_default();
    }

    /// Forgets a node.
    pub(crate) fn remove(&mut self, name: &str) {
        self.nodes.remove(&name.into());
    }

    /// Stores whether a node is up. Returns whether that is a change; an unknown node was down.
    pub(crate) fn set_up(&mut self, name: &str, is_up: bool) -> bool {
        self.nodes.insert(name.into(), is_up).unwrap_or_default() != is_up
    }

    /// Stores the cluster node that is connected to a remote node, or that there is none.
    pub(crate) fn set_host(&mut self, node: &str, host: Option<&str>, now: Duration) {
        match host {
            Some(name) => {
                self.hosts.insert(node.to_owned(), ConnectionHost { name: name.into(), since: now, lost_at: None })
            }
            None => self.hosts.remove(node),
        };
    }

    /// Lists the hosts of connections for a joining controller, which has missed their reports. Returns `None` if there are none.
    pub(crate) fn list_hosts(&self, release: Release) -> Option<Document> {
        if self.hosts.is_empty() || !release.has(Change::RemoteAttributesOutliveHost) {
            return None;
        }

        let mut list = Document::new("nodes");
        let root = list.root();
        // the recipient could not tell when a host was lost, and might take a later loss for that one
        for (node, host) in self.hosts.iter().filter(|(_, host)| host.lost_at.is_none()) {
            append(
                &mut list,
                root,
                "node",
                &[("id", node), (names::NODE_STATE, "member"), (CONNECTION_HOST, &host.name)],
            );
        }
        Some(list)
    }

    /// Reads such a list in the DC's answer to a join. Known hosts stay, because a report may have overtaken the answer.
    pub(crate) fn learn_hosts(&mut self, answer: &Document, now: Duration) {
        let Some(list) = answer.child(answer.root(), Some("nodes")) else { return };
        for entry in answer.elements(list) {
            if let Some(node) = answer.id(entry).filter(|node| !self.hosts.contains_key(*node)) {
                self.set_host(node, answer.attribute(entry, CONNECTION_HOST), now);
            }
        }
    }

    /// Records when the controller of a cluster node was lost, and its connections with it.
    pub(crate) fn record_lost_host(&mut self, name: &str, now: Duration) {
        for host in self.hosts.values_mut().filter(|host| host.name == name) {
            host.lost_at.get_or_insert(now);
        }
    }

    /// Returns whether a remote node with this `uptime` has run since the host of its last connection failed. That was some time
    /// before its loss was reported, and the node may have rebooted in between.
    pub(crate) fn has_outlived_host(&self, node: &str, uptime: Duration, now: Duration) -> bool {
        let Some(&ConnectionHost { since, lost_at: Some(lost_at), .. }) = self.hosts.get(node) else { return false };

        // The host still ran when it announced the node, and its loss was reported within a limited time.
        let announced = lost_at.min(since + UPTIME_TOLERANCE);
        let earliest_failure = announced.max(lost_at.saturating_sub(DETECTION_MAX));

        uptime >= now.saturating_sub(earliest_failure)
    }

    /// Records that the controller on `watcher` waits for a node, at most until a monotonic time.
    pub(crate) fn begin_wait(&mut self, node: &str, watcher: &str, until: Duration) {
        self.waits.insert(node.to_owned(), Wait { watcher: watcher.into(), until });
    }

    /// Records that nobody waits for a node any more.
    pub(crate) fn end_wait(&mut self, node: &str) {
        self.waits.remove(node);
    }

    /// Ends the waits of a controller that has left, and returns their nodes.
    pub(crate) fn end_waits_of(&mut self, watcher: &str) -> Vec<String> {
        self.waits.extract_if(.., |_, wait| wait.watcher == watcher).map(|(node, _)| node).collect()
    }

    /// Returns whether a controller waits for a node's return at this monotonic time.
    pub(crate) fn is_awaited(&self, node: &str, now: Duration) -> bool {
        self.waits.get(node).is_some_and(|wait| now < wait.until)
    }

    /// Adds the remote nodes and guests in a CIB to the known ones, and removes those that it lacks. Known nodes keep
    /// their state.
    pub(crate) fn update_from_cib(&mut self, cib: &Document) {
        let found: Vec<_> = core_peers::remote_nodes(cib).collect();
        self.nodes.retain(|name, _| found.iter().any(|node| name == node.name));
        for node in found {
            self.nodes.entry(node.name.into()).or_insert(node.is_member == Some(true));
        }
    }
}

/// The report of a connection's owner about its remote node.
#[derive(Clone, Debug)]
pub(crate) struct RemoteState {
    pub(crate) node: String,
    pub(crate) is_up: bool,
    /// The owner, if the node is up. Reports of 2.1.5 lack it.
    pub(crate) host: Option<String>,
}
