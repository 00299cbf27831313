//! Judges a real or simulated cluster by what agents and the power switch see.
//!
//! It knows what each step allows in the model cluster. In any other, it does not know the constraints: there, the first
//! fault or command allows all later stops and fencings, and the rules about orderings, repetitions and monitors do not apply.

use crate::{
    activity::{Activity, Place},
    agent::{Action, Pace, Role},
    causes::Causes,
    configuration::{Configuration, Devices},
    names::{Daemon, Host, Resource},
    rule::{Flaw, Rule, Verdict},
    runs::Runs,
    step::{Command, Step},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Time within which each monitor must have run in a calm cluster.
pub const WATCH: Duration = Duration::from_secs(8);
/// Maximum time for a step that waits, if actions are quick. After it, the last flaw is a violation.
pub const STEP_TIMEOUT: Duration = Duration::from_secs(240);
/// Maximum number of plans without an event between two calms, if upstream takes part.
const RECHECKS_MAX: u8 = 4;

/// What a cluster says about itself.
#[derive(Clone, Debug, Default)]
pub struct Snapshot {
    /// Nodes that are online.
    pub online: BTreeSet<Host>,
    /// Hosts that would be online, but must be fenced.
    pub unclean: BTreeSet<Host>,
    /// The resources that are active.
    pub roles: BTreeMap<(Resource, Host), Role>,
    /// The bans that commands have added.
    pub bans: BTreeSet<(Resource, Host)>,
    /// Actions on resources and nodes that the scheduler still wants.
    pub actions: Vec<String>,
}

/// The true state of a cluster. It must get all events in their order.
#[derive(Clone, Debug)]
pub struct Judge {
    configuration: Configuration,
    causes: Causes,
    activity: Activity,
    /// Whether the cluster has ever been calm or healthy. Until then, resources are balanced while the nodes join.
    has_formed: bool,
    /// Whether any step so far can be a cause to stop a resource or to fence a host.
    is_disturbed: bool,
    /// `None` until the model cluster has formed.
    runs: Option<Runs>,
    /// Resources whose last stop has failed, on hosts that were not fenced since.
    unstopped: BTreeSet<Place>,
    /// Resources whose monitor has run since [`Judge::begin_watch`].
    monitored: BTreeSet<(Resource, Host)>,
    /// Hosts that a user has put in maintenance, which cancels their monitors.
    maintained: BTreeSet<Host>,
    /// Hosts without power.
    off: BTreeSet<Host>,
    /// Hosts that were unfenced since they lost their power.
    unfenced: BTreeSet<Host>,
    /// Hosts that have had power ever since a user requested their fencing.
    to_fence: BTreeSet<Host>,
    /// Whether the last step has pushed a configuration.
    is_pushing: bool,
    /// The number of plans that [`Judge::allow_recheck`] has allowed since the last calm.
    rechecks: u8,
}

/// Returns whether a step can be a cause to stop a resource or to fence a host.
fn is_disturbance(step: Step, has_upstream: bool) -> bool {
    use Step::*;
    match step {
        Kill(host, daemon) => daemon == Daemon::Corosync || host.is_remote() || has_upstream,
        Start(_) | BusyUsers | Recover | Repair | AwaitCommands | Check | CheckAll | AwaitHealth(_) | Phase(_) => false,
        _ => true,
    }
}

impl Judge {
    /// Creates the judge of a cluster whose hosts have just booted.
    #[must_use]
    pub fn new(configuration: &Configuration) -> Judge {
        Judge {
            configuration: configuration.clone(),
            causes: Causes::at_start(),
            activity: Activity::default(),
            has_formed: false,
            is_disturbed: false,
            runs: None,
            unstopped: BTreeSet::new(),
            monitored: BTreeSet::new(),
            maintained: BTreeSet::new(),
            off: configuration.guests().map(|(guest, _)| guest).collect(),
            unfenced: BTreeSet::new(),
            to_fence: BTreeSet::new(),
            is_pushing: false,
            rechecks: 0,
        }
    }

    /// Allows the fencing of a host on which a daemon dies. The reference's daemons need this.
    pub fn accept_kills(&mut self) {
        self.causes.accept_kills();
    }

    /// Allows the fencing of a member that stops only after [`Judge::record_escalation`], which the caller promises to call.
    pub fn expect_escalation_reports(&mut self) {
        self.causes.expect_escalation_reports();
    }

    /// Records that a member's shutdown has outlasted `shutdown-escalation`.
    pub fn record_escalation(&mut self, host: Host) {
        self.causes.record_escalation(host);
    }

    /// Returns the configuration with which the cluster has started.
    #[must_use]
    pub fn configuration(&self) -> &Configuration {
        &self.configuration
    }

    /// Returns the maximum time for a step that waits. It grows with the timeouts of actions.
    #[must_use]
    pub fn step_timeout(&self) -> Duration {
        STEP_TIMEOUT.mul_f64(self.configuration.pace.timeout.div_duration_f64(Pace::QUICK.timeout))
    }

    /// Records a step before it is carried out.
    pub fn record_step(&mut self, step: Step) {
        if let Step::Lose(resource) = step
            && let Some(host) = self.hosts_with(resource, Role::Started).first()
        {
            return self.record_step(Step::PowerOff(*host));
        }

        self.is_disturbed |= is_disturbance(step, self.causes.has_upstream());
        self.causes.record_step(step, &self.configuration);
        let was_pushing = std::mem::replace(&mut self.is_pushing, matches!(step, Step::Run(_, Command::Push(..))));
        match step {
            // the push may still be under way, and take the new value back: two causes
            Step::Run(_, Command::SetNote(resource, _) | Command::SetGeneration(resource, _)) if was_pushing => {
                (0..2).for_each(|_| self.allow_runs(resource));
            }
            Step::Run(_, command) => self.allow_runs_for(command),
            Step::Crash(resource) => self.allow_runs(resource),
            // the request to stop is lost with the controller, and pacemakerd repeats it: two causes
            Step::Kill(host, _) if self.causes.is_stopped(host) => (0..2).for_each(|_| self.allow_all_runs()),
            Step::Kill(_, Daemon::Cib | Daemon::Controller | Daemon::Executor) if self.configuration.has_guest() => {
                self.allow_all_runs();
            }
            Step::Kill(host, Daemon::Corosync | Daemon::Executor)
            | Step::Freeze(host, _)
            | Step::PowerOff(host)
            | Step::Split(host) => self.allow_runs_after_loss(host),
            Step::Stop(_)
            | Step::Start(_)
            | Step::Reboot(..)
            | Step::ShutDown(_)
            | Step::BringUp(_)
            | Step::Heal
            | Step::Remove(_)
            | Step::Recover
            | Step::Repair => self.allow_all_runs(),
            _ => {}
        }
        match step {
            Step::Run(_, Command::Fence(host)) if !self.off.contains(&host) => drop(self.to_fence.insert(host)),
            Step::Run(_, Command::NodeMaintenance(host, true)) => drop(self.maintained.insert(host)),
            Step::Run(_, Command::NodeMaintenance(host, false)) => drop(self.maintained.remove(&host)),
            _ => {}
        }
    }

    /// Records a cause for the actions of a resource and its relatives.
    fn allow_runs(&mut self, resource: Resource) {
        self.runs.iter_mut().for_each(|runs| runs.allow(resource, &self.configuration));
    }

    /// Records a cause for the actions of all resources.
    fn allow_all_runs(&mut self) {
        self.runs.iter_mut().for_each(Runs::allow_all);
    }

    /// Records a command as a cause for the actions of the resources that it concerns.
    fn allow_runs_for(&mut self, command: Command) {
        match command {
            Command::Move(resource, _)
            | Command::Ban(resource, _)
            | Command::Clear(resource)
            | Command::Disable(resource)
            | Command::Enable(resource)
            | Command::SetGeneration(resource, _)
            | Command::SetNote(resource, _) => self.allow_runs(resource),
            Command::Promote(_) => self.allow_runs(Resource::Store),
            Command::Restart(resource) => [resource; 2].into_iter().for_each(|resource| self.allow_runs(resource)),
            Command::Cleanup(_)
            | Command::Refresh(_)
            | Command::RefreshOn(..)
            | Command::Maintenance(_)
            | Command::NodeMaintenance(..) => {
                self.causes.failed().clone().into_iter().for_each(|resource| self.allow_runs(resource));
            }
            // a resource that is locked to the host starts there first, and then goes where it belongs
            Command::Standby(_, false) if self.configuration.has_option("shutdown-lock", "true") => {
                (0..2).for_each(|_| self.allow_all_runs());
            }
            Command::Standby(..) | Command::RestoreCib(_) | Command::Connect(_) => self.allow_all_runs(),
            Command::Fence(host) | Command::Confirm(host) => self.allow_runs_after_loss(host),
            Command::SaveCib
            | Command::ClearStatus
            | Command::Push(..)
            | Command::MoveConnection(_)
            | Command::Burst(_) => {}
        }
    }

    /// Records the loss of a host or its executor as a cause for the resources that it has had, apart from instances that all
    /// hosts have. Without two members, there is no quorum.
    fn allow_runs_after_loss(&mut self, host: Host) {
        if self.causes.missing_count() >= 2 {
            return self.allow_all_runs();
        }
        for resource in Resource::ALL {
            let has_acted = self.runs.as_ref().is_some_and(|runs| runs.has_any((resource, host)));
            // the result of a running action is lost, so that the action is repeated
            if has_acted || self.activity.is_running((resource, host)) || self.may_move((resource, host)) {
                self.allow_runs(resource);
            }
        }
    }

    /// Returns whether a resource can move from a host: it may be nowhere else now, or it is an instance of a limited clone.
    fn may_move(&self, (resource, host): Place) -> bool {
        let is_limited = self.configuration.clone_max(resource).is_some();
        self.activity.is_exclusive((resource, host))
            || (is_limited && self.activity.claim((resource, host)) > Role::Stopped)
    }

    /// Ties a resource to the fate of a host, if it can move from there.
    fn record_presence(&mut self, (resource, host): Place) {
        if self.may_move((resource, host)) {
            self.causes.record_presence(resource, host);
        }
    }

    /// Records that a member has, or wants, the connection to a remote node. Without such reports, any member may have it.
    pub fn record_connection(&mut self, remote: Host, member: Host) {
        self.causes.record_connection(remote, member);
    }

    /// Records that an action has begun to fail or to hang.
    pub fn record_failed_action(&mut self, host: Host, resource: Resource, action: Action) {
        self.causes.record_failed_action(host, resource, action);
        self.allow_runs(resource);
        // Another cluster may have `on-fail=block`.
        if action == Action::Stop && self.configuration.is_model() {
            self.unstopped.insert((resource, host));
        }
    }

    /// Returns whether a resource has ever crashed, or one of its actions has failed.
    #[must_use]
    pub fn has_failed(&self, resource: Resource) -> bool {
        self.causes.failed().contains(&resource)
    }

    /// Records the beginning of an action other than a monitor.
    ///
    /// # Errors
    /// [`Rule::Order`], [`Rule::Once`] or [`Rule::Unfencing`].
    pub fn check_begin(&mut self, host: Host, resource: Resource, action: Action) -> Verdict {
        if !(matches!(action, Action::Stop | Action::Demote) && self.causes.has_cleanup()) {
            self.activity.check_order((resource, host), action, &self.configuration, |other| self.has_failed(other))?;
        }
        self.activity.set_running((resource, host), Some(action));
        self.record_presence((resource, host));
        // the loss of a host also concerns what it starts afterwards
        if action == Action::Start && self.causes.is_unreachable(host) {
            self.allow_runs(resource);
        }
        // the result of the first stop may have been lost with the connection, and a second one changes nothing
        let is_stopped = self.activity.role((resource, host)) == Role::Stopped;
        if action == Action::Stop && is_stopped && host.is_remote() && self.causes.may_lose_result(resource, host) {
            self.allow_runs(resource);
        }
        if action == Action::Start && self.configuration.has_unfencing() && !self.unfenced.contains(&host) {
            return Err((Rule::Unfencing, format!("{} started on {host:?}, which was not unfenced", resource.id())));
        }
        self.activity.check_once()
    }

    /// Records that the agent of such an action was killed before it had an effect.
    pub fn record_kill(&mut self, host: Host, resource: Resource) {
        self.activity.set_running((resource, host), None);
    }

    /// Records the end of such an action, and the role that it has left.
    ///
    /// # Errors
    /// Those of [`Judge::check_role`], or [`Rule::Repeat`].
    pub fn check_end(&mut self, host: Host, resource: Resource, action: Action, (role, code): (Role, i32)) -> Verdict {
        let place = (resource, host);
        self.activity.set_running(place, None);
        self.check_role(host, resource, role)?;
        // with these options, each plan and each expiry can be a cause
        let is_restless = [("resource-stickiness", "0"), ("failure-timeout", "20s")]
            .iter()
            .any(|(name, value)| self.configuration.has_option(name, value));
        self.runs.as_mut().filter(|_| !is_restless).map_or(Ok(()), |runs| runs.check_run(place, action))?;
        self.causes.record_action(host, resource);
        if code != 0 {
            self.record_failed_action(host, resource, action);
        } else if action == Action::Stop {
            self.unstopped.remove(&place);
        }
        Ok(())
    }

    /// Records the role that a resource has got: from its agent, by [`Step::Crash`], or on the target of a migration.
    ///
    /// # Errors
    /// [`Rule::Once`] or [`Rule::Stops`].
    pub fn check_role(&mut self, host: Host, resource: Resource, role: Role) -> Verdict {
        // a migration can end on a host that has just lost its power
        if self.off.contains(&host) {
            self.allow_runs(resource);
            return Ok(());
        }
        let (before, id) = (self.activity.role((resource, host)), resource.id());
        self.activity.set_role((resource, host), role);
        self.record_presence((resource, host));
        if role < before && !self.has_cause(|causes| causes.may_stop(resource, host, &self.configuration)) {
            return Err((Rule::Stops, format!("{id} went from {before:?} to {role:?} on {host:?} without a cause")));
        }
        self.activity.check_once()
    }

    /// Returns whether there is a cause for a stop or a fencing. `in_model` decides that for the model cluster.
    fn has_cause(&self, in_model: impl FnOnce(&Causes) -> bool) -> bool {
        if self.configuration.is_model() { in_model(&self.causes) } else { self.is_disturbed || !self.has_formed }
    }

    /// Returns the role of a resource on a host.
    #[must_use]
    pub fn role(&self, resource: Resource, host: Host) -> Role {
        self.activity.role((resource, host))
    }

    /// Returns the hosts on which a resource has at least this role.
    #[must_use]
    pub fn hosts_with(&self, resource: Resource, role: Role) -> Vec<Host> {
        self.configuration
            .hosts()
            .iter()
            .copied()
            .filter(|host| self.activity.role((resource, *host)) >= role)
            .collect()
    }

    /// Records a recurring monitor. It counts only if its interval is that of the resource's role.
    pub fn record_monitor(&mut self, host: Host, resource: Resource, interval: Duration) {
        if self.activity.roles().get(&(resource, host)).is_some_and(|role| role.monitor_interval() == interval) {
            self.monitored.insert((resource, host));
        }
    }

    /// Records that a host has lost its power, for whatever reason.
    pub fn record_power_loss(&mut self, host: Host) {
        self.allow_runs_after_loss(host);
        self.activity.clear(host);
        self.unstopped.retain(|(_, own)| *own != host);
        self.off.insert(host);
        self.unfenced.remove(&host);
        self.to_fence.remove(&host);
    }

    /// Records that a host has booted.
    pub fn record_boot(&mut self, host: Host) {
        self.off.remove(&host);
        self.allow_all_runs();
    }

    /// Records that a device has cut a host off from the disks.
    pub fn record_cut_off(&mut self, host: Host) {
        self.allow_runs_after_loss(host);
        self.activity.set_cut_off(host, true);
        // Other devices must also cut the power.
        if self.configuration.devices == Devices::Storage {
            self.unstopped.retain(|(_, own)| *own != host);
            self.to_fence.remove(&host);
        }
    }

    /// Returns whether a host is cut off from the disks.
    #[must_use]
    pub fn is_cut_off(&self, host: Host) -> bool {
        self.activity.is_cut_off(host)
    }

    /// Returns whether a host is cut off from the disks, and still has resources.
    #[must_use]
    pub fn needs_reboot(&self, host: Host) -> bool {
        self.activity.needs_reboot(host)
    }

    /// Records that a device has unfenced a host. What runs there counts again.
    ///
    /// # Errors
    /// [`Rule::Once`]
    pub fn check_unfencing(&mut self, host: Host) -> Verdict {
        self.unfenced.insert(host);
        self.activity.set_cut_off(host, false);
        self.activity.check_once()
    }

    /// Checks that a fence agent may turn an outlet off, and returns its host. Only the model's outlets are known, so in
    /// other clusters the `target` counts unless the outlet is a node's name.
    ///
    /// # Errors
    /// [`Rule::Fencing`]
    pub fn check_outlet(&mut self, outlet: &str, target: &str) -> Result<Host, Flaw> {
        let host = if self.configuration.is_model() {
            Host::at_outlet(outlet)
        } else {
            Host::named(outlet).or(Host::named(target))
        };
        let host = host.ok_or((Rule::Fencing, format!("a fence agent got the outlet `{outlet}` for `{target}`")))?;
        self.check_loss(host, "was fenced").map(|()| host)
    }

    /// Checks that the cluster may give a host up. `how` says whether it was fenced, reset itself or ended pacemaker.
    ///
    /// # Errors
    /// [`Rule::Fencing`]
    pub fn check_loss(&mut self, host: Host, how: &str) -> Verdict {
        if !self.has_cause(|causes| causes.may_fence(host, &self.configuration)) {
            return Err((Rule::Fencing, format!("{host:?} {how} without a cause")));
        }
        self.causes.record_loss(host);
        Ok(())
    }

    /// Checks that a host has lost its power since [`Command::Fence`] began, which has now succeeded.
    ///
    /// # Errors
    /// [`Rule::Fencing`]
    pub fn check_fence_success(&self, host: Host) -> Verdict {
        if self.to_fence.contains(&host) {
            return Err((Rule::Fencing, format!("the fencing of {host:?} succeeded, but it kept its power")));
        }
        Ok(())
    }

    /// Forgets which monitors have run. [`Judge::check_calm`] follows after [`WATCH`].
    pub fn begin_watch(&mut self) {
        self.monitored.clear();
    }

    /// Returns whether the scheduler wants actions that a calm cluster would have run.
    fn has_work_left(&self, actions: &[String]) -> bool {
        // an expired fail count has no effect. If its entry was lost or a clock has jumped, no timer is set for its removal
        let expires = self.configuration.has_option("failure-timeout", "20s");
        // The scheduler always wants to connect to a remote node. After its shutdown, that waits for its return.
        let connects_to = |host: &Host| actions.iter().any(|action| action.starts_with(&format!("{host:?}_start_0")));
        let awaits_remote =
            self.off.iter().any(|host| connects_to(host) && self.configuration.machine_of(*host).is_none());
        !awaits_remote && actions.iter().any(|action| !(expires && action.contains("_clear_failcount_")))
    }

    /// Returns whether the scheduler only wants to move resources that no stickiness holds. As with upstream, its own moves can change
    /// the balance. That may wait for the next recheck, because doing it sooner would only interrupt services again.
    #[must_use]
    pub fn is_rebalancing(&self, snapshot: &Snapshot) -> bool {
        let subjects = |tasks: &[&str]| -> BTreeSet<&str> {
            let keys = snapshot.actions.iter().filter_map(|action| action.split(' ').next());
            keys.filter(|key| !key.contains("_notify_"))
                .filter_map(|key| tasks.iter().find_map(|task| key.strip_suffix(task)))
                .collect()
        };
        let leaving = subjects(&["_stop_0"]);
        let attracts_instances =
            |id: &&str| self.configuration.resource(id).is_some_and(|it| self.configuration.attracts_instances(it));

        (self.configuration.has_option("resource-stickiness", "0") || leaving.iter().any(attracts_instances))
            && !leaving.is_empty()
            && leaving == subjects(&["_start_0", "_migrate_to_0"])
    }

    /// Checks what the scheduler wants in a cluster that has been quiet, with an idle DC.
    ///
    /// # Errors
    /// [`Rule::Idle`]
    pub fn check_idle(&self, snapshot: &Snapshot) -> Verdict {
        if self.has_work_left(&snapshot.actions) {
            return Err((
                Rule::Idle,
                format!("the DC is idle, but the scheduler wants {}", snapshot.actions.join(", ")),
            ));
        }
        Ok(())
    }

    /// Returns whether an idle DC needs another plan, and may have it. With upstream, what a transition leaves undone waits for
    /// `cluster-recheck-interval`, and tests cut that wait short. Systole's DC gets no such help.
    pub fn allow_recheck(&mut self, snapshot: &Snapshot) -> bool {
        let is_allowed =
            self.causes.has_upstream() && self.has_work_left(&snapshot.actions) && self.rechecks < RECHECKS_MAX;
        self.rechecks += u8::from(is_allowed);
        is_allowed
    }

    /// Checks that a cluster whose DC is idle is calm. If so, earlier steps are no causes any more. `is_complete` demands
    /// that everything runs.
    ///
    /// # Errors
    /// The first flaw, which may still be repaired.
    pub fn check_calm(&mut self, snapshot: &Snapshot, is_complete: bool) -> Verdict {
        let Snapshot { online, roles, bans, actions, .. } = snapshot;
        self.check_online(online, is_complete)?;
        self.unstopped.retain(|(resource, host)| !self.causes.may_lose_result(*resource, *host));
        if let Some((resource, host)) = self.unstopped.first() {
            return Err((Rule::Fencing, format!("{} did not stop on {host:?}, which was not fenced", resource.id())));
        }
        if let Some(((resource, host), action)) = self.activity.any_running() {
            return Err((Rule::Calm, format!("{} of {} still runs on {host:?}", action.name(), resource.id())));
        }
        if self.has_work_left(actions) {
            return Err((Rule::Calm, format!("the scheduler still wants {}", actions.join(", "))));
        }
        self.check_truth(snapshot)?;
        self.activity.check_together(&self.configuration, bans)?;
        // A remote node is in maintenance with the host of its connection.
        let is_maintained =
            |host: Host| self.maintained.contains(&host) || (host.is_remote() && !self.maintained.is_empty());
        let has_monitors = self.configuration.is_model() && self.configuration.on_fail.is_some();
        let lacks_monitor = |place: &&Place| has_monitors && !self.monitored.contains(place);
        if let Some((resource, host)) = roles.keys().filter(|(_, host)| !is_maintained(*host)).find(lacks_monitor) {
            return Err((Rule::Monitors, format!("{} is not monitored on {host:?}", resource.id())));
        }
        if is_complete {
            self.check_all_run(self.configuration.hosts())?;
        }

        self.has_formed = true;
        self.runs = self.configuration.is_model().then(Runs::default);
        self.rechecks = 0;
        self.causes.reset(self.configuration.hosts().iter().copied().filter(|host| !online.contains(host)));
        roles.keys().for_each(|place| self.record_presence(*place));
        Ok(())
    }

    /// Checks that a cluster whose DC is idle is healthy: the hosts with power are online, everything runs on them, and the CIB
    /// says so. Unlike [`Judge::check_calm`], this needs no plan and no [`WATCH`], and earlier steps remain causes.
    ///
    /// # Errors
    /// The first flaw, which may still be repaired.
    pub fn check_health(&self, snapshot: &Snapshot) -> Verdict {
        self.check_online(&snapshot.online, true)?;
        self.check_all_run(&Vec::from_iter(snapshot.online.iter().copied()))?;
        self.check_truth(snapshot)
    }

    /// Records that [`Step::AwaitHealth`] has ended well.
    pub fn record_health(&mut self) {
        self.has_formed = true;
    }

    /// Checks that exactly the hosts with power are online.
    fn check_online(&self, online: &BTreeSet<Host>, is_complete: bool) -> Verdict {
        // a failed connection to the remote node waits for a cleanup
        let is_optional = |host: &Host| host.is_remote() && !is_complete && !online.contains(host);
        let is_wrong = |host: &Host| online.contains(host) == self.off.contains(host) && !is_optional(host);
        if self.configuration.hosts().iter().any(is_wrong) {
            return Err((Rule::Calm, format!("{online:?} are online, and {:?} have no power", self.off)));
        }
        Ok(())
    }

    /// Checks [`Rule::Truth`].
    fn check_truth(&self, Snapshot { online, roles, .. }: &Snapshot) -> Verdict {
        // nobody can ask an offline host what it still runs without its disks
        let is_visible = |((_, host), _): &(&Place, &Role)| online.contains(host) || !self.activity.is_cut_off(*host);
        // Nothing is fenced while nothing is managed, as when a node in maintenance has all resources and devices.
        let stays_unclean = |host: &Host| {
            self.maintained.contains(host) && !online.contains(host) && self.causes.is_last_in_service(*host)
        };

        let recorded = roles.iter().filter(|((_, host), _)| !stays_unclean(host));
        let actual = self.activity.roles().iter().filter(is_visible);
        if !recorded.eq(actual) {
            return Err((Rule::Truth, format!("the CIB has {roles:?}, not {:?}", self.activity.roles())));
        }
        Ok(())
    }

    /// Checks that each resource runs, a clone wherever it may among `hosts`, and that the promotable ones are promoted.
    fn check_all_run(&self, hosts: &[Host]) -> Verdict {
        for &resource in self.configuration.resources() {
            let instances = if resource.is_cloned() { self.configuration.instance_count(resource, hosts) } else { 1 };
            for (role, count) in [(Role::Started, instances), (Role::Promoted, usize::from(resource.is_promotable()))] {
                let found = self.hosts_with(resource, role);
                if found.len() != count {
                    return Err((Rule::Running, format!("{resource:?} is {role:?} on {found:?} only")));
                }
            }
        }
        Ok(())
    }
}
