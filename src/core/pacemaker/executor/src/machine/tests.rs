//! Tests of the executor with a virtual clock and simulated agents.

mod activations;
mod alerts;
mod exits;
mod fencing;
mod inherited;
mod plugins;
mod random;
mod remote;
mod sessions;
mod units;

use super::{Action, ClientIdentity, Executor, Now, OperationId, Service, UnitRequest};
use core_agents::{Invocation, ProcessExit, StartError};
use core_ipc::ClientId;
use core_messages::fencer::Call;
use core_xml::{Document, Form, Limits};
use std::collections::BTreeMap;
use std::time::Duration;

/// Time at which the clock starts, in seconds since 1970.
const EPOCH: i64 = 1_000_000;

/// A running process.
#[derive(Clone, Debug)]
struct Process {
    invocation: Invocation,
    killed: Option<bool>,
}

impl Process {
    fn action(&self) -> &str {
        self.invocation.arguments.first().map_or("", String::as_str)
    }
}

/// An executor with a simulated environment.
struct Simulation {
    executor: Executor,
    millis: u64,
    processes: BTreeMap<OperationId, Process>,
    /// Replies and notifications in order: the client and the text.
    received: Vec<(ClientId, String)>,
    log: Vec<String>,
    /// Requests that the fencer has not answered yet.
    fence_requests: Vec<(OperationId, Call)>,
    /// Calls that systemd has not answered yet.
    unit_questions: Vec<(OperationId, UnitRequest)>,
    /// Agents whose class was requested.
    class_requests: Vec<(OperationId, String)>,
    watches: BTreeMap<String, Service>,
    message: i32,
}

const ONE: ClientId = ClientId(1);
const OTHER: ClientId = ClientId(2);

impl Simulation {
    fn new() -> Simulation {
        Simulation {
            executor: Executor::default(),
            millis: 10_000,
            processes: BTreeMap::new(),
            received: Vec::new(),
            log: Vec::new(),
            fence_requests: Vec::new(),
            unit_questions: Vec::new(),
            class_requests: Vec::new(),
            watches: BTreeMap::new(),
            message: 0,
        }
    }

    /// Creates an executor with a client that has signed on, and a resource `r`.
    fn ready() -> Simulation {
        let mut sim = Simulation::new();
        sim.connect(ONE, true);
        sim.register("r");
        sim.received.clear();
        sim
    }

    fn now(&self) -> Now {
        Now { epoch: EPOCH + i64::try_from(self.millis / 1000).unwrap(), ..Now::at(Duration::from_millis(self.millis)) }
    }

    fn connect(&mut self, id: ClientId, privileged: bool) {
        self.executor.connect(id, ClientIdentity { uuid: format!("uuid-{}", id.0), pid: 7, privileged });
        self.run_actions();
        let hello = format!("lrmd_clientname=\"client{}\" lrmd_protocol_version=\"1.1\"", id.0);
        self.request(id, "register", &hello, "");
    }

    /// Sends a request. Returns the code in the reply.
    fn request(&mut self, from: ClientId, operation: &str, attributes: &str, resource: &str) -> Option<i32> {
        let text = format!(
            "<lrmd_command lrmd_op=\"{operation}\" {attributes}><lrmd_calldata><lrmd_rsc {resource}</lrmd_calldata></lrmd_command>"
        );
        let text = if resource.is_empty() { text.replace("<lrmd_rsc ", "") } else { text };
        let request = Document::parse(&text, Limits::default()).unwrap();
        self.message += 1;
        let now = self.now();
        self.executor.receive(from, self.message, &request, now);
        let start = self.received.len();
        self.run_actions();
        let reply = self.received[start..].iter().find(|(to, text)| *to == from && text.starts_with("<lrmd_reply"));
        reply.map(|(_, text)| value(text, "lrmd_rc").parse().unwrap())
    }

    fn register(&mut self, name: &str) {
        let resource = format!("lrmd_rsc_id=\"{name}\" lrmd_class=\"ocf\" lrmd_provider=\"p\" lrmd_type=\"Agent\"/>");
        assert_eq!(self.request(ONE, "lrmd_rsc_register", "", &resource), Some(0));
    }

    fn exec(&mut self, name: &str, action: &str, interval: u32, more: &str) -> i32 {
        self.exec_as(ONE, "", name, action, interval, more)
    }

    fn exec_as(&mut self, from: ClientId, options: &str, name: &str, action: &str, interval: u32, more: &str) -> i32 {
        let resource = format!(
            "lrmd_rsc_id=\"{name}\" lrmd_rsc_action=\"{action}\" lrmd_rsc_interval=\"{interval}\" {more}><attributes/></lrmd_rsc>"
        );
        self.request(from, "lrmd_rsc_exec", options, &resource).unwrap()
    }

    fn cancel(&mut self, name: &str, action: &str, interval: u32) -> i32 {
        let resource =
            format!("lrmd_rsc_id=\"{name}\" lrmd_rsc_action=\"{action}\" lrmd_rsc_interval=\"{interval}\"/>");
        self.request(ONE, "lrmd_rsc_cancel", "", &resource).unwrap()
    }

    fn unregister(&mut self, name: &str) -> i32 {
        self.request(ONE, "lrmd_rsc_unregister", "", &format!("lrmd_rsc_id=\"{name}\"/>")).unwrap()
    }

    /// Advances the clock and handles all timers that expire.
    fn advance(&mut self, millis: u64) {
        let until = self.millis + millis;
        while let Some(due) = self.executor.next_timer().map(|due| due.as_millis() as u64).filter(|due| *due <= until) {
            self.millis = self.millis.max(due);
            self.executor.tick(self.now());
            self.run_actions();
            assert!(self.executor.next_timer().is_none_or(|next| next > self.now().monotonic), "a timer is still due");
        }
        self.millis = until;
    }

    fn running(&self) -> Vec<&str> {
        self.processes.values().map(|process| process.action()).collect()
    }

    fn end(&mut self, action: &str, exit: ProcessExit) {
        let found = self.processes.iter().find(|(_, process)| process.action() == action);
        let id = *found.unwrap_or_else(|| panic!("no running {action}")).0;
        self.end_process(id, exit);
    }

    fn end_process(&mut self, id: OperationId, exit: ProcessExit) {
        self.processes.remove(&id);
        self.executor.ended(id, exit, self.now());
        self.run_actions();
    }

    fn exit(&mut self, action: &str, code: i32) {
        self.end(action, ProcessExit { code: Some(code), ..ProcessExit::default() });
    }

    fn run_actions(&mut self) {
        loop {
            let actions = self.executor.take_actions();
            if actions.is_empty() {
                return;
            }
            for action in actions {
                match action {
                    Action::Reply(to, message, reply) => {
                        assert_eq!(message, self.message);
                        self.received.push((to, reply.text(reply.root(), Form::Compact)));
                    }
                    Action::Notify(to, notice) => {
                        let text = notice.text(notice.root(), Form::Compact);
                        self.received.extend(to.into_iter().map(|to| (to, text.clone())));
                    }
                    Action::Start(id, invocation) if invocation.path.ends_with("Missing") => {
                        let error = StartError::StatFailed(2, "No such file or directory".to_owned());
                        self.executor.not_started(id, error, self.now());
                    }
                    Action::Start(id, invocation) => {
                        assert!(!self.processes.contains_key(&id));
                        self.processes.insert(id, Process { invocation, killed: None });
                        self.executor.started(id, 100, self.now());
                    }
                    Action::Kill(id, group) => {
                        self.processes.get_mut(&id).expect("a running process").killed = Some(group);
                    }
                    Action::Fence(id, request) => self.fence_requests.push((id, request)),
                    Action::CallSystemd(id, question) => self.unit_questions.push((id, question)),
                    Action::Forget(id) => self.unit_questions.retain(|(other, _)| *other != id),
                    Action::Find(id, kind) => self.class_requests.push((id, kind)),
                    Action::Watch(name, Some(service)) => drop(self.watches.insert(name, service)),
                    Action::Watch(name, None) => drop(self.watches.remove(&name)),
                    Action::CheckWatchdog(value) => self.log.push(format!("watchdog {value:?}")),
                    Action::Log(line) => self.log.push(line.text),
                }
            }
        }
    }

    /// Returns a client's new messages: `operation action call rc status` or `reply rc`.
    fn notices(&mut self, client: ClientId) -> Vec<String> {
        let texts = std::mem::take(&mut self.received);
        let own = texts.iter().filter(|(to, _)| *to == client).map(|(_, text)| {
            if text.starts_with("<lrmd_reply") {
                return format!("reply {}", value(text, "lrmd_rc"));
            }
            match value(text, "lrmd_op") {
                "lrmd_rsc_exec" => {
                    let names = ["lrmd_rsc_action", "lrmd_callid", "lrmd_exec_rc", "lrmd_exec_op_status"];
                    let deleted = if value(text, "lrmd_rsc_deleted") == "1" { " deleted" } else { "" };
                    format!("{}{deleted}", names.map(|name| value(text, name)).join(" "))
                }
                other => format!("{other} {}", value(text, "lrmd_rc")),
            }
        });
        own.collect()
    }
}

/// Returns the value of an attribute in a text.
fn value<'a>(text: &'a str, name: &str) -> &'a str {
    let start = format!(" {name}=\"");
    let Some((_, rest)) = text.split_once(&start) else { return "" };
    rest.split('"').next().unwrap_or_default()
}
