//! Three controllers that share one CIB. A test decides what corosync reports and when, so it can choose the order of events that
//! the simulation only finds by chance. Nodes have the numbers 1 to 3, and the lowest one wins elections.

mod executor;
mod fencer;

use core_cib::Cib;
use core_cib_model::values::DateTime;
use core_controller::{Action, Agent, Alert, Controller, FencerPurpose, Now, RemoteAction, Settings, State};
use core_messages::{
    attributes::{Task, changes_in},
    cib::{self as messages, CallOptions, CibError, Command, Operation},
    controller::{Request, TransitionKey, add_data},
    fencer::Call,
};
use core_peers::Host;
use core_status::{Doubt, Input, Node, RscFlags, Status, split_operation_key};
use core_types::Level;
use core_xml::{Document, Limits};
use executor::Executors;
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
    /// The number of queries for the whole CIB so far.
    pub(crate) whole_queries: usize,
    /// The last request to the scheduler: its reference and its CIB.
    pub(crate) plan_request: Option<(String, Document)>,
    /// The attributes that controllers have set, with their last values. Nodes are not told apart.
    pub(crate) attributes: BTreeMap<String, Option<String>>,
    /// The nodes whose values the attribute daemons were told to forget.
    pub(crate) purged: Vec<String>,
    /// Changes of attributes that wait for [`Cluster::write_attributes`]; `None` if they are written at once.
    pub(crate) unwritten: Option<Vec<Command>>,
    /// What all controllers start with.
    pub(crate) settings: Settings,
    /// Seconds by which the time of day differs from the monotonic clock.
    pub(crate) clock_offset: i64,
    /// Whether changes of the CIB get lost without an answer.
    pub(crate) loses_changes: bool,
    /// Whether the CIB manager refuses all changes.
    pub(crate) refuses_changes: bool,
    /// What agents print as their meta-data; `None` if they do not end.
    pub(crate) metadata: Option<&'static str>,
    pub(crate) executors: Executors,
    /// All calls to the fencers: the node, the purpose and the call.
    pub(crate) fencer_calls: Vec<(u32, Option<FencerPurpose>, Call)>,
    /// The descriptions in all alerts about fencing.
    pub(crate) fencing_alerts: Vec<String>,
    /// The nodes that were reset, in this order.
    pub(crate) resets: Vec<u32>,
    /// The ports of all attempts to connect to remote nodes.
    pub(crate) ports: Vec<u16>,
    /// The time that the last attempt to connect has got.
    pub(crate) connect_timeout: Duration,
    /// The codes of all orderly exits, with their nodes.
    pub(crate) stops: Vec<(u32, u8)>,
    /// The nodes that have recorded a clean stop.
    pub(crate) clean_stops: Vec<u32>,
    /// The sections of the changes that the CIB manager has refused. It logs a warning for each.
    pub(crate) refused_changes: Vec<String>,
    /// The texts of all log lines, with their levels.
    log: Vec<(Level, String)>,
    transitions: u32,
    /// The node that wins elections, if it takes part.
    oldest: u32,
    /// The duration in the notifications of fencing.
    pub(crate) fencing_duration: Option<Duration>,
}

/// Returns the agent of all resources.
pub(crate) fn agent() -> Agent {
    Agent { class: "ocf".to_owned(), provider: Some("test".to_owned()), kind: "Test".to_owned() }
}

/// Returns the action of a transition for the operation with this key, such as `db_start_0`. `more` has further attributes.
pub(crate) fn operation(key: &str, node: u32, more: &str) -> String {
    let (resource, task, interval) = split_operation_key(key).unwrap();
    format!(
        "<rsc_op id='ID' operation='{task}' operation_key='{key}' on_node='n{node}' on_node_uuid='{node}'>\
         <primitive id='{resource}' class='ocf' provider='test' type='Test'/>\
         <attributes CRM_meta_timeout='600000' CRM_meta_interval='{interval}' {more}/></rsc_op>"
    )
}

/// Returns the id of the first DC in its transition keys.
pub(crate) fn first_dc() -> String {
    TransitionKey::controller_in_term(&format!("{:036}", 1), 1)
}

pub(crate) fn hosts(nodes: &[u32]) -> Vec<Host> {
    nodes.iter().map(|node| Host { node: *node, name: format!("n{node}").into() }).collect()
}

pub(crate) fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).unwrap()
}

/// Returns the XML of a node's transient attribute.
pub(crate) fn attribute_of(node: u32, name: &str, value: &str) -> String {
    format!(
        "<transient_attributes id='{node}'><instance_attributes id='status-{node}'>\
         <nvpair id='status-{node}-{name}' name='{name}' value='{value}'/></instance_attributes></transient_attributes>"
    )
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
    pub(crate) fn new() -> Cluster {
        Cluster {
            controllers: BTreeMap::new(),
            cib: Cib::empty("pacemaker-3.9", 1, core_types::Release::OLDEST),
            now: Duration::from_secs(100),
            actions: VecDeque::new(),
            isolated: BTreeSet::new(),
            loses_synchronization: false,
            refuses_other_cibs: false,
            overtaking: None,
            joins: Vec::new(),
            exits: Vec::new(),
            whole_queries: 0,
            plan_request: None,
            attributes: BTreeMap::new(),
            purged: Vec::new(),
            unwritten: None,
            settings: Settings {
                nodes: hosts(&ALL),
                cores: 2,
                fencer_client: "controller".to_owned(),
                ..Settings::default()
            },
            clock_offset: 10_000,
            loses_changes: false,
            refuses_changes: false,
            metadata: None,
            executors: Executors::default(),
            fencer_calls: Vec::new(),
            fencing_alerts: Vec::new(),
            resets: Vec::new(),
            ports: Vec::new(),
            connect_timeout: Duration::ZERO,
            stops: Vec::new(),
            clean_stops: Vec::new(),
            refused_changes: Vec::new(),
            log: Vec::new(),
            transitions: 0,
            oldest: 1,
            fencing_duration: None,
        }
    }

    /// Creates a cluster of these nodes. Its DC waits for the scheduler.
    pub(crate) fn of(nodes: &[u32]) -> Cluster {
        Cluster::new().with_nodes(nodes)
    }

    /// Creates a cluster of all nodes whose agents have meta-data. Its DC waits for the scheduler.
    pub(crate) fn with_agents() -> Cluster {
        Cluster { metadata: Some("<resource-agent/>"), ..Cluster::of(&ALL) }
    }

    /// Starts these nodes, and lets time pass until the DC waits for the scheduler.
    pub(crate) fn with_nodes(mut self, nodes: &[u32]) -> Cluster {
        nodes.iter().for_each(|node| self.start(*node, false));
        self.report_members(nodes);
        self.report_controllers(nodes);
        self.pass_seconds(21);
        assert_eq!(self.state(nodes[0]), State::Planning);
        self
    }

    fn now(&self, node: u32) -> Now {
        let age = Duration::from_secs(if node == self.oldest { 10 } else { u64::from(10 - node) });
        Now { cpu_time: age, epoch: self.now.as_secs().cast_signed() + self.clock_offset, ..Now::at(self.now) }
    }

    pub(crate) fn state(&self, node: u32) -> State {
        self.controllers[&node].state()
    }

    /// Starts a controller, which replaces one that runs. Corosync does not report that yet.
    pub(crate) fn start(&mut self, node: u32, is_restarted: bool) {
        self.start_unready(node, is_restarted);
        self.with(node, Controller::handle_start);
        self.with(node, Controller::handle_fencer_connected);
        self.run_until_idle();
    }

    /// Creates a controller that has not read its options yet.
    pub(crate) fn start_unready(&mut self, node: u32, is_restarted: bool) {
        let id = format!("{node:036}");
        let settings = Settings { id, is_restarted, ..self.settings.clone() };
        self.controllers.insert(node, Controller::new(hosts(&[node]).remove(0), settings, self.now(node)));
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

    /// Carries out all actions, and those that follow from them.
    pub(crate) fn run_until_idle(&mut self) {
        self.run_steps(10_000);
        assert!(self.actions.is_empty(), "the controllers never stop");
    }

    /// Carries out a number of actions.
    pub(crate) fn run_steps(&mut self, count: usize) {
        for _ in 0..count {
            let Some((node, action)) = self.actions.pop_front() else { return };
            match action {
                Action::Send(to, message) => self.send(node, to.as_deref(), &message),
                Action::Cib(number, command) => self.call_cib(node, number, &command),
                Action::Plan(reference, input) => self.plan_request = Some((reference, input)),
                Action::SetAttributes(message) => self.set_attributes(&message),
                Action::Execute { remote, number, command } => self.call_executor(node, remote, number, &command),
                Action::ReadMetadata(agent) if self.metadata.is_some() => {
                    let text = self.metadata;
                    self.with(node, |controller, now| controller.handle_metadata(&agent, text, now));
                }
                Action::Fencer(purpose, call) => self.fencer_calls.push((node, purpose, call)),
                Action::Alert(Alert::Fencing { description, .. }) => self.fencing_alerts.push(description),
                Action::Remote(_, RemoteAction::TryPort { port, .. }) => self.ports.push(port),
                Action::Remote(_, RemoteAction::Connect { port, timeout, .. }) => {
                    self.ports.push(port);
                    self.connect_timeout = timeout;
                }
                Action::Log(line) => self.log.push((line.level, line.text)),
                Action::Reset(_) => self.resets.push(node),
                Action::RecordCleanStop => self.clean_stops.push(node),
                Action::Leave(code) => self.stops.push((node, code)),
                Action::Exit(_) => self.exits.push(node),
                _ => {}
            }
        }
    }

    /// Remembers the changes in a message to the attribute daemon, and has the new values written to the CIB.
    fn set_attributes(&mut self, message: &Document) {
        for change in changes_in(message) {
            if change.task == Some(Task::RemovePeer) {
                self.purged.extend(change.host.clone());
            }
            let (Some(name), Some(host)) = (change.name, change.host) else { continue };
            if let (Some(value), Ok(node)) = (&change.value, host[1..].parse()) {
                let command = addition(node, &attribute_of(node, &name, value));
                match &mut self.unwritten {
                    Some(unwritten) => unwritten.push(command),
                    None => self.change_cib(&command).unwrap(),
                }
            }
            self.attributes.insert(name, change.value);
        }
    }

    /// Writes the attributes that have waited.
    pub(crate) fn write_attributes(&mut self) {
        self.unwritten.take().into_iter().flatten().for_each(|command| self.change_cib(&command).unwrap());
        self.run_until_idle();
    }

    fn send(&mut self, from: u32, to: Option<&str>, message: &Document) {
        for host in hosts(&ALL) {
            if !self.isolated.contains(&host.node)
                && !self.isolated.contains(&from)
                && to.is_none_or(|to| host.name == to)
            {
                self.with(host.node, |controller, now| {
                    controller.handle_peer_message(&format!("n{from}"), message.clone(), now);
                });
            }
        }
    }

    fn call_cib(&mut self, node: u32, number: u32, command: &Command) {
        let path = command.section.as_deref().unwrap_or_default();
        if let Some(joining) = ALL
            .into_iter()
            .find(|node| path.contains(&format!("'{node}']/transient_attributes/*/nvpair[@name='shutdown']")))
            .filter(|_| path.contains("/lrm"))
        {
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
            Some(Operation::Query) => {
                self.whole_queries += usize::from(command.section.is_none());
                Ok(cib::query(&self.cib, command))
            }
            _ if self.loses_changes => return,
            _ if self.refuses_changes => Err(CibError::Denied.rc()),
            _ if command.options.contains(CallOptions::DRY_RUN) => Ok(None),
            _ => self.change_cib(command).map(|()| None),
        };
        self.refused_changes.extend(result.is_err().then(|| path.to_owned()));
        self.with(node, |controller, now| controller.handle_cib_reply(number, result, now));
    }

    /// Adds XML to a node's state in the CIB, as another daemon does.
    pub(crate) fn add_to_state(&mut self, node: u32, content: &str) {
        self.change_cib(&addition(node, content)).unwrap();
        self.run_until_idle();
    }

    /// Sets an attribute of node 2 in the CIB. The controllers' reactions wait for [`Cluster::run_until_idle`].
    pub(crate) fn write_attribute(&mut self, name: &str, value: usize) {
        self.change_cib(&addition(2, &attribute_of(2, name, &value.to_string()))).unwrap();
    }

    /// Runs some steps, and then restores the CIB from before them.
    pub(crate) fn restore_cib_after(&mut self, steps: impl FnOnce(&mut Cluster)) {
        let saved = self.cib.clone();
        steps(self);
        self.cib = saved;
        self.set_option("restored", "true");
    }

    /// Replaces the CIB with that of another partition, in which a node's state has more XML.
    pub(crate) fn receive_cib(&mut self, node: u32, content: &str) {
        let mut other = self.cib.clone();
        cib::change(&mut other, &addition(node, content)).unwrap();
        let (operation, data) = (Operation::Replace.name().to_owned(), Some(other.document().clone()));
        self.change_cib(&Command { operation, data, ..Command::default() }).unwrap();
        self.run_until_idle();
    }

    /// Merges XML into a section of the CIB, as a user does.
    pub(crate) fn configure(&mut self, section: &str, content: &str) {
        let data = Some(parse(&format!("<{section}>{content}</{section}>")));
        self.change_cib(&Command { section: Some(section.to_owned()), data, ..addition(1, "") }).unwrap();
        self.run_until_idle();
    }

    /// Sets a cluster option.
    pub(crate) fn set_option(&mut self, name: &str, value: &str) {
        let pair = format!("<nvpair id='{name}' name='{name}' value='{value}'/>");
        self.configure("crm_config", &format!("<cluster_property_set id='options'>{pair}</cluster_property_set>"));
    }

    /// Deletes what an XPath selects in the CIB, as a user does.
    pub(crate) fn delete(&mut self, path: &str) {
        let (operation, options) = (Operation::Delete.name().to_owned(), CallOptions::XPATH | CallOptions::MULTIPLE);
        self.change_cib(&Command { operation, section: Some(path.to_owned()), options, ..Command::default() }).unwrap();
        self.run_until_idle();
    }

    /// Reports to all controllers that a client has deleted the state of node 2. The CIB stays as it is.
    pub(crate) fn report_deletion_by(&mut self, client: &str) {
        let notification = parse(&format!(
            "<notify subt='cib_diff_notify' cib_op='cib_delete' cib_clientname='{client}' cib_rc='0'><cib_update_result>\
             <diff format='2'><change operation='delete' path=\"/cib/status/node_state[@id='2']\"/></diff>\
             </cib_update_result></notify>"
        ));
        ALL.into_iter()
            .for_each(|node| self.with(node, |controller, now| controller.handle_cib_event(&notification, now)));
        self.run_until_idle();
    }

    /// Deletes a part of the status, and reports that as a user's replacement of the CIB.
    pub(crate) fn replace_without(&mut self, path: &str) {
        self.delete(path);
        self.report_replacement();
        self.run_until_idle();
    }

    /// Reports a user's replacement of the CIB. The controllers' reactions wait for [`Cluster::run_until_idle`].
    pub(crate) fn report_replacement(&mut self) {
        let notification = messages::replaced(self.cib.document(), 0, u32::MAX >> 1);
        ALL.into_iter()
            .for_each(|node| self.with(node, |controller, now| controller.handle_cib_event(&notification, now)));
    }

    /// Returns an attribute of the element that an XPath selects in the CIB.
    pub(crate) fn read(&self, path: &str, attribute: &str) -> Option<String> {
        let command = Command { section: Some(path.to_owned()), options: CallOptions::XPATH, ..Command::default() };
        let found = cib::query(&self.cib, &command)?;
        found.attribute(found.root(), attribute).map(str::to_owned)
    }

    /// Returns whether a controller has logged a line with this text.
    pub(crate) fn has_logged(&self, text: &str) -> bool {
        self.log.iter().any(|(_, line)| line.contains(text))
    }

    /// Returns the warnings and errors that controllers have logged.
    pub(crate) fn complaints(&self) -> Vec<&str> {
        let is_complaint = |level: Level| !matches!(level, Level::Notice | Level::Info | Level::Debug | Level::Trace);
        self.log.iter().filter(|(level, _)| is_complaint(*level)).map(|(_, line)| line.as_str()).collect()
    }

    /// Sends a node's controller a request of `crm_resource` about a resource. Its actions wait for [`Cluster::run_until_idle`].
    pub(crate) fn request(&mut self, node: u32, task: &str, resource: &str) {
        let host = format!("n{node}");
        let mut message = Request { task, to: "crmd", from: "tool", host: Some(&host), reference: "1" }
            .document("tool", core_types::Release::OLDEST);
        let data =
            parse(&format!("<rsc_op><primitive id='{resource}' class='ocf' provider='test' type='Test'/></rsc_op>"));
        add_data(&mut message, &data, data.root());
        self.with(node, |controller, now| controller.handle_client("tool", "root", message, now));
    }

    /// Changes the CIB and notifies all controllers.
    fn change_cib(&mut self, command: &Command) -> Result<(), i32> {
        if let Some(mut notification) = cib::change(&mut self.cib, command).map_err(|error| error.rc())? {
            notification.set_attribute(notification.root(), "cib_clientname", "crmd");
            for node in ALL {
                self.with(node, |controller, now| controller.handle_cib_event(&notification, now));
            }
        }
        Ok(())
    }

    /// Lets milliseconds pass for the DC on node 1. Its actions wait for [`Cluster::run_until_idle`].
    pub(crate) fn pass_without_answers(&mut self, millis: u64) {
        self.now += Duration::from_millis(millis);
        self.with(1, Controller::tick);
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
        self.order(&[operation("db_start_0", node, "")]);
        assert_eq!(self.state(1), State::Running);
    }

    /// Gives the DC on node 1 a transition whose actions depend on nothing. Their orders wait for [`Cluster::run_until_idle`].
    pub(crate) fn order(&mut self, actions: &[String]) {
        let synapse = |(index, action): (usize, &String)| {
            format!("<synapse><action_set>{}</action_set><inputs/></synapse>", action.replace("ID", &index.to_string()))
        };
        self.order_graph(&actions.iter().enumerate().map(synapse).collect::<String>());
    }

    /// Gives the DC on node 1 a transition with these synapses, and carries out its orders.
    pub(crate) fn run_graph(&mut self, synapses: &str) {
        self.order_graph(synapses);
        self.run_until_idle();
    }

    fn order_graph(&mut self, synapses: &str) {
        let graph =
            parse(&format!("<transition_graph transition_id='{}'>{synapses}</transition_graph>", self.transitions));
        self.transitions += 1;
        let (reference, _) = self.plan_request.take().expect("a request to the scheduler");
        self.with(1, |controller, now| controller.handle_graph(&reference, graph, "a file", now));
    }

    /// Starts a transition like [`Cluster::order`], and carries out its orders.
    pub(crate) fn run(&mut self, actions: &[String]) {
        self.order(actions);
        self.run_until_idle();
    }

    /// Gives the DC the real scheduler's graph. Returns the operations that begin at once, as in `db_start_0@n2`.
    pub(crate) fn run_plan(&mut self) -> Vec<String> {
        let graph =
            core_scheduler::schedule(self.planned(), core_scheduler::Settings::default()).write_graph(self.transitions);
        self.transitions += 1;
        let (reference, _) = self.plan_request.take().unwrap();
        let dc = self.controllers.keys().copied().find(|node| self.state(*node) == State::Planning).unwrap();

        let known = self.executors.runs.len();
        self.with(dc, |controller, now| controller.handle_graph(&reference, graph, "a file", now));
        self.run_until_idle();
        self.executors.runs[known..].iter().map(|run| format!("{}@n{}", run.key, run.node)).collect()
    }

    /// Returns the doubts in the scheduler's last input, as in `db@n2`.
    pub(crate) fn doubts(&self) -> Vec<String> {
        let (_, input) = self.plan_request.as_ref().expect("a request to the scheduler");
        Doubt::read_all(input).unwrap().iter().map(|doubt| format!("{}@{}", doubt.resource, doubt.node)).collect()
    }

    /// Ends a node, and drops what it was about to do.
    pub(crate) fn end(&mut self, node: u32) {
        self.controllers.remove(&node);
        self.actions.retain(|(of, _)| *of != node);
    }

    /// Ends a node, and reports its loss to the others.
    pub(crate) fn power_off(&mut self, node: u32) {
        self.controllers.remove(&node);
        let others: Vec<u32> = self.controllers.keys().copied().collect();
        self.report_controllers(&others);
        self.report_members(&others);
    }

    /// Restarts a node's controller.
    pub(crate) fn restart(&mut self, node: u32) {
        self.start(node, true);
        self.report_members(&ALL);
        self.report_controllers(&ALL);
    }

    /// Makes a node win an election, which it calls because it loses sight of the DC for a moment.
    pub(crate) fn elect(&mut self, node: u32) {
        let nodes: Vec<u32> = self.controllers.keys().copied().filter(|node| !self.isolated.contains(node)).collect();
        // A node does not stand again just after it has lost.
        self.pass_seconds(3);
        self.oldest = node;
        self.plan_request = None;
        self.report_group_to(node, &nodes[1..]);
        self.report_group_to(node, &nodes);
        self.run_until_idle();
    }

    /// Makes the DC ask the scheduler again.
    pub(crate) fn change_configuration(&mut self) {
        self.set_option("change", &self.transitions.to_string());
    }

    /// Has the resource `db` started on a node. The DC then waits for the scheduler again.
    pub(crate) fn start_db(&mut self, node: u32) {
        self.configure("resources", "<primitive id='db' class='ocf' provider='test' type='Test'/>");
        self.run(&[operation("db_start_0", node, "")]);
        self.finish("db_start_0", 0);
        self.change_configuration();
    }

    /// Returns the state of the cluster as the scheduler reads it from its last input.
    pub(crate) fn planned(&self) -> Status {
        let (_, input) = self.plan_request.clone().expect("a request to the scheduler");
        Status::read(Input::new(input, DateTime::from_timestamp(self.now(1).epoch), self.settings.release))
    }

    /// Returns whether the scheduler's last input makes it recover `db`.
    pub(crate) fn has_db_failed(&self) -> bool {
        let status = self.planned();
        status[status.resources.find("db").expect("a resource")].is(RscFlags::FAILED)
    }

    /// Returns whether the scheduler's last input makes it fence a node.
    pub(crate) fn is_unclean(&self, node: u32) -> bool {
        self.planned_node(node).is_unclean()
    }

    /// Returns a node as the scheduler reads it from its last input.
    pub(crate) fn planned_node(&self, node: u32) -> Node {
        let status = self.planned();
        status[status.nodes.find(&format!("n{node}")).expect("a known node")].clone()
    }
}
