//! Joins a CPG group, sends a message, and prints the group's events until that message has come back.

use corosync_client::cpg::{Cpg, Event};
use corosync_client::{CsError, EventSource, retry};
use std::time::Duration;

/// Time for which Corosync may be busy with a membership change.
const TIMEOUT: Duration = Duration::from_secs(30);

fn main() -> Result<(), CsError> {
    let cpg = retry(TIMEOUT, Cpg::connect)?;
    let own = (retry(TIMEOUT, || cpg.local_node())?, std::process::id());

    let group = "greetings".parse()?;
    retry(TIMEOUT, || cpg.join(group))?;
    cpg.send(b"hello")?;

    for event in cpg.events() {
        match event? {
            Event::Change { group, members, .. } => println!("members of {group}: {}", members.len()),
            Event::Message { nodeid, pid, bytes, .. } => {
                println!("node {nodeid} says {}", bytes.escape_ascii());
                if (nodeid, pid) == own {
                    break;
                }
            }
            Event::Ring { .. } => {}
        }
    }
    Ok(())
}
