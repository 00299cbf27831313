//! The nodes that this controller knows. It remembers those that left.

use core_peers::Host;
use std::collections::BTreeMap;

/// How far a node has joined the DC's cluster. Each answer takes it one step further.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Progress {
    /// It has no offer.
    #[default]
    None,
    /// It has an offer.
    Welcomed,
    /// It accepted the offer.
    Integrated,
    /// It was accepted.
    Finalized,
    /// It sent its history.
    Confirmed,
}

/// A node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Peer {
    /// Its name; empty if unknown.
    pub(crate) name: String,
    /// Whether corosync counts it as a member.
    pub(crate) is_member: bool,
    /// Whether its controller is in the group.
    pub(crate) is_online: bool,
    /// Whether it was there at any time. Others are only in the configuration.
    pub(crate) was_seen: bool,
    /// Whether its controller was in the group at any time.
    pub(crate) had_controller: bool,
    pub(crate) progress: Progress,
    /// The expected state: `member`, `down`, `pending` or `nack`. `None` before anything is known. `down` means that
    /// nothing runs there.
    pub(crate) expected: Option<&'static str>,
    /// Whether it wants to stop. Until it has stopped, resources may run there.
    pub(crate) is_leaving: bool,
}

impl Peer {
    /// Returns whether the node is a member in corosync and its controller is in the group.
    pub(crate) fn is_active(&self) -> bool {
        self.is_member && self.is_online
    }

    /// Returns whether the node's controller has joined the group but has not answered an offer to join. The node may run
    /// resources for another DC.
    pub(crate) fn is_unaccounted(&self) -> bool {
        self.had_controller && self.expected.is_none()
    }

    /// Returns whether this controller knows the node's state. Of a lost node, only the CIB says whether it had stopped cleanly.
    pub(crate) fn has_known_state(&self) -> bool {
        !self.is_unaccounted() && (self.is_member || self.is_online || self.expected == Some("down"))
    }

    /// Returns the word for the node's membership in messages and alerts.
    pub(crate) fn state_name(&self) -> &'static str {
        if self.is_member { "member" } else { "lost" }
    }
}

/// Known nodes by id.
#[derive(Clone, Debug, Default)]
pub(crate) struct Peers(pub(crate) BTreeMap<u32, Peer>);

impl Peers {
    /// Returns a node, which is added if it is new. Stores its name if it is known now.
    pub(crate) fn get_or_add(&mut self, host: &Host) -> &mut Peer {
        let peer = self.0.entry(host.node).or_default();
        if !host.name.is_empty() {
            peer.name.clone_from(&host.name);
        }
        peer
    }

    /// Returns the node with a name. Names ignore case.
    pub(crate) fn find(&self, name: &str) -> Option<(u32, &Peer)> {
        let found = self.0.iter().find(|(_, peer)| peer.name.eq_ignore_ascii_case(name));
        found.map(|(id, peer)| (*id, peer))
    }

    /// Returns the node with a name.
    pub(crate) fn find_mut(&mut self, name: &str) -> Option<&mut Peer> {
        self.0.values_mut().find(|peer| peer.name.eq_ignore_ascii_case(name))
    }

    /// Returns the name of the node whose id in the CIB is `id`; `None` if it is unknown.
    pub(crate) fn name_of(&self, id: &str) -> Option<&str> {
        let peer = id.parse().ok().and_then(|id: u32| self.0.get(&id))?;
        Some(peer.name.as_str()).filter(|name| !name.is_empty())
    }

    /// Returns the number of nodes in exactly this phase of the join.
    pub(crate) fn count(&self, progress: Progress) -> usize {
        self.0.values().filter(|peer| peer.progress == progress).count()
    }

    /// Returns the number of nodes that are members and whose controllers are in the group.
    pub(crate) fn active_count(&self) -> usize {
        self.0.values().filter(|peer| peer.is_active()).count()
    }
}
