//! Tests the resources that could move to a node.

use super::{
    Memory, NoReply, Query, Site,
    agent::{VALIDATE, agent_query},
    agent_timeout, files,
    messages::{CONFINED, complaint, explain, without_reply},
    needs,
    node::fingerprint,
    plugin,
    storage::{Absent, is_due_to_sandbox, local_instance},
    warning,
};
use crate::{
    Certainty, NodeReport,
    check::timeout_of,
    readiness::{
        dates::LastRun,
        repair_advice,
        report::{ALSO_WHERE_ACTIVE, INVALID, Tested},
        subjects::{agent_name, candidates, is_promotable, key_of, promotion_key},
    },
    shell_word,
};
use core_agents::{AgentDescription, Class, ocf, unit_file};
use core_status::{RscFlags, RscId, Task};

const NO_VALIDATION: &str = "its agent is installed, but has no validation";
const NO_UNIT_VALIDATION: &str = "its unit is installed, but systemd cannot validate the service";
/// What the agent of nginx says if `nginx -t` fails.
const NGINX_ERROR: &str = "reported a configuration error";

/// Adds the results for all resources that could move to a node.
pub(super) fn test(site: Site<'_>, memory: &mut Memory, report: &mut NodeReport) {
    let Site { status, node, .. } = site;
    let absent = Absent::find(site);
    for (rsc, _) in candidates(status).into_iter().filter(|(_, nodes)| nodes.contains(&node)) {
        let [start, promotion] = match reason_to_skip(site, rsc) {
            Some(reason) => [reason; 2].map(Tested::skipped),
            None => test_roles(rsc, &absent, memory, report),
        };
        report.results.insert(key_of(status, rsc, node, None), start);
        if is_promotable(status, rsc) {
            // A replica that is stopped for now keeps the defect that it had while it ran.
            if local_instance(site, rsc).is_none() {
                report.results.insert(key_of(status, rsc, node, Some("Unpromoted")), Tested::skipped("it did not run"));
            }
            report.results.insert(promotion_key(status, rsc, node), promotion);
        }
    }
}

fn reason_to_skip(site: Site<'_>, rsc: RscId) -> Option<&'static str> {
    let Site { status, node, .. } = site;
    if status.resources.is_disabled(rsc) {
        Some("it was disabled")
    } else if !status[rsc].is(RscFlags::MANAGED) || status[node].maintenance {
        Some("it was unmanaged or in maintenance")
    } else if local_instance(site, rsc).is_some_and(|own| status[own].pending.is_some()) {
        Some("it had a pending operation")
    } else if status[rsc].is_connection {
        Some("a test would disturb the connection to the remote node")
    } else {
        None
    }
}

/// Returns the results for the start of a primitive, and for its promotion. Each defect is in only one of them.
fn test_roles(rsc: RscId, absent: &Absent<'_>, memory: &mut Memory, report: &mut NodeReport) -> [Tested; 2] {
    let site = absent.site;
    let worse = |first: Tested, second: Tested| if second.certainty > first.certainty { second } else { first };
    let own = plugin::test(site, rsc, report);
    let files = files::test(site, rsc, absent).err().unwrap_or(Tested::PASSED);
    let mut start = test_primitive(rsc, absent, memory, report);
    if own == Some(Tested::PASSED) && [NO_VALIDATION, NO_UNIT_VALIDATION, CONFINED].contains(&start.reason.as_str()) {
        start = Tested::PASSED;
    }

    let without_test = || plugin::without_test(&site.status.resources.definition(rsc).id);
    let (start, promotion) = if !is_promotable(site.status, rsc) {
        (worse(worse(files, own.unwrap_or(Tested::PASSED)), start), Tested::PASSED)
    } else if local_instance(site, rsc).is_some() {
        // That a replica runs does not show that it could take over.
        (start, worse(files, own.unwrap_or_else(without_test)))
    } else {
        (worse(files, start), own.unwrap_or_else(without_test))
    };
    [excuse_if_active(site, rsc, start, memory, report), promotion]
}

/// Takes back a failure if the resource works on this node. It is a warning if the tests have passed before.
fn excuse_if_active(site: Site<'_>, rsc: RscId, tested: Tested, memory: &Memory, report: &mut NodeReport) -> Tested {
    let Site { status, node, .. } = site;
    if tested.certainty != Certainty::Broken || !matches!(LastRun::read(status, rsc, node), LastRun::Active(_)) {
        return tested;
    }

    // Some validations are stricter than the start, or need what the sandbox withholds.
    let id = &status.resources.definition(rsc).id;
    if tested.reason.starts_with(INVALID) && !memory.has_ever_passed(id) {
        return Tested::untested(tested.reason + ALSO_WHERE_ACTIVE);
    }

    let text = format!("{id} runs, but fails a test: {}", tested.reason);
    report.warnings.push(warning(id, text, repair_advice(id, &status[node].name)));
    Tested::untested(format!("it runs, but {}", tested.reason))
}

fn test_primitive(rsc: RscId, absent: &Absent<'_>, memory: &mut Memory, report: &mut NodeReport) -> Tested {
    let site = absent.site;
    let definition = site.status.resources.definition(rsc);
    let agent = agent_name(site.status, rsc);
    let class = Class::of(definition.class.as_deref().unwrap_or_default());
    let file_class = if class == Class::Service { Class::Lsb } else { class };
    let path =
        core_agents::path(file_class, definition.provider.as_deref().unwrap_or_default(), agent).unwrap_or_default();

    let content = site.host.read(&path);
    if class == Class::Systemd || (class == Class::Service && content.is_none()) {
        return test_unit(site, rsc, absent, report);
    }
    let Some(content) = content else {
        return absent.judge(rsc, Tested::broken(format!("the agent {agent} is not installed")), &path, &path);
    };
    let provider = definition.provider.as_deref().unwrap_or(file_class.name());
    report.facts.entry(format!("resource agent {provider}:{agent}")).or_insert_with(|| fingerprint(&content));

    if class != Class::Ocf {
        return match site.fails("test", &["-x", &path]) {
            true => Tested::broken(format!("the agent {agent} cannot be executed")),
            false => Tested::untested(NO_VALIDATION),
        };
    }
    let validated = validate(site, rsc, absent);
    if validated == Tested::PASSED {
        memory.note_passed(&definition.id);
    }
    match needs::test(site, rsc, absent, report) {
        Err(unmet) if unmet.certainty > validated.certainty => unmet,
        _ => validated,
    }
}

/// Runs the validation of an OCF agent.
pub(super) fn validate(site: Site<'_>, rsc: RscId, absent: &Absent<'_>) -> Tested {
    let Site { status, node, host, surroundings, mounts } = site;
    let definition = status.resources.definition(rsc);
    let query = match agent_query(site, rsc, agent_timeout(timeout_of(status, rsc, &Task::Start, 0))) {
        Ok(query) => Query { sandbox: Some(mounts.visible.clone()), ..query },
        Err(failure) => return failure,
    };
    let reply = match host.run(&query) {
        Ok(reply) => reply,
        Err(NoReply::Timeout) => return absent.judge(rsc, without_reply(NoReply::Timeout, &query), "", ""),
        Err(cause) => return without_reply(cause, &query),
    };

    // Agents without a validation answer an unknown action with success or with a usage error.
    // One that cannot even print its metadata is damaged.
    let description = surroundings.description_of(definition);
    let is_offered = description.is_some_and(|own| own.actions.iter().any(|action| action.name == VALIDATE));
    let is_unspecific = [ocf::OK, ocf::UNKNOWN_ERROR, ocf::INVALID_PARAMETER].contains(&reply.code);
    let is_damaged = reply.code != ocf::OK && description == Some(&AgentDescription::default());
    if reply.code == ocf::UNIMPLEMENTED || (!is_offered && is_unspecific && !is_damaged) {
        return Tested::untested(NO_VALIDATION);
    }
    if reply.code == ocf::OK {
        return Tested::PASSED;
    }
    if is_due_to_sandbox(agent_name(status, rsc), &reply) {
        return Tested::untested(CONFINED);
    }

    let summary = format!("{INVALID} ({})", ocf::describe(reply.code));
    let failure = if agent_name(status, rsc) == "nginx" && complaint(&reply).contains(NGINX_ERROR) {
        // These words follow a command's options, where a quote ends. A start returns a milder code for this error.
        Tested::broken(format!("{summary}: nginx {NGINX_ERROR}"))
    } else {
        // Most agents validate before they start.
        let reason = explain(&summary, &reply, &status.parameters(rsc, Some(node)), description);
        Tested { is_fatal: reply.code == ocf::NOT_CONFIGURED, ..Tested::broken(reason) }
    };
    absent.judge(rsc, failure, complaint(&reply), &format!("{}\n{}", reply.stderr, reply.stdout))
}

/// Tests that systemd can load a unit, and that its program exists.
fn test_unit(site: Site<'_>, rsc: RscId, absent: &Absent<'_>, report: &mut NodeReport) -> Tested {
    let status = site.status;
    let unit = unit_file(agent_name(status, rsc), false);
    if site.fails("test", &["-d", "/run/systemd/system"]) {
        return Tested::broken(format!("the unit {unit} is not available, because systemd does not run"));
    }
    let properties = "--property=LoadState,UnitFileState,ExecStart,RootDirectory,RootImage";
    let Some(reply) = site.run_tool("systemctl", &["show", properties, "--", &unit]).filter(|reply| reply.code == 0)
    else {
        return Tested::skipped("systemd did not answer");
    };
    let get = |name: &str| {
        reply.stdout.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix('=')).unwrap_or_default()
    };

    match get("LoadState") {
        "loaded" => {}
        "not-found" => return Tested::broken(format!("the unit {unit} is not installed")),
        state => return Tested::broken(format!("systemd cannot load the unit {unit} ({state})")),
    }
    if get("UnitFileState") == "enabled" && !status[status.resources.top_level(rsc)].is_clone() {
        let id = &status.resources.definition(rsc).id;
        let text = format!("systemd starts {unit} at boot, so {id} can run twice");
        report.warnings.push(warning(id, text, format!("Run there: systemctl disable -- {}", shell_word(&unit))));
    }

    let has_own_root = !get("RootDirectory").is_empty() || !get("RootImage").is_empty();
    let program = get("ExecStart").strip_prefix("{ path=").and_then(|rest| rest.split(" ;").next()).unwrap_or_default();
    if program.starts_with('/') && !has_own_root && site.fails("test", &["-x", program]) {
        let failure = Tested::broken(format!("the program {program} of {unit} is not installed"));
        return absent.judge(rsc, failure, program, program);
    }
    Tested::untested(NO_UNIT_VALIDATION)
}
