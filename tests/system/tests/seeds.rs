//! Each simulation with `SEEDS` seeds, beginning with `FROM`.

use harness::{Completion, Test};
use system_tests::simulations::{SIMULATIONS, pass};
use xtask::{Result, settings};

fn main() -> std::process::ExitCode {
    harness::Program { set_up: || Ok(()), width: 1 }.run(tests().map(harness::select))
}

fn tests() -> Result<Vec<Test>> {
    let test = |name: &str, command: String| Test::skippable(name, move || pass(&command));
    let (from, count) = (settings::parse("FROM", 0_u64)?, settings::parse("SEEDS", 1000_u64)?);
    if settings::text("ONLY") == "figures" {
        return Ok(vec![test("figures", "sim figures".to_owned())]);
    }
    if settings::is_set("TRACE") {
        return Ok(SIMULATIONS.map(|(name, command)| test(name, format!("{command} trace {from}"))).into());
    }

    let demo =
        || playground::demo::simulated::check(&testkit::library::profile_folder()).map(|()| Completion::Completed);
    let seeds = SIMULATIONS.map(|(name, command)| test(name, format!("{command} seeds {from} {count}")));
    Ok([Test::skippable("demo", demo).quick()].into_iter().chain(seeds).collect())
}
