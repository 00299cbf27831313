//! A cluster of virtual hosts that goes through a list of steps.

use crate::{Result, builds, hosts, layout, stage::Stage, tally::Tally};
use std::time::Instant;
use testkit::{cluster::conf::NetworkSettings, stack::trials::Step};

/// A cluster and its steps.
pub(crate) struct Trial<'a> {
    /// The name in the output, and of the folder with the logs.
    pub(crate) name: String,
    pub(crate) members: &'a str,
    pub(crate) settings: NetworkSettings,
    pub(crate) quorum: &'a str,
    pub(crate) steps: &'a [Step],
}

/// Starts a trial's hosts, and runs and counts its steps. A failed step skips the rest.
pub(crate) fn run_trial(trial: &Trial, stage: &Stage, tally: &mut Tally) -> Result<()> {
    if let Some(reason) = builds::skip_reason(trial.members) {
        tally.skipped += trial.steps.len();
        println!("skipped: {}: {reason}", trial.name);
        return Ok(());
    }
    let folder = layout::target()?.join("pacemaker").join(&trial.name);
    println!("{}: logs in {}", trial.name, folder.display());
    let mut stack = hosts::start_hosts_in(&folder, trial.members, trial.settings, trial.quorum, stage)?;
    let mut steps = trial.steps.iter();
    for step in steps.by_ref() {
        let begin = Instant::now();
        let outcome = (step.act)(&mut stack);
        let has_failed = outcome.is_err();
        tally.record(&format!("{}: {} ({} s)", trial.name, step.name, begin.elapsed().as_secs()), outcome);
        if has_failed {
            break;
        }
    }
    steps.for_each(|step| tally.skip(&format!("{}: {}: an earlier step failed", trial.name, step.name)));
    Ok(())
}
