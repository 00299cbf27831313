//! Compares a [`RingTest`] with upstream: a degraded network, its repair, and one more event. Every node counts, also the one with the
//! fault.

use core_types::Nanos;
use corosync_sim::{service_meter::HostMeter, sickness::Sickness};
use harness::{
    hosts,
    rings::{
        description::RingTest,
        repair::{self, Recovery},
    },
};
use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};
use testkit::cluster::{Build, DEBIAN, Member, OUR_COROSYNC, conf::TWO_NODES};
use xtask::{Result, layout, pool, run, stage::Stage};

/// The number of runs on each side where chance decides much: a partial fault in a mixed ring. Under loss, the outage has a standard
/// deviation of 5 s. With five runs, upstream would be worse than itself in one comparison of seven.
const CHANCY_RUNS: usize = 15;
/// Limits the duration of a scenario with many runs: enough rings run at once that each side needs only this many batches.
const RUNS_IN_A_ROW: usize = 5;
/// Seconds within which a node that has flapped must be back.
const FLAP_RECOVERY: f64 = 20.0;

/// What is compared, and by how much Systole's median may exceed upstream's. It may always reach upstream's worst run.
const MEASURES: [(&str, f64); 6] = [
    ("recovery after the repair (s)", 5.0),
    ("recovery after the event (s)", 5.0),
    ("mean outage of all nodes (s)", 5.0),
    ("longest outage of a healthy node (s)", 5.0),
    ("stale quorum (s)", 2.5),
    ("healthy nodes excluded", 0.0),
];

/// A value for each of [`MEASURES`].
type Values = [f64; MEASURES.len()];

/// A test that can be compared.
pub(super) struct Comparison {
    test: RingTest,
    fault: Sickness,
}

impl Comparison {
    /// Reads a name. The ring has Corosync's default timers.
    pub(super) fn parse(name: &str) -> Result<Comparison> {
        let mut test: RingTest = name.parse()?;
        test.network.token = 3000;
        if test.network.links > 1 || test.members.iter().any(|member| ![DEBIAN, OUR_COROSYNC].contains(member)) {
            return Err(format!("{name}: only `make rings` has two links and Debian 13"));
        }
        Ok(Comparison { fault: repair::fault_and_event(&test)?.0, test })
    }

    fn runs(&self) -> usize {
        let is_partial = !matches!(
            self.fault,
            Sickness::PulledCable | Sickness::FlappingPort | Sickness::Deaf | Sickness::Mute | Sickness::FullQueue
        );
        if is_partial && self.test.members.contains(&DEBIAN) { CHANCY_RUNS } else { 1 }
    }

    fn is_two_node(&self) -> bool {
        self.test.members.len() == 2 && !self.test.has_device
    }

    #[allow(clippy::cast_precision_loss, reason = "a ring has few nodes")]
    fn values(&self, Recovery { fault, time, rejoin }: &Recovery) -> Values {
        let seconds = |time: Nanos| Duration::from_nanos(time).as_secs_f64();
        let count = fault.hosts.len();
        // If a pair splits, neither node is the healthy one.
        let healthy =
            (0..count).filter(|host| count > 2 && self.fault.is_healthy(*host, count)).map(|host| &fault.hosts[host]);
        [
            seconds(*time),
            seconds(*rejoin),
            seconds(fault.hosts.iter().map(HostMeter::outage).sum()) / count as f64,
            seconds(healthy.clone().map(HostMeter::outage).max().unwrap_or(0)),
            // With `two_node`, both halves keep quorum.
            if self.is_two_node() { 0.0 } else { seconds(fault.worst(HostMeter::stale_quorum)) },
            healthy.filter(|meter| meter.was_excluded()).count() as f64,
        ]
    }
}

/// The programs that the rings run.
pub(super) struct RingLab {
    upstream: Build,
    systole: Build,
    directory: PathBuf,
}

/// Makes a build start its daemon through a new script that preloads a library.
fn with_preload(build: Build, library: &Path, script: PathBuf) -> Result<Build> {
    let text = format!("#!/bin/sh\nLD_PRELOAD='{}' exec '{}' \"$@\"\n", library.display(), build.daemon.display());
    let written =
        fs::write(&script, text).and_then(|()| fs::set_permissions(&script, fs::Permissions::from_mode(0o755)));
    written.map_err(|error| format!("{}: {error}", script.display()))?;
    Ok(Build { daemon: script, ..build })
}

impl RingLab {
    pub(super) fn new(stage: &Stage) -> Result<RingLab> {
        let directory = layout::target()?.join("parity/rings");
        fs::create_dir_all(&directory).map_err(|error| format!("{}: {error}", directory.display()))?;
        let (source, library) = (layout::root().join("capi-tests/cluster/slow-disk.c"), directory.join("slow-disk.so"));
        run::output(Command::new("cc").args(["-shared", "-fPIC", "-o"]).arg(&library).arg(source))?;

        let build =
            |member, name| with_preload(hosts::builds(&[member], stage)?.remove(0), &library, directory.join(name));
        Ok(RingLab { upstream: build(DEBIAN, "upstream")?, systole: build(OUR_COROSYNC, "systole")?, directory })
    }

    /// Runs a scenario once, on its own nodes or on upstream's alone.
    fn run(&self, comparison: &Comparison, is_upstream: bool, number: usize) -> Result<Values> {
        let mut test = comparison.test.clone();
        test.network.seed = number as u64;
        let build = |member: &Member| if is_upstream || *member == DEBIAN { &self.upstream } else { &self.systole };
        let builds: Vec<Build> = test.members.iter().map(build).cloned().collect();
        let side = if is_upstream { "upstream" } else { "systole" };
        let directory = self.directory.join(format!("{}/{side}-{number}", test.name.replace(',', "_")));

        let mut ring = test.start(&builds, if comparison.is_two_node() { TWO_NODES } else { "" }, &directory)?;
        let recovery = repair::measure(&mut ring, &test);
        Ok(comparison.values(&recovery.map_err(|reason| format!("{}: {reason}", directory.display()))?))
    }

    /// Runs a scenario, at least `width` rings at a time, and prints its measurements. The error says what is worse than upstream.
    pub(super) fn examine(&self, name: &str, width: usize) -> Result<()> {
        let comparison = Comparison::parse(name)?;
        let count = comparison.runs();
        let width = width.max(count.div_ceil(RUNS_IN_A_ROW));
        let runs = (0..count).flat_map(|number| [(true, number), (false, number)]);
        let mut results = Vec::new();
        let run = |(is_upstream, number)| (is_upstream, self.run(&comparison, is_upstream, number));
        pool::run(runs.collect(), width, run, |result| results.push(result));

        let values = |side| {
            results.iter().filter(|(own, _)| *own == side).map(|(_, values)| values.clone()).collect::<Result<Vec<_>>>()
        };
        compare(&comparison, &values(true)?, &values(false)?)
    }
}

/// Prints the runs of both sides. The error lists where Systole is worse.
fn compare(comparison: &Comparison, upstream: &[Values], ours: &[Values]) -> Result<()> {
    let has_flapped = comparison.fault == Sickness::FlappingPort;
    let mut findings = Vec::new();

    println!("{}: upstream | Systole", comparison.test.name);
    for (index, (measure, margin)) in MEASURES.into_iter().enumerate() {
        let [theirs, own] = [upstream, ours].map(|runs| {
            let mut column: Vec<f64> = runs.iter().map(|values| values[index]).collect();
            column.sort_by(f64::total_cmp);
            column
        });
        println!("    {measure}: {theirs:.1?} | {own:.1?}");

        let worst = theirs[theirs.len() - 1];
        let [theirs, own] = [theirs, own].map(|column| column[column.len() / 2]);
        let limit = if has_flapped && index == 0 { FLAP_RECOVERY } else { worst.max(theirs + margin) };
        if own > limit {
            findings.push(format!("{measure} is {own:.1}, and upstream's {theirs:.1}"));
        }
    }
    if findings.is_empty() { Ok(()) } else { Err(findings.join("; ")) }
}
