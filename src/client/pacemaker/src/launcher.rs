//! The client of this host's `pacemakerd`, which starts and watches the other daemons.
//!
//! [`Client`] blocks, and `AsyncClient` needs the feature `tokio`. A remote node has no such daemon, and refuses the connection
//! with `EREMOTEIO`.
//!
//! ```no_run
//! use pacemaker_client::{Error, launcher::Client};
//! use std::time::Duration;
//!
//! let health = Client::connect_within("my-program", Duration::from_secs(5))?.health()?;
//! println!("{}", health.describe());
//! # Ok::<(), Error>(())
//! ```
//!
//! Counterpart: `lib/common/ipc_pacemakerd.c` (2.1.5). The messages are in `core_messages::launcher`.

use crate::{blocking::Driver, daemon::Daemon, error::Error, release::nearest_release};
use core_messages::launcher::{self, NAME};
use core_xml::Document;
use std::time::Duration;

pub use crate::exchange::{Answer, Session};
pub use core_messages::launcher::Health;

fn read_health(answer: &Document) -> Result<Health, Error> {
    Health::of(answer).ok_or_else(|| Error::invalid("pacemakerd's answer has no state"))
}

/// A connection to this host's `pacemakerd`. Its requests block.
#[derive(Debug)]
pub struct Client {
    driver: Driver<Session>,
    name: String,
}

impl Client {
    /// Connects. `name` is the program's, for the daemon's log. The connection and each answer may take `timeout`.
    pub fn connect_within(name: &str, timeout: Duration) -> Result<Client, Error> {
        let driver = Driver::local(Daemon::connect_within(NAME, 0, timeout)?, Session::new(timeout));
        Ok(Client { driver, name: name.to_owned() })
    }

    /// Returns the daemon's state.
    pub fn health(&mut self) -> Result<Health, Error> {
        read_health(&self.driver.ask(launcher::ping(&self.name, nearest_release()))?)
    }
}

/// A connection to this host's `pacemakerd`, for tokio.
#[cfg(feature = "tokio")]
#[derive(Debug)]
pub struct AsyncClient {
    driver: crate::tokio::Driver<Session>,
    name: String,
}

#[cfg(feature = "tokio")]
impl AsyncClient {
    /// Connects. `name` is the program's, for the daemon's log. Each answer may take `timeout`. Dropping the future ends the attempt.
    pub async fn connect(name: &str, timeout: Duration) -> Result<AsyncClient, Error> {
        let connection = crate::tokio::Connection::connect(NAME, 0).await?;
        let driver = crate::tokio::Driver::local(connection, Session::new(timeout));
        Ok(AsyncClient { driver, name: name.to_owned() })
    }

    /// Returns the daemon's state. Dropping the future has no effect on the client.
    pub async fn health(&mut self) -> Result<Health, Error> {
        read_health(&self.driver.ask(launcher::ping(&self.name, nearest_release())).await?)
    }

    /// Returns as soon as the daemon has acknowledged a request. Dropping the future has no effect on the client.
    pub async fn ping(&mut self) -> Result<(), Error> {
        let request = self.driver.with_session(|session| session.tell(launcher::ping(&self.name, nearest_release())));
        self.driver.call(request).await.map(drop)
    }

    /// Asks the daemon to stop Pacemaker on this node. Returns `false` if this user may not do that.
    /// If the future is dropped, Pacemaker may still stop.
    pub async fn request_stop(&mut self) -> Result<bool, Error> {
        let stop = launcher::STOP;
        let request =
            core_messages::controller::Request { task: stop, to: NAME, from: &self.name, host: None, reference: stop };
        Ok(launcher::accepts_stop(&self.driver.ask(request.document(stop, nearest_release())).await?))
    }

    /// Waits until the daemon has closed the connection, which it does when it exits. The future can be dropped.
    pub async fn closed(&mut self) {
        while self.driver.next_event().await.is_ok() {}
    }
}
