//! Chooses the configuration of the model cluster.

use crate::{
    agent::{Pace, Role},
    configuration::{Configuration, Devices, Gap, Location, Remote},
    custom::Pairs,
    names::{Host, Resource},
};
use std::time::Duration;
use virtual_hosts::random::Random;

/// Options of the cluster, with values to choose from.
const OPTIONS: [(&str, &[&str]); 17] = [
    ("batch-limit", &["0", "1", "2"]),
    ("cluster-delay", &["20s"]),
    ("cluster-recheck-interval", &["0", "30s"]),
    ("concurrent-fencing", &["true", "false"]),
    ("dc-deadtime", &["0", "5s"]),
    ("election-timeout", &["0", "20s"]),
    ("enable-startup-probes", &["true", "false"]),
    ("fence-reaction", &["PANIC"]),
    ("join-finalization-timeout", &["0", "60s"]),
    ("join-integration-timeout", &["0", "30s"]),
    ("no-quorum-policy", &["freeze", "demote", "suicide"]),
    ("node-action-limit", &["0", "1"]),
    ("shutdown-escalation", &["0", "2s", "10s", "60s"]),
    ("shutdown-lock", &["true"]),
    ("start-failure-is-fatal", &["false"]),
    ("stonith-action", &["off"]),
    ("transition-delay", &["0", "1s"]),
];
/// Defaults of resources.
const RESOURCE_DEFAULTS: [(&str, &[&str]); 3] = [
    ("failure-timeout", &["0", "20s"]),
    ("migration-threshold", &["0", "1", "2"]),
    ("monitor-on-exit", &["/run/service.pid"]),
];
/// Defaults of operations.
const OPERATION_DEFAULTS: [(&str, &[&str]); 1] = [("record-pending", &["false"])];
/// Options of the anonymous clone.
const CLONE_OPTIONS: [(&str, &[&str]); 1] = [("clone-max", &["2"])];
/// Probability that one of these is set, per mille.
const OPTION_CHANCE: u32 = 300;

/// The pace of clusters whose slow actions outlast the controller's timers in [`OPTIONS`], apart from that of the finalization.
const PATIENT: Pace = Pace::in_seconds(50, 35);

/// Where a generated scenario runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Venue {
    /// On real daemons.
    Hosts,
    /// In the simulator, which also has a unit of systemd, several remote nodes, guests, all releases, slow readers, and fencing that only cuts off the disks.
    Simulator,
}

/// Returns some of the options, each with one of its values.
pub(crate) fn choose_pairs(random: &mut Random, choices: &[(&'static str, &[&'static str])]) -> Pairs {
    let choose = |(name, values): &(&'static str, &[&'static str])| {
        random.permille(OPTION_CHANCE).then(|| (*name, random.choose(values)))
    };
    choices.iter().filter_map(choose).collect()
}

/// Returns some of the resources, and at least one.
fn choose_resources(random: &mut Random, venue: Venue) -> Vec<Resource> {
    let chances: [(&[Resource], u32); 8] = [
        (&[Resource::Address, Resource::Database], 700),
        (&[Resource::Alone], 700),
        (&[Resource::Spare], 700),
        (&[Resource::Each], 600),
        (&[Resource::Store], 600),
        (&Resource::SHARDS, 300),
        (&[Resource::Machine], 700),
        (&[Resource::Unit], if venue == Venue::Simulator { 200 } else { 0 }),
    ];
    let chosen: Vec<Resource> =
        chances.into_iter().filter(|(_, chance)| random.permille(*chance)).flat_map(|(all, _)| all).copied().collect();
    if chosen.is_empty() { vec![Resource::Spare] } else { chosen }
}

/// Returns dependencies on the clones among the resources.
fn choose_dependencies(random: &mut Random, resources: &[Resource]) -> Vec<(Resource, Resource)> {
    let possible = [
        (Resource::Alone, random.choose(&[Resource::Each, Resource::Each, Resource::FirstShard])),
        (Resource::Address, Resource::Store),
    ];
    let exists =
        |(dependent, needed): &(Resource, Resource)| resources.contains(dependent) && resources.contains(needed);
    possible.into_iter().filter(exists).filter(|_| random.permille(500)).collect()
}

impl Configuration {
    /// Chooses a configuration.
    pub(crate) fn choose(random: &mut Random, venue: Venue) -> Configuration {
        let resources = choose_resources(random, venue);
        let mut resource_defaults = choose_pairs(random, &RESOURCE_DEFAULTS);
        resource_defaults.push(("resource-stickiness", random.choose(&["0", "100", "100", "1000"])));

        let mut configuration = Configuration {
            dependencies: choose_dependencies(random, &resources),
            has_sets: random.permille(300),
            important: random.permille(300).then(|| random.choose(&resources)),
            resources,
            devices: random.choose(&[Devices::Shared, Devices::PerHost, Devices::Fallback, Devices::Unfencing]),
            options: choose_pairs(random, &OPTIONS),
            resource_defaults,
            operation_defaults: choose_pairs(random, &OPERATION_DEFAULTS),
            clone_options: choose_pairs(random, &CLONE_OPTIONS),
            notify: random.choose(&["true", "false"]),
            start_delay: random.choose(&["0", "0", "2s"]),
            on_fail: Some(random.choose(&["restart", "restart", "demote"])),
            pace: if random.permille(300) { PATIENT } else { Pace::QUICK },
            has_late_failures: random.permille(500),
            ..Configuration::default()
        };
        if venue == Venue::Simulator {
            if random.permille(200) {
                configuration.devices = Devices::Storage;
            }
            configuration.release = random.choose(&[None, None, Some("2.1.7"), Some("3.0.0")]);
            configuration.read_time = random.permille(200).then(|| Duration::from_millis(random.choose(&[2, 10])));
        }
        if random.permille(300) {
            let count = if venue == Venue::Simulator { random.choose(&[1, 1, 2, 2, 3]) } else { 1 };
            for _ in 0..count {
                // A machine that is only cut off from the disks runs on, and the simulator cannot have a guest twice.
                let may_be_guest = venue == Venue::Simulator && !configuration.has_unfencing();
                configuration.add_remote_node(if may_be_guest && random.permille(400) {
                    Remote::Guest
                } else {
                    Remote::Node
                });
            }
        }
        configuration.add_obstacles(random);
        configuration
    }

    /// Adds the next remote node or guest, with a resource that prefers it.
    fn add_remote_node(&mut self, kind: Remote) {
        let index = self.remotes.len();
        self.remotes.push(kind);
        if kind == Remote::Guest && !self.resources.contains(&Resource::MACHINES[index]) {
            self.resources.push(Resource::MACHINES[index]);
        }

        // a remote node's resources outlive the loss of all members, and then only probes can find them
        self.options.retain(|(name, _)| *name != "enable-startup-probes");
        let (host, tenant) = (Host::REMOTES[index], [Resource::Spare, Resource::Alone, Resource::FirstShard][index]);
        for (resource, score) in [(tenant, "50"), (Resource::Store, "-INFINITY"), (Resource::Unit, "-INFINITY")] {
            if self.resources.contains(&resource) {
                self.locations.push(Location { id: resource.top_id(), role: Role::Started, host, score });
            }
        }
    }

    /// By chance, adds missing software and an optional ordering.
    fn add_obstacles(&mut self, random: &mut Random) {
        let gap = Gap {
            resource: random.choose(&self.resources),
            host: self.hosts()[self.hosts().len() - 1],
            code: random.choose(&[2, 5]),
            discovery: random.choose(&["always", "always", "never"]),
        };
        // Such a probe expires like a failure, and is repeated without end. Upstream does that, too.
        let is_possible = gap.resource != Resource::Unit && !self.has_option("failure-timeout", "20s");
        self.gap = (random.permille(500) && is_possible).then_some(gap);

        let other = random.choose(&[Resource::Address, Resource::Alone, Resource::Machine]);
        let order = random.choose(&[None, None, Some((Resource::Spare, other)), Some((other, Resource::Spare))]);
        self.optional_order =
            order.filter(|_| self.resources.contains(&Resource::Spare) && self.resources.contains(&other));
    }
}
