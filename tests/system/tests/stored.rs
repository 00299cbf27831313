//! The scenarios in `stored`, on Systole and on the mixed clusters that they name.

use harness::Test;
use system_tests::scenarios::drill;
use testkit::cluster::{DEBIAN, Members, SYSTOLE, describe};
use xtask::{Result, settings};

fn main() -> std::process::ExitCode {
    harness::Program { set_up: system_tests::scenarios::set_up, width: 3 }.run(tests())
}

/// Returns the tests that the words of `ONLY` select. A word may end with other members, as in `flight-start-debian,debian,debian`.
fn tests() -> Result<Vec<Test>> {
    let only = settings::text("ONLY");
    let mut tests = Vec::new();
    for (name, scenario) in drill::stored("stored")? {
        let with_upstream_on = |node| {
            scenario.members().into_iter().map(|host| if Some(host) == node { DEBIAN } else { SYSTOLE }).collect()
        };

        let mut clusters = Vec::new();
        for word in only.split(' ') {
            if settings::is_named(&name, word) {
                clusters.extend(
                    [None]
                        .into_iter()
                        .chain(scenario.mixed.iter().copied().map(Some))
                        .map(with_upstream_on)
                        .map(Members),
                );
            } else if let Some((start, members)) = word.rsplit_once('-')
                && settings::is_named(&name, start)
            {
                clusters.extend(members.parse::<Members>());
            }
        }
        tests.extend(
            clusters.iter().map(|members| drill::test(&format!("{name}-{}", describe(members)), &scenario, members)),
        );
    }
    Ok(tests)
}
