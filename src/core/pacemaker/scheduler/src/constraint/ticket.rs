//! Ticket constraints, which make resources depend on a ticket.

use super::colocation::parse_role;
use crate::{Plan, explain::Cause};
use core_placement::{ResourceSet, Target, resolve, sets_of};
use core_status::{Role, RscFlags, RscId};
use core_values::INFINITY;
use core_xml::NodeId as Element;

/// A dependence on a ticket.
#[derive(Clone, Debug)]
pub(crate) struct TicketConstraint {
    ticket: String,
    role: Role,
}

/// What happens when a ticket is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LossPolicy {
    Stop,
    Demote,
    Fence,
    Freeze,
}

impl Plan {
    /// Adds the constraint in an element `rsc_ticket` (`pcmk__unpack_rsc_ticket()`).
    pub(super) fn unpack_ticket(&mut self, element: Element) {
        let input = self.status.input.clone();
        let field = |name| input.cib.attribute(element, name);
        let Some(ticket) = field("ticket").filter(|ticket| !ticket.is_empty()) else { return };
        self.status.tickets.entry(ticket.to_owned()).or_default();
        let policy = field("loss-policy");
        let Some(mut sets) = sets_of(&self.status, element) else { return };
        if sets.is_empty() {
            let Some(name) = field("rsc") else { return };
            match resolve(&self.status, name) {
                Some(Target::Resource(rsc)) => {
                    if let Some(rsc) = self.instance_of(rsc, field("rsc-instance")) {
                        self.add_ticket(rsc, ticket, field("rsc-role"), policy);
                    }
                    return;
                }
                Some(tag) => sets = vec![ResourceSet::of_target(name, tag).with("role", field("rsc-role"))],
                None => return,
            }
        }
        for set in sets {
            for rsc in &set.members {
                let Some(rsc) = *rsc else { return };
                self.add_ticket(rsc, ticket, set.attribute("role"), policy);
            }
        }
    }

    /// Makes a resource depend on a ticket (`rsc_ticket_new()`). Applies the `loss-policy` at once if the ticket is not
    /// granted or in standby.
    fn add_ticket(&mut self, rsc: RscId, ticket: &str, role: Option<&str>, policy: Option<&str>) {
        let role = parse_role(role);
        let policy = match policy.map(str::to_ascii_lowercase).as_deref() {
            Some("fence") if self.status.options.fencing_enabled => LossPolicy::Fence,
            Some("fence" | "stop") => LossPolicy::Stop,
            Some("freeze") => LossPolicy::Freeze,
            Some("demote") => LossPolicy::Demote,
            _ if role == Role::Promoted => LossPolicy::Demote,
            _ => LossPolicy::Stop,
        };
        self.rsc_mut(rsc).tickets.push(TicketConstraint { ticket: ticket.to_owned(), role });
        if !self.status.tickets[ticket].is_usable() {
            let is_granted = self.status.tickets[ticket].is_granted;
            for rsc in self.status.primitives(rsc) {
                self.apply_missing_ticket(rsc, is_granted, role, policy);
            }
        }
    }

    /// Applies the `loss-policy` of a ticket that is not granted or in standby (`constraints_for_ticket()`). Bans the
    /// primitive everywhere, freezes it, or fences its nodes. Bans of the promoted role alone are left to
    /// [`Plan::require_promotion_tickets`].
    fn apply_missing_ticket(&mut self, rsc: RscId, is_granted: bool, role: Role, policy: LossPolicy) {
        let is_lost = !is_granted && !self.status[rsc].running_on.is_empty();
        let is_role = role == Role::Unknown || role == self.status[rsc].role;
        let must_stop = match policy {
            LossPolicy::Fence | LossPolicy::Freeze if is_lost && !is_role => return,
            LossPolicy::Freeze if is_lost => {
                self.status[rsc].flags.remove(RscFlags::MANAGED);
                self.status[rsc].flags |= RscFlags::BLOCKED;
                return;
            }
            LossPolicy::Fence if is_lost => true,
            _ => role != Role::Promoted || policy == LossPolicy::Stop,
        };
        if must_stop {
            self.status.add_location(rsc, None, -INFINITY);
            self.record_cause(rsc, Cause::Ticket);
        }
        if is_lost && policy == LossPolicy::Fence {
            for node in self.status[rsc].running_on.clone() {
                self.fence_node(node, "deadman ticket was lost");
            }
        }
    }

    /// Forbids promotion without a ticket (`pcmk__require_promotion_tickets()`).
    pub(crate) fn require_promotion_tickets(&mut self, clone: RscId) {
        for constraint in self.rsc(clone).tickets.clone() {
            let is_usable = self.status.tickets.get(&constraint.ticket).is_some_and(core_status::Ticket::is_usable);
            if constraint.role == Role::Promoted && !is_usable {
                self.status.add_location(clone, None, -INFINITY);
                self.record_cause(clone, Cause::Ticket);
            }
        }
    }
}
