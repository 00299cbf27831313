//! Constraints between resources: those that users configure, and those that the cluster adds.

mod colocation;
mod configured;
mod inherit;
mod internal;
mod order;
mod ticket;

pub(crate) use colocation::{Colocation, ColocationId, Colocations, Place, Side};
pub(crate) use order::{End, Order, Orders};
pub(crate) use ticket::Tickets;

use crate::{Draft, Trace};
use configured::Constraint;
use core_placement::{Locations, apply_criteria_with_observer, is_in_effect};

/// Reads the configured constraints and adds the cluster's own. Orders go into the draft. Applies everything to the scores of
/// resources that does not depend on where others run.
pub(crate) fn read(draft: &mut Draft, trace: &mut Trace) -> (Locations, Colocations, Tickets) {
    let (mut locations, mut colocations, mut tickets) =
        (Locations::default(), Colocations::new(&draft.status), Tickets::default());
    locations.add_health(&mut draft.status);
    let input = draft.status.input.clone();
    let cib = &input.cib;
    for element in input.section("constraints").into_iter().flat_map(|section| cib.elements(section)) {
        if cib.id(element).is_none() || !is_in_effect(&mut draft.status, element) {
            continue;
        }
        let mut constraint = Constraint { draft, cib, element };
        match cib.name(element) {
            Some("rsc_location") => locations.unpack(&mut draft.status, element),
            Some("rsc_colocation") => constraint.read_colocation(&mut colocations),
            Some("rsc_order") => constraint.read_order(),
            Some("rsc_ticket") => {
                for dependence in constraint.read_ticket() {
                    tickets.add(draft, trace, dependence);
                }
            }
            _ => {}
        }
    }
    apply_criteria_with_observer(&mut draft.status, &mut locations, &mut |status, rsc, criterion| {
        trace.record_criterion(status, rsc, criterion);
    });
    draft.add_demanded();
    internal::constrain_all(draft, &mut colocations, trace);
    (locations, colocations, tickets)
}
