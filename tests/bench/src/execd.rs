//! The executor of one node: Debian's, then Systole's, with an agent that does almost nothing.

use super::table::{Figure, MEDIAN, Table, sorted};
use super::trace::{Process, Trace};
use std::{fs, path::Path};
use testkit::{cluster::EXECUTOR_PATH, host::Host, pacemaker};
use xtask::{Result, run, stage::Stage};

/// The folder of OCF agents.
pub(super) const AGENTS: &str = "/usr/lib/ocf/resource.d";

/// Time limit of the program: seconds for each second of a figure.
const TIMEOUT: u32 = 60;

pub(super) fn measure(seconds: u32, stage: &Stage) -> Result<Table> {
    let client = super::compile_program("execd")?;
    let executor = stage.program("pacemaker-execd");
    Table::in_turns("resource", |side| measure_one(side.choose(Path::new(EXECUTOR_PATH), &executor), &client, seconds))
}

/// Installs the agent `ocf:bench:Agent` on a host that has its own [`AGENTS`].
pub(super) fn add_agent(host: &Host) -> Result<()> {
    let agent = super::compile_program("agent")?;
    let agents = host.path(&format!("{AGENTS}/bench"));
    let copied = fs::create_dir(&agents).and_then(|()| fs::copy(agent, agents.join("Agent")));
    copied.map(drop).map_err(|error| format!("{}: {error}", agents.display()))
}

/// Measures all figures of an executor on a new virtual host.
fn measure_one(executor: &Path, client: &Path, seconds: u32) -> Result<Vec<Figure>> {
    let host = pacemaker::host("make bench", &[EXECUTOR_PATH], &[AGENTS]).ok_or("no virtual host")?;
    add_agent(&host)?;
    let running = pacemaker::executor(&host, &executor.to_string_lossy());
    let mut running = running.map_err(|error| format!("{}: {error}", executor.display()))?;
    let trace =
        Trace::start().inspect_err(|error| println!("skipped: the times at which agents start and end: {error}"));
    let output = run::output(
        host.command("timeout").arg((TIMEOUT * seconds.max(1)).to_string()).arg(client).arg(seconds.to_string()),
    )?;
    let mut figures = Figure::parse_all(&output);
    if let Ok(trace) = trace {
        figures.extend(latencies(&output, &trace.processes()?)?);
    }
    let output = run::output(host.command("sh").args(["-c", &super::resident_memory_script("pacemaker-execd")]))?;
    figures.push(super::parse_resident_memory(0, &output)?);
    if running.is_running() { Ok(figures) } else { Err(format!("{} ended", executor.display())) }
}

/// Returns the executor's delays from request to fork, and from the agent's exit and the executor's wake-up to the
/// notification. Each has a median and a 99th percentile, in microseconds. `output` is the client's.
fn latencies(output: &str, processes: &[Process]) -> Result<Vec<Figure>> {
    let (mut to_fork, mut to_client, mut woken_to_client) = (Vec::new(), Vec::new(), Vec::new());
    for (requested, notified) in output.lines().filter_map(request_times) {
        // they are in order, and no other agent ran in that time
        let next = processes.partition_point(|process| process.ended < requested);
        let process = processes.get(next).filter(|process| process.forked > requested && process.ended < notified);
        let process = process.ok_or("the kernel reported no agent between a request and its notification")?;
        to_fork.push(process.forked - requested);
        to_client.push(notified - process.ended);
        woken_to_client.extend(process.woke.filter(|woke| *woke < notified).map(|woke| notified - woke));
    }
    let named = [
        ("request to fork", to_fork),
        ("exit to notification", to_client),
        ("wake-up to notification", woken_to_client),
    ];
    let mut figures = Vec::new();
    for (name, values) in named {
        let values = sorted(values);
        figures.push(Figure::without_size(format!("{name}, µs"), MEDIAN(&values).ok_or("no operation ran alone")?));
        figures.push(Figure::without_size(format!("{name}, µs, p99"), values[values.len() * 99 / 100]));
    }
    Ok(figures)
}

/// Reads the times at which an operation that ran alone was requested and its end was reported.
fn request_times(line: &str) -> Option<(f64, f64)> {
    let (requested, notified) = line.strip_prefix("alone ")?.split_once(' ')?;
    Some((requested.parse().ok()?, notified.parse().ok()?))
}
