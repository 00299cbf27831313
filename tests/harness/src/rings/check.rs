//! The judge: checks what extended virtual synchrony, process groups and quorum guarantee, only from the logs of all witnesses.
//!
//! The guarantees have these names. T1: what is delivered was sent. T2: it is delivered once. T3: also to its sender. T4: in
//! its sender's order and without gaps. T5: after the messages that its sender had received. T6: in one order everywhere. T7: a
//! ring's id stands for its members, and increases. T8: members that move together from ring to ring receive the same in
//! between. T11: a group's changes are ordered with its messages, and a sender is a member. Q1: a partition is quorate if and
//! only if it has the majority.

use super::log::{Body, Change, Event, Process, Ring};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

/// The reason of a leave that means that the process's node left (`CPG_REASON_NODEDOWN`).
const NODE_DOWN: u32 = 3;

/// A message: its sender and its number, counted over all the sender's connections.
type Message = (Process, u64);

/// A witness and its whole log. Its process may have ended.
#[derive(Debug, Clone)]
pub struct Witness<'a> {
    /// The node id of its host.
    pub node: u32,
    /// Whether it runs and everything that it sent had time to arrive.
    pub is_drained: bool,
    /// Whether its daemon reports every member that was away to a group. The reference's omits this after an interrupted sync.
    pub reports_leaves: bool,
    /// Its log.
    pub events: &'a [Event],
}

/// What a member received: messages and changes of the group, in order.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Received {
    Message(Message),
    Group(Change),
}

/// What one connection received in one ring.
#[derive(Debug)]
struct Epoch {
    ring: Ring,
    /// The previous ring on this connection.
    previous: Option<Ring>,
    received: Vec<Received>,
    /// The next ring. The ring itself if the witness was drained in it, `None` if the connection ended.
    next: Option<Ring>,
    /// Whether the process joined or left during this ring, so that it received only a part.
    is_partial: bool,
}

/// Returns a line for each violation in the logs, starting with the name of the guarantee. `votes` is the number of
/// nodes in the cluster, which have one vote each.
#[must_use]
pub fn find_violations(witnesses: &[Witness], votes: usize) -> Vec<String> {
    let mut judge = Judge::default();
    witnesses.iter().for_each(|witness| judge.collect_sent_and_rings(witness));
    witnesses.iter().for_each(|witness| judge.check_log(witness, votes));
    judge.check_total_order();
    judge.check_causal_order();
    judge.check_virtual_synchrony();
    judge.broken
}

#[derive(Debug, Default)]
struct Judge {
    broken: Vec<String>,
    /// The messages that were about to be sent, and whether they were accepted.
    sent: BTreeMap<Process, BTreeMap<u64, (Body, bool)>>,
    /// The last message that a sender had received before it began to send a message.
    after: BTreeMap<Message, Message>,
    /// The ring in which a message's sender began to send it.
    sent_in: BTreeMap<Message, Ring>,
    /// A sender, a process whose join it received, and the number of its first own message that it had not received by then.
    joined: BTreeSet<(Process, Process, u64)>,
    /// The lowest number that a sender's messages have in a ring: it received all earlier ones itself in previous rings.
    first_number: BTreeMap<(Process, Ring), u64>,
    rings: BTreeMap<Ring, Vec<u32>>,
    /// All messages that a process received, in order.
    delivered: BTreeMap<Process, Vec<Message>>,
    epochs: Vec<(Process, Epoch)>,
    /// The last ring that each node reported.
    last_ring: BTreeMap<u32, Ring>,
}

/// The state of one witness while its log is checked.
#[derive(Debug, Default)]
struct State {
    me: Option<Process>,
    reports_leaves: bool,
    members: Vec<Process>,
    /// The last number from each sender, and whether the sender has been a member since.
    last: BTreeMap<Process, (u64, bool)>,
    epoch: Option<Epoch>,
    /// Own messages that were accepted on this connection and not received yet.
    own: BTreeSet<u64>,
    leaving: bool,
}

impl Judge {
    /// Adds a violation to the result. The checks continue.
    fn report(&mut self, text: String) {
        self.broken.push(text);
    }

    /// Records what a witness sent and which rings and joins it saw. Must run for all witnesses before
    /// [`Judge::check_log`]. Checks T7 for the rings' members.
    fn collect_sent_and_rings(&mut self, witness: &Witness) {
        let mut me = None;
        // The first own message that was not received yet.
        let mut waiting = 1;
        for event in witness.events {
            match (event, me) {
                (Event::Joining(process), _) => me = Some(*process),
                (Event::About(number, body), Some(me)) => {
                    self.sent.entry(me).or_default().insert(*number, (*body, false));
                }
                (Event::Delivered(from, tag, body), Some(me)) if *from == me => {
                    waiting = self.find_message_number(me, waiting, *tag, *body).map_or(waiting, |number| number + 1);
                }
                (Event::Accepted(number), Some(me)) => {
                    if let Some(sent) = self.sent.entry(me).or_default().get_mut(number) {
                        sent.1 = true;
                    }
                }
                (Event::Ring(ring, nodes), me) => {
                    self.check_ring_members(witness.node, *ring, nodes);
                    if let Some(me) = me {
                        self.first_number.entry((me, *ring)).or_insert(waiting);
                    }
                }
                (Event::Group(change), Some(me)) => {
                    self.joined.extend(change.joined.iter().map(|(process, _)| (me, *process, waiting)));
                }
                (Event::Quorum(quorum), _) => self.check_ring_members(witness.node, quorum.ring, &quorum.nodes),
                _ => {}
            }
        }
    }

    /// Checks T7: a ring id stands for the same members in all logs, and the reporting `node` is one of them.
    fn check_ring_members(&mut self, node: u32, ring: Ring, nodes: &[u32]) {
        let known = self.rings.entry(ring).or_insert_with(|| nodes.to_vec()).clone();
        if known != nodes {
            self.report(format!("T7: ring {ring} is {nodes:?} for node {node} and {known:?} for another"));
        }
        if !nodes.contains(&node) {
            self.report(format!("T7: node {node} is not in its own ring {ring} {nodes:?}"));
        }
    }

    /// Checks the guarantees that one log shows by itself, and records its deliveries and epochs for the comparisons
    /// between logs. `votes` is the cluster's number of nodes.
    fn check_log(&mut self, witness: &Witness, votes: usize) {
        let mut state = State { reports_leaves: witness.reports_leaves, ..State::default() };
        let mut last_received = None;
        for event in witness.events {
            match event {
                Event::Joining(process) => {
                    state.me = Some(*process);
                    state.leaving = false;
                }
                Event::Lost => self.end_connection(&mut state, false),
                Event::About(number, _) => {
                    if let (Some(me), Some(received)) = (state.me, last_received) {
                        self.after.insert((me, *number), received);
                    }
                    if let (Some(me), Some(epoch)) = (state.me, &state.epoch) {
                        self.sent_in.insert((me, *number), epoch.ring);
                    }
                }
                Event::Accepted(number) => {
                    state.own.insert(*number);
                }
                Event::Delivered(from, tag, body) => {
                    if let Some(message) = self.check_delivery(&mut state, *from, *tag, *body) {
                        last_received = Some(message);
                    }
                }
                Event::Leaving => state.leaving = true,
                Event::Group(change) => self.check_group_change(&mut state, change),
                Event::Ring(ring, _) => self.enter_ring(&mut state, witness.node, *ring),
                Event::Quorum(quorum) if quorum.quorate != (quorum.nodes.len() * 2 > votes) => {
                    let State { me, .. } = &state;
                    self.report(format!("Q1: {me:?} received quorate {} in {:?}", quorum.quorate, quorum.nodes));
                }
                Event::Refused(_) | Event::Marked | Event::Quorum(_) | Event::Votes(..) => {}
            }
        }
        self.end_connection(&mut state, witness.is_drained);
    }

    /// Records a delivery and checks T1, T2, T4 and T11. `tag` is the number that the message carries. Returns the
    /// message, or `None` if it is unknown or a duplicate, or if the process has never connected or has left.
    fn check_delivery(&mut self, state: &mut State, from: Process, tag: u64, body: Body) -> Option<Message> {
        let me = state.me?;
        let (last, stayed) = state.last.get(&from).copied().unwrap_or((0, false));
        let ring = state.epoch.as_ref().map(|epoch| epoch.ring);
        let least = ring.and_then(|ring| self.first_number.get(&(from, ring))).map_or(0, |number| *number);
        let Some(number) = self.find_message_number(from, least.max(last + 1), tag, body) else {
            let known = self.find_message_number(from, 1, tag, body);
            self.report(match known {
                Some(number) => format!("T2: {me} got {from} {number} again or late, after {last}"),
                None => format!("T1: {me} got {tag} ({body:?}) from {from}, which sent no such thing"),
            });
            return None;
        };
        let accepted = |sent: &BTreeMap<u64, (Body, bool)>| {
            let between = sent.range(last + 1..number).filter(|(_, (_, accepted))| *accepted);
            between.map(|(number, _)| *number).find(|missed| !self.was_away(state, from, *missed, number))
        };
        if let Some(missed) = self.sent.get(&from).and_then(accepted).filter(|_| stayed) {
            self.report(format!("T4: {me} got {from} {number} after {last} and never {missed}"));
        }
        if state.leaving && !state.members.contains(&me) {
            // Between its last change and the end of cpg_leave(), a process still receives messages, but not as a member.
            return None;
        }
        if !state.members.contains(&from) {
            self.report(format!("T11: {me} got {from} {number}, which is no member: {:?}", state.members));
        }
        if from == me {
            state.own.remove(&number);
        }
        state.last.insert(from, (number, true));
        self.delivered.entry(me).or_default().push((from, number));
        state.record(Received::Message((from, number)));
        Some((from, number))
    }

    /// Returns whether the witness may lack the message `missed` because it was out of the group: the sender saw it
    /// join between `missed` and `next`. Always false if its daemon reports such absences itself.
    fn was_away(&self, state: &State, from: Process, missed: u64, next: u64) -> bool {
        let Some(me) = state.me.filter(|_| !state.reports_leaves) else { return false };
        self.joined.range((from, me, missed + 1)..=(from, me, next)).next().is_some()
    }

    /// Returns the lowest number, from `least` on, of a message of `from` that matches `tag` and `body`. `None` if
    /// there is none. The `tag` of a short message has only the low bytes of its number.
    fn find_message_number(&self, from: Process, least: u64, tag: u64, body: Body) -> Option<u64> {
        let mask = if body.length < 8 { (1 << (body.length * 8)) - 1 } else { u64::MAX };
        let mut later = self.sent.get(&from)?.range(least..);
        later.find(|(number, (sent, _))| *number & mask == tag && *sent == body).map(|(number, _)| *number)
    }

    /// Applies a change of the group to the witness's state. Checks T11: only members leave, and the new members follow
    /// from the old ones and the change.
    fn check_group_change(&mut self, state: &mut State, change: &Change) {
        let Some(me) = state.me else { return };
        let mut expected: BTreeSet<Process> = state.members.iter().copied().collect();
        for (process, _) in &change.left {
            if !expected.remove(process) && !state.members.is_empty() {
                self.report(format!("T11: {me} received the leave of {process}, which was no member"));
            }
            if let Some((_, stayed)) = state.last.get_mut(process) {
                *stayed = false;
            }
        }
        expected.extend(change.joined.iter().map(|(process, _)| *process));
        // The first change that a member receives also lists the other members.
        let first = state.members.is_empty();
        if !first && !change.members.iter().eq(expected.iter()) {
            self.report(format!("T11: {me}: {:?} and {change:?} do not fit", state.members));
        }
        state.members.clone_from(&change.members);
        state.record(Received::Group(change.clone()));
        let gone = change.left.iter().any(|(process, _)| *process == me);
        if gone || first {
            state.mark_partial();
        }
        if gone {
            state.members.clear();
            // It receives nothing until it joins again.
            state.last.values_mut().for_each(|(_, stayed)| *stayed = false);
        }
    }

    /// Ends the witness's epoch and starts one for `ring`. Checks T7: the node's ring ids increase. The first ring of a
    /// connection is the one in which it joined.
    fn enter_ring(&mut self, state: &mut State, node: u32, ring: Ring) {
        let Some(me) = state.me else { return };
        let joining = state.members.is_empty();
        if state.epoch.as_ref().is_some_and(|epoch| (epoch.is_partial || joining) && epoch.ring == ring) {
            // A process that joins while the ring forms receives the ring twice: with all others, and because it joins.
            return;
        }
        let last = self.last_ring.insert(node, ring);
        let first = state.epoch.is_none();
        if last.is_some_and(|last| if first { ring < last } else { ring.seq <= last.seq }) {
            self.report(format!("T7: node {node} reports ring {ring} after {last:?}"));
        }
        let previous = state.epoch.as_ref().map(|epoch| epoch.ring);
        if let Some(mut epoch) =
            state.epoch.replace(Epoch { ring, previous, received: Vec::new(), next: None, is_partial: first })
        {
            epoch.next = Some(ring);
            self.epochs.push((me, epoch));
        }
    }

    /// Ends the witness's epoch and membership when its connection or log ends. If it was drained and is not leaving,
    /// checks T3: it has received all its own messages.
    fn end_connection(&mut self, state: &mut State, is_drained: bool) {
        let Some(me) = state.me else { return };
        if is_drained && !state.leaving && !state.own.is_empty() {
            self.report(format!("T3: {me} never got its own {:?}", state.own));
        }
        if let Some(mut epoch) = state.epoch.take() {
            epoch.next = is_drained.then_some(epoch.ring);
            self.epochs.push((me, epoch));
        }
        state.own.clear();
        state.members.clear();
        state.last.values_mut().for_each(|(_, stayed)| *stayed = false);
    }

    /// Checks T6: two processes receive their common messages in the same order.
    fn check_total_order(&mut self) {
        let mut found = Vec::new();
        for (one, first) in &self.delivered {
            let places: BTreeMap<Message, usize> =
                first.iter().enumerate().map(|(at, message)| (*message, at)).collect();
            for (other, second) in self.delivered.range(*one..).skip(1) {
                let common: Vec<(usize, Message)> =
                    second.iter().filter_map(|message| Some((*places.get(message)?, *message))).collect();
                if let Some(pair) = common.windows(2).find(|pair| pair[0].0 > pair[1].0) {
                    let (a, b) = (pair[0].1, pair[1].1);
                    found.push(format!("T6: {other} got {} {} before {} {}, {one} after it", a.0, a.1, b.0, b.1));
                }
            }
        }
        self.broken.append(&mut found);
    }

    /// Checks T5: a message comes after the last one that its sender had received.
    fn check_causal_order(&mut self) {
        let mut found = Vec::new();
        for (process, got) in &self.delivered {
            let places: BTreeMap<Message, usize> = got.iter().enumerate().map(|(at, message)| (*message, at)).collect();
            for (at, message) in got.iter().enumerate() {
                let late = self.after.get(message).and_then(|cause| places.get(cause)).is_some_and(|cause| *cause > at);
                if late {
                    found.push(format!("T5: {process} got {} {} before its cause", message.0, message.1));
                }
            }
        }
        self.broken.append(&mut found);
    }

    /// Checks T8 and T11: processes that move together from one ring to the next receive the same messages and changes,
    /// in the same order. A message that was partly sent in the previous ring goes only to members of that ring
    /// (totempg does this in the reference and in Systole).
    fn check_virtual_synchrony(&mut self) {
        let mut whole: BTreeMap<(Ring, Ring), Vec<&(Process, Epoch)>> = BTreeMap::new();
        let mut found = Vec::new();
        let mut order: Vec<&(Process, Epoch)> = self.epochs.iter().collect();
        order.sort_by_key(|(_, epoch)| (epoch.is_partial, Reverse(epoch.received.len())));
        for first in order {
            let Some(next) = first.1.next else { continue };
            let others = whole.entry((first.1.ring, next)).or_default();
            let Some(second) = others.iter().find(|second| !were_separated(first, second)) else {
                others.push(first);
                continue;
            };
            let together = first.1.previous == second.1.previous;
            let begun = |received: &&Received| match received {
                Received::Message(message) => together || self.sent_in.get(message) == Some(&first.1.ring),
                Received::Group(_) => true,
            };
            let received = |epoch: &'_ Epoch| epoch.received.iter().filter(begun).cloned().collect::<Vec<Received>>();
            let (got, expected) = (received(&first.1), received(&second.1));
            if !(got == expected || first.1.is_partial && is_subsequence(&got, &expected)) {
                found.push(describe_difference((first.0, &got), (second.0, &expected), first.1.ring, next));
            }
        }
        self.broken.append(&mut found);
    }
}

impl State {
    /// Appends a message or a change of the group to the current epoch. Drops it before the first ring.
    fn record(&mut self, received: Received) {
        // Events before the first ring of a connection belong to no ring.
        if let Some(epoch) = &mut self.epoch {
            epoch.received.push(received);
        }
    }

    /// Marks this ring as partly received: the process may have events from before or after its membership, or none.
    fn mark_partial(&mut self) {
        if let Some(epoch) = &mut self.epoch {
            epoch.is_partial = true;
        }
    }
}

/// Returns whether one of the two was notified in this ring that the other's node was lost. Then one of them had another ring
/// in between, which it need not have reported, and they did not move on together.
fn were_separated((me, first): &(Process, Epoch), (other, second): &(Process, Epoch)) -> bool {
    let lost = |received: &[Received], lost_process: Process| {
        let lost =
            |change: &Change| change.left.iter().any(|(process, why)| *process == lost_process && *why == NODE_DOWN);
        received.iter().any(|received| matches!(received, Received::Group(change) if lost(change)))
    };
    lost(&first.received, *other) || lost(&second.received, *me)
}

/// Returns whether `all` contains the events of `some` in the same order.
fn is_subsequence(some: &[Received], all: &[Received]) -> bool {
    let mut rest = all.iter();
    some.iter().all(|received| rest.any(|other| other == received))
}

/// Returns the T8 line for two processes that received different events between `ring` and `next`. It shows the first
/// difference.
fn describe_difference(
    (me, first): (Process, &[Received]),
    (other, second): (Process, &[Received]),
    ring: Ring,
    next: Ring,
) -> String {
    let at = first.iter().zip(second).take_while(|(a, b)| a == b).count();
    format!(
        "T8: from ring {ring} to {next} {me} received {} events, {other} {}; at {at}: {:?} and {:?}",
        first.len(),
        second.len(),
        first.get(at),
        second.get(at)
    )
}

#[cfg(test)]
mod tests;
