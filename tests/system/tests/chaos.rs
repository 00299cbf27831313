//! `make chaos`: the scenario file in `ONLY`, or else `SEEDS` random scenarios and the stored sample, on `MEMBERS`.

use harness::Test;
use scenario::Scenario;
use system_tests::scenarios::drill;
use testkit::cluster::{Members, SYSTOLE};
use xtask::{Result, layout, settings};

fn main() -> std::process::ExitCode {
    // The model cluster needs fewer packages than a file may.
    let set_up = if script().is_some() { system_tests::scenarios::set_up } else { xtask::packages::for_drill };
    harness::Program { set_up, width: 4 }.run(tests())
}

fn script() -> Option<String> {
    Some(settings::text("ONLY")).filter(|only| only.ends_with(".scenario"))
}

fn tests() -> Result<Vec<Test>> {
    let members = |count| settings::parse("MEMBERS", Members(vec![SYSTOLE; count]));
    if let Some(script) = script() {
        let scenario = Scenario::read(&layout::root().join(script))?;
        let members = members(scenario.members().len())?;
        return Ok(vec![Test::new("script", move |stage| {
            drill::run("script", &scenario, &members, stage).map(|logs| println!("logs are in {}", logs.display()))
        })]);
    }

    let members = members(3)?;
    let mut tests = Vec::new();
    for (name, scenario) in drill::stored("sample")? {
        tests.push(drill::test(&format!("sample/{name}"), &scenario, &members).quick());
    }
    for seed in (settings::parse("FROM", 0)?..=u64::MAX).take(settings::parse("SEEDS", 12)?) {
        tests.push(drill::test(&format!("seed/{seed}"), &drill::generate(seed)?, &members));
    }
    Ok(harness::select(tests))
}
