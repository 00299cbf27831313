//! `make demo` and `make playground`.
#![forbid(unsafe_code)]

use clap::Parser;
use std::{path::PathBuf, process::ExitCode};

/// Runs Systole on virtual nodes on this machine
#[derive(Parser)]
enum Task {
    /// Shows a failover of two nodes.
    Demo,
    /// Runs a cluster with a prompt, until the user leaves it.
    Playground(playground::Options),
    #[command(hide = true)]
    PlaygroundServer { name: String, stage: PathBuf },
}

fn main() -> ExitCode {
    xtask::exit_code(match Task::parse() {
        Task::Demo => playground::demo::demo(),
        Task::Playground(options) => playground::playground(&options),
        Task::PlaygroundServer { name, stage } => playground::server::serve(&name, &stage),
    })
}
