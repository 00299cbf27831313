//! A simulated ring with one client on each host, and the measurement of its service.

use crate::{
    Id, Outcome, Plan, SECOND, Violation,
    check::{BrokenGuarantee, broken},
    cluster::Cluster,
    event_log::HostEvent,
    faults::Fault,
    service_meter::{HostMeter, Sample, ServiceMeter},
    sickness::all_paths,
};
use core_types::{MILLIS, Nanos, NodeId};
use virtual_hosts::{network_conditions::PathConditions, random::Random};

/// Interval between samples.
const STEP: Nanos = 50 * MILLIS;
/// Length of the clients' messages. It is above the narrowed path's MTU, and fits one packet otherwise.
const LENGTH: usize = 1200;
/// Time after which the links' timeouts have their usual length.
const LINKS_SETTLED: Nanos = 11 * SECOND;

/// Time after a repair within which even a host that has flapped must be back, unless the timers are longer.
const RECOVERY_MAX: Nanos = 20 * SECOND;

pub(super) type Verdict = Result<(), BrokenGuarantee>;

/// A host's client. It sends its next message only after the last one has returned.
#[derive(Clone, Default)]
struct Client {
    is_quorate: bool,
    /// Whether it has a message that totem has not accepted yet.
    has_message: bool,
    /// The message that has not returned yet.
    awaited: Option<Id>,
    paused_until: Nanos,
}

/// A ring on which a scenario runs.
pub(super) struct Trial {
    pub(super) cluster: Cluster,
    pub(super) random: Random,
    pub(super) hosts: usize,
    pub(super) token: Nanos,
    pub(super) consensus: Nanos,
    /// Interval between the clients' messages, or [`Nanos::MAX`] for none.
    pub(super) period: Nanos,
    /// A host whose process stalls for this time once the next ring is being committed.
    pub(super) stall_in_commit: Option<(usize, Nanos)>,
    pub(super) meter: ServiceMeter,
    /// Each host's latest sample.
    pub(super) samples: Vec<Sample>,
    /// Number of hosts in the smallest ring since the first whole one.
    pub(super) smallest_ring: usize,
    clients: Vec<Client>,
    last_messages: Nanos,
    earlier_meters: Vec<ServiceMeter>,
}

impl Trial {
    /// Returns a ring whose hosts do not run yet.
    pub(super) fn new(plan: Plan, random: Random, trace: bool) -> Trial {
        let (hosts, config) = (plan.hosts, plan.totem(NodeId(1), 0));
        Trial {
            cluster: Cluster::for_programs(plan, trace),
            random,
            hosts,
            token: Nanos::from(config.token) * MILLIS,
            consensus: Nanos::from(config.consensus) * MILLIS,
            period: Nanos::MAX,
            stall_in_commit: None,
            meter: ServiceMeter::new(hosts),
            samples: vec![Sample::default(); hosts],
            smallest_ring: hosts,
            clients: vec![Client::default(); hosts],
            last_messages: 0,
            earlier_meters: Vec::new(),
        }
    }

    pub(super) fn now(&self) -> Nanos {
        self.cluster.moment.now
    }

    /// Returns a random host.
    pub(super) fn draw_host(&mut self) -> usize {
        self.random.below(self.hosts as u64) as usize
    }

    /// Starts the hosts at different times, and waits for their ring and a random time after it.
    pub(super) fn start(&mut self) -> Verdict {
        for host in 0..self.hosts {
            self.cluster.start(host)?;
            let delay = self.random.below(2 * SECOND / self.hosts as u64);
            self.advance(delay)?;
        }
        self.await_one_ring("T12", 2 * (self.token + self.consensus))?;
        let age = self.random.choose(&[self.token, LINKS_SETTLED]) + self.random.below(self.token);
        self.run(age)?;
        self.smallest_ring = self.hosts;
        self.meter = ServiceMeter::new(self.hosts);
        Ok(())
    }

    /// Sets the conditions of all paths.
    pub(super) fn set_paths(&mut self, conditions: impl Fn(usize, usize) -> PathConditions) {
        all_paths(self.hosts).for_each(|(from, to)| self.cluster.set_path(from, to, conditions(from, to)));
    }

    /// Pauses a host's process.
    pub(super) fn pause(&mut self, host: usize, time: Nanos) -> Verdict {
        self.clients[host].paused_until = self.now() + time;
        self.cluster.inject(Fault::Pause(host, self.clients[host].paused_until))
    }

    /// Cuts a host's power.
    pub(super) fn power_off(&mut self, host: usize) -> Verdict {
        self.clients[host] = Client::default();
        self.samples[host] = Sample::default();
        self.cluster.crash_host(host, true)
    }

    /// Stops a host cleanly.
    pub(super) fn stop(&mut self, host: usize) -> Verdict {
        self.clients[host] = Client::default();
        self.samples[host] = Sample::default();
        self.cluster.stop(host)
    }

    /// Runs the ring, its clients and the meter for at least this time.
    pub(super) fn run(&mut self, time: Nanos) -> Verdict {
        for _ in 0..time.div_ceil(STEP) {
            let is_due = self.now() - self.last_messages >= self.period;
            if is_due {
                self.last_messages = self.now();
            }
            for host in 0..self.hosts {
                let client = &mut self.clients[host];
                client.has_message |= is_due && client.awaited.is_none();
                if client.has_message && client.is_quorate {
                    self.cluster.send_probe_message(host, LENGTH)?;
                }
            }
            self.advance(STEP)?;
            for (sample, client) in self.samples.iter_mut().zip(&self.clients) {
                sample.is_quorate = client.is_quorate && client.paused_until <= self.cluster.moment.now;
                sample.is_waiting = client.has_message || client.awaited.is_some();
            }
            self.meter.record(&self.samples, STEP);
        }
        Ok(())
    }

    /// Runs the ring for this time, and passes its events to the clients.
    fn advance(&mut self, time: Nanos) -> Verdict {
        let end = self.now() + time;
        while self.now() < end {
            self.cluster.run_until(end)?;
            for (host, event) in self.cluster.take_events() {
                let client = &mut self.clients[host];
                match event {
                    HostEvent::Accepted { id, .. } => {
                        client.has_message = false;
                        client.awaited = Some(id);
                    }
                    HostEvent::Delivered { message, .. } if Id::of(&message) == client.awaited => client.awaited = None,
                    HostEvent::Stored(_) => {
                        if let Some((host, time)) = self.stall_in_commit.take() {
                            self.pause(host, time)?;
                        }
                    }
                    HostEvent::Configured { members, .. } => self.smallest_ring = self.smallest_ring.min(members.len()),
                    HostEvent::Quorum { quorate, members, ring } => {
                        client.is_quorate = quorate;
                        self.samples[host].ring = ring.seq;
                        self.samples[host].members = members.iter().map(|node| node.0 as usize - 1).collect();
                    }
                    _ => {}
                }
            }
        }
        Ok(())
    }

    /// Runs the ring until all hosts have ended the sync in it. Returns the time that this took. Fails with `rule` after `limit`.
    pub(super) fn await_one_ring(&mut self, rule: &'static str, limit: Nanos) -> Result<Nanos, BrokenGuarantee> {
        let begin = self.now();
        while let Some(unstable) = self.cluster.judge.find_unstable_hosts(true) {
            if self.now() - begin > limit {
                return Err(broken!(rule, "after {} ms, {}", limit / MILLIS, unstable.text));
            }
            self.run(STEP)?;
        }
        Ok(self.now() - begin)
    }

    /// Starts a new measurement of outages and exclusions.
    pub(super) fn restart_meter(&mut self) {
        let earlier = std::mem::replace(&mut self.meter, ServiceMeter::new(self.hosts));
        self.earlier_meters.push(earlier);
    }

    /// Returns the highest value that any host has had since the start.
    pub(super) fn worst_ever(&self, of: fn(&HostMeter) -> Nanos) -> Nanos {
        self.earlier_meters.iter().map(|meter| meter.worst(of)).fold(self.meter.worst(of), Nanos::max)
    }

    /// Ends all faults of the network, waits for one ring, and lets the last messages arrive. Returns the time until that ring.
    pub(super) fn heal(&mut self) -> Result<Nanos, BrokenGuarantee> {
        self.cluster.heal();
        self.cluster.start_all()?;
        // a host may not have noticed the last fault yet
        self.run(self.token)?;
        let time =
            self.await_one_ring("R7", (self.token + 2 * self.consensus).max(RECOVERY_MAX.saturating_sub(self.token)))?;
        self.period = Nanos::MAX;
        self.run(self.token)?;
        let stale = self.worst_ever(HostMeter::stale_quorum);
        check_limit("R1", "a node has claimed quorum after its exclusion", stale, self.token + SECOND)?;
        Ok(self.token + time)
    }

    /// Applies the checks of the whole history, unless the run has failed. Returns its outcome, or the report of its violations.
    pub(super) fn finish(self, name: &str, result: Result<Nanos, BrokenGuarantee>) -> Result<Outcome, Box<Violation>> {
        let Trial { cluster, .. } = self;
        let mut broken = result.clone().map_or_else(|broken| vec![broken], |_| cluster.judge.finish(true));
        broken.iter_mut().for_each(|broken| broken.text = format!("{name}: {}", broken.text));
        match result {
            Ok(time_to_stable) if broken.is_empty() => {
                Ok(Outcome { counts: cluster.judge.counts(), digest: cluster.digest(), time_to_stable })
            }
            _ => Err(Box::new(cluster.history.report(&cluster.plan, cluster.moment, broken))),
        }
    }
}

/// Fails with `rule` if something has taken longer than `limit`.
pub(super) fn check_limit(rule: &'static str, what: &str, took: Nanos, limit: Nanos) -> Verdict {
    if took > limit { Err(broken!(rule, "{what} for {} ms, not {}", took / MILLIS, limit / MILLIS)) } else { Ok(()) }
}
