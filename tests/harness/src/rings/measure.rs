//! Measures clusters: how soon the hosts are quorate, how soon they notice a power loss, and how many messages groups carry.
//!
//! The hosts are on the kernel's bridges, and run only the daemons and the programs of capi-tests/bench.

use nix::time::{ClockId, clock_gettime};
use std::{
    path::{Path, PathBuf},
    thread,
    time::Duration,
};
use testkit::{
    cluster::{Build, Cluster, conf::NetworkSettings},
    waiting::poll,
};

/// Time limit for a new ring.
const TIMEOUT: Duration = Duration::from_secs(40);

/// The compiled programs of capi-tests/bench.
#[derive(Debug, Clone)]
pub struct Programs {
    /// `ring`: carries messages.
    pub ring: PathBuf,
    /// `watch`: records when quorum was reported.
    pub watch: PathBuf,
}

/// A running ring.
#[derive(Debug)]
pub struct MeasuredRing {
    cluster: Cluster,
    programs: Programs,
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

impl MeasuredRing {
    /// Starts a ring with a member for each build, and waits until it is complete. Logs go to `folder`.
    pub fn start(
        builds: &[Build],
        settings: NetworkSettings,
        programs: &Programs,
        folder: &Path,
    ) -> Result<Self, String> {
        let cluster = Cluster::start(builds, NetworkSettings { is_bridged: true, ..settings }, "", folder)?;
        let mut ring = MeasuredRing { cluster, programs: programs.clone(), formed: Duration::ZERO };
        let all: Vec<usize> = (0..builds.len()).collect();
        ring.formed = ring.join(&all)?;
        Ok(ring)
    }

    /// Starts the programs on these hosts, and returns the time until all members are in one ring.
    fn join(&mut self, hosts: &[usize]) -> Result<Duration, String> {
        let watch = self.programs.watch.display().to_string();
        hosts.iter().try_for_each(|host| self.cluster.spawn_background(*host, "watch", &[&watch]))?;
        let begin = now()?;
        hosts.iter().try_for_each(|host| self.cluster.start_corosync(*host))?;
        self.await_ring(&(0..self.cluster.size()).collect::<Vec<_>>(), begin)
    }

    /// Waits until each of these hosts has reported, after `begin`, a ring of their number with the right quorum. Returns how
    /// long the last one has needed, by its own report.
    fn await_ring(&self, hosts: &[usize], begin: Duration) -> Result<Duration, String> {
        let majority = hosts.len() * 2 > self.cluster.size();
        let time_of = |host: &usize| {
            let log = self.cluster.output(*host, "watch");
            let mut reports = log.split_inclusive('\n').filter_map(|line| parse_report(line.strip_suffix('\n')?));
            reports
                .find(|report| report.at > begin && report.nodes == hosts.len() && report.quorate == majority)
                .map(|report| report.at)
        };
        let end = poll(TIMEOUT, || hosts.iter().map(time_of).collect::<Option<Vec<_>>>()?.into_iter().max());
        Ok(end
            .ok_or_else(|| format!("no ring of {} within {TIMEOUT:?}:\n{}", hosts.len(), self.cluster.log_tails()))?
            - begin)
    }

    /// Cuts a host's power and returns the time until the others report the ring without it. Then restarts the host.
    pub fn measure_power_loss(&mut self, host: usize) -> Result<Duration, String> {
        let survivors: Vec<usize> = (0..self.cluster.size()).filter(|other| *other != host).collect();
        let begin = now()?;
        self.cluster.power_off(host);
        let time = self.await_ring(&survivors, begin)?;
        self.cluster.restore_power(host)?;
        self.join(&[host]).map(|_| time)
    }

    /// Runs `ring` on all hosts, with `seconds` for each phase and a time limit in seconds. Returns each host's results.
    pub fn measure_throughput(&self, seconds: f64, timeout: u32) -> Result<Vec<Vec<Phase>>, String> {
        let run = |host: usize| {
            let size = self.cluster.size();
            let command = [
                self.programs.ring.display().to_string(),
                (host + 1).to_string(),
                size.to_string(),
                seconds.to_string(),
            ];
            let output = self.cluster.run_checked(host, timeout, &command.each_ref().map(String::as_str))?;
            Ok(output.lines().filter_map(parse_phase).collect())
        };
        thread::scope(|scope| {
            let running: Vec<_> = (0..self.cluster.size()).map(|host| scope.spawn(move || run(host))).collect();
            running.into_iter().map(|thread| thread.join().expect("the thread does not panic")).collect()
        })
    }
}

/// Returns the time of the clock that the hosts' programs use.
fn now() -> Result<Duration, String> {
    clock_gettime(ClockId::CLOCK_MONOTONIC).map(Duration::from).map_err(|error| error.to_string())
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
