//! The instance of pacemakerd that may already run.

use core_ipc::BUFFER_DEFAULT;
use core_messages::launcher;
use core_xml::Document;
use std::time::Duration;
use sys_pacemaker_daemon::{Connection, exit};
use tokio::{sync::Notify, time::timeout};

/// Time in which the running instance must acknowledge a request.
const REPLY_TIMEOUT: Duration = Duration::from_secs(10);
/// Time that `--shutdown` waits for the end. The controller has 20 minutes to stop resources, unless configured otherwise.
const STOP_TIMEOUT: Duration = Duration::from_secs(30 * 60);
/// Exit code for users who may not stop the cluster.
const DENIED: u8 = 4;

/// Creates a request as the reference's library does.
fn request(task: &str) -> Document {
    let mut request = Document::new("create_request_adv");
    let reference = format!("{task}-pacemakerd-{}", std::process::id());
    for (name, value) in [
        ("origin", "do_pacemakerd_api_call"),
        ("t", "crmd"),
        ("version", &sys_pacemaker_daemon::release().feature_set().to_string()),
        ("subt", "request"),
        ("reference", &reference),
        ("crm_task", task),
        ("crm_sys_to", launcher::NAME),
        ("crm_sys_from", launcher::NAME),
    ] {
        request.set_attribute(request.root(), name, value);
    }
    request
}

/// Sends a request to the running instance. Returns the connection, or the exit code and the reason of the failure.
async fn send(task: &str) -> Result<Connection, (u8, &'static str)> {
    match timeout(REPLY_TIMEOUT, Connection::open(launcher::NAME, BUFFER_DEFAULT as usize, &request(task))).await {
        Ok(Ok((connection, _))) => Ok(connection),
        Ok(Err(_)) => Err((exit::DISCONNECT, "Connection refused")),
        Err(_) => Err((exit::TIMEOUT, "Connection timed out")),
    }
}

/// Returns whether another instance answers.
pub(crate) async fn is_running() -> bool {
    send("ping").await.is_ok()
}

/// Requests the running instance's shutdown, and waits until it closes the connection. Returns the exit code, which is
/// not 0 if there is no instance, it refuses, or it takes too long.
pub(crate) async fn stop() -> u8 {
    let fail = |code, reason| {
        sys_os::print_error(format_args!("Could not request shutdown of existing Pacemaker instance: {reason}\n"));
        code
    };
    let connection = match send("quit").await {
        Ok(connection) => connection,
        Err((code, reason)) => return fail(code, reason),
    };
    let refused = Notify::new();
    let ended = connection.listen(|answer| {
        if !launcher::accepts_stop(&answer) {
            refused.notify_one();
        }
    });
    tokio::select! {
        () = refused.notified() => fail(DENIED, "Permission denied"),
        () = ended => exit::OK,
        () = tokio::time::sleep(STOP_TIMEOUT) => {
            sys_os::print_error("Pacemaker is still shutting down after 30 minutes\n");
            exit::TIMEOUT
        }
    }
}
