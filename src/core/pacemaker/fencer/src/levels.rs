//! The fencing topology: for each target, levels of devices that are tried in order.
//!
//! Replaces the functions for levels in `fenced_commands.c` and the lookup in `fenced_remote.c` (2.1.5). Levels come from the CIB
//! and from clients of this node. Other fencers do not get them.

use crate::Output;
use core_cib_model::{
    rules::limits::{LEVEL_DEVICES_MAX, LEVEL_TEXT_MAX},
    values::{Pattern, PatternError},
};
use core_messages::fencer::{FenceResult, Level, Target, code};
use core_types::Level as Priority;
use std::collections::BTreeMap;

/// Highest index of a level. The lowest is 1.
const INDEX_MAX: i32 = 9;
/// Maximum number of targets, each of which is a node name, a pattern or an attribute.
const TARGETS_MAX: usize = 10_000;

/// Permanent attributes of nodes: a node's name, then names and values.
pub(crate) type NodeAttributes = BTreeMap<String, BTreeMap<String, String>>;

/// The levels of all targets.
#[derive(Clone, Debug, Default)]
pub(crate) struct Levels {
    /// For each target, the ids of the devices at each index.
    targets: BTreeMap<Target, BTreeMap<i32, Vec<String>>>,
    /// The levels from the CIB when they were last set.
    configured: Vec<Level>,
    attributes: NodeAttributes,
}

/// Returns the result that refuses a level whose index is out of range.
fn invalid_index(index: i32) -> FenceResult {
    FenceResult::refused(code::INVALID_PARAMETER, format!("Invalid level number '{index}' for topology level"))
}

impl Levels {
    /// Replaces all levels if those in the CIB changed.
    pub(crate) fn configure(&mut self, levels: Vec<Level>, output: &mut Output) {
        if levels == self.configured {
            return;
        }
        self.targets.clear();
        for level in &levels {
            self.add(level, output);
        }
        self.configured = levels;
    }

    /// Replaces the attributes of all nodes.
    pub(crate) fn set_attributes(&mut self, attributes: NodeAttributes) {
        self.attributes = attributes;
    }

    /// Appends devices to a target's level. Refuses an invalid index, long names, and too many targets or devices.
    pub(crate) fn add(&mut self, level: &Level, output: &mut Output) -> FenceResult {
        let Level { target, index, devices } = level;
        if !(1..=INDEX_MAX).contains(index) {
            let text = format!("Ignoring topology registration for {} with invalid level {index}", describe(target));
            output.log(Priority::Warning, "fenced_register_level", text);
            return invalid_index(*index);
        }
        if devices.iter().map(String::len).chain([describe(target).len()]).sum::<usize>() > LEVEL_TEXT_MAX {
            let reason = format!("The names in a fencing level cannot have more than {LEVEL_TEXT_MAX} bytes");
            return FenceResult::refused(code::INVALID_PARAMETER, reason);
        }
        if let Target::Pattern(pattern) = target
            && let Err(error) = pattern.parse::<Pattern>()
        {
            // programs expect the reference's success
            output.log(Priority::Error, "fenced_register_level", describe_error(pattern, error));
        }
        if !self.targets.contains_key(target) && self.targets.len() >= TARGETS_MAX {
            return FenceResult::refused(code::ERROR, format!("More than {TARGETS_MAX} targets have fencing levels"));
        }
        let levels = self.targets.entry(target.clone()).or_default();
        let known = levels.entry(*index).or_default();
        if known.len() + devices.len() > LEVEL_DEVICES_MAX {
            let reason = format!("A fencing level cannot have more than {LEVEL_DEVICES_MAX} devices");
            return FenceResult::refused(code::ERROR, reason);
        }
        known.extend(devices.iter().cloned());
        let text = format!("Target {} has {} active fencing levels", describe(target), levels.len());
        output.log(Priority::Info, "fenced_register_level", text);
        FenceResult::success()
    }

    /// Removes a level, or all levels of a target at index 0. Succeeds if there is none.
    pub(crate) fn remove(&mut self, level: &Level, output: &mut Output) -> FenceResult {
        let Level { target, index, .. } = level;
        if !(0..=INDEX_MAX).contains(index) {
            let text = format!("Ignoring topology unregistration for {} with invalid level {index}", describe(target));
            output.log(Priority::Warning, "fenced_unregister_level", text);
            return invalid_index(*index);
        }
        if let Some(levels) = self.targets.get_mut(target) {
            levels.retain(|known, _| *index != 0 && known != index);
            let text = format!("Target {} has {} active fencing levels", describe(target), levels.len());
            output.log(Priority::Info, "fenced_unregister_level", text);
            if levels.is_empty() {
                self.targets.remove(target);
            }
        }
        FenceResult::success()
    }

    /// Returns the devices of a node's levels in order. A target with the node's name comes before all others. The result is
    /// empty without a topology for the node.
    pub(crate) fn of(&self, node: &str, output: &mut Output) -> Vec<Vec<String>> {
        let exact = self.targets.get(&Target::Name(node.to_owned()));
        let found = exact.or_else(|| {
            let matching = self.targets.iter().find(|(target, _)| self.matches(target, node, output));
            matching.map(|(_, levels)| levels)
        });
        found.into_iter().flat_map(BTreeMap::values).filter(|devices| !devices.is_empty()).cloned().collect()
    }

    /// Returns whether a level's target selects a node by name, pattern or attribute. An invalid or costly pattern is logged and
    /// matches nothing. The node's name in the CIB counts, too, if it differs in case.
    fn matches(&self, target: &Target, node: &str, output: &mut Output) -> bool {
        let configured = || self.attributes.iter().find(|(name, _)| name.eq_ignore_ascii_case(node));
        match target {
            Target::Name(name) => name.eq_ignore_ascii_case(node),
            Target::Pattern(text) => {
                let search = |pattern: Pattern| {
                    let mut matcher = pattern.matcher();
                    Ok(matcher.is_match(node)? || configured().map_or(Ok(false), |(name, _)| matcher.is_match(name))?)
                };
                text.parse().and_then(search).unwrap_or_else(|error| {
                    output.log(Priority::Error, "topology_matches", describe_error(text, error));
                    false
                })
            }
            Target::Attribute { name, value } => {
                configured().and_then(|(_, attributes)| attributes.get(name)).is_some_and(|own| own == value)
            }
        }
    }
}

fn describe_error(pattern: &str, error: PatternError) -> String {
    format!("Bad regex '{pattern}' for fencing level: {error}")
}

/// Returns a target as the log shows it.
fn describe(target: &Target) -> String {
    match target {
        Target::Name(text) | Target::Pattern(text) => text.clone(),
        Target::Attribute { name, value } => format!("{name}={value}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn level(target: Target, index: i32, devices: &[&str]) -> Level {
        Level { target, index, devices: devices.iter().map(|device| (*device).to_owned()).collect() }
    }

    fn name(node: &str) -> Target {
        Target::Name(node.to_owned())
    }

    #[test]
    fn levels_are_found_by_name_then_pattern_or_attribute() {
        let (mut levels, mut output) = (Levels::default(), Output::default());
        let rack = Target::Attribute { name: "rack".into(), value: "2".into() };
        levels.add(&level(Target::Pattern("^n[12]$".into()), 1, &["pattern"]), &mut output);
        levels.add(&level(Target::Pattern("(".into()), 1, &["bad"]), &mut output);
        levels.add(&level(name("n1"), 2, &["b"]), &mut output);
        levels.add(&level(name("n1"), 1, &["a"]), &mut output);
        levels.add(&level(name("n1"), 1, &["c"]), &mut output);
        levels.add(&level(rack, 1, &["attribute"]), &mut output);
        levels.set_attributes([("n3".to_owned(), [("rack".to_owned(), "2".to_owned())].into())].into());
        let mut devices = |node| levels.of(node, &mut output);
        assert_eq!(devices("n1"), [vec!["a", "c"], vec!["b"]]);
        assert_eq!(devices("n2"), [["pattern"]]);
        assert_eq!(devices("n3"), [["attribute"]]);
        assert!(devices("n4").is_empty());
        assert_eq!(devices("N1"), devices("n1"));
        assert_eq!(devices("N3"), [["attribute"]]);
        levels.add(&level(Target::Pattern("^n3".into()), 1, &["pattern"]), &mut output);
        assert_eq!(levels.of("N3", &mut output), [["pattern"]]);
    }

    #[test]
    fn patterns_are_those_of_posix_and_invalid_ones_select_nothing() {
        let (mut levels, mut output) = (Levels::default(), Output::default());
        let mut add = |pattern: &str| levels.add(&level(Target::Pattern(pattern.into()), 1, &["a"]), &mut output);
        assert_eq!(add(r"^(n)\1\d"), FenceResult::success());
        assert_eq!(add("("), FenceResult::success());
        assert_eq!(levels.of("nnd", &mut output), [["a"]]);
        assert!(levels.of("nn1", &mut output).is_empty());
    }

    #[test]
    fn levels_have_bounds() {
        let (mut levels, mut output) = (Levels::default(), Output::default());
        for index in [0, 10, -1] {
            assert!(!levels.add(&level(name("n1"), index, &["a"]), &mut output).is_success(), "{index}");
        }
        assert!(levels.add(&level(name("n1"), 9, &["a"; LEVEL_DEVICES_MAX]), &mut output).is_success());
        assert!(!levels.add(&level(name("n1"), 9, &["a"]), &mut output).is_success());
        assert!(!levels.add(&level(name("n1"), 1, &[&"x".repeat(LEVEL_TEXT_MAX + 1)]), &mut output).is_success());
        for number in 1..TARGETS_MAX {
            levels.add(&level(name(&format!("x{number}")), 1, &["a"]), &mut output);
        }
        assert!(!levels.add(&level(name("one more"), 1, &["a"]), &mut output).is_success());
    }

    #[test]
    fn changed_levels_in_the_cib_replace_all() {
        let (mut levels, mut output) = (Levels::default(), Output::default());
        levels.configure(vec![level(name("n1"), 1, &["a"])], &mut output);
        levels.add(&level(name("n2"), 1, &["client"]), &mut output);
        levels.configure(vec![level(name("n1"), 1, &["a"])], &mut output);
        assert_eq!(levels.of("n2", &mut output), [["client"]], "unchanged levels in the CIB replace nothing");
        levels.configure(vec![level(name("n1"), 2, &["a"])], &mut output);
        assert_eq!(levels.of("n1", &mut output), [["a"]], "the level is not at its old index, too");
        assert!(levels.of("n2", &mut output).is_empty());
        levels.remove(&level(name("n1"), 0, &[]), &mut output);
        assert!(levels.of("n1", &mut output).is_empty());
        assert!(levels.remove(&level(name("n1"), 3, &[]), &mut output).is_success());
    }

    #[test]
    fn an_invalid_pattern_is_logged_as_an_error() {
        for (pattern, is_invalid) in [("n(", true), ("n.", false)] {
            let (mut levels, mut output) = (Levels::default(), Output::default());
            levels.add(&level(Target::Pattern(pattern.into()), 1, &["a"]), &mut output);
            let is_error =
                |action: &crate::Action| matches!(action, crate::Action::Log(line) if line.level == Priority::Error);
            assert_eq!(output.take().iter().any(is_error), is_invalid, "{pattern}");
        }
    }
}
