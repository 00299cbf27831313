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

use core_types::text::from_vec;
use std::{os::unix::ffi::OsStringExt, process::ExitCode};

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args_os().map(|word| from_vec(word.into_vec())).collect();
    let name = words.first().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    ExitCode::from(match name {
        "corosync-cfgtool" => tool::run::<cfgtool::Arguments>(&words),
        "corosync-cmapctl" => tool::run::<cmapctl::Arguments>(&words),
        "corosync-cpgtool" => tool::run::<cpgtool::Arguments>(&words),
        "corosync-keygen" => tool::run::<keygen::Arguments>(&words),
        "corosync-quorumtool" => tool::run::<quorumtool::Arguments>(&words),
        _ => {
            sys_os::print_error(format_args!(
                "{name}: call this program through a link with the name of a tool: corosync-cfgtool, corosync-cmapctl, \
                 corosync-cpgtool, corosync-keygen or corosync-quorumtool\n"
            ));
            1
        }
    })
}
