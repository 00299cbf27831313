//! One seed: programs and faults at random, then a healed cluster in which all programs must end, then the verdict.

use crate::judge::{Counts, Fact, Judge, Rule, Violation};
use crate::network::{Client, Network, Place, SECOND, Votes};
use crate::program::{self, Lesson, Purpose, SHARED};
use crate::requests::{self, EXCLUSIVE, HANDLE};
use core_ais_messages::{CallId, Mode, Reply, Request, Time, lck};
use std::collections::{BTreeSet, VecDeque};
use virtual_hosts::random::Random;

/// Steps with faults.
const STEPS: usize = 6000;
/// Programs that run at a time.
const PROGRAMS: usize = 8;
/// Turns of each program within which all must end in the healed cluster.
const FINAL_TURNS: usize = 200;
/// Time that a node of a pair needs to boot. The daemons have no common clock, so they know the ages of their states only to within
/// the delays of a merge, and the simulated clock stands still between most steps.
const BOOT_TIME: Time = 3 * SECOND;
/// The chance in each step that a late node notices its new ring. The others need some hundred steps for a round and a grant.
const LATE_END_PERMILLE: u32 = 1;

/// A bug between the programs and the daemons, or below these, which the judge must notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flaw {
    /// Corosync calls a minority quorate.
    FalseQuorum,
    /// Writes are acknowledged, but store nothing.
    EmptyWrites,
    /// Messages lose their data.
    EmptyMessages,
    /// Exclusive locks are shared.
    WeakLocks,
    /// The sessions of killed programs stay open.
    LeakedSessions,
}

struct Program {
    client: Client,
    script: VecDeque<(Purpose, Request)>,
    call: Option<(CallId, Purpose)>,
    /// The lock that it was granted, until it asks for the release.
    lock: Option<(lck::Mode, Place)>,
}

struct Run {
    network: Network,
    nodes: usize,
    /// The nodes whose present daemon has acknowledged something.
    served: BTreeSet<usize>,
    /// The node whose Corosync is late in noticing a new ring. Its timers go on, and its programs keep their locks.
    late: Option<usize>,
    programs: Vec<Program>,
    judge: Judge,
    random: Random,
    flaw: Option<Flaw>,
    is_traced: bool,
    counts: Counts,
}

/// Runs a seed. Every fifth is a pair whose nodes reboot. Prints each fault and answer if `is_traced`.
pub fn run(seed: u64, flaw: Option<Flaw>, is_traced: bool) -> Result<Counts, Violation> {
    let mut random = Random::new(seed);
    let (nodes, votes) = match seed % 5 {
        4 => (2, random.choose(&[Votes::TwoNode, Votes::TwoNode, Votes::NoProvider])),
        _ => (random.choose(&[3, 3, 4, 5]), Votes::Majority),
    };
    let mut network = Network::with_votes(nodes, random.choose(&[60, 200, 2000]), votes);
    if nodes == 2 && random.permille(500) {
        network.power_off(random.choose(&[0, 1]));
    }
    if flaw == Some(Flaw::FalseQuorum) {
        network.lie_about_quorum();
    }
    let mut run = Run {
        network,
        nodes,
        served: BTreeSet::new(),
        late: None,
        programs: Vec::new(),
        judge: Judge::default(),
        random,
        flaw,
        is_traced,
        counts: Counts::new(),
    };
    for _ in 0..STEPS {
        run.step()?;
    }
    run.heal()?;
    let found = run.inspect()?;
    run.counts.extend(run.judge.verdict(run.network.views(), &found)?);
    Ok(run.counts)
}

impl Run {
    fn trace(&self, line: std::fmt::Arguments) {
        if self.is_traced {
            println!("{line}");
        }
    }

    fn step(&mut self) -> Result<(), Violation> {
        let node = self.random.below(self.nodes as u64) as usize;
        let program = self.random.below(PROGRAMS as u64) as usize;
        let is_running = self.network.is_running(node);
        let is_in_round = is_running && !self.network.server(node).is_synchronized();
        if self.late.is_some() && self.random.permille(LATE_END_PERMILLE) {
            self.late = None;
        }

        match self.random.below(1000) {
            0..4 if self.nodes == 2 => self.continue_reboot(node)?,
            0 => self.fault(node, is_in_round)?,
            1..4 if is_in_round || !is_running => self.fault(node, is_in_round)?,
            4..8 if program < self.programs.len() => self.kill(program)?,
            8..20 => self.network.advance(SECOND / 5),
            20..90 | 250.. if self.late == Some(node) => {}
            20..90 => self.network.deliver_quorum(node),
            90..250 if program < self.programs.len() => {
                self.read_answer(program)?;
                // holders take their time, so that faults and rivals meet them
                let Program { client, lock, .. } = &self.programs[program];
                if lock.is_none() || (self.late != Some(client.node) && self.random.permille(150)) {
                    self.turn(program)?;
                }
            }
            90..250 if is_running => {
                let client = self.network.connect(node);
                self.programs.push(Program {
                    client,
                    script: program::script(&mut self.random),
                    call: None,
                    lock: None,
                });
            }
            250..450 => drop(self.network.order(node)),
            _ => {
                if let Some(place) = self.network.deliver(node) {
                    self.judge.compare(place, &self.network.server(node).snapshot())?;
                }
            }
        }
        Ok(())
    }

    /// Takes a node of a pair one step further: it loses its power, boots into a ring of its own, and meets its peer.
    fn continue_reboot(&mut self, node: usize) -> Result<(), Violation> {
        let kind = if !self.served.contains(&(1 - node)) {
            return Ok(());
        } else if !self.network.is_running(node) {
            self.network.advance(BOOT_TIME);
            self.network.start(node);
            "boots in a pair"
        } else if self.network.is_whole() {
            self.kill_programs(node)?;
            self.network.power_off(node);
            "power losses in a pair"
        } else {
            self.network.regroup(&[0, 0], self.random.choose(&[0, 1, 9]));
            "merges in a pair"
        };
        self.note(node, kind);
        Ok(())
    }

    fn kill_programs(&mut self, node: usize) -> Result<(), Violation> {
        while let Some(index) = self.programs.iter().position(|program| program.client.node == node) {
            self.kill(index)?;
        }
        self.served.remove(&node);
        Ok(())
    }

    fn note(&mut self, node: usize, kind: &'static str) {
        self.trace(format_args!("node {node}: {kind}; {} views so far", self.network.views().len()));
        *self.counts.entry(kind).or_default() += 1;
    }

    fn fault(&mut self, node: usize, is_in_round: bool) -> Result<(), Violation> {
        let kind = match self.random.choose(&[0, 1, 1, 2, 2, 3]) {
            _ if !self.network.is_running(node) => {
                self.network.start(node);
                "joins"
            }
            0 => {
                self.kill_programs(node)?;
                self.network.kill(node);
                if is_in_round { "crashes in a round" } else { "other crashes" }
            }
            parts => {
                let sides: Vec<u64> = (0..self.nodes).map(|_| self.random.below(parts)).collect();
                self.trace(format_args!("sides {sides:?}"));
                self.network.regroup(&sides, self.random.choose(&[0, 1, 9]));

                // A holder that noticed the split at once would give up its lock before the others could grant it again.
                let holder = self.programs.iter().find(|program| program.lock.is_some());
                self.late = holder.map(|program| program.client.node);
                if is_in_round { "new rings in a round" } else { "other new rings" }
            }
        };
        self.note(node, kind);
        Ok(())
    }

    /// Lets a program read what has come: its answer, and then the end of its session.
    fn read_answer(&mut self, index: usize) -> Result<(), Violation> {
        self.learn_from_answer(index)?;

        let program = &mut self.programs[index];
        if self.network.is_revoked(program.client) {
            program.script.clear();
            program.call = None;
            *self.counts.entry("revoked locks").or_default() += 1;
        }
        Ok(())
    }

    fn learn_from_answer(&mut self, index: usize) -> Result<(), Violation> {
        let Some((call, purpose)) = self.programs[index].call else { return Ok(()) };
        let Some((outcome, place)) = self.network.take_answer(call) else { return Ok(()) };
        self.trace(format_args!("{:?} {purpose:?}: {outcome:?} at {place:?}", self.programs[index].client));
        self.programs[index].call = None;
        match (program::learn(purpose, outcome)?, place) {
            (Lesson::Fact(fact), Some(place)) => {
                self.served.insert(self.programs[index].client.node);
                self.judge.record(fact, place);
                if let Fact::Granted(_, mode) = fact {
                    self.hold_lock(index, mode, place);
                }
            }
            (Lesson::Fact(fact), None) => return Err(Violation(Rule::Answers, format!("{fact:?} outside the order"))),
            (Lesson::GiveUp, _) => self.programs[index].script.clear(),
            (Lesson::Nothing, _) => {}
        }
        Ok(())
    }

    /// Lets a program use a lock, and shows the judge all others that are in use.
    fn hold_lock(&mut self, index: usize, mode: lck::Mode, place: Place) {
        for Program { client, lock, .. } in &self.programs {
            // A daemon that has been told of the loss, and has not read that yet, is as late as its program may be.
            if let Some(held) = *lock
                && !self.network.is_revoked(*client)
                && !self.network.is_behind(client.node, place.view)
            {
                self.judge.compare_locks((mode, place), held, self.network.views());
            }
        }
        self.programs[index].lock = Some((mode, place));
    }

    fn kill(&mut self, index: usize) -> Result<(), Violation> {
        self.read_answer(index)?;
        let Program { client, call, .. } = self.programs.remove(index);
        if matches!(call, Some((_, Purpose::Receive))) {
            self.judge.excuse_message();
        }
        if self.flaw != Some(Flaw::LeakedSessions) {
            self.network.disconnect(client);
        }
        Ok(())
    }

    /// Lets a program make its next call, or end, unless it waits.
    fn turn(&mut self, index: usize) -> Result<(), Violation> {
        self.read_answer(index)?;
        let program = &mut self.programs[index];
        if program.call.is_some() {
            return Ok(());
        }
        let Some((purpose, request)) = program.script.pop_front() else { return self.kill(index) };
        program.lock = None;
        let request = match (self.flaw, purpose) {
            (Some(Flaw::EmptyWrites), Purpose::Establish(Fact::Written(number))) => {
                requests::create_section(&number.to_string(), "")
            }
            (Some(Flaw::EmptyMessages), Purpose::Establish(Fact::Sent(_))) => requests::send(SHARED, ""),
            (Some(Flaw::WeakLocks), Purpose::Establish(Fact::Granted(number, _))) => {
                requests::lock(number, lck::Wish { mode: lck::Mode::Shared, ..EXCLUSIVE })
            }
            _ => request,
        };
        let has_timeout = matches!(purpose, Purpose::Receive | Purpose::Stir) || self.random.permille(300);
        let mode = if has_timeout { Mode::WaitFor(self.random.choose(&[0, SECOND / 5, SECOND])) } else { Mode::Wait };
        program.call = Some((self.network.begin(program.client, mode, request), purpose));
        Ok(())
    }

    /// Ends all faults, and runs the programs to their ends.
    fn heal(&mut self) -> Result<(), Violation> {
        self.network.regroup(&vec![0; self.nodes], 0);
        for node in 0..self.nodes {
            if !self.network.is_running(node) {
                self.network.start(node);
            }
        }
        for _ in 0..FINAL_TURNS {
            self.network.settle();
            if self.programs.is_empty() {
                return Ok(());
            }
            (0..self.programs.len()).rev().try_for_each(|index| self.turn(index))?;
            self.network.advance(SECOND / 2);
        }
        Err(Violation(Rule::Answers, format!("no answer to {:?}", self.programs.first().map(|program| program.call))))
    }

    /// Returns the numbers in the checkpoint and the queue.
    fn inspect(&mut self) -> Result<BTreeSet<u64>, Violation> {
        let network = &mut self.network;
        if (1..self.nodes).any(|node| network.server(node).snapshot() != network.server(0).snapshot()) {
            return Err(Violation(Rule::EqualReplicas, "at the end".to_owned()));
        }
        let client = network.connect(0);
        for request in [
            program::open_checkpoint(),
            program::open_queue(),
            requests::open_resource(HANDLE, SHARED),
            requests::lock(1, EXCLUSIVE),
        ] {
            network
                .call(client, request.clone())
                .map_err(|error| Violation(Rule::Answers, format!("{request:?}: {error}")))?;
        }
        let mut found = BTreeSet::new();
        for number in self.judge.writes() {
            if let Ok(Reply::Vector { data, .. }) = network.call(client, requests::read(&number.to_string())) {
                found.insert(program::number_in(&data.concat()));
            }
        }
        while let Ok(Reply::Message(received)) = network.call(client, requests::get()) {
            if !found.insert(program::number_in(&received.message.data)) {
                return Err(Violation(Rule::MessagesArriveOnce, format!("{received:?} is in the queue twice")));
            }
        }
        Ok(found)
    }
}
