//! Prints the members of this node's partition and whether it is quorate, now and after each change, until Corosync exits.

use corosync_client::{CsError, quorum::Quorum, retry};
use std::{convert::Infallible, process::ExitCode, time::Duration};

/// Time for which Corosync may be busy with a membership change.
const TIMEOUT: Duration = Duration::from_secs(30);

fn main() -> ExitCode {
    let Err(error) = follow();
    eprintln!("{error}");
    ExitCode::FAILURE
}

fn follow() -> Result<Infallible, CsError> {
    let quorum = retry(TIMEOUT, Quorum::connect)?;
    retry(TIMEOUT, || quorum.track())?;

    loop {
        let membership = quorum.next_membership()?;
        println!("members {:?}, quorate: {}", membership.members, membership.is_quorate);
    }
}
