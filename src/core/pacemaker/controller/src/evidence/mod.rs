//! Where resources may be active. Upstream has no counterpart: it forgets that with each history that it deletes.
//!
//! A resource may be active on a node once a start, promotion or migration was sent towards that node, or a result has shown it
//! active. That ends only with a later stop, a probe that finds nothing, the node's fencing, or the removal of the resource or the
//! node. A refresh, a join or a pushed CIB changes histories, but not this evidence. Missing information is never evidence.
//! A fenced node may only have lost its disks, so its former roles count again if it returns without a reboot. If fencing is
//! off, a member's reboot counts as its fencing.
//!
//! Every controller collects evidence from the CIB's changes, and joins pass it on in both directions. Facts are ordered by their
//! transition keys and tasks, so it does not matter how often or in which order they arrive. Arrival counts only where it is the
//! sole clock: the keys of upstream's DCs have no term, a result that has just come about ends a tie between two DCs, and the
//! end of a migration takes back what was found on its target meanwhile.
//!
//! Left to the scheduler: what to do about evidence that the histories lack ([`core_status::Doubt`]).

mod fact;
mod ledger;
#[cfg(test)]
mod tests;

pub(crate) use ledger::Evidence;
