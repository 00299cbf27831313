//! Where resources may be active. Upstream has no counterpart: it forgets that with each history that it deletes.
//!
//! A resource may be active on a node once a start, promotion or migration was sent towards that node, or a result has shown it
//! active. That ends only with a later stop, a probe that finds nothing, or the node's fencing. A refresh, a join or a pushed CIB
//! changes histories, but not this evidence. Missing information is never evidence.
//!
//! Every controller collects evidence from the CIB's changes, and joins pass it on in both directions. Facts are ordered by their
//! transition keys, so it does not matter how often or in which order they arrive.
//!
//! Left to the scheduler: what to do about evidence that the histories lack ([`core_status::Doubt`]).

mod fact;
mod ledger;

pub(crate) use ledger::Evidence;
