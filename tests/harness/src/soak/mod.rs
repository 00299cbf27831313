//! A soak test: two members and a remote node with all of Systole's daemons work steadily for a chosen time. Descriptors, private
//! memory and shared memory must level off; [`Series::is_leak`] decides.

mod growth;

pub use growth::{Series, Thirds};

use crate::trials::REMOTES;
use std::{
    fmt::{self, Write},
    fs, io,
    os::unix::fs::MetadataExt,
    path::Path,
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::{Duration, Instant},
};
use testkit::{
    cluster::{Cluster, Part},
    daemon::memory_kib,
    lan::host_name,
};

const MEMBERS: usize = 2;

/// Resources that the members share, each monitored every second.
const RESOURCES: usize = 20;

/// Time between the starts of a member's rounds. Together the members start five a second.
const ROUND_INTERVAL: Duration = Duration::from_millis(200 * MEMBERS as u64);

/// Time between two samples.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(2);

/// Seconds that a round may take on a loaded machine.
const ROUND_TIMEOUT: u32 = 120;

/// Seconds until all resources run.
const START_TIMEOUT: u64 = 120;

/// The daemons beside those that are a [`Part`].
const VIEWER: &str = "cluster-status";
const REMOTE_DAEMON: &str = "pacemaker-remoted";

/// What each member does in a round. `$0` is its name, `$1` the round's number.
const ROUND: &str = include_str!("round.sh");

/// Keeps corosync's log lines out of its memory. They fill 8 MiB in about half an hour, which would hide a leak.
const NO_BLACKBOX: &str = "logging {\n\tblackbox: off\n";

/// Fills the journal of [`VIEWER`] to its limit of facts. Each round adds one, so an empty journal would grow for hours.
const FILL_JOURNAL: &str = r#"mkdir -p /run/journal
fact='{"at":'$(date +%s)'000,"fact":{"configuration":["cib-bootstrap-options"]}}'
{ echo '{"format":1}'; yes "$fact" | head -n 60000; } >/run/journal/journal"#;

/// Keeps the scheduler's files few.
const PROPERTIES: &str = "crm_attribute -t crm_config -n pe-input-series-max -v 10";

/// What is sampled of each daemon, and the maximum growth that counts as level. Each of two clients that are connected in most
/// samples may add two descriptors and seven files with 1.6 MiB in nine mappings, and little private memory.
///
/// Resident memory as a whole says little: a quiet connection takes hours to touch each page of its fixed-size ring buffers.
const FIGURES: [(&str, u64); 5] = [
    ("descriptors", 4),
    ("private KiB", 512),
    ("shared mappings", 18),
    ("files in /dev/shm", 14),
    ("KiB in /dev/shm", 3300),
];

/// The result of a run.
#[derive(Debug)]
pub struct Report {
    /// All figures.
    pub series: Vec<Series>,
    /// Rounds that the members completed.
    pub rounds: u64,
}

impl Report {
    /// Returns an error that names each figure that leaks.
    pub fn check_limits(&self) -> Result<(), String> {
        let leaks: Vec<&str> =
            self.series.iter().filter(|series| series.is_leak()).map(|series| series.name.as_str()).collect();
        if leaks.is_empty() { Ok(()) } else { Err(format!("does not level off: {}", leaks.join(", "))) }
    }
}

impl fmt::Display for Report {
    /// Writes a table of the figures' medians in each third of the run.
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        writeln!(f, "{:<44} {:>8} {:>8} {:>8}  may grow by", "", "first", "middle", "last")?;
        for series in &self.series {
            let Some(Thirds { first, middle, last }) = series.thirds() else { continue };
            let mark = if series.is_leak() { "  LEAK" } else { "" };
            writeln!(f, "{:<44} {first:>8} {middle:>8} {last:>8}  {}{mark}", series.name, series.tolerance)?;
        }
        write!(f, "{} rounds, {} samples", self.rounds, self.series.first().map_or(0, |series| series.samples.len()))
    }
}

/// Runs the soak test on hosts without running daemons. `viewer` is `cluster-status`. `samples.csv` goes to the folder of the logs.
pub fn run(mut cluster: Cluster, viewer: &Path, length: Duration) -> Result<Report, String> {
    start_daemons(&mut cluster, viewer)?;
    let watched = find_watched_processes(&cluster)?;
    let mut series: Vec<Series> = empty_series(&watched);
    let ended = AtomicBool::new(false);
    let (sampled, rounds) = thread::scope(|scope| {
        let (cluster, ended) = (&cluster, &ended);
        let members: Vec<_> = (0..MEMBERS).map(|host| scope.spawn(move || run_rounds(cluster, host, ended))).collect();
        let sampled = sample_until(Instant::now() + length, ended, cluster, &watched, &mut series);
        ended.store(true, Ordering::Relaxed);
        let rounds: Result<u64, String> = members
            .into_iter()
            .map(|member| member.join().unwrap_or_else(|_| Err("a thread panicked".to_owned())))
            .sum();
        (sampled, rounds)
    });
    let path = cluster.folder.join("samples.csv");
    fs::write(&path, samples_as_csv(&series)).map_err(|error| format!("{}: {error}", path.display()))?;
    sampled?;
    let report = Report { series, rounds: rounds? };
    await_resources(&cluster)?;
    Ok(report)
}

/// Starts all daemons, and waits until all resources run.
fn start_daemons(cluster: &mut Cluster, viewer: &Path) -> Result<(), String> {
    let configuration = cluster.configuration().replace("logging {\n", NO_BLACKBOX);
    cluster.set_configuration(configuration).map_err(|error| error.to_string())?;
    REMOTES[..2].iter().try_for_each(|step| (step.act)(cluster))?;
    cluster.run_checked(0, ROUND_TIMEOUT, &["sh", "-c", PROPERTIES])?;
    cluster.run_checked(
        0,
        ROUND_TIMEOUT,
        &["cibadmin", "--modify", "--allow-create", "-o", "resources", "-X", &resources_xml()],
    )?;
    let serve = [&*viewer.to_string_lossy(), "--serve", "--journal=/run/journal"];
    for host in 0..MEMBERS {
        cluster.run_checked(host, ROUND_TIMEOUT, &["sh", "-ec", FILL_JOURNAL])?;
        cluster.spawn_background(host, VIEWER, &serve)?;
    }
    await_resources(cluster)
}

/// Returns the XML of [`RESOURCES`] Dummy resources, each monitored every second.
fn resources_xml() -> String {
    let mut xml = "<resources>".to_owned();
    for number in 1..=RESOURCES {
        // writing to a string cannot fail
        let _ignored = write!(
            xml,
            "<primitive id='soak{number}' class='ocf' provider='pacemaker' type='Dummy'><operations>\
             <op id='soak{number}-monitor' name='monitor' interval='1s' timeout='60s'/></operations></primitive>"
        );
    }
    xml + "</resources>"
}

/// Waits until all resources run and no operation has failed.
fn await_resources(cluster: &Cluster) -> Result<(), String> {
    cluster.wait_until(START_TIMEOUT, "all resources run, and none has failed", |cluster| {
        cluster.run(0, ROUND_TIMEOUT, &["crm_mon", "-1"]).is_ok_and(|output| {
            let started = output.stdout.lines().filter(|line| line.contains("soak") && line.contains("Started"));
            started.count() == RESOURCES && !output.stdout.contains("Failed")
        })
    })
}

/// Runs the commands of [`ROUND`] on a member again and again until `ended` is set. Returns the number of rounds. A
/// failure sets `ended`, which ends the whole run.
fn run_rounds(cluster: &Cluster, host: usize, ended: &AtomicBool) -> Result<u64, String> {
    let (mut rounds, mut next) = (0, Instant::now());
    while !ended.load(Ordering::Relaxed) {
        rounds += 1;
        let done =
            cluster.run_checked(host, ROUND_TIMEOUT, &["sh", "-e", "-c", ROUND, &host_name(host), &rounds.to_string()]);
        done.inspect_err(|_| ended.store(true, Ordering::Relaxed))?;
        // a slow machine does fewer rounds, not several at once
        next = (next + ROUND_INTERVAL).max(Instant::now());
        thread::sleep(next.saturating_duration_since(Instant::now()));
    }
    Ok(rounds)
}

/// A process whose figures are sampled.
struct Watched {
    host: usize,
    name: &'static str,
    /// Its pid on its host.
    pid: String,
}

/// Returns the process of each daemon on each host. Fails if one does not run.
fn find_watched_processes(cluster: &Cluster) -> Result<Vec<Watched>, String> {
    let names = [&Part::OF_PACEMAKER.map(Part::program)[..], &[Part::COROSYNC.program(), VIEWER]].concat();
    let all = (0..MEMBERS).flat_map(|host| names.iter().map(move |name| (host, *name)));
    all.chain([(cluster.remote(), REMOTE_DAEMON)])
        .map(|(host, name)| {
            // a child that it has just forked comes first
            let pids = cluster.run_checked(host, ROUND_TIMEOUT, &["pidof", name])?;
            let pid = pids.split_whitespace().last().unwrap_or_default().to_owned();
            Ok(Watched { host, name, pid })
        })
        .collect()
}

/// Returns the empty series that [`sample`] fills, in its order.
fn empty_series(watched: &[Watched]) -> Vec<Series> {
    let of_daemon = |watched: &Watched| {
        FIGURES.map(|(figure, tolerance)| {
            Series::new(format!("{} {}: {figure}", host_name(watched.host), watched.name), tolerance)
        })
    };
    watched.iter().flat_map(of_daemon).collect()
}

/// Appends a sample to each series every [`SAMPLE_INTERVAL`], until `time` or until `ended` is set.
fn sample_until(
    time: Instant,
    ended: &AtomicBool,
    cluster: &Cluster,
    watched: &[Watched],
    series: &mut [Series],
) -> Result<(), String> {
    while Instant::now() < time && !ended.load(Ordering::Relaxed) {
        let values = sample(cluster, watched)?;
        series.iter_mut().zip(values).for_each(|(series, value)| series.samples.push(value));
        thread::sleep(SAMPLE_INTERVAL);
    }
    Ok(())
}

/// Returns the current [`FIGURES`] of each watched process, in this order. Fails if a process has ended.
fn sample(cluster: &Cluster, watched: &[Watched]) -> Result<Vec<u64>, String> {
    let lan = cluster.lan();
    let figures = watched.iter().map(|Watched { host, name, pid }| {
        let place = lan.host(*host).map_err(|error| error.to_string())?;
        let process = place.path(&format!("/proc/{pid}"));
        let [descriptors, private, mappings] =
            process_usage(&process).map_err(|error| format!("{name} on {}: {error}", host_name(*host)))?;
        // a connection's folder begins with the server's pid
        let (files, bytes) = shared_memory_usage(&place.path("/dev/shm"), &format!("qb-{pid}-"));
        Ok([descriptors, private, mappings, files, bytes / 1024])
    });
    Ok(figures.collect::<Result<Vec<_>, String>>()?.concat())
}

/// Returns a process's descriptors, the KiB of its heap and stacks, and its shared mappings, including those of deleted files.
fn process_usage(process: &Path) -> io::Result<[u64; 3]> {
    let descriptors = fs::read_dir(process.join("fd"))?.count();
    let private = memory_kib(process, "RssAnon")? + memory_kib(process, "VmSwap")?;
    let is_shared = |line: &&str| line.split(' ').nth(1).is_some_and(|rights| rights.ends_with('s'));
    let mappings = fs::read_to_string(process.join("maps"))?.lines().filter(is_shared).count();
    Ok([descriptors as u64, private, mappings as u64])
}

/// Returns how many entries of a folder begin with a name, with all that is below them, and the bytes that they occupy. Skips
/// what is removed meanwhile.
fn shared_memory_usage(folder: &Path, start: &str) -> (u64, u64) {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let named = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(start));
    named.fold((0, 0), |(files, bytes), entry| {
        let Ok(metadata) = entry.metadata() else { return (files, bytes) };
        let below = if metadata.is_dir() { shared_memory_usage(&entry.path(), "") } else { (0, 0) };
        (files + 1 + below.0, bytes + metadata.blocks() * 512 + below.1)
    })
}

/// Returns all samples as comma-separated values, a line for each time.
fn samples_as_csv(series: &[Series]) -> String {
    let names: Vec<&str> = series.iter().map(|series| series.name.as_str()).collect();
    let mut text = names.join(",") + "\n";
    for at in 0..series.first().map_or(0, |series| series.samples.len()) {
        let values: Vec<String> = series.iter().map(|series| series.samples[at].to_string()).collect();
        text += &(values.join(",") + "\n");
    }
    text
}
