//! `--list-options`: what the cluster itself reads from a resource. pcs checks users' values against it.

use super::{Entry, OptionList};
use core_cib_model::options::Description;
use core_fencer::{ADVANCED, PARAMETERS_PURPOSE, PARAMETERS_TITLE, with_parameters};

/// The meta-attributes of primitives: name, type, default, meaning, and the words to choose from.
const META: [(&str, &str, &str, &str, &[&str]); 18] = [
    ("priority", "score", "0", "Rank when not all resources can run", &[]),
    ("critical", "boolean", "true", "Whether it may move the resources that it is colocated with", &[]),
    (
        "target-role",
        "select",
        "Started",
        "The highest role that it may have",
        &["Stopped", "Started", "Unpromoted", "Promoted"],
    ),
    ("is-managed", "boolean", "true", "Whether the cluster may start and stop it", &[]),
    ("maintenance", "boolean", "false", "Whether the cluster neither changes nor monitors it", &[]),
    ("resource-stickiness", "score", "", "Score for staying on its node", &[]),
    ("requires", "select", "", "What must hold before it starts", &["nothing", "quorum", "fencing", "unfencing"]),
    ("migration-threshold", "score", "INFINITY", "Failures after which it leaves a node", &[]),
    ("failure-timeout", "duration", "0", "Time after which its failures are forgotten", &[]),
    (
        "multiple-active",
        "select",
        "stop_start",
        "What happens if it is found on several nodes",
        &["block", "stop_only", "stop_start", "stop_unexpected"],
    ),
    ("allow-migrate", "boolean", "", "Whether it moves without a stop", &[]),
    ("allow-unhealthy-nodes", "boolean", "false", "Whether it ignores the health of nodes", &[]),
    ("container-attribute-target", "string", "", "Set to host to use the attributes of a container's host", &[]),
    ("remote-node", "string", "", "Name of the guest node that it runs", &[]),
    ("remote-addr", "string", "", "Address of that guest", &[]),
    ("remote-port", "port", "3121", "Port of that guest", &[]),
    ("remote-connect-timeout", "timeout", "60s", "Time limit for connecting to that guest", &[]),
    ("remote-allow-migrate", "boolean", "true", "Whether the connection to that guest moves without a stop", &[]),
];

/// Returns an option with its exact type. The fencer's own metadata has only the few types that older tools know.
fn entry(option: Description<'_>) -> Entry<'_> {
    let option = match (option.name, option.kind) {
        ("pcmk_host_argument", _) => Description { default: None, ..option },
        ("pcmk_host_check", _) => Description {
            kind: "select",
            default: None,
            words: &["dynamic-list", "static-list", "status", "none"],
            ..option
        },
        (name, "time") => {
            Description { kind: if name.ends_with("_timeout") { "timeout" } else { "duration" }, ..option }
        }
        _ => Description { default: option.default.filter(|value| !value.is_empty()), ..option },
    };
    let [short, long] = [option.short, option.long].map(|text| text.trim_start_matches(ADVANCED));
    Entry {
        option: Description { short, long, ..option },
        is_advanced: short != option.short,
        is_generated: false,
        is_deprecated: false,
        successor: None,
    }
}

pub(super) fn with_fencing_list(read: impl FnOnce(OptionList<'_>)) {
    with_parameters(|options| {
        let entries = options.into_iter().map(entry).collect();
        read(OptionList { name: "fence-attributes", title: PARAMETERS_TITLE, purpose: PARAMETERS_PURPOSE, entries });
    });
}

pub(super) fn primitive_list() -> OptionList<'static> {
    let options = META.map(|(name, kind, default, short, words)| Description {
        name,
        kind,
        default: Some(default),
        short,
        long: short,
        words,
    });

    OptionList {
        name: "primitive-meta",
        title: "Meta-attributes of primitives",
        purpose: "They tell the cluster how to manage a resource.",
        entries: options.map(entry).into(),
    }
}
