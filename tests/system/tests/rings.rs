//! Upstream's and Systole's daemons in one ring, with faults; see `harness::rings`.

use harness::{
    Test, hosts,
    rings::{
        description::{PREFIX, RingTest},
        trials,
    },
};
use testkit::{cluster::Member, lan};
use xtask::{Result, layout, packages, settings, stage::Stage};

/// The seed of the sample's random losses, delays and duplicates.
const FIXED_SEED: u64 = 1;

fn main() -> std::process::ExitCode {
    harness::Program { set_up: || lan::require_rights().and_then(|()| packages::for_check()), width: 4 }.run(tests())
}

/// Returns the test that `ONLY` names, or else the listed ones that it selects as `RINGS:FAULTS`.
fn tests() -> Result<Vec<Test>> {
    let (only, seed) = (settings::text("ONLY"), settings::parse("FROM", FIXED_SEED)?);
    let (rings, faults) = only.split_once(':').unwrap_or((&only, ""));

    let mut names = Vec::new();
    if rings.starts_with(PREFIX) {
        names.push(("named", rings.to_owned(), seed));
    } else {
        // Not for plain `cargo test`: the token's deadline is meant for an optimised Corosync.
        names.extend(trials::SAMPLE.map(|name| ("sample", name.to_owned(), FIXED_SEED)));
        names.extend(trials::all_names().into_iter().map(|name| ("all", name, seed)));
    }

    let mut tests = Vec::new();
    for (group, name, seed) in names {
        let mut ring: RingTest = name.parse()?;
        ring.network.seed = seed;
        ring.faults.retain(|fault| fault.word.contains(faults));
        if name.contains(rings) && !ring.faults.is_empty() {
            trials::require_checkable(&ring)?;
            tests.push(test(group, &ring));
        }
    }
    Ok(tests)
}

fn test(group: &'static str, ring: &RingTest) -> Test {
    let on = |group, members: Vec<Member>| {
        let ring = ring.clone();
        move |stage: &Stage| run(group, &ring, &members, stage)
    };

    let test = Test::new(format!("{group}/{}", ring.name), on(group, ring.members.clone()));
    match hosts::control(&ring.members) {
        Some(control) => test.with_control(on("control", control)),
        None => test,
    }
}

fn run(group: &str, ring: &RingTest, members: &[Member], stage: &Stage) -> Result<()> {
    let directory = layout::target()?.join("clusters").join(group).join(&ring.name);
    trials::run(ring, &hosts::builds(members, stage)?, &directory)
        .map_err(|reason| format!("with FROM={}, {reason}; logs are in {}", ring.network.seed, directory.display()))
}
