//! Each disturbance at each moment of each operation, or the cases whose names begin with `ONLY`.

use harness::Test;
use xtask::settings;

fn main() -> std::process::ExitCode {
    let sweep = Test::skippable("sweep", || {
        system_tests::simulations::pass(&format!(
            "pacemaker-sim moments cases {}",
            settings::parse("ONLY", "*".to_owned())?
        ))
    });
    harness::Program { set_up: || Ok(()), width: 1 }.run(Ok(vec![sweep]))
}
