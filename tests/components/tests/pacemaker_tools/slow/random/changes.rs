//! Changes existing CIBs: removes elements, replaces values, and adds settings and constraints.

use super::{index, pick};
use core_xml::{Document, Element, Form, Limits};
use std::{
    fs,
    path::{Path, PathBuf},
};
use testkit::random::Random;

/// Elements that can be missing from a valid CIB.
const REMOVABLE: [&str; 11] = [
    "nvpair",
    "lrm_rsc_op",
    "lrm_resource",
    "rsc_location",
    "rsc_colocation",
    "rsc_order",
    "rsc_ticket",
    "op",
    "node_state",
    "transient_attributes",
    "meta_attributes",
];

/// Attributes with values that they can have.
const ATTRIBUTES: [(&str, &[&str]); 17] = [
    ("score", &["INFINITY", "-INFINITY", "0", "1", "100", "-1", "5000"]),
    ("rc-code", &["0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "190", "191"]),
    ("op-status", &["-1", "0", "1", "2", "3", "4", "5", "6", "7"]),
    ("crmd", &["online", "offline"]),
    ("in_ccm", &["true", "false"]),
    ("join", &["member", "down", "pending", "banned"]),
    ("expected", &["member", "down"]),
    ("kind", &["Mandatory", "Optional", "Serialize"]),
    ("symmetrical", &["true", "false"]),
    ("have-quorum", &["0", "1"]),
    ("call-id", &["1", "2", "10", "100", "1000", "-1"]),
    ("op-digest", &["f2317cad3d54cec5d7d7aa7d0bf35cf8", "00000000000000000000000000000000"]),
    ("op-restart-digest", &["f2317cad3d54cec5d7d7aa7d0bf35cf8", "00000000000000000000000000000000"]),
    ("on-fail", &["ignore", "block", "stop", "restart", "standby", "fence"]),
    ("first-action", &["start", "stop", "promote", "demote"]),
    ("then-action", &["start", "stop", "promote", "demote"]),
    ("last-rc-change", &["0", "1", "1000000000", "2000000000"]),
];

/// Cluster options with values.
const OPTIONS: [(&str, &[&str]); 17] = [
    ("stonith-enabled", &["true", "false"]),
    ("no-quorum-policy", &["ignore", "stop", "freeze", "suicide", "demote"]),
    ("symmetric-cluster", &["true", "false"]),
    ("stop-orphan-resources", &["true", "false"]),
    ("stop-orphan-actions", &["true", "false"]),
    ("maintenance-mode", &["true", "false"]),
    ("placement-strategy", &["default", "utilization", "balanced", "minimal"]),
    ("start-failure-is-fatal", &["true", "false"]),
    ("enable-startup-probes", &["true", "false"]),
    ("startup-fencing", &["true", "false"]),
    ("stonith-action", &["reboot", "off"]),
    ("stop-all-resources", &["true", "false"]),
    ("shutdown-lock", &["true", "false"]),
    ("node-health-strategy", &["none", "migrate-on-red", "only-green", "progressive", "custom"]),
    ("priority-fencing-delay", &["0", "10s"]),
    ("concurrent-fencing", &["true", "false"]),
    ("cluster-delay", &["60s", "2min"]),
];

/// Meta-attributes of resources with values.
const META: [(&str, &[&str]); 20] = [
    ("resource-stickiness", &["0", "1", "100", "INFINITY", "-1"]),
    ("priority", &["0", "1", "10", "-5"]),
    ("migration-threshold", &["0", "1", "3", "INFINITY"]),
    ("failure-timeout", &["0", "10s", "10min"]),
    ("is-managed", &["true", "false"]),
    ("maintenance", &["true", "false"]),
    ("target-role", &["Started", "Stopped", "Unpromoted", "Promoted"]),
    ("allow-migrate", &["true", "false"]),
    ("multiple-active", &["stop_start", "stop_only", "block", "stop_unexpected"]),
    ("requires", &["nothing", "quorum", "fencing", "unfencing"]),
    ("critical", &["true", "false"]),
    ("restart-type", &["ignore", "restart"]),
    ("interleave", &["true", "false"]),
    ("ordered", &["true", "false"]),
    ("notify", &["true", "false"]),
    ("globally-unique", &["true", "false"]),
    ("clone-max", &["0", "1", "2", "5"]),
    ("clone-node-max", &["1", "2"]),
    ("promoted-max", &["0", "1", "2"]),
    ("clone-min", &["1", "2"]),
];

/// Cases to change.
pub(super) struct Cases(Vec<PathBuf>);

impl Cases {
    pub(super) fn list(folder: &Path) -> Cases {
        let files = fs::read_dir(folder).expect("the folder can be read");
        let mut files: Vec<PathBuf> = files.map(|file| file.expect("the folder can be read").path()).collect();
        files.retain(|file| file.extension().is_some_and(|extension| extension == "xml"));
        files.sort();
        Cases(files)
    }

    /// Returns a case with a few changes.
    pub(super) fn change_one(&self, random: &mut Random) -> String {
        let file = &self.0[index(random, self.0.len())];
        let content = fs::read(file).expect("a case can be read");
        let mut cib = Document::parse_file(content, Limits::default()).expect("a case is XML");
        set_time(&mut cib, random);
        for number in 0..=random.below(4) {
            change(&mut cib, random, number);
        }
        cib.text(cib.root(), Form::Formatted)
    }
}

/// Sets the time for which a CIB is evaluated, unless it has one: soon after the last operation.
fn set_time(cib: &mut Document, random: &mut Random) {
    let times = cib.walk(cib.root()).nodes().filter_map(|node| cib.attribute(node, "last-rc-change")?.parse().ok());
    let time = times.max().unwrap_or(1_400_000_000_u64) + random.below(1200);
    if cib.attribute(cib.root(), "execution-date").is_none() {
        cib.set_attribute(cib.root(), "execution-date", &time.to_string());
    }
}

fn change(cib: &mut Document, random: &mut Random, number: u64) {
    match random.below(10) {
        0 | 1 => remove_element(cib, random),
        2..6 => change_attribute(cib, random),
        6 => add_setting(cib, random, &["cluster_property_set"], &OPTIONS, number),
        7 => add_setting(cib, random, &["primitive", "group", "clone", "master"], &META, number),
        _ => add_constraint(cib, random, number),
    }
}

/// Returns a random element, if any matches.
fn find(cib: &Document, random: &mut Random, is_match: impl Fn(Element) -> bool) -> Option<Element> {
    let found: Vec<Element> = cib.walk(cib.root()).nodes().filter(|node| is_match(*node)).collect();
    (!found.is_empty()).then(|| found[index(random, found.len())])
}

fn remove_element(cib: &mut Document, random: &mut Random) {
    let name = pick(random, &REMOVABLE);
    if let Some(element) = find(cib, random, |node| cib.is_named(node, name)) {
        cib.remove(element);
    }
}

fn change_attribute(cib: &mut Document, random: &mut Random) {
    let (name, values) = ATTRIBUTES[index(random, ATTRIBUTES.len())];
    if let Some(element) = find(cib, random, |node| cib.attribute(node, name).is_some()) {
        cib.set_attribute(element, name, pick(random, values));
    }
}

/// Sets an option in one of these elements. The options of a resource are in a set below it.
fn add_setting(cib: &mut Document, random: &mut Random, holders: &[&str], settings: &[(&str, &[&str])], number: u64) {
    let (name, values) = settings[index(random, settings.len())];
    let is_holder =
        |node: Element| cib.name(node).is_some_and(|name| holders.contains(&name)) && cib.id(node).is_some();
    let Some(mut holder) = find(cib, random, is_holder) else { return };
    if !cib.is_named(holder, "cluster_property_set") {
        match cib.child(holder, Some("meta_attributes")) {
            Some(set) if cib.id(set).is_some() => holder = set,
            _ => return,
        }
    }
    let old = cib.elements(holder).find(|pair| cib.attribute(*pair, "name") == Some(name));
    let pair = old.unwrap_or_else(|| {
        let pair = cib.append_element(holder, "nvpair");
        cib.set_attribute(pair, "id", &format!("added-{number}"));
        cib.set_attribute(pair, "name", name);
        pair
    });
    cib.set_attribute(pair, "value", pick(random, values));
}

/// Adds a constraint between two resources outside of others, or between a resource and a node.
fn add_constraint(cib: &mut Document, random: &mut Random, number: u64) {
    let section = |name: &str| {
        let configuration = cib.child(cib.root(), Some("configuration"))?;
        cib.child(configuration, Some(name))
    };
    let ids = |name: &str, attribute: &str| -> Vec<String> {
        let elements = section(name).into_iter().flat_map(|section| cib.elements(section));
        elements.filter_map(|element| cib.attribute(element, attribute).map(str::to_owned)).collect()
    };
    let (rscs, nodes) = (ids("resources", "id"), ids("nodes", "uname"));
    let Some(constraints) = section("constraints") else { return };
    if rscs.is_empty() || nodes.is_empty() {
        return;
    }
    let mut any = |list: &[String]| list[index(random, list.len())].clone();
    let (one, other, node) = (any(&rscs), any(&rscs), any(&nodes));
    let score = pick(random, &["INFINITY", "-INFINITY", "100", "-100", "1"]);
    let kind = pick(random, &["rsc_location", "rsc_colocation", "rsc_order"]);
    let id = format!("added-constraint-{number}");
    let attributes: &[(&str, &str)] = match kind {
        "rsc_location" => &[("rsc", &one), ("node", &node), ("score", score)],
        "rsc_colocation" => &[("rsc", &one), ("with-rsc", &other), ("score", score)],
        _ => &[("first", &one), ("then", &other)],
    };
    if kind != "rsc_location" && one == other {
        return;
    }
    let element = cib.append_element(constraints, kind);
    for (name, value) in [("id", id.as_str())].iter().chain(attributes) {
        cib.set_attribute(element, name, value);
    }
}
