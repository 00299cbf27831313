//! Reports the members of corosync's ring, whether they run `aisd` or not. A view's number is that of its ring.
//!
//! Counterpart: `services/clm.c`.

use crate::services::local::{Local, Output};
use crate::services::tracking::{Tracking, unchanged};
use core_ais_messages::clm::{LOCAL_NODE, Node, Request, View};
use core_ais_messages::{Change, Error, Event, Name, Outcome, Reply, SessionId, TIME_UNKNOWN, Time};
use std::collections::BTreeMap;

/// A node as corosync describes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Host {
    /// The node id.
    pub id: u32,
    /// The name in the node list.
    pub name: Name,
    /// The address of the first link.
    pub address: String,
}

/// A member, and the first view in which this node saw it.
type Member = (Host, u64);

/// The membership service of one node.
#[derive(Default)]
pub struct Membership {
    view: u64,
    members: BTreeMap<u32, Member>,
    boot_times: BTreeMap<u32, Time>,
    tracking: Tracking<u32, Member>,
}

impl Membership {
    /// Records a new ring, and notifies the trackers.
    pub fn handle_ring(&mut self, view: u64, hosts: Vec<Host>, local: &mut Local) {
        let before = std::mem::take(&mut self.members);
        for host in hosts {
            let since = before.get(&host.id).map_or(view, |(_, since)| *since);
            self.members.insert(host.id, (host, since));
        }
        self.view = view;
        for (session, list) in self.tracking.update(&Name::default(), self.members.clone()) {
            self.notify(session, self.view_of(list), local);
        }
        self.boot_times.retain(|id, _| self.members.contains_key(id));
    }

    /// Records the time at which a node has booted, which only its `aisd` can tell.
    pub fn set_boot_time(&mut self, node: u32, time: Time) {
        self.boot_times.insert(node, time);
    }

    /// Carries out a request.
    pub fn handle_request(&mut self, session: SessionId, request: &Request, local: &mut Local) -> Outcome {
        match *request {
            Request::Track(track) => {
                self.tracking.start(Name::default(), self.members.clone(), session, track.updates);
                let view = self.view_of(unchanged(&self.members));
                if track.current_as_event {
                    self.notify(session, view.clone(), local);
                }
                Ok(Reply::Nodes(view))
            }
            Request::TrackStop => self.tracking.stop(&Name::default(), session).map(|()| Reply::Done),
            Request::NodeGet(id) => {
                let id = if id == LOCAL_NODE { local.node() } else { id };
                Ok(Reply::Node(self.describe(self.members.get(&id).ok_or(Error::NotExist)?.clone())))
            }
        }
    }

    /// Ends a session's tracking.
    pub fn close_session(&mut self, session: SessionId) {
        self.tracking.close_session(session);
    }

    fn describe(&self, (Host { id, name, address }, initial_view): Member) -> Node {
        Node { id, address, name, boot_time: self.boot_times.get(&id).copied().unwrap_or(TIME_UNKNOWN), initial_view }
    }

    fn view_of(&self, list: Vec<(Member, Change)>) -> View {
        View {
            number: self.view,
            nodes: list.into_iter().map(|(member, change)| (self.describe(member), change)).collect(),
        }
    }

    fn notify(&self, session: SessionId, view: View, local: &mut Local) {
        local.push(Output::Event(session, Event::Nodes { view, members: self.members.len() as u32 }));
    }
}
