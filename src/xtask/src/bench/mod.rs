//! `make bench`: runs the same C programs on the reference and on Systole, and saves the tables in `target/bench`.

mod ais;
mod alone;
mod cib;
mod execd;
mod faults;
mod fenced;
mod heartbeat;
mod rings;
mod scheduler;
mod table;
mod tools;
mod trace;

use crate::{
    Result, layout, packages,
    stage::{self, Stage},
};
use clap::{Args, ValueEnum};
use std::path::PathBuf;
use table::Figure;
use testkit::compile::{self, Against};

/// The figures to measure.
#[derive(Args)]
pub(crate) struct Choice {
    /// Seconds for each figure. Figures of messages in rings take a quarter of this.
    #[arg(long, default_value_t = 2)]
    seconds: u32,
    /// Measure only this part.
    #[arg(long)]
    only: Option<Part>,
    /// Measure only figures of rings whose kind contains this text (start, death, plain, encrypted). Prints the table without
    /// saving it. For schedulers, `slow` measures the cases for which the reference needs minutes, and `3.0.0`
    /// compares with Debian 13. For faults, `mixed` measures mixed rings, and `large` a ring of 32 nodes.
    #[arg(long, default_value = "")]
    figure: String,
    /// Use the staged files without building them again.
    #[arg(long)]
    staged: bool,
}

/// A part of the measurements, with its own table.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Part {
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
    /// Schedulers.
    Scheduler,
    /// The tools that agents call.
    Tools,
    /// Pairs of Heartbeat.
    Heartbeat,
    /// Calls of the AIS libraries.
    Ais,
}

/// Measures both implementations, prints the tables and saves them.
pub(crate) fn bench(choice: &Choice) -> Result<()> {
    packages::for_check()?;
    if choice.only == Some(Part::Scheduler) {
        // needs nothing else of the release build
        return scheduler::measure(&choice.figure);
    }
    let stage = if choice.staged { Stage::for_release()? } else { stage::build_and_stage()? };
    let is_chosen = |part| choice.only.is_none_or(|only| only == part);
    if is_chosen(Part::Alone) {
        alone::measure(choice.seconds, &stage)?;
    }
    if is_chosen(Part::Ring) {
        rings::measure(choice.seconds, &choice.figure, &stage)?;
    }
    if is_chosen(Part::Faults) {
        faults::measure(if choice.only.is_some() { &choice.figure } else { "" }, &stage)?;
    }
    if is_chosen(Part::Cib) {
        cib::measure(choice.seconds, &stage)?;
    }
    if is_chosen(Part::Execd) {
        execd::measure(choice.seconds)?;
    }
    if is_chosen(Part::Fenced) {
        fenced::measure(choice.seconds)?;
    }
    if is_chosen(Part::Tools) {
        tools::measure(&stage)?;
    }
    if is_chosen(Part::Heartbeat) {
        heartbeat::measure(&stage.built)?;
    }
    if is_chosen(Part::Ais) {
        ais::measure(choice.seconds, &stage.built)?;
    }
    if is_chosen(Part::Scheduler) {
        scheduler::measure("")?;
    }
    Ok(())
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

/// Compiles a program of capi-tests/bench against the reference's headers and libraries. Both implementations run the same
/// binary.
fn compile_program(name: &str) -> Result<PathBuf> {
    let tests = layout::root().join("capi-tests");
    let binary = layout::target()?.join("bench").join(name);
    compile::compile(&tests.join("bench").join(name).with_extension("c"), &tests, Against::Reference, &binary)?;
    Ok(binary)
}
