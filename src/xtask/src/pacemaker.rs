//! `make pacemaker`: runs Debian's pacemaker and quorum device on clusters of Systole's corosync and mixed ones, with faults.

use crate::{
    Result,
    builds::{self, DAEMONS},
    cts_cli,
    deb::migration,
    layout, packages, run,
    stage::{self, Stage},
};
use std::{path::Path, time::Instant};
use testkit::{
    cluster::conf::NetworkSettings,
    lan,
    stack::{
        Stack,
        trials::{
            ATTRIBUTES, CIB_MANAGER, DEVICE, EXECUTOR, FENCING, LAST_UPGRADE, PACEMAKER, QDEVICE, RELEASES, REMOTES,
            SCHEDULER, Step, TWO_NODES, WHOLE,
        },
    },
};

/// The members of each cluster, additional lines of the quorum section, and the steps. Each letter is a host: `o` with Systole's
/// corosync, `r` with the reference's, `a` with all of Systole's daemons, `t` with Debian 13, `m` with Debian 13 and Systole's CIB
/// manager. The other letters have one of Systole's daemons on the reference's corosync ([`DAEMONS`]). `rrt` is the control for the
/// other clusters with Debian 13.
const TRIALS: [(&str, &str, &[Step]); 34] = [
    ("ooo", "", &PACEMAKER),
    ("roo", "", &PACEMAKER),
    ("rro", "", &PACEMAKER),
    ("eee", "", &EXECUTOR),
    ("rre", "", &EXECUTOR),
    ("bbb", "", &CIB_MANAGER),
    ("rrb", "", &CIB_MANAGER),
    ("sss", "", &SCHEDULER),
    ("rsr", "", &SCHEDULER),
    ("ppp", "", &PACEMAKER),
    ("rpr", "", &PACEMAKER),
    ("fff", "", &PACEMAKER),
    ("rfr", "", &PACEMAKER),
    ("rrf", "", &FENCING),
    ("ffr", "", &FENCING),
    ("nnn", "", &ATTRIBUTES),
    ("rnr", "", &ATTRIBUTES),
    ("ccc", "", &PACEMAKER),
    ("rcr", "", &PACEMAKER),
    ("aaa", "", &WHOLE),
    ("aaa", "", &ATTRIBUTES),
    ("ffa", "", &FENCING),
    ("rr", TWO_NODES, &REMOTES),
    ("ra", TWO_NODES, &REMOTES),
    ("aa", TWO_NODES, &REMOTES),
    ("rrt", "", &RELEASES),
    ("rot", "", &RELEASES),
    ("rat", "", &RELEASES),
    ("aat", "", &RELEASES),
    ("tto", "", &LAST_UPGRADE),
    ("mmm", "", &CIB_MANAGER),
    ("rbm", "", &RELEASES),
    ("oo", DEVICE, &QDEVICE),
    ("ro", DEVICE, &QDEVICE),
];

/// The name that selects only the administrators' sessions.
const SHELLS: &str = "shells";

/// Tests crm, pcs and users with access rules, on one node.
fn test_shells() -> Result<()> {
    let mut cargo = run::cargo();
    run::run(cargo.args(["test", "--package", "capi-cib", "--test", "native", "--", "--ignored", "--nocapture"]))
}

/// The name of the part that runs pacemaker's own tests of its tools.
const TOOLS: &str = "tools";

/// The name of the part that migrates a cluster to Systole's packages and back.
const MIGRATION: &str = "migration";

/// Runs the trials whose members or name equal `only`, or all if it is empty. A failed step skips the rest of its
/// trial. Skips trials with a message if this machine can't run them.
pub(crate) fn pacemaker(only: &str, staged: bool) -> Result<()> {
    let stage = if staged { Stage::for_release()? } else { stage::build_and_stage()? };
    if let Some(reason) = packages::for_pacemaker().err().or_else(lan::skip_reason) {
        println!("skipped: all trials: {reason}");
        return Ok(());
    }
    let (mut passed, mut failed, mut skipped) = (0, 0, 0);
    let alone: [(&str, &dyn Fn() -> Result<()>); 3] =
        [(SHELLS, &test_shells), (TOOLS, &|| cts_cli::run(&stage)), (MIGRATION, &migration::migrate)];
    for (name, run) in alone.into_iter().filter(|(name, _)| only.is_empty() || *name == only) {
        match run() {
            Ok(()) => passed += 1,
            Err(reason) => {
                failed += 1;
                println!("FAILED: {name}: {reason}");
            }
        }
    }
    for (members, quorum, steps) in TRIALS.iter().filter(|(members, ..)| only.is_empty() || *members == only) {
        if let Some(reason) = builds::skip_reason(members) {
            skipped += steps.len();
            println!("skipped: {members}: {reason}");
            continue;
        }
        let mut stack = start_hosts(members, quorum, &stage)?;
        let mut has_passed = true;
        for step in *steps {
            let name = format!("{members}: {}", step.name);
            if !has_passed {
                skipped += 1;
                println!("skipped: {name}: the previous step failed");
                continue;
            }
            let begin = Instant::now();
            match (step.act)(&mut stack) {
                Ok(()) => {
                    passed += 1;
                    println!("ok: {name} ({} s)", begin.elapsed().as_secs());
                }
                Err(reason) => {
                    (has_passed, failed) = (false, failed + 1);
                    println!("FAILED: {name} ({} s): {reason}", begin.elapsed().as_secs());
                }
            }
        }
    }
    if passed + failed + skipped == 0 {
        return Err(format!("no trial has the members or the name `{only}`"));
    }
    println!("{passed} passed, {failed} failed, {skipped} skipped");
    if failed == 0 { Ok(()) } else { Err("pacemaker's trials failed".to_owned()) }
}

/// Starts the hosts of a cluster with encrypted knet, and prints the folder of its logs. No daemon runs yet.
fn start_hosts(members: &str, quorum: &str, stage: &Stage) -> Result<Stack> {
    let folder = layout::target()?.join("pacemaker").join(members);
    println!("{members}: logs in {}", folder.display());
    start_hosts_in(&folder, members, NetworkSettings { crypto: true, ..NetworkSettings::KNET }, quorum, stage)
}

/// Starts a host for each letter of `members` (see [`TRIALS`]), with logs in `folder`. `quorum` has additional lines
/// for the quorum section. No daemon runs yet.
pub(crate) fn start_hosts_in(
    folder: &Path,
    members: &str,
    settings: NetworkSettings,
    quorum: &str,
    stage: &Stage,
) -> Result<Stack> {
    let builds = builds::for_hosts(members, stage)?;
    let mut stack = Stack::start(&builds, settings, quorum, folder).map_err(|error| error.to_string())?;
    for (host, letter) in members.chars().enumerate() {
        replace_daemons(&mut stack, host, letter, stage)?;
    }
    Ok(stack)
}

/// Replaces Debian's pacemaker daemons on a host by the staged ones that its letter selects in [`DAEMONS`]. `a` selects
/// all of them, `m` the CIB manager.
pub(crate) fn replace_daemons(stack: &mut Stack, host: usize, letter: char, stage: &Stage) -> Result<()> {
    let is_meant = |own: char| matches!((letter, own), ('a', _) | ('m', 'b')) || letter == own;
    for (_, name, path) in DAEMONS.into_iter().filter(|(own, ..)| is_meant(*own)) {
        stack.replace(host, &stage.program(name), path).map_err(|error| error.to_string())?;
    }
    Ok(())
}
