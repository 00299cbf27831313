//! Drives the clients from async code. The runtime needs its I/O and time drivers.
//!
//! A task waits for events on the connection's descriptor. Corosync announces replies with a semaphore, which no event loop can
//! wait for, so requests run in tokio's pool of blocking threads. They are repeated while Corosync is busy; use
//! `tokio::time::timeout` to limit that.
//!
//! ```no_run
//! # async fn example() -> Result<(), corosync_client::CsError> {
//! let quorum = corosync_client::tokio::Quorum::connect().await?;
//! quorum.track().await?;
//! while !quorum.next_membership().await?.is_quorate {}
//! # Ok(()) }
//! ```

use crate::cpg::{self, ATOMIC_MAX, Address, GroupName};
use crate::quorum::{self, Membership};
use crate::retry::RETRY_DELAY;
use crate::{CsError, EventSource, votequorum};
use std::io;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::time::Duration;
use sys_poll::Readable;
use tokio::sync::Mutex;
use tokio::task::{coop, spawn_blocking};
use tokio::time::{sleep, timeout};

/// Time between checks for the daemon's end with `qb_ipc_type: socket`, where the descriptor for events does not show it.
const LOSS_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// An async client of closed process groups.
pub type Cpg = Client<cpg::Cpg>;
/// An async client of the quorum service.
pub type Quorum = Client<quorum::Quorum>;
/// An async client of the votequorum service.
pub type Votequorum = Client<votequorum::Votequorum>;

/// An async driver for the blocking client `S`. Tasks may share it, so that one makes requests while another waits for events.
pub struct Client<S> {
    session: Arc<S>,
    readable: Readable,
    /// Held for each request. Requests thus keep their order, and a daemon that hangs occupies only one thread.
    turn: Arc<Mutex<()>>,
}

impl<S: EventSource + Send + Sync + 'static> Client<S> {
    /// Drives a client that is already connected. Call this within the runtime.
    pub fn new(session: impl Into<Arc<S>>) -> Result<Self, CsError> {
        let session = session.into();
        let readable = Readable::of(session.connection()).map_err(convert_error)?;
        Ok(Client { session, readable, turn: Arc::default() })
    }

    /// Connects with a blocking function, such as [`Cmap::connect`](crate::cmap::Cmap::connect).
    pub async fn connect_with(connect: impl FnMut() -> Result<S, CsError> + Send + 'static) -> Result<Self, CsError> {
        Self::new(run_blocking(connect).await?)
    }

    /// Returns the blocking client, for methods that make no request.
    pub fn session(&self) -> &S {
        &self.session
    }

    /// Makes any request of the blocking client. If the future is dropped, the request may still take effect.
    ///
    /// ```no_run
    /// # use corosync_client::{cmap::Cmap, tokio::Client};
    /// # async fn example() -> Result<(), corosync_client::CsError> {
    /// let map = Client::connect_with(Cmap::connect).await?;
    /// let name = map.call(|map| map.value("totem.cluster_name")).await?;
    /// # Ok(()) }
    /// ```
    pub async fn call<T: Send + 'static>(
        &self,
        mut request: impl FnMut(&S) -> Result<T, CsError> + Send + 'static,
    ) -> Result<T, CsError> {
        let session = Arc::clone(&self.session);
        let turn = Arc::clone(&self.turn).lock_owned().await;

        run_blocking(move || {
            // The request owns its turn, because its thread runs on if the future is dropped.
            let _turn = &turn;
            request(&session)
        })
        .await
    }

    /// Waits for the next event. `CS_ERR_LIBRARY` if the connection is lost. No event is lost if the future is dropped, so it may
    /// be a branch of `select!`.
    pub async fn next_event(&self) -> Result<S::Event, CsError> {
        let [events, setup] = self.session.connection().event_fds();
        loop {
            // Otherwise a flood of events would starve the other tasks.
            coop::consume_budget().await;

            let ready = if events == setup {
                Some(self.readable.ready().await)
            } else {
                timeout(LOSS_CHECK_INTERVAL, self.readable.ready()).await.ok()
            };
            let ready = ready.transpose().map_err(convert_error)?;

            if let Some(event) = self.session.try_next_event()? {
                return Ok(event);
            }
            if let Some(mut ready) = ready {
                ready.clear_ready();
            }
        }
    }
}

impl Cpg {
    /// Connects to the local daemon.
    pub async fn connect() -> Result<Self, CsError> {
        Self::connect_with(cpg::Cpg::connect).await
    }

    /// Joins a group, as [`cpg::Cpg::join`] does.
    pub async fn join(&self, group: GroupName) -> Result<(), CsError> {
        self.call(move |cpg| cpg.join(group)).await
    }

    /// Leaves a group.
    pub async fn leave(&self, group: GroupName) -> Result<(), CsError> {
        self.call(move |cpg| cpg.leave(group)).await
    }

    /// Returns a group's members.
    pub async fn members(&self, group: GroupName) -> Result<Vec<Address>, CsError> {
        self.call(move |cpg| cpg.members(group)).await
    }

    /// Returns the local node's id.
    pub async fn local_node(&self) -> Result<u32, CsError> {
        self.call(cpg::Cpg::local_node).await
    }

    /// Sends a message to all members of the group, as [`cpg::Cpg::send`] does. If the future is dropped, the message may still be
    /// sent, but not after a later one.
    pub async fn send(&self, message: impl AsRef<[u8]> + Send + 'static) -> Result<(), CsError> {
        // Fragments have replies, and upstream's daemon can block a sender. All other messages need no thread.
        let may_block = message.as_ref().len() > ATOMIC_MAX || self.session.connection().client.may_block_on_send();
        if may_block {
            return self.call(move |cpg| cpg.try_send(message.as_ref())).await;
        }

        let _turn = self.turn.lock().await;
        loop {
            match self.session.try_send(message.as_ref()) {
                Err(CsError::TryAgain) => sleep(RETRY_DELAY).await,
                result => return result,
            }
        }
    }
}

impl Quorum {
    /// Connects to the local daemon.
    pub async fn connect() -> Result<Self, CsError> {
        Self::connect_with(quorum::Quorum::connect).await
    }

    /// Returns whether this partition is quorate.
    pub async fn is_quorate(&self) -> Result<bool, CsError> {
        self.call(quorum::Quorum::is_quorate).await
    }

    /// Requests events for the current state and for each change.
    pub async fn track(&self) -> Result<(), CsError> {
        self.call(quorum::Quorum::track).await
    }

    /// Waits for the next [`quorum::Event::Quorum`], and skips other events.
    pub async fn next_membership(&self) -> Result<Membership, CsError> {
        loop {
            if let quorum::Event::Quorum(membership) = self.next_event().await? {
                return Ok(membership);
            }
        }
    }
}

impl Votequorum {
    /// Connects to the local daemon.
    pub async fn connect() -> Result<Self, CsError> {
        Self::connect_with(votequorum::Votequorum::connect).await
    }

    /// Requests all kinds of events, for the current state and for each change.
    pub async fn track(&self) -> Result<(), CsError> {
        self.call(votequorum::Votequorum::track).await
    }

    /// Publishes the registered device's extra information, as [`votequorum::Votequorum::set_qdevice_extra_info`] does.
    pub async fn set_qdevice_extra_info(&self, info: impl AsRef<[u8]> + Send + 'static) -> Result<(), CsError> {
        self.call(move |votes| votes.set_qdevice_extra_info(info.as_ref())).await
    }

    /// Returns the extra information of a node's device, as [`votequorum::Votequorum::qdevice_extra_info`] does.
    pub async fn qdevice_extra_info(&self, nodeid: u32) -> Result<Vec<u8>, CsError> {
        self.call(move |votes| votes.qdevice_extra_info(nodeid)).await
    }
}

/// Runs a request on a blocking thread, and repeats it while the daemon is busy. The pauses are the task's, so that dropping the
/// future ends the attempts.
async fn run_blocking<T: Send + 'static>(
    mut request: impl FnMut() -> Result<T, CsError> + Send + 'static,
) -> Result<T, CsError> {
    loop {
        let attempt = spawn_blocking(move || (request(), request));
        match attempt.await {
            Ok((Err(CsError::TryAgain), refused)) => request = refused,
            Ok((result, _)) => return result,
            Err(error) if error.is_panic() => resume_unwind(error.into_panic()),
            // The runtime is shutting down.
            Err(_) => return Err(CsError::Library),
        }
        sleep(RETRY_DELAY).await;
    }
}

/// Converts an error of the event loop.
fn convert_error(error: io::Error) -> CsError {
    error.raw_os_error().map_or(CsError::Library, CsError::from_errno)
}
