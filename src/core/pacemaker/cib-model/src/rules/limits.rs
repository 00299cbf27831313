//! The limits on a configuration, and the search for elements that Systole cannot honour.
//!
//! Upstream has no counterpart. The CIB manager refuses a request that adds a violation. A CIB from disk or from another node may
//! still contain one, so the scheduler and `crm_verify` report them.

use crate::rules::{permission_kind, permission_xpath};
use crate::values::{Pattern, PatternError};
use core_types::leading_integer;
use core_xml::{Document, Element, XPath, XPathError};
use std::{collections::HashMap, fmt, iter::successors};

/// Maximum number of nodes, including remote nodes, guests and replicas of bundles.
pub const NODES_MAX: usize = 65_535;
/// Maximum number of instances of a clone.
pub const INSTANCES_MAX: u32 = 10_000;
/// Maximum number of replicas of a bundle.
pub const REPLICAS_MAX: u32 = 1000;
/// Maximum number of devices in a fencing level.
pub const LEVEL_DEVICES_MAX: usize = 100;
/// Maximum length of a fencing level's target and device names together, in bytes.
pub const LEVEL_TEXT_MAX: usize = 16 * 1024;
/// Maximum depth of nested rules. It equals that of XML, so only references can exceed it.
pub(crate) const RULE_DEPTH_MAX: usize = 256;

/// An element that exceeds a limit, or a `deny` permission with an invalid XPath. `Display` names the element and the limit.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Violation(String);

impl Violation {
    fn new(document: &Document, element: Element, problem: impl fmt::Display) -> Violation {
        let name = document.name(element).unwrap_or_default();
        match successors(Some(element), |node| document.parent(*node)).find_map(|node| document.id(node)) {
            Some(id) => Violation(format!("{name} '{id}': {problem}")),
            None => Violation(format!("{name}: {problem}")),
        }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str(&self.0)
    }
}

/// Returns the violations in a CIB's configuration.
#[must_use]
pub fn violations(cib: &Document) -> Vec<Violation> {
    cib.child(cib.root(), Some("configuration")).map_or_default(|top| violations_in(cib, top, cib))
}

/// Returns the violations below `top` in the data of a request. `cib` supplies what the data only refers to.
#[must_use]
pub fn violations_in(data: &Document, top: Element, cib: &Document) -> Vec<Violation> {
    let mut search = Search { data, cib, depths: HashMap::new() };
    let check = |element| Some(Violation::new(data, element, search.find_problem(element)?));
    data.walk(top).nodes().filter_map(check).collect()
}

/// Returns the permissions that compile, but fail on this CIB. Unlike [`violations`], this evaluates each XPath.
#[must_use]
pub fn failing_permissions(cib: &Document) -> Vec<Violation> {
    let acls = cib.child(cib.root(), Some("configuration")).and_then(|top| cib.child(top, Some("acls")));
    let check = |element| {
        let error = XPath::parse(&permission_xpath(cib, element)?).ok()?.elements(cib).err()?;
        Some(Violation::new(cib, element, describe_lockout(permission_kind(cib, element), &error)?))
    };
    acls.into_iter().flat_map(|acls| cib.walk(acls).nodes()).filter_map(check).collect()
}

/// Returns whether an error in a permission's XPath denies all access. Otherwise, the permission merely grants nothing.
#[must_use]
pub fn denies_all(is_denial: bool, error: &XPathError) -> bool {
    is_denial || error.is_limit()
}

fn describe_lockout(kind: Option<&str>, error: &XPathError) -> Option<String> {
    denies_all(kind == Some("deny"), error).then(|| format!("{error}, so its users are denied all access"))
}

/// A search for violations in one document.
struct Search<'a> {
    data: &'a Document,
    cib: &'a Document,
    /// The depths of referenced rules by id; `None` while one is being measured, or if it is too deep.
    depths: HashMap<&'a str, Option<usize>>,
}

impl<'a> Search<'a> {
    /// Describes the limit that an element exceeds, if any.
    fn find_problem(&mut self, element: Element) -> Option<String> {
        let data = self.data;
        let field = |name| data.attribute(element, name);
        match data.name(element)? {
            "nvpair" => {
                let value = field("value").filter(|value| is_above(value, INSTANCES_MAX))?;
                let is_clone_max = self.merged_attribute(element, "name") == Some("clone-max");
                is_clone_max.then(|| format!("clone-max={value} exceeds the limit of {INSTANCES_MAX} instances"))
            }
            "docker" | "podman" | "rkt" => {
                let count = field("replicas").or(field("promoted-max")).or(field("masters"))?;
                is_above(count, REPLICAS_MAX).then(|| format!("{count} replicas exceed the limit of {REPLICAS_MAX}"))
            }
            "acl_permission" | "read" | "write" | "deny" => {
                let error = XPath::parse(&permission_xpath(data, element)?).err()?;
                describe_lockout(
                    permission_kind(data, element).or_else(|| self.merged_attribute(element, "kind")),
                    &error,
                )
            }
            "nodes" => data.elements(element).nth(NODES_MAX).map(|_| format!("they exceed the limit of {NODES_MAX}")),
            "rsc_location" => check_pattern(field("rsc-pattern")?),
            "fencing-level" => check_level(data, element),
            "rule" if !data.parent(element).is_some_and(|parent| data.is_named(parent, "rule")) => {
                let is_too_deep = self.measure_rule(data, element, RULE_DEPTH_MAX).is_none();
                is_too_deep
                    .then(|| format!("its references form a cycle or exceed the limit of {RULE_DEPTH_MAX} levels"))
            }
            _ => None,
        }
    }

    /// Returns an attribute of an element, or of the stored one that it modifies.
    fn merged_attribute(&self, element: Element, name: &str) -> Option<&'a str> {
        let stored = || self.cib.attribute(*self.cib.with_id(self.data.id(element)?).first()?, name);
        self.data.attribute(element, name).or_else(stored)
    }

    /// Returns the depth of a rule or of the one that it refers to, or `None` if that is more than `levels`.
    fn measure_rule(&mut self, document: &'a Document, rule: Element, levels: usize) -> Option<usize> {
        let Some(id) = document.attribute(rule, "id-ref") else { return self.measure_parts(document, rule, levels) };
        if let Some(depth) = self.depths.get(id) {
            return depth.filter(|depth| *depth <= levels);
        }

        let find = |document: &'a Document| Some((document, *document.with_id(id).first()?));
        let (document, target) = find(self.data).or_else(|| find(self.cib)).unwrap_or((document, rule));
        self.depths.insert(id, None);
        let depth = self.measure_parts(document, target, levels);
        self.depths.insert(id, depth);
        depth
    }

    fn measure_parts(&mut self, document: &'a Document, rule: Element, levels: usize) -> Option<usize> {
        let levels = levels.checked_sub(1)?;
        let mut deepest = 0;
        for part in document.elements(rule).filter(|part| document.is_named(*part, "rule")) {
            deepest = deepest.max(self.measure_rule(document, part, levels)?);
        }
        Some(deepest + 1)
    }
}

fn is_above(count: &str, limit: u32) -> bool {
    leading_integer(count).is_some_and(|(count, _)| count > limit.into())
}

/// Describes a pattern that is too large. Upstream ignores an invalid pattern, too, so that is no violation.
fn check_pattern(text: &str) -> Option<String> {
    let error = text.parse::<Pattern>().err().filter(|error| *error == PatternError::TooLarge)?;
    Some(format!("the pattern is unusable because {error}"))
}

fn check_level(document: &Document, level: Element) -> Option<String> {
    let field = |name| document.attribute(level, name);
    if field("devices").is_some_and(|devices| devices.split(',').count() > LEVEL_DEVICES_MAX) {
        return Some(format!("it exceeds the limit of {LEVEL_DEVICES_MAX} devices"));
    }
    if document.attributes(level).map(|attribute| attribute.value().len()).sum::<usize>() > LEVEL_TEXT_MAX {
        return Some(format!("it exceeds the limit of {LEVEL_TEXT_MAX} bytes"));
    }
    check_pattern(field("target-pattern")?)
}
