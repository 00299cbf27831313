//! `make status ONLY=layout`: builds and runs the tests in `tests/browser`.

use crate::{Result, layout, packages, run};
use serde_json::Value;
use std::process::{Command, Stdio};

/// The manifest of the tests, which are outside the workspace.
pub(crate) const MANIFEST: &str = "--manifest-path=tests/browser/Cargo.toml";

/// Installs Chromium, and tests the pages of cluster-status in it.
pub fn test_layout() -> Result<()> {
    packages::for_layout()?;

    // With the whole workspace, the dependencies have the same features as for the other suites, and are not built again.
    let scenes = build_test_program(&["--workspace", "--bin=cluster-status"])?;
    let target = format!("--target-dir={}", layout::target()?.join("webdriver").display());
    let tests = build_test_program(&[MANIFEST, &target, "--locked"])?;

    // chromedriver runs programs for anyone who reaches its port, so no other user may share its network.
    let mut command = Command::new("unshare");
    command.args(["--net", "sh", "-c", "ip link set lo up && exec \"$0\" --test-threads=1", &tests]);

    // The browsers leave their profiles behind.
    let profiles = tempfile::tempdir().map_err(|error| format!("cannot create a temporary directory: {error}"))?;
    run::run(command.env("SYSTOLE_SCENES", scenes).env("TMPDIR", profiles.path()))
}

/// Builds the one test program that cargo's options select, and returns its path.
fn build_test_program(options: &[&str]) -> Result<String> {
    let mut cargo = run::cargo();
    cargo.args(["test", "--no-run", "--message-format=json-render-diagnostics"]).args(options);
    let output = run::output(cargo.stderr(Stdio::inherit()))?;

    let messages = output.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let mut tests = messages.filter(|message| message["profile"]["test"] == true);
    let program = tests.find_map(|message| message["executable"].as_str().map(str::to_owned));
    program.ok_or_else(|| format!("`cargo test {}` has built no test program", options.join(" ")))
}
