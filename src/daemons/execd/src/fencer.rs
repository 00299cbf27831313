//! The connection to the fencer. It is opened for the first fence device and closed when the fencer ends. The results of longer
//! requests arrive as events.

use crate::events::{Event, Events};
use core_agents::Outcome;
use core_executor::{OperationId, decode_result, decode_sync_reply, lost_reply, no_connection};
use core_messages::fencer::Call;
use core_types::Level;
use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;
use sys_pacemaker_daemon::{CallError, FencerClient, Logger};
use tokio::sync::Mutex;
use tokio::task::spawn_local;

/// Number of connection attempts and the pause between them. The fencer may still be starting.
const ATTEMPTS: u32 = 10;
const PAUSE: Duration = Duration::from_secs(2);

/// The connection to the fencer.
pub(crate) struct Fencer {
    link: Mutex<Option<Rc<Link>>>,
    /// Size of the IPC buffer, in bytes.
    buffer: usize,
    events: Rc<Events>,
    logger: Rc<Logger>,
}

impl Fencer {
    pub(crate) fn new(buffer: usize, events: Rc<Events>, logger: Rc<Logger>) -> Fencer {
        Fencer { link: Mutex::default(), buffer, events, logger }
    }

    /// Queues the result of an operation on a fence device as an event for the executor.
    fn report(&self, id: OperationId, answer: Outcome) {
        self.events.add(Event::Fenced(id, answer));
    }

    /// Returns the result of a request that was not answered: `lost` if the connection is lost, or "not connected" if
    /// the request is too long, which is logged.
    fn outcome_of_error(&self, error: CallError, lost: Outcome) -> Outcome {
        match error {
            CallError::TooLong(error) => {
                self.logger.log(Level::Error, "pcmk__ipc_prepare_iov", &error.to_string());
                no_connection()
            }
            _ => lost,
        }
    }
}

/// An open connection.
struct Link {
    connection: FencerClient,
    last_call: Cell<i32>,
    /// Calls whose results arrive as events.
    waiting: RefCell<HashMap<i32, OperationId>>,
}

/// Sends a request to the fencer and reports the result to the executor.
pub(crate) async fn send_request(fencer: Rc<Fencer>, id: OperationId, request: Call) {
    let Some(link) = get_or_connect(&fencer).await else { return fencer.report(id, no_connection()) };
    link.last_call.set(link.last_call.get().checked_add(1).unwrap_or(1));
    let call = link.last_call.get();
    if request.is_synchronous() {
        let answer = match link.connection.call(call, &request).await {
            Ok(reply) => decode_sync_reply(&reply).filter(|(answered, _)| *answered == call).map(|(_, answer)| answer),
            Err(error) => Some(fencer.outcome_of_error(error, lost_reply())),
        };
        fencer.report(id, answer.unwrap_or_else(lost_reply));
    } else {
        link.waiting.borrow_mut().insert(call, id);
        if let Err(error) = link.connection.send(call, &request).await
            && link.waiting.borrow_mut().remove(&call).is_some()
        {
            fencer.report(id, fencer.outcome_of_error(error, no_connection()));
        }
    }
}

/// Returns the connection, after opening it if necessary. Logs an error and returns `None` after [`ATTEMPTS`] failed
/// attempts.
async fn get_or_connect(fencer: &Rc<Fencer>) -> Option<Rc<Link>> {
    let mut kept = fencer.link.lock().await;
    if kept.is_none() {
        for attempt in 0..ATTEMPTS {
            if attempt > 0 {
                tokio::time::sleep(PAUSE).await;
            }
            if let Some(connection) = FencerClient::connect("pacemaker-execd", fencer.buffer, &[]).await {
                let link = Rc::new(Link { connection, last_call: Cell::new(1), waiting: RefCell::default() });
                spawn_local(listen(fencer.clone(), link.clone()));
                *kept = Some(link);
                break;
            }
        }
        if kept.is_none() {
            let text = format!("Could not connect to fencer in {ATTEMPTS} attempts");
            fencer.logger.log(Level::Error, "get_stonith_connection", &text);
        }
    }
    kept.clone()
}

/// Reports the results of asynchronous calls until the connection is lost. Then forgets the connection and reports its
/// loss.
async fn listen(fencer: Rc<Fencer>, link: Rc<Link>) {
    let report = |event| {
        let answer = decode_result(&event);
        let waiting = answer.and_then(|(call, answer)| Some((link.waiting.borrow_mut().remove(&call)?, answer)));
        if let Some((id, answer)) = waiting {
            fencer.report(id, answer);
        }
    };
    link.connection.listen(report).await;
    *fencer.link.lock().await = None;
    fencer.events.add(Event::FencerLost);
}
