//! `make playground`: runs a cluster of virtual nodes until the user leaves its prompt.
//!
//! The console stays in the user's namespaces. The [`server`] owns the nodes, and is the first process of a PID namespace whose
//! files are all in memory. It exits when the pipe from the console closes, and the kernel then removes everything. There is no
//! cleanup code that a signal could skip.
#![forbid(unsafe_code)]

#[macro_use]
extern crate xtask;

pub mod cib_file;
mod console;
pub mod demo;
mod page;
pub mod rehearsal;
pub mod server;
pub mod setup;

use console::Console;
pub use console::PROMPT;
use std::{
    io::{BufRead, BufReader, Write},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};
use virtual_hosts::lan;
use xtask::{Result, layout, packages, stage};

/// The options of `make playground`.
#[derive(clap::Args)]
pub struct Options {
    /// Rehearse the cluster in this CIB file, with stubs for its agents.
    #[arg(long, default_value = "")]
    cib: String,
    /// The playground to start, or to attach to if it runs.
    #[arg(long, default_value = "default")]
    name: String,
    /// Run the files that are staged in this directory, without building.
    #[arg(long)]
    stage: Option<PathBuf>,
}

/// Starts a playground and shows its prompt. If it already runs, only shows another prompt.
pub fn playground(options: &Options) -> Result<()> {
    if let Some(reason) = lan::missing_rights() {
        return Err(format!("can't start virtual nodes: {reason}. The playground needs root with CAP_SYS_ADMIN"));
    }

    let console = Console::new(&options.name);
    if console.has_server() {
        if !options.cib.is_empty() {
            return Err("a playground is already running; quit it before you load a CIB".to_owned());
        }
        println!("Attached to the running playground. It keeps running when you leave this prompt.");
        return console.run();
    }

    // An unusable file is reported before the build, which takes minutes.
    packages::for_playground()?;
    let cib = if options.cib.is_empty() { None } else { Some(load(Path::new(&options.cib))?) };
    let stage = match &options.stage {
        Some(stage) => stage.canonicalize().map_err(|error| format!("{}: {error}", stage.display()))?,
        None => stage::build_and_stage_for_playground()?.root,
    };

    let mut server = spawn_server(&options.name, &stage)?;
    let outcome = await_cluster(&mut server, cib).and_then(|()| console.run());

    // This closes the server's standard input first.
    server.wait().map_err(|error| format!("the playground's server: {error}"))?;
    outcome.inspect(|()| println!("The playground has been removed."))
}

/// Returns the text of a CIB file that can be rehearsed, and prints how the rehearsal will differ from it.
fn load(path: &Path) -> Result<String> {
    let describe = |cause| format!("can't rehearse {}: {cause}", path.display());
    let cib = cib_file::read(path).map_err(describe)?;
    let setup = rehearsal::plan(&cib).map_err(describe)?;
    cib_file::validate(&setup.cib).map_err(|cause| describe(format!("with stubs, {cause}")))?;

    println!("Rehearsing {}. Every agent, fence device and alert is a stub.", path.display());
    setup.notes.iter().for_each(|note| println!("note: {note}"));
    Ok(cib)
}

/// Starts the server in its own session, so that the terminal's signals reach only the console.
fn spawn_server(name: &str, stage: &Path) -> Result<Child> {
    let mut command = Command::new("setsid");
    command.args(server::WITHOUT_MACHINE_RIGHTS).args(["unshare", "--pid", "--fork", "--kill-child"]);
    command.arg(layout::program()?).args(["playground-server", name]).arg(stage);
    command.env_clear().envs(sandbox::nodes::ENVIRONMENT).current_dir("/");
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().map_err(|error| format!("setsid: {error}"))
}

/// Sends the user's CIB to the server, and prints its progress until the cluster runs. Each of its steps has a timeout.
fn await_cluster(server: &mut Child, cib: Option<String>) -> Result<()> {
    let input = server.stdin.as_mut().expect("the input is a pipe");
    writeln!(input, "{}", serde_json::Value::from(cib)).map_err(|error| format!("the playground's server: {error}"))?;

    let output = server.stdout.as_mut().expect("the output is a pipe");
    for line in BufReader::new(output).lines().map_while(std::io::Result::ok) {
        if line == server::READY {
            return Ok(());
        }
        println!("{line}");
    }
    Err("the playground did not start".to_owned())
}
