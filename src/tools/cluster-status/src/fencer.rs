//! The connection to this node's fencer.

use crate::cibs::{BUFFER, NAME};
use core_messages::fencer::{self, Call, Details, Event, HistoryEntry, Notification, Options, Request};
use std::time::Duration;
use sys_pcmk::{CALL_TIMEOUT, Connection};
use tokio::{sync::Notify, time::timeout};

/// The number of the message that asks for the history. Lower ones are for the registration and the subscriptions.
const HISTORY_CALL: i32 = 10;

/// Time limit of [`read_history`].
const HISTORY_TIMEOUT: Duration = Duration::from_secs(1);

/// Returns the history, the newest first. It is empty if the fencer does not answer soon.
pub(crate) async fn read_history() -> Vec<HistoryEntry> {
    let history = async { Fencer::connect().await?.history().await };
    timeout(HISTORY_TIMEOUT, history).await.ok().flatten().unwrap_or_default()
}

/// A connection to the fencer.
pub(crate) struct Fencer {
    connection: Connection,
    /// The client's id.
    token: String,
}

impl Fencer {
    pub(crate) async fn connect() -> Option<Fencer> {
        let (connection, reply) = Connection::open(fencer::NAME, BUFFER, &fencer::registration(Some(NAME))).await?;
        Some(Fencer { token: fencer::client_id(&reply)?.to_owned(), connection })
    }

    /// Returns the history, the newest first. Fencing that has not ended counts as the newest.
    pub(crate) async fn history(&self) -> Option<Vec<HistoryEntry>> {
        let call = Call { request: Request::History { target: None }, options: Options::SYNCHRONOUS, timeout: 5 };
        let reply =
            self.connection.call(HISTORY_CALL, &call.document(&self.token, HISTORY_CALL), CALL_TIMEOUT).await.ok()?;
        let mut history = fencer::history_in(&reply);
        fencer::sort_history(&mut history, HistoryEntry::end);
        Some(history)
    }

    /// Calls `report` with the end of each fencing, and `store` with each new history, until the connection fails.
    pub(crate) async fn follow(&self, report: impl Fn(&Details), store: impl Fn(Vec<HistoryEntry>)) {
        for (number, event) in (2..).zip([Event::Fence, Event::History, Event::HistorySynchronized]) {
            if self.connection.call(number, &fencer::subscription(event.name(), true), CALL_TIMEOUT).await.is_err() {
                return;
            }
        }
        let changed = Notify::new();
        let listen = self.connection.listen(|message| {
            if let Some(Notification::Event(name, details)) = Notification::of(&message)
                && name == Event::Fence.name()
            {
                report(&details);
            }
            changed.notify_one();
        });
        let refresh = async {
            while let Some(history) = self.history().await {
                store(history);
                changed.notified().await;
            }
        };
        tokio::select! {
            () = listen => {}
            () = refresh => {}
        }
    }
}
