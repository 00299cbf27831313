//! Reads `suites.txt`, the one list of the suites' parts.

const LIST: &str = include_str!("../../suites.txt");

/// A set of parts. Each one contains those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Set {
    Check,
    Ci,
    Release,
    /// Also those that only run by name, such as the measurements.
    ByName,
}

impl Set {
    pub(super) fn named(name: &str) -> Option<Set> {
        Some(match name {
            "check" => Set::Check,
            "ci" => Set::Ci,
            "release-check" => Set::Release,
            _ => return None,
        })
    }
}

/// What a part needs of the machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Needs {
    Nothing,
    /// It compiles, which starves real daemons beside it.
    Cargo,
    /// Root on Debian 12, with upstream's packages.
    Root,
    /// The same, and a staged installation of Systole.
    Stage,
}

impl Needs {
    pub(super) fn root(self) -> bool {
        matches!(self, Needs::Root | Needs::Stage)
    }
}

/// What a part starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Start {
    /// All test programs that are no system tests.
    Units,
    /// The test programs below `tests/components`.
    Components,
    /// One program with generated system tests, and the programs that it needs beside the stage, with `+` between them.
    Test(&'static str, &'static str),
    /// A program of this workspace.
    Run(&'static str),
    Xtask,
    Cargo,
}

/// What a suite runs and records as one.
#[derive(Clone, Debug)]
pub(super) struct Part {
    /// The suite's name for its main part, or else `suite/part`.
    pub(super) name: &'static str,
    pub(super) set: Set,
    /// Whether it only has tests of its suite's main part, so that a release need not repeat it.
    is_excerpt: bool,
    pub(super) needs: Needs,
    /// Its usual duration on two idle CPUs.
    pub(super) minutes: u64,
    pub(super) purpose: &'static str,
    /// Its settings, unless the user gives others.
    pub(super) defaults: Vec<(&'static str, &'static str)>,
    pub(super) start: Start,
    pub(super) arguments: Vec<&'static str>,
    /// The parts of a paragraph may run side by side.
    pub(super) paragraph: usize,
}

impl Part {
    pub(super) fn suite(&self) -> &'static str {
        self.name.split_once('/').map_or(self.name, |(suite, _)| suite)
    }

    pub(super) fn belongs_to(&self, set: Set) -> bool {
        self.set <= set && !(self.is_excerpt && set == Set::Release)
    }

    /// Returns the name of its logs and of its result.
    pub(super) fn file_name(&self) -> String {
        self.name.replace('/', "-")
    }

    fn parse(paragraph: usize, row: &'static str, command: &'static str) -> Option<Part> {
        let [name, set, needs, minutes, purpose] = cells(row).collect::<Vec<_>>().try_into().ok()?;
        let is_excerpt = set == "ci-only";
        let set = match set {
            "ci-only" => Set::Ci,
            "-" => Set::ByName,
            "release" => Set::Release,
            _ => Set::named(set)?,
        };
        let needs = match needs {
            "-" => Needs::Nothing,
            "cargo" => Needs::Cargo,
            "root" => Needs::Root,
            "stage" => Needs::Stage,
            _ => return None,
        };

        let mut cells = cells(command);
        let mut words = cells.next()?.split(' ');
        let defaults = cells.map(|cell| cell.split_once('=')).collect::<Option<_>>()?;
        let start = match words.next()? {
            "units" => Start::Units,
            "components" => Start::Components,
            "test" => {
                let word = words.next()?;
                word.split_once('+').map_or(Start::Test(word, ""), |(name, programs)| Start::Test(name, programs))
            }
            "run" => Start::Run(words.next()?),
            "xtask" => Start::Xtask,
            "cargo" => Start::Cargo,
            _ => return None,
        };
        let (minutes, arguments) = (minutes.parse().ok()?, words.collect());
        Some(Part { name, set, is_excerpt, needs, minutes, purpose, defaults, start, arguments, paragraph })
    }
}

fn cells(line: &str) -> impl Iterator<Item = &str> {
    line.split("  ").map(str::trim).filter(|cell| !cell.is_empty())
}

/// Returns the parts of all suites, in the order in which they run.
pub(super) fn all() -> Vec<Part> {
    let mut parts = Vec::new();
    for (paragraph, text) in LIST.split("\n\n").enumerate() {
        let mut lines = text.lines().filter(|line| !line.starts_with('#'));
        while let Some(row) = lines.next() {
            let part = lines.next().and_then(|command| Part::parse(paragraph, row, command));
            parts.push(part.unwrap_or_else(|| panic!("suites.txt: this row or its command is invalid: {row}")));
        }
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn real_daemons_never_run_beside_a_compiler_or_a_simulation() {
        for paragraph in all().chunk_by(|one, next| one.paragraph == next.paragraph) {
            assert!(paragraph.iter().all(|part| part.needs.root() == paragraph[0].needs.root()), "{paragraph:?}");
        }
    }
}
