//! Reads the votes and settings of corosync.conf and checks them for conflicts (`votequorum_readconfig`).
//!
//! At start, a conflict is an error. At run time, it is logged, and a conflicting quorum device is disabled.

use crate::service::{Host, log};
use crate::votequorum::exec::flags;
use crate::votequorum::state::{LAST_MAN_STANDING_WINDOW, LOG, QDEVICE_TIMEOUT, Votequorum, set_key};
use crate::votequorum::votes::TieBreaker;
use core_corosync_config::map::Map;
use core_corosync_messages::votequorum::QDEVICE_SYNC_TIMEOUT;
use core_types::{NodeId, PROCESSOR_COUNT_MAX};

/// The state file with the highest number of expected votes.
const BARRIER_FILE: &str = "ev_tracking";

/// Keys that clients may not change while the daemon runs.
pub(crate) const READ_ONLY: [&str; 7] = [
    "quorum.allow_downscale",
    "quorum.wait_for_all",
    "quorum.last_man_standing",
    "quorum.last_man_standing_window",
    "quorum.expected_votes_tracking",
    "quorum.auto_tie_breaker",
    "quorum.auto_tie_breaker_node",
];

/// The votes in the nodelist.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Nodelist {
    local_votes: u32,
    nodes: u32,
    expected: u32,
}

/// The configured quorum device.
#[derive(Clone, Copy, Debug)]
struct Device {
    /// The device's votes, if configured.
    votes: Option<u32>,
}

/// Counts the nodes and their votes in the nodelist; the default is one vote. Returns `None` if the local node's
/// position in it is not set.
fn read_nodelist(map: &Map) -> Option<Nodelist> {
    let local_position = map.u32("nodelist.local_node_pos")?;
    let mut nodelist = Nodelist::default();
    let mut last = None;
    for (key, _) in map.iter("nodelist.node.") {
        let rest = key.strip_prefix("nodelist.node.").and_then(|rest| rest.split_once('.'));
        let Some((position, _)) = rest.filter(|(_, name)| !name.is_empty()) else { continue };
        let Ok(position) = position.parse::<u32>() else { continue };
        if last.replace(position) == Some(position) {
            continue;
        }
        let votes = map.u32(&format!("nodelist.node.{position}.quorum_votes")).unwrap_or(1);
        nodelist.nodes += 1;
        nodelist.expected = nodelist.expected.wrapping_add(votes);
        if position == local_position {
            nodelist.local_votes = votes;
        }
    }
    Some(nodelist)
}

/// Returns the node ids up to the first invalid one. Parses numbers like `strtol`.
fn parse_node_ids(text: &str) -> Vec<NodeId> {
    let mut ids = Vec::new();
    let mut rest = text.as_bytes();
    while ids.len() < PROCESSOR_COUNT_MAX {
        rest = rest.trim_ascii_start();
        let digits = rest.iter().take_while(|byte| byte.is_ascii_digit()).count();
        let number = str::from_utf8(&rest[..digits]).ok().and_then(|digits| digits.parse().ok()).unwrap_or(0);
        if number == 0 {
            break;
        }
        ids.push(NodeId(number));
        rest = &rest[digits..];
    }
    ids
}

/// Parses `auto_tie_breaker_node`: "lowest", "highest" or a list of node ids. Returns [`TieBreaker::None`] for other
/// text.
fn parse_tie_breaker(text: &str) -> TieBreaker {
    match (text, parse_node_ids(text)) {
        ("lowest", _) => TieBreaker::Lowest,
        ("highest", _) => TieBreaker::Highest,
        (_, ids) if ids.is_empty() => TieBreaker::None,
        (_, ids) => TieBreaker::List(ids),
    }
}

/// Returns whether a key has the type `u8` and is not 0.
fn is_set(map: &Map, key: &str) -> bool {
    map.u8(key).is_some_and(|value| value != 0)
}

impl Votequorum {
    /// Reads, checks and applies the votes and settings. At start, `runtime` is false, and fatal conflicts return an
    /// error. At run time, conflicts are logged; only that of the tie breaker with `last_man_standing` returns an
    /// error.
    pub(crate) fn read_config(&mut self, host: &mut dyn Host, runtime: bool) -> Result<(), String> {
        log!(host, LOG, Debug, "Reading configuration (runtime: {})", u8::from(runtime));
        if runtime {
            self.settings.tie_breaker = self.settings.configured_tie_breaker.clone();
            self.publish_tie_breaker(host);
        }
        let expected = host.map().u32("quorum.expected_votes").unwrap_or(0);
        let mut nodelist = read_nodelist(host.map());
        let device = self.read_device(host);
        self.settings.two_node = is_set(host.map(), "quorum.two_node");

        if nodelist.is_none() && expected == 0 {
            let reason = "configuration error: nodelist or quorum.expected_votes must be configured!";
            if !runtime {
                return Err(reason.into());
            }
            log!(host, LOG, Critical, "{reason}");
            log!(host, LOG, Critical, "will continue with current runtime data");
            return Ok(());
        }
        if device.is_some() && self.settings.two_node {
            self.resolve_two_node_and_device(host, runtime)?;
        }
        if !runtime {
            self.read_features(host);
        }
        if self.settings.wait_for_all_follows {
            self.settings.wait_for_all = self.settings.two_node;
        }
        self.check_tie_breaker(host, nodelist.map_or(0, |nodelist| nodelist.expected))?;
        let device_votes = match device {
            Some(device) => self.check_device(host, runtime, device, &mut nodelist, expected)?,
            None => Some(0),
        };
        self.apply_votes(host, nodelist, expected, device_votes);
        self.publish_config(host, runtime);
        Ok(())
    }

    /// Reads the quorum device's timeouts and votes, and permits its operation. Returns `None` if no model is
    /// configured.
    fn read_device(&mut self, host: &mut dyn Host) -> Option<Device> {
        let map = host.map();
        map.text("quorum.device.model").filter(|model| !model.is_empty())?;
        self.settings.qdevice_timeout = map.u32("quorum.device.timeout").unwrap_or(QDEVICE_TIMEOUT);
        self.settings.qdevice_sync_timeout = map.u32("quorum.device.sync_timeout").unwrap_or(QDEVICE_SYNC_TIMEOUT);
        let votes = map.u32("quorum.device.votes").filter(|&votes| votes != u32::MAX);
        self.allow_qdevice(host, true);
        Some(Device { votes })
    }

    /// Handles the conflict of `two_node` with a quorum device, which is an error at start. At run time, disables
    /// `two_node` if the device is registered, else the device.
    fn resolve_two_node_and_device(&mut self, host: &mut dyn Host, runtime: bool) -> Result<(), String> {
        let reason = "configuration error: two_node and quorum device cannot be configured at the same time!";
        if !runtime {
            return Err(reason.into());
        }
        log!(host, LOG, Critical, "{reason}");
        if self.nodes.local_node().has(flags::QDEVICE_REGISTERED) {
            log!(host, LOG, Critical, "quorum device is registered, disabling two_node");
            self.settings.two_node = false;
        } else {
            log!(host, LOG, Critical, "quorum device is not registered, allowing two_node");
            self.allow_qdevice(host, false);
        }
        Ok(())
    }

    /// Reads the settings that are fixed while the daemon runs.
    fn read_features(&mut self, host: &mut dyn Host) {
        let map = host.map();
        self.settings.allow_downscale = is_set(map, "quorum.allow_downscale");
        self.settings.wait_for_all = is_set(map, "quorum.wait_for_all");
        self.settings.wait_for_all_follows = map.u8("quorum.wait_for_all").is_none();
        self.settings.last_man_standing = is_set(map, "quorum.last_man_standing");
        self.settings.last_man_standing_window =
            map.u32("quorum.last_man_standing_window").unwrap_or(LAST_MAN_STANDING_WINDOW);
        self.settings.ev_tracking = is_set(map, "quorum.expected_votes_tracking") || self.settings.allow_downscale;
        let enabled = is_set(map, "quorum.auto_tie_breaker");
        let text = map.text("quorum.auto_tie_breaker_node").map(str::to_owned);
        self.read_tie_breaker(host, enabled, text.as_deref());
        if self.settings.ev_tracking {
            self.load_ev_tracking_barrier(host);
        }
    }

    /// Sets the tie breaker from `auto_tie_breaker` (`enabled`) and `auto_tie_breaker_node` (`text`). The default is
    /// the lowest node. Invalid text disables it, with a warning.
    fn read_tie_breaker(&mut self, host: &mut dyn Host, enabled: bool, text: Option<&str>) {
        self.settings.tie_breaker = match (enabled, text) {
            (true, None) => TieBreaker::Lowest,
            (true, Some(text)) => parse_tie_breaker(text),
            (false, Some(_)) => {
                let line = "auto_tie_breaker_node: is meaningless if auto_tie_breaker is set to 0";
                log!(host, LOG, Warning, "{line}");
                TieBreaker::None
            }
            (false, None) => TieBreaker::None,
        };
        if enabled {
            self.publish_tie_breaker(host);
            log!(host, LOG, Debug, "ATB type = {}", self.settings.tie_breaker.number());
            if self.settings.tie_breaker == TieBreaker::None {
                let line = "auto_tie_breaker_nodes is not valid. It must be 'lowest', 'highest' or a space-separated \
                            list of node IDs. auto_tie_breaker is disabled";
                log!(host, LOG, Warning, "{line}");
            }
        }
        self.settings.configured_tie_breaker = self.settings.tie_breaker.clone();
    }

    /// Loads the highest number of votes ever expected from the state directory, or 0, and writes it back.
    fn load_ev_tracking_barrier(&mut self, host: &mut dyn Host) {
        let stored = self.state_directory.load(BARRIER_FILE);
        let barrier = stored.and_then(|bytes| Some(u32::from_ne_bytes(*bytes.first_chunk()?))).unwrap_or(0);
        self.set_ev_tracking_barrier(host, barrier);
    }

    /// Stores the highest number of votes ever expected, so that it survives restarts.
    pub(crate) fn set_ev_tracking_barrier(&mut self, host: &mut dyn Host, barrier: u32) {
        self.ev_tracking_barrier = barrier;
        set_key(host, "runtime.votequorum.ev_tracking_barrier", barrier);
        if let Err(reason) = self.state_directory.save(BARRIER_FILE, &barrier.to_ne_bytes()) {
            log!(host, "MAIN", Error, "Couldn't write {BARRIER_FILE} in the state directory: {reason}");
            log!(host, LOG, Warning, "Unable to update ev_tracking_barrier on disk data!!!");
        }
    }

    /// Disables features that conflict with the tie breaker. It excludes two_node. With an odd number of votes it needs
    /// wait_for_all: else a partition without the tie breaking node could have quorum after a restart. Without that,
    /// disables the tie breaker, or returns an error if `last_man_standing` is set.
    fn check_tie_breaker(&mut self, host: &mut dyn Host, nodelist_votes: u32) -> Result<(), String> {
        if self.settings.tie_breaker == TieBreaker::None {
            return Ok(());
        }
        if self.settings.two_node {
            let lines = [
                "two_node and auto_tie_breaker are both specified but are not compatible.",
                "two_node has been disabled, please fix your corosync.conf",
            ];
            log_critical(host, &lines);
            self.settings.two_node = false;
        }
        if nodelist_votes.is_multiple_of(2) || self.settings.wait_for_all {
            return Ok(());
        }
        if self.settings.last_man_standing {
            let lines = [
                "auto_tie_breaker is set, the cluster has an odd number of nodes",
                "and last_man_standing is also set. With this situation a better",
                "solution would be to disable LMS, leave ATB enabled, and also",
                "enable wait_for_all (mandatory for ATB in odd-numbered clusters).",
                "Due to this ambiguity, corosync will fail to start. Please fix your corosync.conf",
            ];
            log_critical(host, &lines);
            let reason = "configuration error: auto_tie_breaker & last_man_standing not available in odd sized cluster";
            return Err(reason.into());
        }
        let lines = [
            "auto_tie_breaker is set and the cluster has an odd number of nodes.",
            "wait_for_all needs to be set for this configuration but it is missing",
            "Therefore auto_tie_breaker has been disabled. Please fix your corosync.conf",
        ];
        log_critical(host, &lines);
        self.settings.tie_breaker = TieBreaker::None;
        self.publish_tie_breaker(host);
        Ok(())
    }

    /// Checks the quorum device for conflicts, which are an error at start and disable the device at run time. Returns
    /// its votes, or `None` if they are unknown. The default is one less than the number of nodes, and is added to the
    /// expected votes of `nodelist`.
    fn check_device(
        &mut self,
        host: &mut dyn Host,
        runtime: bool,
        device: Device,
        nodelist: &mut Option<Nodelist>,
        expected: u32,
    ) -> Result<Option<u32>, String> {
        let unequal = nodelist.is_some_and(|nodelist| nodelist.nodes != nodelist.expected);
        let too_many = |votes: u32| votes > 0 && expected != 0 && (expected.wrapping_sub(votes) as i32) < 2;
        let conflicts = [
            (self.settings.last_man_standing, "quorum.device is not compatible with last_man_standing"),
            (self.settings.tie_breaker != TieBreaker::None, "quorum.device is not compatible with auto_tie_breaker"),
            (self.settings.allow_downscale, "quorum.device is not compatible with allow_downscale"),
            (
                expected != 0 && device.votes.is_none(),
                "quorum.device.votes must be specified when quorum.expected_votes is set",
            ),
            (device.votes.is_none() && unequal, "quorum.device.votes must be specified when not all nodes votes 1"),
            (
                // The reference calculates with -1 if the device's votes are not configured.
                too_many(device.votes.unwrap_or(u32::MAX)),
                "quorum.device.votes is too high or expected_votes is too low",
            ),
        ];
        for (_, reason) in conflicts.into_iter().filter(|(conflict, _)| *conflict) {
            if !runtime {
                return Err(format!("configuration error: {reason}"));
            }
            log!(host, LOG, Critical, "configuration error: {reason}");
            log!(host, LOG, Critical, "disabling quorum device operations");
            self.allow_qdevice(host, false);
        }
        match nodelist {
            Some(nodelist) if device.votes.is_none() && expected == 0 && !unequal => {
                let votes = nodelist.expected.saturating_sub(1);
                nodelist.expected = nodelist.expected.wrapping_add(votes);
                Ok(Some(votes))
            }
            _ => Ok(device.votes),
        }
    }

    /// Sets the local node's votes and expected votes, and the device's votes if known. `expected` overrides the
    /// nodelist's sum unless it is 0. With expected votes tracking, the stored barrier replaces `expected`.
    fn apply_votes(&mut self, host: &mut dyn Host, nodelist: Option<Nodelist>, expected: u32, device: Option<u32>) {
        let expected = if self.settings.ev_tracking { self.ev_tracking_barrier } else { expected };
        let local = self.nodes.local_node_mut();
        match nodelist {
            Some(nodelist) => (local.votes, local.expected_votes) = (nodelist.local_votes, nodelist.expected),
            None => local.votes = host.map().u32("quorum.votes").unwrap_or(1),
        }
        if expected != 0 {
            local.expected_votes = expected;
        }
        if let Some(votes) = device {
            self.qdevice.node.votes = votes;
        }
    }

    /// Publishes `ev_barrier` and `two_node` in the map. At start, begins to wait for all nodes if `wait_for_all` is
    /// on. Ends the wait if it only came from `two_node`, which is now off.
    fn publish_config(&mut self, host: &mut dyn Host, runtime: bool) {
        self.set_ev_barrier(host, self.nodes.local_node().expected_votes);
        set_key(host, "runtime.votequorum.two_node", u8::from(self.settings.two_node));
        if self.settings.wait_for_all {
            if !runtime {
                self.set_wait_for_all_status(host, true);
            }
        } else if self.settings.wait_for_all_follows && self.is_waiting_for_all {
            self.set_wait_for_all_status(host, false);
        }
    }

    /// Writes the tie breaker's type to `runtime.votequorum.atb_type`.
    fn publish_tie_breaker(&mut self, host: &mut dyn Host) {
        set_key(host, "runtime.votequorum.atb_type", self.settings.tie_breaker.number());
    }
}

fn log_critical(host: &mut dyn Host, lines: &[&str]) {
    for line in lines {
        log!(host, LOG, Critical, "{line}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tie_breaker_node_ids_are_parsed_like_strtol() {
        assert_eq!(parse_tie_breaker("lowest"), TieBreaker::Lowest);
        assert_eq!(parse_tie_breaker("highest"), TieBreaker::Highest);
        assert_eq!(parse_tie_breaker("3 1"), TieBreaker::List(vec![NodeId(3), NodeId(1)]));
        assert_eq!(parse_tie_breaker(" 3\t1x2"), TieBreaker::List(vec![NodeId(3), NodeId(1)]));
        assert_eq!(parse_tie_breaker("3 0 1"), TieBreaker::List(vec![NodeId(3)]));
        for bad in ["", "0 1", "Lowest", "x", "99999999999999999999"] {
            assert_eq!(parse_tie_breaker(bad), TieBreaker::None, "{bad}");
        }
        assert_eq!(parse_node_ids(&"7 ".repeat(1000)).len(), PROCESSOR_COUNT_MAX);
    }

    #[test]
    fn a_node_with_several_keys_is_counted_once() {
        let mut map = Map::new();
        assert_eq!(read_nodelist(&map), None);
        map.set("nodelist.local_node_pos", 1u32).unwrap();
        for (key, value) in [("0.nodeid", 1u32), ("1.nodeid", 2), ("1.quorum_votes", 3), ("10.nodeid", 3), ("x.y", 1)] {
            map.set(&format!("nodelist.node.{key}"), value).unwrap();
        }
        assert_eq!(read_nodelist(&map), Some(Nodelist { local_votes: 3, nodes: 3, expected: 5 }));
    }
}
