//! The connection to the attribute daemon.

use crate::{
    machine::Machine,
    queues::{Queue, RETRY_DELAY},
};
use core_controller::Controller;
use core_messages::attributes;
use core_xml::Document;
use std::{
    rc::Rc,
    time::{Duration, Instant},
};
use sys_pacemaker_daemon::{CALL_TIMEOUT, Connection};

/// Time after which the controller learns that a change is not accepted.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Sends queued changes to the attribute daemon in order, forever. Reconnects and repeats a change until it is
/// acknowledged, so that none gets lost during a restart.
pub(crate) async fn serve(machine: Rc<Machine>, changes: Rc<Queue<Document>>) {
    let mut connection: Option<Connection> = None;
    loop {
        let change = changes.next().await;
        let mut deadline = Instant::now() + TIMEOUT;
        loop {
            if let Some(known) = &connection
                && known.call(1, &change, CALL_TIMEOUT).await.is_ok()
            {
                break;
            }
            connection = Connection::open(attributes::NAME, machine.buffer, &change).await.ok().map(|(new, _)| new);
            if connection.is_some() {
                break;
            }
            if Instant::now() >= deadline {
                machine.handle(Controller::handle_attributes_unreachable);
                deadline = Instant::now() + TIMEOUT;
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
}
