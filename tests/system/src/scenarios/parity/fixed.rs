//! Reads the fixed set of scenarios from `files/scenarios.txt`, which describes its format.

use scenario::Scenario;
use std::path::Path;
use xtask::layout;

/// A scenario, and what applies to it beyond the comparison with upstream.
#[derive(Clone, Debug, Default)]
pub(super) struct Case {
    pub(super) name: String,
    pub(super) is_fixed: bool,
    pub(super) is_in_sample: bool,
    /// Whether it also runs on mixed clusters.
    pub(super) is_mixed: bool,
    /// Whether it needs the machine for itself, and only runs with the safeguards on.
    pub(super) is_alone: bool,
    /// Whether upstream's outcome depends on a race, so that it has no usual one.
    pub(super) is_race: bool,
    /// Harms that a cluster of only Systole must avoid, although upstream has them.
    pub(super) forbidden: Vec<&'static str>,
    /// Harms that it must cause, although upstream does not: a fencing that is needed.
    pub(super) required: Vec<&'static str>,
    /// Findings that are intended while the safeguards are on.
    pub(super) excused: Vec<&'static str>,
    /// Findings that a bug fix causes, also with the safeguards off.
    pub(super) bug_fixes: Vec<&'static str>,
}

impl Case {
    /// Returns whether the scenario is for Corosync alone.
    pub(super) fn is_ring(&self) -> bool {
        self.name.starts_with(harness::rings::description::PREFIX)
    }

    /// Returns whether the name is the path of a scenario file.
    fn is_file(&self) -> bool {
        self.name.contains('/') || self.name.ends_with(".scenario")
    }

    /// Returns the scenario that the name stands for.
    pub(super) fn scenario(&self) -> xtask::Result<Scenario> {
        if self.is_file() && self.is_fixed {
            let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios/compared").join(&self.name);
            let mut scenario = Scenario::read(&path)?;
            scenario.name.clone_from(&self.name);
            Ok(scenario)
        } else if self.is_file() {
            Scenario::read(&layout::root().join(&self.name))
        } else {
            super::words::parse(&self.name)?.finish()
        }
    }

    /// Returns whether all steps must work on upstream. A generated combination may have one that can't.
    pub(super) fn is_handwritten(&self) -> bool {
        self.is_fixed || self.is_file()
    }

    /// Fails unless the name describes a scenario.
    pub(super) fn check_name(&self) -> xtask::Result<()> {
        if self.is_ring() {
            super::rings::Comparison::parse(&self.name).map(drop)
        } else if super::words::real_case(&self.name)?.is_some() {
            // The configuration may not have been downloaded yet.
            Ok(())
        } else {
            self.scenario().map(drop)
        }
    }

    /// Returns the fixed set's case with this name, or else one without any rules of its own.
    pub(super) fn named(name: &str) -> Case {
        let fixed = all().into_iter().find(|case| case.name == name);
        fixed.unwrap_or_else(|| Case { name: name.to_owned(), is_mixed: true, ..Case::default() })
    }
}

pub(super) fn all() -> Vec<Case> {
    let mut cases: Vec<Case> = Vec::new();
    let lines = include_str!("files/scenarios.txt").lines().map(str::trim);
    for line in lines.filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match (line.split_once(' ').unwrap_or((line, "")), cases.last_mut()) {
            (("sample", ""), Some(case)) => case.is_in_sample = true,
            (("mixed", ""), Some(case)) => case.is_mixed = true,
            (("alone", ""), Some(case)) => case.is_alone = true,
            (("race", ""), Some(case)) => case.is_race = true,
            (("bugfix", named), Some(case)) => case.bug_fixes.extend(named.split_once(' ').map(|(_, finding)| finding)),
            (("never", harm), Some(case)) => case.forbidden.push(harm),
            (("always", harm), Some(case)) => {
                case.required.push(harm);
                case.excused.push(harm);
            }
            (("intended", finding), Some(case)) => case.excused.push(finding),
            _ => cases.push(Case { name: line.to_owned(), is_fixed: true, ..Case::default() }),
        }
    }
    cases
}

#[cfg(test)]
mod tests {
    use super::all;
    use crate::scenarios::parity::words::WORDS;

    #[test]
    fn the_fixed_set_is_valid_and_has_every_word_and_setting() {
        let cases = all();
        for case in &cases {
            assert_eq!(case.check_name().err(), None);
        }

        let used: Vec<&str> =
            cases.iter().filter(|case| !case.is_ring()).flat_map(|case| case.name.split(',')).collect();
        for word in WORDS {
            assert!(used.iter().any(|text| text.split('=').next() == Some(word.name)), "{}", word.name);
            for value in word.values.iter().filter(|_| !word.values.contains(&"n1")) {
                assert!(used.contains(&&*format!("{}={value}", word.name)), "{}={value}", word.name);
            }
        }
    }
}
