//! Plans transitions for random clusters with Debian's `crm_simulate` and with Systole. Scores, summaries, simulations and graphs
//! must be equal.
//!
//! There are two kinds of inputs: cases of the reference's regression test with random changes, and generated clusters. Each seed
//! gives one input. `SEEDS=1000..11000 cargo test --release -p system-components --test pacemaker_tools random` compares that many of each kind. Inputs
//! with different results stay in the folder that the test names.
//!
//! The inputs go to both of Debian's releases, or to the one that `RELEASE` names. Systole plans without its fixes for all releases.
//! Without Debian's program or the regression test, a test is skipped.

mod changes;
mod clusters;
mod histories;

use core_cib_model::values::DateTime;
use core_xml::Form;
use pacemaker_tools::crm_simulate::{Depth, Host, Reader, Request, Sections, Source, Text, simulate};
use std::{
    env, fs,
    ops::Range,
    panic::{AssertUnwindSafe, catch_unwind},
    path::{Path, PathBuf},
    process::Command,
    sync::atomic::{AtomicU64, AtomicUsize, Ordering},
    thread,
};
use testkit::{
    random::Random,
    scheduler_cases::{DEBIAN, Sources},
};

/// Seeds that are compared by default.
const SEEDS: Range<u64> = 0..60;

/// Seeds below 10,000 whose results differ as intended (`docs/reference/differences.md`): changed cases, then generated clusters.
const INTENDED: [&[u64]; 2] = [
    &[7567],             // a result without `operation_key`
    &[8031, 9646, 9698], // guests whose connection is down
];

/// The reference needs longer than this for inputs that it practically never finishes, in seconds.
const REFERENCE_TIMEOUT: &str = "20";

/// Exit code of timeout(1) after the timeout.
const TIMED_OUT: i32 = 124;

/// What a program makes of an input.
#[derive(Debug, PartialEq, Eq)]
struct Outcome {
    /// Exit code for an input that is refused.
    refusal: Option<i32>,
    text: String,
    graph: String,
}

impl Outcome {
    /// Returns the first lines that differ.
    fn difference(&self, other: &Outcome) -> Option<String> {
        if self.refusal != other.refusal {
            return Some(format!("exit codes {:?} and {:?}", self.refusal, other.refusal));
        }
        [(&self.text, &other.text), (&self.graph, &other.graph)].into_iter().find_map(|(expected, found)| {
            if expected == found {
                return None;
            }
            let equal = expected.lines().zip(found.lines()).take_while(|(one, two)| one == two).count();
            let line = |text: &str| text.lines().nth(equal).unwrap_or("the end").trim().to_owned();
            Some(format!("line {}:\n    - {}\n    + {}", equal + 1, line(expected), line(found)))
        })
    }
}

/// Compares both programs with inputs of one kind.
struct Comparison {
    sources: Sources,
    /// The command line of the reference.
    reference: Vec<PathBuf>,
    folder: PathBuf,
}

impl Comparison {
    /// Returns a comparison with each wanted release whose program and sources are there.
    fn all(kind: &str) -> impl Iterator<Item = Comparison> {
        let is_wanted = |version: &&str| env::var("RELEASE").ok().is_none_or(|wanted| wanted == *version);
        DEBIAN
            .map(|(version, _)| version)
            .into_iter()
            .filter(is_wanted)
            .filter_map(|version| Comparison::new(version, kind))
    }

    fn new(version: &str, kind: &str) -> Option<Comparison> {
        let sources = Sources::find(env!("CARGO_TARGET_TMPDIR"), version);
        let Some((reference, sources)) = sources.as_ref().and_then(Sources::simulator).zip(sources) else {
            testkit::library::skipped(&format!("the sources or the crm_simulate of pacemaker {version} are missing"));
            return None;
        };
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("random").join(version).join(kind);
        let _ignored = fs::remove_dir_all(&folder); // it only exists after an earlier run
        fs::create_dir_all(&folder).expect("the folder can be created");
        Some(Comparison { sources, reference, folder })
    }

    /// Returns the reference's outcome. Returns `None` if it crashes or does not finish.
    fn run_reference(&self, input: &Path, graph: &Path) -> Option<Outcome> {
        let mut command = Command::new("timeout");
        command.arg(REFERENCE_TIMEOUT).args(&self.reference).arg("-x").arg(input).arg("-sSU").arg("-G").arg(graph);
        command.env("LC_ALL", "C").env("CIB_shadow_dir", &self.folder).current_dir(&self.folder);
        let output = command.output().expect("timeout is installed");
        let code = output.status.code().filter(|code| *code < TIMED_OUT)?;
        let text = without_intervals(&String::from_utf8_lossy(&output.stdout));
        Some(match code {
            0 => Outcome { refusal: None, text, graph: fs::read_to_string(graph).unwrap_or_default() },
            _ => Outcome { refusal: Some(code), text: String::new(), graph: String::new() },
        })
    }

    fn run_systole(&self, reader: &Reader, input: &Path) -> Outcome {
        let sections = Sections { depth: Depth::Simulation, scores: true, utilization: true, ..Sections::default() };
        let refused = |code: u8| Outcome { refusal: Some(code.into()), text: String::new(), graph: String::new() };
        let cib = match reader.read(&Source::File(input.to_owned())) {
            Ok(cib) => cib,
            Err(error) => return refused(error.code()),
        };
        // later than all results in the cases, as the reference's clock is
        let host = Host { clock: DateTime::from_timestamp(1_790_000_000), release: self.sources.release.exact() };
        let mut text = Text::new(sections, host.release_for(&cib), false);
        let result = simulate(cib, &Request { sections, ..Request::default() }, &host, &mut |item| text.add(item));
        if result.code != 0 {
            return refused(result.code);
        }
        let graph = result.graph.map_or_default(|graph| graph.text(graph.root(), Form::Formatted));
        Outcome { refusal: None, text: without_intervals(&text.finish()), graph }
    }

    /// Compares the outcomes for one input. Returns how they differ.
    fn compare(&self, reader: &Reader, seed: u64, cib: &str, counts: &Counts) -> Option<String> {
        let input = self.folder.join(format!("{seed}.xml"));
        let graph = self.folder.join(format!("{seed}.graph"));
        fs::write(&input, cib).expect("the folder can be written");
        let expected = self.run_reference(&input, &graph);
        let _ignored = fs::remove_file(&graph); // there is none if the input was refused
        counts.add(expected.as_ref());
        let difference = expected.and_then(|expected| {
            let found = catch_unwind(AssertUnwindSafe(|| self.run_systole(reader, &input)));
            found.map_or_else(|_| Some("Systole panicked".to_owned()), |found| expected.difference(&found))
        });
        if difference.is_none() {
            fs::remove_file(&input).expect("the folder can be written");
        }
        difference
    }

    /// Compares the outcomes for the inputs of all seeds. Panics if others than the `intended` ones differ.
    fn compare_all(&self, intended: &[u64], input: impl Fn(u64) -> String + Sync) {
        let seeds = testkit::random::seeds(SEEDS);
        let (next, counts) = (AtomicU64::new(seeds.start), Counts::default());
        let workers = thread::available_parallelism().map_or(1, usize::from);
        let work = || {
            let reader = Reader::open(&self.sources.schemas()).expect("the sources have schemas");
            let mut differences = Vec::new();
            loop {
                let seed = next.fetch_add(1, Ordering::Relaxed);
                if seed >= seeds.end {
                    return differences;
                }
                if let Some(difference) = self.compare(&reader, seed, &input(seed), &counts) {
                    println!("seed {seed}: {difference}");
                    differences.push(seed);
                }
            }
        };
        let mut different: Vec<u64> = thread::scope(|scope| {
            let workers: Vec<_> = (0..workers).map(|_| scope.spawn(work)).collect();
            workers.into_iter().flat_map(|worker| worker.join().expect("a worker does not panic")).collect()
        });
        different.retain(|seed| !intended.contains(seed));
        different.sort_unstable();
        let [planned, refused, lost] =
            [&counts.planned, &counts.refused, &counts.lost].map(|count| count.load(Ordering::Relaxed));
        println!("{planned} inputs planned, {refused} refused, {lost} without a result of the reference");
        assert!(planned > refused + lost, "most inputs are valid");
        assert!(different.is_empty(), "different results, with inputs in {}: {different:?}", self.folder.display());
    }
}

/// Number of inputs by the reference's result.
#[derive(Default)]
struct Counts {
    planned: AtomicUsize,
    refused: AtomicUsize,
    /// The reference crashed or did not finish.
    lost: AtomicUsize,
}

impl Counts {
    fn add(&self, outcome: Option<&Outcome>) {
        let count = match outcome {
            None => &self.lost,
            Some(outcome) if outcome.refusal.is_some() => &self.refused,
            Some(_) => &self.planned,
        };
        count.fetch_add(1, Ordering::Relaxed);
    }
}

/// Removes the intervals from remarks about private parameters. Instead of 0, the reference prints the one of an earlier remark.
fn without_intervals(text: &str) -> String {
    let shorten = |line: &str| match line.split_once("-interval ") {
        Some((start, end)) if start.trim_start().starts_with("Only 'private' parameters to ") => end.to_owned(),
        _ => line.to_owned(),
    };
    text.lines().map(|line| shorten(line) + "\n").collect()
}

/// Returns one of several things.
fn pick<'a, T: ?Sized>(random: &mut Random, things: &[&'a T]) -> &'a T {
    things[index(random, things.len())]
}

/// Returns a random index of a list, which must not be empty.
fn index(random: &mut Random, length: usize) -> usize {
    usize::try_from(random.below(length as u64)).expect("an index")
}

#[test]
fn changed_cases_give_the_same_results() {
    for comparison in Comparison::all("changed") {
        let cases = changes::Cases::list(&comparison.sources.cases().join("xml"));
        comparison.compare_all(INTENDED[0], |seed| cases.change_one(&mut Random::new(seed)));
    }
}

#[test]
fn generated_clusters_give_the_same_results() {
    for comparison in Comparison::all("generated") {
        comparison.compare_all(INTENDED[1], |seed| clusters::generate(&mut Random::new(seed)));
    }
}
