//! The connection to the attribute daemon.

use crate::{
    machine::Machine,
    queues::{Queue, RETRY_DELAY},
};
use core_controller::Controller;
use core_xml::Document;
use pacemaker_client::attributes::{AsyncClient, Command, Error};
use std::{
    rc::Rc,
    time::{Duration, Instant},
};
use sys_pacemaker_daemon::CALL_TIMEOUT;

/// Time after which the controller learns that a change is not accepted.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Sends queued changes to the attribute daemon in order, forever. Reconnects and repeats a change until it is
/// acknowledged, so that none gets lost during a restart.
pub(crate) async fn serve(machine: Rc<Machine>, changes: Rc<Queue<Document>>) {
    let mut daemon: Option<AsyncClient> = None;
    loop {
        let change = changes.next().await;
        let mut deadline = Instant::now() + TIMEOUT;
        loop {
            if let Some(known) = &daemon
                && deliver(known, &change).await
            {
                break;
            }

            daemon = AsyncClient::connect_with(machine.buffer, CALL_TIMEOUT).await.ok();
            if let Some(new) = &daemon
                && deliver(new, &change).await
            {
                break;
            }

            daemon = None;
            if Instant::now() >= deadline {
                machine.handle(Controller::handle_attributes_unreachable);
                deadline = Instant::now() + TIMEOUT;
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
}

/// Returns whether the daemon has replied to a change. What it has refused, it would refuse again.
async fn deliver(daemon: &AsyncClient, change: &Document) -> bool {
    !matches!(daemon.command(Command::Message(change)).await, Err(Error::Connection(_)))
}
