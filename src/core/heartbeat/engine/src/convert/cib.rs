//! Writes the CIB.
//!
//! It has two locks. `maintenance-mode` prevents all actions and fencing while Heartbeat still runs. The default
//! `is-managed=false` then protects the groups while fence devices and pings start, whose first results could move them.

use crate::config::{Config, Failback};
use crate::convert::leftovers::ping_hosts;
use crate::convert::primitive::{Agent, Device, Group, Primitive, parameters};
use core_heartbeat_messages::NodeName;
use core_xml::{Document, Element, Form};

/// A schema that pacemaker 2 and 3 accept.
const SCHEMA: &str = "pacemaker-3.0";
/// A group's score for its node.
const PREFERENCE: usize = 10;
/// The stickiness of each member that outweighs [`PREFERENCE`], but not a ping node.
const STICKINESS: usize = 100;
/// The time for a start or a stop. It is long, because Heartbeat has no limit.
const CHANGE_TIMEOUT: &str = "300s";
/// The time for a monitor.
const MONITOR_TIMEOUT: &str = "60s";
/// The node attribute with the score for reachable ping nodes.
const PING_ATTRIBUTE: &str = "pingd";

/// Returns the text of the CIB.
pub(crate) fn write(config: &Config, groups: &[Group], devices: &[Device]) -> String {
    let hosts = ping_hosts(config);
    let stickiness = match config.auto_failback {
        Failback::On | Failback::Legacy => "0".into(),
        Failback::Off if hosts.is_empty() => "INFINITY".into(),
        Failback::Off => STICKINESS.to_string(),
    };
    let mut cib = Cib::new(config, !devices.is_empty(), &stickiness);
    for (group, number) in groups.iter().zip(1..) {
        let id = format!("group-{number}");
        cib.add_group(&id, group);
        if !hosts.is_empty() {
            cib.add_ping_rule(&id);
        }
    }
    if !hosts.is_empty() {
        cib.add_clone(&ping(config, &hosts, groups));
    }
    for device in devices {
        cib.add_device(device);
    }
    cib.document.text(cib.document.root(), Form::Formatted)
}

/// Returns the resource that replaces `ipfail`. One reachable host outweighs all other scores of the largest group.
fn ping(config: &Config, hosts: &[&str], groups: &[Group]) -> Primitive {
    let members = groups.iter().map(|group| group.members.len()).max().unwrap_or(0);
    let parameters = parameters([
        ("name", PING_ATTRIBUTE),
        ("host_list", &hosts.join(" ")),
        ("multiplier", &(2 * STICKINESS * (members + 1)).to_string()),
        // Both nodes must notice a dead ping node within this time, so it exceeds a monitor with its interval.
        ("dampen", &format!("{}s", config.timers.deadping.as_secs().max(15 + 5 * hosts.len() as u64))),
    ]);
    Primitive { id: "ping-nodes".into(), agent: Agent::Ocf { provider: "pacemaker", name: "ping" }, parameters }
}

/// A CIB with the sections that grow.
struct Cib {
    document: Document,
    resources: Element,
    constraints: Element,
}

impl Cib {
    /// Returns a locked CIB with its options. Pacemaker adds the nodes; in a file, `crm_verify` takes them for unclean.
    fn new(config: &Config, has_fencing: bool, stickiness: &str) -> Cib {
        let mut document = Document::new("cib");
        let root = document.root();
        for (name, value) in [("validate-with", SCHEMA), ("admin_epoch", "0"), ("epoch", "1"), ("num_updates", "0")] {
            document.set_attribute(root, name, value);
        }
        let configuration = document.append_element(root, "configuration");
        document.append_element(root, "status");
        let sections = ["crm_config", "nodes", "resources", "constraints", "rsc_defaults"];
        let [options, _, resources, constraints, defaults] =
            sections.map(|name| document.append_element(configuration, name));
        let mut cib = Cib { document, resources, constraints };
        let properties = [
            ("maintenance-mode", "true".to_owned()),
            ("stonith-enabled", has_fencing.to_string()),
            ("dc-deadtime", format!("{}s", config.timers.initdead.as_millis().div_ceil(1000))),
        ];
        cib.add_set(options, "cluster_property_set", "cib-bootstrap-options", &properties);
        let meta = [("is-managed", "false"), ("resource-stickiness", stickiness)];
        cib.add_set(defaults, "meta_attributes", "rsc-options", &meta);
        cib
    }

    /// Adds a group and its preference.
    fn add_group(&mut self, id: &str, group: &Group) {
        let element = self.add(self.resources, "group", id, &[]);
        for member in &group.members {
            self.add_primitive(element, member, "20s");
        }
        self.add_location(id, &group.node, &PREFERENCE.to_string());
    }

    /// Lets a group prefer the node that reaches more ping nodes. As with `ipfail`, it runs even if none answers.
    fn add_ping_rule(&mut self, group: &str) {
        let location = self.add(self.constraints, "rsc_location", &format!("{group}-ping"), &[("rsc", group)]);
        let rule = self.add(location, "rule", &format!("{group}-ping-rule"), &[("score-attribute", PING_ATTRIBUTE)]);
        let test = [("attribute", PING_ATTRIBUTE), ("operation", "defined")];
        self.add(rule, "expression", &format!("{group}-ping-defined"), &test);
    }

    /// Adds a resource that runs on both nodes.
    fn add_clone(&mut self, primitive: &Primitive) {
        let id = format!("{}-clone", primitive.id);
        let clone = self.add(self.resources, "clone", &id, &[]);
        self.set_managed(clone, &id);
        self.add_primitive(clone, primitive, "10s");
    }

    /// Adds a fence device. Like Heartbeat, pacemaker checks it hourly.
    fn add_device(&mut self, Device { primitive, banned }: &Device) {
        let element = self.add_primitive(self.resources, primitive, "3600s");
        self.set_managed(element, &primitive.id);
        for node in banned {
            self.add_location(&primitive.id, node, "-INFINITY");
        }
    }

    /// Exempts a resource from the second lock.
    fn set_managed(&mut self, element: Element, id: &str) {
        self.add_set(element, "meta_attributes", &format!("{id}-meta"), &[("is-managed", "true")]);
    }

    /// Adds a resource's only score for a node.
    fn add_location(&mut self, resource: &str, node: &NodeName, score: &str) {
        let attributes = [("rsc", resource), ("node", node.as_str()), ("score", score)];
        self.add(self.constraints, "rsc_location", &format!("{resource}-location"), &attributes);
    }

    /// Adds a resource that is monitored at `interval`.
    fn add_primitive(&mut self, parent: Element, primitive: &Primitive, interval: &str) -> Element {
        let Primitive { id, agent, parameters } = primitive;
        let attributes: &[(&str, &str)] = match agent {
            Agent::Ocf { provider, name } => &[("class", "ocf"), ("provider", provider), ("type", name)],
            Agent::Lsb(script) => &[("class", "lsb"), ("type", script)],
            Agent::Stonith(plugin) => &[("class", "stonith"), ("type", plugin)],
        };
        let element = self.add(parent, "primitive", id, attributes);
        if !parameters.is_empty() {
            self.add_set(element, "instance_attributes", &format!("{id}-parameters"), parameters);
        }
        let operations = self.document.append_element(element, "operations");
        let all =
            [("start", "0", CHANGE_TIMEOUT), ("stop", "0", CHANGE_TIMEOUT), ("monitor", interval, MONITOR_TIMEOUT)];
        for (name, interval, timeout) in all {
            let attributes = [("name", name), ("interval", interval), ("timeout", timeout)];
            self.add(operations, "op", &format!("{id}-{name}"), &attributes);
        }
        element
    }

    /// Adds a set of names and values.
    fn add_set(&mut self, parent: Element, kind: &str, id: &str, pairs: &[(impl AsRef<str>, impl AsRef<str>)]) {
        let set = self.add(parent, kind, id, &[]);
        for (name, value) in pairs {
            let id = core_xml::sanitize_name(&format!("{id}-{}", name.as_ref()));
            self.add(set, "nvpair", &id, &[("name", name.as_ref()), ("value", value.as_ref())]);
        }
    }

    /// Adds an element.
    fn add(&mut self, parent: Element, name: &str, id: &str, attributes: &[(&str, &str)]) -> Element {
        self.document.append_element_with(parent, name, [("id", id)].into_iter().chain(attributes.iter().copied()))
    }
}
