//! What the configuration says about an operation: its timeout and other meta-attributes, and what happens if it fails.

mod on_fail;

pub use on_fail::OnFail;

use crate::{DefinitionId, NodeIndex, Operation, Role, RscId, Status, Task};
use core_cib_model::{
    rules::{Context, sets_in},
    values::{DateTime, parse_millis, parse_timeout},
};
use core_types::Change;
use on_fail::Failing;
use rustc_hash::FxHashMap;
use std::{
    cell::{OnceCell, RefCell},
    collections::BTreeMap,
    sync::Arc,
    time::Duration,
};

/// Timeout of operations without one.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(20);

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

impl Settings {
    /// Returns the operation's timeout.
    #[must_use]
    pub fn timeout(&self) -> Duration {
        // The meta-attributes are in the form for the graph: `read_meta` has written milliseconds.
        let millis = self.meta.get("timeout").and_then(|millis| millis.parse().ok());
        millis.map_or(DEFAULT_TIMEOUT, Duration::from_millis)
    }
}

pub use core_agents::is_probe;

/// The meta-attributes of operations by definition, name, interval, task and node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cache {
    meta: RefCell<FxHashMap<CacheKey, Meta>>,
    /// Whether any meta-attribute depends on a node. If none does, all nodes share their entries.
    has_node_rules: OnceCell<bool>,
}

type CacheKey = (DefinitionId, String, u32, Task, Option<NodeIndex>);
type Meta = Arc<BTreeMap<String, String>>;

/// The operations of one resource. In all methods, `name` is the name in an action's key and `interval` is in milliseconds.
/// The name differs from the task if the operation is being cancelled.
#[derive(Clone, Copy, Debug)]
pub struct Operations<'a> {
    status: &'a Status,
    rsc: RscId,
    /// The node whose attributes the rules of meta-attributes see.
    node: Option<NodeIndex>,
}

impl Status {
    /// Returns the operations of a resource.
    #[must_use]
    pub fn operations(&self, rsc: RscId) -> Operations<'_> {
        Operations { status: self, rsc, node: None }
    }

    /// Returns whether the release applies node expressions to operations, and the configuration may have some.
    fn has_node_rules(&self) -> bool {
        if !self.has(Change::NodeRulesInOperations) || self.has(Change::StrictRulesInSets) {
            return false;
        }
        let cib = &self.input.cib;
        let sections = ["op_defaults", "resources"].into_iter().filter_map(|name| self.input.section(name));
        sections.flat_map(|section| cib.walk(section).nodes()).any(|element| cib.is_named(element, "expression"))
    }
}

impl<'a> Operations<'a> {
    /// Returns the operations as they run on a node.
    #[must_use]
    pub fn on(self, node: Option<NodeIndex>) -> Operations<'a> {
        let has_node_rules = *self.status.operations.has_node_rules.get_or_init(|| self.status.has_node_rules());
        if has_node_rules { Operations { node, ..self } } else { self }
    }

    /// Returns the settings of an operation.
    #[must_use]
    pub fn settings(self, name: &str, interval: u32, task: &Task) -> Settings {
        let mut meta = self.meta(name, interval, task);
        let failing =
            Failing { status: self.status, rsc: self.rsc, task, interval, configured: self.find(name, interval, true) };
        let wish = failing.configured_reaction(&meta);
        let passed = match self.status.has(Change::EffectiveOnFailIsPassed) {
            true => failing.effective_text(&meta),
            false if wish == Some(OnFail::Block) => Some("block"),
            false => meta.get("on-fail").map(String::as_str),
        };
        if passed != meta.get("on-fail").map(String::as_str) {
            match passed.map(str::to_owned) {
                Some(text) => Arc::make_mut(&mut meta).insert("on-fail".to_owned(), text),
                None => Arc::make_mut(&mut meta).remove("on-fail"),
            };
        }
        let on_fail = failing.reaction(wish);
        Settings { on_fail, role_after_failure: failing.role_afterwards(on_fail, &meta), meta }
    }

    /// Returns the meta-attributes of an operation. Resources with the same definition share them.
    pub(crate) fn meta(self, name: &str, interval: u32, task: &Task) -> Meta {
        let key = (self.status[self.rsc].definition, name.to_owned(), interval, task.clone(), self.node);
        let mut cache = self.status.operations.meta.borrow_mut();
        cache.entry(key).or_insert_with(|| Arc::new(self.read_meta(name, interval, task))).clone()
    }

    /// Returns the configured operation with a name and an interval in milliseconds.
    /// Falls back to `migrate` for migrations and to `notify` for notifications.
    #[must_use]
    pub fn find(self, name: &str, interval: u32, with_disabled: bool) -> Option<&'a Operation> {
        let operations = &self.status.resources.definition(self.rsc).operations;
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

    /// Returns the enabled monitor with the shortest interval.
    fn most_frequent_monitor(self) -> Option<&'a Operation> {
        let operations = self.status.resources.definition(self.rsc).operations.iter();
        let monitors = operations.filter(|operation| {
            operation.is_enabled && operation.interval > 0 && operation.name.eq_ignore_ascii_case("monitor")
        });
        monitors.min_by_key(|operation| operation.interval)
    }

    /// Computes an operation's meta-attributes from `op_defaults` and its configuration, with times in milliseconds. A
    /// probe's default timeout is that of the most frequent monitor. A fence device's start and probe prefer
    /// `pcmk_monitor_timeout`.
    fn read_meta(self, name: &str, interval: u32, task: &Task) -> BTreeMap<String, String> {
        let cib = &self.status.input.cib;
        let definition = self.status.resources.definition(self.rsc);
        let configured = self.find(name, interval, true);
        let is_probe = is_probe(task.name(), interval);
        let context = Context {
            agent: Some(definition.rule_agent()),
            node: self.node.map(|node| &self.status[node].attributes),
            operation: Some((task.name(), interval)),
            ..self.status.rule_context()
        };
        let mut meta = BTreeMap::new();
        if let Some(defaults) = self.status.input.section("op_defaults") {
            context.merge_sets(cib, &sets_in(cib, defaults, "meta_attributes", ""), false, &mut meta);
        }
        let mut set = |name: &str, value: &str| drop(meta.insert(name.to_owned(), value.to_owned()));
        if let Some(timeout) = self.most_frequent_monitor().and_then(|monitor| monitor.attribute("timeout"))
            && is_probe
        {
            set("timeout", timeout);
        }
        if let Some(configured) = configured {
            if let Some(element) = configured.element {
                let sets = sets_in(cib, element, "meta_attributes", "");
                context.override_with_sets(cib, sets, self.status.input.release, &mut meta);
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
            && let Some(timeout) = self.status.parameters(self.rsc, None).get("pcmk_monitor_timeout")
        {
            meta.insert("timeout".to_owned(), timeout.clone());
        }
        let timeout = match meta.get("timeout").and_then(|timeout| parse_timeout(timeout)) {
            Some(Duration::ZERO) if self.status.has(Change::ZeroTimeoutIsDefault) => DEFAULT_TIMEOUT,
            timeout => timeout.unwrap_or(DEFAULT_TIMEOUT),
        };
        meta.insert("timeout".to_owned(), timeout.as_millis().to_string());
        set_start_delay(&mut meta, interval, &self.status.input.now);
        meta
    }

    /// Returns the parameters that only this operation gets.
    #[must_use]
    pub fn parameters(self, name: &str, interval: u32, node: NodeIndex) -> BTreeMap<String, String> {
        let mut found = BTreeMap::new();
        let element = self.find(name, interval, true).and_then(|operation| operation.element);
        if let Some(element) = element {
            let cib = &self.status.input.cib;
            let context = Context { node: Some(&self.status[node].attributes), ..self.status.rule_context() };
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

    #[test]
    fn timeouts_depend_on_nodes_only_from_2_1_7_to_3_0() {
        let text = "<cib><configuration><nodes><node id='1' uname='slow'/><node id='2' uname='fast'/></nodes>
            <resources><primitive id='r' class='lsb' type='t'/></resources>
            <op_defaults><meta_attributes id='m'>
              <rule id='u'><expression id='e' attribute='#uname' operation='eq' value='slow'/></rule>
              <nvpair id='p' name='timeout' value='90s'/>
            </meta_attributes></op_defaults></configuration><status/></cib>";
        for (release, on_slow) in [("2.1.6", "20000"), ("2.1.7", "90000"), ("3.0.0", "20000")] {
            let cib = core_xml::Document::parse(text, core_xml::Limits::default()).unwrap();
            let status = Status::read(crate::Input::new(cib, DateTime::EPOCH, release.parse().unwrap()));
            let operations = status.operations(status.resources.ids().next().unwrap());
            let timeout =
                |node| operations.on(status.nodes.find(node)).meta("start", 0, &Task::Start)["timeout"].clone();
            assert_eq!(["slow", "fast"].map(timeout), [on_slow, "20000"], "{release}");
        }
    }
}
