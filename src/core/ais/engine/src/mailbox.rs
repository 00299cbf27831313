//! The events that wait for a session's dispatch. A session that does not dispatch slows nobody down.

use crate::services::{Delivery, Source};
use core_ais_messages::Event;
use core_ais_messages::evt::{Content, LOST_ID, LOST_PATTERN, LOWEST_PRIORITY, Published};
use core_ais_messages::limits::{CALLBACK_BYTES_MAX, DELIVERIES_MAX, OVERHEAD};
use std::collections::VecDeque;
use std::rc::Rc;

/// Callbacks in the order of their causes, and then the events of channels by priority.
#[derive(Default)]
pub(crate) struct Mailbox {
    callbacks: VecDeque<Event>,
    callback_bytes: usize,
    deliveries: [VecDeque<Delivery>; LOWEST_PRIORITY as usize + 1],
    /// Reports of lost events, at most one for each channel handle.
    losses: VecDeque<Delivery>,
}

fn size(event: &Event) -> usize {
    OVERHEAD + borsh::object_length(event).unwrap_or(0)
}

/// Returns the source of a callback that only tells a program to look at a lock or a queue.
fn hint_source(event: &Event) -> Option<Source> {
    match *event {
        Event::LockWaiter { lock, .. } => Some(Source::Lock(lock)),
        Event::MessageReceived(handle) => Some(Source::Queue(handle)),
        _ => None,
    }
}

impl Mailbox {
    pub(crate) fn is_empty(&self) -> bool {
        self.callbacks.is_empty() && self.losses.is_empty() && self.deliveries.iter().all(VecDeque::is_empty)
    }

    pub(crate) fn has_overflowed(&self) -> bool {
        self.callback_bytes > CALLBACK_BYTES_MAX
    }

    /// Adds a callback. Hints may fill only half of the room, because programs need not dispatch to use locks and queues.
    pub(crate) fn push(&mut self, event: Event) {
        if hint_source(&event).is_none() || self.callback_bytes < CALLBACK_BYTES_MAX / 2 {
            self.callback_bytes += size(&event);
            self.callbacks.push_back(event);
        }
    }

    /// Adds an event of a channel. If there are too many, the newest one of the lowest priority is lost.
    pub(crate) fn deliver(&mut self, delivery: Delivery) {
        let time = delivery.event.time;
        self.deliveries[usize::from(delivery.event.content.priority.min(LOWEST_PRIORITY))].push_back(delivery);
        if self.deliveries.iter().map(VecDeque::len).sum::<usize>() > DELIVERIES_MAX
            && let Some(lost) = self.deliveries.iter_mut().rev().find_map(VecDeque::pop_back)
            && self.losses.iter().all(|report| report.handle != lost.handle)
        {
            let content = Content { patterns: vec![LOST_PATTERN.to_vec()], ..Content::default() };
            self.losses.push_back(Delivery { event: Rc::new(Published { id: LOST_ID, time, content }), ..lost });
        }
    }

    /// Drops what has come from a source, except the deliveries that `resubscribe` moves to another subscription.
    pub(crate) fn withdraw(&mut self, source: Source, resubscribe: impl Fn(&mut Delivery) -> bool) {
        self.callbacks.retain(|event| {
            let is_obsolete = hint_source(event) == Some(source);
            if is_obsolete {
                self.callback_bytes -= size(event);
            }
            !is_obsolete
        });
        for queue in self.deliveries.iter_mut().chain([&mut self.losses]) {
            queue.retain_mut(|delivery| {
                source != Source::Channel(delivery.handle)
                    && (source != Source::Subscription(delivery.handle, delivery.subscription) || resubscribe(delivery))
            });
        }
    }

    pub(crate) fn pop(&mut self) -> Option<Event> {
        if let Some(event) = self.callbacks.pop_front() {
            self.callback_bytes -= size(&event);
            return Some(event);
        }
        let next = self.losses.pop_front().or_else(|| self.deliveries.iter_mut().find_map(VecDeque::pop_front))?;
        Some(Event::Delivered {
            handle: next.handle,
            subscription: next.subscription,
            event: Rc::unwrap_or_clone(next.event),
        })
    }
}
