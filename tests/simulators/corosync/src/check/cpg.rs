//! Checks T11, and again T1-T4 and T8 as processes in groups see them: changes are ordered with messages, views follow from
//! changes, senders are members, and nothing is lost or delivered twice while sender and receiver are members together.

use super::view::View;
use super::{BrokenGuarantee, Instance, broken};
use crate::{
    event_log::{Cpg, HostEvent, Process, Reason},
    message::Id,
};
use std::collections::{BTreeMap, BTreeSet};

/// `CPG_REASON_JOIN`.
const JOIN: u32 = 1;
/// `CPG_REASON_LEAVE`.
const LEAVE: u32 = 2;

/// An event that has one position in a group's order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Item {
    Message(Id),
    Join(Process),
    Leave(Process),
}

/// A process that joined a group, and all that it received.
#[derive(Debug, Default)]
struct Member {
    life: u32,
    group: u8,
    /// Whether the process runs and has not requested to leave.
    wants_membership: bool,
    /// Whether the process runs.
    is_running: bool,
    /// The group's members according to the received events, or `None` before its own join.
    view: Option<BTreeSet<Process>>,
    items: Vec<Item>,
    /// The number of each sender's next message, or `None` if any number may be the next.
    next: BTreeMap<Process, Option<u64>>,
    fragments: BTreeMap<Process, Vec<u8>>,
    sent: u64,
}

/// All groups.
#[derive(Debug, Default)]
pub(super) struct Groups {
    members: BTreeMap<Process, Member>,
    sent: BTreeMap<Id, usize>,
    delivered: usize,
}

impl Groups {
    /// Records an event of a process in a group, or the end of its host. Fails if a delivery or a change of the group
    /// violates T1, T2, T8 or T11. Ignores all other events.
    pub(super) fn check_event(
        &mut self,
        view: &View,
        instance: Instance,
        seen: &HostEvent,
    ) -> Result<(), BrokenGuarantee> {
        let (process, seen) = match seen {
            HostEvent::Cpg(process, seen) => (*process, seen),
            HostEvent::Ended => {
                for (_, member) in self.members.iter_mut().filter(|(process, _)| process.node == instance.0) {
                    (member.is_running, member.wants_membership) = (false, false);
                }
                return Ok(());
            }
            _ => return Ok(()),
        };
        if let Cpg::Joining { group } = seen {
            let member = Member {
                life: instance.1,
                group: *group,
                wants_membership: true,
                is_running: true,
                ..Member::default()
            };
            self.members.insert(process, member);
            return Ok(());
        }
        let Some(member) = self.members.get_mut(&process) else { return Ok(()) };
        match seen {
            Cpg::Joining { .. } => Ok(()),
            Cpg::Leaving => {
                member.wants_membership = false;
                Ok(())
            }
            Cpg::Gone => {
                (member.is_running, member.wants_membership) = (false, false);
                Ok(())
            }
            Cpg::Sent { id, length } => {
                member.sent = id.count + 1;
                self.sent.insert(*id, *length);
                Ok(())
            }
            Cpg::Changed { members, joined, left } => {
                let syncing = view.places.get(&instance.0).is_some_and(|place| !place.serving && !place.leaving);
                member.check_group_change(process, members, joined, left, syncing)
            }
            Cpg::Delivered { from, message } => {
                self.delivered += 1;
                member.check_delivery(&self.sent, process, *from, message)
            }
            Cpg::Part { from, first, last, bytes } => {
                let Some(message) = member.add_fragment(*from, *first, *last, bytes) else { return Ok(()) };
                self.delivered += 1;
                member.check_delivery(&self.sent, process, *from, &message)
            }
        }
    }

    /// Returns the numbers of sent messages and of deliveries.
    pub(super) fn counts(&self) -> (usize, usize) {
        (self.sent.len(), self.delivered)
    }

    /// Returns a violation of T3 if a process that runs and has not left lacks its own join or its last message.
    pub(super) fn find_undelivered(&self, view: &View) -> Option<BrokenGuarantee> {
        let here = |process: &Process, member: &Member| {
            member.wants_membership && view.places.get(&process.node).is_some_and(|place| place.life == member.life)
        };
        let lacks = |process: &Process, member: &Member| match &member.view {
            None => true,
            Some(_) => member.sent > 0 && member.next.get(process) != Some(&Some(member.sent)),
        };
        let found = self.members.iter().find(|(process, member)| here(process, member) && lacks(process, member));
        found.map(|(process, member)| broken!("T3", "{process:?} sent {}, but did not get all of it", member.sent))
    }

    /// Returns the violations in the whole history, one of each kind.
    pub(super) fn finish(&self, view: &View) -> Vec<BrokenGuarantee> {
        let mut all: Vec<BrokenGuarantee> = self.find_undelivered(view).into_iter().collect();
        all.extend(self.check_views(view).err());
        all.extend(self.check_order().err());
        all
    }

    /// Checks that all processes know the members of their group at the end.
    fn check_views(&self, view: &View) -> Result<(), BrokenGuarantee> {
        for (process, member) in self.members.iter().filter(|(_, member)| member.wants_membership) {
            let Some(place) = view.places.get(&process.node) else { continue };
            let is_there = |(other, other_member): &(&Process, &Member)| {
                other_member.wants_membership
                    && other_member.group == member.group
                    && place.members.contains(&other.node)
            };
            let actual: BTreeSet<Process> = self.members.iter().filter(is_there).map(|(&other, _)| other).collect();
            if member.view.as_ref() != Some(&actual) {
                let reported = &member.view;
                return Err(broken!("T11", "{process:?} has the view {reported:?} of its group, which is {actual:?}"));
            }
        }
        Ok(())
    }

    /// Checks that any two processes of a group received their common events in the same order.
    fn check_order(&self) -> Result<(), BrokenGuarantee> {
        for (process, member) in &self.members {
            let places: BTreeMap<Item, usize> =
                member.items.iter().enumerate().map(|(place, &item)| (item, place)).collect();
            for (other, other_member) in
                self.members.range(..process).filter(|(_, other_member)| other_member.group == member.group)
            {
                let mut last = None;
                for item in &other_member.items {
                    let Some(&place) = places.get(item) else { continue };
                    if last.is_some_and(|last| place < last) {
                        return Err(broken!("T11", "{process:?} and {other:?} differ in the place of {item:?}"));
                    }
                    last = Some(place);
                }
            }
        }
        Ok(())
    }
}

impl Member {
    /// Applies a change of the group that the process `own` received. Fails (T11) if the first change lacks its own
    /// join, or if `members` does not follow from the last view. A leave during a sync gets no position in the order.
    fn check_group_change(
        &mut self,
        own: Process,
        members: &[Process],
        joined: &[Reason],
        left: &[Reason],
        syncing: bool,
    ) -> Result<(), BrokenGuarantee> {
        let now: BTreeSet<Process> = members.iter().copied().collect();
        match &self.view {
            None if !joined.iter().any(|(process, _)| *process == own) => {
                return Err(broken!("T11", "{own:?} received {joined:?} before its own join"));
            }
            None => self.next.extend(members.iter().map(|&process| (process, None))),
            Some(view) => {
                let mut expected: BTreeSet<Process> = view.clone();
                expected.extend(joined.iter().map(|(process, _)| *process));
                left.iter().for_each(|(process, _)| {
                    expected.remove(process);
                });
                if expected != now {
                    return Err(broken!(
                        "T11",
                        "{own:?}: {view:?} and {joined:?} less {left:?} do not result in the reported group {now:?}"
                    ));
                }
            }
        }
        for &(process, reason) in joined {
            self.next.insert(process, (reason == JOIN).then_some(0));
            if reason == JOIN {
                self.items.push(Item::Join(process));
            }
        }
        for &(process, reason) in left {
            self.next.remove(&process);
            self.fragments.remove(&process);
            if reason == LEAVE && !syncing {
                self.items.push(Item::Leave(process));
            }
        }
        self.view = Some(now);
        Ok(())
    }

    /// Appends a fragment to the message that `from` is sending. Returns the whole message after the last fragment,
    /// otherwise `None`. Drops fragments of a message whose first fragment is missing.
    fn add_fragment(&mut self, from: Process, first: bool, last: bool, bytes: &[u8]) -> Option<Vec<u8>> {
        if first {
            self.fragments.insert(from, Vec::new());
        }
        let fragments = self.fragments.get_mut(&from)?;
        fragments.extend_from_slice(bytes);
        if last { self.fragments.remove(&from) } else { None }
    }

    /// Records a message that the process `own` received. Fails if it was not sent like this (T1), its sender is not a
    /// member (T11), or it repeats (T2) or skips (T8) a number. `sent` has the length of each accepted message.
    fn check_delivery(
        &mut self,
        sent: &BTreeMap<Id, usize>,
        own: Process,
        from: Process,
        message: &[u8],
    ) -> Result<(), BrokenGuarantee> {
        let id = Id::of(message).ok_or_else(|| broken!("T1", "a message in a group without a sender"))?;
        let length = *sent.get(&id).ok_or_else(|| broken!("T1", "{id:?} was never sent in a group"))?;
        if (id.from, id.life) != (from.node, from.pid) || message != id.message(length) {
            return Err(broken!("T1", "{id:?} arrived from {from:?} with other bytes at {own:?}"));
        }
        if !self.view.as_ref().is_some_and(|view| view.contains(&from)) {
            return Err(broken!("T11", "{own:?} got {id:?}, whose sender isn't a member: {:?}", self.view));
        }
        match self.next.insert(from, Some(id.count + 1)).flatten() {
            Some(next) if id.count < next => Err(broken!("T2", "{own:?} got {id:?} after number {}", next - 1)),
            Some(next) if id.count > next => Err(broken!("T8", "{own:?} got {id:?} instead of number {next}")),
            _ => {
                self.items.push(Item::Message(id));
                Ok(())
            }
        }
    }
}
