//! Passes the results of `verify` between nodes, as a private node attribute.
//!
//! The attribute daemons never write it to the CIB, so it causes no transition. They forget it when its node leaves.

use crate::cibs::{ANSWER_TIMEOUT, BUFFER};
use core_diagnosis::NodeReport;
use core_messages::attributes::{self, Change, Task};
use std::{collections::BTreeMap, time::Duration};
use sys_pacemaker_daemon::Connection;
use tokio::time::{sleep, timeout};

/// Interval at which the service asks for new results. The daemon sends no notifications.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// Interval at which `verify` looks whether its own results have arrived.
const ECHO_INTERVAL: Duration = Duration::from_millis(50);

/// The reports by the names of their nodes.
pub(crate) type Reports = BTreeMap<String, NodeReport>;

async fn query(daemon: &Connection) -> Option<Reports> {
    let reply = daemon.call(1, &attributes::query(NodeReport::ATTRIBUTE, None), ANSWER_TIMEOUT).await.ok()?;
    let values = attributes::values_in(&reply).unwrap_or_default();
    Some(values.into_iter().filter_map(|(node, value)| Some((node, NodeReport::decode(&value?)?))).collect())
}

/// Returns the reports of all nodes. There are none if the daemon does not answer.
pub(crate) async fn read() -> Reports {
    let ask = async { query(&Connection::connect(attributes::NAME, BUFFER).await.ok()?).await };
    timeout(ANSWER_TIMEOUT, ask).await.ok().flatten().unwrap_or_default()
}

/// Calls `store` whenever a report arrives, disappears or expires. Never returns.
pub(crate) async fn follow(store: impl Fn(Reports)) {
    let mut daemon = None;
    let mut last = (Reports::new(), 0);
    loop {
        if daemon.is_none() {
            daemon = Connection::connect(attributes::NAME, BUFFER).await.ok();
        }
        let answer = match &daemon {
            Some(daemon) => query(daemon).await,
            None => None,
        };
        if answer.is_none() {
            daemon = None;
        }

        let reports = answer.unwrap_or_default();
        let expired = reports.values().filter(|report| report.is_expired(sys_cib::now().timestamp())).count();
        if reports != last.0 || expired != last.1 {
            store(reports.clone());
            last = (reports, expired);
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Sends a node's report to all nodes. Returns all reports once the cluster has delivered it, or `None` after a timeout.
pub(super) async fn publish(node: &str, is_remote: bool, report: &NodeReport) -> Option<Reports> {
    let value = report.encode();
    let sent = NodeReport::decode(&value)?;
    let change = Change {
        task: Some(Task::Update),
        name: Some(NodeReport::ATTRIBUTE.to_owned()),
        value: Some(value),
        host: Some(node.to_owned()),
        is_private: true,
        is_remote,
        ..Change::default()
    };

    let exchange = async {
        let (daemon, _) = Connection::open(attributes::NAME, BUFFER, &attributes::update(&[change])).await.ok()?;
        loop {
            let reports = query(&daemon).await?;
            if reports.iter().any(|(name, own)| name.eq_ignore_ascii_case(node) && *own == sent) {
                return Some(reports);
            }
            sleep(ECHO_INTERVAL).await;
        }
    };
    timeout(ANSWER_TIMEOUT, exchange).await.ok()?
}
