//! Whole clusters with Pacemaker: the scenarios in `clusters`, and the trials of `harness::trials`.

use harness::{hosts, trials};
use system_tests::clusters;
use xtask::settings;

fn main() -> std::process::ExitCode {
    harness::Program { set_up: hosts::set_up, width: trials::WIDTH }.run(clusters::tests(&settings::text("ONLY")))
}
