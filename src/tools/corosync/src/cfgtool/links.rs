//! The state of the links to all configured nodes, and its two reports.

use super::connect;
use crate::tool::{Explain, Failure, Outcome, Output};
use core_corosync_messages::cfg::{LinkStatusV1, NodeStatusV1, field_text};
use core_types::{CorosyncChange, CsError, INTERFACE_MAX, text::from_bytes};
use corosync_client::cmap::Cmap;
use std::collections::BTreeMap;

/// The links of this node.
pub(super) struct Links {
    own: u32,
    transport: String,
    /// The protocol of each link. Empty without knet.
    protocols: [String; INTERFACE_MAX],
    nodes: BTreeMap<u32, Result<NodeStatusV1, CsError>>,
}

/// Returns the words whose flags are set, each after a space.
fn marks<const N: usize>(flags: [(u8, &str); N]) -> String {
    flags.iter().filter(|(flag, _)| *flag != 0).map(|(_, word)| format!(" {word}")).collect()
}

fn has_knet(transport: &str) -> bool {
    !["udp", "udpu"].contains(&transport)
}

impl Links {
    pub(super) fn read() -> Outcome<Links> {
        let cfg = connect()?;
        let map = Cmap::connect().or_numbered("Could not initialize corosync cmap API error")?;
        let own = cfg.local_node().or_numbered("Could not get the local node id, the error is:")?;
        let listed = map.nodes().or_numbered("Could not get nodelist from cmap. error")?;
        if listed.is_empty() {
            return Err(Failure::new("No nodes found in nodelist"));
        }
        let transport = map.text("totem.transport").unwrap_or_else(|| "knet".to_owned());
        let usual = if has_knet(&transport) { "udp" } else { "" };
        let protocol = |link| map.text(&format!("totem.interface.{link}.knet_transport")).unwrap_or(usual.to_owned());
        let nodes = listed.into_keys().map(|node| (node, cfg.node_status(node))).collect();
        Ok(Links { own, protocols: std::array::from_fn(protocol), transport, nodes })
    }

    fn print_heading(&self, output: &mut Output) {
        output.line(format_args!("Local node ID {}, transport {}", self.own, self.transport));
    }

    /// Returns a link to a node, if it is enabled.
    fn link(&self, node: u32, number: usize) -> Option<&LinkStatusV1> {
        self.nodes.get(&node)?.as_ref().ok()?.links.get(number).filter(|link| link.enabled != 0)
    }

    /// Prints each link with the nodes that answer on it.
    pub(super) fn print_by_link(&self, is_brief: bool, output: &mut Output) {
        self.print_heading(output);
        for (node, status) in &self.nodes {
            let text = format_args!("Could not get the node status for nodeid {node}, the error is:");
            status.or_numbered(text).err().iter().for_each(Failure::warn);
        }
        // this node has only one link to itself
        let sample = self.nodes.keys().copied().rfind(|node| *node != self.own).unwrap_or(self.own);
        for (number, protocol) in self.protocols.iter().enumerate() {
            let Some(link) = self.link(sample, number) else { continue };
            output.line(format_args!("LINK ID {number} {protocol}"));
            if protocol == "sctp" && sys_corosync_config::nearest_release().has(CorosyncChange::SctpIsDeprecated) {
                output.line("**SCTP is deprecated and will be removed in a future release");
            }
            output.line(format_args!("\taddr\t= {}", from_bytes(field_text(&link.source))));
            let state = |node: &u32| match self.link(*node, number) {
                _ if *node == self.own => ('n', "localhost"),
                None => ('0', "disconnected"),
                Some(link) if link.connected == 0 => ('1', "disconnected"),
                Some(_) => ('3', "connected"),
            };
            if is_brief {
                output.line(format_args!(
                    "\tstatus\t= {}",
                    self.nodes.keys().map(|node| state(node).0).collect::<String>()
                ));
            } else {
                output.line("\tstatus:");
                self.nodes
                    .keys()
                    .for_each(|node| output.line(format_args!("\t\tnodeid: {node:10}:\t{}", state(node).1)));
            }
        }
    }

    /// Prints each other node that is reachable, with the links to it.
    pub(super) fn print_by_node(&self, output: &mut Output) {
        self.print_heading(output);
        let arrow = if has_knet(&self.transport) { "->" } else { "" };
        for node in self.nodes.values().flatten().filter(|node| node.reachable != 0 && node.nodeid != self.own) {
            let way = marks([(node.remote, "remote"), (node.external, "external")]);
            output.line(format_args!("nodeid: {} reachable{way}", node.nodeid));
            for (number, protocol) in self.protocols.iter().enumerate() {
                let Some(link) = self.link(node.nodeid, number) else { continue };
                let [from, to] = [&link.source, &link.destination].map(|address| from_bytes(field_text(address)));
                let state = marks([(link.connected, "connected"), (link.dynconnected, "dynconnected")]);
                output.line(format_args!(
                    "   LINK: {number} {protocol} ({from}{arrow}{to}) enabled{state} mtu: {}",
                    link.mtu
                ));
            }
            output.line("");
        }
    }
}
