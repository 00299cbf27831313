//! Differential tests: the same C programs and tools run on all combinations of the reference's and Systole's libraries and
//! daemons. All combinations must print what the reference alone prints, and that must be the stored output.

use crate::{
    compile::{self, PROGRAM_SECONDS, Program},
    daemon::{Daemon, Transport},
    host::Outcome,
    service::{self, Daemons, Service},
    stored, tools,
};
use std::{
    collections::BTreeMap,
    ffi::OsStr,
    fmt::Write,
    fs, io,
    panic::resume_unwind,
    path::{Path, PathBuf},
    thread,
};

/// The status of a program that its alarm has ended.
const ALARM: &str = "signal 14";

/// A source that contains this word gets a new daemon, which no other program uses.
const FRESH: &str = "T_FRESH";

/// Number of differing lines that are shown for one program.
const SHOWN: usize = 12;

/// A combination of libraries and daemons.
#[derive(Debug, Clone)]
pub struct Combination {
    /// The name in reports, such as `Systole libraries, reference daemon`.
    pub name: &'static str,
    /// The folder of Systole's libraries, or `None` for the reference's.
    pub libraries: Option<PathBuf>,
    /// The daemons' executables.
    pub daemons: Daemons,
    /// Whether it differs from an earlier combination only by its daemon. Programs without a daemon need not run in it.
    pub differs_by_daemon: bool,
    /// The folder of the compiled programs, named as in [`Program::binary`].
    pub programs: PathBuf,
    /// The reason why it can't run, if something is missing.
    pub missing: Option<String>,
}

impl Combination {
    /// Returns whether a folder's programs run in this combination. Programs that need no daemon do not run in a
    /// combination that only changes the daemon. Those of the standalone libraries only run on the reference.
    fn runs_group(&self, group: &str) -> bool {
        if compile::is_standalone(group) {
            return self.libraries.is_none() && !self.differs_by_daemon;
        }
        !self.differs_by_daemon || service::has_daemon(group)
    }
}

/// The results of one combination, by test: its outcome, or the reason why there is none.
type Results = BTreeMap<String, Result<Outcome, String>>;

/// The result of a test.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// The output is the same as the reference's.
    Agrees,
    /// The output differs in these lines.
    Differs(String),
    /// The test did not run, for this reason.
    Skipped(String),
}

/// One line of the report: a test under one combination.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Line {
    /// The program's or tool's name.
    pub test: String,
    /// The combination's name.
    pub combination: &'static str,
    /// The result.
    pub verdict: Verdict,
}

/// Runs the programs, and optionally the tools, in each combination. Compares the results with the first, the reference alone. Most
/// programs wait most of the time, so those of corosync and of pacemaker run side by side.
pub fn compare(programs: &[Program], tools: bool, combinations: &[Combination], logs: &Path) -> io::Result<Vec<Line>> {
    fs::create_dir_all(logs)?;
    let (pacemaker, corosync): (Vec<&Program>, Vec<&Program>) =
        programs.iter().partition(|program| compile::uses_pacemaker(&program.group));
    let (pacemaker, corosync) = (&pacemaker, &corosync);
    let all: Vec<Results> = thread::scope(|scope| {
        let start = |combination| {
            let others = scope.spawn(move || run_all(pacemaker, false, combination, logs));
            (scope.spawn(move || run_all(corosync, tools, combination, logs)), others)
        };
        let runs: Vec<_> = combinations.iter().map(start).collect();
        let finish = |(run, others): (thread::ScopedJoinHandle<'_, Results>, thread::ScopedJoinHandle<'_, Results>)| {
            let mut results = run.join().unwrap_or_else(|panic| resume_unwind(panic));
            results.extend(others.join().unwrap_or_else(|panic| resume_unwind(panic)));
            results
        };
        runs.into_iter().map(finish).collect()
    });
    let Some((reference, others)) = all.split_first() else { return Ok(Vec::new()) };
    let mut lines = Vec::new();
    for program in programs {
        let outcome = reference.get(&program.name).and_then(|result| result.as_ref().ok());
        let verdict = outcome.and_then(|outcome| judge_stored(program, outcome));
        lines.extend(verdict.map(|verdict| report_line(&program.name, "stored output", verdict)));
    }
    for (test, expected) in reference {
        if let Err(reason) = expected {
            lines.push(report_line(test, combinations[0].name, judge_reference(&combinations[0], reason)));
            continue;
        }
        let group = test.split('/').next().unwrap_or_default();
        for (results, combination) in others.iter().zip(&combinations[1..]).filter(|(_, other)| other.runs_group(group))
        {
            lines.push(report_line(test, combination.name, judge_result(expected, results.get(test), combination)));
        }
    }
    Ok(lines)
}

/// Returns the report line with a test's verdict in one combination.
fn report_line(test: &str, combination: &'static str, verdict: Verdict) -> Line {
    Line { test: test.to_owned(), combination, verdict }
}

/// Compares a program's outcome on the reference with its stored output. Returns `None` if it has none.
fn judge_stored(program: &Program, outcome: &Outcome) -> Option<Verdict> {
    let problem = match stored::read_beside(program, outcome)? {
        Ok([stored, found]) if is_same_outcome(&stored, &found) => return Some(Verdict::Agrees),
        Ok([stored, found]) => difference(&stored, &found),
        Err(reason) => reason,
    };
    Some(Verdict::Differs(problem + stored::HOW_TO_REWRITE))
}

/// Returns the verdict for a test that did not run with the reference: skipped if something is missing, else a failure.
fn judge_reference(reference: &Combination, reason: &str) -> Verdict {
    match &reference.missing {
        Some(missing) => Verdict::Skipped(missing.clone()),
        None => Verdict::Differs(format!("the reference itself does not run it: {reason}")),
    }
}

/// Compares a test's result in a combination with the reference's. A test that did not run differs, unless the
/// combination cannot run at all; then it is skipped.
fn judge_result(
    expected: &Result<Outcome, String>,
    actual: Option<&Result<Outcome, String>>,
    combination: &Combination,
) -> Verdict {
    if let Some(missing) = &combination.missing {
        return Verdict::Skipped(missing.clone());
    }
    match (expected, actual) {
        (Ok(expected), Some(Ok(actual))) if is_same_outcome(expected, actual) => Verdict::Agrees,
        (Ok(expected), Some(Ok(actual))) => Verdict::Differs(difference(expected, actual)),
        (_, Some(Err(reason))) => Verdict::Differs(reason.clone()),
        (_, None) | (Err(_), _) => Verdict::Differs("it did not run".to_owned()),
    }
}

/// Returns whether two outcomes agree. Standard error is not compared: it has the libraries' own messages, if any.
pub(crate) fn is_same_outcome(expected: &Outcome, actual: &Outcome) -> bool {
    expected.status == actual.status && expected.stdout == actual.stdout
}

/// Describes how two outcomes differ: the status, up to [`SHOWN`] lines of output marked as by `diff`, and the first
/// line of a different standard error.
pub(crate) fn difference(expected: &Outcome, actual: &Outcome) -> String {
    let mut text = String::new();
    if expected.status != actual.status {
        // writing to a string cannot fail
        let _ignored = writeln!(text, "- {}\n+ {}", expected.status, actual.status);
    }
    let (left, right): (Vec<&str>, Vec<&str>) = (expected.stdout.lines().collect(), actual.stdout.lines().collect());
    let edits = differing_lines(&left, &right);
    for (mark, line) in edits.iter().take(SHOWN) {
        let _ignored = writeln!(text, "{mark} {line}");
    }
    if edits.len() > SHOWN {
        let _ignored = writeln!(text, "... {} lines more", edits.len() - SHOWN);
    }
    let error = actual.stderr.trim();
    if !error.is_empty() && error != expected.stderr.trim() {
        let _ignored = writeln!(text, "! {}", error.lines().next().unwrap_or_default());
    }
    text
}

/// Returns the lines outside a longest common subsequence, `-` for left, `+` for right.
fn differing_lines<'a>(left: &[&'a str], right: &[&'a str]) -> Vec<(char, &'a str)> {
    // longest[i][j]: length of the longest common subsequence of left[i..] and right[j..].
    let mut longest = vec![vec![0usize; right.len() + 1]; left.len() + 1];
    for i in (0..left.len()).rev() {
        for j in (0..right.len()).rev() {
            longest[i][j] =
                if left[i] == right[j] { longest[i + 1][j + 1] + 1 } else { longest[i + 1][j].max(longest[i][j + 1]) };
        }
    }
    let (mut i, mut j, mut out) = (0, 0, Vec::new());
    while i < left.len() || j < right.len() {
        if i < left.len() && j < right.len() && left[i] == right[j] {
            (i, j) = (i + 1, j + 1);
        } else if i < left.len() && (j == right.len() || longest[i + 1][j] >= longest[i][j + 1]) {
            out.push(('-', left[i]));
            i += 1;
        } else {
            out.push(('+', right[j]));
            j += 1;
        }
    }
    out
}

/// Runs the programs in one combination, then the tools if `tools` is set. A folder's programs share a daemon, unless
/// it ends or a program needs a new one.
fn run_all(programs: &[&Program], tools: bool, combination: &Combination, logs: &Path) -> Results {
    let mut results = Results::new();
    if let Some(missing) = &combination.missing {
        results.extend(programs.iter().map(|program| (program.name.clone(), Err(missing.clone()))));
        return results;
    }
    let log = logs.join(format!("{}.log", combination.name.replace([' ', ','], "-")));
    let mut service: Option<(String, Service)> = None;
    for program in programs.iter().filter(|program| combination.runs_group(&program.group)) {
        let fresh = needs_fresh_daemon(&program.source);
        // A program may have ended its daemon. The next one gets another.
        service = service.filter(|(group, _)| !fresh && *group == program.group).and_then(keep_if_alive);
        let outcome = match service
            .take()
            .map_or_else(|| start_service(program, combination, &log), |(_, running)| Ok(running))
        {
            Ok(running) => {
                let outcome = run_program(&running, combination, program);
                service = (!fresh).then(|| (program.group.clone(), running));
                outcome
            }
            Err(reason) => Err(reason),
        };
        results.insert(program.name.clone(), outcome);
    }
    drop(service);
    let transports: &[Transport] = if tools { &[Transport::Knet, Transport::Udpu] } else { &[] };
    for &transport in transports {
        run_tools(combination, transport, &log, &mut results);
    }
    results
}

/// Returns a folder's service if all its daemons still run. Otherwise drops it, which ends its host.
fn keep_if_alive((group, mut service): (String, Service)) -> Option<(String, Service)> {
    service.alive().then_some((group, service))
}

/// Starts a host with the daemons that a program needs: corosync with knet, or those for its pacemaker library.
fn start_service(program: &Program, combination: &Combination, log: &Path) -> Result<Service, String> {
    if !compile::uses_pacemaker(&program.group) {
        return start_corosync(combination, Transport::Knet, log).map(Service::Corosync);
    }
    let folder = program.source.parent().unwrap_or(Path::new("."));
    Service::pacemaker(&program.group, &combination.daemons, folder)
        .map_err(|error| format!("{}: nothing to run on: {error}", program.group))
}

/// Returns whether a source contains [`FRESH`]. False if it cannot be read.
pub(crate) fn needs_fresh_daemon(source: &Path) -> bool {
    fs::read_to_string(source).is_ok_and(|text| text.contains(FRESH))
}

/// Starts the combination's corosync alone on a new host and waits until it serves clients. Its output goes to `log`.
fn start_corosync(combination: &Combination, transport: Transport, log: &Path) -> Result<Daemon, String> {
    let libraries = combination.libraries.as_deref();
    let program = &combination.daemons.corosync;
    Daemon::start(program, libraries, &transport.configuration(), log)
        .map_err(|error| format!("{} did not start: {error}", program.display()))
}

/// Runs a compiled program on the service's host with the combination's libraries, for at most [`PROGRAM_SECONDS`].
fn run_program(service: &Service, combination: &Combination, program: &Program) -> Result<Outcome, String> {
    let outcome = program.run(&combination.programs, service.host(), combination.libraries.as_deref());
    match outcome.map_err(|error| error.to_string())? {
        // a part of the output is no result, even if all combinations print the same part
        Outcome { status, stdout, .. } if status == ALARM => {
            Err(format!("it did not end in time; its last line: {}", stdout.lines().last().unwrap_or_default()))
        }
        outcome => Ok(outcome),
    }
}

/// Starts a corosync and runs each of Debian's tools against it. Adds their outcomes to `results`, without what differs
/// between any two runs.
fn run_tools(combination: &Combination, transport: Transport, log: &Path, results: &mut Results) {
    let daemon = start_corosync(combination, transport, log);
    for tool in tools::ALL {
        let outcome = match &daemon {
            Ok(daemon) => {
                let command: Vec<&OsStr> = tool.command.iter().map(OsStr::new).collect();
                let outcome = daemon.host.run(combination.libraries.as_deref(), PROGRAM_SECONDS, &command);
                outcome.map(|found| (tool.normalise)(found)).map_err(|error| error.to_string())
            }
            Err(reason) => Err(reason.clone()),
        };
        results.insert(format!("tools/{} ({})", tool.command.join(" "), transport.name()), outcome);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcome(status: &str, stdout: &str) -> Outcome {
        Outcome { status: status.to_owned(), stdout: stdout.to_owned(), stderr: String::new() }
    }

    #[test]
    fn changed_lines_are_shown_for_both_sides() {
        let text = difference(&outcome("exit 0", "a\nb\nc\n"), &outcome("exit 0", "a\nx\nc\nd\n"));
        assert_eq!(text, "- b\n+ x\n+ d\n");
    }

    #[test]
    fn different_statuses_count_without_any_output() {
        let (expected, actual) = (outcome("exit 0", ""), outcome("signal 11", ""));
        assert!(!is_same_outcome(&expected, &actual));
        assert_eq!(difference(&expected, &actual), "- exit 0\n+ signal 11\n");
    }
}
