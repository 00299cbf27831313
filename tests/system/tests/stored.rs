//! The scenarios in `stored`, on the clusters that they name.

use harness::Test;
use system_tests::clusters::{scenarios, select};
use xtask::{Result, settings};

fn main() -> std::process::ExitCode {
    harness::Program { set_up: system_tests::scenarios::set_up, width: 3 }.run(tests())
}

/// Returns the tests that the words of `ONLY` select. A word may end with other members, as in `flight-start-debian,debian,debian`.
fn tests() -> Result<Vec<Test>> {
    let all = scenarios("stored")?;
    Ok(settings::text("ONLY").split(' ').flat_map(|word| select(&all, word)).map(|case| case.test()).collect())
}
