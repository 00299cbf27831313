//! The connection to the attribute daemon.

use crate::queues::{Queue, RETRY_DELAY};
use core_messages::attributes;
use core_xml::Document;
use std::rc::Rc;
use sys_pcmk::{CALL_TIMEOUT, Connection};

/// Sends queued changes to the attribute daemon in order, forever. Reconnects and repeats a change until it is
/// acknowledged, so that none gets lost during a restart. `buffer` is the IPC buffer's size in bytes.
pub(crate) async fn serve(buffer: usize, changes: Rc<Queue<Document>>) {
    let mut connection: Option<Connection> = None;
    loop {
        let change = changes.next().await;
        loop {
            if let Some(known) = &connection
                && known.call(1, &change, CALL_TIMEOUT).await.is_ok()
            {
                break;
            }
            connection = Connection::open(attributes::NAME, buffer, &change).await.map(|(new, _)| new);
            if connection.is_some() {
                break;
            }
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }
}
