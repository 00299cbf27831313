//! The meta-attributes of resources, as typed keys (`pe__unpack_resource()`, `clone_unpack()`; 2.1.5).
//!
//! A key whose default depends on the resource gives an `Option`. Meta-attributes that are only passed on, such as the name of a
//! container, have no key. Left to others: inheritance from parents, templates and defaults (`core_status`).

use crate::{
    rules::Role,
    values::{INFINITY, Key, is_true, parse_boolean, parse_count, parse_interval, parse_score, whole_seconds},
};
use core_types::{Change, Release};
use std::time::Duration;

/// Whether the resource may move the resources that it is colocated with.
pub const CRITICAL: Key<bool> = Key::new("critical", |text, _| text.is_none_or(is_true));
/// Whether the cluster may start and stop it.
pub const IS_MANAGED: Key<bool> = Key::new("is-managed", |text, _| unless_default(text).is_none_or(is_true));
/// Whether the cluster neither changes nor monitors it.
pub const MAINTENANCE: Key<bool> = flag("maintenance");
/// Whether it moves without a stop.
pub const ALLOW_MIGRATE: Key<Option<bool>> = Key::new("allow-migrate", |text, _| text.map(is_true));
/// Whether it ignores the health of nodes.
pub const ALLOW_UNHEALTHY_NODES: Key<bool> = flag("allow-unhealthy-nodes");
/// Whether the cluster has added it to a bundle.
pub const IS_INTERNAL: Key<bool> = flag("internal_rsc");
/// Its rank when not all resources can run.
pub const PRIORITY: Key<i32> = Key::new("priority", |text, _| text.map_or(0, parse_score));
/// Its score for staying on its node.
pub const STICKINESS: Key<i32> = Key::new("resource-stickiness", |text, _| unless_default(text).map_or(0, parse_score));
/// The number of failures after which it leaves a node.
pub const MIGRATION_THRESHOLD: Key<i32> = Key::new("migration-threshold", read_threshold);
/// The time after which its failures are forgotten; `None` for never.
pub const FAILURE_TIMEOUT: Key<Option<Duration>> =
    Key::new("failure-timeout", |text, release| whole_seconds(parse_interval(text?, release)?));
/// The highest role that it may have; `None` if that is missing or invalid.
pub const TARGET_ROLE: Key<Option<Role>> = Key::new("target-role", |text, _| Role::parse(text?));
/// What must hold before it starts; `None` if that is missing or invalid.
pub const REQUIRES: Key<Option<Requirement>> = Key::new("requires", |text, _| Requirement::parse(text?));
/// Whether a fence device unfences nodes.
pub const PROVIDES_UNFENCING: Key<bool> = Key::new("provides", |text, _| is_word(text, "unfencing"));
/// What happens if it is active on several nodes.
pub const MULTIPLE_ACTIVE: Key<Recovery> = Key::new("multiple-active", |text, _| text.map_or_default(Recovery::parse));
/// Whether it also restarts with a resource that it only follows in an optional order.
pub const RESTARTS_WITH_OPTIONAL: Key<bool> = Key::new("restart-type", |text, _| is_word(text, "restart"));
/// Whether it uses the node attributes of the host when it runs on a guest.
pub const USES_HOST_ATTRIBUTES: Key<bool> = Key::new("container-attribute-target", |text, _| is_word(text, "host"));

/// Whether the members of a group start one after the other.
pub const GROUP_ORDERED: Key<bool> = Key::new("ordered", |text, _| text.and_then(parse_boolean) != Some(false));
/// Whether the members of a group run on the same node.
pub const GROUP_COLOCATED: Key<bool> = Key::new("collocated", |text, _| text.and_then(parse_boolean) != Some(false));

/// Whether the instances of a clone start one after the other.
pub const CLONE_ORDERED: Key<bool> = flag("ordered");
/// Whether they are notified about actions on each other.
pub const NOTIFY: Key<bool> = flag("notify");
/// Whether they can be promoted.
pub const PROMOTABLE: Key<bool> = flag("promotable");
/// Whether each one only depends on the instance of another clone on its own node.
pub const INTERLEAVE: Key<bool> = flag("interleave");
/// Whether they differ from each other.
pub const GLOBALLY_UNIQUE: Key<Option<bool>> = Key::new("globally-unique", |text, _| text.map(is_true));
/// Their number.
pub const CLONE_MAX: Key<Option<u32>> = count("clone-max");
/// Their number on one node.
pub const CLONE_NODE_MAX: Key<Option<u32>> = count("clone-node-max");
/// How many of them are enough for the resources that are ordered after the clone.
pub const CLONE_MIN: Key<Option<u32>> = count("clone-min");
/// How many of them are promoted, under the current name and under the former one.
pub const PROMOTED_MAX: [Key<Option<u32>>; 2] = [count("promoted-max"), count("master-max")];
/// How many of them are promoted on one node, under both names.
pub const PROMOTED_NODE_MAX: [Key<Option<u32>>; 2] = [count("promoted-node-max"), count("master-node-max")];

/// What must hold before a resource starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Requirement {
    /// Nothing.
    Nothing,
    /// The partition has quorum.
    Quorum,
    /// Lost nodes are fenced.
    Fencing,
    /// Lost nodes are fenced, and its own node is unfenced.
    Unfencing,
}

impl Requirement {
    fn parse(text: &str) -> Option<Requirement> {
        match text.to_ascii_lowercase().as_str() {
            "nothing" => Some(Requirement::Nothing),
            "quorum" => Some(Requirement::Quorum),
            "fencing" => Some(Requirement::Fencing),
            "unfencing" => Some(Requirement::Unfencing),
            _ => None,
        }
    }
}

/// What happens to a resource that is active on several nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Recovery {
    /// It stops everywhere and starts on one node.
    #[default]
    StopStart,
    /// It stops everywhere.
    StopOnly,
    /// It is left to an administrator.
    Block,
    /// It stops where it should not run.
    StopUnexpected,
}

impl Recovery {
    fn parse(text: &str) -> Recovery {
        match text.to_ascii_lowercase().as_str() {
            "stop_only" => Recovery::StopOnly,
            "block" => Recovery::Block,
            "stop_unexpected" => Recovery::StopUnexpected,
            _ => Recovery::StopStart,
        }
    }
}

/// Creates the key of a boolean that is false by default.
const fn flag(name: &'static str) -> Key<bool> {
    Key::new(name, |text, _| text.is_some_and(is_true))
}

/// Creates the key of a number of instances. Invalid and negative numbers are 0.
const fn count(name: &'static str) -> Key<Option<u32>> {
    Key::new(name, |text, _| text.map(parse_count))
}

fn is_word(text: Option<&str>, word: &str) -> bool {
    text.is_some_and(|text| text.eq_ignore_ascii_case(word))
}

/// Treats the deprecated value `default` like a missing one.
fn unless_default(text: Option<&str>) -> Option<&str> {
    if is_word(text, "default") { None } else { text }
}

fn read_threshold(text: Option<&str>, release: Release) -> i32 {
    match unless_default(text).map(parse_score) {
        Some(..0) if release.has(Change::NegativeThresholdIsDefault) => INFINITY,
        Some(..0) => 1,
        Some(threshold) => threshold,
        None => INFINITY,
    }
}
