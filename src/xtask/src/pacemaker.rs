//! `make pacemaker`: runs whole clusters through their trials, and the suites of other projects.

use crate::{
    Result, check, crmsh, cts_cli,
    deb::{guide, migration, regression, viewer},
    forecasts, hosts, layout, packages, pool, run,
    stage::{self, Stage},
    tally::Tally,
};
use std::time::Instant;
use testkit::{
    cluster::{
        Members, describe,
        trials::{Trial, all_trials},
    },
    lan,
};

/// The name of the tests that `make check` leaves out. They need no release build.
const LONG: &str = "long";

/// Number of trials that run at the same time. They mostly wait.
const WIDTH: usize = 3;

/// A part that is no trial: its name, and what runs it.
type Suite = (&'static str, fn(&Stage) -> Result<()>);

/// They run one after another. `make help` says what each is for.
const SUITES: [Suite; 12] = [
    ("shells", |_| test_shells()),
    ("tools", cts_cli::run),
    ("crmsh", crmsh::run),
    ("migration", migration::migrate),
    ("upgrade", migration::upgrade),
    ("regression-exec", |stage| regression::run("cts-exec", stage)),
    ("regression-remote", |stage| regression::run("cts-exec --pacemaker-remote", stage)),
    ("regression-fencing", |stage| regression::run("cts-fencing", stage)),
    ("guide", guide::follow),
    ("service", viewer::run),
    ("forecasts", forecasts::run),
    ("incidents", forecasts::run_incidents),
];

/// Tests crm, pcs and users with access rules, on one node.
fn test_shells() -> Result<()> {
    let mut cargo = run::cargo();
    run::run(cargo.args(["test", "--package", "capi-cib", "--test", "native", "--", "--ignored", "--nocapture"]))
}

/// Returns whether `start` is empty, or has the first words of a name.
fn is_named(name: &str, start: &str) -> bool {
    start.is_empty() || name.strip_prefix(start).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
}

/// Returns the trials that a word selects, each with one cluster. After a name, the word may have other members, as in
/// `paf-debian,debian,systole`. Members alone select the stacks that have them.
pub(crate) fn select_trials(word: &str) -> Vec<(Trial, Members)> {
    let named = |start: &str| -> Vec<(Trial, Members)> {
        let trials = all_trials().into_iter().filter(|trial| is_named(trial.name, start));
        trials
            .flat_map(|trial| trial.clusters.clone().into_iter().map(move |all| (trial.clone(), Members(all))))
            .collect()
    };
    let (start, last) = word.rsplit_once('-').unwrap_or(("stacks", word));
    let Some(members) = last.parse::<Members>().ok().filter(|_| named(word).is_empty()) else { return named(word) };
    let mut trials = named(start);
    trials.retain(|(_, usual)| *usual == members || (word != last && usual.len() == members.len()));
    // some trials have fewer steps for certain members
    trials.sort_by_key(|(trial, usual)| (trial.name, *usual != members));
    trials.dedup_by_key(|(trial, _)| trial.name);
    trials.into_iter().map(|(trial, _)| (trial, members.clone())).collect()
}

/// Starts a trial's hosts, and runs and counts its steps. A failed step skips the rest.
fn run_trial(trial: &Trial, members: &Members, stage: &Stage) -> Tally {
    let (name, mut tally) = (format!("{}-{}", trial.name, describe(members)), Tally::default());
    if let Some(reason) = hosts::skip_reason(members) {
        tally.skip(&format!("{name}: {reason}"));
        return tally;
    }
    let start = |folder: std::path::PathBuf| hosts::start(&folder, members, trial.settings, trial.quorum, stage);
    let started = layout::target().and_then(|target| start(target.join("pacemaker").join(name.replace(',', "_"))));
    let Ok(mut cluster) = started.inspect_err(|reason| tally.fail(&format!("{name}: {reason}"))) else { return tally };
    for step in &trial.steps {
        let begin = Instant::now();
        if tally.failed == 0 {
            let outcome = (step.act)(&mut cluster);
            tally.record(&format!("{name}: {} ({} s)", step.name, begin.elapsed().as_secs()), outcome);
        } else {
            tally.skip(&format!("{name}: {}: an earlier step failed", step.name));
        }
    }
    tally
}

/// Runs trials, several at a time, and counts their steps.
pub(crate) fn run_trials(trials: Vec<(Trial, Members)>, stage: &Stage, tally: &mut Tally) {
    pool::run(trials, WIDTH, |(trial, members)| run_trial(&trial, &members, stage), |own| tally.add(&own));
}

/// Runs the suites and trials that the words of `only` select, or all. Skips them with a message if this machine can't run them.
pub(crate) fn pacemaker(only: &str, build: &stage::Choice) -> Result<()> {
    let (words, mut tally): (Vec<&str>, _) = (only.split(' ').collect(), Tally::default());
    let is_suite = |word: &str| word == LONG || SUITES.iter().any(|(name, _)| is_named(name, word));
    if let Some(word) = words.iter().find(|word| !is_suite(word) && select_trials(word).is_empty()) {
        return Err(format!("no suite or trial has the name or the members `{word}`; make help lists them"));
    }
    let is_wanted = |name| words.iter().any(|word| is_named(name, word));
    if is_wanted(LONG) {
        check::run_long_tests(&mut tally)?;
    }
    if only == LONG {
        return tally.print_summary();
    }
    let stage = build.stage()?;
    if let Some(reason) = packages::for_pacemaker().err().or_else(lan::skip_reason) {
        tally.skip(&format!("all trials: {reason}"));
        return tally.print_summary();
    }
    println!("logs are in {}", layout::target()?.join("pacemaker").display());
    for (name, run) in SUITES.into_iter().filter(|(name, _)| is_wanted(name)) {
        let (begin, outcome) = (Instant::now(), run(&stage));
        tally.record(&format!("{name} ({} s)", begin.elapsed().as_secs()), outcome);
    }
    let trials =
        words.iter().filter(|word| word.is_empty() || !is_suite(word)).flat_map(|word| select_trials(word)).collect();
    run_trials(trials, &stage, &mut tally);
    tally.print_summary()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(word: &str) -> Vec<String> {
        select_trials(word).iter().map(|(trial, members)| format!("{}-{}", trial.name, describe(members))).collect()
    }

    #[test]
    fn a_word_selects_by_name_and_by_members() {
        assert_eq!(names("stacks").len(), 56);
        assert_eq!(names("ffa"), ["stacks-devices-debian+fencer,debian+fencer,systole"]);
        assert_eq!(names("paf-rra"), names("paf-debian,debian,systole"));
        assert_eq!(names("flight-start-rrr"), ["flight-start-debian,debian,debian"]);
        assert_eq!(select_trials("flight-start-ara")[0].0.steps.len(), 2);
        assert_eq!([names("flight-nothing"), names("paf-rr")].concat(), [""; 0]);
    }
}
