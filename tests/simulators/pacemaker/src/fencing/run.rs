//! Runs a seed.

use super::{
    cluster::{Cluster, Event},
    devices::SPARE,
    mutation::Mutation,
};
use crate::outcome::Violation;
use core_fencer::Fencer;
use core_messages::fencer::{FenceResult, Options, Request};
use scenario::{Flaw, Rule};
use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    time::Duration,
};

/// Time until a new cluster has devices.
const START: Duration = Duration::from_secs(20);
/// Time with faults.
const FAULTS: Duration = Duration::from_secs(120);
/// Time in which every operation must end.
const QUIET_TIME: Duration = Duration::from_secs(1800);

/// The result of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// Hash of all log lines.
    pub digest: u64,
    /// Number of requests.
    pub requests: usize,
    /// Number of times that a device fenced a node.
    pub fencings: usize,
}

/// Simulates the fencers of 2 to 4 nodes for a seed. `mutation` injects a bug. `is_traced` prints all events.
///
/// # Errors
/// The first violation of a [`Rule`].
pub fn run(seed: u64, mutation: Option<Mutation>, is_traced: bool) -> Result<Outcome, Violation> {
    let nodes = [3, 2, 4][usize::try_from(seed % 3).unwrap_or(0)];
    let mut cluster = Cluster::new(seed, nodes, mutation, is_traced);
    let result = catch_unwind(AssertUnwindSafe(|| run_phases(&mut cluster)));
    let at = cluster.queue.now;
    let result = result.unwrap_or_else(|_| Err((Rule::Panic, "a fencer panicked".to_owned())));
    result.map_err(|(rule, text)| Violation { seed, at, rule, text })
}

/// Boots the nodes, injects faults and requests, and lets the cluster recover. Then checks that all requests have
/// ended, that fencing works and that the histories agree. Fails with the first violation.
fn run_phases(cluster: &mut Cluster) -> Result<Outcome, Flaw> {
    for node in 0..cluster.nodes.len() {
        let delay = cluster.random_delay((0, 3000));
        cluster.queue.add(delay, Event::Boot(node));
    }
    run_for(cluster, START)?;
    cluster.queue.add(Duration::ZERO, Event::Fault);
    cluster.queue.add(Duration::ZERO, Event::Request);
    run_for(cluster, FAULTS)?;
    cluster.trace("no more faults");
    cluster.queue.retain(|event| !matches!(event, Event::Fault | Event::Request));
    cluster.are_devices_reliable = true;
    cluster.queue.add(Duration::ZERO, Event::Heal);
    for node in 0..cluster.nodes.len() {
        cluster.queue.add(Duration::from_secs(60), Event::Boot(node));
    }
    run_for(cluster, QUIET_TIME)?;
    check_idle(cluster)?;
    for node in 0..cluster.nodes.len() {
        check_spare_fencing(cluster, node)?;
    }
    // the DC's controller does this when a node joins
    cluster.send_request(0, Request::History { target: None }, Options::BROADCAST | Options::DISCARD_REPLY);
    run_for(cluster, START)?;
    for node in 0..cluster.nodes.len() {
        cluster.send_request(node, Request::History { target: None }, Options::SYNCHRONOUS);
    }
    run_for(cluster, START)?;
    let histories = std::mem::take(&mut cluster.histories);
    if histories.len() != cluster.nodes.len() {
        cluster.judge.record_violation(Rule::Answers, format!("only {} histories", histories.len()));
    }
    cluster.judge.compare_histories(&histories);
    run_for(cluster, Duration::ZERO)?;
    Ok(Outcome { digest: cluster.digest, requests: cluster.judge.requests.len(), fencings: cluster.judge.fencings })
}

/// Runs the cluster for a span of virtual time. Fails with the judge's first violation.
fn run_for(cluster: &mut Cluster, time: Duration) -> Result<(), Flaw> {
    cluster.run_until(cluster.queue.now + time);
    cluster.judge.violation().cloned().map_or(Ok(()), Err)
}

/// Fails if a request has no result although its fencer still runs, or if a fencer still has a timer.
fn check_idle(cluster: &Cluster) -> Result<(), Flaw> {
    for (call, request) in &cluster.judge.requests {
        let is_alive = cluster.nodes[request.node].life == request.life;
        if is_alive && request.result.is_none() {
            let text =
                format!("call {call} for {} has no result after {:?}", request.target, cluster.queue.now - request.at);
            return Err((Rule::Answers, text));
        }
    }
    let busy = cluster.nodes.iter().find(|node| node.fencer.as_ref().and_then(Fencer::next_timer).is_some());
    match busy {
        Some(node) => Err((Rule::Leftovers, format!("{} still has a timer", node.name))),
        None => Ok(()),
    }
}

/// Requests the fencing of [`SPARE`] on a node. Fails unless it succeeds exactly if the devices and levels allow it.
fn check_spare_fencing(cluster: &mut Cluster, node: usize) -> Result<(), Flaw> {
    let request = Request::Fence { target: SPARE.into(), action: "off".to_owned(), tolerance: 0, delay: 0 };
    cluster.send_request(node, request, Options::ALLOW_SELF);
    run_for(cluster, QUIET_TIME)?;
    let topology = &cluster.topology;
    let is_usable = |device: &&str| cluster.nodes.iter().any(|node| topology.can_use(&node.name, device, SPARE));
    let expected = topology.fencing_alternatives(SPARE).iter().any(|way| way.iter().all(&is_usable));
    let result = cluster.judge.requests.last_key_value().and_then(|(_, request)| request.result.as_ref());
    if result.is_some_and(|(_, result)| FenceResult::is_success(result)) == expected {
        return Ok(());
    }
    let name = &cluster.nodes[node].name;
    Err((
        Rule::Recovery,
        format!("{name}'s request for {SPARE} should succeed: {expected}, but the result is {result:?}"),
    ))
}

/// Runs a seed twice. Fails also if the results differ.
///
/// # Errors
/// The first violation of a [`Rule`].
pub fn run_twice(seed: u64) -> Result<Outcome, Violation> {
    let (first, second) = (run(seed, None, false)?, run(seed, None, false)?);
    if first == second {
        return Ok(first);
    }
    let text = format!("{first:?}, then {second:?}");
    Err(Violation { seed, at: Duration::ZERO, rule: Rule::Determinism, text })
}
