//! The connection to the fencer.

use crate::{
    machine::Machine,
    queues::{Queue, RETRY_DELAY},
};
use core_controller::Controller;
use core_messages::fencer::{self, Call, Event};
use core_types::Level;
use std::rc::Rc;
use sys_pacemaker_daemon::FencerClient;

/// Name with which the controller registers. The fencer adds its process id.
pub(crate) const CLIENT: &str = "pacemaker-controld";
/// The events that the controller needs.
const EVENTS: [Event; 2] = [Event::Fence, Event::HistorySynchronized];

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
            let Some(connection) = FencerClient::connect(CLIENT, machine.buffer, &EVENTS).await else {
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
                    if connection.send(id, &call).await.is_err() {
                        return;
                    }
                }
            };
            let receive = connection
                .listen(|message| machine.handle(|controller, now| controller.handle_fencer_message(&message, now)));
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
