//! What the configuration says about an operation: its timeout and other meta-attributes, and what happens if it fails.

use crate::{DefinitionId, Operation, Role, RscFlags, RscId, Status, Task};
use core_rules::{Context, sets_in};
use core_types::leading_integer;
use core_values::{DateTime, parse_millis};
use rustc_hash::FxHashMap;
use std::{collections::BTreeMap, sync::Arc};

/// Timeout of operations without one, in milliseconds.
const DEFAULT_TIMEOUT: i64 = 20_000;

/// The reaction to a failed operation (`enum action_fail_response`), from the least to the most severe.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum OnFail {
    /// The result is treated as if it were the expected one.
    #[default]
    Ignore,
    /// The instance is demoted.
    Demote,
    /// The resource restarts.
    Recover,
    /// The connection to a remote node is established again, after fencing the node if possible.
    ResetRemote,
    /// The container of the resource restarts.
    RestartContainer,
    /// The resource moves to another node.
    Migrate,
    /// The resource is left to an administrator.
    Block,
    /// The resource stops.
    Stop,
    /// All resources leave the node.
    Standby,
    /// The node is fenced.
    Fence,
}

/// The settings of an operation.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// Meta-attributes with all defaults.
    pub meta: Arc<BTreeMap<String, String>>,
    /// See [`OnFail`].
    pub on_fail: OnFail,
    /// The role of the resource after a failure.
    pub role_after_failure: Role,
}

/// Meta-attributes of operations by definition, name, interval and task.
pub(crate) type OperationMeta = FxHashMap<(DefinitionId, String, u32, Task), Arc<BTreeMap<String, String>>>;

/// Returns whether an operation checks once whether a resource is active (`pcmk_is_probe()`).
#[must_use]
pub fn is_probe(task: &str, interval: u32) -> bool {
    interval == 0 && task == "monitor"
}

impl Status {
    /// Returns the configured operation with a name and an interval in milliseconds (`find_rsc_op_entry_helper()`).
    /// Falls back to `migrate` for migrations and to `notify` for notifications.
    #[must_use]
    pub fn find_operation(&self, rsc: RscId, name: &str, interval: u32, with_disabled: bool) -> Option<&Operation> {
        let operations = &self.definition(rsc).operations;
        let find = |name: &str, interval| {
            operations.iter().find(|operation| {
                operation.interval == interval
                    && operation.name.eq_ignore_ascii_case(name)
                    && (operation.is_enabled || with_disabled)
            })
        };
        find(name, interval).or_else(|| match name {
            "migrate_to" | "migrate_from" => find("migrate", 0),
            _ if name.contains("_notify_") => find("notify", 0),
            _ => None,
        })
    }

    /// Returns the enabled monitor with the shortest interval (`find_min_interval_mon()`).
    fn most_frequent_monitor(&self, rsc: RscId) -> Option<&Operation> {
        let operations = self.definition(rsc).operations.iter();
        let monitors = operations.filter(|operation| {
            operation.is_enabled && operation.interval > 0 && operation.name.eq_ignore_ascii_case("monitor")
        });
        monitors.min_by_key(|operation| operation.interval)
    }

    /// Returns the settings of an operation (`unpack_operation()`). `name` is the name in its key, which differs from the task if
    /// the operation is being cancelled.
    #[must_use]
    pub fn operation_settings(&self, rsc: RscId, name: &str, interval: u32, task: &Task) -> Settings {
        let configured = self.find_operation(rsc, name, interval, true);
        let meta = self.operation_meta(rsc, name, interval, task);
        let mut settings = Settings { meta, ..Settings::default() };
        self.set_on_fail(rsc, configured, interval, task, &mut settings);
        settings
    }

    /// Returns the meta-attributes of an operation. Resources with the same definition share them.
    pub(crate) fn operation_meta(
        &self,
        rsc: RscId,
        name: &str,
        interval: u32,
        task: &Task,
    ) -> Arc<BTreeMap<String, String>> {
        let key = (self[rsc].definition, name.to_owned(), interval, task.clone());
        if let Some(known) = self.operation_meta.borrow().get(&key) {
            return known.clone();
        }
        let meta = Arc::new(self.read_operation_meta(rsc, name, interval, task));
        self.operation_meta.borrow_mut().insert(key, meta.clone());
        meta
    }

    /// Computes an operation's meta-attributes from `op_defaults` and its configuration, with times in milliseconds. A
    /// probe's default timeout is that of the most frequent monitor. A fence device's start and probe prefer
    /// `pcmk_monitor_timeout`.
    fn read_operation_meta(&self, rsc: RscId, name: &str, interval: u32, task: &Task) -> BTreeMap<String, String> {
        let cib = &self.input.cib;
        let definition = self.definition(rsc);
        let configured = self.find_operation(rsc, name, interval, true);
        let is_probe = is_probe(task.name(), interval);
        let context = Context {
            agent: Some(definition.rule_agent()),
            operation: Some((task.name(), interval)),
            next_change: Some(&self.next_change),
            ..Context::at(&self.input.now)
        };
        let mut meta = BTreeMap::new();
        if let Some(defaults) = self.input.section("op_defaults") {
            context.merge_sets(cib, &sets_in(cib, defaults, "meta_attributes", ""), false, &mut meta);
        }
        let mut set = |name: &str, value: &str| drop(meta.insert(name.to_owned(), value.to_owned()));
        if let Some(timeout) = self.most_frequent_monitor(rsc).and_then(|monitor| monitor.attribute("timeout"))
            && is_probe
        {
            set("timeout", timeout);
        }
        if let Some(configured) = configured {
            if let Some(element) = configured.element {
                context.merge_sets(cib, &sets_in(cib, element, "meta_attributes", ""), true, &mut meta);
            }
            meta.extend(configured.attributes.iter().cloned());
        }
        meta.remove("id");
        meta.remove("interval");
        if interval > 0 {
            meta.insert("interval".to_owned(), interval.to_string());
        }
        if definition.is_of_class("stonith")
            && (is_probe || *task == Task::Start)
            && let Some(timeout) = self.parameters(rsc, None).get("pcmk_monitor_timeout")
        {
            meta.insert("timeout".to_owned(), timeout.clone());
        }
        let timeout = meta.get("timeout").and_then(|timeout| parse_millis(timeout)).filter(|timeout| *timeout >= 0);
        meta.insert("timeout".to_owned(), timeout.unwrap_or(DEFAULT_TIMEOUT).to_string());
        set_start_delay(&mut meta, interval, &self.input.now);
        meta
    }

    /// Returns the `on-fail` value in lower case; `None` if it is missing or not allowed for the task
    /// (`unpack_operation_on_fail()`). A demotion without one uses that of the promoted role's monitor. Deleting
    /// history always uses `ignore`.
    fn valid_on_fail(
        &self,
        rsc: RscId,
        configured: Option<&Operation>,
        task: &Task,
        value: Option<&str>,
    ) -> Option<String> {
        let recurs_promoted = |operation: &Operation| {
            operation.name.eq_ignore_ascii_case("monitor")
                && operation.attribute("role").and_then(Role::parse) == Some(Role::Promoted)
                && operation.interval > 0
        };
        let value = value.map(str::to_ascii_lowercase);
        match (task, value.as_deref()) {
            (Task::Stop, Some("standby" | "demote" | "stop")) => None,
            (Task::Demote, None) => {
                // a demotion is treated like the monitor of the promoted role
                let reactions = self.definition(rsc).operations.iter().filter_map(|operation| {
                    let reaction = operation.attribute("on-fail")?.to_ascii_lowercase();
                    (operation.is_enabled && recurs_promoted(operation) && reaction != "demote").then_some(reaction)
                });
                reactions.into_iter().next()
            }
            (Task::DeleteHistory, _) => Some("ignore".to_owned()),
            (_, Some("demote")) => value.filter(|_| {
                configured.is_some_and(|operation| {
                    operation.name.eq_ignore_ascii_case("promote") || recurs_promoted(operation)
                })
            }),
            _ => value,
        }
    }

    /// Sets `on_fail` and `role_after_failure` in `settings` from its meta-attributes, or to the defaults for the task
    /// and resource. `configured` is the operation in the configuration, if any.
    fn set_on_fail(
        &self,
        rsc: RscId,
        configured: Option<&Operation>,
        interval: u32,
        task: &Task,
        settings: &mut Settings,
    ) {
        let resource = &self[rsc];
        let is_managed = resource.is(RscFlags::MANAGED);
        let value = settings.meta.get("on-fail").map(String::as_str);
        let value = self.valid_on_fail(rsc, configured, task, value);
        let mut role = Role::Unknown;
        let mut reaction = match value.as_deref() {
            Some("block") => {
                Arc::make_mut(&mut settings.meta).insert("on-fail".to_owned(), "block".to_owned());
                Some(OnFail::Block)
            }
            Some("fence") if self.options.fencing_enabled => Some(OnFail::Fence),
            Some("fence" | "stop") => {
                role = Role::Stopped;
                Some(OnFail::Stop)
            }
            Some("standby") => Some(OnFail::Standby),
            Some("ignore" | "nothing") => Some(OnFail::Ignore),
            Some("migrate") => Some(OnFail::Migrate),
            Some("restart") => Some(OnFail::Recover),
            Some("restart-container") => resource.container.map(|_| OnFail::RestartContainer),
            Some("demote") => Some(OnFail::Demote),
            _ => None,
        };
        let is_start_or_probe = *task == Task::Start || is_probe(task.name(), interval);
        if reaction.is_none() && resource.container.is_some() {
            reaction = Some(OnFail::RestartContainer);
        } else if (reaction.is_none() || !is_managed) && !is_start_or_probe && self.is_remote_connection(rsc) {
            if !is_managed || resource.reconnect_interval > 0 {
                role = Role::Stopped;
            }
            reaction = Some(if is_managed { OnFail::ResetRemote } else { OnFail::Stop });
        }
        settings.on_fail = reaction.unwrap_or(match task {
            Task::Stop if self.options.fencing_enabled => OnFail::Fence,
            Task::Stop => OnFail::Block,
            _ => OnFail::Recover,
        });
        if role == Role::Unknown && configured.is_some() {
            role = settings.meta.get("role_after_failure").and_then(|role| Role::parse(role)).unwrap_or_default();
        }
        settings.role_after_failure = match role {
            Role::Unknown if *task == Task::Promote => Role::Unpromoted,
            Role::Unknown => Role::Started,
            role => role,
        };
    }

    /// Returns the parameters that only this operation gets (`unpack_action_node_attributes()`).
    #[must_use]
    pub fn operation_parameters(
        &self,
        rsc: RscId,
        name: &str,
        interval: u32,
        node: crate::NodeId,
    ) -> BTreeMap<String, String> {
        let mut found = BTreeMap::new();
        let element = self.find_operation(rsc, name, interval, true).and_then(|operation| operation.element);
        if let Some(element) = element {
            let cib = &self.input.cib;
            let context = Context {
                node: Some(&self[node].attributes),
                next_change: Some(&self.next_change),
                ..Context::at(&self.input.now)
            };
            context.merge_sets(cib, &sets_in(cib, element, "instance_attributes", ""), false, &mut found);
        }
        found
    }
}

/// Sets the delay before a recurring operation runs for the first time, in milliseconds. An `interval-origin` makes it run in
/// step with a time.
fn set_start_delay(meta: &mut BTreeMap<String, String>, interval: u32, now: &DateTime) {
    let delay = match (meta.get("start-delay"), meta.get("interval-origin")) {
        (Some(delay), _) => parse_millis(delay).unwrap_or(0).max(0),
        (None, Some(origin)) if interval >= 1000 => {
            let Some(origin) = DateTime::parse(origin, now) else { return };
            let interval = i64::from(interval / 1000);
            let passed = (now.timestamp() - origin.timestamp()) % interval;
            (if passed <= 0 { -passed } else { interval - passed }) * 1000
        }
        _ => return,
    };
    meta.insert("start-delay".to_owned(), delay.to_string());
}

/// Parses a number (`pcmk__scan_min_int()`). Returns `minimum` if the text is missing, invalid or a smaller number.
#[must_use]
pub fn parse_at_least(text: Option<&str>, minimum: i32) -> i32 {
    let number = text.and_then(leading_integer).map_or(i64::from(minimum), |(number, _)| number);
    i32::try_from(number.max(minimum.into())).unwrap_or(i32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operations_run_in_step_with_their_origin() {
        let now = DateTime::from_timestamp(1_000_000);
        for (passed, delay) in [(0, "0"), (10, "50000"), (59, "1000"), (60, "0"), (-10, "10000")] {
            let origin = DateTime::from_timestamp(1_000_000 - passed);
            let seconds = origin.seconds();
            let text = format!("{} {:02}:{:02}:{:02}Z", origin.date(), seconds / 3600, seconds / 60 % 60, seconds % 60);
            let mut meta = [("interval-origin".to_owned(), text)].into();
            set_start_delay(&mut meta, 60_000, &now);
            assert_eq!(meta["start-delay"], delay, "{passed} seconds");
        }
    }
}
