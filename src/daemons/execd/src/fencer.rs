//! The connection to the fencer. It is opened for the first fence device and closed when the fencer ends. The results of longer
//! requests arrive as events.

use crate::events::{Event, Events};
use core_agents::Outcome;
use core_executor::{OperationId, lost_reply, no_connection, reduce_to_errno};
use core_messages::fencer::Call;
use core_types::Level;
use pacemaker_client::fencer::{AsyncClient, Error, Event as FencerEvent, Wait};
use pacemaker_client::{CallId, Error as ConnectionError};
use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;
use std::time::Duration;
use sys_pacemaker_daemon::Logger;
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
    fn outcome_of_error(&self, error: &Error, lost: Outcome) -> Outcome {
        let Error::Connection(ConnectionError::TooLong(error)) = error else { return lost };
        self.logger.log(Level::Error, "pcmk__ipc_prepare_iov", &error.to_string());
        no_connection()
    }
}

/// An open connection.
struct Link {
    connection: AsyncClient,
    /// Calls whose results arrive as events.
    waiting: RefCell<HashMap<CallId, OperationId>>,
}

/// Sends a request to the fencer and reports the result to the executor.
pub(crate) async fn send_request(fencer: Rc<Fencer>, id: OperationId, request: Call) {
    let Some(link) = get_or_connect(&fencer).await else { return fencer.report(id, no_connection()) };

    if request.is_synchronous() {
        let answer = match link.connection.call(request).await {
            Ok(reply) => reduce_to_errno(&reply.result.outcome),
            Err(Error::Failed(outcome)) => reduce_to_errno(&outcome),
            Err(error) => fencer.outcome_of_error(&error, lost_reply()),
        };
        fencer.report(id, answer);
        return;
    }

    let Ok((call, sending)) = link.connection.start(request, Wait::default()) else {
        fencer.report(id, no_connection());
        return;
    };
    link.waiting.borrow_mut().insert(call, id);
    if let Err(error) = sending.await
        && link.waiting.borrow_mut().remove(&call).is_some()
    {
        fencer.report(id, fencer.outcome_of_error(&error, no_connection()));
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
            if let Ok(connection) = AsyncClient::connect_with("pacemaker-execd", fencer.buffer, &[]).await {
                let link = Rc::new(Link { connection, waiting: RefCell::default() });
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
    while let Ok(event) = link.connection.next_event().await {
        // The executor fails the calls of a lost connection itself.
        let FencerEvent::Finished { call, result: Ok(result) } = event else { continue };
        let waiting = link.waiting.borrow_mut().remove(&call);
        if let Some(id) = waiting {
            fencer.report(id, result.outcome);
        }
    }

    *fencer.link.lock().await = None;
    fencer.events.add(Event::FencerLost);
}
