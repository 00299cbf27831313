//! Whether a cluster is calm, or healthy.

use crate::{Cluster, part::Part};
use core_cib_model::{status::NodeState, values::DateTime};
use core_controller::State;
use core_status::{Input, RscFlags, RscId, Status};
use core_xml::{Document, Element, Version, cib_digest};
use scenario::{Configuration, Flaw, Host, Role, Rule, Snapshot};
use std::time::Duration;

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

/// Returns what a cluster's state says about nodes and resources.
fn read_snapshot(status: &Status, configuration: &Configuration) -> Snapshot {
    let mut snapshot = Snapshot::default();
    let online =
        status.nodes.ids().filter(|node| status[*node].online && !status[*node].pending && !status[*node].is_unclean());
    snapshot.online.extend(online.filter_map(|node| Host::named(&status[node].name)));
    for rsc in status.resources.ids().filter(|rsc| status[*rsc].is_primitive()) {
        let Some(resource) = configuration.resource(id_in_histories(status, rsc)) else { continue };
        let role = if status[rsc].role == core_status::Role::Promoted { Role::Promoted } else { Role::Started };
        let hosts = status[rsc].running_on.iter().filter_map(|node| Host::named(&status[*node].name));
        snapshot.roles.extend(hosts.map(|host| ((resource, host), role)));
    }
    let cib = &status.input.cib;
    snapshot.bans.extend(
        cib.walk(cib.root()).nodes().filter_map(|element| cib.id(element)).flat_map(|id| configuration.banned_by(id)),
    );
    snapshot
}

/// Returns the same, and what the scheduler would do.
fn take_snapshot(status: Status, configuration: &Configuration) -> Snapshot {
    let mut snapshot = read_snapshot(&status, configuration);
    let mut schedule = core_scheduler::schedule(status, core_scheduler::Settings::default());
    snapshot.actions = actions_in(&schedule.write_graph(0));
    snapshot
}

/// Returns whether a CIB shows a node as a member that has joined, and that is expected to stay.
fn has_joined(cib: &Document, name: &str) -> bool {
    let is_joined = |state: Element| {
        let text = |name| cib.attribute(state, name).unwrap_or_default();
        let view = NodeState::new(cib, state);
        let is_online = view.is_member() == Some(true) && view.has_controller() == Some(true);
        text("uname") == name && is_online && text("join") == "member" && text("expected") == "member"
    };
    let states = cib.child(cib.root(), Some("status")).into_iter().flat_map(|status| cib.elements(status));
    states.filter(|state| is_joined(*state)).count() == 1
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
                self.observer.accept(self.judge.check_loss(own.host, "has ended pacemaker"));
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
        !self.judge.is_cut_off(self.nodes[node].host)
    }

    /// Reboots the members that have ended pacemaker because they were fenced from their disks. Nothing else brings them back.
    pub(super) fn reboot_hosts_without_disks(&mut self) {
        for node in 0..self.members().len() {
            if !self.has_disks(node) && self.nodes[node].has_power && !self.has_cluster_layer(node) {
                self.reboot(node);
            }
        }
    }

    /// Returns whether a remote node or guest is about to reboot, or has yet to come back.
    pub(super) fn is_remote_rebooting(&self) -> bool {
        let mut remotes = self.nodes.iter().filter(|node| node.is_remote());
        remotes.any(|node| node.reboot_time.is_some() || (!node.has_power && !node.is_kept_off))
    }

    /// Returns values that stay the same while a cluster is quiet: the times of its last plan and disturbance, and its DC's CIB version.
    pub(crate) fn progress(&self) -> ([Duration; 2], Option<Version>) {
        let cib = self.find_dc().and_then(|dc| self.nodes[dc].current_cib());
        let version = cib.map(|cib| Version::of(cib, cib.root(), Version::default()));
        ([self.last_plan, self.observer.last_disturbance], version)
    }

    /// Checks [`Rule::Idle`] in a cluster that has been quiet.
    pub(crate) fn check_idle_dc(&mut self) -> Result<(), Flaw> {
        let Some(dc) = self.find_dc().filter(|_| self.find_dc_flaw().is_none()) else { return Ok(()) };
        let Some(snapshot) = self.plan_afresh(dc, Duration::ZERO) else { return Ok(()) };
        let Some(earlier) = self.plan_afresh(dc, self.queue.now - self.last_plan) else { return Ok(()) };

        let judge = &self.judge;
        let Err(flaw) = judge.check_idle(&snapshot) else { return Ok(()) };

        // What only time has changed is for the DC's timer, unless the administrator has turned that off.
        let is_new = judge.check_idle(&earlier).is_ok();
        let has_no_timer = judge.configuration().has_option("cluster-recheck-interval", "0");
        if judge.is_rebalancing(&snapshot) || (is_new && has_no_timer) {
            self.request_plan();
        } else if !is_new {
            return Err(flaw);
        }
        Ok(())
    }

    /// Returns what the scheduler makes of the DC's CIB, with a clock that is set back by `age`.
    fn plan_afresh(&self, dc: usize, age: Duration) -> Option<Snapshot> {
        let node = &self.nodes[dc];
        let time = DateTime::from_timestamp(self.time_of_day(dc).saturating_sub(age).as_secs().cast_signed());
        Some(take_snapshot(
            Status::read(Input::new(node.current_cib()?.clone(), time, node.release)),
            self.configuration(),
        ))
    }

    /// Returns why a cluster that was watched is not calm. `is_complete` demands that everything runs.
    pub(crate) fn find_calm_flaw(&mut self, is_complete: bool) -> Option<Flaw> {
        if let flaw @ Some(_) = self.find_dc_flaw().or_else(|| self.find_different_cib()) {
            return flaw;
        }
        if self.has_dead_link() {
            return Some((Rule::Truth, "a connection leads to a former life of a remote node".to_owned()));
        }
        let dc = self.find_dc()?;
        let Some(cib) = self.nodes[dc].current_cib() else {
            return Some((Rule::Leader, "the DC has no CIB".to_owned()));
        };
        let snapshot = take_snapshot(self.read_status(dc, cib.clone()), self.configuration());
        let flaw = self.judge.check_calm(&snapshot, is_complete).err();

        for node in &self.nodes {
            for remote in node.controller.iter().flat_map(|own| own.links.keys()) {
                self.judge.record_connection(Host(*remote), node.host);
            }
        }
        flaw
    }

    /// Returns why a cluster is not healthy. Checks daemons, DC, CIB, resources, attributes and corosync, in this order.
    pub(crate) fn find_health_flaw(&self) -> Option<Flaw> {
        let members = self.members().iter().filter(|node| !node.is_kept_off);
        for node in members.clone() {
            if let Some(part) = Part::CHILDREN.into_iter().find(|part| !node.is_running(*part)) {
                return Some((Rule::Running, format!("{part:?} does not run on {}", node.name)));
            }
            if node.is_stopping {
                return Some((Rule::Running, format!("pacemaker does not stop on {}", node.name)));
            }
        }
        if let flaw @ Some(_) = self.find_dc_flaw().or_else(|| self.find_different_cib()) {
            return flaw;
        }

        let dc = self.find_dc().expect("no flaw");
        let Some(cib) = self.nodes[dc].current_cib() else {
            return Some((Rule::Leader, "the DC has no CIB".to_owned()));
        };
        if let Err(flaw) =
            self.judge.check_health(&read_snapshot(&self.read_status(dc, cib.clone()), self.configuration()))
        {
            return Some(flaw);
        }
        if let Some(node) = members.clone().find(|node| !has_joined(cib, &node.name)) {
            return Some((Rule::Truth, format!("the CIB does not say that {} has joined", node.name)));
        }
        if let Some(text) = self.find_wrong_attribute(cib) {
            return Some((Rule::Attributes, text));
        }

        // Corosync's judge expects a ring of all members.
        let is_complete = members.count() == self.members().len();
        is_complete.then(|| self.network.find_recovery_flaw()).flatten().map(|text| (Rule::Corosync, text))
    }

    /// Returns a violation unless there is exactly one DC, which is idle, and all other controllers have joined.
    pub(crate) fn find_dc_flaw(&self) -> Option<Flaw> {
        let controllers = self.nodes.iter().filter_map(|node| Some((node, &node.controller.as_ref()?.machine)));
        let states: Vec<String> = controllers
            .clone()
            .map(|(node, machine)| {
                let leads = if machine.is_leader() { " (DC)" } else { "" };
                format!("{}: {}{leads}", node.name, machine.state().name())
            })
            .collect();
        let leaders = controllers.clone().filter(|(_, machine)| machine.is_leader()).count();
        let is_calm = |machine: &core_controller::Controller| {
            machine.state() == if machine.is_leader() { State::Idle } else { State::Member }
        };
        let are_calm = controllers.clone().all(|(_, machine)| is_calm(machine));
        (leaders != 1 || !are_calm).then(|| (Rule::Leader, states.join(", ")))
    }

    /// Returns a violation unless all CIB managers have the same CIB.
    fn find_different_cib(&self) -> Option<Flaw> {
        let mut digests = self
            .nodes
            .iter()
            .filter_map(|node| node.current_cib().map(|cib| (&node.name, cib_digest(cib, cib.root()))));
        let (first, digest) = digests.next()?;
        let (other, _) = digests.find(|(_, other)| *other != digest)?;
        Some((Rule::Truth, format!("the CIB of {first} is not that of {other}")))
    }
}
