//! Queues of requests that are sent one after the other.

use std::{
    cell::{Cell, RefCell},
    collections::VecDeque,
    rc::Rc,
    time::Duration,
};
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
    /// Whether the reader has received an item and has not yet requested the next one.
    is_reader_busy: Cell<bool>,
}

impl<T> Default for Queue<T> {
    fn default() -> Queue<T> {
        Queue { items: RefCell::default(), added: Notify::new(), is_reader_busy: Cell::new(false) }
    }
}

impl<T> Queue<T> {
    pub(crate) fn push(&self, item: T) {
        self.items.borrow_mut().push_back(item);
        self.added.notify_one();
    }

    /// Removes all items, and returns the last one.
    pub(crate) fn take_latest(&self) -> Option<T> {
        self.items.take().pop_back()
    }

    /// Removes and returns the first item. Waits until there is one.
    pub(crate) async fn next(&self) -> T {
        loop {
            let next = self.items.borrow_mut().pop_front();
            self.is_reader_busy.set(next.is_some());
            match next {
                Some(item) => return item,
                None => self.added.notified().await,
            }
        }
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

    /// Returns whether the task has handled all items.
    pub(crate) fn is_idle(&self) -> bool {
        self.queue.items.borrow().is_empty() && !self.queue.is_reader_busy.get()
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

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_worker_is_busy_until_it_has_handled_its_last_item() {
        let test = async {
            let (began, finish) = (Rc::new(Notify::new()), Rc::new(Notify::new()));
            let signals = (began.clone(), finish.clone());
            let worker = Worker::start(|queue| async move {
                loop {
                    queue.next().await;
                    signals.0.notify_one();
                    signals.1.notified().await;
                    signals.0.notify_one();
                }
            });
            assert!(worker.is_idle());
            worker.push(());
            began.notified().await;
            assert!(!worker.is_idle());
            finish.notify_one();
            began.notified().await;
            assert!(worker.is_idle());
        };
        tokio::task::LocalSet::new().run_until(test).await;
    }
}
