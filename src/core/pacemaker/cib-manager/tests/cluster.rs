//! Simulates managers in a group that orders their messages. Edits all CIBs at random, with and without crashes and network
//! failures.
//!
//! Versions never decrease. Without faults, all CIBs are equal and have every confirmed edit. After faults, all nodes get the
//! newest CIB.

use core_cib::{CallOptions, Cib, Operation, Origin, Request, Versioning, stored};
use core_cib_manager::{Action, Channel, ClientId, ClientIdentity, Envelope, Exit, Manager, Now, Setup, System};
use core_cib_model::values::DateTime;
use core_ipc::{Flags, TEXT_MAX, decode};
use core_xml::{Document, Escapes, Form, Limits, Version, cib_digest};
use proptest::{collection::vec, prelude::*};
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;
use test_doubles::AnySchema;

const HOSTS: usize = 4;
/// The only client of each node.
const CLIENT: ClientId = ClientId(1);

/// A message in transit: its sender, its recipient (`None` for all) and its text.
type Message = (usize, Option<String>, String);

struct Host {
    manager: Manager,
    /// Messages that were not delivered yet, in the group's order.
    inbox: VecDeque<Message>,
    disk: String,
    left: bool,
}

struct SimulatedCluster {
    hosts: Vec<Option<Host>>,
    /// Content of the disks of stopped nodes.
    disks: Vec<String>,
    /// Partition of each node.
    partitions: [bool; HOSTS],
    seconds: u64,
    calls: usize,
    /// Calls that succeeded.
    succeeded: BTreeSet<usize>,
}

#[derive(Clone, Debug)]
enum Edit {
    /// Adds a primitive whose id contains the number of the call.
    Create,
    Modify(u8),
    State(u8),
    Delete(u8),
    Replace(Vec<u8>),
    Bump,
    Erase,
    /// Applies a patch that starts from the CIB of the node.
    Patch(u8),
}

#[derive(Clone, Debug)]
enum Step {
    Edit(usize, Edit),
    Deliver(usize, usize),
    Wait(u64),
    Cut([bool; HOSTS]),
    Heal,
    Kill(usize),
    Stop(usize),
    Start(usize),
    Elect,
}

fn name(host: usize) -> String {
    format!("n{}", host + 1)
}

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).expect("XML")
}

fn version(manager: &Manager) -> Version {
    let cib = manager.cib().document();
    Version::of(cib, cib.root(), Version::default())
}

fn digest(manager: &Manager) -> String {
    let cib = manager.cib().document();
    cib_digest(cib, cib.root())
}

impl SimulatedCluster {
    fn new() -> SimulatedCluster {
        let disk = stored::store(&Cib::empty("none", 1, core_types::Release::OLDEST), "then", Escapes::Legacy).text;
        let mut cluster = SimulatedCluster {
            hosts: (0..HOSTS).map(|_| None).collect(),
            disks: vec![disk; HOSTS],
            partitions: [false; HOSTS],
            seconds: 100,
            calls: 0,
            succeeded: BTreeSet::new(),
        };
        (0..HOSTS).for_each(|host| cluster.start(host));
        cluster.elect();
        cluster.deliver_all();
        cluster
    }

    fn host(&self, host: usize) -> Option<&Host> {
        self.hosts[host].as_ref()
    }

    fn up(&self) -> Vec<usize> {
        (0..HOSTS).filter(|host| self.hosts[*host].is_some()).collect()
    }

    fn act_on(&mut self, host: usize, act: impl FnOnce(&mut Manager, System<'_>)) {
        let seconds = self.seconds;
        let Some(at) = &mut self.hosts[host] else { return };
        let now = Now::at(Duration::from_secs(seconds));
        act(&mut at.manager, System { now, local_time: DateTime::EPOCH, time_text: "now", host: &AnySchema });
        for action in at.manager.take_actions() {
            self.run_action(host, action);
        }
    }

    fn run_action(&mut self, host: usize, action: Action) {
        match action {
            Action::Send(to, text) => {
                for other in 0..HOSTS {
                    if self.partitions[other] == self.partitions[host]
                        && let Some(other) = &mut self.hosts[other]
                    {
                        other.inbox.push_back((host, to.clone(), text.clone()));
                    }
                }
            }
            Action::Event(_, bytes) => {
                let reply = parse(&decode(&bytes, TEXT_MAX).expect("a readable message").text);
                if reply.attribute(reply.root(), "cib_rc") == Some("0") {
                    self.succeeded.extend(reply.integer(reply.root(), "cib_callid").map(|call| call as usize));
                }
            }
            Action::Write(_) => {
                let at = self.hosts[host].as_mut().expect("a running node");
                at.disk = stored::store(at.manager.cib(), "then", Escapes::Legacy).text;
            }
            Action::Exit(how) => {
                assert_eq!(how, Exit::Done);
                self.hosts[host].as_mut().expect("a running node").left = true;
            }
            Action::Reply(..)
            | Action::Compress(..)
            | Action::Remote(..)
            | Action::QueueLimit(..)
            | Action::Log(..) => {}
        }
    }

    /// Delivers the next message to a node. Returns false if there is none.
    fn deliver_next(&mut self, host: usize) -> bool {
        let next = self.hosts[host].as_mut().and_then(|host| host.inbox.pop_front());
        let Some((from, to, text)) = next else { return false };
        if to.is_none_or(|to| to == name(host)) {
            // a manager that has just started has no status, and may take one with fewer changes
            let epochs = |host: &Host| Version { num_updates: 0, ..version(&host.manager) };
            let before = self.host(host).map(epochs);
            self.act_on(host, |manager, system| manager.receive_from_peer(&name(from), parse(&text), system));
            let after = self.host(host).map(epochs);
            assert!(before <= after, "{} went from {before:?} to {after:?} by {text}", name(host));
        }
        true
    }

    /// Delivers all messages.
    fn deliver_all(&mut self) {
        while (0..HOSTS).any(|host| self.deliver_next(host)) {}
    }

    fn command(&mut self, host: usize, operation: Operation, attributes: &str, data: &str) -> usize {
        self.calls += 1;
        let text = format!(
            "<cib_command t=\"cib\" cib_op=\"{}\" cib_callid=\"{}\" cib_callopt=\"8\" {attributes}>\
             <cib_calldata>{data}</cib_calldata></cib_command>",
            operation.name(),
            self.calls
        );
        let envelope = Envelope { id: 1, flags: Flags::empty() };
        self.act_on(host, |manager, system| manager.receive(CLIENT, envelope, parse(&text), system));
        self.calls
    }

    fn edit(&mut self, host: usize, edit: &Edit) {
        const RESOURCES: &str = "cib_section=\"resources\"";
        let primitive = |n: &u8, attributes: &str| format!("<primitive id=\"r{n}\" {attributes}/>");
        let call = (self.calls + 1) as u8;
        let (operation, section, data) = match edit {
            Edit::Create => {
                let data = format!("<primitive id=\"own-{}\"/>", self.calls + 1);
                (Operation::Create, RESOURCES, data)
            }
            Edit::Modify(n) => (Operation::Modify, RESOURCES, primitive(n, &format!("type=\"{call}\""))),
            Edit::State(n) => {
                (Operation::Modify, "cib_section=\"status\"", format!("<node_state id=\"{n}\" crmd=\"{call}\"/>"))
            }
            Edit::Delete(n) => (Operation::Delete, RESOURCES, primitive(n, "")),
            Edit::Replace(all) => {
                let all: String = all.iter().map(|n| primitive(n, "class=\"ocf\"")).collect();
                (Operation::Replace, "cib_section=\"constraints\"", format!("<constraints>{all}</constraints>"))
            }
            Edit::Bump => (Operation::Bump, "", String::new()),
            Edit::Erase => (Operation::Erase, "", String::new()),
            Edit::Patch(n) => {
                let Some(at) = self.host(host) else { return };
                let data = parse(&format!("<nodes><node id=\"{n}\" uname=\"{call}\"/></nodes>"));
                let request = Request {
                    operation: Operation::Modify,
                    section: None,
                    options: CallOptions::CAN_CREATE,
                    data: Some((&data, data.root())),
                    digest: None,
                    origin: Origin::default(),
                    access: None,
                    newest_schema: None,
                };
                let changed = at.manager.cib().clone().change(&request, Versioning::Managed, &AnySchema);
                let Some(patch) = changed.ok().and_then(|change| change.patch) else { return };
                (Operation::ApplyPatch, "", patch.text(patch.root(), Form::Compact))
            }
        };
        self.command(host, operation, section, &data);
    }

    fn start(&mut self, host: usize) {
        if self.hosts[host].is_some() {
            return;
        }
        self.deliver_all();
        let mut cib = parse(&self.disks[host]);
        core_cib_manager::startup::prepare_for_start(&mut cib, true);
        let setup = Setup {
            host: name(host).into(),
            alone: false,
            user: "root".to_owned(),
            release: core_types::Release::OLDEST,
        };
        let mut manager = Manager::new(Cib::new(cib).expect("a CIB"), None, setup, &DateTime::EPOCH);
        let who = ClientIdentity {
            uuid: format!("c-{host}"),
            user: "root".to_owned(),
            writer: true,
            channel: Channel::Local { pid: 1, trusted: true, buffer: 128 << 10 },
        };
        manager.connect(CLIENT, who);
        let disk = self.disks[host].clone();
        self.hosts[host] = Some(Host { manager, inbox: VecDeque::new(), disk, left: false });
    }

    fn kill(&mut self, host: usize) {
        if let Some(gone) = self.hosts[host].take() {
            self.disks[host] = gone.disk;
        }
    }

    /// Shuts a node down regularly.
    fn stop(&mut self, host: usize) {
        let active = self.up().into_iter().filter(|other| self.partitions[*other] == self.partitions[host]).count();
        self.act_on(host, |manager, system| manager.shut_down(active, system.now));
        self.deliver_all();
        assert!(self.host(host).is_none_or(|host| host.left), "{} did not shut down", name(host));
        self.kill(host);
    }

    /// Does what the controllers do after an election: sets one primary and sends the newest CIB to all members.
    fn elect(&mut self) {
        for partition in [false, true] {
            let members: Vec<usize> =
                self.up().into_iter().filter(|host| self.partitions[*host] == partition).collect();
            let Some((primary, others)) = members.split_first() else { continue };
            for host in others {
                self.command(*host, Operation::Secondary, "", "");
            }
            self.command(*primary, Operation::Primary, "", "");
            let newest = members.iter().max_by_key(|host| self.host(**host).map(|host| version(&host.manager)));
            let newest = name(*newest.expect("a member"));
            self.command(*primary, Operation::SyncToAll, &format!("cib_host=\"{newest}\""), "");
        }
    }

    fn run_step(&mut self, step: &Step) {
        match step {
            Step::Edit(host, edit) => self.edit(*host, edit),
            Step::Deliver(host, count) => drop((0..*count).take_while(|_| self.deliver_next(*host)).count()),
            Step::Wait(seconds) => {
                self.seconds += seconds;
                (0..HOSTS).for_each(|host| self.act_on(host, |manager, system| manager.tick(system)));
            }
            Step::Cut(partitions) => {
                self.deliver_all();
                self.partitions = *partitions;
            }
            Step::Heal => {
                self.deliver_all();
                self.partitions = [false; HOSTS];
            }
            Step::Kill(host) => self.kill(*host),
            Step::Stop(host) => self.stop(*host),
            Step::Start(host) => self.start(*host),
            Step::Elect => self.elect(),
        }
    }

    /// Returns the different digests of all running nodes.
    fn digests(&self) -> BTreeSet<String> {
        self.hosts.iter().flatten().map(|host| digest(&host.manager)).collect()
    }
}

fn edits(harmless: bool) -> impl Strategy<Value = Edit> {
    let own = prop_oneof![
        6 => Just(Edit::Create), 4 => (0u8..6).prop_map(Edit::Modify), 4 => (0u8..4).prop_map(Edit::State),
        2 => (0u8..6).prop_map(Edit::Delete), 1 => vec(0u8..6, 0..3).prop_map(Edit::Replace), 1 => Just(Edit::Bump),
    ];
    let any = prop_oneof![12 => own.clone(), 2 => (0u8..6).prop_map(Edit::Patch), 1 => Just(Edit::Erase)];
    if harmless { own.boxed() } else { any.boxed() }
}

fn steps_without_faults() -> impl Strategy<Value = Step> {
    prop_oneof![
        6 => (0..HOSTS, edits(true)).prop_map(|(host, edit)| Step::Edit(host, edit)),
        6 => (0..HOSTS, 1usize..6).prop_map(|(host, count)| Step::Deliver(host, count)),
        1 => (1u64..8).prop_map(Step::Wait),
    ]
}

fn steps_with_faults() -> impl Strategy<Value = Step> {
    prop_oneof![
        12 => (0..HOSTS, edits(false)).prop_map(|(host, edit)| Step::Edit(host, edit)),
        10 => (0..HOSTS, 1usize..6).prop_map(|(host, count)| Step::Deliver(host, count)),
        2 => (1u64..8).prop_map(Step::Wait),
        1 => any::<[bool; HOSTS]>().prop_map(Step::Cut),
        1 => Just(Step::Heal),
        1 => (0..HOSTS).prop_map(Step::Kill),
        1 => (0..HOSTS).prop_map(Step::Stop),
        2 => (0..HOSTS).prop_map(Step::Start),
        2 => Just(Step::Elect),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn without_faults_all_cibs_are_equal_and_no_edit_is_lost(steps in vec(steps_without_faults(), 0..120)) {
        let mut cluster = SimulatedCluster::new();
        let mut created = Vec::new();
        for step in &steps {
            cluster.run_step(step);
            if matches!(step, Step::Edit(_, Edit::Create)) {
                created.push(cluster.calls);
            }
        }
        cluster.deliver_all();
        prop_assert_eq!(cluster.digests().len(), 1);
        let cib = cluster.host(0).expect("a running node").manager.cib().document();
        let text = cib.text(cib.root(), Form::Compact);
        for call in created {
            let id = format!("\"own-{call}\"");
            prop_assert!(cluster.succeeded.contains(&call) && text.contains(&id), "{id}: {text}");
        }
    }

    #[test]
    fn after_faults_all_nodes_have_the_newest_cib(steps in vec(steps_with_faults(), 0..160)) {
        let mut cluster = SimulatedCluster::new();
        steps.iter().for_each(|step| cluster.run_step(step));
        cluster.run_step(&Step::Heal);
        (0..HOSTS).for_each(|host| cluster.start(host));
        let newest = cluster.hosts.iter().flatten().map(|host| version(&host.manager)).max().expect("hosts");
        cluster.elect();
        cluster.deliver_all();
        prop_assert_eq!(cluster.digests().len(), 1);
        for host in cluster.hosts.iter().flatten() {
            prop_assert!(version(&host.manager) >= newest);
        }
    }

    #[test]
    fn different_cibs_with_the_same_version_are_synchronized(host in 0..HOSTS, edits in vec(edits(true), 1..20)) {
        let mut cluster = SimulatedCluster::new();
        // one node alone changes its status several times, then all nodes change the configuration
        for n in 0..3 {
            let attributes = format!("cib_section=\"status\" cib_host=\"{}\"", name(host));
            cluster.command(host, Operation::Modify, &attributes, &format!("<node_state id=\"alone-{n}\"/>"));
        }
        edits.iter().for_each(|edit| cluster.edit(0, edit));
        cluster.edit(1, &Edit::Create);
        cluster.deliver_all();
        prop_assert!(cluster.digests().len() > 1);
        cluster.run_step(&Step::Wait(6));
        cluster.deliver_all();
        prop_assert_eq!(cluster.digests().len(), 1);
    }
}
