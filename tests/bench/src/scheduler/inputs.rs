//! Generates CIBs for measurements of schedulers. The same numbers give the same text.

use std::fmt::Write as _;
use testkit::random::Random;

/// Digest of an operation without parameters.
const DIGEST: &str = "f2317cad3d54cec5d7d7aa7d0bf35cf8";

/// Digest of a recurring operation, which includes its timeout.
const RECURRING_DIGEST: &str = "4811cef7f7f94e3a35a70be7916cb2fd";

/// What the cluster is doing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Situation {
    /// All nodes just joined, and nothing is known about any resource.
    Cold,
    /// Everything runs where it should.
    Settled,
    /// As [`Situation::Settled`], but a node was lost and must be fenced.
    LostNode,
}

/// The kind of resources.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Primitives with preferences. Every tenth follows the one before it.
    Primitives,
    /// Clones with an instance on each node.
    Clones,
    /// Layers of two primitives. Each is colocated with both of the layer before.
    Layers,
    /// One group of primitives.
    Group,
    /// Primitives of which each must run with the one before it, and start after it.
    Chain,
}

/// A generated cluster.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shape {
    pub(crate) kind: Kind,
    pub(crate) resources: usize,
    pub(crate) nodes: usize,
    pub(crate) situation: Situation,
}

impl Shape {
    /// Returns the cluster's CIB.
    pub(crate) fn cib(&self, release: core_types::Release) -> String {
        let mut random = Random::new((self.resources * 1000 + self.nodes) as u64);
        let mut writer = Writer { cluster: *self, resources: String::new(), constraints: String::new() };
        let mut places = vec![0];
        for index in 0..self.resources {
            let follows = match self.kind {
                Kind::Primitives => index % 10 == 9,
                Kind::Group | Kind::Chain => index > 0,
                Kind::Clones | Kind::Layers => false,
            };
            places.push(if follows {
                places[index]
            } else {
                usize::try_from(random.below(self.nodes as u64)).unwrap_or(0)
            });
            writer.add_resource(index);
            match self.kind {
                Kind::Primitives if follows => writer.add_colocation_and_order(index, index - 1, "100"),
                Kind::Chain if follows => writer.add_colocation_and_order(index, index - 1, "INFINITY"),
                Kind::Primitives => writer.add_location(index, places[index + 1], random.below(100)),
                Kind::Layers if index > 1 => {
                    (index / 2 * 2 - 2..index / 2 * 2).for_each(|other| writer.add_colocation(index, other, "100"));
                }
                Kind::Layers | Kind::Clones | Kind::Group | Kind::Chain => {}
            }
        }
        let nodes: String =
            (0..self.nodes).map(|node| format!("<node id=\"{node}\" uname=\"node{node}\"/>\n")).collect();
        let states: String = (0..self.nodes).map(|node| self.node_state_xml(node, &places)).collect();
        let Writer { mut resources, constraints, .. } = writer;
        if self.kind == Kind::Group {
            resources = format!("<group id=\"group\">\n{resources}</group>\n");
        }
        let (feature_set, schema) = (release.feature_set(), release.schema());
        format!(
            "<cib crm_feature_set=\"{feature_set}\" validate-with=\"{schema}\" epoch=\"1\" num_updates=\"0\" admin_epoch=\"0\" \
             have-quorum=\"1\" dc-uuid=\"0\">\n<configuration>\n<crm_config>\n<cluster_property_set id=\"options\">\n\
             <nvpair id=\"fencing\" name=\"stonith-enabled\" value=\"true\"/>\n</cluster_property_set>\n</crm_config>\n\
             <nodes>\n{nodes}</nodes>\n<resources>\n<primitive id=\"fence\" class=\"stonith\" type=\"fence_dummy\"/>\n\
             {resources}</resources>\n<constraints>\n{constraints}</constraints>\n<rsc_defaults>\n\
             <meta_attributes id=\"defaults\">\n<nvpair id=\"stickiness\" name=\"resource-stickiness\" value=\"200\"/>\n\
             </meta_attributes>\n</rsc_defaults>\n</configuration>\n<status>\n{states}</status>\n</cib>\n"
        )
    }

    /// Returns a node's `node_state` element. `places` has the node that runs the fence device, then that of each
    /// resource.
    fn node_state_xml(&self, node: usize, places: &[usize]) -> String {
        let is_lost = self.situation == Situation::LostNode && node + 1 == self.nodes;
        let (member, process, join) = if is_lost { ("false", "offline", "down") } else { ("true", "online", "member") };
        let mut state = format!(
            "<node_state id=\"{node}\" uname=\"node{node}\" in_ccm=\"{member}\" crmd=\"{process}\" join=\"{join}\" \
             expected=\"member\">\n"
        );
        if self.situation != Situation::Cold {
            // Writing to a string can't fail.
            let _ignored = write!(state, "<lrm id=\"{node}\">\n<lrm_resources>\n");
            for (index, place) in places.iter().enumerate() {
                let is_active = *place == node || (self.kind == Kind::Clones && index > 0);
                state += &resource_history_xml(index, node, is_active);
            }
            state += "</lrm_resources>\n</lrm>\n";
        }
        state + "</node_state>\n"
    }
}

/// Returns a resource's `lrm_resource` element on a node: started, or probed as stopped. Index 0 is the fence device.
fn resource_history_xml(index: usize, node: usize, is_active: bool) -> String {
    let (id, kind) = match index.checked_sub(1) {
        None => ("fence".to_owned(), "class=\"stonith\" type=\"fence_dummy\""),
        Some(index) => (format!("rsc{index}"), "class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\""),
    };
    let mut text = format!("<lrm_resource id=\"{id}\" {kind}>\n");
    let operation = |name: &str, task: &str, interval: u32, code: u32, call: usize| {
        let digest = if interval > 0 { RECURRING_DIGEST } else { DIGEST };
        let key = format!("{call}:1:{code}:00000000-0000-4000-8000-000000000000");
        format!(
            "<lrm_rsc_op id=\"{id}_{name}\" operation_key=\"{id}_{task}_{interval}\" operation=\"{task}\" \
             crm_feature_set=\"3.16.1\" transition-key=\"{key}\" transition-magic=\"0:{code};{key}\" on_node=\"node{node}\" \
             call-id=\"{call}\" rc-code=\"{code}\" op-status=\"0\" interval=\"{interval}\" last-rc-change=\"1700000000\" \
             exec-time=\"10\" queue-time=\"0\" op-digest=\"{digest}\"/>\n"
        )
    };
    let call = index * 3 + 1;
    if is_active {
        text += &operation("last_0", "start", 0, 0, call);
        if index > 0 {
            text += &operation("monitor_10000", "monitor", 10_000, 0, call + 1);
        }
    } else {
        text += &operation("last_0", "monitor", 0, 7, call);
    }
    text + "</lrm_resource>\n"
}

/// The parts of the configuration that describe resources.
struct Writer {
    cluster: Shape,
    resources: String,
    constraints: String,
}

impl Writer {
    /// Adds the dummy resource `rscINDEX` with a monitor, as a clone if the cluster is of [`Kind::Clones`].
    fn add_resource(&mut self, index: usize) {
        let primitive = format!(
            "<primitive id=\"rsc{index}\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\">\n<operations>\n\
             <op id=\"rsc{index}-monitor\" name=\"monitor\" interval=\"10s\"/>\n</operations>\n</primitive>\n"
        );
        self.resources += &match self.cluster.kind {
            Kind::Clones => format!("<clone id=\"clone{index}\">\n{primitive}</clone>\n"),
            Kind::Primitives | Kind::Layers | Kind::Group | Kind::Chain => primitive,
        };
    }

    /// Adds a constraint that gives resource `index` a score on a node.
    fn add_location(&mut self, index: usize, node: usize, score: u64) {
        // Writing to a string can't fail.
        let _ignored = writeln!(
            self.constraints,
            "<rsc_location id=\"prefer{index}\" rsc=\"rsc{index}\" node=\"node{node}\" score=\"{score}\"/>"
        );
    }

    /// Adds a constraint that places resource `index` with resource `other`.
    fn add_colocation(&mut self, index: usize, other: usize, score: &str) {
        // Writing to a string can't fail.
        let _ignored = writeln!(
            self.constraints,
            "<rsc_colocation id=\"with{index}-{other}\" rsc=\"rsc{index}\" with-rsc=\"rsc{other}\" score=\"{score}\"/>"
        );
    }

    /// Adds constraints that place resource `index` with resource `other` and start it after that one.
    fn add_colocation_and_order(&mut self, index: usize, other: usize, score: &str) {
        self.add_colocation(index, other, score);
        // Writing to a string can't fail.
        let _ignored =
            writeln!(self.constraints, "<rsc_order id=\"after{index}\" first=\"rsc{other}\" then=\"rsc{index}\"/>");
    }
}
