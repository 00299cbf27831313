//! Reads the one list of tests that are known to fail.

use std::fs;
use xtask::{Result, layout};

pub(crate) const FILE: &str = "src/system-tests/known-failures.txt";

/// The judges' words for a double run and for a wrong fencing. No entry explains a failure that has one of them.
///
/// The capitalized ones are rules of the simulator and the model cluster. The others are in the findings of parity.
const INEXCUSABLE: [&str; 7] = ["Once", "Fencing", "Unfencing", "Daemons", "runs twice", "fenced", " reset"];

/// An entry of the list.
#[derive(Clone, Debug)]
pub struct KnownFailure {
    /// The test's name.
    pub test: String,
    /// A part of the failure's message.
    pub message: String,
    /// What a user would see.
    pub symptom: String,
}

impl KnownFailure {
    /// Returns whether a test has failed in this way.
    #[must_use]
    pub fn explains(&self, failure: &str) -> bool {
        failure.contains(&self.message) && !INEXCUSABLE.iter().any(|word| failure.contains(word))
    }
}

/// Returns the entries of a test program.
pub fn of_program(name: &str) -> Result<Vec<KnownFailure>> {
    let text = fs::read_to_string(layout::root().join(FILE)).map_err(|error| format!("{FILE}: {error}"))?;

    let mut entries = Vec::new();
    for (number, line) in (1..).zip(text.lines()).filter(|(_, line)| !line.is_empty() && !line.starts_with('#')) {
        let cells: Vec<String> =
            line.split('|').map(|cell| cell.trim().to_owned()).filter(|cell| !cell.is_empty()).collect();
        let [program, test, message, symptom] =
            cells.try_into().map_err(|_| format!("{FILE}:{number}: write PROGRAM | TEST | MESSAGE | SYMPTOM"))?;
        entries.extend((program == name).then_some(KnownFailure { test, message, symptom }));
    }
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use super::KnownFailure;

    #[test]
    fn no_entry_explains_a_double_run_or_a_wrong_fencing() {
        let known = KnownFailure { test: String::new(), message: "n2".to_owned(), symptom: String::new() };
        assert!(known.explains("Systole: crash: stop web on n2 (1 times here, against 0)"));
        for failure in [
            "seed 1 violates Scenario(Once) after 9.000 s: store is Promoted on [n1, n2]",
            "Fencing: n2 ended its daemons without a cause",
            "Systole: restart=n2: web runs twice (forbidden)",
            "Systole: crash: n2 fenced (1 times here, against 0)",
            "Systole: crash: n2 reset (1 times here, against 0)",
        ] {
            assert!(!known.explains(failure), "{failure}");
        }
    }
}
