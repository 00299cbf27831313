//! What happens to whole hosts: their power, their corosync and their network.

use crate::{
    Cluster,
    events::{Event, Input},
    part::Part,
};
use scenario::Host;
use std::time::Duration;

/// Time until corosync notices that a node is lost, and time until one can join.
const LOSS: (u64, u64) = (1000, 2500);
const JOIN: (u64, u64) = (100, 500);
/// Time for which a node is off when it reboots.
const REBOOT: (u64, u64) = (3000, 15_000);

impl Cluster {
    /// Schedules new rings for the time that nodes need to join. Only the model of corosync acts on the event.
    fn schedule_rings_after_join(&mut self) {
        let delay = self.random_delay(JOIN);
        self.queue.add(delay, Event::Rings);
    }

    /// Schedules new rings for the time at which corosync notices a lost node. Only the model acts on the event.
    fn schedule_rings_after_loss(&mut self) {
        let delay = self.random_delay(LOSS);
        self.queue.add(delay, Event::Rings);
    }

    /// Schedules the boot of each node within 3 s.
    pub(crate) fn schedule_first_boots(&mut self) {
        for node in 0..self.nodes.len() {
            let delay = self.random_delay((0, 3000));
            self.queue.add(delay, Event::Boot(node));
        }
    }

    /// Powers a node on, and starts its corosync and pacemaker. Does nothing if the node has power or is kept off.
    pub(crate) fn boot(&mut self, node: usize) {
        if self.nodes[node].has_power || self.nodes[node].is_kept_off {
            return;
        }
        self.nodes[node].has_power = true;
        self.nodes[node].booted = self.queue.now;
        self.nodes[node].has_had_controller = false;
        self.trace(&format!("{} boots", self.nodes[node].name));
        self.judge.record_boot(self.nodes[node].host);
        if !self.nodes[node].is_remote() {
            self.network.start(node);
            self.schedule_rings_after_join();
        }
        self.start_pacemaker(node);
    }

    /// Returns whether a node has power, and a member its corosync.
    pub(crate) fn has_cluster_layer(&self, node: usize) -> bool {
        if self.nodes[node].is_remote() { self.nodes[node].has_power } else { self.network.is_up(node) }
    }

    /// Starts pacemaker again on a node where it has stopped as a user wanted. Does nothing on other nodes.
    pub(crate) fn resume_pacemaker(&mut self, node: usize) {
        if self.nodes[node].is_stopped && self.nodes[node].is_stopping && self.has_cluster_layer(node) {
            self.trace(&format!("pacemaker starts on {}", self.nodes[node].name));
            self.observer.record_restart(node);
            // a backup is only valid under the launcher that its daemon has had
            self.nodes[node].backup.clear();
            self.start_pacemaker(node);
        }
    }

    /// Starts the stack again on a member where it has ended after a fencing from the disks. Its resources still run.
    pub(crate) fn start_without_disks(&mut self, node: usize) {
        let needs_reboot = self.judge.needs_reboot(self.nodes[node].host);
        if !needs_reboot || !self.nodes[node].is_stopped || self.nodes[node].is_remote() {
            return;
        }
        // A stopped cluster has forgotten the fencing, so limits.md demands a reboot.
        if self.members().iter().all(|member| member.leader.is_none()) {
            return;
        }

        self.trace(&format!("pacemaker starts on {} without a reboot", self.nodes[node].name));
        if !self.network.is_up(node) {
            self.network.start(node);
            self.schedule_rings_after_join();
        }
        self.start_pacemaker(node);
    }

    /// Ends a node's daemons, agents, resources and corosync at once, if it has power.
    pub(crate) fn cut_power(&mut self, node: usize) {
        self.harm.record_power_loss(node);
        if !self.nodes[node].has_power {
            return;
        }
        self.trace(&format!("{} loses its power", self.nodes[node].name));
        self.harm.advance(&self.nodes, self.queue.now);
        self.abandon_links(node);

        let own = &mut self.nodes[node];
        Part::CHILDREN.into_iter().chain([Part::Launcher, Part::Tools]).for_each(|part| own.end(part));
        own.has_power = false;
        own.reboot_time = None;
        own.boots += 1;
        own.resources.clear();
        own.backup.clear();
        own.activations.clear();
        own.has_stopped_cleanly = false;
        own.expected.record_node_left();
        self.processes.retain(|(owner, _), _| *owner != node);
        self.drop_held_segments(node);
        self.judge.record_power_loss(self.nodes[node].host);
        self.observer.record_power_loss(node);
        if !self.nodes[node].is_remote() {
            self.network.stop(node);
            self.schedule_rings_after_loss();
            self.power_guests();
        }
    }

    /// Boots each guest whose machine has started, and turns off those whose machines do not run.
    pub(crate) fn power_guests(&mut self) {
        let guests: Vec<_> = self.configuration().guests().collect();
        for (Host(guest), machine) in guests {
            let is_running = self.members().iter().any(|node| node.resources.contains_key(&machine));
            let was_running = !self.nodes[guest].is_kept_off;
            if is_running && !was_running {
                self.nodes[guest].is_kept_off = false;
                self.boot(guest);
            } else if was_running && !is_running {
                self.keep_off(guest);
            }
        }
    }

    /// Returns whether a node reaches another one, which has power.
    pub(crate) fn reaches(&self, node: usize, other: usize) -> bool {
        self.nodes[other].has_power && !self.nodes[node].is_cut_off && !self.nodes[other].is_cut_off
    }

    /// Cuts a node's power, and keeps it from booting.
    pub(crate) fn keep_off(&mut self, node: usize) {
        self.nodes[node].is_kept_off = true;
        self.cut_power(node);
    }

    /// Cuts a node's power, and schedules its boot.
    pub(crate) fn reboot(&mut self, node: usize) {
        self.cut_power(node);
        let delay = self.random_delay(self.narrow(REBOOT, node as u64));
        self.queue.add(delay, Event::Boot(node));
    }

    /// Reboots a node because one of its daemons demands that.
    pub(crate) fn reset(&mut self, node: usize) {
        self.observer.accept(self.judge.check_loss(self.nodes[node].host, "has reset itself"));
        self.reboot(node);
    }

    /// Kills corosync, if it runs. The daemons that need it end, but resources still run.
    pub(crate) fn kill_corosync(&mut self, node: usize) {
        if !self.network.is_up(node) {
            return;
        }
        self.trace(&format!("corosync dies on {}", self.nodes[node].name));
        self.nodes[node].expected.record_node_left();
        self.network.stop(node);
        for part in Part::CHILDREN.into_iter().filter(|part| part.has_group()) {
            self.queue_input(None, node, part, Duration::ZERO, Input::CorosyncLost);
        }
        self.observer.record_corosync_loss(node);
        self.schedule_rings_after_loss();
    }

    /// Cuts a node off from all others.
    pub(crate) fn cut_off(&mut self, node: usize) {
        self.trace(&format!("{} is cut off", self.nodes[node].name));
        self.nodes[node].is_cut_off = true;
        if !self.nodes[node].is_remote() {
            self.network.cut(node, node + 1);
            self.schedule_rings_after_loss();
        }
    }

    /// Ends all faults of the network.
    pub(crate) fn heal(&mut self) {
        self.nodes.iter_mut().for_each(|node| node.is_cut_off = false);
        self.network.heal();
        self.schedule_rings_after_join();
        self.deliver_held_segments();
    }
}
