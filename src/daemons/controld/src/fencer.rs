//! The connection to the fencer.

use crate::{
    machine::Machine,
    queues::{Queue, RETRY_DELAY},
};
use core_controller::{Controller, FencerPurpose, NoResult};
use core_messages::fencer::{self, Call};
use core_types::Level;
use pacemaker_client::{
    CALL_TIMEOUT, Error,
    fencer::Session,
    session::Request,
    tokio::{Connection, Driver},
};
use pacemaker_controld::{FencerSession, Input};
use std::{cell::RefCell, rc::Rc, time::Instant};

/// The current connection, if there is one.
#[derive(Default)]
pub(crate) struct Fencer(RefCell<Option<Rc<Channel>>>);

impl Fencer {
    /// Queues a request for the current connection. Its time runs from now, even if a hung fencer keeps it from being sent.
    pub(crate) fn send(&self, machine: &Machine, purpose: Option<FencerPurpose>, call: Call) {
        if let Some(channel) = &*self.0.borrow()
            && let Some(request) = channel.driver.with_session(|session| session.post(purpose, call, Instant::now()))
        {
            channel.requests.push(request);
        } else if let Some(purpose) = purpose {
            machine.handle_input(Input::FencerResult(purpose, Err(NoResult::Disconnected)));
        }
    }

    /// Sends requests and passes the fencer's messages to the controller, forever. Connects again if the fencer is lost.
    pub(crate) async fn serve(self: Rc<Fencer>, machine: Rc<Machine>) {
        loop {
            let Ok(channel) = Channel::open(machine.buffer).await.map(Rc::new) else {
                tokio::time::sleep(RETRY_DELAY).await;
                continue;
            };
            machine.log(Level::Notice, "te_connect_stonith", "Fencer successfully connected");
            self.0.replace(Some(channel.clone()));
            machine.handle(Controller::handle_fencer_connected);

            channel.serve(&machine).await;

            self.0.take();
            machine.logger().log_closed(fencer::NAME);
            machine.log(Level::Critical, "tengine_stonith_connection_destroy", "Fencing daemon connection failed");
            for input in channel.driver.with_session(|session| session.close(Instant::now())) {
                machine.handle_input(input);
            }
        }
    }
}

/// A registered connection, and the requests that wait for it.
struct Channel {
    driver: Driver<FencerSession>,
    requests: Queue<Request>,
}

impl Channel {
    /// Connects, registers and subscribes. `buffer` is the size of the IPC buffer in bytes.
    async fn open(buffer: usize) -> Result<Channel, Error> {
        let session = Session::new(CALL_TIMEOUT);
        let registration = session.registration(Some(FencerSession::CLIENT));
        let driver = Driver::local(Connection::connect(fencer::NAME, buffer).await?, FencerSession::new(session));

        let welcome = driver.call(registration).await?;
        driver.with_session(|session| session.inner().handle_welcome(&welcome))?;
        for topic in FencerSession::TOPICS {
            driver.call(driver.with_session(|session| session.inner().subscription(topic.name(), true))).await?;
        }
        Ok(Channel { driver, requests: Queue::default() })
    }

    /// Sends requests and passes events on, until the connection is lost or a request cannot be sent.
    async fn serve(&self, machine: &Machine) {
        let send = async { while self.driver.send(self.requests.next().await).await.is_ok() {} };
        let receive = async {
            while let Ok(input) = self.driver.next_event().await {
                machine.handle_input(input);
            }
        };
        tokio::select! {
            () = send => {}
            () = receive => {}
        }
    }
}
