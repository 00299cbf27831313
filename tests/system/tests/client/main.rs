//! Runs programs that use `cluster-client` in a sandbox, on Systole's daemons and on Debian's.

use harness::Test;
use std::{fs, process::Command};
use xtask::{Result, packages, run, stage::Stage};

/// The programs, the hosts on which their commands run, and those commands.
const PROGRAMS: [(&str, &str, &str, &str); 2] = [
    ("operations", env!("CARGO_BIN_EXE_use-cluster"), "n1", "./program"),
    ("caretaker", env!("CARGO_BIN_EXE_example-caretaker"), "client", include_str!("caretaker.sh")),
];

fn main() -> std::process::ExitCode {
    let tests = PROGRAMS.into_iter().flat_map(|(name, program, host, script)| {
        ["systole", "debian"].map(|stack| {
            Test::new(format!("{name}-{stack}"), move |stage| run_in_sandbox(stage, stack, program, host, script))
        })
    });
    harness::Program { set_up: packages::for_check, width: 2 }.run(Ok(harness::select(tests)))
}

fn run_in_sandbox(stage: &Stage, stack: &str, program: &str, host: &str, script: &str) -> Result<()> {
    let directory = tempfile::tempdir().map_err(|error| error.to_string())?;
    fs::copy(program, directory.path().join("program")).map_err(|error| error.to_string())?;

    let mut sandbox = Command::new(stage.program("systole-sandbox"));
    if stack == "debian" {
        sandbox.arg("--upstream");
    }
    sandbox.args(["--nodes", "3", "--on", host, "--", "timeout", "600", "bash", "-exo", "pipefail", "-c", script]);
    run::output(sandbox.current_dir(directory.path())).map(drop)
}
