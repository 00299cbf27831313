//! The nodes that this controller knows. It remembers those that left.

use core_cib_model::values::NodeName;
use core_peers::{Host, Node, Nodes};
use std::ops::{Deref, DerefMut};

/// Stands for a time of joining that is unknown or does not count. `node-pending-timeout` does not apply to it.
const SOME_TIME: i64 = 1;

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

/// Whether a node's controller works.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Health {
    /// Nothing says otherwise.
    #[default]
    Good,
    /// It has crashed, and its successor has not asked to join yet.
    Crashed,
    /// It did not become ready in time. It and its successors do not count as online until one asks to join.
    Stalled,
}

/// Whether a node wants to stop. Until it has stopped, resources may run there.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Leaving {
    #[default]
    No,
    /// Its controller will just leave the group, as upstream's does.
    Silently,
    /// Its controller will say when it has stopped.
    WithNotice,
}

/// The state that the cluster expects of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Expected {
    /// Nothing is known yet.
    #[default]
    Unknown,
    /// It may run resources.
    Member,
    /// Nothing runs there.
    Down,
    /// The DC has rejected its request to join.
    Refused,
}

impl Expected {
    /// Returns the word in the CIB; `None` if nothing is known.
    pub(crate) fn name(self) -> Option<&'static str> {
        match self {
            Expected::Unknown => None,
            Expected::Member => Some("member"),
            Expected::Down => Some("down"),
            Expected::Refused => Some("nack"),
        }
    }
}

/// The state of a node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Peer {
    /// Whether corosync's node list has it.
    is_configured: bool,
    /// Whether corosync counts it as a member.
    is_member: bool,
    /// Whether its controller is in the group.
    is_online: bool,
    /// When corosync added it, in seconds since 1970; 0 after its controller has left.
    member_since: i64,
    /// When its controller joined the group, in seconds since 1970; 0 if that is not known yet.
    online_since: i64,
    /// Whether it was there at any time. Others are only in the configuration.
    was_seen: bool,
    /// Whether its controller was in the group at any time.
    had_controller: bool,
    /// Whether its controller has ever left the group.
    was_lost: bool,
    health: Health,
    progress: Progress,
    expected: Expected,
    leaving: Leaving,
    /// Whether its controller has replaced one that crashed. Upstream's does not say.
    is_restarted: Option<bool>,
}

impl Peer {
    /// Returns whether corosync's node list has the node.
    pub(crate) fn is_configured(&self) -> bool {
        self.is_configured
    }

    /// Returns whether corosync counts the node as a member.
    pub(crate) fn is_member(&self) -> bool {
        self.is_member
    }

    /// Returns whether the node's controller is in the group.
    pub(crate) fn is_online(&self) -> bool {
        self.is_online
    }

    /// Returns when the node became a member, if it is one.
    pub(crate) fn member_since(&self) -> Option<i64> {
        self.is_member.then_some(self.member_since.max(SOME_TIME))
    }

    /// Returns when the node's controller joined the group, if it is there.
    pub(crate) fn online_since(&self) -> Option<i64> {
        self.is_online.then_some(self.online_since.max(SOME_TIME))
    }

    /// Returns whether the node is a member that has had no controller since it became one.
    pub(crate) fn is_pending(&self) -> bool {
        self.is_member && !self.is_online && self.member_since > SOME_TIME
    }

    /// Returns whether the node was there at any time.
    pub(crate) fn was_seen(&self) -> bool {
        self.was_seen
    }

    /// Returns whether the node wants to stop.
    pub(crate) fn is_leaving(&self) -> bool {
        self.leaving != Leaving::No
    }

    /// Returns whether the node wants to stop, and will say when it has.
    pub(crate) fn announces_stop(&self) -> bool {
        self.leaving == Leaving::WithNotice
    }

    /// Returns whether the node has joined with upstream's controller.
    pub(crate) fn is_upstream(&self) -> bool {
        self.is_restarted.is_none()
    }

    /// Returns whether the node's controller works.
    pub(crate) fn health(&self) -> Health {
        self.health
    }

    /// Returns how far the node has joined.
    pub(crate) fn progress(&self) -> Progress {
        self.progress
    }

    /// Returns the state that the cluster expects of the node.
    pub(crate) fn expected(&self) -> Expected {
        self.expected
    }

    /// Records how far the node has joined.
    pub(crate) fn set_progress(&mut self, progress: Progress) {
        self.progress = progress;
    }

    /// Records the state that the cluster expects of the node.
    pub(crate) fn set_expected(&mut self, expected: Expected) {
        self.expected = expected;
    }

    /// Records that the node has sent its history, and whether its controller has replaced one that crashed.
    pub(crate) fn confirm(&mut self, is_restarted: Option<bool>) {
        self.progress = Progress::Confirmed;
        self.is_restarted = is_restarted;
    }

    /// Records that the node wants to stop.
    pub(crate) fn mark_leaving(&mut self, leaving: Leaving) {
        self.leaving = self.leaving.max(leaving);
    }

    /// Records that nothing runs on the node any more: it has stopped, or was fenced.
    pub(crate) fn mark_down(&mut self) {
        self.progress = Progress::None;
        self.expected = Expected::Down;
    }

    /// Records that the node's controller is in the group. Returns whether that is new; nothing is known about its
    /// plans then.
    pub(crate) fn mark_online(&mut self, epoch: i64) -> bool {
        self.was_seen = true;
        self.had_controller = true;
        let is_new = !std::mem::replace(&mut self.is_online, true);
        if is_new || self.online_since == 0 {
            self.online_since = epoch;
        }
        if is_new {
            self.expected = Expected::Unknown;
            self.leaving = Leaving::No;
        }
        is_new
    }

    /// Records that the node's controller has left the group. It has crashed if the node is still a member and has not
    /// stopped.
    pub(crate) fn mark_offline(&mut self) {
        self.was_lost = true;
        self.is_online = false;
        self.member_since = 0;
        self.progress = Progress::None;
        let has_crashed = self.is_member && self.expected != Expected::Down;
        self.health = if has_crashed { Health::Crashed } else { Health::Good };
    }

    /// Counts the node's controller as lost although it is in the group.
    pub(crate) fn mark_stalled(&mut self) {
        self.health = Health::Stalled;
        self.is_online = false;
        self.member_since = 0;
        self.progress = Progress::None;
        // a restored CIB may say that the node has stopped
        self.expected = Expected::Member;
    }

    /// Forgets that the node's controller has crashed or stalled. Returns the former health.
    pub(crate) fn reset_health(&mut self) -> Health {
        std::mem::take(&mut self.health)
    }

    /// Returns whether the node is a member in corosync and its controller is in the group.
    pub(crate) fn is_active(&self) -> bool {
        self.is_member && self.is_online
    }

    /// Returns whether corosync or the group has the node now.
    pub(crate) fn is_present(&self) -> bool {
        self.is_member || self.is_online
    }

    /// Returns whether the node's controller has joined the group but has not answered an offer to join. The node may run
    /// resources for another DC.
    pub(crate) fn is_unaccounted(&self) -> bool {
        self.had_controller && self.expected == Expected::Unknown
    }

    /// Returns whether this controller knows the node's state. Of a lost node, only the CIB says whether it had stopped cleanly.
    pub(crate) fn has_known_state(&self) -> bool {
        !self.is_unaccounted() && (self.is_member || self.is_online || self.expected == Expected::Down)
    }

    /// Returns the word for the node's membership in messages and alerts.
    pub(crate) fn state_name(&self) -> &'static str {
        if self.is_member { "member" } else { "lost" }
    }
}

/// A cluster node as the CIB's configuration lists it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Entry {
    /// Its id. Only that of a node from corosync is a number.
    pub(crate) id: String,
    pub(crate) name: NodeName,
}

impl Entry {
    /// Returns the entry for a node that corosync knows.
    pub(crate) fn of(peer: &Node<Peer>) -> Entry {
        Entry { id: peer.id().to_string(), name: peer.name().to_owned() }
    }
}

/// The nodes that corosync has named, and those that only the CIB knows.
#[derive(Clone, Debug)]
pub(crate) struct Peers {
    nodes: Nodes<Peer>,
    /// The cluster nodes in the scheduler's last input.
    entries: Vec<Entry>,
}

impl Deref for Peers {
    type Target = Nodes<Peer>;

    fn deref(&self) -> &Nodes<Peer> {
        &self.nodes
    }
}

impl DerefMut for Peers {
    fn deref_mut(&mut self) -> &mut Nodes<Peer> {
        &mut self.nodes
    }
}

impl Peers {
    /// Creates the table of a controller that has joined the group. `configured` is corosync's node list.
    pub(crate) fn new(own: &Host, configured: &[Host]) -> Peers {
        let nodes = Nodes::new(own.clone(), Peer { is_online: true, ..Peer::default() });
        let mut peers = Peers { nodes, entries: Vec::new() };
        for host in configured {
            peers.learn(host).is_configured = true;
        }
        peers
    }

    /// Returns a node, which is added if it is new. Its former id is forgotten, and so is another node that had its id.
    pub(crate) fn learn(&mut self, host: &Host) -> &mut Node<Peer> {
        let learned = self.nodes.learn(host);
        if let Some(id) = learned.former_id.filter(|id| self.get(*id).is_some_and(|peer| !peer.is_present())) {
            self.remove(id);
        }
        let peer = self.get_or_add(host.node);
        if learned.former_name.is_some() {
            let Peer { is_configured, is_member, is_online, .. } = **peer;
            let was_seen = peer.is_present();
            **peer =
                Peer { is_configured, is_member, is_online, was_seen, had_controller: is_online, ..Peer::default() };
        }
        peer
    }

    /// Adds a node with the name from corosync's node list. The list may be out of date, so names of running controllers stay.
    pub(crate) fn learn_from_list(&mut self, host: &Host) {
        let is_running = |peer: Option<&Node<Peer>>| peer.is_some_and(|peer| peer.is_online && !peer.name().is_empty());
        if is_running(self.get(host.node)) || is_running(self.find(&host.name)) {
            self.get_or_add(host.node);
        } else {
            self.learn(host);
        }
    }

    /// Applies corosync's current node list to the known nodes. Absent nodes that it lacks are forgotten. It adds no node: the
    /// scheduler would fence one that is only being prepared.
    pub(crate) fn update_list(&mut self, configured: &[Host]) {
        for id in self.ids(|_| true) {
            let host = configured.iter().find(|host| host.node == id);
            let Some(peer) = self.get_mut(id) else { continue };
            peer.is_configured = host.is_some();
            let is_present = peer.is_present();
            match host {
                Some(host) => self.learn_from_list(host),
                None if is_present => {}
                None => drop(self.remove(id)),
            }
        }
    }

    /// Records which nodes corosync counts as members. Returns the ids of those that have joined or left.
    pub(crate) fn set_members(&mut self, members: &[Host], epoch: i64) -> Vec<u32> {
        let is_in = |id: u32| members.iter().any(|host| host.node == id);
        let changed = self.ids(|peer| peer.is_member != is_in(peer.id()));
        for peer in self.iter_mut() {
            if changed.contains(&peer.id()) {
                peer.member_since = epoch;
            }
            peer.is_member = is_in(peer.id());
            peer.was_seen |= peer.is_member;
        }
        changed
    }

    /// Stores the CIB's cluster nodes, and gives their names to nodes that have none. Returns whether one of these was ever there.
    pub(crate) fn set_entries(&mut self, entries: Vec<Entry>) -> bool {
        let mut has_named = false;
        for entry in &entries {
            let nameless = entry.id.parse().ok().and_then(|id| self.get(id)).filter(|peer| peer.name().is_empty());
            if let Some(node) = nameless.map(Node::id).filter(|_| self.find(&entry.name).is_none()) {
                has_named |= self.learn(&Host { node, name: entry.name.clone() }).was_seen;
            }
        }
        self.entries = entries;
        has_named
    }

    /// Returns the id and name of a cluster node in the CIB, also if corosync does not know it. `name` may be an id, too.
    pub(crate) fn entry_of(&self, name: &str) -> Option<Entry> {
        let by_id = || Some(Entry { id: name.to_owned(), name: self.name_of(name)?.into() });
        let in_cib = || self.entries_of_unknown().find(|entry| entry.name == name).cloned();
        self.find(name).map(Entry::of).or_else(in_cib).or_else(by_id)
    }

    /// Returns the CIB's other entries with the name of this one. A node that has got a new id has two until it is back.
    pub(crate) fn namesakes_of(&self, entry: &Entry) -> Vec<Entry> {
        let is_namesake = |other: &&Entry| other.name == entry.name && other.id != entry.id;
        self.entries_of_unknown().filter(is_namesake).cloned().collect()
    }

    /// Returns the entries that only the CIB has. One with the id of a known node is that node's, or out of date.
    fn entries_of_unknown(&self) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(|entry| self.name_of(&entry.id).is_none())
    }

    /// Returns the name of the node whose id in the CIB is `id`; `None` if it is unknown.
    pub(crate) fn name_of(&self, id: &str) -> Option<&str> {
        Some(self.get(id.parse().ok()?)?.name().as_str()).filter(|name| !name.is_empty())
    }

    /// Returns the ids of the nodes that match `is_meant`.
    pub(crate) fn ids(&self, is_meant: impl Fn(&Node<Peer>) -> bool) -> Vec<u32> {
        self.iter().filter(|peer| is_meant(peer)).map(Node::id).collect()
    }

    /// Returns the names of the nodes that match `is_meant`. Leaves out nodes without a name.
    pub(crate) fn names(&self, is_meant: impl Fn(&Node<Peer>) -> bool) -> Vec<NodeName> {
        let meant = self.iter().filter(|peer| !peer.name().is_empty() && is_meant(peer));
        meant.map(|peer| peer.name().clone()).collect()
    }

    /// Moves all nodes in one phase of the join to another. Returns their names.
    pub(crate) fn advance(&mut self, from: Progress, to: Progress) -> Vec<NodeName> {
        let names = self.names(|peer| peer.progress == from);
        self.iter_mut().filter(|peer| peer.progress == from).for_each(|peer| peer.progress = to);
        names
    }

    /// Returns whether another controller has left the group since this one started.
    pub(crate) fn has_lost_any(&self) -> bool {
        self.iter().any(|peer| peer.was_lost)
    }

    /// Returns whether a controller has left without a clean stop or a fencing, so that it may still run elsewhere.
    pub(crate) fn misses_any(&self) -> bool {
        self.iter().any(|peer| peer.had_controller && !peer.is_active() && peer.expected != Expected::Down)
    }

    /// Returns the number of nodes in exactly this phase of the join.
    pub(crate) fn count(&self, progress: Progress) -> usize {
        self.iter().filter(|peer| peer.progress == progress).count()
    }

    /// Returns the number of nodes that are members and whose controllers are in the group.
    pub(crate) fn active_count(&self) -> usize {
        self.iter().filter(|peer| peer.is_active()).count()
    }

    /// Returns whether some of those nodes have yet to finish their join. Only the DC knows that.
    pub(crate) fn awaits_join(&self) -> bool {
        self.count(Progress::Confirmed) < self.active_count()
    }

    /// Returns whether the node with this name is a member whose controller is in the group.
    pub(crate) fn is_active(&self, name: &str) -> bool {
        self.find(name).is_some_and(|peer| peer.is_active())
    }
}
