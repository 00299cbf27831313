//! Other projects' tests of the command-line tools.

mod crmsh;
mod cts_cli;

use harness::Test;

fn main() -> std::process::ExitCode {
    harness::Program { set_up: harness::hosts::set_up, width: 1 }
        .run(Ok(harness::select([Test::new("cts-cli", cts_cli::run), Test::new("crmsh", crmsh::run)])))
}
