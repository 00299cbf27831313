//! The scenarios on sick networks. Each causes its faults and checks its rule.

use super::trial::{Trial, Verdict, check_limit};
use crate::network_conditions::PathConditions;
use crate::random::Random;
use crate::service_meter::HostMeter;
use crate::sickness::{FLAP, Sickness, all_paths};
use crate::sim::SECOND;
use crate::sim::check::broken;
use core_types::{MILLIS, Nanos};

const MINUTE: Nanos = 60 * SECOND;
/// The default of `rejoin_backoff`.
const BACKOFF_MAX: Nanos = 5 * MINUTE;
/// Maximum number of hosts in a scenario that takes minutes.
const LONG_HOSTS_MAX: usize = 16;
/// The faults that consist of broken paths.
const CUTS: [Sickness; 4] = [Sickness::BrokenPath, Sickness::OneWayPath, Sickness::HalfDeadBond, Sickness::TwoFromTwo];

/// A scenario.
#[derive(Clone, Copy)]
pub(super) struct Scenario {
    pub(super) name: &'static str,
    /// Probability per mille that a host takes part in the relay.
    pub(super) relays: u32,
    pub(super) run: fn(&mut Trial) -> Verdict,
}

const SHORT: [Scenario; 7] = [
    Scenario { name: "broken paths with the relay", relays: 1000, run: relay_round_cuts },
    Scenario { name: "random cuts with the relay", relays: 1000, run: relay_round_random_cuts },
    Scenario { name: "a broken path beside nodes without the relay", relays: 600, run: relay_among_others },
    Scenario { name: "loss", relays: 500, run: |trial| keep_ring(trial, Sickness::Loss, trial.token / 2) },
    Scenario { name: "a narrowed path", relays: 500, run: |trial| keep_ring(trial, Sickness::BlackHole, trial.token) },
    Scenario { name: "a short cut or pause", relays: 500, run: survive_short_absence },
    Scenario { name: "a long cut or pause", relays: 500, run: exclude_absent_host },
];

const LONG: [Scenario; 6] = [
    Scenario { name: "broken paths without the relay", relays: 0, run: calm_down_after_cuts },
    Scenario { name: "a flapping port", relays: 500, run: |trial| calm_down(trial, Sickness::FlappingPort) },
    Scenario { name: "random cuts", relays: 500, run: endure_random_cuts },
    Scenario { name: "a death during a quarantine", relays: 500, run: admit_waiting_host },
    Scenario { name: "repeated power losses", relays: 500, run: admit_rebooted_host },
    Scenario { name: "a flapping network", relays: 500, run: reunite_minorities },
];

/// Returns a random scenario for a ring of this size, or `None` for random faults of all kinds.
pub(super) fn draw(random: &mut Random, hosts: usize) -> Option<Scenario> {
    match random.below(10) {
        0 => None,
        1..=3 if hosts <= LONG_HOSTS_MAX => Some(random.choose(&LONG)),
        _ => Some(random.choose(&SHORT)),
    }
}

/// Returns one of [`CUTS`] that leaves a way round each broken path.
fn draw_cuts(trial: &mut Trial) -> Sickness {
    let possible: Vec<Sickness> = CUTS.into_iter().filter(|cuts| cuts.hosts_min() <= trial.hosts).collect();
    trial.random.choose(&possible)
}

/// Gives the clients much, little or no traffic. A large ring gets little or none.
fn draw_traffic(trial: &mut Trial) {
    let busy = if trial.hosts <= 6 { 200 * MILLIS } else { 3 * SECOND };
    trial.period = trial.random.choose(&[busy, 3 * SECOND, 3 * SECOND, Nanos::MAX]);
}

/// Runs the ring with a sickness that begins at the host `first`, for the seconds in `times` since its beginning.
fn run_sick(trial: &mut Trial, sickness: Sickness, first: usize, times: std::ops::Range<Nanos>) -> Verdict {
    let hosts = trial.hosts;
    let place = |host| (host + hosts - first) % hosts;
    for elapsed in times.step_by(SECOND as usize) {
        trial.set_paths(|from, to| sickness.path((place(from), place(to)), hosts, elapsed));
        trial.run(SECOND)?;
    }
    Ok(())
}

/// Runs `faults`. Fails with `rule` if they change the ring, or stop it for longer than `outage`.
fn check_ring_stays(
    trial: &mut Trial,
    rule: &'static str,
    outage: Nanos,
    faults: impl FnOnce(&mut Trial) -> Verdict,
) -> Verdict {
    draw_traffic(trial);
    let before = trial.cluster.judge.counts().rings;
    faults(trial)?;
    if trial.cluster.judge.counts().rings != before {
        return Err(broken!(rule, "the ring has changed"));
    }
    check_limit(rule, "the ring has stopped", trial.meter.worst(HostMeter::longest_outage), outage)
}

/// Returns a time in which a ring would have excluded a node, and admitted it again.
fn time_to_notice(trial: &Trial) -> Nanos {
    2 * (trial.token + trial.consensus)
}

fn keep_ring(trial: &mut Trial, sickness: Sickness, outage: Nanos) -> Verdict {
    let (first, time) = (trial.draw_host(), time_to_notice(trial));
    let rule = if CUTS.contains(&sickness) { "R2" } else { "R4" };
    check_ring_stays(trial, rule, outage, |trial| run_sick(trial, sickness, first, 0..time))
}

fn relay_round_cuts(trial: &mut Trial) -> Verdict {
    let cuts = draw_cuts(trial);
    keep_ring(trial, cuts, trial.token)
}

/// Cuts each direction of each path with some probability, but no path of the host `spared`.
fn cut_at_random(trial: &mut Trial, spared: Option<usize>) {
    let probability = trial.random.choose(&[50, 150, 400]);
    for (from, to) in all_paths(trial.hosts) {
        let is_cut = trial.random.permille(probability) && spared != Some(from) && spared != Some(to);
        trial.cluster.set_path(from, to, if is_cut { PathConditions::CUT } else { PathConditions::OPEN });
    }
}

fn relay_round_random_cuts(trial: &mut Trial) -> Verdict {
    let (spared, time) = (trial.draw_host(), time_to_notice(trial));
    check_ring_stays(trial, "R2", trial.token, |trial| {
        (0..2).try_for_each(|_| {
            cut_at_random(trial, Some(spared));
            trial.run(time / 2)
        })
    })
}

/// Breaks the path between two hosts of the relay, if there is a third one.
fn relay_among_others(trial: &mut Trial) -> Verdict {
    let relays: Vec<usize> = (0..trial.hosts).filter(|&host| trial.cluster.plan.relays[host]).collect();
    let [one, other, _, ..] = relays[..] else { return Ok(()) };
    check_ring_stays(trial, "R2", trial.token, |trial| {
        trial.cluster.set_path(one, other, PathConditions::CUT);
        trial.run(time_to_notice(trial))
    })
}

/// Cuts a host off or pauses it for this time.
fn make_absent(trial: &mut Trial, host: usize, time: Nanos) -> Verdict {
    if trial.random.below(2) == 0 {
        trial.pause(host, time)?;
    } else {
        trial.set_paths(|from, to| if from == host || to == host { PathConditions::CUT } else { PathConditions::OPEN });
    }
    trial.run(time)?;
    trial.cluster.heal();
    Ok(())
}

fn survive_short_absence(trial: &mut Trial) -> Verdict {
    draw_traffic(trial);
    let (host, longest) = (trial.draw_host(), trial.token + trial.consensus / 2 - 100 * MILLIS);
    let time = trial.random.below(longest);
    let time = trial.random.choose(&[time, longest]);
    make_absent(trial, host, time)?;
    trial.run(trial.token + trial.consensus)?;
    let smallest = trial.smallest_ring;
    if smallest < trial.hosts { Err(broken!("R5", "a ring has had {smallest} hosts")) } else { Ok(()) }
}

/// Fails unless each excluded host has lost its quorum soon after the others' ring has formed.
fn check_stale_quorum(trial: &Trial) -> Verdict {
    check_limit("R1", "a node has claimed quorum after its exclusion", trial.stale_quorum(), trial.token / 4 + SECOND)
}

fn exclude_absent_host(trial: &mut Trial) -> Verdict {
    draw_traffic(trial);
    let (host, time) = (trial.draw_host(), trial.token + trial.random.below(3 * trial.consensus));
    make_absent(trial, host, time)?;
    trial.run(trial.token)?;
    check_stale_quorum(trial)
}

fn calm_down_after_cuts(trial: &mut Trial) -> Verdict {
    let cuts = draw_cuts(trial);
    calm_down(trial, cuts)
}

/// Runs the ring with a sickness for ten minutes.
fn calm_down(trial: &mut Trial, sickness: Sickness) -> Verdict {
    let (first, calm, end) = (trial.draw_host(), 3 * MINUTE, 10 * MINUTE);
    trial.period = 5 * SECOND;
    trial.backoff = BACKOFF_MAX;
    run_sick(trial, sickness, first, 0..calm)?;
    trial.restart_meter();
    run_sick(trial, sickness, first, calm..end)?;
    if sickness != Sickness::TwoFromTwo {
        check_stale_quorum(trial)?;
    }
    let is_excluded_soon = trial.token + trial.consensus + SECOND < FLAP.0 || sickness != Sickness::FlappingPort;
    if trial.consensus > 10 * SECOND || !is_excluded_soon {
        return Ok(());
    }
    check_limit("R3", "the majority has had no service", trial.meter.outage_of_majority(), (end - calm) / 10)
}

fn endure_random_cuts(trial: &mut Trial) -> Verdict {
    trial.period = trial.random.choose(&[5 * SECOND, Nanos::MAX]);
    trial.backoff = BACKOFF_MAX;
    for _ in 0..3 {
        cut_at_random(trial, None);
        let time = trial.random.below(MINUTE);
        trial.run(time)?;
    }
    Ok(())
}

/// Cuts the paths for which `is_cut` is true, three times. Each cut lasts until new rings have formed.
fn exclude_three_times(trial: &mut Trial, rule: &'static str, is_cut: impl Fn(usize, usize) -> bool) -> Verdict {
    for _ in 0..3 {
        trial.await_one_ring(rule, time_to_notice(trial))?;
        trial.set_paths(|from, to| if is_cut(from, to) { PathConditions::CUT } else { PathConditions::OPEN });
        trial.run(trial.token + trial.consensus + 2 * SECOND)?;
        trial.cluster.heal();
    }
    Ok(())
}

fn admit_waiting_host(trial: &mut Trial) -> Verdict {
    let waiting = trial.draw_host();
    let dying = (waiting + 1 + trial.random.below(trial.hosts as u64 - 1) as usize) % trial.hosts;
    exclude_three_times(trial, "R7", |from, to| from == waiting || to == waiting)?;
    let time = trial.token + trial.random.below(20 * SECOND);
    trial.run(time)?;
    let old_ring = trial.samples[dying].ring;
    if trial.samples[dying].members.contains(&waiting) {
        return Err(broken!("R3", "host {} is not in quarantine after its third exclusion", waiting + 1));
    }
    trial.power_off(dying)?;
    let (witness, limit) = ((0..3).find(|host| ![waiting, dying].contains(host)).unwrap_or(0), time_to_notice(trial));
    let end = trial.now() + limit;
    while trial.samples[witness].ring == old_ring && trial.now() < end {
        trial.run(MILLIS)?;
    }
    let next = &trial.samples[witness];
    if next.is_quorate && next.members.contains(&waiting) {
        Ok(())
    } else {
        Err(broken!("R6", "the next ring is {next:?}"))
    }
}

fn admit_rebooted_host(trial: &mut Trial) -> Verdict {
    draw_traffic(trial);
    trial.period = trial.period.max(3 * SECOND);
    let host = trial.draw_host();
    for _ in 0..4 {
        trial.power_off(host)?;
        let downtime = trial.token + trial.consensus + SECOND + trial.random.below(5 * SECOND);
        trial.run(downtime)?;
        trial.cluster.start(host)?;
        trial.await_one_ring("R8", trial.token + SECOND)?;
    }
    Ok(())
}

/// Splits the ring into parts without a majority again and again.
fn reunite_minorities(trial: &mut Trial) -> Verdict {
    let parts = if trial.hosts.is_multiple_of(2) { 2 } else { 3 };
    exclude_three_times(trial, "R9", |from, to| from % parts != to % parts)?;
    trial.await_one_ring("R9", time_to_notice(trial)).map(drop)
}
