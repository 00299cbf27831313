//! The command-line tools of corosync. Each one is a link to this executable.
//!
//! Only the link's name selects the tool, so that a sudo rule for one tool permits no other. Options, output and exit statuses
//! are those of the reference's `tools/`.
#![forbid(unsafe_code)]

mod cfgtool;
mod cmapctl;
mod cpgtool;
mod daemon;
mod keygen;
mod quorumtool;
mod tool;

use clap_complete::CompleteEnv;
use core_types::{COMPLETION_VARIABLE, text::from_vec};
use std::{os::unix::ffi::OsStringExt, process::ExitCode};
use tool::Tool;

/// A tool of the executable.
struct Entry {
    name: &'static str,
    /// Runs it with a command line, and returns its exit status.
    run: fn(&[String]) -> u8,
    options: fn() -> clap::Command,
}

impl Entry {
    const fn of<T: Tool>(name: &'static str) -> Entry {
        Entry { name, run: tool::run::<T>, options: T::command }
    }

    /// Returns the tool that a path names.
    fn at(path: &str) -> Option<&'static Entry> {
        TOOLS.iter().find(|tool| Some(tool.name) == path.rsplit('/').next())
    }
}

static TOOLS: [Entry; 5] = [
    Entry::of::<cfgtool::Arguments>("corosync-cfgtool"),
    Entry::of::<cmapctl::Arguments>("corosync-cmapctl"),
    Entry::of::<cpgtool::Arguments>("corosync-cpgtool"),
    Entry::of::<keygen::Arguments>("corosync-keygen"),
    Entry::of::<quorumtool::Arguments>("corosync-quorumtool"),
];

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args_os().map(|word| from_vec(word.into_vec())).collect();
    let name = words.first().map_or("", String::as_str);
    if let Some(tool) = Entry::at(name) {
        return (tool.run)(&words).into();
    }
    if let Some(tool) = words.iter().find_map(|word| Entry::at(word)) {
        CompleteEnv::with_factory(tool.options).var(COMPLETION_VARIABLE).bin(tool.name).complete();
    }
    let tools = TOOLS.each_ref().map(|tool| tool.name).join(", ");
    sys_os::print_error(format_args!("{name}: call this program through a link with the name of a tool: {tools}\n"));
    ExitCode::FAILURE
}
