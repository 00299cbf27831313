//! Measures every node of a real ring during a fault, after its repair, and through an ordinary event that follows.
//!
//! The fault concerns the first hosts, and the event the last one.

use super::{
    description::RingTest,
    faults::{Absence, Kind},
    sick::{SECOND, degrade, elapsed, next_samples},
    witnessed::{WitnessedRing, require_success, to_text},
};
use core_types::Nanos;
use corosync_sim::{
    service_meter::{Sample, ServiceMeter},
    sickness::Sickness,
};
use std::time::Instant;

/// Time from the repair to the next event. Upstream has usually recovered by then, while a quarantine still runs.
const EVENT_DELAY: Nanos = 7 * SECOND;
/// Time after an event in which five nodes would have excluded one.
const EVENT_WATCH: Nanos = 14 * SECOND;
/// Maximum time for a complete ring.
const RING_TIMEOUT: Nanos = 90 * SECOND;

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

    /// Takes the last host away, and brings it back once the others have noticed that.
    fn restart(&mut self, absence: Absence) -> Result<(), String> {
        // One of a pair cannot show whether the repair has worked.
        if self.staying == 2 {
            self.await_ring()?;
        }

        self.staying -= 1;
        absence.begin(self.ring, self.staying)?;
        self.watch(EVENT_WATCH)?;
        absence.end(self.ring, self.staying)
    }
}

/// Returns the degraded network of a test, and the event after its repair. Fails if [`measure`] cannot run the test.
pub fn fault_and_event(test: &RingTest) -> Result<(Sickness, Kind), String> {
    let kinds: Vec<Kind> = test.faults.iter().map(|fault| fault.kind).collect();
    match kinds[..] {
        [
            Kind::Degraded(sickness),
            event @ (Kind::Reload | Kind::SlowDisk | Kind::Absent(Absence::Stop | Absence::Crash)),
        ] => Ok((sickness, event)),
        _ => Err(format!(
            "{}: a comparison needs a degraded network, and then reload, stop, crash or slow-disk",
            test.name
        )),
    }
}

/// Waits for the ring, and takes it through a test's fault, its repair and the event.
pub fn measure(ring: &mut WitnessedRing, test: &RingTest) -> Result<Recovery, String> {
    let (sickness, event) = fault_and_event(test)?;
    Repaired::new(ring).await_ring()?;
    let fault = degrade(ring, sickness)?;

    let mut repaired = Repaired::new(ring);
    repaired.watch(EVENT_DELAY)?;
    match event {
        Kind::Reload => repaired.reload()?,
        Kind::Absent(absence) => repaired.restart(absence)?,
        Kind::SlowDisk => {
            (0..repaired.staying - 1)
                .try_for_each(|host| require_success(repaired.ring, host, "touch /run/slow-disk"))?;
            repaired.restart(Absence::Crash)?;
        }
        Kind::Degraded(_) | Kind::Scripted(_) => unreachable!("these are no events"),
    }
    let rejoin = repaired.await_ring()?;
    Ok(Recovery { fault, time: repaired.time, rejoin })
}
