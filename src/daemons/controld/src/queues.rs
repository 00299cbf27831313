//! Queues of requests that are sent one after the other.

use std::{cell::RefCell, collections::VecDeque, rc::Rc, time::Duration};
use tokio::{
    sync::Notify,
    task::{AbortHandle, spawn_local},
};

/// Pause after a failed attempt to connect.
pub(crate) const RETRY_DELAY: Duration = Duration::from_millis(100);

/// A queue with one reader.
pub(crate) struct Queue<T> {
    items: RefCell<VecDeque<T>>,
    added: Notify,
}

impl<T> Default for Queue<T> {
    fn default() -> Queue<T> {
        Queue { items: RefCell::default(), added: Notify::new() }
    }
}

impl<T> Queue<T> {
    pub(crate) fn push(&self, item: T) {
        self.items.borrow_mut().push_back(item);
        self.added.notify_one();
    }

    /// Removes and returns the first item. Waits until there is one.
    pub(crate) async fn next(&self) -> T {
        loop {
            let next = self.items.borrow_mut().pop_front();
            match next {
                Some(item) => return item,
                None => self.added.notified().await,
            }
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.items.borrow().is_empty()
    }
}

/// A task that handles the items of its queue. It ends when this is dropped.
pub(crate) struct Worker<T> {
    queue: Rc<Queue<T>>,
    task: AbortHandle,
}

impl<T> Worker<T> {
    /// Spawns the future that `consume` creates for a new, empty queue.
    pub(crate) fn start<F: Future<Output = ()> + 'static>(consume: impl FnOnce(Rc<Queue<T>>) -> F) -> Worker<T> {
        let queue = Rc::new(Queue::default());
        let task = spawn_local(consume(queue.clone())).abort_handle();
        Worker { queue, task }
    }

    pub(crate) fn push(&self, item: T) {
        self.queue.push(item);
    }

    /// Returns whether the queue is empty. The task may still be handling the last item.
    pub(crate) fn is_idle(&self) -> bool {
        self.queue.is_empty()
    }

    /// Returns the queue, for others that add items.
    pub(crate) fn queue(&self) -> Rc<Queue<T>> {
        self.queue.clone()
    }
}

impl<T> Drop for Worker<T> {
    fn drop(&mut self) {
        self.task.abort();
    }
}
