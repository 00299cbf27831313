//! Records what one process has received, and checks what it can verify alone: T1 to T4, and the members of its group (T11).

use crate::{
    Body, BrokenGuarantee, Change, Message, Process, Ring, Verdict, broken,
    event::LEAVE,
    rings::Rings,
    sent::{Sending, Sent},
};
use std::collections::{BTreeMap, BTreeSet};

/// An event that has one position in a group's order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Item {
    Message(Message),
    Join(Process),
    Leave(Process),
}

/// An event that processes have in common if they stay together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Received {
    Message(Message),
    Change(Box<Change>),
}

/// What one connection received in one ring.
#[derive(Debug)]
pub(crate) struct Epoch {
    pub(crate) ring: Ring,
    /// The previous ring on this connection.
    pub(crate) previous: Option<Ring>,
    /// The next ring on this connection.
    pub(crate) next: Option<Ring>,
    pub(crate) received: Vec<Received>,
    /// Whether the process joined or left during this ring, so that it received only a part.
    pub(crate) is_partial: bool,
}

/// The messages of another member that must arrive.
#[derive(Clone, Copy, Debug)]
enum Due {
    /// All of its connection, because it has just joined.
    All,
    /// All after the last one that has arrived.
    Later,
}

/// The state that ends with a connection.
#[derive(Debug, Default)]
struct Connection {
    /// Whether the process has requested to join, and not to leave.
    is_staying: bool,
    /// The group's members according to the received changes, or `None` before the first one.
    view: Option<BTreeSet<Process>>,
    /// A member has no entry while any of its messages may be the next.
    due: BTreeMap<Process, Due>,
    /// The number of the first own message.
    first_number: Option<u64>,
    /// Own messages that were accepted and not received yet.
    pending: BTreeSet<u64>,
    epoch: Option<Epoch>,
}

/// A process, and all that it has received.
#[derive(Debug)]
pub(crate) struct Receiver {
    me: Process,
    group: Option<u8>,
    is_upstream: bool,
    joins: usize,
    connection: Connection,
    /// For each sender, the number after that of its last message.
    next_numbers: BTreeMap<Process, u64>,
    last_message: Option<Message>,
    order: Vec<Item>,
    past_epochs: Vec<Epoch>,
}

impl Receiver {
    pub(crate) fn new(me: Process) -> Receiver {
        Receiver {
            me,
            group: None,
            is_upstream: false,
            joins: 0,
            connection: Connection::default(),
            next_numbers: BTreeMap::new(),
            last_message: None,
            order: Vec::new(),
            past_epochs: Vec::new(),
        }
    }

    pub(crate) fn connect(&mut self, group: Option<u8>, is_upstream: bool) {
        self.group = group;
        self.is_upstream = is_upstream;
        self.joins += 1;
        self.connection.is_staying = true;
    }

    pub(crate) fn request_leave(&mut self) {
        self.connection.is_staying = false;
    }

    pub(crate) fn disconnect(&mut self) {
        self.past_epochs.extend(std::mem::take(&mut self.connection).epoch);
    }

    pub(crate) fn send(&mut self, sent: &mut Sent, number: u64, body: Body) {
        let first_of_connection = *self.connection.first_number.get_or_insert(number);
        let sending =
            Sending { body, is_accepted: false, first_of_connection, cause: self.last_message, ring: self.ring() };
        sent.add(Message { from: self.me, number }, sending);
    }

    pub(crate) fn accept(&mut self, sent: &mut Sent, number: u64) {
        sent.accept(Message { from: self.me, number });
        self.connection.pending.insert(number);
    }

    /// Records the delivery of a message that carries the number `carried`, and checks T1, T2, T4 and T11.
    pub(crate) fn deliver(&mut self, sent: &Sent, from: Process, carried: u64, body: Body) -> Verdict {
        // A short message could be taken for one that the process has missed in an earlier ring.
        let next = self.next_number(from);
        let first_in_ring = self.ring().filter(|_| body.is_short()).map_or(0, |ring| sent.first_in(from, ring));
        let Some((message, sending)) = sent.identify(from, next.max(first_in_ring), carried, body) else {
            return Err(self.describe_unexpected(sent, from, carried, body));
        };
        self.next_numbers.insert(from, message.number + 1);

        if self.is_upstream && !self.is_staying() && !self.has_member(self.me) {
            return Ok(());
        }
        if from == self.me {
            self.connection.pending.remove(&message.number);
        }
        self.last_message = Some(message);
        self.order.push(Item::Message(message));
        self.record(Received::Message(message));
        if self.group.is_none() {
            return Ok(());
        }

        let least = match self.connection.due.insert(from, Due::Later) {
            Some(Due::All) => sending.first_of_connection,
            Some(Due::Later) => next,
            None => message.number,
        };
        self.check_sender(message).and_then(|()| self.check_gap(sent, message, least))
    }

    /// Returns what is wrong with a message that is not among the future ones of its sender.
    fn describe_unexpected(&self, sent: &Sent, from: Process, carried: u64, body: Body) -> BrokenGuarantee {
        let me = self.me;
        match sent.identify(from, 0, carried, body) {
            None => broken!("T1", "{me:?} got {carried} ({body:?}) from {from:?}, which sent no such message"),
            Some((message, _)) if self.order.contains(&Item::Message(message)) => {
                broken!("T2", "{me:?} got {message:?} twice")
            }
            Some((message, _)) => broken!("T4", "{me:?} got {message:?} late, before #{}", self.next_number(from)),
        }
    }

    /// Checks that the sender is a member, and the receiver too unless it has asked to leave.
    fn check_sender(&self, message: Message) -> Verdict {
        if !self.has_member(message.from) || self.is_staying() && !self.has_member(self.me) {
            return Err(broken!("T11", "{:?} got {message:?}, but its group is {:?}", self.me, self.view()));
        }
        Ok(())
    }

    /// Checks that no accepted message lies between the number `least` and `message`.
    fn check_gap(&self, sent: &Sent, message: Message, least: u64) -> Verdict {
        let is_excused = |missed| self.is_upstream && sent.was_away(self.me, missed, message);
        match sent.accepted_before(message, least).find(|missed| !is_excused(*missed)) {
            Some(missed) => Err(broken!("T4", "{:?} got {message:?} without #{missed}", self.me)),
            None => Ok(()),
        }
    }

    /// Applies a change of the group, and checks T11. A leave during a sync has no position in the group's order.
    pub(crate) fn change_group(&mut self, sent: &mut Sent, change: &Change, is_syncing: bool) -> Verdict {
        let verdict = self.check_change(change);

        for &(process, reason) in &change.left {
            self.connection.due.remove(&process);
            if reason == LEAVE && !is_syncing {
                self.order.push(Item::Leave(process));
            }
        }
        for process in change.newcomers() {
            self.connection.due.entry(process).or_insert(Due::All);
            self.order.push(Item::Join(process));
        }
        for &(process, _) in &change.joined {
            sent.record_join(self.me, process, self.next_number(self.me));
        }

        let was_member = self.has_member(self.me);
        self.connection.view = Some(change.members.iter().copied().collect());
        let stays_member = was_member && self.has_member(self.me);
        if let Some(epoch) = &mut self.connection.epoch {
            epoch.received.push(Received::Change(Box::new(change.clone())));
            epoch.is_partial |= !stays_member;
        }
        verdict
    }

    /// Checks that the first change is the process's own join, and that later members follow from the changes.
    fn check_change(&self, change: &Change) -> Verdict {
        let me = self.me;
        let joined = change.joined.iter().map(|(process, _)| *process);
        let Some(view) = self.view() else {
            let has_own_join = joined.clone().any(|process| process == me);
            return if has_own_join {
                Ok(())
            } else {
                Err(broken!("T11", "{me:?} got {change:?} before its own join"))
            };
        };

        if let Some(process) = change.newcomers().find(|process| !self.is_upstream && view.contains(process)) {
            return Err(broken!("T11", "{me:?} got the join of {process:?}, which was a member already"));
        }
        let mut expected: BTreeSet<Process> = view.iter().copied().chain(joined).collect();
        for (process, _) in &change.left {
            if !view.contains(process) || !expected.remove(process) {
                return Err(broken!("T11", "{me:?} got the leave of {process:?}, which was no member"));
            }
        }

        let mut members = change.members.clone();
        members.sort_unstable();
        if !members.iter().eq(&expected) {
            return Err(broken!("T11", "{me:?} got {change:?}, which does not follow from {view:?}"));
        }
        Ok(())
    }

    /// Begins the epoch of a ring, and checks that the ring is new. A member's first ring is the one in which it has joined.
    pub(crate) fn enter_ring(&mut self, sent: &mut Sent, rings: &mut Rings, ring: Ring) -> Verdict {
        sent.record_ring(self.me, ring, self.next_number(self.me));

        // A process that joins while the ring forms receives the ring twice: with all others, and because it joins.
        let is_in_group = self.group.is_some();
        let is_joining = |epoch: &Epoch| is_in_group && (epoch.is_partial || !self.has_member(self.me));
        if self.connection.epoch.as_ref().is_some_and(|epoch| epoch.ring == ring && is_joining(epoch)) {
            return Ok(());
        }

        let previous = self.ring();
        let is_partial = is_in_group && previous.is_none();
        let epoch = Epoch { ring, previous, next: None, received: Vec::new(), is_partial };
        if let Some(ended) = self.connection.epoch.replace(epoch) {
            self.past_epochs.push(Epoch { next: Some(ring), ..ended });
        }
        rings.check_increase(self.me.node, ring, is_partial)
    }

    /// Checks T3, unless the process has left.
    pub(crate) fn check_own_messages(&self) -> Verdict {
        let Connection { is_staying, view, pending, .. } = &self.connection;
        match pending.first() {
            _ if !is_staying => Ok(()),
            Some(number) => Err(broken!("T3", "{:?} never got its own message #{number}", self.me)),
            None if self.group.is_some() && view.is_none() => {
                Err(broken!("T3", "{:?} never got its own join", self.me))
            }
            None => Ok(()),
        }
    }

    /// Returns each complete epoch with the ring that follows it. A member's last ring follows itself if the member is still there.
    pub(crate) fn passages(&self) -> impl Iterator<Item = (&Epoch, Ring)> {
        let is_drained = self.group.is_some() && self.is_staying();
        let last = self.connection.epoch.iter().filter(move |_| is_drained).map(|epoch| (epoch, epoch.ring));
        self.past_epochs.iter().filter_map(|epoch| Some((epoch, epoch.next?))).chain(last)
    }

    pub(crate) fn order(&self) -> &[Item] {
        &self.order
    }

    pub(crate) fn deliveries(&self) -> usize {
        self.order.iter().filter(|item| matches!(item, Item::Message(_))).count()
    }

    pub(crate) fn group(&self) -> Option<u8> {
        self.group
    }

    pub(crate) fn view(&self) -> Option<&BTreeSet<Process>> {
        self.connection.view.as_ref()
    }

    pub(crate) fn is_staying(&self) -> bool {
        self.connection.is_staying
    }

    pub(crate) fn has_rejoined(&self) -> bool {
        self.joins > 1
    }

    fn has_member(&self, process: Process) -> bool {
        self.view().is_some_and(|view| view.contains(&process))
    }

    fn ring(&self) -> Option<Ring> {
        self.connection.epoch.as_ref().map(|epoch| epoch.ring)
    }

    fn next_number(&self, from: Process) -> u64 {
        self.next_numbers.get(&from).copied().unwrap_or(0)
    }

    /// Adds an event to the current epoch. Events before the first ring of a connection belong to none.
    fn record(&mut self, received: Received) {
        if let Some(epoch) = &mut self.connection.epoch {
            epoch.received.push(received);
        }
    }
}
