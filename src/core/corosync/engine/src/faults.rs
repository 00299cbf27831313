//! Reports the faults of the network that totem and knet work round, so that somebody repairs them.
//!
//! Each fault is logged when it begins, every ten minutes, and when it ends. While it lasts, the map has the key
//! `runtime.faults.KIND.NODE`, with `.LINK` for a link. Its value is two sentences: what is wrong, and what to do.

use crate::Shell;
use crate::log;
use crate::members::set_key;
use core_corosync_config::map::Map;
use core_knet::HiddenFault;
use core_totem::{Backoff, Totem};
use core_types::{MILLIS, Nanos, NodeId};
use std::collections::BTreeMap;

/// Interval at which a fault that lasts is logged again.
const REMINDER_INTERVAL: Nanos = 600_000 * MILLIS;

/// What to do if only one of two nodes encrypts. That happens with equal files, too.
const ENCRYPTION_ADVICE: &str = "Set crypto_cipher and crypto_hash on both, since their defaults differ between releases, \
                                 and restart Corosync where they were wrong";

/// A fault that lasts.
#[derive(Debug)]
struct Reported {
    text: String,
    next_reminder: Nanos,
}

/// The faults that have been reported, by key.
#[derive(Debug, Default)]
pub(crate) struct Faults(BTreeMap<String, Reported>);

impl Faults {
    /// Logs and publishes the changes since the last call. `own` is this node's id.
    pub(crate) fn update(&mut self, own: NodeId, totem: &Totem, map: &mut Map, shell: &mut dyn Shell, now: Nanos) {
        let of_links = shell.statistics().hidden_faults().into_iter().map(|fault| describe_path(own, fault));
        let current: BTreeMap<String, String> = totem.backoffs(now).map(describe_backoff).chain(of_links).collect();
        self.0.retain(|key, fault| {
            let is_current = current.contains_key(key);
            if !is_current {
                let problem = fault.text.split(". ").next().unwrap_or_default();
                log!(shell, "TOTEM", Notice, "No longer true: {problem}");
                let _ignored = map.delete(key); // the key exists
            }
            is_current
        });
        for (key, text) in current {
            if self.0.get(&key).is_none_or(|known| known.text != text || now >= known.next_reminder) {
                log!(shell, "TOTEM", Warning, "{text}");
                set_key(map, &key, text.as_str());
                self.0.insert(key, Reported { text, next_reminder: now + REMINDER_INTERVAL });
            }
        }
    }
}

/// Returns the key and the text for a node that the ring ignores.
fn describe_backoff((node, backoff): (NodeId, Backoff)) -> (String, String) {
    let (reason, advice) = match backoff {
        Backoff::FailedToJoin => (
            "it has failed to join the ring",
            format!("Run corosync-cfgtool -s on node {node}, and repair the links that are down"),
        ),
        Backoff::Quarantine => (
            "the ring has lost it three times in ten minutes",
            format!("Check the port, the cable and the load of node {node}; it joins after 10 s without a gap"),
        ),
    };
    (format!("runtime.faults.backoff.{node}"), format!("Node {node} is ignored for now, because {reason}. {advice}"))
}

/// Returns the key and the text for a fault between this node and another one.
fn describe_path(own: NodeId, fault: HiddenFault) -> (String, String) {
    match fault {
        HiddenFault::Relayed { node, via } => (
            format!("runtime.faults.relayed.{node}"),
            format!(
                "Node {own} reaches node {node} only through node {via}. \
                 Repair the network between them: other programs have no such relay"
            ),
        ),
        HiddenFault::Lossy { node, link } => (
            format!("runtime.faults.lossy.{node}.{link}"),
            format!(
                "Link {link} between node {own} and node {node} loses packets. \
                 Check its cables, ports and load, or add a link on another network"
            ),
        ),
        HiddenFault::WrongKey { node } => (
            format!("runtime.faults.key.{node}"),
            format!(
                "Node {own} cannot decrypt the packets of node {node}. \
                 Give both the same authkey, crypto_cipher and crypto_hash, and restart Corosync where they were wrong"
            ),
        ),
        HiddenFault::Encrypted { node } => (
            format!("runtime.faults.encrypted.{node}"),
            format!("Node {node} encrypts or signs its packets, but node {own} does not. {ENCRYPTION_ADVICE}"),
        ),
        HiddenFault::Unencrypted { node } => (
            format!("runtime.faults.unencrypted.{node}"),
            format!("Node {own} encrypts or signs its packets, but node {node} does not. {ENCRYPTION_ADVICE}"),
        ),
    }
}
