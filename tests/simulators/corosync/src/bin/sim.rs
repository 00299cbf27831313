//! `make sim`: runs seeds of the simulated cluster on all processors.

use corosync_sim::{Outcome, Plan, SECOND, Violation, figures, run, run_twice, sick};
use std::process::ExitCode;
use std::time::{Duration, Instant};
use xtask::pool;

/// Interval between progress messages.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
/// Number of violations that are shown in full.
const SHOWN: usize = 5;

/// The result of a seed.
type SeedResult = Result<Outcome, Box<Violation>>;

fn main() -> ExitCode {
    let mut arguments: Vec<String> = std::env::args().skip(1).collect();
    let is_sick = arguments.first().is_some_and(|word| word == "sick");
    arguments.drain(..usize::from(is_sick));
    let numbers: Vec<u64> = arguments.iter().filter_map(|word| word.parse().ok()).collect();
    match (arguments.first().map(String::as_str), numbers[..].first_chunk()) {
        (Some("figures"), _) => show_figures(),
        (Some("trace"), Some(&[seed])) if is_sick => show_result(seed, sick::run_seed(seed, true)),
        (Some("trace"), Some(&[seed])) => show_result(seed, run(Plan::new(seed), None, true)),
        (Some("seeds"), _) if numbers.len() == 2 => {
            run_seeds(numbers[0], numbers[1], if is_sick { |seed| sick::run_seed(seed, false) } else { run_twice })
        }
        _ => {
            eprintln!("usage: sim [sick] {{seeds FROM COUNT | trace SEED}} | sim figures");
            ExitCode::FAILURE
        }
    }
}

/// Prints the outcome of a seed. Fails if it has violated a guarantee.
fn show_result(seed: u64, result: SeedResult) -> ExitCode {
    match result {
        Ok(outcome) => {
            println!("seed {seed} passed: {outcome:?}");
            ExitCode::SUCCESS
        }
        Err(violation) => {
            println!("{violation}");
            ExitCode::FAILURE
        }
    }
}

/// Runs `count` seeds, beginning with `from`, on all processors. Prints violations,
/// progress and a summary. Fails if any seed does.
fn run_seeds(from: u64, count: u64, run_seed: fn(u64) -> SeedResult) -> ExitCode {
    let begin = Instant::now();
    let mut last_report = begin;
    let mut total = Total::default();
    pool::run((from..from + count).collect(), pool::processors(), run_seed, |result| {
        total.add(result);
        if last_report.elapsed() > PROGRESS_INTERVAL {
            last_report = Instant::now();
            println!("{} of {count} seeds, {} failed, {} s", total.seeds, total.broken, begin.elapsed().as_secs());
        }
    });
    total.print_summary(from, begin.elapsed())
}

/// Sums over all seeds.
#[derive(Default)]
struct Total {
    seeds: u64,
    broken: usize,
    sent: usize,
    delivered: usize,
    group_delivered: usize,
    rings: usize,
    quorum: usize,
    memory: i64,
    time_to_stable: u64,
}

impl Total {
    /// Adds a seed's counts to the sums, or prints its violation: the first [`SHOWN`] in full, later ones in one line.
    fn add(&mut self, result: SeedResult) {
        self.seeds += 1;
        match result {
            Ok(outcome) => {
                let counts = outcome.counts;
                self.sent += counts.sent + counts.group_sent;
                self.delivered += counts.delivered;
                self.group_delivered += counts.group_delivered;
                self.rings += counts.rings;
                self.quorum += counts.quorum;
                self.memory = self.memory.max(counts.memory);
                self.time_to_stable = self.time_to_stable.max(outcome.time_to_stable);
            }
            Err(violation) => {
                self.broken += 1;
                if self.broken <= SHOWN {
                    println!("{violation}");
                } else {
                    println!("seed {} failed: {:?}", violation.seed, violation.broken);
                }
            }
        }
    }

    /// Prints the sums for the seeds that begin with `from`. Returns failure if any seed has failed.
    fn print_summary(&self, from: u64, took: Duration) -> ExitCode {
        let Total { seeds, broken, sent, delivered, group_delivered, rings, quorum, memory, time_to_stable } = self;
        println!(
            "seeds {from} to {}: {} passed, {broken} failed; {sent} messages, {delivered} + {group_delivered} \
             deliveries, {rings} ring changes, {quorum} quorum updates; an engine used {} KiB at most; stable \
             after {:.1} s at most; {} s",
            from + seeds - 1,
            seeds - *broken as u64,
            memory / 1024,
            *time_to_stable as f64 / SECOND as f64,
            took.as_secs()
        );
        if *broken == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
    }
}

/// Prints a Markdown table of the time and frames needed to form a ring and to form it again, for each cluster size
/// with default and short timers. Fails if a run violates a guarantee.
fn show_figures() -> ExitCode {
    println!("| hosts | timers | form: s | frames | frames / host | form again: s | frames | frames / host |");
    println!("|--:|---|--:|--:|--:|--:|--:|--:|");
    for default_timers in [true, false] {
        for hosts in figures::SIZES {
            let (form, again) = match figures::measure(hosts, default_timers) {
                Ok(costs) => costs,
                Err(broken) => {
                    eprintln!("{hosts} hosts: {broken:?}");
                    return ExitCode::FAILURE;
                }
            };
            let cells = [form, again].map(|cost| {
                let seconds = cost.time as f64 / SECOND as f64;
                format!("{seconds:.2} | {} | {}", cost.frames, cost.frames / hosts as u64)
            });
            let timers = if default_timers { "corosync's" } else { "short" };
            println!("| {hosts} | {timers} | {} | {} |", cells[0], cells[1]);
        }
    }
    println!("\n| hosts with knet and `token_coefficient: 0` | form: s | packets |\n|--:|--:|--:|");
    for hosts in [32, 64, 128] {
        match figures::measure_with_knet(hosts) {
            Ok(cost) => println!("| {hosts} | {:.2} | {} |", cost.time as f64 / SECOND as f64, cost.frames),
            Err(broken) => {
                eprintln!("{hosts} hosts: {broken:?}");
                return ExitCode::FAILURE;
            }
        }
    }
    ExitCode::SUCCESS
}
