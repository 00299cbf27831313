//! Command-line tools of pacemaker. Each one but `crm_simulate` is a link to one executable.
//!
//! Only the link's name selects the tool, so that a sudo rule for one tool permits no other. Options, output and exit codes are
//! those of the reference's `tools/` in the host's release. Options of later releases work in earlier ones where they can.
#![forbid(unsafe_code)]

mod agents;
mod attrd_updater;
mod base;
mod cibadmin;
mod cluster;
mod crm_attribute;
mod crm_diff;
mod crm_error;
mod crm_failcount;
mod crm_mon;
mod crm_node;
mod crm_resource;
mod crm_rule;
mod crm_shadow;
pub mod crm_simulate;
mod crm_ticket;
mod crm_verify;
mod crmadmin;
mod iso8601;
mod stonith_admin;

use base::run;
use core_messages::exit;
use core_types::text::from_vec;
use crm_attribute::shortcuts;

/// Runs a tool with a command line, and returns its exit code.
type Main = fn(&[String]) -> u8;

const TOOLS: [(&str, Main); 18] = [
    ("attrd_updater", run::<attrd_updater::Arguments>),
    ("cibadmin", run::<cibadmin::Arguments>),
    ("crm_attribute", run::<crm_attribute::Arguments>),
    ("crm_diff", run::<crm_diff::Arguments>),
    ("crm_error", run::<crm_error::Arguments>),
    ("crm_failcount", run::<crm_failcount::Arguments>),
    ("crm_master", run::<shortcuts::Master>),
    ("crm_mon", run::<crm_mon::Arguments>),
    ("crm_node", run::<crm_node::Arguments>),
    ("crm_resource", run::<crm_resource::Arguments>),
    ("crm_rule", run::<crm_rule::Arguments>),
    ("crm_shadow", run::<crm_shadow::Arguments>),
    ("crm_standby", run::<shortcuts::Standby>),
    ("crm_ticket", run::<crm_ticket::Arguments>),
    ("crm_verify", run::<crm_verify::Arguments>),
    ("crmadmin", run::<crmadmin::Arguments>),
    ("iso8601", run::<iso8601::Arguments>),
    ("stonith_admin", run::<stonith_admin::Arguments>),
];

fn command_line() -> Vec<String> {
    std::env::args_os().map(|word| from_vec(word.into_encoded_bytes())).collect()
}

/// Runs `crm_simulate` with this process's command line, and returns its exit code.
#[must_use]
pub fn run_simulator() -> u8 {
    run::<crm_simulate::Arguments>(&command_line())
}

/// Runs the tool that this process is named after, and returns its exit code.
#[must_use]
pub fn run_named() -> u8 {
    let words = command_line();
    let name = words.first().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    if let Some((_, main)) = TOOLS.iter().find(|(tool, _)| *tool == name) {
        return main(&words);
    }
    let tools = TOOLS.map(|(tool, _)| tool).join(", ");
    sys_os::print_error(format_args!("{name}: call this program through a link with the name of a tool: {tools}\n"));
    exit::USAGE
}
