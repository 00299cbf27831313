//! `make sanitize`: runs the C programs on libraries that are built with AddressSanitizer.
//!
//! The tests are the usual ones. They put the script in [`SANITIZER`] before each program, and that swaps the libraries.

use crate::{Result, build, install, layout, packages, run, tally::Tally};
use std::{fs, path::Path, process::Command};
use virtual_hosts::cluster::power::install_script;

/// The variable that names the script which runs a C program on the instrumented libraries.
pub const SANITIZER: &str = "SYSTOLE_SANITIZER";

/// Selects the component tests that load C libraries.
const LIBRARY_TESTS: [&str; 3] = ["tests/ais", "tests/ccm", "tests/lib"];

/// Builds the libraries, and starts the suites that load them.
pub fn sanitize() -> Result<()> {
    let folder = layout::target()?.join("sanitize");
    virtual_hosts::lan::require_rights()?;
    packages::for_check()?;
    crate::debian_13::system()?;
    build_libraries(&folder)?;
    run_tests(&folder)
}

fn build_libraries(folder: &Path) -> Result<()> {
    // With an explicit target, the flags do not apply to build scripts and macros.
    let triple = run::host_triple()?;
    let mut cargo = run::cargo();
    cargo.args(["build", "--profile", "demo", "--target", &triple, "--target-dir"]).arg(folder);
    cargo.args(build::packages_making(&build::all_libraries())?);
    // The stable compiler has the sanitizer, but its option is unstable. The run-time library is the C compiler's.
    cargo.env("RUSTC_BOOTSTRAP", "1").env("RUSTFLAGS", "-Zsanitizer=address -Zexternal-clangrt");
    run::run(cargo.env("CARGO_PROFILE_DEMO_DEBUG", "line-tables-only"))?;

    let mut prepare = Command::new("sh");
    prepare.args(["-ec", include_str!("scripts/sanitize-prepare.sh")]).arg(folder.join(triple).join("demo"));
    run::run(prepare.current_dir(folder))?;
    install_script(folder, "run", include_str!("scripts/sanitize-run.sh"))
        .map_err(|error| format!("{}: {error}", folder.display()))
}

/// Runs the tests. Each library must have been loaded, and there must be no report, not even from a child that no test watches.
fn run_tests(folder: &Path) -> Result<()> {
    let mut tally = Tally::default();
    let slow = LIBRARY_TESTS.map(|test| format!("slow/{test}")).join(" ");
    for (suite, only) in [("components", &*LIBRARY_TESTS.join(" ")), ("components", &slow), ("abi", "programs")] {
        let mut runner = Command::new(layout::program()?);
        runner.args(["run", suite]).env(SANITIZER, folder.join("run"));
        tally.record(
            &format!("{suite} {only}"),
            run::run(runner.envs([("ONLY", only), ("TEST_BUILD", "1"), ("DEBIAN_13", "yes")])),
        );
    }

    let loaded = fs::read_to_string(folder.join("loaded")).unwrap_or_default();
    for library in build::all_libraries().iter().map(|name| format!("lib{name}.so")) {
        match loaded.lines().filter(|line| *line == library).count() {
            0 => tally.fail(&format!("no program has loaded the sanitized {library}")),
            runs => tally.pass(&format!("{library}: {runs} runs")),
        }
    }
    for report in install::files(&folder.join("reports"))? {
        if fs::read_to_string(&report).map_or(true, |text| text.contains("ERROR")) {
            tally.fail(&format!("AddressSanitizer has written {}", report.display()));
        }
    }
    tally.print_summary()
}
