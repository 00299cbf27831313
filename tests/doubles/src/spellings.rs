//! Sets each cluster option under each of its names and in each spelling of its values, and compares what a reader makes of it.

use core_cib_model::options::{self, ClusterOption, Description};
use core_types::{Change, Release};
use std::collections::{BTreeMap, BTreeSet};

/// Options without which others have no effect.
const BASE: [(&str, &str); 2] = [("shutdown-lock", "true"), ("node-health-strategy", "progressive")];

/// The values to try for one option.
struct Spellings {
    /// Texts that mean the same within a group, and something else in each other group.
    groups: Vec<Vec<&'static str>>,
    /// Texts that mean the default.
    invalid: &'static [&'static str],
}

fn spellings_of(option: ClusterOption, release: Release) -> Spellings {
    let of = |groups: &[&[&'static str]], invalid| Spellings {
        groups: groups.iter().map(|group| group.to_vec()).collect(),
        invalid,
    };

    match (option.name, Description::of(option).kind) {
        ("stonith-action", _) => of(&[&["reboot"], &["off", "poweroff"]], &["OFF", "on"]),
        ("fence-reaction", _) => of(&[&["stop", "Stop"], &["panic", "PANIC"]], &["reboot"]),
        ("stonith-watchdog-timeout", _) => {
            of(&[&["0", "0s"], &["120", "2min", "120000ms"], &["-1", "-5s", "PT2M"]], &[])
        }
        ("stonith-max-attempts", _) => of(&[&["3", "+3", "3 times"], &["INFINITY", "2000000"]], &["0", "often"]),
        ("no-quorum-policy", _) => {
            let mut spellings = of(&[&["suicide", "Suicide"], &["ignore", "IGNORE"], &["freeze", "Freeze"]], &["wait"]);
            if release.has(Change::QuorumPolicyFence) {
                spellings.groups[0].push("fence");
            }
            spellings
        }
        ("node-health-strategy", _) => of(&[&["custom", "Custom"], &["only-green", "ONLY-GREEN"]], &["red"]),
        ("placement-strategy", _) => of(&[&["minimal", "Minimal"], &["balanced", "BALANCED"]], &["even"]),
        ("disabled-safeguards", _) => of(&[&["none", "NONE"], &["all", "All", "none,all"]], &[]),
        (_, "boolean") => of(&[&["true", "ON", "Yes", "y", "1"], &["false", "OFF", "No", "n", "0"]], &["maybe"]),
        (_, "integer") => of(&[&["700", "+700", " 700", "700 or so"], &["900"]], &["many"]),
        (_, "percentage") => of(&[&["50%", "+50%", "50% or so"], &["60%"]], &["50", "-1%"]),
        (_, "string") => of(&[&["one"], &["other"]], &[]),
        (_, "time") => {
            let two_minutes = ["120", "120s", "120 sec", "2min", "2M", "120000ms", "120000000us", "PT2M", "PT1M60S"];
            let mut spellings = of(&[&two_minutes, &["7s", "7.9", "PT7S"]], &["soon", "-1"]);
            if release.has(Change::IntervalsCountAllDays) {
                spellings.groups.push(vec!["24h", "P1D"]);
            }
            spellings
        }
        (name, kind) => panic!("{name} of the type {kind} has no spellings"),
    }
}

/// Returns a section `crm_config` with the [`BASE`], in which an option has a value or is missing.
fn section_with(name: &str, value: Option<&str>) -> String {
    let mut properties = BTreeMap::from(BASE);
    match value {
        Some(value) => properties.insert(name, value),
        None => properties.remove(name),
    };

    let pair = |(name, value)| format!("<nvpair id='{name}' name='{name}' value='{value}'/>");
    let pairs: String = properties.into_iter().map(pair).collect();
    format!("<crm_config><cluster_property_set id='options'>{pairs}</cluster_property_set></crm_config>")
}

/// Gives `read` a section `crm_config` for each spelling of each option, in the oldest and the newest release. Returns the names of
/// the options whose values change its answer.
///
/// # Panics
/// The answer depends on the spelling or on the name, or an invalid value is not the same as a missing one.
pub fn find_options_read_by(read: impl Fn(&str, Release) -> String) -> BTreeSet<&'static str> {
    let mut noticed = BTreeSet::new();

    for release in [Release::OLDEST, Release::KNOWN[Release::KNOWN.len() - 1]] {
        for option in options::all(release) {
            let answer = |name, value| read(&section_with(name, value), release);
            let Spellings { groups, invalid } = spellings_of(option, release);
            let names = BTreeSet::from_iter(
                [option.name, option.preferred_name(release)].into_iter().chain(option.former_name),
            );

            let mut expected: Vec<(&[&str], String)> =
                groups.iter().map(|group| (&group[..], answer(option.name, Some(group[0])))).collect();
            if expected.iter().any(|(_, other)| *other != expected[0].1) {
                noticed.insert(option.name);
            }
            expected.push((invalid, answer(option.name, None)));

            for name in names {
                for (texts, expected) in &expected {
                    for text in *texts {
                        assert_eq!(answer(name, Some(text)), *expected, "{name}={text} in {}", release.version());
                    }
                }
            }
        }
    }
    noticed
}
