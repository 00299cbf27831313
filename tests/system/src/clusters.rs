//! Selects the tests of whole clusters by their names and members.

use crate::scenarios::drill;
use harness::Test;
use scenario::Scenario;
use testkit::cluster::{Members, describe};
use xtask::settings::is_named;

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
