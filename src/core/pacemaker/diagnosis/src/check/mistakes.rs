//! Finds well-known mistakes in the configuration.

use super::{Bench, Surroundings, disks, fault::monitor_of, hazards, links, plugs, spelling, timeouts};
use crate::{
    Finding, Severity, Unanswered, advice,
    forecast::{members, service_of},
    readiness::subjects::{configured, is_promotable},
    shell_word,
};
use core_agents::AgentDescription;
use core_cib_model::options::{FENCING_ENABLED, Setting};
use core_fencer::Means;
use core_scheduler::{Plan, enumerate};
use core_status::{NoQuorumPolicy, Role, RscFlags, RscId, Status};
use std::{collections::BTreeSet, time::Duration};

/// The parameters that agents handle without listing them.
const COMMON_PARAMETERS: [&str; 4] = ["OCF_CHECK_LEVEL", "trace_ra", "trace_dir", "trace_file"];

/// Returns the mistakes, and remarks about what could not be checked. `plan` is that of the cluster at rest.
pub(super) fn find(bench: &Bench, surroundings: &Surroundings, plan: &Plan) -> Vec<Finding> {
    let status = &bench.status;
    let members: Vec<&str> = members(status).map(|node| node.name.as_str()).collect();
    let mut findings = of_fencing(bench, &members);
    findings.extend(surroundings.unanswered.iter().map(Unanswered::finding));
    findings.extend(of_fence_race(bench, &members));
    findings.extend(timeouts::of_fencing(bench, &members, surroundings));
    findings.extend(timeouts::find_unreadable(status, surroundings));
    findings.extend(of_options(status, members.len()));
    findings.extend(of_leftovers(status));
    findings.extend(disks::find(status));
    findings.extend(hazards::find(bench, &members));
    findings.extend(plugs::find(bench, &members, surroundings));
    findings.extend(spelling::find(status));
    findings.extend_from_slice(bench.readiness.findings());
    findings.extend(bench.readiness.find_untested());
    let is_implied = |rsc: &RscId| status.resources.is_bundled(*rsc) && !status.resources.is_content(*rsc);
    for rsc in configured(status).into_iter().filter(|rsc| !is_implied(rsc)) {
        findings.extend(of_agent(status, rsc, surroundings));
        findings.extend(of_monitor(status, rsc));
        findings.extend(timeouts::of_operations(status, rsc, surroundings));
    }
    findings.extend(of_stopped(bench, plan));
    findings.extend(match &surroundings.corosync {
        None => {
            let text =
                "Corosync was not asked. The check assumes one vote for each node, and two_node if there are two";
            Some(Finding::new(Severity::Ok, "assumption", "corosync", text))
        }
        Some(corosync) if members.len() > 1 => links::find(status, corosync.links, surroundings.dlm),
        Some(_) => None,
    });
    findings.extend(surroundings.corosync.as_ref().and_then(timeouts::of_detection));
    findings
}

/// Finds that fencing is off, and nodes that no other node can fence.
fn of_fencing(bench: &Bench, members: &[&str]) -> Vec<Finding> {
    let status = &bench.status;
    if !status.options.fencing_enabled {
        let text = "Fencing is disabled: after a network split, resources can run twice and damage data";
        let option = FENCING_ENABLED.option.preferred_name(status.input.release);
        let advice = format!("Configure a fence device or sbd, and set {option}=true");
        return vec![Finding::new(Severity::Critical, "no-fencing", "stonith-enabled", text).advise(advice)];
    }
    let mut findings = Vec::new();
    let targets =
        status.nodes.ids().filter(|node| !status.is_guest(*node) && (members.len() > 1 || status.is_remote(*node)));
    for node in targets.map(|node| &status[node].name) {
        if !bench.coverage.can_fence(node, members, None) {
            let (obstacles, advice) = bench.why_unfenceable(node, members);
            let text = format!("No device can fence {node}{obstacles}");
            findings.push(Finding::new(Severity::Critical, "unfenceable", node, text).advise(advice));
        }
        for Means { device, .. } in bench.coverage.means(node, members).iter().filter(|means| means.is_assumed) {
            let is_tested = |member: &&str| bench.readiness.of(device, member).is_some_and(|own| own.at.is_some());
            if members.iter().any(is_tested) {
                continue;
            }
            let text = format!("Only its agent knows which nodes {device} can fence. The check assumes all");
            let finding = Finding::new(Severity::Ok, "assumption", device, text)
                .advise("Set its pcmk_host_list or pcmk_host_map");
            if !findings.contains(&finding) {
                findings.push(finding);
            }
        }
    }
    findings
}

/// Finds that two nodes would fence each other at the same moment after a split.
fn of_fence_race(bench: &Bench, members: &[&str]) -> Option<Finding> {
    let options = &bench.status.options;
    let [one, other] = *members else { return None };
    let [first, second] = [one, other].map(|node| bench.coverage.first_means(node, members));
    let delay = |all: &[Means]| all.iter().map(|means| means.delay_base).reduce(Duration::saturating_add);
    let is_random = first.iter().chain(&second).any(|means| means.delay_max > means.delay_base);
    let has_priorities = options.priority_fencing_delay.is_some()
        && bench.status.nodes.ids().any(|node| bench.status[node].priority > 0);
    let can_both_go_on = bench.votes.can_both_go_on() || options.no_quorum_policy == NoQuorumPolicy::Ignore;
    let is_race = delay(&first).is_some() && delay(&first) == delay(&second) && !is_random && !has_priorities;
    (options.fencing_enabled && can_both_go_on && is_race).then(|| {
        let text = format!("After a network split, {one} and {other} fence each other at the same moment");
        let delay = shell_word(&format!("{one}:10s")).into_owned();
        let advice = format!("Set pcmk_delay_base={delay} or pcmk_delay_max on the device, or add a quorum device");
        Finding::new(Severity::Warning, "fence-race", "", text).advise(advice)
    })
}

/// Finds invalid values of options, and that the quorum is ignored among several `members`.
fn of_options(status: &Status, members: usize) -> impl Iterator<Item = Finding> {
    let is_ignored = status.options.no_quorum_policy == NoQuorumPolicy::Ignore && members > 1;
    let text = "With no-quorum-policy=ignore, a node that is cut off keeps running, and can fence the others";
    let ignored = Finding::new(Severity::Warning, "no-quorum-policy", "", text)
        .advise("Remove the option. For two nodes, set two_node in corosync.conf, or add a quorum device");
    let invalid = status.options.invalid().map(|Setting { name, text: value, .. }| {
        let text = format!("The option {name} has the invalid value '{value}', so its default applies");
        Finding::new(Severity::Warning, "invalid-option", name, text)
            .advise(advice::for_invalid_option(status, name, value))
    });
    is_ignored.then_some(ignored).into_iter().chain(invalid)
}

/// Finds that a primitive's OCF or fence agent is missing, or does not know some of its parameters.
fn of_agent(status: &Status, rsc: RscId, surroundings: &Surroundings) -> Option<Finding> {
    let definition = status.resources.definition(rsc);
    let (id, key) = (&definition.id, Surroundings::agent_of(definition)?);
    let is_device = definition.is_of_class("stonith");
    let name = if is_device { format!("stonith:{}", key.1) } else { format!("ocf:{}:{}", key.0, key.1) };
    let Some(agent) = surroundings.agents.get(&key)? else {
        let text = format!("The agent {name} of {id} is not installed on this host");
        let advice = "Correct its name, or install it";
        return Some(Finding::new(Severity::Warning, "unknown-agent", id, text).advise(advice));
    };
    if *agent == AgentDescription::default() {
        let text =
            format!("The agent {name} has returned no metadata, so the settings of {id} were not checked against it");
        return Some(Finding::new(Severity::Ok, "no-metadata", id, text));
    }

    let is_known = |name: &str| {
        COMMON_PARAMETERS.contains(&name)
            || (is_device && is_fencer_parameter(name))
            || agent.parameters.iter().any(|known| known.name == name || known.obsoletes.as_deref() == Some(name))
    };
    let parameters = status.parameters(rsc, None);
    let unknown: Vec<&String> = parameters.keys().filter(|name| !is_known(name)).collect();
    let text = format!("The agent {name} of {id} has no parameter {}", enumerate(&unknown));
    let advice =
        format!("Correct the spelling. For its parameters, run: crm_resource --show-metadata {}", shell_word(&name));
    // an agent that lists no parameter may have given no metadata
    (!unknown.is_empty() && !agent.parameters.is_empty())
        .then(|| Finding::new(Severity::Warning, "unknown-parameter", id, text).advise(advice))
}

/// Returns whether the fencer itself reads a parameter of a device.
fn is_fencer_parameter(name: &str) -> bool {
    ["provides", "stonith-timeout", "action"].contains(&name)
        || core_fencer::with_parameters(|known| known.iter().any(|parameter| parameter.name == name))
}

/// Finds the constraints that `crm_resource --move` and `--ban` leave behind.
fn of_leftovers(status: &Status) -> impl Iterator<Item = Finding> {
    let cib = &status.input.cib;
    let constraints = status.input.section("constraints").into_iter().flat_map(|section| cib.elements(section));
    constraints.filter_map(|element| {
        let (id, rsc) = (cib.id(element).filter(|id| id.starts_with("cli-"))?, cib.attribute(element, "rsc")?);
        let text = format!("The constraint {id} is left over from moving {rsc}");
        Some(Finding::new(Severity::Warning, "leftover", id, text).advise(advice::for_leftover(status, id)))
    })
}

fn of_monitor(status: &Status, rsc: RscId) -> Option<Finding> {
    let name = &status.resources.definition(rsc).id;
    let (text, advice) = if monitor_of(status, rsc, Role::Started).is_none() {
        (format!("{name} has no monitor: nothing notices when it fails"), "Add a monitor operation with an interval")
    } else if is_promotable(status, rsc) && monitor_of(status, rsc, Role::Promoted).is_none() {
        let advice = "Add a monitor with role=Promoted and a different interval";
        (format!("The promoted instance of {name} has no monitor"), advice)
    } else {
        return None;
    };
    Some(Finding::new(Severity::Warning, "no-monitor", name, text).advise(advice))
}

/// Names the services that do not run even without a fault, because no simulation says anything about them.
fn of_stopped(bench: &Bench, plan: &Plan) -> Option<Finding> {
    let status = plan.status();
    let mut wanted = status.resources.all_primitives();
    wanted.retain(|rsc| !status[*rsc].is(RscFlags::ORPHAN) && !status.resources.is_disabled(*rsc));
    let names: BTreeSet<&str> = wanted.into_iter().filter_map(|rsc| service_of(status, rsc)).collect();
    let resources: Vec<String> =
        names.into_iter().filter(|name| !bench.services.contains_key(*name)).map(str::to_owned).collect();
    let text = format!("Even without a fault, the cluster does not run {}", enumerate(&resources));
    let finding = Finding::new(Severity::Warning, "down", "", text).advise("For the reasons, run: cluster-status");
    (!resources.is_empty()).then_some(Finding { resources, ..finding })
}
