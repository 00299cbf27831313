//! Two hosts with their engines, scripts and fence devices, and two bad links between them, on a virtual clock.

use crate::processes::{PACEMAKERD, Processes};
use core_heartbeat_engine::config::{Config, Manager, NodeIds, Resources, parse_authkeys};
use core_heartbeat_engine::messaging::{Identity, Packet, Permitted};
use core_heartbeat_engine::resources::{DeviceCommand, Holding, Pair, Script};
use core_heartbeat_engine::{Action, ChildExit, Ending, Engine, Input, Setup};
use core_heartbeat_messages::{Message, encode, field};
use core_types::Now;
use std::collections::{BTreeMap, BTreeSet};
use std::{rc::Rc, time::Duration};
use virtual_hosts::random::Random;

/// The keys of the groups. Each begins with the name of its node.
pub(crate) const GROUPS: [&str; 3] = ["n1a", "n1b", "n2a"];
const LINKS: [&str; 2] = ["e0", "e1"];

pub(crate) fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// The faults that last.
#[derive(Default)]
pub(crate) struct Faults {
    /// Per mille of the packets on each link.
    pub(crate) loss: u32,
    /// Longest delay of a packet, in milliseconds.
    pub(crate) jitter: u64,
    /// Whether each host's packets are all lost.
    pub(crate) is_cut: [bool; 2],
    /// Per mille of the resets, and of the stops of a group.
    pub(crate) failures: u32,
    /// Whether the devices confirm resets without doing them.
    pub(crate) devices_lie: bool,
    /// Whether a new daemon knows nothing of a crash, nor of the processes that it has left.
    pub(crate) daemons_forget: bool,
}

#[derive(Default)]
pub(crate) struct Host {
    pub(crate) engine: Option<Engine>,
    pub(crate) groups: BTreeSet<String>,
    pub(crate) frozen_until: Duration,
    /// What its clients have received.
    pub(crate) delivered: Vec<Message>,
    /// The packets that it has sent.
    pub(crate) sent: Vec<Rc<Packet>>,
    /// The lines that it has logged.
    pub(crate) log: Vec<String>,
    /// The node ids on its disk.
    pub(crate) ids: NodeIds,
    processes: Processes,
    pub(crate) generation: u64,
    has_crashed: bool,
}

enum Event {
    Packet(&'static str, Vec<u8>),
    /// The end of a script of the run with this generation. It has stopped a group, and written to the FIFO.
    ScriptEnd {
        generation: u64,
        is_success: bool,
        stopped: Option<String>,
        written: Option<Message>,
    },
    DeviceEnd {
        generation: u64,
        is_success: bool,
    },
    ProcessEnd {
        index: usize,
        id: u64,
        exit: ChildExit,
    },
    Reset,
    Start,
}

pub(crate) struct World {
    pub(crate) random: Random,
    pub(crate) now: Duration,
    pub(crate) hosts: [Host; 2],
    pub(crate) faults: Faults,
    /// When a group first ran on both hosts.
    pub(crate) ran_twice: Option<Duration>,
    /// The first program that ran twice on a host, or the first thing that a clean stop has left.
    pub(crate) stray: Option<String>,
    pub(crate) resets: usize,
    config: Rc<Config>,
    events: BTreeMap<(Duration, u64), (usize, Event)>,
    scheduled: u64,
    is_traced: bool,
}

impl World {
    /// Returns hosts without running daemons. `settings` are further lines of ha.cf.
    pub(crate) fn new(seed: u64, settings: &str) -> World {
        let text = format!("node n1 n2\nbcast e0 e1\nkeepalive 1\ndeadtime 10\ninitdead 20\n{settings}\n");
        World {
            random: Random::new(seed),
            now: Duration::ZERO,
            hosts: Default::default(),
            faults: Faults::default(),
            ran_twice: None,
            stray: None,
            resets: 0,
            config: Rc::new(Config::parse("ha.cf", text.as_bytes()).unwrap()),
            events: BTreeMap::new(),
            scheduled: 0,
            is_traced: std::env::var_os("TRACE").is_some(),
        }
    }

    /// Returns a pair that has started its groups.
    pub(crate) fn running(seed: u64, settings: &str) -> World {
        let mut world = World::new(seed, settings);
        (0..2).for_each(|host| world.start(host));
        world.run(seconds(15));
        assert_eq!(world.placement(), ["n1a n1b", "n2a"]);
        world
    }

    pub(crate) fn placement(&self) -> [String; 2] {
        self.hosts.each_ref().map(|host| Vec::from_iter(host.groups.clone()).join(" "))
    }

    pub(crate) fn trace(&self, host: usize, text: std::fmt::Arguments<'_>) {
        if self.is_traced {
            println!("{:8.3} n{} {text}", self.now.as_secs_f64(), host + 1);
        }
    }

    /// Returns a random time of at most `millis`.
    pub(crate) fn up_to(&mut self, millis: u64) -> Duration {
        Duration::from_millis(self.random.below(millis + 1))
    }

    fn schedule(&mut self, delay: Duration, host: usize, event: Event) {
        self.scheduled += 1;
        self.events.insert((self.now + delay, self.scheduled), (host, event));
    }

    /// Starts the daemon, unless it runs.
    pub(crate) fn start(&mut self, host: usize) {
        if self.hosts[host].engine.is_none() {
            self.begin_run(host, (!self.hosts[host].has_crashed).then_some(Holding::NONE));
        }
    }

    fn begin_run(&mut self, host: usize, held: Option<Holding>) {
        let (name, state) = (self.config.nodes[host].clone(), &mut self.hosts[host]);
        let hooks = ["status", "hb_takeover", "ip-request", "ip-request-resp"].map(str::to_owned).into();
        state.generation += 1;
        state.has_crashed = false;
        let has_pacemaker = self.config.manager == Manager::Pacemaker;
        let setup = Setup {
            config: self.config.clone(),
            keys: parse_authkeys("authkeys", b"auth 1\n1 crc\n").unwrap(),
            pair: (!has_pacemaker).then(|| Pair::new(&self.config, &name, hooks, held)),
            identity: Identity { name, uuid: [host as u8 + 1; 16], generation: state.generation },
            hosts: String::new(),
            rules: ["test".to_owned(), "x".repeat(31), "x".repeat(32)]
                .map(|name| (name, Permitted { users: vec![7], groups: vec![8] }))
                .into(),
            ids: has_pacemaker.then(|| state.ids.clone()),
            has_crashed: held.is_none() && !self.faults.daemons_forget,
            programs: if has_pacemaker { state.processes.programs(!self.faults.daemons_forget) } else { Vec::new() },
        };
        state.engine = Some(Engine::new(setup, Now::at(self.now)));
        self.carry_out(host);
    }

    /// Kills the daemon. Its groups keep running.
    pub(crate) fn crash(&mut self, host: usize) {
        let state = &mut self.hosts[host];
        state.has_crashed |= state.engine.take().is_some();
        state.frozen_until = Duration::ZERO;
        state.processes.lose_daemon();
    }

    /// Sends SIGKILL to a program.
    pub(crate) fn kill(&mut self, host: usize, index: usize) {
        self.end_process(host, index, Duration::ZERO, ChildExit::Signal(9));
    }

    fn end_process(&mut self, host: usize, index: usize, delay: Duration, exit: ChildExit) {
        if let Some(id) = self.hosts[host].processes.id(index) {
            self.schedule(delay, host, Event::ProcessEnd { index, id, exit });
        }
    }

    /// Returns the input that follows. A second pacemakerd ends at once.
    fn start_process(&mut self, host: usize, index: usize) -> Option<Input> {
        self.scheduled += 1;
        let is_second = !self.hosts[host].processes.start(index, self.scheduled, self.now);
        if is_second && index != PACEMAKERD {
            self.stray.get_or_insert_with(|| format!("program {index} ran twice"));
        }
        is_second.then_some(Input::ChildExit(index, ChildExit::Code(0)))
    }

    pub(crate) fn power_off(&mut self, host: usize) {
        let Host { ids, generation, .. } = std::mem::take(&mut self.hosts[host]);
        self.hosts[host] = Host { ids, generation, ..Host::default() };
    }

    pub(crate) fn input(&mut self, host: usize, input: Input) {
        let state = &mut self.hosts[host];
        if let Some(engine) = state.engine.as_mut().filter(|_| state.frozen_until <= self.now) {
            engine.handle(input, Now::at(self.now));
            self.carry_out(host);
        }
    }

    pub(crate) fn write_fifo(&mut self, host: usize, message: &Message) {
        self.input(host, Input::Fifo(encode(message)));
    }

    pub(crate) fn run(&mut self, time: Duration) {
        let end = self.now + time;
        for _ in 0..1_000_000 {
            let timer = |host: usize| {
                Some((self.hosts[host].engine.as_ref()?.deadline().max(self.hosts[host].frozen_until), Some(host)))
            };
            let event = self.events.first_key_value().map(|((at, _), _)| (*at, None));
            let Some((at, timer)) = (0..2).filter_map(timer).chain(event).min().filter(|(at, _)| *at <= end) else {
                self.now = end;
                return;
            };
            self.now = self.now.max(at);
            if let Some(host) = timer {
                self.hosts[host].engine.as_mut().unwrap().tick(Now::at(self.now));
                self.carry_out(host);
            } else if let Some((_, (host, event))) = self.events.pop_first() {
                self.handle_event(host, event);
            }
        }
        panic!("time stands still at {:?}", self.now);
    }

    fn handle_event(&mut self, host: usize, event: Event) {
        let state = &self.hosts[host];
        match event {
            Event::Reset => {
                self.trace(host, format_args!("is reset"));
                self.power_off(host);
                let boot = seconds(1) + self.up_to(20_000);
                self.schedule(boot, host, Event::Start);
            }
            _ if state.frozen_until > self.now => self.schedule(state.frozen_until - self.now, host, event),
            Event::Start => self.start(host),
            Event::ProcessEnd { index, id, exit } => {
                if self.hosts[host].processes.end(index, id, exit == ChildExit::Code(0)) {
                    self.input(host, Input::ChildExit(index, exit));
                }
            }
            Event::Packet(link, bytes) => self.input(host, Input::Packet(link.into(), bytes)),
            Event::ScriptEnd { generation, .. } | Event::DeviceEnd { generation, .. }
                if generation != state.generation => {}
            Event::DeviceEnd { is_success, .. } => self.input(host, Input::DeviceExit(is_success)),
            Event::ScriptEnd { is_success, stopped, written, .. } => {
                self.hosts[host].groups.retain(|group| Some(group) != stopped.as_ref());
                written.iter().for_each(|message| self.write_fifo(host, message));
                self.input(host, Input::ScriptExit(is_success));
            }
        }
    }

    fn carry_out(&mut self, host: usize) {
        let mut replies = Vec::new();
        for action in self.hosts[host].engine.as_mut().map_or_default(Engine::take_actions) {
            match action {
                Action::Transmit(packet) => {
                    self.transmit(host, &packet.datagram);
                    self.hosts[host].sent.push(packet);
                }
                Action::ReadGroups => {
                    let text = GROUPS.map(|key| format!("{} {key}\n", &key[..2])).concat();
                    replies.push(Input::Groups(
                        Resources::parse("haresources", text.as_bytes(), &self.config).unwrap().groups().to_vec(),
                    ));
                }
                Action::Run(script) => self.run_script(host, &script),
                Action::UseDevice(DeviceCommand::Check) => replies.push(Input::DeviceExit(true)),
                Action::UseDevice(DeviceCommand::Reset) => self.reset_peer(host),
                Action::Deliver(_, message, _) => self.hosts[host].delivered.push(message),
                Action::Log(_, text) => {
                    self.trace(host, format_args!("{text}"));
                    self.hosts[host].log.push(text);
                }
                Action::StoreIds(ids) => self.hosts[host].ids = ids,
                Action::StartChild(index) => replies.extend(self.start_process(host, index)),
                Action::TerminateChild(index) => {
                    self.hosts[host].processes.terminate(index, self.now);
                    let delay = self.up_to(3000);
                    self.end_process(host, index, delay, ChildExit::Code(0));
                }
                Action::KillChild(index) => self.kill(host, index),
                Action::End(Ending::Exit) => {
                    self.hosts[host].engine = None;
                    let remains = self.hosts[host].processes.remains();
                    self.stray = self.stray.take().or(remains.map(|what| format!("a clean stop has left {what}")));
                }
                Action::End(Ending::Restart(held)) => self.begin_run(host, Some(held)),
                Action::End(ending) => panic!("unexpected end: {ending:?}"),
                _ => {}
            }
        }
        replies.into_iter().for_each(|reply| self.input(host, reply));
    }

    /// Sends a copy on each link, and one back to the sender.
    fn transmit(&mut self, host: usize, packet: &[u8]) {
        self.trace(host, format_args!("sends {}", packet.escape_ascii()));
        for (link, to) in [(LINKS[0], 1 - host), (LINKS[1], 1 - host), (LINKS[0], host)] {
            if !self.faults.is_cut[host] && !self.random.permille(self.faults.loss) {
                let delay = Duration::from_micros(200) + self.up_to(self.faults.jitter);
                self.schedule(delay, to, Event::Packet(link, packet.to_vec()));
            }
        }
    }

    /// Resets the peer after a while, and reports that later still. The peer may have booted by then.
    fn reset_peer(&mut self, host: usize) {
        self.resets += 1;
        let (is_success, delay) = (!self.random.permille(self.faults.failures), self.up_to(3000));
        if is_success && !self.faults.devices_lie {
            self.schedule(delay, 1 - host, Event::Reset);
        }
        let delay = delay + self.up_to(5000);
        self.schedule(delay, host, Event::DeviceEnd { generation: self.hosts[host].generation, is_success });
    }

    /// Does what Debian's scripts do. A group counts as running from the beginning of its start to the end of its stop.
    fn run_script(&mut self, host: usize, script: &Script) {
        self.trace(host, format_args!("runs {script}"));
        let (mut is_success, mut started, mut stopped, mut written) = (true, Vec::new(), None, None);
        match script {
            Script::Status(key) => is_success = self.hosts[host].groups.contains(key),
            Script::Take(key) => started.push(key.as_str()),
            Script::Give(_) if self.random.permille(self.faults.failures) => is_success = false,
            Script::Give(key) => stopped = Some(key.clone()),
            Script::Hook(message) => {
                let [source, key, status, groups] = [field::SOURCE, "ipaddr", field::STATUS, field::HOLDING]
                    .map(|name| message.text(name).unwrap_or_default());
                match message.kind() {
                    "status" if status == "dead" => {
                        started.extend(GROUPS.iter().filter(|key| key.starts_with(source)));
                        written = Some(
                            Message::new("resource").with(field::HOLDING, "foreign").with(field::INFO, "mach_down"),
                        );
                    }
                    "ip-request-resp" => started.push(key),
                    "ip-request" => {
                        stopped = Some(key.to_owned());
                        written =
                            Some(Message::new("ip-request-resp").with(field::DESTINATION, source).with("ipaddr", key));
                    }
                    "hb_takeover" if source != self.config.nodes[host].as_str() => {
                        written = Some(standby(match groups {
                            "local" => "foreign",
                            "foreign" => "local",
                            all => all,
                        }));
                    }
                    _ => {}
                }
            }
        }
        let time = self.up_to(if started.is_empty() && stopped.is_none() { 100 } else { 3000 });
        self.hosts[host].groups.extend(started.into_iter().map(str::to_owned));
        if !self.hosts[0].groups.is_disjoint(&self.hosts[1].groups) {
            self.ran_twice.get_or_insert(self.now);
        }
        self.schedule(
            time,
            host,
            Event::ScriptEnd { generation: self.hosts[host].generation, is_success, stopped, written },
        );
    }
}

/// Returns what `hb_standby` writes.
pub(crate) fn standby(groups: &str) -> Message {
    Message::new("ask_resources").with(field::HOLDING, groups).with(field::INFO, "me")
}
