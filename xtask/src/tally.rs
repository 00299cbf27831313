//! Counts the checks of a program that goes on after a failure.

use crate::Result;

/// Characters of a failure that the summary repeats.
const REPEATED_LENGTH: usize = 1000;

/// Counts of tests.
#[derive(Default)]
pub struct Tally {
    passed: usize,
    failed: usize,
    skipped: usize,
    /// The first line of each failure.
    failures: Vec<String>,
}

impl Tally {
    /// Prints `ok: TEXT` and counts a passed test.
    pub fn pass(&mut self, text: &str) {
        println!("ok: {text}");
        self.passed += 1;
    }
    /// Prints `FAILED: TEXT` and counts a failed test.
    pub fn fail(&mut self, text: &str) {
        println!("FAILED: {text}");
        self.failed += 1;
        self.failures.extend(text.lines().next().map(|line| line.chars().take(REPEATED_LENGTH).collect()));
    }
    /// Prints `skipped: TEXT` and counts a skipped test.
    pub fn skip(&mut self, text: &str) {
        println!("skipped: {text}");
        self.skipped += 1;
    }
    /// Prints the three counts. The error repeats the failures.
    pub fn print_summary(&self) -> Result<()> {
        println!("{} passed, {} failed, {} skipped", self.passed, self.failed, self.skipped);
        if self.failed == 0 { Ok(()) } else { Err(self.failures.join("\n")) }
    }
    /// Prints and counts a test as passed, or as failed with the error's text.
    pub fn record(&mut self, name: &str, outcome: Result<()>) {
        match outcome {
            Ok(()) => self.pass(name),
            Err(text) => self.fail(&format!("{name}: {text}")),
        }
    }
}
