//! The operations under way that the DC's transition has not ordered: those of a former DC, or of a controller that was lost.
//!
//! A history has only what has happened, so the scheduler does not know about them. Members report them when they join, and when
//! they learn of them from an executor. Until the result is there, the transition holds back what depends on them ([`Holds`]).
//! The members see to it that each operation has a result in time.
//!
//! The reference reports nothing. The DC then repeats the action, which the executor runs after the first one.

mod holds;
mod operations;

pub(crate) use holds::Holds;
pub(crate) use operations::InFlight;
