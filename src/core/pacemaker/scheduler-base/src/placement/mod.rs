//! Where resources may run: location constraints, stickiness, failures, health of nodes, and locks to nodes that shut down.
//!
//! Replaces `lib/pacemaker/pcmk_sched_{location,nodes}.c` and the criteria in `pcmk_sched_allocate.c` (2.1.5). Scores are the
//! tables `allowed` of the resources. The scheduler and the fencer, which must know where its devices may run, use the same ones.
//!
//! Left to others: constraints between resources, and the choice of a node (core/pacemaker/scheduler).

mod criteria;
mod location;
mod sets;

pub use criteria::{Criterion, apply_criteria, apply_criteria_with_observer, banned_by_threshold};
pub use location::{Location, Locations, constraint_id, is_in_effect, parse_resource_pattern};
pub use sets::{ResourceSet, Target, resolve, sets_of};
