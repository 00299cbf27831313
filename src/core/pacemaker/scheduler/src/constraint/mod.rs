//! Constraints between resources: those that users configure, and those that the cluster adds.

mod colocation;
mod internal;
mod order;
mod order_set;
mod ticket;

use crate::Plan;
use core_placement::is_in_effect;

pub(crate) use colocation::{Colocation, ColocationEffect, ColocationId};
pub(crate) use order::{End, Order};
pub(crate) use ticket::TicketConstraint;

impl Plan {
    /// Adds the configured constraints (`pcmk__unpack_constraints()`).
    pub(crate) fn unpack_constraints(&mut self) {
        let input = self.status.input.clone();
        let cib = &input.cib;
        let Some(section) = input.section("constraints") else { return };
        for element in cib.elements(section).filter(|element| cib.id(*element).is_some()) {
            if !is_in_effect(&mut self.status, element) {
                continue;
            }
            self.source = Some(element);
            match cib.name(element) {
                Some("rsc_location") => self.locations.unpack(&mut self.status, element),
                Some("rsc_colocation") => self.unpack_colocation(element),
                Some("rsc_order") => self.unpack_order(element),
                Some("rsc_ticket") => self.unpack_ticket(element),
                _ => {}
            }
        }
        self.source = None;
    }
}
