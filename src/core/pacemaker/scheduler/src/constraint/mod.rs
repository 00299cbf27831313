//! Constraints between resources: those that users configure, and those that the cluster adds.

mod colocation;
mod configured;
mod inherit;
mod internal;
mod order;
mod ticket;

pub use colocation::{Colocation, Side};
pub(crate) use colocation::{ColocationId, Colocations, Place};
pub(crate) use order::{End, Order, Orders};
pub(crate) use ticket::Tickets;

use crate::{Draft, Settings, Trace};
use configured::Constraint;
use core_scheduler_base::placement::{Locations, apply_criteria_with_observer, is_in_effect};
use core_status::{Input, RscId, Status};
use core_xml::Element;
use std::borrow::Cow;

/// Returns the elements of the configured constraints.
fn configured(input: &Input) -> impl Iterator<Item = Element> {
    let elements = input.section("constraints").into_iter().flat_map(|section| input.cib.elements(section));
    elements.filter(|element| input.cib.id(*element).is_some())
}

/// Returns the state that users are shown: a revoked ticket blocks resources or makes their nodes unclean, as its
/// `loss-policy` says. Do not [`schedule`](crate::schedule) the result.
#[must_use]
pub fn with_ticket_losses(status: &Status) -> Cow<'_, Status> {
    let cib = &status.input.cib;
    let elements: Vec<Element> =
        configured(&status.input).filter(|element| cib.is_named(*element, "rsc_ticket")).collect();
    if elements.is_empty() {
        return Cow::Borrowed(status);
    }
    let (mut trace, mut tickets) = (Trace::new(status, Settings::default()), Tickets::default());
    let mut draft = Draft::new(status.clone(), Settings::default());
    for element in elements {
        if is_in_effect(&mut draft.status, element) {
            tickets.add(Constraint { draft: &mut draft, cib, element }.read_ticket(), &mut draft, &mut trace);
        }
    }
    Cow::Owned(draft.status)
}

/// The configured constraints, as tools show them.
#[derive(Debug)]
pub struct Constraints {
    /// The cluster's state, with the consequences of lost tickets. Do not [`schedule`](crate::schedule) it.
    pub status: Status,
    /// The location constraints.
    pub locations: Locations,
    colocations: Colocations,
}

impl Constraints {
    /// Reads the constraints, and plans nothing.
    #[must_use]
    pub fn read(status: Status) -> Constraints {
        let (mut trace, mut locations) = (Trace::new(&status, Settings::default()), Locations::default());
        let mut draft = Draft::new(status, Settings::default());
        let (colocations, _) = read_configured(&mut draft, &mut locations, &mut trace);
        Constraints { status: draft.status, locations, colocations }
    }

    /// Returns the colocations in which a resource is on this side, the most important first.
    pub fn colocations(&self, rsc: RscId, side: Side) -> impl DoubleEndedIterator<Item = &Colocation> {
        self.colocations.own(rsc, side).iter().map(|id| &self.colocations[*id])
    }
}

/// Reads the configured constraints. Orders go into the draft.
fn read_configured(draft: &mut Draft, locations: &mut Locations, trace: &mut Trace) -> (Colocations, Tickets) {
    let (mut colocations, mut tickets) = (Colocations::new(&draft.status), Tickets::default());
    let input = draft.status.input.clone();
    let cib = &input.cib;
    for element in configured(&input) {
        if !is_in_effect(&mut draft.status, element) {
            continue;
        }
        let mut constraint = Constraint { draft, cib, element };
        match cib.name(element) {
            Some("rsc_location") => locations.unpack(&mut draft.status, element),
            Some("rsc_colocation") => constraint.read_colocation(&mut colocations),
            Some("rsc_order") => constraint.read_order(),
            Some("rsc_ticket") => tickets.add(constraint.read_ticket(), draft, trace),
            _ => {}
        }
    }
    (colocations, tickets)
}

/// Reads the configured constraints and adds the cluster's own. Applies everything to the scores of resources that does not
/// depend on where others run.
pub(crate) fn read(draft: &mut Draft, trace: &mut Trace) -> (Locations, Colocations, Tickets) {
    let mut locations = Locations::default();
    locations.add_health(&mut draft.status);
    let (mut colocations, tickets) = read_configured(draft, &mut locations, trace);
    apply_criteria_with_observer(&mut draft.status, &mut locations, &mut |status, rsc, criterion| {
        trace.record_criterion(status, rsc, criterion);
    });
    draft.add_demanded();
    internal::constrain_all(draft, &mut colocations, trace);
    (locations, colocations, tickets)
}
