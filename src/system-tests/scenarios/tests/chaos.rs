//! `make drill`.

use harness::Test;
use system_scenarios::{drill, options};

fn main() -> std::process::ExitCode {
    harness::Program { name: "chaos", set_up: xtask::packages::for_drill, width: 2 }.run(Ok(vec![
        Test::new("all", |_| drill::drill(&options(&["FROM", "SEEDS", "MEMBERS", "SCRIPT"]))),
        sample(0),
        sample(2),
    ]))
}

fn sample(seed: u64) -> Test {
    Test::new(format!("sample/{seed}"), move |stage| {
        drill::run_seed(seed, &[testkit::cluster::SYSTOLE; 3], stage).map(drop)
    })
    .quick()
}
