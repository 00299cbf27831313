//! `make fuzz`: builds the targets of `fuzz/` with coverage for libFuzzer and runs them one after another.

use crate::{Result, layout, run, settings};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

/// cargo-fuzz's flags for rustc, without those that need a nightly compiler: all code but one layer is safe Rust.
const COVERAGE: &str = "--cfg fuzzing -Cpasses=sancov-module -Cllvm-args=-sanitizer-coverage-level=4 \
                        -Cllvm-args=-sanitizer-coverage-inline-8bit-counters \
                        -Cllvm-args=-sanitizer-coverage-pc-table -Cllvm-args=-sanitizer-coverage-trace-compares";
/// Limits for one input: seconds, MiB, bytes. The code under test handles bus errors, which truncated files cause.
const LIMITS: [&str; 4] = ["-timeout=20", "-rss_limit_mb=2048", "-max_len=16384", "-handle_bus=0"];
/// Maximum size of a target's committed corpus, in bytes.
const CORPUS_MAX: u64 = 20 << 10;

/// The program and its working folder in the target folder, and the committed corpus.
struct Paths {
    program: PathBuf,
    work: PathBuf,
    corpus: PathBuf,
}

/// Fuzzes the target in `ONLY`, or all targets, each for `SECONDS`. `keep` replaces the committed corpus by the inputs that were found.
pub fn fuzz(keep: bool) -> Result<()> {
    let (target, seconds) = (settings::text("ONLY"), settings::parse("SECONDS", 20)?);
    let paths = build()?;
    let known = target_names(&paths.corpus)?;
    let wanted: Vec<&String> = known.iter().filter(|name| target.is_empty() || target == **name).collect();
    if wanted.is_empty() {
        return Err(format!("no such target; the targets are: {}", known.join(" ")));
    }
    for name in &wanted {
        println!("\n== {name}");
        run_fuzzer(&paths, name, seconds)?;
        if keep {
            minimise_corpus(&paths, name)?;
        }
    }
    println!("{} targets passed {seconds} s each", wanted.len());
    Ok(())
}

/// Builds the fuzzer with coverage in a target folder of its own. Returns the paths that a run needs.
fn build() -> Result<Paths> {
    let folder = layout::target()?.join("fuzz");
    // with an explicit target, the flags do not apply to build scripts and macros
    let triple = run::host_triple()?;
    let mut cargo = run::cargo();
    cargo.args(["build", "--package", "fuzz", "--bin", "fuzz", "--features", "libfuzzer", "--profile", "fuzz"]);
    cargo.args(["--target", &triple, "--target-dir"]).arg(&folder);
    run::run(cargo.env("RUSTFLAGS", COVERAGE))?;
    let program = folder.join(triple).join("fuzz/fuzz");
    Ok(Paths { program, work: folder.join("work"), corpus: layout::root().join("fuzz/corpus") })
}

/// Returns the names of all targets. Each has a folder in the corpus.
fn target_names(corpus: &Path) -> Result<Vec<String>> {
    let folders = fs::read_dir(corpus).map_err(|error| format!("{}: {error}", corpus.display()))?;
    let mut names: Vec<String> =
        folders.flatten().map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    Ok(names)
}

/// Creates an empty folder. Removes an existing one with all its contents.
fn recreate_folder(folder: &Path) -> Result<()> {
    let outcome = match fs::remove_dir_all(folder) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => fs::create_dir_all(folder),
    };
    outcome.map_err(|error| format!("{}: {error}", folder.display()))
}

/// Returns the command that fuzzes a target, and three folders: found inputs, committed corpus and seeds. Empties the
/// seeds' folder, which the fuzzer fills when it starts.
fn fuzzer_command(paths: &Paths, name: &str) -> Result<(Command, [PathBuf; 3])> {
    let (seeds, found) = (paths.work.join(name).join("seeds"), paths.work.join(name).join("found"));
    recreate_folder(&seeds)?;
    fs::create_dir_all(&found).map_err(|error| format!("{}: {error}", found.display()))?;
    let mut command = Command::new(&paths.program);
    command.args(LIMITS).env("FUZZ_TARGET", name).env("FUZZ_SEEDS", &seeds);
    Ok((command, [found, paths.corpus.join(name), seeds]))
}

/// Fuzzes one target for `seconds`. If the fuzzer fails, the error says where it saved the input.
fn run_fuzzer(paths: &Paths, name: &str, seconds: u32) -> Result<()> {
    let (mut command, folders) = fuzzer_command(paths, name)?;
    command.arg(format!("-max_total_time={seconds}")).args(["-print_final_stats=1"]);
    command.arg(format!("-artifact_prefix={}/{name}-", paths.work.display())).args(folders);
    let mut child = command.spawn().map_err(|error| format!("{}: {error}", paths.program.display()))?;
    let status = child.wait().map_err(|error| error.to_string())?;
    remove_connection_files(child.id());
    if status.success() {
        return Ok(());
    }
    let work = paths.work.display();
    Err(format!(
        "{name}: {status}; the input is {work}/{name}-*: run {} with it to repeat the failure",
        paths.program.display()
    ))
}

/// Removes the files of a fuzzer's connections. They are left if it was stopped during an input.
fn remove_connection_files(pid: u32) {
    let start = format!("qb-{pid}-");
    let entries = fs::read_dir("/dev/shm").into_iter().flatten().flatten();
    for entry in entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(&start)) {
        let _ignored = fs::remove_dir_all(entry.path()); // temporary files
    }
}

/// Replaces a target's committed corpus by the fewest inputs that give the same coverage, without seeds. Keeps the
/// smallest up to [`CORPUS_MAX`] bytes in all, so coverage may be lost beyond that.
fn minimise_corpus(paths: &Paths, name: &str) -> Result<()> {
    let (mut command, folders) = fuzzer_command(paths, name)?;
    let fewest = paths.work.join(name).join("fewest");
    recreate_folder(&fewest)?;
    command.args(["-set_cover_merge=1", "-use_counters=0"]).arg(&fewest);
    run::run(command.args(&folders))?;
    let seeds: Vec<Vec<u8>> = files_by_size(&folders[2])?.iter().flat_map(fs::read).collect();
    recreate_folder(&folders[1])?;
    let mut room = CORPUS_MAX;
    for path in files_by_size(&fewest)? {
        let contents = fs::read(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        room = match room.checked_sub(contents.len() as u64) {
            Some(left) if !seeds.contains(&contents) => left,
            _ => continue,
        };
        let kept = folders[1].join(path.file_name().unwrap_or_default());
        fs::write(&kept, contents).map_err(|error| format!("{}: {error}", kept.display()))?;
    }
    // git can't store an empty folder
    if room == CORPUS_MAX {
        let empty = folders[1].join("empty");
        fs::write(&empty, b"").map_err(|error| format!("{}: {error}", empty.display()))?;
    }
    Ok(())
}

/// Returns a folder's files, the smallest first.
fn files_by_size(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let mut files: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    files.sort_by_cached_key(|path| (fs::metadata(path).map_or(0, |metadata| metadata.len()), path.clone()));
    Ok(files)
}
