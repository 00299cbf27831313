//! The connection to the scheduler.

use crate::{
    machine::Machine,
    queues::{Queue, RETRY_DELAY},
};
use core_controller::Controller;
use core_messages::scheduler;
use core_xml::Document;
use std::rc::Rc;
use sys_pacemaker_daemon::{CALL_TIMEOUT, Connection};
use tokio::task::spawn_local;

/// Minimum size of the IPC buffer in bytes: the scheduler gets the whole CIB, and answers with the transition.
const BUFFER_MIN: usize = 2 << 20;

/// A request for a transition: a reference that the reply repeats, and the CIB.
pub(crate) type PlanRequest = (String, Document);

/// Sends requests to the scheduler and receives transitions, forever. Connects when needed. Reports a lost or failed
/// connection to the controller, which repeats its request.
pub(crate) async fn serve(machine: Rc<Machine>, requests: Rc<Queue<PlanRequest>>) {
    let mut connection: Option<Connection> = None;
    loop {
        let first = requests.next().await;
        // the answers to all earlier ones would be ignored
        let (reference, cib) = requests.take_latest().unwrap_or(first);
        let request = scheduler::plan(&reference, &cib, sys_pacemaker_daemon::release());
        if let Some(known) = &connection
            && known.call(1, &request, CALL_TIMEOUT).await.is_ok()
        {
            continue;
        }
        let buffer = machine.buffer.max(BUFFER_MIN);
        connection = connect_and_send(buffer, &request).await;
        match &connection {
            Some(new) => {
                let (machine, new) = (machine.clone(), new.clone());
                spawn_local(async move {
                    new.listen(|message| handle_plan(&machine, &message)).await;
                    machine.handle(Controller::handle_scheduler_lost);
                });
            }
            None => {
                tokio::time::sleep(RETRY_DELAY).await;
                machine.handle(Controller::handle_scheduler_lost);
            }
        }
    }
}

async fn connect_and_send(buffer: usize, request: &Document) -> Option<Connection> {
    // The reply to this says whether the scheduler reads zlib. bzip2 would delay a new DC's first transition.
    let hello = scheduler::hello(sys_pacemaker_daemon::release());
    let (connection, _) = Connection::open(scheduler::NAME, buffer, &hello).await.ok()?;
    connection.call(2, request, CALL_TIMEOUT).await.ok()?;
    Some(connection)
}

/// Passes the transition graph in a scheduler's reply to the controller. Ignores other messages.
fn handle_plan(machine: &Machine, message: &Document) {
    if let Some((reference, graph, input)) = scheduler::planned_in(message) {
        machine.handle(|controller, now| controller.handle_graph(reference, graph, input, now));
    }
}
