//! Descriptions of the scheduler's cluster options, for users and their tools.

use crate::options::{Kind, options_of};
use core_cib_model::values::Description;
use core_messages::departure::Safeguards;
use core_types::{Change, Release};

/// What each option does: in a few words, and what else users should know.
const TEXTS: [(&str, &str, &str); 32] = [
    ("no-quorum-policy", "What resources do in a partition without quorum", ""),
    ("symmetric-cluster", "Whether resources can run on every node by default", ""),
    ("maintenance-mode", "Whether the cluster leaves all resources alone", ""),
    (
        "start-failure-is-fatal",
        "Whether one failed start bans a resource from a node",
        "If false, the resource may fail as often as its migration-threshold allows.",
    ),
    ("enable-startup-probes", "Whether the cluster checks where resources already run before it starts them", ""),
    (
        "shutdown-lock",
        "Whether resources wait for a node that was shut down",
        "They start again when it returns, or elsewhere after shutdown-lock-limit. Clones, bundles, fence devices and \
         connections to remote nodes never wait.",
    ),
    ("shutdown-lock-limit", "How long resources wait for a node that was shut down", "0 means without limit."),
    (
        "stonith-enabled",
        "Whether nodes may be fenced",
        "Without fencing, the cluster assumes that lost nodes are down. If they are not, data can be destroyed.",
    ),
    ("stonith-action", "How nodes are fenced", "poweroff is an old name of off."),
    ("stonith-timeout", "Not used", "Some old fence agents may read it."),
    (
        "have-watchdog",
        "Whether sbd runs on the nodes",
        "The cluster sets this option itself. With stonith-watchdog-timeout, a watchdog can then fence nodes.",
    ),
    ("concurrent-fencing", "Whether several nodes may be fenced at the same time", ""),
    (
        "startup-fencing",
        "Whether nodes that were never seen are fenced",
        "If false, such nodes may run resources that the cluster starts elsewhere, which can destroy data.",
    ),
    (
        "priority-fencing-delay",
        "Delay before the partition with the more important resources is fenced",
        "It lets that partition win if both try to fence each other. It is added to the delays of fence devices, and \
         should be at least twice as long as the longest of them. Priorities of promoted instances count one more.",
    ),
    (
        "cluster-delay",
        "How long messages between nodes may take",
        "An action counts as failed if there is no result this long after its own timeout.",
    ),
    (
        "batch-limit",
        "How many actions may run at the same time in the whole cluster",
        "With 0, the limit depends on the load of the nodes.",
    ),
    ("migration-limit", "How many live migrations may run at the same time on a node", "-1 means without limit."),
    ("stop-all-resources", "Whether all resources are stopped", ""),
    ("stop-orphan-resources", "Whether resources are stopped that were removed from the configuration", ""),
    ("stop-orphan-actions", "Whether recurring actions are cancelled that were removed from the configuration", ""),
    ("remove-after-stop", "Whether the executor forgets resources after they stop", "Deprecated. Leave it at false."),
    ("pe-error-series-max", "How many inputs of the scheduler are saved that led to errors", SERIES),
    ("pe-warn-series-max", "How many inputs of the scheduler are saved that led to warnings", SERIES),
    ("pe-input-series-max", "How many other inputs of the scheduler are saved", SERIES),
    (
        "node-health-strategy",
        "How resources react to the health of a node",
        "Health is red, yellow, green or a score in node attributes whose names begin with #health.",
    ),
    ("node-health-base", "Score that the health attributes of a node are added to", "For the strategy progressive."),
    ("node-health-green", "Score of the health value green", SCORES),
    ("node-health-yellow", "Score of the health value yellow", SCORES),
    ("node-health-red", "Score of the health value red", SCORES),
    ("placement-strategy", "How resources are distributed among nodes", ""),
    (
        "node-pending-timeout",
        "How long a member may stay without a controller before it is fenced",
        "0 means without limit.",
    ),
    ("fence-remote-without-quorum", "Whether a partition without quorum may fence remote nodes", ""),
];
const SERIES: &str = "0 saves none, -1 saves all.";
const SCORES: &str = "For the strategies custom and progressive.";

/// Systole's own option. It gets no default among the cluster's values, which C programs can list.
const SAFEGUARDS: Description<'static> = Description {
    name: Safeguards::PROPERTY,
    kind: "string",
    default: Some("none"),
    short: "Which safeguards of Systole are turned off",
    long: "The value is all, none, or names separated by commas. Without a safeguard, Systole decides as upstream Pacemaker does.",
    words: &[],
};

/// Describes the scheduler's cluster options.
pub fn option_descriptions(release: Release) -> impl Iterator<Item = Description<'static>> {
    let upstream = options_of(release).zip(TEXTS).map(|((name, kind, default), (_, short, long))| {
        let (kind, words): (_, &[&str]) = match kind {
            Kind::Boolean => ("boolean", &[]),
            Kind::Time => ("time", &[]),
            Kind::Number => ("integer", &[]),
            Kind::Word(words) => ("select", words),
        };
        Description {
            name,
            kind,
            default: Some(default),
            short,
            long: if long.is_empty() { short } else { long },
            words,
        }
    });
    upstream.chain(release.has(Change::SchedulerHasSafeguards).then_some(SAFEGUARDS))
}

/// Returns the options' metadata in the format of resource agents.
#[must_use]
pub fn metadata(release: Release) -> String {
    let options = option_descriptions(release);
    let purpose = "Options that decide where resources run and when nodes are fenced";
    core_cib_model::values::metadata(
        "pacemaker-schedulerd",
        "Cluster options of the scheduler",
        purpose,
        options,
        release,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_option_has_its_text() {
        for release in Release::KNOWN {
            let names: Vec<&str> = options_of(release).map(|(name, ..)| name).collect();
            assert!(TEXTS.map(|(name, ..)| name).starts_with(&names), "{release:?}");
        }
    }
}
