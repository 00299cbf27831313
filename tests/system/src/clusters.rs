//! Selects the tests of whole clusters by their names and members.

use crate::scenarios::drill;
use harness::{Test, trials};
use scenario::Scenario;
use testkit::cluster::{Members, SYSTOLE, describe};
use xtask::{Result, settings::is_named};

/// The steps of a test, and the members of one cluster that must pass them.
#[derive(Clone)]
pub struct Case<T> {
    /// Words with hyphens between them. The first ones select a family of tests.
    pub name: String,
    /// What each member runs.
    pub members: Members,
    /// A scenario, or a trial.
    pub steps: T,
}

impl<T> Case<T> {
    /// Returns the name of its test, which ends with the members.
    pub fn full_name(&self) -> String {
        format!("{}-{}", self.name, describe(&self.members))
    }
}

impl Case<Scenario> {
    /// Returns its test.
    #[must_use]
    pub fn test(&self) -> Test {
        drill::test(&self.full_name(), &self.steps, &self.members)
    }
}

/// Returns the scenarios in a directory of `scenarios`, once for each of their `lineups`. Without that setting, all members run Systole.
pub fn scenarios(directory: &str) -> Result<Vec<Case<Scenario>>> {
    let mut cases = Vec::new();
    for (name, scenario) in drill::stored(directory)? {
        let parse = |word: &str| word.parse().map_err(|reason| format!("{}: `{word}`: {reason}", scenario.name));
        let mut lineups: Vec<Members> = scenario.lineups().map(parse).collect::<Result<_>>()?;
        if lineups.is_empty() {
            lineups.push(Members(vec![SYSTOLE; scenario.members().len()]));
        }
        cases.extend(lineups.into_iter().map(|members| Case { name: name.clone(), members, steps: scenario.clone() }));
    }
    Ok(cases)
}

/// Returns the cases that a word selects. After a name, the word may have other members, as in `paf-debian,debian,systole`.
/// Members alone select the stacks that have them.
pub fn select<T: Clone>(all: &[Case<T>], word: &str) -> Vec<Case<T>> {
    let named = |start| -> Vec<Case<T>> { all.iter().filter(|case| is_named(&case.name, start)).cloned().collect() };
    let (start, last) = word.rsplit_once('-').unwrap_or(("stacks", word));
    let members = match last.parse::<Members>() {
        Ok(members) if named(word).is_empty() => members,
        _ => return named(word),
    };

    let mut cases = named(start);
    cases.retain(|case| case.members == members || (word != last && case.members.len() == members.len()));
    // Some trials have fewer steps for certain members.
    cases.sort_by_key(|case| (case.name.clone(), case.members != members));
    cases.dedup_by_key(|case| case.name.clone());
    cases.into_iter().map(|case| Case { members: members.clone(), ..case }).collect()
}

/// Returns the tests of `make clusters` that the words of `only` select: scenarios, and the trials that need Rust.
pub fn tests(only: &str) -> Result<Vec<Test>> {
    let files = scenarios("clusters")?;
    let mut trials = Vec::new();
    for trial in trials::all_trials() {
        let on = |members: &Vec<_>| Case {
            name: trial.name.to_owned(),
            members: Members(members.clone()),
            steps: trial.clone(),
        };
        trials.extend(trial.clusters.iter().map(on));
    }

    let mut tests = Vec::new();
    for word in only.split(' ') {
        let before = tests.len();
        tests.extend(select(&files, word).iter().map(Case::test));
        tests.extend(
            select(&trials, word).iter().map(|case| trials::test(&case.steps, &case.members, trials::on_hosts)),
        );
        if tests.len() == before {
            return Err(format!("no suite or test has the name or the members `{word}`; make suites lists them"));
        }
    }
    Ok(tests)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_selects_by_name_and_by_members() {
        let all = scenarios("clusters").unwrap();
        let names = |word| select(&all, word).iter().map(Case::full_name).collect::<Vec<_>>();

        assert_eq!(tests("stacks").unwrap().len(), 54);
        assert_eq!(names("ffa"), ["stacks-devices-debian+fencer,debian+fencer,systole"]);
        assert_eq!(names("waits-rra"), names("waits-debian,debian,systole"));
        assert_eq!(names("waits-rrr"), ["waits-debian,debian,debian"]);
        assert_eq!([names("waits-nothing"), names("waits-rr")].concat(), [""; 0]);
    }
}
