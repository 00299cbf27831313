//! Prints the members of this node's partition and whether it is quorate, now and after each change, until Corosync exits.

use corosync_client::{CsError, tokio::Quorum};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), CsError> {
    let quorum = Quorum::connect().await?;
    quorum.track().await?;

    loop {
        let membership = quorum.next_membership().await?;
        println!("members {:?}, quorate: {}", membership.members, membership.is_quorate);
    }
}
