//! Keeps a cluster running: follows its timeline, passes events to the judge, boots fenced hosts, and waits for programs.
//!
//! Whatever the driver does itself, it first reads all earlier events. So the judge gets everything in its true order.

use super::{
    hosts::{Hosts, Result},
    timeline::{Timeline, events},
};
use scenario::{Action, Flaw, Host, Judge, Role, Rule, Scenario, Step, Verdict};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    process::Child,
    thread,
    time::{Duration, Instant},
};
use testkit::lan::{self, Disk};

/// Time between two reads of the timeline.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Time before each attempt of a step that waits.
const RETRY_DELAY: Duration = Duration::from_millis(500);
/// Time in which a host boots. The others form a ring without it before.
const BOOT_TIME: Duration = Duration::from_secs(14);
/// Maximum time for a query.
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum time for a step that the judge sets no limit for.
pub(super) const TIMEOUT: Duration = Duration::from_secs(170);

/// A result, or what keeps a step from ending.
pub(super) type Attempt<T = ()> = std::result::Result<T, String>;

/// The state of a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// It has power, but is not meant to run any daemon.
    Idle,
    /// Its daemons were started.
    Running,
    /// Its pacemaker was asked to stop.
    Stopping,
    /// Its pacemaker has stopped as requested.
    Stopped,
    /// Its pacemaker or corosync has ended otherwise.
    Broken,
    /// It has no power until this time.
    Booting(Instant),
    /// It has no power until a step boots it.
    Off,
}

impl State {
    pub(super) fn has_power(self) -> bool {
        !matches!(self, State::Booting(_) | State::Off)
    }

    /// Returns whether its daemons were started, and no step has ended them.
    pub(super) fn is_started(self) -> bool {
        matches!(self, State::Running | State::Stopping | State::Broken)
    }
}

/// Returns the message for a violation.
pub(super) fn describe((rule, how): Flaw) -> String {
    format!("{rule:?}: {how}")
}

/// Passes an agent's event to the judge, unless that does not know its resource.
fn judge_event(judge: &mut Judge, host: Host, words: &[&str]) -> Verdict {
    let resource = words.get(1).and_then(|id| judge.configuration().resource(id));
    let action = words.get(2).and_then(|name| Action::named(name));

    match (words, resource, action) {
        (["call", ..], Some(resource), Some(action)) => judge.check_begin(host, resource, action)?,
        (["done", .., code], Some(resource), Some(action)) => {
            judge.check_end(host, resource, action, (judge.role(resource, host), i32::from(*code != "0")))?;
        }
        (["misbehaves", ..], Some(resource), Some(action)) => judge.record_failed_action(host, resource, action),
        (["role", _, "Stopped"], Some(resource), _) => judge.check_role(host, resource, Role::Stopped)?,
        (["role", _, "Started"], Some(resource), _) => judge.check_role(host, resource, Role::Started)?,
        (["role", _, "Promoted"], Some(resource), _) => judge.check_role(host, resource, Role::Promoted)?,
        (["monitor", _, interval], Some(resource), _) => {
            judge.record_monitor(host, resource, Duration::from_millis(interval.parse().unwrap_or(0)));
        }
        (["attempt", target, outlet], ..) => judge.check_outlet(outlet, target).map(drop)?,
        (["attempt", target], ..) => judge.check_outlet("", target).map(drop)?,
        (["fenced", "from", "disks"], ..) => judge.record_cut_off(host),
        (["unfence", _, outlet, "storage"], ..) => {
            let target = Host::at_outlet(outlet);
            judge.check_unfencing(
                target.ok_or((Rule::Unfencing, format!("a fence agent got the outlet `{outlet}`")))?,
            )?;
        }
        _ => {}
    }
    Ok(())
}

/// A command that runs.
struct Running {
    child: Child,
    text: String,
    /// The host that it fences.
    target: Option<Host>,
}

/// A cluster and what is known about it.
pub(super) struct Watch<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) timeline: Timeline,
    /// A script has none.
    judge: Option<Judge>,
    states: BTreeMap<Host, State>,
    /// The hosts that are cut off from the others.
    pub(super) split: BTreeSet<Host>,
    /// The hosts that were fenced from their disks since they booted.
    diskless: BTreeSet<Host>,
    commands: Vec<Running>,
    /// Whether users start Pacemaker again where it has stopped as requested.
    pub(super) has_busy_users: bool,
    pub(super) hosts: Hosts<'a>,
}

impl<'a> Watch<'a> {
    /// Begins to watch hosts that have not booted yet.
    pub(super) fn new(scenario: &'a Scenario, hosts: Hosts<'a>) -> Result<Self> {
        let mut judge = Judge::new(&scenario.configuration);
        if !hosts.stacks.values().all(|own| own.installed.member.is_systole()) {
            judge.accept_kills();
        }
        Ok(Watch {
            scenario,
            timeline: Timeline::follow(hosts.directory)?,
            judge: (!scenario.is_script()).then_some(judge),
            states: BTreeMap::new(),
            split: BTreeSet::new(),
            diskless: BTreeSet::new(),
            commands: Vec::new(),
            has_busy_users: false,
            hosts,
        })
    }

    /// Returns the judge, for a step that needs one.
    pub(super) fn judge(&mut self) -> Result<&mut Judge> {
        Ok(self.judge.as_mut().ok_or("a script has no judge")?)
    }

    /// Tells the judge something, if there is one.
    pub(super) fn record(&mut self, tell: impl FnMut(&mut Judge)) {
        self.judge.iter_mut().for_each(tell);
    }

    /// Lets the judge check something, if there is one.
    fn check(&mut self, check: impl FnOnce(&mut Judge) -> Verdict) -> Result<()> {
        Ok(self.judge.as_mut().map_or(Ok(()), check).map_err(describe)?)
    }

    pub(super) fn state(&self, host: Host) -> State {
        self.states.get(&host).copied().unwrap_or(State::Off)
    }

    pub(super) fn set_state(&mut self, host: Host, state: State) {
        self.states.insert(host, state);
    }

    /// Returns whether a settled cluster must have this host.
    pub(super) fn is_expected(&self, host: Host) -> bool {
        self.state(host).is_started() && !self.split.contains(&host) && !self.diskless.contains(&host)
    }

    /// Returns the members with power.
    pub(super) fn members(&self) -> Vec<Host> {
        self.scenario.members().into_iter().filter(|host| self.state(*host).has_power()).collect()
    }

    /// Returns the member on which the administrator works, or `None` if none runs.
    pub(super) fn console(&self) -> Option<Host> {
        self.members().into_iter().find(|host| self.is_expected(*host))
    }

    /// Checks that all commands have ended.
    pub(super) fn check_commands(&self) -> Attempt {
        self.commands.first().map_or(Ok(()), |command| Err(format!("{} does not end", command.text)))
    }

    /// Handles all events so far.
    fn read_events(&mut self) -> Result<()> {
        while let Some(line) = self.timeline.read_line()? {
            if let Some(name) = line.trim_end().strip_prefix("cut ") {
                let host = self.scenario.hosts().iter().find(|host| lan::host_name(self.hosts.index(**host)) == name);
                let host = *host.ok_or_else(|| format!("{name} was fenced, which is no node"))?;
                // The driver may have booted the host since.
                self.hosts.power_off(host);
                self.record_power_loss(host, "down")?;
            } else if let Some(event) = events(&line).next()
                && let Some(host) = Host::named(event.node)
            {
                self.handle_event(host, &event.text.split(' ').collect::<Vec<_>>())?;
            }
        }
        Ok(())
    }

    /// Updates the state of an event's host, and passes the event to the judge.
    fn handle_event(&mut self, host: Host, words: &[&str]) -> Result<()> {
        match (words, self.state(host)) {
            // The next pacemakerd does not know the request.
            (["killed"], State::Stopping) => self.set_state(host, State::Running),
            // 143 means that SIGTERM came before the daemon could handle it.
            (["ended", "pacemaker", "0" | "143"], State::Stopping) => self.set_state(host, State::Stopped),
            (["ended", ..], state) if state.has_power() && state != State::Idle => {
                self.check(|judge| judge.check_loss(host, "ended its daemons"))?;
                self.set_state(host, State::Broken);
            }
            (["fenced", "from", "disks"], _) => drop(self.diskless.insert(host)),
            _ => {}
        }
        self.check(|judge| judge_event(judge, host, words))
    }

    /// Records that a host has lost its power, as an event of this kind. It boots later, unless a step or a script keeps it off.
    fn record_power_loss(&mut self, host: Host, kind: &str) -> Result<()> {
        self.record(|judge| judge.record_power_loss(host));
        if self.state(host) != State::Off {
            self.timeline.report(host.name(), kind)?;
            self.set_state(
                host,
                if self.scenario.is_script() { State::Off } else { State::Booting(Instant::now() + BOOT_TIME) },
            );
        }
        Ok(())
    }

    /// Cuts a host's power; see [`Watch::record_power_loss`].
    pub(super) fn cut_power(&mut self, host: Host, kind: &str) -> Result<()> {
        self.hosts.power_off(host);
        self.read_events()?;
        self.record_power_loss(host, kind)
    }

    /// Cuts a host's power, and keeps it off.
    pub(super) fn power_off(&mut self, host: Host) -> Result<()> {
        self.cut_power(host, "down")?;
        self.set_state(host, State::Off);
        Ok(())
    }

    /// Ends all faults of the network.
    pub(super) fn heal(&mut self) {
        self.hosts.cluster.lan().heal_all();
        self.split.clear();
    }

    /// Does something to a host. A failure is accepted if that has no power, because it can be fenced at any time.
    pub(super) fn unless_lost<T>(
        &mut self,
        host: Host,
        act: impl FnOnce(&mut Hosts) -> Result<T>,
    ) -> Result<Option<T>> {
        match act(&mut self.hosts) {
            Err(error) if self.hosts.is_alive(host) => Err(error),
            result => Ok(result.ok()),
        }
    }

    /// Boots a host without starting a daemon.
    pub(super) fn power_on(&mut self, host: Host, disk: Disk) -> Result<()> {
        self.timeline.report(host.name(), "boots")?;
        self.record(|judge| judge.record_boot(host));
        self.diskless.remove(&host);
        self.set_state(host, State::Idle);
        self.unless_lost(host, |hosts| hosts.boot(host, disk)).map(drop)
    }

    /// Boots a host and starts its daemons, without waiting for them.
    pub(super) fn boot(&mut self, host: Host, disk: Disk) -> Result<()> {
        self.power_on(host, disk)?;
        self.set_state(host, State::Running);
        self.unless_lost(host, |hosts| {
            hosts.start_corosync(host)?;
            hosts.start_sbd(host)?;
            hosts.start_pacemaker(host)
        })
        .map(drop)
    }

    /// Starts pacemaker on a host, if it has stopped there as requested.
    pub(super) fn restart_stopped(&mut self, host: Host) -> Result<()> {
        if self.state(host) == State::Stopped {
            self.set_state(host, State::Running);
            self.unless_lost(host, |hosts| hosts.start_pacemaker(host))?;
        }
        Ok(())
    }

    /// Starts a shell command on a host. Returns `None` if that has no power.
    pub(super) fn start(&mut self, host: Host, text: &str) -> Result<Option<Child>> {
        self.unless_lost(host, |hosts| Ok(hosts.shell(host, "commands", text)?.spawn()?))
    }

    /// Starts a shell command that nothing waits for. If it succeeds, `target` must have lost its power.
    pub(super) fn spawn(&mut self, host: Host, text: &str, target: Option<Host>) -> Result<()> {
        let child = self.start(host, text)?;
        self.commands.extend(child.map(|child| Running { child, text: format!("`{text}` on {host:?}"), target }));
        Ok(())
    }

    /// Waits for a command, and returns whether it has succeeded in time.
    pub(super) fn finish(&mut self, child: Option<Child>, timeout: Duration) -> Result<bool> {
        let Some(mut child) = child else { return Ok(false) };
        let until = Instant::now() + timeout;
        loop {
            thread::sleep(POLL_INTERVAL / 5);
            let status = child.try_wait()?;
            let polled = self.poll();
            if polled.is_err() || status.is_some() || Instant::now() > until {
                thread::spawn(move || child.wait());
                return polled.map(|()| status.is_some_and(|status| status.success()));
            }
        }
    }

    /// Runs a shell command on a host, and waits for it.
    pub(super) fn run(&mut self, host: Host, text: &str) -> Result<Attempt> {
        let child = self.start(host, text)?;
        let log = self.hosts.cluster.log_path(self.hosts.index(host), "commands");
        Ok(self
            .finish(child, TIMEOUT)?
            .then_some(())
            .ok_or_else(|| format!("`{text}` has failed; see {}", log.display())))
    }

    /// Returns the output of a shell command, or `None` if it fails or takes too long.
    pub(super) fn query(&mut self, host: Host, text: &str) -> Result<Option<String>> {
        let path = self.hosts.directory.join("output");
        // An earlier program that took too long may still write to the old file.
        let _ignored = fs::remove_file(&path);
        let output = File::create(&path)?;

        let child =
            self.unless_lost(host, |hosts| Ok(hosts.shell(host, "queries", text)?.stdout(output).spawn()?))?;
        Ok(self.finish(child, QUERY_TIMEOUT)?.then(|| fs::read_to_string(path)).transpose()?)
    }

    /// Handles all that has happened: events, the ends of commands, resets, and the time to boot.
    fn poll(&mut self) -> Result<()> {
        let has_ended = |command: &mut Running| !matches!(command.child.try_wait(), Ok(None));
        let ended: Vec<Running> = self.commands.extract_if(.., has_ended).collect();
        // The switch holds the hosts until it has reported a cut. So a host that is gone without that event has reset itself.
        let gone: Vec<Host> = self.states.keys().copied().filter(|host| !self.hosts.is_alive(*host)).collect();
        self.read_events()?;

        for mut command in ended {
            let status = command.child.wait()?;
            self.timeline.report("-", &format!("note {}: {status}", command.text))?;
            if let Some(target) = command.target
                && status.success()
            {
                self.check(|judge| judge.check_fence_success(target))?;
            }
        }
        for &host in self.scenario.hosts() {
            if self.has_busy_users && self.state(host) == State::Stopped {
                self.record(|judge| judge.record_step(Step::Start(host)));
                self.restart_stopped(host)?;
            }
        }
        for host in gone {
            match self.state(host) {
                State::Booting(time) if Instant::now() >= time => self.boot(host, Disk::Kept)?,
                State::Booting(_) | State::Off => {}
                _ => {
                    self.check(|judge| judge.check_loss(host, "reset itself"))?;
                    self.cut_power(host, "reset")?;
                }
            }
        }
        Ok(())
    }

    /// Handles what has happened, and what happens within a time.
    pub(super) fn pass(&mut self, time: Duration) -> Result<()> {
        let until = Instant::now() + time;
        loop {
            self.poll()?;
            let Some(left) = until.checked_duration_since(Instant::now()) else { return Ok(()) };
            thread::sleep(left.min(POLL_INTERVAL));
        }
    }

    /// Repeats an attempt until it succeeds. After the timeout, returns its last flaw.
    pub(super) fn retry<T>(
        &mut self,
        timeout: Duration,
        mut attempt: impl FnMut(&mut Self) -> Result<Attempt<T>>,
    ) -> Result<Attempt<T>> {
        let until = Instant::now() + timeout;
        let mut last = String::new();
        loop {
            self.pass(RETRY_DELAY)?;
            match attempt(self)? {
                Err(flaw) if Instant::now() > until => {
                    return Ok(Err(format!("after {} s: {flaw}", timeout.as_secs())));
                }
                Err(flaw) if flaw != last => {
                    self.timeline.report("-", &format!("note waiting: {flaw}"))?;
                    last = flaw;
                }
                Err(_) => {}
                done => return Ok(done),
            }
        }
    }

    /// Repeats an attempt. After the judge's timeout, its flaw is a violation.
    pub(super) fn insist(&mut self, mut attempt: impl FnMut(&mut Self) -> Result<Attempt>) -> Result<()> {
        let timeout = self.judge()?.step_timeout();
        // The tools are expensive, so they get a longer pause.
        let slowly = |watch: &mut Self| match attempt(watch)? {
            Err(flaw) => watch.pass(3 * RETRY_DELAY).map(|()| Err(flaw)),
            done => Ok(done),
        };
        Ok(self.retry(timeout, slowly)??)
    }
}
