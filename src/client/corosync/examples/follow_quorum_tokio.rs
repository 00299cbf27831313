//! Prints the members of this node's partition and whether it is quorate, now and after each change, until Corosync exits.

use corosync_client::{CsError, tokio::Quorum};
use std::{convert::Infallible, process::ExitCode};

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let Err(error) = follow().await;
    eprintln!("{error}");
    ExitCode::FAILURE
}

async fn follow() -> Result<Infallible, CsError> {
    let quorum = Quorum::connect().await?;
    quorum.track().await?;

    loop {
        let membership = quorum.next_membership().await?;
        println!("members {:?}, quorate: {}", membership.members, membership.is_quorate);
    }
}
