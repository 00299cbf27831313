//! One node: each daemon alone on a virtual host, with its clients.

use super::table::{Figure, Table};
use harness::hosts::REFERENCE_DAEMON;
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use testkit::daemon::{Daemon, Transport};
use xtask::{
    Result,
    layout::{self, LIBRARIES},
    run,
    stage::Stage,
};

/// Programs of capi-tests/bench; each prints lines `NAME SIZE VALUE`.
const PROGRAMS: [&str; 2] = ["cpg", "cmap"];

/// Time limit of a program: seconds for each second of a figure.
const TIMEOUT: u32 = 60;

pub(super) fn measure(seconds: u32, stage: &Stage) -> Result<Table> {
    Table::in_turns("byte", |side| {
        let program = side.choose(REFERENCE_DAEMON.into(), stage.program("corosync"));
        measure_one(&program, side.choose(None, Some(&stage.libdir)), seconds, stage)
    })
}

/// Starts the corosync daemon `program` on a new host and runs the benchmark clients. Returns their figures, the
/// daemon's memory and the libraries' sizes. `libraries` is `None` for Debian's.
fn measure_one(program: &Path, libraries: Option<&Path>, seconds: u32, stage: &Stage) -> Result<Vec<Figure>> {
    let log = stage.root.with_file_name("bench.log");
    let daemon = Daemon::start(program, libraries, &Transport::Knet.configuration(), &log)
        .map_err(|error| format!("{}: {error}", program.display()))?;
    let mut figures = vec![Figure::without_size("resident KiB at the start", resident_kib(&daemon)?)];
    for name in PROGRAMS {
        let binary = super::compile_program(name)?;
        let duration = seconds.to_string();
        let command = [binary.as_os_str(), duration.as_ref()];
        let outcome =
            daemon.host.run(libraries, TIMEOUT * seconds.max(1), &command).map_err(|error| error.to_string())?;
        if !outcome.success() {
            return Err(format!("bench {name} on {}: {}\n{}", program.display(), outcome.status, outcome.stderr));
        }
        figures.extend(Figure::parse_all(&outcome.stdout));
    }
    figures.push(Figure::without_size("resident KiB at the end", resident_kib(&daemon)?));
    figures.extend(library_sizes(libraries)?);
    Ok(figures)
}

#[allow(clippy::cast_precision_loss)]
fn resident_kib(daemon: &Daemon) -> Result<f64> {
    daemon.resident_kib().map(|kib| kib as f64).map_err(|error| format!("resident memory: {error}"))
}

/// Returns the file size of each of corosync's libraries in a folder, in KiB. `None` stands for Debian's folder.
#[allow(clippy::cast_precision_loss)]
fn library_sizes(libraries: Option<&Path>) -> Result<Vec<Figure>> {
    let folder = libraries.map_or_else(|| PathBuf::from(layout::Layout::default().libdir()), Path::to_owned);
    let size = |(name, version): &(&str, &str)| {
        let major = version.split('.').next().unwrap_or(version);
        let path = folder.join(format!("lib{name}.so.{major}"));
        // as in a package
        let stripped = layout::target()?.join("bench/stripped.so");
        run::run(Command::new("strip").arg("-o").arg(&stripped).arg(&path))?;
        let length = fs::metadata(&stripped).map_err(|error| format!("{}: {error}", path.display()))?.len();
        Ok(Figure::without_size(format!("size of lib{name}, KiB"), length as f64 / 1024.0))
    };
    LIBRARIES.iter().map(size).collect()
}
