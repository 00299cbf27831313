//! Carries out the steps of a scenario. [`Step`] says what each one means.

use super::{
    calm,
    cib::Cib,
    commands::write_command,
    expect,
    hosts::{Hosts, Result, Stacks, configuration_of},
    shell,
    status::Status,
    timeline::{FIRST_PHASE, LAST_PHASE},
    watch::{Attempt, State, TIMEOUT, Watch},
};
use scenario::{
    Action, Command, Daemon, Feature, Host, Misbehaviour, Pattern, Resource, Role, Scenario, Step, Text, Venue,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    ops::{ControlFlow, Range},
    path::Path,
    time::{Duration, SystemTime},
};
use testkit::lan::Disk;

/// The name of the scenario's copy among the logs.
pub(crate) const FILE: &str = "steps.scenario";
/// The first DC, if the scenario is a script.
const FIRST: Host = Host(0);
/// Every recurring monitor runs within this time.
const MONITORED: Duration = Duration::from_secs(6);
/// Maximum number of rounds of a [`Step::While`].
const ROUNDS_MAX: usize = 20;

/// What a run is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// It fails at the first step that does not work.
    Test,
    /// It records such steps and the state after each phase, to be compared with another run. Has the value of `disabled-safeguards`.
    Comparison(&'static str),
}

/// A cluster in the middle of a scenario.
struct Run<'a> {
    scenario: &'a Scenario,
    purpose: Purpose,
    /// The failures that `crm_mon` has shown.
    failures: BTreeSet<String>,
    /// The offset in the timeline from which [`Step::Await`] looks.
    mark: usize,
    /// The offset at which the current phase began.
    phase: usize,
    watch: Watch<'a>,
}

/// Runs a scenario with logs in `directory`, and returns its timeline. `stacks` has an entry for each node.
pub(crate) fn run(
    scenario: &Scenario,
    stacks: BTreeMap<Host, Stacks>,
    purpose: Purpose,
    directory: &Path,
) -> xtask::Result<String> {
    scenario.check_venue(Venue::Hosts)?;

    let play = || {
        let watch = Watch::new(scenario, Hosts::new(scenario, stacks, directory)?)?;
        fs::write(directory.join(FILE), scenario.to_string())?;
        Run { scenario, purpose, failures: BTreeSet::new(), mark: 0, phase: 0, watch }.play()
    };
    play().map_err(|error| format!("{error}\n    logs and {FILE} are in {}", directory.display()))
}

/// Returns the index of the [`Step::End`] of the loop that begins at `start`.
fn end_of_loop(scenario: &Scenario, start: usize) -> usize {
    let mut depth = 0;
    let length = scenario.steps[start..].iter().position(|(_, step)| {
        depth += step.nesting();
        depth == 0
    });
    start + length.expect("the parser demands an end")
}

impl Run<'_> {
    fn report(&self, text: &str) -> Result<()> {
        Ok(self.watch.timeline.report("-", text)?)
    }

    fn play(&mut self) -> Result<String> {
        self.report(&format!("phase {FIRST_PHASE}"))?;
        self.report(&format!("note the wall clock is @{:.2}", SystemTime::UNIX_EPOCH.elapsed()?.as_secs_f64()))?;
        self.form_cluster().map_err(|error| format!("set-up: {error}"))?;

        let _has_ended_early = self.take_steps(0..self.scenario.steps.len(), None)?;

        if self.purpose != Purpose::Test {
            self.report(&format!("phase {LAST_PHASE}"))?;
            self.watch.pass(MONITORED)?;
            let status = calm::query_status(&mut self.watch)?;
            self.report_failures(&status)?;
            for (node, state) in &status.shown {
                self.watch.timeline.report(node, &format!("shown {state}"))?;
            }
            self.report_cibs()?;
        }
        self.watch.pass(Duration::ZERO)?;
        Ok(self.watch.timeline.text().to_owned())
    }

    /// Starts all nodes. They have their resources and start together. Only a script's cluster is empty, and forms around n1.
    fn form_cluster(&mut self) -> Result<()> {
        if self.scenario.features.contains(&Feature::NoCluster) {
            return self.scenario.hosts().iter().try_for_each(|host| self.watch.power_on(*host, Disk::Kept));
        }

        let is_script = self.scenario.is_script();
        let mut cib =
            if is_script { include_str!("files/first-cib.xml").to_owned() } else { configuration_of(self.scenario) };
        if let Purpose::Comparison(disabled) = self.purpose {
            let pair = format!("<nvpair id='scenario-safeguards' name='disabled-safeguards' value='{disabled}'/>");
            cib = cib.replace(
                "</crm_config>",
                &format!("<cluster_property_set id='scenario-comparison'>{pair}</cluster_property_set></crm_config>"),
            );
        }
        fs::write(self.watch.hosts.directory.join("cib.xml"), cib)?;

        let hosts = self.scenario.hosts();
        self.start_ring(hosts)?;
        if !is_script {
            // The remote node must listen before the members start, or they would fence it.
            return hosts.iter().rev().try_for_each(|host| {
                self.remove_software(*host)?;
                self.watch.hosts.set_up(*host, "cib")?;
                self.start_pacemaker(*host)
            });
        }

        self.watch.hosts.set_up(FIRST, "cib")?;
        for group in [&hosts[..1], &hosts[1..]] {
            group.iter().try_for_each(|host| self.start_pacemaker(*host))?;
            self.watch.retry(TIMEOUT, calm::idle_status)??;
        }
        Ok(())
    }

    /// Makes the probes fail of a resource whose software a host lacks.
    fn remove_software(&self, host: Host) -> Result<()> {
        for resource in Resource::ALL {
            if let Some(code) = self.scenario.configuration.missing_software_code(resource, host) {
                self.order(&format!("{}.probe.{host:?}", resource.id()), &format!("always 0 {code}"))?;
            }
        }
        Ok(())
    }

    /// Takes the steps with these indexes. `node` is that of the loop around them. Breaks if the scenario ends early.
    fn take_steps(&mut self, mut indexes: Range<usize>, node: Option<Host>) -> Result<ControlFlow<()>> {
        let scenario = self.scenario;
        while let Some(index) = indexes.next() {
            let (pause, step) = scenario.steps[index];
            let step = node.map_or(Ok(step), |node| step.for_host(node, &scenario.configuration))?;
            if let Step::EndUnlessSystole(host) = step
                && !self.watch.hosts.stacks[&host].installed.member.is_systole()
            {
                return Ok(ControlFlow::Break(()));
            }

            let locate = |error| format!("{}: {step}: {error}", scenario.places[index]);
            self.take_step(pause, step).map_err(locate)?;
            if let Step::ForEach(Text(text)) | Step::While(Text(text)) = step {
                indexes.start = end_of_loop(scenario, index);
                let repeats = matches!(step, Step::While(_));
                if self.take_loop(text, repeats, index + 1..indexes.start).map_err(locate)?.is_break() {
                    return Ok(ControlFlow::Break(()));
                }
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Takes the steps of `body` for each node that a command prints. If the loop `repeats`, it asks again until there is none.
    fn take_loop(&mut self, command: &str, repeats: bool, body: Range<usize>) -> Result<ControlFlow<()>> {
        for _ in 0..=ROUNDS_MAX {
            let nodes = shell::choose_nodes(&mut self.watch, command)?;
            for node in &nodes {
                if self.take_steps(body.clone(), Some(*node))?.is_break() {
                    return Ok(ControlFlow::Break(()));
                }
            }
            if nodes.is_empty() || !repeats {
                return Ok(ControlFlow::Continue(()));
            }
        }
        Err(format!("the loop has not ended after {ROUNDS_MAX} rounds").into())
    }

    fn take_step(&mut self, pause: Duration, step: Step) -> Result<()> {
        self.watch.pass(pause)?;
        if !matches!(step, Step::Phase(_)) {
            self.report(&format!("step {step}"))?;
        }
        self.watch.record(|judge| judge.record_step(step));

        match self.perform(step)? {
            Err(_) if self.purpose != Purpose::Test => self.report(&format!("trouble with {step}")),
            attempt => Ok(attempt?),
        }
    }

    /// Carries out a step. The inner error says why it has not worked, although the run could go on.
    fn perform(&mut self, step: Step) -> Result<Attempt> {
        let watch = &mut self.watch;
        let phase = &watch.timeline.text()[self.phase..];
        match step {
            Step::Shell(Text(text)) => return self.run_command(self.watch.console().unwrap_or(FIRST), text),
            Step::ShellOn(host, Text(text)) => return self.run_command(host, text),
            Step::ShellOnAll(Text(text)) => return shell::run_on_all(watch, text),
            Step::AwaitAll(Text(text)) => return shell::await_on_all(watch, text),
            Step::Spawn(host, Text(text)) => watch.spawn(host, text, None)?,
            Step::Run(host, command) => {
                let target = if let Command::Fence(target) = command { Some(target) } else { None };
                watch.spawn(host, &write_command(command), target)?;
            }

            Step::Misbehave(resource, action, how) => self.misbehave(resource, action, how)?,
            Step::Crash(resource) => {
                if let Some(host) = watch.judge()?.hosts_with(resource, Role::Started).first() {
                    watch.query(*host, &format!("set_role {} Stopped", resource.id()))?;
                }
            }
            Step::Kill(host, daemon) => self.signal(host, daemon, "KILL").map(drop)?,
            Step::Freeze(host, daemon) => self.signal(host, daemon, "STOP").map(drop)?,
            Step::Thaw(host) => watch.query(host, "pkill -CONT '^(corosync|pacemaker)'").map(drop)?,
            Step::StepClock(host, seconds) => {
                watch.unless_lost(host, |hosts| hosts.step_clock(host, seconds)).map(drop)?;
            }
            Step::Split(host) => {
                watch.hosts.split(host);
                watch.split.insert(host);
            }
            Step::CutPath(_) | Step::BadNetwork | Step::Reboot(..) => unreachable!("refused before the run"),
            Step::Heal => watch.heal(),
            Step::BreakSwitch(is_broken) => {
                fs::write(watch.hosts.directory.join("broken-switch"), if is_broken { "yes" } else { "" })?;
            }

            Step::Stop(host) => self.stop(host)?,
            Step::StopPacemaker(host) => return self.stop_pacemaker(host),
            Step::Start(host) => watch.restart_stopped(host)?,
            Step::PowerOff(host) => watch.power_off(host)?,
            Step::Lose(resource) => {
                if let Some(host) = watch.judge()?.hosts_with(resource, Role::Started).first() {
                    watch.power_off(*host)?;
                }
            }
            Step::Boot(host) if watch.state(host) == State::Off => watch.boot(host, Disk::Kept)?,
            Step::Boot(_) | Step::EndUnlessSystole(_) | Step::ForEach(_) | Step::While(_) | Step::End => {}
            Step::ShutDown(hosts) => return self.shut_down(hosts),
            Step::BringUp(hosts) => {
                self.start_ring(hosts)?;
                hosts.iter().try_for_each(|host| self.start_pacemaker(*host))?;
            }
            Step::SwapStack(host) => {
                watch.hosts.swap_stack(host);
                watch.power_off(host)?;
            }
            // Only a boot changes a host's programs. The resources are files outside the host, and do not notice it.
            Step::SwapStackInPlace(host) => {
                watch.hosts.swap_stack(host);
                watch.power_on(host, Disk::Kept)?;
            }
            Step::Remove(host) => self.remove(host)?,
            Step::Add(host, id) => {
                self.set_node_id(host, Some(id))?;
                self.watch.boot(host, Disk::Wiped)?;
            }

            Step::AwaitCommands if !self.scenario.is_script() => watch.insist(|watch| Ok(watch.check_commands()))?,
            Step::AwaitCommands => return watch.retry(TIMEOUT, |watch| Ok(watch.check_commands())),
            Step::Await(pattern) => return self.await_event(pattern),
            Step::Repair => self.repair()?,
            Step::Check | Step::CheckAll => watch.insist(|watch| calm::check(watch, step == Step::CheckAll))?,
            Step::AwaitHealth(_) => {
                watch.insist(calm::check_health)?;
                watch.judge()?.record_health();
            }
            Step::BusyUsers => self.start_users()?,
            Step::Recover => self.end_faults()?,
            Step::Settle => match calm::settle(watch)? {
                Ok(status) => self.report_failures(&status)?,
                Err(flaw) => return Ok(Err(flaw)),
            },

            Step::Phase(name) => self.begin_phase(name)?,
            Step::ExpectOrder(patterns) => return Ok(expect::order(phase, patterns)),
            Step::ExpectNone(pattern) => return Ok(expect::none(phase, pattern)),
            Step::ExpectExactly(patterns) => return Ok(expect::exactly(phase, patterns)),
        }
        Ok(Ok(()))
    }

    fn run_command(&mut self, host: Host, text: &str) -> Result<Attempt> {
        self.mark = self.watch.timeline.text().len();
        self.watch.run(host, text)
    }

    fn await_event(&mut self, pattern: Pattern) -> Result<Attempt> {
        let timeout = self.scenario.await_timeout.unwrap_or(TIMEOUT);
        let found =
            self.watch.retry(timeout, |watch| Ok(expect::find(&watch.timeline.text()[self.mark..], pattern)))?;
        Ok(found.map(|length| self.mark += length))
    }

    fn begin_phase(&mut self, name: &str) -> Result<()> {
        if self.purpose != Purpose::Test {
            self.report_cibs()?;
        }
        self.phase = self.watch.timeline.text().len();
        self.mark = self.phase;
        self.report(&format!("phase {name}"))
    }

    /// Gives the agents an order, as `order` in `functions.sh` does.
    fn order(&self, call: &str, text: &str) -> Result<()> {
        let draft = self.watch.hosts.directory.join("orders/draft");
        fs::write(&draft, format!("{text}\n"))?;
        Ok(fs::rename(&draft, draft.with_file_name(call))?)
    }

    fn misbehave(&self, resource: Resource, action: Action, how: Misbehaviour) -> Result<()> {
        let configuration = &self.scenario.configuration;
        let order = match how {
            Misbehaviour::Fails if action.is_void_on_failure() && !configuration.has_late_failures() => "once 0 1",
            Misbehaviour::Fails => "once 0 late",
            Misbehaviour::Hangs => "once infinity",
            Misbehaviour::IsDegraded => "once 0 degraded",
            Misbehaviour::IsSlow => &format!("once {}", configuration.pace(action).slow.as_secs_f64()),
        };
        self.order(&format!("{}.{}.any", resource.id(), action.name()), order)
    }

    /// Repairs agents and hosts, until the cluster is idle.
    fn repair(&mut self) -> Result<()> {
        for order in fs::read_dir(self.watch.hosts.directory.join("orders"))?.flatten() {
            if order.path().extension().is_some_and(|node| node == "any") {
                let _ignored = fs::remove_file(order.path()); // an agent may have taken it
            }
        }
        self.watch.insist(calm::repair)
    }

    /// Makes the users busy. Each member's user changes an attribute, until the member loses its power or the faults end.
    fn start_users(&mut self) -> Result<()> {
        self.watch.has_busy_users = true;
        for host in self.watch.members() {
            let changes = r#"while [ -e "$SHARED/busy" ]; do attrd_updater --name colour --update "$(date +%s)" || :; sleep 5; done"#;
            self.watch.query(host, &format!(r#"touch "$SHARED/busy"; ({changes}) >/dev/null 2>&1 &"#))?;
        }
        Ok(())
    }

    /// Ends all faults of hosts and of the network.
    fn end_faults(&mut self) -> Result<()> {
        let watch = &mut self.watch;
        let _ignored = fs::remove_file(watch.hosts.directory.join("busy")); // the users may not be busy
        watch.heal();
        for &host in self.scenario.hosts() {
            watch.query(host, "pkill -CONT '^corosync'")?;
            if watch.state(host) == State::Off {
                watch.boot(host, Disk::Kept)?;
            }
        }
        // A daemon that has just been killed, or asked to stop, may not have ended yet.
        watch.insist(calm::repair)
    }

    /// Sends a signal to a daemon. Returns whether it runs.
    fn signal(&mut self, host: Host, daemon: Daemon, signal: &str) -> Result<bool> {
        // The kernel keeps 15 letters of a process's name.
        Ok(self.watch.query(host, &format!("pkill -{signal} --oldest --exact {:.15}", daemon.program(host)))?.is_some())
    }

    /// Asks a host's pacemaker to stop, if it runs.
    fn stop(&mut self, host: Host) -> Result<()> {
        if self.watch.state(host) == State::Running {
            self.watch.set_state(host, State::Stopping);
            if !self.signal(host, Daemon::Launcher, "TERM")? && self.watch.state(host) == State::Stopping {
                self.watch.set_state(host, State::Running);
            }
        }
        Ok(())
    }

    fn stop_pacemaker(&mut self, host: Host) -> Result<Attempt> {
        self.watch.set_state(host, State::Stopping);
        if let flaw @ Err(_) = self.watch.run(host, "pacemakerd --shutdown")? {
            return Ok(flaw);
        }
        self.watch.retry(TIMEOUT, |watch| match watch.state(host) {
            State::Stopped => Ok(Ok(())),
            state => Ok(Err(format!("{host:?} is {state:?}"))),
        })
    }

    /// Stops the daemons of these hosts in the order of their units.
    fn shut_down(&mut self, hosts: &[Host]) -> Result<Attempt> {
        let mut stops = Vec::new();
        for &host in hosts {
            if self.watch.state(host).has_power() {
                let daemons = if host.is_remote() { "pacemaker-remot sbd" } else { "pacemakerd sbd corosync" };
                self.watch.set_state(host, State::Idle);
                stops.push((
                    host,
                    self.watch.start(host, &format!("for name in {daemons}; do end_process $name; done"))?,
                ));
            }
        }

        let mut attempt = Ok(());
        for (host, child) in stops {
            if !self.watch.finish(child, TIMEOUT)? {
                attempt = Err(format!("{host:?} has not stopped cleanly"));
                if self.watch.state(host) == State::Idle {
                    self.watch.set_state(host, State::Stopping);
                }
            }
        }
        Ok(attempt)
    }

    /// Boots these hosts and starts corosync where that is needed. Waits for the ring, with which pacemaker would race.
    fn start_ring(&mut self, hosts: &[Host]) -> Result<()> {
        let watch = &mut self.watch;
        for &host in hosts {
            if !watch.state(host).has_power() {
                watch.power_on(host, Disk::Kept)?;
            }
        }

        let new: Vec<Host> =
            hosts.iter().copied().filter(|host| !host.is_remote() && watch.state(*host) == State::Idle).collect();
        new.iter().try_for_each(|host| watch.hosts.start_corosync(*host))?;
        if new.len() == watch.hosts.cluster.size() {
            return Ok(watch.hosts.cluster.await_ring(&(0..new.len()).collect::<Vec<_>>())?);
        }
        for host in new {
            // The node may be alone.
            watch.run(host, "for try in $(seq 30); do ! corosync-quorumtool -s || break; sleep 0.3; done")??;
        }
        Ok(())
    }

    /// Starts pacemaker and sbd after [`Run::start_ring`], unless they run.
    fn start_pacemaker(&mut self, host: Host) -> Result<()> {
        let watch = &mut self.watch;
        if watch.state(host) != State::Idle {
            return watch.restart_stopped(host);
        }

        watch.set_state(host, State::Running);
        if host.is_remote() {
            watch.hosts.start_pacemaker(host)?;
            watch.run(host, "until listens 3121; do sleep 0.2; done")??;
            return watch.hosts.start_sbd(host);
        }
        watch.hosts.start_sbd(host)?;
        watch.hosts.start_pacemaker(host)
    }

    /// Repeats a shell command on the first member with power, until it succeeds.
    fn insist(&mut self, text: &str) -> Result<()> {
        self.watch.insist(|watch| {
            let host = watch.members().first().copied().unwrap_or(FIRST);
            Ok(watch.query(host, text)?.map(drop).ok_or_else(|| format!("`{text}` fails on {host:?}")))
        })
    }

    /// Changes a member's entry in corosync.conf, and makes all members reload the file.
    fn set_node_id(&mut self, host: Host, id: Option<u32>) -> Result<()> {
        self.watch.hosts.set_node_id(host, id)?;
        self.insist("corosync-cfgtool -R")
    }

    /// Stops a member, turns it off and removes it from the cluster.
    fn remove(&mut self, host: Host) -> Result<()> {
        self.stop(host)?;
        self.watch.insist(|watch| {
            Ok(if watch.state(host) == State::Stopping { Err(format!("{host:?} does not stop")) } else { Ok(()) })
        })?;
        self.watch.query(host, "corosync-cfgtool -H --force")?;
        self.watch.power_off(host)?;

        self.insist(&format!("nodes=$(corosync-quorumtool -l) && ! echo \"$nodes\" | grep -w {host:?}"))?;
        self.set_node_id(host, None)?;
        self.insist(&format!("crm_node --force --remove {host:?}"))
    }

    /// Reports the failures that a status shows for the first time.
    fn report_failures(&mut self, status: &Status) -> Result<()> {
        for failure in &status.failures {
            if self.failures.insert(failure.clone()) {
                self.report(&format!("failure {failure}"))?;
            }
        }
        Ok(())
    }

    /// Reports the node attributes, and a checksum of each running member's CIB.
    fn report_cibs(&mut self) -> Result<()> {
        let watch = &mut self.watch;
        let members: Vec<Host> = watch.members().into_iter().filter(|host| watch.is_expected(*host)).collect();
        let checksum = |cib: Option<&Cib>| cib.map_or(0, Cib::checksum);

        // An update may arrive between two queries.
        let mut copies = BTreeMap::new();
        for _ in 0..3 {
            for host in &members {
                let xml = watch.query(*host, "timeout 10 cibadmin --query | tee \"$SHARED/$NODE.cib.xml\"")?;
                copies.insert(host.name(), xml.as_deref().and_then(Cib::parse));
            }
            if copies.values().map(|cib| checksum(cib.as_ref())).collect::<BTreeSet<_>>().len() <= 1 {
                break;
            }
            watch.pass(Duration::from_secs(1))?;
        }

        for (node, cib) in &copies {
            watch.timeline.report(node, &format!("cib {:x}", checksum(cib.as_ref())))?;
        }
        for [node, name, value] in copies.values().flatten().next().map_or_default(Cib::node_attributes) {
            watch.timeline.report(node, &format!("attribute {name} {value}"))?;
        }
        Ok(())
    }
}
