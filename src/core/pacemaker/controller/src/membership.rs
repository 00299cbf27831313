//! Changes of corosync's membership and of the controllers' group, and their consequences.

use crate::{
    Action, Alert, Controller, Now, State,
    cib::{AS_DC, Fields, append, modify, state_path},
    peers::Progress,
    timers::Timer,
};
use core_messages::{cib::CallOptions, controller::task};
use core_peers::Host;
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Time in which a controller that was lost can return before its node is fenced. pacemakerd starts it again at once.
const RETURN_TIME: Duration = Duration::from_secs(3);
/// Delay after which regained quorum starts a transition, unless a node joins before.
const QUORUM_DELAY: Duration = Duration::from_secs(5);
/// Delay after which the fencers exchange their histories when a node appears.
const HISTORY_DELAY: Duration = Duration::from_secs(5);

impl Controller {
    /// Handles a change of the controllers' group. Names may still be empty.
    pub fn handle_group(&mut self, hosts: &[Host], now: Now) {
        self.handle_event(now, |controller| {
            let is_in = |id: u32| hosts.iter().any(|host| host.node == id);
            let online = controller.peers.0.iter().filter(|(_, peer)| peer.is_online);
            let left: Vec<u32> = online.map(|(id, _)| *id).filter(|id| !is_in(*id)).collect();
            let step = controller.election.set_members(hosts, now.clocks);
            left.into_iter().for_each(|id| controller.lose_controller(id));
            let mut has_new = false;
            for host in hosts {
                let is_named = controller.peers.0.get(&host.node).is_some_and(|peer| !peer.name.is_empty());
                let peer = controller.peers.get_or_add(host);
                let has_appeared = !std::mem::replace(&mut peer.is_online, true);
                (peer.was_seen, peer.had_controller) = (true, true);
                if has_appeared {
                    (peer.expected, peer.is_leaving) = (None, false);
                }
                has_new |= has_appeared || !is_named;
                if has_appeared {
                    controller.handle_new_peer(host);
                }
            }
            controller.apply_election_step(step);
            if has_new {
                controller.consider_new_nodes();
            }
        });
    }

    /// Handles a controller that joined the group. If it returned after a crash, fails its node's running actions. The
    /// DC schedules a sync of the fencing history.
    fn handle_new_peer(&mut self, host: &Host) {
        let text = format!("Node {} is now a peer", host.name);
        self.log(Level::Info, "peer_update_callback", text);
        self.fencing.cancel_cleanup(&host.name);
        if self.timers.remove(&Timer::Return(host.node)).is_some() {
            // what it ran has no result
            self.fail_actions_on(&host.node.to_string(), "its controller was restarted");
        }
        if self.leads {
            self.start_timer(Timer::FencingHistory, HISTORY_DELAY);
        }
    }

    /// Updates the timer for a missing DC. As the DC, outside of elections, writes the nodes to the CIB and sends join
    /// offers to new ones.
    fn consider_new_nodes(&mut self) {
        self.update_no_leader_timer();
        if self.leads && !self.is_voting() {
            self.write_nodes();
            self.send_join_offers();
        }
    }

    /// Handles a controller that left the group. If it left unexpectedly and its node is still a member, it gets time
    /// to return. Starts an election if it was the DC.
    fn lose_controller(&mut self, id: u32) {
        let Some(peer) = self.peers.0.get_mut(&id) else { return };
        (peer.is_online, peer.progress) = (false, Progress::None);
        let (name, is_member, is_expected) =
            (peer.name.clone(), peer.is_member, peer.expected == Some("down") || peer.is_leaving);
        self.log(Level::Info, "peer_update_callback", format!("Node {name} is no longer a peer"));
        let has_lost_leader = self.leader.as_ref().is_some_and(|(leader, _)| leader.eq_ignore_ascii_case(&name));
        if is_member && !is_expected {
            self.start_timer(Timer::Return(id), RETURN_TIME);
        } else {
            self.declare_lost(id);
        }
        if has_lost_leader && !self.leads {
            self.log(Level::Notice, "peer_update_callback", format!("Our peer on the DC ({name}) is dead"));
            self.call_election("I_ELECTION");
        } else if self.leads {
            self.restart_join_if_source_lost(&name);
            self.continue_join();
        }
    }

    /// Handles a change of corosync's membership or quorum. Sends alerts for nodes that joined or left, and stops
    /// waiting for the controllers of lost nodes.
    pub fn handle_quorum(&mut self, members: &[Host], is_quorate: bool, now: Now) {
        self.handle_event(now, |controller| {
            for host in members {
                controller.peers.get_or_add(host);
            }
            if controller.settings.is_restarted && !controller.join.has_joined() {
                controller.await_missing_controllers(members);
            }
            let mut changed = Vec::new();
            for (id, peer) in &mut controller.peers.0 {
                let is_member = members.iter().any(|host| host.node == *id);
                peer.was_seen |= is_member;
                if std::mem::replace(&mut peer.is_member, is_member) != is_member {
                    changed.push((Host { node: *id, name: peer.name.clone() }, peer.state_name()));
                }
            }
            for (host, state) in changed {
                let text = format!("Cluster node {} is now {state}", host.name);
                controller.log(Level::Info, "peer_update_callback", text);
                let is_lost = members.iter().all(|member| member.node != host.node);
                if is_lost && controller.timers.remove(&Timer::Return(host.node)).is_some() {
                    controller.declare_lost(host.node);
                }
                if controller.state != State::Starting {
                    controller.add_action(Action::Alert(Alert::Node { host, state }));
                }
            }
            controller.set_quorum(is_quorate);
            controller.broadcast(task::NOOP);
            controller.consider_new_nodes();
        });
    }

    /// Gives the controllers of new members the time to return. They may have crashed together with this one.
    fn await_missing_controllers(&mut self, members: &[Host]) {
        for host in members {
            if self.peers.0.get(&host.node).is_some_and(|peer| !peer.is_member && !peer.is_online) {
                self.start_timer(Timer::Return(host.node), RETURN_TIME);
            }
        }
    }

    /// Stores whether there is quorum. Resets the node after a loss with `no-quorum-policy=suicide` and a watchdog. The
    /// DC writes a change to the CIB and aborts the transition, with a delay if quorum was gained.
    fn set_quorum(&mut self, is_quorate: bool) {
        let has_changed = std::mem::replace(&mut self.has_quorum, is_quorate) != is_quorate;
        if !is_quorate && self.had_quorum && self.options.resets_without_quorum && self.settings.has_watchdog {
            self.add_action(Action::Reset("crm_update_quorum"));
        }
        self.had_quorum |= is_quorate;
        if !has_changed || !self.leads {
            return;
        }
        self.write_quorum();
        if is_quorate {
            self.start_timer(Timer::Quorum, QUORUM_DELAY);
        } else {
            self.abort_transition("Quorum lost");
        }
    }

    /// Writes `have-quorum`, and this node's id as `dc-uuid`, to the CIB.
    pub(crate) fn write_quorum(&mut self) {
        let mut root = Document::new("cib");
        let node = root.root();
        root.set_attribute(node, "have-quorum", if self.has_quorum { "1" } else { "0" });
        root.set_attribute(node, "dc-uuid", &self.own.node.to_string());
        self.write_cib("quorum", modify("cib", root, AS_DC));
    }

    /// Records the loss of a node in the CIB, deletes its transient attributes and fails its running actions. Aborts
    /// the transition unless it expected the loss. Does nothing unless this node is the DC.
    pub(crate) fn declare_lost(&mut self, id: u32) {
        const FUNCTION: &str = "peer_update_callback";
        let Some(peer) = self.peers.0.get(&id).filter(|_| self.leads) else { return };
        let (name, is_leaving) = (peer.name.clone(), peer.is_leaving);
        let mut fields = Fields::PEER | Fields::CLUSTER;
        match self.expected_loss(&id.to_string()) {
            // the result of fencing has further consequences
            Some(task) if task == "stonith" => {}
            Some(task) => {
                self.log(Level::Notice, FUNCTION, format!("{task} of peer {name} is complete"));
                if let Some(peer) = self.peers.0.get_mut(&id) {
                    peer.expected = Some("down");
                }
                fields |= Fields::JOIN | Fields::EXPECTED;
            }
            None => {
                let text = format!("Stonith/shutdown of node {name} was not expected");
                self.log(Level::Warning, FUNCTION, text);
                self.abort_transition("Node failure");
                if is_leaving {
                    // its request may have been so late that the node's next attribute daemon gets it
                    self.withdraw_stop_request(&name);
                }
            }
        }
        self.fail_actions_on(&id.to_string(), "the node is offline");
        self.delete_attributes(&name);
        self.write_states(&[id], fields, FUNCTION);
    }

    /// Deletes the transient attributes of nodes that were seen and are offline, except those that may still return.
    /// The former DC may not have done it.
    pub(crate) fn delete_attributes_of_lost_nodes(&mut self) {
        let is_awaited = |id: &u32| self.timers.contains_key(&Timer::Return(*id));
        let lost = self.peers.0.iter().filter(|(id, peer)| peer.was_seen && !peer.is_online && !is_awaited(id));
        let names: Vec<String> = lost.map(|(_, peer)| peer.name.clone()).collect();
        names.iter().for_each(|name| self.delete_attributes(name));
    }

    /// Removes a node's transient attributes.
    fn delete_attributes(&mut self, name: &str) {
        let path = format!("{}/transient_attributes", state_path(name));
        self.delete_from_cib(format!("the transient attributes of {name}"), path, CallOptions::SCOPE_LOCAL);
    }

    /// Writes all nodes and their states, as the DC.
    pub(crate) fn write_nodes(&mut self) {
        let mut nodes = Document::new("nodes");
        let root = nodes.root();
        let named = self.peers.0.iter().filter(|(_, peer)| !peer.name.is_empty());
        let ids: Vec<u32> = named.map(|(id, _)| *id).collect();
        for id in &ids {
            append(&mut nodes, root, "node", &[("id", &id.to_string()), ("uname", &self.peers.0[id].name)]);
        }
        self.write_cib("the list of nodes", modify("nodes", nodes, AS_DC | CallOptions::CAN_CREATE));
        // nodes that were never there have no state
        let is_known = |id: &u32| self.peers.0[id].was_seen;
        // one that may return counts as online until then
        let is_awaited = |id: &u32| self.timers.contains_key(&Timer::Return(*id));
        let known: Vec<u32> = ids.into_iter().filter(|id| is_known(id) && !is_awaited(id)).collect();
        self.write_states(&known, Fields::all(), "populate_cib_nodes");
    }

    /// Returns whether a lost controller may still return. The scheduler is not called until that is decided.
    pub(crate) fn awaits_return(&self) -> bool {
        self.timers.keys().any(|timer| matches!(timer, Timer::Return(_)))
    }

    /// Removes the node with this id and name from the known nodes (`crm_node --remove`), unless it is active or this
    /// node. Resets the fencing failures of the name in any case.
    pub(crate) fn forget_node(&mut self, id: Option<u32>, name: Option<&str>) {
        let own = self.own.node;
        self.peers.0.retain(|known, peer| {
            let is_meant = id.is_none_or(|id| id == *known)
                && name.is_none_or(|name| peer.name.eq_ignore_ascii_case(name))
                && (id.is_some() || name.is_some());
            !is_meant || peer.is_active() || *known == own
        });
        if let Some(name) = name {
            self.fencing.forget_failures(name);
        }
    }
}
