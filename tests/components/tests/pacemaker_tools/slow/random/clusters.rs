//! Generates the configurations of small clusters with all kinds of resources and constraints.

use super::{
    histories::{self, Agent, Instances, Node},
    index, pick,
};
use std::{collections::BTreeMap, fmt::Write as _};
use testkit::random::Random;

/// The time for which all clusters are evaluated.
pub(super) const NOW: u64 = 1_700_000_000;

const SCORES: [&str; 8] = ["INFINITY", "INFINITY", "-INFINITY", "100", "50", "1", "-100", "5000"];

/// Cluster options with their values.
const OPTIONS: [(&str, &[&str]); 15] = [
    ("no-quorum-policy", &["ignore", "stop", "freeze", "suicide", "demote"]),
    ("symmetric-cluster", &["true", "true", "false"]),
    ("stop-orphan-resources", &["true", "false"]),
    ("placement-strategy", &["default", "utilization", "balanced", "minimal"]),
    ("start-failure-is-fatal", &["true", "false"]),
    ("enable-startup-probes", &["true", "false"]),
    ("startup-fencing", &["true", "false"]),
    ("maintenance-mode", &["false", "false", "true"]),
    ("stop-all-resources", &["false", "false", "true"]),
    ("shutdown-lock", &["true", "false"]),
    ("node-health-strategy", &["migrate-on-red", "only-green", "progressive"]),
    ("priority-fencing-delay", &["10s"]),
    ("concurrent-fencing", &["true", "false"]),
    ("stonith-action", &["reboot", "off"]),
    ("have-watchdog", &["true", "false"]),
];

/// Meta-attributes that all resources can have, with their values.
const META: [(&str, &[&str]); 11] = [
    ("resource-stickiness", &["0", "1", "100", "INFINITY"]),
    ("priority", &["1", "10", "-5"]),
    ("migration-threshold", &["1", "3", "INFINITY"]),
    ("failure-timeout", &["10s", "10min", "1h"]),
    ("is-managed", &["true", "true", "false"]),
    ("maintenance", &["false", "false", "true"]),
    ("target-role", &["Started", "Started", "Stopped", "Unpromoted"]),
    ("multiple-active", &["stop_start", "stop_only", "block", "stop_unexpected"]),
    ("requires", &["nothing", "quorum", "fencing", "unfencing"]),
    ("critical", &["true", "false"]),
    ("allow-migrate", &["true", "true", "false"]),
];

/// Meta-attributes of clones with their values.
const CLONE_META: [(&str, &[&str]); 9] = [
    ("interleave", &["true", "false"]),
    ("ordered", &["true", "false"]),
    ("notify", &["true", "false"]),
    ("clone-max", &["1", "2", "3", "5"]),
    ("clone-node-max", &["1", "2"]),
    ("clone-min", &["1", "2"]),
    ("resource-stickiness", &["0", "1", "100"]),
    ("promoted-max", &["1", "2"]),
    ("target-role", &["Started", "Stopped", "Promoted", "Unpromoted"]),
];

/// Returns a CIB.
pub(super) fn generate(random: &mut Random) -> String {
    let names: Vec<String> = (1..=random.below(4) + 2).map(|number| format!("node{number}")).collect();
    let mut writer = Writer {
        random,
        nodes: names.iter().enumerate().map(|(index, name)| Node::member(index + 1, name)).collect(),
        agents: Vec::new(),
        rscs: Vec::new(),
        resources: String::new(),
        constraints: String::new(),
        count: 0,
    };
    let has_fencing = writer.random.permille(700);
    if has_fencing {
        writer.add_device();
    }
    for _ in 0..=writer.random.below(6) {
        writer.add_resource();
    }
    for _ in 0..writer.random.below(7) {
        writer.add_constraint();
    }
    let options = writer.settings(&OPTIONS, 120);
    let defaults = writer.settings(&META, 60);
    let nodes: String = writer.nodes.clone().iter().map(|node| writer.node(node)).collect();
    let status = histories::status(writer.random, &writer.nodes, &writer.agents);
    let has_quorum = u8::from(writer.random.permille(900));
    let Writer { resources, constraints, .. } = writer;
    format!(
        "<cib crm_feature_set=\"3.16.1\" validate-with=\"pacemaker-3.9\" epoch=\"1\" num_updates=\"0\" admin_epoch=\"0\" \
         have-quorum=\"{has_quorum}\" dc-uuid=\"1\" execution-date=\"{NOW}\">\n<configuration>\n<crm_config>\n\
         <cluster_property_set id=\"options\">\n\
         <nvpair id=\"options-fencing\" name=\"stonith-enabled\" value=\"{has_fencing}\"/>\n{options}\
         </cluster_property_set>\n</crm_config>\n<nodes>\n{nodes}</nodes>\n<resources>\n{resources}</resources>\n\
         <constraints>\n{constraints}</constraints>\n<rsc_defaults>\n<meta_attributes id=\"defaults\">\n{defaults}\
         </meta_attributes>\n</rsc_defaults>\n</configuration>\n<status>\n{status}</status>\n</cib>\n"
    )
}

struct Writer<'a> {
    random: &'a mut Random,
    nodes: Vec<Node>,
    agents: Vec<Agent>,
    /// Ids of resources that constraints can name.
    rscs: Vec<String>,
    resources: String,
    constraints: String,
    /// Number of ids that were used.
    count: u32,
}

impl Writer<'_> {
    fn new_id(&mut self, kind: &str) -> String {
        self.count += 1;
        format!("{kind}{}", self.count)
    }

    fn pair(&mut self, name: &str, value: &str) -> String {
        format!("<nvpair id=\"{}\" name=\"{name}\" value=\"{value}\"/>\n", self.new_id("pair"))
    }

    /// Returns some settings, each with a chance per mille.
    fn settings(&mut self, settings: &[(&str, &[&str])], chance: u32) -> String {
        let mut text = String::new();
        for (name, values) in settings {
            if self.random.permille(chance) {
                let value = pick(self.random, values);
                text += &self.pair(name, value);
            }
        }
        text
    }

    fn set(&mut self, kind: &str, pairs: &str) -> String {
        if pairs.is_empty() {
            return String::new();
        }
        format!("<{kind} id=\"{}\">\n{pairs}</{kind}>\n", self.new_id("set"))
    }

    fn node(&mut self, node: &Node) -> String {
        if node.is_guest {
            return String::new();
        }
        let attributes = self.settings(
            &[
                ("standby", &["on", "off"]),
                ("maintenance", &["true", "false"]),
                ("site", &["a", "b"]),
                ("#health-disk", &["red", "yellow", "green"]),
            ],
            80,
        );
        let capacities = self.settings(&[("cpu", &["1", "2", "4"]), ("memory", &["100", "1000"])], 500);
        let sets = self.set("instance_attributes", &attributes) + &self.set("utilization", &capacities);
        format!("<node id=\"{}\" uname=\"{}\">\n{sets}</node>\n", node.id, node.name)
    }

    fn add_device(&mut self) {
        let id = self.new_id("fence");
        let _ = writeln!(self.resources, "<primitive id=\"{id}\" class=\"stonith\" type=\"fence_dummy\"/>");
        self.agents.push(Agent::on_member(id, "class=\"stonith\" type=\"fence_dummy\""));
    }

    /// Adds a resource of any kind outside of others.
    fn add_resource(&mut self) {
        let text = match self.random.below(20) {
            0..9 => self.primitive(Instances::One, false),
            9..13 => self.group(Instances::One),
            13..18 => self.clone(),
            // the reference takes all guests that are down for one node, which Systole does not (docs/reference/differences.md)
            18 if !self.nodes.iter().any(|node| node.is_guest) => self.guest(),
            _ => self.bundle(),
        };
        self.resources += &text;
    }

    fn primitive(&mut self, instances: Instances, is_promotable: bool) -> String {
        let id = self.new_id("rsc");
        let agent = match self.random.below(8) {
            _ if is_promotable => "class=\"ocf\" provider=\"pacemaker\" type=\"Stateful\"",
            0 => "class=\"lsb\" type=\"daemon\"",
            1 => "class=\"systemd\" type=\"daemon\"",
            _ => "class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\"",
        };
        let mut parameters = BTreeMap::new();
        if self.random.permille(300) {
            parameters.insert("fake".to_owned(), pick(self.random, &["a", "b"]).to_owned());
        }
        let pairs: String = parameters.iter().map(|(name, value)| self.pair(name, value)).collect();
        let sets = self.set("instance_attributes", &pairs);
        let meta = self.settings(&META, 90);
        let sets = sets + &self.set("meta_attributes", &meta);
        let used = self.settings(&[("cpu", &["1", "2"]), ("memory", &["50", "500"])], 250);
        let sets = sets + &self.set("utilization", &used);
        let interval = [0, 10_000, 10_000, 60_000][index(self.random, 4)];
        let operations = self.operations(interval, is_promotable);
        let text = format!("<primitive id=\"{id}\" {agent}>\n{sets}{operations}</primitive>\n");
        self.rscs.push(id.clone());
        self.agents.push(Agent { id, agent, parameters, interval, instances, is_promotable, can_be_on_guest: true });
        text
    }

    fn operations(&mut self, interval: u32, is_promotable: bool) -> String {
        let mut text = String::new();
        if interval > 0 {
            let reactions = ["restart", "restart", "ignore", "block", "stop", "standby", "fence", "demote"];
            let reaction = match pick(self.random, &reactions) {
                "restart" => String::new(),
                "demote" if !is_promotable => String::new(),
                reaction => format!(" on-fail=\"{reaction}\""),
            };
            let role = if reaction.contains("demote") { " role=\"Promoted\"" } else { "" };
            let id = self.new_id("op");
            let _ = writeln!(text, "<op id=\"{id}\" name=\"monitor\" interval=\"{interval}ms\"{role}{reaction}/>");
        }
        if is_promotable {
            let id = self.new_id("op");
            let _ = writeln!(text, "<op id=\"{id}\" name=\"monitor\" interval=\"11s\" role=\"Promoted\"/>");
        }
        if self.random.permille(150) {
            let id = self.new_id("op");
            let reaction = pick(self.random, &["block", "ignore", "fence"]);
            let _ =
                writeln!(text, "<op id=\"{id}\" name=\"stop\" interval=\"0\" timeout=\"30s\" on-fail=\"{reaction}\"/>");
        }
        if text.is_empty() { text } else { format!("<operations>\n{text}</operations>\n") }
    }

    fn group(&mut self, instances: Instances) -> String {
        let id = self.new_id("group");
        let members: String = (0..=self.random.below(3)).map(|_| self.primitive(instances, false)).collect();
        let meta = self.settings(&META, 50);
        let sets = self.set("meta_attributes", &meta);
        self.rscs.push(id.clone());
        format!("<group id=\"{id}\">\n{sets}{members}</group>\n")
    }

    fn clone(&mut self) -> String {
        let id = self.new_id("clone");
        let is_promotable = self.random.permille(400);
        let is_unique = self.random.permille(150);
        let instances = if is_unique { Instances::Numbered } else { Instances::Anywhere };
        let content = match self.random.below(4) {
            0 if !is_promotable => self.group(instances),
            _ => self.primitive(instances, is_promotable),
        };
        let mut meta = self.settings(&CLONE_META, 200);
        if is_promotable {
            meta += &self.pair("promotable", "true");
        }
        if is_unique {
            meta += &self.pair("globally-unique", "true");
        }
        let sets = self.set("meta_attributes", &meta);
        self.rscs.push(id.clone());
        format!("<clone id=\"{id}\">\n{sets}{content}</clone>\n")
    }

    /// Returns a virtual machine that is a node itself.
    fn guest(&mut self) -> String {
        let (id, name) = (self.new_id("vm"), self.new_id("guest"));
        let pair = self.pair("remote-node", &name);
        let sets = self.set("meta_attributes", &pair);
        self.nodes.push(Node::guest(&name));
        for (id, agent) in [
            (id.clone(), "class=\"ocf\" provider=\"heartbeat\" type=\"VirtualDomain\""),
            (name, "class=\"ocf\" provider=\"pacemaker\" type=\"remote\""),
        ] {
            self.agents.push(Agent::on_member(id, agent));
        }
        self.rscs.push(id.clone());
        format!(
            "<primitive id=\"{id}\" class=\"ocf\" provider=\"heartbeat\" type=\"VirtualDomain\">\n{sets}</primitive>\n"
        )
    }

    fn bundle(&mut self) -> String {
        let id = self.new_id("bundle");
        let replicas = self.random.below(3) + 1;
        let promoted = if self.random.permille(300) { " promoted-max=\"1\"" } else { "" };
        let content = if self.random.permille(800) {
            self.primitive(Instances::None, !promoted.is_empty())
        } else {
            String::new()
        };
        for replica in 0..replicas {
            for (id, agent) in [
                (format!("{id}-podman-{replica}"), "class=\"ocf\" provider=\"heartbeat\" type=\"podman\""),
                (
                    format!("{id}-ip-10.0.{}.{}", self.count, 10 + replica),
                    "class=\"ocf\" provider=\"heartbeat\" type=\"IPaddr2\"",
                ),
                (format!("{id}-{replica}"), "class=\"ocf\" provider=\"pacemaker\" type=\"remote\""),
            ] {
                self.agents.push(Agent::on_member(id, agent));
            }
        }
        self.rscs.push(id.clone());
        format!(
            "<bundle id=\"{id}\">\n<podman image=\"image\" replicas=\"{replicas}\"{promoted}/>\n\
             <network ip-range-start=\"10.0.{}.10\" host-interface=\"eth0\" control-port=\"3121\"/>\n{content}</bundle>\n",
            self.count
        )
    }

    fn any_rsc(&mut self) -> String {
        self.rscs[index(self.random, self.rscs.len())].clone()
    }

    fn add_constraint(&mut self) {
        let (rsc, other) = (self.any_rsc(), self.any_rsc());
        let score = pick(self.random, &SCORES);
        let node = self.nodes[index(self.random, self.nodes.len())].name.clone();
        let role = pick(self.random, &["", "", "", "Promoted", "Started", "Unpromoted"]);
        let with_role = |name: &str| if role.is_empty() { String::new() } else { format!(" {name}=\"{role}\"") };
        let id = self.new_id("constraint");
        let text = match self.random.below(12) {
            0..3 => format!("<rsc_location id=\"{id}\" rsc=\"{rsc}\" node=\"{node}\" score=\"{score}\"/>\n"),
            3 => {
                let rule = self.rule(&with_role("role"), score);
                format!("<rsc_location id=\"{id}\" rsc=\"{rsc}\">\n{rule}</rsc_location>\n")
            }
            4 => format!(
                "<rsc_ticket id=\"{id}\" rsc=\"{rsc}\" ticket=\"ticket\" loss-policy=\"{}\"{}/>\n",
                pick(self.random, &["stop", "demote", "fence", "freeze"]),
                with_role("rsc-role")
            ),
            _ if rsc == other => return,
            5..8 => {
                let influence = pick(self.random, &["", "", " influence=\"false\"", " node-attribute=\"site\""]);
                let role = with_role("with-rsc-role");
                format!(
                    "<rsc_colocation id=\"{id}\" rsc=\"{rsc}\" with-rsc=\"{other}\" score=\"{score}\"{role}{influence}/>\n"
                )
            }
            8 => {
                let (first, second) = (self.new_id("members"), self.new_id("members"));
                let sequential = self.random.permille(500);
                let kind = pick(self.random, &["rsc_order", "rsc_colocation"]);
                let score = if kind == "rsc_order" { String::new() } else { format!(" score=\"{score}\"") };
                format!(
                    "<{kind} id=\"{id}\"{score}>\n<resource_set id=\"{first}\" sequential=\"{sequential}\">\n\
                     <resource_ref id=\"{rsc}\"/>\n</resource_set>\n<resource_set id=\"{second}\">\n\
                     <resource_ref id=\"{other}\"/>\n</resource_set>\n</{kind}>\n"
                )
            }
            _ => {
                let kind =
                    pick(self.random, &["", "", " kind=\"Optional\"", " kind=\"Serialize\"", " symmetrical=\"false\""]);
                let tasks = pick(
                    self.random,
                    &[
                        "",
                        "",
                        "",
                        " first-action=\"promote\" then-action=\"start\"",
                        " first-action=\"stop\" then-action=\"start\"",
                    ],
                );
                format!("<rsc_order id=\"{id}\" first=\"{rsc}\" then=\"{other}\"{kind}{tasks}/>\n")
            }
        };
        self.constraints += &text;
    }

    fn rule(&mut self, role: &str, score: &str) -> String {
        let (rule, expression) = (self.new_id("rule"), self.new_id("expression"));
        let condition = match self.random.below(4) {
            0 => format!("<expression id=\"{expression}\" attribute=\"site\" operation=\"defined\"/>"),
            1 => format!("<expression id=\"{expression}\" attribute=\"#uname\" operation=\"ne\" value=\"node1\"/>"),
            2 => format!("<date_expression id=\"{expression}\" operation=\"gt\" start=\"2023-01-01\"/>"),
            _ => format!("<expression id=\"{expression}\" attribute=\"site\" operation=\"eq\" value=\"a\"/>"),
        };
        format!("<rule id=\"{rule}\" score=\"{score}\"{role}>\n{condition}\n</rule>\n")
    }
}
