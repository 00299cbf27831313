//! Carries out a [`scenario::Scenario`], as `make chaos` does on real daemons.

mod calm;
pub(crate) mod forecast;
mod tools;

use crate::{Cluster, part::Part};
use core_xml::{Document, Limits};
use corosync_sim::faults::Fault;
use scenario::{Command, Daemon, Flaw, Host, Resource, Role, Rule, STEP_TIMEOUT, Step, WATCH};
use std::time::Duration;
use tools::Tools;

/// Time between two looks of the administrator at the cluster.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Time between two checks of a cluster's health.
const HEALTH_INTERVAL: Duration = Duration::from_secs(1);
/// Time in which a cluster must be healthy after the last change of a daemon, a node or the network.
const STABILIZE_TIMEOUT: Duration = Duration::from_secs(30);
/// Time in which the controllers of a new cluster only wait for a DC, by default.
const DEADTIME: Duration = Duration::from_secs(20);
/// Time in which corosync has dropped a node without power. The simulated one does not know that its id changes.
const RING_TIMEOUT: Duration = Duration::from_secs(15);
/// The CIB of a node with an empty disk.
const EMPTY_CIB: &str = "<cib crm_feature_set='3.16.1' validate-with='pacemaker-3.9' epoch='0' num_updates='0' admin_epoch='0'>\
                         <configuration><crm_config/><nodes/><resources/><constraints/></configuration><status/></cib>";

/// Returns the program that a step names. `None` for corosync.
fn part_of(daemon: Daemon) -> Option<Part> {
    let index = Daemon::CHILDREN.iter().position(|child| *child == daemon);
    index.map(|index| Part::CHILDREN[index]).or((daemon == Daemon::Launcher).then_some(Part::Launcher))
}

/// Whoever takes the steps.
pub(crate) struct Administrator<'a> {
    pub(crate) cluster: &'a mut Cluster,
    tools: Tools,
    /// The longest time that a step has waited.
    longest_wait: Duration,
}

impl Administrator<'_> {
    /// Creates the administrator of a cluster.
    pub(crate) fn new(cluster: &mut Cluster) -> Administrator<'_> {
        Administrator { cluster, tools: Tools::default(), longest_wait: Duration::ZERO }
    }

    /// Boots the cluster and takes all steps. Returns the longest time that one has waited, or the first violation.
    pub(crate) fn run(cluster: &mut Cluster, steps: &[(Duration, Step)]) -> Result<Duration, Flaw> {
        cluster.schedule_first_boots();
        Administrator::take_steps(cluster, steps)
    }

    /// Does the same with a cluster that runs already.
    pub(crate) fn take_steps(cluster: &mut Cluster, steps: &[(Duration, Step)]) -> Result<Duration, Flaw> {
        let mut administrator = Administrator::new(cluster);
        for (pause, step) in steps {
            administrator.wait(*pause)?;
            administrator.take_step(*step)?;
        }
        Ok(administrator.longest_wait)
    }

    /// Lets time pass, in which commands go on.
    pub(crate) fn wait(&mut self, duration: Duration) -> Result<(), Flaw> {
        let end = self.cluster.queue.now + duration;
        while self.cluster.queue.now < end {
            self.cluster.run_until(end.min(self.cluster.queue.now + POLL_INTERVAL))?;
            self.tools.continue_commands(self.cluster);
        }
        Ok(())
    }

    /// Waits until all commands have ended and `find_flaw` finds nothing. Fails with the flaw after the step's timeout.
    fn wait_until(&mut self, mut find_flaw: impl FnMut(&mut Self) -> Result<Option<Flaw>, Flaw>) -> Result<(), Flaw> {
        let begin = self.cluster.queue.now;
        let timeout = self.cluster.judge.step_timeout();
        loop {
            self.wait(POLL_INTERVAL)?;
            let waited = self.cluster.queue.now - begin;
            self.longest_wait = self.longest_wait.max(waited);
            match find_flaw(self)? {
                None if self.tools.are_done() => return Ok(()),
                Some(flaw) if waited > timeout => return Err(flaw),
                _ => {}
            }
        }
    }

    /// Carries out a step.
    pub(crate) fn take_step(&mut self, step: Step) -> Result<(), Flaw> {
        let cluster = &mut *self.cluster;
        cluster.trace(&format!("STEP {step}"));
        cluster.record_step(step);
        cluster.note_truth(|truth, now| truth.record_step(step, now));

        let hosts = cluster.configuration().hosts();
        let node_of = |host| hosts.iter().position(|own| *own == host).expect("a host of the scenario");
        match step {
            Step::Run(host, command) => {
                if let Command::Restart(resource) | Command::SetGeneration(resource, _) = command {
                    cluster.expect_restart(resource);
                }
                self.tools.run(cluster, node_of(host), command);
            }
            Step::Misbehave(resource, action, how) => {
                cluster.agent_faults.misbehaviours.insert((resource, action), how);
            }
            Step::Crash(resource) => {
                if let Some(host) = cluster.find_host_of(resource) {
                    cluster.set_role(node_of(host), resource, Role::Stopped);
                    cluster.observer.accept(cluster.judge.check_role(host, resource, Role::Stopped));
                    cluster.power_guests();
                }
            }
            Step::Kill(host, daemon) => match part_of(daemon) {
                Some(part) => cluster.kill_daemon(node_of(host), part),
                None => cluster.kill_corosync(node_of(host)),
            },
            Step::Freeze(host, daemon) => match part_of(daemon) {
                Some(part) => cluster.freeze_daemon(node_of(host), part),
                None => cluster.pause_corosync(node_of(host), STEP_TIMEOUT),
            },
            Step::Thaw(host) => {
                cluster.pause_corosync(node_of(host), Duration::ZERO);
                cluster.thaw_daemons(node_of(host));
            }
            Step::StepClock(host, seconds) => cluster.nodes[node_of(host)].clock_offset += i64::from(seconds),
            Step::Stop(host) => cluster.request_stop(node_of(host)),
            Step::Start(host) => {
                cluster.resume_pacemaker(node_of(host));
                cluster.start_without_disks(node_of(host));
            }
            Step::Reboot(host, time) => cluster.request_reboot(node_of(host), time),
            Step::PowerOff(host) => cluster.keep_off(node_of(host)),
            Step::Lose(resource) => {
                if let Some(host) = cluster.find_host_of(resource) {
                    cluster.keep_off(node_of(host));
                }
            }
            Step::Boot(host) => {
                cluster.nodes[node_of(host)].is_kept_off = false;
                cluster.boot(node_of(host));
            }
            Step::Split(host) => cluster.cut_off(node_of(host)),
            Step::CutPath(host) => cluster.network.inject_corosync_fault(Fault::Cut(node_of(host), 0)),
            Step::BadNetwork => cluster.network.inject_corosync_fault(Fault::Conditions),
            Step::Heal => cluster.heal(),
            Step::BreakSwitch(is_broken) => cluster.agent_faults.is_switch_broken = is_broken,
            Step::Remove(Host(node)) => return self.remove_member(node),
            Step::Add(Host(node), id) => return self.add_member(node, id),
            Step::BusyUsers => cluster.start_users(),
            Step::Recover => cluster.end_faults(),
            Step::AwaitHealth(limit) => return self.await_health(limit),
            Step::AwaitCommands => return self.wait_until(|_| Ok(None)),
            Step::Repair => {
                cluster.agent_faults.misbehaviours.clear();
                return self.wait_until(|own| Ok(own.cluster.restart_ended_daemons()));
            }
            Step::Check | Step::CheckAll => {
                return self.wait_until(|own| {
                    own.cluster.reboot_hosts_without_disks();
                    own.watch(step == Step::CheckAll)
                });
            }
            Step::Phase(_) => {}
            _ => unreachable!("a file with `{step}` is refused before it runs"),
        }
        Ok(())
    }

    /// Waits until the cluster is healthy. Fails with its flaw after `limit`, or after [`STABILIZE_TIMEOUT`] without a disturbance.
    fn await_health(&mut self, limit: Duration) -> Result<(), Flaw> {
        let begin = self.cluster.queue.now;
        if begin >= self.cluster.last_plan.max(self.cluster.observer.last_disturbance) + WATCH {
            self.cluster.check_idle_dc()?;
        }

        loop {
            self.wait(HEALTH_INTERVAL)?;
            let now = self.cluster.queue.now;
            self.longest_wait = self.longest_wait.max(now - begin);
            let Some(flaw) = self.cluster.find_health_flaw() else { break };
            let quiet_since = begin.max(DEADTIME).max(self.cluster.observer.last_disturbance);
            if now >= (begin + limit).min(quiet_since + STABILIZE_TIMEOUT) {
                return Err(flaw);
            }
        }
        self.cluster.judge.record_health();
        Ok(())
    }

    /// Watches a cluster whose DC is idle, and returns why it is not calm. Fails if the DC has left work undone.
    pub(crate) fn watch(&mut self, is_complete: bool) -> Result<Option<Flaw>, Flaw> {
        if let flaw @ Some(_) = self.cluster.find_dc_flaw() {
            return Ok(flaw);
        }
        if !self.tools.are_done() {
            return Ok(Some((Rule::Leader, "commands do not end".to_owned())));
        }
        if self.cluster.is_remote_rebooting() {
            return Ok(Some((Rule::InTime, "a remote node does not finish its reboot".to_owned())));
        }

        let before = self.cluster.progress();
        self.cluster.judge.begin_watch();
        self.wait(WATCH)?;

        let flaw = self.cluster.find_calm_flaw(is_complete);
        if flaw.is_some() && self.cluster.progress() == before {
            self.cluster.check_idle_dc()?;
        }
        Ok(flaw)
    }

    /// Stops a member, turns it off and makes the cluster forget it.
    fn remove_member(&mut self, node: usize) -> Result<(), Flaw> {
        self.cluster.request_stop(node);
        self.wait_until(|own| {
            let is_running = own.cluster.nodes[node].is_running(Part::Launcher);
            Ok(is_running.then(|| (Rule::Leader, "pacemaker does not stop".to_owned())))
        })?;
        self.cluster.keep_off(node);
        self.cluster.nodes[node].listed_id = None;
        self.wait(RING_TIMEOUT)?;
        tools::remove_node(self.cluster, usize::from(node == 0), node);
        self.wait_until(|_| Ok(None))
    }

    /// Boots a member with an empty disk under an id.
    fn add_member(&mut self, node: usize, id: u32) -> Result<(), Flaw> {
        if id != self.cluster.nodes[node].id {
            self.wait(RING_TIMEOUT)?;
        }
        let own = &mut self.cluster.nodes[node];
        own.id = id;
        own.listed_id = Some(id);
        own.disk = Document::parse(EMPTY_CIB, Limits::default()).expect("valid XML");
        own.is_kept_off = false;
        self.cluster.boot(node);
        Ok(())
    }
}

impl Cluster {
    /// Tells the judge and the observer of a step that is about to be taken.
    pub(crate) fn record_step(&mut self, step: Step) {
        self.judge.record_step(step);
        self.observer.record_step(step, self.queue.now);
    }

    /// Returns the first host on which a resource runs.
    fn find_host_of(&self, resource: Resource) -> Option<Host> {
        self.nodes.iter().find(|node| node.resources.contains_key(&resource)).map(|node| node.host)
    }

    /// Records that a user wants a resource restarted, and with it those that it is tied to.
    fn expect_restart(&mut self, resource: Resource) {
        for other in Resource::ALL.into_iter().filter(|other| self.judge.configuration().are_related(resource, *other))
        {
            let roles = self.nodes.iter().map(|node| node.resources.get(&other).copied().unwrap_or_default());
            self.harm.record_restart_request(other, &roles.collect::<Vec<_>>());
        }
    }
}
