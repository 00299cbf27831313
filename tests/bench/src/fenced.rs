//! The fencer of one node: Debian's, then Systole's, with an agent that only records when it starts.

use super::table::{Figure, Table};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use testkit::{cluster::FENCER_PATH, host::Host, pacemaker};
use xtask::{Result, layout, run, stage::Stage};

/// Time limit of the program: seconds for each second of a figure.
const TIMEOUT: u32 = 60;

/// Puts the agent beside Debian's.
const ADD_AGENT: &str = include_str!("scripts/fenced-add-agent.sh");

pub(super) fn measure(seconds: u32, stage: &Stage) -> Result<Table> {
    let client = super::compile_program("fencer")?;
    let fencer = stage.program("pacemaker-fenced");
    Table::in_turns("device", |side| measure_one(side.choose(Path::new(FENCER_PATH), &fencer), &client, seconds))
}

/// Installs the agent `fence_bench` on a host.
pub(super) fn add_agent(host: &Host) -> Result<()> {
    run::output(host.command("sh").args(["-c", ADD_AGENT]).arg(compile_static_agent()?)).map(drop)
}

/// Compiles the agent. It is linked statically: the dynamic linker takes half a millisecond, which no fencer can change.
fn compile_static_agent() -> Result<PathBuf> {
    let source = layout::root().join("capi-tests/bench/fence_agent.c");
    let binary = layout::target()?.join("bench/fence_agent");
    fs::create_dir_all(binary.with_file_name("")).map_err(|error| error.to_string())?;
    run::output(Command::new("cc").args(["-O1", "-static"]).arg(source).arg("-o").arg(&binary))?;
    Ok(binary)
}

/// Measures all figures of a fencer on a new virtual host.
fn measure_one(fencer: &Path, client: &Path, seconds: u32) -> Result<Vec<Figure>> {
    let host = pacemaker::host("make bench", &[FENCER_PATH], &[]).ok_or("no virtual host")?;
    let text = |error| format!("{}: {error}", fencer.display());
    add_agent(&host)?;
    fs::metadata(fencer).map_err(text)?;
    let mut running = pacemaker::fencer(&host, &fencer.to_string_lossy(), &["-s"]).map_err(text)?;
    let limit = (TIMEOUT * seconds.max(1)).to_string();
    let output = run::output(host.command("timeout").arg(limit).arg(client).arg(seconds.to_string()))?;
    let mut figures = Figure::parse_all(&output);
    let output = run::output(host.command("sh").args(["-c", &super::resident_memory_script("pacemaker-fence")]))?;
    figures.push(super::parse_resident_memory(0, &output)?);
    if running.is_running() { Ok(figures) } else { Err(format!("{} ended", fencer.display())) }
}
