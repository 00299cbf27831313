//! `make sim`: runs the simulations, optimised and with all checks: corosync alone, also on sick networks, whole clusters,
//! administered and upgraded ones, predicted losses, stories with two disturbances, pacemaker on a model of corosync, fencers alone,
//! clusters with and without safeguards, and aisd. Also `make moments`.

use crate::{Result, run};
use clap::Args;

/// The seeds to run, and what to print.
#[derive(Args)]
pub(crate) struct Seeds {
    /// The first seed.
    #[arg(long, default_value_t = 0)]
    from: u64,
    /// The number of seeds.
    #[arg(long, default_value_t = 1000)]
    seeds: u64,
    /// Run only the first seed and print every event.
    #[arg(long)]
    trace: bool,
    /// Leave out the simulations of corosync alone and of aisd.
    #[arg(long)]
    pacemaker: bool,
    /// Print the cost of forming rings instead.
    #[arg(long)]
    figures: bool,
}

/// Builds and runs a program of the simulation.
fn run(package: &str, program: &str, arguments: &[&str]) -> Result<()> {
    let mut cargo = run::cargo();
    cargo.args(["run", "--quiet", "--profile", "fuzz", "--package", package, "--bin", program, "--"]);
    run::run(cargo.args(arguments))
}

/// Runs the cases of `make moments` whose names begin with `only`. Returns an error if one fails, or if there is none.
pub(crate) fn moments(only: &str) -> Result<()> {
    run("pacemaker-sim", "pacemaker-sim", &["moments", "cases", if only.is_empty() { "*" } else { only }])
}

/// Runs the simulation. Returns an error if a seed fails.
pub(crate) fn sim(seeds: &Seeds) -> Result<()> {
    let (from, count) = (seeds.from.to_string(), seeds.seeds.to_string());
    if seeds.figures {
        return run("testkit", "sim", &["figures"]);
    }
    let arguments: &[&str] = if seeds.trace { &["trace", &from] } else { &["seeds", &from, &count] };
    let corosync = if seeds.pacemaker {
        Ok(())
    } else {
        let sick = run("testkit", "sim", &[&["sick"], arguments].concat());
        run("testkit", "sim", arguments).and(sick)
    };
    let kinds: [&[&str]; 8] = [
        &[],
        &["administration"],
        &["forecasts"],
        &["moments"],
        &["safeguards"],
        &["upgrade"],
        &["model"],
        &["fencing"],
    ];
    let others = kinds.map(|kind| run("pacemaker-sim", "pacemaker-sim", &[kind, arguments].concat()));
    let ais = if seeds.pacemaker { Ok(()) } else { run("ais-sim", "ais-sim", arguments) };
    others.into_iter().chain([ais]).fold(corosync, Result::and)?;
    if !seeds.trace {
        println!("each simulation passed {count} seeds from {from}");
    }
    Ok(())
}
