//! Fence agents: their parameters, and the names in their output (`st_actions.c`, `stonith__parse_targets()`, `agents.c`).

use std::collections::BTreeMap;

/// Directory of fence agents.
pub const FENCE_AGENTS: &str = "/usr/sbin";
/// Beginning of their names.
pub const FENCE_PREFIX: &str = "fence_";
/// Agent that runs a Linux-HA plugin, which its parameter `plugin` names.
pub const PLUGIN_AGENT: &str = "fence_legacy";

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

/// Returns whether a parameter of a device is for pacemaker and not for the agent (`pcmk_stonith_param()`).
#[must_use]
pub fn is_pacemaker_parameter(name: &str) -> bool {
    let of_action = || name.strip_prefix("pcmk_")?.split_once('_').map(|(_, setting)| setting);
    PACEMAKER_PARAMETERS.contains(&name) || matches!(of_action(), Some("action" | "timeout" | "retries"))
}

/// An action of a fence agent.
#[derive(Clone, Copy, Debug)]
pub struct FenceAction<'a> {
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

impl FenceAction<'_> {
    /// Returns the parameters that the agent reads from standard input: the action, the target, and those of `device`
    /// that are not for pacemaker. `ports` maps node names to the device's names for them (`pcmk_host_map`).
    #[must_use]
    pub fn parameters(
        &self,
        device: &BTreeMap<String, String>,
        ports: &BTreeMap<String, String>,
    ) -> BTreeMap<String, String> {
        let setting = |name: &str| device.get(name).map(String::as_str);
        let action = setting(&format!("pcmk_{}_action", self.action)).unwrap_or(self.action);
        let mut parameters = BTreeMap::from([("action".to_owned(), action.to_owned())]);
        if let Some(node_id) = self.node_id.filter(|_| self.target.is_some()) {
            parameters.insert("nodeid".to_owned(), node_id.to_string());
        }
        parameters.extend(self.target.map(|target| ("nodename".to_owned(), target.to_owned())));
        let for_agent = device.iter().filter(|(name, _)| is_for_agent(name));
        parameters.extend(for_agent.map(|(name, value)| (name.clone(), value.clone())));
        let host_argument = setting(HOST_ARGUMENT).unwrap_or(self.host_argument);
        let is_wanted = self.agent != PLUGIN_AGENT && !host_argument.eq_ignore_ascii_case("none");
        if let Some(target) = self.target.filter(|_| is_wanted)
            && setting(host_argument).is_none_or(|value| value.eq_ignore_ascii_case("dynamic"))
        {
            let port = ports.get(target).map_or(target, String::as_str);
            parameters.insert(host_argument.to_owned(), port.to_owned());
        }
        parameters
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
pub fn targets_in(text: &str) -> Vec<String> {
    let lines = text.split('\n').flat_map(|line| line.split("\\n"));
    let lines = lines.filter(|line| !line.contains("invalid") && !line.contains("variable"));
    let is_separator = |character: char| character.is_ascii_whitespace() || ",;\u{b}".contains(character);
    let is_usual = |character: char| character.is_ascii_alphanumeric() || "_-.".contains(character);
    lines
        .flat_map(|line| line.split(is_separator))
        .map(|word| &word[..word.find(|character| !is_usual(character)).unwrap_or(word.len())])
        .filter(|name| !name.is_empty() && !["on", "off"].iter().any(|state| name.eq_ignore_ascii_case(state)))
        .map(str::to_owned)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn map(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    fn parameters(target: Option<&str>, device: &[(&str, &str)]) -> String {
        let action = FenceAction { agent: "fence_x", action: "off", target, node_id: Some(5), host_argument: "port" };
        let parameters = action.parameters(&map(device), &map(&[("n2", "7")]));
        parameters.iter().map(|(name, value)| format!("{name}={value};")).collect()
    }

    #[test]
    fn agents_get_the_target_in_several_ways() {
        assert_eq!(parameters(None, &[]), "action=off;");
        assert_eq!(parameters(Some("n1"), &[]), "action=off;nodeid=5;nodename=n1;port=n1;");
        assert_eq!(parameters(Some("n2"), &[("nodename", "x")]), "action=off;nodeid=5;nodename=x;port=7;");
        assert_eq!(parameters(Some("n2"), &[("port", "3")]), "action=off;nodeid=5;nodename=n2;port=3;");
        assert_eq!(parameters(Some("n2"), &[("port", "Dynamic")]), "action=off;nodeid=5;nodename=n2;port=7;");
        assert_eq!(parameters(Some("n2"), &[(HOST_ARGUMENT, "a")]), "a=7;action=off;nodeid=5;nodename=n2;");
        assert_eq!(parameters(Some("n2"), &[(HOST_ARGUMENT, "None")]), "action=off;nodeid=5;nodename=n2;");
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
        assert_eq!(parameters(None, &device), "action=stop;ip=1;pcmk_unknown=kept;");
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
            assert_eq!(targets_in(text).join(" "), names, "{text:?}");
        }
    }
}
