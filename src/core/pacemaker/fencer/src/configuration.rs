//! What the CIB says about fencing: devices that this node may use, levels, attributes of nodes, and the watchdog.
//!
//! Replaces `cib_devices_update()` and `update_stonith_watchdog_timeout_ms()` in `pacemaker-fenced.c` (2.1.5). Only the
//! configuration counts, not the cluster's status: a device can be used where it may run, whether it runs there or not.

use crate::levels::NodeAttributes;
use crate::{Settings, WATCHDOG_DEVICE};
use core_cib_model::{
    meta,
    options::WATCHDOG_TIMEOUT,
    values::{DateTime, NodeName, format_score},
};
use core_messages::departure::Safeguards;
use core_messages::fencer::{Device, Level};
use core_peers::Host;
use core_scheduler_base::placement::{Locations, apply_criteria, is_in_effect};
use core_status::{Input, NodeIndex, Role, RscId, Status};
use core_types::{Level as Priority, LogLine, Release};
use core_xml::Document;
use std::time::Duration;

/// What the CIB says about fencing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Configuration {
    /// Devices that this node may use.
    pub(crate) devices: Vec<Device>,
    /// The value of `symmetric-cluster`.
    pub(crate) is_symmetric: bool,
    pub(crate) levels: Vec<Level>,
    pub(crate) attributes: NodeAttributes,
    /// Nodes that have an id in corosync.
    pub(crate) nodes: Vec<Host>,
    /// Time after which a lost node has fenced itself by its watchdog; `None` if nodes do not do this.
    pub(crate) watchdog_timeout: Option<Duration>,
    pub(crate) safeguards: Safeguards,
}

/// Returns the CIB without its status. `local_node` is in it, even if the cluster has not added it yet.
fn without_status(cib: &Document, local_node: Option<&NodeName>) -> Document {
    let mut copy = Document::new("cib");
    let root = copy.root();
    for attribute in cib.attributes(cib.root()) {
        copy.set_attribute(root, attribute.name(), attribute.value());
    }
    let Some(old) = cib.child(cib.root(), Some("configuration")) else { return copy };
    let configuration = copy.insert_copy(root, None, cib, old);
    let Some(local_node) = local_node else { return copy };
    let nodes = copy.child(configuration, Some("nodes"));
    let is_local = |name: &str| local_node == name;
    let is_known =
        nodes.is_some_and(|nodes| copy.elements(nodes).any(|node| copy.attribute(node, "uname").is_some_and(is_local)));
    if !is_known {
        let nodes = nodes.unwrap_or_else(|| copy.append_element(configuration, "nodes"));
        let node = copy.append_element(nodes, "node");
        copy.set_attribute(node, "id", local_node);
        copy.set_attribute(node, "uname", local_node);
    }
    copy
}

/// Returns the configured nodes and resources, with the scores that say where each resource may run.
pub(crate) fn placed_status(cib: &Document, local_node: Option<&NodeName>, now: DateTime, release: Release) -> Status {
    let mut status = Status::read(Input::new(without_status(cib, local_node), now, release));
    let mut locations = Locations::default();
    locations.add_health(&mut status);
    let input = status.input.clone();
    for element in input.section("constraints").into_iter().flat_map(|section| input.cib.elements(section)) {
        if input.cib.name(element) == Some("rsc_location") && is_in_effect(&mut status, element) {
            locations.unpack(&mut status, element);
        }
    }
    apply_criteria(&mut status, &mut locations);
    status
}

impl Configuration {
    /// Reads this node's devices, the levels, the nodes and the watchdog timeout from a CIB. Adds log lines to `lines`.
    pub(crate) fn read(cib: &Document, settings: &Settings, now: DateTime, lines: &mut Vec<LogLine>) -> Configuration {
        Configuration::of(&placed_status(cib, Some(&settings.node), now, settings.release), settings, lines)
    }

    /// Does the same as [`Configuration::read`], for the result of [`placed_status`].
    pub(crate) fn of(status: &Status, settings: &Settings, lines: &mut Vec<LogLine>) -> Configuration {
        let Settings { node: local_node, sbd_timeout, .. } = settings;
        let input = &status.input;
        let mut devices = Vec::new();
        if let Some(node) = status.nodes.find(local_node) {
            status.resources.outermost().iter().for_each(|rsc| add_devices(status, *rsc, node, &mut devices, lines));
        }
        let levels = input.section("fencing-topology").into_iter().flat_map(|section| input.cib.elements(section));

        Configuration {
            devices,
            is_symmetric: status.options.is_symmetric,
            levels: levels.filter_map(|level| Level::of(&input.cib, level)).collect(),
            attributes: status
                .nodes
                .ids()
                .map(|node| (status[node].name.clone(), status[node].attributes.clone()))
                .collect(),
            nodes: status
                .nodes
                .ids()
                .filter_map(|node| {
                    Some(Host { node: status[node].id.parse().ok()?, name: status[node].name.as_str().into() })
                })
                .collect(),
            watchdog_timeout: status.options.all.get(WATCHDOG_TIMEOUT).resolve(sbd_timeout.as_deref()),
            safeguards: status.options.safeguards.clone(),
        }
    }
}

/// Adds the fence devices in a resource that a node may use (`cib_device_update()`).
fn add_devices(status: &Status, rsc: RscId, node: NodeIndex, devices: &mut Vec<Device>, lines: &mut Vec<LogLine>) {
    const FUNCTION: &str = "cib_device_update";
    let resource = &status[rsc];
    if !resource.children.is_empty() {
        // all instances of a clone are the same device
        let count = if resource.is_clone() { 1 } else { resource.children.len() };
        return resource.children[..count].iter().for_each(|child| add_devices(status, *child, node, devices, lines));
    }
    let definition = status.resources.definition(rsc);
    if !definition.is_of_class("stonith") {
        return;
    }
    let id = &definition.id;
    let mut log = |text| lines.push(LogLine::new(Priority::Info, FUNCTION, text));
    if status.resources.meta(rsc, meta::TARGET_ROLE) == Some(Role::Stopped) {
        return log(format!("Device {id} has been disabled"));
    }
    let group = resource.parent.filter(|parent| status[*parent].is_group());
    let scores = [Some(rsc), group].into_iter().flatten().map(|rsc| status[rsc].allowed.get(node));
    let name = &status[node].name;
    // the watchdog's list says which nodes fence themselves, and that is so wherever the resource may run
    for entry in scores.filter(|_| id != WATCHDOG_DEVICE) {
        match entry {
            None => return log(format!("Device {id} has been disabled on {name}: unknown")),
            Some(entry) if entry.score < 0 => {
                return log(format!("Device {id} has been disabled on {name}: score={}", format_score(entry.score)));
            }
            Some(_) => {}
        }
    }
    devices.push(device_of(status, rsc, Some(node)));
}

/// Returns the device that a primitive defines on a node.
pub(crate) fn device_of(status: &Status, rsc: RscId, node: Option<NodeIndex>) -> Device {
    let definition = status.resources.definition(rsc);
    Device {
        id: definition.id.clone(),
        agent: definition.agent.clone().unwrap_or_default(),
        namespace: None,
        provides: status.resources.meta_text(rsc, "provides").map(str::to_owned),
        parameters: status.parameters(rsc, node).into_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    fn read(crm_config: &str, resources: &str, constraints: &str) -> (Configuration, Vec<String>) {
        let text = format!(
            "<cib><configuration><crm_config><cluster_property_set id='s'>{crm_config}</cluster_property_set></crm_config>\
             <nodes><node id='1' uname='n1'/><node id='2' uname='n2'><instance_attributes id='a'>\
             <nvpair id='r' name='rack' value='2'/></instance_attributes></node></nodes>\
             <resources>{resources}</resources><constraints>{constraints}</constraints>\
             <fencing-topology><fencing-level id='l' target='n2' index='1' devices='a,b'/></fencing-topology>\
             </configuration><status><node_state id='1' uname='n1' in_ccm='false'/></status></cib>"
        );
        let cib = Document::parse(&text, Limits::default()).unwrap();
        let mut lines = Vec::new();
        let found = Configuration::read(&cib, &settings("n1"), DateTime::EPOCH, &mut lines);
        let ids = found.devices.iter().map(|device| device.id.clone()).collect();
        (found, ids)
    }

    fn device(id: &str, content: &str) -> String {
        format!("<primitive id='{id}' class='stonith' type='fence_x'>{content}</primitive>")
    }

    fn ids(constraints: &str) -> Vec<String> {
        let resources = device("a", "") + &format!("<group id='g'>{}</group>", device("b", ""));
        let resources = resources + &format!("<clone id='c'>{}</clone>", device("d", ""));
        read("", &(resources + "<primitive id='x' class='ocf' provider='p' type='t'/>"), constraints).1
    }

    #[test]
    fn devices_are_used_where_they_may_run() {
        assert_eq!(ids(""), ["a", "b", "d"]);
        let location = |rsc: &str, node: &str, score: &str| {
            format!("<rsc_location id='l-{rsc}' rsc='{rsc}' node='{node}' score='{score}'/>")
        };
        assert_eq!(ids(&location("a", "n1", "-1")), ["b", "d"]);
        assert_eq!(ids(&location("a", "n2", "-INFINITY")), ["a", "b", "d"]);
        assert_eq!(ids(&location("g", "n1", "-INFINITY")), ["a", "d"]);
        assert_eq!(ids(&location("c", "n1", "-INFINITY")), ["a", "b"]);
    }

    #[test]
    fn the_watchdog_s_host_list_counts_where_the_resource_is_banned() {
        let ban = "<rsc_location id='l' rsc='watchdog' node='n1' score='-INFINITY'/>";
        assert_eq!(read("", &device("watchdog", ""), ban).1, ["watchdog"]);
    }

    #[test]
    fn stopped_devices_are_not_used() {
        let stopped = "<meta_attributes id='m'><nvpair id='t' name='target-role' value='Stopped'/></meta_attributes>";
        assert!(read("", &device("a", stopped), "").1.is_empty());
        let opt_in = "<nvpair id='o' name='symmetric-cluster' value='false'/>";
        assert!(read(opt_in, &device("a", ""), "").1.is_empty());
        let allowed = "<rsc_location id='l' rsc='a' node='n1' score='0'/>";
        assert_eq!(read(opt_in, &device("a", ""), allowed).1, ["a"]);
    }

    #[test]
    fn the_health_of_this_node_counts() {
        let count = |color: &str, options: &[(&str, &str)]| {
            let pair = |(name, value): &(&str, &str)| {
                format!("<nvpair id='{name}' name='node-health-{name}' value='{value}'/>")
            };
            let text = format!(
                "<cib><configuration><crm_config><cluster_property_set id='s'>{}</cluster_property_set></crm_config><nodes>\
                 <node id='1' uname='n1'><instance_attributes id='a'><nvpair id='h' name='#health' value='{color}'/>\
                 </instance_attributes></node></nodes><resources>{}</resources></configuration></cib>",
                options.iter().map(pair).collect::<String>(),
                device("d", "")
            );
            let cib = Document::parse(&text, Limits::default()).unwrap();
            Configuration::read(&cib, &settings("n1"), DateTime::EPOCH, &mut Vec::new()).devices.len()
        };
        assert_eq!([count("red", &[]), count("red", &[("strategy", "migrate-on-red")])], [1, 0]);
        for (color, option) in [("red", "red"), ("yellow", "yellow"), ("green", "green"), ("green", "base")] {
            let counts = ["0", "-1"].map(|score| count(color, &[("strategy", "progressive"), (option, score)]));
            assert_eq!(counts, [1, 0], "{option}");
        }
    }

    #[test]
    fn parameters_can_depend_on_the_node() {
        let content = "<meta_attributes id='m'><nvpair id='p' name='provides' value='unfencing'/></meta_attributes>\
            <instance_attributes id='one' score='2'><rule id='r' score='0'><expression id='e' attribute='#uname' \
            operation='eq' value='n1'/></rule><nvpair id='i1' name='ip' value='1'/></instance_attributes>\
            <instance_attributes id='all'><nvpair id='i2' name='ip' value='2'/></instance_attributes>";
        let (found, _) = read("", &device("a", content), "");
        assert_eq!(found.devices[0].parameters.get("ip").map(String::as_str), Some("1"));
        assert_eq!(found.devices[0].provides.as_deref(), Some("unfencing"));
    }

    #[test]
    fn levels_attributes_and_the_watchdog_are_read() {
        let (found, _) = read("<nvpair id='w' name='stonith-watchdog-timeout' value='-1'/>", "", "");
        assert_eq!(found.watchdog_timeout, Some(Duration::from_secs(10)));
        assert_eq!(found.levels.len(), 1);
        assert_eq!(found.nodes, [(1, "n1"), (2, "n2")].map(|(node, name)| Host { node, name: name.into() }));
        assert_eq!(found.attributes["n2"].get("rack").map(String::as_str), Some("2"));
        assert_eq!(read("", "", "").0.watchdog_timeout, None);
    }

    #[test]
    fn the_switch_for_safeguards_is_read() {
        let (found, _) = read("<nvpair id='d' name='disabled-safeguards' value='all'/>", "", "");
        assert_eq!(found.safeguards, Safeguards::parse("all"));
    }

    #[test]
    fn a_node_that_is_not_in_the_cib_has_devices() {
        let text = format!("<cib><configuration><resources>{}</resources></configuration></cib>", device("a", ""));
        let cib = Document::parse(&text, Limits::default()).unwrap();
        let found = Configuration::read(&cib, &settings("new"), DateTime::EPOCH, &mut Vec::new());
        assert_eq!(found.devices.len(), 1);
        assert_eq!(
            Configuration::read(&Document::new("cib"), &settings("new"), DateTime::EPOCH, &mut Vec::new()).devices,
            []
        );
    }

    fn settings(node: &str) -> Settings {
        Settings { node: node.into(), sbd_timeout: Some("5".to_owned()), ..Settings::default() }
    }

    #[test]
    fn the_new_name_of_the_watchdog_timeout_counts_since_its_release() {
        let text = "<cib><configuration><crm_config><cluster_property_set id='s'>\
                    <nvpair id='p' name='fencing-watchdog-timeout' value='12s'/>\
                    </cluster_property_set></crm_config></configuration></cib>";
        let cib = Document::parse(text, core_xml::Limits::default()).unwrap();
        let seconds = |release: &str| {
            let settings = Settings { release: release.parse().unwrap(), ..settings("n1") };
            Configuration::read(&cib, &settings, DateTime::EPOCH, &mut Vec::new())
                .watchdog_timeout
                .map(|time| time.as_secs())
        };
        assert_eq!(["3.0.1", "3.0.2"].map(seconds), [None, Some(12)]);
    }
}
