//! Starts the simulators for runs that are too long for `cargo test`.

use harness::Completion;
use std::{
    io::{BufRead, BufReader},
    process::{Command, Stdio},
};
use testkit::library;
use xtask::{Result, build};

/// Each simulation's name and command.
pub const SIMULATIONS: [(&str, &str); 11] = [
    ("rings", "sim"),
    ("degraded-networks", "sim sick"),
    ("faults", "pacemaker-sim"),
    ("administration", "pacemaker-sim administration"),
    ("predicted-losses", "pacemaker-sim forecasts"),
    ("two-disturbances", "pacemaker-sim moments"),
    ("safeguards", "pacemaker-sim safeguards"),
    ("upgrades", "pacemaker-sim upgrade"),
    ("model", "pacemaker-sim model"),
    ("fencers", "pacemaker-sim fencing"),
    ("ais", "ais-sim"),
];

/// Runs a simulator's command line, and shows its output. Fails with the line of each seed or case that has failed.
pub fn pass(command: &str) -> Result<Completion> {
    let failed = |error| format!("{command}: {error}");
    let mut words = command.split(' ');
    let program = match words.next().unwrap_or_default() {
        // Only this one runs for so long that a build of its own pays.
        name @ "pacemaker-sim" => build::build_checked(name)?,
        name => library::program(name),
    };
    let mut child = Command::new(program).args(words).stdout(Stdio::piped()).spawn().map_err(failed)?;

    let lines =
        BufReader::new(child.stdout.take().expect("the output is a pipe")).lines().map_while(std::io::Result::ok);
    let mut lines = lines.inspect(|line| println!("{line}")).peekable();
    let mut violations = Vec::new();
    while let Some(line) = lines.next() {
        if line.starts_with("seed ") || line.starts_with("case ") {
            // Corosync's simulator names the rule in an indented line.
            violations.push(line + &lines.next_if(|next| next.starts_with(' ')).unwrap_or_default());
        }
    }

    let status = child.wait().map_err(failed)?;
    match status.code() {
        Some(0) => Ok(Completion::Completed),
        Some(1) if !violations.is_empty() => Err(violations.join("\n")),
        _ => Err(format!("{command}: {status}")),
    }
}
