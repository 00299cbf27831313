//! The queue of scripts. Only one runs at a time, so no group is started and stopped at once.

use crate::config::Group;
use crate::resources::holding::Holding;
use crate::resources::protocol::{self, GROUP, GROUP_REQUEST};
use core_heartbeat_messages::{Message, NodeName, Value};
use std::{collections::VecDeque, fmt, time::Duration};

/// Number of waiting steps from which messages run no more hooks.
const HOOKS_MAX: usize = 1000;
/// Pause before a failed stop is repeated.
const RETRY_DELAY: Duration = Duration::from_secs(5);

/// A call of one of Debian's scripts. A group is named by its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Script {
    /// `ResourceManager status`, which succeeds if the group's first resource runs.
    Status(String),
    /// `ResourceManager takegroup`.
    Take(String),
    /// `ResourceManager givegroup`.
    Give(String),
    /// `harc`, which passes a message to the file in `rc.d` with the name of its type.
    Hook(Message),
}

impl fmt::Display for Script {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Script::Status(key) => write!(out, "status {key}"),
            Script::Take(key) => write!(out, "takegroup {key}"),
            Script::Give(key) => write!(out, "givegroup {key}"),
            Script::Hook(message) => write!(out, "rc.d/{}", message.kind()),
        }
    }
}

/// What is done with each group of a set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Task {
    Take,
    Give,
    /// Start it through the hook for granted groups, unless it runs.
    Acquire,
    /// Request it from the peer, unless it runs.
    Request,
}

/// The end of a series of scripts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Milestone {
    /// These groups are stopped for the peer.
    Given(Holding),
    /// These groups, as the peer names them, are started.
    Taken(Holding),
    Stopped,
}

#[derive(Debug)]
enum Step {
    /// haresources is read only now, because administrators edit it while Heartbeat runs.
    ForEach(Task, Holding),
    ForGroup(Task, String),
    /// A hook that starts or stops groups.
    Hook(Message),
    /// A hook that merely informs.
    Notice(Message),
    /// The hook that gives a group to the peer and then sends the grant.
    PeersRequest(Message),
    Mark(Milestone),
}

/// What the queue needs next.
pub(crate) enum Need {
    /// A call of [`Scripts::handle_groups`].
    Groups,
    /// This script, and then a call of [`Scripts::handle_exit`].
    Run(Script),
    Reached(Milestone),
}

/// What a script's end means beyond the queue.
pub(crate) enum Outcome {
    Send(Message),
    StartFailed(String),
    StopFailed(String),
}

/// The steps that wait, and the one that runs.
#[derive(Debug)]
pub(crate) struct Scripts {
    node: NodeName,
    queue: VecDeque<Step>,
    running: Option<Step>,
    retry_at: Option<Duration>,
    /// The keys of the groups that the peer was asked for.
    requested: Vec<Value>,
}

impl Scripts {
    pub(crate) fn new(node: NodeName) -> Scripts {
        Scripts { node, queue: VecDeque::new(), running: None, retry_at: None, requested: Vec::new() }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.queue.is_empty() && self.running.is_none()
    }

    /// Returns whether a group has yet to start or stop.
    pub(crate) fn moves_groups(&self) -> bool {
        !self.requested.is_empty()
            || self.running.iter().chain(&self.queue).any(|step| !matches!(step, Step::Notice(_)))
    }

    /// Returns whether hooks that merely inform must be left out.
    pub(crate) fn is_full(&self) -> bool {
        self.queue.len() >= HOOKS_MAX
    }

    pub(crate) fn push(&mut self, task: Task, groups: Holding, then: Option<Milestone>) {
        self.queue.push_back(Step::ForEach(task, groups));
        self.queue.extend(then.map(Step::Mark));
    }

    pub(crate) fn push_hook(&mut self, message: Message) {
        self.queue.push_back(if message.kind() == GROUP_REQUEST {
            Step::PeersRequest(message)
        } else {
            Step::Notice(message)
        });
    }

    /// Starts all groups, through the hook for the peer's death. A handover no longer ends, and the peer's requests come later.
    pub(crate) fn push_takeover(&mut self, death_notice: Option<Message>) {
        self.queue.retain(|step| !matches!(step, Step::Mark(_)));
        let (requests, others) =
            std::mem::take(&mut self.queue).into_iter().partition(|step| matches!(step, Step::PeersRequest(_)));
        self.queue = others;
        self.queue.extend(death_notice.map(Step::Hook));
        self.push(Task::Acquire, Holding::LOCAL, None);
        self.queue.extend::<VecDeque<_>>(requests);
    }

    /// Stops all groups instead of whatever waits.
    pub(crate) fn push_shutdown(&mut self) {
        self.queue.clear();
        self.requested.clear();
        self.push(Task::Give, Holding::ALL, Some(Milestone::Stopped));
    }

    /// Starts the group that the peer has granted, if it was requested.
    pub(crate) fn handle_grant(&mut self, grant: &Message) {
        if let Some(at) = self.requested.iter().position(|key| grant.value(GROUP) == Some(key)) {
            self.requested.swap_remove(at);
            self.queue.push_back(Step::Hook(grant.clone()));
        }
    }

    /// Returns whether the running script answers a request of the peer's present run.
    pub(crate) fn may_grant(&self) -> bool {
        matches!(self.running, Some(Step::PeersRequest(_)))
    }

    /// Forgets the requests between this node and a run of the peer that has ended.
    pub(crate) fn forget_requests(&mut self) {
        self.requested.clear();
        self.queue.retain(|step| !matches!(step, Step::PeersRequest(_)));
        if let Some(Step::PeersRequest(request)) = &self.running {
            self.running = Some(Step::Hook(request.clone()));
        }
    }

    /// Returns whether a group of this node has yet to be granted.
    pub(crate) fn awaits_grants(&self) -> bool {
        let is_request =
            |step: &Step| matches!(step, Step::ForEach(Task::Request, _) | Step::ForGroup(Task::Request, _));
        !self.requested.is_empty() || self.queue.iter().chain(&self.running).any(is_request)
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.retry_at
    }

    /// Begins the next step, if it is time. No group is granted during a reset of the peer, because a takeover may follow.
    pub(crate) fn begin(&mut self, is_resetting: bool, now: Duration) -> Option<Need> {
        self.retry_at.take_if(|at| *at <= now);
        if self.running.is_some() || self.retry_at.is_some() {
            return None;
        }
        let need = match self.queue.front()? {
            Step::PeersRequest(_) if is_resetting => return None,
            Step::Mark(milestone) => Need::Reached(*milestone),
            Step::ForEach(..) => Need::Groups,
            Step::ForGroup(Task::Take, key) => Need::Run(Script::Take(key.clone())),
            Step::ForGroup(Task::Give, key) => Need::Run(Script::Give(key.clone())),
            Step::ForGroup(Task::Acquire | Task::Request, key) => Need::Run(Script::Status(key.clone())),
            Step::Hook(message) | Step::Notice(message) | Step::PeersRequest(message) => {
                Need::Run(Script::Hook(message.clone()))
            }
        };
        self.running = self.queue.pop_front().filter(|step| !matches!(step, Step::Mark(_)));
        Some(need)
    }

    pub(crate) fn handle_groups(&mut self, groups: &[Group]) {
        let Some(Step::ForEach(task, set)) = self.running.take_if(|step| matches!(step, Step::ForEach(..))) else {
            return;
        };
        for group in groups.iter().rev() {
            if set.overlaps(if *group.node() == self.node { Holding::LOCAL } else { Holding::FOREIGN }) {
                self.queue.push_front(Step::ForGroup(task, group.key().to_owned()));
            }
        }
    }

    /// Handles the end of the running script. Nothing follows a failed stop until it has succeeded.
    pub(crate) fn handle_exit(&mut self, is_success: bool, now: Duration) -> Option<Outcome> {
        let Step::ForGroup(task, key) = self.running.take().filter(|_| !is_success)? else { return None };
        match task {
            Task::Take => Some(Outcome::StartFailed(key)),
            Task::Give => {
                self.queue.push_front(Step::ForGroup(task, key.clone()));
                self.retry_at = Some(now + RETRY_DELAY);
                Some(Outcome::StopFailed(key))
            }
            Task::Acquire => {
                self.queue.push_front(Step::Hook(protocol::own_grant(&self.node, &key)));
                None
            }
            Task::Request => {
                let request = protocol::with_group(Message::new(GROUP_REQUEST), &key);
                self.requested.extend(request.value(GROUP).cloned());
                Some(Outcome::Send(request))
            }
        }
    }
}
