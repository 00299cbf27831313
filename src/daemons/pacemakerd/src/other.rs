//! The instance of pacemakerd that may already run.

use core_messages::launcher::NAME;
use pacemaker_client::{Error, launcher::AsyncClient};
use std::time::Duration;
use sys_pacemaker_daemon::exit;
use tokio::time::timeout;

/// Time in which the running instance must acknowledge a request.
const REPLY_TIMEOUT: Duration = Duration::from_secs(10);
/// Time that `--shutdown` waits for the end. The controller has 20 minutes to stop resources, unless configured otherwise.
const STOP_TIMEOUT: Duration = Duration::from_secs(30 * 60);
/// Exit code for users who may not stop the cluster.
const DENIED: u8 = 4;

/// Returns whether another instance answers.
pub(crate) async fn is_running() -> bool {
    let ping = async { AsyncClient::connect(NAME, REPLY_TIMEOUT).await?.ping().await };
    timeout(REPLY_TIMEOUT, ping).await == Ok(Ok(()))
}

/// Requests the running instance's shutdown, and waits until it closes the connection. Returns the exit code, which is
/// not 0 if there is no instance, it refuses, or it takes too long.
pub(crate) async fn stop() -> u8 {
    let fail = |code, reason| {
        sys_os::print_error(format_args!("Could not request shutdown of existing Pacemaker instance: {reason}\n"));
        code
    };

    let mut other = match timeout(REPLY_TIMEOUT, AsyncClient::connect(NAME, REPLY_TIMEOUT)).await {
        Ok(Ok(other)) => other,
        Ok(Err(_)) => return fail(exit::DISCONNECT, "Connection refused"),
        Err(_) => return fail(exit::TIMEOUT, "Connection timed out"),
    };
    match other.request_stop().await {
        // An instance without running daemons may exit before its answer is read.
        Ok(true) | Err(Error::Disconnected) => {}
        Ok(false) => return fail(DENIED, "Permission denied"),
        Err(Error::TimedOut) => return fail(exit::TIMEOUT, "Connection timed out"),
        Err(_) => return fail(exit::DISCONNECT, "Connection refused"),
    }

    if timeout(STOP_TIMEOUT, other.closed()).await.is_err() {
        sys_os::print_error("Pacemaker is still shutting down after 30 minutes\n");
        return exit::TIMEOUT;
    }
    exit::OK
}
