//! Random faults, and random actions of clients.

use super::Random;
use super::plan::{Plan, SECOND};
use core_types::{MILLIS, Nanos};

/// A fault, or its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Loss, delay, jitter and copies change at random.
    Conditions,
    /// The network loses and copies nothing.
    Fair,
    /// The hosts whose bit is set are cut off from the others.
    Split(u64),
    /// A host is cut off from all others.
    Isolate(usize),
    /// The path from one host to another is cut.
    Cut(usize, usize),
    /// All paths are open again.
    Heal,
    /// A host's process pauses until this time.
    Pause(usize, Nanos),
    /// A host dies after this number of further actions. Its disk may be lost.
    Crash(usize, u32, bool),
    /// A host is stopped in order, and announces its end.
    Stop(usize),
    /// This number of past frames arrives again.
    Replay(u64),
    /// A host's quorum device pauses, or unregisters if the time is 0.
    Device(usize, Nanos),
}

impl Fault {
    /// Returns a random fault, or `None` for no fault this time.
    pub fn draw(random: &mut Random, plan: &Plan, now: Nanos) -> Option<Fault> {
        let count = plan.hosts as u64;
        let host = random.below(count) as usize;
        let fault = match random.choose(&plan.fault_kinds) {
            0 => Fault::Conditions,
            1 => Fault::Fair,
            2 => Fault::Split(random.draw()),
            3 => Fault::Cut(host, random.below(count) as usize),
            4 => Fault::Heal,
            5 => Fault::Pause(host, now + random.below(2000) * MILLIS),
            6 => Fault::Crash(host, random.below(60) as u32, plan.disks_fail && random.below(2) == 0),
            7 if plan.replays => Fault::Replay(random.below(20)),
            8 => Fault::Isolate(host),
            9 => Fault::Device(host, random.below(10) * 2 * SECOND),
            10 => Fault::Stop(host),
            _ => return None,
        };
        Some(fault)
    }
}

/// An action of a host's clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Act {
    /// The probe sends a message of this length.
    Probe(usize),
    /// A new process joins a group.
    Open(u8),
    /// A process sends a message of this length.
    Send(usize),
    /// A process sends a message of this length in fragments.
    Parts(usize),
    /// A process leaves its group.
    Leave,
    /// A process ends.
    Die,
    /// All clients of the host except the probe stop reading their events.
    Stall,
    /// All processes read their events again.
    Resume,
}

impl Act {
    /// Returns a random action for the clients of one host.
    pub fn draw(random: &mut Random, plan: &Plan) -> Act {
        let length = match random.below(200) {
            0 => random.below(200_000),
            1..10 => random.below(5_000),
            10..15 => random.below(2),
            _ => random.below(300),
        } as usize;
        match random.choose(&plan.act_kinds) {
            0 => Act::Probe(length),
            1 => Act::Open(random.below(2) as u8),
            2 => Act::Send(length),
            3 => Act::Parts(1000 + random.below(20_000) as usize),
            4 => Act::Leave,
            5 => Act::Die,
            6 => Act::Stall,
            _ => Act::Resume,
        }
    }
}
