//! The connection to this node's fencer.

use crate::cibs::{ANSWER_TIMEOUT, BUFFER, NAME};
use core_messages::fencer::{self, Call, Details, Event, HistoryEntry, Notification, Options, Request};
use sys_pacemaker_daemon::FencerClient;
use tokio::{sync::Notify, time::timeout};

/// The number of the message that asks for the history. Lower ones are for the registration and the subscriptions.
const HISTORY_CALL: i32 = 10;

/// Returns the history, the newest first. `None` if the fencer does not answer in time.
pub(crate) async fn read_history() -> Option<Vec<HistoryEntry>> {
    let history = async { query_history(&FencerClient::connect(NAME, BUFFER, &[]).await?).await };
    timeout(ANSWER_TIMEOUT, history).await.ok().flatten()
}

/// Returns the history, the newest first. Fencing that has not ended counts as the newest.
async fn query_history(fencer: &FencerClient) -> Option<Vec<HistoryEntry>> {
    let call = Call { request: Request::History { target: None }, options: Options::SYNCHRONOUS, timeout: 5 };
    let mut history = fencer::history_in(&fencer.call(HISTORY_CALL, &call).await.ok()?);
    fencer::sort_history(&mut history, HistoryEntry::end);
    Some(history)
}

/// Calls `report` with the end of each fencing, and `store` with each new history, until the connection fails.
pub(crate) async fn follow(report: impl Fn(&Details), store: impl Fn(Vec<HistoryEntry>)) {
    let events = [Event::Fence, Event::History, Event::HistorySynchronized];
    let Some(fencer) = FencerClient::connect(NAME, BUFFER, &events).await else { return };
    let changed = Notify::new();
    let listen = fencer.listen(|message| {
        if let Some(Notification::Event(name, details)) = Notification::of(&message)
            && name == Event::Fence.name()
        {
            report(&details);
        }
        changed.notify_one();
    });
    let refresh = async {
        while let Some(history) = query_history(&fencer).await {
            store(history);
            changed.notified().await;
        }
    };
    tokio::select! {
        () = listen => {}
        () = refresh => {}
    }
}
