//! The one runner of suites, for `make check`, CI and releases.

mod counts;
mod job;
mod list;
mod programs;
mod results;
mod selection;
pub mod skips;

use crate::{Result, debian_12, debian_13, layout, packages, pool, run, sanitize::SANITIZER, settings, stage};
use job::Job;
use list::{Needs, Part, Set, Start};
use programs::TestProgram;
use results::{HEADING, Results, Verdict};
use selection::Chosen;
use std::{fs, thread, time::Instant};
use virtual_hosts::{lan, rights};

/// With one of these settings, a run says nothing about the whole part on these sources, so its result is not stored.
const VARIATIONS: &str = "CIB DEBIAN_13 FORMER FROM LINEUPS MEMBERS MINUTES REJUDGE RESOURCES ROUNDS SECONDS SEEDS STACK_ROOT \
    STAGED TOKEN TRACE TREE";

/// The number of parts that run at the same time.
const LANES: usize = 2;

/// Fresh seeds begin here, above all that tests name.
const FIRST_FRESH_SEED: u64 = 100_000_000;

/// Runs a suite or a set, also after a failure, and prints one table.
pub fn run(name: &str) -> Result<()> {
    let (begin, only) = (Instant::now(), settings::text("ONLY"));
    let mut chosen = selection::select(name, &only)?;

    if ["check", "lint"].contains(&name) && !debian_12::is_this_machine() && rights::missing_rights().is_none() {
        return debian_12::make(&[name, &format!("ONLY={only}")]);
    }

    let mut runner = Runner::new(Set::named(name))?;
    runner.leave_out(&mut chosen)?;

    // The parts at the top need no test program, so their results need not wait for the long build.
    let top = list::all()[0].paragraph;
    let (early, later) = chosen.split_at(chosen.partition_point(|chosen| chosen.part.paragraph == top));
    for parts in [early, later] {
        let programs = runner.prepare(parts)?;
        for paragraph in parts.chunk_by(|one, next| one.part.paragraph == next.part.paragraph) {
            runner.run_side_by_side(paragraph, &programs, chosen.len() == 1);
        }
    }
    runner.conclude(begin)
}

/// Prints the newest stored result of each part that a release needs.
pub fn print_results() -> Result<()> {
    let results = Results::of_sources()?;
    println!("{HEADING}");
    for part in list::all().iter().filter(|part| part.belongs_to(Set::Release)) {
        println!("{}", results.newest(&part.file_name()).unwrap_or_else(|| format!("{:24}  not run", part.name)));
    }
    Ok(())
}

/// Installs what ordinary Rust tests compare with. Generated tests do their own set-up.
fn set_up_upstream(part: &Part) -> Result<()> {
    if part.needs != Needs::Root {
        return Ok(());
    }
    packages::for_check()?;
    let default = if part.defaults.contains(&("DEBIAN_13", "no")) { "no" } else { "yes" };
    if settings::parse("DEBIAN_13", default.to_owned())? == "no" { Ok(()) } else { debian_13::system().map(drop) }
}

struct Runner {
    /// The set that was asked for, or `None` for a suite.
    set: Option<Set>,
    /// Whether the stage has the build of the suites instead of that for release.
    is_test_build: bool,
    results: Results,
    rows: Vec<(Verdict, String)>,
}

impl Runner {
    fn new(set: Option<Set>) -> Result<Runner> {
        let is_test_build = match set {
            Some(Set::Check | Set::Ci) => true,
            Some(Set::Release) => false,
            _ => settings::is_set("TEST_BUILD"),
        };
        Ok(Runner { set, is_test_build, results: Results::of_sources()?, rows: Vec::new() })
    }

    /// Returns the name under which a run is stored. Only the whole part on the release build has the plain name.
    fn key(&self, Chosen { part, only }: &Chosen) -> Option<String> {
        let is_whole = only.is_empty() && !VARIATIONS.split(' ').chain([SANITIZER]).any(settings::is_set);
        let build = if self.is_test_build && part.needs == Needs::Stage { "-test-build" } else { "" };
        is_whole.then(|| format!("{}{build}", part.file_name()))
    }

    /// Removes the parts that need not or cannot run. Only `make check` may pass without those that cannot.
    fn leave_out(&mut self, chosen: &mut Vec<Chosen>) -> Result<()> {
        if self.set >= Some(Set::Release) || settings::is_set("RESUME") {
            chosen.retain(|chosen| {
                let row = self.key(chosen).and_then(|key| self.results.passed(&key));
                row.map(|row| self.rows.push((Verdict::Passed, row))).is_none()
            });
        }

        let other_system =
            || (self.set.is_some() && !debian_12::is_this_machine()).then(|| "needs Debian 12".to_owned());
        let Some(reason) = lan::missing_rights().or_else(other_system) else { return Ok(()) };
        // Some benchmarks work without root, and the others say so themselves.
        let is_hindered = |chosen: &mut Chosen| chosen.part.needs.root() && chosen.part.set != Set::ByName;
        for Chosen { part, .. } in chosen.extract_if(.., is_hindered) {
            if self.set != Some(Set::Check) {
                return Err(format!("the part {} can't run here: {reason}", part.name));
            }
            self.rows.push((Verdict::Skipped, self.results.row(part.name, Verdict::Skipped, 0.0, &reason)));
        }
        Ok(())
    }

    /// Installs, builds and stages all that the parts need, so that no compiler runs beside them.
    fn prepare(&self, chosen: &[Chosen]) -> Result<Vec<TestProgram>> {
        let is_given = settings::is_set("STAGED") || settings::is_set("TREE");
        let must_stage = !is_given && chosen.iter().any(|chosen| chosen.part.needs == Needs::Stage);
        let mut starts: Vec<Start> = chosen.iter().map(|chosen| chosen.part.start).collect();
        starts.extend((must_stage && self.is_test_build).then_some(Start::Components));

        // A mistyped path should not cost a build.
        if settings::is_set("CIB") {
            let path = settings::text("CIB");
            fs::File::open(layout::root().join(&path)).map_err(|error| format!("CIB={path}: {error}"))?;
        }

        packages::for_build()?;
        let programs = thread::scope(|scope| {
            let upstream = scope.spawn(|| chosen.iter().try_for_each(|chosen| set_up_upstream(&chosen.part)));
            let programs = programs::build(&starts);
            upstream.join().expect("the thread does not panic").and(programs)
        })?;
        if must_stage {
            if self.is_test_build { stage::stage_for_tests() } else { stage::build_and_stage() }?;
        }
        Ok(programs)
    }

    fn run_side_by_side(&mut self, paragraph: &[Chosen], programs: &[TestProgram], is_shown: bool) {
        let variables = [
            (stage::STAGED_BUILD, if self.is_test_build { crate::build::SUITES } else { "release" }.to_owned()),
            ("FROM", (FIRST_FRESH_SEED + u64::from(self.results.sources)).to_string()),
        ];
        let job = |chosen| {
            let name = self.key(chosen).unwrap_or_else(|| format!("{}-selection", chosen.part.file_name()));
            let logs = self.results.folder.join(name);
            let _ignored = fs::remove_dir_all(&logs); // it only exists after an earlier run
            Job { chosen, programs, variables: &variables, logs, is_shown }
        };
        let jobs: Vec<Job<'_>> = paragraph.iter().map(job).collect();

        let mut rows = Vec::new();
        run::with_progress(
            || format!("{} tests are done", jobs.iter().map(Job::count_done).sum::<usize>()),
            || pool::run(jobs.iter().collect(), LANES, |job| self.run_job(job), |row| rows.push(row)),
        );
        self.rows.extend(rows);
    }

    fn run_job(&self, job: &Job<'_>) -> (Verdict, String) {
        let Part { name, minutes, purpose, .. } = job.chosen.part;
        println!("== {name} (about {minutes} min): {purpose}");

        let begin = Instant::now();
        let (verdict, summary) = match job.run() {
            Ok(counts) if counts.failed > 0 => (Verdict::Failed, counts.to_string()),
            Ok(counts) if counts.passed == 0 => (Verdict::Skipped, counts.to_string()),
            Ok(counts) => (Verdict::Passed, counts.to_string()),
            Err(reason) => (Verdict::Failed, reason),
        };
        let row = self.results.row(name, verdict, begin.elapsed().as_secs_f64() / 60.0, &summary);
        println!("{row}");

        // Tests read scripts and data at run time, so a run says nothing about sources that have changed meanwhile.
        let key = self.key(job.chosen).filter(|_| self.has_same_sources());
        if let Some(Err(reason)) = key.map(|key| self.results.store(&key, &row)) {
            println!("note: this result is not stored: {reason}");
        }
        (verdict, row)
    }

    fn has_same_sources(&self) -> bool {
        results::hash_sources(&layout::root()) == Ok(self.results.sources)
    }

    fn conclude(&self, begin: Instant) -> Result<()> {
        if self.rows.len() > 1 {
            println!("\n{HEADING}");
            self.rows.iter().for_each(|(_, row)| println!("{row}"));
        }
        let count = |wanted| self.rows.iter().filter(|(verdict, _)| *verdict == wanted).count();
        let [passed, failed, skipped] = [Verdict::Passed, Verdict::Failed, Verdict::Skipped].map(count);
        let minutes = begin.elapsed().as_secs_f64() / 60.0;
        println!("parts: {passed} passed, {failed} failed, {skipped} skipped, in {minutes:.1} minutes");

        if self.set == Some(Set::Release) && !self.has_same_sources() {
            return Err("the sources have changed during the run; run it again".to_owned());
        }
        if failed > 0 || (skipped > 0 && self.set != Some(Set::Check)) {
            return Err(format!("not all parts have passed; their logs are in {}", self.results.folder.display()));
        }
        Ok(())
    }
}
