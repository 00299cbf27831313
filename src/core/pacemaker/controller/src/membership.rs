//! Changes of corosync's membership and of the controllers' group, and their consequences.

use crate::{
    Action, Alert, Controller, Now, State,
    cib::{AS_DC, Fields, modify},
    peers::{Health, Progress},
    timers::Timer,
};
use core_messages::{cib::CallOptions, controller::task};
use core_peers::{Host, Node};
use core_types::Level;
use core_xml::Document;
use std::time::Duration;

/// Time in which a controller that was lost can return before its node is fenced. pacemakerd starts it again at once.
const RETURN_TIME: Duration = Duration::from_secs(3);
/// Time in which a controller that has returned must answer the offer to join. Further restarts do not extend it.
pub(crate) const READY_TIMEOUT: Duration = Duration::from_secs(15);
/// Time for further nodes to follow the one that has restored the quorum, before they are fenced.
const QUORUM_DELAY: Duration = Duration::from_secs(5);

impl Controller {
    /// Handles a change of the controllers' group. Names may still be empty.
    pub fn handle_group(&mut self, hosts: &[Host], now: Now) {
        self.handle_event(now, |controller| {
            let is_in = |id: u32| hosts.iter().any(|host| host.node == id);
            let left = controller.peers.ids(|peer| peer.is_online && !is_in(peer.id()));
            let step = controller.election.set_members(hosts, now);
            left.into_iter().for_each(|id| controller.lose_controller(id));
            let mut has_new = false;
            for host in hosts {
                has_new |= controller.add_controller(host);
            }
            controller.apply_election_step(step);
            if has_new {
                controller.consider_new_nodes();
            }
        });
    }

    /// Records that a controller is in the group. Returns whether it or its name is new. If it returned after a crash, fails
    /// its node's running actions.
    fn add_controller(&mut self, host: &Host) -> bool {
        let has_this_name = self.peers.get(host.node).is_some_and(|peer| peer.name() == host.name);
        let peer = self.peers.learn(host);
        if peer.health == Health::Stalled {
            return false;
        }
        peer.was_seen = true;
        peer.had_controller = true;
        if std::mem::replace(&mut peer.is_online, true) {
            return !has_this_name;
        }
        peer.expected = None;
        peer.is_leaving = false;
        self.log(Level::Info, "peer_update_callback", format!("Node {} is now a peer", host.name));
        self.handle_new_fencing_peer(&host.name);
        self.outdate_fencing_requests(&host.name);
        if self.timers.remove(&Timer::Return(host.node)).is_some() {
            // what it ran has no result
            self.fail_actions_on(&host.node.to_string(), "its controller was restarted");
        }
        true
    }

    /// Records that a node's controller has finished its startup: it votes or asks to join.
    pub(crate) fn mark_ready(&mut self, name: &str) {
        let Some(peer) = self.peers.find_mut(name) else { return };
        let was_stalled = std::mem::take(&mut peer.health) == Health::Stalled;
        let host = peer.host().clone();
        self.stop_timer(Timer::Ready(host.node));
        if was_stalled {
            self.add_controller(&host);
        }
    }

    /// Counts a node's controller as lost, because it has not got ready since it crashed. Otherwise, its restarts would keep
    /// the DC from recovering anything.
    pub(crate) fn time_out_controller(&mut self, id: u32) {
        // the winner of an election sends offers again
        let Some(peer) = self.peers.get(id).filter(|_| !self.is_voting()) else { return };
        let text =
            format!("The controller on {} did not get ready within {READY_TIMEOUT:?} after its restart", peer.name());
        self.log(Level::Warning, "peer_update_callback", text);
        self.give_up_controller(id);
        self.continue_join();
    }

    /// Counts a controller that is in the group as lost, until it gets ready.
    pub(crate) fn give_up_controller(&mut self, id: u32) {
        let Some(peer) = self.peers.get_mut(id) else { return };
        (peer.health, peer.is_online, peer.progress) = (Health::Stalled, false, Progress::None);
        // a restored CIB may say that the node has stopped
        peer.expected = Some("member");
        self.stop_timer(Timer::Return(id));
        self.declare_lost(id);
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
        let Some(peer) = self.peers.get_mut(id) else { return };
        (peer.is_online, peer.progress) = (false, Progress::None);
        let name = peer.name().to_owned();
        let has_crashed = peer.is_member && peer.expected != Some("down");
        peer.health = if has_crashed { Health::Crashed } else { Health::Good };
        self.jobs.forget_node(&name);
        self.outdate_fencing_requests(&name);
        self.log(Level::Info, "peer_update_callback", format!("Node {name} is no longer a peer"));
        let has_lost_leader = self.leader.as_ref().is_some_and(|(leader, _)| leader.eq_ignore_ascii_case(&name));
        if has_crashed {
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

    /// Applies corosync's current node list: names may have changed, and nodes may have been removed. An empty list is ignored.
    pub fn handle_node_list(&mut self, nodes: &[Host], now: Now) {
        self.handle_event(now, |controller| {
            if !nodes.is_empty() {
                controller.peers.update_list(nodes);
            }
        });
    }

    /// Handles a change of corosync's membership or quorum. Names are those in its node list, and may be empty.
    pub fn handle_quorum(&mut self, members: &[Host], is_quorate: bool, now: Now) {
        self.handle_event(now, |controller| {
            let is_first_report = controller.peers.iter().all(|peer| !peer.is_member);
            members.iter().for_each(|host| controller.peers.learn_from_list(host));
            if controller.settings.is_restarted && !controller.join.has_joined() {
                controller.await_missing_controllers(members);
            }
            let is_in = |id: u32| members.iter().any(|host| host.node == id);
            let changed = controller.peers.ids(|peer| peer.is_member != is_in(peer.id()));
            for peer in controller.peers.iter_mut() {
                peer.is_member = is_in(peer.id());
                peer.was_seen |= peer.is_member;
            }
            changed.into_iter().for_each(|id| controller.handle_member_change(id));
            if is_quorate && !controller.has_quorum && !is_first_report {
                controller.start_timer(Timer::Quorum, QUORUM_DELAY);
            }
            controller.set_quorum(is_quorate);
            controller.broadcast(task::NOOP);
            controller.consider_new_nodes();
        });
    }

    /// Sends alerts for a node that has joined or left corosync's membership. Stops waiting for the controller of a lost node.
    fn handle_member_change(&mut self, id: u32) {
        let Some(peer) = self.peers.get_mut(id) else { return };
        let (host, state) = (peer.host().clone(), peer.state_name());
        if !peer.is_present() {
            peer.health = Health::Good;
            self.stop_timer(Timer::Ready(id));
            if self.timers.remove(&Timer::Return(id)).is_some() {
                self.declare_lost(id);
            } else if self.expected_loss(&id.to_string()).is_none() || self.run.is_over() {
                // while it was pending, starts had to wait for its probes
                self.abort_transition("Node failure");
            }
        }
        self.log(Level::Info, "peer_update_callback", format!("Cluster node {} is now {state}", host.name));
        if self.state != State::Starting {
            self.add_action(Action::Alert(Alert::Node { host, state }));
        }
    }

    /// Gives the controllers of new members the time to return. They may have crashed together with this one.
    fn await_missing_controllers(&mut self, members: &[Host]) {
        for host in members {
            if self.peers.get(host.node).is_some_and(|peer| !peer.is_present()) {
                self.start_timer(Timer::Return(host.node), RETURN_TIME);
            }
        }
    }

    /// Stores whether there is quorum. Resets the node after a loss with `no-quorum-policy=suicide` and a watchdog. The
    /// DC writes a change to the CIB, and aborts the transition after a loss.
    fn set_quorum(&mut self, is_quorate: bool) {
        let has_changed = std::mem::replace(&mut self.has_quorum, is_quorate) != is_quorate;
        if !is_quorate && self.had_quorum && self.options.resets_without_quorum && self.settings.has_watchdog {
            self.add_action(Action::Reset("crm_update_quorum"));
        }
        self.had_quorum |= is_quorate;
        if has_changed {
            let (level, change) = if is_quorate { (Level::Notice, "acquired") } else { (Level::Warning, "lost") };
            let members = self.peers.iter().filter(|peer| peer.is_member).count();
            self.log(level, "quorum_notification_cb", format!("Quorum {change} | members={members}"));
        }
        if has_changed && self.leads {
            self.write_quorum();
        }
        if has_changed && !is_quorate {
            self.stop_timer(Timer::Quorum);
            self.abort_transition("Quorum lost");
            self.withdraw_fencing_requests();
        }
    }

    /// Writes `have-quorum`, and this node's id as `dc-uuid`, to the CIB.
    pub(crate) fn write_quorum(&mut self) {
        self.log(Level::Debug, "crm_update_quorum", format!("Updating quorum status to {}", self.has_quorum));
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
        let Some(peer) = self.peers.get(id).filter(|_| self.leads) else { return };
        let (name, is_leaving) = (peer.name().to_owned(), peer.is_leaving);
        self.stop_timer(Timer::Ready(id));
        let mut fields = Fields::PEER | Fields::CLUSTER;
        match self.expected_loss(&id.to_string()) {
            // the result of fencing has further consequences
            Some(task) if task == "stonith" => {}
            Some(task) => {
                self.log(Level::Notice, FUNCTION, format!("{task} of peer {name} is complete"));
                if let Some(peer) = self.peers.get_mut(id) {
                    peer.expected = Some("down");
                }
                fields |= Fields::JOIN | Fields::EXPECTED;
            }
            None => {
                let text = format!("Stonith/shutdown of node {name} was not expected");
                // the reference's DC does not announce its end
                self.log(if is_leaving { Level::Info } else { Level::Warning }, FUNCTION, text);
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
        let names = self.peers.names(|peer| peer.was_seen && !peer.is_online && !self.may_return(peer.id()));
        names.iter().for_each(|name| self.delete_attributes(name));
    }

    /// Removes a node's transient attributes.
    pub(crate) fn delete_attributes(&mut self, name: &str) {
        let path = format!("{}/transient_attributes", self.state_path(name));
        self.delete_from_cib(format!("the transient attributes of {name}"), path, CallOptions::SCOPE_LOCAL);
    }

    /// Returns whether the lost controller of a node still has time to return. It counts as online until then.
    pub(crate) fn may_return(&self, id: u32) -> bool {
        self.is_timer_running(Timer::Return(id))
    }

    /// Returns whether a node may join soon: its controller is being restarted, or the quorum was just restored.
    /// The scheduler would fence it, so it is not called until that is decided.
    pub(crate) fn awaits_nodes(&self) -> bool {
        let may_follow = self.is_timer_running(Timer::Quorum) && self.peers.is_any_missing();
        may_follow || self.timers.keys().any(|timer| matches!(timer, Timer::Return(_)))
    }

    /// Removes the node with this id, or else with this name, from the known nodes (`crm_node --remove`), unless it is
    /// active. Resets the fencing failures of the name in any case.
    pub(crate) fn forget_node(&mut self, id: Option<u32>, name: Option<&str>) {
        let meant = match id {
            Some(id) => self.peers.get(id),
            None => name.and_then(|name| self.peers.find(name)),
        };
        if let Some(id) = meant.filter(|peer| !peer.is_active()).map(Node::id) {
            self.peers.remove(id);
        }
        if let Some(name) = name {
            self.fencing.forget_failures(name);
        }
    }
}
