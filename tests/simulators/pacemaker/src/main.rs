//! `make sim` and `make sim ONLY=fault-points`: run seeds and cases of the simulated pacemaker clusters on all processors.

use pacemaker_sim::{Kind, Outcome, Violation, fencing, moments, run, run_file, run_twice, shrink, trace_failover};
use std::{
    collections::BTreeMap,
    env,
    fmt::{Debug, Display},
    fs, io,
    path::{Path, PathBuf},
    process::ExitCode,
    sync::Mutex,
    time::{Duration, Instant},
};
use xtask::pool;

/// Interval between progress messages.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
/// Every so many seeds one is run twice.
const TWICE_INTERVAL: u64 = 20;
/// Maximum number of failed seeds that a run shrinks. Each takes up to a minute.
const SHRUNK_MAX: usize = 3;

/// What a seed did: the number of two kinds of events, and the time until everything was well.
type Counts = ([usize; 2], Duration);

/// The simulations of whole clusters, each with its argument and its description. The first one is the default.
const KINDS: [(Kind, &str, &str); 7] = [
    (Kind::Faults, "faults", "whole clusters"),
    (Kind::Model, "model", "pacemaker on a model of corosync"),
    (Kind::Administration, "administration", "administered clusters"),
    (Kind::Forecast, "forecasts", "predicted losses of nodes"),
    (Kind::Upgrade, "upgrade", "clusters whose nodes have different releases"),
    (Kind::Safeguards, "safeguards", "clusters with and without safeguards"),
    (Kind::Moments, "moments", "stories with two disturbances"),
];
/// What they count.
const COUNTED: [&str; 2] = ["starts of resources", "fencings"];

/// Runs seeds of a whole cluster, and each [`TWICE_INTERVAL`]th one twice. Then shrinks the first few that fail in different ways.
fn run_clusters((kind, argument, name): (Kind, &str, &str), from: &str, seeds: &str) -> Option<ExitCode> {
    let failed = Mutex::new(BTreeMap::new());
    let status = run_seeds(name, COUNTED, from, seeds, |seed| {
        let is_repeated = seed.is_multiple_of(TWICE_INTERVAL);
        let result = if is_repeated { run_twice(seed, kind) } else { run(seed, kind, None, false) };
        result.map(count).map_err(|violation| {
            if let Ok(mut failed) = failed.lock() {
                failed.entry(violation.symptom()).or_insert(seed);
            }
            violation.to_string()
        })
    });

    for seed in failed.into_inner().ok()?.into_values().take(SHRUNK_MAX) {
        let _ = save_shrunk(seed, kind, argument); // the run has failed anyway
    }
    status
}

/// Saves a short scenario that fails as a seed does, if there is one.
fn save_shrunk(seed: u64, kind: Kind, argument: &str) -> ExitCode {
    let Some((scenario, violation)) = shrink(seed, kind, None) else { return ExitCode::FAILURE };
    match save(
        &format!("{argument}-{seed}.scenario"),
        &format!("# {:?}: {}\n{scenario}", violation.rule, violation.text),
    ) {
        Ok(path) => {
            let steps = scenario.steps.len();
            println!("{steps} steps fail as {seed} does: pacemaker-sim {argument} file {} trace", path.display());
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("the scenario of {seed} could not be saved: {error}");
            ExitCode::FAILURE
        }
    }
}

/// Writes a file to `sim` in cargo's target directory, and returns its path.
fn save(name: &str, text: &str) -> io::Result<PathBuf> {
    let program = env::current_exe()?;
    let directory = program.parent().unwrap_or(&program).with_file_name("sim");
    fs::create_dir_all(&directory)?;

    let path = directory.join(name);
    fs::write(&path, text).map(|()| path)
}

/// Returns what a whole cluster did.
fn count(outcome: Outcome) -> Counts {
    ([outcome.starts, outcome.fencings], outcome.recovery)
}

fn run_fencers(seed: u64) -> Result<Counts, String> {
    let is_repeated = seed.is_multiple_of(TWICE_INTERVAL);
    let result = if is_repeated { fencing::run_twice(seed) } else { fencing::run(seed, None, false) };
    let outcome = result.map_err(|violation| violation.to_string())?;
    Ok(([outcome.requests, outcome.fencings], Duration::ZERO))
}

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    dispatch(&arguments.iter().map(String::as_str).collect::<Vec<_>>()).unwrap_or_else(usage)
}

/// Does what the arguments say. Returns `None` if they are invalid.
fn dispatch(words: &[&str]) -> Option<ExitCode> {
    let named = KINDS.into_iter().find(|(_, argument, _)| words.first() == Some(argument));
    let (kind, argument, name) = named.unwrap_or(KINDS[0]);

    Some(match words[usize::from(named.is_some())..] {
        ["failover"] => {
            let outcome = trace_failover().inspect_err(|violation| eprintln!("{violation}"));
            outcome.map_or(ExitCode::FAILURE, |_| ExitCode::SUCCESS)
        }
        ["cases", only] => run_cases(only, 1),
        ["cases", only, every] => run_cases(only, every.parse().ok()?),
        ["file", path] => conclude(path, run_file(Path::new(path), kind, false)),
        ["file", path, "trace"] => conclude(path, run_file(Path::new(path), kind, true)),
        ["trace", seed] => conclude(&format!("seed {seed}"), run(seed.parse().ok()?, kind, None, true)),
        ["seeds", from, count] => run_clusters((kind, argument, name), from, count)?,
        ["shrink", seed] => save_shrunk(seed.parse().ok()?, kind, argument),
        ["fencing", "trace", seed] => conclude(&format!("seed {seed}"), fencing::run(seed.parse().ok()?, None, true)),
        ["fencing", "seeds", from, count] => run_seeds("fencers", ["requests", "fencings"], from, count, run_fencers)?,
        _ => return None,
    })
}

/// Prints how a single run has ended.
fn conclude(name: &str, result: Result<impl Debug, impl Display>) -> ExitCode {
    match &result {
        Ok(outcome) => println!("{name} passed: {outcome:?}"),
        Err(violation) => println!("{violation}"),
    }
    ExitCode::from(u8::from(result.is_err()))
}

fn usage() -> ExitCode {
    eprintln!(
        "usage: pacemaker-sim [administration | forecasts | upgrade | model | moments | safeguards | fencing] {{seeds FROM COUNT | trace SEED}}\n\
         \x20      pacemaker-sim [administration | forecasts | upgrade | model | safeguards] {{shrink SEED | file SCENARIO [trace]}}\n\
         \x20      pacemaker-sim moments cases NAME [EVERY]\n\
         \x20      pacemaker-sim failover"
    );
    ExitCode::FAILURE
}

/// Runs `count` seeds, beginning with `from`. Returns `None` unless both are numbers.
fn run_seeds(
    name: &str,
    counted: [&str; 2],
    from: &str,
    count: &str,
    run: impl Fn(u64) -> Result<Counts, String> + Sync,
) -> Option<ExitCode> {
    let from: u64 = from.parse().ok()?;
    let end = from.checked_add(count.parse().ok()?)?;
    let name = format!("{name}, seeds {from} to {}", end.saturating_sub(1));
    Some(run_all(&name, counted, (from..end).collect(), |seed| vec![run(seed)]))
}

/// Runs one in `every` of the cases whose names begin with `only`. If that names a moment, prints all events.
fn run_cases(only: &str, every: usize) -> ExitCode {
    let selection = moments::Selection::new(only, every.max(1));
    let is_traced = selection.is_one_moment();
    // traces must not mix
    let printing = Mutex::new(());
    let describe = |Violation { text, rule, at, .. }| format!("case {text} ({rule:?} after {:.3} s)", at.as_secs_f64());
    run_all(&format!("moments `{only}`"), COUNTED, selection.plots(), |plot| {
        let _turn = is_traced.then(|| printing.lock());
        let results = selection.run(plot, is_traced).into_iter();
        results.map(|result| result.map(count).map_err(describe)).collect()
    })
}

/// Runs jobs on all processors. Prints violations, progress and a summary. Fails if any run does, or if there is none.
fn run_all<T: Send>(
    name: &str,
    counted: [&str; 2],
    jobs: Vec<T>,
    run: impl Fn(T) -> Vec<Result<Counts, String>> + Sync,
) -> ExitCode {
    let (begin, count) = (Instant::now(), jobs.len());
    let (mut done, mut failed, mut counts, mut slowest) = (0_u64, 0_u64, [0, 0], Duration::ZERO);
    let mut jobs_done = 0;
    let mut last_report = begin;
    pool::run(jobs, pool::processors(), run, |results| {
        for result in results {
            done += 1;
            match result {
                Ok((own, recovery)) => {
                    counts = [counts[0] + own[0], counts[1] + own[1]];
                    slowest = slowest.max(recovery);
                }
                Err(violation) => {
                    failed += 1;
                    println!("{violation}");
                }
            }
        }

        jobs_done += 1;
        if last_report.elapsed() > PROGRESS_INTERVAL {
            last_report = Instant::now();
            println!("{} %: {done} done, {failed} failed, {} s", 100 * jobs_done / count, begin.elapsed().as_secs());
        }
    });

    let ([one, other], recovered) = (counts, slowest.as_secs());
    let recovery = if recovered > 0 { format!("recovered after {recovered} s at most; ") } else { String::new() };
    println!(
        "{name}: {} passed, {failed} failed; {one} {}, {other} {}; {recovery}{} s",
        done - failed,
        counted[0],
        counted[1],
        begin.elapsed().as_secs()
    );
    if failed == 0 && done > 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
