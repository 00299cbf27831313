//! The simulated cluster: hosts, the network between them, one clock, and the loop that runs them.

mod programs;

use super::check::{BrokenGuarantee, Judge, broken};
use super::event_log::HostEvent;
use super::faults::{Act, Fault};
use super::host::{Arbiter, ClientAction, Host, Owner, Running};
use super::mutation::Mutation;
use super::network::Links;
use super::plan::{Plan, SECOND};
use super::report::{History, Moment};
use super::voting::DEVICE_LEASE;
use super::{NetworkConditions, Random};
use core_corosync_engine::Destination;
use core_knet::wire::{self, Packet};
use core_types::{ConnId, MILLIS, Nanos};
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::rc::Rc;
use virtual_hosts::network_conditions::PathConditions;

/// The indexes of a sender and a receiver.
type Path = (usize, usize);

/// Number of past frames that are kept for replays.
const REPLAY_FRAMES_MAX: usize = 300;
/// Maximum number of processes in groups on one host.
const CLIENTS_MAX: usize = 3;
/// Time for which a host without its disk stays down. All frames of its last life are gone by then.
const DISKLESS_DOWNTIME: Nanos = 3 * SECOND;
/// Maximum number of events in a run. A run with more would be a livelock.
const STEPS_MAX: u64 = 20_000_000;

/// A frame in transit, or with knet a packet. Frames are ordered by their time of arrival.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct FrameInTransit {
    at: Nanos,
    number: u64,
    /// The indexes of its sender and its receiver.
    path: Path,
    frame: Rc<[u8]>,
}

/// All hosts, the network, and the one clock.
pub struct Cluster {
    /// The parameters of the run.
    pub plan: Plan,
    /// The checkers.
    pub judge: Judge,
    /// The last events of each host.
    pub history: History,
    /// The virtual clock and the number of events so far.
    pub moment: Moment,
    /// Whether faults happen.
    pub faulty: bool,
    /// The time of the clients' next actions.
    pub next_act: Nanos,
    /// Number of frames that have arrived. With knet, these are the packets that carry frames.
    pub frames: u64,
    random: Random,
    hosts: Vec<Host>,
    /// For each host, the earliest time of a random restart. `Nanos::MAX` marks that its pending crash will lose the
    /// disk.
    down_until: Vec<Nanos>,
    links: Links,
    conditions: NetworkConditions,
    in_transit: BinaryHeap<Reverse<FrameInTransit>>,
    frames_scheduled: u64,
    /// Past frames that a fault may send again, each with its path.
    replayable: Vec<(Path, Rc<[u8]>)>,
    next_fault: Nanos,
    last_pid: u32,
    arbiter: Arbiter,
    mutation: Option<Mutation>,
    digest: u64,
    /// Events that programs have not read yet, or `None` without programs.
    events: Option<Vec<(usize, HostEvent)>>,
}

/// The kind of the simulation's next event: a frame arrives, a host's deadline passes, a fault happens, or clients act.
enum NextEvent {
    Frame,
    Host(usize),
    Fault,
    Act,
}

impl Cluster {
    /// Creates a cluster in which no host runs yet. `mutation` is a bug to inject. With `trace`, prints every event.
    pub fn new(plan: Plan, mutation: Option<Mutation>, trace: bool) -> Cluster {
        Cluster {
            judge: Judge::new(plan.hosts, plan.voting),
            history: History::new(trace),
            moment: Moment { now: SECOND, step: 0 },
            faulty: false,
            next_act: Nanos::MAX,
            frames: 0,
            random: Random::new(plan.seed),
            hosts: (0..plan.hosts).map(Host::new).collect(),
            down_until: vec![0; plan.hosts],
            links: Links::new(plan.hosts),
            conditions: NetworkConditions::fair(),
            in_transit: BinaryHeap::new(),
            frames_scheduled: 0,
            replayable: Vec::new(),
            next_fault: SECOND,
            last_pid: 0,
            arbiter: Arbiter::new(DEVICE_LEASE),
            mutation,
            digest: 0,
            events: None,
            plan,
        }
    }

    /// Returns a hash of the time, receiver and length of all frames that have arrived. Identical runs have the same
    /// one.
    pub fn digest(&self) -> u64 {
        self.digest
    }

    /// Starts all hosts that don't run.
    pub fn start_all(&mut self) -> Result<(), BrokenGuarantee> {
        for index in 0..self.hosts.len() {
            if self.hosts[index].running.is_none() {
                self.start(index)?;
            }
        }
        Ok(())
    }

    /// Stops all faults: all hosts run and are connected, except for the path that stays cut in this run.
    pub fn stop_faults(&mut self) -> Result<(), BrokenGuarantee> {
        self.faulty = false;
        self.heal();
        if self.plan.one_way {
            self.links.cut(0, self.hosts.len() - 1);
        }
        for running in self.hosts.iter_mut().filter_map(|host| host.running.as_mut()) {
            running.event_log.borrow_mut().actions_until_crash = None;
            resume_clients(running);
        }
        self.start_all()
    }

    /// Ends all faults of the network and all pauses.
    pub fn heal(&mut self) {
        self.links.heal();
        self.conditions = NetworkConditions::fair();
        for host in &mut self.hosts {
            host.asleep_until = host.asleep_until.min(self.moment.now);
        }
    }

    /// Heals all cuts, then splits the network between the hosts whose bit is set in `side` and the others. 0 only
    /// heals.
    pub fn split(&mut self, side: u64) {
        self.links.heal();
        self.links.split(side);
    }

    /// Sets the faults of the path from one host to another.
    pub fn set_path(&mut self, from: usize, to: usize, conditions: PathConditions) {
        self.links.set_path(from, to, conditions);
    }

    /// Fails (T13) if a running host exceeds the memory limit for idle engines. Call it after some time without
    /// messages.
    pub fn check_idle_memory(&self) -> Result<(), BrokenGuarantee> {
        let running = |host: &Host| host.running.as_ref().map(|running| ((host.id, host.life), running.memory));
        self.hosts
            .iter()
            .filter_map(running)
            .try_for_each(|(instance, bytes)| self.judge.memory.check_idle(instance, bytes))
    }

    /// Handles all events before the virtual time `end`. Returns earlier if there are events for
    /// [`Cluster::take_events`]. Fails with the first violated guarantee, or with T12 if the run has too many steps.
    pub fn run_until(&mut self, mut end: Nanos) -> Result<(), BrokenGuarantee> {
        loop {
            if self.events.as_ref().is_some_and(|events| !events.is_empty()) {
                end = end.min(self.moment.now + 1);
            }
            let (at, what) = self.next_event();
            if at >= end {
                self.moment.now = self.moment.now.max(end);
                return Ok(());
            }
            self.moment.now = self.moment.now.max(at);
            self.moment.step += 1;
            if self.moment.step > STEPS_MAX {
                return Err(BrokenGuarantee { rule: "T12", text: "livelock: the simulation does not end".to_owned() });
            }
            match what {
                NextEvent::Frame => self.deliver_next_frame()?,
                NextEvent::Host(index) => self.wake_host(index)?,
                NextEvent::Fault => self.inject_random_fault()?,
                NextEvent::Act => self.run_random_client_actions()?,
            }
        }
    }

    /// Returns the time and kind of the earliest pending event. At equal times, clients come first, then faults, frames
    /// and hosts.
    fn next_event(&self) -> (Nanos, NextEvent) {
        let mut next = (self.next_act, NextEvent::Act);
        if self.faulty && self.next_fault < next.0 {
            next = (self.next_fault, NextEvent::Fault);
        }
        if let Some(Reverse(flight)) = self.in_transit.peek()
            && flight.at < next.0
        {
            next = (flight.at, NextEvent::Frame);
        }
        for (index, host) in self.hosts.iter().enumerate() {
            if let Some(at) = host.deadline()
                && at < next.0
            {
                next = (at, NextEvent::Host(index));
            }
        }
        next
    }

    /// Starts a new life of the host with this index (its node id minus 1), and checks its first events.
    pub fn start(&mut self, index: usize) -> Result<(), BrokenGuarantee> {
        let watched = self.history.is_tracing();
        self.hosts[index].start(&self.plan, self.moment.now, self.mutation.as_ref(), watched);
        self.run_host(index)
    }

    /// Ends a host at once, as a crash does. Without `keep_disk`, it loses its disk, is not restarted at random for
    /// three seconds, and all frames for replays are dropped.
    pub fn crash_host(&mut self, index: usize, keep_disk: bool) -> Result<(), BrokenGuarantee> {
        let (instance, now) = ((self.hosts[index].id, self.hosts[index].life), self.moment.now);
        self.hosts[index].end(keep_disk, self.mutation == Some(Mutation::DiskForgets));
        if !keep_disk {
            self.replayable.clear();
            self.down_until[index] = now + DISKLESS_DOWNTIME;
        }
        self.history.record_event(self.moment, instance, &HostEvent::Ended);
        self.judge.check_event(now, instance, &HostEvent::Ended)
    }

    /// Passes the earliest frame in transit to its host and adds it to the digest. A paused host queues it; a host that
    /// does not run loses it.
    fn deliver_next_frame(&mut self) -> Result<(), BrokenGuarantee> {
        let Some(Reverse(flight)) = self.in_transit.pop() else { return Ok(()) };
        let has_knet = !self.plan.relays.is_empty();
        let is_data = |packet| matches!(wire::read(packet), Some((_, Packet::Data(..) | Packet::Relayed(..))));
        self.frames += u64::from(!has_knet || is_data(&flight.frame));
        let ((from, index), now) = (flight.path, self.moment.now);
        self.digest = extend_digest(self.digest, &[now, flight.number, index as u64, flight.frame.len() as u64]);
        let host = &mut self.hosts[index];
        let asleep = !host.is_awake(now);
        let Some(running) = &mut host.running else { return Ok(()) };
        running.shell.now = now;
        running.receive(from, flight.frame, asleep);
        if asleep { Ok(()) } else { self.run_host(index) }
    }

    /// Runs a host whose deadline has come: its queued frames, its quorum device, its timers and its retries.
    fn wake_host(&mut self, index: usize) -> Result<(), BrokenGuarantee> {
        let host = &mut self.hosts[index];
        let Some(running) = &mut host.running else { return Ok(()) };
        running.shell.now = self.moment.now;
        running.wake(host.id, &mut self.arbiter);
        self.run_host(index)
    }

    /// Runs a host until it is idle, passes its events to the history and the checkers, and sends its frames. Ends the
    /// host if an injected crash has happened. Fails with the first violated guarantee.
    fn run_host(&mut self, index: usize) -> Result<(), BrokenGuarantee> {
        let now = self.moment.now;
        let host = &mut self.hosts[index];
        let instance = (host.id, host.life);
        let Some(running) = &mut host.running else { return Ok(()) };
        running.shell.now = now;
        running.run_until_idle();
        let (memory, mut sent) = (running.memory, std::mem::take(&mut running.shell.sent));
        let mut packets = Vec::new();
        if let Some(transport) = &mut running.transport {
            packets = transport.send(&std::mem::take(&mut sent), now);
            running.shell.lines.extend(transport.take_lines());
        }
        let (seen, dead) = {
            let mut event_log = running.event_log.borrow_mut();
            (event_log.take(), event_log.is_dead())
        };
        for line in std::mem::take(&mut running.shell.lines) {
            self.history.record_line(self.moment, instance.0, line);
        }
        for seen in seen {
            if let HostEvent::Configured { ring, transitional: false, .. } = seen
                && let Some(running) = &mut self.hosts[index].running
            {
                running.ring = ring;
            }
            self.history.record_event(self.moment, instance, &seen);
            self.judge.check_event(now, instance, &seen)?;
            if let Some(events) = &mut self.events {
                events.push((index, seen));
            }
        }
        for (destination, frame) in sent {
            self.send(index, destination, &frame);
        }
        for (to, packet) in packets {
            if !self.plan.relays[to]
                && matches!(wire::read(&packet), Some((_, Packet::Report(_) | Packet::Relayed(..))))
            {
                return Err(broken!("R10", "{instance:?} sends a packet of the relay to host {}", to + 1));
            }
            self.transmit(index, to, &packet);
        }
        if dead {
            let keep_disk = self.down_until[index] != Nanos::MAX;
            return self.crash_host(index, keep_disk);
        }
        self.judge.check_awake(now, instance, memory)
    }

    /// Transmits a frame from the host with index `from` to one node, or to all other hosts.
    fn send(&mut self, from: usize, destination: Destination, frame: &Rc<[u8]>) {
        match destination {
            Destination::Node(to) => self.transmit(from, to.0 as usize - 1, frame),
            Destination::Everyone => (0..self.hosts.len()).for_each(|to| self.transmit(from, to, frame)),
        }
    }

    /// Schedules the arrival of a frame at one host, with the current loss, delay and copies. Drops it if the path
    /// loses it, the receiver is the sender or unknown, or the mutation loses it. May keep it for replays.
    fn transmit(&mut self, from: usize, to: usize, frame: &Rc<[u8]>) {
        if from == to || to >= self.hosts.len() || !self.links.path(from, to).passes(frame.len(), &mut self.random) {
            return;
        }
        let Some(frame) = self.mutation.map_or(Some(frame.clone()), |mutation| mutation.filter_frame(from, to, frame))
        else {
            return;
        };
        if self.faulty && self.plan.replays && self.random.below(20) == 0 {
            self.keep_for_replay((from, to), &frame);
        }
        for at in self.conditions.arrivals(self.moment.now, &mut self.random) {
            self.schedule_arrival(at, (from, to), frame.clone());
        }
    }

    /// Puts a frame in transit between two hosts. Frames with the same time arrive in the order of these
    /// calls.
    fn schedule_arrival(&mut self, at: Nanos, path: Path, frame: Rc<[u8]>) {
        self.frames_scheduled += 1;
        self.in_transit.push(Reverse(FrameInTransit { at, number: self.frames_scheduled, path, frame }));
    }

    /// Stores a frame with its path. Replaces a random one if [`REPLAY_FRAMES_MAX`] are stored.
    fn keep_for_replay(&mut self, path: Path, frame: &Rc<[u8]>) {
        if self.replayable.len() < REPLAY_FRAMES_MAX {
            self.replayable.push((path, frame.clone()));
        } else {
            let place = self.random.below(REPLAY_FRAMES_MAX as u64) as usize;
            self.replayable[place] = (path, frame.clone());
        }
    }

    /// Injects a random fault, or none, and schedules the next one. Then restarts each host whose
    /// downtime is over with a chance of one in three.
    fn inject_random_fault(&mut self) -> Result<(), BrokenGuarantee> {
        let now = self.moment.now;
        self.next_fault = now + self.random.below(self.plan.fault_interval) * MILLIS;
        if let Some(fault) = Fault::draw(&mut self.random, &self.plan, now) {
            if self.history.is_tracing() {
                println!("{} {fault:?}", self.moment);
            }
            self.inject(fault)?;
        }
        for index in 0..self.hosts.len() {
            let up = self.hosts[index].running.is_some() || self.down_until[index] > now;
            if !up && self.random.below(3) == 0 {
                self.start(index)?;
            }
        }
        Ok(())
    }

    /// Injects a fault, or ends one.
    pub fn inject(&mut self, fault: Fault) -> Result<(), BrokenGuarantee> {
        let now = self.moment.now;
        match fault {
            Fault::Conditions => self.conditions = NetworkConditions::draw(&mut self.random),
            Fault::Fair => self.conditions = NetworkConditions::fair(),
            Fault::Split(side) => self.links.split(side),
            Fault::Isolate(host) => self.links.split(1 << host),
            Fault::Cut(from, to) => self.links.cut(from, to),
            Fault::Heal => self.links.heal(),
            Fault::Pause(host, until) => self.hosts[host].asleep_until = until,
            Fault::Crash(host, after, lost) => {
                if let Some(running) = &mut self.hosts[host].running {
                    running.event_log.borrow_mut().actions_until_crash = Some(after);
                    self.down_until[host] = if lost { Nanos::MAX } else { 0 };
                }
            }
            Fault::Stop(host) if self.hosts[host].is_awake(now) => return self.stop(host),
            Fault::Stop(_) => {}
            Fault::Replay(frames) => self.replay_frames(frames),
            Fault::Device(host, pause) => {
                let device = self.hosts[host].running.as_mut().and_then(|running| running.device.as_mut());
                if let Some(device) = device {
                    device.disturb(now, pause);
                }
            }
        }
        Ok(())
    }

    /// Shuts a host down cleanly: its services stop, totem announces its leave, and it keeps its disk.
    pub fn stop(&mut self, index: usize) -> Result<(), BrokenGuarantee> {
        if let Some(running) = &mut self.hosts[index].running {
            running.shell.now = self.moment.now;
            running.stop();
        }
        self.run_host(index)?;
        if self.hosts[index].running.is_some() { self.crash_host(index, true) } else { Ok(()) }
    }

    /// Makes this number of randomly chosen past frames arrive again within 100 ms. Does nothing if none are stored.
    fn replay_frames(&mut self, frames: u64) {
        for _ in 0..frames {
            let count = self.replayable.len() as u64;
            if count == 0 {
                return;
            }
            let (path, frame) = self.replayable[self.random.below(count) as usize].clone();
            let at = self.moment.now + self.random.below(100) * MILLIS;
            self.schedule_arrival(at, path, frame);
        }
    }

    /// Makes the clients of a random host take one to eight random actions, unless it is down or paused. Schedules the
    /// next call.
    fn run_random_client_actions(&mut self) -> Result<(), BrokenGuarantee> {
        let now = self.moment.now;
        self.next_act = now + self.random.below(if self.faulty { 60 } else { 400 }) * MILLIS;
        let index = self.random.below(self.hosts.len() as u64) as usize;
        let many = 1 + self.random.below(8);
        if !self.hosts[index].is_awake(now) {
            return Ok(());
        }
        for _ in 0..many {
            let act = Act::draw(&mut self.random, &self.plan);
            self.apply_client_action(index, act);
        }
        self.run_host(index)
    }

    /// Applies an action on the host with this index, to a random CPG client if the action needs one. Does nothing if
    /// that client has left (unless it is to end), or if a new process would exceed [`CLIENTS_MAX`].
    fn apply_client_action(&mut self, index: usize, act: Act) {
        let host = &mut self.hosts[index];
        let Some(running) = &mut host.running else { return };
        running.shell.now = self.moment.now;
        let conns: Vec<ConnId> = running.clients.keys().copied().collect();
        let conn = (!conns.is_empty()).then(|| conns[self.random.below(conns.len() as u64) as usize]);
        let client = conn.and_then(|conn| running.clients.get_mut(&conn)).filter(|client| !client.left);
        match (act, client) {
            (Act::Probe(length), _) => host.send_probe_message(length),
            (Act::Open(group), _) if conns.len() < CLIENTS_MAX => {
                self.last_pid += 1;
                host.start_process(self.last_pid, group);
            }
            (Act::Send(length), Some(client)) => client.actions.push_back(ClientAction::Send(length)),
            (Act::Parts(length), Some(client)) => client.actions.push_back(ClientAction::Part(length, 0)),
            (Act::Leave, Some(client)) => client.actions.push_back(ClientAction::Leave),
            (Act::Die, _) => {
                if let Some(conn) = conn {
                    running.close(conn);
                }
            }
            (Act::Stall, _) => {
                for connection in running.shell.connections.values_mut() {
                    connection.stalled = Some(connection.owner) != Some(Owner::Probe);
                }
            }
            (Act::Resume, _) => resume_clients(running),
            _ => {}
        }
    }
}

/// Makes all clients of a host read their events again, and empties their backlogs.
fn resume_clients(running: &mut Running) {
    for connection in running.shell.connections.values_mut() {
        (connection.stalled, connection.backlog) = (false, 0);
    }
}

/// Returns the hash `before` with `numbers` mixed in. Their order matters.
fn extend_digest(before: u64, numbers: &[u64]) -> u64 {
    numbers.iter().fold(before, |digest, number| (digest ^ number).wrapping_mul(0x0000_0100_0000_01b3).rotate_left(23))
}
