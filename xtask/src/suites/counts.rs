//! Counts the tests in the output of a test program that ran with `--show-output`.
//!
//! Rust's test programs know no way to skip a test that has begun. Such a test prints a line that starts with `skipped: `, and
//! passes. Here it counts only as skipped, even if it skipped only a part.

/// The reason of `#[ignore]` for functions that tests start as child programs. They are not tests.
const CHILD_PROGRAM: &str = "child program";

/// The reason for unit tests that `components/private` runs and counts.
const AS_ROOT: &str = "needs root or upstream";

/// The reason for the longer variants that `test/slow` runs and counts.
const FURTHER_SEEDS: &str = "further seeds";

/// The results of a test program.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Counts {
    pub(crate) passed: usize,
    pub(crate) failed: usize,
    /// The name and reason of each test that was skipped or ignored.
    pub(crate) skipped: Vec<String>,
}

impl std::fmt::Display for Counts {
    fn fmt(&self, f: &mut std::fmt::Formatter) -> std::fmt::Result {
        write!(f, "{} passed, {} failed, {} skipped", self.passed, self.failed, self.skipped.len())
    }
}

impl Counts {
    pub(super) fn add(&mut self, other: Counts) {
        self.passed += other.passed;
        self.failed += other.failed;
        self.skipped.extend(other.skipped);
    }

    /// Reads a program's output.
    pub(crate) fn read(output: &str) -> Counts {
        let summary = output.lines().rev().find_map(|line| line.strip_prefix("test result: ")).unwrap_or_default();
        let mut counts = Counts {
            passed: count_before(summary, "passed"),
            failed: count_before(summary, "failed"),
            skipped: Vec::new(),
        };
        // The output of the tests that passed follows `successes:`. That of failed tests comes later.
        let (before, rest) = output.split_once("\nsuccesses:\n").unwrap_or((output, ""));
        let successes = rest.split_once("\nfailures:\n").map_or(rest, |(successes, _)| successes);
        counts.skipped.extend(before.lines().filter_map(ignored_test));
        // A program with a `main` of its own does not count what it skips.
        counts.skipped.extend(skip_reasons(before).map(str::to_owned));
        for section in successes.split("\n---- ") {
            let Some((test, printed)) = section.split_once(" stdout ----\n") else { continue };
            if let Some(reason) = skip_reasons(printed).next() {
                counts.passed = counts.passed.saturating_sub(1);
                counts.skipped.push(format!("{test}: {reason}"));
            }
        }
        counts
    }
}

/// Returns the reasons in all lines that report a skipped test.
fn skip_reasons(output: &str) -> impl Iterator<Item = &str> {
    output.lines().filter_map(|line| line.strip_prefix("skipped: "))
}

/// Returns the name and reason in a line about an ignored test. `None` for other lines and for child programs.
fn ignored_test(line: &str) -> Option<String> {
    let (test, reason) = line.strip_prefix("test ")?.split_once(" ... ignored")?;
    let (test, reason) = (test.trim_end(), reason.strip_prefix([',', ' ']).map_or("ignored", str::trim));
    (![CHILD_PROGRAM, AS_ROOT, FURTHER_SEEDS].contains(&reason)).then(|| format!("{test}: {reason}"))
}

/// Returns the number before a word, as in `ok. 12 passed; 0 failed; ...`. Returns 0 if there is none.
fn count_before(line: &str, word: &str) -> usize {
    let fields: Vec<&str> = line.split([' ', ';']).filter(|word| !word.is_empty()).collect();
    let at = fields.iter().position(|found| *found == word);
    at.and_then(|at| fields.get(at.checked_sub(1)?)?.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::Counts;

    #[test]
    fn each_test_counts_once_and_child_programs_not_at_all() {
        let output = "
running 6 tests
test the_client ... ignored, child program
test slow ... ignored, takes minutes
test skips ... ok
test prints ... ok
test silent ... ok
test fails ... FAILED

successes:

---- skips stdout ----
skipped: needs root
skipped: needs a package

---- prints stdout ----
test result: ok. 1 passed; 0 failed; 0 ignored

successes:
    prints
    silent
    skips

failures:

---- fails stdout ----
skipped: a part

test result: FAILED. 3 passed; 1 failed; 2 ignored; 0 measured; 0 filtered out; finished in 0.01s
";
        let skipped = vec!["slow: takes minutes".to_owned(), "skips: needs root".to_owned()];
        assert_eq!(Counts::read(output), Counts { passed: 2, failed: 1, skipped });
    }

    #[test]
    fn a_program_with_its_own_main_reports_skipped_cases_beside_its_counts() {
        let output = "skipped: more cases\ntest result: ok. 17 passed; 0 failed; 0 ignored\n";
        assert_eq!(Counts::read(output), Counts { passed: 17, failed: 0, skipped: vec!["more cases".to_owned()] });
    }
}
