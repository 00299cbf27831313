//! Runs Debian 13's tests of single daemons on two systems: one with Debian's daemons, and one with Systole's packages.

use super::{
    QUICK,
    migration::{install, run_on, to_text},
    pack,
};
use crate::{Result, debian_13, layout, stage::Stage};
use std::{fs, path::Path, thread};
use testkit::{lan::Lan, machine::Machine};

/// The programs of the package pacemaker-cts that test both executors and the fencer.
const SUITES: [&str; 3] = ["cts-exec", "cts-exec --pacemaker-remote", "cts-fencing"];

/// Runs the suite `$0`, and leaves its status to the comparison. First mends two faults of the suites: Debian has removed a setting
/// that `cts-exec` reads, and they crash if a process ends just before they kill it.
const RUN: &str = include_str!("scripts/regression-run.sh");

/// Runs all suites. Each test that passes with Debian's daemons must pass with Systole's. The outputs stay in the target folder.
pub(crate) fn run() -> Result<()> {
    let (system, folder) = (debian_13::system()?, layout::target()?.join("regression"));
    let packages = folder.join("packages");
    pack(&Stage::for_release()?, &packages, QUICK)?;
    let lan = Lan::start(2 * SUITES.len(), 1, 0, &folder.join("disks")).map_err(to_text)?;
    let run = |host: usize, suite: &str, packages: Option<&Path>| {
        let machine = lan.host(host).and_then(|host| Machine::boot_from(host, &system.root)).map_err(to_text)?;
        packages.map_or(Ok(()), |packages| install(&machine, packages))?;
        let output = run_on(&machine, RUN, &[suite.into()])?;
        let log = folder.join(format!("{suite}.{}.log", if packages.is_some() { "systole" } else { "debian" }));
        fs::write(log, &output).map_err(to_text)?;
        Ok(output)
    };
    let outputs: Vec<Result<String>> = thread::scope(|scope| {
        let runs = SUITES.into_iter().flat_map(|suite| [(suite, None), (suite, Some(packages.as_path()))]);
        let threads: Vec<_> =
            runs.enumerate().map(|(host, (suite, packages))| scope.spawn(move || run(host, suite, packages))).collect();
        threads.into_iter().map(|thread| thread.join().expect("the thread does not panic")).collect()
    });
    let outputs = outputs.into_iter().collect::<Result<Vec<_>>>()?;
    let results = SUITES.iter().zip(outputs.chunks(2)).map(|(suite, pair)| compare(suite, &pair[0], &pair[1]));
    let failures: Vec<String> = results.filter_map(Result::err).collect();
    if failures.is_empty() { Ok(()) } else { Err(format!("{}\nsee {}", failures.join("\n"), folder.display())) }
}

/// Returns the names of the tests that a suite reports as passed.
fn passed_tests(output: &str) -> Vec<&str> {
    let reports = output.lines().filter_map(|line| line.trim().strip_prefix("SUCCESS - '"));
    reports.filter_map(|report| report.split('\'').next()).collect()
}

/// Fails if no test of a suite has passed with Debian's daemons, or if one has passed only with them.
fn compare(suite: &str, reference: &str, systole: &str) -> Result<()> {
    let (mut expected, passed) = (passed_tests(reference), passed_tests(systole));
    println!("{suite}: {} tests passed with Debian's daemons, {} with Systole's", expected.len(), passed.len());
    if expected.is_empty() {
        return Err(format!("{suite} did not run"));
    }
    expected.retain(|name| !passed.contains(name));
    if expected.is_empty() { Ok(()) } else { Err(format!("{suite}: failed: {}", expected.join(" "))) }
}
