//! Runs Debian 13's tests of single daemons on two systems: one with Debian's daemons, and one with Systole's packages.

use super::migration::{install, run_on, to_text};
use std::{fs, thread};
use testkit::{lan::Lan, machine::Machine};
use xtask::deb::{Audience, pack};
use xtask::{Result, debian_13, layout, stage::Stage};

/// Runs the suite `$0`, and leaves its status to the comparison. First mends two faults of the suites: Debian has removed a setting
/// that `cts-exec` reads, and they crash if a process ends just before they kill it.
const RUN: &str = include_str!("scripts/regression-run.sh");

/// Runs a program of the package pacemaker-cts. Each test that passes with Debian's daemons must pass with Systole's. The outputs
/// stay in the target folder.
pub(crate) fn run(suite: &str, stage: &Stage) -> Result<()> {
    let (system, folder) = (debian_13::system()?, layout::target()?.join("regression").join(suite.replace(' ', "")));
    let packages = folder.join("packages");
    pack(stage, &packages, Audience::Tests)?;
    let lan = Lan::start(2, 1, 0, &folder.join("disks")).map_err(to_text)?;
    let boot = |host| lan.host(host).and_then(|host| Machine::boot_from(host, &system.root)).map_err(to_text);
    let (debian, systole) = (boot(0)?, boot(1)?);
    install(&systole, &packages)?;

    let run = |machine: &Machine, log: &str| -> Result<String> {
        let output = run_on(machine, RUN, &[suite.into()])?;
        fs::write(folder.join(log), &output).map_err(to_text)?;
        Ok(output)
    };
    let (reference, systole) = thread::scope(|scope| {
        let reference = scope.spawn(|| run(&debian, "debian.log"));
        let systole = run(&systole, "systole.log");
        (reference.join().expect("the thread does not panic"), systole)
    });
    compare(suite, &reference?, &systole?).map_err(|reason| format!("{reason}\nsee {}", folder.display()))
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
