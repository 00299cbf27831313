//! Names what must really have happened before something counts as verified, and finds real runs in the CIB.
//!
//! A test shows only that nothing is known to be wrong. The proof is a run, a promotion or a fencing that has worked. Its key
//! changes with all settings that could make the next one fail, except secrets.

use super::subjects::{KEY_LENGTH, agent_name, checksum, devices, is_sbd_agent, key_of};
use core_agents::ocf;
use core_fencer::Coverage;
use core_status::{HistoryEntry, NodeIndex, Role, RscFlags, RscId, Status, Task};
use core_values::parse_millis;
use serde::{Deserialize, Serialize};

/// Seconds by which the clocks of two nodes may differ.
const CLOCK_TOLERANCE: i64 = 5;
/// Seconds for which common agents wait after they have turned the power on.
const POWER_WAIT: i64 = 2;
/// Seconds for which fencing by sbd may still wait after the target has booted again.
const SBD_WAIT: i64 = 300;
/// Seconds before its end at which a fencing may have reset the target.
const FENCING_TIME: i64 = 60;
/// Seconds after a fencing within which the target must have booted.
const BOOT_TIME: i64 = 30 * 60;

/// Returns the key for the proof that a primitive has had a role on a node.
pub(crate) fn run_key(status: &Status, rsc: RscId, node: NodeIndex, role: Role) -> String {
    let operations = status.resources.definition(rsc).operations.iter();
    let monitors = operations.filter(|own| own.name == "monitor").map(|own| ("monitor", own.interval));

    let mut text = key_of(status, rsc, node, None);
    for (name, interval) in monitors.chain([(if role == Role::Promoted { "promote" } else { "start" }, 0)]) {
        let settings = status.operations(rsc).settings(name, interval, &Task::of(name));
        text.extend([name, settings.meta.get("timeout").map_or("", String::as_str)]);
    }
    checksum(text.as_bytes(), KEY_LENGTH)
}

/// All settings that decide how a node is fenced. Other devices count, because a wrong one could be tried first and report success.
pub(crate) struct FencingSetup(String);

impl FencingSetup {
    pub(crate) fn read(status: &Status, coverage: &Coverage, target: NodeIndex) -> FencingSetup {
        let name = &status[target].name;
        let mut parts = vec![name.clone()];
        for option in ["stonith-action", "stonith-timeout", "stonith-watchdog-timeout"] {
            parts.push(status.options.text(option).unwrap_or_default().to_owned());
        }
        for (id, rsc) in devices(status) {
            if coverage.definition(id).is_some_and(|query| query.serves(name) != Some(false)) {
                parts.push(key_of(status, rsc, target, None));
            }
        }
        parts.extend(coverage.levels(name).iter().map(|level| level.join(",")));
        FencingSetup(parts.join("\0"))
    }

    /// Returns the key for the proof that a device has fenced the node, with the parameters that it has on a delegate.
    pub(crate) fn device_key(&self, status: &Status, device: RscId, delegate: NodeIndex) -> String {
        checksum((key_of(status, device, delegate, None) + &self.0).as_bytes(), KEY_LENGTH)
    }

    /// Returns the key for the proof that the node's watchdog has fenced it.
    pub(crate) fn watchdog_key(&self) -> String {
        checksum(self.0.as_bytes(), KEY_LENGTH)
    }
}

/// Returns whether nothing but its watchdog can fence a node.
pub(crate) fn has_only_watchdog(status: &Status, coverage: &Coverage, target: &str) -> bool {
    let everybody: Vec<&str> = status.nodes.ids().map(|node| status[node].name.as_str()).collect();
    coverage.has_watchdog(target) && coverage.means(target, &everybody).is_empty()
}

/// A boot of a node, in seconds since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Boot {
    pub(crate) at: i64,
    /// When Corosync was started. That tells a boot during a fencing from one shortly before it.
    pub(crate) joined: i64,
}

/// A fencing that has reported success, with the boots of its target.
pub(crate) struct Fencing<'a> {
    ended: i64,
    /// From when the target may have had power again.
    powered_on: i64,
    boots: &'a [Boot],
}

impl<'a> Fencing<'a> {
    /// Without a device, the target's watchdog has fenced it.
    pub(crate) fn new(status: &Status, device: Option<RscId>, ended: i64, boots: &'a [Boot]) -> Fencing<'a> {
        let wait = device.filter(|rsc| !is_sbd_agent(agent_name(status, *rsc))).map_or(SBD_WAIT, |rsc| {
            status
                .parameters(rsc, None)
                .get("power_wait")
                .and_then(|time| parse_millis(time))
                .map_or(POWER_WAIT, |millis| millis / 1000)
        });
        Fencing { ended, powered_on: ended.saturating_sub(wait), boots }
    }

    fn may_have_caused(&self, boot: &Boot, tolerance: i64) -> bool {
        let powered_on = self.powered_on.saturating_sub(tolerance);
        let expected = powered_on.saturating_sub(FENCING_TIME)..=self.ended.saturating_add(BOOT_TIME);
        expected.contains(&boot.at) && boot.joined >= powered_on
    }

    /// Returns the boot which shows that it has hit its target.
    pub(crate) fn restart(&self) -> Option<&Boot> {
        self.boots.iter().find(|boot| self.may_have_caused(boot, CLOCK_TOLERANCE))
    }

    /// Returns whether this fencing and that of another node may each have hit the other's target.
    pub(crate) fn may_be_swapped_with(&self, other: &Fencing<'_>) -> bool {
        self.restart().is_some_and(|boot| other.may_have_caused(boot, 0))
            && other.restart().is_none_or(|boot| boot.joined >= self.powered_on)
    }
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
        let may_have_failed = status[rsc].failure_timeout > 0 || entries.iter().any(HistoryEntry::is_last_failure);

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
