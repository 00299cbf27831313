//! Parameters of a fence device that are for pacemaker, not for the agent.

use core_cib_model::values::parse_interval;
use core_types::{Change, Level, LogLine, Release, leading_integer};
use std::collections::{BTreeMap, btree_map::Entry};

/// Name of the parameter with the action, which pacemaker sets.
const ACTION: &str = "action";
/// Number of attempts to run an action.
const ATTEMPTS: u32 = 2;
/// What separates the entries of `pcmk_delay_base`.
const DELAY_SEPARATORS: [char; 3] = [';', ' ', '\t'];

/// How to find out which nodes a device can fence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HostCheck {
    /// `pcmk_host_list` and `pcmk_host_map` name them.
    StaticList,
    /// The agent lists them.
    DynamicList,
    /// The agent knows a node's status if it can fence the node.
    Status,
    /// It can fence all nodes.
    None,
}

impl HostCheck {
    /// Returns the value of `pcmk_host_check`.
    pub(crate) fn name(self) -> &'static str {
        match self {
            HostCheck::StaticList => "static-list",
            HostCheck::DynamicList => "dynamic-list",
            HostCheck::Status => "status",
            HostCheck::None => "none",
        }
    }

    /// Parses a value of `pcmk_host_check`.
    pub(crate) fn parse(name: &str) -> Option<HostCheck> {
        let all = [HostCheck::StaticList, HostCheck::DynamicList, HostCheck::Status, HostCheck::None];
        all.into_iter().find(|check| check.name().eq_ignore_ascii_case(name))
    }
}

/// A device's parameters.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Parameters(BTreeMap<String, String>);

impl Parameters {
    /// Creates the parameters of a device. Removes a configured `action`, which may become the default of
    /// `pcmk_off_action` and `pcmk_reboot_action`. Adds warnings about that to `lines`.
    pub(crate) fn new(mut all: BTreeMap<String, String>, device: &str, lines: &mut Vec<LogLine>) -> Parameters {
        let mut warn = |function, text| lines.push(LogLine::new(Level::Warning, function, text));
        if let Some(value) = all.remove(ACTION) {
            const FUNCTION: &str = "xml2device_params";
            let text = format!("{device} has 'action' parameter, which should never be specified in configuration");
            warn(FUNCTION, text);
            let replaced: &[&str] = match value.as_str() {
                "" => &[],
                "reboot" => {
                    warn(FUNCTION, "Ignoring action='reboot' (see stonith-action cluster property instead)".to_owned());
                    &[]
                }
                "off" => &["reboot"],
                _ => &["off", "reboot"],
            };
            for action in replaced {
                let name = format!("pcmk_{action}_action");
                match all.entry(name) {
                    Entry::Occupied(entry) => {
                        warn("map_action", format!("Ignoring action='{value}', see {} instead", entry.key()));
                    }
                    Entry::Vacant(entry) => {
                        warn("map_action", format!("Mapping action='{value}' to {}='{value}'", entry.key()));
                        entry.insert(value.clone());
                    }
                }
            }
        }
        Parameters(all)
    }

    /// Returns a parameter.
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// Returns all parameters.
    pub(crate) fn all(&self) -> &BTreeMap<String, String> {
        &self.0
    }

    /// Returns the parameter `pcmk_<action>_<what>`, where `what` is `action`, `timeout` or `retries`.
    fn of_action(&self, action: &str, what: &str) -> Option<&str> {
        self.get(&format!("pcmk_{action}_{what}"))
    }

    /// Returns the agent's name for an action.
    pub(crate) fn action<'a>(&'a self, action: &'a str) -> &'a str {
        self.of_action(action, "action").unwrap_or(action)
    }

    /// Returns an action's own timeout in seconds, or `None` if it is missing or does not start with a number. An
    /// unknown unit means seconds.
    pub(crate) fn timeout(&self, action: &str) -> Option<i32> {
        let text = self.of_action(action, "timeout")?;
        seconds(text).or_else(|| leading_number(text))
    }

    /// Returns how often an action may run (`pcmk_<action>_retries`): at least once, and twice by default.
    pub(crate) fn attempts(&self, action: &str) -> u32 {
        let text = self.of_action(action, "retries");
        text.map_or(ATTEMPTS, |text| leading_number(text).unwrap_or(0).max(1).unsigned_abs())
    }

    /// Returns how many actions may run at the same time (`pcmk_action_limit`), or `None` for any number. The default
    /// is 1.
    pub(crate) fn action_limit(&self) -> Option<usize> {
        match self.get("pcmk_action_limit").and_then(leading_number) {
            None | Some(0) => Some(1),
            Some(number) => usize::try_from(number).ok(),
        }
    }

    /// Returns the minimum and maximum delay in seconds before `target` is fenced.
    pub(crate) fn delays(&self, target: Option<&str>, release: Release) -> (i32, i32) {
        let base = self.get("pcmk_delay_base").map_or(0, |text| delay_for(text, target.unwrap_or_default(), release));
        let max = self.get("pcmk_delay_max").and_then(seconds).unwrap_or(0);
        (base, max)
    }

    /// Returns the seconds in the first entry of `pcmk_delay_base` that matches `target`, which is the one that upstream uses.
    pub(crate) fn first_delay(&self, target: &str, release: Release) -> Option<i32> {
        let (_, delay) = matching_delays(self.get("pcmk_delay_base")?, target, release).next()?;
        Some(seconds(delay).unwrap_or(0))
    }
}

/// Returns the names and delays in a `pcmk_delay_base` such as `n1:5;n2:3` that match `target`.
fn matching_delays<'a>(text: &'a str, target: &str, release: Release) -> impl Iterator<Item = (&'a str, &'a str)> {
    let needs_whole_name = release.has(Change::DelaysNeedWholeNames);
    text.split(DELAY_SEPARATORS).filter_map(|entry| entry.split_once(':')).filter(move |(name, delay)| {
        let compared = if needs_whole_name { Some(target) } else { target.get(..name.len()) };
        !name.is_empty() && !delay.is_empty() && compared.is_some_and(|compared| compared.eq_ignore_ascii_case(name))
    })
}

/// Returns the seconds for `target` in a `pcmk_delay_base` such as `5` or `n1:5;n2:3`; 0 if it has none.
fn delay_for(text: &str, target: &str, release: Release) -> i32 {
    // `n1` is also the start of `n10`, so the longest name wins, and the first among equal ones.
    let delay = match matching_delays(text, target, release).min_by_key(|(name, _)| std::cmp::Reverse(name.len())) {
        Some((_, delay)) => Some(delay),
        None if release.has(Change::DelaysNeedWholeNames) => Some(text.trim()),
        None => text.split(DELAY_SEPARATORS).find(|entry| !entry.is_empty()).filter(|entry| !entry.contains(':')),
    };
    delay.and_then(seconds).unwrap_or(0)
}

/// Parses the number at the start of a text, limited to the range of the result.
fn leading_number(text: &str) -> Option<i32> {
    let (number, _) = leading_integer(text)?;
    Some(i32::try_from(number).unwrap_or(if number < 0 { i32::MIN } else { i32::MAX }))
}

/// Parses a time such as `2min` into whole seconds; `None` if it is invalid.
fn seconds(text: &str) -> Option<i32> {
    parse_interval(text).and_then(|millis| i32::try_from(millis / 1000).ok())
}

/// Returns whether an action fences a node, unlike `on`.
pub(crate) fn is_fencing(action: &str) -> bool {
    matches!(action, "off" | "reboot" | "poweroff")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parameters(pairs: &[(&str, &str)]) -> Parameters {
        let all = pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        Parameters::new(all, "d", &mut Vec::new())
    }

    #[test]
    fn a_configured_action_replaces_those_that_fence() {
        for (action, off, reboot) in
            [("off", None, Some("off")), ("diag", Some("diag"), Some("diag")), ("reboot", None, None), ("", None, None)]
        {
            let parameters = parameters(&[("action", action)]);
            assert_eq!(parameters.get("pcmk_off_action"), off, "{action}");
            assert_eq!(parameters.get("pcmk_reboot_action"), reboot, "{action}");
            assert_eq!(parameters.get("action"), None);
        }
        let parameters = parameters(&[("action", "diag"), ("pcmk_off_action", "x")]);
        assert_eq!(parameters.action("off"), "x");
        assert_eq!(parameters.action("reboot"), "diag");
    }

    #[test]
    fn each_action_has_its_own_name_timeout_and_retries() {
        for action in ["reboot", "off", "on", "list", "monitor", "status"] {
            let names = ["action", "timeout", "retries"].map(|what| format!("pcmk_{action}_{what}"));
            let all = parameters(&[(&names[0], "other"), (&names[1], "7s"), (&names[2], "3")]);
            assert_eq!((all.action(action), all.timeout(action), all.attempts(action)), ("other", Some(7), 3));
            assert_eq!((all.action("diag"), all.timeout("diag"), all.attempts("diag")), ("diag", None, ATTEMPTS));
        }
    }

    #[test]
    fn a_delay_belongs_to_the_longest_start_of_the_name() {
        let base =
            |text: &str, target: &str| parameters(&[("pcmk_delay_base", text)]).delays(Some(target), Release::OLDEST).0;
        assert_eq!(base("5", "n1"), 5);
        assert_eq!(base("5s", "n1"), 5);
        assert_eq!(base("n1:3;n10:1s", "n1"), 3);
        assert_eq!(base("n1:3;n10:1s", "N10"), 1);
        assert_eq!(base("n1:3 n10:1s", "n10"), 1);
        assert_eq!(base("n1:3;n10:1s", "n2"), 0);
        assert_eq!(base("n1:3;n10:1s", "n1.example.com"), 3);
        assert_eq!(base("n1:3;n10:1s", "n10.example.com"), 1);
        assert_eq!(base("n1:;:2;site:4", "site-a"), 4);
        assert_eq!([base("5;n1:3", "n2"), base("n1:3;5", "n2")], [5, 0]);
    }

    #[test]
    fn later_releases_need_the_whole_name_for_a_delay() {
        let base = |release: &str| delay_for("n1:3", "n1.example.com", release.parse().unwrap());
        assert_eq!(["3.0.1", "3.0.2"].map(base), [3, 0]);
    }

    #[test]
    fn limits_and_timeouts_have_defaults() {
        let limit = |text: &str| parameters(&[("pcmk_action_limit", text)]).action_limit();
        assert_eq!([limit("0"), limit("3"), limit("-1"), limit("x")], [Some(1), Some(3), None, Some(1)]);
        let all = parameters(&[("pcmk_off_timeout", "2min"), ("pcmk_off_retries", "5"), ("pcmk_on_retries", "0")]);
        assert_eq!(all.timeout("off"), Some(120));
        assert_eq!(all.timeout("on"), None);
        assert_eq!(parameters(&[("pcmk_on_timeout", "90x")]).timeout("on"), Some(90));
        assert_eq!(parameters(&[("pcmk_on_retries", "x")]).attempts("on"), 1);
        assert_eq!(limit("3 "), Some(3));
        assert_eq!([all.attempts("off"), all.attempts("on"), all.attempts("list")], [5, 1, 2]);
    }
}
