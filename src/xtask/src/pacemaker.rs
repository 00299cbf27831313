//! `make pacemaker`: runs whole clusters through their trials, and the suites of other projects.

use crate::{
    Result, check, crmsh, cts_cli,
    deb::{guide, layouts, migration, regression, release, viewer},
    forecasts, hosts, layout, packages, playground, run,
    stage::{self, Stage},
    tally::Tally,
    tarball,
    trials::{is_named, run_trials, select_trials},
};
use std::time::Instant;

/// The name of the tests that `make check` leaves out. They need no release build.
const LONG: &str = "long";

/// A part that is no trial: its name, and what runs it.
type Suite = (&'static str, fn(&Stage) -> Result<()>);

/// They run one after another. `make help` says what each is for.
const SUITES: &[Suite] = &[
    ("shells", |_| test_shells()),
    ("tools", cts_cli::run),
    ("crmsh", crmsh::run),
    ("migration", migration::migrate),
    ("upgrade", migration::upgrade),
    ("release", |_| release::upgrade()),
    ("rpm", |_| tarball::check_rpm()),
    ("regression-exec", |stage| regression::run("cts-exec", stage)),
    ("regression-remote", |stage| regression::run("cts-exec --pacemaker-remote", stage)),
    ("regression-fencing", |stage| regression::run("cts-fencing", stage)),
    ("guide", guide::follow),
    ("playground-guide", playground::guide::follow),
    ("playground-cibs", playground::guide::rehearse),
    ("layouts", layouts::run),
    ("service", viewer::run),
    ("forecasts", forecasts::run),
    ("breakages", forecasts::breakages::run),
    ("incidents", forecasts::run_incidents),
    ("preflight", forecasts::preflight::run),
    ("advice", forecasts::advice::run),
];

/// Tests crm, pcs and users with access rules, on one node.
fn test_shells() -> Result<()> {
    let mut cargo = run::cargo();
    run::run(cargo.args(["test", "--package", "capi-cib", "--test", "native", "--", "--ignored", "--nocapture"]))
}

/// Runs the suites and trials that the words of `only` select, or all. Fails if this machine can't run them.
pub(crate) fn pacemaker(only: &str, build: &stage::Choice) -> Result<()> {
    let (words, mut tally): (Vec<&str>, _) = (only.split(' ').collect(), Tally::default());
    let is_suite = |word: &str| word == LONG || SUITES.iter().any(|(name, _)| is_named(name, word));
    if let Some(word) = words.iter().find(|word| !is_suite(word) && select_trials(word).is_empty()) {
        return Err(format!("no suite or trial has the name or the members `{word}`; make help lists them"));
    }
    let is_wanted = |name| words.iter().any(|word| is_named(name, word));
    hosts::require_rights()?;
    if is_wanted(LONG) {
        check::run_long_tests(&mut tally)?;
    }
    if only == LONG {
        return tally.print_summary();
    }
    let stage = build.stage()?;
    packages::for_pacemaker()?;
    println!("logs are in {}", layout::target()?.join("pacemaker").display());
    for (name, run) in SUITES.iter().copied().filter(|(name, _)| is_wanted(name)) {
        let (begin, outcome) = (Instant::now(), run(&stage));
        tally.record(&format!("{name} ({} s)", begin.elapsed().as_secs()), outcome);
    }
    let trials =
        words.iter().filter(|word| word.is_empty() || !is_suite(word)).flat_map(|word| select_trials(word)).collect();
    run_trials(trials, &stage, &mut tally);
    tally.print_summary()
}
