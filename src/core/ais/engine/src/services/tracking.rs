//! Tells the sessions of this node about changes of a group: of nodes, of queues, or of components.

use core_ais_messages::{Change, Error, Name, SessionId, Updates};
use std::collections::BTreeMap;

/// The trackers of groups whose members `M` are identified by `K`.
pub(crate) struct Tracking<K, M>(BTreeMap<Name, Tracked<K, M>>);

struct Tracked<K, M> {
    /// The members that the sessions know.
    members: BTreeMap<K, M>,
    sessions: BTreeMap<SessionId, Updates>,
}

impl<K, M> Default for Tracking<K, M> {
    fn default() -> Self {
        Tracking(BTreeMap::new())
    }
}

/// Returns the list of a group's current members.
pub(crate) fn unchanged<K, M: Clone>(members: &BTreeMap<K, M>) -> Vec<(M, Change)> {
    members.values().map(|member| (member.clone(), Change::Unchanged)).collect()
}

impl<K: Ord, M: Clone + PartialEq> Tracking<K, M> {
    /// Starts or changes a session's tracking, if it wants updates.
    pub(crate) fn start(&mut self, group: Name, members: BTreeMap<K, M>, session: SessionId, updates: Option<Updates>) {
        if let Some(updates) = updates {
            self.0
                .entry(group)
                .or_insert(Tracked { members, sessions: BTreeMap::new() })
                .sessions
                .insert(session, updates);
        }
    }

    /// Ends a session's tracking. `NotExist` if there is none.
    pub(crate) fn stop(&mut self, group: &Name, session: SessionId) -> Result<(), Error> {
        let sessions = &mut self.0.get_mut(group).ok_or(Error::NotExist)?.sessions;
        sessions.remove(&session).ok_or(Error::NotExist)?;
        if sessions.is_empty() {
            self.0.remove(group);
        }
        Ok(())
    }

    pub(crate) fn close_session(&mut self, session: SessionId) {
        self.0.retain(|_, tracked| {
            tracked.sessions.remove(&session);
            !tracked.sessions.is_empty()
        });
    }

    /// Ends all tracking of a group, and returns the sessions.
    pub(crate) fn remove(&mut self, group: &Name) -> Vec<SessionId> {
        self.0.remove(group).into_iter().flat_map(|tracked| tracked.sessions.into_keys()).collect()
    }

    /// Returns the names of the tracked groups.
    pub(crate) fn groups(&self) -> Vec<Name> {
        self.0.keys().cloned().collect()
    }

    /// Returns the number of groups that a session tracks.
    pub(crate) fn count(&self, session: SessionId) -> usize {
        self.0.values().filter(|tracked| tracked.sessions.contains_key(&session)).count()
    }

    /// Records a group's members. If they have changed, returns the list for each session.
    pub(crate) fn update(&mut self, group: &Name, members: BTreeMap<K, M>) -> Vec<(SessionId, Vec<(M, Change)>)> {
        let Some(tracked) = self.0.get_mut(group).filter(|tracked| tracked.members != members) else {
            return Vec::new();
        };
        let mut before = std::mem::replace(&mut tracked.members, members);
        let mut all = Vec::new();
        for (key, member) in &tracked.members {
            let change = match before.remove(key) {
                None => Change::Added,
                Some(old) if old == *member => Change::Unchanged,
                Some(_) => Change::Changed,
            };
            all.push((member.clone(), change));
        }
        all.extend(before.into_values().map(|member| (member, Change::Removed)));
        let list =
            |updates| all.iter().filter(move |(_, change)| updates == Updates::All || *change != Change::Unchanged);
        tracked.sessions.iter().map(|(session, updates)| (*session, list(*updates).cloned().collect())).collect()
    }
}
