//! Descriptors and memory level off under load; see `harness::soak`.

use harness::{Test, hosts, soak};
use std::time::Duration;
use testkit::cluster::{
    SYSTOLE,
    conf::{NetworkSettings, TWO_NODES},
};
use xtask::{
    Result,
    layout::{self, VIEWER},
    settings,
    stage::Stage,
};

const SOAK: &str = "soak";

fn main() -> std::process::ExitCode {
    harness::Program { set_up: hosts::set_up, width: 1 }.run(Ok(vec![Test::new(SOAK, run_soak)]))
}

/// Runs the soak test with the staged daemons and prints its figures. Returns an error if they exceed the test's
/// limits.
fn run_soak(stage: &Stage) -> Result<()> {
    let length = Duration::from_secs(settings::parse("MINUTES", 30)? * 60);
    let folder = layout::target()?.join(SOAK);
    println!("{SOAK}: {} minutes; logs and samples: {}", length.as_secs() / 60, folder.display());
    let network = NetworkSettings { crypto: true, token: 4000, ..NetworkSettings::KNET };
    let cluster = hosts::start(&folder, &[SYSTOLE; 2], network, TWO_NODES, stage)?;
    let figures = soak::run(cluster, &stage.program(VIEWER), length)?;
    println!("{figures}");
    figures.check_limits()
}
