//! The parts of a command line that do not belong to a tool's own options, and the types of values.

use super::{Failure, Outcome, output::Settings};
use clap::{ArgMatches, parser::ValueSource};
use std::time::Duration;

/// A parsed command line.
pub(crate) struct CommandLine {
    pub(super) matches: ArgMatches,
    pub(crate) output: Settings,
    /// The words that belong to no option.
    pub(crate) others: Vec<String>,
}

impl CommandLine {
    /// Returns each use of these options with its value, from left to right.
    pub(crate) fn in_order<'a>(&self, ids: &[&'a str]) -> Vec<(&'a str, &str)> {
        let mut uses = Vec::new();
        for id in ids.iter().filter(|id| self.matches.value_source(id) == Some(ValueSource::CommandLine)) {
            let values =
                self.matches.get_raw(id).into_iter().flatten().map(|value| (*id, value.to_str().unwrap_or_default()));
            uses.extend(self.matches.indices_of(id).into_iter().flatten().zip(values));
        }
        uses.sort_unstable();
        uses.into_iter().map(|(_, used)| used).collect()
    }

    /// Fails if a word belongs to no option. Without it, a command could apply to more than the user means.
    pub(crate) fn refuse_others(&self) -> Outcome {
        if self.others.is_empty() {
            return Ok(());
        }
        let words =
            (1..).zip(&self.others).map(|(number, word)| format!("[{number} of {}] {word}\n", self.others.len()));
        Err(Failure::usage(format_args!("non-option ARGV-elements:\n{}", words.collect::<String>())))
    }
}

/// Parses a length of time.
pub(crate) fn duration(text: &str) -> Result<Duration, &'static str> {
    core_cib_model::values::parse_interval(text, pacemaker_client::nearest_release())
        .ok_or("write seconds, or a number with ms, s, min or h")
}

/// Parses a name with a value.
pub(crate) fn pair(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) = text.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or("write NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}

/// Returns the meanings of the flags that are set.
pub(crate) fn given<T>(flags: impl IntoIterator<Item = (bool, T)>) -> impl Iterator<Item = T> {
    flags.into_iter().filter_map(|(is_set, meaning)| is_set.then_some(meaning))
}
