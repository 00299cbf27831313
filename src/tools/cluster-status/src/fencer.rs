//! The connection to this node's fencer.

use crate::cibs::{ANSWER_TIMEOUT, BUFFER, NAME};
use pacemaker_client::fencer::{AsyncClient, Details, Event, HistoryEntry, Topic};
use tokio::{sync::Notify, time::timeout};

/// Returns the history, the newest first. `None` if the fencer does not answer in time.
pub(crate) async fn read_history() -> Option<Vec<HistoryEntry>> {
    let history = async { AsyncClient::connect_with(NAME, BUFFER, &[]).await?.history(None).await };
    timeout(ANSWER_TIMEOUT, history).await.ok()?.ok()
}

/// Calls `report` with the end of each fencing, and `store` with each new history, until the connection fails.
pub(crate) async fn follow(report: impl Fn(&Details), store: impl Fn(Vec<HistoryEntry>)) {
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
