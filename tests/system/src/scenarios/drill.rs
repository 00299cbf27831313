//! Runs a scenario as a test: the invariants and its own expectations judge it.

use crate::scenarios::{
    driver::{self, FILE, Purpose, Stacks},
    parity,
};
use harness::Test;
use scenario::{Feature, Scenario, Venue};
use std::{
    fs,
    path::{Path, PathBuf},
};
use testkit::cluster::{DEBIAN, DEBIAN_13, Member, SYSTOLE, describe};
use xtask::{Result, layout, stage::Stage};

/// Returns the scenarios in a directory of this crate's `tests`, each with its file's name without the extension.
pub fn stored(directory: &str) -> Result<Vec<(String, Scenario)>> {
    let read = |path: PathBuf| Ok((path.file_stem().unwrap_or_default().display().to_string(), Scenario::read(&path)?));
    scenario::files_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios").join(directory))?
        .into_iter()
        .map(read)
        .collect()
}

/// Returns a seed's scenario. Its errors name the lines of the copy that a failed run leaves.
pub fn generate(seed: u64) -> Result<Scenario> {
    Scenario::parse(Path::new(FILE), &Scenario::new(seed, Venue::Hosts).to_string())
}

/// Returns the test of a scenario on these members. The logs stay if it fails, and then upstream runs it as the control.
#[must_use]
pub fn test(name: &str, scenario: &Scenario, members: &[Member]) -> Test {
    let on = |members: Vec<Member>| {
        let (name, scenario) = (name.to_owned(), scenario.clone());
        move |stage: &Stage| run(&name, &scenario, &members, stage)
    };
    let own = on(members.to_vec());
    let test = Test::new(name, move |stage| {
        let logs = own(stage)?;
        fs::remove_dir_all(&logs).map_err(|error| format!("{}: {error}", logs.display()))
    });

    let upstream: Vec<Member> =
        members.iter().map(|member| if member.is_debian_13 { DEBIAN_13 } else { DEBIAN }).collect();
    if upstream == members {
        return test;
    }
    let control = on(upstream);
    test.with_control(move |stage| control(stage).map(drop))
}

/// Runs a scenario on these members, and returns the directory of its logs. A remote node has the programs of the first member.
pub fn run(name: &str, scenario: &Scenario, members: &[Member], stage: &Stage) -> Result<PathBuf> {
    let count = scenario.members().len();
    if members.len() != count {
        return Err(format!("this scenario needs {count} members, not {}", describe(members)));
    }
    let stacks = scenario.hosts().iter().zip(members.iter().copied().cycle()).map(|(host, mut member)| {
        member.is_debian_13 |= scenario.features.contains(&Feature::Debian13);
        let mut other = if member.is_systole() { DEBIAN } else { SYSTOLE };
        other.is_debian_13 = member.is_debian_13;
        Ok((*host, Stacks { installed: driver::build(member, stage)?, other: driver::build(other, stage)? }))
    });

    let logs = layout::target()?.join("drill").join(format!("{name}.{}", describe(members)).replace([',', '/'], "_"));
    let timeline = driver::run(scenario, stacks.collect::<Result<_>>()?, Purpose::Test, &logs)?;

    // The judge has only seen the resources that it knows.
    match parity::find_double_run(scenario, &timeline)? {
        Some(finding) if !scenario.is_model() => Err(format!("{finding}; logs are in {}", logs.display())),
        _ => Ok(logs),
    }
}
