//! Finds timeouts that do not fit together, or that are below an agent's advice.

use super::{Bench, Corosync, Surroundings};
use crate::{
    Finding, Severity,
    readiness::subjects::{devices, is_promotable, is_sbd_agent},
};
use core_cib_model::{
    options::{FENCING_TIMEOUT, WATCHDOG_TIMEOUT},
    values::parse_timeout,
};
use core_fencer::is_readable;
use core_scheduler::enumerate;
use core_status::{RscId, Status, Task};
use std::time::Duration;

/// The longest time for `token` and `consensus` that leaves room below a watchdog of 60 s, in seconds.
const DETECTION_MAX: u128 = 40;

/// Returns a time in whole seconds, rounded up.
fn seconds(time: Duration) -> u128 {
    time.as_millis().div_ceil(1000)
}

/// Finds that a lost node stops the ring for nearly as long as a watchdog of 60 s allows. Cloud providers require such a
/// token, also together with sbd, so this is only a remark.
pub(super) fn of_detection(corosync: &Corosync) -> Option<Finding> {
    let time = seconds(corosync.detection);
    let text = format!("Corosync stops for {time} s when a node is lost (token and consensus)");
    let finding = Finding::new(Severity::Ok, "timeouts", "token", text);
    (time > DETECTION_MAX)
        .then(|| finding.advise("Keep the values that your platform requires. A watchdog must allow for that time"))
}

/// Compares the timeouts of sbd, corosync and pacemaker's fencing.
pub(super) fn of_fencing(bench: &Bench, members: &[&str], surroundings: &Surroundings) -> Vec<Finding> {
    let options = &bench.status.options;
    let fencing = options.all.get(FENCING_TIMEOUT);
    let corosync = surroundings.corosync.clone().unwrap_or_default();
    // a fifth more, as sbd's manual advises, and the time for which corosync may hold back the result
    let with_margin = |wait: Duration| wait + wait / 5 + corosync.detection;
    let means: Vec<_> = members.iter().flat_map(|node| bench.coverage.means(node, members)).collect();
    let headers = surroundings.sbd.iter().flat_map(|sbd| &sbd.devices);
    let disks: Vec<(&String, [Duration; 2])> = headers
        .filter_map(|(path, timeouts)| Some((path, timeouts.as_ref()?.map(|time| Duration::from_secs(time.into())))))
        .collect();
    let mut findings = Vec::new();
    // `reason` says what the least value is, and what happens below it.
    let mut add = |severity, name: &str, actual: Duration, least: Duration, reason: &str| {
        if options.fencing_enabled && actual < least {
            let text = format!("{name} is {} s, less than {reason}", seconds(actual));
            let advice = format!("Raise it to {} s or more", seconds(least));
            findings.push(Finding::new(severity, "timeouts", name, text).advise(advice));
        }
    };
    for (path, [watchdog, msgwait]) in &disks {
        let severity = if msgwait <= watchdog { Severity::Critical } else { Severity::Warning };
        let reason = "twice its watchdog timeout: a node may still run when it counts as fenced";
        add(severity, &format!("msgwait of {path}"), *msgwait, *watchdog * 2, reason);
    }
    if let Some(msgwait) = disks.iter().map(|(_, [_, msgwait])| *msgwait).max() {
        for means in means.iter().filter(|means| is_sbd_agent(&means.agent)) {
            let name =
                if means.timeout.is_some() { &format!("The timeout of {}", means.device) } else { "stonith-timeout" };
            let actual = means.timeout.unwrap_or(fencing);
            let severity = if actual <= msgwait {
                Severity::Critical
            } else if actual < msgwait + msgwait / 5 {
                Severity::Warning
            } else {
                // vendors' guides ask for no more than this
                Severity::Ok
            };
            let reason = "sbd's msgwait with a margin for Corosync: fencing can time out";
            add(severity, name, actual, with_margin(msgwait), reason);
        }
    }
    let self_fencing = options.all.get(WATCHDOG_TIMEOUT).resolve(surroundings.sbd_timeout());
    if let Some(self_fencing) = self_fencing {
        let reason = "stonith-watchdog-timeout with a margin for Corosync: fencing can time out";
        add(Severity::Warning, "stonith-timeout", fencing, with_margin(self_fencing), reason);
    }
    let of_disk = disks.first().map(|(_, [watchdog, _])| *watchdog);
    let watchdog = of_disk.or_else(|| surroundings.sbd_timeout().and_then(parse_timeout));
    if let Some((watchdog, self_fencing)) = watchdog.zip(self_fencing)
        && surroundings.sbd.is_some()
    {
        let severity = if self_fencing <= watchdog { Severity::Critical } else { Severity::Warning };
        let reason = "twice sbd's watchdog timeout: a node may still run when it counts as fenced";
        add(severity, "stonith-watchdog-timeout", self_fencing, watchdog * 2, reason);
        if let Some(sync) = corosync.device_sync
            && disks.is_empty()
        {
            let reason =
                "the quorum device's sync_timeout with a margin: a node can learn too late that it has lost its quorum";
            add(Severity::Critical, "SBD_WATCHDOG_TIMEOUT", watchdog, sync + Duration::from_secs(1), reason);
        }
    }
    if let Some(delay) = options.priority_fencing_delay {
        let longest = means.iter().map(|means| means.delay_max).max().unwrap_or_default();
        let reason = "twice the devices' delay: the node with the more important resources can lose";
        add(Severity::Warning, "priority-fencing-delay", delay, longest * 2, reason);
    }
    findings.dedup();
    findings
}

/// Finds the times in the settings of sbd and of fence devices that Pacemaker cannot read.
pub(super) fn find_unreadable(status: &Status, surroundings: &Surroundings) -> Vec<Finding> {
    let mut findings = Vec::new();
    if let Some(value) = surroundings.sbd_timeout().filter(|value| parse_timeout(value).is_none()) {
        let text = format!("Pacemaker cannot read SBD_WATCHDOG_TIMEOUT='{value}', so nothing is compared with it");
        let advice = "Write only the seconds. A comment needs a line of its own";
        findings.push(Finding::new(Severity::Warning, "invalid-option", "SBD_WATCHDOG_TIMEOUT", text).advise(advice));
    }
    for (id, rsc) in devices(status) {
        let parameters = status.parameters(rsc, None);
        for (name, _) in parameters.iter().filter(|(name, value)| !is_readable(name, value, status.input.release)) {
            let text = format!("The fencer cannot read {name} of {id} as a time");
            findings.push(Finding::new(Severity::Warning, "invalid-option", id, text).advise("Write it like 10s"));
        }
    }
    findings
}

/// Returns the timeout of a primitive's operation.
pub(crate) fn timeout_of(status: &Status, rsc: RscId, task: &Task, interval: u32) -> Duration {
    status.operations(rsc).settings(task.name(), interval, task).timeout()
}

/// Compares the timeouts of a primitive's operations with the advice in its agent's metadata.
pub(super) fn of_operations(status: &Status, rsc: RscId, surroundings: &Surroundings) -> Option<Finding> {
    let definition = status.resources.definition(rsc);
    if !definition.is_of_class("ocf") {
        return None;
    }
    let agent = surroundings.description_of(definition)?;
    let monitors = definition.operations.iter().filter(|operation| operation.is_enabled && operation.name == "monitor");
    let mut operations: Vec<(Task, u32)> = vec![(Task::Start, 0), (Task::Stop, 0)];
    operations.extend(monitors.map(|operation| (Task::Monitor, operation.interval)));
    if is_promotable(status, rsc) {
        operations.extend([(Task::Promote, 0), (Task::Demote, 0)]);
    }
    let mut short = Vec::new();
    for (task, interval) in operations {
        let advised =
            agent.actions.iter().filter(|action| action.name == task.name()).filter_map(|action| action.timeout).min();
        let actual = timeout_of(status, rsc, &task, interval);
        if let Some(advised) = advised.filter(|advised| actual < *advised) {
            short.push(format!("{task} ({} s instead of {} s)", seconds(actual), seconds(advised)));
        }
    }
    short.dedup();
    let text = format!("Timeouts of {} are shorter than its agent recommends: {}", definition.id, enumerate(&short));
    let advice = "Raise them: an operation that times out has failed, and a failed stop gets the node fenced";
    (!short.is_empty()).then(|| Finding::new(Severity::Warning, "short-timeout", &definition.id, text).advise(advice))
}
