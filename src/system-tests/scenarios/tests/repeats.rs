//! `make repeats`.

use harness::Test;
use system_scenarios::{repeats::repeats, set_up};

fn main() -> std::process::ExitCode {
    harness::Program { name: "repeats", set_up, width: 1 }.run(Ok(vec![Test::new("all", repeats)]))
}
