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

use super::{Step, Trial};
use crate::cluster::{DEBIAN, Member, SYSTOLE};

/// Only Systole, and the reference as the first DC, as the node with the operation, or as the third node.
const PURE: &[Member] = &[SYSTOLE; 3];
const DEBIAN_DC: &[Member] = &[DEBIAN, SYSTOLE, SYSTOLE];
const DEBIAN_ACTOR: &[Member] = &[SYSTOLE, DEBIAN, SYSTOLE];
const DEBIAN_THIRD: &[Member] = &[SYSTOLE, SYSTOLE, DEBIAN];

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

/// Returns all trials with operations in flight.
pub(super) fn trials() -> Vec<Trial> {
    let trial = |name, mixed, what, act| Trial::new(name, &[PURE, mixed], &[START, Step { name: what, act }]);
    vec![
        Trial::new("flight-start", &[PURE, DEBIAN_DC], &LONG_START),
        Trial::new("flight-promotion", &[PURE, DEBIAN_DC], &LONG_PROMOTION),
        // The reference's controller does not report what it runs, so the next DC repeats the operation.
        Trial::new("flight-start", &[DEBIAN_ACTOR], &LONG_START[..2]),
        Trial::new("flight-promotion", &[DEBIAN_ACTOR], &LONG_PROMOTION[..2]),
        trial(
            "flight-demotion",
            DEBIAN_ACTOR,
            "the DC is lost during a demotion after a degraded result: the promotion waits",
            lost_dc::during_demotion,
        ),
        trial(
            "flight-unit",
            DEBIAN_ACTOR,
            "the DC is lost while a unit stops: it then starts elsewhere",
            lost_dc::during_unit_stop,
        ),
        trial("flight-unkillable", DEBIAN_ACTOR, "an agent cannot be killed: its node is fenced", fencing::hang_agent),
        trial(
            "flight-unfencing",
            DEBIAN_ACTOR,
            "a node that is fenced from its disk stays fenced",
            fencing::fence_from_disk,
        ),
        trial(
            "flight-escalation",
            DEBIAN_DC,
            "a shutdown escalates during a stop: nothing runs twice",
            fencing::escalate_shutdown,
        ),
        trial(
            "flight-migration",
            DEBIAN_ACTOR,
            "the nodes are replaced during a migration: it runs once",
            disturbances::replace_nodes,
        ),
        trial(
            "flight-controller",
            DEBIAN_THIRD,
            "a controller is killed during a start: no stop follows",
            disturbances::kill_controller,
        ),
        trial(
            "flight-monitor",
            DEBIAN_ACTOR,
            "after on-fail=demote, the promoted instance has a monitor",
            follow_ups::demote,
        ),
        trial(
            "flight-reconnection",
            DEBIAN_ACTOR,
            "pacemaker-remoted restarts: it is connected again",
            follow_ups::restart_remote,
        ),
        trial(
            "flight-reboot",
            DEBIAN_ACTOR,
            "a remote node reboots and its connection moves: its resource runs again",
            follow_ups::reboot_remote,
        ),
    ]
}
