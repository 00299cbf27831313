//! Names the dates that `verify` keeps, and finds real runs in the CIB. A date is a fact about the past, and decides no result.

use core_agents::ocf;
use core_fencer::Coverage;
use core_status::{HistoryEntry, NodeIndex, Role, RscFlags, RscId, Status, Task};

/// Returns the key for the date on which a primitive last had a role. It is a stored format.
pub(crate) fn run_key(id: &str, role: Role) -> String {
    format!("{} {id}", if role == Role::Promoted { "promoted" } else { "ran" })
}

/// Returns the key for the date on which a device, or else the watchdog, last fenced a node. It is a stored format.
pub(crate) fn fencing_key(target: &str, device: Option<&str>) -> String {
    device.map_or_else(|| format!("fenced {target}"), |device| format!("fenced {target} with {device}"))
}

/// Returns whether nothing but its watchdog can fence a node.
pub(crate) fn has_only_watchdog(status: &Status, coverage: &Coverage, target: &str) -> bool {
    let everybody: Vec<&str> = status.nodes.ids().map(|node| status[node].name.as_str()).collect();
    coverage.has_watchdog(target) && coverage.means(target, &everybody).is_empty()
}

/// What the CIB says about the last run of a primitive on a node.
pub(crate) enum LastRun {
    Unknown,
    Failed,
    /// It still works. The entry is its last operation that does not recur.
    Active(HistoryEntry),
    /// It worked until this stop.
    Stopped(HistoryEntry),
}

impl LastRun {
    pub(crate) fn read(status: &Status, rsc: RscId, node: NodeIndex) -> LastRun {
        let id = if status[rsc].is(RscFlags::UNIQUE) { &status[rsc].id } else { &status.resources.definition(rsc).id };
        let mut entries = status.input.recorded_operations(&status[node].name, id);
        entries.retain(|entry| entry.call >= 0);
        entries.sort_by_key(|entry| entry.call);

        let works = |entry: &HistoryEntry| entry.status == 0 && [ocf::OK, ocf::PROMOTED].contains(&entry.code);
        let is_probe = |entry: &HistoryEntry| entry.task == Task::Monitor && entry.interval == 0;
        let is_failure =
            |entry: &&HistoryEntry| !works(entry) && !is_probe(entry) && entry.expected_code != Some(entry.code);
        // A stop also follows a failed start or probe, so it proves nothing after one.
        let success = entries.iter().rfind(|entry| works(entry) && entry.task != Task::Stop);
        if entries.iter().rfind(is_failure).is_some_and(|failure| success.is_none_or(|own| own.call <= failure.call)) {
            return LastRun::Failed;
        }
        let may_have_failed =
            status[rsc].failure_timeout.is_some() || entries.iter().any(HistoryEntry::is_last_failure);

        match entries.iter().rfind(|entry| entry.interval == 0).filter(|entry| works(entry)) {
            Some(last) if last.task != Task::Stop && status[node].online => LastRun::Active(last.clone()),
            Some(last) if last.task == Task::Stop && (success.is_some() || !may_have_failed) => {
                LastRun::Stopped(last.clone())
            }
            _ => LastRun::Unknown,
        }
    }

    /// Returns until when it worked, in seconds since 1970.
    pub(crate) fn until(&self, status: &Status) -> Option<i64> {
        match self {
            LastRun::Active(_) => Some(status.input.now.timestamp()),
            LastRun::Stopped(stop) => stop.changed,
            LastRun::Unknown | LastRun::Failed => None,
        }
    }
}
