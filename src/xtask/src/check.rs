//! `make check`: runs all but the long tests, and prints a summary.

use crate::{
    Result, abi, clusters,
    combinations::{self, Suite},
    deb, debian_12, debian_13, demo, drill,
    generation::{NEWER, OLDER},
    headers, heartbeat_api, layout, packages, pages, prototypes, public_api, requirements, run,
    stage::{self, Stage},
    tally::{Parts, Tally},
    test_counts::Counts,
    test_programs::{self, TestProgram},
};
use std::{cmp::Reverse, path::Path, process::Command, thread, time::Duration};
use testkit::{
    differential::{self, Line, Verdict},
    lan, needs,
    rings::trials::{self, Step},
    scheduler_cases::DEBIAN,
};

/// Number of failed comparisons whose differences are shown.
const FAILURES_SHOWN: usize = 40;

/// Number of test programs whose times are shown.
const SLOWEST_SHOWN: usize = 8;

/// The seed for random faults in the networks of clusters.
const SEED: u64 = 1;

const FORMAT: &str = "format, and shell scripts";

/// The Python scripts with type annotations.
const TYPED_PYTHON: &str = "src/scripts/*.py src/testkit/src/cluster/kernel/serve-commands src/testkit/src/cluster/trials/kernels/scripts/records";
const MYPY_OPTIONS: &str =
    "--cache-dir /dev/null --ignore-missing-imports --disallow-untyped-defs --scripts-are-modules";

/// The parts that run beside others.
const LINTERS: &str = "clippy, and the documentation of crates";
const DRILL: &str = "random administration and faults (drill)";

/// The parts that run only if they are named, and with the long tests.
const NEWER_API: &str = "API of pacemaker 3.0";
const PACKAGES: &str = "Debian packages";

/// Runs all parts, or those whose names contain `only`. Returns an error if anything failed. Parts that need staged
/// files use those of an earlier run if the parts `Rust tests` and `stage` are left out.
pub(crate) fn check(only: &str) -> Result<()> {
    if !debian_12::is_this_machine() {
        return match needs::missing_rights() {
            None => debian_12::make(&["check", &format!("ONLY={only}")]),
            Some(reason) => check_without_upstream(only, &reason),
        };
    }

    let (mut tally, mut parts) = (Tally::default(), Parts::new(only));
    excuse_without_root(packages::for_check())?;
    if parts.begin(FORMAT) {
        check_format(&mut tally);
    }
    let programs = if parts.begin("build of the Rust tests") { build_tests(&mut tally) } else { Vec::new() };
    if parts.begin("examples in the documentation") {
        let mut examples = run::cargo();
        examples.args(["test", "--workspace", "--doc", "--no-fail-fast", "--quiet"]);
        tally.record("the examples in the documentation", run::run(&mut examples));
    }
    // Tests often wait, and the linters use that time. No other part may run cargo meanwhile: it would wait for their lock.
    thread::scope(|scope| {
        let linters = parts.is_wanted(LINTERS).then(|| scope.spawn(run_linters));
        run_tests(&mut tally, &mut parts, programs);
        if let Some(linters) = linters.filter(|_| parts.begin(LINTERS)) {
            let outcomes = linters.join().expect("the thread does not panic");
            outcomes.into_iter().for_each(|(name, outcome)| tally.record(name, outcome));
        }
    });
    if parts.begin("prototypes of the Rust libraries") {
        check_prototypes(&mut tally);
    }
    if !only.is_empty() && parts.begin(NEWER_API) {
        check_newer_api(&mut tally, &Stage::for_tests()?);
    }
    if !only.is_empty() && parts.begin(PACKAGES) {
        deb::check::check(&mut tally, &Stage::for_tests()?);
    }
    println!("{parts}");
    if parts.is_empty() {
        return Err(format!("no part's name contains `{only}`"));
    }
    tally.print_summary()
}

/// `make test`: runs the tests that need neither root nor upstream, in the programs whose names contain `only`.
pub(crate) fn test(only: &str) -> Result<()> {
    packages::for_build()?;
    let mut programs = test_programs::build()?;
    programs.retain(|program| !program.is_system_test() && program.name.contains(only));
    if programs.is_empty() {
        return Err(format!(
            "no test program's name contains `{only}`; try a crate's directory, such as core/pacemaker/cib"
        ));
    }

    let mut tally = Tally::default();
    run_programs(&mut tally, programs)?;
    tally.print_summary()
}

/// Runs what needs nothing of Debian 12: the format checks and [`test()`]. `reason` says why there is no Debian 12 root.
fn check_without_upstream(only: &str, reason: &str) -> Result<()> {
    let mut tally = Tally::default();
    let mut parts = Parts::new(only);
    println!("This is not Debian 12, and a Debian 12 root can't be entered: {reason}");
    excuse_without_root(packages::for_lint())?;

    if parts.begin(FORMAT) {
        check_format(&mut tally);
    }
    if parts.begin("Rust tests") {
        let mut programs = test_programs::build()?;
        for program in programs.extract_if(.., |program| program.is_system_test()) {
            tally.skip(&format!("{}: needs Debian 12", program.name));
        }
        parts.set_details(run_programs(&mut tally, programs)?);
    }
    if parts.is_empty() {
        return Err(format!("no part that can run here has `{only}` in its name"));
    }

    for part in [LINTERS, "headers and ABI", "manual pages", "C programs and tools", "clusters", DRILL] {
        tally.skip(&format!("{part}: needs Debian 12"));
    }
    println!("{parts}");
    tally.print_summary()
}

/// Runs all linters. Fails also if one of them is missing.
pub(crate) fn lint() -> Result<()> {
    if !debian_12::is_this_machine() && needs::missing_rights().is_none() {
        return debian_12::make(&["lint"]);
    }
    packages::for_lint()?;

    let mut tally = Tally::default();
    check_format(&mut tally);
    run_linters().into_iter().for_each(|(name, outcome)| tally.record(name, outcome));
    tally.print_summary()?;
    if tally.skipped == 0 { Ok(()) } else { Err("a linter could not run".to_owned()) }
}

/// Runs the tests for which [`check`] has no time: some test programs, and those of the Debian packages.
pub(crate) fn run_long_tests(tally: &mut Tally) -> Result<()> {
    if !debian_12::is_this_machine() {
        return Err("these tests compare Systole with the installed Pacemaker 2.1.5: run them on Debian 12".into());
    }
    packages::for_check()?;
    // the second reference
    debian_13::system()?;
    let mut programs = build_tests(tally);
    programs.retain(|program| program.is_long() || program.uses_debian_13());
    run_programs(tally, programs)?;
    let stage = stage::stage_for_tests()?;
    check_newer_api(tally, &stage);
    deb::check::check(tally, &stage);
    Ok(())
}

/// Runs the tests that consist of C programs, for all libraries.
pub(crate) fn run_c_programs(tally: &mut Tally) -> Result<()> {
    debian_13::system()?;
    let mut programs = build_tests(tally);
    programs.retain(TestProgram::runs_c_programs);
    run_programs(tally, programs)?;
    compare_with_reference(tally, &stage::stage_for_tests()?, None);
    Ok(())
}

/// Compares the libraries of pacemaker 3.0 with those of the Debian 13 system.
fn check_newer_api(tally: &mut Tally, stage: &Stage) {
    match debian_13::system() {
        Ok(system) => public_api::check(tally, stage, &NEWER, &system.root),
        Err(reason) => tally.skip(&format!("{NEWER_API}: {reason}")),
    }
}

/// Turns a failed installation into a note for a user who may not install packages. The tests that need them are then skipped.
fn excuse_without_root(installation: Result<()>) -> Result<()> {
    match installation {
        Err(reason) if !nix::unistd::geteuid().is_root() => {
            println!("note: {reason}");
            Ok(())
        }
        outcome => outcome,
    }
}

/// Checks the format of all Rust files, and lints all shell scripts and [`TYPED_PYTHON`].
fn check_format(tally: &mut Tally) {
    tally.record("cargo fmt", run::run(run::cargo().args(["fmt", "--all", "--check"])));

    if !requirements::missing_packages(&requirements::LINT).is_empty() {
        return tally.skip("a linter is missing: apt-get install shellcheck pyflakes3 mypy");
    }
    for (name, script) in [
        ("shellcheck", include_str!("scripts/check-shellcheck.sh")),
        ("pyflakes", &format!("pyflakes3 {TYPED_PYTHON}")),
        ("mypy", &format!("mypy {MYPY_OPTIONS} {TYPED_PYTHON}")),
    ] {
        tally.record(name, run::output(Command::new("sh").args(["-c", script]).current_dir(layout::root())).map(drop));
    }
}

/// Runs clippy and builds the crates' documentation, with the lowest priority and with warnings denied.
fn run_linters() -> [(&'static str, Result<()>); 2] {
    let lint = |arguments: &[&str]| {
        let mut command = Command::new("nice");
        command.args(["-n", "19"]).arg(run::cargo().get_program()).args(["--quiet"]).args(arguments);
        run::output(command.current_dir(layout::root()).env("RUSTDOCFLAGS", "-D warnings")).map(drop)
    };
    [
        ("cargo clippy", lint(&["clippy", "--quiet", "--workspace", "--all-targets", "--", "-D", "warnings"])),
        // with examples, dependencies have the same features as for clippy, and are not checked again
        ("cargo doc", lint(&["doc", "--workspace", "--lib", "--bins", "--examples", "--no-deps", "--keep-going"])),
    ]
}

/// Runs the test programs, and the parts that need what was built with them.
fn run_tests(tally: &mut Tally, parts: &mut Parts, programs: Vec<TestProgram>) {
    if !programs.is_empty() && parts.begin("Rust tests") {
        let (long, programs): (Vec<_>, Vec<_>) = programs.into_iter().partition(TestProgram::is_long);
        for name in long.iter().map(|program| program.name.as_str()).chain([NEWER_API, PACKAGES]) {
            tally.skip(&format!("{name}: takes long: make pacemaker ONLY=long"));
        }
        match run_programs(tally, programs) {
            Ok(times) => parts.set_details(times),
            Err(reason) => tally.fail(&reason),
        }
    }
    if parts.begin("header parity") {
        check_headers(tally);
    }
    if parts.begin("manual pages") {
        check_manual_pages(tally);
    }
    // The tests' build: a release build takes as long as a third of all this.
    let stage = if parts.begin("stage") { stage::stage_for_tests() } else { Stage::for_tests() };
    match stage {
        Ok(stage) => check_staged(tally, parts, &stage),
        Err(reason) => {
            tally.fail(&format!("stage: {reason}"));
            // Without staged files there is nothing to compare with the reference.
            tally.skip("ABI, C programs and tools, clusters: nothing is staged");
        }
    }
}

/// Runs the parts that need staged files. The drill, which mostly waits, runs beside the others.
fn check_staged(tally: &mut Tally, parts: &mut Parts, stage: &Stage) {
    thread::scope(|scope| {
        let seeds = parts.is_wanted(DRILL).then(|| drill::start_for_check(scope, stage));
        if parts.begin("simulated demo") {
            tally.record("the timeline of the simulated demo", demo::simulated::check(&stage.built));
        }
        if parts.begin("ABI") {
            check_abi(tally, stage);
            public_api::check(tally, stage, &OLDER, Path::new("/"));
        }
        if parts.begin("C programs and tools in all combinations") {
            compare_with_reference(tally, stage, None);
        }
        if parts.begin("clusters of the reference and Systole, with faults") {
            run_short_clusters(tally, stage);
        }
        if let Some(seeds) = seeds.filter(|_| parts.begin(DRILL)) {
            drill::count_for_check(tally, seeds);
        }
    });
}

/// Compares headers, C programs and tools, or only one folder's programs, with the staged files. Skips tests whose files are
/// missing.
pub(crate) fn compare_only(folder: Option<&str>) -> Result<()> {
    let mut tally = Tally::default();
    if folder.is_none() {
        check_headers(&mut tally);
    }
    compare_with_reference(&mut tally, &Stage::for_release()?, folder);
    tally.print_summary()
}

/// Builds the crates' tests, and meanwhile downloads what they need. Returns no program if the build fails.
fn build_tests(tally: &mut Tally) -> Vec<TestProgram> {
    // they have the scheduler's cases
    let download = || DEBIAN.map(packages::pacemaker_source_of);
    thread::scope(|scope| {
        let sources = scope.spawn(download);
        let programs = test_programs::build().inspect_err(|reason| tally.fail(reason));
        for reason in sources.join().expect("the thread does not panic").into_iter().filter_map(Result::err) {
            tally.fail(&format!("pacemaker's sources: {reason}"));
        }
        programs.unwrap_or_default()
    })
}

/// Runs the crates' tests and counts their results. Returns the times of the slowest programs.
fn run_programs(tally: &mut Tally, programs: Vec<TestProgram>) -> Result<Vec<(String, Duration)>> {
    let mut times = Vec::new();
    test_programs::run_all(programs, |outcome| {
        count_results(tally, &outcome);
        times.push((outcome.name, outcome.time));
    })?;
    times.sort_by_key(|(_, time)| Reverse(*time));
    times.truncate(SLOWEST_SHOWN);
    Ok(times)
}

/// Counts a test program's results and prints why tests were skipped. Prints the whole output of a failed program.
fn count_results(tally: &mut Tally, outcome: &test_programs::Outcome) {
    let Counts { passed, failed, skipped } = Counts::read(&outcome.output);
    println!("{}: {passed} passed, {failed} failed, {} skipped", outcome.name, skipped.len());
    tally.passed += passed;
    skipped.iter().for_each(|reason| tally.skip(reason));
    if let Some(status) = &outcome.failure {
        println!("{}", outcome.output);
        tally.failed += failed.saturating_sub(1);
        let message = outcome.output.lines().skip_while(|line| !line.contains("panicked at")).nth(1);
        tally.fail(&format!("{}: {status}: {}", outcome.name, message.unwrap_or("no panic")));
    }
}

/// Counts a test that could not run: as skipped if one of the packages for tests is missing, otherwise as failed.
fn count_not_run(tally: &mut Tally, reason: &str) {
    if requirements::missing_packages(&requirements::CHECK).is_empty() {
        tally.fail(reason);
    } else {
        tally.skip(reason);
    }
}

/// Checks that each of Systole's headers declares the same as the reference's. Counts one test per header.
fn check_headers(tally: &mut Tally) {
    match headers::find_differences() {
        Ok((count, differences)) => {
            tally.passed += count - differences.len();
            println!("{} of {count} headers have the same declarations as the reference's", count - differences.len());
            differences.iter().for_each(|reason| tally.fail(reason));
        }
        Err(reason) => count_not_run(tally, &format!("header parity: {reason}")),
    }
}

/// Checks that the exported functions of the Rust libraries have the types in Systole's headers.
fn check_prototypes(tally: &mut Tally) {
    match prototypes::check_all() {
        Ok(libraries) => {
            libraries
                .into_iter()
                .for_each(|(name, outcome)| tally.record(&format!("prototypes of lib{name}"), outcome));
        }
        Err(reason) => tally.fail(&format!("prototypes: {reason}")),
    }
}

/// Checks that groff reports no errors in the manual pages, and that no page of a program or of the reference is missing.
fn check_manual_pages(tally: &mut Tally) {
    let root = match pages::install_all() {
        Ok(root) => root,
        Err(reason) => return tally.fail(&format!("manual pages: {reason}")),
    };
    match pages::groff_warnings(&root) {
        Ok((count, faults)) if faults.is_empty() => tally.pass(&format!("{count} manual pages")),
        Ok((_, faults)) => faults.iter().for_each(|reason| tally.fail(reason)),
        Err(reason) => count_not_run(tally, &format!("manual pages: {reason}")),
    }
    tally.record("a manual page for each program", pages::check_programs(&root));
    match pages::missing(&root) {
        Ok(missing) if missing.is_empty() => tally.pass("a manual page for each of the reference's"),
        Ok(missing) => tally.fail(&format!("missing manual pages of the reference: {}", missing.join(" "))),
        Err(reason) => count_not_run(tally, &format!("the reference's manual pages: {reason}")),
    }
}

/// Compares the symbols of all libraries with Debian's, and checks the dependencies of corosync's libraries.
fn check_abi(tally: &mut Tally, stage: &Stage) {
    for (name, _) in layout::LIBRARIES {
        tally.record(&format!("dependencies of lib{name}"), abi::check_dependencies(stage, name));
    }
    let symbols = |library: (&str, &str)| (format!("symbols of lib{}", library.0), abi::check_symbols(stage, library));
    for (name, outcome) in layout::libraries().map(symbols).chain(heartbeat_api::compare(stage)) {
        match outcome {
            Ok(()) => tally.pass(&name),
            Err(reason) => count_not_run(tally, &format!("{name}: {reason}")),
        }
    }
}

/// Runs the C programs and Debian's tools in each combination of libraries and daemons. The results must equal those of
/// the reference alone. With a `folder` of `capi-tests`, runs only its programs.
fn compare_with_reference(tally: &mut Tally, stage: &Stage, folder: Option<&str>) {
    let suite = match combinations::prepare(stage, folder) {
        Ok(suite) => suite,
        Err(reason) => return tally.fail(&reason),
    };
    suite.broken.iter().for_each(|reason| tally.fail(&format!("does not compile: {reason}")));
    let logs = stage.root.with_file_name("daemon-logs");
    match differential::compare(&suite.programs, folder.is_none(), &suite.combinations, &logs) {
        Ok(lines) => count_comparisons(tally, &suite, &lines),
        Err(error) => tally.fail(&format!("C programs: {error}")),
    }
    println!("the daemons' logs: {}", logs.display());
}

/// Runs the short selection of `make clusters`, all clusters at the same time. Skips it if this machine can't run them.
fn run_short_clusters(tally: &mut Tally, stage: &Stage) {
    if let Some(reason) = lan::skip_reason() {
        return tally.skip(&format!("clusters: {reason}"));
    }
    let mut report = |verdict: Step, seconds| {
        println!("({seconds} s)");
        tally.record(&verdict.name, verdict.outcome);
    };
    if let Err(reason) = clusters::run_trials(trials::short_trials(), SEED, stage, &mut report) {
        tally.fail(&format!("clusters: {reason}"));
    }
}

/// Counts and prints, for each combination, the tests that agree with the reference, differ or were skipped. Shows the
/// differences only for the first [`FAILURES_SHOWN`] failures.
fn count_comparisons(tally: &mut Tally, suite: &Suite, lines: &[Line]) {
    for combination in &suite.combinations {
        let mut agreed = 0;
        let mut reasons: Vec<(&str, usize)> = Vec::new();
        for line in lines.iter().filter(|line| line.combination == combination.name) {
            match &line.verdict {
                Verdict::Agrees => agreed += 1,
                Verdict::Skipped(reason) => match reasons.iter_mut().find(|(known, _)| known == reason) {
                    Some((_, count)) => *count += 1,
                    None => reasons.push((reason, 1)),
                },
                Verdict::Differs(how) if tally.failed < FAILURES_SHOWN => {
                    tally.fail(&format!("{} ({}):\n{}", line.test, line.combination, how.trim_end()));
                }
                Verdict::Differs(_) => tally.fail(&format!("{} ({})", line.test, line.combination)),
            }
        }
        tally.passed += agreed;
        println!("{}: {agreed} tests have the same results as with the reference alone", combination.name);
        for (reason, count) in reasons {
            println!("skipped: {count} tests under {}: {reason}", combination.name);
            tally.skipped += count;
        }
    }
}
