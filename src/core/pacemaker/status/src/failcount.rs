//! Fail counts, which are transient attributes of nodes.

use crate::{NodeIndex, RscFlags, RscId, Status, history::HistoryEntry, operation_key, without_instance};
use core_cib_model::values::{add_scores, format_score, parse_score};
use core_messages::attributes::{FAIL_COUNT, LAST_FAILURE};
use core_types::{Change, Level, leading_integer};
use core_xml::compare_versions;
use std::{cmp::Ordering, collections::BTreeMap};

/// First feature set that records fail counts for each operation.
const PER_OPERATION: &str = "3.0.13";

/// The failures of a resource on a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FailCount {
    /// Number of failures, as a score.
    pub count: i32,
    /// Time of the last one in seconds since 1970, if known.
    pub last: i64,
}

/// Which failures count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failures {
    /// Those that are not expired.
    Effective,
    /// Those that are not expired, with failures of resources inside this one.
    WithFillers,
}

impl Status {
    /// Returns the failures of a resource on a node. `entry` is the failed operation if it is
    /// known. Turns off the resource's `failure-timeout` if an operation with `on-fail="block"` failed.
    pub fn fail_count(
        &mut self,
        node: NodeIndex,
        rsc: RscId,
        which: Failures,
        entry: Option<&HistoryEntry>,
    ) -> FailCount {
        let mut found = self.recorded_failures(node, rsc);
        if let Some(timeout) = self[rsc].failure_timeout
            && found.count > 0
            && self.has_blocking_failure(node, rsc, entry)
        {
            // a failure that blocks the resource must not be forgotten
            let (timeout, id) = (timeout.as_secs(), &self[rsc].id);
            let text = format!("Ignoring failure timeout {timeout} for {id} because it conflicts with on-fail=block");
            self.log.report(Level::Warning, "pe_get_failcount", text);
            self[rsc].failure_timeout = None;
        }
        let expiry = self[rsc].failure_timeout.map(|timeout| found.last.saturating_add_unsigned(timeout.as_secs()));
        let is_expired = found.last > 0 && expiry.is_some_and(|expiry| self.input.now.timestamp() > expiry);
        if is_expired {
            found.count = 0;
        }
        let has_fillers =
            which == Failures::WithFillers && !self[rsc].fillers.is_empty() && !self.resources.is_bundled(rsc);
        if has_fillers {
            for filler in self[rsc].fillers.clone() {
                // a filler contains nothing itself
                let inner = self.fail_count(node, filler, Failures::Effective, entry);
                found.count = found.count.saturating_add(inner.count);
                found.last = found.last.max(inner.last);
            }
        }

        if found.count > 0 {
            self.note_failures(node, rsc, found.count, has_fillers);
        }
        found
    }

    /// Notes how often a resource has failed on a node, alone or with the resources that it contains.
    pub(crate) fn note_failures(&mut self, node: NodeIndex, rsc: RscId, count: i32, has_fillers: bool) {
        self.note(Level::Info, "pe_get_failcount", |status| {
            let (id, node) = (&status[rsc].id, &status[node].name);
            let times = format!("{} time{}", format_score(count), if count == 1 { "" } else { "s" });
            if has_fillers {
                format!("Container {id} and the resources within it have failed {times} on {node}")
            } else {
                format!("{id} has failed {times} on {node}")
            }
        });
    }

    /// Returns the sum of a resource's fail counts in a node's attributes, and the time of the last failure. Failures
    /// of anonymous instances count with or without an instance number.
    #[must_use]
    pub fn recorded_failures(&self, node: NodeIndex, rsc: RscId) -> FailCount {
        let name = self.resources.fail_name(rsc);
        let is_unique = self[rsc].is(RscFlags::UNIQUE);
        let attributes = &self[node].attributes;
        let is_old = {
            let cib = &self.input.cib;
            let version = cib.attribute(cib.root(), "crm_feature_set").unwrap_or_default();
            compare_versions(version, PER_OPERATION) == Ordering::Less && !self.has(Change::FailCountsAlwaysByOperation)
        };
        // in the reference's pattern, a point matches every character
        let prefix = name.split('.').next().unwrap_or_default();
        let matching = |kind: &'static str| {
            let start = format!("{kind}{prefix}");
            with_prefix(attributes, start).filter(move |(key, _)| {
                let rest = &key[kind.len()..];
                let (recorded, operation) = match rest.split_once('#') {
                    Some((recorded, operation)) => (recorded, Some(operation)),
                    None => (rest, None),
                };
                let is_form = if is_old { operation.is_none() } else { operation.is_some_and(is_operation_suffix) };
                is_form
                    && (matches_name(recorded, name) || (!is_unique && matches_name(without_instance(recorded), name)))
            })
        };
        let count = matching(FAIL_COUNT).fold(0, |sum, (_, value)| add_scores(sum, parse_score(value)));
        let last = matching(LAST_FAILURE).filter_map(|(_, value)| Some(leading_integer(value)?.0)).max();
        FailCount { count, last: last.filter(|_| count > 0).unwrap_or(0) }
    }

    /// Returns whether an operation with `on-fail="block"` has failed. Checks only `entry` if it is
    /// given, and otherwise the resource's history on the node.
    fn has_blocking_failure(&self, node: NodeIndex, rsc: RscId, entry: Option<&HistoryEntry>) -> bool {
        let name = without_instance(&self[rsc].id);
        let operations = self.resources.definition(rsc).operations.iter();
        let mut blocking = operations.filter(|operation| operation.attribute("on-fail") == Some("block")).peekable();
        if blocking.peek().is_none() {
            return false;
        }
        let history = match entry {
            Some(entry) => vec![entry.clone()],
            None => self.input.recorded_operations(&self[node].name, name),
        };
        blocking.any(|operation| {
            history.iter().any(|entry| {
                let key = operation_key(name, &operation.name, operation.interval);
                entry.interval == operation.interval
                    && entry.task.name().eq_ignore_ascii_case(&operation.name)
                    && (entry.id.eq_ignore_ascii_case(&operation_key(name, "last_failure", 0))
                        || (entry.id.eq_ignore_ascii_case(&key) && entry.code != entry.expected()))
            })
        })
    }
}

/// Returns the attributes whose names start with a text.
fn with_prefix(attributes: &BTreeMap<String, String>, prefix: String) -> impl Iterator<Item = (&String, &String)> {
    attributes.range(prefix.clone()..).take_while(move |(key, _)| key.starts_with(&prefix))
}

/// Returns whether a recorded name matches a pattern in which a point stands for any character.
fn matches_name(recorded: &str, pattern: &str) -> bool {
    recorded.chars().count() == pattern.chars().count()
        && recorded.chars().zip(pattern.chars()).all(|(recorded, wanted)| wanted == '.' || wanted == recorded)
}

/// Returns whether a text has the form `monitor_10000`.
fn is_operation_suffix(text: &str) -> bool {
    text.rsplit_once('_').is_some_and(|(name, interval)| {
        !name.is_empty() && !interval.is_empty() && interval.bytes().all(|byte| byte.is_ascii_digit())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn points_in_names_match_every_character() {
        assert!(matches_name("aXb", "a.b"));
        assert!(!matches_name("aXXb", "a.b"));
        assert!(!matches_name("a.b", "aXb"));
    }

    #[test]
    fn operations_have_an_interval() {
        let texts = ["monitor_10000", "my_op_0", "_5", "monitor_", "monitor"];
        assert_eq!(texts.map(is_operation_suffix), [true, true, false, false, false]);
    }
}
