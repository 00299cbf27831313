//! The table of cluster options, and lookups in it.

use super::option::{
    ClusterOption,
    Daemon::{self, CibManager, Controller, Scheduler},
    Deprecation, Kind,
};
use core_types::{Change, Release};
use std::collections::BTreeMap;

/// The name of the option that enables access rules.
pub const ENABLE_ACL: &str = "enable-acl";
/// The name of the option that limits the queued events for another daemon of the cluster.
pub const IPC_LIMIT: &str = "cluster-ipc-limit";
/// The name of the only option that upstream lacks. It turns safeguards off.
pub const SAFEGUARDS: &str = "disabled-safeguards";

const STRATEGIES: &[&str] = &["default", "utilization", "minimal", "balanced"];
const HEALTH: &[&str] = &["none", "migrate-on-red", "only-green", "progressive", "custom"];
const POLICIES: &[&str] = &["stop", "freeze", "ignore", "demote", "suicide"];
const POLICIES_WITH_FENCE: &[&str] = &["stop", "freeze", "ignore", "demote", "suicide", "fence"];

const SERIES: &str = "0 saves none, -1 saves all.";
const SCORES: &str = "For the strategies custom and progressive.";

/// Creates an ordinary option that all releases have.
const fn row(
    daemon: Daemon,
    name: &'static str,
    kind: Kind,
    default: &'static str,
    summary: &'static str,
) -> ClusterOption {
    ClusterOption {
        name,
        new_name: None,
        former_name: None,
        kind,
        default,
        daemon,
        since: None,
        summary,
        details: None,
        controller_summary: None,
        is_advanced: false,
        is_generated: false,
        deprecation: Deprecation::Never,
    }
}

/// The options in the order of the daemons' metadata, each as its first release has it. [`adapt`] has what changed later.
static OPTIONS: &[ClusterOption] = &[
    ClusterOption {
        details: Some("The rules are in the section acls of the CIB. They never limit root and hacluster."),
        ..row(
            CibManager,
            ENABLE_ACL,
            Kind::Boolean,
            "false",
            "Whether access rules limit what users may read and change",
        )
    },
    ClusterOption {
        details: Some(
            "It applies only to a daemon that has read nothing for 20 s. The log line \"Evicting client\" with the \
             process id of a daemon shows that the limit was reached.",
        ),
        deprecation: Deprecation::Since(Change::NewOptionNames),
        ..row(
            CibManager,
            IPC_LIMIT,
            Kind::PositiveInteger,
            "500",
            "How many unread events another daemon may have before it is disconnected",
        )
    },
    ClusterOption {
        is_generated: true,
        ..row(
            Controller,
            "dc-version",
            Kind::Version,
            "none",
            "Which version the elected controller (DC) runs; the DC sets it",
        )
    },
    ClusterOption {
        is_generated: true,
        ..row(
            Controller,
            "cluster-infrastructure",
            Kind::Text,
            "corosync",
            "The messaging layer that the cluster runs on",
        )
    },
    row(Controller, "cluster-name", Kind::Text, "", "A name for the cluster, which rules can use as #cluster-name"),
    row(Controller, "dc-deadtime", Kind::Duration, "20s", "How long a starting node waits for a DC before it votes"),
    row(
        Controller,
        "cluster-recheck-interval",
        Kind::Duration,
        "15min",
        "Maximum time without a check of the cluster's state; 0 for none",
    ),
    row(
        Controller,
        "load-threshold",
        Kind::Percentage,
        "80%",
        "Load of a node's processors from which on it gets fewer operations",
    ),
    row(
        Controller,
        "node-action-limit",
        Kind::Integer,
        "0",
        "Maximum number of operations at the same time on a node; 0 for twice its cores",
    ),
    ClusterOption {
        new_name: Some("fencing-reaction"),
        ..row(
            Controller,
            "fence-reaction",
            Kind::Keyword(&["stop", "panic"]),
            "stop",
            "What a node does when it hears that it was fenced: stop or panic",
        )
    },
    ClusterOption {
        is_advanced: true,
        ..row(
            Controller,
            "election-timeout",
            Kind::Duration,
            "2min",
            "Time after which an election ends without the missing votes",
        )
    },
    ClusterOption {
        is_advanced: true,
        ..row(
            Controller,
            "shutdown-escalation",
            Kind::Duration,
            "20min",
            "Time after which a node stops without the DC's permission",
        )
    },
    ClusterOption {
        former_name: Some("crmd-integration-timeout"),
        is_advanced: true,
        ..row(
            Controller,
            "join-integration-timeout",
            Kind::Duration,
            "3min",
            "How long the DC waits for answers to its offers to join",
        )
    },
    ClusterOption {
        former_name: Some("crmd-finalization-timeout"),
        is_advanced: true,
        ..row(
            Controller,
            "join-finalization-timeout",
            Kind::Duration,
            "30min",
            "How long the DC waits for nodes to complete their join",
        )
    },
    ClusterOption {
        former_name: Some("crmd-transition-delay"),
        is_advanced: true,
        ..row(
            Controller,
            "transition-delay",
            Kind::Duration,
            "0s",
            "Delay before the cluster reacts to an event, during which others may follow",
        )
    },
    ClusterOption {
        new_name: Some("fencing-watchdog-timeout"),
        ..row(
            Controller,
            "stonith-watchdog-timeout",
            Kind::WatchdogTimeout,
            "0",
            "Time after which a lost node with sbd has reset itself; 0 if this does not count",
        )
    },
    ClusterOption {
        new_name: Some("fencing-max-attempts"),
        ..row(
            Controller,
            "stonith-max-attempts",
            Kind::PositiveScore,
            "10",
            "How often fencing of a node may fail in a row before the cluster waits",
        )
    },
    ClusterOption {
        controller_summary: Some("What the cluster does with its resources when it does not have quorum"),
        ..row(
            Scheduler,
            "no-quorum-policy",
            Kind::Select(POLICIES),
            "stop",
            "What resources do in a partition without quorum",
        )
    },
    row(Scheduler, "symmetric-cluster", Kind::Boolean, "true", "Whether resources can run on every node by default"),
    row(Scheduler, "maintenance-mode", Kind::Boolean, "false", "Whether the cluster leaves all resources alone"),
    ClusterOption {
        details: Some("If false, the resource may fail as often as its migration-threshold allows."),
        ..row(
            Scheduler,
            "start-failure-is-fatal",
            Kind::Boolean,
            "true",
            "Whether one failed start bans a resource from a node",
        )
    },
    ClusterOption {
        deprecation: Deprecation::Since(Change::NewOptionNames),
        ..row(
            Scheduler,
            "enable-startup-probes",
            Kind::Boolean,
            "true",
            "Whether the cluster checks where resources already run before it starts them",
        )
    },
    ClusterOption {
        details: Some(
            "They start again when it returns, or elsewhere after shutdown-lock-limit. Clones, bundles, fence \
             devices and connections to remote nodes never wait.",
        ),
        controller_summary: Some("Whether resources wait for a node that was shut down cleanly"),
        ..row(
            Scheduler,
            "shutdown-lock",
            Kind::Boolean,
            "false",
            "Whether resources wait for a node that was shut down",
        )
    },
    ClusterOption {
        details: Some("0 means without limit."),
        ..row(
            Scheduler,
            "shutdown-lock-limit",
            Kind::Duration,
            "0",
            "How long resources wait for a node that was shut down",
        )
    },
    ClusterOption {
        new_name: Some("fencing-enabled"),
        details: Some(
            "Without fencing, the cluster assumes that lost nodes are down. If they are not, data can be destroyed.",
        ),
        is_advanced: true,
        ..row(Scheduler, "stonith-enabled", Kind::Boolean, "true", "Whether nodes may be fenced")
    },
    ClusterOption {
        new_name: Some("fencing-action"),
        details: Some("poweroff is an old name of off."),
        ..row(
            Scheduler,
            "stonith-action",
            Kind::Select(&["reboot", "off", "poweroff"]),
            "reboot",
            "How nodes are fenced",
        )
    },
    ClusterOption {
        new_name: Some("fencing-timeout"),
        details: Some("Some old fence agents may read it."),
        ..row(Scheduler, "stonith-timeout", Kind::Duration, "60s", "Not used")
    },
    ClusterOption {
        details: Some(
            "The cluster sets this option itself. With stonith-watchdog-timeout, a watchdog can then fence nodes.",
        ),
        is_generated: true,
        ..row(Scheduler, "have-watchdog", Kind::Boolean, "false", "Whether sbd runs on the nodes")
    },
    ClusterOption {
        deprecation: Deprecation::Since(Change::ConcurrentFencing),
        ..row(
            Scheduler,
            "concurrent-fencing",
            Kind::Boolean,
            "false",
            "Whether several nodes may be fenced at the same time",
        )
    },
    ClusterOption {
        details: Some(
            "If false, such nodes may run resources that the cluster starts elsewhere, which can destroy data.",
        ),
        is_advanced: true,
        ..row(Scheduler, "startup-fencing", Kind::Boolean, "true", "Whether nodes that were never seen are fenced")
    },
    ClusterOption {
        details: Some(
            "It lets that partition win if both try to fence each other. It is added to the delays of fence \
             devices, and should be at least twice as long as the longest of them. Priorities of promoted instances \
             count one more.",
        ),
        ..row(
            Scheduler,
            "priority-fencing-delay",
            Kind::Duration,
            "0",
            "Delay before the partition with the more important resources is fenced",
        )
    },
    ClusterOption {
        details: Some("An action counts as failed if there is no result this long after its own timeout."),
        ..row(Scheduler, "cluster-delay", Kind::Duration, "60s", "How long messages between nodes may take")
    },
    ClusterOption {
        details: Some("With 0, the limit depends on the load of the nodes."),
        ..row(
            Scheduler,
            "batch-limit",
            Kind::Integer,
            "0",
            "How many actions may run at the same time in the whole cluster",
        )
    },
    ClusterOption {
        details: Some("-1 means without limit."),
        ..row(
            Scheduler,
            "migration-limit",
            Kind::Integer,
            "-1",
            "How many live migrations may run at the same time on a node",
        )
    },
    row(Scheduler, "stop-all-resources", Kind::Boolean, "false", "Whether all resources are stopped"),
    ClusterOption {
        new_name: Some("stop-removed-resources"),
        deprecation: Deprecation::Since(Change::NewOptionNames),
        ..row(
            Scheduler,
            "stop-orphan-resources",
            Kind::Boolean,
            "true",
            "Whether resources are stopped that were removed from the configuration",
        )
    },
    ClusterOption {
        new_name: Some("cancel-removed-actions"),
        deprecation: Deprecation::Since(Change::NewOptionNames),
        ..row(
            Scheduler,
            "stop-orphan-actions",
            Kind::Boolean,
            "true",
            "Whether recurring actions are cancelled that were removed from the configuration",
        )
    },
    ClusterOption {
        details: Some("Deprecated. Leave it at false."),
        is_advanced: true,
        deprecation: Deprecation::Always,
        ..row(
            Scheduler,
            "remove-after-stop",
            Kind::Boolean,
            "false",
            "Whether the executor forgets resources after they stop",
        )
    },
    ClusterOption {
        details: Some(SERIES),
        ..row(
            Scheduler,
            "pe-error-series-max",
            Kind::Integer,
            "-1",
            "How many inputs of the scheduler are saved that led to errors",
        )
    },
    ClusterOption {
        details: Some(SERIES),
        ..row(
            Scheduler,
            "pe-warn-series-max",
            Kind::Integer,
            "5000",
            "How many inputs of the scheduler are saved that led to warnings",
        )
    },
    ClusterOption {
        details: Some(SERIES),
        ..row(
            Scheduler,
            "pe-input-series-max",
            Kind::Integer,
            "4000",
            "How many other inputs of the scheduler are saved",
        )
    },
    ClusterOption {
        details: Some("Health is red, yellow, green or a score in node attributes whose names begin with #health."),
        ..row(
            Scheduler,
            "node-health-strategy",
            Kind::Select(HEALTH),
            "none",
            "How resources react to the health of a node",
        )
    },
    ClusterOption {
        details: Some("For the strategy progressive."),
        ..row(
            Scheduler,
            "node-health-base",
            Kind::Score,
            "0",
            "Score that the health attributes of a node are added to",
        )
    },
    ClusterOption {
        details: Some(SCORES),
        ..row(Scheduler, "node-health-green", Kind::Score, "0", "Score of the health value green")
    },
    ClusterOption {
        details: Some(SCORES),
        ..row(Scheduler, "node-health-yellow", Kind::Score, "0", "Score of the health value yellow")
    },
    ClusterOption {
        details: Some(SCORES),
        ..row(Scheduler, "node-health-red", Kind::Score, "-INFINITY", "Score of the health value red")
    },
    row(
        Scheduler,
        "placement-strategy",
        Kind::Select(STRATEGIES),
        "default",
        "How resources are distributed among nodes",
    ),
    ClusterOption {
        since: Some(Change::NodePendingTimeout),
        details: Some("0 means without limit."),
        ..row(
            Scheduler,
            "node-pending-timeout",
            Kind::Duration,
            "0",
            "How long a member may stay without a controller before it is fenced",
        )
    },
    ClusterOption {
        since: Some(Change::FenceRemoteWithoutQuorum),
        is_advanced: true,
        ..row(
            Scheduler,
            "fence-remote-without-quorum",
            Kind::Boolean,
            "true",
            "Whether a partition without quorum may fence remote nodes",
        )
    },
    ClusterOption {
        since: Some(Change::SchedulerHasSafeguards),
        details: Some(
            "The value is all, none, or names separated by commas. Without a safeguard, Systole decides as upstream \
             Pacemaker does.",
        ),
        ..row(Scheduler, SAFEGUARDS, Kind::Text, "none", "Which safeguards of Systole are turned off")
    },
];

/// Returns an option with the default and the allowed values that it has in a release.
fn adapt(option: ClusterOption, release: Release) -> ClusterOption {
    let with_default = |is_on: bool| ClusterOption { default: if is_on { "true" } else { "false" }, ..option };
    match option.name {
        "concurrent-fencing" => with_default(release.fences_concurrently()),
        "fence-remote-without-quorum" => with_default(!release.has(Change::RemoteFencingNeedsQuorum)),
        "no-quorum-policy" if release.has(Change::QuorumPolicyFence) => {
            ClusterOption { kind: Kind::Select(POLICIES_WITH_FENCE), ..option }
        }
        _ => option,
    }
}

/// Returns all options of a release.
pub fn all(release: Release) -> impl Iterator<Item = ClusterOption> {
    let known = OPTIONS.iter().filter(move |option| option.since.is_none_or(|change| release.has(change)));
    known.map(move |option| adapt(*option, release))
}

/// Returns the options that a daemon checks and lists in its metadata, with the help that it shows.
pub fn of(daemon: Daemon, release: Release) -> impl Iterator<Item = ClusterOption> {
    all(release).filter_map(move |option| match option.controller_summary {
        Some(summary) if daemon == Controller => Some(ClusterOption { summary, details: None, ..option }),
        _ => (option.daemon == daemon).then_some(option),
    })
}

/// Returns the option with exactly this name, or `None` if the release has none.
#[must_use]
pub fn find(name: &str, release: Release) -> Option<ClusterOption> {
    all(release).find(|option| option.name == name)
}

/// Returns the name that a release prefers for the option that all code calls `name`.
#[must_use]
pub fn preferred_name(name: &'static str, release: Release) -> &'static str {
    OPTIONS.iter().find(|option| option.name == name).and_then(|option| option.name_in(release)).unwrap_or(name)
}

/// Returns the options that a release has renamed, and that are only set under their old names.
#[must_use]
pub fn old_names_in(values: &BTreeMap<String, String>, release: Release) -> Vec<&'static str> {
    let lacks_new_name = |option: &&ClusterOption| option.name_in(release).is_some_and(|new| !values.contains_key(new));
    OPTIONS.iter().filter(lacks_new_name).map(|option| option.name).filter(|old| values.contains_key(*old)).collect()
}

/// Copies the values of options under their new names to the names that all code uses, if the release knows the new names.
pub fn resolve_new_names(values: &mut BTreeMap<String, String>, release: Release) {
    for option in OPTIONS {
        if let Some(value) = option.name_in(release).and_then(|name| values.get(name)).cloned() {
            values.insert(option.name.to_owned(), value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn each_name_is_declared_once() {
        let mut seen = BTreeSet::new();
        for name in OPTIONS.iter().flat_map(|option| [Some(option.name), option.new_name, option.former_name]).flatten()
        {
            assert!(seen.insert(name), "{name}");
        }
    }

    #[test]
    fn each_default_is_valid_in_each_release() {
        for option in Release::KNOWN.into_iter().flat_map(all) {
            assert!(option.accepts(option.default), "{}", option.name);
        }
    }

    #[test]
    fn a_number_is_infinite_only_if_that_is_the_whole_value() {
        let limit = find("batch-limit", Release::OLDEST).unwrap();
        let values = ["INFINITY", "-INFINITY", "3 jobs", "not INFINITY"].map(|text| limit.value_or_default(Some(text)));
        assert_eq!(values, ["INFINITY", "-INFINITY", "3 jobs", "0"]);
    }
}
