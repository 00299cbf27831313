//! Judges small clusters whose state comes from simulated transitions. `make status ONLY=check` compares the answers
//! with real clusters.

mod check;
mod dates;
mod evidence;
mod journal;
mod limits;
mod masking;
mod mistakes;
mod options;
mod preflight;
mod preview;
mod sources;
mod variables;
mod verdict;
mod verify;
mod why;

use core_cib_model::values::DateTime;
use core_scheduler::{Events, Plan, Settings, inject, schedule};
use core_status::{Input, Status};
use core_types::Release;
use core_xml::{Document, Form, Limits};

fn pairs(set: &str, id: &str, pairs: &[(&str, &str)]) -> String {
    let pairs: String = pairs
        .iter()
        .map(|(name, value)| format!("<nvpair id='{id}-{set}-{name}' name='{name}' value='{value}'/>"))
        .collect();
    format!("<{set} id='{id}-{set}'>{pairs}</{set}>")
}

fn meta(id: &str, all: &[(&str, &str)]) -> String {
    pairs("meta_attributes", id, all)
}

/// Returns a primitive with a monitor, and more content.
fn primitive(id: &str, content: &str) -> String {
    let monitors = format!(
        "<op id='{id}-m' name='monitor' interval='10s'/><op id='{id}-p' name='monitor' interval='9s' role='Promoted'/>"
    );
    format!(
        "<primitive id='{id}' class='ocf' provider='test' type='Agent'>{content}<operations>{monitors}</operations></primitive>"
    )
}

fn with_agent(id: &str, agent: &str, parameters: &[(&str, &str)]) -> String {
    primitive(id, &pairs("instance_attributes", id, parameters)).replace("Agent", agent)
}

fn device(id: &str, parameters: &[(&str, &str)]) -> String {
    let content = pairs("instance_attributes", id, parameters);
    format!(
        "<primitive id='{id}' class='stonith' type='fence_sbd'>{content}<operations><op id='{id}-m' name='monitor' interval='60s'/></operations></primitive>"
    )
}

fn location(id: &str, rsc: &str, node: &str, score: &str) -> String {
    format!("<rsc_location id='{id}' rsc='{rsc}' node='{node}' score='{score}'/>")
}

/// A cluster's configuration.
#[derive(Clone)]
struct Setup {
    nodes: usize,
    options: Vec<(&'static str, &'static str)>,
    /// What each node's element contains. `NODE` stands for its name.
    node_content: String,
    devices: String,
    resources: String,
    constraints: String,
    /// Further sections.
    more: String,
}

impl Setup {
    /// Returns three nodes on which `db` prefers n1, and `web` runs with it and after it.
    fn shop() -> Setup {
        Setup {
            nodes: 3,
            options: Vec::new(),
            node_content: String::new(),
            devices: device("power", &[("pcmk_host_list", "n1 n2 n3")]),
            resources: primitive("db", &meta("db", &[("migration-threshold", "3")]))
                + &primitive("web", &pairs("instance_attributes", "web", &[("key", "secret")])),
            constraints: location("db-on-n1", "db", "n1", "100")
                + &location("db-on-n2", "db", "n2", "50")
                + "<rsc_colocation id='web-with-db' rsc='web' with-rsc='db' score='INFINITY'/><rsc_order id='db-first' first='db' then='web'/>",
            more: String::new(),
        }
    }

    /// Returns the same nodes with a promotable clone of `db`, which is promoted on n1.
    fn replicated() -> Setup {
        Setup {
            node_content: pairs("instance_attributes", "NODE", &[("master-db", "5")]),
            resources: format!(
                "<clone id='dbs'>{}{}</clone>",
                meta("dbs", &[("promotable", "true")]),
                primitive("db", "")
            ),
            constraints: "<rsc_location id='lead-n1' rsc='dbs' role='Promoted' node='n1' score='77'/>".to_owned(),
            ..Setup::shop()
        }
    }

    fn and(mut self, constraint: &str) -> Setup {
        self.constraints += constraint;
        self
    }

    fn cib(&self) -> Document {
        let Setup { devices, resources, constraints, more, .. } = self;
        let node = |id| {
            format!("<node id='{id}' uname='n{id}'>{}</node>", self.node_content.replace("NODE", &format!("n{id}")))
        };
        let (options, nodes) =
            (pairs("cluster_property_set", "o", &self.options), (1..=self.nodes).map(node).collect::<String>());
        parse(&format!(
            "<cib crm_feature_set='3.16.1' dc-uuid='1'><configuration><crm_config>{options}</crm_config><nodes>{nodes}</nodes>\
             <resources>{devices}{resources}</resources><constraints>{constraints}</constraints>{more}</configuration><status/></cib>"
        ))
    }

    /// Returns the cluster after it has started its resources.
    fn running(&self) -> Document {
        let up = (1..=self.nodes).map(|id| format!("n{id}")).collect();
        transit(&after(&self.cib(), &Events { quorum: Some("1".to_owned()), up, ..Events::default() }))
    }
}

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).expect("valid XML")
}

/// Returns a CIB in which a text is replaced.
fn edited(cib: &Document, old: &str, new: &str) -> Document {
    let text = cib.text(cib.root(), Form::Compact);
    assert!(text.contains(old), "{old} is not in {text}");
    parse(&text.replacen(old, new, 1))
}

fn input_at(cib: &Document, time: i64) -> Input {
    Input::new(cib.clone(), DateTime::from_timestamp(time), Release::OLDEST)
}

fn input(cib: &Document) -> Input {
    input_at(cib, 1000)
}

fn after(cib: &Document, events: &Events) -> Document {
    inject(&Status::read(input(cib)), cib.clone(), events, 1000).expect("known nodes").0
}

/// Returns the cluster after a result such as `web_monitor_10000@n1=1`.
fn with_result(cib: &Document, result: &str) -> Document {
    after(cib, &Events { results: vec![result.to_owned()], ..Events::default() })
}

fn plan(cib: &Document) -> (Plan, Document) {
    let mut plan = schedule(Status::read(input(cib)), Settings { explain: true, ..Settings::default() });
    let graph = plan.write_graph(0);
    (plan, graph)
}

/// Returns the cluster after one transition.
fn transit(cib: &Document) -> Document {
    let (plan, graph) = plan(cib);
    plan.simulate(&graph, cib.clone(), &[], 1000).cib
}
