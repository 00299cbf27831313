//! Runs every target with its seeds, its corpus, and some thousand changed copies of both, which are the same each time.
//!
//! `FUZZ_CHANGES` sets the number of changed inputs for each target. `FUZZ_ONLY` names the only target to run.
//! `FUZZ_SEED` selects other changes.

use fuzz::{TARGETS, Target, clients};
use nix::time::{ClockId, clock_gettime};
use std::path::Path;
use std::time::{Duration, Instant};
use virtual_hosts::random::Random;

/// Maximum number of changed inputs for each target. [`PROCESSOR_TIME_MAX`] may end the target earlier.
const CHANGES_MAX: u64 = 3000;
/// Maximum processor time for one target, so that all targets fit in `make check`.
const PROCESSOR_TIME_MAX: Duration = Duration::from_millis(700);
/// Maximum memory that an input may need at a time, in MiB. This is enough for some messages of maximum size.
const MEMORY_MAX: u64 = 64;
/// Seed of the random numbers.
const SEED: u64 = 0x5957;

fn corpus(target: &Target) -> Vec<Vec<u8>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus").join(target.name);
    let mut files: Vec<_> =
        std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()).collect();
    files.sort();
    let read = |path: &std::path::PathBuf| std::fs::read(path).expect("a file of the corpus");
    (target.seeds)().into_iter().chain(files.iter().map(read)).collect()
}

/// Runs a target with an input. If it fails, saves the input and names the file, so that you can run it again.
fn run(target: &Target, input: &[u8], what: &str) {
    let mut outcome = Ok(());
    let memory = allocation_counter::measure(|| outcome = std::panic::catch_unwind(|| (target.run)(input)));
    let needed = memory.bytes_max >> 20;
    if outcome.is_err() || needed > MEMORY_MAX {
        let file = std::env::temp_dir().join(format!("systole-fuzz-{}", target.name));
        // The panic below reports the failure in any case.
        let _ignored = std::fs::write(&file, input);
        panic!("{}: {what} fails (needs {needed} MiB). The input is in {}", target.name, file.display());
    }
}

/// Returns the processor time of this process. Unlike the time of day, it does not depend on how busy the machine is.
fn processor_time() -> Duration {
    clock_gettime(ClockId::CLOCK_PROCESS_CPUTIME_ID).expect("Linux has this clock").into()
}

/// Returns the number in an environment variable, or `None` if it is not set.
fn number_from(variable: &str) -> Option<u64> {
    std::env::var(variable).ok().map(|number| number.parse().unwrap_or_else(|_| panic!("{variable} is not a number")))
}

/// Runs a target with its corpus and with changed inputs. Returns the number of changed inputs.
fn replay(target: &Target, changes: Option<u64>) -> u64 {
    let inputs = corpus(target);
    for (index, input) in inputs.iter().enumerate() {
        run(target, input, &format!("input {index} of the corpus"));
    }
    let begin = processor_time();
    let mut random = Random::new(number_from("FUZZ_SEED").unwrap_or(SEED));
    for count in 0..changes.unwrap_or(CHANGES_MAX) {
        if changes.is_none() && processor_time() - begin > PROCESSOR_TIME_MAX {
            return count;
        }
        let mut pick = || &inputs[random.below(inputs.len() as u64) as usize];
        let (input, other) = (pick(), pick());
        let changed = target.mutated(input, other, &mut random);
        run(target, &changed, &format!("change {count}"));
    }
    changes.unwrap_or(CHANGES_MAX)
}

#[test]
fn no_target_fails_on_its_corpus_or_changes_of_it() {
    replay_all(|target| !target.name.starts_with("client_"));
}

#[test]
#[ignore = "needs root or upstream"]
fn no_client_fails_on_its_corpus_or_changes_of_it() {
    assert!(clients::can_run(), "their servers need a network namespace");
    replay_all(|target| target.name.starts_with("client_"));
}

fn replay_all(is_wanted: fn(&&Target) -> bool) {
    let changes = number_from("FUZZ_CHANGES");
    let only = std::env::var("FUZZ_ONLY").unwrap_or_default();
    for target in TARGETS.iter().filter(is_wanted).filter(|target| only.is_empty() || target.name == only) {
        let begin = Instant::now();
        let taken = replay(target, changes);
        println!(
            "{}: {} inputs, {taken} changes, {} ms",
            target.name,
            corpus(target).len(),
            begin.elapsed().as_millis()
        );
    }
}

#[test]
fn every_target_has_a_corpus() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus");
    let entries = std::fs::read_dir(folder).expect("the corpus").flatten();
    let mut names: Vec<String> = entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    let mut known: Vec<&str> = TARGETS.iter().map(|target| target.name).collect();
    names.sort();
    known.sort_unstable();
    assert_eq!(names, known);
}
