//! Reduces a scenario that fails to a short one that fails in the same way.
//!
//! It works on the text, by delta debugging: first it leaves out ever smaller runs of steps, then settings and their items, then pauses.

use crate::{
    file::Scenario,
    names::{Daemon, Host, Resource},
    step::{Command, Step},
};
use std::{ops::Range, path::Path, time::Duration};

/// Maximum number of runs for one scenario.
const RUNS_MAX: usize = 600;
/// Number of seeds with which a candidate is tried. Leaving out a step changes all later delays, which can hide a race.
const TIMINGS: u64 = 3;

/// Returns the step that ends what another one begins, and the first kind of step that needs it to have ended.
fn ending_of(step: Step) -> Option<(Step, Step)> {
    let undo = |command| Some((Step::Run(Host(0), command), Step::CheckAll));
    match step {
        Step::Split(_) | Step::CutPath(_) | Step::BadNetwork => Some((Step::Heal, Step::Repair)),
        Step::Freeze(host, Daemon::Corosync) => Some((Step::Thaw(host), Step::Repair)),
        Step::BreakSwitch(true) => Some((Step::BreakSwitch(false), Step::Repair)),
        Step::Run(_, Command::Maintenance(true)) => {
            Some((Step::Run(Host(0), Command::Maintenance(false)), Step::Check))
        }
        Step::Run(_, Command::Fence(_)) | Step::Kill(..) | Step::Freeze(..) | Step::Stop(_) | Step::Reboot(..) => {
            Some((Step::Repair, Step::Check))
        }
        Step::Run(_, Command::Move(resource, _) | Command::Ban(resource, _)) => undo(Command::Clear(resource)),
        Step::Run(_, Command::Promote(_)) => undo(Command::Clear(Resource::Store)),
        Step::Run(_, Command::Restart(resource)) => undo(Command::Enable(resource)),
        Step::Run(_, Command::Standby(host, true)) => undo(Command::Standby(host, false)),
        Step::Run(_, Command::NodeMaintenance(host, true)) => undo(Command::NodeMaintenance(host, false)),
        Step::Misbehave(..) | Step::Crash(_) => undo(Command::Cleanup(None)),
        _ => None,
    }
}

/// Returns whether a healthy cluster could pass these steps: each check comes after the end of the faults that would defeat it.
fn is_fair(steps: &[(Duration, Step)]) -> bool {
    let mut open: Vec<(Step, Step)> = Vec::new();
    let mut off: Vec<Host> = Vec::new();
    for (_, step) in steps {
        let step = if let Step::Run(_, command) = step { Step::Run(Host(0), *command) } else { *step };
        let (dues, off_max): (&[Step], usize) = match step {
            Step::Repair => (&[Step::Repair], 1),
            Step::Check => (&[Step::Repair, Step::Check], 1),
            Step::CheckAll => (&[Step::Repair, Step::Check, Step::CheckAll], 0),
            Step::AwaitHealth(_) => (&[Step::Repair, Step::Check, Step::CheckAll], 1),
            _ => (&[], usize::MAX),
        };
        if open.iter().any(|(_, due)| dues.contains(due)) || off.len() > off_max {
            return false;
        }

        match step {
            Step::Add(host, _) | Step::Run(_, Command::Confirm(host)) if !off.contains(&host) => return false,
            Step::PowerOff(host) | Step::Remove(host) if !off.contains(&host) => off.push(host),
            Step::Boot(host) | Step::Add(host, _) => off.retain(|other| *other != host),
            Step::Recover => {
                open.clear();
                off.clear();
            }
            _ => {}
        }
        open.retain(|(ending, _)| *ending != step);
        open.extend(ending_of(step));
    }
    true
}

/// The shortest failing scenario so far.
struct Shrinker<F> {
    best: Scenario,
    fails: F,
    runs: usize,
}

impl<F: FnMut(&Scenario) -> bool> Shrinker<F> {
    /// Keeps a candidate if it fails, and returns whether it does.
    fn try_candidate(&mut self, mut candidate: Scenario) -> bool {
        let is_valid = is_fair(&candidate.steps);
        for _ in (0..TIMINGS).filter(|_| is_valid) {
            self.runs += 1;
            if self.runs <= RUNS_MAX && (self.fails)(&candidate) {
                self.best = candidate;
                return true;
            }
            candidate.seed = candidate.seed.wrapping_add(1);
        }
        false
    }

    /// Tries the scenario without some steps. The others keep their times.
    fn try_without(&mut self, range: Range<usize>) -> bool {
        let mut candidate = self.best.clone();
        let pauses: Duration = candidate.steps.drain(range.clone()).map(|(pause, _)| pause).sum();
        if let Some((pause, _)) = candidate.steps.get_mut(range.start) {
            *pause += pauses;
        }
        !candidate.steps.is_empty() && self.try_candidate(candidate)
    }

    fn drop_steps(&mut self) {
        // The first step waits for the cluster.
        let first = 1;
        let mut length = self.best.steps.len().next_power_of_two();
        while length > 1 {
            length /= 2;
            let mut end = self.best.steps.len();
            while end > first {
                let start = end.saturating_sub(length).max(first);
                self.try_without(start..end);
                end = start;
            }
        }
    }

    /// Leaves out each setting, and each item of those that are lists.
    fn drop_settings(&mut self) {
        let text = self.best.to_string();
        let settings = text.lines().take_while(|line| !line.is_empty()).filter(|line| !line.starts_with("seed "));
        for line in settings.filter(|line| !line.starts_with("cib ")).collect::<Vec<_>>().into_iter().rev() {
            let Some((name, items)) = line.split_once(' ') else { continue };
            let mut kept: Vec<&str> = items.split(", ").collect();
            for index in (0..kept.len()).rev() {
                let write = |items: &[&str]| match items {
                    [] => String::new(),
                    _ => format!("{name} {}\n", items.join(", ")),
                };
                let fewer = [&kept[..index], &kept[index + 1..]].concat();
                let candidate = self.best.to_string().replacen(&write(&kept), &write(&fewer), 1);
                if Scenario::parse(Path::new(""), &candidate).is_ok_and(|candidate| self.try_candidate(candidate)) {
                    kept = fewer;
                }
            }
        }
    }

    fn drop_pauses(&mut self) {
        for index in 0..self.best.steps.len() {
            let mut candidate = self.best.clone();
            if !std::mem::take(&mut candidate.steps[index].0).is_zero() {
                self.try_candidate(candidate);
            }
        }
    }
}

impl Scenario {
    /// Returns a part of this scenario that still `fails`, perhaps with another seed.
    #[must_use]
    pub fn shrink(self, fails: impl FnMut(&Scenario) -> bool) -> Scenario {
        let mut shrinker = Shrinker { best: self, fails, runs: 0 };
        shrinker.drop_steps();
        shrinker.drop_settings();
        shrinker.drop_steps();
        shrinker.drop_pauses();
        shrinker.best
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scenario_shrinks_to_what_its_failure_needs_and_the_steps_that_keep_it_fair() {
        let text = "resources alone, spare\noptions batch-limit 1, shutdown-lock true\nnotify true\n\ncheck-all\n\
                    after 1s crash alone\nafter 2s split n2\non n1 ban spare n1\nheal\nkill n3 corosync\nrepair\ncheck\nstop n1\n";
        let fails = |scenario: &Scenario| {
            let text = scenario.to_string();
            ["shutdown-lock", "split n2", "check\n"].iter().all(|part| text.contains(part))
        };

        let shrunk = Scenario::parse(Path::new("bug"), text).unwrap().shrink(fails);
        assert_eq!(
            shrunk.to_string(),
            "resources alone\noptions shutdown-lock true\n\ncheck-all\nsplit n2\nheal\ncheck\n"
        );
    }
}
