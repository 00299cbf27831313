//! Scenarios for Corosync alone: a fault, its repair, and one more event. Every node counts, also the one with the fault.
//!
//! A name such as `ring,sssuu,knet,loss,crash` has a letter for each node (Systole or upstream), the network, the fault and the event.

use core_types::Nanos;
use corosync_sim::{service_meter::HostMeter, sickness::Sickness};
use harness::{
    hosts,
    rings::{
        repair::{self, Recovery, Sequel},
        witnessed::WitnessedRing,
    },
};
use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};
use testkit::{
    cluster::{
        Build, Cluster, DEBIAN, Member, OUR_COROSYNC,
        conf::{NetworkSettings, TWO_NODES},
    },
    lan,
};
use xtask::{Result, layout, pool, run, stage::Stage};

/// The first word of each name.
pub(super) const PREFIX: &str = "ring,";

/// The transport, and whether there is a quorum device.
const NETWORKS: [(&str, (&str, bool)); 3] =
    [("knet", ("knet", false)), ("udpu", ("udpu", false)), ("qdevice", ("knet", true))];
const FAULTS: [(&str, Sickness); 10] = [
    ("cable", Sickness::PulledCable),
    ("flap", Sickness::FlappingPort),
    ("deaf", Sickness::Deaf),
    ("mute", Sickness::Mute),
    ("path", Sickness::BrokenPath),
    ("bond", Sickness::HalfDeadBond),
    ("two-from-two", Sickness::TwoFromTwo),
    ("loss", Sickness::Loss),
    ("mtu", Sickness::BlackHole),
    ("queue", Sickness::FullQueue),
];
const SEQUELS: [(&str, Sequel); 4] =
    [("reload", Sequel::Reload), ("stop", Sequel::Stop), ("crash", Sequel::Crash), ("slow-disk", Sequel::SlowDisk)];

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

/// What a name means.
pub(super) struct Scenario {
    members: Vec<Member>,
    transport: &'static str,
    has_device: bool,
    fault: Sickness,
    sequel: Sequel,
}

fn look_up<T: Copy>(word: &str, table: &[(&str, T)]) -> Result<T> {
    let names: Vec<&str> = table.iter().map(|(name, _)| *name).collect();
    let found = table.iter().find(|(name, _)| *name == word).map(|(_, value)| *value);
    found.ok_or_else(|| format!("`{word}` is unknown here: use {}", names.join(", ")))
}

impl Scenario {
    pub(super) fn parse(name: &str) -> Result<Scenario> {
        let [_, nodes, network, fault, sequel] = name.split(',').collect::<Vec<_>>()[..] else {
            return Err(format!("{name}: use the form ring,NODES,NETWORK,FAULT,EVENT"));
        };
        if nodes.len() < 2 {
            return Err(format!("{name}: a ring needs at least two nodes"));
        }

        let member = |letter: char| look_up(&letter.to_string(), &[("s", OUR_COROSYNC), ("u", DEBIAN)]);
        let (transport, has_device) = look_up(network, &NETWORKS)?;
        Ok(Scenario {
            members: nodes.chars().map(member).collect::<Result<_>>()?,
            transport,
            has_device,
            fault: look_up(fault, &FAULTS)?,
            sequel: look_up(sequel, &SEQUELS)?,
        })
    }

    fn runs(&self) -> usize {
        let is_partial = !matches!(
            self.fault,
            Sickness::PulledCable | Sickness::FlappingPort | Sickness::Deaf | Sickness::Mute | Sickness::FullQueue
        );
        if is_partial && self.members.contains(&DEBIAN) { CHANCY_RUNS } else { 1 }
    }

    /// Returns the further lines of the quorum section. The quorum device's server runs on the host after the members.
    fn quorum(&self) -> String {
        let server = lan::address(self.members.len(), 0);
        match self.members.len() {
            _ if self.has_device => {
                format!("device {{\nmodel: net\nvotes: 1\nnet {{\nhost: {server}\ntls: off\n}}\n}}\n")
            }
            2 => TWO_NODES.to_owned(),
            _ => String::new(),
        }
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
            if self.quorum() == TWO_NODES { 0.0 } else { seconds(fault.worst(HostMeter::stale_quorum)) },
            healthy.filter(|meter| meter.was_excluded()).count() as f64,
        ]
    }
}

/// The programs that the rings run.
pub(super) struct RingLab {
    witness: PathBuf,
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

/// Starts the quorum device. Its client ends with its corosync, and is then started again.
fn start_device(cluster: &mut Cluster) -> Result<()> {
    let server = "mkdir -p /run/corosync-qnetd; exec corosync-qnetd -f -s off";
    cluster.spawn_background(cluster.client(), "qnetd", &["sh", "-c", server])?;

    let client = "mkdir -p /run/corosync-qdevice; while sleep 1; do corosync-qdevice -f; done";
    (0..cluster.size()).try_for_each(|host| cluster.spawn_background(host, "qdevice", &["sh", "-c", client]))
}

impl RingLab {
    pub(super) fn new(stage: &Stage) -> Result<RingLab> {
        let directory = layout::target()?.join("parity/rings");
        fs::create_dir_all(&directory).map_err(|error| format!("{}: {error}", directory.display()))?;
        let (source, library) = (layout::root().join("capi-tests/cluster/slow-disk.c"), directory.join("slow-disk.so"));
        run::output(Command::new("cc").args(["-shared", "-fPIC", "-o"]).arg(&library).arg(source))?;

        let build =
            |member, name| with_preload(hosts::builds(&[member], stage)?.remove(0), &library, directory.join(name));
        Ok(RingLab {
            witness: hosts::compile_witness()?,
            upstream: build(DEBIAN, "upstream")?,
            systole: build(OUR_COROSYNC, "systole")?,
            directory,
        })
    }

    /// Runs a scenario once with Corosync's default timers, on its own nodes or on upstream's alone.
    fn run(&self, name: &str, is_upstream: bool, number: usize) -> Result<Values> {
        let scenario = Scenario::parse(name)?;
        let build = |member: &Member| if is_upstream || *member == DEBIAN { &self.upstream } else { &self.systole };
        let builds: Vec<Build> = scenario.members.iter().map(build).cloned().collect();
        let settings = NetworkSettings {
            transport: scenario.transport,
            token: 3000,
            seed: number as u64,
            ..NetworkSettings::KNET
        };
        let side = if is_upstream { "upstream" } else { "systole" };
        let directory = self.directory.join(format!("{}/{side}-{number}", name.replace(',', "_")));

        let mut cluster = Cluster::start(&builds, settings, &scenario.quorum(), &directory)?;
        if scenario.has_device {
            start_device(&mut cluster)?;
        }
        let mut ring = WitnessedRing::start_on(cluster, &self.witness)?;
        let recovery = repair::measure(&mut ring, scenario.fault, scenario.sequel);
        Ok(scenario.values(&recovery.map_err(|reason| format!("{}: {reason}", directory.display()))?))
    }

    /// Runs a scenario, at least `width` rings at a time, and prints its measurements. The error says what is worse than upstream.
    pub(super) fn examine(&self, name: &str, width: usize) -> Result<()> {
        let count = Scenario::parse(name)?.runs();
        let width = width.max(count.div_ceil(RUNS_IN_A_ROW));
        let runs = (0..count).flat_map(|number| [(true, number), (false, number)]);
        let mut results = Vec::new();
        let run = |(is_upstream, number)| (is_upstream, self.run(name, is_upstream, number));
        pool::run(runs.collect(), width, run, |result| results.push(result));

        let values = |side| {
            results.iter().filter(|(own, _)| *own == side).map(|(_, values)| values.clone()).collect::<Result<Vec<_>>>()
        };
        compare(name, &values(true)?, &values(false)?)
    }
}

/// Prints the runs of both sides. The error lists where Systole is worse.
fn compare(name: &str, upstream: &[Values], ours: &[Values]) -> Result<()> {
    let has_flapped = Scenario::parse(name)?.fault == Sickness::FlappingPort;
    let mut findings = Vec::new();

    println!("{name}: upstream | Systole");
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
