//! The clusters to test, and the faults for each.

use super::{
    faults::{self, Fault, Needs},
    witnessed::WitnessedRing,
};
use std::{path::Path, time::Instant};
use testkit::cluster::{Build, DEBIAN, DEBIAN_13, Member, OUR_COROSYNC, conf::NetworkSettings, describe};

/// A cluster, and the faults that happen to it one after another.
#[derive(Debug, Clone)]
pub struct Trial {
    /// The members.
    pub hosts: &'static [Member],
    /// The network.
    pub settings: NetworkSettings,
    /// The faults.
    pub faults: Vec<Fault>,
}

impl Trial {
    /// Returns the trial's hosts and network as text.
    #[must_use]
    pub fn name(&self) -> String {
        format!("{} {}", describe(self.hosts), self.settings)
    }
}

/// The result of one step of a trial.
#[derive(Debug)]
pub struct Step {
    /// The cluster and the fault.
    pub name: String,
    /// The reason if the step failed.
    pub outcome: Result<(), String>,
}

const CRYPTO: NetworkSettings = NetworkSettings { crypto: true, ..NetworkSettings::KNET };
const TWO_LINKS: NetworkSettings = NetworkSettings { links: 2, ..NetworkSettings::KNET };
const KNET_IPV6: NetworkSettings = NetworkSettings { ipv6: true, ..NetworkSettings::KNET };
const UDPU_IPV6: NetworkSettings = NetworkSettings { ipv6: true, ..UDPU };
const UDPU: NetworkSettings = NetworkSettings { transport: "udpu", ..NetworkSettings::KNET };

/// The compression models of Debian's libknet.
const COMPRESSIONS: [&str; 7] = ["zlib", "lz4", "lz4hc", "lzo2", "lzma", "bzip2", "zstd"];

/// Rings of one kind and mixed ones, of two members and of three. The first ones are the controls.
const PAIRS: [&[Member]; 3] = [&[DEBIAN; 2], &[DEBIAN, OUR_COROSYNC], &[OUR_COROSYNC; 2]];
const TRIOS: [&[Member]; 4] =
    [&[DEBIAN; 3], &[DEBIAN, DEBIAN, OUR_COROSYNC], &[DEBIAN, OUR_COROSYNC, OUR_COROSYNC], &[OUR_COROSYNC; 3]];
const FIVES: [&[Member]; 2] = [&[DEBIAN; 5], &[DEBIAN, DEBIAN, OUR_COROSYNC, OUR_COROSYNC, OUR_COROSYNC]];

/// Rings with a Debian 13 node. The first one is the control.
const DEBIAN_13_MIXES: [&[Member]; 5] = [
    &[DEBIAN, DEBIAN, DEBIAN_13],
    &[OUR_COROSYNC, DEBIAN_13],
    &[DEBIAN_13, OUR_COROSYNC],
    &[DEBIAN, OUR_COROSYNC, DEBIAN_13],
    &[DEBIAN, DEBIAN_13, OUR_COROSYNC],
];

/// Returns a trial with every fault that these hosts and links allow. Leaves out SIGSTOP for two nodes of the reference
/// with udpu.
fn with_all_faults(hosts: &'static [Member], settings: NetworkSettings) -> Trial {
    let has_systole = |needs| match needs {
        Needs::Any => true,
        Needs::Last => hosts.ends_with(&[OUR_COROSYNC]),
        Needs::AllWithKnet => hosts.iter().all(|host| *host == OUR_COROSYNC) && settings.transport == "knet",
    };
    // Two nodes of the reference with udpu never find each other again after this.
    let never_recovers =
        |fault: &Fault| hosts == [DEBIAN; 2] && settings.transport == "udpu" && fault.name.starts_with("SIGSTOP");
    let is_applicable = |fault: &Fault| {
        fault.hosts <= hosts.len()
            && fault.links <= settings.links
            && has_systole(fault.needs)
            && !never_recovers(fault)
    };
    Trial { hosts, settings, faults: faults::ALL.into_iter().filter(is_applicable).collect() }
}

/// Returns a trial with only those faults whose names begin with one of `names`.
fn with_faults(hosts: &'static [Member], settings: NetworkSettings, names: &[&str]) -> Trial {
    let mut trial = with_all_faults(hosts, settings);
    trial.faults.retain(|fault| names.iter().any(|name| fault.name.starts_with(name)));
    trial
}

/// Returns a selection that takes a few minutes.
#[must_use]
pub fn short_trials() -> Vec<Trial> {
    // With reordered frames, upstream's libknet can drop a link by chance, so here only Systole's nodes meet them.
    const REORDERING: &str = "delay, jitter, reorder";
    let mut mixed = with_all_faults(TRIOS[2], NetworkSettings { links: 2, ..CRYPTO });
    mixed.faults.retain(|fault| !fault.name.starts_with(REORDERING));

    vec![
        mixed,
        with_faults(TRIOS[3], CRYPTO, &[REORDERING, "one-way", "a broken path", "a lossy link"]),
        with_faults(PAIRS[2], UDPU, &["traffic", "kill", "SIGSTOP", "cut"]),
        with_faults(
            PAIRS[1],
            NetworkSettings { compression: Some("lz4"), ..NetworkSettings::KNET },
            &["traffic", "power", "30 %"],
        ),
    ]
}

/// Returns all trials.
#[must_use]
pub fn all_trials() -> Vec<Trial> {
    let mut trials: Vec<Trial> = Vec::new();
    for settings in [NetworkSettings::KNET, UDPU, TWO_LINKS, CRYPTO] {
        trials.extend([&PAIRS[..], &TRIOS, &FIVES].concat().into_iter().map(|hosts| with_all_faults(hosts, settings)));
    }
    trials.extend(DEBIAN_13_MIXES.map(|hosts| with_all_faults(hosts, NetworkSettings { links: 2, ..CRYPTO })));
    let names = ["traffic", "kill", "cut"];
    for settings in [KNET_IPV6, UDPU_IPV6] {
        trials.extend(TRIOS.map(|hosts| with_faults(hosts, settings, &names)));
    }
    for model in COMPRESSIONS {
        let settings = NetworkSettings { compression: Some(model), ..CRYPTO };
        trials.extend([PAIRS[0], PAIRS[1], TRIOS[2]].map(|hosts| with_faults(hosts, settings, &names)));
    }
    trials
}

/// Runs a trial with a build for each of its hosts, and stops at the first failure. Calls `report` with the result and
/// duration in seconds of each fault, or of a failed start. `program` is the compiled witness. Logs go below `folder`.
pub fn run(
    trial: &Trial,
    builds: &[Build],
    seed: u64,
    program: &Path,
    folder: &Path,
    report: &mut dyn FnMut(Step, u64),
) {
    let name = trial.name();
    let folder = folder.join(name.replace([' ', '/'], "-"));
    let all_hosts: Vec<usize> = (0..builds.len()).collect();
    let begin = Instant::now();
    let started = WitnessedRing::start(builds, NetworkSettings { seed, ..trial.settings }, program, &folder);
    let started = started.and_then(|mut ring| ring.await_agreement(&all_hosts).map(|()| ring));
    let mut ring = match started {
        Ok(ring) => ring,
        Err(reason) => {
            let step = Step { name: format!("{name}: start"), outcome: Err(reason) };
            return report(step, begin.elapsed().as_secs());
        }
    };
    for fault in &trial.faults {
        let begin = Instant::now();
        let outcome = (fault.act)(&mut ring).and_then(|()| check_guarantees(&mut ring, &all_hosts));
        let failed = outcome.is_err();
        report(Step { name: format!("{name}: {}", fault.name), outcome }, begin.elapsed().as_secs());
        if failed {
            // Results after a violated guarantee say little.
            return;
        }
    }
}

/// Number of violated guarantees that are shown for one step.
const SHOWN: usize = 10;

/// Stops the traffic, waits for the last messages and checks all witnesses' logs. Fails with the first [`SHOWN`]
/// violations.
fn check_guarantees(ring: &mut WitnessedRing, all_hosts: &[usize]) -> Result<(), String> {
    ring.drain(all_hosts)?;
    let broken = ring.judge().map_err(|error| error.to_string())?;
    if broken.is_empty() {
        return Ok(());
    }
    let shown: Vec<String> = broken.iter().take(SHOWN).map(|own| format!("{}: {}", own.rule, own.text)).collect();
    Err(format!("{} guarantees violated:\n{}", broken.len(), shown.join("\n")))
}
