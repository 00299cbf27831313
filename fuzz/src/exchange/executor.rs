//! A remote node's executor, with a controller, a privileged client, one without rights, and one of the relay.
//! Agents, the fencer and systemd report success.

use super::{Daemons, Exchange, Wire, agent_exit, kind, read_agent_exit, script};
use crate::edit::check;
use core_agents::{Class, StartError, UnitAnswer, UnitCall};
use core_executor::{
    Action, ClientIdentity, Executor, Now, OperationId, Relay, RelayAction, RelayedClient, check_watchdog_timeout,
};
use core_ipc::ClientId;
use core_messages::{
    executor::{self, Command, Execution, ProxyMessage, Registration, options},
    fencer::{self, FenceResult, Notification},
};
use core_types::Release;
use core_xml::Document;
use std::{collections::BTreeSet, time::Duration};

/// The classes of agents. For each there is a resource with its name.
const CLASSES: [&str; 6] = ["ocf", "lsb", "service", "systemd", "nagios", "stonith"];
/// The number of requests about each resource.
const REQUESTS_PER_CLASS: u16 = 8;
/// The number of clients. The last one has no rights.
const CLIENTS: u8 = 3;
/// The session of the relay's client.
const SESSION: &str = "session";

/// The sender of a message.
#[derive(Clone)]
enum Sender {
    Client(ClientId),
    Agent(OperationId),
    Fencer(OperationId),
    Systemd(OperationId),
}

struct Executors {
    machine: Executor,
    /// The operations whose agents run. Each ends only once.
    agents: BTreeSet<OperationId>,
    /// Whether the next agent cannot be started.
    is_out_of_processes: bool,
    /// The resources about whose successful start clients were notified.
    started: BTreeSet<String>,
}

fn clocks(now: Duration) -> Now {
    Now::new(now, Duration::from_secs(1_700_000_000) + now)
}

impl Executors {
    fn start() -> Executors {
        let (agents, started) = (BTreeSet::new(), BTreeSet::new());
        let mut executors = Executors {
            machine: Executor::for_remote_node(Release::OLDEST, None),
            agents,
            is_out_of_processes: false,
            started,
        };
        (0..CLIENTS).for_each(|client| executors.connect(client));
        executors
    }

    fn connect(&mut self, client: u8) {
        if client == 0 {
            return self.machine.connect_remote(ClientId(0), "0".to_owned());
        }
        let identity = ClientIdentity { uuid: client.to_string(), pid: 1, privileged: client + 1 < CLIENTS };
        self.machine.connect(ClientId(client.into()), identity);
    }

    fn carry_out_action(&mut self, action: Action, wire: &mut Wire<Sender>, now: Now) {
        match action {
            Action::Reply(_, _, message) => check(&message),
            Action::Notify(_, message) => {
                check(&message);
                let result = executor::ResultNotice::of(&message);
                if result.action == Some("start") && result.code == 0 {
                    self.started.extend(result.resource.map(str::to_owned));
                }
            }
            Action::Start(id, _) if std::mem::take(&mut self.is_out_of_processes) => {
                self.machine.not_started(id, StartError::NoProcess(11, "Try again".to_owned()), now);
            }
            Action::Start(id, _) => {
                assert!(self.agents.insert(id), "an operation has one agent at a time");
                self.machine.started(id, 1, now);
                wire.send(Sender::Agent(id), agent_exit("output"));
            }
            Action::Fence(id, call) => {
                let request = call.document("", 1);
                check(&request);
                wire.send(Sender::Fencer(id), fencer::reply_to(&request, &FenceResult::success()));
            }
            Action::CallSystemd(id, request) => {
                let mut answer = Document::new("answer");
                let (name, value) = match request.call {
                    UnitCall::Property(..) => ("text", "active"),
                    UnitCall::Job(_) => ("error", "org.freedesktop.DBus.Error.UnknownObject"),
                    _ => ("path", "/unit"),
                };
                answer.set_attribute(answer.root(), name, value);
                wire.send(Sender::Systemd(id), answer);
            }
            Action::Find(id, name) => {
                self.machine.handle_service_class(id, (name == "agent").then_some(Class::Lsb), now);
            }
            Action::CheckWatchdog(value) => {
                let _ignored = check_watchdog_timeout(value.as_deref(), Some("5"), || true); // it only must not panic
            }
            Action::Kill(..) | Action::Forget(_) | Action::Watch(..) | Action::Log(_) => {}
        }
    }
}

/// Reads a message that stands for an answer of systemd.
fn read_unit_answer(answer: &Document) -> UnitAnswer {
    let text = |name| answer.attribute(answer.root(), name).map(str::to_owned);
    let refusal = || text("error").map(|name| UnitAnswer::Refused(name, String::new()));
    let found = text("text").map(UnitAnswer::Text).or_else(|| text("path").map(UnitAnswer::Path)).or_else(refusal);
    found.unwrap_or(UnitAnswer::Unexpected)
}

/// Returns the requests in the life of the resource of a class.
fn life_of(class: &str) -> [Command; REQUESTS_PER_CLASS as usize] {
    let resource = Some(class);
    let execute = |action, interval| {
        let user_data = Some("1:1:0:controller");
        let execution =
            Execution { resource, action: Some(action), user_data, interval, timeout: 20_000, start_delay: 0 };
        Command::execute(&execution, [("a", "1"), ("CRM_meta_timeout", "20000"), ("CRM_meta_interval", "5000")])
    };
    let provider = (class == "ocf").then_some("p");
    let registration = Registration { id: resource, class: Some(class), provider, kind: Some("agent") };
    [
        Command::register(&registration).with_options(options::DROP_RECURRING.cast_unsigned()),
        execute("start", 0),
        execute("monitor", 5000).with_options(options::NOTIFY_CHANGES.cast_unsigned()),
        Command::information(resource),
        Command::recurring(resource),
        Command::cancel(resource, Some("monitor"), 5000),
        execute("stop", 0),
        Command::unregister(resource),
    ]
}

impl Daemons for Executors {
    type Route = Sender;

    fn requests() -> Vec<Document> {
        let alert = Command::alert(Some("alert"), Some("/alert"), 30_000, [("CRM_alert_kind", "node")]);
        let (session, payload) = (Some(SESSION), &Document::new("ack"));
        let relayed = [
            ProxyMessage::Event { session, payload },
            ProxyMessage::Response { session, id: 1, payload },
            ProxyMessage::ShutdownAccepted,
            ProxyMessage::ShutdownRefused,
            ProxyMessage::Destroy { session },
        ];
        let commands =
            CLASSES.into_iter().flat_map(life_of).chain([alert, Command::poke(), Command::check(Some("10s"))]);
        commands
            .map(|command| command.document("token"))
            .chain([executor::registration(Some("tool"), false, Release::OLDEST)])
            .chain([executor::registration(Some("controller"), true, Release::OLDEST)])
            .chain(relayed.iter().map(ProxyMessage::document))
            .collect()
    }

    fn client_route(client: u8) -> Sender {
        Sender::Client(ClientId((client % CLIENTS).into()))
    }

    fn deliver(&mut self, sender: Sender, message: Document, now: Duration) {
        let now = clocks(now);
        match sender {
            Sender::Client(client) => self.machine.receive(client, 1, &message, now),
            Sender::Agent(id) if self.agents.remove(&id) => self.machine.ended(id, read_agent_exit(&message), now),
            Sender::Agent(_) => {}
            Sender::Fencer(id) => {
                if let Some(Notification::Result(_, FenceResult { outcome, .. })) = Notification::of(&message) {
                    self.machine.handle_fencer_result(id, outcome, now);
                }
            }
            Sender::Systemd(id) => self.machine.handle_systemd_reply(id, Ok(read_unit_answer(&message)), now),
        }
    }

    fn cause_event(&mut self, number: u16, now: Duration) {
        let now = clocks(now);
        match number % 7 {
            0 => {
                self.machine.disconnect(ClientId(0), now);
                self.connect(0);
            }
            1 => self.machine.fencer_lost(now),
            2 => self.machine.job_removed("/unit", now),
            3 => self.is_out_of_processes = true,
            4 => self.machine.shut_down(now),
            5 => self.machine.relay().into_iter().for_each(|relay| relay.handle_termination(now.monotonic)),
            _ => self.machine.relay().into_iter().for_each(|relay| {
                let (id, client) = (
                    ClientId(CLIENTS.into()),
                    RelayedClient { uuid: SESSION.to_owned(), pid: 1, user: "root".to_owned() },
                );
                relay.handle_disconnect(id);
                relay.handle_connect(id, client, 0);
            }),
        }
    }

    fn deadline(&self) -> Option<Duration> {
        self.machine.next_timer()
    }

    fn tick(&mut self, now: Duration) {
        self.machine.tick(clocks(now));
    }

    fn carry_out(&mut self, wire: &mut Wire<Sender>, now: Duration) {
        let mut actions = self.machine.take_actions();
        while !actions.is_empty() {
            actions.into_iter().for_each(|action| self.carry_out_action(action, wire, clocks(now)));
            actions = self.machine.take_actions();
        }
        for action in self.machine.relay().into_iter().flat_map(Relay::take_actions) {
            if let RelayAction::Notify(_, message) | RelayAction::Deliver(_, _, message) = action {
                check(&message);
            }
        }
    }
}

/// Runs the executor with an input.
pub fn run(input: &[u8]) {
    Exchange::run(Executors::start(), input);
}

/// Returns an input for the life of each resource, one with the other requests, and one for the relay.
pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let steps = |request| [(kind::REQUEST, request), (kind::DELIVER, 9), (kind::WAIT, 3), (kind::DELIVER, 9)];
    let life = |class| script((class * REQUESTS_PER_CLASS..(class + 1) * REQUESTS_PER_CLASS).flat_map(steps));
    let others = CLASSES.len() as u16 * REQUESTS_PER_CLASS;
    let relay = script(
        [(kind::REQUEST, others + 4), (kind::EVENT, 6), (kind::EVENT, 5)]
            .into_iter()
            .chain((others + 5..others + 10).flat_map(steps)),
    );
    (0..=CLASSES.len() as u16).map(life).chain([relay]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seeds_start_a_resource_of_each_class() {
        for (class, seed) in CLASSES.into_iter().zip(seeds()) {
            assert_eq!(Vec::from_iter(Exchange::run(Executors::start(), &seed).started), [class]);
        }
    }
}
