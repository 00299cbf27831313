//! `make bench`: runs the same programs on the reference and on Systole, and saves the tables in `target/bench`.

#[macro_use]
extern crate xtask;

mod ais;
mod alone;
mod busy;
mod calls;
mod cib;
mod crash;
mod daemons;
mod execd;
mod failover;
mod faults;
mod fenced;
mod growth;
mod headlines;
mod heartbeat;
mod manual;
mod memory;
mod remotes;
mod repeats;
mod rings;
mod scheduler;
mod table;
mod takeover;
mod tools;
mod trace;
mod watcher;

use clap::{Parser, ValueEnum};
use std::{env, ffi::OsString, fs, path::PathBuf};
use table::{Figure, Table};
use testkit::compile::{self, Against};
use xtask::{Result, layout, packages, settings, stage::Stage};

/// Measures upstream beside Systole. `make suites` explains the setting `ONLY`.
#[derive(Parser)]
struct Choice {
    /// Seconds for each figure. Figures of messages in rings take a quarter of this.
    #[arg(long, default_value_t = 2)]
    seconds: u32,
    /// Measure the tables of the manual, and write the new values into it.
    #[arg(long)]
    manual: bool,
    /// Repeat one fault with the settings of `make bench ONLY=repeats`.
    #[arg(long)]
    repeats: bool,
    #[arg(skip)]
    only: Option<Part>,
}

/// A part of the measurements, with its own table.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
    /// Whole clusters that lose a node.
    Failover,
    /// Services that crash.
    Crash,
    /// A large cluster that loses its DC.
    Takeover,
    /// Three members with many remote nodes.
    Remotes,
    /// Three members with many resources, under load.
    Busy,
    /// corosync on one node.
    Alone,
    /// Rings of several nodes.
    Ring,
    /// Rings with faults that last.
    Faults,
    /// CIB managers.
    Cib,
    /// Executors.
    Execd,
    /// Fencers.
    Fenced,
    /// The costs of ten times as many resources.
    Growth,
    /// The memory of a node.
    Memory,
    /// Schedulers.
    Scheduler,
    /// The tools that agents call.
    Tools,
    /// The Rust client that follows a large cluster.
    Watcher,
    /// Single calls of the C libraries.
    Calls,
    /// Pairs of Heartbeat.
    Heartbeat,
    /// Calls of the AIS libraries.
    Ais,
}

impl Choice {
    /// Measures a part unless another one is chosen. Prints and saves its table.
    fn measure(&self, part: Part, figure: &str, stage: &Stage) -> Result<Option<Table>> {
        if self.only.is_some_and(|only| only != part) {
            return Ok(None);
        }
        let name = part.to_possible_value().map_or_default(|value| value.get_name().to_owned());
        let name = if figure.is_empty() { name } else { format!("{name}-{figure}") };
        println!("measuring: {name}");
        let table = match part {
            Part::Failover => failover::measure(figure, stage),
            Part::Crash => crash::measure(stage),
            Part::Takeover => takeover::measure(stage),
            Part::Remotes => remotes::measure(stage),
            Part::Busy => busy::measure(figure, stage),
            Part::Alone => alone::measure(self.seconds, stage),
            Part::Ring => rings::measure(self.seconds, figure, stage),
            Part::Faults => faults::measure(figure, stage),
            Part::Cib => cib::measure(self.seconds, stage),
            Part::Execd => execd::measure(self.seconds, stage),
            Part::Fenced => fenced::measure(self.seconds, stage),
            Part::Growth => growth::measure(stage),
            Part::Memory => memory::measure(stage),
            Part::Scheduler => scheduler::measure(figure, stage),
            Part::Tools => tools::measure(stage),
            Part::Watcher => watcher::measure(stage),
            Part::Calls => calls::measure(self.seconds, figure, stage),
            Part::Heartbeat => heartbeat::measure(&stage.built),
            Part::Ais => ais::measure(self.seconds, &stage.built),
        }?;
        let (text, path) =
            (format!("{}:\n\n{table}", table.method), layout::target()?.join(format!("bench/{name}.md")));
        let saved = fs::create_dir_all(path.with_file_name("")).and_then(|()| fs::write(&path, &text));
        saved.map_err(|error| format!("{}: {error}", path.display()))?;
        println!("\n{text}\nsaved in {}", path.display());
        Ok(Some(table))
    }
}

fn main() -> std::process::ExitCode {
    xtask::exit_code(bench(Choice::parse()))
}

/// Measures both implementations, prints the tables and saves them.
fn bench(mut choice: Choice) -> Result<()> {
    if choice.repeats {
        return repeats::repeats(harness::stage()?);
    }

    let only = settings::text("ONLY");
    let (part, figure) = only.split_once('/').unwrap_or((&only, ""));
    if !part.is_empty() {
        let part = Part::from_str(part, false);
        choice.only = Some(part.map_err(|reason| format!("ONLY: {reason}; make suites lists the measurements"))?);
    }
    packages::for_check()?;
    let stage = harness::stage()?;

    if choice.manual {
        return manual::renew(|part, figure| choice.measure(Part::from_str(part, false)?, figure, stage));
    }
    Part::value_variants().iter().try_for_each(|part| choice.measure(*part, figure, stage).map(drop))
}

/// Returns a script that prints a daemon's resident memory in KiB, without that of its children. It must run on the daemon's
/// host.
fn resident_memory_script(daemon: &str) -> String {
    format!("awk '/^VmRSS/ {{ print $2 }}' /proc/$(pgrep -o -x {daemon})/status")
}

/// Converts the output of the script from [`resident_memory_script`] to a figure.
fn parse_resident_memory(size: u64, output: &str) -> Result<Figure> {
    let value = output.trim().parse().map_err(|error| format!("resident memory: {output}: {error}"))?;
    Ok(Figure { name: "resident KiB".to_owned(), size, value })
}

/// Returns the `LD_LIBRARY_PATH` with which a program gets all libraries from Systole, also those of the standalone packages.
fn own_library_path(stage: &Stage) -> Result<OsString> {
    let layout = layout::Layout::below(&stage.root);
    let folders = [layout.libdir(), layout.standalone_libdir()].map(|folder| layout.with_destdir(&folder));
    env::join_paths(folders).map_err(|error| error.to_string())
}

/// Compiles a program of capi-tests/bench against the reference's headers and libraries. Both implementations run the same
/// binary.
fn compile_program(name: &str) -> Result<PathBuf> {
    let tests = layout::root().join("capi-tests");
    let binary = layout::target()?.join("bench").join(name);
    compile::compile(&tests.join("bench").join(name).with_extension("c"), &tests, Against::Reference, &binary)?;
    Ok(binary)
}
