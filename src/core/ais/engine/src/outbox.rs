//! This node's stream. An operation stays here until it has come back, so that a new round can send it again.

use crate::permit::Permit;
use crate::services::Operation;
use core_ais_messages::limits::{BACKLOG_MAX, OVERHEAD};
use core_ais_messages::{CallId, SessionId, frame};
use std::collections::BTreeMap;

/// An operation's place in the outbox.
pub(crate) type Ticket = u64;

/// The frames that wait to be sent, or to come back.
#[derive(Default)]
pub(crate) struct Outbox {
    operations: BTreeMap<Ticket, Vec<u8>>,
    /// The calls among them that need a permit.
    restricted: BTreeMap<Ticket, (SessionId, CallId, Permit)>,
    next_ticket: Ticket,
    bytes: usize,
    /// The report or the state, which goes before all operations.
    preface: Vec<u8>,
    /// Operations before this one were sent in the current round.
    unsent: Ticket,
    /// The number of bytes of the current frame that were sent.
    offset: usize,
}

impl Outbox {
    pub(crate) fn is_full(&self) -> bool {
        self.bytes >= BACKLOG_MAX
    }

    pub(crate) fn push(&mut self, operation: &Operation) -> Ticket {
        let frame = frame::encode(operation);
        let ticket = self.next_ticket;
        self.next_ticket += 1;
        self.bytes += frame.len() + OVERHEAD;
        self.operations.insert(ticket, frame);
        if let Operation::Call(session, call, request) = operation
            && let permit @ (Permit::Changing | Permit::Locking) = Permit::needed_for(request)
        {
            self.restricted.insert(ticket, (*session, *call, permit));
        }
        ticket
    }

    /// Sets the next frame. The one before has been sent.
    pub(crate) fn set_preface(&mut self, frame: Vec<u8>) {
        self.preface = frame;
        self.offset = 0;
    }

    /// Starts again with the oldest operation.
    pub(crate) fn rewind(&mut self) {
        self.set_preface(Vec::new());
        self.unsent = 0;
    }

    /// Removes an operation. Returns whether it was there.
    pub(crate) fn remove(&mut self, ticket: Ticket) -> bool {
        let Some(frame) = self.operations.remove(&ticket) else { return false };
        self.restricted.remove(&ticket);
        self.bytes -= frame.len() + OVERHEAD;
        true
    }

    /// Removes and returns the calls that need more than a permit, unless they are on their way in the current round.
    pub(crate) fn take_refused(&mut self, permit: Permit) -> Vec<(SessionId, CallId)> {
        let Some((next, _)) = self.operations.range(self.unsent..).next() else { return Vec::new() };
        let untouched = next + Ticket::from(self.offset > 0);
        let refused: Vec<_> = self.restricted.extract_if(untouched.., |_, (.., needed)| *needed > permit).collect();

        let mut calls = Vec::new();
        for (ticket, (session, call, _)) in refused {
            self.remove(ticket);
            calls.push((session, call));
        }
        calls
    }

    /// Removes the oldest operation, which has come back.
    pub(crate) fn confirm(&mut self) {
        if let Some((&ticket, _)) = self.operations.range(..self.unsent).next() {
            self.remove(ticket);
        }
    }

    /// Returns the next bytes of the preface, at most `limit`.
    pub(crate) fn take_preface(&mut self, limit: usize) -> Vec<u8> {
        let mut piece = Vec::new();
        if fill(&mut piece, limit, &self.preface, &mut self.offset) {
            self.preface = Vec::new();
        }
        piece
    }

    /// Returns the next bytes of operations, at most `limit`.
    pub(crate) fn take_operations(&mut self, limit: usize) -> Vec<u8> {
        let mut piece = Vec::new();
        for (ticket, frame) in self.operations.range(self.unsent..) {
            if !fill(&mut piece, limit, frame, &mut self.offset) {
                break;
            }
            self.unsent = ticket + 1;
        }
        piece
    }
}

/// Adds bytes of a frame to a piece and moves the offset. At the frame's end, returns true and resets the offset.
fn fill(piece: &mut Vec<u8>, limit: usize, frame: &[u8], offset: &mut usize) -> bool {
    let end = frame.len().min(*offset + limit - piece.len());
    piece.extend_from_slice(&frame[*offset..end]);
    *offset = if end == frame.len() { 0 } else { end };
    end == frame.len()
}
