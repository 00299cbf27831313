//! `make repeats`.

use harness::Test;
use system_scenarios::{options, repeats};

fn main() -> std::process::ExitCode {
    harness::Program { name: "repeats", set_up: xtask::packages::for_drill, width: 2 }
        .run(Ok(vec![Test::new("all", |_| repeats::repeats(&options(&["ONLY", "ROUNDS"])))]))
}
