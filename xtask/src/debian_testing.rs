//! The tests on Debian testing. Its libxml2 has another SONAME than Debian 12's, so all is built and runs in a root with that
//! release, where its Corosync and Pacemaker are the reference.

use crate::{
    Result, debootstrap,
    generation::{TESTING, is_debian_testing},
    layout, members, packages, run,
};
use clap::ValueEnum;
use std::{fs, path::Path, process::Command};

/// The demo needs this profile anyway, and a second one would double the time for building.
const PROFILE: &str = "--profile=demo";

/// The test programs with C programs, each with the filter for those that can run on Pacemaker 3.
const C_PROGRAMS: [(&str, &str); 10] = [
    ("programs", ""),
    ("libcib", "slow::pacemaker_3::"),
    ("libcrmservice", "slow::"),
    ("liblrmd", "slow::pacemaker_3::"),
    ("libstonithd", "slow::"),
    ("libcrmcluster", ""),
    ("libcrmcommon", ""),
    ("libpacemaker", ""),
    ("libpe_rules", ""),
    ("libpe_status", ""),
];

/// The tests of these programs that do not run here.
const SKIPPED: [&str; 6] = [
    // These need upstream's sources, which the root does not have.
    "the_unit_tests_of_pacemaker_pass",
    "all_fields_equal_those_of_the_reference",
    // Its mock of the daemons has the IPC header of 3.0.0.
    "requests_and_answers_are_the_same",
    // Upstream's `get_xpath_object()` crashes without a tree.
    "searches_and_log_lines",
    // These show the differences from 3.0.1 in libcrmcommon's `DIFFERENCES.md`.
    "changes_patchsets_and_access_rules",
    "forbidden_changes_are_refused",
];

/// The trial in which each member of a mixed cluster is the DC in turn, and one loses power.
const TRIAL: &str = "stacks-handover-systole,debian,systole";

/// What runs on Debian testing.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Check {
    /// `make demo`, and a build of the workspace.
    Demo,
    /// The C programs.
    Programs,
    /// A mixed cluster.
    Failover,
}

/// Runs a check, in the root unless this machine has that release itself.
pub fn run(check: Check) -> Result<()> {
    if !is_debian_testing() {
        let name = format!("{check:?}").to_lowercase();
        let words = ["cargo", "run", "--quiet", PROFILE, "--package=xtask", "--", "debian-testing", &name];
        return debootstrap::run_inside(&layout::target()?.join("debian-testing"), TESTING, &words);
    }

    packages::for_debian_testing()?;
    prepare_for_hosts()?;
    run::run(run::cargo().args(["build", PROFILE, "--workspace", "--lib", "--bins", "--test=manual"]))?;
    match check {
        Check::Demo => run::run(Command::new("make").arg("demo").current_dir(layout::root())),
        Check::Programs => {
            let skips = SKIPPED.map(|name| format!("--skip={name}"));
            let results = C_PROGRAMS.map(|(program, filter)| run::run(test(program).arg(filter).args(&skips)));
            results.into_iter().collect()
        }
        Check::Failover => run::run(test("failover").env("ONLY", TRIAL)),
    }
}

/// Adds what a node has after its first start and with Systole's packages, but virtual hosts cannot make.
fn prepare_for_hosts() -> Result<()> {
    // Corosync's package leaves these to systemd.
    for directory in ["/var/lib/corosync", "/var/log/corosync"] {
        fs::create_dir_all(directory).map_err(|error| format!("{directory}: {error}"))?;
    }

    // The programs of liblrmd start it, and its package can't be installed beside Pacemaker's.
    let remoted = Path::new("usr/sbin").join(layout::REMOTE_DAEMON);
    fs::copy(layout::target()?.join("debian").join(&remoted), Path::new("/").join(&remoted))
        .map_err(|error| format!("{}: {error}", remoted.display()))?;

    members::record_release(Path::new("/"))
}

/// Returns the command that runs a test program.
fn test(program: &str) -> Command {
    let mut cargo = run::cargo();
    cargo.args(["test", PROFILE, "--workspace", "--test", program, "--", "--include-ignored"]).env_remove("ONLY");
    cargo
}
