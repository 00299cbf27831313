//! Locks. A request is granted if it conflicts with no holder. A free resource goes to the request that has waited longest.
//!
//! Counterpart: `services/lck.c`. Without quorum there are no waiters, and only lost nodes hold locks.

use crate::services::directory::{Content, Directory};
use crate::services::ids::{Caller, Key, Owner, Stamp, require};
use crate::services::local::{Local, Output, Source};
use borsh::{BorshDeserialize, BorshSerialize};
use core_ais_messages::lck::{LockId, Mode, Request, Status, Wish};
use core_ais_messages::limits::LOCKS_MAX;
use core_ais_messages::{Error, Event, Reply, TIME_END, Time};
use std::collections::{BTreeMap, BTreeSet};

/// A lock with its handle.
type Lock = (Key, LockId);

/// Returns the locks of a handle.
fn locks_of<T>(locks: &BTreeMap<Lock, T>, key: Key) -> impl Iterator<Item = Lock> {
    locks.range((key, 0)..=(key, LockId::MAX)).map(|(lock, _)| *lock)
}

#[derive(BorshSerialize, BorshDeserialize)]
struct Waiter {
    lock: Lock,
    caller: Caller,
    wish: Wish,
}

#[derive(Default, BorshSerialize, BorshDeserialize)]
struct Resource {
    holders: BTreeMap<Lock, Wish>,
    /// The mode of the locks that have outlived their holders.
    orphans: Option<Mode>,
    /// By their place in the queue.
    waiters: BTreeMap<u64, Waiter>,
    places: BTreeMap<Lock, u64>,
}

impl Content for Resource {
    const KIND: &str = "lock resource";
    const CAPACITY: usize = LOCKS_MAX;

    fn retention(&self) -> Time {
        if self.orphans.is_some() { TIME_END } else { 0 }
    }

    fn size(&self) -> usize {
        self.holders.len() + self.waiters.len()
    }
}

impl Resource {
    fn mode(&self) -> Option<Mode> {
        self.holders.values().next().map(|wish| wish.mode).or(self.orphans)
    }

    /// Grants, refuses or queues a request. Returns `None` if it waits.
    fn request(&mut self, waiter: Waiter, local: &mut Local) -> Result<Option<Status>, Error> {
        let Waiter { lock, wish, .. } = waiter;
        require(!self.holders.contains_key(&lock) && !self.places.contains_key(&lock), Error::Exist)?;
        let is_holder = locks_of(&self.holders, lock.0).next().is_some();
        Ok(match (self.mode(), wish.mode) {
            (None, _) | (Some(Mode::Shared), Mode::Shared) => {
                self.holders.insert(lock, wish);
                if let Some(first) = self.waiters.values().next() {
                    notify_holder(lock, wish, first.wish, local);
                }
                Some(Status::Granted)
            }
            (Some(Mode::Exclusive), Mode::Exclusive) if is_holder => Some(Status::DuplicateExclusive),
            _ if !wish.can_wait => Some(Status::NotQueued),
            _ if self.orphans.is_some() => Some(Status::Orphaned),
            _ => {
                let place = self.waiters.keys().next_back().map_or(0, |last| last.wrapping_add(1));
                self.places.insert(lock, place);
                self.waiters.insert(place, waiter);
                self.notify_holders(wish, local);
                None
            }
        })
    }

    fn notify_holders(&self, wanted: Wish, local: &mut Local) {
        for (lock, held) in &self.holders {
            notify_holder(*lock, *held, wanted, local);
        }
    }

    /// Ends a request that waits. Returns `None` if there is none.
    fn end_wait(&mut self, lock: Lock, result: Result<Status, Error>, local: &mut Local) -> Option<Wish> {
        let waiter = self.waiters.remove(&self.places.remove(&lock)?)?;
        local.answer(waiter.caller, result.map(Reply::Lock));
        Some(waiter.wish)
    }

    fn release(&mut self, (key, id): Lock, local: &mut Local) -> Option<Wish> {
        local.withdraw(key.owner, Source::Lock(id));
        self.holders.remove(&(key, id))
    }

    /// Gives a free resource to the first waiter, and with a shared lock to all that want one.
    fn grant(&mut self, local: &mut Local) {
        let Some(first) = self.waiters.values().next().filter(|_| self.mode().is_none()) else { return };
        let chosen = match first.wish.mode {
            Mode::Exclusive => vec![first.lock],
            Mode::Shared => self
                .waiters
                .values()
                .filter(|waiter| waiter.wish.mode == Mode::Shared)
                .map(|waiter| waiter.lock)
                .collect(),
        };
        for lock in chosen {
            if let Some(wish) = self.end_wait(lock, Ok(Status::Granted), local) {
                self.holders.insert(lock, wish);
            }
        }
        if let Some(next) = self.waiters.values().next() {
            self.notify_holders(next.wish, local);
        }
    }

    /// Ends the requests and locks of a handle.
    fn leave(&mut self, key: Key, local: &mut Local) {
        for lock in locks_of(&self.places, key).chain(locks_of(&self.holders, key)).collect::<Vec<_>>() {
            self.end_wait(lock, Err(Error::BadHandle), local);
            if let Some(wish) = self.release(lock, local).filter(|wish| wish.outlives_holder) {
                self.orphans = Some(wish.mode);
            }
        }
    }
}

fn notify_holder((key, lock): Lock, held: Wish, wanted: Wish, local: &mut Local) {
    local.notify(key.owner, Event::LockWaiter { lock, signal: wanted.signal, held: held.mode, requested: wanted.mode });
}

/// All lock resources.
#[derive(Default, BorshSerialize, BorshDeserialize)]
pub(crate) struct Locks {
    directory: Directory<Resource, ()>,
    can_grant: bool,
}

impl Locks {
    /// Carries out a request. Returns `None` if it waits.
    pub(crate) fn apply(
        &mut self,
        caller: Caller,
        request: Request,
        now: Stamp,
        local: &mut Local,
    ) -> Result<Option<Reply>, Error> {
        match request {
            Request::Open { handle, name, create } => {
                self.directory.open(caller.key(handle), (), name, create.then(Resource::default))?;
            }
            Request::Close(handle) => {
                self.directory.resolve(caller.key(handle))?;
                self.close(&[caller.key(handle)], now, local);
            }
            Request::Lock { handle, lock, wish } => {
                let (id, ()) = self.directory.resolve(caller.key(handle))?;
                require(self.can_grant, Error::TryAgain)?;
                if self.directory.room() == 0 {
                    return Ok(Some(Reply::Lock(Status::NoMore)));
                }
                let waiter = Waiter { lock: (caller.key(handle), lock), caller, wish };
                return Ok(self.directory.edit(id, |resource| resource.request(waiter, local))?.map(Reply::Lock));
            }
            Request::Unlock { handle, lock } => {
                let (id, ()) = self.directory.resolve(caller.key(handle))?;
                let lock = (caller.key(handle), lock);
                self.directory.edit(id, |resource| {
                    let waited = resource.end_wait(lock, Err(Error::Interrupt), local);
                    waited.or_else(|| resource.release(lock, local)).ok_or(Error::NotExist)?;
                    resource.grant(local);
                    Ok(())
                })?;
            }
            Request::Purge(handle) => {
                let (id, ()) = self.directory.resolve(caller.key(handle))?;
                require(self.can_grant, Error::TryAgain)?;
                self.directory.update(id, |resource| {
                    resource.orphans = None;
                    resource.grant(local);
                });
            }
        }
        Ok(Some(Reply::Done))
    }

    /// Ends a request with `Timeout`, unless it has ended already.
    pub(crate) fn time_out(&mut self, key: Key, lock: LockId, local: &mut Local) {
        if let Ok((id, ())) = self.directory.resolve(key) {
            self.directory.update(id, |resource| {
                resource.end_wait((key, lock), Err(Error::Timeout), local);
            });
        }
    }

    /// Closes handles. None of them gets a lock that another of them frees, because it could become an orphan.
    fn close(&mut self, keys: &[Key], now: Stamp, local: &mut Local) {
        let mut freed = Vec::new();
        for key in keys {
            let Ok((id, ())) = self.directory.resolve(*key) else { continue };
            self.directory.update(id, |resource| resource.leave(*key, local));
            self.directory.close(*key, now);
            freed.push(id);
        }
        for id in freed.into_iter().filter(|_| self.can_grant) {
            self.directory.update(id, |resource| resource.grant(local));
        }
    }

    pub(crate) fn owners(&self) -> impl Iterator<Item = Owner> {
        self.directory.owners()
    }

    pub(crate) fn close_owner(&mut self, owner: Owner, now: Stamp, local: &mut Local) {
        self.close(&self.directory.handles_of(owner), now, local);
    }

    /// Returns the handles that hold locks.
    fn holding_handles(&self) -> impl Iterator<Item = Key> {
        let handles = self.directory.named_handles();
        handles.filter(|(key, _, resource)| locks_of(&resource.holders, *key).next().is_some()).map(|(key, ..)| key)
    }

    /// Returns the sessions that hold locks.
    pub(crate) fn holders(&self) -> BTreeSet<Owner> {
        self.holding_handles().map(|key| key.owner).collect()
    }

    /// Ends the requests of a lost node's session, and closes those of its handles that hold no lock.
    pub(crate) fn keep_held(&mut self, owner: Owner, now: Stamp, local: &mut Local) {
        let mut idle = Vec::new();
        for key in self.directory.handles_of(owner) {
            let Ok((id, ())) = self.directory.resolve(key) else { continue };
            self.directory.update(id, |resource| {
                for lock in locks_of(&resource.places, key).collect::<Vec<_>>() {
                    resource.end_wait(lock, Err(Error::TryAgain), local);
                }
                if locks_of(&resource.holders, key).next().is_none() {
                    idle.push(key);
                }
            });
        }
        self.close(&idle, now, local);
    }

    /// Releases the locks of a lost node.
    pub(crate) fn release_node(&mut self, node: u32, now: Stamp, local: &mut Local) {
        let keys: Vec<Key> = self.holding_handles().filter(|key| key.owner.node == node).collect();
        self.close(&keys, now, local);
    }

    /// Grants nothing until [`Locks::resume`].
    pub(crate) fn suspend(&mut self) {
        self.can_grant = false;
    }

    /// Ends all waiting with `TryAgain`, and closes the members' handles that hold locks.
    fn revoke(&mut self, reason: &str, members: &BTreeSet<u32>, now: Stamp, local: &mut Local) {
        let mut holders = Vec::new();
        self.directory.update_all(|resource| {
            for lock in resource.places.keys().copied().collect::<Vec<_>>() {
                resource.end_wait(lock, Err(Error::TryAgain), local);
            }
            holders.extend(resource.holders.keys().map(|(key, _)| *key));
        });
        holders.retain(|key| members.contains(&key.owner.node));

        for Key { owner, .. } in &holders {
            local.push_for(owner.node, Output::Revoke(owner.session));
        }
        if !holders.is_empty() {
            local.push(Output::Warning(format!("Locks revoked {reason}: {}", holders.len())));
        }
        self.close(&holders, now, local);
    }

    /// Adds those of the loser's handles that hold no lock.
    pub(crate) fn merge(&mut self, mut loser: Locks, members: &BTreeSet<u32>, now: Stamp, local: &mut Local) {
        loser.revoke("on the losing side of a merge", members, now, local);
        loser.directory.update_all(|resource| resource.orphans = None);
        self.directory.merge(loser.directory, 0, local, |_, _, _| true);
    }

    /// Continues in a new membership.
    pub(crate) fn resume(&mut self, is_quorate: bool, members: &BTreeSet<u32>, now: Stamp, local: &mut Local) {
        self.can_grant = is_quorate;
        if is_quorate {
            self.directory.update_all(|resource| resource.grant(local));
        } else {
            self.revoke("for lack of quorum", members, now, local);
        }
    }
}
