//! What `make check` reports at its end: how long each part took, and how many tests passed, failed and were skipped.

use crate::Result;
use nix::sys::{
    resource::{UsageWho, getrusage},
    time::TimeValLike,
};
use std::{
    fmt,
    time::{Duration, Instant},
};

/// Characters of a failure that the summary repeats.
const REPEATED_LENGTH: usize = 1000;

/// Counts of tests.
#[derive(Default)]
pub(crate) struct Tally {
    pub(crate) passed: usize,
    pub(crate) failed: usize,
    pub(crate) skipped: usize,
    /// The first line of each failure.
    failures: Vec<String>,
}

impl Tally {
    /// Prints `ok: TEXT` and counts a passed test.
    pub(crate) fn pass(&mut self, text: &str) {
        println!("ok: {text}");
        self.passed += 1;
    }
    /// Prints `FAILED: TEXT` and counts a failed test.
    pub(crate) fn fail(&mut self, text: &str) {
        println!("FAILED: {text}");
        self.failed += 1;
        self.failures.extend(text.lines().next().map(|line| line.chars().take(REPEATED_LENGTH).collect()));
    }
    /// Prints `skipped: TEXT` and counts a skipped test.
    pub(crate) fn skip(&mut self, text: &str) {
        println!("skipped: {text}");
        self.skipped += 1;
    }
    /// Adds the counts of other tests.
    pub(crate) fn add(&mut self, other: &Tally) {
        self.passed += other.passed;
        self.failed += other.failed;
        self.skipped += other.skipped;
        self.failures.extend_from_slice(&other.failures);
    }
    /// Repeats the failures, and prints the three counts. Returns an error if a test failed.
    pub(crate) fn print_summary(&self) -> Result<()> {
        self.failures.iter().for_each(|line| println!("failed above: {line}"));
        println!("{} passed, {} failed, {} skipped", self.passed, self.failed, self.skipped);
        if self.failed == 0 { Ok(()) } else { Err("tests failed".to_owned()) }
    }
    /// Prints and counts a test as passed, or as failed with the error's text.
    pub(crate) fn record(&mut self, name: &str, outcome: Result<()>) {
        match outcome {
            Ok(()) => self.pass(name),
            Err(text) => self.fail(&format!("{name}: {text}")),
        }
    }
}

/// The parts of `make check`, one after another. [`fmt::Display`] writes a table of their times; the last part ends there.
pub(crate) struct Parts {
    /// Parts whose names do not contain this are left out.
    only: String,
    run: Vec<Part>,
}

/// A part and when it began.
struct Part {
    name: &'static str,
    begin: Instant,
    /// Processor time that this process and its children had used until then.
    processor: Duration,
    /// Times of things that ran within it.
    details: Vec<(String, Duration)>,
}

impl Parts {
    /// Returns an empty table for the parts whose names contain `only`.
    pub(crate) fn new(only: &str) -> Parts {
        Parts { only: only.to_owned(), run: Vec::new() }
    }
    /// Returns whether a part is to be run.
    pub(crate) fn is_wanted(&self, name: &str) -> bool {
        name.contains(&self.only)
    }
    /// Begins a part, which ends when the next one begins. Returns false if it is to be left out.
    pub(crate) fn begin(&mut self, name: &'static str) -> bool {
        let wanted = self.is_wanted(name);
        if wanted {
            println!("\n== {name}");
            self.run.push(Part { name, begin: Instant::now(), processor: processor_time(), details: Vec::new() });
        }
        wanted
    }
    /// Returns whether no part was run.
    pub(crate) fn is_empty(&self) -> bool {
        self.run.is_empty()
    }
    /// Sets the lines below the current part.
    pub(crate) fn set_details(&mut self, details: Vec<(String, Duration)>) {
        if let Some(part) = self.run.last_mut() {
            part.details = details;
        }
    }
}

impl fmt::Display for Parts {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let now = (Instant::now(), processor_time());
        let line = |f: &mut fmt::Formatter, name: &str, wall: Duration, processor: Duration| {
            writeln!(f, "{name:<50} {:>7} {:>9}", wall.as_secs(), processor.as_secs())
        };
        writeln!(f, "\n{:<50} {:>7} {:>9}", "part", "seconds", "processor")?;
        for (at, part) in self.run.iter().enumerate() {
            let end = self.run.get(at + 1).map_or(now, |next| (next.begin, next.processor));
            line(f, part.name, end.0 - part.begin, end.1.saturating_sub(part.processor))?;
            for (name, time) in &part.details {
                writeln!(f, "  {name:<48} {:>7}", time.as_secs())?;
            }
        }
        let first = self.run.first().map_or(now, |first| (first.begin, first.processor));
        line(f, "all", now.0 - first.0, now.1.saturating_sub(first.1))
    }
}

/// Returns the processor time of this process and of all children that have ended. Counts zero if `getrusage` fails.
fn processor_time() -> Duration {
    let of = |who| getrusage(who).map(|usage| usage.user_time() + usage.system_time());
    [UsageWho::RUSAGE_SELF, UsageWho::RUSAGE_CHILDREN]
        .into_iter()
        .filter_map(|who| of(who).ok())
        .map(|time| Duration::from_micros(u64::try_from(time.num_microseconds()).unwrap_or_default()))
        .sum()
}
