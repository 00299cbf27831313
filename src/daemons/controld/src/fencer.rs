//! The connection to the fencer. The controller numbers and times its calls itself, because a request to fence begins before there
//! is a connection.

use crate::{
    machine::Machine,
    queues::{Queue, RETRY_DELAY},
};
use core_controller::Controller;
use core_messages::fencer::{self, Call, Notification};
use core_types::Level;
use pacemaker_client::{
    CallId,
    fencer::{AsyncClient, Event, Topic},
};
use std::rc::Rc;

/// Name with which the controller registers. The fencer adds its process id.
pub(crate) const CLIENT: &str = "pacemaker-controld";
/// The notifications that the controller needs.
const TOPICS: [Topic; 2] = [Topic::Fence, Topic::HistorySynchronized];

/// The controller's requests with their call ids.
#[derive(Default)]
pub(crate) struct Fencer(Queue<(i32, Call)>);

impl Fencer {
    /// Queues a request for the current connection.
    pub(crate) fn send(&self, id: i32, call: Call) {
        self.0.push((id, call));
    }

    /// Sends requests and passes the fencer's messages to the controller, forever. Connects again if the fencer is lost.
    pub(crate) async fn serve(self: Rc<Fencer>, machine: Rc<Machine>) {
        loop {
            let Ok(connection) = AsyncClient::connect_with(CLIENT, machine.buffer, &TOPICS).await else {
                tokio::time::sleep(RETRY_DELAY).await;
                continue;
            };
            machine.log(Level::Notice, "te_connect_stonith", "Fencer successfully connected");
            // the controller has given up the requests for the former connection
            self.0.take_latest();
            machine.handle(Controller::handle_fencer_connected);
            let send = async {
                loop {
                    let (id, call) = self.0.next().await;
                    if connection.send_with_id(CallId(id), &call).await.is_err() {
                        return;
                    }
                }
            };
            let receive = async {
                while let Ok(event) = connection.next_event().await {
                    if let Some(message) = message_for_controller(event) {
                        machine.handle(|controller, now| controller.handle_fencer_message(message, now));
                    }
                }
            };
            tokio::select! {
                () = send => {}
                () = receive => {}
            }
            machine.logger().log_closed(fencer::NAME);
            machine.log(Level::Critical, "tengine_stonith_connection_destroy", "Fencing daemon connection failed");
            machine.handle(Controller::handle_fencer_lost);
        }
    }
}

/// Converts an event of the session, which awaits none of the controller's calls.
fn message_for_controller(event: Event) -> Option<Notification> {
    match event {
        Event::OtherResult { call, result } => Some(Notification::Result(call.0, result)),
        Event::TimeoutUpdate { call, seconds, .. } => Some(Notification::Timeout(call.0, fencer::decode_time(seconds))),
        Event::Notification { topic, details } => Some(Notification::Event(topic.name().to_owned(), details)),
        Event::OtherNotification { .. } | Event::Finished { .. } => None,
    }
}
