//! Three busy nodes: how long a failed resource stays down, and what happens to the daemons and to subscribers of the CIB.

use super::{
    compile_program,
    daemons::DAEMONS,
    parse_resident_memory,
    repeats::running_on,
    resident_memory_script,
    table::{Figure, HIGHEST, MEDIAN, Side, Table, sorted},
    takeover::{dc_of, install_light_agent},
};
use harness::hosts;
use nix::sys::signal::Signal;
use std::{
    collections::BTreeSet,
    fs, mem,
    path::PathBuf,
    thread,
    time::{Duration, Instant},
};
use testkit::{
    cluster::{Cluster, DEBIAN, Program, SYSTOLE, conf::NetworkSettings},
    lan::host_name,
};
use xtask::{Result, layout, settings, stage::Stage};

const MEMBERS: [usize; 3] = [0, 1, 2];
/// Numbers of resources, without `web`, which is the one that fails.
const SIZES: [usize; 2] = [200, 1000];
/// Number of failures that a cleanup removes.
const FAILURES: usize = 60;

/// Milliseconds between two attribute changes of a node. The three nodes make 50 a second.
const CHANGE_INTERVAL: &str = "60";
/// Bytes in an attribute's value. Long values fill any limit on a backlog within a minute or two.
const SHORT_VALUES: &str = "1";
const LONG_VALUES: &str = "16000";

/// Time for which a subscriber is stopped.
const PAUSE: Duration = Duration::from_secs(10);
/// A cluster has this many times the timeout to settle, and twice as many to start its resources.
const SETTLING_FACTOR: u32 = 5;
const FILE_POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Tools cost CPU time.
const TOOL_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// What the cluster does while `web` fails.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Load {
    Idle,
    Attributes,
    Cleanup,
    Refresh,
}

impl Load {
    /// The loads that are compared with an idle cluster.
    const BUSY: [Load; 3] = [Load::Attributes, Load::Cleanup, Load::Refresh];

    /// Returns the load that the setting `LOAD` selects, if it is set.
    fn from_settings() -> Result<Option<Load>> {
        match settings::text("LOAD").as_str() {
            "" => Ok(None),
            "attributes" => Ok(Some(Load::Attributes)),
            "cleanup" => Ok(Some(Load::Cleanup)),
            "refresh" => Ok(Some(Load::Refresh)),
            other => Err(format!("LOAD={other}: use attributes, cleanup or refresh")),
        }
    }

    fn name(self) -> &'static str {
        match self {
            Load::Idle => "idle",
            Load::Attributes => "attribute changes",
            Load::Cleanup => "cleanup",
            Load::Refresh => "refresh",
        }
    }
}

/// The settings, and the compiled programs.
struct Setup {
    rounds: u32,
    /// Maximum time for a restart, and for what a subscriber waits for.
    timeout: Duration,
    /// The only load to measure. `None` selects all, and the deaf subscriber.
    only: Option<Load>,
    attributes: String,
    subscriber: String,
}

pub(super) fn measure(stack: &str, stage: &Stage) -> Result<Table> {
    let sizes = if settings::is_set("RESOURCES") { vec![settings::parse("RESOURCES", 0)?] } else { SIZES.to_vec() };
    let sides = match stack {
        "" => &Side::BOTH[..],
        "upstream" => &[Side::Reference],
        "systole" => &[Side::Systole],
        other => return Err(format!("ONLY=busy/{other}: use upstream or systole")),
    };

    hosts::set_up()?;
    let setup = Setup {
        rounds: settings::parse("ROUNDS", 3)?,
        timeout: Duration::from_secs(settings::parse("TIMEOUT", 120)?),
        only: Load::from_settings()?,
        attributes: compile_program("attributes")?.display().to_string(),
        subscriber: compile_program("subscriber")?.display().to_string(),
    };
    let method = format!("medians of {} rounds; each wait ends after {} s", setup.rounds, setup.timeout.as_secs());
    let mut table = Table::new(method, "resource", MEDIAN);

    for size in sizes {
        // Upstream's CIB manager is too slow for the larger cluster, so that only runs on request.
        for &side in sides.iter().filter(|side| **side == Side::Systole || size <= SIZES[0] || !stack.is_empty()) {
            println!("{size} resources: {}", side.choose("upstream", "Systole"));
            let mut run = Run::start(side, size, &setup, stage)?;

            // A cluster that no longer settles is a result, too.
            let mut ending = run.measure_restarts();
            run.record_exits("daemons that exited")?;
            if ending.is_ok() && setup.only.is_none() {
                ending = run.measure_deaf_subscriber();
                run.record_exits("deaf subscriber: daemons that exited")?;
            }
            if let Err(reason) = &ending {
                println!("  abandoned: {reason}; logs are in {}", run.cluster.folder.display());
            }
            run.record("runs abandoned", ending.is_err().into());
            table.add(side, run.figures);
        }
    }
    Ok(table)
}

/// Returns the host, process id and name of each daemon.
fn list_daemons(cluster: &Cluster) -> Result<BTreeSet<(usize, String)>> {
    let names = DAEMONS.map(|(name, _)| name).join(" ");
    let script = format!("for name in pacemakerd {names}; do pgrep --list-name --oldest -r R,S,D -x $name || :; done");

    let mut daemons = BTreeSet::new();
    for host in MEMBERS {
        let ids = cluster.run_checked(host, 60, &["sh", "-c", &script])?;
        daemons.extend(ids.lines().map(|id| (host, id.to_owned())));
    }
    Ok(daemons)
}

/// Returns the seconds until a condition holds, or `None` after the timeout.
fn time_until(timeout: Duration, interval: Duration, mut holds: impl FnMut() -> bool) -> Option<f64> {
    let begin = Instant::now();
    while !holds() {
        if begin.elapsed() > timeout {
            return None;
        }
        thread::sleep(interval);
    }
    Some(begin.elapsed().as_secs_f64())
}

/// What one failure of `web` has shown.
struct Round {
    /// Seconds until it ran again, or `None` after the timeout.
    downtime: Option<f64>,
    /// Attribute changes per second that the daemons have accepted.
    rate: f64,
    has_lost_subscriber: bool,
}

/// One stack with one number of resources.
struct Run<'a> {
    setup: &'a Setup,
    size: usize,
    /// The node with `web` and the subscribers. It is not the DC.
    home: usize,
    /// The result of [`list_daemons`] at the last check.
    daemons: BTreeSet<(usize, String)>,
    figures: Vec<Figure>,
    cluster: Cluster,
}

impl<'a> Run<'a> {
    /// Starts a cluster without resources.
    fn start(side: Side, size: usize, setup: &'a Setup, stage: &Stage) -> Result<Self> {
        let directory = layout::target()?.join(format!("bench/busy-{}-{size}", side.choose("upstream", "systole")));
        let network = NetworkSettings { token: 10_000, is_bridged: true, ..NetworkSettings::KNET };
        let mut cluster = hosts::start(&directory, &MEMBERS.map(|_| side.choose(DEBIAN, SYSTOLE)), network, "", stage)?;
        install_light_agent(&mut cluster)?;
        cluster.start_all()?;

        let home = (dc_of(&cluster, 0)? + 1) % MEMBERS.len();
        Ok(Run { setup, size, home, daemons: list_daemons(&cluster)?, figures: Vec::new(), cluster })
    }

    /// Adds a figure, and prints it, because a run can take an hour.
    fn record(&mut self, name: &str, value: f64) {
        println!("  {name}: {value:.2}");
        self.figures.push(Figure { name: name.to_owned(), size: self.size as u64, value });
    }

    /// Records how many daemons have exited since the last call, and names them.
    fn record_exits(&mut self, name: &str) -> Result<()> {
        let before = mem::replace(&mut self.daemons, list_daemons(&self.cluster)?);
        for (host, daemon) in before.difference(&self.daemons) {
            println!("  exited on {}: {daemon}", host_name(*host));
        }
        self.record(name, before.difference(&self.daemons).count() as f64);
        Ok(())
    }

    fn measure_restarts(&mut self) -> Result<()> {
        let arguments = [self.size.to_string(), FAILURES.to_string(), host_name(self.home)];
        let script = ["sh", "-ec", include_str!("scripts/busy-configure.sh")];
        self.run_tool(&[&script[..], &arguments.each_ref().map(String::as_str)].concat())?;
        self.settle(2 * SETTLING_FACTOR)?;

        let idle = self.measure_load(Load::Idle)?;
        let only = self.setup.only;
        for load in Load::BUSY.into_iter().filter(|load| only.is_none_or(|only| only == *load)) {
            let median = self.measure_load(load)?;
            self.record(&format!("{}: restart later than idle, s", load.name()), (median - idle).max(0.0));
        }
        Ok(())
    }

    /// Records the rounds under a load, and returns their median downtime.
    fn measure_load(&mut self, load: Load) -> Result<f64> {
        let mut rounds = Vec::new();
        let mut settled = Ok(());
        while settled.is_ok() && rounds.len() < self.setup.rounds as usize {
            rounds.push(self.play_round(load)?);
            settled = self.settle(SETTLING_FACTOR);
        }

        let timeout = self.setup.timeout.as_secs_f64();
        let downtimes = sorted(rounds.iter().map(|round| round.downtime.unwrap_or(timeout)));
        let rates = sorted(rounds.iter().map(|round| round.rate));
        let lost = rounds.iter().filter(|round| round.has_lost_subscriber).count();
        let figures = [
            ("restart, s", MEDIAN(&downtimes)),
            ("restart, slowest, s", HIGHEST(&downtimes)),
            ("accepted per second", MEDIAN(&rates).filter(|_| load == Load::Attributes)),
            ("paused subscribers lost", (load != Load::Idle).then_some(lost as f64)),
        ];
        for (name, value) in figures {
            if let Some(value) = value {
                self.record(&format!("{}: {name}", load.name()), value);
            }
        }
        settled.map(|()| MEDIAN(&downtimes).unwrap_or(timeout))
    }

    /// Makes `web` fail under a load. A subscriber is stopped for the first seconds of that load.
    fn play_round(&self, load: Load) -> Result<Round> {
        if load == Load::Cleanup {
            self.fail_others()?;
        }
        let mut witness = self.subscribe("once")?;
        let mut subscriber = self.subscribe("reading")?;
        let pause = if load == Load::Idle { Duration::ZERO } else { PAUSE };
        subscriber.signal(Signal::SIGSTOP).map_err(|error| error.to_string())?;

        let begin = Instant::now();
        let mut programs = match load {
            Load::Idle => Vec::new(),
            Load::Attributes => self.change_attributes(SHORT_VALUES)?,
            Load::Cleanup => vec![self.cluster.spawn(self.home, "tools", &["crm_resource", "--cleanup"])?],
            Load::Refresh => vec![self.cluster.spawn(self.home, "tools", &["crm_resource", "--refresh"])?],
        };
        let downtime = thread::scope(|scope| {
            scope.spawn(|| {
                thread::sleep(pause);
                let _ignored = subscriber.signal(Signal::SIGCONT); // it then counts as lost
            });

            // A steady load needs time to build a backlog. That of a tool begins with its first change, and may be brief.
            match load {
                Load::Idle => {}
                Load::Attributes => thread::sleep(PAUSE),
                Load::Cleanup | Load::Refresh => {
                    time_until(self.setup.timeout, FILE_POLL_INTERVAL, || !witness.is_alive());
                }
            }
            self.fail_web()
        })?;

        let changes: usize = MEMBERS.iter().map(|host| self.cluster.output(*host, "attributes").lines().count()).sum();
        let rate = changes as f64 / begin.elapsed().as_secs_f64();
        if load != Load::Attributes {
            time_until(self.setup.timeout, TOOL_POLL_INTERVAL, || !programs.iter_mut().any(Program::is_alive));
        }
        drop(programs);

        Ok(Round { downtime, rate, has_lost_subscriber: !self.catches_up(&mut subscriber)? })
    }

    /// Returns the file that exists while a resource runs on a host.
    fn state_of(&self, host: usize, resource: &str) -> Result<PathBuf> {
        let files = self.cluster.host(host).map_err(|error| error.to_string())?;
        Ok(files.path(&format!("/run/Dummy-{resource}.state")))
    }

    /// Ends `web`, and returns the seconds until it runs again, or `None` after the timeout.
    fn fail_web(&self) -> Result<Option<f64>> {
        let state = self.state_of(self.home, "web")?;
        fs::remove_file(&state).map_err(|error| format!("web has stopped without a failure: {error}"))?;
        Ok(time_until(self.setup.timeout, FILE_POLL_INTERVAL, || state.exists()))
    }

    /// Ends the first resources, and waits until the cluster has recovered them.
    fn fail_others(&self) -> Result<()> {
        for number in 1..=FAILURES {
            for host in MEMBERS {
                let _ignored = fs::remove_file(self.state_of(host, &format!("r{number}"))?); // only one host has it
            }
        }
        self.settle(SETTLING_FACTOR)
    }

    /// Starts a program whose log is empty.
    fn spawn_afresh(&self, host: usize, log: &str, arguments: &[&str]) -> Result<Program> {
        let _ignored = fs::remove_file(self.cluster.log_path(host, log)); // the first round has none
        self.cluster.spawn(host, log, arguments)
    }

    /// Makes all nodes change attributes until the programs are dropped.
    fn change_attributes(&self, bytes: &str) -> Result<Vec<Program>> {
        let arguments = [&self.setup.attributes, CHANGE_INTERVAL, bytes];
        MEMBERS.iter().map(|host| self.spawn_afresh(*host, "attributes", &arguments)).collect()
    }

    fn has_subscriber_said(&self, word: &str) -> bool {
        self.cluster.output(self.home, "subscriber").lines().any(|line| line == word)
    }

    fn subscribe(&self, manner: &str) -> Result<Program> {
        let subscriber = self.spawn_afresh(self.home, "subscriber", &[&self.setup.subscriber, manner])?;
        let connected = time_until(self.setup.timeout, FILE_POLL_INTERVAL, || self.has_subscriber_said("connected"));
        connected.map(|_| subscriber).ok_or_else(|| "a subscriber can't connect".to_owned())
    }

    /// Returns whether a subscriber stays connected until it has read all changes so far.
    fn catches_up(&self, subscriber: &mut Program) -> Result<bool> {
        // Only the creation of an attribute has its name in the patchset.
        self.run_tool(&["attrd_updater", "--name", "marker", "--update", "1"])?;
        let is_marked = || self.has_subscriber_said("marked");
        time_until(self.setup.timeout, FILE_POLL_INTERVAL, || is_marked() || !subscriber.is_alive());

        self.run_tool(&["attrd_updater", "--name", "marker", "--delete"])?;
        Ok(is_marked())
    }

    /// Records when a subscriber that never reads is dropped, and the memory of its CIB manager until then.
    fn measure_deaf_subscriber(&mut self) -> Result<()> {
        let script = resident_memory_script("pacemaker-based");
        let memory =
            || Ok::<_, String>(parse_resident_memory(0, &self.run_tool(&["sh", "-c", &script])?)?.value / 1024.0);
        let before = memory()?;
        let mut peak = before;

        let mut subscriber = self.subscribe("deaf")?;
        let programs = self.change_attributes(LONG_VALUES)?;
        let dropped = time_until(self.setup.timeout, TOOL_POLL_INTERVAL / 2, || {
            peak = peak.max(memory().unwrap_or(peak));
            !subscriber.is_alive()
        });
        drop(programs);

        self.record("deaf subscriber: dropped after, s", dropped.unwrap_or(self.setup.timeout.as_secs_f64()));
        self.record("deaf subscriber: still connected", dropped.is_none().into());
        self.record("deaf subscriber: CIB manager before, MiB", before);
        self.record("deaf subscriber: CIB manager at most, MiB", peak);
        Ok(())
    }

    fn run_tool(&self, arguments: &[&str]) -> Result<String> {
        self.cluster.run_checked(self.home, u32::try_from(self.setup.timeout.as_secs()).unwrap_or(u32::MAX), arguments)
    }

    /// Waits for a multiple of the timeout until all resources run, and the DC has been idle three times in a row.
    fn settle(&self, factor: u32) -> Result<()> {
        let are_all_running =
            || MEMBERS.iter().map(|host| running_on(&self.cluster, *host).len()).sum::<usize>() > self.size;
        let is_idle = || {
            let state =
                dc_of(&self.cluster, self.home).and_then(|dc| self.run_tool(&["crmadmin", "--status", &host_name(dc)]));
            state.is_ok_and(|state| state.contains("S_IDLE"))
        };

        let timeout = self.setup.timeout * factor;
        let mut streak = 0;
        let settled = time_until(timeout, TOOL_POLL_INTERVAL, || {
            streak = if are_all_running() && is_idle() { streak + 1 } else { 0 };
            streak == 3
        });
        settled.map(drop).ok_or_else(|| format!("the cluster has not settled within {} s", timeout.as_secs()))
    }
}
