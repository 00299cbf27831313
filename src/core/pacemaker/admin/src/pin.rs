//! Pins: the location constraints with which tools move and ban resources. Their ids begin with `cli-`.

use crate::{element, forecast};
use core_status::{NodeId, Role, RscFlags, RscId, Status};
use core_values::{DateTime, Notation};
use core_xml::{Document, NodeId as Element, sanitize_id};

/// A constraint that keeps a resource on a node, or away from it.
#[derive(Clone, Copy, Debug)]
pub struct Pin<'a> {
    /// The resource's id.
    pub resource: &'a str,
    /// The node's name.
    pub node: &'a str,
    /// Whether it keeps the resource away. A resource has one ban for each node, and one other pin.
    pub is_ban: bool,
    /// Whether it is only for the promoted role.
    pub is_promotion: bool,
    /// The time at which it expires.
    pub end: Option<DateTime>,
}

impl<'a> Pin<'a> {
    /// Returns the pins in the configuration. Constraints that only have such an id are not among them.
    pub fn all(status: &'a Status) -> impl Iterator<Item = Pin<'a>> {
        let constraints =
            status.input.section("constraints").into_iter().flat_map(|section| status.input.cib.elements(section));
        constraints.filter_map(|constraint| Pin::read(status, constraint))
    }

    fn read(status: &'a Status, constraint: Element) -> Option<Pin<'a>> {
        let cib = &status.input.cib;
        let (id, field) = (cib.id(constraint)?, |name| cib.attribute(constraint, name));
        let in_rule =
            |element, name| cib.attribute(cib.child(cib.child(constraint, Some("rule"))?, Some(element))?, name);
        let is_ban = id.starts_with("cli-ban-");
        let pin = Pin {
            resource: id.strip_prefix("cli-prefer-").or(field("rsc"))?,
            node: field("node").or_else(|| in_rule("expression", "value"))?,
            is_ban,
            is_promotion: field("role").and_then(Role::parse) == Some(Role::Promoted),
            end: in_rule("date_expression", "end").and_then(|end| DateTime::parse(end, &status.input.now)),
        };
        (pin.id() == id).then_some(pin)
    }

    /// Returns the constraint's id.
    #[must_use]
    pub fn id(&self) -> String {
        let Pin { resource, node, .. } = self;
        sanitize_id(&if self.is_ban {
            format!("cli-ban-{resource}-on-{node}")
        } else {
            format!("cli-prefer-{resource}")
        })
    }

    /// Returns the constraint. `promoted` is the name of that role in the CIB's schema.
    #[must_use]
    pub fn constraint(&self, promoted: &str) -> Document {
        let (id, score) = (self.id(), if self.is_ban { "-INFINITY" } else { "INFINITY" });
        let common = [
            ("id", id.as_str()),
            ("rsc", self.resource),
            ("role", if self.is_promotion { promoted } else { "Started" }),
        ];
        let Some(end) = self.end.map(|end| end.text(Notation::Calendar)) else {
            return element("rsc_location", &[&common[..], &[("node", self.node), ("score", score)]].concat());
        };
        let [rule_id, place_id, time_id] = match self.is_ban {
            true => ["rule", "expr", "lifetime"].map(|part| format!("{id}-{part}")),
            false => ["rule", "expr", "lifetime-end"]
                .map(|part| sanitize_id(&format!("cli-prefer-{part}-{}", self.resource))),
        };
        let mut constraint = element("rsc_location", &common);
        let rule = constraint.append_element_with(
            constraint.root(),
            "rule",
            [("id", &*rule_id), ("score", score), ("boolean-op", "and")],
        );
        let place = [
            ("id", &*place_id),
            ("attribute", "#uname"),
            ("operation", "eq"),
            ("value", self.node),
            ("type", "string"),
        ];
        constraint.append_element_with(rule, "expression", place);
        constraint.append_element_with(
            rule,
            "date_expression",
            [("id", &*time_id), ("operation", "lt"), ("end", &end)],
        );
        constraint
    }

    /// Returns whether this pin must go so that a new one works.
    #[must_use]
    pub fn gives_way_to(&self, new: &Pin<'_>) -> bool {
        !new.is_ban && self.resource == new.resource && (!self.is_ban || self.node == new.node)
    }

    fn remove_from(&self, cib: &mut Document) {
        cib.with_id(&self.id()).to_vec().into_iter().for_each(|constraint| cib.remove(constraint));
    }
}

/// The nodes that a resource can be moved away from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Places {
    /// Where it is active. A node that awaits fencing counts only if the resource must wait for that.
    pub active: Vec<NodeId>,
    /// Where it is promoted; `None` unless it is a promotable clone.
    pub promoted: Option<Vec<NodeId>>,
}

impl Places {
    /// Finds the places of a resource.
    #[must_use]
    pub fn of(status: &Status, rsc: RscId) -> Places {
        let resource = &status[rsc];
        let counts =
            |node: &NodeId| resource.is(RscFlags::NEEDS_FENCING) || (status[*node].online && !status[*node].unclean);
        let promoted =
            resource.children.iter().filter(|instance| status.resources.role(**instance, true) == Role::Promoted);
        let distinct = |mut nodes: Vec<NodeId>| {
            status.nodes.sort_by_name(&mut nodes);
            nodes.dedup();
            nodes
        };
        Places {
            active: distinct(resource.running_on.iter().copied().filter(counts).collect()),
            promoted: resource
                .is(RscFlags::PROMOTABLE)
                .then(|| distinct(promoted.filter_map(|instance| status.current_node(*instance)).collect())),
        }
    }

    /// Returns the nodes that count for a move: those with a promoted instance, if there are any or only they are meant.
    #[must_use]
    pub fn origins(&self, is_promotion: bool) -> &[NodeId] {
        self.promoted.as_ref().filter(|nodes| is_promotion || !nodes.is_empty()).unwrap_or(&self.active)
    }
}

/// Returns whether a resource is active in its role, and where all of its pins want it.
#[must_use]
pub fn are_obeyed(status: &Status, pins: &[Pin<'_>]) -> bool {
    pins.iter().all(|pin| {
        let Some(rsc) = status.resources.find_for_user(pin.resource) else { return false };
        let places = Places::of(status, rsc);
        let nodes = if pin.is_promotion { places.origins(true) } else { &places.active };
        !nodes.is_empty() && nodes.iter().any(|node| status[*node].name == pin.node) != pin.is_ban
    })
}

/// Checks that pins move their resource, and that it stays there without them.
///
/// # Errors
/// What would happen instead.
pub fn check_temporary(status: &Status, pins: &[Pin<'_>]) -> Result<(), &'static str> {
    if Pin::all(status).any(|old| old.is_ban && pins.iter().any(|new| new.id() == old.id())) {
        return Err("it is banned from its node already");
    }
    let moved = forecast::after(status, |cib| {
        Pin::all(status)
            .filter(|old| pins.iter().any(|new| old.gives_way_to(new)))
            .for_each(|old| old.remove_from(cib));
        for (constraint, section) in
            pins.iter().filter_map(|pin| Some((pin.constraint("Promoted"), status.input.section("constraints")?)))
        {
            cib.insert_copy(section, None, &constraint, constraint.root());
        }
    });
    if !are_obeyed(&moved, pins) {
        return Err("it would not run on the new node; see crm_simulate --explain");
    }
    let released = forecast::after(&moved, |cib| pins.iter().for_each(|pin| pin.remove_from(cib)));
    if are_obeyed(&released, pins) { Ok(()) } else { Err("it would move back; raise its resource-stickiness") }
}
