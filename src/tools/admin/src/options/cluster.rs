//! `--list-options`: the cluster options of all daemons in one list. pcs and crmsh check users' values against it.

use super::{Entry, OptionList};
use core_cib_model::values::Description;
use core_types::{Change, Release};
use std::collections::BTreeMap;

const TITLE: &str = "Options of the cluster";
const PURPOSE: &str = "They apply to all nodes, and are stored in the section crm_config of the CIB.";

/// Options that few clusters should change.
const ADVANCED: [&str; 9] = [
    "election-timeout",
    "fence-remote-without-quorum",
    "join-finalization-timeout",
    "join-integration-timeout",
    "remove-after-stop",
    "shutdown-escalation",
    "startup-fencing",
    "stonith-enabled",
    "transition-delay",
];
/// Options that the cluster sets itself.
const GENERATED: [&str; 3] = ["cluster-infrastructure", "dc-version", "have-watchdog"];

/// Returns an option with its exact type. The daemons' own metadata has only the few types that older tools know.
fn refine(option: Description<'static>, release: Release) -> Description<'static> {
    match (option.name, option.kind) {
        ("dc-version", _) => Description { kind: "version", default: None, ..option },
        ("cluster-infrastructure", _) => Description { default: None, ..option },
        ("cluster-ipc-limit", _) => Description { kind: "nonnegative_integer", ..option },
        ("fence-reaction", _) => Description { kind: "select", words: &["stop", "panic"], ..option },
        ("stonith-action", _) if release.has(Change::OldOptionsAreUnlisted) => {
            Description { words: &["reboot", "off"], ..option }
        }
        ("no-quorum-policy", _) if option.words.contains(&"fence") => {
            Description { words: &["stop", "freeze", "ignore", "demote", "fence", "suicide"], ..option }
        }
        ("stonith-watchdog-timeout", _) => Description { kind: "timeout", ..option },
        ("stonith-max-attempts", _) => Description { kind: "score", ..option },
        (name, "integer") if name.starts_with("node-health-") => Description { kind: "score", ..option },
        (_, "time") => Description { kind: "duration", ..option },
        _ => option,
    }
}

fn is_deprecated(name: &str, release: Release) -> bool {
    match name {
        "remove-after-stop" => true,
        "concurrent-fencing" => release.has(Change::ConcurrentFencing),
        "cluster-ipc-limit" | "enable-startup-probes" | "stop-orphan-actions" | "stop-orphan-resources" => {
            release.has(Change::NewOptionNames)
        }
        _ => false,
    }
}

/// Returns the options, sorted by name.
pub(super) fn list(release: Release) -> OptionList<'static> {
    let options: BTreeMap<&str, Description<'_>> = core_cib::cluster_options::option_descriptions()
        .chain(core_controller::option_descriptions(release))
        .chain(core_status::option_descriptions(release))
        .filter(|option| option.name != "remove-after-stop" || !release.has(Change::OldOptionsAreUnlisted))
        .map(|option| (option.name, refine(option, release)))
        .collect();
    let entries = options.into_iter().flat_map(|(name, option)| {
        option.spellings(release).map(move |(option, successor)| Entry {
            option,
            is_advanced: ADVANCED.contains(&name),
            is_generated: GENERATED.contains(&name),
            is_deprecated: successor.is_some() || is_deprecated(name, release),
            successor,
        })
    });
    OptionList { name: "cluster-options", title: TITLE, purpose: PURPOSE, entries: entries.collect() }
}
