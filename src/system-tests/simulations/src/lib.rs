//! Starts the simulators for runs that are too long for `cargo test`.
#![forbid(unsafe_code)]

use harness::Completion;
use std::{
    io::{BufRead, BufReader},
    process::{Command, Stdio},
};
use testkit::library;
use xtask::Result;

/// Runs a simulator's command line, shows its output, and returns the line of each seed or case that has failed.
pub fn violations(command: &str) -> Result<Vec<String>> {
    let failed = |error| format!("{command}: {error}");
    let mut words = command.split(' ');
    let program = library::program(words.next().unwrap_or_default());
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
        Some(0) => Ok(Vec::new()),
        Some(1) if !violations.is_empty() => Ok(violations),
        _ => Err(format!("{command}: {status}")),
    }
}

/// Passes if there is no violation.
pub fn none_of(violations: &[String]) -> Result<Completion> {
    if violations.is_empty() { Ok(Completion::Completed) } else { Err(violations.join("\n")) }
}
