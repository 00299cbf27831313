//! Plays a story with its disturbances, until the cluster is calm.

use super::disturbance::{Disturbance, Victim};
use crate::{Cluster, administration::Administrator, events::Event};
use scenario::{
    Action, Cast, Command, Daemon, Flaw, Host, Main, Misbehaviour, Resource, Role, Rule, Step, Story, WATCH,
};
use std::time::Duration;

/// Time between two looks of the administrator at the cluster.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Time after which the administrator starts a host again that has stopped or failed, or that the others lack for a quorum.
const REACTION: Duration = Duration::from_secs(10);

/// The duration of a story's main action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Length {
    /// As usual.
    Short,
    /// Longer than each of the controller's timers, but within its timeout.
    Long,
    /// Beyond its timeout.
    Timeout,
    /// For ever, because the agent cannot be killed.
    Unkillable,
}

/// How a story is played.
#[derive(Clone, Copy, Debug)]
pub(super) struct Staging {
    /// The story's name.
    pub(super) story: &'static str,
    pub(super) length: Length,
    pub(super) release: &'static str,
    pub(super) cast: Cast,
}

/// A story that is being played.
pub(super) struct Play<'a> {
    administrator: Administrator<'a>,
    staging: Staging,
    story: &'a Story,
    /// The steps that end disturbances, with their times.
    endings: Vec<(Duration, Step)>,
    /// Since when a host has needed the administrator.
    needed_since: Option<Duration>,
    /// The time by which the bystander must run again.
    bystander_deadline: Option<Duration>,
}

impl<'a> Play<'a> {
    /// Creates the play for a cluster.
    pub(super) fn new(cluster: &'a mut Cluster, staging: Staging, story: &'a Story) -> Play<'a> {
        let administrator = Administrator::new(cluster);
        Play { administrator, staging, story, endings: Vec::new(), needed_since: None, bystander_deadline: None }
    }

    /// Returns the time after which the DC gives up waiting for a story's main action.
    pub(super) fn lost_action_timeout(story: &Story) -> Duration {
        let configuration = &story.configuration;
        configuration.pace(Action::Stop).timeout + configuration.time_option("cluster-delay").unwrap_or_default()
    }

    /// Returns the time for one recovery without a slow action: an election and a join may each take as long as their timers allow.
    fn recovery_timeout(&self) -> Duration {
        let timers = ["dc-deadtime", "election-timeout", "join-integration-timeout"];
        timers.into_iter().filter_map(|name| self.story.configuration.time_option(name)).sum()
    }

    /// Returns the time that the main action adds to a story.
    fn main_timeout(&self) -> Duration {
        let pace = self.story.configuration.pace(Action::Stop);
        match self.staging.length {
            Length::Short => Duration::ZERO,
            Length::Long => pace.slow,
            Length::Timeout => Play::lost_action_timeout(self.story),
            // the action itself and the stop behind it; after a restart of the controller, a probe lies between them
            Length::Unkillable => 3 * Play::lost_action_timeout(self.story),
        }
    }

    fn now(&self) -> Duration {
        self.administrator.cluster.queue.now
    }

    /// Plays the story after [`Play::prepare`]. Returns the time from its last disturbance to the calm.
    pub(super) fn run(mut self, disturbances: &[(Duration, Disturbance)]) -> Result<Duration, Flaw> {
        for step in &self.story.trigger {
            self.administrator.take_step(*step)?;
        }
        // the trigger's own time is no moment: its commands have not arrived yet
        self.administrator.cluster.moments.clear();
        let mut next_look = self.now() + POLL_INTERVAL;
        for (at, disturbance) in disturbances {
            while next_look <= *at {
                self.look_at(next_look)?;
                next_look += POLL_INTERVAL;
            }
            self.administrator.cluster.run_until(*at)?;
            self.disturb(*disturbance)?;
        }
        let begin = self.now();
        let recoveries = u32::try_from(disturbances.len()).expect("few disturbances").max(1);
        let ended = self.endings.iter().map(|(at, _)| *at).fold(begin, Duration::max);
        let deadline = ended + self.main_timeout() + recoveries * self.recovery_timeout() + REACTION + WATCH;
        loop {
            self.look_at(next_look)?;
            self.check_levels(disturbances)?;
            match self.find_flaw()? {
                None => return Ok(self.now() - begin),
                Some(flaw) if self.now() > deadline => return Err(flaw),
                Some(_) => next_look = self.now() + POLL_INTERVAL,
            }
        }
    }

    /// Boots the hosts, so that n1 is the oldest and becomes the DC, and takes the steps that lead to the story's begin.
    pub(super) fn prepare(mut self) -> Result<(), Flaw> {
        let cluster = &mut *self.administrator.cluster;
        for (index, node) in cluster.nodes.iter_mut().enumerate() {
            node.release = self.staging.release.parse().expect("a known release");
            let is_guest = node.is_remote() && self.story.configuration.has_guest();
            if !is_guest {
                cluster.queue.add(Duration::from_secs(index.min(1) as u64 * 3), Event::Boot(index));
            }
        }
        self.administrator.take_step(Step::CheckAll)?;
        let cluster = &mut *self.administrator.cluster;
        let main_host = if let Main::Agent(_, _, host) = self.story.main { host } else { self.staging.cast.acting };
        cluster.agent_faults.place = Some(main_host.0);
        for step in &self.story.preparation {
            self.administrator.take_step(*step)?;
            self.administrator.take_step(Step::Check)?;
        }
        self.administrator.cluster.are_attribute_daemons_busy = self.staging.story == "restore";
        let faults = &mut self.administrator.cluster.agent_faults;
        faults.is_unkillable = self.staging.length == Length::Unkillable;
        faults.delay = Some((
            self.story.main,
            match self.staging.length {
                Length::Short => None,
                Length::Long => Some(Misbehaviour::IsSlow),
                Length::Timeout | Length::Unkillable => Some(Misbehaviour::Hangs),
            },
        ));
        Ok(())
    }

    /// Begins a disturbance. If the DC is lost during a slow action on another host, the bystander must not wait for that.
    fn disturb(&mut self, disturbance: Disturbance) -> Result<(), Flaw> {
        let (now, cluster) = (self.now(), &self.administrator.cluster);
        let is_elsewhere = matches!(self.story.main, Main::Agent(_, _, host) if host != self.staging.cast.dc);
        let is_first = cluster.observer.last_disturbance <= cluster.main_begin.unwrap_or_default();
        let is_in_flight =
            cluster.main_begin.is_some_and(|begin| now < begin + self.main_timeout().min(self.recovery_timeout()));
        let tests_bystander = disturbance == Disturbance::Power(Victim::Dc) && is_elsewhere && is_in_flight && is_first;
        self.bystander_deadline = tests_bystander.then(|| now + self.recovery_timeout() / 3);
        let ending = disturbance.begin(&mut self.administrator, self.staging.cast)?;
        self.endings.extend(ending.map(|(delay, step)| (now + delay, step)));
        Ok(())
    }

    /// Lets time pass, and then does what an administrator would.
    fn look_at(&mut self, time: Duration) -> Result<(), Flaw> {
        self.administrator.wait(time - self.now())?;
        for (_, step) in self.endings.clone().into_iter().filter(|(at, _)| *at <= time) {
            self.end_disturbance(step)?;
        }
        let cluster = &*self.administrator.cluster;
        // the fault that has cut a host off in the story itself ends with its fencing
        let is_repaired = |step: &Step| matches!(step, Step::Split(Host(node)) if cluster.nodes[*node].is_cut_off && !cluster.nodes[*node].has_power);
        if self.story.trigger.iter().any(is_repaired) {
            self.administrator.take_step(Step::Heal)?;
        }
        self.restart_hosts()?;
        let runs = self.administrator.cluster.nodes.iter().any(|node| node.resources.contains_key(&Story::BYSTANDER));
        match self.bystander_deadline.take_if(|deadline| runs || *deadline < time) {
            Some(_) if !runs => Err((Rule::InTime, "the lost DC's resource waits for an unrelated action".to_owned())),
            _ => Ok(()),
        }
    }

    /// Takes a step that ends a disturbance. A command waits for a DC that reaches all members, and runs there.
    fn end_disturbance(&mut self, ending: Step) -> Result<(), Flaw> {
        let cluster = &*self.administrator.cluster;
        let step = match (ending, cluster.find_dc()) {
            (Step::Run(_, command), Some(dc)) if cluster.network.is_in_full_ring(dc) => Step::Run(Host(dc), command),
            (Step::Run(..), _) => return Ok(()),
            _ => ending,
        };
        self.endings.retain(|(_, other)| *other != ending);
        self.administrator.take_step(step)
    }

    /// Returns whether a host waits for the administrator.
    fn is_administrator_needed(&self) -> bool {
        let cluster = &self.administrator.cluster;
        let has_ended = |node: usize| cluster.nodes[node].is_stopped || !cluster.has_cluster_layer(node);
        let lacks_quorum = cluster.members().iter().filter(|node| node.is_kept_off).count() > 1;
        let cannot_heal =
            cluster.nodes.iter().any(|node| node.is_cut_off) && cluster.members().iter().any(|node| node.is_kept_off);
        lacks_quorum
            || cannot_heal
            || self.find_host_without_disks().is_some()
            || (0..cluster.nodes.len()).any(|node| cluster.nodes[node].has_power && has_ended(node))
    }

    /// Returns a host whose resources run on without disks. It may not have heard of its fencing.
    fn find_host_without_disks(&self) -> Option<Host> {
        let judge = &self.administrator.cluster.judge;
        Host::MEMBERS.into_iter().find(|host| judge.needs_reboot(*host))
    }

    /// Starts or reboots the hosts that have needed it for some time. Without that, members that are off stay so.
    fn restart_hosts(&mut self) -> Result<(), Flaw> {
        let now = self.now();
        self.needed_since = self.is_administrator_needed().then(|| self.needed_since.unwrap_or(now));
        if self.needed_since.take_if(|since| now >= *since + REACTION).is_none() {
            return Ok(());
        }
        self.administrator.cluster.record_step(Step::Repair);
        self.administrator.cluster.restart_ended_daemons();
        if let Some(Host(node)) = self.find_host_without_disks() {
            self.administrator.cluster.reboot(node);
        }
        for host in Host::MEMBERS {
            if self.administrator.cluster.nodes[host.0].is_kept_off && self.is_administrator_needed() {
                self.administrator.take_step(Step::Boot(host))?;
            }
        }
        Ok(())
    }

    /// Checks that fencing has begun with the first level. A fencer may skip a level whose device it has given to a lost peer.
    fn check_levels(&self, disturbances: &[(Duration, Disturbance)]) -> Result<(), Flaw> {
        let keeps_peers = matches!(disturbances, [] | [(_, Disturbance::Kill(Victim::Dc, Daemon::Fencer))]);
        match self.administrator.cluster.first_device.as_deref() {
            Some("power") if self.staging.story == "levels" && keeps_peers => {
                Err((Rule::Fencing, "the first level was not tried".to_owned()))
            }
            _ => Ok(()),
        }
    }

    /// Returns why the story has not ended well yet.
    fn find_flaw(&mut self) -> Result<Option<Flaw>, Flaw> {
        let cluster = &self.administrator.cluster;
        let is_booting = cluster.nodes.iter().any(|node| !node.has_power && !node.is_kept_off);
        // a remote node waits for the end of its connection, and does not notice that the other side has lost its power
        let is_any_off = cluster.members().iter().any(|node| node.is_kept_off);
        let mut running = cluster.nodes.iter().filter(|node| node.has_power && !(node.is_remote() && is_any_off));
        let is_stopping = running.any(|node| node.is_stopping);
        if is_booting || is_stopping || self.is_administrator_needed() || !self.endings.is_empty() {
            return Ok(Some((Rule::InTime, "a host is not back".to_owned())));
        }
        Ok(self
            .administrator
            .watch(false)?
            .or_else(|| self.find_stopped_resource())
            .or_else(|| self.find_false_failure()))
    }

    /// Returns a flaw if a resource does not run, or is not promoted, although nothing prevents that.
    fn find_stopped_resource(&self) -> Option<Flaw> {
        let judge = &self.administrator.cluster.judge;
        let is_disabled = |resource: &Resource| {
            let disables = |step: &Step| matches!(step, Step::Run(_, Command::Disable(other)) if other.top_id() == resource.top_id());
            self.story.trigger.iter().any(disables)
        };
        let role = |resource: Resource| if resource == Resource::Store { Role::Promoted } else { Role::Started };
        let mut resources = self.story.configuration.resources().iter().filter(|resource| !is_disabled(resource));
        let resource = resources.find(|resource| judge.hosts_with(**resource, role(**resource)).is_empty())?;
        Some((Rule::Running, format!("{} is {:?} nowhere", resource.id(), role(*resource))))
    }

    /// Returns a flaw if the CIB has a failure of a resource on a member, although none of its actions has failed. On a remote node,
    /// they fail with the connection.
    fn find_false_failure(&self) -> Option<Flaw> {
        let cluster = &self.administrator.cluster;
        let dc = cluster.find_dc()?;
        let status = cluster.read_status(dc, cluster.nodes[dc].current_cib()?.clone());
        let on_members = status.failures.iter().filter(|failure| !status.is_guest_or_remote(failure.node));
        let mut failed = on_members
            .filter_map(|failure| cluster.configuration().resource(&status.resources.definition(failure.rsc).id));
        let resource = failed.find(|resource| !cluster.judge.has_failed(*resource))?;
        Some((Rule::Truth, format!("the CIB says that {} has failed", resource.id())))
    }
}
