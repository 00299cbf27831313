//! Several fencers that get the same messages in the same order, with simulated agents.

use super::METADATA;
use crate::{Action, Agent, AgentExit, ClientIdentity, Fencer, Now, RunId, Settings};
use core_agents::{ExecStatus, Outcome, ProcessExit};
use core_cib_model::values::FenceAction;
use core_ipc::{ClientId, Flags};
use core_messages::fencer::{
    Call, Device, FenceResult, Fencing, Level, Notification, Options, Report, Request, Target,
};
use core_peers::Host;
use core_xml::Document;
use proptest::prelude::*;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

const CLIENT: ClientId = ClientId(1);

/// A running agent.
#[derive(Clone, Debug)]
struct Process {
    node: String,
    run: RunId,
    agent: Agent,
}

impl Process {
    fn parameter(&self, name: &str) -> &str {
        self.agent.parameters.iter().find(|(known, _)| known == name).map_or("", |(_, value)| value)
    }
}

struct Cluster {
    fencers: BTreeMap<String, Fencer>,
    now: Duration,
    random: u128,
    /// Messages with their senders and receivers, in order.
    messages: VecDeque<(String, Option<String>, Document)>,
    processes: Vec<Process>,
    /// The answer to `metadata`. With an empty one, such agents run until a test ends them.
    metadata: &'static str,
    /// Results by node and call.
    results: Vec<(String, i32, FenceResult)>,
    /// Nodes whose clients were told that their node was fenced by an operation that began without it.
    absent: Vec<String>,
    /// The nodes whose notifications have named a duration.
    timed: Vec<String>,
    log: Vec<String>,
    call: i32,
}

impl Cluster {
    fn new(names: &[&str]) -> Cluster {
        Cluster::with_settings(names, &Settings::default())
    }

    fn with_settings(names: &[&str], settings: &Settings) -> Cluster {
        let mut cluster = Cluster {
            fencers: BTreeMap::new(),
            now: Duration::from_secs(100),
            random: 0,
            messages: VecDeque::new(),
            processes: Vec::new(),
            metadata: METADATA,
            results: Vec::new(),
            absent: Vec::new(),
            timed: Vec::new(),
            log: Vec::new(),
            call: 0,
        };
        for name in names {
            let mut fencer = Fencer::new(Settings { node: (*name).into(), ..settings.clone() });
            let uuid = format!("client-{name}");
            fencer.connect(CLIENT, ClientIdentity { uuid, pid: 7, is_privileged: true });
            cluster.fencers.insert((*name).to_owned(), fencer);
        }
        cluster.change_members();
        cluster
    }

    fn now(&mut self) -> Now {
        self.random += 1;
        Now { random: self.random << 64 | self.random, ..Now::new(self.now, self.now) }
    }

    fn change_members(&mut self) {
        let hosts: Vec<Host> =
            self.fencers.keys().zip(1..).map(|(name, node)| Host { node, name: name.as_str().into() }).collect();
        for name in hosts.iter().map(|host| &host.name) {
            self.with(name, |fencer, now| fencer.set_members(&hosts, now));
        }
        self.deliver();
    }

    /// Calls a fencer and carries out its actions.
    fn with(&mut self, name: &str, act: impl FnOnce(&mut Fencer, Now)) {
        let now = self.now();
        let Some(fencer) = self.fencers.get_mut(name) else { return };
        act(fencer, now);
        self.carry_out(name);
    }

    fn carry_out(&mut self, name: &str) {
        for action in self.fencers.get_mut(name).map_or_default(Fencer::take_actions) {
            match action {
                Action::Reply { message, .. } => match Notification::of(&message) {
                    Some(Notification::Result(call, result)) => self.results.push((name.to_owned(), call, result)),
                    other => assert!(other.is_none(), "{other:?}"),
                },
                Action::Send { node, message } => self.messages.push_back((name.to_owned(), node, message)),
                Action::Run(run, agent) if agent.action() == "metadata" && !self.metadata.is_empty() => {
                    let exit =
                        ProcessExit { code: Some(0), stdout: self.metadata.to_owned(), ..ProcessExit::default() };
                    self.with(name, |fencer, now| {
                        fencer.handle_agent_exit(run, AgentExit { pid: 1, exit: Ok(exit) }, now);
                    });
                }
                Action::Run(run, agent) => self.processes.push(Process { node: name.to_owned(), run, agent }),
                Action::Kill(run) => {
                    let is_it = |process: &Process| process.node == name && process.run == run;
                    if let Some(index) = self.processes.iter().position(is_it) {
                        self.end(index, None);
                    }
                }
                Action::Log(line) => self.log.push(format!("{name}: {}", line.text)),
                Action::Notify(_, message) => {
                    if matches!(Notification::of(&message), Some(Notification::Event(_, details)) if details.was_absent)
                    {
                        self.absent.push(name.to_owned());
                    }
                    if core_messages::fencer::duration_in(&message).is_some() {
                        self.timed.push(name.to_owned());
                    }
                }
                Action::SendEvent { .. } => {}
                Action::Panic | Action::RequestCib => panic!("unexpected {action:?}"),
            }
        }
    }

    /// Delivers all messages.
    fn deliver(&mut self) {
        while let Some((from, to, message)) = self.messages.pop_front() {
            let receivers: Vec<String> = self
                .fencers
                .keys()
                .filter(|name| to.as_ref().is_none_or(|to| to.eq_ignore_ascii_case(name)))
                .cloned()
                .collect();
            for name in receivers {
                self.with(&name, |fencer, now| fencer.receive_from_peer(&from, &message, now));
            }
        }
    }

    /// Ends an agent: with an exit code, or by a signal.
    fn end(&mut self, index: usize, code: Option<i32>) -> Process {
        let process = self.processes.remove(index);
        self.ended(&process.node, process.run, code, "");
        self.deliver();
        process
    }

    fn ended(&mut self, node: &str, run: RunId, code: Option<i32>, stdout: &str) {
        let signal = code.is_none().then(|| (9, "Killed".to_owned()));
        let exit = ProcessExit { code, signal, stdout: stdout.to_owned(), ..ProcessExit::default() };
        let now = self.now();
        if let Some(fencer) = self.fencers.get_mut(node) {
            fencer.handle_agent_exit(run, AgentExit { pid: 5, exit: Ok(exit) }, now);
        }
        self.carry_out(node);
    }

    fn send(&mut self, node: &str, request: Request) -> i32 {
        self.call += 1;
        let call = self.call;
        let message = Call { request, options: Options::ALLOW_SELF, timeout: 20 }.document("token", call);
        self.with(node, |fencer, now| fencer.receive(CLIENT, (call, Flags::empty()), message, now));
        self.deliver();
        call
    }

    fn add(&mut self, node: &str, id: &str) {
        let parameters = [("pcmk_on_retries", "1"), ("pcmk_off_retries", "1"), ("pcmk_reboot_retries", "1")];
        let parameters = parameters.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let device = Device { id: id.to_owned(), agent: "fence_x".to_owned(), parameters, ..Device::default() };
        self.send(node, Request::AddDevice(device));
    }

    fn add_level(&mut self, node: &str, target: &str, index: i32, device: &str) {
        let target = Target::Name(target.to_owned());
        self.send(node, Request::AddLevel(Level { target, index, devices: vec![device.to_owned()] }));
    }

    fn fence(&mut self, node: &str, target: &str, action: &str) -> i32 {
        let (target, action) = (target.to_owned(), action.to_owned());
        self.send(node, Request::Fence { target: target.into(), action, tolerance: 0, delay: 0 })
    }

    fn result(&self, call: i32) -> Option<&FenceResult> {
        let mut results = self.results.iter().filter(|(_, of, _)| *of == call).map(|(_, _, result)| result);
        let result = results.next();
        assert!(results.next().is_none(), "one result for each call");
        result
    }

    /// Returns the nodes and devices of running agents.
    fn running(&self) -> Vec<(&str, &str)> {
        self.processes.iter().map(|process| (&*process.node, &*process.agent.device)).collect()
    }

    /// Advances the clock and handles all timers that expire.
    fn advance(&mut self, seconds: u64) {
        let until = self.now + Duration::from_secs(seconds);
        loop {
            let timers = self.fencers.iter().filter_map(|(name, fencer)| Some((fencer.next_timer()?, name.clone())));
            let Some((due, name)) = timers.min().filter(|(due, _)| *due <= until) else { break };
            self.now = self.now.max(due);
            self.with(&name, Fencer::tick);
            self.deliver();
        }
        self.now = until;
    }
}

#[test]
fn another_node_fences_for_the_one_that_was_asked() {
    let mut cluster = Cluster::new(&["n1", "n2", "n3"]);
    cluster.add("n2", "d");
    let call = cluster.fence("n1", "n3", "off");
    assert_eq!(cluster.running(), [("n2", "d")], "{:?}", cluster.log);
    cluster.end(0, Some(0));
    assert!(cluster.result(call).is_some_and(FenceResult::is_success), "{:?}", cluster.log);
}

/// A CIB in which only n2 may use the device `d`.
const CIB: &str = "<cib><configuration><nodes><node id='1' uname='n1'/><node id='2' uname='n2'/></nodes><resources>\
                   <primitive id='d' class='stonith' type='fence_x'/></resources><constraints>\
                   <rsc_location id='l' rsc='d' node='n1' score='-INFINITY'/></constraints></configuration></cib>";

impl Cluster {
    /// Creates the fencers of n1 and n2, which have not read the CIB yet.
    fn starting() -> Cluster {
        Cluster::with_settings(&["n1", "n2"], &Settings { follows_cib: true, ..Settings::default() })
    }

    fn read_cib(&mut self, node: &str) {
        let cib = Document::parse(CIB, core_xml::Limits::default()).unwrap();
        self.with(node, |fencer, now| fencer.replace_cib(cib, core_cib_model::values::DateTime::EPOCH, now));
        self.deliver();
    }
}

#[test]
fn requests_and_queries_wait_for_the_cib() {
    // n1 forwards the request to fence itself
    for (target, order) in [("n3", ["n1", "n2"]), ("n3", ["n2", "n1"]), ("n1", ["n1", "n2"])] {
        let mut cluster = Cluster::starting();
        let call = cluster.fence("n1", target, "off");
        for node in order {
            cluster.advance(5);
            assert!(cluster.result(call).is_none() && cluster.running().is_empty(), "{:?}", cluster.log);
            cluster.read_cib(node);
        }
        assert_eq!(cluster.running(), [("n2", "d")], "{:?}", cluster.log);
        cluster.end(0, Some(0));
        assert!(cluster.result(call).is_some_and(FenceResult::is_success));
    }
}

#[test]
fn a_missing_cib_is_a_timeout_and_not_a_missing_device() {
    for has_read in [false, true] {
        let mut cluster = Cluster::starting();
        if has_read {
            cluster.read_cib("n1");
        }
        let call = cluster.fence("n1", "n3", "off");
        cluster.advance(24);
        assert_eq!(cluster.result(call).map(|result| result.outcome.status), Some(ExecStatus::Timeout));
        ["n1", "n2"].into_iter().for_each(|node| cluster.read_cib(node));
        assert!(cluster.running().is_empty(), "the request is over");
    }
}

#[test]
fn too_many_requests_before_the_cib_are_refused() {
    let mut cluster = Cluster::starting();
    let calls: Vec<i32> = (0..=1000).map(|_| cluster.fence("n1", "n3", "off")).collect();
    assert!(cluster.result(calls[999]).is_none() && cluster.result(calls[1000]).is_some());
}

#[test]
fn a_delegate_does_not_share_a_run_from_before_the_target_s_return() {
    let mut cluster = Cluster::new(&["n1", "n2", "n3"]);
    cluster.add("n1", "d");
    let target = cluster.fencers.remove_entry("n3");
    cluster.change_members();
    cluster.fence("n1", "n3", "reboot");
    cluster.fencers.extend(target);
    cluster.change_members();
    cluster.fencers.remove("n3");
    cluster.change_members();
    let call = cluster.fence("n2", "n3", "reboot");
    cluster.end(0, Some(0));
    assert!(cluster.result(call).is_none());
    assert_eq!(cluster.running(), [("n1", "d")]);
}

#[test]
fn a_peer_may_write_its_name_in_another_case() {
    let mut cluster = Cluster::new(&["n1", "N2"]);
    cluster.add("N2", "d");
    let hosts = [(1, "n2"), (2, "n1")].map(|(node, name)| Host { node, name: name.into() });
    cluster.with("n1", |fencer, now| fencer.set_members(&hosts, now));
    let call = cluster.fence("n1", "n3", "off");
    cluster.end(0, Some(0));
    assert!(cluster.result(call).is_some_and(FenceResult::is_success), "{:?}", cluster.log);
}

#[test]
fn a_delegate_that_returns_with_another_id_has_lost_its_orders() {
    let mut cluster = Cluster::new(&["n1", "n2"]);
    cluster.add("n2", "d");
    let call = cluster.fence("n1", "n3", "off");
    let hosts = [(1, "n1"), (7, "n2")].map(|(node, name)| Host { node, name: name.into() });
    cluster.with("n1", |fencer, now| fencer.set_members(&hosts, now));
    cluster.deliver();
    assert!(cluster.result(call).is_some_and(|result| !result.is_success()), "{:?}", cluster.log);
}

#[test]
fn required_devices_of_all_levels_unfence() {
    let mut cluster = Cluster::new(&["n1"]);
    cluster.metadata = "<a><action name='on' automatic='1'/></a>";
    for (index, device) in [(1, "a"), (2, "b")] {
        cluster.add("n1", device);
        cluster.add_level("n1", "n1", index, device);
    }
    let call = cluster.fence("n1", "n1", "on");
    assert_eq!(cluster.running(), [("n1", "a")], "{:#?}", cluster.log);
    cluster.end(0, Some(0));
    assert_eq!(cluster.running(), [("n1", "b")], "{:?}", cluster.log);
    cluster.end(0, Some(0));
    assert!(cluster.result(call).is_some_and(FenceResult::is_success));
}

#[test]
fn the_target_s_own_request_is_answered_by_the_delegate() {
    let mut cluster = Cluster::new(&["n1", "n2"]);
    cluster.add("n2", "d");
    let call = cluster.fence("n1", "n1", "reboot");
    assert_eq!(cluster.running(), [("n2", "d")], "{:?}", cluster.log);
    cluster.end(0, Some(0));
    assert!(cluster.result(call).is_some_and(FenceResult::is_success));
}

#[test]
fn an_owner_that_dies_does_not_hide_the_result() {
    let mut cluster = Cluster::new(&["n1", "n2", "n3"]);
    cluster.add("n2", "d");
    cluster.fence("n1", "n3", "off");
    cluster.fencers.remove("n1");
    cluster.change_members();
    cluster.log.clear();
    cluster.end(0, Some(0));
    let has_heard = |node: &str| {
        let line = format!("{node}: Operation 'off' targeting n3 by n2 for");
        cluster.log.iter().any(|text| text.starts_with(&line) && text.contains("OK"))
    };
    assert!(has_heard("n2") && has_heard("n3"), "{:?}", cluster.log);
}

#[test]
fn no_agent_starts_for_an_operation_that_has_failed() {
    // the metadata, and how the running agent ends before or after the failure
    let cases = [
        ("waits for metadata", "", None, Some((0, METADATA))),
        ("searches for a device", "<a><action name='list'/></a>", None, Some((0, "n3"))),
        ("pauses before a retry", METADATA, Some((1, "")), None),
        ("fails afterwards", METADATA, None, Some((1, ""))),
    ];
    for ((case, metadata, before, after), has_failed) in
        cases.into_iter().flat_map(|case| [(case, false), (case, true)])
    {
        let mut cluster = Cluster::new(&["n1", "n2", "n3"]);
        cluster.metadata = metadata;
        let device = Device { id: "d".to_owned(), agent: "fence_x".to_owned(), ..Device::default() };
        cluster.send("n2", Request::AddDevice(device));
        let (id, target, action) = ("op".to_owned(), "n3".to_owned(), FenceAction::Off);
        let fencing =
            Fencing { id, target: target.into(), action, timeout: Some(Duration::from_secs(20)), ..Fencing::default() };
        cluster.with("n2", |fencer, now| fencer.receive_from_peer("n1", &fencing.order(), now));
        let run = cluster.processes.remove(0).run;
        before.into_iter().for_each(|(code, stdout)| cluster.ended("n2", run, Some(code), stdout));
        if has_failed {
            let result = Outcome::new(1, ExecStatus::Timeout).into();
            let report = Report { fencing, delegate: None, merged: false, is_final: true, result };
            cluster.with("n2", |fencer, now| fencer.receive_from_peer("n1", &report.end(), now));
        }
        after.into_iter().for_each(|(code, stdout)| cluster.ended("n2", run, Some(code), stdout));
        cluster.advance(2);
        assert_eq!(cluster.running().is_empty(), has_failed, "the order {case}: {:?}", cluster.log);
    }
}

#[test]
fn fencers_tell_their_clients_if_the_target_was_absent_when_its_fencing_began() {
    const ALL: &[&str] = &["n1", "n2", "n3", "n4"];
    // the absent node, whether it gets the history before the result, and the nodes that tell
    let cases: [(&str, bool, &[&str]); 3] = [("n3", false, ALL), ("n3", true, ALL), ("n4", false, &[])];
    for (absent, is_synchronized, expected) in cases {
        let mut cluster = Cluster::new(&["n1", "n2", "n3", "n4"]);
        cluster.add("n2", "d");
        let away = cluster.fencers.remove_entry(absent);
        cluster.change_members();
        cluster.fence("n1", "n3", "reboot");
        cluster.fencers.extend(away);
        cluster.change_members();
        if is_synchronized {
            let request = Request::History { target: None };
            let message = Call { request, options: Options::BROADCAST, timeout: 10 }.document("token", 99);
            cluster.with("n1", |fencer, now| fencer.receive(CLIENT, (99, Flags::empty()), message, now));
            cluster.deliver();
        }
        cluster.end(0, Some(0));
        assert_eq!(cluster.absent, expected, "{absent} {is_synchronized}: {:?}", cluster.log);
        assert_eq!(cluster.timed, expected, "{absent} {is_synchronized}");
    }
}

/// Something that happens in a cluster.
#[derive(Clone, Debug)]
enum Event {
    Fence {
        node: usize,
        target: usize,
        action: &'static str,
    },
    End {
        index: usize,
        code: i32,
    },
    Wait(u64),
    /// The fencer of a node ends.
    Die(usize),
}

const NODES: [&str; 3] = ["n1", "n2", "n3"];

fn event() -> impl Strategy<Value = Event> {
    let fence = (0..3_usize, 0..3_usize, prop::sample::select(vec!["off", "reboot"]));
    prop_oneof![
        4 => fence.prop_map(|(node, target, action)| Event::Fence { node, target, action }),
        8 => (0..4_usize, 0..2_i32).prop_map(|(index, code)| Event::End { index, code }),
        4 => (0..30_u64).prop_map(Event::Wait),
        1 => (0..3_usize).prop_map(Event::Die),
    ]
}

proptest! {
    #[test]
    fn success_means_that_an_agent_fenced_the_target(
        events in prop::collection::vec(event(), 1..40),
        devices in prop::collection::vec((0..3_usize, 0..3_usize), 1..5),
        has_levels: bool,
    ) {
        let mut cluster = Cluster::new(&NODES);
        for (node, device) in devices {
            cluster.add(NODES[node], &format!("d{device}"));
        }
        if has_levels {
            for (node, index) in NODES.iter().flat_map(|node| [(node, 1), (node, 2)]) {
                cluster.add_level(node, "n1", index, &format!("d{index}"));
            }
        }
        let mut calls = Vec::new();
        let mut fenced: Vec<(Duration, String)> = Vec::new();
        for event in events {
            match event {
                Event::Fence { node, target, action } if cluster.fencers.contains_key(NODES[node]) => {
                    let began = cluster.now;
                    calls.push((cluster.fence(NODES[node], NODES[target], action), NODES[node], NODES[target], began));
                }
                Event::End { index, code } if index < cluster.processes.len() => {
                    let target = cluster.processes[index].parameter("nodename").to_owned();
                    if code == 0 {
                        fenced.push((cluster.now, target));
                    }
                    cluster.end(index, Some(code));
                }
                Event::Die(node) if cluster.fencers.len() > 1 && cluster.fencers.remove(NODES[node]).is_some() => {
                    cluster.processes.retain(|process| process.node != NODES[node]);
                    cluster.change_members();
                }
                Event::Wait(seconds) => cluster.advance(seconds),
                _ => {}
            }
        }
        cluster.advance(3600);
        for (call, node, target, began) in calls {
            let result = cluster.result(call);
            let is_alive = cluster.fencers.contains_key(node);
            prop_assert!(result.is_some() || !is_alive, "call {call} at {node}: {:#?}", cluster.log);
            if result.is_some_and(FenceResult::is_success) {
                let was_fenced = fenced.iter().any(|(time, name)| name == target && *time >= began);
                prop_assert!(was_fenced, "call {call} for {target}: {:#?}", cluster.log);
            }
        }
        for (name, fencer) in &cluster.fencers {
            prop_assert_eq!(fencer.next_timer(), None, "{} has a timer: {:#?}", name, cluster.log);
        }
    }
}
