//! The results of a trial's steps, as a table and as JUnit XML.

use core_xml::{Document, Form};
use std::time::Duration;

#[derive(Debug)]
pub(super) enum Verdict {
    /// With the time until the resource served again, and what else the user should know.
    Passed(Duration, String),
    Failed(String),
    Skipped,
}

pub(super) const HEADING: &str = "step        result   time\n";

/// Returns a step's line of the table.
pub(super) fn row(step: &str, verdict: &Verdict) -> String {
    let line = match verdict {
        Verdict::Passed(time, remark) => format!("{step:10}  ok     {:5.1} s  {remark}", time.as_secs_f64()),
        Verdict::Failed(flaw) => format!("{step:10}  FAILED          {flaw}"),
        Verdict::Skipped => format!("{step:10}  skipped"),
    };
    line.trim_end().to_owned() + "\n"
}

/// Returns a test suite with a case for each step.
pub(super) fn junit(resource: &str, verdicts: &[(&str, Verdict)]) -> String {
    let mut suite = Document::new("testsuite");
    let root = suite.root();
    let mut failures = 0;
    let mut skipped = 0;

    for (step, verdict) in verdicts {
        let case = suite.append_element(root, "testcase");
        suite.set_attribute(case, "classname", resource);
        suite.set_attribute(case, "name", step);
        match verdict {
            Verdict::Passed(time, _) => suite.set_attribute(case, "time", &format!("{:.3}", time.as_secs_f64())),
            Verdict::Failed(flaw) => {
                let failure = suite.append_element(case, "failure");
                suite.set_attribute(failure, "message", flaw);
                failures += 1;
            }
            Verdict::Skipped => {
                suite.append_element(case, "skipped");
                skipped += 1;
            }
        }
    }

    suite.set_attribute(root, "name", resource);
    for (name, count) in [("tests", verdicts.len()), ("failures", failures), ("errors", 0), ("skipped", skipped)] {
        suite.set_attribute(root, name, &count.to_string());
    }
    suite.text(root, Form::Formatted)
}
