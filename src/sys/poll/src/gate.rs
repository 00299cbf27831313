//! Limits how many clients may be connecting at the same time.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Notify;

/// Maximum duration of a local client's handshake. libqb has no limit, and a client on a swapping host can need many seconds.
pub const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(120);

/// Maximum number of handshakes of one user at a time. Each costs two descriptors.
const HANDSHAKES_MAX: usize = 256;

/// Handshakes by user, oldest first.
type Handshakes<U> = RefCell<BTreeMap<U, VecDeque<Rc<Handshake>>>>;

/// The pending handshakes of a daemon. When a user has too many, a new one replaces the oldest whose client has not sent its
/// request: clients that send nothing must not keep others out.
#[derive(Debug)]
pub struct AdmissionGate<U>(Rc<Handshakes<U>>);

#[derive(Debug, Default)]
struct Handshake {
    has_request: Cell<bool>,
    dropped: Notify,
}

/// A handshake's place in the gate, which it leaves when this is dropped.
#[derive(Debug)]
pub struct HandshakeSlot<U: Ord> {
    gate: Rc<Handshakes<U>>,
    user: U,
    handshake: Rc<Handshake>,
}

impl<U: Ord> Default for AdmissionGate<U> {
    fn default() -> Self {
        AdmissionGate(Rc::default())
    }
}

impl<U: Ord + Copy> AdmissionGate<U> {
    /// Returns a slot for a new handshake. If the user has too many, drops the oldest whose client has not sent its
    /// request. Returns `None` if there is no such handshake to drop.
    pub fn enter(&self, user: U) -> Option<HandshakeSlot<U>> {
        let count = self.0.borrow().get(&user).map_or(0, VecDeque::len);
        if count >= HANDSHAKES_MAX && !self.drop_oldest(user) {
            return None;
        }
        Some(self.add(user))
    }

    /// Returns a slot in any case, for clients whose requests prove nothing. If the user has `own_max` handshakes, drops one of
    /// them. If all have `total_max`, drops one of the user with the most. That is the oldest, preferably without a request.
    pub fn force_entry(&self, user: U, own_max: usize, total_max: usize) -> HandshakeSlot<U> {
        let counts: Vec<(usize, U)> = self.0.borrow().iter().map(|(user, all)| (all.len(), *user)).collect();
        let is_full = counts.iter().map(|(count, _)| count).sum::<usize>() >= total_max;
        let own = counts.iter().find(|(count, other)| *other == user && *count >= own_max);
        // The new handshake counts, and its user loses a tie. Otherwise two users would keep evicting each other.
        let most = counts.iter().max_by_key(|(count, other)| (count + usize::from(*other == user), *other == user));
        if let Some((_, loser)) = own.or(most.filter(|_| is_full))
            && !self.drop_oldest(*loser)
            && let Some(oldest) = self.0.borrow_mut().get_mut(loser).and_then(VecDeque::pop_front)
        {
            oldest.dropped.notify_one();
        }
        self.add(user)
    }

    fn add(&self, user: U) -> HandshakeSlot<U> {
        let handshake = Rc::new(Handshake::default());
        self.0.borrow_mut().entry(user).or_default().push_back(handshake.clone());
        HandshakeSlot { gate: self.0.clone(), user, handshake }
    }

    /// Drops the user's oldest handshake whose client has not sent its request. Returns whether there was one.
    pub fn drop_oldest(&self, user: U) -> bool {
        let mut all = self.0.borrow_mut();
        let Some(handshakes) = all.get_mut(&user) else { return false };
        let oldest = handshakes.iter().position(|handshake| !handshake.has_request.get());
        let dropped = oldest.and_then(|index| handshakes.remove(index));
        dropped.inspect(|handshake| handshake.dropped.notify_one()).is_some()
    }
}

impl<U: Ord> HandshakeSlot<U> {
    /// Records that the client sent its request. From now on the handshake is not dropped for a newer one.
    pub fn record_request(&self) {
        self.handshake.has_request.set(true);
    }

    /// Waits until the handshake is dropped for a newer one.
    pub async fn dropped(&self) {
        self.handshake.dropped.notified().await;
    }
}

impl<U: Ord> Drop for HandshakeSlot<U> {
    fn drop(&mut self) {
        let mut all = self.gate.borrow_mut();
        if let Some(handshakes) = all.get_mut(&self.user) {
            handshakes.retain(|handshake| !Rc::ptr_eq(handshake, &self.handshake));
            if handshakes.is_empty() {
                all.remove(&self.user);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_dropped<U: Ord>(slot: &HandshakeSlot<U>) -> bool {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(async {
            tokio::select! { biased; () = slot.dropped() => true, () = std::future::ready(()) => false }
        })
    }

    #[test]
    fn a_forced_entry_costs_the_user_with_the_most_handshakes_one() {
        let gate = AdmissionGate::default();
        let slots = [1, 2, 2, 3].map(|user| gate.force_entry(user, 2, 4));
        slots.iter().for_each(HandshakeSlot::record_request);
        let dropped = || slots.iter().map(is_dropped).collect::<Vec<_>>();
        let silent = gate.force_entry(2, 2, 4);
        assert_eq!(dropped(), [false, true, false, false]);
        let _other = gate.force_entry(4, 2, 4);
        assert!(is_dropped(&silent) && !dropped().contains(&true));
    }

    #[test]
    fn a_flood_takes_no_place_from_a_user_with_only_one_more() {
        let gate = AdmissionGate::default();
        let slots = [1, 1, 2].map(|user| gate.force_entry(user, 3, 3));
        let _flood = [2; 5].map(|user| gate.force_entry(user, 3, 3));
        assert_eq!(slots.each_ref().map(is_dropped), [false, false, true]);
    }

    #[test]
    fn a_new_handshake_replaces_the_oldest_one_without_a_request() {
        let gate = AdmissionGate::default();
        let mut slots: Vec<_> = (0..HANDSHAKES_MAX).map(|_| gate.enter(1).unwrap()).collect();
        slots[0].record_request();
        slots.push(gate.enter(1).expect("a place for one more"));
        assert!(is_dropped(&slots[1]));
        let others = slots.iter().enumerate().filter(|(index, _)| *index != 1);
        assert!(!others.into_iter().any(|(_, slot)| is_dropped(slot)));
        slots.iter().for_each(HandshakeSlot::record_request);
        assert!(gate.enter(1).is_none(), "all of them are about to come in");
        assert!(gate.enter(2).is_some(), "another user");
        slots.truncate(9);
        assert!(gate.enter(1).is_some());
        drop(slots);
        assert!(gate.0.borrow().is_empty());
    }
}
