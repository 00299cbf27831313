//! Looks after a cluster: reports what changes, cleans up failures, and drains a node on which resources keep failing.
//!
//! Run it on a node of a test cluster, as root. It survives a restart of Pacemaker.

use cluster_client::{Cluster, Error, Status};

/// Number of failures after which a node is drained.
const FAILURES_MAX: usize = 2;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Error> {
    let cluster = Cluster::connect().await?;
    let mut failed_nodes = Vec::new();
    let mut shown = Vec::new();

    let mut changes = cluster.watch();
    while let Some(status) = changes.next().await {
        let lines = status.as_ref().map_or_else(|error| vec![format!("the status is unknown: {error}")], describe);
        for line in lines.iter().filter(|line| !shown.contains(*line)) {
            println!("{line}");
        }
        shown = lines;

        if status.is_ok_and(|status| !status.failures.is_empty())
            && let Err(error) = repair(&cluster, &mut failed_nodes).await
        {
            println!("cannot repair: {error}");
        }
    }
    Ok(())
}

fn describe(status: &Status) -> Vec<String> {
    let mut lines = vec![format!("quorum: {}, DC: {}", status.has_quorum, status.dc.as_deref().unwrap_or("none"))];
    for node in &status.nodes {
        lines.push(format!("{} is {}", node.name, if node.is_online { "online" } else { "offline" }));
    }
    for resource in &status.resources {
        lines.push(format!("{} runs on {:?}", resource.id, resource.running_on));
    }
    lines
}

/// Lets the cluster recover first, and then removes the traces. `failed_nodes` has one entry for each failure so far.
async fn repair(cluster: &Cluster, failed_nodes: &mut Vec<String>) -> Result<(), Error> {
    for failure in cluster.wait_until_idle().await?.failures {
        println!("{} of {} has failed on {}: {}", failure.operation, failure.resource, failure.node, failure.result);
        failed_nodes.push(failure.node.clone());

        if failed_nodes.iter().filter(|node| **node == failure.node).count() == FAILURES_MAX {
            cluster.node(&failure.node).standby().await?;
            cluster.wait_until_idle().await?;
            println!("{} is drained", failure.node);
        }

        cluster.resource(&failure.resource).cleanup().await?;
        let status = cluster.wait_until_idle().await?;
        println!("{} is cleaned up, and {} failures are left", failure.resource, status.failures.len());
    }
    Ok(())
}
