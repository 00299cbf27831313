//! Command-line tools of pacemaker. Each one is a link to this executable.
//!
//! Only the link's name selects the tool, so that a sudo rule for one tool permits no other. Options, output and exit codes are
//! those of the reference's `tools/` in the host's release. Options of later releases work in earlier ones where they can.
#![forbid(unsafe_code)]

mod attrd_updater;
mod base;
mod cluster;
mod crm_attribute;
mod crm_node;

use base::run;
use core_messages::exit;
use core_types::text::from_vec;
use crm_attribute::shortcuts;
use std::process::ExitCode;

/// Runs a tool with a command line, and returns its exit code.
type Main = fn(&[String]) -> u8;

const TOOLS: [(&str, Main); 5] = [
    ("attrd_updater", run::<attrd_updater::Arguments>),
    ("crm_attribute", run::<crm_attribute::Arguments>),
    ("crm_master", run::<shortcuts::Master>),
    ("crm_node", run::<crm_node::Arguments>),
    ("crm_standby", run::<shortcuts::Standby>),
];

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args_os().map(|word| from_vec(word.into_encoded_bytes())).collect();
    let name = words.first().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    if let Some((_, main)) = TOOLS.iter().find(|(tool, _)| *tool == name) {
        return main(&words).into();
    }
    let tools = TOOLS.map(|(tool, _)| tool).join(", ");
    sys_os::print_error(format_args!("{name}: call this program through a link with the name of a tool: {tools}\n"));
    exit::USAGE.into()
}
