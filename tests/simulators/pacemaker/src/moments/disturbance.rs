//! What can happen to a cluster during a story.

use crate::{Cluster, administration::Administrator, part::Part};
use core_peers::election::{self, Election};
use scenario::{Cast, Command, Configuration, Daemon, Flaw, Host, Section, Step};
use std::time::Duration;

/// The member that is neither the DC nor the acting one, in most casts.
pub(super) const THIRD: Host = Host(2);
/// Duration of a split. Corosync notices it.
const SPLIT: Duration = Duration::from_secs(6);
/// Duration of maintenance.
const MAINTENANCE: Duration = Duration::from_secs(30);

/// The host that a disturbance hits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Victim {
    Dc,
    Acting,
    Third,
    Remote,
}

/// A disturbance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Disturbance {
    /// The host loses its power, and stays off.
    Power(Victim),
    Kill(Victim, Daemon),
    /// A member calls an election, as one of the reference does after `dc-deadtime`. The DC wins it.
    Election,
    /// [`THIRD`] boots. It has been off since before the story.
    Join,
    Replace(Section),
    /// `crm_resource --refresh` for all resources.
    Refresh,
    /// Maintenance mode is on for a while.
    Maintenance,
    /// Pacemaker is asked to stop, and is started again when it has.
    Stop(Victim),
    /// The host is cut off for a while.
    Split(Victim),
}

impl Disturbance {
    /// Returns all disturbances.
    pub(super) fn all() -> Vec<Disturbance> {
        let mut all = [Victim::Dc, Victim::Acting, Victim::Third, Victim::Remote].map(Disturbance::Power).to_vec();
        for victim in [Victim::Dc, Victim::Acting] {
            let daemons = [Daemon::Corosync, Daemon::Launcher].into_iter().chain(Daemon::CHILDREN);
            // only the DC calls its scheduler
            let daemons = daemons.filter(|daemon| victim == Victim::Dc || *daemon != Daemon::Scheduler);
            all.extend(daemons.map(|daemon| Disturbance::Kill(victim, daemon)));
            all.extend([Disturbance::Stop(victim), Disturbance::Split(victim)]);
        }
        all.push(Disturbance::Kill(Victim::Remote, Daemon::Executor));
        all.extend(Section::ALL.map(Disturbance::Replace));
        all.extend([Disturbance::Election, Disturbance::Join, Disturbance::Refresh, Disturbance::Maintenance]);
        all
    }

    /// Returns its part of a case's name.
    pub(super) fn name(self) -> String {
        let name = match self {
            Disturbance::Power(victim) => format!("{victim:?}-power"),
            Disturbance::Kill(victim, daemon) => format!("{victim:?}-{daemon:?}"),
            Disturbance::Stop(victim) => format!("{victim:?}-stop"),
            Disturbance::Split(victim) => format!("{victim:?}-split"),
            Disturbance::Replace(section) => format!("replace-{}", section.name()),
            _ => format!("{self:?}"),
        };
        name.to_lowercase()
    }

    /// Returns whether it means something in a story, and is no mistake of the administrator.
    pub(super) fn fits(self, story: &str, configuration: &Configuration) -> bool {
        match self {
            Disturbance::Power(Victim::Remote) | Disturbance::Kill(Victim::Remote, _) => {
                configuration.hosts().contains(&Host::REMOTE) && !configuration.has_guest()
            }
            // systemd would start pacemaker again without a reboot, and the node would get its disks back
            Disturbance::Kill(Victim::Acting, Daemon::Launcher) => story != "disk",
            // without the third node, these stories have no quorum
            Disturbance::Join => !matches!(story, "levels" | "join"),
            // without probes, whoever deletes a history starts its resource twice
            Disturbance::Refresh => configuration.has_probes(),
            // a node that stops in maintenance leaves its resources running, and one that is cut off stays so
            Disturbance::Maintenance => !matches!(story, "shutdown" | "escalation" | "remote-restart" | "levels"),
            _ => true,
        }
    }

    /// Returns whether it makes a controller write histories anew, or forget them. Of those that only lead to a join, one does.
    pub(super) fn rewrites_histories(self) -> bool {
        match self {
            Disturbance::Kill(Victim::Dc, daemon) => matches!(daemon, Daemon::Controller | Daemon::Corosync),
            Disturbance::Kill(_, daemon) => matches!(daemon, Daemon::Controller | Daemon::Executor | Daemon::Cib),
            Disturbance::Replace(section) => section == Section::Cib,
            Disturbance::Power(victim) => victim != Victim::Third,
            _ => true,
        }
    }

    /// Carries it out. Returns the step that ends it, if there is one, with the time until then.
    pub(super) fn begin(
        self,
        administrator: &mut Administrator<'_>,
        cast: Cast,
    ) -> Result<Option<(Duration, Step)>, Flaw> {
        let dc = administrator.cluster.find_dc().map_or(cast.dc, Host);
        let host = |victim| match victim {
            Victim::Dc => dc,
            Victim::Acting => cast.acting,
            Victim::Third => THIRD,
            Victim::Remote => Host::REMOTE,
        };
        let run = |command| Step::Run(dc, command);
        let (step, end) = match self {
            Disturbance::Power(victim) => (Step::PowerOff(host(victim)), None),
            Disturbance::Kill(victim, daemon) => (Step::Kill(host(victim), daemon), None),
            Disturbance::Election => {
                administrator.cluster.call_election(usize::from(dc.0 == 0));
                return Ok(None);
            }
            Disturbance::Join => (Step::Boot(THIRD), None),
            Disturbance::Replace(section) => {
                let rack = administrator.cluster.queue.now.subsec_nanos();
                (run(Command::Push(section, rack)), None)
            }
            Disturbance::Refresh => (run(Command::Refresh(None)), None),
            Disturbance::Maintenance => {
                (run(Command::Maintenance(true)), Some((MAINTENANCE, run(Command::Maintenance(false)))))
            }
            Disturbance::Stop(victim) => (Step::Stop(host(victim)), None),
            Disturbance::Split(victim) => (Step::Split(host(victim)), Some((SPLIT, Step::Heal))),
        };
        administrator.take_step(step).map(|()| end)
    }
}

impl Cluster {
    /// Sends the vote of a member that has just started, if its controller runs.
    fn call_election(&mut self, node: usize) {
        let release = self.nodes[node].release;
        let mut election = Election::new(self.host(node), release);
        if let election::Step::Vote(vote) = election.start(self.controller_now(node, self.queue.now))
            && self.nodes[node].is_running(Part::Controller)
        {
            self.trace(&format!("{} calls an election", self.nodes[node].name));
            self.multicast(node, Part::Controller, None, vote.document(None, release));
        }
    }
}
