//! The client whose calls block.

use super::{
    error::Error,
    reply::Reply,
    requests::{self, Order},
    session::{Event, Fencing, Session},
};
use crate::{
    blocking::Driver,
    daemon::Daemon,
    request::CALL_TIMEOUT,
    session::{CallId, Request},
};
use core_agents::Outcome;
use core_messages::{
    fencer::{Call, Event as Topic, HistoryEntry, NAME, Offer},
    nodes::{self, NodeKey},
};
use core_types::Release;
use std::time::{Duration, Instant};

/// A connection to this host's fencer. Its calls block. The [module](super) has examples.
#[derive(Debug)]
pub struct Client {
    driver: Driver<Session>,
}

impl Client {
    /// Connects and registers. The history shows `name` as the client.
    ///
    /// # Errors
    /// The fencer does not run, refuses this user, or does not answer within two minutes.
    pub fn connect(name: &str) -> Result<Client, Error> {
        Client::connect_within(name, CALL_TIMEOUT)
    }

    /// Does the same with another timeout, which also holds for subscriptions.
    ///
    /// # Errors
    /// As [`Client::connect`].
    pub fn connect_within(name: &str, timeout: Duration) -> Result<Client, Error> {
        register(open(timeout)?, name)
    }

    /// Fences a node, waits for the end and closes the connection. Returns `Ok` only if the node was fenced.
    ///
    /// The order takes a connection of its own, because it may have to tell its result from notifications; see [`Session::fence`].
    ///
    /// # Errors
    /// [`Error::Failed`] if the node was not fenced. After other errors, the fencing may still go on.
    pub fn fence(mut self, order: &Order) -> Result<Outcome, Error> {
        let Fencing { subscription, request } = self.driver.session().fence(order, Instant::now())?;
        if let Some(subscription) = subscription {
            self.driver.call(subscription)?;
        }

        let call = request.call;
        self.driver.send(request)?;
        loop {
            if let Some(end) = self.next_event(None)?.and_then(|event| event.into_end_of(call)) {
                return end;
            }
        }
    }

    /// Returns this host's devices that can fence a node, or all its devices.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub fn devices(&mut self, target: Option<&str>) -> Result<Vec<Offer>, Error> {
        Ok(self.call(requests::devices(target))?.devices())
    }

    /// Returns the fencing of a node, or of all, the newest first. Fencing that has not ended counts as the newest.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub fn history(&mut self, target: Option<&str>) -> Result<Vec<HistoryEntry>, Error> {
        Ok(self.call(requests::history(target))?.sorted_history())
    }

    /// Makes any call, and waits for its reply.
    ///
    /// # Errors
    /// The call has failed, or has no valid reply in time.
    pub fn call(&mut self, call: Call) -> Result<Reply, Error> {
        let request = self.driver.session().call(call)?;
        let id = request.call;
        Reply::read(id, self.driver.call(request)?)?.successful()
    }

    /// Requests the notifications of a topic. The fencer drops a client that does not read them.
    ///
    /// # Errors
    /// The fencer has not acknowledged the request.
    pub fn subscribe(&mut self, topic: Topic) -> Result<(), Error> {
        let request = self.driver.session().subscription(topic.name(), true);
        self.driver.call(request)?;
        Ok(())
    }

    /// Returns the next event; `None` if there is none within `timeout`. Without a timeout, waits until there is one.
    ///
    /// # Errors
    /// The connection has ended, or the fencer has sent an invalid message.
    pub fn next_event(&mut self, timeout: Option<Duration>) -> Result<Option<Event>, Error> {
        Ok(self.driver.next_event(timeout)?)
    }

    /// Returns an iterator that waits for each event. Its last item is an error, such as the end of the connection.
    pub fn events(&mut self) -> impl Iterator<Item = Result<Event, Error>> {
        let mut has_failed = false;
        std::iter::from_fn(move || {
            if has_failed {
                return None;
            }

            let next = self.next_event(None);
            has_failed = next.is_err();
            next.transpose()
        })
    }
}

/// Makes the fencers forget a node that was removed from the cluster. `name` is the client's.
///
/// # Errors
/// As [`Client::connect`].
pub fn forget_node(name: &str, node: NodeKey<'_>, release: Release) -> Result<(), Error> {
    let mut driver = open(CALL_TIMEOUT)?;
    driver.send(Request::new(CallId::NONE, nodes::forget(NAME, node, release), CALL_TIMEOUT))?;

    // The fencer acknowledges no removal. Its reply to the next request shows that it has read this one.
    register(driver, name).map(drop)
}

fn open(timeout: Duration) -> Result<Driver<Session>, Error> {
    Ok(Driver::local(Daemon::connect_within(NAME, 0, timeout)?, Session::new(timeout)))
}

fn register(mut driver: Driver<Session>, name: &str) -> Result<Client, Error> {
    let registration = driver.session().registration(Some(name));
    let welcome = driver.call(registration)?;

    driver.session().handle_welcome(&welcome)?;
    Ok(Client { driver })
}
