//! `make clusters`: runs the daemons of the reference and of Systole in one ring, with faults. See `testkit::rings`.

use crate::{
    Result, arm64, hosts,
    layout::{self, VIEWER},
    packages, pool,
    stage::{self, Stage},
};
use clap::Args;
use std::{
    path::PathBuf,
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};
use testkit::{
    cluster::{SYSTOLE, conf::NetworkSettings, soak, trials::TWO_NODES},
    compile::{self, Against},
    lan,
    rings::trials::{self, Step, Trial},
};

/// The clusters to run.
#[derive(Args)]
pub(crate) struct Choice {
    /// Run only clusters whose name contains this text, such as `debian,debian knet`.
    #[arg(long, default_value = "")]
    only: String,
    /// Run only faults whose name contains this text.
    #[arg(long, default_value = "")]
    fault: String,
    /// The seed for the networks' random losses, delays and duplicates.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Run the selection of `make check`.
    #[arg(long)]
    short: bool,
    #[command(flatten)]
    build: stage::Choice,
    /// Length of the soak test in minutes; 0 leaves it out. `--only soak` runs it alone.
    #[arg(long, default_value_t = 30)]
    soak_minutes: u64,
}

/// Number of clusters that run at the same time. They mostly wait.
const WIDTH: usize = 4;

/// The soak test's name.
const SOAK: &str = "soak";

/// The name of the tests for arm64, which takes too long for `make check`.
const ARM64: &str = "arm64";

impl Choice {
    /// Returns the trials that `--short` and `--only` select, each with the faults that `--fault` selects.
    fn trials(&self) -> Vec<Trial> {
        let mut trials = if self.short { trials::short_trials() } else { trials::all_trials() };
        trials.retain(|trial| trial.name().contains(&self.only));
        trials.iter_mut().for_each(|trial| trial.faults.retain(|fault| fault.name.contains(&self.fault)));
        trials
    }

    /// Returns whether the options select a part that is not a cluster: the soak test or the tests for arm64.
    fn has_part(&self, part: &str) -> bool {
        !self.short && self.fault.is_empty() && part.contains(&self.only)
    }

    /// Returns how long to run the soak test. `None` if it is not part of the choice.
    fn soak_duration(&self) -> Option<Duration> {
        (self.soak_minutes > 0 && self.has_part(SOAK)).then(|| Duration::from_secs(self.soak_minutes * 60))
    }
}

/// Runs the selected clusters, then the tests for arm64 and the soak test if they are selected.
/// Returns an error if any step failed.
pub(crate) fn clusters(choice: &Choice) -> Result<()> {
    packages::for_check()?;
    packages::for_pacemaker()?;
    let stage = choice.build.stage()?;
    if let Some(reason) = lan::skip_reason() {
        return Err(format!("no clusters: {reason}"));
    }
    let (mut trials, seed) = (choice.trials(), choice.seed);
    let (mut passed, mut failed, before) = (0, 0, trials.len());
    trials.retain(|trial| {
        let missing = hosts::skip_reason(trial.hosts);
        missing.inspect(|reason| println!("skipped: {}: {reason}", trial.name())).is_none()
    });
    let skipped = before - trials.len();
    let mut report = |step: Step, seconds| match step.outcome {
        Ok(()) => {
            passed += 1;
            println!("ok: {} ({seconds} s)", step.name);
        }
        Err(reason) => {
            failed += 1;
            println!("FAILED: {} ({seconds} s): {reason}", step.name);
        }
    };
    if !trials.is_empty() {
        run_trials(trials, seed, &stage, &mut report)?;
    }
    if choice.has_part(ARM64) {
        let begin = Instant::now();
        report(Step { name: ARM64.to_owned(), outcome: arm64::check() }, begin.elapsed().as_secs());
    }
    if let Some(length) = choice.soak_duration() {
        let begin = Instant::now();
        let step = Step { name: SOAK.to_owned(), outcome: run_soak(length, &stage) };
        report(step, begin.elapsed().as_secs());
    }
    if passed + failed + skipped == 0 {
        return Err(format!("no trial matches --only '{}' and --fault '{}'", choice.only, choice.fault));
    }
    println!("{passed} passed, {failed} failed, {skipped} clusters skipped, seed {seed}");
    if failed + skipped == 0 { Ok(()) } else { Err("clusters failed or could not run".to_owned()) }
}

/// Runs the soak test with the staged daemons and prints its figures. Returns an error if they exceed the test's
/// limits.
fn run_soak(length: Duration, stage: &Stage) -> Result<()> {
    let folder = layout::target()?.join(SOAK);
    println!("{SOAK}: {} minutes; logs and samples: {}", length.as_secs() / 60, folder.display());
    let network = NetworkSettings { crypto: true, token: 4000, ..NetworkSettings::KNET };
    let cluster = hosts::start(&folder, &[SYSTOLE; 2], network, TWO_NODES, stage)?;
    let figures = soak::run(cluster, &stage.program(VIEWER), length)?;
    println!("{figures}");
    figures.check_limits()
}

/// Compiles the program that watches a ring from each host, and returns its path.
pub(crate) fn compile_witness() -> Result<PathBuf> {
    let tests = layout::root().join("capi-tests");
    let program = layout::target()?.join("capi-tests/witness");
    compile::compile(&tests.join("cluster/witness.c"), &tests, Against::Reference, &program)?;
    Ok(program)
}

/// Runs trials with the staged files, several at a time. Passes each step's result and its duration in seconds to
/// `report`. A failed step does not make this function fail.
pub(crate) fn run_trials(
    trials: Vec<Trial>,
    seed: u64,
    stage: &Stage,
    report: &mut (dyn FnMut(Step, u64) + Send),
) -> Result<()> {
    let program = compile_witness()?;
    let folder = layout::target()?.join("clusters");
    println!("logs: {}", folder.display());
    let report = Mutex::new(report);
    let run_trial = |trial: Trial| {
        let mut report = |step: Step, seconds: u64| {
            let mut report = report.lock().unwrap_or_else(PoisonError::into_inner);
            (*report)(step, seconds);
        };
        match hosts::builds(trial.hosts, stage) {
            Ok(builds) => trials::run(&trial, &builds, seed, &program, &folder, &mut report),
            Err(reason) => report(Step { name: trial.name(), outcome: Err(reason) }, 0),
        }
    };
    pool::run(trials, WIDTH, run_trial, |()| {});
    Ok(())
}
