//! Joins a CPG group, sends a message, and prints the group's events until that message has come back.

use corosync_client::{CsError, cpg::Event, tokio::Cpg};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), CsError> {
    let cpg = Cpg::connect().await?;
    let own = (cpg.local_node().await?, std::process::id());

    cpg.join("greetings".parse()?).await?;
    cpg.send("hello").await?;

    loop {
        match cpg.next_event().await? {
            Event::Change { group, members, .. } => println!("members of {group}: {}", members.len()),
            Event::Message { nodeid, pid, bytes, .. } => {
                println!("node {nodeid} says {}", bytes.escape_ascii());
                if (nodeid, pid) == own {
                    return Ok(());
                }
            }
            Event::Ring { .. } => {}
        }
    }
}
