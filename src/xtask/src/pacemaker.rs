//! `make pacemaker`: runs Debian's pacemaker and quorum device on clusters of Systole's corosync and mixed ones, with faults.

use crate::{
    Result, check, cts_cli,
    deb::{guide, migration, regression, viewer},
    flight, forecasts, packages, run,
    stage::{self, Stage},
    tally::Tally,
    trial::{Trial, run_trial},
};
use testkit::{
    cluster::conf::NetworkSettings,
    lan,
    stack::trials::{
        ATTRIBUTES, CIB_MANAGER, DEVICE, EITHER_DC, EXECUTOR, FENCING, LAST_UPGRADE, PACEMAKER, QDEVICE, RELEASES,
        REMOTES, REPLICATION, SCHEDULER, SESSIONS, SITES, Step, TWO_NODES, WAITS, WATCHDOG, WHOLE,
    },
};

/// The members of each cluster, additional lines of the quorum section, and the steps. Each letter is a host: `o` with Systole's
/// corosync, `r` with the reference's, `a` with all of Systole's daemons, `t` with Debian 13. The other letters have one of
/// Systole's daemons on the reference's corosync ([`crate::builds::DAEMONS`]). A capital letter has the same parts of Systole on Debian 13. `rrt` and
/// `ttt` are the controls for the other clusters with Debian 13.
const TRIALS: [(&str, &str, &[Step]); 56] = [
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
    ("ar", TWO_NODES, &REMOTES),
    ("rrt", "", &RELEASES),
    ("rot", "", &RELEASES),
    ("rat", "", &RELEASES),
    ("aat", "", &RELEASES),
    ("tto", "", &LAST_UPGRADE),
    ("BBB", "", &CIB_MANAGER),
    ("rbB", "", &RELEASES),
    ("ttt", "", &EITHER_DC),
    ("AtA", "", &EITHER_DC),
    ("OtO", "", &EITHER_DC),
    ("PtP", "", &EITHER_DC),
    ("BtB", "", &EITHER_DC),
    ("EtE", "", &EITHER_DC),
    ("FtF", "", &EITHER_DC),
    ("NtN", "", &EITHER_DC),
    ("StS", "", &EITHER_DC),
    ("CtC", "", &EITHER_DC),
    ("ttt", "", &SESSIONS),
    ("AAA", "", &SESSIONS),
    ("AAA", "", &WHOLE),
    ("AAt", "", &ATTRIBUTES),
    ("FFt", "", &FENCING),
    ("aaA", "", &RELEASES),
    ("AA", TWO_NODES, &REMOTES),
    ("tA", TWO_NODES, &REMOTES),
    ("At", TWO_NODES, &REMOTES),
    // without faults: if the older node is away, it cannot join again
    ("aA", TWO_NODES, REMOTES.split_at(4).0),
    ("Aa", TWO_NODES, REMOTES.split_at(4).0),
    ("oo", DEVICE, &QDEVICE),
    ("ro", DEVICE, &QDEVICE),
];

/// The name that selects all of these clusters.
const STACKS: &str = "stacks";

/// The name of the tests that `make check` leaves out. They need no release build.
const LONG: &str = "long";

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

/// The name of the part that upgrades a cluster with Systole's packages from Debian 12 to 13.
const UPGRADE: &str = "upgrade";

/// The name of the part that runs Debian 13's tests of single daemons on Systole's packages.
const REGRESSION: &str = "regression";

/// The name of the part that follows the guides to the first cluster and to the libraries.
const GUIDE: &str = "guide";

/// The name of the part that compares the answers of `cluster-status` with real clusters.
const FORECASTS: &str = "forecasts";

/// The name of the part that compares the journal of `cluster-status` with real incidents.
const INCIDENTS: &str = "incidents";

/// The name of the part that runs the unit of `cluster-status`.
const SERVICE: &str = "service";

/// Trials of real services and tools: the name, the members unless others are asked for, and the steps.
const SERVICES: [(&str, &str, &[Step]); 5] = [
    ("paf", "aaa", &REPLICATION),
    ("booth", "aaaa", &SITES),
    ("waits", "aaa", &WAITS),
    ("sessions", "aaa", &SESSIONS),
    ("sbd", "aaa", &WATCHDOG),
];

/// The token timeout of clusters with real services, in milliseconds. The services keep the machine busy.
const SERVICE_TOKEN: u32 = 5000;

/// Returns the trials that `only` selects: all if it is empty, those with these members, or a service. `paf-rra` selects
/// a service with other members, which must be as many as its own.
fn select_trials(only: &str) -> Vec<Trial<'_>> {
    let settings = NetworkSettings { crypto: true, ..NetworkSettings::KNET };
    let mut trials = Vec::new();
    for (members, quorum, steps) in TRIALS {
        if ["", STACKS, members].contains(&only) {
            trials.push(Trial { name: members.to_owned(), members, settings, quorum, steps });
        }
    }
    for (service, usual, steps) in SERVICES {
        let (wanted, members) = only.split_once('-').unwrap_or((only, usual));
        if only.is_empty() || (wanted == service && members.len() == usual.len()) {
            let settings = NetworkSettings { token: SERVICE_TOKEN, ..settings };
            trials.push(Trial { name: format!("{service}-{members}"), members, settings, quorum: "", steps });
        }
    }
    trials
}

/// Runs the parts and trials that `only` selects; see [`select_trials`]. Skips trials with a message if this machine can't
/// run them.
pub(crate) fn pacemaker(only: &str, staged: bool) -> Result<()> {
    let mut tally = Tally::default();
    if only.is_empty() || only == LONG {
        check::run_long_tests(&mut tally)?;
    }
    if only == LONG {
        return tally.print_summary();
    }
    let stage = if staged { Stage::for_release()? } else { stage::build_and_stage()? };
    let is_flight = only.split('-').next() == Some(flight::NAME);
    if only.is_empty() || is_flight {
        flight::run(only, &stage, &mut tally)?;
    }
    if is_flight {
        return tally.print_summary();
    }
    if let Some(reason) = packages::for_pacemaker().err().or_else(lan::skip_reason) {
        tally.skip(&format!("all trials: {reason}"));
        return tally.print_summary();
    }
    let alone: [(&str, &dyn Fn() -> Result<()>); 7] = [
        (SHELLS, &test_shells),
        (TOOLS, &|| cts_cli::run(&stage)),
        (MIGRATION, &migration::migrate),
        (UPGRADE, &migration::upgrade),
        (REGRESSION, &regression::run),
        (GUIDE, &|| guide::follow(&stage)),
        (SERVICE, &|| viewer::run(&stage)),
    ];
    for (name, run) in alone.into_iter().filter(|(name, _)| only.is_empty() || *name == only) {
        tally.record(name, run());
    }
    if only.is_empty() || only == FORECASTS {
        forecasts::run(&stage, &mut tally);
    }
    if only.is_empty() || only == INCIDENTS {
        forecasts::run_incidents(&stage, &mut tally);
    }
    for trial in select_trials(only) {
        run_trial(&trial, &stage, &mut tally)?;
    }
    if tally.passed + tally.failed + tally.skipped == 0 {
        return Err(format!("no trial has the members or the name `{only}`"));
    }
    tally.print_summary()
}
