//! Decides which runs a scenario needs, and on which programs. Caches upstream's timelines.

use super::{
    constraints::Constraints,
    fixed::Case,
    outcome::Outcome,
    verdict::{Findings, Standard, Verdict},
};
use crate::scenarios::driver::{
    self, Purpose, SCRIPTS, Stacks, configuration_of,
    timeline::{FORMAT, side_by_side},
};
use scenario::{Feature, Host, Scenario};
use std::{
    fs,
    hash::{DefaultHasher, Hash, Hasher},
    ops::Range,
    path::PathBuf,
    process::Command,
};
use testkit::cluster::{Build, DEBIAN, DEBIAN_13, SYSTOLE, SYSTOLE_13};
use xtask::{Result, debian_13, layout, pool, stage::Stage};

/// The number of runs in which upstream may show each outcome of a race.
const RACE_RUNS: usize = 10;

/// Which nodes run which stack at first. In mixed clusters, the last member differs from all other nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Lineup {
    Upstream,
    /// Systole with `disabled-safeguards=all`.
    SafeguardsOff,
    Systole,
    SystoleDc,
    UpstreamDc,
    /// An earlier Systole, which the word `upgrade` replaces.
    Former,
}

/// The programs under test, and how to run them.
pub(super) struct Lab {
    pub(super) stage: Stage,
    pub(super) former: Option<Stage>,
    /// The lineups to run. If there are none, each case has its own.
    pub(super) lineups: Vec<Lineup>,
    /// Whether Systole's timelines may come from the cache, too.
    pub(super) is_resuming: bool,
    /// The number of runs that show upstream's usual outcome.
    pub(super) upstream_runs: usize,
    /// The number of a scenario's runs at the same time.
    pub(super) width: usize,
    /// Whether timelines are printed, and the logs of good runs kept.
    pub(super) is_verbose: bool,
}

pub(super) fn directory_of(scenario: &Scenario) -> Result<PathBuf> {
    Ok(layout::target()?.join("parity").join(scenario.name.replace([',', '=', '/'], "_")))
}

/// Returns the directory for a scenario's timelines. Its name depends on the packages, the steps and the agents, but not on the judge.
fn cache_of(scenario: &Scenario) -> Result<PathBuf> {
    let root = if scenario.features.contains(&Feature::Debian13) { debian_13::system()?.root } else { "/".into() };
    let mut query = Command::new("dpkg-query");
    query.arg("--admindir").arg(root.join("var/lib/dpkg")).args(["--show", "corosync", "pacemaker", "sbd"]);

    let mut hasher = DefaultHasher::new();
    xtask::run::output(&mut query)?.hash(&mut hasher);
    (FORMAT, scenario.to_string(), configuration_of(scenario), SCRIPTS).hash(&mut hasher);
    Ok(layout::target()?.join(format!("parity-cache/{}/{:016x}", scenario.name.replace('/', "_"), hasher.finish())))
}

/// Returns whether a run differs from upstream's by nothing but the case's bug fixes.
fn is_equal(case: &Case, scenario: &Scenario, ours: &str, upstream: &str) -> Result<bool> {
    let constraints = Constraints::of(&configuration_of(scenario))?;
    let [ours, upstream] = [ours, upstream].map(|timeline| Outcome::of(timeline, &constraints));
    let Verdict { certain, doubtful } = Verdict::of(&ours, &[upstream], Standard::Equal);
    Ok(certain.keys().chain(doubtful.keys()).all(|finding| case.bug_fixes.contains(&finding.as_str())))
}

impl Lab {
    /// Returns the programs of an installation of Systole, or upstream's.
    fn build(&self, scenario: &Scenario, stage: Option<&Stage>) -> Result<Build> {
        let [upstream, systole] =
            if scenario.features.contains(&Feature::Debian13) { [DEBIAN_13, SYSTOLE_13] } else { [DEBIAN, SYSTOLE] };
        let member = if stage.is_some() { systole } else { upstream };
        driver::build(member, stage.unwrap_or(&self.stage))
    }

    fn stacks(&self, scenario: &Scenario, lineup: Lineup, node: Host) -> Result<Stacks> {
        let ours = Some(&self.stage);
        let (installed, other) = match (lineup, scenario.members().last() == Some(&node)) {
            (Lineup::Upstream, _) => (None, None),
            (Lineup::Former, _) => (Some(self.former.as_ref().ok_or("the lineup `former` needs --former")?), ours),
            (Lineup::Systole | Lineup::SafeguardsOff, _) | (Lineup::SystoleDc, false) | (Lineup::UpstreamDc, true) => {
                (ours, None)
            }
            (Lineup::SystoleDc, true) | (Lineup::UpstreamDc, false) => (None, ours),
        };
        Ok(Stacks { installed: self.build(scenario, installed)?, other: self.build(scenario, other)? })
    }

    /// Returns the timeline of a lineup's run with this number. Upstream's may come from the cache.
    fn timeline(&self, scenario: &Scenario, lineup: Lineup, number: usize) -> Result<String> {
        let name = format!("{lineup:?}-{number}");
        let cache = cache_of(scenario)?;
        if (lineup == Lineup::Upstream || self.is_resuming)
            && let Ok(timeline) = fs::read_to_string(cache.join(&name))
        {
            return Ok(timeline);
        }

        let stacks = scenario.hosts().iter().map(|&node| Ok((node, self.stacks(scenario, lineup, node)?)));
        let disabled = if lineup == Lineup::SafeguardsOff { "all" } else { "none" };
        let timeline = driver::run(
            scenario,
            stacks.collect::<Result<_>>()?,
            Purpose::Comparison(disabled),
            &directory_of(scenario)?.join(&name),
        )?;

        let saved = fs::create_dir_all(&cache).and_then(|()| fs::write(cache.join(name), &timeline));
        saved.map_err(|error| format!("{}: {error}", cache.display()))?;
        Ok(timeline)
    }

    /// Returns the timelines of several runs, in their order.
    pub(super) fn timelines(
        &self,
        scenario: &Scenario,
        runs: impl Iterator<Item = (Lineup, usize)>,
    ) -> Result<Vec<String>> {
        let mut results = Vec::new();
        let run = |(index, (lineup, number))| (index, self.timeline(scenario, lineup, number));
        pool::run(runs.enumerate().collect(), self.width, run, |result| results.push(result));
        results.sort();
        results.into_iter().map(|(_, timeline)| timeline).collect()
    }

    /// Returns what is wrong with a run. Runs upstream, or the lineup, again if that is needed to tell.
    pub(super) fn judge(&self, case: &Case, scenario: &Scenario, lineup: Lineup, timeline: &str) -> Result<Findings> {
        let constraints = Constraints::of(&configuration_of(scenario))?;
        let outcome = |timeline: &str| Outcome::of(timeline, &constraints);
        let standard = if lineup == Lineup::SafeguardsOff { Standard::Equal } else { Standard::NoWorse };
        let is_excused = |finding: &str| {
            case.bug_fixes.contains(&finding) || (standard == Standard::NoWorse && case.excused.contains(&finding))
        };
        let against = |ours: &Outcome, numbers: Range<usize>| -> Result<Verdict> {
            let timelines = self.timelines(scenario, numbers.map(|number| (Lineup::Upstream, number)))?;
            let upstream: Vec<Outcome> = timelines.iter().map(|timeline| outcome(timeline)).collect();
            let mut verdict = Verdict::of(ours, &upstream, standard);
            for findings in [&mut verdict.certain, &mut verdict.doubtful] {
                findings.retain(|finding, _| !is_excused(finding));
            }
            Ok(verdict)
        };

        let ours = outcome(timeline);
        let mut verdict = against(&ours, 0..1)?;
        if case.is_race {
            for number in 1..RACE_RUNS {
                if !verdict.certain.is_empty() {
                    verdict = against(&ours, number..number + 1)?;
                }
            }
        } else if !verdict.certain.is_empty() {
            verdict = against(&ours, 0..self.upstream_runs)?;
        }
        let Verdict { certain: mut findings, doubtful } = verdict;
        if findings.is_empty() && !doubtful.is_empty() {
            let second = against(&outcome(&self.timeline(scenario, lineup, 1)?), 0..self.upstream_runs)?;
            findings.extend(doubtful.into_iter().filter(|(finding, _)| second.doubtful.contains_key(finding)));
            findings.extend(second.certain);
        }

        if lineup == Lineup::Systole {
            let harms = ours.harms();
            let forbidden = harms.keys().filter(|harm| case.forbidden.contains(&harm.as_str()));
            findings.extend(forbidden.chain(&ours.duplicates).map(|harm| (harm.clone(), "forbidden".to_owned())));
            let missing = case.required.iter().filter(|harm| !harms.contains_key(**harm));
            findings.extend(missing.map(|harm| ((*harm).to_owned(), "required".to_owned())));
        }
        Ok(findings)
    }

    /// Returns the lineups that are always compared with upstream.
    fn lineups_of(&self, case: &Case) -> Vec<Lineup> {
        match &self.lineups[..] {
            [] if case.is_mixed && !case.is_alone => vec![Lineup::Systole, Lineup::SystoleDc, Lineup::UpstreamDc],
            [] => vec![Lineup::Systole],
            chosen => chosen.iter().copied().filter(|lineup| *lineup != Lineup::Upstream).collect(),
        }
    }

    /// Runs a scenario on upstream and on each lineup. The error lists the findings.
    pub(super) fn examine(&self, case: &Case, scenario: &Scenario) -> Result<()> {
        let mut lineups = self.lineups_of(case);
        let runs = [Lineup::Upstream].iter().chain(&lineups).map(|lineup| (*lineup, 0));
        let mut timelines = self.timelines(scenario, runs)?;
        let upstream = timelines.remove(0);

        // If the safeguards have made no difference, a run without them would only repeat this one.
        if self.lineups.is_empty() && !case.is_alone && !is_equal(case, scenario, &timelines[0], &upstream)? {
            lineups.push(Lineup::SafeguardsOff);
            timelines.push(self.timeline(scenario, Lineup::SafeguardsOff, 0)?);
        }

        // With a step that fails, the scenario would no longer test what it is for.
        let mut report = Vec::new();
        if case.is_handwritten() {
            let harms = Outcome::of(&upstream, &Constraints::default()).failures.into_keys();
            let troubles = harms.filter(|harm| harm.contains(": trouble") && !case.forbidden.contains(&harm.as_str()));
            report.extend(troubles.map(|trouble| format!("Upstream: {trouble}")));
        }

        for (lineup, timeline) in lineups.iter().zip(timelines) {
            if self.is_verbose {
                println!("\nUpstream | {lineup:?}\n{}", side_by_side(&upstream, &timeline));
            }
            let findings = self.judge(case, scenario, *lineup, &timeline)?;
            report.extend(findings.iter().map(|(finding, detail)| format!("{lineup:?}: {finding} ({detail})")));
        }

        let directory = directory_of(scenario)?;
        if !report.is_empty() {
            return Err(format!("logs are in {}\n    {}", directory.display(), report.join("\n    ")));
        }
        if !self.is_verbose && !lineups.is_empty() && directory.exists() {
            fs::remove_dir_all(&directory).map_err(|error| format!("{}: {error}", directory.display()))?;
        }
        Ok(())
    }
}
