//! Pins: the location constraints with which tools move and ban resources. Their ids begin with `cli-`.

use crate::{element, forecast};
use core_cib_model::values::{DateTime, Notation};
use core_messages::cib::Operation;
use core_status::{NodeIndex, Role, RscFlags, RscId, Status};
use core_xml::{Document, Element, cib_digest, sanitize_id};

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

/// A pin in the configuration. Shells change its `rsc` and keep its id when they clone, group or rename the resource.
#[derive(Clone, Copy, Debug)]
pub struct StoredPin<'a> {
    /// The pin, with the resource that its id names.
    pub pin: Pin<'a>,
    /// The resource that it applies to now.
    pub target: &'a str,
}

impl<'a> StoredPin<'a> {
    /// Returns the pins in the configuration. Constraints that only have such an id are not among them.
    pub fn all(status: &'a Status) -> impl Iterator<Item = StoredPin<'a>> {
        let constraints =
            status.input.section("constraints").into_iter().flat_map(|section| status.input.cib.elements(section));
        constraints.filter_map(|constraint| StoredPin::read(status, constraint))
    }

    fn read(status: &'a Status, constraint: Element) -> Option<StoredPin<'a>> {
        let cib = &status.input.cib;
        let (id, field) = (cib.id(constraint)?, |name| cib.attribute(constraint, name));
        let in_rule =
            |element, name| cib.attribute(cib.child(cib.child(constraint, Some("rule"))?, Some(element))?, name);
        let node = field("node").or_else(|| in_rule("expression", "value"))?;
        let banned =
            id.strip_prefix("cli-ban-").and_then(|rest| rest.strip_suffix(&sanitize_id(&format!("-on-{node}"))));
        let pin = Pin {
            resource: banned.or(id.strip_prefix("cli-prefer-"))?,
            node,
            is_ban: banned.is_some(),
            is_promotion: field("role").and_then(Role::parse) == Some(Role::Promoted),
            end: in_rule("date_expression", "end").and_then(|end| DateTime::parse(end, &status.input.now)),
        };
        Some(StoredPin { pin, target: field("rsc").unwrap_or(pin.resource) })
    }

    /// Returns whether commands for a resource remove this pin. That is so if the pin was made for it or applies to it. A clone
    /// and its content count as one resource. A pin for a clone's promoted role also belongs to the members of its group.
    #[must_use]
    pub fn belongs_to(&self, status: &Status, name: &str) -> bool {
        let find = |name| status.resources.find_or_instance(name);
        let widen = |rsc: RscId| status[rsc].parent.filter(|parent| status[*parent].is_clone()).unwrap_or(rsc);
        let is_same = find(self.target).zip(find(name)).is_some_and(|(target, named)| {
            widen(target) == widen(named) || (self.pin.is_promotion && target == status.resources.top_level(named))
        });
        is_same || self.target == name || self.pin.is_named_after(name)
    }

    /// Returns whether this pin must go so that a new one works.
    #[must_use]
    pub fn gives_way_to(&self, status: &Status, new: &Pin<'_>) -> bool {
        !new.is_ban && (!self.pin.is_ban || self.pin.node == new.node) && self.belongs_to(status, new.resource)
    }
}

/// Returns the requests that make the section `constraints` have these constraints as it had them before. `own` has the
/// constraints that the command has tried to add. What others have added or changed meanwhile stays.
#[must_use]
pub fn restorations(ids: &[String], own: &[Document], before: &Document, now: &Document) -> Vec<(Operation, Document)> {
    let request = |id: &String| {
        let [old, new] = [before, now].map(|section| Some(section.extract(*section.with_id(id).first()?)));
        let digest = |constraint: &Document| cib_digest(constraint, constraint.root());
        match (old, new) {
            (_, Some(new)) if !own.iter().any(|own| is_stored_as(own, &new)) => None,
            (Some(old), Some(new)) => (digest(&old) != digest(&new)).then_some((Operation::Replace, old)),
            (Some(old), None) => Some((Operation::Create, old)),
            (None, Some(_)) => Some((Operation::Delete, element("rsc_location", &[("id", id)]))),
            (None, None) => None,
        }
    };
    ids.iter().filter_map(request).collect()
}

/// Returns whether a stored constraint has all values of a pin's. The name of the role depends on the schema.
fn is_stored_as(own: &Document, stored: &Document) -> bool {
    own.walk(own.root()).nodes().all(|part| {
        let Some(found) = own.id(part).and_then(|id| stored.with_id(id).first()) else { return false };
        own.attributes(part)
            .all(|pair| pair.name() == "role" || stored.attribute(*found, pair.name()) == Some(pair.value()))
    })
}

impl Pin<'_> {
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

    /// Returns whether the id of a stored pin names this resource. Upstream finds no other pins for it.
    #[must_use]
    pub fn is_named_after(&self, resource: &str) -> bool {
        self.resource == sanitize_id(resource)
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

    fn remove_from(&self, cib: &mut Document) {
        cib.with_id(&self.id()).to_vec().into_iter().for_each(|constraint| cib.remove(constraint));
    }
}

/// The nodes that a resource can be moved away from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Places {
    /// Where it is active. A node that awaits fencing counts only if the resource must wait for that.
    pub active: Vec<NodeIndex>,
    /// Where it is promoted; `None` unless it is a promotable clone.
    pub promoted: Option<Vec<NodeIndex>>,
}

impl Places {
    /// Finds the places of a resource.
    #[must_use]
    pub fn of(status: &Status, rsc: RscId) -> Places {
        let resource = &status[rsc];
        let counts = |node: &NodeIndex| {
            resource.is(RscFlags::NEEDS_FENCING) || (status[*node].online && !status[*node].is_unclean())
        };
        let promoted =
            resource.children.iter().filter(|instance| status.resources.role(**instance, true) == Role::Promoted);
        let distinct = |mut nodes: Vec<NodeIndex>| {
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
    pub fn origins(&self, is_promotion: bool) -> &[NodeIndex] {
        self.promoted.as_ref().filter(|nodes| is_promotion || !nodes.is_empty()).unwrap_or(&self.active)
    }
}

/// Returns the pins that must go so that new ones work.
pub fn replaced_by<'a>(status: &'a Status, pins: &'a [Pin<'a>]) -> impl Iterator<Item = Pin<'a>> {
    StoredPin::all(status).filter(|old| pins.iter().any(|new| old.gives_way_to(status, new))).map(|old| old.pin)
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

/// Returns a copy of the CIB with new pins in place of those that they replace.
///
/// # Errors
/// The CIB has no section for constraints. The schema demands one, so ACLs hide it.
pub fn with_pins(status: &Status, pins: &[Pin<'_>]) -> Result<Document, &'static str> {
    let section = status.input.section("constraints").ok_or("this user may not read the constraints")?;
    let mut cib = status.input.cib.clone();
    replaced_by(status, pins).for_each(|old| old.remove_from(&mut cib));
    for constraint in pins.iter().map(|pin| pin.constraint("Promoted")) {
        cib.insert_copy(section, None, &constraint, constraint.root());
    }
    Ok(cib)
}

/// Checks that pins move their resource, and that it stays there without them.
///
/// # Errors
/// What would happen instead.
pub fn check_temporary(status: &Status, pins: &[Pin<'_>]) -> Result<(), &'static str> {
    if StoredPin::all(status).any(|old| old.pin.is_ban && pins.iter().any(|new| new.id() == old.pin.id())) {
        return Err("it is banned from its node already");
    }
    let pinned = with_pins(status, pins)?;
    let moved = forecast::after(status, |cib| *cib = pinned);
    if !are_obeyed(&moved, pins) {
        return Err("it would not run on the new node; see crm_simulate --explain");
    }
    let released = forecast::after(&moved, |cib| pins.iter().for_each(|pin| pin.remove_from(cib)));
    if are_obeyed(&released, pins) {
        Ok(())
    } else if pins.iter().any(|pin| pin.is_promotion) {
        // Stickiness does not apply to a role, and only the agent knows the scores that it will set.
        Err(
            "its current promotion scores would move it back; leave out --temporary, and clear the constraint afterwards",
        )
    } else {
        Err("it would move back; raise its resource-stickiness")
    }
}
