//! Compares what different processes have received: T5, T6, T8, and the order of a group's changes (T11).

use crate::{
    BrokenGuarantee, Process, Ring, Verdict, broken,
    event::NODE_DOWN,
    receiver::{Epoch, Item, Received, Receiver},
    sent::Sent,
};
use std::{cmp::Reverse, collections::BTreeMap};

type Receivers = BTreeMap<Process, Receiver>;

/// The position of each item in the order of one process.
type Positions = BTreeMap<Item, usize>;

/// Returns the violations of causal and of total order.
pub(crate) fn find_disorder(receivers: &Receivers, sent: &Sent) -> Vec<BrokenGuarantee> {
    // The joins and leaves of a process that has joined more than once cannot be told apart.
    let is_unique = |item: &Item| match item {
        Item::Message(_) => true,
        Item::Join(process) | Item::Leave(process) => !receivers.get(process).is_some_and(Receiver::has_rejoined),
    };

    let mut found = Vec::new();
    for (&process, receiver) in receivers {
        let positions: Positions = receiver.order().iter().copied().filter(is_unique).zip(0..).collect();
        found.extend(check_causal_order(process, &positions, sent).err());

        for (&other, theirs) in receivers.range(..process).filter(|(_, theirs)| theirs.group() == receiver.group()) {
            found.extend(check_total_order(process, &positions, other, theirs.order()).err());
        }
    }
    found
}

/// Checks that no message came before the last one that its sender had received.
fn check_causal_order(process: Process, positions: &Positions, sent: &Sent) -> Verdict {
    for (item, position) in positions {
        if let Item::Message(message) = *item
            && let Some(cause) = sent.get(message).and_then(|sending| sending.cause)
            && positions.get(&Item::Message(cause)).is_some_and(|of_cause| of_cause > position)
        {
            return Err(broken!("T5", "{process:?} got {message:?} before its cause {cause:?}"));
        }
    }
    Ok(())
}

/// Checks that two processes received their common items in the same order.
fn check_total_order(process: Process, positions: &Positions, other: Process, theirs: &[Item]) -> Verdict {
    let mut previous: Option<(&Item, usize)> = None;
    for item in theirs {
        let Some(&position) = positions.get(item) else { continue };
        if let Some((before, of_before)) = previous.replace((item, position))
            && position < of_before
        {
            let rule = if matches!((before, item), (Item::Message(_), Item::Message(_))) { "T6" } else { "T11" };
            return Err(broken!(rule, "{other:?} got {before:?} before {item:?}, {process:?} after it"));
        }
    }
    Ok(())
}

/// A process's way through one ring.
struct Passage<'a> {
    process: Process,
    is_in_group: bool,
    epoch: &'a Epoch,
    next: Ring,
}

/// Checks that processes which move together from one ring to the next receive the same messages and changes, in the same order.
pub(crate) fn check_virtual_synchrony(receivers: &Receivers, sent: &Sent) -> Verdict {
    let mut passages = Vec::new();
    for (&process, receiver) in receivers {
        let is_in_group = receiver.group().is_some();
        passages.extend(receiver.passages().map(|(epoch, next)| Passage { process, is_in_group, epoch, next }));
    }

    // The most complete passage is the model for the others.
    passages.sort_by_key(|passage| (passage.epoch.is_partial, Reverse(passage.epoch.received.len())));
    let mut models: BTreeMap<(Ring, Ring), Vec<&Passage<'_>>> = BTreeMap::new();
    for passage in &passages {
        let models = models.entry((passage.epoch.ring, passage.next)).or_default();
        match models.iter().find(|model| !passage.has_lost(model) && !model.has_lost(passage)) {
            Some(model) => passage.check_against(model, sent)?,
            None => models.push(passage),
        }
    }
    Ok(())
}

impl Passage<'_> {
    /// Returns whether the process was told in this ring that the other's node is down. Then one of them had another ring in
    /// between, which it need not have reported, and they did not move on together.
    fn has_lost(&self, other: &Passage<'_>) -> bool {
        let loss = (other.process, NODE_DOWN);
        self.epoch.received.iter().any(|event| matches!(event, Received::Change(change) if change.left.contains(&loss)))
    }

    fn check_against(&self, model: &Passage<'_>, sent: &Sent) -> Verdict {
        let Epoch { ring, previous, is_partial, .. } = *self.epoch;

        // A member's message that was partly sent in the previous ring goes only to that ring's nodes, as in upstream's totempg.
        let may_differ = self.is_in_group && previous != model.epoch.previous;
        let is_common = |event: &&Received| match event {
            Received::Message(message) if may_differ => sent.get(*message).is_some_and(|own| own.ring == Some(ring)),
            _ => true,
        };
        let got: Vec<&Received> = self.epoch.received.iter().filter(is_common).collect();
        let expected: Vec<&Received> = model.epoch.received.iter().filter(is_common).collect();
        if got == expected || is_partial && is_subsequence(&got, &expected) {
            return Ok(());
        }

        let at = got.iter().zip(&expected).take_while(|(own, other)| own == other).count();
        let (me, other, next) = (self.process, model.process, self.next);
        let (own, theirs) = (got.get(at), expected.get(at));
        Err(broken!(
            "T8",
            "from ring {ring:?} to {next:?}, event {at} is {own:?} for {me:?} and {theirs:?} for {other:?}"
        ))
    }
}

/// Returns whether `all` contains the events of `some` in the same order.
fn is_subsequence(some: &[&Received], all: &[&Received]) -> bool {
    let mut rest = all.iter();
    some.iter().all(|event| rest.any(|other| other == event))
}
