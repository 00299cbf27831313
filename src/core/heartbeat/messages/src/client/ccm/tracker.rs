//! Turns the daemon's notices into a client's events, with the changes since the last membership that this client was given.

use crate::client::ccm::notice::{InvalidNotice, Member, Membership, NodeList, Notice};
use std::sync::Arc;

/// A present or former member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedMember {
    /// Its position among the configured nodes.
    pub id: u32,
    /// The instance at which it joined.
    pub born: u32,
    /// Its name, which contains no NUL.
    pub name: String,
}

/// A membership with its changes. Each list begins with its oldest node.
#[derive(Debug)]
pub struct Snapshot {
    /// The number of the membership.
    pub instance: u32,
    /// Whether the members may act for the cluster.
    pub has_quorum: bool,
    /// Whether the client had no membership before.
    pub is_first: bool,
    /// The number of configured nodes.
    pub configured: usize,
    /// All members.
    pub members: Vec<NamedMember>,
    /// The members that the previous snapshot lacks.
    pub joined: Vec<NamedMember>,
    /// The members that only the previous snapshot has.
    pub left: Vec<NamedMember>,
}

/// What has happened, numbered as in `oc_memb_event_t` without the class.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// There is a new membership without quorum.
    Inquorate = 0,
    /// There is a new membership with quorum.
    Quorate = 1,
    /// The last membership is in doubt.
    InFlux = 2,
    /// The last membership holds again, with a new instance.
    Restored = 3,
    /// The local node is no longer a member.
    Evicted = 4,
}

/// An event for a client.
#[derive(Clone, Debug)]
pub struct Event {
    /// What has happened.
    pub kind: EventKind,
    /// The client's latest membership, if it has one.
    pub snapshot: Option<Arc<Snapshot>>,
}

/// What one client knows.
#[derive(Debug, Default)]
pub struct Tracker {
    nodes: Option<NodeList>,
    last: Option<Arc<Snapshot>>,
    wants_inquorate: bool,
    /// Whether the current membership was kept from the client, for lack of quorum.
    is_withheld: bool,
}

impl Tracker {
    /// Reports memberships without quorum from now on, too.
    pub fn include_inquorate(&mut self) {
        self.wants_inquorate = true;
    }

    /// Returns the id of the local node, once the daemon has sent it.
    #[must_use]
    pub fn own_id(&self) -> Option<u32> {
        self.nodes.as_ref().map(|nodes| nodes.own)
    }

    /// Handles a notice. Returns its event, if the client gets one.
    pub fn handle_notice(&mut self, notice: Notice) -> Result<Option<Event>, InvalidNotice> {
        let kind = match notice {
            Notice::Nodes(nodes) => {
                self.nodes = Some(nodes);
                None
            }
            Notice::Membership(membership) => {
                self.is_withheld = !membership.has_quorum && !self.wants_inquorate;
                if self.is_withheld { None } else { Some(self.adopt(&membership).ok_or(InvalidNotice)?) }
            }
            Notice::InFlux => (!self.is_withheld).then_some(EventKind::InFlux),
            Notice::Evicted => {
                self.last = None;
                Some(EventKind::Evicted)
            }
        };
        Ok(kind.map(|kind| Event { kind, snapshot: self.last.clone() }))
    }

    /// Makes a membership the latest one. Returns `None` if it has unknown nodes.
    fn adopt(&mut self, membership: &Membership) -> Option<EventKind> {
        let Membership { instance, has_quorum, .. } = *membership;
        let names = &self.nodes.as_ref()?.names;
        let named = |&Member { id, born }| Some(NamedMember { id, born, name: names.get(id as usize)?.clone() });
        let mut members: Vec<NamedMember> = membership.members.iter().map(named).collect::<Option<_>>()?;
        members.sort_by_key(|member| (member.born, member.id));
        let kind = match &self.last {
            Some(last) if last.members == members && last.has_quorum == has_quorum => EventKind::Restored,
            _ if has_quorum => EventKind::Quorate,
            _ => EventKind::Inquorate,
        };
        let before = self.last.as_ref().map_or(&[][..], |last| &last.members);
        self.last = Some(Arc::new(Snapshot {
            instance,
            has_quorum,
            is_first: self.last.is_none(),
            configured: names.len(),
            joined: difference(&members, before),
            left: difference(before, &members),
            members,
        }));
        Some(kind)
    }
}

/// Returns the nodes of `list` whose ids are not in `other`.
fn difference(list: &[NamedMember], other: &[NamedMember]) -> Vec<NamedMember> {
    list.iter().filter(|member| other.iter().all(|known| known.id != member.id)).cloned().collect()
}
