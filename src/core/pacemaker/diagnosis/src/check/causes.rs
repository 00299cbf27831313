//! Finds out why services stay down after a fault, and why a node is not fenced.

use super::{Bench, Down, Fault, Outlook, evidence, timeouts::timeout_of};
use crate::{advice, forecast::service_of, readiness::subjects::read_locations};
use core_agents::FENCER_LOST;
use core_cib_model::values::INFINITY;
use core_scheduler::{Bond, Ground, Motive, Plan, Tense, enumerate};
use core_scheduler_base::placement::constraint_id;
use core_status::{Role, RscId, Status, Task};
use std::collections::BTreeSet;

/// Adds a service to the entry with the same reason, or as a new entry.
pub(super) fn add_down(all: &mut Vec<Down>, name: &str, down: Down) {
    match all.iter_mut().find(|known| known.reason == down.reason) {
        Some(known) => known.resources.push(name.to_owned()),
        None => all.push(Down { resources: vec![name.to_owned()], ..down }),
    }
}

/// Returns the nodes on which a fence device has failed, and has not been started since.
pub(super) fn nodes_of_failed_device(status: &Status, device: RscId) -> Vec<&str> {
    let has_recovered = |node| status[device].running_on.contains(&node);
    // The fencer goes on using a device whatever its fail count, so a restart of the fencer says nothing about the device.
    let has_only_lost_fencer = |node| {
        let mut failures =
            status.failures.iter().filter(|failure| failure.rsc == device && failure.node == node).peekable();
        failures.peek().is_some() && failures.all(|failure| failure.entry.exit_reason == FENCER_LOST)
    };
    let has_failed = |node| status.recorded_failures(node, device).count > 0 && !has_only_lost_fencer(node);
    let failed = status.nodes.ids().filter(|node| has_failed(*node));

    // a device that runs elsewhere has worked since, unless the cluster has given up on it here
    let is_exhausted = |node| status.recorded_failures(node, device).count >= status[device].migration_threshold.max(1);
    let failed =
        failed.filter(|node| !has_recovered(*node) && (status[device].running_on.is_empty() || is_exhausted(*node)));
    failed.map(|node| status[node].name.as_str()).collect()
}

impl Bench {
    /// Returns the services that do not come back, by their reasons. `plan` is that of the final state. Has an entry without
    /// services if a node is not fenced although none suffers from that.
    pub(super) fn explain_down(&self, outlook: &Outlook, plan: &Plan, survivors: &[&str]) -> Vec<Down> {
        let general = match outlook.unfenced.first() {
            _ if survivors.is_empty() => {
                let advice = advice::for_missing_nodes(&self.status).unwrap_or_else(|| "Add a node".to_owned());
                Some(Down::because("no other node is left".to_owned(), advice))
            }
            Some(node) => Some(self.why_unfenced(outlook, node, survivors)),
            None => None,
        };
        let mut all = if outlook.unfenced.is_empty() { Vec::new() } else { Vec::from_iter(general.clone()) };
        for name in outlook.changed.keys().filter(|name| self.is_down(outlook, name)) {
            let Some(down) = general.clone().or_else(|| self.why_down(outlook, plan, name)) else { continue };
            add_down(&mut all, name, down);
        }
        if all.is_empty() && !matches!(outlook.fault, Fault::Failure { .. }) {
            all.extend(self.find_endless_wait(outlook.fault.node(), survivors.len()));
        }
        all
    }

    /// Returns the services that only a remote node has, if `delegates` nodes would try to connect to it for ever. Their starts
    /// elsewhere can wait for that, which no simulation shows.
    fn find_endless_wait(&self, node: &str, delegates: usize) -> Option<Down> {
        let status = &self.status;
        let id = status[status.nodes.find(node)?].connection.filter(|id| status[*id].reconnect_interval.is_none())?;
        let threshold = status[id].migration_threshold;
        let round = timeout_of(status, id, &Task::Start, 0).saturating_mul(delegates.try_into().unwrap_or(u32::MAX));
        let is_endless = threshold == 0
            || (threshold >= INFINITY && !status.options.start_failure_is_fatal)
            || status[id].failure_timeout.is_some_and(|expiry| expiry < round);
        let only_there = self.services.iter().filter(|(_, instances)| {
            instances.iter().all(|own| own.node == node)
                || instances.iter().any(|own| own.node == node && own.is_promoted)
        });
        let resources: Vec<String> = only_there.map(|(name, _)| name.clone()).collect();
        let reason = format!("the cluster tries to connect to {node} forever, which can block starts on other nodes");
        (is_endless && !resources.is_empty())
            .then(|| Down { resources, ..Down::because(reason, format!("Set a reconnect_interval for {node}")) })
    }

    /// Returns whether a service has lost all its instances, or its last promoted one.
    pub(super) fn is_down(&self, outlook: &Outlook, name: &str) -> bool {
        outlook.changed.contains_key(name) && self.has_lost(name, &outlook.changed)
    }

    /// Returns the first cause for which a service is down.
    fn why_down(&self, outlook: &Outlook, plan: &Plan, name: &str) -> Option<Down> {
        let status = plan.status();
        let rsc = status.resources.find_for_user(name)?;
        if outlook.changed.get(name).is_some_and(|instances| !instances.is_empty()) {
            return Some(why_unpromoted(plan, rsc, name, outlook.fault.node()));
        }
        let mut first = plan.story(rsc).beginning().clone();
        // a story ends at a clone that runs, although it is no longer promoted
        let lacks_promotion = |motive: &Motive| {
            let Ground::Tie { other, bond: Bond::With | Bond::After, .. } = &motive.ground else { return None };
            let parts = status.resources.primitives(status.resources.find_for_user(other)?);
            let runs = |name: &str| outlook.changed.get(name).is_some_and(|instances| !instances.is_empty());
            let mut services = parts.into_iter().filter_map(|part| service_of(status, part));
            services.find(|name| runs(name) && self.is_down(outlook, name))
        };
        if let Some(clone) = first.motives.iter().find_map(lacks_promotion) {
            return self.why_down(outlook, plan, clone);
        }
        let is_given = |motive: &Motive| {
            matches!(motive.ground, Ground::Node(_) | Ground::Failure(_)) && motive.nodes == [outlook.fault.node()]
        };
        // the fault itself is left out of the reason if there are other motives
        if !first.motives.iter().all(is_given) {
            first.motives.retain(|motive| !is_given(motive));
        }
        let reason = format!("{} cannot start, because {}", first.resource, first.reasons(Tense::Present));
        Some(Down::because(reason, advice::for_stopped(status, &first, is_given)))
    }

    /// Returns why a node is never fenced.
    fn why_unfenced(&self, outlook: &Outlook, node: &str, survivors: &[&str]) -> Down {
        if !outlook.has_quorum && self.votes.is_device_silent {
            let reason = format!("the quorum device does not vote, so there is no quorum to fence {node}");
            Down::because(reason, advice::QUORUM_DEVICE)
        } else if !outlook.has_quorum {
            let reason = format!("the other nodes have no quorum, and {node} is never fenced");
            Down::because(reason, advice::for_quorum(&self.status))
        } else if matches!(outlook.fault, Fault::LossWithoutDevice { .. }) {
            let advice = "Add a second device or sbd as another fencing level";
            Down::because(format!("nothing else can fence {node}"), advice)
        } else if !self.coverage.can_fence(node, survivors, None) {
            let (obstacles, advice) = self.why_unfenceable(node, survivors);
            Down::because(format!("no remaining node has a device that can fence {node}{obstacles}"), advice)
        } else if self.status.options.maintenance_mode {
            Down::because(format!("{node} is not fenced during maintenance"), advice::MAINTENANCE)
        } else {
            let advice = format!("This check does not know why. Simulate the loss of {node} with crm_simulate");
            Down::because(format!("the scheduler does not fence {node}"), advice)
        }
    }

    /// Returns why none of the nodes `delegates` may use a device to fence a target, and what to do.
    fn why_excluded(&self, device: RscId, target: &str, delegates: &[&str]) -> (String, String) {
        let status = &self.status;
        let id = &status.resources.definition(device).id;
        let top = status.resources.top_level(device);
        let (mut causes, mut remedies) = (Vec::new(), Vec::new());
        // Any negative score keeps a fencer from using a device.
        for ban in read_locations(status).all().filter(|ban| [device, top].contains(&ban.rsc)) {
            let nodes = ban.nodes.iter().filter(|(_, score)| *score < 0).map(|(node, _)| status[*node].name.as_str());
            let mut nodes: Vec<&str> = nodes.filter(|node| *node != target && delegates.contains(node)).collect();
            nodes.sort_unstable();
            if !nodes.is_empty() {
                let constraint = constraint_id(status, &ban.id);
                causes.push(format!("from {} by location {constraint}", enumerate(&nodes)));
                remedies.push(advice::for_ban(status, constraint, &status[ban.rsc].id, &enumerate(&nodes)));
            }
        }
        causes.sort();
        if !causes.is_empty() {
            return (format!("{id} is banned {}", enumerate(&causes)), remedies.join(". Or: "));
        }

        let reason = match status.options.is_symmetric {
            true => format!("{id} may not run on the other nodes"),
            false => format!("with symmetric-cluster=false, no location constraint allows {id} on the other nodes"),
        };
        (reason, format!("Allow {id} on a node other than {target}"))
    }

    /// Returns what keeps the nodes `delegates` from using the devices of a node, as an addition to a sentence, and what to do.
    pub(super) fn why_unfenceable(&self, node: &str, delegates: &[&str]) -> (String, String) {
        let status = &self.status;
        if self.failed_fencings.get(node) == Some(&true) {
            return (" (its last fencing failed)".to_owned(), advice::for_failed_fencing(status, node));
        }

        let explain = |id: &str| {
            if let Some(obstacle) = evidence::fencing_obstacle(self, id, node, delegates) {
                return Some(obstacle);
            }
            let device = status.resources.find_for_user(id)?;
            let mut failed = nodes_of_failed_device(status, device);
            failed.retain(|host| *host != node && delegates.contains(host));
            Some(if status.resources.is_disabled(device) {
                (format!("{id} is disabled"), format!("Set the target-role of {id} to Started"))
            } else if failed.is_empty() {
                self.why_excluded(device, node, delegates)
            } else {
                let failed = enumerate(&failed);
                (format!("{id} has failed on {failed}"), advice::for_failure(id, &failed))
            })
        };
        let (obstacles, advice): (Vec<_>, Vec<_>) =
            self.coverage.unusable(node, delegates).into_iter().filter_map(explain).unzip();
        if obstacles.is_empty() {
            let advice = if self.coverage.levels(node).is_empty() {
                format!("Add a fence device for {node}, or list it in the pcmk_host_map of an existing device")
            } else {
                format!(
                    "Correct the fencing levels of {node}: each names a device that is missing or does not serve that node"
                )
            };
            return (String::new(), advice);
        }
        (format!(" ({})", obstacles.join("; ")), advice.join(". Or: "))
    }
}

/// Returns why no instance of a clone is promoted: for each node a constraint, or else what lowers its promotion score below 0.
/// The node `faulty` is left out.
fn why_unpromoted(plan: &Plan, rsc: RscId, name: &str, faulty: &str) -> Down {
    let status = plan.status();
    let top = status.resources.top_level(rsc);
    let (mut causes, mut remedies) = (Vec::new(), Vec::new());
    let mut banned = BTreeSet::new();
    for ban in plan.bans() {
        let nodes = ban.nodes.iter().map(|node| &status[*node]).filter(|node| node.online && node.name != faulty);
        let nodes: BTreeSet<&String> = nodes.map(|node| &node.name).collect();
        let nodes = enumerate(&Vec::from_iter(nodes));
        if ban.role == Role::Promoted && status.resources.top_level(ban.rsc) == top && !nodes.is_empty() {
            banned.extend(ban.nodes.iter().copied());
            causes.push(format!("on {nodes}: location {}", ban.constraint));
            remedies.push(advice::for_ban(status, &ban.constraint, status.resources.printable_id(top), &nodes));
        }
    }

    let scores = plan.explain(rsc).into_iter().filter_map(|explained| explained.promotion);
    let others: Vec<String> = scores
        .filter(|score| !banned.contains(&score.node))
        .filter_map(|score| {
            let worst = score.contributions.into_iter().min_by_key(|part| part.score)?;
            Some(format!("on {}: {}", score.name, worst.cause?))
        })
        .collect();
    if !others.is_empty() || remedies.is_empty() {
        remedies
            .push(format!("Bring another instance of {name} up to date, so that its agent gives it a promotion score"));
    }
    causes.extend(others);
    Down::because(format!("no instance of {name} can be promoted ({})", causes.join("; ")), remedies.join(". Or: "))
}
