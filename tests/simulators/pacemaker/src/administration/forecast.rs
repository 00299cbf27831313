//! Compares what `cluster-status check` predicts for the loss of a node with what then happens.

use super::Administrator;
use crate::Cluster;
use core_diagnosis::{Check, Corosync, Fault, Outlook, Surroundings, Votes};
use core_status::Input;
use scenario::{Flaw, Host, Resource, Role, Rule, Scenario, Step};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Time in which the cluster has done what it will do about a loss.
const RECOVERY: Duration = Duration::from_secs(200);
/// Time after which the failures of any configuration have expired, if they ever do.
const EXPIRY: Duration = Duration::from_secs(21);

/// Takes the steps of a scenario up to a random calm state, cuts the power of a random node for good, and compares.
pub(crate) fn run(cluster: &mut Cluster, scenario: &Scenario) -> Result<Duration, Flaw> {
    let calm = scenario.steps.iter().enumerate().filter(|(_, (_, step))| *step == Step::Check);
    let ends: Vec<usize> = calm.map(|(index, _)| index + 1).collect();
    let steps = if ends.is_empty() { &scenario.steps } else { &scenario.steps[..cluster.random.choose(&ends)] };
    let waited = Administrator::run(cluster, steps)?;

    // The check describes the present. A fenced member may still be rebooting, and a failure may be about to expire.
    Administrator::take_steps(cluster, &[(EXPIRY, Step::Repair), (Duration::ZERO, Step::Check)])?;

    let mut outlooks = predict(cluster)?;
    // A guest has no power of its own.
    outlooks.retain(|outlook| scenario.configuration.guests().all(|(guest, _)| guest.name() != outlook.fault.node()));
    let outlook = outlooks.swap_remove(cluster.random.below(outlooks.len() as u64) as usize);
    let host = Host::named(outlook.fault.node()).expect("a host of the scenario");
    cluster.trace(&format!("PREDICTED {outlook:?}"));

    // A member that has missed its own fencing from the disks does not know of it, and neither does the CIB.
    let unaware: Vec<usize> = (0..cluster.members().len()).filter(|node| !cluster.has_disks(*node)).collect();
    let before = services(cluster, &unaware);

    let mut administrator = Administrator::new(cluster);
    administrator.take_step(Step::PowerOff(host))?;
    administrator.wait(RECOVERY)?;
    let lost: BTreeSet<&str> =
        before.difference(&services(cluster, &unaware)).map(|(resource, _)| resource.id()).collect();
    let predicted: BTreeSet<&str> = outlook.down.iter().flat_map(|down| &down.resources).map(String::as_str).collect();
    // the check cannot know which starts will wait for the connection
    let is_uncertain = host.is_remote() && scenario.configuration.connects_for_ever() && !outlook.is_survived();
    // A fail count can outlive the history that tells a broken device from a restart of its fencer.
    let blames_device =
        !outlook.unfenced.is_empty() && outlook.down.iter().any(|down| down.reason.contains("has failed on"));
    let is_cautious = blames_device && lost.is_subset(&predicted);
    if lost != predicted && !is_uncertain && !is_cautious {
        return Err((Rule::Forecast, format!("without {host:?}, {lost:?} are down, but the check says {predicted:?}")));
    }
    Ok(waited)
}

/// Returns what the check predicts for the loss of each node.
fn predict(cluster: &Cluster) -> Result<Vec<Outlook>, Flaw> {
    let status =
        cluster.find_dc().and_then(|dc| Some(cluster.read_status(dc, cluster.nodes[dc].current_cib()?.clone())));
    let status = status.ok_or_else(|| (Rule::Leader, "no DC has a CIB".to_owned()))?;
    // the simulated corosync always expects three votes
    let online = status.nodes.ids().filter(|node| status[*node].online && !status.is_guest_or_remote(*node));
    let members: BTreeMap<String, u32> = online.map(|node| (status[node].id.clone(), 1)).collect();
    let votes = Votes { total: members.values().sum(), members, expected: 3, needed: 2, ..Votes::default() };
    let surroundings =
        Surroundings { corosync: Some(Corosync { votes, ..Corosync::default() }), ..Surroundings::default() };
    let input = status.input;
    let mut check = Check::new(Input::new(input.cib.clone(), input.now, input.release), &surroundings);
    while check.survives_any_loss().is_none() {
        check.step();
    }
    Ok(check.outlooks().iter().filter(|outlook| matches!(outlook.fault, Fault::Loss { .. })).cloned().collect())
}

/// Returns the roles in which each resource works on any node that has its disks, or is `unaware` that it lacks them. A
/// promoted instance also counts as started.
fn services(cluster: &Cluster, unaware: &[usize]) -> BTreeSet<(Resource, Role)> {
    let working = (0..cluster.nodes.len()).filter(|node| cluster.has_disks(*node) || unaware.contains(node));
    let instances = working.flat_map(|node| &cluster.nodes[node].resources);
    instances.flat_map(|(resource, role)| [(*resource, *role), (*resource, Role::Started)]).collect()
}
