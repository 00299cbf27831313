//! The command-line tools of corosync. Each one is a link to this executable.
//!
//! Options, output and exit statuses are those of the reference's `tools/`.
#![forbid(unsafe_code)]

mod cfgtool;
mod cmapctl;
mod cpgtool;
mod daemon;
mod keygen;
mod quorumtool;
mod tool;

use clap_complete::CompleteEnv;
use core_types::COMPLETION_VARIABLE;
use std::process::ExitCode;
use sys_os::LinkedTool;
use tool::Tool;

const fn linked<T: Tool>(name: &'static str) -> LinkedTool<clap::Command> {
    LinkedTool { name, run: tool::run::<T>, options: T::command }
}

static TOOLS: [LinkedTool<clap::Command>; 5] = [
    linked::<cfgtool::Arguments>("corosync-cfgtool"),
    linked::<cmapctl::Arguments>("corosync-cmapctl"),
    linked::<cpgtool::Arguments>("corosync-cpgtool"),
    linked::<keygen::Arguments>("corosync-keygen"),
    linked::<quorumtool::Arguments>("corosync-quorumtool"),
];

fn main() -> ExitCode {
    let status = sys_os::run_linked(&TOOLS, |tool| {
        CompleteEnv::with_factory(tool.options).var(COMPLETION_VARIABLE).bin(tool.name).complete();
    });
    status.map_or(ExitCode::FAILURE, ExitCode::from)
}
