//! The connection to the fencer.

use crate::{
    machine::Machine,
    queues::{Queue, RETRY_DELAY},
};
use core_messages::fencer::{self, Call, Event, Notification, Options, Request};
use core_types::Level;
use std::{cell::RefCell, collections::BTreeMap, rc::Rc};
use sys_pcmk::{CALL_TIMEOUT, Connection};

/// Name with which the controller registers. The fencer adds its process id.
pub(crate) const CLIENT: &str = "pacemaker-controld";

/// A request to the fencer.
pub(crate) enum Order {
    /// Fence a node. The controller waits for the result with this number.
    Fence(u32, Call),
    /// Exchange the histories of all fencers.
    Synchronize,
}

/// Registers with the fencer and subscribes to fencing events. Returns the connection and the client id, or `None` if a
/// step fails.
async fn connect(buffer: usize) -> Option<(Connection, String)> {
    let (connection, reply) = Connection::open(fencer::NAME, buffer, &fencer::registration(Some(CLIENT))).await?;
    let token = fencer::client_id(&reply)?.to_owned();
    let subscription = fencer::subscription(Event::Fence.name(), true);
    connection.call(2, &subscription, CALL_TIMEOUT).await.ok()?;
    Some((connection, token))
}

/// Sends orders and passes results and fencing events to the controller, forever. If the fencer is lost, reports
/// pending orders as ended without a result, and connects again.
pub(crate) async fn serve(machine: Rc<Machine>, orders: Rc<Queue<Order>>) {
    const FUNCTION: &str = "te_connect_stonith";
    loop {
        let Some((connection, token)) = connect(machine.buffer).await else {
            tokio::time::sleep(RETRY_DELAY).await;
            continue;
        };
        machine.log(Level::Notice, FUNCTION, "Fencer successfully connected");
        // numbers of calls, with those of the controller
        let open: RefCell<BTreeMap<i32, u32>> = RefCell::default();
        let send = async {
            for call in 3.. {
                let sent = match orders.next().await {
                    Order::Fence(number, order) => {
                        open.borrow_mut().insert(call, number);
                        connection.send(call, &order.document(&token, call)).await
                    }
                    Order::Synchronize => {
                        let options = Options::SYNCHRONOUS | Options::BROADCAST;
                        let order = Call { request: Request::History { target: None }, options, timeout: 5 };
                        connection.call(call, &order.document(&token, call), CALL_TIMEOUT).await.map(drop)
                    }
                };
                if sent.is_err() {
                    return;
                }
            }
        };
        let receive = connection.listen(|message| match Notification::of(&message) {
            Some(Notification::Result(call, result)) => {
                let number = open.borrow_mut().remove(&call);
                if let Some(number) = number {
                    machine.handle(|controller, now| controller.fencing_ended(number, Some(&result), now));
                }
            }
            Some(Notification::Event(name, details)) if name == Event::Fence.name() => {
                machine.handle(|controller, now| controller.handle_fencing(&details, now));
            }
            _ => {}
        });
        tokio::select! {
            () = send => {}
            () = receive => {}
        }
        machine.log(Level::Critical, "tengine_stonith_connection_destroy", "Fencing daemon connection failed");
        for number in open.take().into_values() {
            machine.handle(|controller, now| controller.fencing_ended(number, None, now));
        }
    }
}
