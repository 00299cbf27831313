//! Selects and runs the trials of whole clusters.

use super::{Trial, all_trials};
use crate::{hosts, program::Test};
use std::time::Instant;
use testkit::cluster::{Cluster, Members, describe};
use xtask::{Result, layout, settings::is_named, stage::Stage};

/// Number of trials that run at the same time. They mostly wait.
pub const WIDTH: usize = 3;

/// Returns the trials that a word selects, each with one cluster. After a name, the word may have other members, as in
/// `paf-debian,debian,systole`. Members alone select the stacks that have them.
pub fn select_trials(word: &str) -> Vec<(Trial, Members)> {
    let named = |start: &str| -> Vec<(Trial, Members)> {
        let trials = all_trials().into_iter().filter(|trial| is_named(trial.name, start));
        trials
            .flat_map(|trial| trial.clusters.clone().into_iter().map(move |all| (trial.clone(), Members(all))))
            .collect()
    };
    let (start, last) = word.rsplit_once('-').unwrap_or(("stacks", word));
    let Some(members) = last.parse::<Members>().ok().filter(|_| named(word).is_empty()) else { return named(word) };
    let mut trials = named(start);
    trials.retain(|(_, usual)| *usual == members || (word != last && usual.len() == members.len()));
    // some trials have fewer steps for certain members
    trials.sort_by_key(|(trial, usual)| (trial.name, *usual != members));
    trials.dedup_by_key(|(trial, _)| trial.name);
    trials.into_iter().map(|(trial, _)| (trial, members.clone())).collect()
}

/// Starts the hosts of a trial. The text is a name for its log directory.
pub type Start = fn(&str, &Trial, &Members, &Stage) -> Result<Cluster>;

/// Starts virtual hosts with the staged files.
pub fn on_hosts(name: &str, trial: &Trial, members: &Members, stage: &Stage) -> Result<Cluster> {
    hosts::start(&layout::target()?.join("pacemaker").join(name), members, trial.settings, trial.quorum, stage)
}

/// Starts a trial's hosts, and runs its steps until one fails.
pub fn run(name: &str, trial: &Trial, members: &Members, start: Start, stage: &Stage) -> Result<()> {
    let mut cluster = start(&name.replace(',', "_"), trial, members, stage)?;
    for step in &trial.steps {
        let begin = Instant::now();
        (step.act)(&mut cluster)
            .map_err(|reason| format!("{}: {reason}; logs are in {}", step.name, cluster.folder.display()))?;
        println!("ok: {name}: {} ({} s)", step.name, begin.elapsed().as_secs());
    }
    Ok(())
}

/// Returns the test of a trial on these members.
#[must_use]
pub fn test(trial: &Trial, members: &Members, start: Start) -> Test {
    let name = format!("{}-{}", trial.name, describe(members));
    let on = |name: String, members: Vec<_>| {
        let trial = trial.clone();
        move |stage: &Stage| run(&name, &trial, &Members(members), start, stage)
    };

    let test = Test::new(&name, on(name.clone(), members.to_vec()));
    match hosts::control(members) {
        Some(control) => test.with_control(on(format!("{name}-control"), control)),
        None => test,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(word: &str) -> Vec<String> {
        select_trials(word).iter().map(|(trial, members)| format!("{}-{}", trial.name, describe(members))).collect()
    }

    #[test]
    fn a_word_selects_by_name_and_by_members() {
        assert_eq!(names("stacks").len(), 56);
        assert_eq!(names("ffa"), ["stacks-devices-debian+fencer,debian+fencer,systole"]);
        assert_eq!(names("paf-rra"), names("paf-debian,debian,systole"));
        assert_eq!(names("paf-rrr"), ["paf-debian,debian,debian"]);
        assert_eq!([names("paf-nothing"), names("paf-rr")].concat(), [""; 0]);
    }
}
