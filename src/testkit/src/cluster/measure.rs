//! Measures clusters: how soon the hosts are quorate, how soon they notice a power loss, and how many messages groups carry.
//!
//! The hosts run only the daemons and the programs of capi-tests/bench. They stay when a ring ends, so that rings of different
//! builds can use them in turns.

use super::{
    conf::NetworkSettings,
    ring::{Build, Program},
};
use crate::{
    host::Outcome,
    lan::{Disk, Lan, host_name},
};
use nix::time::{ClockId, clock_gettime};
use std::{
    ffi::OsStr,
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    process::Stdio,
    thread,
    time::{Duration, Instant},
};

/// Time limit for a new ring.
const TIMEOUT: Duration = Duration::from_secs(40);

/// Interval between checks of a condition. It does not affect the results, because the hosts record the times.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The folder in which corosync's clients and servers share memory.
const SHARED_MEMORY: &str = "/dev/shm";

/// The folder of the daemons' persistent state.
const STATE: &str = "/var/lib/corosync";

/// The compiled programs of capi-tests/bench.
#[derive(Debug, Clone)]
pub struct Programs {
    /// `ring`: carries messages.
    pub ring: PathBuf,
    /// `watch`: records when quorum was reported.
    pub watch: PathBuf,
}

/// Hosts on which rings are measured.
#[derive(Debug)]
pub struct BenchmarkHosts {
    programs: Programs,
    folder: PathBuf,
    /// Dropped last: a host ends only after all its processes were waited for.
    lan: Lan,
}

/// A running ring. Dropping it kills its daemons.
#[derive(Debug)]
pub struct Running<'a> {
    track: &'a mut BenchmarkHosts,
    settings: NetworkSettings,
    builds: Vec<Build>,
    daemons: Vec<Option<Program>>,
    watches: Vec<Option<Program>>,
    /// Time from the first daemon's start until all hosts were in one ring and quorate.
    pub formed: Duration,
}

/// One host's results of one phase of `ring`.
#[derive(Debug, Clone, PartialEq)]
pub struct Phase {
    /// Number of hosts that sent.
    pub senders: usize,
    /// Length of a message, in bytes.
    pub size: u64,
    /// Number of delivered messages.
    pub messages: u64,
    /// Duration, in seconds.
    pub seconds: f64,
    /// Processor time of the host's daemon, in nanoseconds.
    pub processor: u64,
}

/// A line of `watch`: a report of the quorum service.
#[derive(Debug, Clone, Copy)]
struct Report {
    at: Duration,
    quorate: bool,
    nodes: usize,
}

impl BenchmarkHosts {
    /// Starts hosts for rings of up to `hosts` nodes. Deletes `folder` and creates it again for logs and disks.
    pub fn start(hosts: usize, programs: Programs, folder: &Path) -> io::Result<BenchmarkHosts> {
        if folder.exists() {
            fs::remove_dir_all(folder)?;
        }
        fs::create_dir_all(folder)?;
        let lan = Lan::bridged(hosts, 1, &folder.join("disks"))?;
        Ok(BenchmarkHosts { programs, folder: folder.to_owned(), lan })
    }

    /// Starts a ring with a host for each build, and waits until it is complete.
    pub fn run(&mut self, builds: &[Build], settings: NetworkSettings) -> Result<Running<'_>, String> {
        let mut running = Running {
            track: self,
            settings,
            builds: builds.to_vec(),
            daemons: builds.iter().map(|_| None).collect(),
            watches: builds.iter().map(|_| None).collect(),
            formed: Duration::ZERO,
        };
        let fresh = |host: usize| running.prepare(host).and_then(|()| running.track.clear_state_directory(host));
        let started = (0..builds.len()).try_for_each(fresh).and_then(|()| {
            let begin = now()?;
            (0..builds.len()).try_for_each(|host| running.start_daemon(host)).map(|()| begin)
        });
        let begin = started.map_err(|error| error.to_string())?;
        let all_hosts: Vec<usize> = (0..builds.len()).collect();
        running.formed = running.await_ring(&all_hosts, begin)?.saturating_sub(begin);
        Ok(running)
    }

    /// Removes what earlier rings left on a host's disk, such as the expected votes.
    fn clear_state_directory(&self, host: usize) -> io::Result<()> {
        for entry in fs::read_dir(self.lan.disk(host, STATE))? {
            fs::remove_file(entry?.path())?;
        }
        Ok(())
    }

    /// Returns the path of the file `HOST.NAME` in the log folder.
    fn log_path(&self, host: usize, name: &str) -> PathBuf {
        self.folder.join(format!("{}.{name}", host_name(host)))
    }
}

impl Running<'_> {
    /// Powers a host on if it is off, writes its corosync.conf and key, and restarts its `watch` with an empty log.
    fn prepare(&mut self, host: usize) -> io::Result<()> {
        if self.track.lan.host(host).is_err() {
            // A measurement ended while this host had no power.
            self.track.lan.power_on(host, Disk::Kept)?;
        }
        self.settings.install(self.track.lan.host(host)?, &self.settings.configuration_with(self.builds.len(), ""))?;
        let log = self.track.log_path(host, "watch");
        let _ignored = fs::remove_file(&log); // there is none before the first ring
        self.watches[host] = None;
        self.watches[host] =
            Some(self.start_program(host, &[self.track.programs.watch.as_path()], File::create(log)?)?);
        Ok(())
    }

    /// Starts a host's corosync in the foreground, and appends its output to the build's log. Does not wait for a ring.
    fn start_daemon(&mut self, host: usize) -> io::Result<()> {
        let path = self.track.log_path(host, &format!("{}.corosync.log", self.builds[host].name));
        let log = File::options().create(true).append(true).open(path)?;
        self.daemons[host] =
            Some(self.start_program(host, &[self.builds[host].daemon.as_path(), Path::new("-f")], log)?);
        Ok(())
    }

    /// Starts `arguments[0]` on a host, with the libraries of the host's build. Its output goes to `log`.
    fn start_program(&self, host: usize, arguments: &[&Path], log: File) -> io::Result<Program> {
        Program::start(self.track.lan.host(host)?, &self.builds[host], arguments, Stdio::null(), log)
    }

    /// Returns all quorum reports in the log of a host's `watch`. Skips an incomplete last line; fails on an invalid
    /// one.
    fn read_reports(&self, host: usize) -> Result<Vec<Report>, String> {
        let path = self.track.log_path(host, "watch");
        let text = fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        // The last line may be incomplete.
        let whole = text.rfind('\n').map_or("", |end| &text[..end]);
        whole.lines().map(|line| parse_report(line).ok_or_else(|| format!("{}: {line:?}", path.display()))).collect()
    }

    /// Waits until each of these hosts has reported, after `begin`, a ring of their number with the right quorum.
    /// Returns the monotonic time at which the last one first did. Fails after [`TIMEOUT`].
    fn await_ring(&self, hosts: &[usize], begin: Duration) -> Result<Duration, String> {
        let until = Instant::now() + TIMEOUT;
        let majority = hosts.len() * 2 > self.builds.len();
        loop {
            let mut times = Vec::new();
            for host in hosts {
                let is_expected =
                    |report: &&Report| report.at > begin && report.nodes == hosts.len() && report.quorate == majority;
                times.extend(self.read_reports(*host)?.iter().find(is_expected).map(|report| report.at));
            }
            if times.len() == hosts.len() {
                return Ok(times.into_iter().max().unwrap_or_default());
            }
            if Instant::now() > until {
                return Err(format!(
                    "no ring of {} within {} s; logs: {}",
                    hosts.len(),
                    TIMEOUT.as_secs(),
                    self.track.folder.display()
                ));
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Cuts a host's power and returns the time until the others report the ring without it. Then restarts the host.
    pub fn measure_power_loss(&mut self, host: usize) -> Result<Duration, String> {
        let survivors: Vec<usize> = (0..self.builds.len()).filter(|other| *other != host).collect();
        let begin = now().map_err(|error| error.to_string())?;
        self.track.lan.power_off(host);
        (self.daemons[host], self.watches[host]) = (None, None);
        let end = self.await_ring(&survivors, begin)?;
        let revived = self.track.lan.power_on(host, Disk::Kept).and_then(|()| {
            let again = now()?;
            self.prepare(host)?;
            self.start_daemon(host)?;
            Ok(again)
        });
        let all_hosts: Vec<usize> = (0..self.builds.len()).collect();
        self.await_ring(&all_hosts, revived.map_err(|error| error.to_string())?)?;
        Ok(end - begin)
    }

    /// Runs `ring` on all hosts, with `seconds` for each phase and a time limit in seconds. Returns each host's results.
    pub fn measure_throughput(&self, seconds: f64, timeout: u32) -> Result<Vec<Vec<Phase>>, String> {
        let outcomes: Vec<io::Result<Outcome>> = thread::scope(|scope| {
            let each = |host| scope.spawn(move || self.run_benchmark_on(host, seconds, timeout));
            let running: Vec<_> = (0..self.builds.len()).map(each).collect();
            let ended = |thread: thread::ScopedJoinHandle<io::Result<Outcome>>| thread.join();
            running.into_iter().map(|thread| ended(thread).unwrap_or_else(|_| Err(io::Error::other("panic")))).collect()
        });
        let read = |(host, outcome): (usize, io::Result<Outcome>)| {
            let outcome = outcome.map_err(|error| error.to_string())?;
            if outcome.success() {
                return Ok(outcome.stdout.lines().filter_map(parse_phase).collect());
            }
            let output = [outcome.stdout, outcome.stderr].concat();
            Err(format!("bench ring on {}: {}\n{output}", host_name(host), outcome.status))
        };
        outcomes.into_iter().enumerate().map(read).collect()
    }

    /// Runs the `ring` program on one host and waits for its end. `seconds` is the length of each phase, `timeout` the
    /// limit for all, in seconds.
    fn run_benchmark_on(&self, host: usize, seconds: f64, timeout: u32) -> io::Result<Outcome> {
        let numbers = [(host + 1).to_string(), self.builds.len().to_string(), seconds.to_string()];
        let mut arguments: Vec<&OsStr> = vec![self.track.programs.ring.as_os_str()];
        arguments.extend(numbers.iter().map(OsStr::new));
        self.track.lan.host(host)?.run(self.builds[host].libraries.as_deref(), timeout, &arguments)
    }
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.daemons.clear();
        self.watches.clear();
        for host in 0..self.builds.len() {
            let Ok(place) = self.track.lan.host(host) else { continue };
            // Killed daemons leave their ring buffers.
            for entry in fs::read_dir(place.path(SHARED_MEMORY)).into_iter().flatten().flatten() {
                // A file that stays only takes up memory.
                let _ignored = fs::remove_dir_all(entry.path()).or_else(|_| fs::remove_file(entry.path()));
            }
        }
    }
}

/// Returns the time of the clock that the hosts' programs use.
fn now() -> io::Result<Duration> {
    Ok(Duration::from(clock_gettime(ClockId::CLOCK_MONOTONIC)?))
}

/// Parses a line of `watch`: monotonic time in nanoseconds, 1 if quorate, number of nodes. Returns `None` for other
/// lines.
fn parse_report(line: &str) -> Option<Report> {
    let mut words = line.split(' ').map(|word| word.parse::<u64>().ok());
    let (at, quorate, nodes) = (words.next()??, words.next()??, words.next()??);
    Some(Report { at: Duration::from_nanos(at), quorate: quorate == 1, nodes: usize::try_from(nodes).ok()? })
}

/// Parses a line of `ring`, which has the fields of [`Phase`] in their order. Returns `None` for other lines.
fn parse_phase(line: &str) -> Option<Phase> {
    let mut words = line.split(' ');
    Some(Phase {
        senders: words.next()?.parse().ok()?,
        size: words.next()?.parse().ok()?,
        messages: words.next()?.parse().ok()?,
        seconds: words.next()?.parse().ok()?,
        processor: words.next()?.parse().ok()?,
    })
}
