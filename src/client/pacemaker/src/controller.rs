//! The client of this host's controller: asks about nodes and the DC, and has histories forgotten.
//!
//! [`Client`] blocks, and `AsyncClient` needs the feature `tokio`. The user must be root or in the group `haclient`.
//!
//! ```no_run
//! use pacemaker_client::{Error, controller::Client};
//! use std::time::Duration;
//!
//! let dc = Client::connect_within(Duration::from_secs(5))?.ping(None)?;
//! println!("the DC is {}, and its state is {}", dc.host, dc.state);
//! # Ok::<(), Error>(())
//! ```
//!
//! Counterpart: `lib/common/ipc_controld.c` (2.1.5). The messages are in `core_messages::nodes`.

use crate::{blocking::Driver, daemon::Daemon, error::Error, release::nearest_release};
use core_messages::{controller::NAME, nodes};
use core_xml::Document;
use std::time::{Duration, Instant};

pub use crate::exchange::{Answer, Session};
pub use core_messages::nodes::{KnownNode, NodeInfo, NodeKey, Pong};

fn read_pong(answer: &Document) -> Result<Pong, Error> {
    Pong::of(answer).ok_or_else(|| Error::invalid("the controller's answer has no state"))
}

/// A connection to this host's controller. Its requests block.
#[derive(Debug)]
pub struct Client {
    driver: Driver<Session>,
    timeout: Duration,
}

impl Client {
    /// Connects. That and each later step may take `timeout`.
    pub fn connect_within(timeout: Duration) -> Result<Client, Error> {
        let driver = Driver::local(Daemon::connect_within(NAME, 0, timeout)?, Session::new(timeout));
        Ok(Client { driver, timeout })
    }

    /// Returns the state of a node's controller, by default of the DC's. An absent one does not answer, which is [`Error::TimedOut`].
    pub fn ping(&mut self, node: Option<&str>) -> Result<Pong, Error> {
        read_pong(&self.ask(nodes::ping(node, nearest_release()))?)
    }

    /// Returns what the controller knows about the node with an id, by default about this one; `None` for an unknown node.
    pub fn describe(&mut self, id: Option<u32>) -> Result<Option<NodeInfo>, Error> {
        Ok(NodeInfo::of(&self.ask(nodes::describe(id, nearest_release()))?))
    }

    /// Returns the nodes that the controller knows from Corosync.
    pub fn nodes(&mut self) -> Result<Vec<KnownNode>, Error> {
        Ok(KnownNode::listed_in(&self.ask(nodes::list(nearest_release()))?))
    }

    /// Makes all controllers forget a node that was removed from the cluster.
    pub fn forget_node(&mut self, node: NodeKey<'_>) -> Result<(), Error> {
        let request = self.driver.session().tell(nodes::forget(NAME, node, nearest_release()));
        self.driver.call(request).map(drop)
    }

    /// Sends any question, and returns its answer.
    #[doc(hidden)]
    pub fn ask(&mut self, question: Document) -> Result<Document, Error> {
        self.driver.ask(question)
    }

    /// Sends a request that changes histories, without waiting for its result.
    #[doc(hidden)]
    pub fn post(&mut self, change: Document) -> Result<(), Error> {
        let request = self.driver.session().ask(change, Instant::now())?;
        self.driver.call(request).map(drop)
    }

    /// Waits until at most `open_max` posted requests lack their result. Each result may take the client's timeout.
    #[doc(hidden)]
    pub fn await_results(&mut self, open_max: usize) -> Result<(), Error> {
        while self.driver.session().open_changes() > open_max {
            self.driver.next_event(Some(self.timeout))?.ok_or(Error::TimedOut)?.message?;
        }
        Ok(())
    }
}

/// A connection to this host's controller, for tokio. Dropping the future of a question has no effect on the client.
#[cfg(feature = "tokio")]
#[derive(Debug)]
pub struct AsyncClient {
    driver: crate::tokio::Driver<Session>,
}

#[cfg(feature = "tokio")]
impl AsyncClient {
    /// Connects. Each answer may take `timeout`. Dropping the future ends the attempt.
    pub async fn connect(timeout: Duration) -> Result<AsyncClient, Error> {
        let connection = crate::tokio::Connection::connect(NAME, 0).await?;
        Ok(AsyncClient { driver: crate::tokio::Driver::local(connection, Session::new(timeout)) })
    }

    /// Returns the state of a node's controller, by default of the DC's. An absent one does not answer, which is [`Error::TimedOut`].
    pub async fn ping(&mut self, node: Option<&str>) -> Result<Pong, Error> {
        read_pong(&self.driver.ask(nodes::ping(node, nearest_release())).await?)
    }

    /// Returns what the controller knows about the node with an id, by default about this one; `None` for an unknown node.
    pub async fn describe(&mut self, id: Option<u32>) -> Result<Option<NodeInfo>, Error> {
        Ok(NodeInfo::of(&self.driver.ask(nodes::describe(id, nearest_release())).await?))
    }

    /// Returns the nodes that the controller knows from Corosync.
    pub async fn nodes(&mut self) -> Result<Vec<KnownNode>, Error> {
        Ok(KnownNode::listed_in(&self.driver.ask(nodes::list(nearest_release())).await?))
    }

    /// Sends any question, and returns its answer.
    #[doc(hidden)]
    pub async fn ask(&mut self, question: Document) -> Result<Document, Error> {
        self.driver.ask(question).await
    }
}
