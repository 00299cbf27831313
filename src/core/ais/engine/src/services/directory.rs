//! The life of named objects, which is the same for checkpoints, channels, lock resources and queues.
//!
//! An object lives while a handle is open, and after that for its retention time, unless it was unlinked. Unlinking frees
//! the name at once. The directory also keeps the objects' total size, and knows whose content expires next.

use crate::services::ids::{Key, Owner, Stamp, postpone, require};
use crate::services::local::{Local, Output};
use borsh::{BorshDeserialize, BorshSerialize};
use core_ais_messages::limits::{HANDLES_MAX, OBJECTS_MAX};
use core_ais_messages::{Error, Handle, Name, TIME_END, Time};
use std::collections::{BTreeMap, BTreeSet};

/// An object's number. It changes in a merge.
pub(crate) type Id = u64;

/// The content of an object.
pub(crate) trait Content {
    /// The word for it in the log.
    const KIND: &str;
    /// The limit of the sum of all sizes.
    const CAPACITY: usize;

    /// Returns the time for which the object outlives its last handle.
    fn retention(&self) -> Time;

    /// Returns the size, in constant time.
    fn size(&self) -> usize;

    /// Returns the time at which a part expires next.
    fn next_expiry(&self) -> Time {
        TIME_END
    }
}

/// Things in the order of their ends. Those that never end are left out.
#[derive(Default, BorshSerialize, BorshDeserialize)]
pub(crate) struct Schedule<K: Ord>(BTreeSet<(Time, K)>);

impl<K: Ord + Clone> Schedule<K> {
    /// Moves a thing's end. [`TIME_END`] stands for no entry.
    pub(crate) fn change(&mut self, key: &K, from: Time, to: Time) {
        if from != to {
            self.0.remove(&(from, key.clone()));
            self.0.extend((to != TIME_END).then(|| (to, key.clone())));
        }
    }

    pub(crate) fn next(&self) -> Time {
        self.0.first().map_or(TIME_END, |(time, _)| *time)
    }

    /// Removes and returns the things that have ended.
    pub(crate) fn take_due(&mut self, now: Time) -> Vec<K> {
        std::iter::from_fn(|| if self.next() <= now { self.0.pop_first() } else { None }).map(|(_, key)| key).collect()
    }
}

#[derive(BorshSerialize, BorshDeserialize)]
struct Object<T> {
    name: Name,
    users: BTreeSet<Key>,
    end: Time,
    content: T,
}

/// Objects with content `T`, and their handles with rights `A`.
#[derive(BorshSerialize, BorshDeserialize)]
pub(crate) struct Directory<T, A> {
    objects: BTreeMap<Id, Object<T>>,
    names: BTreeMap<Name, Id>,
    handles: BTreeMap<Key, (Id, A)>,
    ends: Schedule<Id>,
    expiries: Schedule<Id>,
    size: usize,
    last_id: Id,
}

impl<T, A> Default for Directory<T, A> {
    fn default() -> Self {
        Directory {
            objects: BTreeMap::new(),
            names: BTreeMap::new(),
            handles: BTreeMap::new(),
            ends: Schedule::default(),
            expiries: Schedule::default(),
            size: 0,
            last_id: 0,
        }
    }
}

impl<T: Content, A: Copy> Directory<T, A> {
    /// Returns the object with a name, or `NotExist`.
    pub(crate) fn find(&self, name: &Name) -> Result<Id, Error> {
        self.names.get(name).copied().ok_or(Error::NotExist)
    }

    /// Returns a handle's object and rights, or `BadHandle`.
    pub(crate) fn resolve(&self, key: Key) -> Result<(Id, A), Error> {
        self.handles.get(&key).copied().ok_or(Error::BadHandle)
    }

    pub(crate) fn get(&self, id: Id) -> Result<&T, Error> {
        self.objects.get(&id).map(|object| &object.content).ok_or(Error::NotExist)
    }

    pub(crate) fn is_linked(&self, id: Id) -> bool {
        self.objects.get(&id).is_some_and(|object| self.find(&object.name) == Ok(id))
    }

    /// Returns the open handles of an object.
    pub(crate) fn users(&self, id: Id) -> impl Iterator<Item = Key> {
        self.objects.get(&id).into_iter().flat_map(|object| object.users.iter().copied())
    }

    /// Returns the open handles of a session.
    pub(crate) fn handles_of(&self, owner: Owner) -> Vec<Key> {
        self.handles.range(Key { owner, handle: 0 }..=Key { owner, handle: Handle::MAX }).map(|(key, _)| *key).collect()
    }

    /// Returns each handle of an object that is not unlinked, with its name and content.
    pub(crate) fn named_handles(&self) -> impl Iterator<Item = (Key, &Name, &T)> {
        let objects = self.names.values().filter_map(|id| self.objects.get(id));
        objects.flat_map(|object| object.users.iter().map(|key| (*key, &object.name, &object.content)))
    }

    /// Returns the session of each handle.
    pub(crate) fn owners(&self) -> impl Iterator<Item = Owner> {
        self.handles.keys().map(|key| key.owner)
    }

    /// Returns the size that may still be added.
    pub(crate) fn room(&self) -> usize {
        T::CAPACITY.saturating_sub(self.size)
    }

    /// Changes an object's content.
    pub(crate) fn edit<R>(&mut self, id: Id, change: impl FnOnce(&mut T) -> Result<R, Error>) -> Result<R, Error> {
        let content = &mut self.objects.get_mut(&id).ok_or(Error::NotExist)?.content;
        let others = self.size.saturating_sub(content.size());
        let expiry = content.next_expiry();
        let result = change(content);
        self.size = others.saturating_add(content.size());
        self.expiries.change(&id, expiry, content.next_expiry());
        result
    }

    /// Changes an object's content in a way that cannot fail.
    pub(crate) fn update(&mut self, id: Id, change: impl FnOnce(&mut T)) {
        // a missing object needs no change
        let _ignored = self.edit(id, |content| {
            change(content);
            Ok(())
        });
    }

    /// Changes the content of all objects.
    pub(crate) fn update_all(&mut self, mut change: impl FnMut(&mut T)) {
        for id in self.objects.keys().copied().collect::<Vec<_>>() {
            self.update(id, &mut change);
        }
    }

    /// Opens a handle. If the name is free, `new` becomes its object.
    pub(crate) fn open(&mut self, key: Key, access: A, name: Name, new: Option<T>) -> Result<Id, Error> {
        require(!self.handles.contains_key(&key), Error::BadHandle)?;
        require(self.handles.len() < HANDLES_MAX, Error::NoResources)?;
        let id = self.find(&name).or_else(|missing| self.insert(name, true, new.ok_or(missing)?))?;
        self.attach(key, access, id);
        Ok(id)
    }

    fn insert(&mut self, name: Name, is_linked: bool, content: T) -> Result<Id, Error> {
        require(self.objects.len() < OBJECTS_MAX && content.size() <= self.room(), Error::NoResources)?;
        self.last_id = self.last_id.wrapping_add(1);
        let id = self.last_id;
        self.size += content.size();
        self.expiries.change(&id, TIME_END, content.next_expiry());
        self.names.extend(is_linked.then(|| (name.clone(), id)));
        self.objects.insert(id, Object { name, users: BTreeSet::new(), end: TIME_END, content });
        Ok(id)
    }

    fn attach(&mut self, key: Key, access: A, id: Id) {
        self.set_end(id, TIME_END);
        if let Some(object) = self.objects.get_mut(&id) {
            object.users.insert(key);
            self.handles.insert(key, (id, access));
        }
    }

    fn set_end(&mut self, id: Id, end: Time) {
        if let Some(object) = self.objects.get_mut(&id) {
            self.ends.change(&id, std::mem::replace(&mut object.end, end), end);
        }
    }

    /// Closes a handle. Returns the name that became free, if any.
    pub(crate) fn close(&mut self, key: Key, now: Stamp) -> Option<Name> {
        let (id, _) = self.handles.remove(&key)?;
        let object = self.objects.get_mut(&id)?;
        object.users.remove(&key);
        let retention = object.users.is_empty().then(|| object.content.retention())?;
        if retention <= 0 || !self.is_linked(id) {
            return self.remove(id);
        }
        self.set_end(id, now.after(retention));
        None
    }

    pub(crate) fn unlink(&mut self, name: &Name) -> Result<(), Error> {
        let id = self.names.remove(name).ok_or(Error::NotExist)?;
        if self.users(id).next().is_none() {
            self.remove(id);
        }
        Ok(())
    }

    /// Unlinks a name that the winner of a merge has unlinked, unless the winner has used it again since.
    pub(crate) fn follow_unlink(&mut self, winner: &Self, name: &Name) {
        if winner.find(name).is_err() {
            let _ignored = self.unlink(name); // this side may never have had it
        }
    }

    fn remove(&mut self, id: Id) -> Option<Name> {
        let was_linked = self.is_linked(id);
        let object = self.objects.remove(&id)?;
        self.size = self.size.saturating_sub(object.content.size());
        self.ends.change(&id, object.end, TIME_END);
        self.expiries.change(&id, object.content.next_expiry(), TIME_END);
        let name = was_linked.then_some(object.name)?;
        self.names.remove(&name);
        Some(name)
    }

    /// Returns the steady time at which the next object's retention ends.
    pub(crate) fn next_end(&self) -> Time {
        self.ends.next()
    }

    /// Removes the objects whose retention has ended, and returns their names.
    pub(crate) fn remove_ended(&mut self, now: Stamp) -> Vec<Name> {
        self.ends.take_due(now.steady).into_iter().filter_map(|id| self.remove(id)).collect()
    }

    /// Returns the earliest [`Content::next_expiry`].
    pub(crate) fn next_expiry(&self) -> Time {
        self.expiries.next()
    }

    /// Calls `expire` for each content with a part that has expired.
    pub(crate) fn expire_parts(&mut self, now: Time, expire: fn(&mut T, Time)) {
        for id in self.expiries.take_due(now) {
            self.update(id, |content| expire(content, now));
        }
    }

    /// Adds the objects and handles of a side that lost a merge, and whose steady clock is `lag` behind.
    ///
    /// For a name on both sides, `combine` gets our content, theirs, and the room. It returns whether nothing was lost.
    pub(crate) fn merge(&mut self, loser: Self, lag: Time, local: &mut Local, combine: fn(&mut T, T, usize) -> bool) {
        for (old_id, Object { name, users, end, content }) in loser.objects {
            let is_linked = loser.names.get(&name) == Some(&old_id);
            let mut warn =
                |loss| local.push(Output::Warning(format!("Merge: {} '{name}' of the losing side {loss}", T::KIND)));
            let room = self.room();
            let id = if let Some(id) = self.find(&name).ok().filter(|_| is_linked) {
                if self.edit(id, |ours| Ok(combine(ours, content, room))) != Ok(true) {
                    warn("had other content, which is dropped");
                }
                id
            } else if users.is_empty() && content.retention() <= 0 {
                continue;
            } else if let Ok(id) = self.insert(name.clone(), is_linked, content) {
                self.set_end(id, postpone(end, lag));
                id
            } else {
                warn("is dropped, because both sides together exceed the limits");
                continue;
            };
            for (key, (_, access)) in users.iter().filter_map(|key| loser.handles.get_key_value(key)) {
                self.attach(*key, *access, id);
            }
        }
    }
}
