//! Compares what `cluster-status check` predicts for the loss of a node, and `preview` for its standby, with what then happens.

use super::Administrator;
use crate::{Cluster, corosync::Corosync as Ring};
use core_diagnosis::{Check, Corosync, Fault, Outlook, Preview, Surroundings, Votes, with_standby};
use core_status::{Input, RscFlags, Status};
use scenario::{Command, Flaw, Host, Resource, Role, Rule, Scenario, Step};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Time in which the cluster has done what it will do about a loss.
const RECOVERY: Duration = Duration::from_secs(200);
/// Time after which the failures of any configuration have expired, if they ever do.
const EXPIRY: Duration = Duration::from_secs(21);

/// Takes the steps of a scenario up to a random calm state, cuts the power of a random node for good, and compares.
///
/// Only a cluster on the model of corosync can be copied. That one tries each loss and each standby, also while a random member is
/// in maintenance.
pub(crate) fn run(cluster: &mut Cluster, scenario: &Scenario) -> Result<Duration, Flaw> {
    let waited = reach_calm(cluster, scenario)?;
    let mut losses = predict_losses(&read_status(cluster)?, scenario);
    let outlook = losses.swap_remove(cluster.random.below(losses.len() as u64) as usize);
    compare_loss(cluster, scenario, &outlook)?;

    let model = &mut Cluster::new(scenario.seed, &scenario.configuration, Ring::Model, cluster.is_traced);
    reach_calm(model, scenario)?;
    compare_all(model, scenario)?;

    let members = online_members(&read_status(model)?);
    let maintenance = Step::Run(members[0], Command::NodeMaintenance(model.random.choose(&members), true));
    Administrator::take_steps(model, &[(Duration::ZERO, maintenance), (EXPIRY, Step::AwaitCommands)])?;
    compare_all(model, scenario)?;
    Ok(waited)
}

fn reach_calm(cluster: &mut Cluster, scenario: &Scenario) -> Result<Duration, Flaw> {
    let calm = scenario.steps.iter().enumerate().filter(|(_, (_, step))| *step == Step::Check);
    let ends: Vec<usize> = calm.map(|(index, _)| index + 1).collect();
    let steps = if ends.is_empty() { &scenario.steps } else { &scenario.steps[..cluster.random.choose(&ends)] };
    let waited = Administrator::run(cluster, steps)?;

    // The check describes the present. A fenced member may still be rebooting, and a failure may be about to expire.
    Administrator::take_steps(cluster, &[(EXPIRY, Step::Repair), (Duration::ZERO, Step::Check)])?;
    Ok(waited)
}

fn host_of(outlook: &Outlook) -> Host {
    Host::named(outlook.fault.node()).expect("a host of the scenario")
}

fn compare_all(cluster: &Cluster, scenario: &Scenario) -> Result<(), Flaw> {
    let status = read_status(cluster)?;
    for outlook in predict_losses(&status, scenario) {
        compare_loss(&mut cluster.clone(), scenario, &outlook)?;
        compare_standby(&mut cluster.clone(), &status, host_of(&outlook))?;
    }
    Ok(())
}

/// Returns the members that have missed their own fencing from the disks. They do not know of it, and neither does the CIB.
fn unaware(cluster: &Cluster) -> Vec<usize> {
    (0..cluster.members().len()).filter(|node| !cluster.has_disks(*node)).collect()
}

/// Takes a step, and returns the resources that have then lost their last instance or their last promoted one.
fn find_lost(cluster: &mut Cluster, step: Step) -> Result<BTreeSet<&'static str>, Flaw> {
    let unaware = unaware(cluster);
    let before = services(cluster, &unaware);

    let mut administrator = Administrator::new(cluster);
    administrator.take_step(step)?;
    administrator.wait(RECOVERY)?;
    Ok(before.difference(&services(cluster, &unaware)).map(|(resource, _)| resource.id()).collect())
}

fn compare_standby(cluster: &mut Cluster, status: &Status, host: Host) -> Result<(), Flaw> {
    let new = with_standby(Input::clone(&status.input), host.name()).expect("a node of the CIB");
    let preview = Preview::of(Input::clone(&status.input), &new, &Surroundings::default(), &mut |_, _| ());
    cluster.trace(&format!("PREDICTED {preview:?}"));

    let running: BTreeSet<&str> = services(cluster, &unaware(cluster)).iter().map(|(own, _)| own.id()).collect();
    let lost = find_lost(cluster, Step::Run(online_members(status)[0], Command::Standby(host, true)))?;

    // Beside a real outage, the preview may name a resource that was down on purpose, if the change leaves no node for it.
    let named = preview.outages.iter().flat_map(|own| &own.resources).map(String::as_str);
    let predicted: BTreeSet<&str> = named.filter(|name| lost.is_empty() || running.contains(name)).collect();

    if lost != predicted {
        return Err((
            Rule::Forecast,
            format!("with {host:?} in standby, {lost:?} are down, but the preview says {predicted:?}"),
        ));
    }
    Ok(())
}

/// Cuts the power of a node for good.
fn compare_loss(cluster: &mut Cluster, scenario: &Scenario, outlook: &Outlook) -> Result<(), Flaw> {
    let host = host_of(outlook);
    cluster.trace(&format!("PREDICTED {outlook:?}"));

    let status = read_status(cluster)?;
    let mut lost = find_lost(cluster, Step::PowerOff(host))?;
    let predicted: BTreeSet<&str> = outlook.down.iter().flat_map(|down| &down.resources).map(String::as_str).collect();

    // Maintenance cancels the monitor whose success has hidden an old failure. The check then reports that resource as down already.
    let has_failed = |name: &str| status.resources.find(name).is_some_and(|rsc| status[rsc].is(RscFlags::FAILED));
    lost.retain(|name| predicted.contains(name) || !has_failed(name));

    // the check cannot know which starts will wait for the connection
    let is_uncertain = host.is_remote() && scenario.configuration.connects_for_ever() && !outlook.is_survived();
    // A fail count can outlive the history that tells a broken device from a restart of its fencer.
    let blames_device =
        !outlook.unfenced.is_empty() && outlook.down.iter().any(|down| down.reason.contains("has failed on"));
    let is_cautious = blames_device && lost.is_subset(&predicted);
    if lost != predicted && !is_uncertain && !is_cautious {
        return Err((Rule::Forecast, format!("without {host:?}, {lost:?} are down, but the check says {predicted:?}")));
    }
    Ok(())
}

fn read_status(cluster: &Cluster) -> Result<Status, Flaw> {
    let status =
        cluster.find_dc().and_then(|dc| Some(cluster.read_status(dc, cluster.nodes[dc].current_cib()?.clone())));
    status.ok_or_else(|| (Rule::Leader, "no DC has a CIB".to_owned()))
}

fn online_members(status: &Status) -> Vec<Host> {
    let online = status.nodes.ids().filter(|node| status[*node].online && !status.is_guest_or_remote(*node));
    online.filter_map(|node| Host::named(&status[node].name)).collect()
}

/// Returns what the check predicts for the loss of each node.
fn predict_losses(status: &Status, scenario: &Scenario) -> Vec<Outlook> {
    // the simulated corosync always expects three votes
    let online = status.nodes.ids().filter(|node| status[*node].online && !status.is_guest_or_remote(*node));
    let members: BTreeMap<String, u32> = online.map(|node| (status[node].id.clone(), 1)).collect();
    let votes = Votes { total: members.values().sum(), members, expected: 3, needed: 2, ..Votes::default() };
    let surroundings =
        Surroundings { corosync: Some(Corosync { votes, ..Corosync::default() }), ..Surroundings::default() };
    let mut check = Check::new(Input::clone(&status.input), &surroundings);
    while check.survives_any_loss().is_none() {
        check.step();
    }

    // A guest has no power of its own.
    let is_host = |name: &str| scenario.configuration.guests().all(|(guest, _)| guest.name() != name);
    check.outlooks().iter().filter(|own| matches!(&own.fault, Fault::Loss { node } if is_host(node))).cloned().collect()
}

/// Returns the roles in which each resource works on any node that has its disks, or is `unaware` that it lacks them. A
/// promoted instance also counts as started.
fn services(cluster: &Cluster, unaware: &[usize]) -> BTreeSet<(Resource, Role)> {
    let working = (0..cluster.nodes.len()).filter(|node| cluster.has_disks(*node) || unaware.contains(node));
    let instances = working.flat_map(|node| &cluster.nodes[node].resources);
    instances.flat_map(|(resource, role)| [(*resource, *role), (*resource, Role::Started)]).collect()
}
