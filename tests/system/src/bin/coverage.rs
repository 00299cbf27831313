//! `make sim ONLY=coverage`: shows which lines of the daemons' state machines no simulation reaches, and which safeguards never apply.

use core_messages::departure::Departure;
use std::{
    collections::BTreeMap,
    fmt::Write,
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use system_tests::simulations::SIMULATIONS;
use xtask::{Result, layout, run, settings};

/// Each state machine, and its sources below `src/core`.
const MACHINES: [(&str, &str); 6] = [
    ("controller", "pacemaker/controller/src"),
    ("fencer", "pacemaker/fencer/src"),
    ("executor", "pacemaker/executor/src"),
    ("attribute daemon", "pacemaker/attributes/src"),
    ("CIB manager", "pacemaker/cib-manager/src"),
    ("totem", "corosync/totem/src"),
];
/// A sample of the fault-point sweep, which has situations that seeds seldom reach.
const SWEEP: &str = "pacemaker-sim moments cases */clean 100";
/// Number of gaps that are printed. The file has all.
const GAPS_SHOWN: usize = 30;

/// Lines in a row that were never reached.
struct Gap {
    file: String,
    first: u32,
    last: u32,
    /// The number of lines with code.
    size: usize,
}

/// The lines with code in each file, and whether each was reached.
struct Lines(BTreeMap<String, Vec<(u32, bool)>>);

impl Lines {
    /// Reads a report in the format of lcov.
    fn parse(report: &str) -> Lines {
        let read_line = |line: &str| {
            let (number, count) = line.strip_prefix("DA:")?.split_once(',')?;
            Some((number.parse().ok()?, count != "0"))
        };
        let read_file = |record: &str| {
            let (_, file) = record.lines().find(|line| line.starts_with("SF:"))?.split_once("src/core/")?;
            Some((file.to_owned(), record.lines().filter_map(read_line).collect()))
        };
        Lines(report.split("end_of_record").filter_map(read_file).collect())
    }

    fn below<'a>(&'a self, directory: &'a str) -> impl Iterator<Item = (&'a String, &'a Vec<(u32, bool)>)> {
        self.0.iter().filter(move |(file, _)| file.starts_with(directory))
    }

    fn gaps(&self, directory: &str) -> Vec<Gap> {
        let mut gaps = Vec::new();
        for (file, lines) in self.below(directory) {
            for run in lines.split(|(_, is_reached)| *is_reached).filter(|run| !run.is_empty()) {
                gaps.push(Gap { file: file.clone(), first: run[0].0, last: run[run.len() - 1].0, size: run.len() });
            }
        }
        gaps
    }
}

fn main() -> std::process::ExitCode {
    xtask::exit_code(measure())
}

fn measure() -> Result<()> {
    let directory = layout::target()?.join("coverage");
    let (profdata, cov) = (find_tool("llvm-profdata")?, find_tool("llvm-cov")?);
    let output = run_simulations(&directory)?;

    let merged = directory.join("merged.profdata");
    let profiles = layout::list_files(&directory.join("profiles"))?;
    run::run(Command::new(profdata).args(["merge", "-sparse", "-o"]).arg(&merged).args(profiles))?;
    let mut export = Command::new(cov);
    export.args(["export", "--format=lcov", "--instr-profile"]).arg(&merged).current_dir(directory.join("debug"));
    let lines = Lines::parse(&run::output(export.args(["pacemaker-sim", "--object", "sim"]))?);

    print_report(&lines, &directory.join("gaps.txt"))?;
    let has_applied = |name: &&str| output.lines().any(|line| line.strip_prefix("applied: ") == Some(name));
    let idle: Vec<&str> = Departure::ALL.iter().map(|own| own.name()).filter(|name| !has_applied(name)).collect();
    println!("safeguards that never applied: {}", if idle.is_empty() { "none".to_owned() } else { idle.join(", ") });
    Ok(())
}

/// Returns a program of LLVM: the one that rustup has installed for this compiler, or else the one in `PATH`.
fn find_tool(name: &str) -> Result<PathBuf> {
    let libraries = run::output(Command::new("rustc").args(["--print", "target-libdir"]))?;
    let own = Path::new(libraries.trim()).with_file_name("bin").join(name);
    let path = if own.exists() { own } else { name.into() };

    run::output(Command::new(&path).arg("--version")).map(|_| path).map_err(|_| {
        format!("{name} is missing: run `rustup component add llvm-tools`, or install the LLVM that `rustc -vV` names")
    })
}

/// Builds the simulators with counters, and runs them. Returns what they have printed; `make sim` is there to judge it.
fn run_simulations(directory: &Path) -> Result<String> {
    let profiles = directory.join("profiles");
    let _ignored = fs::remove_dir_all(&profiles); // there may be none

    let mut cargo = run::cargo();
    cargo.args(["build", "--bin", "pacemaker-sim", "--bin", "sim", "--target-dir"]).arg(directory);
    cargo.args(["--package", "pacemaker-sim", "--package", "corosync-sim"]).env("RUSTFLAGS", "-C instrument-coverage");
    run::run(cargo.env("LLVM_PROFILE_FILE", directory.join("build-scripts/%m.profraw")))?;

    let (from, count) = (settings::parse("FROM", 0_u64)?, settings::parse("SEEDS", 100_u64)?);
    let with_seeds =
        SIMULATIONS.iter().filter(|(name, _)| *name != "ais").map(|(_, own)| format!("{own} seeds {from} {count}"));
    let mut output = String::new();
    for line in with_seeds.chain([SWEEP.to_owned()]) {
        println!("{line}");
        let mut words = line.split(' ');
        let mut command = Command::new(directory.join("debug").join(words.next().unwrap_or_default()));
        command.args(words).env("LLVM_PROFILE_FILE", profiles.join("%p.profraw")).env("SYSTOLE_SAFEGUARDS", "1");
        output += &String::from_utf8_lossy(&command.output().map_err(|error| format!("{line}: {error}"))?.stdout);
    }
    Ok(output)
}

/// Prints each machine's share of reached lines and the largest gaps, and writes all gaps to a file.
fn print_report(lines: &Lines, path: &Path) -> Result<()> {
    let mut gaps = Vec::new();
    for (name, directory) in MACHINES {
        let all: Vec<&(u32, bool)> = lines.below(directory).flat_map(|(_, lines)| lines).collect();
        let reached = all.iter().filter(|(_, is_reached)| *is_reached).count();
        println!("{name:18}{:3} %  {reached} of {} lines", 100 * reached / all.len().max(1), all.len());
        gaps.extend(lines.gaps(directory));
    }
    gaps.sort_by_key(|gap| std::cmp::Reverse(gap.size));

    let mut text = String::new();
    for Gap { file, first, last, size } in gaps {
        let _infallible = writeln!(text, "{size:4} lines  src/core/{file}:{first}-{last}");
    }
    text.lines().take(GAPS_SHOWN).for_each(|line| println!("{line}"));
    println!("all gaps: {}", path.display());
    fs::write(path, text).map_err(|error| format!("{}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_ends_at_the_next_reached_line() {
        let lines = Lines::parse(
            "SF:/x/src/core/a/b.rs\nDA:1,5\nDA:2,0\nDA:7,0\nDA:8,1\nDA:9,0\nend_of_record\nSF:/y.rs\nDA:1,0\n",
        );
        let gaps: Vec<_> = lines.gaps("a").iter().map(|gap| (gap.first, gap.last, gap.size)).collect();
        assert_eq!(gaps, [(2, 7, 2), (9, 9, 1)]);
    }
}
