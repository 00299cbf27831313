//! `make release-check`: runs the suites of `release-check.txt` on one commit, in one piece.

use crate::{
    Result, audit, debian_12, debian_13,
    everything::{Suite, identify_sources, print_table},
    hosts, layout, packages, pool,
};
use std::{ffi::OsStr, fs, io, time::Instant};

const PLAN: &str = include_str!("../release-check.txt");

/// Commands that run one after another.
type Lane = Vec<&'static str>;

/// Returns the steps of the plan, each with the lanes that run side by side.
fn steps() -> impl Iterator<Item = Vec<Lane>> {
    let lane = |paragraph: &'static str| paragraph.lines().filter(|line| !line.starts_with('#')).collect::<Lane>();
    PLAN.split("\n---\n").map(move |step| step.split("\n\n").map(lane).filter(|lane| !lane.is_empty()).collect())
}

/// Runs all suites, also after a failure, and prints one table. `minimum_rust` is the setting of `make msrv`.
pub(crate) fn release_check(minimum_rust: &str) -> Result<()> {
    let (begin, commit) = (Instant::now(), identify_sources()?);
    if commit.contains('+') {
        return Err("a release is a commit: commit or remove the changes that `git status` lists".to_owned());
    }
    audit::find_minimum_rust(minimum_rust)?;
    prepare_machine()?;

    let folder = layout::target()?.join("release-check");
    let failed = |error: io::Error| format!("{}: {error}", folder.display());
    if folder.exists() {
        fs::remove_dir_all(&folder).map_err(failed)?;
    }
    fs::create_dir_all(&folder).map_err(failed)?;

    // With a copy of this program and the stage of `make deb`, no suite waits for another one's cargo or replaces its files.
    let xtask = layout::program()?.with_file_name("xtask-release-check");
    fs::copy(layout::program()?, &xtask).map_err(failed)?;
    let variables = [("SYSTOLE_XTASK", xtask.as_os_str()), ("STAGED", OsStr::new("1")), ("TEST_BUILD", OsStr::new(""))];
    let run_lane = |lane: Lane| -> Vec<_> {
        lane.into_iter().map(|command| Suite::new(command, &folder).run(&commit, &variables)).collect()
    };

    let mut results = Vec::new();
    for lanes in steps() {
        let width = lanes.len();
        pool::run(lanes, width, run_lane, |rows| results.extend(rows));
        // Without the build, the others would test an earlier one.
        if !matches!(results.first(), Some(Ok((true, _)))) {
            break;
        }
    }
    let results = results.into_iter().collect::<io::Result<Vec<_>>>().map_err(failed)?;

    print_table(&results);
    let failures = results.iter().filter(|(has_passed, _)| !has_passed).count();
    let minutes = begin.elapsed().as_secs().div_ceil(60);
    println!("{} suites passed and {failures} failed in {minutes} minutes", results.len() - failures);
    if identify_sources()? != commit {
        return Err(format!("the sources have changed during the run, so it says nothing about {commit}"));
    }
    if failures == 0 { Ok(()) } else { Err(format!("suites failed; their logs are in {}", folder.display())) }
}

/// Installs and downloads what the suites need, so that no two do it at the same time.
fn prepare_machine() -> Result<()> {
    if !debian_12::is_this_machine() {
        return Err("releases are built and checked on Debian 12".to_owned());
    }
    hosts::require_rights()?;

    let installations = [
        packages::for_examples,
        packages::for_browser,
        packages::for_fencing,
        packages::for_lab,
        packages::for_machines,
        packages::for_rpm,
    ];
    installations.iter().try_for_each(|install| install())?;
    packages::pacemaker_source()?;
    debian_13::system().map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::everything;
    use std::collections::BTreeSet;

    fn target(command: &str) -> Option<&str> {
        command.split_once("make ")?.1.split(' ').next()
    }

    #[test]
    fn the_plan_builds_first_and_has_each_kind_of_suite() {
        assert_eq!(steps().next(), Some(vec![vec!["make deb"]]));
        let planned: BTreeSet<_> = steps().flatten().flatten().map(target).collect();
        for command in everything::commands() {
            assert!(planned.contains(&target(command)), "{command}");
        }
    }
}
