//! `make sim`: runs seeds of the simulated pacemaker clusters on all processors.

use pacemaker_sim::{Kind, fencing, run, run_twice};
use std::{
    process::ExitCode,
    sync::{
        atomic::{AtomicU64, Ordering},
        mpsc,
    },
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

const UPGRADED: Simulation = Simulation {
    name: "clusters whose nodes have different releases",
    run: |seed| run_cluster(seed, Kind::Upgrade),
    trace: |seed| trace_cluster(seed, Kind::Upgrade),
    ..CLUSTERS
};

/// Runs a seed of a whole cluster, twice for every [`TWICE_INTERVAL`]th seed. Returns the numbers of starts and
/// fencings and the recovery time, or the violation as text.
fn run_cluster(seed: u64, kind: Kind) -> Result<Counts, String> {
    let is_repeated = seed.is_multiple_of(TWICE_INTERVAL);
    let result = if is_repeated { run_twice(seed, kind) } else { run(seed, kind, None, false) };
    let outcome = result.map_err(|violation| violation.to_string())?;
    Ok(([outcome.starts, outcome.fencings], outcome.recovery))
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
        ["fencing", ref rest @ ..] => (&FENCERS, rest),
        ["administration", ref rest @ ..] => (&ADMINISTERED, rest),
        ["upgrade", ref rest @ ..] => (&UPGRADED, rest),
        ["model", ref rest @ ..] => (&MODELS, rest),
        ref all => (&CLUSTERS, all),
    };
    let number = |word: &str| word.parse::<u64>().ok();
    match *words {
        ["trace", seed] if let Some(seed) = number(seed) => match (kind.trace)(seed) {
            Ok(outcome) => {
                println!("seed {seed} passed: {outcome}");
                ExitCode::SUCCESS
            }
            Err(violation) => {
                println!("{violation}");
                ExitCode::FAILURE
            }
        },
        ["seeds", from, count] if let (Some(from), Some(count)) = (number(from), number(count)) => {
            run_seeds(kind, from, count)
        }
        _ => {
            eprintln!(
                "usage: pacemaker-sim [administration | upgrade | model | fencing] {{seeds FROM COUNT | trace SEED}}"
            );
            ExitCode::FAILURE
        }
    }
}

/// Runs `count` seeds, beginning with `from`, on all processors. Prints violations, progress and a summary. Fails if
/// any seed does.
fn run_seeds(kind: &'static Simulation, from: u64, count: u64) -> ExitCode {
    let begin = Instant::now();
    let next = AtomicU64::new(from);
    let workers = std::thread::available_parallelism().map_or(1, usize::from);
    let (sender, results) = mpsc::channel();
    let (mut done, mut failed, mut counts, mut slowest) = (0_u64, 0_u64, [0, 0], Duration::ZERO);
    std::thread::scope(|scope| {
        for _ in 0..workers {
            let (sender, next) = (sender.clone(), &next);
            scope.spawn(move || {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed >= from + count || sender.send((kind.run)(seed)).is_err() {
                        return;
                    }
                }
            });
        }
        drop(sender);
        let mut last_report = Instant::now();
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
            if last_report.elapsed() > PROGRESS_INTERVAL {
                last_report = Instant::now();
                println!("{done} of {count} seeds, {failed} failed, {} s", begin.elapsed().as_secs());
            }
        }
    });
    let ([one, other], recovered) = (counts, slowest.as_secs());
    let recovery = if recovered > 0 { format!("recovered after {recovered} s at most; ") } else { String::new() };
    println!(
        "{}, seeds {from} to {}: {} passed, {failed} failed; {one} {}, {other} {}; {recovery}{} s",
        kind.name,
        from + count - 1,
        done - failed,
        kind.counted[0],
        kind.counted[1],
        begin.elapsed().as_secs()
    );
    if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
