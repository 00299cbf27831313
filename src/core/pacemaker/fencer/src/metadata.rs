//! Descriptions of the parameters that all fence devices have, for users and their tools.

use core_cib_model::options::Description;
use core_types::Release;

/// Name, type, default, what it does in a few words, and what else users should know.
const GENERAL: [(&str, &str, &str, &str, &str); 7] = [
    (
        "pcmk_host_argument",
        "string",
        "port",
        "Parameter of the agent that gets the name or port of the node to fence",
        "By default this is port, or plug if the agent only has that. With none, the agent only gets nodename.",
    ),
    (
        "pcmk_host_map",
        "string",
        "",
        "Ports of nodes, for devices that do not know the nodes by their names",
        "For example, node1:1;node2:2,3 means port 1 for node1 and ports 2 and 3 for node2.",
    ),
    (
        "pcmk_host_list",
        "string",
        "",
        "Nodes that the device can fence, such as node1,node2",
        "Needed only with pcmk_host_check=static-list and without pcmk_host_map.",
    ),
    (
        "pcmk_host_check",
        "string",
        "dynamic-list",
        "How the cluster finds out which nodes the device can fence",
        "static-list: see pcmk_host_list and pcmk_host_map. dynamic-list: the agent lists them. status: the agent knows the \
         status of nodes that it can fence. none: the device can fence all nodes. The default is the first of these that is \
         possible.",
    ),
    (
        "pcmk_delay_max",
        "time",
        "0s",
        "Maximum delay before a node is fenced",
        "The delay is random, but at least pcmk_delay_base.",
    ),
    (
        "pcmk_delay_base",
        "string",
        "0s",
        "Minimum delay before a node is fenced",
        "Different delays keep two nodes from fencing each other at the same time. node1:1s;node2:5 sets a delay for each node \
         to fence.",
    ),
    (
        "pcmk_action_limit",
        "integer",
        "1",
        "How many actions the device can run at the same time",
        "-1 means without limit. To fence several nodes at the same time, also set the cluster option concurrent-fencing.",
    ),
];
/// The beginning of short descriptions by which pcs recognizes parameters that it shows only on request.
pub const ADVANCED: &str = "Advanced use only: ";
/// The title of the parameters.
pub const PARAMETERS_TITLE: &str = "Common parameters of fence devices";
/// What they are for.
pub const PARAMETERS_PURPOSE: &str =
    "Parameters that all resources of class stonith have and that the cluster uses itself";
/// Actions that have parameters of their own.
const ACTIONS: [&str; 6] = ["reboot", "off", "on", "list", "monitor", "status"];

/// Returns the metadata of the parameters that all fence devices have, in the format of resource agents.
#[must_use]
pub fn metadata(release: Release) -> String {
    with_parameters(|options| {
        core_cib_model::options::format_metadata(
            "pacemaker-fenced",
            PARAMETERS_TITLE,
            PARAMETERS_PURPOSE,
            options,
            release,
        )
    })
}

/// Calls a function with the descriptions of the parameters that all fence devices have.
pub fn with_parameters<T>(consume: impl FnOnce(Vec<Description<'_>>) -> T) -> T {
    let general = GENERAL.into_iter().map(|(name, kind, default, short, long)| {
        let mark = if name == core_agents::HOST_ARGUMENT { ADVANCED } else { "" };
        (name.to_owned(), kind, default, format!("{mark}{short}"), long)
    });
    let of_actions = ACTIONS.iter().flat_map(|action| {
        let row = |what: &str, kind, default, short: String, long| {
            (format!("pcmk_{action}_{what}"), kind, default, format!("{ADVANCED}{short}"), long)
        };
        [
            row("action", "string", *action, format!("Action of the agent that the cluster uses for {action}"), ""),
            row(
                "timeout",
                "time",
                "60s",
                format!("Time limit for {action}, in place of the request's"),
                "Set this for devices that need more or less time than others.",
            ),
            row(
                "retries",
                "integer",
                "2",
                format!("How often {action} may run if it fails"),
                "It runs again only while there is enough time left.",
            ),
        ]
    });
    let rows: Vec<_> = general.chain(of_actions).collect();
    let options = rows.iter().map(|(name, kind, default, short, long)| Description {
        name,
        kind,
        default: Some(default),
        short,
        long: if long.is_empty() { short } else { long },
        words: &[],
    });
    consume(options.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_action_has_three_parameters() {
        let metadata = metadata(Release::OLDEST);
        assert_eq!(metadata.matches("<parameter name=").count(), GENERAL.len() + 3 * ACTIONS.len());
        assert!(metadata.contains("<parameter name=\"pcmk_monitor_retries\">"), "{metadata}");
        assert_eq!(metadata.matches(&format!("<shortdesc lang=\"en\">{ADVANCED}")).count(), 1 + 3 * ACTIONS.len());
        assert!(core_xml::Document::parse(&metadata, core_xml::Limits::default()).is_ok());
    }
}
