//! The scenarios on sick networks. Each causes its faults and checks its rule.

use super::trial::{Trial, Verdict, check_limit};
use crate::{
    SECOND,
    check::broken,
    service_meter::HostMeter,
    sickness::{FLAP, Sickness, all_paths},
};
use core_types::{MILLIS, Nanos};
use virtual_hosts::{network_conditions::PathConditions, random::Random};

const MINUTE: Nanos = 60 * SECOND;
/// Lower seeds have no repairs, reloads and slow disks, so that those in tests keep their meaning.
pub const SEQUELS_FROM: u64 = 10_000;
/// Maximum number of hosts in a scenario that takes minutes.
const LONG_HOSTS_MAX: usize = 16;
/// The faults that consist of broken paths.
const CUTS: [Sickness; 4] = [Sickness::BrokenPath, Sickness::OneWayPath, Sickness::HalfDeadBond, Sickness::TwoFromTwo];

/// A scenario.
#[derive(Clone, Copy)]
pub(super) struct Scenario {
    pub(super) name: &'static str,
    /// Probability per mille that a host takes part in the relay; `None` for a ring without knet.
    pub(super) relays: Option<u32>,
    pub(super) run: fn(&mut Trial) -> Verdict,
}

const SHORT: [Scenario; 7] = [
    Scenario { name: "broken paths with the relay", relays: Some(1000), run: relay_round_cuts },
    Scenario { name: "random cuts with the relay", relays: Some(1000), run: relay_round_random_cuts },
    Scenario { name: "a broken path beside nodes without the relay", relays: Some(600), run: relay_among_others },
    Scenario { name: "loss", relays: Some(500), run: |trial| keep_ring(trial, Sickness::Loss, trial.token / 2) },
    Scenario {
        name: "a narrowed path",
        relays: Some(500),
        run: |trial| keep_ring(trial, Sickness::BlackHole, trial.token),
    },
    Scenario { name: "a short cut or pause", relays: Some(500), run: survive_short_absence },
    Scenario { name: "a long cut or pause", relays: Some(500), run: exclude_absent_host },
];

const LONG: [Scenario; 6] = [
    Scenario { name: "broken paths without the relay", relays: Some(0), run: calm_down_after_cuts },
    Scenario { name: "a flapping port", relays: Some(500), run: |trial| calm_down(trial, Sickness::FlappingPort) },
    Scenario { name: "random cuts", relays: Some(500), run: endure_random_cuts },
    Scenario {
        name: "a death during a quarantine",
        relays: Some(500),
        run: |trial| admit_waiting_host(trial, Trial::power_off),
    },
    Scenario { name: "repeated power losses", relays: Some(500), run: admit_rebooted_host },
    Scenario { name: "a flapping network", relays: Some(500), run: reunite_minorities },
];

/// Repairs, and the ordinary events that follow them.
const SEQUELS: [Scenario; 7] = [
    Scenario { name: "a repair", relays: Some(300), run: recover_quickly },
    Scenario { name: "a repair without knet", relays: None, run: recover_quickly },
    Scenario {
        name: "a stop during a quarantine",
        relays: Some(500),
        run: |trial| admit_waiting_host(trial, Trial::stop),
    },
    Scenario {
        name: "a stop during a quarantine without knet",
        relays: None,
        run: |trial| admit_waiting_host(trial, Trial::stop),
    },
    Scenario { name: "a brief loss of long packets", relays: Some(500), run: outlast_narrow_path },
    Scenario { name: "reloads", relays: Some(500), run: reload_timers },
    Scenario { name: "a slow disk", relays: Some(500), run: return_to_slow_disk },
];

/// Returns a random scenario for a ring of this size, or `None` for random faults of all kinds.
pub(super) fn draw(random: &mut Random, hosts: usize, seed: u64) -> Option<Scenario> {
    match random.below(10) {
        0 => None,
        1..=3 if hosts <= LONG_HOSTS_MAX => Some(random.choose(&LONG)),
        4..=6 if hosts <= LONG_HOSTS_MAX && seed >= SEQUELS_FROM => Some(random.choose(&SEQUELS)),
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
    let stale = trial.worst_ever(HostMeter::stale_quorum_without_merge);
    check_limit("R1", "a node has claimed quorum after its exclusion", stale, trial.token / 4 + SECOND)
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

fn admit_waiting_host(trial: &mut Trial, remove: fn(&mut Trial, usize) -> Verdict) -> Verdict {
    let waiting = trial.draw_host();
    let dying = (waiting + 1 + trial.random.below(trial.hosts as u64 - 1) as usize) % trial.hosts;
    exclude_three_times(trial, "R7", |from, to| from == waiting || to == waiting)?;
    let time = trial.token + trial.random.below((10 * SECOND).saturating_sub(trial.token).max(1));
    trial.run(time)?;
    let old_ring = trial.samples[dying].ring;
    if trial.samples[dying].members.contains(&waiting) {
        return Err(broken!("R3", "host {} is not in quarantine after its third exclusion", waiting + 1));
    }
    remove(trial, dying)?;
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

/// Repairs a lasting fault at a random time.
fn recover_quickly(trial: &mut Trial) -> Verdict {
    trial.period = trial.random.choose(&[3 * SECOND, Nanos::MAX]);
    let sickness = trial.random.choose(&[Sickness::Deaf, Sickness::Mute, Sickness::PulledCable]);
    let (first, time) = (trial.draw_host(), time_to_notice(trial) + trial.random.below(2 * MINUTE));
    run_sick(trial, sickness, first, 0..time)?;

    trial.cluster.heal();
    trial.await_one_ring("R11", trial.token + 5 * SECOND).map(drop)
}

/// Loses all but short packets for a while, in an idle ring.
fn outlast_narrow_path(trial: &mut Trial) -> Verdict {
    let (first, time) = (trial.draw_host(), trial.random.below(25 * SECOND));
    check_ring_stays(trial, "R4", trial.token, |trial| {
        let period = std::mem::replace(&mut trial.period, Nanos::MAX);
        run_sick(trial, Sickness::FullQueue, first, 0..time)?;

        trial.cluster.heal();
        trial.period = period;
        trial.run(time_to_notice(trial))
    })
}

fn reload_timers(trial: &mut Trial) -> Verdict {
    let usual = (trial.token / MILLIS) as u32;
    let link_failures = trial.cluster.count_link_failures();
    check_ring_stays(trial, "R12", SECOND, |trial| {
        for _ in 0..3 {
            let token = trial.random.choose(&[500, 1000, 10_000, 60_000]);
            trial.cluster.reload(token)?;
            let time = trial.random.below(20 * SECOND);
            trial.run(time)?;
        }
        trial.cluster.reload(usual)?;
        trial.run(time_to_notice(trial))
    })?;

    // A link that returns quickly leaves the ring as it is.
    if trial.cluster.count_link_failures() != link_failures {
        return Err(broken!("R12", "a link has gone down"));
    }
    Ok(())
}

/// A crashed host returns with a much higher ring number, which a member with a slow disk must store. Upstream's would stall.
fn return_to_slow_disk(trial: &mut Trial) -> Verdict {
    let crashed = trial.draw_host();
    let slow = (crashed + 1 + trial.random.below(trial.hosts as u64 - 1) as usize) % trial.hosts;
    trial.power_off(crashed)?;
    trial.run(time_to_notice(trial))?;

    let latency = trial.random.below(MINUTE);
    trial.cluster.set_disk_latency(slow, latency);
    let stall = trial.random.below(trial.token + trial.consensus / 2);
    trial.cluster.start(crashed)?;
    trial.run(MILLIS)?;
    trial.stall_in_commit = trial.random.choose(&[None, Some((slow, stall))]);

    let witness = (0..3).find(|host| ![crashed, slow].contains(host)).unwrap_or(0);
    let end = trial.now() + time_to_notice(trial);
    while trial.now() < end {
        trial.run(MILLIS)?;
        if !trial.samples[witness].members.contains(&slow) {
            return Err(broken!("R13", "host {} was excluded", slow + 1));
        }
    }

    // Its last ring number may not be on the disk yet.
    trial.power_off(slow)?;
    trial.run(time_to_notice(trial))
}
