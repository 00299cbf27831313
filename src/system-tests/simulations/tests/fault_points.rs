//! Each disturbance at each moment of each operation, or the cases whose names begin with `ONLY`.

use harness::{Test, known_failures};
use system_simulations::{none_of, violations};
use xtask::{Result, settings};

const PROGRAM: &str = "fault_points";

fn main() -> std::process::ExitCode {
    harness::Program { name: PROGRAM, set_up: || Ok(()), width: 1 }.run(tests())
}

fn run(cases: &str) -> Result<Vec<String>> {
    violations(&format!("pacemaker-sim moments cases {cases}"))
}

/// Returns a test for each known failure, and one for all other cases.
fn tests() -> Result<Vec<Test>> {
    let known = known_failures::of_program(PROGRAM)?;
    let names = known.iter().map(|known| known.test.clone()).filter(|_| !settings::is_set("ONLY"));
    let mut tests: Vec<Test> = names.map(|name| Test::skippable(name.clone(), move || none_of(&run(&name)?))).collect();

    tests.push(Test::skippable("sweep", move || {
        let mut failed = run(&settings::parse("ONLY", "*".to_owned())?)?;
        failed.retain(|line| !known.iter().any(|known| line.contains(&known.test) && known.explains(line)));
        none_of(&failed)
    }));
    Ok(tests)
}
