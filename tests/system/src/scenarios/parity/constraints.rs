//! What a configuration demands of its primitives: which may run only once, and which need others first.

use core_xml::Element;
use playground::rehearsal::Rewriter;
use std::collections::BTreeMap;
use xtask::Result;

/// A primitive that is active, or promoted.
#[derive(Clone, Debug)]
pub(super) struct Condition {
    pub(super) primitive: String,
    pub(super) is_promoted: bool,
}

/// A mandatory ordering of two primitives.
#[derive(Debug)]
pub(super) struct Ordering {
    pub(super) first: Condition,
    pub(super) then: Condition,
    /// Whether the reverse order applies to stops and demotions.
    pub(super) is_symmetrical: bool,
    /// Whether it applies to each node by itself, as in a group.
    pub(super) is_local: bool,
}

#[derive(Debug, Default)]
pub(super) struct Constraints {
    pub(super) orderings: Vec<Ordering>,
    /// The cloned primitives, each with the number of instances that may be promoted.
    clones: BTreeMap<String, usize>,
}

/// Returns the id of a primitive, without the number that an instance of a unique clone has.
pub(super) fn primitive_of(resource: &str) -> &str {
    resource.split(':').next().unwrap_or(resource)
}

/// Returns the conditions that an action of a resource brings about. Stops and demotions have none.
fn conditions(cib: &Rewriter, id: &str, action: &str) -> Vec<Condition> {
    if !matches!(action, "" | "start" | "promote") {
        return Vec::new();
    }
    let primitives = cib.cib.with_id(id).iter().flat_map(|resource| cib.below(*resource, "primitive"));
    // Fence devices report no roles.
    let services = primitives.filter(|primitive| cib.agent_part(*primitive, "class") != "stonith");
    services.map(|service| Condition { primitive: cib.get(service, "id"), is_promoted: action == "promote" }).collect()
}

/// Returns the stages of an `rsc_order`, each of which waits for the one before it.
fn stages(cib: &Rewriter, order: Element) -> Vec<Vec<Condition>> {
    let first_action = cib.get(order, "first-action");
    let then_action = cib.cib.attribute(order, "then-action").unwrap_or(&first_action);
    let mut stages = vec![
        conditions(cib, &cib.get(order, "first"), &first_action),
        conditions(cib, &cib.get(order, "then"), then_action),
    ];

    for set in cib.below(order, "resource_set") {
        let members =
            cib.cib.elements(set).map(|member| conditions(cib, &cib.get(member, "id"), &cib.get(set, "action")));
        if cib.get(set, "sequential") == "false" {
            stages.push(members.flatten().collect());
        } else {
            stages.extend(members);
        }
        if cib.get(set, "require-all") == "false" {
            stages.push(Vec::new());
        }
    }
    stages
}

impl Constraints {
    /// Reads a `configuration` element.
    pub(super) fn of(xml: &str) -> Result<Constraints> {
        let cib = Rewriter::new(xml)?;
        let mut constraints = Constraints::default();

        for clone in [cib.all("clone"), cib.all("master")].concat() {
            let limit = ["promoted-max", "master-max"].iter().find_map(|name| cib.value(clone, name)?.parse().ok());
            for primitive in cib.below(clone, "primitive") {
                constraints.clones.insert(cib.get(primitive, "id"), limit.unwrap_or(1));
            }
        }
        for group in cib.all("group").into_iter().filter(|group| cib.value(*group, "ordered") != Some("false")) {
            let members = conditions(&cib, &cib.get(group, "id"), "start").into_iter().map(|member| vec![member]);
            constraints.add_chain(&members.collect::<Vec<_>>(), true, true);
        }
        for order in cib.all("rsc_order") {
            if matches!(&*cib.get(order, "kind"), "" | "Mandatory") && cib.get(order, "score") != "0" {
                constraints.add_chain(&stages(&cib, order), cib.get(order, "symmetrical") != "false", false);
            }
        }
        Ok(constraints)
    }

    fn add_chain(&mut self, stages: &[Vec<Condition>], is_symmetrical: bool, is_local: bool) {
        for pair in stages.windows(2) {
            for first in &pair[0] {
                let after = |then| Ordering { first: first.clone(), then, is_symmetrical, is_local };
                self.orderings.extend(pair[1].iter().cloned().map(after));
            }
        }
    }

    /// Returns the role in which a resource provides its service, and how many instances may have it.
    pub(super) fn serving(&self, resource: &str) -> (&'static str, usize) {
        self.clones.get(primitive_of(resource)).map_or(("Started", 1), |limit| ("Promoted", *limit))
    }
}
