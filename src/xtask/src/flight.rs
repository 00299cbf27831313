//! `make pacemaker ONLY=flight`: selects the trials with operations in flight, and runs several at a time.

use crate::{
    Result, packages, pool,
    stage::Stage,
    tally::Tally,
    trial::{Trial, run_trial},
};
use testkit::{cluster::conf::NetworkSettings, lan, stack::trials::FLIGHTS};

/// The name of the part, and the first word in the names of its trials.
pub(crate) const NAME: &str = "flight";
/// Number of clusters that run at the same time. They mostly wait.
const WIDTH: usize = 4;
/// Number of members of each cluster.
const MEMBERS: usize = 3;
/// The network. Its token lasts long enough for a loaded machine.
const NETWORK: NetworkSettings = NetworkSettings { token: 4000, ..NetworkSettings::KNET };

/// Returns the trials that `only` selects. After [`NAME`], it may have a trial's name and other members, as in
/// `flight-demotion-rrr`.
fn select_trials(only: &str) -> Vec<Trial<'_>> {
    let (members, names): (Vec<&str>, Vec<&str>) = only.split('-').skip(1).partition(|word| word.len() == MEMBERS);
    let mut trials: Vec<Trial> = Vec::new();
    for flight in FLIGHTS.iter().filter(|flight| names.is_empty() || names.contains(&flight.name)) {
        for members in if members.is_empty() { flight.clusters } else { &members[..] } {
            let name = format!("{NAME}-{}-{members}", flight.name);
            let usual = FLIGHTS.iter().find(|other| other.name == flight.name && other.clusters.contains(members));
            let steps = usual.unwrap_or(flight).steps;
            if trials.iter().all(|trial| trial.name != name) {
                trials.push(Trial { name, members, settings: NETWORK, quorum: "", steps });
            }
        }
    }
    trials
}

/// Runs and counts the trials that `only` selects. Skips them with a message if this machine can't run them.
pub(crate) fn run(only: &str, stage: &Stage, tally: &mut Tally) -> Result<()> {
    let trials = select_trials(only);
    if trials.is_empty() {
        return Err(format!("no trial has the name `{only}`"));
    }
    if let Some(reason) = packages::for_flight().err().or_else(lan::skip_reason) {
        tally.skip(&format!("{NAME}: {reason}"));
        return Ok(());
    }
    let run_alone = |trial: Trial| {
        let mut own = Tally::default();
        if let Err(reason) = run_trial(&trial, stage, &mut own) {
            own.fail(&format!("{}: {reason}", trial.name));
        }
        own
    };
    pool::run(trials, WIDTH, run_alone, |own| tally.add(&own));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(only: &str) -> Vec<String> {
        select_trials(only).into_iter().map(|trial| trial.name).collect()
    }

    #[test]
    fn each_name_selects_a_cluster_of_systole_and_a_mixed_one() {
        for flight in FLIGHTS {
            let only = format!("{NAME}-{}", flight.name);
            let trials = select_trials(&only);
            assert!(trials.iter().all(|trial| trial.name.starts_with(&only)), "{only}");
            assert!(trials.iter().any(|trial| trial.members == "aaa"), "{only}");
            assert!(trials.iter().any(|trial| trial.members.matches('r').count() == 1), "{only}");
        }
    }

    #[test]
    fn members_replace_the_usual_ones_and_an_unknown_name_selects_nothing() {
        assert_eq!(names("flight-start-rrr"), ["flight-start-rrr"]);
        assert_eq!(select_trials("flight-start-ara")[0].steps.len(), 2);
        assert_eq!(names("flight-nothing"), [""; 0]);
        assert_eq!(names(""), names(NAME));
    }
}
