//! Decides which actions bring a cluster from its current state to the desired one.
//!
//! Replaces `lib/pacemaker/pcmk_sched_*.c` and `pcmk_graph_producer.c` (2.1.5). [`schedule`] runs the passes: constraints, the
//! choice of a node for each resource (`assign`), actions, and the links between them. Its result is a [`Plan`], from which the
//! transition graph is written.
//!
//! Each kind of state has a type of its own, such as `Actions`, `Links`, `Colocations` and `Assignments`. A pass is a function
//! that gets the ones that it needs.
//!
//! Users and tools see the numbers of actions, and ties between nodes decide where resources run. Both must equal the
//! reference's, so the order in which passes visit resources and create actions is part of their behaviour.
//!
//! The configuration decides how deep constraints depend on each other. Whatever follows them does so with a stack of its own and
//! never by recursion. Recursion only follows the nesting of resources, which has at most four levels.
//!
//! Groups, clones and bundles are called *collectives*. Their actions are pseudo-actions, which mark the begin and the end of a
//! task of their *parts*: members, instances or containers.
//!
//! Transitions can be simulated. Left to others: reading the cluster's state (core/pacemaker/status), and running transitions.
#![forbid(unsafe_code)]

mod action;
mod assign;
mod audit;
mod constraint;
mod draft;
mod explain;
mod graph;
mod link;
mod log;
mod own_settings;
mod plan;
mod simulate;
mod summary;

pub use audit::{Remark, errors_and_warnings, option_errors};
pub use constraint::{Colocation, Constraints, Side, with_ticket_losses};
pub use explain::{
    Advice, Ban, Bond, Breakdown, ChangeKind, Chapter, Contribution, ExplainedAction, ExplainedResource,
    ExplainedScore, Ground, Happening, Motive, NodeState, Obstacle, ProposedChange, Readings, Story, Tense, enumerate,
};
pub use own_settings::ignored_settings;
pub use plan::{Plan, Settings, first_transition, schedule};
pub use simulate::{Events, NodeEvent, Simulation, Step, TicketEvent, UnknownNode, inject};
pub use summary::PlannedFencing;

use action::{Action, ActionFlags, ActionId, ActionIds, Actions, Key, Reason};
use assign::Assignments;
use constraint::{ColocationId, Colocations, End, Order, Orders};
use draft::Draft;
use explain::{Cause, Trace};
use link::{Link, LinkId, Links, OrderFlags};
