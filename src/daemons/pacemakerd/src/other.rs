//! The instance of pacemakerd that may already run.

use core_messages::launcher;
use core_pcmk_ipc::BUFFER_DEFAULT;
use core_xml::Document;
use sys_pcmk::{Connection, exit};

/// Creates a request as the reference's library does.
fn request(task: &str) -> Document {
    let mut request = Document::new("create_request_adv");
    let reference = format!("{task}-pacemakerd-{}", std::process::id());
    for (name, value) in [
        ("origin", "do_pacemakerd_api_call"),
        ("t", "crmd"),
        ("version", core_messages::cib::FEATURE_SET),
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

/// Returns whether another instance answers.
pub(crate) async fn is_running() -> bool {
    Connection::open(launcher::NAME, BUFFER_DEFAULT as usize, &request("ping")).await.is_some()
}

/// Requests the running instance's shutdown, and waits until it closes the connection. Returns the exit code, which is
/// not 0 if there is no instance or it refuses.
pub(crate) async fn stop() -> u8 {
    let Some((connection, _)) = Connection::open(launcher::NAME, BUFFER_DEFAULT as usize, &request("quit")).await
    else {
        sys_os::print_error("Could not request shutdown of existing Pacemaker instance: Connection refused\n");
        return exit::DISCONNECT;
    };
    let mut is_refused = false;
    connection.listen(|answer| is_refused |= !launcher::accepts_stop(&answer)).await;
    if is_refused {
        sys_os::print_error("Could not request shutdown of existing Pacemaker instance: Permission denied\n");
        return DENIED;
    }
    exit::OK
}

/// Exit code for users who may not stop the cluster.
const DENIED: u8 = 4;
