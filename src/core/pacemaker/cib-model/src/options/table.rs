//! The table of cluster options, and lookups in it.

use super::{
    key::OptionKey,
    option::{
        ClusterOption,
        Daemon::{self, CibManager, Controller, Scheduler},
        Deprecation, adapt,
    },
    syntax::{self, FenceReaction, HealthStrategy, NoQuorumPolicy, PlacementStrategy, SeriesLimit},
};
use crate::values::{FenceAction, WatchdogTimeout};
use core_types::{Change, Release};
use std::{num::NonZeroU32, time::Duration};

const FOR_SERIES: &str = "0 saves none, -1 saves all.";
const FOR_SCORES: &str = "For the strategies custom and progressive.";

/// Declares a key for each row, and `OPTIONS` with all rows. A row has its daemon, name, [`syntax`] and default.
macro_rules! table {
    ($(
        $key:ident: $type:ty = ($daemon:ident, $name:literal, $syntax:ident, $default:literal)
            .summary($summary:literal) $(.$part:ident($($value:expr)?))*;
    )*) => {
        $(
            #[doc = concat!("`", $name, "`: ", $summary, ".")]
            pub const $key: OptionKey<$type> =
                OptionKey::new($daemon, $name, syntax::$syntax, $default, $summary)$(.$part($($value)?))*;
        )*

        static OPTIONS: &[ClusterOption] = &[$($key.option),*];

        #[test]
        fn each_default_has_a_value_in_each_release() {
            for release in Release::KNOWN {
                $(let _: $type = $key.read(None, release);)*
            }
        }
    };
}

// The options in the order of the daemons' metadata, each as its first release has it. `adapt` has what changed later.
table! {
    ENABLE_ACL: bool = (CibManager, "enable-acl", BOOLEAN, "false")
        .summary("Whether access rules limit what users may read and change")
        .details("The rules are in the section acls of the CIB. They never limit root and hacluster.");

    IPC_LIMIT: u32 = (CibManager, "cluster-ipc-limit", POSITIVE_INTEGER, "500")
        .summary("How many unread events another daemon may have before it is disconnected")
        .details(
            "It applies only to a daemon that has read nothing for 20 s, and values below 500 count as 500. The log \
             line \"Evicting client\" with the process id of a daemon shows that the limit was reached."
        )
        .deprecated(Deprecation::Since(Change::NewOptionNames));

    DC_VERSION: String = (Controller, "dc-version", VERSION, "none")
        .summary("Which version the elected controller (DC) runs; the DC sets it")
        .generated();

    CLUSTER_INFRASTRUCTURE: String = (Controller, "cluster-infrastructure", TEXT, "corosync")
        .summary("The messaging layer that the cluster runs on")
        .generated();

    CLUSTER_NAME: String = (Controller, "cluster-name", TEXT, "")
        .summary("A name for the cluster, which rules can use as #cluster-name");

    DC_DEADTIME: Duration = (Controller, "dc-deadtime", DURATION, "20s")
        .summary("How long a starting node waits for a DC before it votes");

    RECHECK_INTERVAL: Option<Duration> = (Controller, "cluster-recheck-interval", OPTIONAL_DURATION, "15min")
        .summary("Maximum time without a check of the cluster's state; 0 for none");

    LOAD_THRESHOLD: f64 = (Controller, "load-threshold", PERCENTAGE, "80%")
        .summary("CPU load of a node from which on it gets fewer operations");

    NODE_ACTION_LIMIT: Option<NonZeroU32> = (Controller, "node-action-limit", LIMIT, "0")
        .summary("Maximum number of operations at the same time on a node; 0 for twice its cores");

    FENCING_REACTION: FenceReaction = (Controller, "fence-reaction", REACTION, "stop")
        .summary("What a node does when it hears that it was fenced: stop or panic")
        .renamed("fencing-reaction");

    ELECTION_TIMEOUT: Duration = (Controller, "election-timeout", DURATION, "2min")
        .summary("Time after which an election ends without the missing votes")
        .advanced();

    SHUTDOWN_ESCALATION: Duration = (Controller, "shutdown-escalation", DURATION, "20min")
        .summary("Time after which a node stops without the DC's permission")
        .advanced();

    JOIN_INTEGRATION_TIMEOUT: Duration = (Controller, "join-integration-timeout", DURATION, "3min")
        .summary("How long the DC waits for answers to its offers to join")
        .formerly("crmd-integration-timeout")
        .advanced();

    JOIN_FINALIZATION_TIMEOUT: Duration = (Controller, "join-finalization-timeout", DURATION, "30min")
        .summary("How long the DC waits for nodes to complete their join")
        .formerly("crmd-finalization-timeout")
        .advanced();

    TRANSITION_DELAY: Duration = (Controller, "transition-delay", DURATION, "0s")
        .summary("Delay before the cluster reacts to an event, during which others may follow")
        .formerly("crmd-transition-delay")
        .advanced();

    WATCHDOG_TIMEOUT: WatchdogTimeout = (Controller, "stonith-watchdog-timeout", WATCHDOG, "0")
        .summary("Time after which a lost node with sbd has reset itself; 0 if this does not count")
        .renamed("fencing-watchdog-timeout")
        .details(
            "A negative value means twice SBD_WATCHDOG_TIMEOUT, which must then be the same on all nodes. Pacemaker \
             stops on a node where sbd does not run, or has a longer timeout."
        );

    FENCING_MAX_ATTEMPTS: u32 = (Controller, "stonith-max-attempts", POSITIVE_SCORE, "10")
        .summary("How often fencing of a node may fail in a row before the cluster waits")
        .renamed("fencing-max-attempts");

    NO_QUORUM_POLICY: NoQuorumPolicy = (Scheduler, "no-quorum-policy", QUORUM_POLICY, "stop")
        .summary("What resources do in a partition without quorum")
        .in_controller("What the cluster does with its resources when it does not have quorum");

    SYMMETRIC_CLUSTER: bool = (Scheduler, "symmetric-cluster", BOOLEAN, "true")
        .summary("Whether resources can run on every node by default");

    MAINTENANCE_MODE: bool = (Scheduler, "maintenance-mode", BOOLEAN, "false")
        .summary("Whether the cluster leaves all resources alone");

    START_FAILURE_IS_FATAL: bool = (Scheduler, "start-failure-is-fatal", BOOLEAN, "true")
        .summary("Whether one failed start bans a resource from a node")
        .details("If false, the resource may fail as often as its migration-threshold allows.");

    ENABLE_STARTUP_PROBES: bool = (Scheduler, "enable-startup-probes", BOOLEAN, "true")
        .summary("Whether the cluster checks where resources already run before it starts them")
        .deprecated(Deprecation::Since(Change::NewOptionNames));

    SHUTDOWN_LOCK: bool = (Scheduler, "shutdown-lock", BOOLEAN, "false")
        .summary("Whether resources wait for a node that was shut down")
        .in_controller("Whether resources wait for a node that was shut down cleanly")
        .details(
            "They start again when it returns, or elsewhere after shutdown-lock-limit. Clones, bundles, fence \
             devices and connections to remote nodes never wait."
        );

    SHUTDOWN_LOCK_LIMIT: Option<Duration> = (Scheduler, "shutdown-lock-limit", OPTIONAL_SECONDS, "0")
        .summary("How long resources wait for a node that was shut down")
        .details("0 means without limit.");

    FENCING_ENABLED: bool = (Scheduler, "stonith-enabled", BOOLEAN, "true")
        .summary("Whether nodes may be fenced")
        .renamed("fencing-enabled")
        .details(
            "Without fencing, the cluster assumes that lost nodes are down. If they are not, data can be destroyed."
        )
        .advanced();

    FENCING_ACTION: FenceAction = (Scheduler, "stonith-action", FENCE_ACTION, "reboot")
        .summary("How nodes are fenced")
        .renamed("fencing-action")
        .details("poweroff is an old name of off.");

    FENCING_TIMEOUT: Duration = (Scheduler, "stonith-timeout", DURATION, "60s")
        .summary("How long a fence device may take to turn a node off or on, or to reboot it")
        .renamed("fencing-timeout")
        .details("A device's own timeout, such as pcmk_reboot_timeout, takes precedence.");

    HAVE_WATCHDOG: bool = (Scheduler, "have-watchdog", BOOLEAN, "false")
        .summary("Whether sbd runs on the DC")
        .details(
            "The cluster sets this option itself. With stonith-watchdog-timeout, a watchdog can then fence nodes."
        )
        .generated();

    CONCURRENT_FENCING: bool = (Scheduler, "concurrent-fencing", BOOLEAN, "false")
        .summary("Whether several nodes may be fenced at the same time")
        .deprecated(Deprecation::Since(Change::ConcurrentFencing));

    STARTUP_FENCING: bool = (Scheduler, "startup-fencing", BOOLEAN, "true")
        .summary("Whether nodes that were never seen are fenced")
        .details("If false, such nodes may run resources that the cluster starts elsewhere, which can destroy data.")
        .advanced();

    PRIORITY_FENCING_DELAY: Option<Duration> = (Scheduler, "priority-fencing-delay", OPTIONAL_SECONDS, "0")
        .summary("Delay before the lost node with the most important resources is fenced")
        .details(
            "It applies in a partition without a majority, and lets that node win if both try to fence each other. \
             It is added to the delays of fence devices, and should be at least twice as long as the longest of them. \
             A promoted instance counts one more than its priority, unless that is 0."
        );

    CLUSTER_DELAY: Duration = (Scheduler, "cluster-delay", DURATION, "60s")
        .summary("How long messages between nodes may take")
        .details("An action counts as failed if there is no result this long after its own timeout.");

    BATCH_LIMIT: Option<NonZeroU32> = (Scheduler, "batch-limit", LIMIT, "0")
        .summary("How many actions may run at the same time in the whole cluster")
        .details("With 0, the limit depends on the load of the nodes.");

    MIGRATION_LIMIT: Option<NonZeroU32> = (Scheduler, "migration-limit", LIMIT, "-1")
        .summary("How many live migrations may run at the same time on a node")
        .details("0 and -1 mean without limit.");

    STOP_ALL_RESOURCES: bool = (Scheduler, "stop-all-resources", BOOLEAN, "false")
        .summary("Whether all resources are stopped");

    STOP_ORPHAN_RESOURCES: bool = (Scheduler, "stop-orphan-resources", BOOLEAN, "true")
        .summary("Whether resources are stopped that were removed from the configuration")
        .renamed("stop-removed-resources")
        .deprecated(Deprecation::Since(Change::NewOptionNames));

    STOP_ORPHAN_ACTIONS: bool = (Scheduler, "stop-orphan-actions", BOOLEAN, "true")
        .summary("Whether recurring actions are cancelled that were removed from the configuration")
        .renamed("cancel-removed-actions")
        .deprecated(Deprecation::Since(Change::NewOptionNames));

    REMOVE_AFTER_STOP: bool = (Scheduler, "remove-after-stop", BOOLEAN, "false")
        .summary("Whether the executor forgets resources after they stop")
        .details("Deprecated. Leave it at false.")
        .deprecated(Deprecation::Always)
        .advanced();

    ERROR_SERIES_MAX: SeriesLimit = (Scheduler, "pe-error-series-max", SERIES, "-1")
        .summary("How many inputs of the scheduler are saved that led to errors")
        .details(FOR_SERIES);

    WARNING_SERIES_MAX: SeriesLimit = (Scheduler, "pe-warn-series-max", SERIES, "5000")
        .summary("How many inputs of the scheduler are saved that led to warnings")
        .details(FOR_SERIES);

    INPUT_SERIES_MAX: SeriesLimit = (Scheduler, "pe-input-series-max", SERIES, "4000")
        .summary("How many other inputs of the scheduler are saved")
        .details(FOR_SERIES);

    NODE_HEALTH_STRATEGY: HealthStrategy = (Scheduler, "node-health-strategy", HEALTH, "none")
        .summary("How resources react to the health of a node")
        .details("Health is red, yellow, green or a score in node attributes whose names begin with #health.");

    NODE_HEALTH_BASE: i32 = (Scheduler, "node-health-base", SCORE, "0")
        .summary("Score that the health attributes of a node are added to")
        .details("For the strategy progressive.");

    NODE_HEALTH_GREEN: i32 = (Scheduler, "node-health-green", SCORE, "0")
        .summary("Score of the health value green")
        .details(FOR_SCORES);

    NODE_HEALTH_YELLOW: i32 = (Scheduler, "node-health-yellow", SCORE, "0")
        .summary("Score of the health value yellow")
        .details(FOR_SCORES);

    NODE_HEALTH_RED: i32 = (Scheduler, "node-health-red", SCORE, "-INFINITY")
        .summary("Score of the health value red")
        .details(FOR_SCORES);

    PLACEMENT_STRATEGY: PlacementStrategy = (Scheduler, "placement-strategy", PLACEMENT, "default")
        .summary("How resources are distributed among nodes");

    NODE_PENDING_TIMEOUT: Option<Duration> = (Scheduler, "node-pending-timeout", OPTIONAL_SECONDS, "0")
        .summary("How long a member may stay without a controller before it is fenced")
        .since(Change::NodePendingTimeout)
        .details("0 means without limit.");

    FENCE_REMOTE_WITHOUT_QUORUM: bool = (Scheduler, "fence-remote-without-quorum", BOOLEAN, "true")
        .summary("Whether a partition without quorum may fence remote nodes")
        .since(Change::FenceRemoteWithoutQuorum)
        .advanced();

    SAFEGUARDS: String = (Scheduler, "disabled-safeguards", TEXT, "none")
        .summary("Which safeguards of Systole are turned off")
        .since(Change::SchedulerHasSafeguards)
        .details(
            "The value is all, none, or names separated by commas. Without a safeguard, Systole decides as upstream \
             Pacemaker does."
        );
}

/// Returns all options of a release.
pub fn all(release: Release) -> impl Iterator<Item = ClusterOption> {
    let known = OPTIONS.iter().filter(move |option| option.is_in(release));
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

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn each_name_is_declared_once() {
        let mut seen = BTreeSet::new();
        for name in OPTIONS.iter().flat_map(ClusterOption::names) {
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
