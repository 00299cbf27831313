//! The HA states of all components in the cluster. Each node announces those of its own components.
//!
//! Counterpart: `services/amf*.c`, whose decisions pacemaker makes here.

use crate::services::ids::{Caller, require};
use crate::services::local::{Local, Output};
use crate::services::tracking::unchanged;
use borsh::{BorshDeserialize, BorshSerialize};
use core_ais_messages::amf::{Assignment, ClusterRequest, Definition, HaState, Member, Transition};
use core_ais_messages::limits::AMF_ITEMS_MAX;
use core_ais_messages::{Error, Event, Name, Outcome, Reply};
use std::collections::{BTreeMap, BTreeSet};

/// What a node announces of a component.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Presence {
    /// It is not defined.
    Absent,
    /// It does not have its CSI.
    Unassigned,
    /// It has its CSI.
    Assigned(HaState),
}

#[derive(BorshSerialize, BorshDeserialize)]
struct Component {
    state: Option<HaState>,
    rank: u32,
}

/// The components that can have one CSI.
#[derive(Default, BorshSerialize, BorshDeserialize)]
struct Group {
    /// By name and node.
    components: BTreeMap<(Name, u32), Component>,
    /// The component that was active last, and how it stopped being so.
    predecessor: Option<(Name, Transition)>,
}

impl Group {
    /// Returns the protection group by rank.
    fn members(&self) -> BTreeMap<u32, Member> {
        let member = |((name, _), &Component { state, rank }): (&(Name, u32), &Component)| {
            Some((rank, Member { component: name.clone(), state: state?, rank }))
        };
        self.components.iter().filter_map(member).collect()
    }

    /// Returns the components with a name, each with its node.
    fn named(&self, name: &Name) -> impl Iterator<Item = (u32, &Component)> + use<'_> {
        self.components
            .range((name.clone(), 0)..=(name.clone(), u32::MAX))
            .map(|((_, node), component)| (*node, component))
    }

    /// Sets a component's state. A new component gets the lowest free rank.
    fn set(&mut self, name: Name, node: u32, state: Option<HaState>) {
        match state {
            Some(HaState::Active) => self.predecessor = Some((name.clone(), Transition::NotQuiesced)),
            Some(HaState::Quiesced) => self.predecessor = Some((name.clone(), Transition::Quiesced)),
            _ => {}
        }
        let taken: BTreeSet<u32> = self.components.values().map(|component| component.rank).collect();
        let rank = (1..u32::MAX).find(|rank| !taken.contains(rank)).unwrap_or(u32::MAX);
        self.components.entry((name, node)).or_insert(Component { state, rank }).state = state;
    }
}

/// The groups by CSI.
#[derive(Default, BorshSerialize, BorshDeserialize)]
pub(crate) struct Components(BTreeMap<Name, Group>);

impl Components {
    pub(crate) fn apply(&self, caller: Caller, request: ClusterRequest, local: &mut Local) -> Outcome {
        match request {
            ClusterRequest::ReportError(name) => self.report(&name, true, local)?,
            ClusterRequest::ClearError(name) => self.report(&name, false, local)?,
            _ if caller.node != local.node() => {}
            ClusterRequest::HaState { component, csi } => {
                let named = self.0.get(&csi).ok_or(Error::NotExist)?.named(&component);
                let nearest = named.min_by_key(|(node, _)| *node != caller.node);
                return nearest.and_then(|(_, found)| found.state).map(Reply::HaState).ok_or(Error::NotExist);
            }
            ClusterRequest::Track(csi, track) => {
                let members = self.0.get(&csi).ok_or(Error::NotExist)?.members();
                require(local.protection_groups.count(caller.session) < AMF_ITEMS_MAX, Error::NoResources)?;
                let list = unchanged(&members);
                local.protection_groups.start(csi.clone(), members, caller.session, track.updates);
                if track.current_as_event {
                    local.notify(
                        caller.owner(),
                        Event::ProtectionGroup { csi, list: list.clone(), members: list.len() as u32 },
                    );
                }
                return Ok(Reply::ProtectionGroup(list));
            }
            ClusterRequest::TrackStop(csi) => local.protection_groups.stop(&csi, caller.session)?,
        }
        Ok(Reply::Done)
    }

    fn report(&self, name: &Name, is_faulty: bool, local: &mut Local) -> Result<(), Error> {
        let mut result = Err(Error::NotExist);
        for (node, _) in self.0.values().flat_map(|group| group.named(name)) {
            local.push_for(node, Output::Report(name.clone(), is_faulty));
            result = Ok(());
        }
        result
    }

    pub(crate) fn announce(&mut self, node: u32, name: Name, csi: &Name, presence: Presence, local: &mut Local) {
        let group = self.0.entry(csi.clone()).or_default();
        match presence {
            Presence::Absent => drop(group.components.remove(&(name, node))),
            Presence::Unassigned => group.set(name, node, None),
            Presence::Assigned(state) => group.set(name, node, Some(state)),
        }
        if group.components.is_empty() {
            self.0.remove(csi);
        }
        self.notify_trackers(csi, local);
    }

    fn notify_trackers(&self, csi: &Name, local: &mut Local) {
        let current = self.0.get(csi).map_or_default(Group::members);
        let members = current.len() as u32;
        for (session, list) in local.protection_groups.update(csi, current) {
            local.push(Output::Event(session, Event::ProtectionGroup { csi: csi.clone(), list, members }));
        }
    }

    /// Returns the arguments of the callback that gives a node's component a state.
    pub(crate) fn assignment(&self, node: u32, name: &Name, definition: &Definition, state: HaState) -> Assignment {
        let empty = Group::default();
        let group = self.0.get(&definition.csi).unwrap_or(&empty);
        let key = (name.clone(), node);
        let own = group.components.get(&key);
        let other =
            group.components.iter().find(|(other, found)| **other != key && found.state == Some(HaState::Active));
        let (active, transition) = match (other, &group.predecessor) {
            (Some(((name, _), _)), _) => (name.clone(), Transition::StillActive),
            (None, Some(predecessor)) if state == HaState::Active => predecessor.clone(),
            (None, _) => (Name::default(), Transition::NewAssign),
        };
        let is_new = own.is_none_or(|own| own.state.is_none());
        let Definition { csi, attributes, .. } = definition.clone();
        Assignment { csi, state, is_new, attributes, active, transition, rank: own.map_or(1, |own| own.rank) }
    }

    /// Removes the components of all other nodes.
    pub(crate) fn keep_nodes(&mut self, nodes: &BTreeSet<u32>) {
        self.0.retain(|_, group| {
            group.components.retain(|(_, node), _| nodes.contains(node));
            !group.components.is_empty()
        });
    }

    pub(crate) fn merge(&mut self, loser: Components) {
        for (csi, group) in loser.0 {
            let ours = self.0.entry(csi).or_default();
            for ((name, node), component) in group.components {
                ours.set(name, node, component.state);
            }
        }
    }

    /// Tells trackers what a new membership has changed.
    pub(crate) fn resume(&self, local: &mut Local) {
        for csi in local.protection_groups.groups() {
            self.notify_trackers(&csi, local);
        }
    }
}
