//! Single calls of the C libraries: upstream's libraries with upstream's daemons, then Systole's with Systole's, on one node.

use super::{
    compile_program, execd, fenced, own_library_path,
    scheduler::inputs::{Kind, Shape, Situation},
    table::{Figure, Side, Table},
};
use core_types::Release;
use harness::hosts::REFERENCE_DAEMON;
use std::{fs, io, path::Path, process::Stdio};
use testkit::{
    cluster::{CIB_MANAGER_PATH, EXECUTOR_PATH, FENCER_PATH},
    host::Host,
    pacemaker::{self, Running},
    waiting::poll,
};
use xtask::{Result, layout, run, stage::Stage};

/// Numbers of resources in the small and the large CIB.
const RESOURCES: [usize; 2] = [10, 1000];

/// Share of a figure's seconds that one call gets.
const SHARE: f64 = 0.05;

/// Timeout of a program: seconds for each second of a figure.
const TIMEOUT: u32 = 120;

/// A program of capi-tests/bench, and what it runs with.
struct Program {
    /// The name that selects it.
    name: &'static str,
    /// The name of its source file, without the extension.
    source: &'static str,
    daemons: Daemons,
    /// Whether it also runs with each CIB.
    takes_cib: bool,
}

/// The daemons that a program calls.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Daemons {
    None,
    Corosync,
    /// Corosync with `qb_ipc_type: socket`.
    CorosyncWithSockets,
    /// Corosync, the CIB manager, the executor and the fencer.
    Pacemaker,
}

const PROGRAMS: [Program; 5] = [
    Program { name: "local", source: "calls_local", daemons: Daemons::None, takes_cib: true },
    Program { name: "xml", source: "calls_xml", daemons: Daemons::None, takes_cib: true },
    Program { name: "pacemaker", source: "calls_pacemaker", daemons: Daemons::Pacemaker, takes_cib: true },
    Program { name: "corosync", source: "calls_corosync", daemons: Daemons::Corosync, takes_cib: false },
    Program { name: "socket", source: "calls_corosync", daemons: Daemons::CorosyncWithSockets, takes_cib: false },
];

/// Measures the calls of all programs, or those of the program named `only`.
pub(super) fn measure(seconds: u32, only: &str, stage: &Stage) -> Result<Table> {
    let mut programs = Vec::new();
    for program in PROGRAMS.iter().filter(|program| only.is_empty() || only == program.name) {
        programs.push((program, compile_program(program.source)?));
    }
    if programs.is_empty() {
        return Err(format!("ONLY: there are no calls named {only}; make suites lists the measurements"));
    }
    let cibs = RESOURCES.into_iter().map(write_cib).collect::<Result<Vec<_>>>()?;

    Table::lowest_in_turns("resource", |side| {
        let mut figures = Vec::new();
        for (program, binary) in &programs {
            let host = pacemaker::boot(&[execd::AGENTS]).map_err(|error| format!("no virtual host: {error}"))?;
            execd::add_agent(&host)?;
            fenced::add_agent(&host)?;
            let daemons = start_daemons(&host, program.daemons, side, stage);
            let _daemons = daemons.map_err(|error| format!("no daemons: {error}"))?;

            let libraries = side.choose(None, Some(own_library_path(stage)?));
            let inputs = cibs.iter().filter(|_| program.takes_cib).map(|arguments| &arguments[..]);
            for input in [&[][..]].into_iter().chain(inputs) {
                let mut command = host.command("timeout");
                command.envs(libraries.iter().map(|path| ("LD_LIBRARY_PATH", path)));
                command.arg((TIMEOUT * seconds.max(1)).to_string()).arg(binary);
                command.arg((f64::from(seconds) * SHARE).to_string()).args(input);

                let measured = Figure::parse_all(&run::output(&mut command)?);
                if program.daemons == Daemons::CorosyncWithSockets {
                    figures.extend(measured.into_iter().map(|figure| figure.prefixed("sockets")));
                } else {
                    figures.extend(measured);
                }
            }
        }
        Ok(figures)
    })
}

/// Saves the CIB of three nodes with this number of resources. Returns the arguments that pass it to a program.
fn write_cib(resources: usize) -> Result<[String; 2]> {
    let cluster = Shape { kind: Kind::Primitives, resources, nodes: 3, situation: Situation::Settled };
    let file = layout::target()?.join(format!("bench/calls-{resources}.xml"));
    fs::write(&file, cluster.cib(Release::default())).map_err(|error| format!("{}: {error}", file.display()))?;
    Ok([file.display().to_string(), resources.to_string()])
}

/// Starts one side's daemons.
fn start_daemons(host: &Host, daemons: Daemons, side: Side, stage: &Stage) -> io::Result<Vec<Running>> {
    if daemons == Daemons::None {
        return Ok(Vec::new());
    }

    if side == Side::Systole {
        for path in [REFERENCE_DAEMON, CIB_MANAGER_PATH, EXECUTOR_PATH, FENCER_PATH] {
            let name = Path::new(path).file_name().unwrap_or_default().to_string_lossy();
            pacemaker::replace(host, path, &stage.program(&name))?;
        }
    }

    let setting = if daemons == Daemons::CorosyncWithSockets { "qb_ipc_type: socket" } else { "" };
    let corosync = pacemaker::corosync_with(host, REFERENCE_DAEMON, setting)?;
    if daemons != Daemons::Pacemaker {
        // Corosync listens before it has formed a ring, and refuses calls until then.
        let is_quorate = || pacemaker::shell(host, "corosync-quorumtool -s").success().then_some(());
        poll(pacemaker::TIMEOUT, is_quorate).ok_or_else(|| io::Error::other("Corosync has no quorum"))?;
        return Ok(vec![corosync]);
    }

    let manager = pacemaker::cib_manager(host, CIB_MANAGER_PATH, Stdio::null())?;
    pacemaker::await_changes(host)?;
    Ok(vec![
        corosync,
        manager,
        pacemaker::executor(host, EXECUTOR_PATH)?,
        pacemaker::fencer(host, FENCER_PATH, &["-c"])?,
    ])
}
