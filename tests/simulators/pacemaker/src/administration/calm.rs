//! Whether a cluster is calm.

use crate::{
    Cluster,
    judge::{Flaw, Rule},
    part::Part,
};
use core_status::{RscFlags, RscId, Status};
use core_xml::Document;
use scenario::{Host, Resource, Role, Snapshot};

/// Returns the actions of a transition graph that run on a node.
fn actions_in(graph: &Document) -> Vec<String> {
    let sets = graph.walk(graph.root()).nodes().filter(|set| graph.name(*set) == Some("action_set"));
    let actions = sets.flat_map(|set| graph.elements(set)).filter(|action| graph.name(*action) != Some("pseudo_event"));
    let describe =
        |action| ["operation_key", "on_node"].map(|name| graph.attribute(action, name).unwrap_or("?")).join(" on ");
    actions.map(describe).collect()
}

/// Returns a primitive's id, with its number only if it is an instance of a unique clone.
pub(super) fn id_in_histories(status: &Status, rsc: RscId) -> &str {
    if status[rsc].is(RscFlags::UNIQUE) { &status[rsc].id } else { &status.resources.definition(rsc).id }
}

/// Returns what a cluster's state says about nodes and resources, and what the scheduler would do.
fn take_snapshot(status: Status) -> Snapshot {
    let mut snapshot = Snapshot::default();
    let online =
        status.nodes.ids().filter(|node| status[*node].online && !status[*node].pending && !status[*node].is_unclean());
    snapshot.online.extend(online.filter_map(|node| Host::named(&status[node].name)));
    for rsc in status.resources.ids().filter(|rsc| status[*rsc].is_primitive()) {
        let Some(resource) = Resource::named(id_in_histories(&status, rsc)) else { continue };
        let role = if status[rsc].role == core_status::Role::Promoted { Role::Promoted } else { Role::Started };
        let hosts = status[rsc].running_on.iter().filter_map(|node| Host::named(&status[*node].name));
        snapshot.roles.extend(hosts.map(|host| ((resource, host), role)));
    }
    let cib = &status.input.cib;
    snapshot
        .bans
        .extend(cib.walk(cib.root()).nodes().filter_map(|element| cib.id(element)).flat_map(scenario::banned_by));
    let mut schedule = core_scheduler::schedule(status, core_scheduler::Settings::default());
    snapshot.actions = actions_in(&schedule.write_graph(0));
    snapshot
}

impl Cluster {
    /// Returns the first node whose controller is the DC.
    pub(crate) fn find_dc(&self) -> Option<usize> {
        self.nodes.iter().position(|node| node.controller.as_ref().is_some_and(|own| own.machine.is_leader()))
    }

    /// Starts pacemaker where it has stopped as requested, and reboots members on which it or corosync has ended
    /// otherwise. Returns why the members are not yet online with an idle DC.
    pub(crate) fn restart_ended_daemons(&mut self) -> Option<Flaw> {
        for node in 0..self.nodes.len() {
            self.resume_pacemaker(node);
            let own = &self.nodes[node];
            if own.has_power && (own.is_stopped || !self.has_cluster_layer(node)) {
                self.judge.check_loss(node, "has ended pacemaker");
                self.reboot(node);
            }
        }
        let expected = self.nodes.iter().filter(|node| !node.is_kept_off);
        let mut unready = expected.filter(|node| match node.is_remote() {
            true => !node.is_serving(Part::Executor),
            false => node.is_stopping || Part::CHILDREN.into_iter().any(|part| !node.is_serving(part)),
        });
        let flaw = unready.next().map(|node| (Rule::Leader, format!("daemons of {} do not serve", node.name)));
        flaw.or_else(|| self.find_dc_flaw())
    }

    /// Returns whether no device has cut a node off from the disks.
    pub(crate) fn has_disks(&self, node: usize) -> bool {
        self.judge.scenario.as_ref().is_none_or(|judge| !judge.is_cut_off(Host(node)))
    }

    /// Reboots the members that have ended pacemaker because they were fenced from their disks. Nothing else brings them back.
    pub(super) fn reboot_hosts_without_disks(&mut self) {
        for node in 0..self.members().len() {
            if !self.has_disks(node) && self.nodes[node].has_power && !self.has_cluster_layer(node) {
                self.reboot(node);
            }
        }
    }

    /// Has an idle DC plan again if its last transition has left work, and returns whether it did. After an empty transition, such
    /// work means that the DC has missed an event.
    pub(crate) fn recheck(&mut self) -> bool {
        let Some(dc) = self.find_dc().filter(|_| !self.was_last_plan_empty) else { return false };
        let Some(cib) = self.nodes[dc].current_cib() else { return false };
        let snapshot = take_snapshot(self.read_status(dc, cib.clone()));

        let is_allowed = self.judge.scenario.as_mut().is_some_and(|judge| judge.allow_recheck(&snapshot));
        if is_allowed {
            self.trace(&format!("RECHECK for {:?}", snapshot.actions));
            self.request_plan();
        }
        is_allowed
    }

    /// Returns why a cluster that was watched is not calm. `is_complete` demands that everything runs.
    pub(crate) fn find_calm_flaw(&mut self, is_complete: bool) -> Option<Flaw> {
        if let flaw @ Some(_) = self.find_dc_flaw().or_else(|| self.find_different_cib()) {
            return flaw;
        }
        if self.has_dead_link() {
            return Some((Rule::Truth, "a connection leads to a former life of the remote node".to_owned()));
        }
        let dc = self.find_dc()?;
        let Some(cib) = self.nodes[dc].current_cib() else {
            return Some((Rule::Leader, "the DC has no CIB".to_owned()));
        };
        let snapshot = take_snapshot(self.read_status(dc, cib.clone()));
        let flaw = self.judge.find_calm_flaw(&snapshot, is_complete);

        for (index, node) in self.nodes.iter().enumerate() {
            if node.controller.as_ref().is_some_and(|own| own.link.is_some()) {
                self.judge.record_connection(index);
            }
        }
        flaw
    }
}
