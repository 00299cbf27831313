//! Events of processes, the fencer and systemd that the executor has not handled yet.

use core_agents::{Class, Outcome, ProcessExit, StartError, UnitAnswer};
use core_executor::OperationId;
use std::cell::RefCell;
use std::collections::VecDeque;
use tokio::sync::Notify;

/// An event for the executor.
pub(crate) enum Event {
    /// An agent's process has ended.
    Ended(OperationId, ProcessExit),
    /// A new process could not run its agent.
    NotRun(OperationId, StartError),
    /// The fencer has replied.
    Fenced(OperationId, Outcome),
    /// The connection to the fencer is lost.
    FencerLost,
    /// Systemd has replied, or could not be called for this reason.
    Answered(OperationId, Result<UnitAnswer, &'static str>),
    /// A systemd job has ended.
    JobRemoved(String),
    /// The actual class of a "service" agent; `None` if there is no such agent.
    Found(OperationId, Option<Class>),
    /// The watched service of this resource has exited.
    ServiceExited { resource: String, is_host_stopping: bool },
    /// The service of a resource cannot be watched, for this reason.
    NotWatched(String, String),
}

/// A queue of events.
#[derive(Default)]
pub(crate) struct Events {
    queue: RefCell<VecDeque<Event>>,
    added: Notify,
}

impl Events {
    pub(crate) fn add(&self, event: Event) {
        self.queue.borrow_mut().push_back(event);
        self.added.notify_one();
    }

    /// Removes and returns the oldest event.
    pub(crate) fn next(&self) -> Option<Event> {
        self.queue.borrow_mut().pop_front()
    }

    /// Waits until events have been added.
    pub(crate) async fn added(&self) {
        self.added.notified().await;
    }
}
