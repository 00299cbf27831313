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
mod completion;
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

use base::{Tool, options_of, run};
use core_messages::exit;
use core_types::text::from_vec;
use crm_attribute::shortcuts;

/// A tool of the executable.
struct Entry {
    name: &'static str,
    /// Runs it with a command line, and returns its exit code.
    run: fn(&[String]) -> u8,
    options: fn() -> clap::Command,
}

impl Entry {
    const fn of<T: Tool>() -> Entry {
        Entry { name: T::NAME, run: run::<T>, options: options_of::<T> }
    }

    /// Returns the tool that a path names.
    fn at(path: &str) -> Option<&'static Entry> {
        TOOLS.iter().find(|tool| Some(tool.name) == path.rsplit('/').next())
    }
}

static TOOLS: [Entry; 18] = [
    Entry::of::<attrd_updater::Arguments>(),
    Entry::of::<cibadmin::Arguments>(),
    Entry::of::<crm_attribute::Arguments>(),
    Entry::of::<crm_diff::Arguments>(),
    Entry::of::<crm_error::Arguments>(),
    Entry::of::<crm_failcount::Arguments>(),
    Entry::of::<shortcuts::Master>(),
    Entry::of::<crm_mon::Arguments>(),
    Entry::of::<crm_node::Arguments>(),
    Entry::of::<crm_resource::Arguments>(),
    Entry::of::<crm_rule::Arguments>(),
    Entry::of::<crm_shadow::Arguments>(),
    Entry::of::<shortcuts::Standby>(),
    Entry::of::<crm_ticket::Arguments>(),
    Entry::of::<crm_verify::Arguments>(),
    Entry::of::<crmadmin::Arguments>(),
    Entry::of::<iso8601::Arguments>(),
    Entry::of::<stonith_admin::Arguments>(),
];

fn command_line() -> Vec<String> {
    std::env::args_os().map(|word| from_vec(word.into_encoded_bytes())).collect()
}

/// Runs `crm_simulate` with this process's command line, and returns its exit code.
#[must_use]
pub fn run_simulator() -> u8 {
    completion::serve(options_of::<crm_simulate::Arguments>);
    run::<crm_simulate::Arguments>(&command_line())
}

/// Runs the tool that this process is named after, and returns its exit code.
#[must_use]
pub fn run_named() -> u8 {
    let words = command_line();
    let name = words.first().map_or("", String::as_str);
    if let Some(tool) = Entry::at(name) {
        return (tool.run)(&words);
    }
    if let Some(tool) = words.iter().find_map(|word| Entry::at(word)) {
        completion::serve(tool.options);
    }
    let tools = TOOLS.each_ref().map(|tool| tool.name).join(", ");
    sys_os::print_error(format_args!("{name}: call this program through a link with the name of a tool: {tools}\n"));
    exit::USAGE
}
