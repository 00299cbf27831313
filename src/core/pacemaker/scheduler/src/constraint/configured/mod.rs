//! Reads the constraints between resources from their elements.
//!
//! A constraint names its resources directly or in sets. A tag or a template stands for a set. An unknown name ends the
//! constraint there; what was read before it stays.

mod colocation;
mod order;

use super::ticket::Dependence;
use crate::{Draft, End, Order, OrderFlags};
use core_scheduler_base::placement::{ResourceSet, Target, resolve, sets_of};
use core_status::{Role, RscId};
use core_xml::{Document, Element};

/// The element of a constraint.
pub(super) struct Constraint<'a> {
    pub(super) draft: &'a mut Draft,
    pub(super) cib: &'a Document,
    pub(super) element: Element,
}

/// The resources that a constraint is about.
enum Subjects<const N: usize> {
    /// Resources, or instances of clones.
    Single([RscId; N]),
    Sets(Vec<ResourceSet>),
}

/// Parses a role in a constraint. Returns [`Role::Unknown`], which means any role, for `Started` and for missing or invalid
/// roles.
fn parse_role(role: Option<&str>) -> Role {
    role.and_then(Role::parse).filter(|role| *role != Role::Started).unwrap_or_default()
}

impl<'a> Constraint<'a> {
    fn field(&self, name: &str) -> Option<&'a str> {
        self.cib.attribute(self.element, name)
    }

    /// Returns the constraint's sets, or else what the attributes `ends` name. If one of them is a tag, each becomes a set that
    /// has the end's `setting`, such as its role. Returns `None` if a name is unknown.
    fn subjects<const N: usize>(&self, ends: [&str; N], setting: &str) -> Option<Subjects<N>> {
        let status = &self.draft.status;
        let sets = sets_of(status, self.element)?;
        if !sets.is_empty() {
            return Some(Subjects::Sets(sets));
        }
        let targets: Vec<Target> = ends.iter().map(|end| resolve(status, self.field(end)?)).collect::<Option<_>>()?;
        let of_end = |end: &str, name: &str| self.field(&format!("{end}-{name}"));
        if targets.iter().any(|target| matches!(target, Target::Tag(_))) {
            let set = |(end, target): (&&str, Target)| {
                ResourceSet::of_target(self.field(end).unwrap_or_default(), target).with(setting, of_end(end, setting))
            };
            return Some(Subjects::Sets(ends.iter().zip(targets).map(set).collect()));
        }
        let single = |(end, target): (&&str, Target)| match (target.resource()?, of_end(end, "instance")) {
            (clone, Some(number)) => status.resources.find_instance(clone, number),
            (rsc, None) => Some(rsc),
        };
        let resources: Vec<RscId> = ends.iter().zip(targets).map(single).collect::<Option<_>>()?;
        resources.try_into().ok().map(Subjects::Single)
    }

    fn order(&mut self, first: impl Into<End>, then: impl Into<End>, kinds: OrderFlags) {
        let order = Order { first: first.into(), then: then.into(), kinds, source: Some(self.element) };
        self.draft.orders.add(&self.draft.status, &self.draft.actions, order);
    }

    /// Returns what an `rsc_ticket` makes depend on its ticket. Makes the ticket known.
    pub(super) fn read_ticket(&mut self) -> Vec<Dependence> {
        let Some(ticket) = self.field("ticket").filter(|ticket| !ticket.is_empty()) else { return Vec::new() };
        self.draft.status.tickets.entry(ticket.to_owned()).or_default();
        let depend =
            |rsc, role| Dependence::new(&self.draft.status, rsc, ticket, parse_role(role), self.field("loss-policy"));
        match self.subjects(["rsc"], "role") {
            None => Vec::new(),
            Some(Subjects::Single([rsc])) => vec![depend(rsc, self.field("rsc-role"))],
            Some(Subjects::Sets(sets)) => {
                let members =
                    sets.iter().flat_map(|set| set.members.iter().map(move |member| (*member, set.attribute("role"))));
                members.map_while(|(member, role)| Some(depend(member?, role))).collect()
            }
        }
    }
}
