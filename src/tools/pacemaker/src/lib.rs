//! Command-line tools of pacemaker. Each one but `crm_simulate` is a link to one executable.
//!
//! Options, output and exit codes are those of the reference's `tools/` in the host's release. Options of later releases work
//! in earlier ones where they can.
#![forbid(unsafe_code)]

mod attrd_updater;
mod base;
mod cibadmin;
mod cluster;
mod completion;
mod crm_attribute;
mod crm_diff;
mod crm_error;
mod crm_failcount;
mod crm_mon;
mod crm_node;
mod crm_report;
mod crm_resource;
mod crm_rule;
mod crm_shadow;
pub mod crm_simulate;
mod crm_ticket;
mod crm_verify;
mod crmadmin;
mod iso8601;
mod stonith_admin;

use base::{Tool, options_of, run};
use core_messages::exit;
use crm_attribute::shortcuts;
use pacemaker_admin::agents;
use sys_os::{LinkedTool, command_line};

const fn linked<T: Tool>() -> LinkedTool<clap::Command> {
    LinkedTool { name: T::NAME, run: run::<T>, options: options_of::<T> }
}

static TOOLS: [LinkedTool<clap::Command>; 18] = [
    linked::<attrd_updater::Arguments>(),
    linked::<cibadmin::Arguments>(),
    linked::<crm_attribute::Arguments>(),
    linked::<crm_diff::Arguments>(),
    linked::<crm_error::Arguments>(),
    linked::<crm_failcount::Arguments>(),
    linked::<shortcuts::Master>(),
    linked::<crm_mon::Arguments>(),
    linked::<crm_node::Arguments>(),
    linked::<crm_resource::Arguments>(),
    linked::<crm_rule::Arguments>(),
    linked::<crm_shadow::Arguments>(),
    linked::<shortcuts::Standby>(),
    linked::<crm_ticket::Arguments>(),
    linked::<crm_verify::Arguments>(),
    linked::<crmadmin::Arguments>(),
    linked::<iso8601::Arguments>(),
    linked::<stonith_admin::Arguments>(),
];

/// Runs `crm_simulate` with this process's command line, and returns its exit code.
#[must_use]
pub fn run_simulator() -> u8 {
    completion::serve(options_of::<crm_simulate::Arguments>);
    run::<crm_simulate::Arguments>(&command_line())
}

/// Runs the tool that this process is named after, and returns its exit code.
#[must_use]
pub fn run_named() -> u8 {
    if let Some(code) = crm_report::run_if_requested(&command_line()) {
        return code;
    }
    sys_os::run_linked(&TOOLS, |tool| completion::serve(tool.options)).unwrap_or(exit::USAGE)
}
