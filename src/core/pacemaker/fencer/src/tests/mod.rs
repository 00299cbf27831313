//! Tests of the fencer with a virtual clock, simulated agents and clients.

mod checks;
mod cib;
mod clients;
mod cluster;
mod devices;
mod random;
mod runs;

use crate::{Action, Agent, AgentExit, ClientIdentity, Fencer, Now, RunId, Settings};
use core_agents::ProcessExit;
use core_cib_model::values::DateTime;
use core_ipc::{ClientId, Flags};
use core_messages::fencer::{Call, Device, FenceResult, Notification, Offers, Options, Request};
use core_xml::{Document, Form};
use std::collections::BTreeMap;
use std::time::Duration;

/// What agents answer to `metadata` unless a test sets another text.
const METADATA: &str = "<a><action name='on'/><action name='off'/><action name='reboot'/><action name='monitor'/></a>";
const ONE: ClientId = ClientId(1);
const OTHER: ClientId = ClientId(2);

/// A message that a client received.
#[derive(Clone, Debug)]
struct Received {
    client: ClientId,
    /// Id of the request that it answers, or `None` for an event.
    request: Option<i32>,
    message: Document,
}

impl Received {
    fn text(&self) -> String {
        self.message.text(self.message.root(), Form::Compact)
    }
}

/// A fencer with a simulated environment.
struct Simulation {
    fencer: Fencer,
    now: Duration,
    random: u128,
    /// Running agents, except for `metadata`.
    agents: BTreeMap<RunId, Agent>,
    killed: Vec<RunId>,
    /// The answer to `metadata`. Without one, such agents stay in `asked`.
    metadata: Option<&'static str>,
    /// Agents that were asked for their metadata and have not answered.
    asked: BTreeMap<RunId, Agent>,
    received: Vec<Received>,
    log: Vec<String>,
    /// How often the node was to be reset.
    panics: usize,
    call: i32,
}

impl Simulation {
    fn new() -> Simulation {
        Simulation::of_release(core_types::Release::default())
    }

    fn of_release(release: core_types::Release) -> Simulation {
        let mut sim = Simulation {
            fencer: Fencer::new(Settings { node: "me".into(), is_alone: true, release, ..Settings::default() }),
            panics: 0,
            now: Duration::from_secs(100),
            random: 0,
            agents: BTreeMap::new(),
            killed: Vec::new(),
            metadata: Some(METADATA),
            asked: BTreeMap::new(),
            received: Vec::new(),
            log: Vec::new(),
            call: 0,
        };
        for client in [ONE, OTHER] {
            let uuid = format!("uuid-{}", client.0);
            sim.fencer.connect(client, ClientIdentity { uuid, pid: 7, is_privileged: true });
        }
        sim
    }

    fn now(&self) -> Now {
        Now { random: self.random, ..Now::new(self.now, self.now) }
    }

    fn run_actions(&mut self) {
        loop {
            let actions = self.fencer.take_actions();
            if actions.is_empty() {
                return;
            }
            for action in actions {
                let (addresses, message) = match action {
                    Action::Reply { client, options, message } => {
                        let address = self.fencer.reply_address(&client, options, &message);
                        (address.into_iter().collect(), message)
                    }
                    Action::SendEvent { client, message } => {
                        (self.fencer.client_address(&client).into_iter().collect(), message)
                    }
                    Action::Notify(event, message) => (self.fencer.subscribers(event), message),
                    Action::Run(run, agent) => {
                        self.begin(run, agent);
                        continue;
                    }
                    Action::Kill(run) => {
                        self.killed.push(run);
                        continue;
                    }
                    Action::Panic => {
                        self.panics += 1;
                        continue;
                    }
                    Action::Log(line) => {
                        self.log.push(line.text);
                        continue;
                    }
                    Action::Send { .. } | Action::RequestCib => panic!("a fencer without a cluster has no peers"),
                };
                let received = |address: &crate::Address| Received {
                    client: address.client,
                    request: address.request,
                    message: message.clone(),
                };
                self.received.extend(addresses.iter().map(received));
            }
        }
    }

    fn begin(&mut self, run: RunId, agent: Agent) {
        if agent.action() != "metadata" {
            assert!(self.agents.insert(run, agent).is_none(), "one process for each id");
        } else if let Some(text) = self.metadata {
            let exit = ProcessExit { code: Some(0), stdout: text.to_owned(), ..ProcessExit::default() };
            self.fencer.handle_agent_exit(run, AgentExit { pid: 1, exit: Ok(exit) }, self.now());
        } else {
            self.asked.insert(run, agent);
        }
    }

    /// Sends a request. Returns the number of the call.
    fn send(&mut self, client: ClientId, request: Request, options: Options, timeout: i32) -> i32 {
        self.call += 1;
        let message = Call { request, options, timeout }.document("token", self.call);
        let flags = if options.contains(Options::SYNCHRONOUS) { Flags::CLIENT_RESPONSE } else { Flags::empty() };
        self.fencer.receive(client, (self.call, flags), message, self.now());
        self.run_actions();
        self.call
    }

    /// Adds a device and returns the result.
    fn add(&mut self, id: &str, parameters: &[(&str, &str)]) -> FenceResult {
        let parameters = parameters.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let device = Device { id: id.to_owned(), agent: "fence_x".to_owned(), parameters, ..Device::default() };
        let call = self.send(ONE, Request::AddDevice(device), Options::SYNCHRONOUS, 0);
        self.result(call).expect("an answer at once")
    }

    /// Requests an action that fences `target` within 20 seconds.
    fn fence(&mut self, client: ClientId, target: &str, action: &str) -> i32 {
        let request = Request::Fence { target: target.into(), action: action.to_owned(), tolerance: 0, delay: 0 };
        self.send(client, request, Options::empty(), 20)
    }

    /// Requests the monitor of a device.
    fn monitor(&mut self, device: &str) -> i32 {
        let request = Request::Execute { device: device.to_owned(), action: "monitor".to_owned(), target: None };
        self.send(ONE, request, Options::empty(), 20)
    }

    /// Returns the devices that can fence a target, once the fencer has answered.
    fn query(&mut self, target: &str) -> impl Fn(&Simulation) -> Option<Vec<String>> + use<> {
        let call = self.send(ONE, Request::Query { target: Some(target.into()) }, Options::SYNCHRONOUS, 20);
        move |sim| {
            let answer = sim.received.iter().find(|received| received.request == Some(call))?;
            Some(Offers::of(&answer.message)?.devices.into_iter().map(|device| device.id).collect())
        }
    }

    /// Changes the configuration in the CIB: cluster options and resources.
    fn configure(&mut self, options: &str, resources: &str) {
        let text = format!(
            "<cib><configuration><crm_config><cluster_property_set id='s'>{options}</cluster_property_set></crm_config>\
             <resources>{resources}</resources></configuration></cib>"
        );
        let cib = Document::parse(&text, core_xml::Limits::default()).unwrap();
        self.fencer.replace_cib(cib, DateTime::EPOCH, self.now());
        self.run_actions();
    }

    /// Returns the result of a call, once it is there.
    fn result(&self, call: i32) -> Option<FenceResult> {
        let results = self.received.iter().filter_map(|received| match Notification::of(&received.message) {
            Some(Notification::Result(of, result)) if of == call => Some(result),
            _ => None,
        });
        let results: Vec<_> = results.collect();
        assert!(results.len() < 2, "one result for each call: {results:?}");
        results.into_iter().next()
    }

    /// Returns the devices and actions of running agents.
    fn running(&self) -> Vec<(&str, &str)> {
        self.agents.values().map(|agent| (&*agent.device, agent.action())).collect()
    }

    /// Ends the first running agent of a device.
    fn end(&mut self, device: &str, code: i32) {
        self.end_with(device, ProcessExit { code: Some(code), ..ProcessExit::default() });
    }

    fn end_with(&mut self, device: &str, exit: ProcessExit) {
        let run = self.agents.iter().find(|(_, agent)| agent.device == device).map(|(run, _)| *run);
        let run = run.unwrap_or_else(|| panic!("{device} does not run: {:?}", self.running()));
        self.agents.remove(&run);
        self.fencer.handle_agent_exit(run, AgentExit { pid: 5, exit: Ok(exit) }, self.now());
        self.run_actions();
    }

    /// Advances the clock and handles all timers that expire.
    fn advance(&mut self, seconds: u64) {
        let until = self.now + Duration::from_secs(seconds);
        while let Some(due) = self.fencer.next_timer().filter(|due| *due <= until) {
            self.now = self.now.max(due);
            self.fencer.tick(self.now());
            self.run_actions();
            assert!(self.fencer.next_timer().is_none_or(|next| next > self.now), "a timer is still due");
        }
        self.now = until;
    }
}
