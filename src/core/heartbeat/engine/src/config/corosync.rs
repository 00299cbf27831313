//! Writes the corosync.conf that corresponds to a ha.cf, for `pacemaker on` and for the converter.

use crate::config::{node_ids::NodeIds, settings::Config};
use core_heartbeat_messages::NodeName;
use std::collections::BTreeMap;
use std::net::IpAddr;

/// The name with which corosync signs on to Heartbeat.
pub const TOTEM_CLIENT: &str = "corosync";
/// The type of its messages. They have no sequence number, because totem retransmits by itself.
pub const TOTEM_FRAME: &str = "NS_totem";

/// The shortest token timeout in milliseconds from which corosync derives usable timers.
const TOKEN_MIN: u128 = 300;
/// Maximum length of the cluster's name in corosync.conf.
const CLUSTER_NAME_MAX: usize = 64;

/// The way of corosync's frames.
#[derive(Clone, Copy, Debug)]
pub enum CorosyncLinks<'a> {
    /// Heartbeat's media.
    Heartbeat,
    /// Encrypted links of knet, with the nodes' addresses on each.
    Knet(&'a [BTreeMap<NodeName, IpAddr>]),
}

impl Config {
    /// Returns the text of corosync.conf. It lists the nodes that have an id.
    pub fn corosync_conf(&self, ids: &NodeIds, links: CorosyncLinks<'_>) -> String {
        let mut quorum = vec!["provider: corosync_votequorum".to_owned()];
        if self.nodes.len() == 2 {
            // As under Heartbeat, one node may start alone.
            quorum.extend(["two_node: 1".into(), "wait_for_all: 0".into()]);
        }
        let nodes: BTreeMap<_, _> = self.nodes.iter().filter_map(|name| Some((ids.of(name)?, name))).collect();
        let nodes = nodes.into_iter().flat_map(|(id, name)| section("node", node(name, id, links)));
        let sections = [
            section("totem", self.totem(links)),
            section("nodelist", nodes.collect()),
            section("quorum", quorum),
            section("logging", self.corosync_logging()),
        ];
        sections.map(|lines| lines.join("\n") + "\n").join("\n")
    }

    /// Returns the keys of the section `totem`.
    fn totem(&self, links: CorosyncLinks<'_>) -> Vec<String> {
        // corosync.conf has no quoting.
        let plain = |c: char| if c.is_ascii_alphanumeric() || "-.".contains(c) { c } else { '_' };
        let name: String = self.cluster.chars().map(plain).take(CLUSTER_NAME_MAX).collect();
        let token = self.timers.deadtime.as_millis().max(TOKEN_MIN);
        let mut keys = vec!["version: 2".into(), format!("cluster_name: {name}"), format!("token: {token}")];
        if self.nodes.len() == 2 {
            // The default would more than double the time to a failover. Only three nodes or more need it.
            keys.push(format!("consensus: {}", token.min(2000)));
        }
        match links {
            CorosyncLinks::Heartbeat => keys.push("transport: heartbeat".into()),
            CorosyncLinks::Knet(_) => {
                keys.extend(["transport: knet", "crypto_cipher: aes256", "crypto_hash: sha256"].map(String::from));
            }
        }
        keys
    }

    /// Returns the keys of the section `logging`.
    fn corosync_logging(&self) -> Vec<String> {
        let facility = self.parameter("logfacility").map(str::to_ascii_lowercase);
        let facility = facility.filter(|name| core_log::Facility::named(name).is_some());
        let mut keys = vec!["to_syslog: yes".to_owned()];
        keys.extend(facility.map(|name| format!("syslog_facility: {name}")));
        keys
    }
}

/// Returns the keys of a section `node`.
fn node(name: &NodeName, id: u32, links: CorosyncLinks<'_>) -> Vec<String> {
    let mut keys = vec![format!("name: {name}"), format!("nodeid: {id}")];
    if let CorosyncLinks::Knet(links) = links {
        let addresses = links.iter().enumerate().filter_map(|(number, link)| Some((number, link.get(name)?)));
        keys.extend(addresses.map(|(number, address)| format!("ring{number}_addr: {address}")));
    }
    keys
}

/// Returns the lines of a section.
fn section(name: &str, content: Vec<String>) -> Vec<String> {
    let mut lines = vec![format!("{name} {{")];
    lines.extend(content.into_iter().map(|line| format!("    {line}")));
    lines.push("}".into());
    lines
}
