//! Runs rings with knet on sick networks. The usual checkers watch them, and these rules are added:
//!
//! | rule | what must hold |
//! |---|---|
//! | R1 | A running node claims quorum for at most `token` / 4 + 1 s after one fault has excluded it, unless the others were merging with another ring, and never longer than `token` + 1 s. |
//! | R2 | With the relay, broken paths that have a way round them change no ring, and stop none for longer than `token`. |
//! | R3 | Without it, and with a flapping port, a majority has service for nine tenths of the time after the third minute. |
//! | R4 | Loss at one node changes no ring, and stops none for longer than `token` / 2. For a narrowed path, that is `token`. |
//! | R5 | A cut or a pause below `token` + `consensus` / 2 excludes no node. |
//! | R6 | If a member dies or stops while a healthy node waits, the next ring has that node, and quorum. |
//! | R7 | After the faults, one ring forms within twice `token` and `consensus`, or 20 s if that is more. |
//! | R8 | A node that has lost its power joins as fast as its links come up, however often that happens. |
//! | R9 | Without a majority, no ring waits long for another. |
//! | R10 | A node that takes no part in the relay gets none of its packets. |
//! | R11 | After a single fault, one ring forms within `token` + 5 s. The links need most of `token` to come up. |
//! | R12 | A reload changes no ring and takes no link down, whether it raises or lowers the timers. |
//! | R13 | A slow disk excludes no node, and neither does a stall below `token` + `consensus` / 2 while a ring forms. |

mod scenarios;
mod trial;

use super::plan::Plan;
use super::report::Violation;
use super::run::{Outcome, run};
use super::voting::Voting;
use trial::Trial;
use virtual_hosts::random::Random;

pub use scenarios::SEQUELS_FROM;

/// Returns a number of hosts from 3 to 64. Small rings are the most likely.
fn draw_hosts(random: &mut Random) -> usize {
    (match random.below(1000) {
        0..850 => 3 + random.below(4),
        850..980 => 7 + random.below(6),
        980..997 => 13 + random.below(20),
        _ => 33 + random.below(32),
    }) as usize
}

/// Runs the ring and the scenario that a seed determines. Fails if it violates a guarantee or a rule. With `trace`, prints every
/// event.
pub fn run_seed(seed: u64, trace: bool) -> Result<Outcome, Box<Violation>> {
    let mut random = Random::new(seed ^ 0x7369_636b);
    let hosts = draw_hosts(&mut random);
    let Some(scenario) = scenarios::draw(&mut random, hosts, seed) else {
        // the random faults of the rings without knet, some of whose nodes stand in for the reference
        let hosts = hosts.min(12);
        let relays = (0..hosts).map(|_| random.below(4) != 0).collect();
        return run(Plan { relays, mtu: core_knet::FRAME_MAX, ..Plan::with_hosts(seed, hosts) }, None, trace);
    };
    let plan = Plan {
        voting: Voting::Plain,
        default_timers: true,
        token_coefficient: if hosts > 8 || random.below(3) == 0 { 0 } else { 650 },
        relays: (0..hosts).filter_map(|_| Some(random.permille(scenario.relays?))).collect(),
        ..Plan::without_faults(seed, hosts)
    };
    if trace {
        println!("{}: {plan:?}", scenario.name);
    }
    let mut trial = Trial::new(plan, random, trace);
    let time_to_stable = trial.start().and_then(|()| (scenario.run)(&mut trial)).and_then(|()| trial.heal());
    trial.finish(scenario.name, time_to_stable)
}
