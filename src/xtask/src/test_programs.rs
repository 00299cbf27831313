//! Builds the workspace's test programs and runs them in parallel. `cargo test` runs one after the other, and most of them
//! wait: for daemons, virtual hosts and timeouts. nextest would do that, too, but Debian does not package it, and it cannot count a test
//! that finds at run time that it must be skipped.

use crate::{Result, layout, pool, run};
use serde_json::Value;
use std::{
    env,
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};
use testkit::library::BUILT;

/// Programs that run at the same time, for each processor.
const PER_PROCESSOR: usize = 2;

/// Time after which a program is killed and counts as failed. The slowest needs a few minutes on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(20 * 60);

/// Interval between checks whether a program has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Prefixes of the integration tests that consist of real daemons or of comparisons with upstream.
const SYSTEM_TESTS: [&str; 13] = [
    "capi/",
    "daemons/",
    "tools/cluster-status",
    "tools/corosync",
    "tools/pacemaker",
    "testkit lan",
    "testkit/ais ",
    "testkit/heartbeat",
    "sys/xml changes",
    "sys/xml folders",
    "sys/xml reference",
    "core/corosync/votequorum vqsim",
    "core/pacemaker/rules reference",
];

/// Programs that `make check` leaves to `make pacemaker`. They take about a minute or more, or need a system with Debian 13. So do
/// all programs whose names begin with `slow`.
const LONG: [&str; 17] = [
    "daemons/based remote",
    "daemons/corosync startup",
    "capi/pacemaker/cib file",
    "core/pacemaker/scheduler complexity",
    "capi/pacemaker/lrmd remote",
    "tools/pacemaker tools",
    "tools/pacemaker cases",
    "sys/xml reference",
    "daemons/schedulerd schedulerd",
    "tools/pacemaker random",
    "tools/pacemaker simulations",
    "daemons/based based",
    "capi/pacemaker/lrmd session",
    "capi/pacemaker/cib remote",
    "core/pacemaker/rules reference",
    "daemons/execd execd",
    "tools/corosync tools",
];

/// Of the others, these take longest. Both lists start first, so that no slow program runs alone at the end.
const SLOWEST: [&str; 5] = [
    "testkit/pacemaker sim",
    "tools/pacemaker golden",
    "daemons/controld controld",
    "daemons/attrd attrd",
    "fuzz replay",
];

/// An executable that cargo built from a crate's tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TestProgram {
    /// The crate's folder and the target, such as `core/pacemaker/xml parse`.
    pub(crate) name: String,
    executable: PathBuf,
    /// The crate's folder, where its tests run.
    folder: PathBuf,
    /// Whether it was built from the crate's `tests` directory.
    is_integration_test: bool,
}

/// What a test program printed and how it ended.
#[derive(Debug)]
pub(crate) struct Outcome {
    pub(crate) name: String,
    pub(crate) time: Duration,
    /// Standard output and standard error.
    pub(crate) output: String,
    /// The exit status if it is not 0, or the reason why the program did not start.
    pub(crate) failure: Option<String>,
}

/// Builds all test programs, and the libraries and daemons that they start. Cargo prints progress and errors. One command
/// for all keeps cargo from building dependencies again with other features.
pub(crate) fn build() -> Result<Vec<TestProgram>> {
    let mut cargo = run::cargo();
    cargo.args(["build", "--workspace", "--lib", "--bins", "--tests", "--examples"]);
    cargo.args(["--message-format", "json-render-diagnostics"]);
    if env::var_os("RUSTC_WRAPPER").is_none() {
        cargo.env("RUSTC_WRAPPER", layout::root().join("src/xtask/rustc-for-tests"));
    }
    let output = cargo.stderr(Stdio::inherit()).output().map_err(|error| format!("cargo build: {error}"))?;
    if !output.status.success() {
        return Err(format!("the tests do not build: {}", output.status));
    }
    let mut programs: Vec<TestProgram> =
        String::from_utf8_lossy(&output.stdout).lines().filter_map(parse_test_program).collect();
    programs.sort_by_key(|program| {
        LONG.iter().chain(&SLOWEST).position(|slow| *slow == program.name).unwrap_or(usize::MAX)
    });
    Ok(programs)
}

/// Parses one of cargo's JSON messages. `None` if it is not about a test program.
fn parse_test_program(message: &str) -> Option<TestProgram> {
    let message: Value = serde_json::from_str(message).ok()?;
    let is_test = message["reason"] == "compiler-artifact" && message["profile"]["test"] == true;
    let executable = message["executable"].as_str().filter(|_| is_test)?;
    let folder = Path::new(message["manifest_path"].as_str()?).parent()?.to_owned();
    let place = folder.strip_prefix(layout::root()).unwrap_or(&folder);
    let name =
        format!("{} {}", place.strip_prefix("src").unwrap_or(place).display(), message["target"]["name"].as_str()?);
    let is_integration_test = message["target"]["kind"][0] == "test";
    Some(TestProgram { name, executable: executable.into(), folder, is_integration_test })
}

/// Runs all programs, several at a time. `report` gets each outcome as soon as it is there.
pub(crate) fn run_all(programs: Vec<TestProgram>, report: impl FnMut(Outcome)) -> Result<()> {
    let logs = layout::target()?.join("test-logs");
    fs::create_dir_all(&logs).map_err(|error| format!("{}: {error}", logs.display()))?;
    pool::run(programs, PER_PROCESSOR * pool::processors(), |program| program.run(&logs), report);
    Ok(())
}

impl TestProgram {
    /// Returns whether `make check` leaves the program out.
    pub(crate) fn is_long(&self) -> bool {
        LONG.contains(&self.name.as_str()) || self.name.contains(" slow")
    }

    /// Returns whether `make test` leaves the program out, because it needs root or upstream.
    pub(crate) fn is_system_test(&self) -> bool {
        self.is_integration_test
            && (self.name.contains(" slow") || SYSTEM_TESTS.iter().any(|prefix| self.name.starts_with(prefix)))
    }

    /// Returns whether the program has more to compare if the system with Debian 13 exists, which only the long tests make.
    pub(crate) fn uses_debian_13(&self) -> bool {
        let folder = self.name.strip_prefix("capi/pacemaker/").and_then(|rest| rest.split(' ').next());
        matches!(folder, Some("crmcluster" | "crmcommon" | "pacemaker" | "pe_rules" | "pe_status"))
    }

    /// Returns whether the program runs C programs that `make sanitize` can give other libraries.
    pub(crate) fn runs_c_programs(&self) -> bool {
        let endings = [" slow_pacemaker_3", "hbclient slow", "ccm slow_clusters", "ais libraries"];
        self.is_integration_test && (self.uses_debian_13() || endings.iter().any(|end| self.name.ends_with(end)))
    }

    /// Runs the program to its end and returns its output, duration and failure. Keeps the output in a file in `logs`.
    fn run(&self, logs: &Path) -> Outcome {
        // An integration test can have the name of the program that it tests, whose unit tests run at the same time.
        let kind = if self.is_integration_test { "" } else { ".unit" };
        let log = logs.join(format!("{}{kind}.log", self.name.replace([' ', '/'], "-")));
        let begin = Instant::now();
        let failure = self.run_into(&log).err();
        let output = String::from_utf8_lossy(&fs::read(&log).unwrap_or_default()).into_owned();
        Outcome { name: self.name.clone(), time: begin.elapsed(), output, failure }
    }

    /// Runs the program with its output in a file: a pipe would stay open as long as any process that a test left.
    fn run_into(&self, log: &Path) -> Result<()> {
        let to_text = |error: std::io::Error| error.to_string();
        let output = File::create(log).map_err(to_text)?;
        let mut command = Command::new(&self.executable);
        // also shows the output of passed tests, in which they report that they were skipped
        command.arg("--show-output").env(BUILT, "1").current_dir(&self.folder).stdin(Stdio::null());
        command.stdout(output.try_clone().map_err(to_text)?).stderr(output);
        run_with_timeout(&mut command, TIMEOUT)
    }
}

/// Runs a command, and kills it after the timeout. A test program's output then names the tests that were still running.
fn run_with_timeout(command: &mut Command, timeout: Duration) -> Result<()> {
    let to_text = |error: std::io::Error| error.to_string();
    let deadline = Instant::now() + timeout;
    let mut child = command.spawn().map_err(to_text)?;
    while Instant::now() < deadline {
        match child.try_wait().map_err(to_text)? {
            Some(status) if status.success() => return Ok(()),
            Some(status) => return Err(status.to_string()),
            None => thread::sleep(POLL_INTERVAL),
        }
    }

    child.kill().and_then(|()| child.wait()).map_err(to_text)?;
    Err(format!("timed out after {} s", timeout.as_secs()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_that_hangs_is_killed_and_fails() {
        let outcome = run_with_timeout(Command::new("sleep").arg("60"), Duration::ZERO);
        assert_eq!(outcome, Err("timed out after 0 s".to_owned()));
    }

    #[test]
    fn test_programs_are_found_in_cargos_messages() {
        let folder = layout::root().join("src/core/pacemaker/xml");
        let message = |test: bool, executable: &str| {
            format!(
                r#"{{"reason":"compiler-artifact","manifest_path":"{}/Cargo.toml","target":{{"name":"parse"}},
                    "profile":{{"test":{test}}},"executable":{executable}}}"#,
                folder.display()
            )
        };
        let found = parse_test_program(&message(true, r#""/t/parse-1""#)).expect("a test program");
        assert_eq!(found.name.as_str(), "core/pacemaker/xml parse");
        assert_eq!(found.folder, folder);
        assert_eq!(parse_test_program(&message(false, r#""/t/corosync""#)), None);
        assert_eq!(parse_test_program(&message(true, "null")), None);
        assert_eq!(parse_test_program(r#"{"reason":"build-finished","success":true}"#), None);
        assert_eq!(parse_test_program("no JSON"), None);
    }
}
