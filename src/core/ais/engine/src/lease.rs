//! Limits the time for which this node's programs keep their locks without a sign of life from a quorate ring.
//!
//! A node whose Corosync hangs never learns that it was excluded. The other nodes wait longer than the lease before they
//! release its locks; see [`crate::absences`].

use crate::services::Stamp;
use core_ais_messages::{TIME_END, Time};

/// Time between two pulses while this node holds locks.
pub(crate) const PULSE_INTERVAL: Time = 1_000_000_000;

/// What is due.
pub(crate) enum Due {
    /// A pulse, if locks are still held.
    Renewal,
    /// The end of the locks.
    Expiry,
}

#[derive(Clone, Copy)]
struct Running {
    renewed: Time,
    next_pulse: Time,
}

/// This node's lease. It runs only while locks are held. All times are steady.
#[derive(Default)]
pub(crate) struct Lease(Option<Running>);

impl Lease {
    pub(crate) fn start(&mut self, now: Stamp) {
        self.0.get_or_insert(Running { renewed: now.steady, next_pulse: now.after(PULSE_INTERVAL) });
    }

    pub(crate) fn stop(&mut self) {
        self.0 = None;
    }

    /// Handles the return of a pulse in a quorate ring. It proves nothing about the time after its sending.
    pub(crate) fn renew(&mut self, sent: Time) {
        if let Some(running) = &mut self.0 {
            running.renewed = running.renewed.max(sent);
        }
    }

    pub(crate) fn deadline(&self, duration: Time) -> Time {
        self.0.map_or(TIME_END, |running| running.next_pulse.min(running.renewed.saturating_add(duration)))
    }

    pub(crate) fn take_due(&mut self, duration: Time, now: Stamp) -> Option<Due> {
        let running = self.0.as_mut()?;
        if now.steady >= running.renewed.saturating_add(duration) {
            self.stop();
            return Some(Due::Expiry);
        }
        if now.steady < running.next_pulse {
            return None;
        }

        running.next_pulse = now.after(PULSE_INTERVAL);
        Some(Due::Renewal)
    }
}
