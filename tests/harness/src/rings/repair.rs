//! Measures every node of a real ring during a fault, after its repair, and through an ordinary event that follows.
//!
//! The fault concerns the first hosts, and the event the last one.

use super::{
    faults::{require_success, to_text},
    sick::{SAMPLE_INTERVAL, sample, set_paths, settle},
    witnessed::WitnessedRing,
};
use core_types::{MILLIS, Nanos};
use corosync_sim::{
    service_meter::{Sample, ServiceMeter},
    sickness::{FLAP, Sickness},
};
use nix::sys::signal::Signal;
use std::{thread, time::Instant};

const SECOND: Nanos = 1000 * MILLIS;
/// Time from the repair to the next event. Upstream has usually recovered by then, while a quarantine still runs.
const EVENT_DELAY: Nanos = 7 * SECOND;
/// Time after an event in which five nodes would have excluded one.
const EVENT_WATCH: Nanos = 14 * SECOND;
/// Maximum time for a complete ring.
const RING_TIMEOUT: Nanos = 90 * SECOND;

/// What happens soon after the repair.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sequel {
    /// Reloads raise `token` tenfold, and lower it again.
    Reload,
    /// The last node stops cleanly, and starts again.
    Stop,
    /// Its daemon is killed, and starts again.
    Crash,
    /// The same while the disks of all other nodes are slow. Their daemons must have preloaded `slow-disk.c`.
    SlowDisk,
}

/// What the nodes have gone through.
#[derive(Clone, Debug)]
pub struct Recovery {
    /// The service during the fault.
    pub fault: ServiceMeter,
    /// The time from the repair until each node that has stayed up was quorate and in a ring with the others, for good.
    pub time: Nanos,
    /// The time that the ring needed to be complete after the event.
    pub rejoin: Nanos,
}

/// A ring whose fault is repaired.
struct Repaired<'a> {
    ring: &'a mut WitnessedRing,
    since: Instant,
    /// The number of hosts that stay up. They are the first ones.
    staying: usize,
    time: Nanos,
}

fn elapsed(since: Instant) -> Nanos {
    since.elapsed().as_nanos() as Nanos
}

/// Returns the next sample of each host.
fn next_samples(ring: &mut WitnessedRing) -> Result<Vec<Sample>, String> {
    thread::sleep(SAMPLE_INTERVAL);
    (0..ring.cluster.size()).map(|host| Ok(sample(&ring.view(host).map_err(to_text)?))).collect()
}

/// Returns whether each of these first hosts is quorate and in a ring with all of them.
fn are_united(samples: &[Sample]) -> bool {
    samples.iter().all(|own| own.is_quorate && (0..samples.len()).all(|host| own.members.contains(&host)))
}

impl<'a> Repaired<'a> {
    fn new(ring: &'a mut WitnessedRing) -> Repaired<'a> {
        Repaired { staying: ring.cluster.size(), ring, since: Instant::now(), time: 0 }
    }

    /// Takes the next samples. Returns whether the ring is complete.
    fn look(&mut self) -> Result<bool, String> {
        let samples = next_samples(self.ring)?;
        if !are_united(&samples[..self.staying]) {
            self.time = elapsed(self.since);
        }
        Ok(are_united(&samples))
    }

    fn watch(&mut self, time: Nanos) -> Result<(), String> {
        let begin = Instant::now();
        while elapsed(begin) < time {
            self.look()?;
        }
        Ok(())
    }

    /// Returns the time until the ring is complete.
    fn await_ring(&mut self) -> Result<Nanos, String> {
        let begin = Instant::now();
        while !self.look()? {
            if elapsed(begin) > RING_TIMEOUT {
                return Err(format!("the ring is not complete after {} s", RING_TIMEOUT / SECOND));
            }
        }
        Ok(elapsed(begin))
    }

    /// Raises `token` and lowers it again. A reload reaches only the members, so it waits for a complete ring.
    fn reload(&mut self) -> Result<(), String> {
        self.await_ring()?;
        let (usual, token) = (self.ring.cluster.configuration().to_owned(), self.ring.cluster.settings().token);
        let raised = usual.replace(&format!("token: {token}"), &format!("token: {}", 10 * token));

        for (configuration, time) in [(raised, EVENT_DELAY), (usual, EVENT_WATCH)] {
            self.ring.cluster.set_configuration(configuration).map_err(to_text)?;
            require_success(self.ring, self.staying - 1, "corosync-cfgtool -R")?;
            self.watch(time)?;
        }
        Ok(())
    }

    /// Ends the last daemon with a signal, and starts it again once the others have noticed that.
    fn restart(&mut self, signal: Signal) -> Result<(), String> {
        // One of a pair cannot show whether the repair has worked.
        if self.staying == 2 {
            self.await_ring()?;
        }

        self.staying -= 1;
        self.ring.cluster.signal_corosync(self.staying, signal)?;
        self.watch(EVENT_WATCH)?;
        self.ring.cluster.start_corosync(self.staying)
    }
}

/// Returns how long a fault lasts. A port flaps three times.
fn duration_of(sickness: Sickness) -> Nanos {
    match sickness {
        Sickness::FlappingPort => 2 * FLAP.1 + FLAP.0 - SECOND / 10,
        Sickness::FullQueue => 8 * SECOND,
        _ => 40 * SECOND,
    }
}

/// Waits for the ring, and takes it through a fault, its repair and an event.
pub fn measure(ring: &mut WitnessedRing, sickness: Sickness, sequel: Sequel) -> Result<Recovery, String> {
    let hosts = ring.cluster.size();
    Repaired::new(ring).await_ring()?;
    if sickness == Sickness::Deaf {
        // It would also fall mute once its ARP entries expire. The kernel chooses that time at random, between 15 and 45 s.
        require_success(ring, 0, "echo 3600000 | tee /proc/sys/net/ipv4/neigh/*/base_reachable_time_ms")?;
    }
    settle(ring, (1, if sickness == Sickness::FullQueue { 50 } else { 1400 }))?;

    let (begin, mut last, mut fault) = (Instant::now(), 0, ServiceMeter::new(hosts));
    while last < duration_of(sickness) {
        set_paths(ring, sickness, last);
        let (samples, now) = (next_samples(ring)?, elapsed(begin));
        fault.record(&samples, now - last);
        last = now;
    }

    ring.cluster.lan().heal_all();
    let mut repaired = Repaired::new(ring);
    repaired.watch(EVENT_DELAY)?;

    if sequel == Sequel::SlowDisk {
        (0..hosts - 1).try_for_each(|host| require_success(repaired.ring, host, "touch /run/slow-disk"))?;
    }
    match sequel {
        Sequel::Reload => repaired.reload()?,
        Sequel::Stop => repaired.restart(Signal::SIGTERM)?,
        Sequel::Crash | Sequel::SlowDisk => repaired.restart(Signal::SIGKILL)?,
    }
    let rejoin = repaired.await_ring()?;
    Ok(Recovery { fault, time: repaired.time, rejoin })
}
