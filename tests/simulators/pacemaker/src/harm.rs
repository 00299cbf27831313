//! What a run has cost its users: lost nodes, stops and downtime.

use crate::node::Node;
use scenario::{Host, Resource, Role};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// Downtime by which two runs may differ. Once they diverge, a monitor can find the same failure an interval later.
const DOWNTIME_MARGIN: Duration = Duration::from_secs(15);

/// The harm since a point in time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Harm {
    /// Losses of the power or of the disks, by the index of the node.
    losses: BTreeMap<usize, usize>,
    /// Fencings from the disks that have hit a node without them.
    repeated_cut_offs: usize,
    /// The resources whose crash a recurring monitor has found.
    crashes: BTreeSet<Resource>,
    /// Stops and demotions.
    stops: BTreeMap<Resource, usize>,
    /// The resources that a user wants restarted, each with the nodes on which it has not been started since.
    due_restarts: BTreeSet<(Resource, usize)>,
    /// The stops and demotions of the restarts that users have asked for.
    requested_stops: BTreeMap<Resource, usize>,
    downtimes: BTreeMap<Resource, Duration>,
    /// The time up to which `downtimes` are counted.
    counted_until: Duration,
}

/// Returns the number of demotions and stops that end a role.
fn steps_down(role: Role) -> usize {
    usize::from(role > Role::Started) + usize::from(role > Role::Stopped)
}

impl Harm {
    /// Begins to count at `now`.
    pub(crate) fn since(now: Duration) -> Harm {
        Harm { counted_until: now, ..Harm::default() }
    }

    /// Returns the time up to which the downtime is counted.
    pub(crate) fn counted_until(&self) -> Duration {
        self.counted_until
    }

    /// Counts the downtime up to `now`. Call it before a role changes.
    pub(crate) fn advance(&mut self, nodes: &[Node], now: Duration) {
        let elapsed = now - std::mem::replace(&mut self.counted_until, now);
        for resource in Resource::ALL {
            let serving = if resource == Resource::Store { Role::Promoted } else { Role::Started };
            if nodes.iter().all(|node| node.resources.get(&resource) < Some(&serving)) {
                *self.downtimes.entry(resource).or_default() += elapsed;
            }
        }
    }

    /// Counts a stop or a demotion.
    pub(crate) fn record_stop(&mut self, resource: Resource) {
        *self.stops.entry(resource).or_default() += 1;
    }

    /// Counts the demotions and stops that a node has skipped at its shutdown. A resource that runs on without a cluster is no
    /// better off than one that was stopped.
    pub(crate) fn record_shutdown(&mut self, node: &Node) {
        for (resource, role) in &node.resources {
            self.record_skipped_stop(*resource, *role);
        }
    }

    /// Records that a user wants a resource restarted that has these roles on the nodes. It may be about to start.
    pub(crate) fn record_restart_request(&mut self, resource: Resource, roles: &[Role]) {
        *self.requested_stops.entry(resource).or_default() +=
            roles.iter().copied().map(steps_down).sum::<usize>().max(1);
        self.due_restarts.extend((0..roles.len()).map(|node| (resource, node)));
    }

    /// Counts the stop that a requested restart has skipped, if its start finds the resource in an active `role`. The user has
    /// asked for that stop, so the run that omits it is no better.
    pub(crate) fn record_start(&mut self, resource: Resource, node: usize, role: Role) {
        if self.due_restarts.remove(&(resource, node)) {
            self.record_skipped_stop(resource, role);
        }
    }

    fn record_skipped_stop(&mut self, resource: Resource, role: Role) {
        for _ in 0..steps_down(role) {
            self.record_stop(resource);
        }
    }

    /// Counts a power loss, whatever has caused it. A fencing counts even if it hits a node that is off, which is a matter of luck.
    pub(crate) fn record_power_loss(&mut self, node: usize) {
        *self.losses.entry(node).or_default() += 1;
    }

    /// Counts a fencing from the disks.
    pub(crate) fn record_cut_off(&mut self, node: usize, had_disks: bool) {
        *self.losses.entry(node).or_default() += 1;
        self.repeated_cut_offs += usize::from(!had_disks);
    }

    /// Records that a recurring monitor has found a resource stopped.
    pub(crate) fn record_crash(&mut self, resource: Resource) {
        self.crashes.insert(resource);
    }

    /// Returns whether this run has escaped a recovery of the `other` by accident, so that its stops are no measure.
    fn is_lucky(&self, other: &Harm) -> bool {
        // It aborts the recovery, so that the node's resources may be found before they start elsewhere.
        let has_needless_fencing = self.repeated_cut_offs > other.repeated_cut_offs;
        // A restart for another reason has come before the monitor, so that no failure counts.
        let has_hidden_crash = !other.crashes.is_subset(&self.crashes);
        // A remote node that was fenced while it rebooted stays out, so that no resource moves to it.
        let has_lost_remote =
            self.losses.iter().any(|(node, count)| Host(*node).is_remote() && other.losses.get(node) < Some(count));

        has_needless_fencing || has_hidden_crash || has_lost_remote
    }

    /// Describes the first way in which this harm is greater than another.
    pub(crate) fn find_excess(&self, other: &Harm) -> Option<String> {
        let loss = self.losses.iter().find(|(node, count)| other.losses.get(node) < Some(count));
        if let Some((node, count)) = loss {
            return Some(format!("node {} loses its power or disks {count} times", node + 1));
        }

        if other.is_lucky(self) {
            return None;
        }

        // The other run may have refused a restart, because the resource did not look active at that moment.
        let allowed = |resource| other.stops.get(resource).max(other.requested_stops.get(resource));
        let stop = self.stops.iter().find(|(resource, count)| allowed(*resource) < Some(count));
        if let Some((resource, count)) = stop {
            return Some(format!("{resource:?} is stopped or demoted {count} times"));
        }

        self.downtimes.iter().find_map(|(resource, own)| {
            let extra = own.saturating_sub(other.downtimes.get(resource).copied().unwrap_or_default());
            (extra > DOWNTIME_MARGIN).then(|| format!("{resource:?} is down for {} s longer", extra.as_secs()))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns whether some stops are worse than two starts of the active resource, after a user has had `requested` restarted.
    fn is_excess(stops: usize, requested: Resource) -> bool {
        let mut off = Harm::default();
        off.record_restart_request(requested, &[Role::Started, Role::Stopped, Role::Stopped]);
        off.record_start(Resource::Alone, 0, Role::Started);
        off.record_start(Resource::Alone, 0, Role::Started);

        let mut on = Harm::default();
        (0..stops).for_each(|_| on.record_stop(Resource::Alone));
        on.find_excess(&off).is_some()
    }

    #[test]
    fn a_skipped_restart_excuses_only_the_one_stop_that_was_requested() {
        assert!(!is_excess(1, Resource::Alone));
        assert!(is_excess(2, Resource::Alone));
        assert!(is_excess(1, Resource::Spare));
    }

    #[test]
    fn only_a_needless_fencing_excuses_the_stops_of_the_other_run() {
        let mut on = Harm::default();
        on.record_stop(Resource::Alone);

        let mut off = Harm::default();
        off.record_cut_off(0, true);
        assert!(on.find_excess(&off).is_some());

        off.record_cut_off(0, false);
        assert!(on.find_excess(&off).is_none());
        assert!(off.find_excess(&on).is_some());
    }

    #[test]
    fn a_crash_excuses_stops_only_if_the_other_run_has_not_found_it() {
        let (mut on, mut off) = (Harm::default(), Harm::default());
        on.record_crash(Resource::Address);
        on.record_stop(Resource::Alone);
        assert!(on.find_excess(&off).is_none());

        off.record_crash(Resource::Address);
        assert!(on.find_excess(&off).is_some());
    }
}
