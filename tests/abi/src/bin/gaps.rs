//! `make gaps` and `make store-api`: compares an installed upstream with Systole, or stores its facts for the tests.
#![forbid(unsafe_code)]

use clap::Parser;
use std::{path::PathBuf, process::ExitCode};
use system_abi::gaps::Upstream;
use xtask::{Result, println, stage::Stage};

/// Lists what an installed Corosync and Pacemaker have and Systole lacks
#[derive(Parser)]
struct Arguments {
    /// Store the facts of Pacemaker's headers and libraries for the tests instead.
    #[arg(long)]
    store: bool,
    /// The root directory of a system that has both, with their headers.
    root: PathBuf,
}

fn main() -> ExitCode {
    xtask::exit_code(perform(&Arguments::parse()))
}

fn perform(arguments: &Arguments) -> Result<()> {
    let incomplete = |reason| format!("cannot compare with {}: {reason}", arguments.root.display());
    let upstream = Upstream::at(&arguments.root).map_err(incomplete)?;
    if arguments.store {
        return upstream.store().map(|summary| println!("{summary}"));
    }

    let gaps = upstream.find_gaps(&Stage::under_test()?).map_err(incomplete)?;
    if gaps.is_empty() {
        println!("Systole lacks nothing");
        return Ok(());
    }
    println!("{}", gaps.join("\n"));
    Err(format!("Systole lacks these {} things", gaps.len()))
}
