//! The daemons of the reference and of Systole in one ring, with faults; see `harness::rings`.

use harness::{
    Test, hosts,
    rings::trials::{self, Step, Trial},
};
use testkit::{cluster::Member, lan};
use xtask::{Result, layout, packages, settings, stage::Stage};

/// The seed of the sample's random losses, delays and duplicates.
const FIXED_SEED: u64 = 1;

fn main() -> std::process::ExitCode {
    harness::Program { set_up: || lan::require_rights().and_then(|()| packages::for_check()), width: 4 }.run(tests())
}

fn tests() -> Result<Vec<Test>> {
    let (only, seed) = (settings::text("ONLY"), settings::parse("FROM", FIXED_SEED)?);
    let (ring, fault) = only.split_once(':').unwrap_or((&only, ""));
    let select = |trials: Vec<Trial>| {
        trials.into_iter().filter_map(|mut trial| {
            trial.faults.retain(|own| own.name.contains(fault));
            (trial.name().contains(ring) && !trial.faults.is_empty()).then_some(trial)
        })
    };

    // Not for plain `cargo test`: the token's deadline is meant for an optimised Corosync.
    let sample = select(trials::short_trials()).map(|trial| test("sample", &trial, FIXED_SEED));
    Ok(sample.chain(select(trials::all_trials()).map(|trial| test("all", &trial, seed))).collect())
}

fn test(group: &'static str, trial: &Trial, seed: u64) -> Test {
    let on = |folder, members: Vec<Member>| {
        let trial = trial.clone();
        move |stage: &Stage| run(folder, &trial, &members, seed, stage)
    };

    let test = Test::new(format!("{group}/{}", trial.name()), on(group, trial.hosts.to_vec()));
    match hosts::control(trial.hosts) {
        Some(control) => test.with_control(on("control", control)),
        None => test,
    }
}

fn run(folder: &str, trial: &Trial, members: &[Member], seed: u64, stage: &Stage) -> Result<()> {
    let folder = layout::target()?.join("clusters").join(folder);
    let mut outcome = Ok(());
    let mut report = |step: Step, seconds| match step.outcome {
        Ok(()) => println!("ok: {} ({seconds} s)", step.name),
        Err(reason) => {
            outcome = Err(format!("{} with FROM={seed}: {reason}; logs are in {}", step.name, folder.display()));
        }
    };
    trials::run(trial, &hosts::builds(members, stage)?, seed, &hosts::compile_witness()?, &folder, &mut report);
    outcome
}
