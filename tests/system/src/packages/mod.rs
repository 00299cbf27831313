//! Installs Systole's packages on virtual hosts, and uses them as an administrator does.

mod check;
mod guide;
mod layouts;
mod migration;
mod regression;
mod release;
mod rpm;
mod viewer;

use harness::Test;
use xtask::tally::Tally;

/// Returns all tests.
#[must_use]
pub fn tests() -> Vec<Test> {
    vec![
        Test::new("debian-packages", |stage| {
            let mut tally = Tally::default();
            check::check(&mut tally, stage);
            tally.print_summary()
        }),
        Test::new("rpm", |_| rpm::check_rpm()),
        Test::new("guides", guide::follow_first_steps),
        Test::new("operations", guide::follow_operations),
        Test::new("installations", layouts::run),
        Test::new("migration", migration::migrate),
        Test::new("debian-upgrade", migration::upgrade),
        Test::new("release-upgrade", |_| release::upgrade()),
        Test::new("status-service", viewer::run),
        Test::new("cts-exec", |stage| regression::run("cts-exec", stage)),
        Test::new("cts-exec-remote", |stage| regression::run("cts-exec --pacemaker-remote", stage)),
        Test::new("cts-fencing", |stage| regression::run("cts-fencing", stage)),
    ]
}
