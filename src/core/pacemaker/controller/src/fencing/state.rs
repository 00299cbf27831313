//! What a controller knows about fencing. The other files of this module add its steps.

use crate::graph::FencingOrder;
use core_cib_model::values::NodeName;
use core_scheduler_base::graph::Action as GraphAction;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Delay before the fencers exchange their histories after a node has appeared.
pub(super) const HISTORY_DELAY: Duration = Duration::from_secs(5);

/// How far a request has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// There is no connection to the fencer.
    Unsent,
    /// The fencer works on it.
    Sent,
    /// The fencer works on it, but its transition has ended with this node's time as the DC.
    Orphaned,
}

/// A fencing action of the running transition, or an orphaned one.
#[derive(Clone, Debug)]
pub(super) struct Open {
    pub(super) action: GraphAction,
    pub(super) order: FencingOrder,
    pub(super) phase: Phase,
    /// Whether its node's controller has left or joined the group since. An unfencing may have been for the previous boot then.
    pub(super) is_outdated: bool,
}

/// The open requests.
#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    pub(super) is_connected: bool,
    pub(super) last_request: u32,
    pub(super) open: BTreeMap<u32, Open>,
    /// Names in lower case of the nodes whose fencing was recorded, and whose notification has not arrived yet.
    pub(super) recorded: BTreeSet<String>,
}

impl Requests {
    /// Returns whether the result of an own request covers the notification of this controller's fencing of a node. It does
    /// not if the request has timed out, or if the fencer was lost.
    pub(super) fn covers_notification(&mut self, target: &str) -> bool {
        let is_meant =
            |open: &Open| open.phase == Phase::Sent && !open.order.is_unfencing() && open.order.target == target;
        self.recorded.remove(&target.to_ascii_lowercase()) || self.open.values().any(is_meant)
    }
}

/// What a controller knows about fencing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Fencing {
    pub(super) requests: Requests,
    /// The number of failed attempts in a row to fence a node, by its name in lower case.
    pub(super) failures: BTreeMap<String, u32>,
    /// Former DCs that were fenced. The next DC records it.
    pub(super) former_leaders: Vec<NodeName>,
    /// Time until the fencer is asked again which nodes fence themselves.
    pub(super) watchdog_interval: Duration,
    /// The members that are about to leave because they lack their watchdogs.
    pub(super) unguarded: BTreeSet<NodeName>,
    /// Whether there has ever been a connection to the fencer.
    pub(super) has_connected: bool,
    /// Whether a connection to the fencer has ever ended.
    pub(super) has_lost_fencer: bool,
    /// Whether a node may have run resources since its boot, if it has reported that since its last fencing.
    pub(super) is_used: BTreeMap<NodeName, bool>,
    /// The remote nodes whose connections have had a failure cleared since their last fencing.
    pub(super) cleaned_up: BTreeSet<NodeName>,
    /// Monotonic time of the controller's start.
    pub(super) started: Duration,
}

impl Fencing {
    /// Creates the state of a controller that starts at this monotonic time.
    pub(crate) fn new(started: Duration) -> Fencing {
        Fencing { started, ..Fencing::default() }
    }
}
