//! What the steps since the last calm allow a cluster to do.

use crate::{
    agent::Action,
    configuration::Configuration,
    names::{Daemon, Host, Resource},
    step::{Command, Step},
};
use std::collections::{BTreeMap, BTreeSet};

/// Causes to fence hosts and to stop resources.
#[derive(Clone, Debug, Default)]
pub(crate) struct Causes {
    /// Hosts that may be fenced.
    hosts: BTreeSet<Host>,
    /// Those among them that the others cannot reach, unlike a member with a frozen daemon of pacemaker.
    unreachable: BTreeSet<Host>,
    /// Members that were asked to stop.
    stopped: BTreeSet<Host>,
    /// Those among them that were asked to start again.
    restarted: BTreeSet<Host>,
    /// Remote nodes that were asked to reboot.
    rebooted: BTreeSet<Host>,
    /// Whether a step can have ended the wait for such a node.
    has_interruption: bool,
    /// Whether a controller was lost, and with it the connections to remote nodes that it may have had.
    has_lost_controller: bool,
    /// Whether a member has been in standby.
    has_standby: bool,
    /// Hosts that are in standby now.
    standby: BTreeSet<Host>,
    /// Hosts whose executor was killed, or whose executor, controller or CIB manager was frozen, which pacemakerd then kills. The
    /// controller ends without some results, or before it has stored them.
    losing_results: BTreeSet<Host>,
    /// Members whose controller was killed, or may have ended with `shutdown-escalation`.
    ended: BTreeSet<Host>,
    /// Resources whose histories a user has deleted.
    cleaned: BTreeSet<Resource>,
    /// For each remote node, the members that have had its connection. It has no entry if nobody reports them.
    connected: BTreeMap<Host, BTreeSet<Host>>,
    /// Resources that a user has ever moved or banned. They may move again when a host comes or goes.
    steered: BTreeSet<Resource>,
    /// The configurations that absent members may bring back.
    reverts: Reverts,
    /// Resources that may stop, with those related to them.
    resources: BTreeSet<Resource>,
    /// Where resources have had their only active or promoted copy, or an instance that can move.
    present: BTreeSet<(Resource, Host)>,
    /// Whether any resource may stop.
    is_general: bool,
    /// Resources that have ever failed. They may move when their failures are forgotten.
    failed: BTreeSet<Resource>,
    /// Whether a daemon's death is a cause, as it is with the reference.
    are_kills_causes: bool,
    /// Whether [`Causes::record_escalation`] is called. Otherwise, any shutdown may take too long.
    are_escalations_reported: bool,
}

/// What a member can undo when it returns, because its configuration has the highest version.
#[derive(Clone, Debug, Default)]
struct Reverts {
    /// The resources whose restart has begun on each member. It may still have them disabled.
    restarts: BTreeSet<(Host, Resource)>,
    /// Members on which a CIB was restored.
    restorers: BTreeSet<Host>,
    /// The resources whose configuration may differ from the saved one.
    changed: BTreeSet<Resource>,
    /// Whether that of a node may, which concerns all resources.
    has_changed_nodes: bool,
    has_saved: bool,
}

impl Reverts {
    /// Records a command that runs on a member.
    fn record_command(&mut self, host: Host, command: Command) {
        if let Command::Restart(resource) = command {
            self.restarts.insert((host, resource));
        }
        match command {
            Command::SaveCib => self.has_saved = true,
            Command::RestoreCib(_) => drop(self.restorers.insert(host)),
            _ if !self.has_saved => {}
            Command::Standby(..) | Command::Connect(_) => self.has_changed_nodes = true,
            _ => self.changed.extend(reconfigured_by(command)),
        }
    }

    /// Forgets the members that are present, and returns the resources that the `absent` ones can stop.
    fn retain_absent(&mut self, absent: &BTreeSet<Host>) -> BTreeSet<Resource> {
        self.restarts.retain(|(host, _)| absent.contains(host));
        self.restorers.retain(|host| absent.contains(host));

        let mut resources: BTreeSet<Resource> = self.restarts.iter().map(|(_, resource)| *resource).collect();
        if !self.restorers.is_empty() {
            resources.extend(&self.changed);
        }
        resources
    }

    /// Returns whether a member can bring back another configuration of a node.
    fn concerns_nodes(&self) -> bool {
        self.has_changed_nodes && !self.restorers.is_empty()
    }
}

/// Returns the resource that a command can stop or move by a change of its configuration.
fn reconfigured_by(command: Command) -> Option<Resource> {
    match command {
        Command::Move(resource, _)
        | Command::Ban(resource, _)
        | Command::Clear(resource)
        | Command::Restart(resource)
        | Command::Disable(resource)
        | Command::Enable(resource)
        | Command::SetGeneration(resource, _) => Some(resource),
        Command::Promote(_) => Some(Resource::Store),
        _ => None,
    }
}

impl Causes {
    /// Returns the causes in a cluster that starts: resources are balanced while the nodes join.
    pub(crate) fn at_start() -> Causes {
        Causes { is_general: true, ..Causes::default() }
    }

    /// Makes the death of a daemon a cause to fence its host.
    pub(crate) fn accept_kills(&mut self) {
        self.are_kills_causes = true;
    }

    /// Returns whether upstream's daemons take part.
    pub(crate) fn has_upstream(&self) -> bool {
        self.are_kills_causes
    }

    /// Makes a shutdown a cause for fencing only once [`Causes::record_escalation`] has reported it.
    pub(crate) fn expect_escalation_reports(&mut self) {
        self.are_escalations_reported = true;
    }

    /// Records that a member's shutdown has outlasted `shutdown-escalation`. The resources that are left need fencing.
    pub(crate) fn record_escalation(&mut self, host: Host) {
        self.ended.insert(host);
        self.record_loss(host);
    }

    /// Records what a step allows.
    pub(crate) fn record_step(&mut self, step: Step, configuration: &Configuration) {
        let is_loose = configuration.has_option("resource-stickiness", "0");
        self.has_lost_controller |= matches!(step, Step::Kill(_, Daemon::Cib | Daemon::Controller | Daemon::Executor));
        self.has_standby |= matches!(step, Step::Run(_, Command::Standby(_, true)));
        match step {
            Step::Run(_, Command::Cleanup(None) | Command::Refresh(None)) => self.cleaned.extend(Resource::ALL),
            Step::Run(_, Command::Cleanup(Some(one)) | Command::Refresh(Some(one)) | Command::RefreshOn(one, _)) => {
                self.cleaned.extend(Resource::ALL.into_iter().filter(|other| other.top_id() == one.top_id()));
            }
            Step::Run(_, Command::Move(resource, _) | Command::Ban(resource, _)) => drop(self.steered.insert(resource)),
            Step::Run(_, Command::Standby(host, true)) => drop(self.standby.insert(host)),
            Step::Run(_, Command::Standby(host, false)) => drop(self.standby.remove(&host)),
            Step::Run(_, Command::Promote(_)) => drop(self.steered.insert(Resource::Store)),
            _ => {}
        }
        if let Step::Run(host, command) = step {
            self.reverts.record_command(host, command);
        }
        self.record_reboots(step, configuration);
        if let Step::Kill(host, Daemon::Executor)
        | Step::Freeze(host, Daemon::Executor | Daemon::Cib | Daemon::Controller) = step
        {
            self.losing_results.insert(host);
        }
        if let Step::Kill(host, Daemon::Cib | Daemon::Controller) = step {
            self.ended.insert(host);
        }
        match step {
            // fence devices stop when their history is deleted, and without stickiness their new place can change the balance
            Step::Run(_, Command::Cleanup(None) | Command::Refresh(None)) if is_loose => self.is_general = true,
            Step::Run(_, command) => self.record_command(command),
            Step::Crash(resource) => self.record_failure(resource),
            Step::Kill(host, daemon) if daemon == Daemon::Corosync || host.is_remote() || self.are_kills_causes => {
                self.record_loss(host);
            }
            // a guest without a connection is restarted
            Step::Kill(_, Daemon::Cib | Daemon::Controller | Daemon::Executor) if configuration.has_guest() => {
                configuration.guests().for_each(|(guest, _)| self.record_loss(guest));
                self.is_general |= is_loose;
            }
            // they also stop with these daemons, or lose their history
            Step::Kill(_, Daemon::Cib | Daemon::Fencer | Daemon::Executor | Daemon::Controller) => {
                self.is_general |= is_loose;
            }
            Step::Freeze(host, daemon) if daemon != Daemon::Corosync => drop(self.hosts.insert(host)),
            Step::Freeze(host, _) | Step::PowerOff(host) | Step::Split(host) | Step::Remove(host) => {
                self.record_loss(host);
            }
            Step::ShutDown(hosts) => hosts.iter().for_each(|host| self.record_step(Step::Stop(*host), configuration)),
            Step::Start(host) if self.stopped.contains(&host) => drop(self.restarted.insert(host)),
            Step::Stop(host) => {
                self.stopped.insert(host);
                self.is_general = true;
                let may_escalate = !host.is_remote() && configuration.time_option("shutdown-escalation").is_some();
                if may_escalate && !self.are_escalations_reported {
                    self.record_escalation(host);
                }
            }
            _ => {}
        }
    }

    /// Records the orderly reboot of a remote node. The cluster waits for its return, but only until the next recheck, a fault, or an
    /// edit of the resources. After that, the start of its connection may fail, and the node is then lost.
    fn record_reboots(&mut self, step: Step, configuration: &Configuration) {
        use Command::{Ban, Burst, Clear, Move, Promote, SaveCib};

        match step {
            // A second reboot can come just after the cluster has seen the node listen again.
            Step::Reboot(host, _) if self.rebooted.contains(&host) => self.record_loss(host),
            Step::Reboot(host, _) => drop(self.rebooted.insert(host)),
            Step::Run(_, Move(resource, _) | Ban(resource, _) | Clear(resource)) | Step::Crash(resource) => {
                self.has_interruption |= configuration.guests().any(|(_, machine)| machine == resource);
            }
            Step::Run(_, Promote(_) | Burst(_) | SaveCib)
            | Step::StepClock(..)
            | Step::Repair
            | Step::Check
            | Step::CheckAll
            | Step::AwaitHealth(_)
            | Step::AwaitCommands
            | Step::Phase(_) => {}
            _ => self.has_interruption = true,
        }

        let has_timer = configuration.time_option("cluster-recheck-interval").is_some();
        if self.has_interruption || has_timer {
            self.rebooted.clone().into_iter().for_each(|host| self.record_loss(host));
        }
    }

    /// Records what a command allows.
    fn record_command(&mut self, command: Command) {
        match command {
            // a cancelled monitor takes its later success out of the history, so that its failure counts again
            Command::Cleanup(_)
            | Command::Refresh(_)
            | Command::RefreshOn(..)
            | Command::Maintenance(_)
            | Command::NodeMaintenance(..) => {
                self.resources.extend(&self.failed);
            }
            Command::Standby(..) | Command::RestoreCib(_) | Command::Connect(_) => self.is_general = true,
            Command::Fence(host) | Command::Confirm(host) => self.record_loss(host),
            // a changed parameter clears the failures
            Command::SetNote(resource, _) => {
                self.resources.extend(self.failed.iter().filter(|other| other.top_id() == resource.top_id()));
            }
            Command::MoveConnection(target) if self.connected.contains_key(&Host::REMOTE) => {
                self.record_connection(Host::REMOTE, target);
            }
            _ => self.resources.extend(reconfigured_by(command)),
        }
    }

    /// Records that a host may be fenced.
    pub(crate) fn record_loss(&mut self, host: Host) {
        self.hosts.insert(host);
        self.unreachable.insert(host);
    }

    /// Records that a member has, or wants, the connection to a remote node.
    pub(crate) fn record_connection(&mut self, remote: Host, member: Host) {
        self.connected.entry(remote).or_default().insert(member);
    }

    /// Records that a host has, or is about to get, the only active or promoted copy of a resource, or an instance that can move.
    pub(crate) fn record_presence(&mut self, resource: Resource, host: Host) {
        self.present.insert((resource, host));
    }

    /// Returns whether a host, or its way to the cluster, is affected by a fault.
    fn is_troubled(&self, host: Host) -> bool {
        let has_connected = |member: &Host| self.connected.get(&host).is_none_or(|members| members.contains(member));
        let is_gateway = |member: &Host| !member.is_remote() && (has_connected(member) || self.missing_count() >= 2);
        self.hosts.contains(&host) || (host.is_remote() && self.hosts.iter().any(is_gateway))
    }

    /// Returns the resources that have ever failed.
    pub(crate) fn failed(&self) -> &BTreeSet<Resource> {
        &self.failed
    }

    /// Returns whether a user has deleted histories. The cluster then acts on what it has probed so far.
    pub(crate) fn has_cleanup(&self) -> bool {
        !self.cleaned.is_empty()
    }

    /// Returns whether a result on a host may never count, so that a probe takes its place: a user has deleted it, or it was lost
    /// with a daemon or with the connection to the remote node.
    pub(crate) fn may_lose_result(&self, resource: Resource, host: Host) -> bool {
        let has_lost_member = self.has_lost_controller || self.hosts.iter().any(|other| !other.is_remote());
        self.cleaned.contains(&resource)
            || self.has_lost_daemon(host)
            || self.has_lost_witnesses(host)
            || (host.is_remote() && has_lost_member)
    }

    /// Returns whether a member's controller and another one have ended, or its Pacemaker has started again. The DC takes an action
    /// without a result for failed, but that knowledge can end with it, or with a join before its next plan.
    fn has_lost_witnesses(&self, host: Host) -> bool {
        let mut lost = self.ended.union(&self.unreachable);
        let has_lost_other = lost.any(|other| *other != host && !other.is_remote());
        self.ended.contains(&host) && (has_lost_other || self.restarted.contains(&host))
    }

    /// Returns whether a host's executor was killed, or a daemon there was frozen that its results need.
    fn has_lost_daemon(&self, host: Host) -> bool {
        self.losing_results.contains(&host)
    }

    /// Returns whether the others cannot reach a host.
    pub(crate) fn is_unreachable(&self, host: Host) -> bool {
        self.unreachable.contains(&host)
    }

    /// Returns whether a host was asked to stop.
    pub(crate) fn is_stopped(&self, host: Host) -> bool {
        self.stopped.contains(&host)
    }

    /// Returns whether all other members are in standby.
    pub(crate) fn is_last_in_service(&self, host: Host) -> bool {
        Host::MEMBERS.iter().all(|other| *other == host || self.standby.contains(other))
    }

    /// Returns the number of members that may be lost or stopped.
    pub(crate) fn missing_count(&self) -> usize {
        self.hosts.union(&self.stopped).filter(|host| !host.is_remote()).count()
    }

    /// Records that a resource has failed.
    fn record_failure(&mut self, resource: Resource) {
        self.resources.insert(resource);
        self.failed.insert(resource);
    }

    /// Records any action. One on the remote node counts as failed if the connection is lost before its result arrives.
    pub(crate) fn record_action(&mut self, host: Host, resource: Resource) {
        if host.is_remote() && self.is_troubled(host) {
            self.failed.insert(resource);
        }
    }

    /// Records that an action fails or hangs. Only fencing ends a resource that does not stop.
    pub(crate) fn record_failed_action(&mut self, host: Host, resource: Resource, action: Action) {
        self.record_failure(resource);
        if action == Action::Stop {
            self.record_loss(host);
        }
    }

    /// Forgets the causes when the cluster is calm, except for hosts that are still `absent`.
    pub(crate) fn reset(&mut self, absent: impl Iterator<Item = Host>) {
        *self = Causes {
            failed: std::mem::take(&mut self.failed),
            steered: std::mem::take(&mut self.steered),
            has_standby: !self.standby.is_empty(),
            standby: std::mem::take(&mut self.standby),
            reverts: std::mem::take(&mut self.reverts),
            are_kills_causes: self.are_kills_causes,
            are_escalations_reported: self.are_escalations_reported,
            ..Causes::default()
        };
        absent.for_each(|host| self.record_loss(host));

        self.resources = self.reverts.retain_absent(&self.hosts);
        self.is_general = self.reverts.concerns_nodes();
    }

    /// Returns whether a host may be fenced.
    pub(crate) fn may_fence(&self, host: Host, configuration: &Configuration) -> bool {
        let is_suicide = self.missing_count() >= 2 && configuration.has_option("no-quorum-policy", "suicide");
        // the remote node is fenced if its connection fails with a member, or is lost when either side cannot open it again
        let cannot_connect =
            self.has_lost_controller && (self.has_standby || self.is_stopped(host) || self.rebooted.contains(&host));
        let may_lose_connection = host.is_remote() && (self.is_troubled(host) || cannot_connect);
        // the other two may find each other first, and then have the quorum
        let is_alone = Host::MEMBERS.iter().all(|other| *other == host || self.unreachable.contains(other));
        // the status ends with the last member, and the first one to start again fences those that it does not see
        let is_unseen = Host::MEMBERS.iter().all(|member| self.is_stopped(*member) || self.hosts.contains(member));
        self.hosts.contains(&host) || is_unseen || is_suicide || is_alone || may_lose_connection
    }

    /// Returns whether a resource may be stopped or demoted on a host.
    pub(crate) fn may_stop(&self, resource: Resource, host: Host, configuration: &Configuration) -> bool {
        // without stickiness, any move can change the balance
        let is_loose = configuration.has_option("resource-stickiness", "0");
        let has_loss = !self.hosts.is_empty() || !self.rebooted.is_empty();
        if self.is_general || self.is_troubled(host) || self.missing_count() >= 2 || (has_loss && is_loose) {
            return true;
        }

        // Probes that are lost with a connection fail, so that their resources count as active twice.
        if configuration.remote_hosts().iter().any(|remote| self.is_troubled(*remote)) {
            return true;
        }

        // A host takes its fail counts with it, and attracts resources when it returns.
        let may_forget = has_loss || configuration.has_option("failure-timeout", "20s");
        let is_affected = |other: Resource, absent: &[Host]| {
            let is_tied_to =
                |host: &Host| self.present.contains(&(other, *host)) || configuration.prefers(other, *host);
            self.resources.contains(&other)
                || (may_forget && self.failed.contains(&other))
                || (has_loss && (self.steered.contains(&other) || configuration.attracts_instances(other)))
                || absent.iter().any(is_tied_to)
        };

        // A guest goes down with its machine.
        let is_absent = |host: &Host| self.is_troubled(*host) || self.rebooted.contains(host);
        let mut absent: Vec<Host> = configuration.hosts().iter().copied().filter(is_absent).collect();
        for (guest, machine) in configuration.guests() {
            if is_affected(machine, &absent) || (is_loose && !self.resources.is_empty()) {
                absent.push(guest);
            }
        }

        let mut affected = Resource::ALL.into_iter().filter(|other| is_affected(*other, &absent));
        absent.contains(&host) || affected.any(|other| is_loose || configuration.are_related(other, resource))
    }
}
