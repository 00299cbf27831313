//! Three controllers that share one CIB. A test decides what corosync reports and when, so it can choose the order of events that
//! the simulation only finds by chance. Nodes have the numbers 1 to 3, and the lowest one wins elections.

use core_cib::Cib;
use core_controller::{Action, Controller, Now, Settings, State};
use core_messages::{
    attributes::changes_in,
    cib::{CallOptions, CibError, Command, Operation},
};
use core_peers::{Host, election::Clocks};
use core_status::{Input, Node, Status};
use core_values::DateTime;
use core_xml::{Document, Limits};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    time::Duration,
};
use test_doubles::cib;

pub(crate) const ALL: [u32; 3] = [1, 2, 3];

pub(crate) struct Cluster {
    controllers: BTreeMap<u32, Controller>,
    cib: Cib,
    now: Duration,
    /// Pending actions, each with the node of its controller.
    actions: VecDeque<(u32, Action)>,
    /// Nodes whose messages are lost, in both directions.
    pub(crate) isolated: BTreeSet<u32>,
    /// Whether a request to send the CIB to all nodes stays without an answer.
    pub(crate) loses_synchronization: bool,
    /// Whether the CIB manager of a DC refuses the CIBs of other nodes as older.
    pub(crate) refuses_other_cibs: bool,
    /// XML that gets into a node's state just before the DC stores the history from that node's next join.
    pub(crate) overtaking: Option<(u32, String)>,
    /// The nodes whose histories the DC has stored, in this order.
    pub(crate) joins: Vec<u32>,
    /// The nodes whose controllers wanted to exit, in this order.
    pub(crate) exits: Vec<u32>,
    /// The last request to the scheduler: its reference and its CIB.
    pub(crate) plan_request: Option<(String, Document)>,
    /// The attributes that controllers have set, with their last values. Nodes are not told apart.
    pub(crate) attributes: BTreeMap<String, Option<String>>,
}

fn hosts(nodes: &[u32]) -> Vec<Host> {
    nodes.iter().map(|node| Host { node: *node, name: format!("n{node}") }).collect()
}

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).unwrap()
}

/// Returns the command that adds XML to a node's state.
fn addition(node: u32, content: &str) -> Command {
    let status = format!("<status><node_state id='{node}' uname='n{node}'>{content}</node_state></status>");
    Command {
        operation: Operation::Modify.name().to_owned(),
        section: Some("status".to_owned()),
        data: Some(parse(&status)),
        options: CallOptions::CAN_CREATE,
        ..Command::default()
    }
}

impl Cluster {
    /// Creates a cluster in which nothing runs, and whose CIB has no status.
    fn new() -> Cluster {
        Cluster {
            controllers: BTreeMap::new(),
            cib: Cib::empty("pacemaker-3.9", 1),
            now: Duration::from_secs(100),
            actions: VecDeque::new(),
            isolated: BTreeSet::new(),
            loses_synchronization: false,
            refuses_other_cibs: false,
            overtaking: None,
            joins: Vec::new(),
            exits: Vec::new(),
            plan_request: None,
            attributes: BTreeMap::new(),
        }
    }

    /// Creates a cluster of these nodes. Its DC waits for the scheduler.
    pub(crate) fn of(nodes: &[u32]) -> Cluster {
        let mut cluster = Cluster::new();
        nodes.iter().for_each(|node| cluster.start(*node, false));
        cluster.report_members(nodes);
        cluster.report_controllers(nodes);
        cluster.pass_seconds(21);
        assert_eq!(cluster.state(nodes[0]), State::Planning);
        cluster
    }

    fn now(&self, node: u32) -> Now {
        let age = Duration::from_secs(u64::from(10 - node));
        Now { clocks: Clocks { now: self.now, age }, epoch: self.now.as_secs().cast_signed() }
    }

    pub(crate) fn state(&self, node: u32) -> State {
        self.controllers[&node].state()
    }

    /// Starts a controller, which replaces one that runs. Corosync does not report that yet.
    pub(crate) fn start(&mut self, node: u32, is_restarted: bool) {
        let id = format!("{node:036}");
        let settings = Settings { id, nodes: hosts(&ALL), is_restarted, cores: 2, ..Settings::default() };
        self.controllers.insert(node, Controller::new(hosts(&[node]).remove(0), settings, self.now(node)));
        self.with(node, Controller::start);
        self.run_until_idle();
    }

    /// Reports to the controllers of some nodes that these nodes are corosync's members.
    pub(crate) fn report_members(&mut self, nodes: &[u32]) {
        for node in nodes {
            self.with(*node, |controller, now| controller.handle_quorum(&hosts(nodes), nodes.len() > 1, now));
        }
        self.run_until_idle();
    }

    /// Reports to the controllers of some nodes that they are the group.
    pub(crate) fn report_controllers(&mut self, nodes: &[u32]) {
        for node in nodes {
            self.report_group_to(*node, nodes);
        }
        self.run_until_idle();
    }

    /// Reports the group's members to one controller. Its actions wait for [`Cluster::run_until_idle`].
    pub(crate) fn report_group_to(&mut self, node: u32, members: &[u32]) {
        self.with(node, |controller, now| controller.handle_group(&hosts(members), now));
    }

    /// Passes an event to a controller, if it runs. Its actions wait for [`Cluster::run_until_idle`].
    pub(crate) fn with(&mut self, node: u32, event: impl FnOnce(&mut Controller, Now)) {
        let now = self.now(node);
        if let Some(controller) = self.controllers.get_mut(&node) {
            event(controller, now);
            self.actions.extend(controller.take_actions().into_iter().map(|action| (node, action)));
        }
    }

    /// Carries out all actions, and those that follow from them. Executors and fencers never answer.
    pub(crate) fn run_until_idle(&mut self) {
        let mut count = 0;
        while let Some((node, action)) = self.actions.pop_front() {
            count += 1;
            assert!(count < 10_000, "the controllers never stop");
            match action {
                Action::Send(to, message) => self.send(node, to.as_deref(), &message),
                Action::Cib(number, command) => self.call_cib(node, number, &command),
                Action::Plan(reference, input) => self.plan_request = Some((reference, input)),
                Action::SetAttributes(message) => {
                    let changes = changes_in(&message).into_iter();
                    self.attributes.extend(changes.filter_map(|change| Some((change.name?, change.value))));
                }
                Action::Exit(_) => self.exits.push(node),
                _ => {}
            }
        }
    }

    fn send(&mut self, from: u32, to: Option<&str>, message: &Document) {
        for host in hosts(&ALL) {
            if !self.isolated.contains(&host.node)
                && !self.isolated.contains(&from)
                && to.is_none_or(|to| to == host.name)
            {
                self.with(host.node, |controller, now| {
                    controller.handle_peer(&format!("n{from}"), message.clone(), now);
                });
            }
        }
    }

    fn call_cib(&mut self, node: u32, number: u32, command: &Command) {
        let path = command.section.as_deref().unwrap_or_default();
        if let Some(joining) = ALL.into_iter().find(|node| path.contains(&format!("'n{node}']/lrm|"))) {
            self.joins.push(joining);
            if let Some((_, content)) = self.overtaking.take_if(|(node, _)| *node == joining) {
                self.change_cib(&addition(joining, &content)).unwrap();
            }
        }
        let result = match Operation::named(&command.operation) {
            Some(Operation::SyncToAll) if self.loses_synchronization => return,
            Some(Operation::SyncToAll) if self.refuses_other_cibs && command.host != Some(format!("n{node}")) => {
                Err(CibError::OldData.rc())
            }
            Some(Operation::SyncToAll | Operation::Primary | Operation::Secondary) => Ok(None),
            Some(Operation::Query) => Ok(cib::query(&self.cib, command)),
            _ => self.change_cib(command).map(|()| None),
        };
        self.with(node, |controller, now| controller.cib_answered(number, result, now));
    }

    /// Adds XML to a node's state in the CIB, as another daemon does.
    pub(crate) fn add_to_state(&mut self, node: u32, content: &str) {
        self.change_cib(&addition(node, content)).unwrap();
        self.run_until_idle();
    }

    /// Replaces the CIB with that of another partition, in which a node's state has more XML.
    pub(crate) fn receive_cib(&mut self, node: u32, content: &str) {
        let mut other = self.cib.clone();
        cib::change(&mut other, &addition(node, content)).unwrap();
        let (operation, data) = (Operation::Replace.name().to_owned(), Some(other.document().clone()));
        self.change_cib(&Command { operation, data, ..Command::default() }).unwrap();
        self.run_until_idle();
    }

    /// Changes the CIB and notifies all controllers.
    fn change_cib(&mut self, command: &Command) -> Result<(), i32> {
        if let Some(notification) = cib::change(&mut self.cib, command).map_err(|error| error.rc())? {
            for node in ALL {
                self.with(node, |controller, now| controller.handle_cib_event(&notification, now));
            }
        }
        Ok(())
    }

    pub(crate) fn pass_seconds(&mut self, seconds: u64) {
        for _ in 0..2 * seconds {
            self.now += Duration::from_millis(500);
            for node in ALL {
                self.with(node, Controller::tick);
                self.run_until_idle();
            }
        }
    }

    /// Gives the DC on node 1 a transition that starts a resource on a node. The order waits for [`Cluster::run_until_idle`].
    pub(crate) fn order_start(&mut self, node: u32) {
        let graph = parse(&format!(
            "<transition_graph transition_id='0'><synapse id='0'><action_set>\
             <rsc_op id='1' operation='start' operation_key='db_start_0' on_node='n{node}' on_node_uuid='{node}'>\
             <primitive id='db' class='ocf' provider='test' type='Test'/><attributes CRM_meta_timeout='600000'/>\
             </rsc_op></action_set><inputs/></synapse></transition_graph>",
        ));
        let (reference, _) = self.plan_request.take().expect("a request to the scheduler");
        self.with(1, |controller, now| controller.handle_graph(&reference, graph, "a file", now));
        assert_eq!(self.state(1), State::Running);
    }

    /// Returns whether the scheduler's last input makes it fence a node.
    pub(crate) fn is_unclean(&self, node: u32) -> bool {
        self.planned_node(node).unclean
    }

    /// Returns a node as the scheduler reads it from its last input.
    pub(crate) fn planned_node(&self, node: u32) -> Node {
        let (_, input) = self.plan_request.clone().expect("a request to the scheduler");
        let status = Status::read(Input::new(input, DateTime::from_timestamp(0)));
        status[status.find_node(&format!("n{node}")).expect("a known node")].clone()
    }
}
