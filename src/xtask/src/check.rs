//! `make check`: runs all tests and prints a summary.

use crate::{
    Result, abi, clusters,
    combinations::{self, Suite},
    cts_cli, deb, debian_13, drill, headers, layout, packages, pages, prototypes, requirements, run,
    stage::{self, Stage},
    tally::{Parts, Tally},
    test_counts::Counts,
    test_programs,
};
use std::{
    cmp::Reverse,
    thread,
    time::{Duration, Instant},
};
use testkit::{
    cluster::trials::{self, Step},
    differential::{self, Line, Verdict},
    lan,
    scheduler_cases::DEBIAN,
};

/// Number of failed comparisons whose differences are shown.
const FAILURES_SHOWN: usize = 40;

/// Number of test programs whose times are shown.
const SLOWEST_SHOWN: usize = 8;

/// The seed for random faults in the networks of clusters.
const SEED: u64 = 1;

/// Runs all parts, or those whose names contain `only`. Returns an error if anything failed. Parts that need staged
/// files use those of an earlier run if the parts `Rust tests` and `stage` are left out.
pub(crate) fn check(only: &str) -> Result<()> {
    let (mut tally, mut parts) = (Tally::default(), Parts::new(only));
    if let Err(reason) = packages::for_check() {
        println!("note: {reason}");
    }
    if parts.begin("format") {
        tally.record("cargo fmt", run::run(run::cargo().args(["fmt", "--all", "--check"])));
    }
    if parts.begin("clippy") {
        let mut clippy = run::cargo();
        clippy.args(["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"]);
        tally.record("cargo clippy", run::run(&mut clippy));
    }
    if parts.begin("Rust tests") {
        match run_tests(&mut tally) {
            Ok(times) => parts.set_details(times),
            Err(reason) => tally.fail(&reason),
        }
    }
    if parts.begin("documentation") {
        check_documentation(&mut tally);
    }
    if parts.begin("header parity") {
        check_headers(&mut tally);
    }
    if parts.begin("prototypes of the Rust libraries") {
        check_prototypes(&mut tally);
    }
    if parts.begin("manual pages") {
        check_manual_pages(&mut tally);
    }
    // The tests' build: a release build takes as long as a third of all this, and `make demo` has one.
    let stage = if parts.begin("stage") { stage::stage_for_tests() } else { Stage::for_tests() };
    match stage {
        Ok(stage) => check_staged(&mut tally, &mut parts, &stage),
        Err(reason) => {
            tally.fail(&format!("stage: {reason}"));
            // Without staged files there is nothing to compare with the reference.
            tally.skip("ABI, C programs and tools, clusters: nothing is staged");
        }
    }
    println!("{parts}");
    if parts.is_empty() {
        return Err(format!("no part's name contains `{only}`"));
    }
    tally.print_summary()
}

/// Runs the parts that need staged files. pacemaker's tests of its tools and the drill run beside the others, which
/// mostly wait.
fn check_staged(tally: &mut Tally, parts: &mut Parts, stage: &Stage) {
    const TOOLS: &str = "pacemaker's tests of its tools (cts-cli)";
    const DRILL: &str = "random administration and faults (drill)";
    let source = parts.is_wanted(TOOLS).then(|| lan::skip_reason().map_or_else(packages::pacemaker_source, Err));
    thread::scope(|scope| {
        let tools = source.map(|source| source.map(|source| scope.spawn(move || cts_cli::run_with(&source, stage))));
        let seeds = parts.is_wanted(DRILL).then(|| drill::start_for_check(scope, stage));
        if parts.begin("ABI") {
            check_abi(tally, stage);
        }
        if parts.begin("Debian packages") {
            deb::check::check(tally, stage);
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
        let Some(tools) = tools.filter(|_| parts.begin(TOOLS)) else { return };
        match tools.map(|running| running.join().expect("the thread does not panic")) {
            Ok(Ok(summary)) => tally.pass(&format!("cts-cli: {summary}")),
            Ok(Err(differences)) => tally.fail(&format!("cts-cli:\n{differences}")),
            Err(reason) => tally.skip(&format!("cts-cli: {reason}")),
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

/// Builds and runs the crates' tests and counts their results. Returns the time of the build and of the slowest programs.
fn run_tests(tally: &mut Tally) -> Result<Vec<(String, Duration)>> {
    // they have the scheduler's cases
    for reason in DEBIAN.into_iter().filter_map(|release| packages::pacemaker_source_of(release).err()) {
        tally.fail(&format!("pacemaker's sources: {reason}"));
    }
    // its scheduler is the second reference. Without it, those tests are skipped
    if let Err(reason) = debian_13::root() {
        println!("{reason}");
    }
    let begin = Instant::now();
    let programs = test_programs::build()?;
    let build = ("build".to_owned(), begin.elapsed());
    let mut times = Vec::new();
    test_programs::run_all(programs, |outcome| {
        count_results(tally, &outcome);
        times.push((outcome.name, outcome.time));
    })?;
    times.sort_by_key(|(_, time)| Reverse(*time));
    Ok([build].into_iter().chain(times.into_iter().take(SLOWEST_SHOWN)).collect())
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
        tally.fail(&format!("{}: {status}", outcome.name));
    }
}

/// Builds the crates' documentation with warnings denied, and runs its examples. Both commands name the whole workspace,
/// so that they reuse what clippy and the tests have built.
fn check_documentation(tally: &mut Tally) {
    let mut doc = run::cargo();
    doc.args(["doc", "--workspace", "--no-deps"]).env("RUSTDOCFLAGS", "-D warnings");
    tally.record("cargo doc", run::run(&mut doc));
    let mut examples = run::cargo();
    examples.args(["test", "--workspace", "--doc", "--no-fail-fast", "--quiet"]);
    tally.record("the examples in the documentation", run::run(&mut examples));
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
    for library in layout::libraries() {
        match abi::check_symbols(stage, library) {
            Ok(()) => tally.pass(&format!("symbols of lib{}", library.0)),
            Err(reason) => count_not_run(tally, &format!("symbols of lib{}: {reason}", library.0)),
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
    let trials = trials::short_trials();
    let width = trials.len();
    if let Err(reason) = clusters::run_trials(trials, SEED, width, stage, &mut report) {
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
