//! Reads the streams of one round. Every member sees them in the same order, and so takes the same steps.
//!
//! The reports sort the members into sides with equal states. Unless all are on one side, the lowest node of each side
//! sends its state. The side that was quorate last wins, then that with the older state, then the larger one, then that
//! with the lowest node id. A side without a history takes no part.

use crate::services::{Operation, Removal, Side, Stamp, State, Terms};
use crate::wire::{Birth, History, Piece, Report, RoundId};
use core_ais_messages::frame::Reader;
use core_ais_messages::limits::{FRAME_MAX, OVERHEAD};
use core_ais_messages::{Error, Time};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum size of an encoded state, in bytes. The services' limits keep it well below this.
const STATE_MAX: usize = 2 << 30;

#[derive(Default)]
struct Stream {
    reader: Reader,
    pieces: u64,
    sent: Stamp,
}

/// What the reports say about the new membership.
pub(crate) struct Agreement {
    /// The winner comes first. The states are empty if no transfer is needed.
    pub(crate) sides: Vec<Side>,
    pub(crate) needs_transfer: bool,
    pub(crate) is_quorate: bool,
    pub(crate) history: History,
    /// `None` if no side has a history.
    pub(crate) birth: Option<Birth>,
    /// The winner's steady clock minus this node's.
    pub(crate) clock_offset: Time,
    pub(crate) boot_times: Vec<(u32, Time)>,
}

/// A report, with the sender's time and this node's steady time at its arrival.
struct Arrival {
    report: Report,
    sent: Stamp,
    received: Time,
}

/// What the members have sent before their reports.
#[derive(Default)]
struct Births(BTreeMap<u32, Option<Birth>>);

impl Births {
    fn of(&self, side: &Side) -> Option<Birth> {
        *self.0.get(side.nodes.first()?)?
    }

    /// Returns the age of a side's state. Sides with the same birth have the same age, although their clocks drift.
    fn age(&self, side: &Side, arrivals: &BTreeMap<u32, Arrival>) -> Time {
        let Some(birth) = self.of(side) else { return 0 };
        let relatives = arrivals.iter().filter(|(node, _)| self.0.get(node) == Some(&Some(birth)));
        relatives.map(|(_, arrival)| arrival.sent.steady.saturating_sub(birth.at)).max().unwrap_or(0)
    }
}

impl Agreement {
    fn new(round: RoundId, arrivals: &BTreeMap<u32, Arrival>, births: &Births) -> Agreement {
        let mut by_history = BTreeMap::<Option<History>, Side>::new();
        for (node, Arrival { report, sent, .. }) in arrivals {
            by_history
                .entry(report.history)
                .or_insert_with(|| Side { now: *sent, ..Side::default() })
                .nodes
                .insert(*node);
        }
        let has_history = by_history.keys().any(Option::is_some);
        let needs_transfer = by_history.len() > 1;
        if needs_transfer {
            by_history.remove(&None);
        }
        let mut ranked: Vec<_> =
            by_history.into_iter().map(|(history, side)| (history.map_or(0, |history| history.term), side)).collect();
        ranked.sort_by_cached_key(|(term, side)| {
            let age = births.age(side, arrivals);
            (Reverse(*term), Reverse(age), Reverse(side.nodes.len()), side.nodes.first().copied())
        });
        let winner = ranked.first().map(|(_, side)| side);
        let birth = if has_history { winner.and_then(|side| births.of(side)) } else { None };
        let new_term = arrivals.values().map(|arrival| arrival.report.term).min().flatten();
        let term = ranked.iter().map(|(term, _)| *term).chain(new_term).max().unwrap_or(0);
        let leader = winner.and_then(|side| arrivals.get(side.nodes.first()?));
        Agreement {
            clock_offset: leader.map_or(0, |leader| leader.sent.steady.saturating_sub(leader.received)),
            sides: ranked.into_iter().map(|(_, side)| side).collect(),
            needs_transfer,
            is_quorate: new_term.is_some(),
            history: History { term, round, trail: 0 },
            birth,
            boot_times: arrivals.iter().map(|(node, arrival)| (*node, arrival.report.boot_time)).collect(),
        }
    }
}

enum Phase {
    Reports(BTreeMap<u32, Arrival>),
    States(Agreement),
    Operations,
}

/// What the replica does next.
pub(crate) enum Step {
    /// These nodes send their states.
    Transfer(BTreeSet<u32>),
    Install(Agreement),
    Apply(Operation, Stamp),
}

/// The time from one `Begin` to the next, or to a change of the membership.
pub(crate) struct Round {
    id: RoundId,
    streams: BTreeMap<u32, Stream>,
    births: Births,
    removals: BTreeMap<u32, Vec<Removal>>,
    phase: Phase,
    /// The nodes whose report or state is missing.
    awaited: BTreeSet<u32>,
}

impl Round {
    pub(crate) fn new(id: RoundId, members: &BTreeSet<u32>) -> Round {
        let streams = members.iter().map(|node| (*node, Stream::default())).collect();
        Round {
            id,
            streams,
            births: Births::default(),
            removals: BTreeMap::new(),
            phase: Phase::Reports(BTreeMap::new()),
            awaited: members.clone(),
        }
    }

    pub(crate) fn id(&self) -> RoundId {
        self.id
    }

    pub(crate) fn is_synchronized(&self) -> bool {
        matches!(self.phase, Phase::Operations)
    }

    pub(crate) fn awaited(&self) -> &BTreeSet<u32> {
        &self.awaited
    }

    /// Returns the number of pieces that have come from a node.
    pub(crate) fn pieces_from(&self, node: u32) -> u64 {
        self.streams.get(&node).map_or(0, |stream| stream.pieces)
    }

    pub(crate) fn set_birth(&mut self, from: u32, birth: Option<Birth>) {
        self.births.0.insert(from, birth);
    }

    pub(crate) fn set_removals(&mut self, from: u32, removals: Vec<Removal>) {
        self.removals.insert(from, removals);
    }

    /// Returns the members that send pulses.
    pub(crate) fn pulsing(&self) -> BTreeSet<u32> {
        self.removals.keys().copied().collect()
    }

    /// Returns the terms of an agreement. Beside a daemon that sends no removals, all must reach the state that it reaches.
    pub(crate) fn terms(&self, agreement: &Agreement) -> Terms {
        let is_complete = self.removals.keys().eq(self.streams.keys());
        let mut removals = BTreeSet::new();
        if is_complete && let Some(winner) = agreement.sides.first() {
            removals.extend(winner.nodes.iter().filter_map(|node| self.removals.get(node)).flatten().cloned());
        }

        Terms {
            members: self.streams.keys().copied().collect(),
            is_quorate: agreement.is_quorate,
            keeps_lost_locks: is_complete,
            removals,
        }
    }

    /// Adds a piece to its stream. Fails if it is not the next one, or if the node has nothing to send now.
    pub(crate) fn push(&mut self, from: u32, piece: &Piece) -> Result<(), Error> {
        let is_expected = self.is_synchronized() || self.awaited.contains(&from);
        let stream = self
            .streams
            .get_mut(&from)
            .filter(|stream| is_expected && stream.pieces == piece.index)
            .ok_or(Error::MessageError)?;
        stream.pieces += 1;
        stream.sent = piece.sent;
        stream.reader.push(&piece.bytes);
        Ok(())
    }

    /// Reads a node's next frame, and returns the step that follows from it, if any.
    pub(crate) fn next_step(&mut self, from: u32, now: Time) -> Result<Option<Step>, Error> {
        let Some(Stream { reader, sent, .. }) = self.streams.get_mut(&from) else { return Ok(None) };
        let sent = *sent;
        match &mut self.phase {
            Phase::Operations => {
                return Ok(reader.take(FRAME_MAX + OVERHEAD)?.map(|operation| Step::Apply(operation, sent)));
            }
            Phase::Reports(arrivals) => {
                let Some(report) = reader.take::<Report>(FRAME_MAX)? else { return Ok(None) };
                if !report.members.iter().eq(self.streams.keys()) {
                    return Err(Error::MessageError);
                }
                arrivals.insert(from, Arrival { report, sent, received: now });
            }
            Phase::States(agreement) => {
                let Some(state) = reader.take::<State>(STATE_MAX)? else { return Ok(None) };
                agreement.sides.iter_mut().find(|side| side.nodes.contains(&from)).ok_or(Error::MessageError)?.state =
                    state;
            }
        }
        self.awaited.remove(&from);
        Ok(if self.awaited.is_empty() { self.next_phase() } else { None })
    }

    fn next_phase(&mut self) -> Option<Step> {
        let agreement = match std::mem::replace(&mut self.phase, Phase::Operations) {
            Phase::Reports(arrivals) => Agreement::new(self.id, &arrivals, &self.births),
            Phase::States(agreement) => return Some(Step::Install(agreement)),
            Phase::Operations => return None,
        };
        if !agreement.needs_transfer {
            return Some(Step::Install(agreement));
        }
        self.awaited = agreement.sides.iter().filter_map(|side| side.nodes.first().copied()).collect();
        self.phase = Phase::States(agreement);
        Some(Step::Transfer(self.awaited.clone()))
    }
}
