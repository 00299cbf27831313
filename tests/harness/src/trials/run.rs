//! Runs the trials of whole clusters.

use super::Trial;
use crate::{hosts, program::Test};
use std::time::Instant;
use testkit::cluster::{Cluster, Members, describe};
use xtask::{Result, layout, stage::Stage};

/// Number of trials that run at the same time. They mostly wait.
pub const WIDTH: usize = 5;

/// Starts the hosts of a trial. The text is a name for its log directory.
pub type Start = fn(&str, &Trial, &Members, &Stage) -> Result<Cluster>;

/// Starts virtual hosts with the staged files.
pub fn on_hosts(name: &str, trial: &Trial, members: &Members, stage: &Stage) -> Result<Cluster> {
    hosts::start(&layout::target()?.join("pacemaker").join(name), members, trial.settings, trial.quorum, stage)
}

/// Starts a trial's hosts, and runs its steps until one fails.
fn run(name: &str, trial: &Trial, members: &Members, start: Start, stage: &Stage) -> Result<()> {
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
