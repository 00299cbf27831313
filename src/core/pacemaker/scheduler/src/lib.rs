//! Decides which actions bring a cluster from its current state to the desired one.
//!
//! Replaces `lib/pacemaker/pcmk_sched_*.c` and `pcmk_graph_producer.c` (2.1.5). [`schedule`] runs the passes in the reference's
//! order: constraints, the choice of a node for each resource, actions, fencing, links between actions. Its result is a [`Plan`],
//! from which the transition graph is written.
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
mod config;
mod constraint;
mod explain;
mod graph;
mod link;
mod log;
mod plan;
mod simulate;
mod summary;

pub use action::{Action, ActionFlags, ActionId, Key, Reason};
pub use assign::PlacementDetail;
pub use audit::{Remark, option_errors};
pub use explain::{
    Advice, ChangeKind, Contribution, ExplainedAction, ExplainedResource, ExplainedScore, Obstacle, ProposedChange,
};
pub use link::OrderFlags;
pub use plan::{Plan, Settings, schedule};
pub use simulate::{Events, NodeEvent, Simulation, Step, TicketEvent, UnknownNode, inject};
pub use summary::{Change, NodeChange, ResourceChange};
