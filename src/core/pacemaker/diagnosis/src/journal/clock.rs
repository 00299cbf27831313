//! Keeps a journal's times in order when the wall clock steps.
//!
//! If the clock is set back, it was ahead: the latest entries move back with it, up to a pause that is long enough to absorb the
//! step. If it then steps forward again, it was behind instead, as after a boot with a wrong hardware clock, and they move back to
//! their own times. Files keep the recorded times, so each reader does the same.

use super::{Entry, Fact, Millis, Observation, Sign};

/// Time by which the entries of different threads can be out of order.
const JITTER: Millis = 1000;

/// The last time that entries were moved back.
#[derive(Clone, Debug)]
pub(super) struct Correction {
    /// The position after the last of them.
    end: usize,
    /// How far each one was moved, the last one first.
    distances: Vec<Millis>,
}

/// Moves an entry, with all times in it that come from the same clock.
fn shift(Entry { at, fact }: &mut Entry, distance: Millis) {
    let inner = match fact {
        Fact::Gap(since) => since.as_mut(),
        Fact::Observation(Observation { node: None, at, .. }) => Some(at),
        Fact::RoleLoss(loss) => loss.cause.trigger.as_mut().map(|trigger| &mut trigger.at),
        _ => None,
    };
    for time in inner.into_iter().chain([at]) {
        *time = time.saturating_add(distance).clamp(0, Millis::MAX / 2);
    }
}

/// Adjusts the times so that a `new` entry can follow the others.
pub(super) fn follow(entries: &mut [Entry], correction: &mut Option<Correction>, new: &mut Entry) {
    let step = match new.fact {
        Fact::Observation(Observation { node: None, sign: Sign::ClockStepped(step), .. }) => step,
        _ => 0,
    };
    let excess = entries.last().map_or(0, |last| last.at - new.at);

    if excess > JITTER {
        let mut distances = Vec::new();
        let mut limit = new.at;
        for entry in entries.iter_mut().rev() {
            if entry.at <= limit {
                break;
            }
            let distance = excess.max(step.saturating_neg()).min(entry.at);
            shift(entry, -distance);
            distances.push(distance);
            limit = entry.at;
        }
        *correction = Some(Correction { end: entries.len(), distances });
    } else if let Some(Correction { end, distances }) = correction.take_if(|own| own.distances[0] <= step) {
        let (moved, behind) = entries.split_at_mut(end);
        moved.iter_mut().rev().zip(distances).for_each(|(entry, distance)| shift(entry, distance));
        behind.iter_mut().for_each(|entry| shift(entry, step));
    }

    // A gap that seems to begin after its end has the time of the earlier clock.
    let last = entries.last().map_or(0, |last| last.at);
    new.at = new.at.max(last);
    if let Fact::Gap(Some(since)) = &mut new.fact
        && *since > new.at
    {
        *since = last;
    }
}
