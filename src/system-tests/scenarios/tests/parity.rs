//! `make parity`.

use harness::Test;
use system_scenarios::{options, parity};

fn main() -> std::process::ExitCode {
    harness::Program { name: "parity", set_up: xtask::packages::for_drill, width: 2 }
        .run(Ok(vec![Test::new("all", |_| parity::parity(&options(&["ONLY", "CIB", "FROM", "SEEDS"])))]))
}
