//! The faults of a storm. A seed draws them while its cluster runs, and a scenario file repeats them.

use crate::{Cluster, Corosync, administration::Administrator, events::Event};
use core_types::Nanos;
use corosync_sim::faults::Fault;
use scenario::{Configuration, Daemon, Step};
use std::time::Duration;
use virtual_hosts::random::Random;

/// Longest times between two faults in milliseconds, of which each storm has one.
const INTERVALS: [u64; 4] = [6000, 20_000, 20_000, 20_000];
/// Duration of a fault of the network, and of a power loss, in milliseconds.
const OUTAGE: (u64, u64) = (50, 20_000);
const POWER_LOSS: (u64, u64) = (2000, 40_000);
/// Maximum number of faults that are aimed at a protocol step. Half of the storms on the real corosync have them.
const TARGETED_MAX: usize = 12;

/// A kind of fault.
#[derive(Clone, Copy)]
enum Kind {
    Kill,
    PowerOff,
    Split,
    Crash,
    Stop,
    KillCorosync,
    BadNetwork,
    CutPath,
    Pause,
}

/// The kinds that the model of corosync has, and those that need the real one. Repeated ones are more frequent on average.
const COMMON: [Kind; 8] =
    [Kind::Kill, Kind::Kill, Kind::PowerOff, Kind::Split, Kind::Split, Kind::Crash, Kind::Stop, Kind::KillCorosync];
const REAL: [Kind; 3] = [Kind::BadNetwork, Kind::CutPath, Kind::Pause];

/// Draws the faults of a seed. It has its own random numbers, so that a repetition of its steps has the same delays.
#[derive(Clone)]
pub(crate) struct Storm {
    random: Random,
    /// Each kind, as often as its weight.
    kinds: Vec<Kind>,
    longest_interval: u64,
    targeted_left: usize,
}

impl Storm {
    /// Draws the weights of a seed's faults. In a quarter of the storms, only daemons die.
    pub(crate) fn new(seed: u64, corosync: Corosync) -> Storm {
        let mut random = Random::new(!seed);
        let is_real = corosync == Corosync::Real;
        let possible = [&COMMON[..], if is_real { &REAL } else { &[] }].concat();
        Storm {
            kinds: if random.permille(250) { vec![Kind::Kill] } else { random.weigh(&possible) },
            longest_interval: random.choose(&INTERVALS),
            targeted_left: if is_real && random.permille(500) { TARGETED_MAX } else { 0 },
            random,
        }
    }

    fn draw_delay(&mut self, (least, most): (u64, u64)) -> Duration {
        Duration::from_millis(least + self.random.below(most - least + 1))
    }

    /// Returns a fault, and the step that ends it with its delay. `None` if it would hit a resource that the cluster lacks.
    fn draw_fault(&mut self, configuration: &Configuration) -> Option<(Step, Option<(Duration, Step)>)> {
        let host = self.random.choose(configuration.hosts());
        let healing = Some((self.draw_delay(OUTAGE), Step::Heal));
        Some(match self.random.choose(&self.kinds) {
            Kind::Kill => (Step::Kill(host, self.random.choose(&Daemon::CHILDREN)), None),
            Kind::PowerOff => (Step::PowerOff(host), Some((self.draw_delay(POWER_LOSS), Step::Boot(host)))),
            Kind::Split => (Step::Split(host), healing),
            Kind::Crash => {
                let id = self.random.choose(&["address", "database", "alone", "each"]);
                (Step::Crash(configuration.resource(id)?), None)
            }
            Kind::Stop => (Step::Stop(host), None),
            Kind::KillCorosync => (Step::Kill(host, Daemon::Corosync), None),
            Kind::BadNetwork => (Step::BadNetwork, healing),
            Kind::CutPath => (Step::CutPath(host), healing),
            Kind::Pause => (Step::Freeze(host, Daemon::Corosync), healing),
        })
    }
}

impl Cluster {
    /// Injects a fault, and schedules the next one.
    pub(crate) fn next_fault(&mut self) {
        self.inject_fault();
        if let Some(storm) = &mut self.storm {
            self.queue.add(storm.draw_delay((100, storm.longest_interval)), Event::Fault);
        }
    }

    /// Schedules a fault within 128 ms, with a probability of `permille`, if the storm has targeted faults left. This
    /// hits the protocol step that has just begun, which faults at random times seldom do.
    pub(crate) fn maybe_schedule_targeted_fault(&mut self, permille: u32) {
        let Some(storm) = self.storm.as_mut().filter(|storm| storm.targeted_left > 0) else { return };
        if storm.random.permille(permille) {
            storm.targeted_left -= 1;

            // Scenario files have whole milliseconds.
            let longest = 1 << storm.random.below(8);
            let past = Duration::from_nanos((self.queue.now.subsec_nanos() % 1_000_000).into());
            self.queue.add(storm.draw_delay((1, longest)).saturating_sub(past), Event::TargetedFault);
        }
    }

    /// Injects a random fault, and schedules its end.
    pub(crate) fn inject_fault(&mut self) {
        let drawn = self.storm.as_mut().and_then(|storm| storm.draw_fault(self.judge.configuration()));
        let Some((fault, ending)) = drawn else { return };
        self.take_storm_step(fault);
        if let Some((delay, step)) = ending {
            self.queue.add(delay, Event::Step(step));
        }
    }

    /// Carries out a fault or its end, and records it.
    pub(crate) fn take_storm_step(&mut self, step: Step) {
        self.storm_steps.push((self.queue.now, step));
        let verdict = Administrator::new(self).take_step(step);
        self.observer.accept(verdict);
    }

    /// Pauses a node's corosync for a time. Replaces an earlier pause.
    pub(crate) fn pause_corosync(&mut self, node: usize, duration: Duration) {
        let end = Nanos::try_from((self.queue.now + duration).as_nanos()).expect("a short run");
        self.network.inject_corosync_fault(Fault::Pause(node, end));
    }

    /// Ends the faults and schedules their repair: heals the network, boots nodes without power or corosync, and starts
    /// pacemaker where it has stopped.
    pub(crate) fn end_faults(&mut self) {
        self.storm = None;
        self.queue
            .retain(|event| !matches!(event, Event::Fault | Event::TargetedFault | Event::Step(_) | Event::Change));
        self.heal();
        for node in 0..self.nodes.len() {
            if self.nodes[node].has_power && !self.has_cluster_layer(node) {
                self.cut_power(node);
            }
            // A guest boots with its machine.
            self.nodes[node].is_kept_off &= self.configuration().machine_of(self.nodes[node].host).is_some();
            let boots = self.nodes[node].boots;
            self.queue.add(Duration::from_secs(1), Event::Boot(node));
            self.queue.add(Duration::from_secs(1), Event::Resume(node, boots));
        }
    }
}
