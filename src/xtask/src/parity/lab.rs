//! Decides which runs a scenario needs, and on which programs. Caches upstream's timelines.

use super::{
    fixed::Case,
    run::{self, FUNCTIONS, REMOTE_DAEMON_PATH, SCRIPTS, Stacks},
    scenario::{Node, Scenario},
    timeline::{Outcome, side_by_side},
    verdict::{Findings, Verdict},
    words,
};
use crate::{
    Result, debian_13, hosts,
    layout::{self, REMOTE_DAEMON},
    pool,
    stage::Stage,
};
use std::{
    fs,
    hash::{DefaultHasher, Hash, Hasher},
    path::PathBuf,
    process::Command,
};
use testkit::{
    cluster::{Build, DEBIAN, DEBIAN_13, SYSTOLE, SYSTOLE_13},
    library,
};

/// The number of runs that show upstream's usual outcome.
const UPSTREAM_RUNS: usize = 3;

/// Which nodes run which stack at first. In mixed clusters, the last member differs from all other nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Lineup {
    Upstream,
    Systole,
    SystoleDc,
    UpstreamDc,
    /// An earlier Systole, which the word `upgrade` replaces.
    Former,
}

/// The programs under test, and how to run them.
pub(super) struct Lab<'a> {
    pub(super) stage: Stage,
    pub(super) former: Option<Stage>,
    pub(super) lineups: &'a [Lineup],
    /// The number of a scenario's runs at the same time.
    pub(super) width: usize,
    /// Whether timelines are printed, and the logs of good runs kept.
    pub(super) is_verbose: bool,
}

fn directory_of(scenario: &Scenario) -> Result<PathBuf> {
    Ok(layout::target()?.join("parity").join(scenario.name.replace([',', '='], "_")))
}

/// Returns the file for one of upstream's timelines. Its name depends on the packages, the scenario and the agents.
fn cache_path(scenario: &Scenario, number: usize) -> Result<PathBuf> {
    let root = if scenario.is_debian_13 { debian_13::system()?.root } else { "/".into() };
    let mut query = Command::new("dpkg-query");
    query.arg("--admindir").arg(root.join("var/lib/dpkg")).args(["--show", "corosync", "pacemaker", "sbd"]);

    let mut hasher = DefaultHasher::new();
    crate::run::output(&mut query)?.hash(&mut hasher);
    (format!("{scenario:?}"), scenario.configuration.to_xml(), SCRIPTS, FUNCTIONS).hash(&mut hasher);
    Ok(layout::target()?.join(format!("parity-cache/{:016x}-{number}", hasher.finish())))
}

impl Lab<'_> {
    /// Returns the programs of an installation of Systole, or upstream's.
    fn build(&self, scenario: &Scenario, stage: Option<&Stage>) -> Result<Build> {
        let [upstream, systole] = if scenario.is_debian_13 { [DEBIAN_13, SYSTOLE_13] } else { [DEBIAN, SYSTOLE] };
        let member = if stage.is_some() { systole } else { upstream };
        let mut build = hosts::builds(&[member], stage.unwrap_or(&self.stage))?.remove(0);

        let remote_daemon = match stage {
            Some(stage) => stage.program(REMOTE_DAEMON),
            None if scenario.is_debian_13 => return Ok(build),
            None => library::unpacked(REMOTE_DAEMON)?,
        };
        build.programs.push((remote_daemon, REMOTE_DAEMON_PATH.to_owned()));
        Ok(build)
    }

    fn stacks(&self, scenario: &Scenario, lineup: Lineup, node: Node) -> Result<Stacks> {
        let ours = Some(&self.stage);
        let (installed, other) = match (lineup, node == scenario.configuration.last_member()) {
            (Lineup::Upstream, _) => (None, None),
            (Lineup::Former, _) => (Some(self.former.as_ref().ok_or("the lineup `former` needs --former")?), ours),
            (Lineup::Systole, _) | (Lineup::SystoleDc, false) | (Lineup::UpstreamDc, true) => (ours, None),
            (Lineup::SystoleDc, true) | (Lineup::UpstreamDc, false) => (None, ours),
        };
        Ok(Stacks { installed: self.build(scenario, installed)?, other: self.build(scenario, other)? })
    }

    /// Returns the timeline of a lineup's run with this number. Upstream's may come from the cache.
    fn timeline(&self, scenario: &Scenario, lineup: Lineup, number: usize) -> Result<String> {
        let cache = (lineup == Lineup::Upstream).then(|| cache_path(scenario, number)).transpose()?;
        if let Some(Ok(timeline)) = cache.as_ref().map(fs::read_to_string) {
            return Ok(timeline);
        }

        let stacks = scenario.nodes().into_iter().map(|node| Ok((node, self.stacks(scenario, lineup, node)?)));
        let directory = directory_of(scenario)?.join(format!("{lineup:?}-{number}"));
        let timeline = run::run(scenario, stacks.collect::<Result<_>>()?, &directory)?;

        if let Some(path) = cache {
            let saved = path.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::write(&path, &timeline));
            saved.map_err(|error| format!("{}: {error}", path.display()))?;
        }
        Ok(timeline)
    }

    /// Returns the timelines of several runs, in their order.
    fn timelines(&self, scenario: &Scenario, runs: impl Iterator<Item = (Lineup, usize)>) -> Result<Vec<String>> {
        let mut results = Vec::new();
        let run = |(index, (lineup, number))| (index, self.timeline(scenario, lineup, number));
        pool::run(runs.enumerate().collect(), self.width, run, |result| results.push(result));
        results.sort();
        results.into_iter().map(|(_, timeline)| timeline).collect()
    }

    /// Returns what is wrong with a run. Runs upstream, or the lineup, again if that is needed to tell.
    fn judge(&self, case: &Case, scenario: &Scenario, lineup: Lineup, ours: &Outcome) -> Result<Findings> {
        let against = |ours: &Outcome, count: usize| -> Result<Verdict> {
            let timelines = self.timelines(scenario, (0..count).map(|number| (Lineup::Upstream, number)))?;
            let upstream: Vec<Outcome> = timelines.iter().map(|timeline| Outcome::of(timeline)).collect();
            let mut verdict = Verdict::of(ours, &upstream);
            for findings in [&mut verdict.certain, &mut verdict.doubtful] {
                findings.retain(|finding, _| !case.excused.contains(&finding.as_str()));
            }
            Ok(verdict)
        };

        let mut verdict = against(ours, 1)?;
        if !verdict.certain.is_empty() {
            verdict = against(ours, UPSTREAM_RUNS)?;
        }
        let Verdict { certain: mut findings, doubtful } = verdict;
        if findings.is_empty() && !doubtful.is_empty() {
            let second = against(&Outcome::of(&self.timeline(scenario, lineup, 1)?), UPSTREAM_RUNS)?;
            findings.extend(doubtful.into_iter().filter(|(finding, _)| second.doubtful.contains_key(finding)));
            findings.extend(second.certain);
        }

        if lineup == Lineup::Systole {
            let forbidden = ours.harms.keys().filter(|harm| case.forbidden.contains(&harm.as_str()));
            findings.extend(forbidden.chain(&ours.duplicates).map(|harm| (harm.clone(), "forbidden".to_owned())));
            let missing = case.required.iter().filter(|harm| !ours.harms.contains_key(**harm));
            findings.extend(missing.map(|harm| ((*harm).to_owned(), "required".to_owned())));
        }
        Ok(findings)
    }

    /// Runs a scenario on upstream and on each lineup. The error lists the findings.
    pub(super) fn examine(&self, case: &Case) -> Result<()> {
        let scenario = words::parse(&case.name)?;
        let lineups = [Lineup::Upstream].iter().chain(self.lineups);
        let mut timelines = self.timelines(&scenario, lineups.map(|lineup| (*lineup, 0)))?;
        let upstream = timelines.remove(0);

        // A generated combination may have a step that cannot work. A fixed scenario would no longer test what it is for.
        let mut report = Vec::new();
        if case.is_fixed {
            let harms = Outcome::of(&upstream).harms.into_keys();
            let troubles = harms.filter(|harm| harm.contains(": trouble") && !case.forbidden.contains(&harm.as_str()));
            report.extend(troubles.map(|trouble| format!("Upstream: {trouble}")));
        }

        for (lineup, timeline) in self.lineups.iter().zip(timelines) {
            if self.is_verbose {
                println!("\nUpstream | {lineup:?}\n{}", side_by_side(&upstream, &timeline));
            }
            let findings = self.judge(case, &scenario, *lineup, &Outcome::of(&timeline))?;
            report.extend(findings.iter().map(|(finding, detail)| format!("{lineup:?}: {finding} ({detail})")));
        }

        let directory = directory_of(&scenario)?;
        if !report.is_empty() {
            return Err(format!("logs are in {}\n    {}", directory.display(), report.join("\n    ")));
        }
        if !self.is_verbose && directory.exists() {
            fs::remove_dir_all(&directory).map_err(|error| format!("{}: {error}", directory.display()))?;
        }
        Ok(())
    }
}
