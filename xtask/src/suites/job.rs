//! Runs one part's programs, each with a log and a deadline, and counts their tests.
//!
//! Unlike `cargo test`, this runs test programs in parallel, because most of them wait for daemons and timeouts. nextest would do
//! that, too, but Debian does not package it, and it cannot count a test that finds at run time that it must be skipped.

use super::{counts::Counts, list::Start, programs::TestProgram, selection::Chosen, skips::COUNTS_SKIPS};
use crate::{Result, build::SUITES, layout, pool, run::LINES_SHOWN, settings};
use std::{
    collections::BTreeMap,
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};
use virtual_hosts::waiting::tail;

/// Programs that run at the same time, for each processor.
const PER_PROCESSOR: usize = 2;

/// A program is killed after this multiple of its part's usual duration, but not before [`SHORTEST_TIMEOUT`].
const PATIENCE: u64 = 4;
const SHORTEST_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// The settings that can make a part as long as the user likes.
const LENGTHS: [&str; 4] = ["MINUTES", "ROUNDS", "SECONDS", "SEEDS"];

/// Interval between checks whether a program has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A part that is ready to run.
pub(super) struct Job<'a> {
    pub(super) chosen: &'a Chosen,
    pub(super) programs: &'a [TestProgram],
    /// What the runner adds to the environment, unless the part or the user sets it.
    pub(super) variables: &'a [(&'static str, String)],
    pub(super) logs: PathBuf,
    /// Whether the output of a single program is also printed.
    pub(super) is_shown: bool,
}

impl Job<'_> {
    /// Runs all programs, and prints their failures and skipped tests.
    pub(super) fn run(&self) -> Result<Counts> {
        fs::create_dir_all(&self.logs).map_err(|error| format!("{}: {error}", self.logs.display()))?;
        let commands = self.commands()?;
        let is_shown = self.is_shown && commands.len() == 1;

        let mut total = Counts::default();
        let run = |(name, command): (String, Command)| self.run_program(&name, command, is_shown);
        pool::run(commands, PER_PROCESSOR * pool::processors(), run, |counts| total.add(counts));
        if total == Counts::default() {
            return Err(format!("it has no test for ONLY={}", self.chosen.only));
        }
        Ok(total)
    }

    /// Returns the number of tests that have ended so far.
    pub(super) fn count_done(&self) -> usize {
        let logs = layout::list_files(&self.logs).unwrap_or_default().into_iter().flat_map(fs::read);
        logs.map(|log| {
            String::from_utf8_lossy(&log)
                .lines()
                .filter(|line| line.ends_with("... ok") || line.ends_with("... FAILED"))
                .count()
        })
        .sum()
    }

    fn environment(&self) -> BTreeMap<&str, &str> {
        let Chosen { part, only } = self.chosen;
        let mut environment = BTreeMap::from([(COUNTS_SKIPS, "1"), ("ONLY", "")]);
        environment.extend(self.variables.iter().map(|(name, value)| (*name, value.as_str())));
        environment.extend(part.defaults.iter().copied());
        environment.retain(|name, _| *name == "ONLY" || name.starts_with("SYSTOLE_") || !settings::is_set(name));
        environment.extend((!only.is_empty()).then_some(("ONLY", only.as_str())));
        environment
    }

    /// Returns the part's programs with their names.
    fn commands(&self) -> Result<Vec<(String, Command)>> {
        let part = &self.chosen.part;
        let one = |command| vec![(part.name.to_owned(), command)];
        let tests = |option, only| {
            let own = self.programs.iter().filter(|program| program.belongs_to(part.start));
            let command = |program: &TestProgram| {
                let mut command = Command::new(&program.executable);
                command.arg(option).current_dir(&program.folder);
                (program.name.clone(), command)
            };
            own.filter(|program| settings::selects(only, &program.name)).map(command).collect()
        };

        Ok(match part.start {
            // A test reports in its output that it was skipped.
            Start::Units | Start::Components => tests("--show-output", self.environment()["ONLY"]),
            Start::Test(..) => tests("--include-ignored", ""),
            Start::Run(name) => one(Command::new(layout::target()?.join(SUITES).join(name))),
            Start::Xtask => one(Command::new(layout::program()?)),
            Start::Cargo => one(crate::run::cargo()),
        })
    }

    fn run_program(&self, name: &str, mut command: Command, is_shown: bool) -> Counts {
        let part = &self.chosen.part;
        let log = self.logs.join(format!("{}.log", name.replace('/', "-")));
        let usual = Duration::from_secs(part.minutes * 60 * PATIENCE).max(SHORTEST_TIMEOUT);
        let timeout = if LENGTHS.into_iter().any(settings::is_set) { Duration::MAX } else { usual };
        command.args(&part.arguments).envs(self.environment()).env_remove("MAKEFLAGS").env_remove("LD_LIBRARY_PATH");
        let outcome = run_into(&mut command, &log, timeout, is_shown);

        let output = String::from_utf8_lossy(&fs::read(&log).unwrap_or_default()).into_owned();
        let mut counts = Counts::read(&output);
        counts.skipped.iter().for_each(|reason| println!("skipped: {name}: {reason}"));
        match outcome {
            Ok(()) if matches!(part.start, Start::Run(_) | Start::Xtask | Start::Cargo) => counts.passed = 1,
            Ok(()) => {}
            Err(reason) => {
                counts.failed = counts.failed.max(1);
                let failures = output.split_once("\nfailures:\n").map(|(_, failures)| failures.to_owned());
                let details =
                    if is_shown { String::new() } else { failures.unwrap_or_else(|| tail(&output, LINES_SHOWN)) };
                println!("{}\nFAILED: {name}: {reason}; see {}", details.trim_end(), log.display());
            }
        }
        counts
    }
}

/// Runs a command with its output in a file: a pipe would stay open as long as any process that a test left. Kills it after the
/// timeout. A test program's output then names the tests that were still running.
fn run_into(command: &mut Command, log: &Path, timeout: Duration, is_shown: bool) -> Result<()> {
    let to_text = |error: std::io::Error| error.to_string();
    let output = File::create(log).map_err(to_text)?;
    let mut unread = File::open(log).map_err(to_text)?;
    command.stdin(Stdio::null()).stdout(output.try_clone().map_err(to_text)?).stderr(output);

    let (begin, mut child) = (Instant::now(), command.spawn().map_err(to_text)?);
    while begin.elapsed() < timeout {
        let status = child.try_wait().map_err(to_text)?;
        if is_shown {
            let _ignored = std::io::copy(&mut unread, &mut std::io::stdout()); // closed pipe
        }
        match status {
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
        let outcome = run_into(Command::new("sleep").arg("60"), Path::new("/dev/null"), Duration::ZERO, false);
        assert_eq!(outcome, Err("timed out after 0 s".to_owned()));
    }
}
