//! `make sim` and `make moments`: run seeds and cases of the simulated pacemaker clusters on all processors.

use pacemaker_sim::{Kind, Outcome, Violation, fencing, moments, run, run_twice, trace_failover};
use std::{
    process::ExitCode,
    sync::{Mutex, mpsc},
    time::{Duration, Instant},
};

/// Interval between progress messages.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
/// Every so many seeds one is run twice.
const TWICE_INTERVAL: u64 = 20;

/// What a seed did: the number of two kinds of events, and the time until everything was well.
type Counts = ([usize; 2], Duration);

/// A kind of simulation.
struct Simulation {
    name: &'static str,
    /// What is counted.
    counted: [&'static str; 2],
    run: fn(u64) -> Result<Counts, String>,
    trace: fn(u64) -> Result<String, String>,
}

const CLUSTERS: Simulation = Simulation {
    name: "whole clusters",
    counted: ["starts of resources", "fencings"],
    run: |seed| run_cluster(seed, Kind::Faults),
    trace: |seed| trace_cluster(seed, Kind::Faults),
};

const MODELS: Simulation = Simulation {
    name: "pacemaker on a model of corosync",
    run: |seed| run_cluster(seed, Kind::Model),
    trace: |seed| trace_cluster(seed, Kind::Model),
    ..CLUSTERS
};

const ADMINISTERED: Simulation = Simulation {
    name: "administered clusters",
    run: |seed| run_cluster(seed, Kind::Administration),
    trace: |seed| trace_cluster(seed, Kind::Administration),
    ..CLUSTERS
};

const FORECASTS: Simulation = Simulation {
    name: "predicted losses of nodes",
    run: |seed| run_cluster(seed, Kind::Forecast),
    trace: |seed| trace_cluster(seed, Kind::Forecast),
    ..CLUSTERS
};

const UPGRADED: Simulation = Simulation {
    name: "clusters whose nodes have different releases",
    run: |seed| run_cluster(seed, Kind::Upgrade),
    trace: |seed| trace_cluster(seed, Kind::Upgrade),
    ..CLUSTERS
};

const SAFEGUARDS: Simulation = Simulation {
    name: "clusters with and without safeguards",
    run: |seed| run_cluster(seed, Kind::Safeguards),
    trace: |seed| trace_cluster(seed, Kind::Safeguards),
    ..CLUSTERS
};

const MOMENTS: Simulation = Simulation {
    name: "stories with two disturbances",
    run: |seed| run_cluster(seed, Kind::Moments),
    trace: |seed| trace_cluster(seed, Kind::Moments),
    ..CLUSTERS
};

/// Runs a seed of a whole cluster, twice for every [`TWICE_INTERVAL`]th seed. Returns the numbers of starts and
/// fencings and the recovery time, or the violation as text.
fn run_cluster(seed: u64, kind: Kind) -> Result<Counts, String> {
    let is_repeated = seed.is_multiple_of(TWICE_INTERVAL);
    let result = if is_repeated { run_twice(seed, kind) } else { run(seed, kind, None, false) };
    result.map(count).map_err(|violation| violation.to_string())
}

/// Returns what a whole cluster did.
fn count(outcome: Outcome) -> Counts {
    ([outcome.starts, outcome.fencings], outcome.recovery)
}

/// Runs a seed of a whole cluster and prints all events. Returns the outcome or the violation as text.
fn trace_cluster(seed: u64, kind: Kind) -> Result<String, String> {
    run(seed, kind, None, true).map(|outcome| format!("{outcome:?}")).map_err(|violation| violation.to_string())
}

const FENCERS: Simulation = Simulation {
    name: "fencers",
    counted: ["requests", "fencings"],
    run: |seed| {
        let is_repeated = seed.is_multiple_of(TWICE_INTERVAL);
        let result = if is_repeated { fencing::run_twice(seed) } else { fencing::run(seed, None, false) };
        let outcome = result.map_err(|violation| violation.to_string())?;
        Ok(([outcome.requests, outcome.fencings], Duration::ZERO))
    },
    trace: |seed| match fencing::run(seed, None, true) {
        Ok(outcome) => Ok(format!("{outcome:?}")),
        Err(violation) => Err(violation.to_string()),
    },
};

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let (kind, words) = match words[..] {
        ["failover"] => {
            let outcome = trace_failover().inspect_err(|violation| eprintln!("{violation}"));
            return outcome.map_or(ExitCode::FAILURE, |_| ExitCode::SUCCESS);
        }
        ["fencing", ref rest @ ..] => (&FENCERS, rest),
        ["administration", ref rest @ ..] => (&ADMINISTERED, rest),
        ["upgrade", ref rest @ ..] => (&UPGRADED, rest),
        ["safeguards", ref rest @ ..] => (&SAFEGUARDS, rest),
        ["model", ref rest @ ..] => (&MODELS, rest),
        ["moments", "cases", only] => return run_cases(only, 1),
        ["moments", "cases", only, every] => return every.parse().map_or_else(|_| usage(), |n| run_cases(only, n)),
        ["forecasts", ref rest @ ..] => (&FORECASTS, rest),
        ["moments", ref rest @ ..] => (&MOMENTS, rest),
        ref all => (&CLUSTERS, all),
    };
    let numbers: Option<Vec<u64>> = words.iter().skip(1).map(|word| word.parse().ok()).collect();
    match (words.first().copied(), numbers.as_deref()) {
        (Some("trace"), Some(&[seed])) => match (kind.trace)(seed) {
            Ok(outcome) => {
                println!("seed {seed} passed: {outcome}");
                ExitCode::SUCCESS
            }
            Err(violation) => {
                println!("{violation}");
                ExitCode::FAILURE
            }
        },
        (Some("seeds"), Some(&[from, count])) => run_seeds(kind, from, count),
        _ => usage(),
    }
}

fn usage() -> ExitCode {
    eprintln!(
        "usage: pacemaker-sim [administration | forecasts | upgrade | model | moments | safeguards | fencing] {{seeds FROM COUNT | trace SEED}}\n\
         \x20      pacemaker-sim moments cases NAME [EVERY]\n\
         \x20      pacemaker-sim failover"
    );
    ExitCode::FAILURE
}

/// Runs `count` seeds, beginning with `from`.
fn run_seeds(kind: &Simulation, from: u64, count: u64) -> ExitCode {
    let name = format!("{}, seeds {from} to {}", kind.name, (from + count).saturating_sub(1));
    run_all(&name, kind.counted, (from..from + count).collect(), |seed| vec![(kind.run)(seed)])
}

/// Runs one in `every` of the cases whose names begin with `only`. If that names a moment, prints all events.
fn run_cases(only: &str, every: usize) -> ExitCode {
    let selection = moments::Selection::new(only, every.max(1));
    let is_traced = selection.is_one_moment();
    // traces must not mix
    let printing = Mutex::new(());
    let describe = |Violation { text, rule, at, .. }| format!("case {text} ({rule:?} after {:.3} s)", at.as_secs_f64());
    run_all(&format!("moments `{only}`"), CLUSTERS.counted, selection.plots(), |plot| {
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
    let jobs = Mutex::new(jobs.into_iter());
    let next = || jobs.lock().ok()?.next();
    let workers = std::thread::available_parallelism().map_or(1, usize::from);
    let (sender, results) = mpsc::channel();
    let (mut done, mut failed, mut counts, mut slowest) = (0_u64, 0_u64, [0, 0], Duration::ZERO);
    std::thread::scope(|scope| {
        for _ in 0..workers {
            let (sender, next, run) = (sender.clone(), &next, &run);
            scope.spawn(move || std::iter::from_fn(next).try_for_each(|job| sender.send(run(job))));
        }
        drop(sender);
        let mut last_report = Instant::now();
        for (index, results) in results.into_iter().enumerate() {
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
            if last_report.elapsed() > PROGRESS_INTERVAL {
                last_report = Instant::now();
                println!(
                    "{} %: {done} done, {failed} failed, {} s",
                    100 * (index + 1) / count,
                    begin.elapsed().as_secs()
                );
            }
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
