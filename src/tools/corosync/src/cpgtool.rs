//! `corosync-cpgtool`: lists the CPG groups and their members.

use crate::{
    cfgtool::{connect, list_addresses},
    daemon::Deadline,
    tool::{Explain, Outcome, Output, Tool, escaped},
};
use clap::Parser;
use core_corosync_messages::cpg::{GroupName, ipc::iteration};
use core_types::{CsError, text::from_bytes};
use corosync_client::cpg::Cpg;

/// Lists corosync's closed process groups (CPG), and the processes in them.
#[derive(Debug, Parser)]
#[command(name = "corosync-cpgtool", args_override_self = true)]
pub(crate) struct Arguments {
    /// Print one line for each process, and separate its fields with CHARACTER
    #[arg(short, value_name = "CHARACTER", allow_hyphen_values = true)]
    delimiter: Option<String>,
    /// Print the names of groups as they are, without escapes such as \x00
    #[arg(short)]
    exact: bool,
    /// Print only the names of the groups
    #[arg(short)]
    names: bool,
}

/// A process in a group.
struct Entry {
    group: String,
    node: u32,
    process: u32,
}

impl Arguments {
    /// Returns the processes of all groups, or with `-n` one entry for each group.
    fn read_entries(&self, cpg: &Cpg) -> Outcome<Vec<Entry>> {
        let kind = if self.names { iteration::NAME_ONLY } else { iteration::ALL };
        let handle = cpg.iteration_initialize(kind, None).or_numbered("Cannot initialize cpg iterator error")?;
        let name = |group: GroupName| {
            let bytes = group.get().unwrap_or_default();
            if self.exact { from_bytes(bytes).into_owned() } else { escaped(bytes) }
        };
        let mut entries = Vec::new();
        loop {
            match cpg.iteration_next(handle) {
                Ok((group, node, process)) => entries.push(Entry { group: name(group), node, process }),
                Err(CsError::NoSections) => return Ok(entries),
                Err(error) => return Err(error).or_numbered("cpg iteration error"),
            }
        }
    }
}

impl Tool for Arguments {
    fn run(self, output: &mut Output) -> Outcome {
        let _deadline = Deadline::start();
        let entries = self.read_entries(&Cpg::connect().or_numbered("Could not initialize corosync cpg API error")?)?;
        match (self.names, self.delimiter.and_then(|text| text.chars().next())) {
            (true, None) => entries.iter().for_each(|entry| output.line(&entry.group)),
            (true, Some(mark)) => {
                output.line(entries.iter().map(|entry| format!("{}{mark}", entry.group)).collect::<String>());
            }
            (false, Some(mark)) => {
                output.line(format_args!("GRP_NAME{mark}PID{mark}NODEID"));
                for Entry { group, node, process } in entries {
                    output.line(format_args!("{group}{mark}{process}{mark}{node}"));
                }
            }
            (false, None) => {
                let cfg = connect()?;
                output.line("Group Name\t       PID\t   Node ID");
                for members in entries.chunk_by(|one, next| one.group == next.group) {
                    output.line(&members[0].group);
                    for Entry { node, process, .. } in members {
                        let addresses = list_addresses(&cfg, *node).unwrap_or_default();
                        output.line(format_args!("\t\t{process:10}\t{node:10} ({addresses})"));
                    }
                }
            }
        }
        Ok(())
    }
}
