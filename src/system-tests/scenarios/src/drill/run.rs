//! Carries out the steps of a script on a cluster. [`Step`] says what each one means.

use super::{
    agents::index_of,
    script::{Progress, Shell, parse_step, program_of, word_of},
    status,
    watch::{State, Watch, describe, describe_error},
};
use scenario::{Configuration, Daemon, Host, Role, Site, Step, WATCH};
use std::{
    fs,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};
use testkit::lan::{self, Disk};
use xtask::Result;

/// Time between two attempts of such a step.
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// Maximum length of a process's name. The kernel cuts longer ones.
const PROCESS_NAME_MAX: usize = 15;

/// Nothing, or what keeps a step from ending.
type Attempt<T = ()> = std::result::Result<T, String>;

/// Returns the flaw of a cluster that is not calm.
fn unrest<T>(how: String) -> Attempt<T> {
    Err(describe((scenario::Rule::Calm, how)))
}

/// A cluster on which steps run.
pub(super) struct Drill {
    watch: Watch,
    folder: PathBuf,
}

impl Drill {
    /// Takes a cluster with logs in `folder`.
    pub(super) fn new(watch: Watch, folder: &Path) -> Drill {
        Drill { watch, folder: folder.to_owned() }
    }

    /// Boots the hosts with their first CIB. Members start pacemaker when the ring is complete and the remote node listens.
    /// Otherwise, it would fence late hosts.
    pub(super) fn start(&mut self, configuration: &Configuration) -> Result<()> {
        let remote_address = lan::address(index_of(Host::REMOTE), 0).to_string();
        let cib = configuration.cib(Site {
            remote_address: &remote_address,
            device_parameters: &[],
            has_reference_tools: true,
        });
        fs::write(self.folder.join("cib.xml"), cib).map_err(describe_error)?;
        fs::create_dir(self.folder.join("orders")).map_err(describe_error)?;
        let hosts = &mut self.watch.hosts;
        for host in configuration.hosts() {
            hosts.boot(*host, Disk::Kept).and_then(|()| hosts.set_up(*host, "cib")).map_err(describe_error)?;
        }
        configuration.hosts().iter().try_for_each(|host| hosts.start_corosync(*host)).map_err(describe_error)?;
        hosts.await_ring().map_err(describe_error)?;
        for host in configuration.hosts().iter().rev() {
            self.watch.hosts.start_pacemaker(*host).map_err(describe_error)?;
            self.watch.set_state(*host, State::Running);
            if *host == Host::REMOTE {
                self.retry(Drill::check_remote)?;
            }
        }
        Ok(())
    }

    /// Runs the script in a file. The error names the violation and the last step.
    pub(super) fn run(&mut self, script: &Path) -> Result<()> {
        let mut shell = Shell::start(script).map_err(describe_error)?;
        let mut last = String::new();
        let mut count = 0;
        let outcome = loop {
            let outcome = match shell.poll()? {
                Progress::Ended => return Ok(()),
                Progress::Sleeps => self.watch.pass(Duration::ZERO),
                Progress::Line(line) => {
                    count += 1;
                    last = line;
                    self.watch.log(&format!("step {count}: {last}"));
                    self.run_line(&last).and_then(|()| shell.resume().map_err(describe_error))
                }
            };
            if let Err(violation) = outcome {
                break violation;
            }
        };
        self.watch.log(&outcome);
        Err(format!("{outcome} (step {count}: {last})"))
    }

    /// Copies what the hosts' disks have about a failure to the folder of the logs.
    pub(super) fn save_disks(&self) {
        for host in Host::ALL {
            let _ignored = self.watch.hosts.save_disk(host); // the failure itself is reported
        }
    }

    /// Carries out a line of a script: a step, or a command that a user has added.
    fn run_line(&mut self, line: &str) -> Result<()> {
        self.watch.read_events()?;
        if let Some(step) = parse_step(line) {
            self.watch.judge.record_step(step);
            return self.run_step(step);
        }
        let command = line.strip_prefix("on ").and_then(|rest| rest.split_once(' '));
        let command = command.and_then(|(name, text)| Some((Host::named(name)?, text)));
        let (host, text) = command.ok_or_else(|| describe_error("unknown step"))?;
        self.watch.start_text(host, text, None)
    }

    /// Carries out a step.
    fn run_step(&mut self, step: Step) -> Result<()> {
        match step {
            Step::Run(host, command) => self.watch.start_command(host, command)?,
            Step::Misbehave(resource, action, how) => {
                let (new, order) = (self.folder.join("order"), format!("orders/{}-{}", resource.id(), action.name()));
                let seconds = self.watch.judge.configuration().pace(action).slow.as_secs();
                fs::write(&new, format!("{} {seconds}\n", word_of(how))).map_err(describe_error)?;
                fs::rename(new, self.folder.join(order)).map_err(describe_error)?;
            }
            Step::Crash(resource) => {
                if let Some(host) = self.watch.judge.hosts_with(resource, Role::Started).first() {
                    self.watch.query(*host, &format!("OCF_RESOURCE_INSTANCE={} Mark crash", resource.id()))?;
                }
            }
            Step::Kill(host, daemon) => self.signal(host, daemon, "KILL").map(drop)?,
            Step::Freeze(host, daemon) => self.signal(host, daemon, "STOP").map(drop)?,
            Step::Thaw(host) => self.watch.query(host, "pkill -CONT '^(corosync|pacemaker)'").map(drop)?,
            Step::StepClock(host, seconds) => {
                let stepped = self.watch.hosts.step_clock(host, seconds);
                self.watch.unless_lost(host, stepped)?;
            }
            Step::Stop(host) => self.stop(host)?,
            Step::Start(host) => self.restart_stopped(host)?,
            Step::PowerOff(host) => self.watch.power_off(host)?,
            Step::Boot(host) if self.watch.state(host) == State::Off => self.watch.boot(host, Disk::Kept)?,
            Step::Boot(_) => {}
            Step::Split(host) => self.watch.hosts.split(host),
            Step::Heal => self.watch.hosts.heal(),
            Step::BreakSwitch(is_broken) => {
                let flag = self.folder.join("broken-switch");
                fs::write(&flag, "").map_err(describe_error)?;
                if !is_broken {
                    fs::remove_file(flag).map_err(describe_error)?;
                }
            }
            Step::Remove(host) => self.remove(host)?,
            Step::Add(host, id) => {
                self.set_node_id(host, Some(id))?;
                self.watch.boot(host, Disk::Wiped)?;
            }
            Step::AwaitCommands => self.retry(|drill| Ok(drill.check_commands()))?,
            Step::Repair => self.repair()?,
            Step::Check(is_complete) => self.retry(|drill| drill.check(is_complete))?,
        }
        Ok(())
    }

    /// Repeats an attempt until it succeeds. After the step's timeout, its flaw is the error.
    fn retry(&mut self, mut attempt: impl FnMut(&mut Drill) -> Result<Attempt>) -> Result<()> {
        let until = Instant::now() + self.watch.judge.step_timeout();
        let mut last = String::new();
        while let Err(flaw) = attempt(self)? {
            if Instant::now() > until {
                return Err(flaw);
            }
            if flaw != last {
                self.watch.log(&format!("    waiting: {flaw}"));
                last = flaw;
            }
            self.watch.pass(RETRY_DELAY)?;
        }
        Ok(())
    }

    /// Sends a signal to a daemon. Returns whether it runs.
    fn signal(&mut self, host: Host, daemon: Daemon, signal: &str) -> Result<bool> {
        let program = program_of(host, daemon);
        let name = &program[..program.len().min(PROCESS_NAME_MAX)];
        Ok(self.watch.query(host, &format!("pkill -{signal} --oldest --exact {name}"))?.is_some())
    }

    /// Asks a member's `pacemakerd` to stop, if it runs.
    fn stop(&mut self, host: Host) -> Result<()> {
        if self.watch.state(host) == State::Running {
            self.watch.set_state(host, State::Stopping);
            if !self.signal(host, Daemon::Launcher, "TERM")? && self.watch.state(host) == State::Stopping {
                self.watch.set_state(host, State::Running);
            }
        }
        Ok(())
    }

    /// Starts pacemaker on a member, if it has stopped there as requested.
    fn restart_stopped(&mut self, host: Host) -> Result<()> {
        if self.watch.state(host) == State::Stopped {
            self.watch.set_state(host, State::Running);
            let started = self.watch.hosts.start_pacemaker(host);
            self.watch.unless_lost(host, started)?;
        }
        Ok(())
    }

    /// Returns the members with power.
    fn members(&self) -> Vec<Host> {
        Host::MEMBERS.into_iter().filter(|host| self.watch.state(*host).has_power()).collect()
    }

    /// Repeats a shell's text on the first member with power, until it succeeds.
    fn insist(&mut self, text: &str) -> Result<()> {
        self.retry(|drill| {
            let Some(host) = drill.members().first().copied() else { return Ok(unrest("no member runs".to_owned())) };
            Ok(drill.watch.query(host, text)?.map_or_else(|| unrest(format!("`{text}` fails on {host:?}")), |_| Ok(())))
        })
    }

    /// Changes a member's entry in corosync.conf, and makes all members reload the file.
    fn set_node_id(&mut self, host: Host, id: Option<u32>) -> Result<()> {
        self.watch.hosts.set_node_id(host, id).map_err(describe_error)?;
        self.insist("corosync-cfgtool -R")
    }

    /// Stops a member, turns it off and removes it from the cluster.
    fn remove(&mut self, host: Host) -> Result<()> {
        self.stop(host)?;
        self.retry(|drill| {
            let is_stopping = drill.watch.state(host) == State::Stopping;
            Ok(if is_stopping { unrest(format!("{host:?} does not stop")) } else { Ok(()) })
        })?;
        self.watch.query(host, "corosync-cfgtool -H --force")?;
        self.watch.power_off(host)?;
        self.insist(&format!("nodes=$(corosync-quorumtool -l) && ! echo \"$nodes\" | grep -w {host:?}"))?;
        self.set_node_id(host, None)?;
        self.insist(&format!("crm_node --force --remove {host:?}"))
    }

    /// Repairs agents and hosts, until the cluster is idle.
    fn repair(&mut self) -> Result<()> {
        for order in fs::read_dir(self.folder.join("orders")).map_err(describe_error)?.flatten() {
            // an order with a host's name is in use
            if order.path().extension().is_none() {
                let _ignored = fs::remove_file(order.path()); // an agent may have taken it
            }
        }
        self.retry(|drill| {
            for host in Host::ALL {
                drill.restart_stopped(host)?;
                if drill.watch.state(host) == State::Broken {
                    drill.watch.log(&format!("    {host:?} is rebooted"));
                    drill.watch.reboot(host)?;
                }
            }
            let snapshot = match drill.take_snapshot()? {
                Ok(snapshot) => snapshot,
                Err(flaw) => return Ok(Err(flaw)),
            };
            // a node with a failed stop is fenced when maintenance ends
            let is_missing = |host: &Host| !snapshot.online.contains(host) && !snapshot.unclean.contains(host);
            let missing = drill.members().into_iter().find(is_missing);
            Ok(missing.map_or(Ok(()), |host| unrest(format!("{host:?} is not online"))))
        })
    }

    /// Checks that the remote node listens, if it has power. Its daemon first computes a prime, which can take a minute.
    fn check_remote(&mut self) -> Result<Attempt> {
        let is_ready = !self.watch.state(Host::REMOTE).has_power()
            || self.watch.query(Host::REMOTE, "ss --listening --tcp --numeric | grep :3121")?.is_some();
        Ok(if is_ready { Ok(()) } else { unrest("the remote node does not listen".to_owned()) })
    }

    /// Checks that all commands have ended.
    fn check_commands(&self) -> Attempt {
        self.watch.running_command().map_or(Ok(()), |text| unrest(format!("{text} does not end")))
    }

    /// Checks that all commands have ended, and that each host runs or stays off.
    fn check_hosts(&self) -> Attempt {
        self.check_commands()?;
        Host::ALL.into_iter().try_for_each(|host| match self.watch.state(host) {
            State::Running | State::Off => Ok(()),
            State::Booting(_) => unrest(format!("{host:?} boots")),
            state => unrest(format!("{host:?} is {state:?}")),
        })
    }

    /// Returns the DC if it is idle, all other members with power follow it, and no daemon is frozen.
    fn find_idle_dc(&mut self) -> Result<Attempt<Host>> {
        if let Err(flaw) = self.check_hosts().and(self.check_remote()?) {
            return Ok(Err(flaw));
        }
        let mut idle = Vec::new();
        for host in self.members() {
            let text =
                format!("pgrep --list-name --runstates T || crmadmin --timeout 5s --quiet --status {host:?} 2>&1");
            match self.watch.query(host, &text)?.as_deref().map_or("no answer", str::trim) {
                "S_IDLE" => idle.push(host),
                "S_NOT_DC" => {}
                state => return Ok(unrest(format!("{host:?} is not idle: {state}"))),
            }
        }
        Ok(if let [dc] = idle[..] { Ok(dc) } else { unrest(format!("the DCs are {idle:?}")) })
    }

    /// Returns what an idle DC says about the cluster.
    fn take_snapshot(&mut self) -> Result<Attempt<scenario::Snapshot>> {
        let dc = match self.find_idle_dc()? {
            Ok(dc) => dc,
            Err(flaw) => return Ok(Err(flaw)),
        };
        let Some(output) = self.watch.query(dc, status::QUERY)? else {
            return Ok(unrest(format!("crm_mon or crm_simulate fails on {dc:?}")));
        };
        fs::write(self.folder.join("status.xml"), &output).map_err(describe_error)?;
        let snapshot = status::parse_snapshot(&output).map_err(describe_error)?;
        Ok(self.check_hosts().map(|()| snapshot))
    }

    /// Watches an idle cluster, and lets the judge check it.
    fn check(&mut self, is_complete: bool) -> Result<Attempt> {
        if let Err(flaw) = self.find_idle_dc()? {
            return Ok(Err(flaw));
        }
        self.watch.judge.begin_watch();
        self.watch.pass(WATCH)?;
        let snapshot = self.take_snapshot()?;
        if snapshot.as_ref().is_ok_and(|snapshot| self.watch.judge.allow_recheck(snapshot))
            && let Ok(dc) = self.find_idle_dc()?
        {
            self.watch.query(dc, "crm_attribute --name last-lrm-refresh --update \"$(date +%s)\"")?;
        }
        Ok(snapshot.and_then(|snapshot| self.watch.judge.check_calm(&snapshot, is_complete).map_err(describe)))
    }
}
