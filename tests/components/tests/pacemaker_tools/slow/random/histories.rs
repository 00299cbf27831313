//! Generates the states of nodes, with the history of what ran on them.

use super::{clusters::NOW, index, pick};
use core_status::parameters_digest;
use std::{collections::BTreeMap, fmt::Write as _};
use testkit::random::Random;

/// A node that can have a history.
#[derive(Clone, Debug)]
pub(super) struct Node {
    pub(super) id: String,
    pub(super) name: String,
    /// Whether the node is a resource of another one.
    pub(super) is_guest: bool,
}

impl Node {
    pub(super) fn member(number: usize, name: &str) -> Node {
        Node { id: number.to_string(), name: name.to_owned(), is_guest: false }
    }

    pub(super) fn guest(name: &str) -> Node {
        Node { id: name.to_owned(), name: name.to_owned(), is_guest: true }
    }
}

/// Where the history can mention a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Instances {
    None,
    One,
    Anywhere,
    /// Anywhere, with numbers in the names.
    Numbered,
}

/// A primitive as nodes record it.
#[derive(Clone, Debug)]
pub(super) struct Agent {
    pub(super) id: String,
    /// Attributes that name the agent.
    pub(super) agent: &'static str,
    pub(super) parameters: BTreeMap<String, String>,
    /// Interval of the monitor in milliseconds; 0 for none.
    pub(super) interval: u32,
    pub(super) instances: Instances,
    pub(super) is_promotable: bool,
    /// Whether a guest can run the resource. None can run another guest.
    pub(super) can_be_on_guest: bool,
}

impl Agent {
    /// Creates a resource without parameters and monitor, which runs on one member of the cluster.
    pub(super) fn on_member(id: String, agent: &'static str) -> Agent {
        Agent {
            id,
            agent,
            parameters: BTreeMap::new(),
            interval: 0,
            instances: Instances::One,
            is_promotable: false,
            can_be_on_guest: false,
        }
    }
}

/// Returns the content of the section `status`.
pub(super) fn status(random: &mut Random, nodes: &[Node], agents: &[Agent]) -> String {
    let places: Vec<usize> = agents.iter().map(|_| index(random, nodes.len())).collect();
    let mut text = String::new();
    if random.permille(500) {
        let granted = random.permille(600);
        let _ = writeln!(text, "<tickets>\n<ticket_state id=\"ticket\" granted=\"{granted}\"/>\n</tickets>");
    }
    for (number, node) in nodes.iter().enumerate() {
        let mut writer = Writer { random, node, operations: String::new(), attributes: String::new(), calls: 0 };
        if writer.random.permille(50) {
            continue; // the node was never seen
        }
        let is_new = writer.random.permille(150);
        for (agent, place) in agents.iter().zip(&places).filter(|_| !is_new) {
            let is_here = match agent.instances {
                Instances::None => continue,
                _ if node.is_guest && !agent.can_be_on_guest => continue,
                Instances::One => *place == number || writer.random.permille(30),
                Instances::Anywhere | Instances::Numbered => writer.random.permille(800),
            };
            writer.add_resource(agent, is_here, number);
        }
        text += &writer.finish();
    }
    text
}

/// Writes the state of a node.
struct Writer<'a> {
    random: &'a mut Random,
    node: &'a Node,
    operations: String,
    attributes: String,
    /// Number of operations that ran.
    calls: u32,
}

/// An operation with its result.
struct Operation<'a> {
    /// End of the entry's id.
    entry: &'a str,
    task: &'a str,
    interval: u32,
    code: u8,
    expected: u8,
    status: i8,
}

impl Writer<'_> {
    fn finish(self) -> String {
        let Node { id, name, is_guest } = self.node;
        let (member, process, join, expected) = match self.random.below(12) {
            0 => ("false", "offline", "down", "down"),
            1 => ("false", "offline", "down", "member"),
            2 => ("true", "offline", "down", "member"),
            3 => ("true", "online", "down", "member"),
            _ => ("true", "online", "member", "member"),
        };
        let state = if *is_guest {
            format!("remote_node=\"true\" in_ccm=\"{member}\"")
        } else {
            format!("in_ccm=\"{member}\" crmd=\"{process}\" join=\"{join}\" expected=\"{expected}\"")
        };
        let mut attributes = self.attributes;
        if self.random.permille(60) {
            let _ = writeln!(attributes, "<nvpair id=\"status-{id}-shutdown\" name=\"shutdown\" value=\"{NOW}\"/>");
        }
        format!(
            "<node_state id=\"{id}\" uname=\"{name}\" {state}>\n<transient_attributes id=\"{id}\">\n\
             <instance_attributes id=\"status-{id}\">\n{attributes}</instance_attributes>\n</transient_attributes>\n\
             <lrm id=\"{id}\">\n<lrm_resources>\n{}</lrm_resources>\n</lrm>\n</node_state>\n",
            self.operations
        )
    }

    fn add_attribute(&mut self, name: &str, value: &str) {
        let id = format!("status-{}-{}", self.node.id, name.replace('#', "."));
        let _ = writeln!(self.attributes, "<nvpair id=\"{id}\" name=\"{name}\" value=\"{value}\"/>");
    }

    /// Adds the history of a resource that is or was active here, or was only probed.
    fn add_resource(&mut self, agent: &Agent, is_here: bool, number: usize) {
        let id = match agent.instances {
            Instances::Numbered => format!("{}:{number}", agent.id),
            _ => agent.id.clone(),
        };
        let start = Operation { entry: "last_0", task: "start", interval: 0, code: 0, expected: 0, status: 0 };
        let monitor = Operation { entry: "monitor", task: "monitor", interval: agent.interval, ..start };
        let probe = Operation { task: "monitor", code: 7, expected: 7, ..start };
        let mut operations = match self.random.below(20) {
            _ if !is_here => vec![probe],
            0 => vec![Operation { code: 0, ..probe }],
            1 => vec![Operation { task: "stop", ..start }],
            2 => vec![Operation { task: "stop", code: 1, status: 4, ..start }],
            3 => vec![Operation { code: 1, status: 4, ..start }],
            4 => vec![Operation { code: 193, status: -1, ..start }],
            5 => vec![Operation { code: 5, status: 4, ..probe }],
            6 if agent.is_promotable => vec![Operation { task: "demote", ..start }, monitor],
            7..12 if agent.is_promotable => vec![Operation { task: "promote", ..start }],
            _ if agent.interval > 0 => vec![start, monitor],
            _ => vec![start],
        };
        if is_here && agent.interval > 0 && self.random.permille(120) {
            let (code, status) = [(7, 0), (1, 4), (1, 2)][index(self.random, 3)];
            let entry = "last_failure_0";
            operations.push(Operation { entry, task: "monitor", interval: agent.interval, code, expected: 0, status });
            let key = format!("monitor_{}", agent.interval);
            let count = pick(self.random, &["1", "2", "INFINITY"]);
            self.add_attribute(&format!("fail-count-{}#{key}", agent.id), count);
            let time = NOW - self.random.below(2000);
            self.add_attribute(&format!("last-failure-{}#{key}", agent.id), &time.to_string());
        }
        if agent.is_promotable && self.random.permille(700) {
            let score = pick(self.random, &["5", "10", "100", "-INFINITY"]);
            self.add_attribute(&format!("master-{}", agent.id), score);
        }
        let entries: String = operations.iter().map(|operation| self.entry(agent, &id, operation)).collect();
        let _ = writeln!(self.operations, "<lrm_resource id=\"{id}\" {}>\n{entries}</lrm_resource>", agent.agent);
    }

    fn entry(&mut self, agent: &Agent, id: &str, operation: &Operation<'_>) -> String {
        let Operation { entry, task, interval, code, expected, status } = *operation;
        self.calls += 1;
        let call = if status < 0 { "-1".to_owned() } else { self.calls.to_string() };
        let entry = if entry == "monitor" { format!("monitor_{interval}") } else { entry.to_owned() };
        let mut parameters = agent.parameters.clone();
        if interval > 0 {
            parameters.insert("CRM_meta_timeout".to_owned(), "20000".to_owned());
        }
        if self.random.permille(60) {
            parameters.insert("fake".to_owned(), "old".to_owned());
        }
        let digest = parameters_digest(&parameters, core_xml::Escapes::Legacy);
        let restart = match self.random.below(20) {
            0 => format!(" op-force-restart=\" fake \" op-restart-digest=\"{digest}\""),
            1 => format!(" op-secure-params=\" passwd \" op-secure-digest=\"{digest}\""),
            _ => String::new(),
        };
        let time = NOW - 10 - self.random.below(4000);
        let key = format!("{}:1:{expected}:00000000-0000-4000-8000-000000000000", self.calls);
        format!(
            "<lrm_rsc_op id=\"{id}_{entry}\" operation_key=\"{id}_{task}_{interval}\" operation=\"{task}\" \
             crm_feature_set=\"3.16.1\" transition-key=\"{key}\" transition-magic=\"{status}:{code};{key}\" \
             on_node=\"{}\" call-id=\"{call}\" rc-code=\"{code}\" op-status=\"{status}\" interval=\"{interval}\" \
             last-rc-change=\"{time}\" exec-time=\"10\" queue-time=\"0\" op-digest=\"{digest}\"{restart}/>\n",
            self.node.name
        )
    }
}
