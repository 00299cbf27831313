//! The conversations with Pacemaker's daemons, apart from the CIB manager. Each ends in time, with an answer or a reason.

use core_diagnosis::{Answer, Silence, Source, Unanswered};
use core_messages::{
    controller::{Request, part, task},
    executor, launcher, scheduler,
};
use nix::errno::Errno;
use pacemaker_client::{
    ConnectError, Error,
    attributes::{self, Change, Task, Values},
    controller,
    fencer::{self, AsyncClient, Details, Event, HistoryEntry, Topic},
};
use std::time::Duration;
use sys_pacemaker_daemon::Connection;
use tokio::{
    sync::Notify,
    time::{sleep, timeout},
};

/// Name of the program as a client of pacemaker's daemons.
pub(crate) const NAME: &str = "cluster-status";
/// Size of the IPC buffers in bytes. The one for the CIB is larger.
pub(crate) const BUFFER: usize = 512 << 10;
/// Time after which a daemon that has not answered counts as hanging.
pub(crate) const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
/// Times after which the DC is asked again. A request is lost if an election is under way.
const REPETITIONS: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(6)];

pub(crate) fn silence_of(error: Error) -> Silence {
    match error {
        Error::Connect(ConnectError::System(Errno::ECONNREFUSED | Errno::ENOENT)) => Silence::NotRunning,
        Error::Connect(ConnectError::System(Errno::EACCES | Errno::EPERM)) => Silence::Denied,
        Error::Connect(ConnectError::System(Errno::ETIMEDOUT | Errno::EAGAIN)) | Error::TimedOut => Silence::Timeout,
        other => Silence::Failed(other.to_string()),
    }
}

/// Waits up to [`ANSWER_TIMEOUT`] for a conversation.
pub(crate) async fn ask<T>(source: Source, talk: impl Future<Output = Result<T, Silence>>) -> Answer<T> {
    timeout(ANSWER_TIMEOUT, talk).await.unwrap_or(Err(Silence::Timeout)).map_err(|silence| Unanswered(source, silence))
}

/// Returns whether this is a remote node, and whether each of its daemons responds. Only a daemon's main loop accepts a
/// connection, so that is the test that pacemakerd uses, too.
pub(crate) async fn greet_all(has_dc: impl Future<Output = bool>) -> (bool, [Answer<()>; 4]) {
    let greet =
        |source, socket| ask(source, async move { Connection::connect(socket, 0).await.map(drop).map_err(silence_of) });
    let launcher = async {
        match Connection::connect(launcher::NAME, 0).await {
            Err(Error::Connect(ConnectError::System(Errno::EREMOTEIO))) => Ok(true),
            other => other.map(|_| false).map_err(silence_of),
        }
    };
    let local = async {
        let is_remote = ask(Source::Launcher, launcher).await;
        // A remote node reports a new client of its executor as a takeover, and the cluster then fences it. So only a node
        // with a pacemakerd may be asked further.
        if is_remote != Ok(false) {
            return (is_remote, (Ok(()), Ok(())));
        }
        (is_remote, tokio::join!(greet(Source::Scheduler, scheduler::NAME), greet(Source::Executor, executor::NAME)))
    };

    let ((is_remote, (scheduler, executor)), controller) = tokio::join!(local, ask_controller(has_dc));
    (is_remote == Ok(true), [is_remote.map(drop), controller, scheduler, executor])
}

/// Asks the DC through this node's controller. The request is no ping, because each of those leaves a notice in the DC's log.
async fn ask_controller(has_dc: impl Future<Output = bool>) -> Answer<()> {
    let connect = || controller::AsyncClient::connect(ANSWER_TIMEOUT);
    let mut daemon = ask(Source::Controller, async { connect().await.map_err(silence_of) }).await?;
    if !has_dc.await {
        return Ok(());
    }

    // A slow DC may still answer an earlier request, so each one has a connection of its own.
    let request = Request { task: task::NODE_INFO, to: part::LEADER, from: NAME, host: None, reference: NAME };
    let request = || request.document(task::NODE_INFO, pacemaker_client::nearest_release());
    let repeat = async |delay| {
        sleep(delay).await;
        connect().await?.ask(request()).await
    };
    let talk = async {
        let answer = tokio::select! {
            answer = daemon.ask(request()) => answer,
            answer = repeat(REPETITIONS[0]) => answer,
            answer = repeat(REPETITIONS[1]) => answer,
        };
        answer.map(drop).map_err(silence_of)
    };
    ask(Source::Dc, talk).await
}

/// Waits for the attribute daemon.
async fn ask_attributes<T>(talk: impl Future<Output = Result<T, attributes::Error>>) -> Answer<T> {
    let explain = |error| match error {
        attributes::Error::Connection(error) => silence_of(error),
        other => Silence::Failed(other.to_string()),
    };
    ask(Source::Attributes, async { talk.await.map_err(explain) }).await
}

/// A connection to the attribute daemon.
pub(crate) struct Attributes(attributes::AsyncClient);

impl Attributes {
    pub(crate) async fn connect() -> Answer<Attributes> {
        ask_attributes(attributes::AsyncClient::connect_with(BUFFER, ANSWER_TIMEOUT)).await.map(Attributes)
    }

    /// Returns the values of a node attribute. One that no node has set has none.
    pub(crate) async fn read(&self, name: &str) -> Answer<Values> {
        ask_attributes(self.0.query(name, None)).await
    }

    /// Sets a private attribute of a node. It never reaches the CIB, so it causes no transition.
    pub(crate) async fn write(&self, name: &str, value: &str, node: &str, is_remote: bool) -> Answer<()> {
        let change = Change {
            task: Some(Task::Update),
            name: Some(name.to_owned()),
            value: Some(value.to_owned()),
            host: Some(node.to_owned()),
            is_private: true,
            is_remote,
            ..Change::default()
        };
        ask_attributes(self.0.update(&[change], None)).await
    }
}

/// Returns the fencer's history, the newest first.
pub(crate) async fn read_fencings() -> Answer<Vec<HistoryEntry>> {
    let talk = async {
        let history = async { AsyncClient::connect_with(NAME, BUFFER, &[]).await?.history(None).await };
        history.await.map_err(|error| match error {
            fencer::Error::Connection(error) => silence_of(error),
            other => Silence::Failed(other.to_string()),
        })
    };
    ask(Source::Fencer, talk).await
}

/// Calls `report` with the end of each fencing, and `store` with each new history, until the connection fails.
pub(crate) async fn follow_fencings(report: impl Fn(&Details), store: impl Fn(Vec<HistoryEntry>)) {
    let topics = [Topic::Fence, Topic::History, Topic::HistorySynchronized];
    let Ok(fencer) = AsyncClient::connect_with(NAME, BUFFER, &topics).await else { return };
    let changed = Notify::new();

    let listen = async {
        while let Ok(event) = fencer.next_event().await {
            if let Event::Notification { topic: Topic::Fence, details } = event {
                report(&details);
            }
            changed.notify_one();
        }
    };
    let refresh = async {
        while let Ok(history) = fencer.history(None).await {
            store(history);
            changed.notified().await;
        }
    };
    tokio::select! {
        () = listen => {}
        () = refresh => {}
    }
}
