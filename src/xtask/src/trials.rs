//! Selects and runs the trials of whole clusters.

use crate::{Result, hosts, layout, pool, stage::Stage, tally::Tally};
use std::time::Instant;
use testkit::cluster::{
    Cluster, Members, describe,
    trials::{Trial, all_trials},
};

/// Number of trials that run at the same time. They mostly wait.
const WIDTH: usize = 3;

/// Returns whether `start` is empty, or has the first words of a name.
pub(crate) fn is_named(name: &str, start: &str) -> bool {
    start.is_empty() || name.strip_prefix(start).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
}

/// Returns the trials that a word selects, each with one cluster. After a name, the word may have other members, as in
/// `paf-debian,debian,systole`. Members alone select the stacks that have them.
pub(crate) fn select_trials(word: &str) -> Vec<(Trial, Members)> {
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
type Start<'a> = dyn Fn(&str, &Trial, &Members) -> Result<Cluster> + Sync + 'a;

/// Starts a trial's hosts, and runs and counts its steps. A failed step skips the rest.
fn run_trial(trial: &Trial, members: &Members, start: &Start) -> Tally {
    let (name, mut tally) = (format!("{}-{}", trial.name, describe(members)), Tally::default());
    let started = start(&name.replace(',', "_"), trial, members);
    let Ok(mut cluster) = started.inspect_err(|reason| tally.fail(&format!("{name}: {reason}"))) else { return tally };
    for step in &trial.steps {
        let begin = Instant::now();
        if tally.failed == 0 {
            let outcome = (step.act)(&mut cluster);
            tally.record(&format!("{name}: {} ({} s)", step.name, begin.elapsed().as_secs()), outcome);
        } else {
            tally.skip(&format!("{name}: {}: an earlier step failed", step.name));
        }
    }
    tally
}

/// Runs trials on virtual hosts with the staged files; see [`run_on`].
pub(crate) fn run_trials(trials: Vec<(Trial, Members)>, stage: &Stage, tally: &mut Tally) {
    let start = |name: &str, trial: &Trial, members: &Members| {
        hosts::start(&layout::target()?.join("pacemaker").join(name), members, trial.settings, trial.quorum, stage)
    };
    run_on(trials, &start, tally);
}

/// Runs trials, several at a time, and counts their steps.
pub(crate) fn run_on(trials: Vec<(Trial, Members)>, start: &Start, tally: &mut Tally) {
    pool::run(trials, WIDTH, |(trial, members)| run_trial(&trial, &members, start), |own| tally.add(&own));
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
        assert_eq!(names("flight-start-rrr"), ["flight-start-debian,debian,debian"]);
        assert_eq!(select_trials("flight-start-ara")[0].0.steps.len(), 2);
        assert_eq!([names("flight-nothing"), names("paf-rr")].concat(), [""; 0]);
    }
}
