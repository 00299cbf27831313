//! Runs seeds of the simulated clusters of `aisd`, for `make sim`.

use ais_sim::{Counts, Violation, run};
use clap::Parser;
use std::process::ExitCode;

/// Simulates clusters of aisd
#[derive(Parser)]
enum Arguments {
    /// Run COUNT seeds, beginning with FROM
    Seeds { from: u64, count: u64 },
    /// Run one seed, and print its faults and answers
    Trace { seed: u64 },
}

fn main() -> ExitCode {
    let (from, count, is_traced) = match Arguments::parse() {
        Arguments::Seeds { from, count } => (from, count, false),
        Arguments::Trace { seed } => (seed, 1, true),
    };
    let mut total = Counts::new();
    let mut failed = 0;
    for seed in from..from.saturating_add(count) {
        match run(seed, None, is_traced) {
            Ok(counts) => counts.into_iter().for_each(|(kind, number)| *total.entry(kind).or_default() += number),
            Err(Violation(rule, evidence)) => {
                println!("seed {seed} breaks {rule:?}: {evidence}");
                failed += 1;
            }
        }
    }
    println!("{count} clusters of aisd, {failed} failed: {total:#?}");
    ExitCode::from(u8::from(failed > 0))
}
