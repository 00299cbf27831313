//! The controllers of `n1` and `n2`, which share one CIB and use the real scheduler. They elect `n1`, fence the absent `n3`, connect
//! to the remote node `far` and start resources. Executors and fencers report success.

use super::{Daemons, Exchange, Wire, each_request, host, hosts, kind, script};
use crate::edit::{check, parse};
use core_cib::Cib;
use core_cib_model::values::{DateTime, FenceAction};
use core_controller::{Action, Agent, ConnectFailure, Controller, FencerPurpose, Now, RemoteAction, Settings};
use core_messages::{
    cib::{CallOptions, Command, Operation},
    controller::{Request, add_data, part, task},
    executor::{self, ResultNotice},
    fencer::{self, Call, FenceResult, Fencing, Notification, Report},
    scheduler,
};
use core_status::{Input, Status};
use core_xml::{Document, Form};
use std::time::Duration;
use test_doubles::cib;

/// The name of the remote node.
const REMOTE: &str = "far";
/// The time of day at the start, in seconds since 1970.
const EPOCH: i64 = 1_700_000_000;
/// The metadata of all agents.
const METADATA: &str = "<resource-agent><version>1.1</version><parameters><parameter name='a' reloadable='1'/>\
    <parameter name='b' private='1' unique-group='b'/></parameters><actions><action name='reload-agent'/></actions></resource-agent>";

/// The sender of a message.
#[derive(Clone)]
enum Sender {
    Peer(usize),
    Client,
    /// The executor of the controller's node, or of a remote node.
    Executor(Option<String>),
    Metadata(Agent),
    /// The fencer, with a notification or the result of a call.
    Fencer(Option<FencerPurpose>),
    Scheduler,
    /// The CIB manager, with a notification.
    Cib,
}

struct Controllers {
    machines: [Controller; 2],
    cib: Cib,
    /// The last number that was given to an operation or a transition.
    last_number: i32,
}

/// Returns the clocks of a node. `n1` is older, and wins elections.
fn clocks(node: usize, now: Duration) -> Now {
    let age = Duration::from_secs(10 - node as u64);
    Now { cpu_time: age, epoch: EPOCH + now.as_secs().cast_signed(), ..Now::at(now) }
}

impl Controllers {
    fn start() -> Controllers {
        let start = |node: usize| {
            let now = clocks(node, Duration::ZERO);
            let (id, fencer_client) = (format!("{node:036}"), format!("controller.{node}"));
            let settings = Settings { id, fencer_client, nodes: hosts(3), cores: 8, ..Settings::default() };
            let mut machine = Controller::new(host(node), settings, now);
            machine.handle_start(now);
            machine.handle_fencer_connected(now);
            machine.handle_quorum(&hosts(2), true, now);
            machine.handle_group(&hosts(2), now);
            machine
        };
        let cib = Cib::new(parse(include_str!("controller.xml"))).expect("the target's CIB is valid");
        Controllers { machines: [start(0), start(1)], cib, last_number: 0 }
    }

    fn carry_out_action(&mut self, node: usize, action: Action, wire: &mut Wire<(Sender, usize)>, now: Now) {
        match action {
            Action::Send(to, message) => {
                check(&message);
                for other in (0..2).filter(|other| to.as_ref().is_none_or(|to| host(*other).name == *to)) {
                    wire.send((Sender::Peer(node), other), message.clone());
                }
            }
            Action::Cib(number, command) => {
                let result = self.call_cib(&command, wire);
                self.machines[node].handle_cib_reply(number, result, now);
            }
            Action::Execute { remote, number, command } => {
                self.last_number += 1;
                let is_operation = command.operation() == executor::Operation::Execute;
                if is_operation {
                    wire.send(
                        (Sender::Executor(remote), node),
                        result_of(&command.document(""), self.last_number, now),
                    );
                }
                self.machines[node].handle_executor_reply(
                    number,
                    Some(&core_messages::executor::reply("fuzz", if is_operation { self.last_number } else { 0 }, 0)),
                    now,
                );
            }
            Action::ReadMetadata(agent) => wire.send((Sender::Metadata(agent), node), parse(METADATA)),
            Action::Fencer(purpose, call) => answer_as_fencer(node, purpose, &call, wire),
            Action::Plan(reference, cib) => {
                self.last_number += 1;
                let status =
                    Status::read(Input::new(cib, DateTime::from_timestamp(now.epoch), core_types::Release::OLDEST));
                let mut plan = core_scheduler::schedule(status, core_scheduler::Settings::default());
                let request = scheduler::plan(&reference, &Document::new("cib"), core_types::Release::OLDEST);
                let graph = plan.write_graph(self.last_number.cast_unsigned());
                wire.send((Sender::Scheduler, node), scheduler::reply(&request, &graph, core_types::Release::OLDEST));
            }
            Action::Remote(name, RemoteAction::Connect { .. }) => {
                self.machines[node].handle_remote_connected(&name, Ok(()), now);
            }
            Action::Respond(_, message)
            | Action::SetAttributes(message)
            | Action::Remote(_, RemoteAction::Send(message)) => {
                check(&message);
            }
            _ => {}
        }
    }

    /// Performs a request on the CIB, and sends the notification about a change.
    fn call_cib(&mut self, command: &Command, wire: &mut Wire<(Sender, usize)>) -> Result<Option<Document>, i32> {
        match Operation::named(&command.operation) {
            Some(Operation::Query) => Ok(cib::query(&self.cib, command)),
            Some(Operation::SyncToAll | Operation::Primary | Operation::Secondary) => Ok(None),
            _ if command.options.contains(CallOptions::DRY_RUN) => Ok(None),
            _ => {
                if let Some(notification) = cib::change(&mut self.cib, command).map_err(|error| error.rc())? {
                    (0..2).for_each(|node| wire.send((Sender::Cib, node), notification.clone()));
                }
                Ok(None)
            }
        }
    }
}

/// Returns the result of an operation. Probes find nothing, and all other operations succeed.
fn result_of(request: &Document, call: i32, now: Now) -> Document {
    let request = executor::Request::new(request);
    let is_probe = request.action() == Some("monitor") && request.interval() == 0;
    let fields = ResultNotice {
        call,
        code: if is_probe { core_agents::ocf::NOT_RUNNING } else { 0 },
        interval: request.interval(),
        run: now.epoch,
        changed: now.epoch,
        resource: request.resource_id(),
        action: request.action(),
        user_data: request.user_data(),
        reason: Some("none"),
        ..ResultNotice::default()
    };
    executor::result(&fields, &request.parameters())
}

/// Sends the reply to a node's call, and notifies both nodes if it has fenced a node.
fn answer_as_fencer(node: usize, purpose: Option<FencerPurpose>, call: &Call, wire: &mut Wire<(Sender, usize)>) {
    wire.send((Sender::Fencer(purpose), node), fencer::reply_to(&call.document("", 2), &FenceResult::success()));
    let fencer::Request::Fence { target, action, .. } = call.request.clone() else { return };
    let (origin, client_name) = (Some(host(node).name), Some(format!("controller.{node}")));
    let fencing = Fencing { target, action: FenceAction::of(&action), origin, client_name, ..Fencing::default() };
    let report = Report { fencing, delegate: None, merged: false, is_final: true, result: FenceResult::success() };
    (0..2).for_each(|node| wire.send((Sender::Fencer(None), node), fencer::fenced(&report)));
}

/// Returns a tool's request to a node's controller, or to the DC. `data` is its content.
fn request(task: &str, host: Option<&str>, data: &str) -> Document {
    let to = if host.is_some() { part::CONTROLLER } else { part::LEADER };
    let mut message =
        Request { task, to, from: "tool", host, reference: "1" }.document("tool", core_types::Release::OLDEST);
    let data = parse(data);
    add_data(&mut message, &data, data.root());
    for (name, value) in [("id", "3"), ("uname", "n3")] {
        message.set_attribute(message.root(), name, value);
    }
    message
}

/// Returns a message that the remote node's executor relays for a client there.
fn relayed(operation: &str, session: &str, socket: &str, payload: &Document) -> Document {
    let payload = payload.text(payload.root(), Form::Compact);
    parse(&format!(
        "<lrmd_ipc_proxy lrmd_ipc_op='{operation}' lrmd_ipc_session='{session}' lrmd_ipc_server='{socket}' lrmd_ipc_msg_id='1' \
         lrmd_ipc_msg_flags='512'><lrmd_ipc_msg>{payload}</lrmd_ipc_msg></lrmd_ipc_proxy>"
    ))
}

impl Daemons for Controllers {
    type Route = (Sender, usize);

    fn requests() -> Vec<Document> {
        let operation = "<rsc_op on_node='n2' transition-key='0:0:0:tool'><primitive id='db' class='ocf' provider='p' type='T'/>\
                         <attributes CRM_meta_timeout='60000' CRM_meta_clear_failure_op='monitor' \
                         CRM_meta_clear_failure_interval='5000'/></rsc_op>";
        let on_remote = operation.replace("on_node='n2'", "on_node='far' router_node='n1'");
        let mut requests = vec![
            request(task::PING, None, "<ping/>"),
            request(task::DELETE, Some("n1"), &on_remote),
            request(task::REPROBE, Some("n1"), &on_remote),
            request(task::DELETE, Some("n2"), &operation.replace("<rsc_op", "<rsc_op mode='cib'")),
        ];
        let tasks = [task::DELETE, task::FAIL, task::REPROBE, task::CLEAR_FAILURES, task::SHUTDOWN_LOCAL];
        requests.extend(tasks.map(|task| request(task, Some("n2"), operation)));
        let queries = [task::NODE_INFO, task::LIST_NODES, task::FORGET_NODE];
        requests.extend(queries.map(|task| request(task, Some("n1"), "<node/>")));
        let payload = request(task::NODE_INFO, Some("n1"), "<node/>");
        for (session, socket) in [("a", "crmd"), ("b", "attrd")] {
            requests
                .extend(["new", "request", "destroy"].map(|operation| relayed(operation, session, socket, &payload)));
        }
        requests.push(relayed("shutdown_req", "0", "", &payload));
        requests.push(executor::new_client());
        requests
    }

    fn client_route(client: u8) -> (Sender, usize) {
        (Sender::Client, usize::from(client % 2))
    }

    fn deliver(&mut self, (sender, node): (Sender, usize), message: Document, now: Duration) {
        let (machine, now) = (&mut self.machines[node], clocks(node, now));
        match sender {
            Sender::Peer(from) => machine.handle_peer_message(&host(from).name, message, now),
            Sender::Client if executor::is_relayed(&message) || executor::Event::of(&message).is_some() => {
                machine.handle_executor_event(Some(REMOTE), &message, now);
            }
            Sender::Client => machine.handle_client("tool", "root", message, now),
            Sender::Executor(remote) => machine.handle_executor_event(remote.as_deref(), &message, now),
            Sender::Metadata(agent) => {
                machine.handle_metadata(&agent, Some(&message.text(message.root(), Form::Compact)), now);
            }
            Sender::Fencer(purpose) => match (Notification::of(&message), purpose) {
                (Some(Notification::Result(_, result)), Some(purpose)) => {
                    machine.handle_fencer_result(purpose, Ok(result), now);
                }
                (Some(Notification::Event(name, details)), _) => {
                    if let Some(topic) = fencer::Event::named(&name) {
                        machine.handle_fencer_notification(topic, &details, now);
                    }
                }
                _ => {}
            },
            Sender::Scheduler => {
                if let Some((reference, graph, input)) = scheduler::planned_in(&message) {
                    machine.handle_graph(reference, graph, input, now);
                }
            }
            Sender::Cib => machine.handle_cib_event(&message, now),
        }
    }

    fn cause_event(&mut self, number: u16, now: Duration) {
        let node = usize::from(number % 2);
        let (machine, now) = (&mut self.machines[node], clocks(node, now));
        let (members, is_quorate) = match number / 2 % 10 {
            0 => (vec![host(node)], false),
            1 => (vec![host(node)], true),
            2 => (hosts(2), true),
            3 => (hosts(3), true),
            4 => return machine.handle_stop(now),
            5 => return machine.handle_remote_lost(REMOTE, now),
            6 => {
                return machine.handle_remote_connected(
                    REMOTE,
                    Err(ConnectFailure { reason: String::new(), is_final: true }),
                    now,
                );
            }
            7 => return machine.handle_fencer_lost(now),
            8 => return machine.handle_fencer_connected(now),
            _ => return machine.handle_scheduler_lost(now),
        };
        machine.handle_quorum(&members, is_quorate, now);
        machine.handle_group(&members, now);
    }

    fn deadline(&self) -> Option<Duration> {
        self.machines.iter().filter_map(Controller::deadline).min()
    }

    fn tick(&mut self, now: Duration) {
        self.machines.iter_mut().enumerate().for_each(|(node, machine)| machine.tick(clocks(node, now)));
    }

    fn carry_out(&mut self, wire: &mut Wire<(Sender, usize)>, now: Duration) {
        for node in 0..2 {
            let mut actions = self.machines[node].take_actions();
            while !actions.is_empty() {
                for action in actions {
                    self.carry_out_action(node, action, wire, clocks(node, now));
                }
                actions = self.machines[node].take_actions();
            }
        }
    }
}

/// Runs the controllers with an input.
pub fn run(input: &[u8]) {
    Exchange::run(Controllers::start(), input);
}

/// The steps until all resources run.
const START: [(u8, u16); 9] = [
    (kind::DELIVER, 100),
    (kind::WAIT, 21),
    (kind::DELIVER, 100),
    // no attribute daemon writes what the DC waits for
    (kind::WAIT, 6),
    (kind::DELIVER, 10),
    (kind::DELIVER, 30),
    (kind::DELIVER, 60),
    (kind::DELIVER, 60),
    (kind::DELIVER, 200),
];

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let mut seeds = each_request::<Controllers>(&START, &[(kind::DELIVER, 20)]);
    let after = |steps: &[(u8, u16)]| script([&START, steps].concat());
    let sessions: Vec<_> = (12..18).map(|request| (kind::REQUEST, request)).collect();
    seeds.push(after(&sessions));
    seeds.extend([2, 8, 9, 10].map(|event| after(&[(kind::EVENT, event), (kind::DELIVER, 50), (kind::WAIT, 30)])));
    seeds
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_controller::State;

    #[test]
    fn the_seeds_reach_an_idle_dc_with_a_fenced_node_and_a_resource_on_the_remote_node() {
        let controllers = Exchange::run(Controllers::start(), &script(START));
        let cib = controllers.cib.document();
        let text = cib.text(cib.root(), Form::Compact);
        assert_eq!(controllers.machines[0].state(), State::Idle, "{text}");
        for path in [
            "//node_state[@uname='n3'][@expected='down']",
            "//node_state[@uname='n2']//lrm_rsc_op[@id='db_monitor_5000']",
            "//node_state[@uname='far']//lrm_rsc_op[@operation_key='web_start_0']",
        ] {
            let query = Command { section: Some(path.to_owned()), options: CallOptions::XPATH, ..Command::default() };
            assert!(cib::query(&controllers.cib, &query).is_some(), "{path}: {text}");
        }
    }
}
