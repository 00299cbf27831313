//! Errors and warnings about a file.

use std::fmt;

/// An error or a warning, shown as `FILE:LINE: REASON`. It never contains a key or a fence device's parameters.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Problem {
    file: String,
    line: Option<usize>,
    reason: String,
}

impl Problem {
    /// Returns a problem in a line of `file`, or in the file as a whole.
    pub fn new(file: &str, line: impl Into<Option<usize>>, reason: impl Into<String>) -> Problem {
        Problem { file: file.to_owned(), line: line.into(), reason: reason.into() }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            Some(line) => write!(f, "{}:{line}: {}", self.file, self.reason),
            None => write!(f, "{}: {}", self.file, self.reason),
        }
    }
}

impl std::error::Error for Problem {}
