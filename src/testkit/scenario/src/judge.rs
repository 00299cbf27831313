//! Judges a cluster by what agents and the power switch see.

use crate::{
    agent::{Action, Role},
    causes::Causes,
    configuration::Configuration,
    names::{Host, Resource},
    step::{Command, Step},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Time within which each monitor must have run in a calm cluster.
pub const WATCH: Duration = Duration::from_secs(8);
/// Maximum time for a step that waits. After it, the last flaw is a violation.
pub const STEP_TIMEOUT: Duration = Duration::from_secs(240);

/// What users rely on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// No resource runs twice unless it is cloned, and none is promoted twice.
    Once,
    /// No host is fenced without a cause, pacemaker ends on none, and a reported success is true.
    Fencing,
    /// No resource starts on a host that needs unfencing.
    Unfencing,
    /// No resource is stopped or demoted without a cause.
    Stops,
    /// In a calm cluster, whatever runs is monitored.
    Monitors,
    /// The cluster becomes calm: all members with power are online, and the scheduler has nothing left to do.
    Calm,
    /// In a calm cluster, the CIB says what runs where.
    Truth,
    /// Everything runs when nothing prevents it.
    Running,
}

/// A rule that does not hold, and what happened instead.
type Verdict = Result<(), (Rule, String)>;

/// What a cluster says about itself.
#[derive(Clone, Debug, Default)]
pub struct Snapshot {
    /// Nodes that are online.
    pub online: BTreeSet<Host>,
    /// Hosts that would be online, but must be fenced.
    pub unclean: BTreeSet<Host>,
    /// The resources that are active.
    pub roles: BTreeMap<(Resource, Host), Role>,
    /// Actions on resources and nodes that the scheduler still wants.
    pub actions: Vec<String>,
}

/// The true state of a cluster. It must get all events in their order.
#[derive(Debug)]
pub struct Judge {
    configuration: Configuration,
    causes: Causes,
    /// The resources that run.
    roles: BTreeMap<(Resource, Host), Role>,
    /// Resources whose monitor has run since [`Judge::begin_watch`].
    monitored: BTreeSet<(Resource, Host)>,
    /// Hosts without power.
    off: BTreeSet<Host>,
    /// Hosts that were unfenced since they lost their power.
    unfenced: BTreeSet<Host>,
    /// Hosts that have had power ever since a user requested their fencing.
    to_fence: BTreeSet<Host>,
}

impl Judge {
    /// Creates the judge of a cluster whose hosts have just booted.
    #[must_use]
    pub fn new(configuration: &Configuration) -> Judge {
        Judge {
            configuration: configuration.clone(),
            causes: Causes::at_start(),
            roles: BTreeMap::new(),
            monitored: BTreeSet::new(),
            off: BTreeSet::new(),
            unfenced: BTreeSet::new(),
            to_fence: BTreeSet::new(),
        }
    }

    /// Allows the fencing of a host on which a daemon dies. The reference's daemons need this.
    pub fn accept_kills(&mut self) {
        self.causes.accept_kills();
    }

    /// Records a step before it is carried out.
    pub fn record_step(&mut self, step: Step) {
        self.causes.record_step(step, &self.configuration);
        if let Step::Run(_, Command::Fence(host)) = step {
            self.to_fence.extend((!self.off.contains(&host)).then_some(host));
        }
    }

    /// Records that an action has begun to fail or to hang.
    pub fn record_failed_action(&mut self, host: Host, resource: Resource, action: Action) {
        self.causes.record_failed_action(host, resource, action);
    }

    /// Records the role that an agent, or [`Step::Crash`], has given a resource.
    ///
    /// # Errors
    /// [`Rule::Once`], [`Rule::Unfencing`] or [`Rule::Stops`].
    pub fn check_role(&mut self, host: Host, resource: Resource, role: Role) -> Verdict {
        let key = (resource, host);
        let before = if role == Role::Stopped { self.roles.remove(&key) } else { self.roles.insert(key, role) };
        let (before, id) = (before.unwrap_or_default(), resource.id());
        if role < before && !self.causes.may_stop(resource, &self.configuration) {
            return Err((Rule::Stops, format!("{id} went from {before:?} to {role:?} on {host:?} without a cause")));
        }
        if before == Role::Stopped
            && role > before
            && self.configuration.has_unfencing()
            && !self.unfenced.contains(&host)
        {
            return Err((Rule::Unfencing, format!("{id} started on {host:?}, which was not unfenced")));
        }
        let exclusive = if resource.is_cloned() { Role::Promoted } else { Role::Started };
        let hosts = self.hosts_with(resource, exclusive);
        if hosts.len() > 1 {
            return Err((Rule::Once, format!("{id} is {exclusive:?} on {hosts:?}")));
        }
        Ok(())
    }

    /// Returns the hosts on which a resource has at least this role.
    #[must_use]
    pub fn hosts_with(&self, resource: Resource, role: Role) -> Vec<Host> {
        let found = self.roles.iter().filter(|((own, _), own_role)| *own == resource && **own_role >= role);
        found.map(|((_, host), _)| *host).collect()
    }

    /// Records a recurring monitor. It counts only if its interval is that of the resource's role.
    pub fn record_monitor(&mut self, host: Host, resource: Resource, interval: Duration) {
        if self.roles.get(&(resource, host)).is_some_and(|role| role.monitor_interval() == interval) {
            self.monitored.insert((resource, host));
        }
    }

    /// Records that a host has lost its power, for whatever reason.
    pub fn record_power_loss(&mut self, host: Host) {
        self.roles.retain(|(_, own), _| *own != host);
        self.off.insert(host);
        self.unfenced.remove(&host);
        self.to_fence.remove(&host);
    }

    /// Records that a host has booted.
    pub fn record_boot(&mut self, host: Host) {
        self.off.remove(&host);
    }

    /// Records that a device has unfenced a host.
    pub fn record_unfencing(&mut self, host: Host) {
        self.unfenced.insert(host);
    }

    /// Checks that a fence agent may turn an outlet off, and returns its host.
    ///
    /// # Errors
    /// [`Rule::Fencing`]
    pub fn check_outlet(&mut self, outlet: &str) -> Result<Host, (Rule, String)> {
        let host =
            Host::at_outlet(outlet).ok_or((Rule::Fencing, format!("a fence agent got the outlet `{outlet}`")))?;
        self.check_loss(host, "was fenced").map(|()| host)
    }

    /// Checks that the cluster may give a host up. `how` says whether it was fenced, reset itself or ended pacemaker.
    ///
    /// # Errors
    /// [`Rule::Fencing`]
    pub fn check_loss(&mut self, host: Host, how: &str) -> Verdict {
        if !self.causes.may_fence(host, &self.configuration) {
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

    /// Checks that a cluster whose DC is idle is calm. If so, earlier steps are no causes any more. `is_complete` demands
    /// that everything runs.
    ///
    /// # Errors
    /// The first flaw, which may still be repaired.
    pub fn check_calm(&mut self, snapshot: &Snapshot, is_complete: bool) -> Verdict {
        let Snapshot { online, roles, actions, .. } = snapshot;
        let hosts = self.configuration.hosts().iter().copied();
        // a failed connection to the remote node waits for a cleanup
        let is_optional = |host: Host| host == Host::REMOTE && !is_complete && !online.contains(&host);
        if hosts.clone().any(|host| online.contains(&host) == self.off.contains(&host) && !is_optional(host)) {
            return Err((Rule::Calm, format!("{online:?} are online, and {:?} have no power", self.off)));
        }
        // the removal of an expired fail count may wait for `cluster-recheck-interval`
        if actions.iter().any(|action| !action.contains("_clear_failcount_")) {
            return Err((Rule::Calm, format!("the scheduler still wants {}", actions.join(", "))));
        }
        if *roles != self.roles {
            return Err((Rule::Truth, format!("the CIB has {roles:?}, not {:?}", self.roles)));
        }
        if let Some((resource, host)) = self.roles.keys().find(|key| !self.monitored.contains(key)) {
            return Err((Rule::Monitors, format!("{} is not monitored on {host:?}", resource.id())));
        }
        if is_complete {
            self.check_all_run()?;
        }
        self.causes.reset(hosts.filter(|host| !online.contains(host)));
        Ok(())
    }

    /// Checks that each resource runs wherever it may, and that the promotable one is promoted.
    fn check_all_run(&self) -> Verdict {
        for resource in self.configuration.resources() {
            let wanted: &[(Role, usize)] = match resource {
                Resource::Each => &[(Role::Started, self.configuration.hosts().len())],
                Resource::Store => &[(Role::Started, Host::MEMBERS.len()), (Role::Promoted, 1)],
                _ => &[(Role::Started, 1)],
            };
            for (role, count) in wanted {
                let hosts = self.hosts_with(*resource, *role);
                if hosts.len() != *count {
                    return Err((Rule::Running, format!("{} is {role:?} on {hosts:?} only", resource.id())));
                }
            }
        }
        Ok(())
    }
}
