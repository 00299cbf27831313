//! Finds names that Pacemaker silently ignores, because they are misspelt or refer to nothing.
//!
//! Agents and tools keep their own options and meta-attributes in the CIB. So only a name that is close to a known one is reported.

use crate::{Finding, Severity};
use core_spelling::intended;
use core_status::{Role, Status};
use core_xml::{Document, Element};

/// The meta-attributes whose value is true or false.
const SWITCHES: [&str; 11] = [
    "is-managed",
    "maintenance",
    "critical",
    "allow-migrate",
    "allow-unhealthy-nodes",
    "promotable",
    "notify",
    "globally-unique",
    "ordered",
    "interleave",
    "record-pending",
];
/// The other meta-attributes of resources and operations.
const META: [&str; 23] = [
    "monitor-on-exit",
    "priority",
    "target-role",
    "resource-stickiness",
    "requires",
    "provides",
    "migration-threshold",
    "failure-timeout",
    "multiple-active",
    "remote-node",
    "remote-addr",
    "remote-port",
    "clone-max",
    "clone-min",
    "clone-node-max",
    "promoted-max",
    "promoted-node-max",
    "master-max",
    "master-node-max",
    "timeout",
    "on-fail",
    "interval",
    "container-attribute-target",
];
const ACTIONS: [&str; 10] =
    ["start", "stop", "monitor", "promote", "demote", "notify", "status", "restart", "migrate_to", "migrate_from"];

fn misspelt(what: &str, name: &str, intended: &str) -> Finding {
    Finding::new(Severity::Warning, "misspelt", name, format!("Pacemaker does not know the {what}"))
        .advise(format!("Rename it to {intended}"))
}

fn of_option(name: &str, known: &[&str]) -> Option<Finding> {
    let meta = name.strip_prefix("default-").unwrap_or(name);
    if ["resource-stickiness", "migration-threshold", "failure-timeout"].contains(&meta) {
        return Some(misspelt(&format!("cluster option {name}"), name, &format!("{meta}, in the resource defaults")));
    }
    Some(misspelt(&format!("cluster option {name}"), name, intended(name, known)?))
}

fn of_meta(name: &str, value: &str, owner: &str) -> Option<Finding> {
    let is_one_of = |words: &[&str]| words.contains(&value.to_lowercase().as_str());
    let is_valid = match name {
        _ if is_one_of(&["", "#default", "default"]) => true,
        "target-role" => Role::parse(value).is_some(),
        "requires" => is_one_of(&["nothing", "quorum", "fencing", "unfencing"]),
        "provides" => is_one_of(&["unfencing"]),
        "multiple-active" => is_one_of(&["block", "stop_only", "stop_start", "stop_unexpected"]),
        _ => !SWITCHES.contains(&name) || core_cib_model::values::parse_boolean(value).is_some(),
    };
    if !is_valid {
        let text = format!("The meta-attribute {name} of {owner} has the invalid value '{value}'");
        return Some(Finding::new(Severity::Warning, "invalid-option", owner, text).advise("Correct the value"));
    }

    let known = [&SWITCHES[..], &META].concat();
    Some(misspelt(&format!("meta-attribute {name} of {owner}"), name, intended(name, &known)?))
}

/// Finds that a constraint or a fencing level names a node or a device that does not exist.
fn of_references(status: &Status, element: Element) -> Option<Finding> {
    let cib = &status.input.cib;
    let mut nodes = ["node", "target"].into_iter().filter_map(|name| cib.attribute(element, name));
    let mut devices = cib.attribute(element, "devices").into_iter().flat_map(|list| list.split(','));
    let unknown = nodes
        .find(|name| status.nodes.find(name).is_none())
        .or_else(|| devices.find(|name| *name != "watchdog" && status.resources.find_for_user(name).is_none()))?;

    let id = cib.id(element)?;
    let text = format!("{id} refers to {unknown}, which does not exist");
    Some(Finding::new(Severity::Warning, "unknown-name", id, text).advise("Correct the name"))
}

/// Returns the id of the resource or the name of the section that has a pair or an operation.
fn owner_of(cib: &Document, element: Element) -> Option<&str> {
    let owner = cib.parent(cib.parent(element)?)?;
    cib.id(owner).or(cib.name(owner))
}

/// Returns the findings for all names in the configuration.
pub(super) fn find(status: &Status) -> Vec<Finding> {
    let (cib, release) = (&status.input.cib, status.input.release);
    let options = core_cib_model::options::all(release);
    let options = options.flat_map(|option| [option.name, option.preferred_name(release)]);
    let options: Vec<&str> = options.chain(["fencing-reaction"]).collect();

    let judge = |element: Element| {
        let name = cib.attribute(element, "name");
        match (cib.name(cib.parent(element)?)?, cib.name(element)?) {
            ("cluster_property_set", "nvpair") => of_option(name?, &options),
            ("meta_attributes", "nvpair") => of_meta(name?, cib.attribute(element, "value")?, owner_of(cib, element)?),
            (_, "op") => {
                let intended = intended(name?, &ACTIONS)?;
                Some(misspelt(&format!("operation {} of {}", name?, owner_of(cib, element)?), name?, intended))
            }
            (_, "rsc_location" | "fencing-level") => of_references(status, element),
            _ => None,
        }
    };
    let configuration = cib.child(cib.root(), Some("configuration"));
    configuration.into_iter().flat_map(|section| cib.walk(section).nodes()).filter_map(judge).collect()
}
