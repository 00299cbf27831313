//! Parameters of a fence device that are for Pacemaker, not for the agent. Each has one typed key or method here.

use super::{
    delays::{DelayBase, Delays},
    targets::{parse_plain_ports, parse_ports},
};
use core_agents::targets_in;
use core_cib_model::values::{FenceAction, Key, NodeName, parse_count, parse_interval, whole_seconds};
use core_types::{Change, Level, LogLine, Release, leading_integer};
use std::{
    collections::{BTreeMap, btree_map::Entry},
    time::Duration,
};

/// Name of the parameter with the action, which Pacemaker sets.
const ACTION: &str = "action";
/// Number of attempts to run an action.
const ATTEMPTS: u32 = 2;

/// The nodes that the device can fence.
pub(crate) const HOST_LIST: Key<Option<Vec<NodeName>>> = Key::new("pcmk_host_list", |text, _| text.map(targets_in));

/// Nodes with their ports.
pub(super) const HOST_MAP: Key<Option<Vec<(NodeName, String)>>> = Key::new("pcmk_host_map", |text, release| {
    text.map(if release.has(Change::PlainHostMaps) { parse_plain_ports } else { parse_ports })
});

/// How to find out which nodes it can fence, or why that is not possible.
pub(super) const HOST_CHECK: Key<Option<Result<HostCheck, String>>> = Key::new("pcmk_host_check", |text, _| {
    text.map(|name| HostCheck::parse(name).ok_or_else(|| format!("Invalid value for pcmk_host_check: {name}")))
});

/// How many actions may run at the same time; `None` for any number.
pub(crate) const ACTION_LIMIT: Key<Option<usize>> =
    Key::new("pcmk_action_limit", |text, _| match text.and_then(leading_integer) {
        None | Some((0, _)) => Some(1),
        Some((number, _)) => usize::try_from(number).ok(),
    });

/// The fixed delays before nodes are fenced.
pub(crate) const DELAY_BASE: Key<DelayBase> =
    Key::new("pcmk_delay_base", |text, release| DelayBase::parse(text.unwrap_or_default(), release));

/// The limit of the delay with its random part; `None` if there is no such part.
const DELAY_MAX: Key<Option<Duration>> =
    Key::new("pcmk_delay_max", |text, release| whole_seconds(parse_interval(text?, release)?));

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
    fn parse(name: &str) -> Option<HostCheck> {
        let all = [HostCheck::StaticList, HostCheck::DynamicList, HostCheck::Status, HostCheck::None];
        all.into_iter().find(|check| check.name().eq_ignore_ascii_case(name))
    }
}

/// A device's parameters, as one release reads them.
#[derive(Clone, Debug)]
pub(crate) struct Parameters {
    all: BTreeMap<String, String>,
    release: Release,
}

impl Parameters {
    /// Creates the parameters of a device. Removes a configured `action`, which may become the default of
    /// `pcmk_off_action` and `pcmk_reboot_action`. Adds warnings about that to `lines`.
    pub(crate) fn new(
        mut all: BTreeMap<String, String>,
        device: &str,
        release: Release,
        lines: &mut Vec<LogLine>,
    ) -> Parameters {
        const FUNCTION: &str = "xml2device_params";
        let Some(value) = all.remove(ACTION) else { return Parameters { all, release } };

        let mut warn = |function, text| lines.push(LogLine::new(Level::Warning, function, text));
        warn(FUNCTION, format!("{device} has 'action' parameter, which should never be specified in configuration"));

        let replaced: &[FenceAction] = match FenceAction::of(&value) {
            _ if value.is_empty() => &[],
            FenceAction::Reboot => {
                warn(FUNCTION, "Ignoring action='reboot' (see stonith-action cluster property instead)".to_owned());
                &[]
            }
            FenceAction::Off => &[FenceAction::Reboot],
            _ => &[FenceAction::Off, FenceAction::Reboot],
        };

        for action in replaced {
            match all.entry(format!("pcmk_{action}_action")) {
                Entry::Occupied(entry) => {
                    warn("map_action", format!("Ignoring action='{value}', see {} instead", entry.key()));
                }
                Entry::Vacant(entry) => {
                    warn("map_action", format!("Mapping action='{value}' to {}='{value}'", entry.key()));
                    entry.insert(value.clone());
                }
            }
        }
        Parameters { all, release }
    }

    /// Returns the value of one of Pacemaker's parameters.
    pub(crate) fn get<T>(&self, key: Key<T>) -> T {
        key.get(&self.all, self.release)
    }

    /// Returns the text of any parameter.
    pub(crate) fn text(&self, name: &str) -> Option<&str> {
        self.all.get(name).map(String::as_str)
    }

    /// Returns all parameters.
    pub(crate) fn all(&self) -> &BTreeMap<String, String> {
        &self.all
    }

    /// Returns the parameter `pcmk_<action>_<what>`, where `what` is `action`, `timeout` or `retries`.
    fn of_action(&self, action: &FenceAction, what: &str) -> Option<&str> {
        self.text(&format!("pcmk_{action}_{what}"))
    }

    /// Returns the action that the agent gets in place of this one.
    pub(crate) fn action(&self, action: &FenceAction) -> FenceAction {
        self.of_action(action, "action").map_or_else(|| action.clone(), FenceAction::of)
    }

    /// Returns an action's own timeout in whole seconds; `None` if it is missing, invalid or 0. An unknown unit means seconds.
    pub(crate) fn timeout(&self, action: &FenceAction) -> Option<Duration> {
        let text = self.of_action(action, "timeout")?;
        let without_unit = || Duration::from_secs(parse_count(text).into());
        whole_seconds(parse_interval(text, self.release).unwrap_or_else(without_unit))
    }

    /// Returns how often an action may run (`pcmk_<action>_retries`): at least once, and twice by default.
    pub(crate) fn attempts(&self, action: &FenceAction) -> u32 {
        self.of_action(action, "retries").map_or(ATTEMPTS, |text| parse_count(text).max(1))
    }

    /// Returns the delays before `target` is fenced.
    pub(crate) fn delays(&self, target: Option<&str>) -> Delays {
        Delays { base: self.get(DELAY_BASE).of(target.unwrap_or_default()), max: self.get(DELAY_MAX) }
    }
}

/// Returns the action whose timeout a parameter is, if it is one.
pub(crate) fn action_with_timeout(name: &str) -> Option<FenceAction> {
    name.strip_prefix("pcmk_")?.strip_suffix("_timeout").map(FenceAction::of)
}

/// Returns whether a device's parameter is a valid time, if the fencer expects one there.
#[must_use]
pub fn is_readable(name: &str, value: &str, release: Release) -> bool {
    if name == DELAY_BASE.name && value.contains(':') {
        return DelayBase::parse(value, release).is_readable();
    }

    let is_time = [DELAY_BASE.name, DELAY_MAX.name].contains(&name) || action_with_timeout(name).is_some();
    !is_time || value.is_empty() || parse_interval(value, release).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parameters(pairs: &[(&str, &str)]) -> Parameters {
        let all = pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        Parameters::new(all, "d", Release::OLDEST, &mut Vec::new())
    }

    #[test]
    fn a_configured_action_replaces_those_that_fence() {
        for (action, off, reboot) in
            [("off", None, Some("off")), ("diag", Some("diag"), Some("diag")), ("reboot", None, None), ("", None, None)]
        {
            let parameters = parameters(&[("action", action)]);
            assert_eq!(parameters.text("pcmk_off_action"), off, "{action}");
            assert_eq!(parameters.text("pcmk_reboot_action"), reboot, "{action}");
            assert_eq!(parameters.text("action"), None);
        }
        let parameters = parameters(&[("action", "diag"), ("pcmk_off_action", "x")]);
        assert_eq!(parameters.action(&FenceAction::Off).name(), "x");
        assert_eq!(parameters.action(&FenceAction::Reboot).name(), "diag");
    }

    #[test]
    fn each_action_has_its_own_name_timeout_and_retries() {
        for action in ["reboot", "off", "on", "list", "monitor", "status"] {
            let names = ["action", "timeout", "retries"].map(|what| format!("pcmk_{action}_{what}"));
            let all = parameters(&[(&names[0], "other"), (&names[1], "7s"), (&names[2], "3")]);
            let settings = |name| {
                let action = FenceAction::of(name);
                (all.action(&action), all.timeout(&action), all.attempts(&action))
            };
            assert_eq!(settings(action), (FenceAction::of("other"), Some(Duration::from_secs(7)), 3));
            assert_eq!(settings("diag"), (FenceAction::of("diag"), None, ATTEMPTS));
        }
    }

    #[test]
    fn a_delay_belongs_to_the_longest_start_of_the_name() {
        let base =
            |text: &str, target: &str| parameters(&[("pcmk_delay_base", text)]).delays(Some(target)).base.as_secs();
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
        let base = |release: &str| DelayBase::parse("n1:3", release.parse().unwrap()).of("n1.example.com").as_secs();
        assert_eq!(["3.0.1", "3.0.2"].map(base), [3, 0]);
    }

    #[test]
    fn limits_and_timeouts_have_defaults() {
        let limit = |text: &str| parameters(&[("pcmk_action_limit", text)]).get(ACTION_LIMIT);
        assert_eq!([limit("0"), limit("3"), limit("-1"), limit("x")], [Some(1), Some(3), None, Some(1)]);
        let all = parameters(&[("pcmk_off_timeout", "2min"), ("pcmk_off_retries", "5"), ("pcmk_on_retries", "0")]);
        assert_eq!(all.timeout(&FenceAction::Off), Some(Duration::from_mins(2)));
        assert_eq!(all.timeout(&FenceAction::On), None);
        assert_eq!(parameters(&[("pcmk_on_timeout", "90x")]).timeout(&FenceAction::On), Some(Duration::from_secs(90)));
        assert_eq!(parameters(&[("pcmk_on_retries", "x")]).attempts(&FenceAction::On), 1);
        assert_eq!(limit("3 "), Some(3));
        assert_eq!(
            [all.attempts(&FenceAction::Off), all.attempts(&FenceAction::On), all.attempts(&FenceAction::List)],
            [5, 1, 2]
        );
    }
}
