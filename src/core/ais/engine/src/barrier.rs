//! Holds back the answer to a change or a lock until the other nodes have it, too.
//!
//! Corosync delivers a node's own message at once, even if the network has just failed. A pulse that the node sends
//! afterwards needs the token again. If it returns in the same round, the token has followed the operation around the ring.

use crate::permit::Permit;
use crate::replica::Installation;
use crate::services::Output;
use core_ais_messages::{Error, Reply};
use std::collections::{BTreeSet, VecDeque};

struct Held {
    output: Output,
    permit: Permit,
    /// The number of the pulse that must return first.
    pulse: u64,
}

/// The effects of operations that wait for a pulse. Later effects wait behind them, so that programs see all in order.
#[derive(Default)]
pub(crate) struct Barrier {
    held: VecDeque<Held>,
    pulses_sent: u64,
    pulse_returned: u64,
    must_send: bool,
    /// The members that have not shown yet that they have completed the round, and so have revoked the locks that they lost.
    awaited: BTreeSet<u32>,
}

impl Barrier {
    pub(crate) fn is_empty(&self) -> bool {
        self.held.is_empty()
    }

    /// Adds an answer that needs a pulse, and this permit.
    pub(crate) fn hold(&mut self, output: Output, permit: Permit) {
        self.must_send = true;
        self.held.push_back(Held { output, permit, pulse: self.pulses_sent + 1 });
    }

    /// Adds any other effect. Returns it if it need not wait.
    pub(crate) fn pass(&mut self, output: Output) -> Option<Output> {
        // A received message has left its queue, so it must reach its program whatever becomes of the round.
        let is_urgent = matches!(
            output,
            Output::Revoke(_) | Output::Notice(_) | Output::Warning(_) | Output::Answer(_, Ok(Reply::Message(_)))
        );
        let Some(last) = self.held.back().filter(|_| !is_urgent) else { return Some(output) };

        self.held.push_back(Held { output, permit: Permit::Reading, pulse: last.pulse });
        None
    }

    /// Continues in a new round. If this node's state may not last, the programs learn that the outcome is unknown.
    pub(crate) fn handle_installation(&mut self, installation: &Installation) {
        self.awaited.clone_from(&installation.pulsing);
        self.must_send = true;

        for held in &mut self.held {
            held.pulse = self.pulses_sent + 1;
            if let Output::Answer(_, outcome) = &mut held.output
                && held.permit > Permit::Reading
                && !installation.is_continuous()
            {
                *outcome = Err(Error::Timeout);
                held.permit = Permit::Reading;
            }
        }
    }

    /// Handles a pulse of the current round. `own_number` is its number if this node has sent it.
    pub(crate) fn handle_pulse(&mut self, from: u32, own_number: Option<u64>) {
        self.awaited.remove(&from);
        self.pulse_returned = self.pulse_returned.max(own_number.unwrap_or(0));
    }

    pub(crate) fn request_pulse(&mut self) {
        self.must_send = true;
    }

    /// Returns the number of a pulse that must be sent now.
    pub(crate) fn take_pulse(&mut self) -> Option<u64> {
        if !std::mem::take(&mut self.must_send) {
            return None;
        }

        self.pulses_sent += 1;
        Some(self.pulses_sent)
    }

    /// Takes the effects that need not wait any longer.
    pub(crate) fn take_confirmed(&mut self, permit: Permit) -> Vec<Output> {
        let has_returned = |held: &Held| held.pulse <= self.pulse_returned;
        if !self.awaited.is_empty() || !self.held.front().is_some_and(has_returned) {
            return Vec::new();
        }

        let (confirmed, waiting): (VecDeque<_>, _) =
            std::mem::take(&mut self.held).into_iter().partition(|held| has_returned(held) && held.permit <= permit);
        self.held = waiting;
        confirmed.into_iter().map(|held| held.output).collect()
    }
}
