//! Drives the clients from async code. The runtime needs its I/O and time drivers.
//!
//! ```no_run
//! # async fn example() -> Result<(), corosync_client::CsError> {
//! let quorum = corosync_client::tokio::Quorum::connect().await?;
//! quorum.track().await?;
//! while !quorum.next_membership().await?.is_quorate {}
//! # Ok(()) }
//! ```
//!
//! # Order and cancellation
//! A client's requests reach Corosync in the order in which their futures were first polled. Each one is repeated while Corosync is
//! busy, and keeps its place meanwhile. Only connecting has a timeout; use `tokio::time::timeout` for the others.
//!
//! You may drop any future, and the client stays usable. A request that has not been sent by then is never sent. One that has been
//! sent still takes effect, before all later ones.
//!
//! # Threads
//! Corosync announces replies with a semaphore, which no event loop can wait for. So each client has at most one thread, however many
//! requests wait. It is not one of the runtime's, does not keep the program from exiting, and ends with the client.

use crate::cpg::{self, Address, GroupName};
use crate::quorum::{self, Membership};
use crate::{CsError, EventSource, retry, votequorum};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use sys_poll::Readable;
use sys_qb::Worker;
use tokio::task::{coop, spawn_blocking};
use tokio::time::timeout;

/// Maximum time to connect. Corosync admits nobody during a sync, which by default waits up to 30 seconds for a quorum device.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(60);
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
    worker: Worker,
}

impl<S: EventSource + Send + Sync + 'static> Client<S> {
    /// Drives a client that is already connected. Call this within the runtime.
    ///
    /// If the driver is dropped while Corosync owes the reply to a cancelled request, the connection ends for all who share it.
    pub fn new(session: impl Into<Arc<S>>) -> Result<Self, CsError> {
        Self::with_worker(session.into(), new_worker())
    }

    /// Connects with a blocking function, such as [`Cmap::connect`](crate::cmap::Cmap::connect). Fails with [`CsError::Timeout`]
    /// after a minute. Dropping the future ends the attempt.
    pub async fn connect_with(connect: impl FnMut() -> Result<S, CsError> + Send + 'static) -> Result<Self, CsError> {
        Self::connect_within(CONNECT_TIMEOUT, connect).await
    }

    async fn connect_within(
        limit: Duration,
        connect: impl FnMut() -> Result<S, CsError> + Send + 'static,
    ) -> Result<Self, CsError> {
        let worker = new_worker();
        let attempts = worker.run(move || retry_until_cancelled(connect));
        let session = timeout(limit, attempts).await.unwrap_or(Err(CsError::Timeout))?;
        Self::with_worker(Arc::new(session), worker)
    }

    fn with_worker(session: Arc<S>, worker: Worker) -> Result<Self, CsError> {
        let readable = Readable::of(session.connection()).map_err(convert_error)?;
        Ok(Client { session, readable, worker })
    }

    /// Returns the blocking client, for methods that make no request.
    pub fn session(&self) -> &S {
        &self.session
    }

    /// Makes any requests of the blocking client. The function is called again after [`CsError::TryAgain`].
    ///
    /// If the future is dropped, the function is not called any more. If it is running, its further requests fail without being
    /// sent, and those that it has sent still take effect.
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
        self.worker.run(move || retry_until_cancelled(|| request(&session))).await
    }

    /// Waits for the next event. [`CsError::Library`] if the connection is lost. No event is lost if the future is dropped, so it may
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

            let decode = |message: &mut [u8]| Ok(self.session.decode(message)?.map(Into::into));
            if let Some(event) = self.session.connection().read_arrived(decode)? {
                return Ok(event);
            }
            if let Some(mut ready) = ready {
                ready.clear_ready();
            }
        }
    }
}

impl Cpg {
    /// Connects to the local daemon, within a minute. Dropping the future ends the attempt.
    pub async fn connect() -> Result<Self, CsError> {
        Self::connect_with(cpg::Cpg::connect).await
    }

    /// Joins a group, as [`cpg::Cpg::join`] does. If the future is dropped, the client may have joined.
    pub async fn join(&self, group: GroupName) -> Result<(), CsError> {
        self.call(move |cpg| cpg.join(group)).await
    }

    /// Leaves a group. If the future is dropped, the client may have left.
    pub async fn leave(&self, group: GroupName) -> Result<(), CsError> {
        self.call(move |cpg| cpg.leave(group)).await
    }

    /// Returns a group's members. Dropping the future has no effect on the client.
    pub async fn members(&self, group: GroupName) -> Result<Vec<Address>, CsError> {
        self.call(move |cpg| cpg.members(group)).await
    }

    /// Returns the local node's id. Dropping the future has no effect on the client.
    pub async fn local_node(&self) -> Result<u32, CsError> {
        self.call(cpg::Cpg::local_node).await
    }

    /// Sends a message to all members of the group, as [`cpg::Cpg::send`] does.
    ///
    /// If the future is dropped, the members receive the whole message before any later one, or nothing of it.
    pub async fn send(&self, message: impl AsRef<[u8]> + Send + 'static) -> Result<(), CsError> {
        match self.worker.run_if_idle(|| self.session.send_without_waiting(message.as_ref())) {
            None | Some(Err(CsError::TryAgain)) => self.call(move |cpg| cpg.try_send(message.as_ref())).await,
            Some(result) => {
                // Otherwise a flood of messages would starve the other tasks.
                coop::consume_budget().await;
                result
            }
        }
    }
}

impl Quorum {
    /// Connects to the local daemon, within a minute. Dropping the future ends the attempt.
    pub async fn connect() -> Result<Self, CsError> {
        Self::connect_with(quorum::Quorum::connect).await
    }

    /// Returns whether this partition is quorate. Dropping the future has no effect on the client.
    pub async fn is_quorate(&self) -> Result<bool, CsError> {
        self.call(quorum::Quorum::is_quorate).await
    }

    /// Requests events for the current state and for each change. If the future is dropped, they may still come.
    pub async fn track(&self) -> Result<(), CsError> {
        self.call(quorum::Quorum::track).await
    }

    /// Waits for the next [`quorum::Event::Quorum`], and skips other events. None of its kind is lost if the future is dropped.
    pub async fn next_membership(&self) -> Result<Membership, CsError> {
        loop {
            if let quorum::Event::Quorum(membership) = self.next_event().await? {
                return Ok(membership);
            }
        }
    }
}

impl Votequorum {
    /// Connects to the local daemon, within a minute. Dropping the future ends the attempt.
    pub async fn connect() -> Result<Self, CsError> {
        Self::connect_with(votequorum::Votequorum::connect).await
    }

    /// Requests all kinds of events, for the current state and for each change. If the future is dropped, they may still come.
    pub async fn track(&self) -> Result<(), CsError> {
        self.call(votequorum::Votequorum::track).await
    }

    /// Publishes the registered device's extra information, as [`votequorum::Votequorum::set_qdevice_extra_info`] does.
    /// If the future is dropped, it may still be published, but never after a later one.
    pub async fn set_qdevice_extra_info(&self, info: impl AsRef<[u8]> + Send + 'static) -> Result<(), CsError> {
        self.call(move |votes| votes.set_qdevice_extra_info(info.as_ref())).await
    }

    /// Returns the extra information of a node's device, as [`votequorum::Votequorum::qdevice_extra_info`] does. Dropping the future
    /// has no effect on the client.
    pub async fn qdevice_extra_info(&self, nodeid: u32) -> Result<Vec<u8>, CsError> {
        self.call(move |votes| votes.qdevice_extra_info(nodeid)).await
    }
}

fn new_worker() -> Worker {
    Worker::new(|work| drop(spawn_blocking(work)))
}

/// Repeats a job's request while the daemon is busy, until the job is cancelled.
fn retry_until_cancelled<T>(mut request: impl FnMut() -> Result<T, CsError>) -> Result<T, CsError> {
    retry(Duration::MAX, || if Worker::is_job_cancelled() { Err(CsError::Interrupt) } else { request() })
}

/// Converts an error of the event loop.
fn convert_error(error: io::Error) -> CsError {
    error.raw_os_error().map_or(CsError::Library, CsError::from_errno)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn connecting_to_a_daemon_that_stays_busy_times_out_and_ends_the_attempts() {
        let (report_attempt, attempts) = std::sync::mpsc::channel();
        let connect = move || {
            report_attempt.send(()).unwrap();
            Err(CsError::TryAgain)
        };

        let connected = Quorum::connect_within(Duration::from_millis(20), connect).await;
        assert_eq!(connected.err(), Some(CsError::Timeout));

        // The channel closes when the worker has dropped the function.
        assert!(attempts.iter().nth(1000).is_none());
    }
}
