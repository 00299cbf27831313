//! The output as a sequence of items, which a text or a document is made from.

use super::Sections;
use crate::TIMES;
use core_scheduler::{Advice, Obstacle, Plan, Step};
use core_status::{RscId, Show, Status};
use std::path::Path;

/// When the cluster has a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// Now.
    Current,
    /// After the simulated transition.
    Revised,
}

impl Phase {
    /// Returns the name of the XML element for the state.
    pub fn element(self) -> &'static str {
        if self == Phase::Current { "cluster_status" } else { "revised_cluster_status" }
    }
}

/// A part of the output.
#[derive(Clone, Copy)]
pub enum Item<'a> {
    /// The time for which the state of the cluster is evaluated, in a sentence.
    Time(&'a str),
    /// The state of the cluster.
    Status(Phase, &'a Status),
    /// Events that the user wants to see the consequences of.
    Events(&'a [Step]),
    /// The numbers behind the choice of nodes.
    Placement(&'a Plan),
    /// What will happen.
    Summary(&'a Plan),
    /// The steps of the simulated transition.
    Transition(&'a [Step]),
    /// How long it took to plan the transition for a file, in seconds. There is a plan if the file was planned at least once.
    Timing(&'a Path, Option<&'a Plan>, f32),
    /// What the scores of a resource consist of, and why actions on it are necessary. With a node, also how it gets there.
    Explanation(&'a Plan, RscId, Option<&'a Result<Advice, Obstacle>>),
}

/// Returns what is shown of a cluster's state. Operations that have not ended are only known before a simulation.
pub fn status_options(sections: Sections, phase: Phase) -> Show {
    Show {
        pending: phase == Phase::Current,
        attributes: sections.attributes,
        failures: sections.failures.then_some(TIMES),
    }
}
