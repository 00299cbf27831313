//! Carries out the steps of a cleanup with the attribute daemon and the controller.

use core_admin::cleanup::{Step, TIMEOUT};
use core_status::Status;
use core_xml::Document;
use pacemaker_client::{
    Error,
    attributes::{self, Command},
    controller,
};
use std::time::Duration;
use sys_qb::Worker;

/// Maximum number of requests whose results are not read yet. Upstream's controller drops a client that has too many.
const UNREAD_MAX: usize = 100;

/// What has kept a cleanup from its end.
#[derive(Debug)]
pub enum Failure {
    /// There is no connection to the controller.
    NoController(Error),
    /// There is none to the attribute daemon.
    NoAttributeDaemon(attributes::Error),
    /// The attribute daemon has not removed the fail counts.
    Counts(attributes::Error),
    /// The controller has not taken a request.
    Unsent(Error),
    /// It has not reported a result.
    Unanswered(Error),
}

/// The local controller, and the results that it owes.
#[derive(Debug)]
pub struct Histories {
    controller: controller::Client,
    sent: usize,
    /// Maximum number of results that it may owe when the next request to any daemon is sent.
    unread_max: usize,
}

impl Histories {
    /// Connects.
    pub fn connect(status: &Status) -> Result<Histories, Failure> {
        let timeout = Duration::from_millis(TIMEOUT.into());
        let mut controller = controller::Client::connect_within(timeout).map_err(Failure::NoController)?;

        // A remote node's requests reach the daemons over the connection on which the controller also deletes that node's histories.
        // Pacemaker 3.0.2 drops those that arrive meanwhile.
        let has_remote_nodes = status.nodes.ids().any(|node| status[node].connection.is_some());
        let is_remote = has_remote_nodes && controller.describe(None).ok().flatten().is_some_and(|own| own.is_remote);
        Ok(Histories { controller, sent: 0, unread_max: if is_remote { 0 } else { UNREAD_MAX } })
    }

    /// Sends a request about a history.
    pub fn send(&mut self, request: Document) -> Result<(), Failure> {
        self.controller.post(request).map_err(Failure::Unsent)?;
        self.sent += 1;
        self.await_results(self.unread_max)
    }

    /// Returns the number of requests so far.
    #[must_use]
    pub fn sent(&self) -> usize {
        self.sent
    }

    /// Waits until at most this many requests lack their result.
    pub fn await_results(&mut self, open_max: usize) -> Result<(), Failure> {
        self.controller.await_results(open_max).map_err(Failure::Unanswered)
    }
}

/// The connections for a cleanup. Both are open before it begins, so that a history is deleted right after its fail count.
/// A plan between the two would start the resource without a probe, although the administrator may have started it elsewhere.
#[derive(Debug)]
pub struct Daemons {
    /// The controller.
    pub histories: Histories,
    attributes: attributes::Client,
}

impl Daemons {
    /// Connects to both.
    pub fn connect(status: &Status) -> Result<Daemons, Failure> {
        let histories = Histories::connect(status)?;
        let attributes = attributes::Client::connect().map_err(Failure::NoAttributeDaemon)?;
        Ok(Daemons { histories, attributes })
    }

    /// Removes fail counts, and has histories deleted. [`Histories::await_results`] waits for that.
    pub fn carry_out(&mut self, step: Step) -> Result<(), Failure> {
        self.attributes.command(Command::ClearFailures(&step.counts)).map_err(Failure::Counts)?;

        // The histories must follow, even if this is an async call that gets cancelled.
        Worker::commit();
        step.requests.into_iter().try_for_each(|request| self.histories.send(request))
    }
}
