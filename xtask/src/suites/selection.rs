//! Turns a target of `make` and its `ONLY` into parts to run.

use super::list::{self, Part, Set};
use crate::{Result, settings};

/// A part to run.
#[derive(Clone, Debug)]
pub(super) struct Chosen {
    pub(super) part: Part,
    /// Its value of `ONLY`; empty for all its tests.
    pub(super) only: String,
}

impl Chosen {
    fn whole(part: Part) -> Chosen {
        Chosen { part, only: String::new() }
    }
}

/// Returns what a set or a suite runs, in the order of `suites.txt`.
pub(super) fn select(name: &str, only: &str) -> Result<Vec<Chosen>> {
    match Set::named(name) {
        Some(set) => of_set(set, only),
        None => of_suite(name, only),
    }
}

/// Returns the set's parts whose names contain a word of `only`.
fn of_set(set: Set, only: &str) -> Result<Vec<Chosen>> {
    let is_wanted = |part: &Part| part.belongs_to(set) && settings::selects(only, part.name);
    let chosen: Vec<Chosen> = list::all().into_iter().filter(is_wanted).map(Chosen::whole).collect();
    if chosen.is_empty() {
        return Err(format!("no part of this set has `{only}` in its name; make suites lists them"));
    }
    Ok(chosen)
}

/// Returns the parts that the words of `only` name. Without words, that is the main part, or all if the suite has none.
fn of_suite(suite: &str, only: &str) -> Result<Vec<Chosen>> {
    let mut parts = list::all();
    parts.retain(|part| part.suite() == suite);
    if parts.is_empty() {
        return Err(format!("no suite has the name `{suite}`; make suites lists them"));
    }

    if only.trim().is_empty() {
        if parts.iter().any(|part| part.name == suite) {
            parts.retain(|part| part.name == suite);
        }
        return Ok(parts.into_iter().map(Chosen::whole).collect());
    }

    let words = only.split_whitespace().map(|word| resolve(suite, &parts, word)).collect::<Result<Vec<_>>>()?;
    let mut chosen = Vec::new();
    for part in parts {
        let tests: Vec<&str> = words.iter().filter(|(name, _)| *name == part.name).map(|(_, test)| *test).collect();
        if tests.contains(&"") {
            chosen.push(Chosen::whole(part));
        } else if !tests.is_empty() {
            chosen.push(Chosen { part, only: tests.join(" ") });
        }
    }
    Ok(chosen)
}

/// Returns the name of the part that a word addresses, and what it selects there. A word that begins with no part's name is for the
/// main part.
fn resolve<'w>(suite: &str, parts: &[Part], word: &'w str) -> Result<(&'static str, &'w str)> {
    let find = |name: &str| parts.iter().map(|part| part.name).find(|own| *own == name);
    let (first, rest) = word.split_once('/').unwrap_or((word, ""));
    if let Some(name) = find(&format!("{suite}/{first}")) {
        return Ok((name, rest));
    }

    find(suite).map(|main| (main, word)).ok_or_else(|| {
        let names: Vec<&str> = parts.iter().filter_map(|part| Some(part.name.split_once('/')?.1)).collect();
        format!("ONLY={word}: the parts of {suite} are {}", names.join(", "))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn names(name: &str, only: &str) -> Vec<String> {
        let describe = |chosen: Chosen| format!("{} {}", chosen.part.name, chosen.only).trim().to_owned();
        select(name, only).unwrap().into_iter().map(describe).collect()
    }

    #[test]
    fn each_suite_is_a_target_of_make_and_has_help() {
        let suites: BTreeSet<&str> = list::all().iter().map(Part::suite).collect();
        assert!(suites.len() <= 20, "add a part to a suite instead");

        let targets = include_str!("../../../Makefile").lines().find_map(|line| line.strip_prefix("SUITES = "));
        assert_eq!(targets.unwrap().split(' ').collect::<BTreeSet<_>>(), suites);

        let described = include_str!("../../help.txt").lines().filter(|line| line.contains('?'));
        assert_eq!(described.filter_map(|line| line.split(' ').next()).collect::<BTreeSet<_>>(), suites);
    }

    #[test]
    fn a_suite_runs_its_main_part_or_else_all() {
        assert_eq!(names("parity", ""), ["parity"]);
        assert_eq!(names("lint", ""), ["lint/format", "lint/clippy", "lint/rustdoc"]);
        assert!(select("parity/alone", "").is_err());
    }

    #[test]
    fn a_word_selects_a_part_or_its_tests() {
        assert_eq!(names("clusters", "paf soak sbd"), ["clusters/soak", "clusters paf sbd"]);
        assert_eq!(names("sim", "fault-points/switch/*"), ["sim/fault-points switch/*"]);
        assert_eq!(names("components", "tests/ais slow slow/libcib"), ["components tests/ais", "components/slow"]);
        assert!(select("lint", "spelling").is_err_and(|reason| reason.ends_with("format, clippy, rustdoc")));
    }

    #[test]
    fn a_set_is_narrowed_by_the_names_of_its_parts() {
        assert_eq!(names("check", "lint"), ["lint/format"]);
        assert_eq!(names("ci", "clippy"), ["lint/clippy"]);
        assert!(select("check", "clippy").is_err());
        assert_eq!(names("ci", "parity"), ["parity/sample"]);
        assert_eq!(names("release-check", "parity"), ["parity", "parity/alone"]);
    }
}
