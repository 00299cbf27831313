//! Ticket constraints, which make resources depend on a ticket.

use crate::{Cause, Draft, Trace};
use core_cib_model::values::INFINITY;
use core_status::{Role, RscId, Status};
use std::collections::HashSet;

/// What happens when a ticket is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LossPolicy {
    Stop,
    Demote,
    Fence,
    Freeze,
}

/// A resource's dependence on a ticket.
#[derive(Clone, Copy, Debug)]
pub(super) struct Dependence {
    rsc: RscId,
    /// The role that needs the ticket. [`Role::Unknown`] for all.
    role: Role,
    policy: LossPolicy,
    is_granted: bool,
    is_usable: bool,
}

impl Dependence {
    pub(super) fn new(status: &Status, rsc: RscId, ticket: &str, role: Role, policy: Option<&str>) -> Dependence {
        let policy = match policy.map(str::to_ascii_lowercase).as_deref() {
            Some("fence") if status.options.fencing_enabled => LossPolicy::Fence,
            Some("fence" | "stop") => LossPolicy::Stop,
            Some("freeze") => LossPolicy::Freeze,
            Some("demote") => LossPolicy::Demote,
            _ if role == Role::Promoted => LossPolicy::Demote,
            _ => LossPolicy::Stop,
        };
        let ticket = status.tickets.get(ticket).cloned().unwrap_or_default();
        Dependence { rsc, role, policy, is_granted: ticket.is_granted, is_usable: ticket.is_usable() }
    }

    /// Applies the `loss-policy` to a primitive. Freezing and fencing are for resources that run although the ticket was revoked.
    fn apply(self, draft: &mut Draft, trace: &mut Trace, rsc: RscId) {
        let resource = &mut draft.status[rsc];
        let is_lost = !self.is_granted && !resource.running_on.is_empty();
        let has_role = self.role == Role::Unknown || self.role == resource.role;
        let fenced = match self.policy {
            LossPolicy::Fence | LossPolicy::Freeze if is_lost && !has_role => return,
            LossPolicy::Freeze if is_lost => {
                resource.block();
                return;
            }
            LossPolicy::Fence if is_lost => resource.running_on.to_vec(),
            // the resource may run, but not be promoted
            policy if self.role == Role::Promoted && policy != LossPolicy::Stop => return,
            _ => Vec::new(),
        };
        draft.status.add_location(rsc, None, -INFINITY);
        trace.record(&draft.status, rsc, &Cause::Ticket);
        fenced.into_iter().for_each(|node| draft.fence_node(node, "deadman ticket was lost"));
    }
}

/// The clones that lack a ticket for their promotion.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tickets(HashSet<RscId>);

impl Tickets {
    /// Applies the `loss-policy` of each ticket that is not granted or in standby.
    pub(super) fn add(&mut self, dependences: Vec<Dependence>, draft: &mut Draft, trace: &mut Trace) {
        for dependence in dependences.into_iter().filter(|dependence| !dependence.is_usable) {
            if dependence.role == Role::Promoted {
                self.0.insert(dependence.rsc);
            }
            for rsc in draft.status.resources.primitives(dependence.rsc) {
                dependence.apply(draft, trace, rsc);
            }
        }
    }

    pub(crate) fn forbid_promotion(&self, clone: RscId) -> bool {
        self.0.contains(&clone)
    }
}
