//! Each simulation with `SEEDS` seeds, beginning with `FROM`, and each seed or file in `known` that is known to fail.

use harness::{
    Completion, Test,
    known_failures::{self, KnownFailure},
};
use system_simulations::{none_of, violations};
use xtask::{Result, settings};

const PROGRAM: &str = "seeds";

/// Each simulation's name and command.
const SIMULATIONS: [(&str, &str); 11] = [
    ("rings", "sim"),
    ("degraded-networks", "sim sick"),
    ("faults", "pacemaker-sim"),
    ("administration", "pacemaker-sim administration"),
    ("predicted-losses", "pacemaker-sim forecasts"),
    ("two-disturbances", "pacemaker-sim moments"),
    ("safeguards", "pacemaker-sim safeguards"),
    ("upgrades", "pacemaker-sim upgrade"),
    ("model", "pacemaker-sim model"),
    ("fencers", "pacemaker-sim fencing"),
    ("ais", "ais-sim"),
];

/// Fresh seeds meet the known failures again. If more than one in this many does, something has become worse.
const SEEDS_PER_KNOWN_FAILURE: usize = 100;

fn main() -> std::process::ExitCode {
    harness::Program { name: PROGRAM, set_up: || Ok(()), width: 1 }.run(tests().map(harness::select))
}

fn tests() -> Result<Vec<Test>> {
    let single = |name: &str, command: String| Test::skippable(name, move || none_of(&violations(&command)?));
    let (from, count) = (settings::parse("FROM", 0_u64)?, settings::parse("SEEDS", 1000)?);
    if settings::is_set("FIGURES") {
        return Ok(vec![single("figures", "sim figures".to_owned())]);
    }
    if settings::is_set("TRACE") {
        return Ok(SIMULATIONS.map(|(name, command)| single(name, format!("{command} trace {from}"))).into());
    }

    let demo = || playground::demo::simulated::check(&testkit::library::built_folder()).map(|()| Completion::Completed);
    let mut tests = vec![Test::skippable("demo", demo).quick()];
    for (name, command) in SIMULATIONS {
        let mut own = Vec::new();
        for known in known_failures::of_program(PROGRAM)? {
            if let Some(case) = known.test.strip_prefix(&format!("{name}/")) {
                let arguments = if case.ends_with(".scenario") {
                    format!("file tests/known/{case}")
                } else {
                    format!("seeds {case} 1")
                };
                tests.push(single(&known.test, format!("{command} {arguments}")));
                own.push(known);
            }
        }
        tests.push(Test::skippable(name, move || run_fresh(command, from, count, &own)));
    }
    Ok(tests)
}

fn run_fresh(command: &str, from: u64, count: usize, known: &[KnownFailure]) -> Result<Completion> {
    let all = violations(&format!("{command} seeds {from} {count}"))?;
    let (explained, new): (Vec<_>, Vec<_>) =
        all.iter().cloned().partition(|line| known.iter().any(|known| known.explains(line)));
    for line in &explained {
        println!("skipped: like a known failure: {line}");
    }
    none_of(if explained.len() > count.div_ceil(SEEDS_PER_KNOWN_FAILURE) { &all } else { &new })
}
