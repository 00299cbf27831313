//! The fencer of one node: Debian's, then Systole's, with an agent that only records when it starts.

use super::table::{self, Figure};
use crate::{Result, layout};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use testkit::{cluster::trials::FENCER_PATH, pacemaker};

/// Number of rounds. The table has the medians.
const ROUNDS: usize = 3;

/// Time limit of the program: seconds for each second of a figure.
const TIMEOUT: u32 = 60;

/// Puts the agent beside Debian's.
const ADD_AGENT: &str = include_str!("scripts/fenced-add-agent.sh");

/// Measures both implementations, prints the table and saves it.
pub(super) fn measure(seconds: u32) -> Result<()> {
    let (client, agent) = (super::compile_program("fencer")?, compile_static_agent()?);
    let systole_path = layout::target()?.join("release/pacemaker-fenced");
    let (mut reference, mut systole) = (Vec::new(), Vec::new());
    for round in 1..=ROUNDS {
        println!("fencers, round {round} of {ROUNDS}: the reference's, then Systole's");
        reference.extend(measure_one(Path::new(FENCER_PATH), &client, &agent, seconds)?);
        systole.extend(measure_one(&systole_path, &client, &agent, seconds)?);
    }
    let rows = table::format_comparison("devices", &reference, &systole);
    println!("\n{rows}");
    let heading = table::pacemaker_heading(&format!("medians of {ROUNDS} rounds, {seconds} s a figure"));
    table::save("fenced", &format!("{heading}\n\n{rows}"))
}

/// Compiles the agent. It is linked statically: the dynamic linker takes half a millisecond, which no fencer can change.
fn compile_static_agent() -> Result<PathBuf> {
    let source = layout::root().join("capi-tests/bench/fence_agent.c");
    let binary = layout::target()?.join("bench/fence_agent");
    fs::create_dir_all(binary.with_file_name("")).map_err(|error| error.to_string())?;
    super::execd::output_of(Command::new("cc").args(["-O1", "-static"]).arg(source).arg("-o").arg(&binary))?;
    Ok(binary)
}

/// Measures all figures of a fencer on a new virtual host.
fn measure_one(fencer: &Path, client: &Path, agent: &Path, seconds: u32) -> Result<Vec<Figure>> {
    let host = pacemaker::host("make bench", &[FENCER_PATH], &[]).ok_or("no virtual host")?;
    let text = |error| format!("{}: {error}", fencer.display());
    super::execd::output_of(host.command("sh").args(["-c", ADD_AGENT]).arg(agent))?;
    fs::metadata(fencer).map_err(text)?;
    let mut running = pacemaker::fencer(&host, &fencer.to_string_lossy(), &["-s"]).map_err(text)?;
    let limit = (TIMEOUT * seconds.max(1)).to_string();
    let output = super::execd::output_of(host.command("timeout").arg(limit).arg(client).arg(seconds.to_string()))?;
    let mut figures: Vec<Figure> = output.lines().filter_map(Figure::parse_line).collect();
    let output =
        super::execd::output_of(host.command("sh").args(["-c", &super::resident_memory_script("pacemaker-fence")]))?;
    figures.push(super::parse_resident_memory(0, &output)?);
    if running.is_running() { Ok(figures) } else { Err(format!("{} ended", fencer.display())) }
}
