//! The fencers of `n1` and `n2`, with devices and fencing levels from a CIB. Agents succeed. Each fencer has a privileged client and
//! one without rights.

use super::{Daemons, Exchange, Wire, agent_exit, each_request, host, hosts, kind, read_agent_exit, script};
use crate::edit::{check, parse};
use core_cib_model::values::{DateTime, NodeName};
use core_fencer::{Action, AgentExit, ClientIdentity, Fencer, Now, RunId, Settings};
use core_ipc::{ClientId, Flags};
use core_messages::fencer::{self, Call, Device, Event, Level, Options, Request, Target};
use core_xml::Document;
use std::{collections::BTreeSet, time::Duration};

/// The metadata of all agents.
const METADATA: &str = "<resource-agent><parameters><parameter name='plug'/></parameters><actions><action name='off'/>\
    <action name='on' on_target='1' automatic='1'/><action name='reboot'/><action name='list'/><action name='status'/></actions>\
    </resource-agent>";

/// The sender of a message.
#[derive(Clone)]
enum Sender {
    Peer(usize),
    Client(ClientId),
    Agent(RunId),
    /// The CIB manager, with the whole CIB.
    Cib,
}

struct Fencers {
    machines: [Fencer; 2],
    /// The agents that run, with their nodes. Each ends only once.
    agents: BTreeSet<(usize, RunId)>,
    /// The number of readings of the clocks. It stands for random numbers.
    readings: u128,
    /// The targets about whose successful fencing clients were notified.
    fenced: BTreeSet<String>,
}

impl Fencers {
    fn start() -> Fencers {
        let settings = |node| Settings {
            node: host(node).name,
            follows_cib: true,
            sbd_timeout: Some("5".to_owned()),
            ..Settings::default()
        };
        let machines = [0, 1].map(|node| Fencer::new(settings(node)));
        let mut fencers = Fencers { machines, agents: BTreeSet::new(), readings: 0, fenced: BTreeSet::new() };
        for node in 0..2 {
            let now = fencers.clocks(Duration::ZERO);
            let machine = &mut fencers.machines[node];
            machine.set_members(&hosts(2), now);
            machine.replace_cib(cib(), DateTime::EPOCH, now);
            for client in 0..2 {
                let identity = ClientIdentity { uuid: format!("{node}-{client}"), pid: 1, is_privileged: client == 0 };
                machine.connect(ClientId(client), identity);
            }
        }
        fencers
    }

    fn clocks(&mut self, now: Duration) -> Now {
        self.readings += 1;
        Now { random: self.readings, ..Now::new(now, Duration::from_secs(1_700_000_000) + now) }
    }

    fn carry_out_action(&mut self, node: usize, action: Action, wire: &mut Wire<(Sender, usize)>) {
        match action {
            Action::Send { node: to, message } => {
                check(&message);
                for other in (0..2).filter(|other| to.as_ref().is_none_or(|to| host(*other).name == *to)) {
                    wire.send((Sender::Peer(node), other), message.clone());
                }
            }
            Action::Reply { client, options, message } => {
                check(&message);
                self.machines[node].reply_address(&client, options, &message);
            }
            Action::SendEvent { message, .. } => check(&message),
            Action::Notify(event, message) => {
                check(&message);
                if let (Event::Fence, Some(fencer::Notification::Event(_, details))) =
                    (event, fencer::Notification::of(&message))
                {
                    self.fenced.extend(details.target.filter(|_| details.result.is_success()).map(String::from));
                }
            }
            Action::Run(run, agent) => {
                assert!(self.agents.insert((node, run)), "each agent has its own id");
                let _ignored = agent.input(|_| None); // it only must not panic
                let output = if agent.action() == "metadata" { METADATA } else { "n1,one\nn2 n3;n4" };
                wire.send((Sender::Agent(run), node), agent_exit(output));
            }
            Action::RequestCib => wire.send((Sender::Cib, node), cib()),
            Action::Kill(_) | Action::Panic | Action::Log(_) => {}
        }
    }
}

fn cib() -> Document {
    parse(include_str!("fencer.xml"))
}

/// Returns a request to fence a node.
fn fence(target: &str, action: &str, options: Options) -> Call {
    let request = Request::Fence { target: target.into(), action: action.to_owned(), tolerance: 0, delay: 0 };
    Call { request, options, timeout: 60 }
}

/// Returns requests about devices, levels and the history.
fn other_requests() -> Vec<Request> {
    let parameters = [
        ("pcmk_host_map", "n1:1;n2=2,3 n3:a\\ b"),
        ("pcmk_delay_base", "n2:1s;n3:2"),
        ("pcmk_delay_max", "3"),
        ("pcmk_action_limit", "2"),
        ("pcmk_reboot_retries", "2"),
        ("pcmk_reboot_timeout", "20s"),
        ("pcmk_reboot_action", "off"),
        ("pcmk_host_argument", "port"),
    ];
    let parameters = parameters.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    let device = Device { id: "added".to_owned(), agent: "fence_y".to_owned(), parameters, ..Device::default() };
    let level = |target| Level { target, index: 1, devices: vec!["added".to_owned(), "listing".to_owned()] };
    let target = || Some("n3".to_owned());
    vec![
        Request::AddDevice(device),
        Request::AddLevel(level(Target::Pattern("n[13]".to_owned()))),
        Request::AddLevel(level(Target::Attribute { name: "rack".to_owned(), value: "1".to_owned() })),
        Request::RemoveLevel(level(Target::Name("n3".to_owned()))),
        Request::RemoveDevice("listing".to_owned()),
        Request::Execute { device: "fixed".to_owned(), action: "monitor".to_owned(), target: None },
        Request::Execute {
            device: "listing".to_owned(),
            action: "status".to_owned(),
            target: target().map(NodeName::from),
        },
        Request::Query { target: target().map(NodeName::from) },
        Request::History { target: target().map(NodeName::from) },
    ]
}

impl Daemons for Fencers {
    type Route = (Sender, usize);

    fn requests() -> Vec<Document> {
        let mut calls = vec![
            fence("n3", "reboot", Options::TIMEOUT_UPDATES),
            fence("n1", "off", Options::SYNCHRONOUS),
            fence("n2", "on", Options::ALLOW_SELF),
            fence("2", "reboot", Options::NODE_ID),
            fence("n3", "off", Options::CONFIRMED),
            fence("n5", "reboot", Options::empty()),
        ];
        calls.extend(other_requests().into_iter().map(Call::synchronous));
        for options in [Options::BROADCAST, Options::CLEANUP | Options::BROADCAST] {
            calls.push(Call { request: Request::History { target: None }, options, timeout: 0 });
        }
        let mut requests: Vec<Document> = calls.iter().zip(1..).map(|(call, id)| call.document("token", id)).collect();
        requests.push(fencer::registration(Some("tool")));
        requests.push(fencer::subscription(Event::Fence.name(), true));
        requests.push(parse("<request crm_task='rm_node_cache' id='2' uname='n2'/>"));
        requests
    }

    fn client_route(client: u8) -> (Sender, usize) {
        (Sender::Client(ClientId((client % 8 >= 6).into())), usize::from(client % 2))
    }

    fn deliver(&mut self, (sender, node): (Sender, usize), message: Document, now: Duration) {
        let now = self.clocks(now);
        let machine = &mut self.machines[node];
        match sender {
            Sender::Peer(from) => machine.receive_from_peer(&host(from).name, &message, now),
            Sender::Client(client) => {
                let waits = fencer::options_in(&message).contains(Options::SYNCHRONOUS);
                machine.receive(client, (1, if waits { Flags::CLIENT_RESPONSE } else { Flags::empty() }), message, now);
            }
            Sender::Agent(run) if self.agents.remove(&(node, run)) => {
                machine.handle_agent_exit(run, AgentExit { pid: 1, exit: Ok(read_agent_exit(&message)) }, now);
            }
            Sender::Agent(_) => {}
            Sender::Cib => machine.replace_cib(message, DateTime::EPOCH, now),
        }
    }

    fn cause_event(&mut self, number: u16, now: Duration) {
        let (node, now) = (usize::from(number % 2), self.clocks(now));
        let machine = &mut self.machines[node];
        match number / 2 % 5 {
            0 => machine.set_members(&[host(node)], now),
            1 => machine.set_members(&hosts(2), now),
            2 => machine.set_members(&hosts(3), now),
            3 => machine.disconnect(ClientId(0)),
            // A change that does not fit makes the fencer ask for the whole CIB.
            _ => machine.follow_cib(&parse(UNFIT_CHANGE), DateTime::EPOCH, now),
        }
    }

    fn deadline(&self) -> Option<Duration> {
        self.machines.iter().filter_map(Fencer::next_timer).min()
    }

    fn tick(&mut self, now: Duration) {
        for node in 0..2 {
            let now = self.clocks(now);
            self.machines[node].tick(now);
        }
    }

    fn carry_out(&mut self, wire: &mut Wire<(Sender, usize)>, _: Duration) {
        for node in 0..2 {
            for action in self.machines[node].take_actions() {
                self.carry_out_action(node, action, wire);
            }
        }
    }
}

/// A notification of the CIB manager about a change of another version of the CIB.
const UNFIT_CHANGE: &str = "<notify subt='cib_diff_notify' cib_rc='0'><cib_update_result><diff format='2'><version>\
    <source admin_epoch='0' epoch='8' num_updates='0'/><target admin_epoch='0' epoch='9' num_updates='0'/></version>\
    <change operation='delete' path='/cib/configuration/resources'/></diff></cib_update_result></notify>";

/// Runs the fencers with an input.
pub fn run(input: &[u8]) {
    Exchange::run(Fencers::start(), input);
}

/// The steps until the fencers know their devices, and those in which they finish an operation.
const START: [(u8, u16); 1] = [(kind::DELIVER, 50)];
const FINISH: [(u8, u16); 5] =
    [(kind::DELIVER, 6), (kind::DELIVER, 50), (kind::WAIT, 15), (kind::DELIVER, 50), (kind::WAIT, 200)];

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let mut seeds = each_request::<Fencers>(&START, &FINISH);
    let around = |steps: &[(u8, u16)]| script([&START, steps, &FINISH].concat());
    // with an added device and level, twice at once, with a lost fencer, with a history to merge, with a changed CIB
    seeds.push(around(&[(kind::REQUEST, 6), (kind::REQUEST, 7), (kind::DELIVER, 9), (kind::REQUEST, 1)]));
    seeds.push(around(&[(kind::REQUEST, 0), (kind::REQUEST, 0)]));
    seeds.push(around(&[(kind::REQUEST, 0), (kind::DELIVER, 6), (kind::EVENT, 1), (kind::EVENT, 3)]));
    seeds.push(around(&[(kind::REQUEST, 0), (kind::DELIVER, 50), (kind::REQUEST, 15)]));
    seeds.push(around(&[(kind::EVENT, 8), (kind::EDIT, 0), (kind::DELIVER, 9), (kind::REQUEST, 0)]));
    seeds
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seeds_fence_nodes_with_and_without_levels() {
        let fenced = |seed: &Vec<u8>| Vec::from_iter(Exchange::run(Fencers::start(), seed).fenced);
        assert_eq!(seeds()[..4].iter().map(fenced).collect::<Vec<_>>(), [["n3"], ["n1"], ["n2"], ["n2"]]);
    }
}
