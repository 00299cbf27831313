//! The client for tokio.

use super::{
    error::Error,
    reply::Reply,
    requests::{self, Order},
    session::{Event, Fencing, Session},
    wait::Wait,
};
use crate::{
    request::CALL_TIMEOUT,
    session::CallId,
    tokio::{Connection, Driver},
};
use core_agents::Outcome;
use core_messages::fencer::{Call, Event as Topic, HistoryEntry, NAME, Offer};
use futures_util::{Stream, stream};
use std::time::Instant;

/// A connection to this host's fencer, for tokio. Several tasks may share it, for example one for calls and one for events.
/// Requests keep their order, and each one can be [cancelled](crate::tokio#cancellation).
///
/// ```no_run
/// use pacemaker_client::fencer::{AsyncClient, Error, Event, Topic};
/// use pacemaker_client::tokio::StreamExt;
///
/// async fn follow() -> Result<(), Error> {
///     let fencer = AsyncClient::connect("my-program").await?;
///     fencer.subscribe(Topic::History).await?;
///
///     let mut events = fencer.events();
///     while let Some(event) = events.next().await {
///         if let Event::Notification { topic: Topic::History, .. } = event? {
///             println!("{:?}", fencer.history(None).await?.first());
///         }
///     }
///     Ok(())
/// }
/// ```
#[derive(Debug)]
pub struct AsyncClient {
    driver: Driver<Session>,
}

impl AsyncClient {
    /// Connects and registers. The history shows `name` as the client. Dropping the future ends the attempt.
    ///
    /// # Errors
    /// The fencer does not run, refuses this user, or does not answer.
    pub async fn connect(name: &str) -> Result<AsyncClient, Error> {
        AsyncClient::connect_with(name, 0, &[]).await
    }

    /// Does the same with an IPC buffer of at least `buffer` bytes, and subscribes to `topics`.
    ///
    /// # Errors
    /// As [`AsyncClient::connect`].
    pub async fn connect_with(name: &str, buffer: usize, topics: &[Topic]) -> Result<AsyncClient, Error> {
        let session = Session::new(CALL_TIMEOUT);
        let registration = session.registration(Some(name));
        let driver = Driver::local(Connection::connect(NAME, buffer).await?, session);

        let welcome = driver.call(registration).await?;
        driver.with_session(|session| session.handle_welcome(&welcome))?;

        let client = AsyncClient { driver };
        for topic in topics {
            client.subscribe(*topic).await?;
        }
        Ok(client)
    }

    /// Fences a node, waits for the end and closes the connection, as [`Client::fence`](super::Client::fence) does. Dropping the
    /// future closes the connection, too, but does not stop a fencing that has been ordered by then.
    ///
    /// # Errors
    /// [`Error::Failed`] if the node was not fenced. After other errors, the fencing may still go on.
    pub async fn fence(self, order: &Order) -> Result<Outcome, Error> {
        let Fencing { subscription, request } =
            self.driver.with_session(|session| session.fence(order, Instant::now()))?;
        if let Some(subscription) = subscription {
            self.driver.call(subscription).await?;
        }

        let call = request.call;
        self.driver.send(request).await?;
        loop {
            if let Some(end) = self.next_event().await?.into_end_of(call) {
                return end;
            }
        }
    }

    /// Returns this host's devices that can fence a node, or all its devices. Dropping the future has no effect on the client.
    ///
    /// # Errors
    /// As [`AsyncClient::call`].
    pub async fn devices(&self, target: Option<&str>) -> Result<Vec<Offer>, Error> {
        Ok(self.call(requests::devices(target)).await?.devices())
    }

    /// Returns the fencing of a node, or of all, the newest first. Fencing that has not ended counts as the newest.
    /// Dropping the future has no effect on the client.
    ///
    /// # Errors
    /// As [`AsyncClient::call`].
    pub async fn history(&self, target: Option<&str>) -> Result<Vec<HistoryEntry>, Error> {
        Ok(self.call(requests::history(target)).await?.sorted_history())
    }

    /// Makes any call, and waits for its reply. Later requests wait for it; [`AsyncClient::start`] runs slow calls side by side.
    /// If the future is dropped, the call may still be carried out.
    ///
    /// # Errors
    /// The call has failed, or has no valid reply in time.
    pub async fn call(&self, call: Call) -> Result<Reply, Error> {
        let request = self.driver.with_session(|session| session.call(call))?;
        let id = request.call;
        Reply::read(id, self.driver.call(request).await?)?.successful()
    }

    /// Begins a call that ends with [`Event::Finished`]. Returns its id, and a future that sends it.
    ///
    /// The id comes first because another task may get the result before that future is done. If the future is dropped, the call
    /// is forgotten. If it had been sent by then, its result is an [`Event::OtherResult`].
    ///
    /// # Errors
    /// The connection has ended, or too many calls are open. If the future fails, the call was not sent and has no event.
    pub fn start(&self, call: Call, wait: Wait) -> Result<(CallId, impl Future<Output = Result<(), Error>>), Error> {
        let request = self.driver.with_session(|session| session.start(call, wait, Instant::now()))?;
        let id = request.call;
        let sending = self.driver.send(request);
        Ok((id, async move { Ok(sending.await?) }))
    }

    /// Sends an asynchronous call for a user that numbers and times all its calls itself. The result is an [`Event::OtherResult`].
    /// If the future is dropped, the call is not sent any more, but may have been.
    ///
    /// # Errors
    /// The call was not sent.
    pub async fn send_with_id(&self, id: CallId, call: &Call) -> Result<(), Error> {
        let request = self.driver.with_session(|session| session.request_with_id(id, call))?;
        Ok(self.driver.send(request).await?)
    }

    /// Requests the notifications of a topic. The fencer drops a client that does not read them. If the future is dropped, they may
    /// still come.
    ///
    /// # Errors
    /// The fencer has not acknowledged the request.
    pub async fn subscribe(&self, topic: Topic) -> Result<(), Error> {
        let request = self.driver.with_session(|session| session.subscription(topic.name(), true));
        self.driver.call(request).await?;
        Ok(())
    }

    /// Waits for the next event. No event is lost if the future is dropped.
    ///
    /// # Errors
    /// The connection has ended, and all its events were returned.
    pub async fn next_event(&self) -> Result<Event, Error> {
        Ok(self.driver.next_event().await?)
    }

    /// Returns a stream of the events, which ends after the first error. [`crate::tokio::StreamExt`] has its methods.
    /// No event is lost if the stream or a wait for it is dropped.
    pub fn events(&self) -> impl Stream<Item = Result<Event, Error>> + Send + Unpin {
        Box::pin(stream::unfold(Some(self), async |client| {
            let next = client?.next_event().await;
            let remaining = if next.is_ok() { client } else { None };
            Some((next, remaining))
        }))
    }
}
