//! Fence agents: their parameters, and the names in their output (`st_actions.c`, `stonith__parse_targets()`, `agents.c`).

use core_cib_model::values::NodeName;
use std::collections::BTreeMap;

/// Beginning of their names.
pub const FENCE_PREFIX: &str = "fence_";
/// Agent that runs a Linux-HA plugin, which its parameter `plugin` names.
pub const PLUGIN_AGENT: &str = "fence_legacy";
/// Exit reason of an operation on a device that has failed only because the fencer has ended.
pub const FENCER_LOST: &str = "Lost connection to fencer";

/// Parameters of a device that only pacemaker uses.
const PACEMAKER_PARAMETERS: [&str; 9] = [
    "provides",
    "stonith-timeout",
    "pcmk_action_limit",
    "pcmk_delay_base",
    "pcmk_delay_max",
    HOST_ARGUMENT,
    "pcmk_host_check",
    "pcmk_host_list",
    "pcmk_host_map",
];
/// Parameter of a device that names the agent's parameter for the target.
pub const HOST_ARGUMENT: &str = "pcmk_host_argument";
/// Value of [`HOST_ARGUMENT`] with which the agent gets its target only as `nodename`.
pub const NO_HOST_ARGUMENT: &str = "none";

/// Two names that agents take for the same option: the machine to switch. `plug` is the newer one.
const PORT: &str = "port";
const PLUG: &str = "plug";
/// Former name of the parameter `action`. `fence_virt` accepts it, but leaves it out of its metadata.
const OLD_ACTION: &str = "option";

/// Returns whether a parameter of a device is for pacemaker and not for the agent (`pcmk_stonith_param()`).
#[must_use]
pub fn is_pacemaker_parameter(name: &str) -> bool {
    let of_action = || name.strip_prefix("pcmk_")?.split_once('_').map(|(_, setting)| setting);
    PACEMAKER_PARAMETERS.contains(&name) || matches!(of_action(), Some("action" | "timeout" | "retries"))
}

/// A call of a fence agent.
#[derive(Clone, Copy, Debug)]
pub struct FenceCall<'a> {
    /// Name of the agent.
    pub agent: &'a str,
    /// Name of the action, such as `off`.
    pub action: &'a str,
    /// Name of the node that it is for.
    pub target: Option<&'a str>,
    /// The node's id, if the agent wants it.
    pub node_id: Option<u32>,
    /// The agent's parameter for the target.
    pub host_argument: &'a str,
}

impl FenceCall<'_> {
    /// Returns the names and values that the agent reads from standard input, in order. `device` has the configured
    /// parameters, and `ports` maps node names to the device's names for them (`pcmk_host_map`). `old_names` has
    /// the parameters that the agent's metadata replaces, with their new names.
    ///
    /// Agents have several names for one option, and the last line counts. So what is added for the target comes before
    /// what is configured, and old names come before new ones.
    #[must_use]
    pub fn parameters(
        &self,
        device: &BTreeMap<String, String>,
        ports: &BTreeMap<String, String>,
        old_names: &BTreeMap<String, String>,
    ) -> Vec<(String, String)> {
        let action = device.get(&format!("pcmk_{}_action", self.action)).map_or(self.action, String::as_str);
        let mut configured: Vec<(&str, &str)> =
            device.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        configured.retain(|(name, _)| is_for_agent(name));
        let mut added = Vec::new();
        if let Some(target) = self.target {
            added.extend(self.node_id.map(|id| ("nodeid", id.to_string())));
            added.push(("nodename", target.to_owned()));
            if let Some(argument) = self.wanted_host_argument(device) {
                let is_alias = |name: &str| name == argument || (argument == PORT && name == PLUG);
                configured.retain(|(name, value)| !(is_alias(name) && value.eq_ignore_ascii_case("dynamic")));
                if !configured.iter().any(|(name, _)| *name == argument) {
                    added.retain(|(name, _)| *name != argument);
                    added.push((argument, ports.get(target).map_or(target, String::as_str).to_owned()));
                }
            }
        }
        added.retain(|(name, _)| !configured.iter().any(|(other, _)| other == name));
        let is_old = |name: &str| [PORT, OLD_ACTION].contains(&name) || old_names.contains_key(name);
        configured.sort_by_key(|(name, _)| !is_old(name));
        let added = added.iter().map(|(name, value)| (*name, value.as_str()));
        let all = added.chain(configured).chain([("action", action)]);
        all.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    /// Returns the parameter that names the target or its port; `None` if the agent only gets `nodename`.
    fn wanted_host_argument<'a>(&'a self, device: &'a BTreeMap<String, String>) -> Option<&'a str> {
        let argument = device.get(HOST_ARGUMENT).map_or(self.host_argument, String::as_str);
        (self.agent != PLUGIN_AGENT && !argument.eq_ignore_ascii_case(NO_HOST_ARGUMENT)).then_some(argument)
    }
}

/// Returns whether the agent gets a parameter of its device.
fn is_for_agent(name: &str) -> bool {
    let is_own = ["action", "crm_feature_set"].iter().any(|own| name.eq_ignore_ascii_case(own));
    !is_own && !is_pacemaker_parameter(name) && !name.contains("CRM_meta")
}

/// Returns the node names in the output of the action `list`, or in a setting such as `pcmk_host_list`.
///
/// Lines end at a newline or at the two characters `\n`. Lines that complain about invalid options or variables are left out, as
/// are the words `on` and `off`. A name ends at the first character that is unusual in names of nodes.
#[must_use]
pub fn targets_in(text: &str) -> Vec<NodeName> {
    let lines = text.split('\n').flat_map(|line| line.split("\\n"));
    let lines = lines.filter(|line| !line.contains("invalid") && !line.contains("variable"));
    let is_separator = |character: char| character.is_ascii_whitespace() || ",;\u{b}".contains(character);
    let is_usual = |character: char| character.is_ascii_alphanumeric() || "_-.".contains(character);
    lines
        .flat_map(|line| line.split(is_separator))
        .map(|word| &word[..word.find(|character| !is_usual(character)).unwrap_or(word.len())])
        .filter(|name| !name.is_empty() && !["on", "off"].iter().any(|state| name.eq_ignore_ascii_case(state)))
        .map(NodeName::from)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn map(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    fn parameters(target: Option<&str>, device: &[(&str, &str)]) -> String {
        let action = FenceCall { agent: "fence_x", action: "off", target, node_id: Some(5), host_argument: "port" };
        let parameters = action.parameters(&map(device), &map(&[("n2", "7")]), &map(&[("ipaddr", "ip")]));
        parameters.iter().map(|(name, value)| format!("{name}={value};")).collect()
    }

    #[test]
    fn agents_get_the_target_in_several_ways() {
        assert_eq!(parameters(None, &[]), "action=off;");
        for (target, device, expected) in [
            ("n1", vec![], "nodeid=5;nodename=n1;port=n1;"),
            ("n2", vec![("nodename", "x")], "nodeid=5;port=7;nodename=x;"),
            ("n2", vec![("port", "3")], "nodeid=5;nodename=n2;port=3;"),
            ("n2", vec![("port", "Dynamic")], "nodeid=5;nodename=n2;port=7;"),
            ("n2", vec![(HOST_ARGUMENT, "a")], "nodeid=5;nodename=n2;a=7;"),
            ("n2", vec![(HOST_ARGUMENT, "nodename")], "nodeid=5;nodename=7;"),
            ("n2", vec![(HOST_ARGUMENT, "None")], "nodeid=5;nodename=n2;"),
        ] {
            assert_eq!(parameters(Some(target), &device), format!("{expected}action=off;"), "{device:?}");
        }
    }

    #[test]
    fn nothing_that_is_added_overrides_a_configured_parameter() {
        for (device, expected) in [
            (vec![("plug", "vm7")], "nodename=n1;port=n1;plug=vm7;"),
            (vec![("plug", "vm7"), (HOST_ARGUMENT, "port")], "nodename=n1;port=n1;plug=vm7;"),
            (vec![("plug", "dynamic")], "nodename=n1;port=n1;"),
            (vec![("port", "vm7"), (HOST_ARGUMENT, "plug")], "nodename=n1;plug=n1;port=vm7;"),
            // fence_virt's name for `port`, and fence_pve's for `nodename`
            (vec![("domain", "vm7")], "nodename=n1;port=n1;domain=vm7;"),
            (vec![("node_name", "host")], "nodename=n1;port=n1;node_name=host;"),
        ] {
            assert_eq!(parameters(Some("n1"), &device), format!("nodeid=5;{expected}action=off;"), "{device:?}");
        }
    }

    #[test]
    fn new_names_follow_old_ones() {
        let device = [("ip", "2"), ("ipaddr", "1"), ("plug", "2"), ("port", "1"), ("option", "reboot")];
        assert_eq!(parameters(None, &device), "ipaddr=1;option=reboot;port=1;ip=2;plug=2;action=off;");
    }

    #[test]
    fn agents_do_not_get_pacemaker_s_parameters() {
        let device = [
            ("ip", "1"),
            ("pcmk_off_action", "stop"),
            ("pcmk_on_timeout", "5"),
            ("pcmk_host_list", "n1"),
            ("pcmk_unknown", "kept"),
            ("provides", "unfencing"),
            ("Action", "reboot"),
            ("CRM_meta_timeout", "1"),
            ("crm_feature_set", "3"),
        ];
        assert_eq!(parameters(None, &device), "ip=1;pcmk_unknown=kept;action=stop;");
    }

    #[test]
    fn names_are_found_in_all_kinds_of_lists() {
        for (text, names) in [
            ("", ""),
            ("a b,c;d\te", "a b c d e"),
            ("a\nb\\nc", "a b c"),
            ("a,on,b\n\nOFF", "a b"),
            ("an invalid line\nb\na variable\\nc", "b c"),
            ("a/b c:d /e ä f", "a c f"),
            ("n-1.x_2", "n-1.x_2"),
        ] {
            assert_eq!(targets_in(text).iter().map(NodeName::as_str).collect::<Vec<_>>().join(" "), names, "{text:?}");
        }
    }
}
