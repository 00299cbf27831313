//! Exchanges observations with the services on other nodes, through a private node attribute.

use crate::{cibs, daemons::Attributes, journal};
use core_diagnosis::Answer;
use core_messages::attributes::Values;
use core_secrets::Quoter;
use std::time::Duration;
use tokio::time::sleep;

/// The name of the attribute.
const ATTRIBUTE: &str = "cluster-status-observations";
/// Interval between exchanges.
const INTERVAL: Duration = Duration::from_secs(4);

/// Publishes this node's bulletin and reads those of its peers, for ever. `local_name` returns the node's name once it is known.
pub(crate) async fn exchange(journal: &journal::Shared, local_name: impl Fn() -> Option<String>) {
    loop {
        let _ignored = exchange_until_error(journal, &local_name).await; // the verdict reports a daemon that does not answer
        sleep(INTERVAL).await;
    }
}

async fn exchange_until_error(journal: &journal::Shared, local_name: impl Fn() -> Option<String>) -> Answer<()> {
    let daemon = Attributes::connect().await?;
    let mut known = Values::new();
    loop {
        sleep(INTERVAL).await;
        let Some(local) = &local_name() else { continue };
        let values = daemon.read(ATTRIBUTE).await?;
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
        let bulletin = journal.lock().journal.bulletin();
        if own.iter().all(|(_, value)| value.as_ref() != Some(&bulletin)) {
            daemon.write(ATTRIBUTE, &bulletin, local, false).await?;
        }
    }
}
