//! Measures what the users of a ring suffer during a fault, from samples of what each host reports to its clients.

use core_types::{MILLIS, Nanos};

/// Minimum time that counts as an outage. A shorter wait is only latency.
const OUTAGE_MIN: Nanos = 250 * MILLIS;

/// What a host's clients know at one time.
#[derive(Clone, Debug, Default)]
pub struct Sample {
    /// The sequence number of the ring in the last report about quorum.
    pub ring: u64,
    /// The hosts in that report.
    pub members: Vec<usize>,
    /// Whether the host runs and claims quorum.
    pub is_quorate: bool,
    /// Whether a client waits for its own message.
    pub is_waiting: bool,
}

/// The times for which a condition has held.
#[derive(Clone, Copy, Debug, Default)]
struct Spells {
    current: Nanos,
    longest: Nanos,
    /// The sum of the earlier ones that are at least [`OUTAGE_MIN`].
    earlier: Nanos,
}

impl Spells {
    /// Adds a time in which the condition has held, or ends the current spell.
    fn record(&mut self, holds: bool, time: Nanos) {
        if holds {
            self.current += time;
            self.longest = self.longest.max(self.current);
        } else {
            self.earlier = self.total();
            self.current = 0;
        }
    }

    fn total(self) -> Nanos {
        self.earlier + if self.current < OUTAGE_MIN { 0 } else { self.current }
    }
}

/// The measurements of one host.
#[derive(Clone, Debug, Default)]
pub struct HostMeter {
    outages: Spells,
    stale: Spells,
    stale_without_merge: Spells,
    was_excluded: bool,
}

impl HostMeter {
    /// Returns the whole time without quorum, or in which the host's own messages did not return.
    #[must_use]
    pub fn outage(&self) -> Nanos {
        self.outages.total()
    }

    /// Returns the longest such time in a row.
    #[must_use]
    pub fn longest_outage(&self) -> Nanos {
        self.outages.longest
    }

    /// Returns the longest time for which the host claimed quorum although a quorate ring had formed without it.
    #[must_use]
    pub fn stale_quorum(&self) -> Nanos {
        self.stale.longest
    }

    /// Returns the same for rings that have gained no member. If one has, its gather can have begun before any token was lost.
    #[must_use]
    pub fn stale_quorum_without_merge(&self) -> Nanos {
        self.stale_without_merge.longest
    }

    /// Returns whether the host has been missing in the newest quorate ring, or has been without quorum.
    #[must_use]
    pub fn was_excluded(&self) -> bool {
        self.was_excluded
    }
}

/// The measurements of all hosts.
#[derive(Clone, Debug)]
pub struct ServiceMeter {
    /// By host.
    pub hosts: Vec<HostMeter>,
}

impl ServiceMeter {
    /// Returns a meter that has measured nothing yet.
    #[must_use]
    pub fn new(hosts: usize) -> ServiceMeter {
        ServiceMeter { hosts: vec![HostMeter::default(); hosts] }
    }

    /// Adds a sample of each host. They stand for `time`.
    pub fn record(&mut self, samples: &[Sample], time: Nanos) {
        let newest = samples.iter().filter(|sample| sample.is_quorate).max_by_key(|sample| sample.ring);
        for (host, (meter, sample)) in self.hosts.iter_mut().zip(samples).enumerate() {
            let is_left_out =
                newest.is_some_and(|newest| newest.ring != sample.ring && !newest.members.contains(&host));
            let has_merged =
                newest.is_some_and(|newest| newest.members.iter().any(|member| !sample.members.contains(member)));
            meter.outages.record(!sample.is_quorate || sample.is_waiting, time);
            meter.stale.record(sample.is_quorate && is_left_out, time);
            meter.stale_without_merge.record(sample.is_quorate && is_left_out && !has_merged, time);
            meter.was_excluded |= is_left_out || !sample.is_quorate;
        }
    }

    /// Returns the highest value that any host has.
    pub fn worst(&self, of: impl Fn(&HostMeter) -> Nanos) -> Nanos {
        self.hosts.iter().map(of).max().unwrap_or(0)
    }

    /// Returns the outage of the worst host among the best majority.
    #[must_use]
    pub fn outage_of_majority(&self) -> Nanos {
        let mut outages: Vec<Nanos> = self.hosts.iter().map(HostMeter::outage).collect();
        outages.sort_unstable();
        outages[outages.len() / 2]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stale_quorum_is_told_apart_by_whether_the_new_ring_has_gained_a_member() {
        let sample =
            |ring, members: &[usize]| Sample { ring, members: members.to_vec(), is_quorate: true, is_waiting: false };
        for (old_members, without_merge) in [(&[0, 1, 2][..], MILLIS), (&[0, 1], 0)] {
            let mut meter = ServiceMeter::new(3);
            meter.record(&[sample(4, old_members), sample(8, &[1, 2]), sample(8, &[1, 2])], MILLIS);
            assert_eq!(meter.worst(HostMeter::stale_quorum), MILLIS);
            assert_eq!(meter.worst(HostMeter::stale_quorum_without_merge), without_merge);
        }
    }
}
