//! `make parity`: runs scenarios on upstream, on Systole and on mixed clusters, and fails where Systole is worse.
//! With its safeguards off, it must not differ at all.
//!
//! | file | part |
//! |---|---|
//! | `words`, `events`, `load`, `script`, `configuration`, `real` | the scenario file that a name stands for |
//! | `fixed`, `generator` | where names come from |
//! | `outcome`, `constraints`, `verdict` | what happened, and how it differs |
//! | `lab` | the runs that a scenario needs, and the cache of upstream's |
//! | `own` | `CIB=`: the outcomes for a user's file |
//! | `rings` | scenarios for Corosync alone |

mod configuration;
mod constraints;
mod events;
mod fixed;
mod generator;
mod lab;
mod load;
mod outcome;
mod own;
mod real;
mod rings;
mod script;
mod verdict;
mod words;

use crate::scenarios::driver;
use clap::ValueEnum;
use constraints::Constraints;
use fixed::Case;
use harness::{Completion, Test};
use lab::{Lab, Lineup};
use outcome::Outcome;
use rings::RingLab;
use scenario::Scenario;
use std::{num::NonZero, path::Path, sync::LazyLock};
use xtask::{Result, layout, settings, stage::Stage};

/// How often upstream runs a scenario at most, to show whether it has several outcomes.
const UPSTREAM_RUNS: usize = 3;

/// Returns the number of clusters that run at the same time.
pub fn at_once() -> Result<usize> {
    settings::parse("AT_ONCE", const { NonZero::new(12).unwrap() }).map(NonZero::get)
}

/// Returns the first resource that has run twice in a scenario's timeline.
pub(crate) fn find_double_run(scenario: &Scenario, timeline: &str) -> Result<Option<String>> {
    Ok(Outcome::of(timeline, &Constraints::of(&driver::configuration_of(scenario))?).duplicates.pop_first())
}

/// Returns the cases that the settings choose.
fn cases() -> Result<Vec<Case>> {
    let (alone, shared): (Vec<Case>, Vec<Case>) = fixed::all().into_iter().partition(|case| case.is_alone);
    let fixed = shared.into_iter();
    Ok(match settings::text("ONLY").trim() {
        "" if settings::is_set("SEEDS") => {
            let seeds = (settings::parse("FROM", 0)?..=u64::MAX).take(settings::parse("SEEDS", 0)?);
            seeds.map(|seed| Case::named(&generator::generate(seed))).collect()
        }
        "" => fixed.collect(),
        "alone" => alone,
        "sample" => fixed.filter(|case| case.is_in_sample).collect(),
        "real" => fixed.filter(|case| case.name.starts_with(real::PREFIX)).collect(),
        kind @ ("rings" | "clusters") => fixed.filter(|case| case.is_ring() == (kind == "rings")).collect(),
        names => names.split_whitespace().map(Case::named).collect(),
    })
}

/// Returns the lab for one of `count` cases.
fn lab(stage: Stage, count: usize) -> Result<Lab> {
    let lineup = |word| {
        Lineup::from_str(word, false).map_err(|_| {
            format!("LINEUPS={word}: use upstream, safeguards-off, systole, systole-dc, upstream-dc or former")
        })
    };
    let lineups = settings::text("LINEUPS");
    let former = settings::is_set("FORMER").then(|| Stage::in_target(&settings::text("FORMER"), "release"));
    Ok(Lab {
        stage,
        former: former.transpose()?,
        lineups: lineups.split_terminator(',').map(lineup).collect::<Result<_>>()?,
        is_resuming: settings::is_set("REJUDGE"),
        upstream_runs: UPSTREAM_RUNS,
        width: (at_once()? / count).max(1),
        is_verbose: count == 1,
    })
}

/// Compares the stacks with a user's CIB file. `stage` is only called if the file is usable, because a build takes minutes.
pub fn compare_file(path: &Path, words: &str, stage: impl FnOnce() -> Result<Stage>) -> Result<()> {
    let script = own::load(path, words)?;
    own::compare(&lab(stage()?, 1)?, &script)
}

/// Returns a test for each scenario that the settings choose. Fails if a name is invalid.
pub fn tests() -> Result<Vec<Test>> {
    static RINGS: LazyLock<Result<RingLab>> = LazyLock::new(|| RingLab::new(harness::stage()?));

    if settings::is_set("CIB") {
        let path = layout::root().join(settings::text("CIB"));
        let compare = move || compare_file(&path, &settings::text("ONLY"), || harness::stage().cloned());
        return Ok(vec![Test::skippable("own", move || compare().map(|()| Completion::Completed))]);
    }

    let cases = cases()?;
    cases.iter().try_for_each(Case::check_name)?;
    let count = cases.len();
    let test = |case: Case| {
        Test::new(case.name.clone(), move |stage| {
            let lab = lab(stage.clone(), count)?;
            if case.is_ring() {
                RINGS.as_ref()?.examine(&case.name, lab.width)
            } else {
                lab.examine(&case, &case.scenario()?)
            }
        })
    };
    Ok(cases.into_iter().map(test).collect())
}
