//! `make parity`: runs scenarios on upstream, on Systole and on mixed clusters, and fails where Systole is worse.
//! With its safeguards off, it must not differ at all.
//!
//! | file | part |
//! |---|---|
//! | `words`, `events`, `scenario`, `configuration`, `real` | what a scenario's name means |
//! | `fixed`, `generator` | where names come from |
//! | `run`, `status`, `cib` | one run on real daemons |
//! | `timeline`, `outcome`, `constraints`, `verdict` | what happened, and how it differs |
//! | `lab` | the runs that a scenario needs, and the cache of upstream's |
//! | `own` | `CIB=`: the outcomes for a user's file |
//! | `rings` | scenarios for Corosync alone |

mod cib;
mod configuration;
mod constraints;
mod events;
mod fixed;
mod generator;
mod lab;
mod outcome;
mod own;
mod real;
mod rings;
mod run;
mod scenario;
mod status;
mod timeline;
mod verdict;
mod words;

use fixed::Case;
use lab::{Lab, Lineup};
use rings::RingLab;
use std::{path::Path, time::Instant};
use testkit::lan;
use xtask::{Result, packages, pool, stage::Stage, tally::Tally};

/// The scenarios and the programs to compare.
#[derive(clap::Parser)]
pub struct Choice {
    /// Run these scenarios, with spaces between them, or `sample`, `rings`, `clusters` or `real`. The timelines of a single one are printed.
    #[arg(long, default_value = "")]
    only: String,
    /// Play the standard events, or those in --only, on the configuration in this CIB file, and print both stacks' outcomes.
    #[arg(long, default_value = "")]
    cib: String,
    /// Generate this many scenarios instead of running the fixed set.
    #[arg(long)]
    seeds: Option<usize>,
    /// The first seed.
    #[arg(long, default_value_t = 0)]
    from: u64,
    /// Only print the names of the scenarios.
    #[arg(long)]
    list: bool,
    /// The clusters to compare with upstream, instead of each scenario's own. `upstream` alone only fills the cache.
    #[arg(long, value_delimiter = ',')]
    lineups: Vec<Lineup>,
    /// Judge Systole's last recordings again, and run only what has none. Use this only while its programs are the same.
    #[arg(long)]
    resume: bool,
    /// How often upstream runs before a difference counts.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..))]
    upstream_runs: u8,
    /// Start from an earlier Systole's installation in this subdirectory, in the lineup `former`.
    #[arg(long)]
    former: Option<String>,
    /// The number of clusters that run at the same time.
    #[arg(long, default_value_t = 12, value_parser = clap::value_parser!(u8).range(1..))]
    at_once: u8,
}

impl Choice {
    fn cases(&self) -> Vec<Case> {
        match (self.only.trim(), self.seeds) {
            ("", None) => fixed::all(),
            ("", Some(count)) => {
                (self.from..).take(count).map(|seed| Case::named(&generator::generate(seed))).collect()
            }
            ("sample", _) => fixed::all().into_iter().filter(|case| case.is_in_sample).collect(),
            ("real", _) => fixed::all().into_iter().filter(|case| case.name.starts_with(real::PREFIX)).collect(),
            (kind @ ("rings" | "clusters"), _) => {
                fixed::all().into_iter().filter(|case| case.is_ring() == (kind == "rings")).collect()
            }
            (names, _) => names.split_whitespace().map(Case::named).collect(),
        }
    }
}

/// Compares the stacks with a user's CIB file. `stage` is only called if the file is usable, because a build takes minutes.
pub fn compare_file(path: &Path, words: &str, stage: impl FnOnce() -> Result<Stage>) -> Result<()> {
    packages::for_pacemaker()?;
    lan::skip_reason().map_or(Ok(()), Err)?;
    let scenario = own::load(path, words)?;

    let lab = Lab {
        stage: stage()?,
        former: None,
        lineups: &[],
        is_resuming: false,
        upstream_runs: 3,
        width: 2,
        is_verbose: false,
    };
    own::compare(&lab, &scenario)
}

/// Runs the chosen scenarios. Fails if one of them fails, or if this machine cannot run them.
pub fn parity(choice: &Choice) -> Result<()> {
    if !choice.cib.is_empty() {
        return compare_file(Path::new(&choice.cib), &choice.only, || harness::stage().cloned());
    }

    let cases = choice.cases();
    for case in &cases {
        case.check_name()?;
    }
    if choice.list {
        for case in &cases {
            println!("{}", case.name);
        }
        return Ok(());
    }

    packages::for_pacemaker()?;
    lan::skip_reason().map_or(Ok(()), Err)?;
    let tree = |name: &String| Stage::in_target(name, "release");
    let width = usize::from(choice.at_once);
    let lab = Lab {
        stage: harness::stage().cloned()?,
        former: choice.former.as_ref().map(tree).transpose()?,
        lineups: &choice.lineups,
        is_resuming: choice.resume,
        upstream_runs: choice.upstream_runs.into(),
        width: (width / cases.len().max(1)).max(1),
        is_verbose: cases.len() == 1,
    };

    println!("comparing {} scenarios with upstream; the first results take some minutes", cases.len());
    let mut tally = Tally::default();
    let (rings, cases): (Vec<Case>, _) = cases.into_iter().partition(Case::is_ring);
    if !rings.is_empty() {
        let names: Vec<&str> = rings.iter().map(|case| case.name.as_str()).collect();
        let results = RingLab::new(&lab.stage)?.examine(&names, width)?;
        names.iter().zip(results).for_each(|(name, result)| tally.record(name, result));
    }

    // The first real configuration may start a download, so this is not left to the threads.
    let scenarios = cases.iter().map(|case| Ok((case, words::parse(&case.name)?))).collect::<Result<_>>()?;
    let examine = |(case, scenario): (&Case, _)| {
        let begin = Instant::now();
        let result = lab.examine(case, &scenario);
        (format!("{} ({} s)", case.name, begin.elapsed().as_secs()), result)
    };
    pool::run(scenarios, width, examine, |(name, result)| tally.record(&name, result));
    tally.print_summary()
}
