//! Trials in which something happens while an operation is under way. Each has a cluster of its own, with three members.
//!
//! n1 is the first DC, n2 runs the operation, n3 is the third node, and n5 can be a remote node. An operation lasts until its
//! trial releases it, so that no result depends on the speed of the machine.

mod cluster;
mod disturbances;
mod fencing;
mod follow_ups;
mod journal;
mod lost_dc;

use super::Step;

/// A trial with an operation in flight.
#[derive(Debug, Clone, Copy)]
pub struct Flight {
    /// A word that selects the trial.
    pub name: &'static str,
    /// The clusters that must pass: `a` is a member with all of Systole's daemons, `r` one with the reference.
    pub clusters: &'static [&'static str],
    /// The steps, for each of the clusters.
    pub steps: &'static [Step],
}

const START: Step = Step { name: "the cluster starts with n1 as its DC", act: cluster::start };

const LONG_START: [Step; 3] = [
    START,
    Step { name: "the DC is lost during a start: only the dependent waits", act: lost_dc::during_start },
    Step { name: "the start has run once", act: lost_dc::check_single_start },
];

const LONG_PROMOTION: [Step; 3] = [
    START,
    Step { name: "the DC is lost during a promotion: only the dependent waits", act: lost_dc::during_promotion },
    Step { name: "the promotion has run once", act: lost_dc::check_single_promotion },
];

/// All trials with operations in flight.
pub const FLIGHTS: [Flight; 14] = [
    Flight {
        name: "demotion",
        clusters: &["aaa", "ara"],
        steps: &[
            START,
            Step {
                name: "the DC is lost during a demotion after a degraded result: the promotion waits",
                act: lost_dc::during_demotion,
            },
        ],
    },
    Flight { name: "start", clusters: &["aaa", "raa"], steps: &LONG_START },
    // The reference's controller does not report what it runs, so the next DC repeats the operation.
    Flight { name: "start", clusters: &["ara"], steps: LONG_START.split_at(2).0 },
    Flight { name: "promotion", clusters: &["aaa", "raa"], steps: &LONG_PROMOTION },
    Flight { name: "promotion", clusters: &["ara"], steps: LONG_PROMOTION.split_at(2).0 },
    Flight {
        name: "unit",
        clusters: &["aaa", "ara"],
        steps: &[
            START,
            Step {
                name: "the DC is lost while a unit stops: it then starts elsewhere",
                act: lost_dc::during_unit_stop,
            },
        ],
    },
    Flight {
        name: "unkillable",
        clusters: &["aaa", "ara"],
        steps: &[START, Step { name: "an agent cannot be killed: its node is fenced", act: fencing::hang_agent }],
    },
    Flight {
        name: "unfencing",
        clusters: &["aaa", "ara"],
        steps: &[
            START,
            Step { name: "a node that is fenced from its disk stays fenced", act: fencing::fence_from_disk },
        ],
    },
    Flight {
        name: "escalation",
        clusters: &["aaa", "raa"],
        steps: &[
            START,
            Step { name: "a shutdown escalates during a stop: nothing runs twice", act: fencing::escalate_shutdown },
        ],
    },
    Flight {
        name: "migration",
        clusters: &["aaa", "ara"],
        steps: &[
            START,
            Step { name: "the nodes are replaced during a migration: it runs once", act: disturbances::replace_nodes },
        ],
    },
    Flight {
        name: "controller",
        clusters: &["aaa", "aar"],
        steps: &[
            START,
            Step { name: "a controller is killed during a start: no stop follows", act: disturbances::kill_controller },
        ],
    },
    Flight {
        name: "monitor",
        clusters: &["aaa", "ara"],
        steps: &[
            START,
            Step { name: "after on-fail=demote, the promoted instance has a monitor", act: follow_ups::demote },
        ],
    },
    Flight {
        name: "reconnection",
        clusters: &["aaa", "ara"],
        steps: &[
            START,
            Step { name: "pacemaker-remoted restarts: it is connected again", act: follow_ups::restart_remote },
        ],
    },
    Flight {
        name: "reboot",
        clusters: &["aaa", "ara"],
        steps: &[
            START,
            Step {
                name: "a remote node reboots and its connection moves: its resource runs again",
                act: follow_ups::reboot_remote,
            },
        ],
    },
];
