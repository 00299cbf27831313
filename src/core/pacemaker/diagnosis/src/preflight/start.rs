//! Turns what Systole's daemons would refuse or ignore at their start into findings.

use super::abridge;
use crate::{
    Finding,
    Severity::{self, Critical, Warning},
    Surroundings, Variables,
    readiness::subjects::{configured, read_locations},
};
use core_agents::{Class, SECRET};
use core_cib::Cib;
use core_cib_model::{options::Setting, rules::limits};
use core_fencer::{Coverage, WATCHDOG_DEVICE, changed_parameters};
use core_messages::departure::Safeguards;
use core_scheduler::{Settings, schedule};
use core_secrets::cut_at_corosync_key;
use core_status::Status;
use core_types::{CorosyncRelease, Release, UnknownRelease};
use core_xml::compare_versions;

/// How the daemons' warnings about a setting without effect begin.
const IGNORING: &str = "Ignoring";
/// The first release that powers a node off if `PCMK_panic_action` says so.
const FIRST_WITH_PANIC_OFF: &str = "2.1.8";

/// Judges the installed release of Pacemaker, and the one that the variable `name` of the daemons chooses instead.
#[must_use]
pub fn judge_release(installed: &Result<Release, UnknownRelease>, settings: &Variables, name: &str) -> Option<Finding> {
    let refusal =
        |text: String, advice: &str| Some(Finding::new(Critical, "release", "pacemaker", text).advise(advice));
    let installed = match installed {
        Ok(release) => release.version(),
        Err(reason) => return refusal(reason.to_string(), "Change to one of these releases first"),
    };

    let text = match settings.get(name).filter(|text| !text.is_empty())?.parse().map(Release::version) {
        Ok(chosen) if chosen == installed => return None,
        Ok(chosen) => format!("{name} makes Systole behave as Pacemaker {chosen}, but {installed} is installed"),
        Err(reason) => format!("{name}: {reason}"),
    };
    refusal(text, "Remove the variable from Pacemaker's settings")
}

/// Returns the release that Systole's Corosync would behave as, and why it is refused. `banner` is the output of `corosync -v`, or
/// empty if there is none.
#[must_use]
pub fn judge_corosync_release(banner: &str, settings: &Variables) -> (CorosyncRelease, Option<Finding>) {
    let refusal = |text: String, advice| Some(Finding::new(Critical, "release", "corosync", text).advise(advice));
    let name = CorosyncRelease::VARIABLE;

    match (CorosyncRelease::select(settings.get(name), Some(banner), false), CorosyncRelease::from_banner(banner)) {
        (Err(reason), _) => (
            CorosyncRelease::OLDEST,
            refusal(format!("{name}: {reason}"), "Remove the variable from Corosync's settings"),
        ),
        (Ok(release), Err(reason)) if !banner.is_empty() => {
            (release, refusal(reason.to_string(), "Change to one of these releases first"))
        }
        (Ok(release), _) => (release, None),
    }
}

/// Judges what Corosync has said about a file: its warnings, or why it does not start.
#[must_use]
pub fn judge_corosync(file: &str, outcome: Result<Vec<String>, String>) -> Vec<Finding> {
    // Its other warnings are advice about settings that work as before.
    let warn = |line: String| {
        let severity = if line.starts_with(IGNORING) { Warning } else { Severity::Ok };
        Finding::new(severity, "corosync-setting", file, format!("{file}: {line}"))
    };
    match outcome {
        Ok(warnings) => warnings.into_iter().map(warn).collect(),
        Err(reason) => {
            let text = format!("Corosync would not start: {}", cut_at_corosync_key(reason.trim_end()));
            vec![Finding::new(Critical, "corosync-refuses", file, text).advise(format!("Correct {file}"))]
        }
    }
}

/// Returns the finding for a warning of Pacemaker's daemons about their environment.
#[must_use]
pub fn judge_setting(warning: &str) -> Finding {
    let name = warning.split([' ', '=']).find(|word| word.starts_with("PCMK_")).unwrap_or_default();
    Finding::new(Warning, "ignored-setting", name, warning).advise("Remove it from Pacemaker's settings")
}

/// Finds that a panic would power the node off, where the installed release reboots it.
#[must_use]
pub fn judge_panic_action(settings: &Variables, release: Release) -> Option<Finding> {
    let action = settings.option("panic_action")?.to_ascii_lowercase();
    let is_ignored = compare_versions(&release.version().to_string(), FIRST_WITH_PANIC_OFF).is_lt();
    (is_ignored && ["off", "sync-off"].contains(&action.as_str())).then(|| {
        let text = format!("With PCMK_panic_action={action}, Systole powers the node off, but upstream reboots it");
        Finding::new(Warning, "changed-setting", "PCMK_panic_action", text)
            .advise("To keep the reboot, remove the setting")
    })
}

/// Remarks on the settings in a file that reach neither stack.
#[must_use]
pub fn judge_settings_file(file: &str, content: &[u8]) -> Vec<Finding> {
    let remark = |what| Finding::new(Severity::Ok, "skipped-setting", file, format!("{file}: systemd skips {what}"));
    Variables::find_skipped(content).into_iter().map(remark).collect()
}

/// Judges a CIB as the CIB manager does at its start. `is_valid` is the verdict of its schema.
#[must_use]
pub fn judge_stored_cib(cib: &Cib, is_valid: bool, release: Release) -> Option<Finding> {
    let (text, advice) = if let Some(newer) = cib.feature_set_above(release) {
        let text = format!("The CIB has feature set {newer}, which is too new for Pacemaker {}", release.version());
        (text, "Upgrade Pacemaker on this node first")
    } else if !is_valid || cib.lacks_schema(release) {
        ("The CIB does not match an installed schema".to_owned(), "crm_verify shows the reasons")
    } else {
        return None;
    };
    Some(Finding::new(Critical, "cib-refused", "", text).advise(advice))
}

/// Returns what Systole refuses, ignores or reads differently in a configuration. `surroundings` has its fence agents.
#[must_use]
pub fn judge_configuration(status: &Status, surroundings: &Surroundings) -> Vec<Finding> {
    let cib = &status.input.cib;
    let violations = limits::violations(cib).into_iter().chain(limits::failing_permissions(cib));
    let mut excesses: Vec<String> = violations.map(|violation| format!("Systole cannot apply {violation}")).collect();
    if excesses.is_empty() && schedule(status.clone(), Settings::default()).status().is_too_complex() {
        excesses.push("The configuration is too complex for Systole's scheduler".to_owned());
    }

    let refuse = |text| Finding::new(Critical, "limit", "", text).advise("Change the configuration first");
    let mut findings: Vec<Finding> = excesses.into_iter().map(refuse).collect();
    judge_options(status, &mut findings);
    judge_resources(status, surroundings, &mut findings);
    findings.extend(judge_devices(status));
    findings
}

fn judge_options(status: &Status, findings: &mut Vec<Finding>) {
    let options = &status.options;
    for (name, timeout) in core_controller::replaced_timeouts(&options.all) {
        let text = format!("{name}=0 never expires with upstream, but means {} s with Systole", timeout.as_secs());
        findings.push(Finding::new(Warning, "cluster-option", name, text).advise("Set the timeout that you want"));
    }

    for name in options.safeguards.unknown_names() {
        let text = format!("{} names {name}, which is not a safeguard", Safeguards::PROPERTY);
        findings.push(Finding::new(Warning, "cluster-option", Safeguards::PROPERTY, text).advise("Correct the name"));
    }
    for Setting { name, .. } in options.invalid() {
        let text = format!("The value of {name} is invalid, so its default applies, as with upstream");
        findings.push(Finding::new(Severity::Ok, "cluster-option", name, text));
    }
}

fn judge_resources(status: &Status, surroundings: &Surroundings, findings: &mut Vec<Finding>) {
    let mut with_secrets = Vec::new();
    for rsc in configured(status) {
        let definition = status.resources.definition(rsc);
        let id = &definition.id;
        let class = definition.class.as_deref().unwrap_or_default();
        match Class::of(class) {
            Class::Other => {
                let text = format!("{id} has the class {class}, which Systole cannot run");
                findings.push(Finding::new(Critical, "agent-class", id, text).advise("Use another agent"));
            }
            Class::Stonith => {
                for (text, advice) in changed_parameters(status, rsc, surroundings.description_of(definition)) {
                    findings.push(Finding::new(Warning, "fence-parameter", id, text).advise(advice));
                }
            }
            _ => {}
        }
        if status.parameters(rsc, None).values().any(|value| value == SECRET) {
            with_secrets.push(id);
        }
    }

    if !with_secrets.is_empty() {
        let text = format!("Systole's cibsecret copies the secrets of {} with ssh", abridge(with_secrets));
        findings
            .push(Finding::new(Severity::Ok, "secrets", "", text).advise("Check that root knows all nodes' host keys"));
    }
}

/// Finds the nodes for which the fencer would choose other devices than upstream's.
fn judge_devices(status: &Status) -> Vec<Finding> {
    let coverage = Coverage::read(&status.input, Some("5"));
    let nodes: Vec<&str> = status.nodes.ids().map(|node| status[node].name.as_str()).collect();
    let mut findings = Vec::new();

    let has_choice = |target: &&&str| coverage.levels(target).is_empty() && coverage.means(target, &nodes).len() > 1;
    let targets = abridge(nodes.iter().filter(has_choice));
    if !targets.is_empty() {
        let text = format!("Several devices may fence {targets}. Systole tries them in the order of their ids");
        findings.push(
            Finding::new(Severity::Ok, "fence-order", "", text).advise("If the order matters, add fencing levels"),
        );
    }

    let (listed, others): (Vec<&str>, Vec<&str>) = nodes.iter().partition(|node| coverage.has_watchdog(node));
    if !listed.is_empty() && !others.is_empty() && is_watchdog_banned(status) {
        let text = format!(
            "Where the resource watchdog is banned, upstream takes {} for self-fencing, but Systole does not",
            abridge(others)
        );
        let advice = "Give these nodes a fence device, or add them to its pcmk_host_list if they run sbd";
        findings.push(Finding::new(Warning, "fence-parameter", WATCHDOG_DEVICE, text).advise(advice));
    }
    findings
}

/// Returns whether the resource `watchdog` may not run on some cluster node.
fn is_watchdog_banned(status: &Status) -> bool {
    let Some(watchdog) = status.resources.find_for_user(WATCHDOG_DEVICE) else { return false };
    let locations = read_locations(status);
    let own = locations.all().filter(|own| [watchdog, status.resources.top_level(watchdog)].contains(&own.rsc));
    let scores: Vec<_> = own.flat_map(|own| own.nodes.iter().copied()).collect();

    status.nodes.ids().filter(|node| !status.is_guest_or_remote(*node)).any(|node| {
        let own = scores.iter().filter(|(scored, _)| *scored == node).map(|(_, score)| *score);
        own.min().map_or(!status.options.is_symmetric, |score| score < 0)
    })
}
