//! Lets only one action at a time run on each resource (`inflight_ops` and `blocked_ops` in `lib/services/services.c`, 2.1.5).

/// Running actions, and actions that wait for another one on the same resource. Names of resources match regardless of case.
///
/// The same rule applies to the executor and to libcrmservice, because the reference's executor runs agents with that library.
/// There is one difference: libcrmservice's callers can exempt an action from waiting. Later actions wait for it all the same.
#[derive(Clone, Debug)]
pub struct ActionQueues<A> {
    running: Vec<(String, A)>,
    blocked: Vec<(String, A)>,
    /// Resources on which an action has ended since [`take_unblocked`](Self::take_unblocked) last found none to run there. Only
    /// their blocked actions are searched, so that an action's end costs no more when many others wait.
    freed: Vec<String>,
}

impl<A> Default for ActionQueues<A> {
    fn default() -> ActionQueues<A> {
        ActionQueues::new()
    }
}

impl<A> ActionQueues<A> {
    /// Creates empty queues.
    #[must_use]
    pub const fn new() -> ActionQueues<A> {
        ActionQueues { running: Vec::new(), blocked: Vec::new(), freed: Vec::new() }
    }

    /// Returns whether no action is running or blocked.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.running.is_empty() && self.blocked.is_empty()
    }
}

impl<A: Copy + PartialEq> ActionQueues<A> {
    /// Returns the action that has been running on a resource for the longest time.
    #[must_use]
    pub fn running_on(&self, resource: &str) -> Option<A> {
        self.running.iter().find(|(name, _)| name.eq_ignore_ascii_case(resource)).map(|(_, action)| *action)
    }

    /// Returns whether an action waits for another one.
    #[must_use]
    pub fn is_blocked(&self, action: A) -> bool {
        self.blocked.iter().any(|(_, other)| *other == action)
    }

    /// Returns whether an action is running or blocked.
    #[must_use]
    pub fn contains(&self, action: A) -> bool {
        self.is_blocked(action) || self.running.iter().any(|(_, other)| *other == action)
    }

    /// Queues an action if another one is running on its resource. Returns false if the action can run now.
    pub fn block(&mut self, resource: &str, action: A) -> bool {
        let must_wait = self.running_on(resource).is_some();
        if must_wait {
            self.blocked.push((resource.to_owned(), action));
        }
        must_wait
    }

    /// Records that an action is running. Others on its resource are blocked until it is removed.
    pub fn add_running(&mut self, resource: &str, action: A) {
        self.running.push((resource.to_owned(), action));
    }

    /// Removes an action that has ended or was cancelled.
    pub fn remove(&mut self, action: A) {
        if let Some(at) = self.running.iter().position(|(_, other)| *other == action) {
            self.freed.push(self.running.remove(at).0);
        }
        self.blocked.retain(|(_, other)| *other != action);
    }

    /// Removes and returns a blocked action that can run now, with its resource; `None` if there is none. The actions
    /// of a resource keep their order.
    pub fn take_unblocked(&mut self) -> Option<(String, A)> {
        while let Some(freed) = self.freed.last() {
            let next = self.blocked.iter().position(|(resource, _)| resource.eq_ignore_ascii_case(freed));
            match next.filter(|_| self.running_on(freed).is_none()) {
                Some(at) => return Some(self.blocked.remove(at)),
                None => drop(self.freed.pop()),
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_action_at_a_time_runs_on_a_resource() {
        let mut queues = ActionQueues::new();
        assert!(!queues.block("a", 1));
        queues.add_running("a", 1);
        assert!(queues.block("A", 2) && queues.block("a", 3));
        assert!(!queues.block("b", 4));
        assert_eq!(queues.take_unblocked(), None);
        queues.remove(1);
        assert_eq!(queues.take_unblocked(), Some(("A".to_owned(), 2)));
        queues.add_running("A", 2);
        assert_eq!(queues.take_unblocked(), None);
        queues.remove(3);
        assert!(!queues.contains(3) && !queues.is_blocked(2) && queues.contains(2));
        queues.remove(2);
        assert!(queues.is_empty());
    }
}
