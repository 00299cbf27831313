//! Example clusters for the tests of the pages. Their states come from simulated transitions.

mod server;

use crate::{
    cibs::input_of,
    corosync::{Corosync, Link, Member, Peer},
    questions::Checked,
    report::tests::report_on,
    watcher::View,
};
use core_agents::AgentDescription;
use core_diagnosis::{
    Check, NetworkFault, Surroundings,
    verify::{FileState, Host, Memory, NoReply, Query, Reply, verify},
};
use core_scheduler::{Events, Settings, inject, schedule};
use core_status::Status;
use core_xml::{Document, Limits};
use std::time::Duration;

/// The resources and constraints of a shop, in a CIB with placeholders.
const SHOP: &str = include_str!("shop.xml");

const METADATA: &str =
    "<resource-agent><actions><action name='validate-all'/><action name='status'/></actions></resource-agent>";

/// A host on which all programs succeed.
struct Stub {
    lacks_nginx: bool,
}

impl Host for Stub {
    fn run(&self, query: &Query) -> Result<Reply, NoReply> {
        let stdout = if query.input.starts_with(b"action=metadata") {
            METADATA
        } else if query.program == "ip" {
            "route dev eth0 LOWER_UP"
        } else {
            ""
        };
        Ok(Reply { stdout: stdout.to_owned(), ..Reply::default() })
    }

    fn read(&self, path: &str) -> Option<Vec<u8>> {
        if self.lacks_nginx && path.ends_with("nginx") { None } else { Some(Vec::new()) }
    }

    fn inspect(&self, path: &str) -> Option<FileState> {
        (path == "/full").then(|| FileState { is_full: true, ..FileState::default() })
    }

    fn shipped_tests(&self) -> String {
        String::new()
    }

    fn configuration_at(&self, _: Duration) -> Option<Status> {
        None
    }

    fn read_log(&self) -> String {
        String::new()
    }

    fn secret(&self, _: &str, _: &str) -> Option<Vec<u8>> {
        None
    }

    fn has_sbd(&self) -> bool {
        false
    }

    fn is_fencing(&self) -> bool {
        false
    }
}

/// Runs `verify` on the first 12 nodes. The second one lacks an agent.
fn verify_nodes(status: &Status) -> Surroundings {
    let describe = |agent: &str| (("heartbeat".to_owned(), agent.to_owned()), AgentDescription::parse(METADATA).ok());
    let agents = ["pgsql", "IPaddr2", "nginx", "VirtualDomain"].map(describe).into();
    let mut surroundings = Surroundings { agents, ..Surroundings::default() };

    for (index, node) in status.nodes.ids().take(12).enumerate() {
        let host = Stub { lacks_nginx: index == 1 };
        let report = verify(status, node, &surroundings, &host, &mut Memory::default());
        surroundings.reports.insert(status[node].name.clone(), report);
    }
    surroundings
}

fn read_status(cib: &Document) -> Status {
    Status::read(input_of(cib.clone(), sys_cib::now()))
}

fn apply(cib: &Document, events: &Events) -> Document {
    inject(&read_status(cib), cib.clone(), events, sys_cib::now().timestamp()).unwrap().0
}

/// Returns the running shop with further resources.
fn start_shop(nodes: &[String], resources: &str) -> Document {
    let node = |(name, id): (&String, u32)| {
        let score = format!("<nvpair id='score-{id}' name='master-db' value='{}'/>", 100 - id);
        format!(
            "<node id='{id}' uname='{name}'><instance_attributes id='node-{id}'>{score}</instance_attributes></node>"
        )
    };
    let text = SHOP
        .replace("NODES", &nodes.iter().zip(1..).map(node).collect::<String>())
        .replace("NAMES", &nodes.join(" "))
        .replace("RESOURCES", resources);

    let boot = Events { quorum: Some("1".to_owned()), up: nodes.to_vec(), ..Events::default() };
    let cib = apply(&Document::parse(&text, Limits::default()).unwrap(), &boot);
    let mut plan = schedule(read_status(&cib), Settings::default());
    let graph = plan.write_graph(0);
    plan.simulate(&graph, cib, &[], sys_cib::now().timestamp()).cib
}

/// Returns the first node's view of a ring of the first `members` nodes. Its second link to the second node is lossy.
fn form_ring(nodes: &[String], members: u32) -> Corosync {
    let all = || nodes.iter().cloned().zip(1..);
    let expected = u32::try_from(nodes.len()).unwrap();
    let quorum = if expected == 2 { 1 } else { expected / 2 + 1 };
    let peer = |(name, id)| Peer { id, name, links: vec![(0, id <= members), (1, id <= members)] };
    let names = all().map(|(name, id)| (id, name)).collect();
    let lossy = "Link 1 between node 1 and node 2 loses packets. Check its cables, ports and load";

    Corosync {
        is_quorate: true,
        ring: "1.2c".to_owned(),
        node: 1,
        votes: [
            ("expected_votes", expected),
            ("highest_expected", expected),
            ("total_votes", members),
            ("quorum", quorum),
        ],
        members: all().take(members as usize).map(|(name, id)| Member { id, name, votes: 1 }).collect(),
        peers: all().skip(1).map(peer).collect(),
        links: [0, 1].map(|number| Link { number, address: format!("10.0.{number}.1"), is_faulty: false }).into(),
        facts: core_diagnosis::Corosync {
            faults: Vec::from_iter(NetworkFault::read("runtime.faults.lossy.2.1", lossy, &names)),
            ..Default::default()
        },
        latencies: (2..=members).map(|id| (id, 0, 200 + u64::from(id))).collect(),
        ..Corosync::default()
    }
}

/// Returns what the service publishes once it has simulated so many faults.
fn publish(cib: Document, corosync: Corosync, faults: usize) -> View {
    let mut check = Check::new(input_of(cib.clone(), sys_cib::now()), &verify_nodes(&read_status(&cib)));
    while check.progress().0 < faults && check.step() {}

    let report = report_on(cib, sys_cib::now(), Some(corosync));
    View { report: report.into(), checked: Some(Checked::of(&check).into()), ..View::default() }
}

/// Returns the shop on two nodes, after results such as `web_monitor_10000@ash=1`.
fn pair(results: &[&str]) -> View {
    let nodes = ["ash", "elm"].map(str::to_owned);
    let events = Events { results: results.iter().map(ToString::to_string).collect(), ..Events::default() };
    publish(apply(&start_shop(&nodes, ""), &events), form_ring(&nodes, 2), usize::MAX)
}

/// Returns 500 resources on 16 nodes, all with long names. The last node is lost, and the third one relays for the fifth.
fn large() -> View {
    let nodes: Vec<String> = (1..=16).map(|id| format!("frankfurt{id:02}")).collect();
    let machine = |id| {
        format!("<primitive id='vm_accounting_production_{id}' class='ocf' provider='heartbeat' type='VirtualDomain'/>")
    };
    let running = start_shop(&nodes, &(6..=500).map(machine).collect::<String>());
    let results = vec!["web_monitor_10000@frankfurt01=1".to_owned()];
    let cib = apply(&running, &Events { failed: nodes[15..].to_vec(), results, ..Events::default() });

    let mut corosync = form_ring(&nodes, 15);
    corosync.peers[3].links = vec![(0, false), (1, false)];
    corosync.peers[7].links[0].1 = false;
    let relayed = "Node 1 reaches node 5 only through node 3. Repair the network between them";
    corosync.facts.faults.extend(NetworkFault::read("runtime.faults.relayed.5", relayed, &(1..).zip(nodes).collect()));
    publish(cib, corosync, 1)
}

#[test]
fn the_cell_of_a_running_replica_shows_that_it_could_not_take_over() {
    let replicas = "<clone id='caches'><meta_attributes id='m'><nvpair id='on' name='promotable' value='true'/>\
        </meta_attributes><primitive id='cache' class='ocf' provider='heartbeat' type='pgsql'>\
        <instance_attributes id='p'><nvpair id='dir' name='dir' value='/full'/></instance_attributes></primitive></clone>";
    let nodes = ["ash", "elm"].map(str::to_owned);
    let view = publish(start_shop(&nodes, replicas), form_ring(&nodes, 2), usize::MAX);
    assert!(crate::page::content(&view).contains("; its dir is on a full file system\""));
}
