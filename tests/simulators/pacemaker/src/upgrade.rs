//! A rolling upgrade of a cluster whose nodes have different releases.

use crate::Cluster;
use core_types::{Change, Release};
use core_xml::compare_versions;
use scenario::{Flaw, Rule};
use std::time::Duration;

/// The releases that nodes begin with. All end with the last one.
const RELEASES: [&str; 3] = ["2.1.5", "2.1.7", "3.0.0"];
/// Time between two checks of the CIBs.
const STEP: Duration = Duration::from_millis(100);
/// Time in which the cluster must start, or a node must stop.
const STEP_TIMEOUT: Duration = Duration::from_secs(60);

/// Boots nodes with different releases, and upgrades them in a random order. Returns the first violation.
pub(crate) fn run(cluster: &mut Cluster) -> Result<(), Flaw> {
    let releases = RELEASES.map(|release| release.parse::<Release>().expect("a known release"));
    let count = cluster.nodes.len();
    let (shift, first) = (random_below(cluster, releases.len()), random_below(cluster, count));
    for (index, node) in cluster.nodes.iter_mut().enumerate() {
        node.release = releases[(index + shift) % releases.len()];
    }
    cluster.has_busy_users = true;
    cluster.schedule_first_boots();
    settle(cluster, find_unfinished_start)?;
    for node in (0..count).map(|index| (first + index) % count) {
        cluster.request_stop(node);
        settle(cluster, |cluster| {
            (!cluster.nodes[node].is_stopped).then(|| (Rule::Running, "a node does not stop".to_owned()))
        })?;
        cluster.nodes[node].release = releases[releases.len() - 1];
        settle(cluster, find_unfinished_start)?;
    }
    if cluster.observer.fencings > 0 {
        return Err((Rule::Fencing, "a node was fenced during the upgrade".to_owned()));
    }
    Ok(())
}

/// Returns a random index.
fn random_below(cluster: &mut Cluster, count: usize) -> usize {
    usize::try_from(cluster.random.below(count as u64)).expect("a small number")
}

/// Runs the cluster until `find_flaw` finds nothing, and checks the feature sets meanwhile.
fn settle(cluster: &mut Cluster, find_flaw: impl Fn(&Cluster) -> Option<Flaw>) -> Result<(), Flaw> {
    let end = cluster.queue.now + STEP_TIMEOUT;
    loop {
        cluster.run_until(cluster.queue.now + STEP)?;
        check_feature_sets(cluster)?;
        match find_flaw(cluster) {
            None => return Ok(()),
            Some(flaw) if cluster.queue.now >= end => return Err(flaw),
            Some(_) => {}
        }
    }
}

/// Returns a violation unless all nodes work, and the DC has written its feature set into the CIB.
fn find_unfinished_start(cluster: &Cluster) -> Option<Flaw> {
    cluster.find_health_flaw().or_else(|| {
        let dc =
            cluster.nodes.iter().find(|node| node.controller.as_ref().is_some_and(|own| own.machine.is_leader()))?;
        let cib = dc.current_cib()?;
        let written = cib.attribute(cib.root(), "crm_feature_set").unwrap_or_default();
        (written != dc.release.feature_set().to_string())
            .then(|| (Rule::FeatureSet, format!("the CIB of the DC {} has {written}", dc.name)))
    })
}

/// Fails if a CIB has what the oldest running controller does not understand.
fn check_feature_sets(cluster: &Cluster) -> Result<(), Flaw> {
    let members = cluster.nodes.iter().filter(|node| node.controller.is_some() && !node.is_stopping);
    let Some(oldest) = members.map(|node| node.release).min_by_key(|release| release.version()) else { return Ok(()) };
    for cib in cluster.nodes.iter().filter_map(|node| node.current_cib()) {
        let written = cib.attribute(cib.root(), "crm_feature_set").unwrap_or_default();
        let mut states = cib.walk(cib.root()).nodes().filter_map(|node| cib.attribute(node, "in_ccm"));
        let has_times = states.any(|text| text.parse::<i64>().is_ok());
        if compare_versions(written, &oldest.feature_set().to_string()).is_gt()
            || (has_times && !oldest.has(Change::TimesInNodeState))
        {
            let text = format!("a CIB has {written} (times: {has_times}) while {} runs", oldest.version());
            return Err((Rule::FeatureSet, text));
        }
    }
    Ok(())
}
