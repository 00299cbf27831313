//! Keeps this node's copy of the state equal to those of the group's other members.
//!
//! Any change of the group, the ring or quorum leads to a new round. A round ends at the same place in the order for all
//! nodes that stay together. Its later pieces are ignored, and their senders repeat the operations in the next round, so
//! each is applied once. The state does not change until a round has all that it needs, so an interrupted one does no harm.
//!
//! Corosync reports quorum outside the group's order. A node therefore reports only when it knows the quorum of the current
//! ring. Otherwise a minority could hand out the majority's locks on the strength of the old ring's quorum.
//!
//! A node that boots can be quorate alone while its peer runs on, as with `two_node`. The quorum of a ring of one therefore
//! counts only for a state that has had the quorum of a larger ring.

use crate::outbox::{Outbox, Ticket};
use crate::permit::Permit;
use crate::round::{Agreement, Round, Step};
use crate::services::{Local, Operation, Output, Stamp, State, Terms};
use crate::wire::{Birth, History, Packet, Piece, Pulse, Report, RoundId};
use core_ais_messages::{CallId, Error, SessionId, TIME_END, Time, frame};
use std::collections::BTreeSet;

const SECOND: Time = 1_000_000_000;
/// Time without progress after which a round is begun again.
const STALL_TIMEOUT: Time = 30 * SECOND;
/// Time between an invalid stream and the next round, so that a lasting fault floods neither ring nor log.
const FAULT_DELAY: Time = SECOND;
/// Maximum number of this node's pieces that are on their way.
const WINDOW: u64 = 8;

/// A daemon.
#[derive(Clone, Copy, Debug)]
pub struct Identity {
    /// The node id.
    pub node: u32,
    /// A random number, which tells this run of the daemon from all others.
    pub incarnation: u64,
    /// The time of day at which the node has booted.
    pub boot_time: Time,
}

/// What corosync says about quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Quorum {
    /// No provider is configured, so every ring is quorate.
    Always,
    /// The ring with this number is quorate.
    Held(u64),
    /// The ring with this number is not quorate.
    Lacking(u64),
}

/// The end of a round, as this node sees it.
pub(crate) struct Installation {
    pub(crate) is_quorate: bool,
    /// Whether this node has brought the state that has won.
    has_won: bool,
    /// The members that send a pulse when they have completed the round.
    pub(crate) pulsing: BTreeSet<u32>,
}

impl Installation {
    /// Returns whether this node's earlier state continues as that of a quorate partition.
    pub(crate) fn is_continuous(&self) -> bool {
        self.is_quorate && self.has_won
    }
}

/// What a message of the group means beyond its effects on the state.
pub(crate) enum News {
    Installation(Installation),
    Pulse(Pulse),
}

/// One node's copy of the state.
pub(crate) struct Replica {
    identity: Identity,
    state: State,
    history: Option<History>,
    /// `None` until the state's first operation.
    birth: Option<Birth>,
    /// The state's steady clock minus this node's.
    clock_offset: Time,
    members: BTreeSet<u32>,
    ring: Option<u64>,
    is_alone: bool,
    /// Whether a peer outside the ring may be quorate, too.
    is_half_of_pair: bool,
    /// The term of the current round that half of a pair has not reported. See [`Replica::claim_term`].
    withheld_term: Option<u64>,
    quorum: Option<Quorum>,
    round: Option<Round>,
    /// The quorum that this node has reported in the round.
    reported: Option<Quorum>,
    pieces_sent: u64,
    rounds_begun: u64,
    must_begin: bool,
    must_send_birth: bool,
    must_send_removals: bool,
    /// The lost nodes whose release must be sent in this round.
    releases: Vec<u32>,
    /// The time at which a node that is not synchronized begins another round.
    retry_at: Time,
    outbox: Outbox,
    is_expiring: bool,
    boot_times: Vec<(u32, Time)>,
}

impl Replica {
    pub(crate) fn new(identity: Identity) -> Replica {
        Replica {
            identity,
            state: State::default(),
            history: None,
            birth: None,
            clock_offset: 0,
            members: BTreeSet::new(),
            ring: None,
            is_alone: false,
            is_half_of_pair: false,
            withheld_term: None,
            quorum: None,
            round: None,
            reported: None,
            pieces_sent: 0,
            rounds_begun: 0,
            must_begin: false,
            must_send_birth: false,
            must_send_removals: false,
            releases: Vec::new(),
            retry_at: TIME_END,
            outbox: Outbox::default(),
            is_expiring: false,
            boot_times: Vec::new(),
        }
    }

    pub(crate) fn state(&self) -> &State {
        &self.state
    }

    pub(crate) fn is_synchronized(&self) -> bool {
        self.round.as_ref().is_some_and(Round::is_synchronized)
    }

    /// Returns the current round if it is complete.
    pub(crate) fn completed_round(&self) -> Option<RoundId> {
        self.round.as_ref().filter(|round| round.is_synchronized()).map(Round::id)
    }

    /// Returns whether the current ring is known to be quorate.
    pub(crate) fn is_ring_quorate(&self) -> bool {
        self.quorum == Some(Quorum::Always) || self.ring.is_some_and(|ring| self.quorum == Some(Quorum::Held(ring)))
    }

    /// Returns whether other daemons are in the group.
    pub(crate) fn has_peers(&self) -> bool {
        self.members.len() > 1
    }

    /// Returns whether programs must wait before they submit more.
    pub(crate) fn is_full(&self) -> bool {
        self.outbox.is_full()
    }

    pub(crate) fn submit(&mut self, operation: &Operation) -> Ticket {
        self.outbox.push(operation)
    }

    /// Takes back an operation that waits for a round. Returns false if it is on its way, or has been applied.
    pub(crate) fn withdraw(&mut self, ticket: Ticket) -> bool {
        !self.is_synchronized() && self.outbox.remove(ticket)
    }

    /// Takes back the calls that need more than a permit. Only for a node that is synchronized.
    pub(crate) fn take_refused(&mut self, permit: Permit) -> Vec<(SessionId, CallId)> {
        self.outbox.take_refused(permit)
    }

    /// Lets all members release the locks of a lost node, unless the round ends first.
    pub(crate) fn release_locks(&mut self, node: u32) {
        self.releases.push(node);
    }

    /// Takes the boot times that the last round has brought.
    pub(crate) fn take_boot_times(&mut self) -> Vec<(u32, Time)> {
        std::mem::take(&mut self.boot_times)
    }

    pub(crate) fn handle_group(&mut self, members: BTreeSet<u32>) {
        self.members = members;
        self.set_round(None);
    }

    pub(crate) fn handle_ring(&mut self, ring: u64, size: usize) {
        self.is_alone = size == 1;
        if self.ring.replace(ring) != Some(ring) {
            self.set_round(None);
        }
    }

    pub(crate) fn set_half_of_pair(&mut self, is_half_of_pair: bool) {
        self.is_half_of_pair = is_half_of_pair;
    }

    /// Lets half of a pair win the next merge, now that it may make changes. Until then its quorum must not count, because the other
    /// half may be the one that makes them. No other daemon has to agree, since this one is alone.
    pub(crate) fn claim_term(&mut self) {
        if let Some((history, term)) = self.history.as_mut().zip(self.withheld_term.take()) {
            history.term = history.term.max(term);
        }
    }

    pub(crate) fn handle_quorum(&mut self, quorum: Quorum) {
        self.quorum = Some(quorum);
        self.report();
    }

    fn set_round(&mut self, round: Option<Round>) {
        self.must_begin = round.is_none();
        self.must_send_birth = round.is_some();
        self.must_send_removals = round.is_some();
        self.releases.clear();
        self.round = round;
        self.reported = None;
        self.withheld_term = None;
        self.pieces_sent = 0;
        self.outbox.rewind();
        self.report();
    }

    /// Sends this node's report as soon as the ring's quorum is known. Begins another round if that has changed since.
    fn report(&mut self) {
        let term = match self.quorum.filter(|_| self.round.is_some()).zip(self.ring) {
            Some((Quorum::Always, _)) => Some(0),
            Some((Quorum::Held(ring), current)) if ring == current => Some(ring),
            Some((Quorum::Lacking(ring), current)) if ring == current => None,
            _ => return,
        };
        if self.reported.is_none() && !self.is_synchronized() {
            let history = self.history.filter(|_| self.birth.is_some());
            let is_newcomer = self.is_alone && history.is_none_or(|history| history.term == 0);
            self.withheld_term = term.filter(|_| self.is_half_of_pair && !self.has_peers());
            let is_doubtful = is_newcomer || self.withheld_term.is_some();
            let report = Report {
                members: self.members.clone(),
                history,
                term: term.map(|term| if is_doubtful { 0 } else { term }),
                boot_time: self.identity.boot_time,
            };
            self.outbox.set_preface(frame::encode(&report));
            self.reported = self.quorum;
        }
        self.must_begin |= self.reported != self.quorum;
    }

    pub(crate) fn handle_packet(&mut self, from: u32, bytes: &[u8], now: Stamp, local: &mut Local) -> Option<News> {
        match Packet::decode(bytes).filter(|_| self.members.contains(&from)) {
            Some(Packet::Begin(id)) => {
                self.retry_at = now.after(STALL_TIMEOUT);
                self.set_round(Some(Round::new(id, &self.members)));
            }
            Some(Packet::Piece(piece)) => match self.handle_piece(from, &piece, now, local) {
                Ok(installation) => return installation.map(News::Installation),
                Err(error) => {
                    local.push(Output::Warning(format!(
                        "Invalid or missing message from node {from}: {error}; synchronizing again"
                    )));
                    self.round = None;
                    self.retry_at = now.after(FAULT_DELAY);
                }
            },
            Some(Packet::Birth(id, birth)) => {
                if let Some(round) = self.round.as_mut().filter(|round| round.id() == id) {
                    round.set_birth(from, birth);
                }
            }
            Some(Packet::Removals(id, removals)) => {
                if let Some(round) = self.round.as_mut().filter(|round| round.id() == id) {
                    round.set_removals(from, removals);
                }
            }
            Some(Packet::Pulse(pulse)) => return Some(News::Pulse(pulse)),
            Some(Packet::Release(id, node)) if self.completed_round() == Some(id) && !self.members.contains(&node) => {
                // the lost node sends no operations, so its id tells this step from all others
                self.history.iter_mut().for_each(|history| history.record(node));
                self.state.release_locks(node, local);
            }
            // all members ignore it; if a round needs this node, the stall is logged
            Some(Packet::Release(..)) | None => {}
        }
        None
    }

    fn handle_piece(
        &mut self,
        from: u32,
        piece: &Piece,
        now: Stamp,
        local: &mut Local,
    ) -> Result<Option<Installation>, Error> {
        let Some(round) = self.round.as_mut().filter(|round| round.id() == piece.round) else { return Ok(None) };
        round.push(from, piece)?;
        self.retry_at = now.after(STALL_TIMEOUT);

        let mut installation = None;
        while let Some(round) = &mut self.round
            && let Some(step) = round.next_step(from, now.steady)?
        {
            match step {
                Step::Transfer(senders) if senders.contains(&self.identity.node) => {
                    self.outbox.set_preface(frame::encode(&self.state));
                }
                Step::Transfer(_) => {}
                Step::Install(agreement) => {
                    let terms = round.terms(&agreement);
                    let has_won = agreement.sides.first().is_some_and(|side| side.nodes.contains(&self.identity.node));
                    installation =
                        Some(Installation { is_quorate: terms.is_quorate, has_won, pulsing: round.pulsing() });
                    self.install(agreement, &terms, local);
                }
                Step::Apply(operation, sent) => self.apply(from, operation, sent, local),
            }
        }
        Ok(installation)
    }

    fn install(&mut self, mut agreement: Agreement, terms: &Terms, local: &mut Local) {
        let own = std::mem::take(&mut self.state);
        if let Some(winner) = agreement.sides.first_mut() {
            let quorum = if agreement.is_quorate { "with" } else { "without" };
            local.push(Output::Notice(format!(
                "Nodes {:?} are synchronized, {quorum} quorum, on the state of {:?}",
                self.members, winner.nodes
            )));
            if !agreement.needs_transfer {
                winner.state = own;
            }
        }
        // The others follow this node's clock then. Its own report would only set it back by the time of the delivery.
        let is_leader = agreement.sides.first().and_then(|winner| winner.nodes.first()) == Some(&self.identity.node);
        if !is_leader {
            self.clock_offset = agreement.clock_offset;
        }

        self.state = State::combine(agreement.sides, terms, local);
        self.history = Some(agreement.history);
        self.birth = agreement.birth;
        self.boot_times = agreement.boot_times;
        self.outbox.rewind();
    }

    fn apply(&mut self, from: u32, operation: Operation, sent: Stamp, local: &mut Local) {
        if from == self.identity.node {
            self.outbox.confirm();
            self.is_expiring &= !matches!(operation, Operation::Expire);
        }
        if let Some(history) = &mut self.history {
            history.record(from);
            self.birth.get_or_insert(Birth { round: history.round, at: sent.steady });
        }
        self.state.apply(from, operation, sent, local);
    }

    /// Returns the next message for the group, with a piece of at most `limit` bytes.
    pub(crate) fn take_packet(&mut self, limit: usize, now: Stamp, local: &Local) -> Option<Vec<u8>> {
        if self.members.contains(&self.identity.node) && std::mem::take(&mut self.must_begin) {
            self.rounds_begun += 1;
            self.retry_at = now.after(STALL_TIMEOUT);
            return Packet::Begin(RoundId { incarnation: self.identity.incarnation, count: self.rounds_begun })
                .encode();
        }
        let index = self.pieces_sent;
        let round = self.round.as_ref().filter(|round| index < round.pieces_from(self.identity.node) + WINDOW)?;
        if std::mem::take(&mut self.must_send_birth) {
            return Packet::Birth(round.id(), self.birth).encode();
        }
        if std::mem::take(&mut self.must_send_removals) {
            return Packet::Removals(round.id(), local.removals.to_vec()).encode();
        }
        if let Some(node) = self.releases.pop() {
            return Packet::Release(round.id(), node).encode();
        }
        let bytes =
            if round.is_synchronized() { self.outbox.take_operations(limit) } else { self.outbox.take_preface(limit) };
        if bytes.is_empty() {
            return None;
        }
        self.pieces_sent += 1;
        let sent = Stamp { steady: now.steady.saturating_add(self.clock_offset), ..now };
        Packet::Piece(Piece { round: round.id(), index, sent, bytes }).encode()
    }

    /// Returns the steady time at which [`Replica::tick`] is due. The lowest node looks after expiry.
    pub(crate) fn deadline(&self, now: Stamp) -> Time {
        if !self.is_synchronized() {
            return self.retry_at;
        }
        if self.is_expiring || self.members.first() != Some(&self.identity.node) {
            return TIME_END;
        }
        let Stamp { steady, wall } = self.state.next_expiry();
        let retention = (steady != TIME_END).then(|| steady.saturating_sub(self.clock_offset));
        // the time of day may be set at any moment
        let section = (wall != TIME_END).then(|| now.after(wall.saturating_sub(now.wall).min(SECOND)));
        retention.into_iter().chain(section).min().unwrap_or(TIME_END)
    }

    pub(crate) fn tick(&mut self, now: Stamp, local: &mut Local) {
        if now.steady < self.deadline(now) {
            return;
        }
        if self.is_synchronized() {
            self.is_expiring = true;
            self.submit(&Operation::Expire);
            return;
        }
        if let Some(nodes) = self.round.as_ref().map(Round::awaited) {
            local.push(Output::Warning(format!(
                "Calls wait for nodes {nodes:?}; check that aisd is not stopped there and has this version"
            )));
        }
        self.must_begin = true;
        self.retry_at = now.after(STALL_TIMEOUT);
    }
}
