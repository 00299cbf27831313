//! Exchanges observations with the services on other nodes, through a private node attribute.
//!
//! A private attribute never reaches the CIB, so it causes no transition.

use crate::{
    cibs::{self, ANSWER_TIMEOUT, BUFFER},
    journal,
};
use core_messages::attributes::{self, Change, Task, Values};
use core_secrets::Quoter;
use std::time::Duration;
use sys_pacemaker_daemon::Connection;
use tokio::time::sleep;

/// The name of the attribute.
const ATTRIBUTE: &str = "cluster-status-observations";
/// Interval between exchanges.
const INTERVAL: Duration = Duration::from_secs(4);

/// Publishes this node's bulletin and reads those of its peers, for ever. `local_name` returns the node's name once it is known.
pub(crate) async fn exchange(journal: &journal::Shared, local_name: impl Fn() -> Option<String>) {
    loop {
        if let Some(name) = local_name()
            && let Ok(daemon) = Connection::connect(attributes::NAME, BUFFER).await
        {
            exchange_on(&daemon, journal, &name).await;
        }
        sleep(INTERVAL).await;
    }
}

/// Exchanges bulletins until a request fails.
async fn exchange_on(daemon: &Connection, journal: &journal::Shared, local: &str) -> Option<()> {
    let mut calls = 1..i32::MAX;
    let mut known = Values::new();
    let mut published = None;
    loop {
        let reply = daemon.call(calls.next()?, &attributes::query(ATTRIBUTE, None), ANSWER_TIMEOUT).await.ok()?;
        let values = attributes::values_in(&reply).unwrap_or_default();
        let (own, peers): (Values, Values) = values.into_iter().partition(|(node, _)| node.eq_ignore_ascii_case(local));

        for (peer, bulletin) in peers.iter().filter(|value| !known.contains(value)) {
            let bulletin = bulletin.as_deref().unwrap_or_default();
            let mut news = journal.lock().journal.read_bulletin(peer, local, bulletin, journal::now());
            if news.iter().any(|entry| entry.fact.has_quotation()) {
                let cib = cibs::saved();
                let quoter = Quoter::new(&cib);
                for entry in &mut news {
                    entry.fact.mask_bulletin_item(&quoter);
                }
            }
            journal.lock().add(news);
        }
        known = peers;

        // The daemons drop the values of a node that leaves, even if it only was in another partition.
        let bulletin = Some(journal.lock().journal.bulletin());
        if bulletin != published || own.iter().all(|(_, value)| value.is_none()) {
            let change = Change {
                task: Some(Task::Update),
                name: Some(ATTRIBUTE.to_owned()),
                value: bulletin.clone(),
                is_private: true,
                ..Change::default()
            };
            daemon.call(calls.next()?, &attributes::update(&[change]), ANSWER_TIMEOUT).await.ok()?;
            published = bulletin;
        }
        sleep(INTERVAL).await;
    }
}
